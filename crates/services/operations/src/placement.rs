//! Chooses the brokers for new replicas.

use std::collections::BTreeMap;

use headwater_client::TopicPartition;

use headwater_health::{Placed, View};

/// A partition and its new replicas.
pub type Move = (TopicPartition, Vec<i32>);

/// The leader and replica counts of a broker.
#[derive(Default)]
struct Load {
    /// The number of partitions of which the broker is the preferred leader.
    leads: usize,
    replicas: usize,
}

/// Plans reassignments that give each partition `wanted` replicas (limited by the number of
/// brokers), none of them on the broker `leaving`. Other existing replicas stay. A new replica goes
/// preferably to another rack, then to the broker with the fewest replicas. The broker that leads
/// the fewest partitions becomes the preferred leader.
pub fn plan(view: &View, leaving: Option<i32>, wanted: impl Fn(&Placed) -> usize) -> Vec<Move> {
    let stays = |id: &i32| Some(*id) != leaving;
    let rack = |id: &i32| view.members.get(id).and_then(|member| member.rack.as_ref());

    let mut loads: BTreeMap<i32, Load> =
        view.brokers().into_iter().filter(stays).map(|id| (id, Load::default())).collect();
    let (right, wrong): (Vec<_>, Vec<_>) = view
        .partitions
        .iter()
        .partition(|it| it.replicas.len() >= wanted(it) && it.replicas.iter().all(stays));
    right.iter().for_each(|it| count(&mut loads, &it.replicas));

    let mut moves = Vec::new();
    for partition in wrong {
        let mut replicas: Vec<i32> = partition.replicas.iter().copied().filter(stays).collect();
        while replicas.len() < wanted(partition) {
            let neighbors = |id| replicas.iter().filter(|other| rack(other) == rack(id)).count();
            let free = loads.iter().filter(|(id, _)| !replicas.contains(id));
            let Some((id, _)) = free.min_by_key(|(id, load)| (neighbors(*id), load.replicas))
            else {
                break;
            };
            replicas.push(*id);
        }

        if replicas != partition.replicas {
            let leads = |id: &i32| loads.get(id).map_or(usize::MAX, |load| load.leads);
            if let Some(first) = (0..replicas.len()).min_by_key(|index| leads(&replicas[*index])) {
                replicas.swap(0, first);
            }
            count(&mut loads, &replicas);
            moves.push((partition.name.clone(), replicas));
        }
    }

    moves
}

/// Plans the reassignments that give each partition of a topic `factor` replicas, all on `brokers`,
/// which must be running. Existing replicas on those brokers are kept, including the preferred
/// leader if it is one of them. If a partition has too many replicas, out-of-sync ones are removed
/// first.
pub fn plan_topic(view: &View, topic: &str, brokers: &[i32], factor: usize) -> Vec<Move> {
    let mut trimmed = view.clone();
    trimmed.members.retain(|id, _| brokers.contains(id));
    trimmed.partitions.retain(|it| it.name.topic == topic);
    let current = trimmed.partitions.clone();
    for Placed { replicas, isr, .. } in &mut trimmed.partitions {
        replicas.retain(|id| brokers.contains(id));
        if replicas.len() > factor {
            replicas.sort_by_key(|id| !isr.contains(id));
            replicas.truncate(factor);
        }
    }
    let mut extended = BTreeMap::from_iter(plan(&trimmed, None, |_| factor));
    let moves = current.into_iter().zip(trimmed.partitions).filter_map(|(old, kept)| {
        let mut replicas = extended.remove(&old.name).unwrap_or(kept.replicas);
        replicas.sort_by_key(|id| Some(id) != old.replicas.first());
        (replicas != old.replicas).then_some((old.name, replicas))
    });
    moves.collect()
}

fn count(loads: &mut BTreeMap<i32, Load>, replicas: &[i32]) {
    for (number, replica) in replicas.iter().enumerate() {
        if let Some(load) = loads.get_mut(replica) {
            load.leads += usize::from(number == 0);
            load.replicas += 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn replicas(moves: Vec<Move>) -> Vec<Vec<i32>> {
        moves.into_iter().map(|(_, replicas)| replicas).collect()
    }

    #[test]
    fn a_topic_grows_shrinks_and_leaves_a_broker() {
        let mut view = View::sample("vbb", &[&[1, 2], &[2, 3]]);
        view.partitions[1].isr = vec![3];
        let planned = |brokers: &[i32], factor| {
            replicas(plan_topic(&view, &view.partitions[0].name.topic, brokers, factor))
        };
        assert_eq!(planned(&[1, 2, 3], 3), [[1, 2, 3], [2, 3, 1]]);
        assert_eq!(planned(&[1, 2, 3], 1), [[1], [3]]);
        assert_eq!(planned(&[1, 2], 2), [[2, 1]]);
        assert!(planned(&[1, 2, 3], 2).is_empty());
    }

    #[test]
    fn replicas_and_leaders_are_spread() {
        let view = View::sample("vbbb", &[&[1], &[1], &[1], &[1]]);
        assert_eq!(
            replicas(plan(&view, None, |_| 3)),
            [[1, 2, 3], [4, 1, 2], [3, 1, 4], [2, 1, 3]]
        );
    }

    #[test]
    fn a_removed_broker_is_replaced_if_a_spare_broker_is_up() {
        let without_3 = |nodes| {
            let view = View::sample(nodes, &[&[3, 2, 1], &[1, 2]]);
            replicas(plan(&view, Some(3), |it| it.replicas.len()))
        };
        assert_eq!(without_3("vvVo"), [[2, 1, 4]]);
        assert_eq!(without_3("vvVO"), [[2, 1]]);
    }

    #[test]
    fn a_new_replica_prefers_another_rack() {
        let mut view = View::sample("vbb", &[&[1]]);
        for (member, rack) in view.members.values_mut().zip(["a", "a", "b"]) {
            member.rack = Some(rack.to_owned());
        }
        assert_eq!(replicas(plan(&view, None, |_| 2)), [[1, 3]]);
    }
}
