//! Tests of starting a Raft replica from its stored log and election state, including states from
//! which it must refuse to start.

use headwater_base::{LeaderEpoch, PlantedBug};
use headwater_raft::{
    Config, ElectionState, KRaftVersion, Now, Raft, StartError, VoterNode, VoterSet,
};

use crate::memory_log::MemoryLog;
use crate::world::{World, voter};

fn refusal(local: VoterNode, log: MemoryLog, epoch: i32) -> Option<StartError> {
    let election = ElectionState { epoch: LeaderEpoch(epoch), ..ElectionState::INITIAL };
    let history = log.history(&VoterSet::default());
    Raft::start(
        Config::new(local, "cluster".to_owned()),
        log,
        history,
        Some(election),
        Now::default(),
    )
    .err()
}

#[test]
fn a_replica_that_cannot_take_part_is_refused() {
    let alone = || MemoryLog::formatted(VoterSet::new([voter(1, 1)]));
    assert_eq!(refusal(voter(1, 1), alone(), 7), None);
    assert_eq!(refusal(voter(2, 1), alone(), 7), None, "it observes");
    assert_eq!(refusal(voter(1, 1), MemoryLog::default(), 0), Some(StartError::NoVoters));
    assert!(
        matches!(refusal(voter(1, 2), alone(), 0), Some(StartError::NotAVoter { .. })),
        "another disk"
    );
    assert_eq!(refusal(voter(1, 1), alone(), i32::MAX), Some(StartError::EpochsExhausted));
    let old = VoterNode { max_kraft_version: 0, ..voter(1, 1) };
    assert_eq!(
        refusal(old, alone(), 0),
        Some(StartError::KRaftVersion { finalized: 1, min: 0, max: 0 })
    );
}

#[test]
fn the_epoch_of_the_log_counts_where_the_file_is_lost() {
    let mut world = World::new(1, KRaftVersion::V1, 1, 1, PlantedBug::Nothing);
    for epoch in 1..=3 {
        world.start(0);
        world.run(10);
        world.kill(0, true);
        assert_eq!(
            world.nodes[0].election.take().map(|state| state.epoch),
            Some(LeaderEpoch(epoch))
        );
    }
}
