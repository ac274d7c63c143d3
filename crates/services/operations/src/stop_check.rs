//! What would break if one node stopped now.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use headwater_client::{Admin, Runtime, TopicPartition};
use headwater_health::unknown::{PROBE_TIMEOUT, Unknown, hidden_topics, probed_view};
use headwater_health::words::{nodes, things};
use headwater_health::{IntegrityReport, PartitionRange, TierReport, View};

use crate::error::{Error, Result};
use crate::inventory::{TopicSettings, add_unlisted_topics, log_directories};

/// A voter that lacks more committed metadata records than this is still catching up, and does not
/// count for the majority.
const MAX_VOTER_LAG: i64 = 1_000;
/// The longest time that the quorum leader can hold a voter's Fetch request. To prove that a voter
/// was running at some moment, its last fetch time must be more than this much after that moment.
const FETCH_WAIT_MS: i64 = 500;
const POLL_INTERVAL: Duration = Duration::from_millis(100);

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Breakage {
    /// Stopping the node would leave the controller quorum without a majority: of its `voters`
    /// voters, only those in `remaining` would be up.
    Quorum { remaining: Vec<i32>, voters: usize },
    /// The node has the only in-sync replica of these partitions.
    Offline(Vec<TopicPartition>),
    /// These partitions would fall below `min.insync.replicas`.
    UnderMinIsr(Vec<TopicPartition>),
}

impl fmt::Display for Breakage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let some = |partitions: &[TopicPartition]| {
            format!("{}, such as {},", things(partitions.len() as u64, "partition"), partitions[0])
        };
        match self {
            Self::Quorum { remaining, .. } if remaining.is_empty() => {
                write!(f, "The controller quorum would have no voter that is up.")
            }
            Self::Quorum { remaining, voters } => write!(
                f,
                "The controller quorum would lose its majority: of {voters} voters only {} would \
                 be up.",
                nodes(remaining)
            ),
            Self::Offline(partitions) => write!(f, "{} would have no leader.", some(partitions)),
            Self::UnderMinIsr(partitions) => {
                write!(
                    f,
                    "{} would fall below min.insync.replicas and refuse acks=all.",
                    some(partitions)
                )
            }
        }
    }
}

/// The result of checking whether a node can be stopped safely. It can if `breakages`,
/// `last_copies`, `last_store_access` and `unknown` are all empty.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Verdict {
    pub breakages: Vec<Breakage>,
    /// The offset ranges that only this node can read, because the other in-sync replicas have not
    /// yet repaired their damaged copies.
    pub last_copies: Vec<PartitionRange>,
    /// The tiered partitions whose remote records only this node can read, because the other
    /// in-sync replicas cannot use the object store.
    pub last_store_access: Vec<TopicPartition>,
    /// The information that the check could not obtain. If there is any, stopping the node may
    /// break more than is reported.
    pub unknown: Vec<Unknown>,
    /// The partitions whose only replica is on the node to be stopped. They go offline with it,
    /// however long the stop is delayed.
    pub unreplicated: Vec<TopicPartition>,
}

impl Verdict {
    /// Checks whether `node` can be stopped safely. In addition to the metadata checks of
    /// [`check`], the nodes must respond and the user must be able to see all topics on the node.
    /// With `allow_unreplicated`, partitions with a single replica may go offline.
    pub async fn of(
        runtime: &Runtime,
        admin: &Admin,
        node: i32,
        allow_unreplicated: bool,
    ) -> Result<Self> {
        let (mut view, mut silent) = probed_view(admin).await?;
        if !view.is_up(node) {
            return Ok(Self {
                breakages: check_view(admin, &view, node).await?,
                ..Self::default()
            });
        }

        let mut hidden = Vec::new();
        if view.brokers().contains(&node) && !silent.contains(&node) {
            hidden = hidden_topics(
                admin,
                &view,
                log_directories(admin, &[node]).await?.values().flatten(),
            )
            .await?;
            hidden = add_unlisted_topics(admin, &mut view, &hidden).await?;
        }
        if silent.is_empty() && view.voters().contains(&node) {
            silent = silent_voters(runtime, admin, &view).await?;
        }

        let unreplicated = view
            .partitions
            .iter()
            .filter(|it| it.replicas == [node])
            .map(|it| it.name.clone())
            .collect();
        if allow_unreplicated {
            view.partitions.retain(|it| it.replicas != [node]);
        }
        let breakages = check_view(admin, &view, node).await?;

        let mut responding = view.brokers();
        responding.retain(|id| !silent.contains(id));
        let last_copies =
            IntegrityReport::of(admin, &responding, &[]).await?.readable_only_on(&view, node);
        let last_store_access =
            TierReport::of(admin, &responding).await?.readable_only_on(&view, node);
        let unknown = Unknown::list(silent, hidden);
        Ok(Self { breakages, last_copies, last_store_access, unknown, unreplicated })
    }

    pub fn can_stop(&self) -> bool {
        self.breakages.is_empty()
            && self.last_copies.is_empty()
            && self.last_store_access.is_empty()
            && self.unknown.is_empty()
    }

    /// The reasons why stopping the node is unsafe, as one message each.
    pub fn reasons(&self) -> Vec<String> {
        let unknown =
            self.unknown.iter().map(|it| format!("The effect of the stop is unknown: {it}."));
        let last_copy = self.last_copies.first().map(|range| {
            format!("The other in-sync replicas are damaged, and need this node to repair {range}.")
        });
        let store = self.last_store_access.first().map(|example| {
            format!(
                "The remote records of {}, such as {example}, would be unreadable: the other \
                 in-sync replicas cannot use the object store.",
                things(self.last_store_access.len() as u64, "partition")
            )
        });
        let breakages = self.breakages.iter().map(Breakage::to_string);
        breakages.chain(last_copy).chain(store).chain(unknown).collect()
    }
}

/// The voters that are reported as up but send no Fetch to the quorum leader during the probe. This
/// detects a frozen controller, which clients cannot probe directly, and a node that is partitioned
/// from the leader.
async fn silent_voters(runtime: &Runtime, admin: &Admin, view: &View) -> Result<Vec<i32>> {
    let mut silent = view.those(|it| it.is_voter && it.is_up);
    let (mut quorum, _) = admin.describe_quorum().await?;
    let began_ms =
        quorum.current_voters.iter().map(|it| it.last_fetch_timestamp).max().unwrap_or(0);
    let deadline = runtime.now() + PROBE_TIMEOUT;
    loop {
        let fetched = quorum
            .current_voters
            .iter()
            .filter(|it| it.last_fetch_timestamp > began_ms + FETCH_WAIT_MS);
        silent
            .retain(|id| *id != quorum.leader_id && fetched.clone().all(|it| it.replica_id != *id));
        if silent.is_empty() || runtime.now() >= deadline {
            return Ok(silent);
        }
        runtime.sleep(POLL_INTERVAL).await;
        (quorum, _) = admin.describe_quorum().await?;
    }
}

/// Lists what would become unavailable or unsafe if `node` stopped, based on the metadata that the
/// user may see.
pub async fn check(admin: &Admin, node: i32) -> Result<Vec<Breakage>> {
    check_view(admin, &View::of(admin).await?, node).await
}

async fn check_view(admin: &Admin, view: &View, node: i32) -> Result<Vec<Breakage>> {
    if !view.members.contains_key(&node) {
        let known = nodes(&view.those(|_| true));
        return Err(Error::Refused(format!("There is no node {node}. The cluster has {known}.")));
    }
    let in_sync = view.partitions.iter().filter(|it| it.isr.contains(&node));
    let mut topics: Vec<_> = in_sync.map(|it| it.name.topic.clone()).collect();
    topics.dedup();
    let settings = TopicSettings::of(admin, &topics, Some(&["min.insync.replicas"])).await?;
    Ok(breakages(view, &settings, node))
}

fn breakages(view: &View, settings: &BTreeMap<String, TopicSettings>, node: i32) -> Vec<Breakage> {
    let mut found = Vec::new();
    if !view.is_up(node) {
        return found;
    }
    let voters = view.voters();
    let mut remaining =
        view.those(|it| it.is_voter && it.is_up && it.lag.is_some_and(|lag| lag <= MAX_VOTER_LAG));
    remaining.retain(|id| *id != node);
    if voters.contains(&node) && remaining.len() <= voters.len() / 2 {
        found.push(Breakage::Quorum { remaining, voters: voters.len() });
    }
    let (mut offline, mut under_min_isr) = (Vec::new(), Vec::new());
    for partition in view.partitions.iter().filter(|it| it.isr.contains(&node)) {
        let remaining = partition.isr.iter().filter(|id| **id != node && view.is_up(**id)).count();
        // The required ISR size is `min.insync.replicas` capped at the replica count, as in the
        // broker.
        let needed = settings.get(&partition.name.topic).map_or(1, TopicSettings::min_in_sync);
        if remaining == 0 {
            offline.push(partition.name.clone());
        } else if remaining < needed.min(partition.replicas.len()) {
            under_min_isr.push(partition.name.clone());
        }
    }
    found.extend((!offline.is_empty()).then_some(Breakage::Offline(offline)));
    found.extend((!under_min_isr.is_empty()).then_some(Breakage::UnderMinIsr(under_min_isr)));
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    fn said(view: &View, min_in_sync: usize, node: i32) -> Vec<String> {
        let values = [("min.insync.replicas".to_owned(), min_in_sync.to_string())].into();
        let settings =
            [("t".to_owned(), TopicSettings { values, ..TopicSettings::default() })].into();
        breakages(view, &settings, node).iter().map(Breakage::to_string).collect()
    }

    #[test]
    fn one_of_three_healthy_nodes_can_stop_and_so_can_one_that_is_down() {
        assert_eq!(said(&View::sample("vvv", &[&[1, 2, 3]]), 2, 1), [""; 0]);
        assert_eq!(said(&View::sample("vvV", &[&[1, 2, 3]]), 2, 3), [""; 0]);
        assert_eq!(said(&View::sample("vvVb", &[&[1, 2, 3]]), 2, 4), [""; 0]);
    }

    #[test]
    fn the_second_of_three_cannot() {
        assert_eq!(
            said(&View::sample("vvV", &[&[1, 2, 3], &[2, 3]]), 2, 2),
            [
                "The controller quorum would lose its majority: of 3 voters only node 1 would be \
                 up.",
                "1 partition, such as t-1, would have no leader.",
                "1 partition, such as t-0, would fall below min.insync.replicas and refuse \
                 acks=all.",
            ]
        );
    }

    #[test]
    fn a_restarted_node_counts_when_it_has_caught_up() {
        let mut view = View::sample("vvv", &[&[1, 2, 3]]);
        view.partitions[0].isr = vec![2, 3];
        assert!(said(&view, 2, 2)[0].contains("min.insync.replicas"));
        assert_eq!(said(&view, 1, 2), [""; 0]);
        view.members.entry(1).or_default().lag = Some(50_000);
        assert!(said(&view, 1, 2)[0].contains("majority"));
    }
}
