//! Plans replica moves that balance the replica count and the stored bytes across brokers.
//!
//! A broker's cost is its distance from the mean in replica count and in bytes. The cost is linear,
//! so a move reduces it only while one broker is above the mean and the other below it: no replica
//! is copied to a broker that must then give one away. If only the bytes differ, a large replica is
//! swapped for a small one. No step spreads a topic less evenly.

use std::collections::BTreeSet;

use super::layout::{Layout, Replica};
use super::{Load, MIN_BYTE_SCALE, TOLERANCE};

/// The minimum balance improvement that justifies a move or swap, as a fraction of the improvement
/// from moving an average replica.
const MIN_GAIN: f64 = 0.05;

pub(super) fn even_out(layout: &mut Layout<'_>) {
    let open = layout.open_brokers();
    even_out_among(layout, &open);
    // Also balance the brokers within each rack: if racks differ in size, their brokers cannot all
    // reach the cluster-wide mean.
    let racks: BTreeSet<_> = open.iter().filter_map(|id| layout.brokers[id].rack).collect();
    for rack in racks {
        let members: Vec<_> =
            open.iter().copied().filter(|id| layout.brokers[id].rack == Some(rack)).collect();
        even_out_among(layout, &members);
    }
}

fn even_out_among(layout: &mut Layout<'_>, brokers: &[i32]) {
    let mean = Mean::of(layout, brokers);
    let mut has_changed = true;
    while std::mem::take(&mut has_changed) {
        let mut order = brokers.to_vec();
        order.sort_by(|a, b| mean.excess(layout.load(*b)).total_cmp(&mean.excess(layout.load(*a))));
        for &to in order.iter().rev() {
            for &from in order.iter().filter(|from| **from != to) {
                has_changed |= transfer(layout, mean, from, to);
            }
        }
    }
}

#[derive(Clone, Copy)]
struct Mean {
    replicas: f64,
    bytes: f64,
}

impl Mean {
    fn of(layout: &Layout<'_>, brokers: &[i32]) -> Self {
        let mean = |part: fn(Load) -> u64| {
            brokers.iter().map(|id| part(layout.load(*id))).sum::<u64>() as f64
                / brokers.len().max(1) as f64
        };
        Self { replicas: mean(|load| load.replicas), bytes: mean(|load| load.bytes) }
    }

    /// How far a broker's replica count and bytes exceed the mean of the brokers; negative if below
    /// it.
    fn surplus(self, load: Load) -> (f64, f64) {
        (load.replicas as f64 - self.replicas, load.bytes as f64 - self.bytes)
    }

    /// Normalizes a broker's surplus of replicas and of bytes by dividing each by the mean per
    /// broker.
    fn scaled(self, (replicas, bytes): (f64, f64)) -> (f64, f64) {
        (replicas / self.replicas.max(1.0), bytes / self.bytes.max(MIN_BYTE_SCALE))
    }

    fn excess(self, load: Load) -> f64 {
        let (replicas, bytes) = self.scaled(self.surplus(load));
        replicas + bytes
    }

    fn is_even(self, load: Load) -> bool {
        let surplus = self.surplus(load);
        let (replicas, bytes) = self.scaled(surplus);
        (surplus.0.abs() < 1.0 || replicas.abs() <= TOLERANCE) && bytes.abs() <= TOLERANCE
    }

    /// The reduction in imbalance if `replicas` replicas and `bytes` bytes move from broker `from`
    /// to `to`. Bytes have double weight, because they fill disks.
    fn gain(self, from: Load, to: Load, (replicas, bytes): (f64, f64)) -> f64 {
        let cost = |load: Load, sign: f64| {
            let surplus = self.surplus(load);
            let (replicas, bytes) =
                self.scaled((surplus.0 + sign * replicas, surplus.1 + sign * bytes));
            replicas.abs() + 2.0 * bytes.abs()
        };
        cost(from, 0.0) + cost(to, 0.0) - cost(from, -1.0) - cost(to, 1.0)
    }
}

fn is_due(layout: &Layout<'_>, mean: Mean, from: i32, to: i32) -> bool {
    let high = mean.surplus(layout.load(from));
    let low = mean.surplus(layout.load(to));
    let is_downhill = (high.0 > 0.0 && low.0 < 0.0) || (high.1 > 0.0 && low.1 < 0.0);
    is_downhill && !(mean.is_even(layout.load(from)) && mean.is_even(layout.load(to)))
}

/// The replicas of `topic` on broker `from` that can move to broker `to` within the rack
/// constraints.
fn movable(layout: &Layout<'_>, topic: &str, from: i32, to: i32) -> BTreeSet<Replica> {
    let held = layout.brokers[&from].held.get(topic).into_iter().flatten();
    held.copied().filter(|(_, index)| layout.may_move(*index, from, to)).collect()
}

/// Moves or swaps replicas between two brokers while that improves the balance. Returns whether
/// anything changed.
fn transfer(layout: &mut Layout<'_>, mean: Mean, from: i32, to: i32) -> bool {
    is_due(layout, mean, from, to)
        && (transfer_surplus(layout, mean, from, to)
            || exchange_within_topics(layout, mean, from, to))
}

/// Balances two brokers, moving a replica only to the broker that has fewer replicas of the same
/// topic.
fn transfer_surplus(layout: &mut Layout<'_>, mean: Mean, from: i32, to: i32) -> bool {
    let has_more = |layout: &Layout<'_>, topic: &str, from, to| {
        layout.topic_count(topic, from) > layout.topic_count(topic, to)
    };
    let surplus = |from: i32, to: i32| -> BTreeSet<Replica> {
        let topics =
            layout.brokers[&from].held.keys().filter(|topic| has_more(layout, topic, from, to));
        topics.flat_map(|topic| movable(layout, topic, from, to)).collect()
    };
    let mut outgoing = surplus(from, to);
    let mut returning = surplus(to, from);

    let mut has_changed = false;
    while is_due(layout, mean, from, to)
        && let Some((out, back)) =
            best_step(mean, layout.load(from), layout.load(to), &outgoing, &returning, true)
    {
        for (replica, candidates, from, to) in
            [(Some(out), &mut outgoing, from, to), (back, &mut returning, to, from)]
        {
            let Some(replica) = replica else { continue };
            candidates.remove(&replica);
            layout.move_replica(replica.1, from, to);
            let topic = layout.partitions[replica.1].topic;
            if !has_more(layout, topic, from, to) {
                for other in &layout.brokers[&from].held[topic] {
                    candidates.remove(other);
                }
            }
        }
        has_changed = true;
    }

    has_changed
}

fn exchange_within_topics(layout: &mut Layout<'_>, mean: Mean, from: i32, to: i32) -> bool {
    let topics: Vec<_> = layout.brokers[&from].held.keys().copied().collect();
    let mut has_changed = false;
    for topic in topics {
        let mut outgoing = movable(layout, topic, from, to);
        let mut returning = movable(layout, topic, to, from);
        while is_due(layout, mean, from, to)
            && let Some((out, Some(back))) =
                best_step(mean, layout.load(from), layout.load(to), &outgoing, &returning, false)
        {
            outgoing.remove(&out);
            returning.remove(&back);
            layout.move_replica(out.1, from, to);
            layout.move_replica(back.1, to, from);
            has_changed = true;
        }
    }
    has_changed
}

/// Chooses the replica whose move from one broker to another best improves the balance. If no
/// single move helps, also returns a replica to move in the opposite direction.
fn best_step(
    mean: Mean,
    from: Load,
    to: Load,
    outgoing: &BTreeSet<Replica>,
    returning: &BTreeSet<Replica>,
    allows_single_move: bool,
) -> Option<(Replica, Option<Replica>)> {
    let (surplus, deficit) = (mean.surplus(from), mean.surplus(to));
    let replicas = surplus.0.min(-deficit.0).max(1.0);
    let bytes = surplus.1.min(-deficit.1).max(0.0);

    let best = |steps: &mut dyn Iterator<Item = (Replica, Option<Replica>)>| {
        let gain = |(out, back): &(Replica, Option<Replica>)| {
            let change =
                back.map_or((1.0, out.0 as f64), |back| (0.0, out.0 as f64 - back.0 as f64));
            mean.gain(from, to, change)
        };
        let paying = steps.filter(|step| gain(step) > MIN_GAIN / mean.replicas.max(1.0));
        paying.max_by(|a, b| gain(a).total_cmp(&gain(b)))
    };

    // First try moving a replica whose size is closest to the byte imbalance divided by the replica
    // count imbalance, because such moves even out both.
    let fitting = best(&mut nearest(outgoing, bytes / replicas).map(|out| (out, None)));
    let single = || {
        best(&mut nearest(outgoing, bytes).chain(outgoing.first().copied()).map(|out| (out, None)))
    };
    let exchange = || {
        let smallest = returning.first().into_iter().flat_map(|back| {
            nearest(outgoing, back.0 as f64 + bytes).map(|out| (out, Some(*back)))
        });
        let largest = outgoing.last().into_iter().flat_map(|out| {
            nearest(returning, out.0 as f64 - bytes).map(|back| (*out, Some(back)))
        });
        best(&mut smallest.chain(largest))
    };

    if allows_single_move { fitting.or_else(single).or_else(exchange) } else { exchange() }
}

/// The two replicas whose sizes are closest to `bytes`, one from below and one from above.
fn nearest(replicas: &BTreeSet<Replica>, bytes: f64) -> impl Iterator<Item = Replica> {
    let bound = (bytes as u64, usize::MAX);
    replicas.range(..bound).next_back().into_iter().chain(replicas.range(bound..).next()).copied()
}
