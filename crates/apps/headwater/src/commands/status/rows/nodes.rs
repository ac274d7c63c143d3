//! `nodes` and `at risk`: each node of a multi-node cluster, and the effects of losing it.

use std::collections::BTreeMap;

use super::{Row, line};
use crate::cluster::{Member, VOTERS, View};
use crate::commands::status::health::{Health, Severity};
use crate::commands::status::json::{Object, list, object, value};
use crate::commands::status::paint::{Paint, Style};
use headwater_health::words::{listed, things};

/// The section of `headwater status` about the cluster's nodes. It reads no metrics, because one
/// node's metrics do not cover the others.
pub const ROW: Row = Row { read: |_, _| {}, lines, fields, findings };

#[derive(Debug, Default)]
pub struct Nodes {
    pub view: View,
    /// `min.insync.replicas` by topic.
    pub min_in_sync: BTreeMap<String, usize>,
    /// The cluster-wide `min.insync.replicas`, if `headwater start` or `cluster grow` manages the
    /// replication defaults.
    pub default_min_in_sync: Option<usize>,
}

/// A node's load, and the effects of losing it.
#[derive(Default)]
struct NodeLoad {
    leads: u64,
    replicas: u64,
    out_of_sync: u64,
    /// Partitions that would have no leader without this node.
    only_copies: u64,
    /// The number of partitions that would stay online without this node, but have too few in-sync
    /// replicas for `acks=all`.
    needed_for_writes: u64,
    needed_for_quorum: bool,
}

impl Nodes {
    fn each(&self) -> impl Iterator<Item = (i32, &Member, NodeLoad)> {
        self.view.members.iter().map(|(id, member)| (*id, member, self.share(*id)))
    }

    fn share(&self, id: i32) -> NodeLoad {
        let voting = self.view.those(|it| it.is_voter && it.is_up);
        let needed_for_quorum =
            voting.contains(&id) && voting.len() - 1 <= self.view.voters().len() / 2;
        let mut share = NodeLoad { needed_for_quorum, ..NodeLoad::default() };
        for partition in self.view.partitions.iter().filter(|it| it.replicas.contains(&id)) {
            let needed = self
                .min_in_sync
                .get(&partition.name.topic)
                .map_or(1, |it| partition.replicas.len().min(*it));
            share.replicas += 1;
            share.leads += u64::from(partition.leader == id);
            match partition.isr.len() {
                _ if !partition.isr.contains(&id) => share.out_of_sync += 1,
                1 => share.only_copies += u64::from(partition.leader == id),
                in_sync => share.needed_for_writes += u64::from(in_sync == needed),
            }
        }
        share
    }

    fn role(&self, id: i32, member: &Member) -> &'static str {
        match self.view.leader {
            None => "unknown",
            Some(leader) if leader == id => "leader",
            _ if member.is_voter => "voter",
            _ => "observer",
        }
    }

    /// Whether `headwater cluster grow` seems unfinished: the cluster has three or more brokers but
    /// still has `min.insync.replicas=1`, which that command raises as its last step.
    fn is_growth_unfinished(&self) -> bool {
        let view = &self.view;
        let can_grow =
            view.leader.is_some() && !view.has_static_voters() && view.brokers().len() >= VOTERS;
        // Check the topics' effective `min.insync.replicas` too, because the nodes' own settings
        // may have raised it.
        let is_in_effect =
            self.min_in_sync.is_empty() || self.min_in_sync.values().any(|it| *it == 1);
        can_grow && self.default_min_in_sync == Some(1) && is_in_effect
    }

    /// A sentence for each consequence of losing one more node.
    fn risks(&self) -> Vec<String> {
        let mut risks: BTreeMap<String, Vec<i32>> = BTreeMap::new();
        for (id, _, share) in self.each() {
            let of = |count, what| {
                (count > 0).then(|| format!("{} would {what}", things(count, "partition")))
            };
            let quorum = share.needed_for_quorum.then(|| "there would be no controller".to_owned());
            for risk in [
                quorum,
                of(share.only_copies, "be offline"),
                of(share.needed_for_writes, "refuse acks=all"),
            ]
            .into_iter()
            .flatten()
            {
                risks.entry(risk).or_default().push(id);
            }
        }
        risks
            .into_iter()
            .map(|(risk, ids)| format!("without node {}, {risk}", listed(&ids, "or")))
            .collect()
    }
}

fn address(member: &Member) -> Option<String> {
    member.broker.as_ref().or(member.controller.as_ref().map(|(_, at)| at)).map(ToString::to_string)
}

fn lines(health: &Health, paint: Paint) -> Vec<String> {
    let nodes = &health.nodes;
    if nodes.view.members.len() < 2 {
        return Vec::new();
    }

    let heading = "id   state  quorum     lag  leads      in sync  address";
    let mut lines = vec![line(paint, "nodes", &paint.text(Style::Faint, heading))];
    for (id, member, NodeLoad { leads, replicas, out_of_sync, .. }) in nodes.each() {
        let state = if health.silent_nodes().contains(&id) {
            paint.text(Style::Warning, "?   ")
        } else if member.is_up {
            "up  ".to_owned()
        } else {
            paint.text(Style::Bad, "DOWN")
        };

        let role = nodes.role(id, member);
        let lag = member.lag.map_or("-".to_owned(), |lag| lag.to_string());
        let in_sync = format!("{} of {replicas}", replicas - out_of_sync);
        let address = address(member).unwrap_or_default();
        lines.push(line(
            paint,
            "",
            &format!("{id:<4} {state}   {role:<8} {lag:>5} {leads:>6} {in_sync:>12}  {address}"),
        ));
    }

    let risks = nodes.risks();
    if risks.is_empty() && health.unknown.is_empty() && nodes.view.leader.is_some() {
        lines.push(line(paint, "at risk", "nothing if one more node is lost"));
    }
    let titles = std::iter::once("at risk").chain(std::iter::repeat(""));
    lines.extend(
        titles
            .zip(risks)
            .map(|(title, risk)| line(paint, title, &paint.text(Style::Warning, risk))),
    );

    lines
}

fn fields(health: &Health, out: &mut Object) {
    let nodes = health.nodes.each().map(|(id, member, share)| {
        let if_lost = [
            ("no_controller", value(share.needed_for_quorum)),
            ("offline", value(share.only_copies)),
            ("under_min_isr", value(share.needed_for_writes)),
        ];
        object([
            ("id", value(id)),
            ("address", value(address(member))),
            ("up", value(member.is_up)),
            ("quorum", value(health.nodes.role(id, member))),
            ("metadata_lag", value(member.lag)),
            ("leads", value(share.leads)),
            ("replicas", value(share.replicas)),
            ("out_of_sync", value(share.out_of_sync)),
            ("if_lost", object(if_lost)),
        ])
    });
    out.insert("nodes", list(nodes));
}

fn findings(health: &Health) -> Vec<(Severity, String)> {
    let view = &health.nodes.view;
    // Report the nodes that are down. Omit brokers while the quorum has a leader, because they are
    // then already reported as fenced.
    let down = view.those(|it| !it.is_up && (it.broker.is_none() || view.leader.is_none()));
    let mut found: Vec<_> =
        down.iter().map(|id| (Severity::Problem, format!("node {id} is down"))).collect();
    if health.nodes.is_growth_unfinished() {
        let text = "growing is unfinished: min.insync.replicas is still 1; `headwater cluster \
                    grow` completes it";
        found.push((Severity::Warning, text.to_owned()));
    }
    if view.voters().len() == VOTERS - 1 {
        found.push((
            Severity::Warning,
            "two voters stop when either does; see headwater cluster --help".to_owned(),
        ));
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shown(nodes: &str, partitions: &[&[i32]]) -> String {
        let nodes = Nodes {
            view: View::sample(nodes, partitions),
            min_in_sync: [("t".to_owned(), 2)].into(),
            ..Nodes::default()
        };
        lines(&Health { nodes, ..Health::default() }, Paint::new(false)).join("\n")
    }

    #[test]
    fn the_risks_of_losing_another_node_are_listed() {
        let expected = "  nodes     id   state  quorum     lag  leads      in sync  address
            1    up     leader       0      1       2 of 2  host:9092
            2    up     voter        0      2       3 of 3  host:9093
            3    DOWN   voter        0      0       0 of 2  host:9094
  at risk   without node 2, 1 partition would be offline
            without node 1 or 2, 2 partitions would refuse acks=all
            without node 1 or 2, there would be no controller";
        assert_eq!(shown("vvV", &[&[1, 2, 3], &[3, 2, 1], &[2]]), expected);
        assert!(
            shown("vvv", &[&[1, 2, 3]]).ends_with("at risk   nothing if one more node is lost")
        );
        assert_eq!(shown("v", &[&[1]]), "");
    }

    #[test]
    fn an_interrupted_growth_is_a_warning() {
        let warns = |nodes: &str, min_in_sync| {
            let nodes = Nodes {
                view: View::sample(nodes, &[]),
                default_min_in_sync: Some(min_in_sync),
                ..Nodes::default()
            };
            findings(&Health { nodes, ..Health::default() })
                .iter()
                .any(|(_, text)| text.contains("cluster grow"))
        };
        assert!(warns("vvv", 1) && warns("voo", 1));
        assert!(!warns("vvv", 2) && !warns("vo", 1));
    }
}
