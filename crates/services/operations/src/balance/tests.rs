use std::collections::BTreeSet;

use headwater_client::messages::list_partition_reassignments_response::OngoingPartitionReassignment;
use headwater_runtime::Random;

use super::*;
use crate::inventory::LogDirectory;

const MIB: u64 = 1024 * 1024;

/// Builds a test cluster with one broker per character of `racks`, numbered from 1. The character
/// is the rack (`-` for none). Each partition is given as (bytes, replicas).
fn inventory(racks: &str, partitions: &[(u64, Vec<i32>)]) -> Inventory {
    let replicas: Vec<&[i32]> =
        partitions.iter().map(|(_, replicas)| replicas.as_slice()).collect();
    let mut view = headwater_health::View::sample(&"v".repeat(racks.len()), &replicas);
    let mut directories = BTreeMap::new();
    for ((id, member), rack) in view.members.iter_mut().zip(racks.chars()) {
        member.rack = (rack != '-').then(|| rack.to_string());
        let held =
            view.partitions.iter().zip(partitions).filter(|(it, _)| it.replicas.contains(id));
        let replicas = held.map(|(it, (bytes, _))| (it.name.clone(), *bytes)).collect();
        directories.insert(
            *id,
            vec![LogDirectory { takes_replicas: true, replicas, ..LogDirectory::default() }],
        );
    }
    Inventory { view, directories }
}

/// Builds test partitions of the given sizes, each with three replicas assigned round-robin to the
/// first `brokers` brokers.
fn round_robin_partitions(
    brokers: i32,
    sizes: impl IntoIterator<Item = u64>,
) -> Vec<(u64, Vec<i32>)> {
    (0..)
        .zip(sizes)
        .map(|(index, bytes)| (bytes, (0..3).map(|at| (index + at) % brokers + 1).collect()))
        .collect()
}

fn after(plan: &Plan, partitions: &[(u64, Vec<i32>)]) -> Vec<(u64, Vec<i32>)> {
    let mut partitions = partitions.to_vec();
    for it in &plan.reassignments {
        partitions[it.partition.partition.0 as usize].1.clone_from(&it.to);
    }
    partitions
}

/// The largest deviation of a broker's planned load from the mean, as a fraction of the mean.
fn spread(plan: &Plan, part: fn(&Load) -> u64) -> f64 {
    let values: Vec<f64> = plan.loads.values().map(|(_, after)| part(after) as f64).collect();
    let mean = values.iter().sum::<f64>() / values.len() as f64;
    values.iter().map(|value| (value / mean - 1.0).abs()).fold(0.0, f64::max)
}

#[track_caller]
fn assert_even(plan: &Plan) {
    let spreads = [
        spread(plan, |it| it.replicas),
        spread(plan, |it| it.bytes),
        spread(plan, |it| it.leaders),
    ];
    assert!(spreads.iter().all(|it| *it <= 0.1), "{spreads:?} of {:?}", plan.loads);
}

#[test]
fn a_fourth_broker_gets_a_quarter_and_nothing_else_is_copied() {
    // Fifty empty internal partitions, and a topic with twelve partitions of 100 MiB.
    let partitions = round_robin_partitions(3, [0; 50].into_iter().chain([100 * MIB; 12]));
    let plan = Plan::of(&inventory("----", &partitions)).expect("a plan");
    assert_even(&plan);
    assert!(plan.reassignments.iter().all(|it| it.added().all(|id| id == 4)));
    assert_eq!(plan.copies().1, 900 * MIB);
    assert!(Plan::of(&inventory("----", &after(&plan, &partitions))).expect("a plan").is_empty());
}

#[test]
fn equal_counts_with_unequal_bytes_are_evened_out_by_exchanges() {
    let partitions: Vec<_> = (0..40)
        .map(|index| if index < 20 { (50 * MIB, vec![1]) } else { (MIB, vec![2]) })
        .collect();
    assert_even(&Plan::of(&inventory("--", &partitions)).expect("a plan"));
}

#[test]
fn replicas_in_one_rack_are_spread_and_stay_so() {
    let partitions = vec![(MIB, vec![1, 2, 3]); 30];
    let plan = Plan::of(&inventory("aabbcc", &partitions)).expect("a plan");
    assert_even(&plan);
    for (_, replicas) in after(&plan, &partitions) {
        assert_eq!(
            replicas.iter().map(|id| (id - 1) / 2).collect::<BTreeSet<_>>().len(),
            3,
            "{replicas:?}"
        );
    }
}

#[test]
fn a_new_broker_in_one_of_three_racks_relieves_its_own_rack() {
    let plan =
        Plan::of(&inventory("abca", &round_robin_partitions(3, [10 * MIB; 40]))).expect("a plan");
    let replicas: Vec<_> = plan.loads.values().map(|(_, it)| it.replicas).collect();
    assert!(matches!(replicas[..], [19..=21, 40, 40, 19..=21]), "{replicas:?}");
    assert!(plan.loads.values().all(|(_, it)| (9..=11).contains(&it.leaders)), "{:?}", plan.loads);
}

#[test]
fn leaders_are_evened_out_without_copies() {
    let plan = Plan::of(&inventory("---", &vec![(MIB, vec![1, 2, 3]); 30])).expect("a plan");
    assert_even(&plan);
    assert_eq!((plan.copies(), plan.reassignments.len()), ((0, 0), 20));
}

#[test]
fn a_cordoned_broker_gets_nothing_and_a_full_or_stopped_one_is_named() {
    let mut cluster = inventory("----", &round_robin_partitions(3, [10 * MIB; 12]));
    let refusal = |cluster: &Inventory| Plan::of(cluster).expect_err("a refusal").to_string();
    cluster.directories.insert(4, vec![LogDirectory::default()]);
    assert!(Plan::of(&cluster).expect("a plan").is_empty());
    let small =
        LogDirectory { takes_replicas: true, usable_bytes: Some(MIB), ..LogDirectory::default() };
    cluster.directories.insert(4, vec![small]);
    assert!(refusal(&cluster).starts_with("Broker 4 would get 90.0 MiB and has 1.0 MiB free."));
    cluster.view.mark_down(2);
    assert!(refusal(&cluster).starts_with("The replicas on node 2 are down."));
}

#[test]
fn directories_get_bytes_in_proportion_to_their_file_systems() {
    let mut cluster = inventory("-", &vec![(10 * MIB, vec![1]); 12]);
    let directories = cluster.directories.get_mut(&1).expect("a broker");
    directories[0].total_bytes = Some(1_000 * MIB);
    let path = "/large".to_owned();
    let total_bytes = Some(3_000 * MIB);
    directories.push(LogDirectory {
        path,
        total_bytes,
        takes_replicas: true,
        ..LogDirectory::default()
    });
    let moves = Plan::of(&cluster).expect("a plan").directory_moves;
    assert_eq!(moves.iter().filter(|it| it.to == "/large").count(), 9);
    assert_eq!(moves.len(), 9);
}

#[test]
fn random_clusters_become_even_with_little_more_than_the_least_copying() {
    for seed in headwater_testkit::seeds(40) {
        let mut random = Random::new(seed);
        let old = random.between(3, 8) as usize;
        let new = random.between(1, 4) as usize;
        let sizes: Vec<_> = (0..random.between(300, 600))
            .map(|_| random.below(4).pow(3) * random.below(MIB))
            .collect();
        let partitions = round_robin_partitions(old as i32, sizes);
        let racks = "-".repeat(old + new);

        let plan = Plan::of(&inventory(&racks, &partitions)).expect("a plan");
        assert_even(&plan);

        let least: u64 = plan
            .loads
            .values()
            .map(|(before, after)| after.bytes.saturating_sub(before.bytes))
            .sum();
        assert!(
            plan.copies().1 <= least + least / 5,
            "seed {seed}: {:?} for {least}",
            plan.copies()
        );

        let moved = after(&plan, &partitions);
        assert!(
            moved.iter().all(|(_, replicas)| replicas.iter().collect::<BTreeSet<_>>().len() == 3)
        );
        assert_eq!(
            Plan::of(&inventory(&racks, &moved)).expect("a plan").reassignments,
            [],
            "seed {seed}"
        );
    }
}

/// Builds a test cluster like [`inventory`], but puts every `count` consecutive partitions into a
/// separate topic.
fn with_topics(racks: &str, partitions: &[(u64, Vec<i32>)], count: usize) -> Inventory {
    let mut cluster = inventory(racks, partitions);
    let renamed = |name: &TopicPartition| TopicPartition {
        topic: format!("t{:03}", name.partition.0 as usize / count),
        ..*name
    };
    cluster.view.partitions.iter_mut().for_each(|it| it.name = renamed(&it.name));
    for directory in cluster.directories.values_mut().flatten() {
        directory.replicas =
            directory.replicas.iter().map(|(name, bytes)| (renamed(name), *bytes)).collect();
    }
    cluster
}

#[test]
fn every_topic_is_spread_over_all_brokers() {
    for seed in headwater_testkit::seeds(40) {
        let mut random = Random::new(seed);
        let racks = random.pick(&["----", "-----", "------", "abcabc"]);
        let (topics, count) = random.pick(&[(4, 12), (10, 7), (40, 2), (90, 1)]);
        let sizes: Vec<_> = (0..topics)
            .flat_map(|_| vec![(10 + random.below(1 + seed % 3 * 20)) * MIB; count])
            .collect();
        let partitions = round_robin_partitions(3, sizes);

        let plan = Plan::of(&with_topics(racks, &partitions, count)).expect("a plan");
        assert_even(&plan);

        let moved = after(&plan, &partitions);
        for topic in moved.chunks(count) {
            let counts: Vec<_> = plan
                .loads
                .keys()
                .map(|id| topic.iter().filter(|it| it.1.contains(id)).count())
                .collect();
            assert!(
                counts.iter().all(|one| counts.iter().all(|other| *one <= other + 1)),
                "seed {seed}: {counts:?}"
            );
        }

        assert_eq!(
            Plan::of(&with_topics(racks, &moved, count)).expect("a plan").copies(),
            (0, 0),
            "seed {seed}"
        );
    }
}

#[test]
fn a_file_system_counts_once_and_without_its_reserve() {
    let fits = |disks: &[(u64, u64)]| {
        // Balancing this cluster moves 90 MiB to the empty fourth broker.
        let mut cluster = inventory("----", &round_robin_partitions(3, [10 * MIB; 12]));
        let directories = disks.iter().map(|(total, free)| LogDirectory {
            total_bytes: Some(total * MIB),
            usable_bytes: Some(free * MIB),
            takes_replicas: true,
            ..LogDirectory::default()
        });
        cluster.directories.insert(4, directories.collect());
        assert!(Plan::without_space_check(&cluster).is_ok());
        Plan::of(&cluster).is_ok()
    };
    assert!(fits(&[(100, 96)]) && fits(&[(60, 60), (60, 50)]));
    assert!(!fits(&[(100, 94)]) && !fits(&[(60, 60), (60, 60)]));
}

#[test]
fn a_blocked_reassignment_has_a_cause() {
    let mut cluster = inventory("--", &[(MIB, vec![1, 2])]);
    cluster.view.partitions[0].isr = vec![1];
    let ongoing = OngoingPartitionReassignment {
        partition_index: 0,
        replicas: vec![2, 1],
        adding_replicas: vec![2],
        removing_replicas: vec![1],
    };
    let moves = [(cluster.view.partitions[0].name.clone(), ongoing)];
    let cause = |cluster: &Inventory| stall::cause(cluster, &moves).unwrap_or_default();
    assert_eq!(cause(&cluster), "");
    cluster.directories.entry(2).and_modify(|all| all[0].usable_bytes = Some(1_000));
    assert!(cause(&cluster).ends_with("on broker 2 is full"));
    cluster.directories.remove(&2);
    assert_eq!(cause(&cluster), "broker 2 does not respond");
    cluster.view.mark_down(1);
    assert_eq!(cause(&cluster), "t-0 has no leader");
}
