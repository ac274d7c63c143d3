//! Spreads each topic over the brokers, so that every topic gains capacity from a new broker.
//!
//! Replicas of a topic are moved until the brokers' replica counts for that topic differ by at most
//! one, as far as rack constraints allow.

use std::collections::{BTreeMap, BTreeSet};

use super::layout::{Layout, Replica};

/// Spreads each topic's replicas evenly over the brokers. Returns whether any replica has moved.
pub(super) fn spread(layout: &mut Layout<'_>) -> bool {
    let topics: BTreeSet<_> = layout.partitions.iter().map(|it| it.topic).collect();
    let mut has_changed = false;
    for topic in topics {
        let bytes_on = |id: i32| {
            layout.brokers[&id].held.get(topic).into_iter().flatten().map(|it| it.0).sum()
        };
        let bytes = layout.open_brokers().into_iter().map(|id| (id, bytes_on(id))).collect();
        let mut spread = TopicSpread { topic, bytes, blocked: BTreeSet::new() };
        while let Some((from, to, (size, index))) = spread.next_move(layout) {
            layout.move_replica(index, from, to);
            spread.bytes.entry(from).and_modify(|bytes| *bytes -= size);
            spread.bytes.entry(to).and_modify(|bytes| *bytes += size);
            has_changed = true;
        }
    }
    has_changed
}

struct TopicSpread<'a> {
    topic: &'a str,
    /// The topic's size on each broker that takes part in balancing.
    bytes: BTreeMap<i32, u64>,
    /// Pairs of brokers between which no replica of the topic can move.
    blocked: BTreeSet<(i32, i32)>,
}

impl TopicSpread<'_> {
    /// Picks a move from the broker with the most replicas of the topic to the one with the fewest.
    /// The total load breaks ties.
    fn next_move(&mut self, layout: &Layout<'_>) -> Option<(i32, i32, Replica)> {
        let mut order: Vec<_> =
            self.bytes.keys().map(|id| (layout.topic_count(self.topic, *id), *id)).collect();
        order.sort_by_cached_key(|(count, id)| {
            (*count, layout.load(*id).bytes, layout.load(*id).replicas)
        });
        let mean_count =
            order.iter().map(|(count, _)| count).sum::<usize>() as f64 / order.len() as f64;
        let mean_bytes = self.bytes.values().sum::<u64>() as f64 / order.len() as f64;

        for &(most, from) in order.iter().rev() {
            // Compute the ideal size of a replica to move: one that brings the source broker to the
            // mean in both bytes and replica count, so that no reverse move is needed.
            let size = ((self.bytes[&from] as f64 - mean_bytes)
                / (most as f64 - mean_count).max(1.0)) as u64;
            for &(_, to) in order.iter().take_while(|(count, _)| count + 2 <= most) {
                if self.blocked.contains(&(from, to)) {
                    continue;
                }

                let held = &layout.brokers[&from].held[self.topic];
                let may_move = |replica: &&Replica| layout.may_move(replica.1, from, to);
                let nearest = [
                    held.range(..(size, 0)).rfind(may_move),
                    held.range((size, 0)..).find(may_move),
                ];
                if let Some(replica) =
                    nearest.into_iter().flatten().min_by_key(|it| it.0.abs_diff(size))
                {
                    return Some((from, to, *replica));
                }
                self.blocked.insert((from, to));
            }
        }
        None
    }
}
