//! Which brokers get the replicas of new partitions
//! (`org.apache.kafka.metadata.placement.StripedReplicaPlacer`).
//!
//! The replicas of a partition span as many racks as possible. Leaders and followers are spread
//! evenly over racks and, within a rack, over brokers. Fenced brokers get replicas only if there
//! are too few others, and never the first replica. Racks are used round-robin, so the brokers of a
//! small rack get more replicas each.

use std::collections::BTreeMap;

use headwater_base::NodeId;

use crate::random::Random;

/// A broker that can get replicas.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct UsableBroker {
    pub(crate) id: NodeId,
    pub(crate) rack: Option<String>,
    pub(crate) fenced: bool,
}

/// The brokers of a rack, used round-robin for replica placement. Each partition starts one broker
/// further along the list than the previous partition.
#[derive(Debug, Default)]
struct BrokerList {
    brokers: Vec<NodeId>,
    epoch: usize,
    index: usize,
    offset: usize,
}

impl BrokerList {
    fn initialize(&mut self, random: &mut Random) {
        if !self.brokers.is_empty() {
            self.brokers.sort_unstable();
            self.offset = random.below(self.brokers.len());
        }
    }

    fn next(&mut self, epoch: usize) -> Option<NodeId> {
        if self.brokers.is_empty() {
            return None;
        }
        if self.epoch != epoch {
            self.epoch = epoch;
            self.index = 0;
            self.offset = (self.offset + 1) % self.brokers.len();
        }
        if self.index >= self.brokers.len() {
            return None;
        }
        let broker = self.brokers[(self.index + self.offset) % self.brokers.len()];
        self.index += 1;
        Some(broker)
    }
}

#[derive(Debug, Default)]
struct Rack {
    fenced: BrokerList,
    unfenced: BrokerList,
}

impl Rack {
    fn next(&mut self, epoch: usize) -> Option<NodeId> {
        self.unfenced.next(epoch).or_else(|| self.fenced.next(epoch))
    }
}

/// The racks, in the order in which they get replicas.
struct RackList {
    racks: Vec<Rack>,
    total: usize,
    unfenced: usize,
    epoch: usize,
    offset: usize,
}

impl RackList {
    fn new(random: &mut Random, brokers: impl Iterator<Item = UsableBroker>) -> Self {
        // Brokers without a rack are treated as one rack, which sorts first.
        let mut racks: BTreeMap<Option<String>, Rack> = BTreeMap::new();
        let (mut total, mut unfenced) = (0, 0);
        for broker in brokers {
            let rack = racks.entry(broker.rack).or_default();
            total += 1;
            if broker.fenced {
                rack.fenced.brokers.push(broker.id);
            } else {
                unfenced += 1;
                rack.unfenced.brokers.push(broker.id);
            }
        }
        let mut racks: Vec<Rack> = racks.into_values().collect();
        for rack in &mut racks {
            rack.fenced.initialize(random);
            rack.unfenced.initialize(random);
        }
        let offset = if racks.is_empty() { 0 } else { random.below(racks.len()) };
        Self { racks, total, unfenced, epoch: 0, offset }
    }

    fn shuffle(&mut self, random: &mut Random) {
        random.shuffle(&mut self.racks);
        for rack in &mut self.racks {
            random.shuffle(&mut rack.fenced.brokers);
            random.shuffle(&mut rack.unfenced.brokers);
        }
    }

    /// The replicas of the next partition. There must be an unfenced broker and at least `replicas`
    /// brokers.
    fn place(&mut self, replicas: usize, random: &mut Random) -> Vec<NodeId> {
        if self.epoch == self.unfenced && self.unfenced > 1 {
            self.shuffle(random);
            self.epoch = 0;
        }
        let racks = self.racks.len();
        if self.offset >= racks {
            self.offset = 0;
        }

        let mut brokers = Vec::with_capacity(replicas);
        // Choose the leader from the first rack that has an unfenced broker, starting at the rack
        // with index `offset`.
        let mut leader_rack = self.offset;
        let leader = loop {
            if let Some(broker) = self.racks[leader_rack].unfenced.next(self.epoch) {
                break broker;
            }
            leader_rack = (leader_rack + 1) % racks;
        };
        brokers.push(leader);

        // The leader's rack is skipped in the first round, so that the followers are in other
        // racks.
        let mut passed_over = Some(leader_rack);
        let mut rack = self.offset;
        while brokers.len() < replicas {
            if passed_over == Some(rack) {
                passed_over = None;
            } else if let Some(broker) = self.racks[rack].next(self.epoch) {
                brokers.push(broker);
            }
            rack = (rack + 1) % racks;
        }

        self.epoch += 1;
        self.offset += 1;
        brokers
    }
}

/// Why replicas cannot be placed, with Kafka's message for `INVALID_REPLICATION_FACTOR`.
#[derive(Debug, thiserror::Error)]
pub(crate) enum PlacementError {
    #[error(
        "Invalid replication factor {replication_factor}: the replication factor must be positive."
    )]
    FactorNotPositive { replication_factor: i16 },
    #[error("All brokers are currently fenced, or have all their log directories cordoned.")]
    AllFenced,
    #[error(
        "The target replication factor of {replicas} cannot be reached because only {brokers} \
         broker(s) are registered or some brokers have all their log directories cordoned."
    )]
    TooFewBrokers { replicas: usize, brokers: usize },
}

/// Assigns replicas to `partitions` new partitions. Each replica list starts with the leader.
///
/// # Errors
/// The usable brokers cannot provide the replication factor.
pub(crate) fn place(
    partitions: usize,
    replication_factor: i16,
    brokers: impl Iterator<Item = UsableBroker>,
    random: &mut Random,
) -> Result<Vec<Vec<NodeId>>, PlacementError> {
    let mut racks = RackList::new(random, brokers);
    let replicas = match usize::try_from(replication_factor) {
        Ok(replicas) if replicas > 0 => replicas,
        _ => {
            return Err(PlacementError::FactorNotPositive { replication_factor });
        }
    };
    if racks.unfenced == 0 {
        return Err(PlacementError::AllFenced);
    }
    if replicas > racks.total {
        return Err(PlacementError::TooFewBrokers { replicas, brokers: racks.total });
    }
    Ok((0..partitions).map(|_| racks.place(replicas, random)).collect())
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    fn broker(id: i32, rack: Option<&str>, fenced: bool) -> UsableBroker {
        UsableBroker { id: NodeId(id), rack: rack.map(str::to_owned), fenced }
    }

    fn placed(
        partitions: usize,
        factor: i16,
        brokers: &[UsableBroker],
        seed: u64,
    ) -> Vec<Vec<NodeId>> {
        place(partitions, factor, brokers.iter().cloned(), &mut Random::new([seed, 1]))
            .expect("can be placed")
    }

    #[test]
    fn placement_errors_match_kafka() {
        let place = |factor, brokers: &[UsableBroker]| {
            place(1, factor, brokers.iter().cloned(), &mut Random::new([1, 2]))
                .expect_err("refused")
                .to_string()
        };
        let one = [broker(1, None, false)];
        assert_eq!(
            place(0, &one),
            "Invalid replication factor 0: the replication factor must be positive."
        );
        assert_eq!(
            place(1, &[broker(1, None, true)]),
            "All brokers are currently fenced, or have all their log directories cordoned."
        );
        assert_eq!(
            place(2, &one),
            "The target replication factor of 2 cannot be reached because only 1 broker(s) are \
             registered or some brokers have all their log directories cordoned."
        );
    }

    #[test]
    fn replicas_are_distinct_and_leaders_even() {
        for seed in 0..50 {
            let brokers: Vec<_> = (0..5).map(|id| broker(id, None, false)).collect();
            let mut leaders = BTreeMap::new();
            for replicas in placed(100, 3, &brokers, seed) {
                let mut distinct = replicas.clone();
                distinct.sort_unstable();
                distinct.dedup();
                assert_eq!(distinct.len(), 3);
                *leaders.entry(replicas[0]).or_insert(0) += 1;
            }
            assert!(leaders.values().all(|count| *count == 20), "{leaders:?}");
        }
    }

    #[test]
    fn replicas_are_in_different_racks() {
        let rack = |id: i32| ["a", "b", "c"][usize::try_from(id).expect("small") % 3];
        for seed in 0..50 {
            let brokers: Vec<_> = (0..9).map(|id| broker(id, Some(rack(id)), false)).collect();
            for replicas in placed(30, 3, &brokers, seed) {
                let mut racks: Vec<_> = replicas.iter().map(|replica| rack(replica.0)).collect();
                racks.sort_unstable();
                assert_eq!(racks, ["a", "b", "c"]);
            }
        }
    }

    #[test]
    fn fenced_brokers_come_last_and_never_lead() {
        let brokers = [
            broker(1, None, false),
            broker(2, None, false),
            broker(3, None, true),
            broker(4, None, false),
        ];
        for seed in 0..50 {
            for replicas in placed(20, 3, &brokers, seed) {
                assert!(!replicas.contains(&NodeId(3)));
            }
            for replicas in placed(20, 4, &brokers, seed) {
                assert_eq!(replicas[3], NodeId(3));
            }
        }
        // Rack `a` has only a fenced broker, so every partition's leader must come from rack `b`.
        let brokers = [broker(1, Some("a"), true), broker(2, Some("b"), false)];
        for seed in 0..20 {
            assert!(
                placed(5, 2, &brokers, seed)
                    .iter()
                    .all(|replicas| *replicas == [NodeId(2), NodeId(1)])
            );
        }
    }
}
