//! Scale tests (case T9) with 100,000 groups, and with 10,000 members in one group. Every
//! coordinator operation must be fast, because it blocks other requests to the shard.

use std::time::Duration;

use headwater_base::error_code::ErrorCode;
use headwater_group::Caller;
use headwater_protocol::messages::consumer_group_heartbeat_request::ConsumerGroupHeartbeatRequest;
use headwater_protocol::messages::join_group_request::{
    JoinGroupRequest, JoinGroupRequestProtocol,
};
use headwater_protocol::messages::offset_commit_request::{
    OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic,
};
use headwater_testkit::CpuTimer;

use crate::asked::{Answer, Input};
use crate::consumer::topic_id;
use crate::world::{Outcome, World};

const GROUPS: usize = 100_000;
const MEMBERS: usize = 10_000;
/// The time limit for one coordinator operation, generous enough for a busy machine. In a debug
/// build, an operation takes 45 to 850 ms, and a rebalance of 10,000 members takes 4 s.
const LONG: Duration = Duration::from_secs(30);

/// A test coordinator, and the duration of its slowest operation.
struct TimedWorld {
    world: World,
    longest: Duration,
}

impl TimedWorld {
    fn new() -> Self {
        let mut world = World::new();
        world.large = true;
        Self { world, longest: Duration::ZERO }
    }

    fn ask(&mut self, client: &str, input: Input) -> Outcome {
        let begun = CpuTimer::start();
        let outcome = self.world.ask(client, input);
        self.longest = self.longest.max(begun.elapsed());
        outcome
    }

    /// Sends a ConsumerGroupHeartbeat. Returns the error, the epoch and the number of assigned
    /// partitions.
    fn beat(&mut self, member: &str, epoch: i32) -> (i16, i32, usize) {
        let request = ConsumerGroupHeartbeatRequest {
            group_id: "large".to_owned(),
            member_id: member.to_owned(),
            member_epoch: epoch,
            rebalance_timeout_ms: if epoch == 0 { 60_000 } else { -1 },
            subscribed_topic_names: (epoch == 0).then(|| vec!["t".to_owned()]),
            topic_partitions: (epoch == 0).then(Vec::new),
            ..ConsumerGroupHeartbeatRequest::default()
        };
        let outcome = self.ask(member, Input::ConsumerHeartbeat(request, Caller::default()));
        let Some((_, Answer::ConsumerHeartbeat(answer))) = outcome.answers.into_iter().next()
        else {
            panic!("an answer");
        };
        let given = answer.assignment.iter().flat_map(|given| &given.topic_partitions);
        (answer.error_code, answer.member_epoch, given.map(|topic| topic.partitions.len()).sum())
    }
}

#[test]
fn t9_a_hundred_thousand_groups() {
    let mut watched = TimedWorld::new();

    for number in 0..GROUPS {
        let partition = OffsetCommitRequestPartition {
            committed_offset: number as i64,
            ..OffsetCommitRequestPartition::default()
        };
        let topic = OffsetCommitRequestTopic {
            name: "t".to_owned(),
            topic_id: topic_id("t"),
            partitions: vec![partition],
        };
        let request = OffsetCommitRequest {
            group_id: format!("group-{number}"),
            generation_id_or_member_epoch: -1,
            topics: vec![topic],
            ..OffsetCommitRequest::default()
        };
        watched.ask("A", Input::CommitOffsets(request, 9));
    }

    assert_eq!(watched.world.shard.offset_count(), GROUPS);
    assert!(watched.longest < LONG, "{:?} for a commit", watched.longest);
    let groups: usize = watched.world.shard.group_counts().values().sum();
    assert_eq!(groups, GROUPS);

    // All offsets expire at once, and each pass removes one batch of them.
    watched.world.now_ms += 8 * 24 * 3_600 * 1_000;
    let mut looks = 0;
    while watched.world.shard.offset_count() > 0 {
        watched.ask("A", Input::ExpireOffsets);
        looks += 1;
        assert!(looks < 1_000, "{} are left", watched.world.shard.offset_count());
    }
    assert!(looks > 1, "one batch for all");
    assert!(watched.longest < LONG, "{:?}", watched.longest);
}

#[test]
fn t9_ten_thousand_members_of_a_consumer_group() {
    let mut watched = TimedWorld::new();
    watched.world.config.consumer.max_size = MEMBERS;
    // Use far fewer partitions than members to keep the test fast, because each join hashes the
    // topic metadata.
    watched.world.set_topic("t", 100);
    for number in 0..MEMBERS {
        let (error, ..) = watched.beat(&format!("member-{number:05}"), 0);
        assert_eq!(error, 0, "member {number}");
    }
    let surplus = watched.beat("one-more", 0).0;
    assert_eq!(ErrorCode::from_code(surplus), ErrorCode::GroupMaxSizeReached);
    assert!(watched.longest < LONG, "{:?} for a join", watched.longest);
}

#[test]
fn t9_ten_thousand_members_of_a_classic_group() {
    let mut watched = TimedWorld::new();
    watched.world.config.max_size = MEMBERS;
    watched.world.config.initial_rebalance_delay_ms = 3_000;

    let join = |watched: &mut TimedWorld, client: &str| {
        let request = JoinGroupRequest {
            group_id: "large".to_owned(),
            session_timeout_ms: 45_000,
            rebalance_timeout_ms: 60_000,
            protocol_type: "consumer".to_owned(),
            protocols: vec![JoinGroupRequestProtocol {
                name: "range".to_owned(),
                metadata: b"x".to_vec(),
            }],
            ..JoinGroupRequest::default()
        };
        watched.ask(client, Input::Join(request, Caller::default(), 3))
    };

    for number in 0..MEMBERS {
        assert!(
            join(&mut watched, &format!("member-{number}")).answers.is_empty(),
            "member {number} waits"
        );
    }

    let refused = join(&mut watched, "one-more").answers;
    assert!(
        matches!(
            &refused[0].1,
            Answer::Join(answer) if answer.error_code == ErrorCode::GroupMaxSizeReached.code()
        ),
        "{refused:?}"
    );

    // Advance time by the whole rebalance timeout, because the continuous joins have extended the
    // initial rebalance delay that far.
    let begun = CpuTimer::start();
    let answered: usize =
        watched.world.pass(60_000).iter().map(|(_, outcome)| outcome.answers.len()).sum();
    assert_eq!(answered, MEMBERS, "all are in the first generation");
    assert!(begun.elapsed() < LONG, "{:?} for the generation", begun.elapsed());
    assert!(watched.longest < LONG, "{:?} for a join", watched.longest);
}
