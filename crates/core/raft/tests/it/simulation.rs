//! Quorums under seeded random faults: the invariants must hold, and after the faults are repaired
//! the replicas must converge. `HEADWATER_SEEDS` sets the number of seeds; a failing seed is rerun
//! with a trace.

use headwater_base::PlantedBug;
use headwater_raft::{Event, KRaftVersion, RaftLog, Timeouts};

use crate::random::Random;
use crate::world::{FaultProfile, World};

/// A tenth of Kafka's Raft timeouts, except the retry back-off. Shorter timeouts allow less time
/// between faults, so each simulation run finds more bugs.
const TIMEOUTS: Timeouts = Timeouts {
    fetch_ms: 200,
    election_ms: 100,
    election_backoff_max_ms: 100,
    request_ms: 200,
    retry_backoff_ms: 20,
};

fn play(seed: u64, planted: PlantedBug, is_traced: bool) -> World {
    let mut random = Random::new(seed ^ 0x5EED);
    let version = if random.one_in(4) { KRaftVersion::V0 } else { KRaftVersion::V1 };
    let voters = [1, 2, 3, 3, 3, 4, 5][random.below(7) as usize];
    let nodes = voters + random.below(3) as usize;
    let mut world = World::new(seed, version, voters, nodes, planted);
    world.trace = is_traced.then(Vec::new);

    let mut pick = |of: &[u64]| of[random.below(of.len() as u64) as usize];
    world.weather = FaultProfile {
        network_ms: pick(&[0, 5, 40]),
        sync_ms: pick(&[0, 10, 80]),
        loses_one_message_in: pick(&[0, 0, 20]),
        restarts_at_one_action_in: pick(&[0, 0, 300, 30]),
    };

    // Replacing a disk must leave a majority, so it is never combined with removing voters.
    let replaces_disk = version == KRaftVersion::V1 && voters >= 3 && pick(&[0, 0, 1]) == 1;
    for (id, node) in world.nodes.iter_mut().enumerate() {
        node.config.timeouts = TIMEOUTS;
        node.config.fetch_max_bytes = pick(&[1, 1 << 20]) as i32;
        node.config.is_controller = id <= voters;
        node.config.auto_join = replaces_disk && id < voters;
    }

    (0..nodes).for_each(|id| world.start(id));
    for _ in 0..40 {
        let ms = pick(&[0, 2, 10, 40, 150, 300]);
        world.run(ms as i64);
        disturb(&mut world, replaces_disk);
    }
    converge(&mut world);
    world
}

fn disturb(world: &mut World, replaces_disk: bool) {
    let count = world.nodes.len();
    let [any, other] = [0; 2].map(|_| world.random.below(count as u64) as usize);
    let leader = world.leader().unwrap_or(any);
    let victim = if world.random.one_in(2) { leader } else { any };
    let choice = world.random.below(24);
    world.say(victim, || format!("disturbance {choice}, with {any} and {other}"));

    match choice {
        0 | 1 => world.kill(victim, choice == 0),
        2 => world.step(victim, Event::Shutdown),
        3 => {
            world.kill(victim, true);
            world.start(victim);
        }
        4..=7 => (0..count).for_each(|id| world.start(id)),
        8 | 9 => world.cuts = (0..count).flat_map(|id| [(id, victim), (victim, id)]).collect(),
        10 => drop(world.cuts.insert((victim, other))),
        11 | 12 => world.cuts.clear(),
        13 => world.nodes[victim].frozen_until_ms = world.now_ms + world.random.below(600) as i64,
        14 => world.snapshot(victim),
        15 => world.upgrade(leader),
        19 if !replaces_disk => {
            // Request a second voter change after the first has had time to time out.
            world.change_voter(leader, any, false);
            world.run(TIMEOUTS.request_ms);
            world.change_voter(leader, other, false);
        }
        16..=18 if !replaces_disk => world.change_voter(leader, any, choice < 18),
        16 if world.ledger.old_disks.is_empty() => world.replace_disk(victim),
        20 if world.random.one_in(4) => world.nodes[victim].log_mut().is_full ^= true,
        _ => {}
    }

    // Propose a record on each of the two nodes that considers itself the leader, even if it has
    // already been replaced.
    for id in [leader, other] {
        if world.nodes[id].raft.as_ref().is_some_and(|raft| raft.is_established_leader()) {
            world.propose(id);
        }
    }
}

fn converge(world: &mut World) {
    world.cuts.clear();
    world.weather = FaultProfile::default();
    let committed = world.ledger.committed.len();

    for _ in 0..100 {
        for id in 0..world.nodes.len() {
            world.nodes[id].log_mut().is_full = false;
            world.start(id);
        }
        let leader = world.leader();
        leader.into_iter().for_each(|leader| world.propose(leader));
        world.run(100);

        let end = world
            .ledger
            .committed
            .get(committed..)
            .and_then(<[_]>::last)
            .map(|(entry, _)| entry.end);
        let agree = world.nodes.iter().all(|node| {
            node.raft.as_ref().is_some_and(|raft| {
                let has_all = Some(raft.log().end()) == end
                    && raft.high_watermark() == raft.log().end().offset;
                has_all && (raft.is_voter() || !node.config.auto_join)
            })
        });
        if agree || world.ledger.broken.is_some() {
            return;
        }
    }

    world.ledger.require(false, "Converges");
}

#[test]
fn b1_quorums_keep_their_invariants_and_converge() {
    let seeds = headwater_testkit::seed_count(200);
    let (mut batches, mut leaders) = (0, 0);
    for seed in 1..=seeds {
        let ledger = play(seed, PlantedBug::Nothing, false).ledger;
        if let Some(name) = ledger.broken {
            let world = play(seed, PlantedBug::Nothing, true);
            let status = crate::script::status(&world).join("\n");
            panic!("{}\n{status}\nseed {seed}: {name}", world.trace.unwrap_or_default().join("\n"));
        }
        batches += ledger.committed.len() as u64;
        leaders += ledger.leaders.len() as u64;
    }
    assert!(
        batches > 10 * seeds && leaders > 2 * seeds,
        "the seeds do something: {batches} batches, {leaders} leaders"
    );
}

#[test]
fn planted_bugs_are_found() {
    let bugs = [
        (PlantedBug::VoteNotPersisted, "VoteOnDisk"),
        (PlantedBug::VotesTwice, "OneVote"),
        (PlantedBug::VoteByOffsetAlone, "LeaderCompleteness"),
        (PlantedBug::NewDiskVotes, "ElectedByMajority"),
        (PlantedBug::LeaderContinuesEpoch, "SingleLeader"),
        (PlantedBug::LeaderCountsUnsynced, "MajorityReachedHighWatermark"),
        (PlantedBug::CommitsEarlierEpoch, "LeaderCompleteness"),
        (PlantedBug::DivergedVoterCounts, "MajorityReachedHighWatermark"),
        (PlantedBug::NoCheckQuorum, "DeposedLeaderResigns"),
        (PlantedBug::VoterFetchesBeforeSync, "MajorityReachedHighWatermark"),
        (PlantedBug::VoterTruncatesToWatermark, "CommittedStays"),
        (PlantedBug::TwoVoterChanges, "OneVoterChange"),
        (PlantedBug::VotersSurviveTruncation, "VotersFollowLog"),
        (PlantedBug::SnapshotWithLatestVoters, "VotersOfSnapshot"),
    ];
    let found = bugs.map(|(bug, by)| {
        (bug, (1..=2_000).find(|seed| play(*seed, bug, false).ledger.broken == Some(by)))
    });
    eprintln!("first seeds: {found:?}");
    assert!(found.iter().all(|(_, seed)| seed.is_some()));
}
