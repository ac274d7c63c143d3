//! Evens out the preferred leaders by changing the order of replicas.

use std::collections::BTreeMap;

use super::layout::Layout;

/// Balances preferred leaders. Leadership moves only to a broker that leads at least two fewer
/// partitions than the current leader, which guarantees termination. Moves that also improve the
/// balance within their topic come first; otherwise one broker could lead all partitions of a busy
/// topic.
pub(super) fn even_out(layout: &mut Layout<'_>) {
    let mut of_topic = BTreeMap::<(&str, i32), i64>::new();
    for partition in &layout.partitions {
        if let Some(leader) = partition.replicas.first() {
            *of_topic.entry((partition.topic, *leader)).or_default() += 1;
        }
    }

    let mut order: Vec<usize> = (0..layout.partitions.len()).collect();
    order.sort_by_key(|index| std::cmp::Reverse(layout.partitions[*index].bytes));

    for least_difference in [2, 1, i64::MIN] {
        let mut has_changed = true;
        while std::mem::take(&mut has_changed) {
            for &index in &order {
                let topic = layout.partitions[index].topic;
                let replicas = &layout.partitions[index].replicas;
                let Some(&leader) = replicas.first() else { continue };

                let led = |id: i32| of_topic.get(&(topic, id)).copied().unwrap_or(0);
                let is_better = |id: &i32| {
                    layout.load(*id).leaders + 2 <= layout.load(leader).leaders
                        && led(leader) - led(*id) >= least_difference
                };
                let better = replicas.iter().copied().filter(is_better);
                let Some(successor) = better.min_by_key(|id| layout.load(*id).leaders) else {
                    continue;
                };

                let others = replicas.iter().copied().filter(|id| *id != successor);
                layout.assign(index, std::iter::once(successor).chain(others).collect());
                *of_topic.entry((topic, leader)).or_default() -= 1;
                *of_topic.entry((topic, successor)).or_default() += 1;
                has_changed = true;
            }
        }
    }
}
