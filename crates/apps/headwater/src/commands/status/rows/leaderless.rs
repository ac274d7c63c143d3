//! The `no leader` section of `headwater status`: why partitions have no leader, and which brokers
//! they are waiting for.

use std::collections::BTreeMap;

use headwater_client::admin::PartitionDescription;
use headwater_health::LeaderlessCause as Cause;

use super::{Row, line, things};
use crate::commands::status::health::{Health, Severity};
use crate::commands::status::json::{Object, list, object, value};
use crate::commands::status::paint::{Paint, Style};

pub const ROW: Row = Row { read: |_, _| {}, lines, fields, findings };

/// The maximum number of causes of leaderless partitions that `headwater status` prints.
const MAX_SHOWN: usize = 5;

#[derive(Debug, Default)]
pub struct Leaderless {
    /// The partitions as the broker describes them, each with its topic.
    pub partitions: Vec<(String, PartitionDescription)>,
    /// Brokers that accept no connection, although the controller has not fenced them.
    pub not_fenced: Vec<i32>,
}

/// Groups the names of leaderless partitions by cause, the most severe cause first.
fn by_cause(health: &Health) -> BTreeMap<(Cause, Vec<i32>), Vec<String>> {
    let mut groups: BTreeMap<_, Vec<String>> = BTreeMap::new();
    for (topic, partition) in &health.leaderless.partitions {
        let cause = Cause::of(partition, &health.nodes.view);
        groups.entry(cause).or_default().push(format!("{topic}-{}", partition.index));
    }
    groups
}

fn lines(health: &Health, paint: Paint) -> Vec<String> {
    let groups = by_cause(health);
    let mut lines = Vec::new();
    for ((cause, brokers), names) in groups.iter().take(MAX_SHOWN) {
        let which = match names.as_slice() {
            [only] => only.clone(),
            _ => format!("{}, such as {}", things(names.len() as u64, "partition"), names[0]),
        };
        lines.push(line(paint, "no leader", &paint.text(Style::Bad, which)));
        lines.extend(cause.explanation(brokers).iter().map(|text| line(paint, "", text)));
    }
    if groups.len() > MAX_SHOWN {
        lines.push(line(paint, "no leader", "--format json lists the other partitions"));
    }
    lines
}

fn fields(health: &Health, out: &mut Object) {
    let groups = by_cause(health).into_iter().map(|((cause, brokers), names)| {
        object([
            ("cause", value(cause.name())),
            ("brokers", value(brokers)),
            ("partitions", value(names)),
        ])
    });
    out.insert("leaderless", list(groups));
}

fn findings(health: &Health) -> Vec<(Severity, String)> {
    let down = health.leaderless.not_fenced.iter();
    down.map(|id| (Severity::Problem, format!("node {id} is down and not fenced yet"))).collect()
}

#[cfg(test)]
mod tests {
    use headwater_health::View;

    use super::*;

    fn partition(
        isr: &[i32],
        eligible: &[i32],
        last_known: &[i32],
        offline: &[i32],
    ) -> PartitionDescription {
        PartitionDescription {
            replicas: vec![1, 2, 3],
            isr: isr.to_vec(),
            eligible_leader_replicas: Some(eligible.to_vec()),
            last_known_elr: Some(last_known.to_vec()),
            offline: offline.to_vec(),
            ..PartitionDescription::default()
        }
    }

    #[test]
    fn each_cause_names_its_brokers() {
        let cause = |nodes, partition| Cause::of(&partition, &View::sample(nodes, &[]));
        assert_eq!(cause("vvV", partition(&[3], &[], &[], &[3])), (Cause::BrokersDown, vec![3]));
        assert_eq!(
            cause("vVV", partition(&[], &[3, 2], &[1], &[2, 3])),
            (Cause::BrokersDown, vec![2, 3])
        );
        assert_eq!(cause("vvV", partition(&[], &[], &[3], &[3])), (Cause::BrokersDown, vec![3]));
        assert_eq!(
            cause("vvv", partition(&[], &[], &[3], &[3])),
            (Cause::DirectoryOffline, vec![3])
        );
        assert_eq!(
            cause("vVv", partition(&[], &[], &[], &[2, 3])),
            (Cause::NoElectableReplica, vec![3])
        );
        let led = PartitionDescription { leader: Some(3), ..partition(&[1, 3], &[], &[], &[]) };
        assert_eq!(cause("vvV", led.clone()), (Cause::LeaderNotFenced, vec![3]));
        let without_controller = View { leader: None, ..View::sample("vVV", &[]) };
        assert_eq!(Cause::of(&led, &without_controller).0, Cause::NoController);
    }

    #[test]
    fn partitions_are_grouped_by_cause() {
        let mut health = Health::default();
        health.nodes.view = View::sample("vvV", &[]);
        let (waiting, lost) = (partition(&[3], &[], &[], &[3]), partition(&[], &[], &[], &[2, 3]));
        let named = [("a", waiting.clone()), ("b", waiting), ("c", lost)];
        health.leaderless.partitions = named.map(|(topic, it)| (topic.to_owned(), it)).into();
        let expected = "  no leader c-0
            the log on broker 2 is lost or offline
            no replica is known to have all committed records; to elect one
            and risk their loss: kafka-leader-election --election-type unclean
  no leader 2 partitions, such as a-0
            waiting for broker 3:
            no running replica is known to have all committed records";
        assert_eq!(lines(&health, Paint::new(false)).join("\n"), expected);
    }
}
