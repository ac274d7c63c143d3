//! Tests in which former voters restart after the metadata quorum was recovered without them.

use headwater_base::{LeaderEpoch, Offset, PlantedBug};
use headwater_raft::{ElectionState, KRaftVersion, recovery};

use crate::world::World;

#[test]
fn a_former_majority_never_enters_the_epoch_of_a_recovery() {
    for version in [KRaftVersion::V0, KRaftVersion::V1] {
        let mut world = World::new(1, version, 3, 3, PlantedBug::Nothing);
        let epoch = recovery::snapshot_id(Offset(7), LeaderEpoch(3)).expect("an id").epoch;
        world.nodes[0].election = Some(ElectionState { epoch, ..ElectionState::INITIAL });
        (0..3).for_each(|id| world.start(id));
        world.run(5_000);
        let rafts: Vec<_> =
            world.nodes.iter().map(|node| node.raft.as_ref().expect("it runs")).collect();
        assert_eq!(rafts[0].election().epoch, epoch);
        assert!(!rafts[0].is_superseded());
        for former in &rafts[1..] {
            assert!(
                former.is_superseded() && recovery::lies_between(former.election().epoch, epoch)
            );
        }
    }
}

#[test]
fn a_recovery_is_far_beyond_the_survivor_until_the_epochs_are_used_up() {
    let id = recovery::snapshot_id(Offset(999_999_999), LeaderEpoch(5)).expect("an id");
    assert_eq!(id.end_offset, Offset(2_000_000_000));
    assert!(recovery::lies_between(LeaderEpoch(1_000_005), id.epoch));
    assert!(!recovery::lies_between(LeaderEpoch(5), LeaderEpoch(1_000_005)));
    assert_eq!(recovery::snapshot_id(Offset(1), LeaderEpoch(i32::MAX - 30_000_000)), None);
}
