//! Tests of share group operations. After each operation, replaying the encoded log must reproduce
//! the group's state.

use headwater_base::{Offset, Uuid};
use headwater_coordinator::{ChangedTopics, Machine, Operation, Ticket};
use headwater_metadata::{Delta, Image, Provenance};
use headwater_protocol::messages::share_group_heartbeat_request::ShareGroupHeartbeatRequest;
use headwater_protocol::metadata::MetadataRecord;
use headwater_protocol::metadata::partition_record::PartitionRecord;
use headwater_protocol::metadata::topic_record::TopicRecord;

use super::*;
use crate::{Caller, Context, DeleteGroup, GroupConfig, GroupRecord};

const TOPIC: Uuid = Uuid(7);

fn image(partitions: i32) -> Image {
    let mut delta = Delta::new(&Image::default());
    let topic = MetadataRecord::from(TopicRecord { name: "t".to_owned(), topic_id: TOPIC });
    let partitions = (0..partitions).map(|partition_id| {
        MetadataRecord::from(PartitionRecord {
            partition_id,
            topic_id: TOPIC,
            replicas: vec![1],
            isr: vec![1],
            directories: vec![Uuid(9)],
            leader: 1,
            ..PartitionRecord::default()
        })
    });
    std::iter::once(topic)
        .chain(partitions)
        .for_each(|record| delta.replay(&record).expect("a valid record"));
    delta.apply(Provenance::default()).0
}

#[derive(Default)]
struct World {
    shard: Shard,
    replayed: Shard,
    image: Image,
    config: GroupConfig,
    now_ms: i64,
}

fn context<'a>(now_ms: i64, config: &'a GroupConfig, image: &'a Image) -> Context<'a> {
    Context { now_ms, wall_ms: now_ms + 1_000_000, random: 0, config, image }
}

impl World {
    fn new() -> Self {
        Self { image: image(2), ..Self::default() }
    }

    fn commit(&mut self, decision: &mut Decision) {
        for record in &decision.records {
            let (key, value) = record.encode().expect("short strings");
            let read =
                GroupRecord::decode(&key, value.as_deref()).expect("valid").expect("a known kind");
            self.shard.apply(Offset(0), None, record);
            self.replayed.apply(Offset(0), None, &read);
        }
        decision.soft.drain(..).for_each(|soft| self.shard.apply_soft(soft));
        assert_eq!(self.shard.replicated(), self.replayed.replicated());
    }

    fn ask<O: Operation<Shard>>(&mut self, operation: O) -> O::Answer {
        let context = context(self.now_ms, &self.config, &self.image);
        let mut decision = operation.decide(&self.shard, &context, Ticket::new(1));
        self.commit(&mut decision);
        decision.replies.pop().expect("a reply").into_answer()
    }

    fn pass(&mut self, ms: i64) {
        self.now_ms += ms;
        while self.shard.next_deadline_ms().is_some_and(|due| due <= self.now_ms) {
            let mut decision = self.shard.expire(&context(self.now_ms, &self.config, &self.image));
            self.commit(&mut decision);
        }
    }

    fn heartbeat(
        &mut self,
        member: &str,
        member_epoch: i32,
    ) -> Result<HeartbeatOutcome, ErrorCode> {
        let request = ShareGroupHeartbeatRequest {
            group_id: "g".to_owned(),
            member_id: member.to_owned(),
            member_epoch,
            rack_id: None,
            subscribed_topic_names: Some(vec!["t".to_owned()]),
        };
        self.ask(ShareGroupHeartbeat { request, caller: Caller::default() })
            .map_err(|(error, _)| error)
    }

    /// Sends a heartbeat for `member`, and returns the member epoch and the assigned partitions in
    /// the response.
    fn assigned(&mut self, member: &str, epoch: i32) -> (i32, Vec<i32>) {
        let response = self.heartbeat(member, epoch).expect("a member").response;
        let topics = response.assignment.expect("a full request").topic_partitions;
        (response.member_epoch, topics.into_iter().flat_map(|topic| topic.partitions).collect())
    }

    fn initialized(&mut self, succeeded: TopicPartitions) {
        let outcome =
            StateInitialized { group: "g".to_owned(), succeeded, failed: TopicPartitions::new() };
        self.ask(outcome).expect("the group exists");
    }

    /// A stable share group in which member `a` has both partitions in epoch 3.
    fn stable() -> Self {
        let mut world = Self::new();
        let initialization =
            world.heartbeat("a", 0).expect("it joins").initialization.expect("no state yet");
        world.initialized(initialization.partitions);
        world.pass(1_000);
        assert_eq!(world.assigned("a", 2), (3, vec![0, 1]));
        world
    }

    fn delete_group(&mut self) -> ErrorCode {
        ErrorCode::from_code(self.ask(DeleteGroup { group: "g".to_owned() }).error_code)
    }
}

fn both() -> TopicPartitions {
    TopicPartitions::from([(TOPIC, vec![0, 1])])
}

#[test]
fn only_initialized_partitions_are_assigned() {
    let mut world = World::new();
    let joined = world.heartbeat("a", 0).expect("it joins");
    assert_eq!(joined.initialization, Some(Initialization { state_epoch: 2, partitions: both() }));
    assert_eq!(joined.response.heartbeat_interval_ms, 250);
    world.pass(1_000);
    assert_eq!(world.assigned("a", 2), (2, vec![]));
    world.initialized(TopicPartitions::from([(TOPIC, vec![1])]));
    assert_eq!(world.assigned("a", 2), (3, vec![1]));
}

#[test]
fn an_initialization_without_outcome_is_repeated_with_a_higher_epoch() {
    let mut world = World::new();
    world.heartbeat("a", 0).expect("it joins");
    world.pass(29_999);
    assert_eq!(world.heartbeat("a", 2).expect("a member").initialization, None);
    world.pass(1);
    let repeated = world.heartbeat("a", 2).expect("a member").initialization;
    assert_eq!(repeated, Some(Initialization { state_epoch: 3, partitions: both() }));
}

#[test]
fn added_partitions_are_initialized_alone() {
    let mut world = World::stable();
    assert_eq!(world.heartbeat("a", 3).expect("a member").response.heartbeat_interval_ms, 5_000);
    world.image = image(3);
    let initialization =
        world.heartbeat("a", 3).expect("a member").initialization.expect("a new partition");
    assert_eq!(initialization.partitions, TopicPartitions::from([(TOPIC, vec![2])]));
}

#[test]
fn a_silent_member_is_removed_and_its_partitions_move() {
    let mut world = World::stable();
    world.pass(1_000);
    assert_eq!(world.assigned("b", 0), (4, vec![1]));
    world.pass(44_000);
    assert_eq!(world.assigned("b", 4), (5, vec![0, 1]));
    assert_eq!(world.heartbeat("a", 3).err(), Some(ErrorCode::UnknownMemberId));
}

#[test]
fn only_the_current_and_the_previous_epoch_are_accepted() {
    let mut world = World::stable();
    assert_eq!(world.assigned("a", 2), (3, vec![0, 1]));
    for epoch in [1, 4] {
        assert_eq!(world.heartbeat("a", epoch).err(), Some(ErrorCode::FencedMemberEpoch));
    }
    world.config.share.max_size = 1;
    assert_eq!(world.heartbeat("b", 0).err(), Some(ErrorCode::GroupMaxSizeReached));
}

#[test]
fn a_group_is_deleted_only_after_its_state() {
    let mut world = World::stable();
    let deletion = BeginStateDeletion { group: "g".to_owned(), topics: None };
    assert_eq!(
        world.ask(deletion.clone()).map_err(|(error, _)| error),
        Err(ErrorCode::NonEmptyGroup)
    );
    world.heartbeat("a", -1).expect("it leaves");
    assert_eq!(world.ask(deletion.clone()), Ok(both()));
    assert_eq!(world.delete_group(), ErrorCode::CoordinatorNotAvailable);
    assert_eq!(world.ask(deletion), Ok(both()), "a failed deletion can be repeated");
    world
        .ask(StateDeleted { group: "g".to_owned(), topics: vec![TOPIC] })
        .expect("the group exists");
    assert_eq!(world.delete_group(), ErrorCode::None);
    assert_eq!(
        (world.shard.replicated(), world.shard.timer_count()),
        (Shard::default().replicated(), 0)
    );
}

#[test]
fn an_empty_group_does_not_expire_but_forgets_deleted_topics() {
    let mut world = World::stable();
    world.heartbeat("a", -1).expect("it leaves");
    world.shard.loaded(&context(world.now_ms, &world.config, &world.image));
    world.pass(world.config.offsets_retention_ms * 2);
    assert_eq!(world.ask(InitializedPartitions { group: "g".to_owned() }), both());
    world.image = Image::default();
    let changed = ChangedTopics { deleted: true, ..ChangedTopics::default() };
    world.shard.topics_changed(&context(world.now_ms, &world.config, &world.image), &changed);
    world.pass(0);
    assert_eq!(world.ask(InitializedPartitions { group: "g".to_owned() }), TopicPartitions::new());
}
