//! A share coordinator with its log, and tests of the coordinator alone.

use headwater_base::{ErrorCode, LeaderEpoch, Offset, PartitionIndex, Uuid};
use headwater_coordinator::{ChangedTopics, Machine, Operation, Ticket};
use headwater_metadata::{Changes, Image};
use headwater_protocol::metadata::MetadataRecord;
use headwater_protocol::metadata::partition_record::PartitionRecord;
use headwater_protocol::metadata::remove_topic_record::RemoveTopicRecord;
use headwater_protocol::metadata::topic_record::TopicRecord;
use headwater_share::state::{
    Context, CoordinatorConfig, Decision, DeleteState, Effect, InitializeState, ReadState,
    ReadStateSummary, Shard, StoredState, WriteState,
};
use headwater_share::{SharePartitionKey, StateBatch, StateWrite};

const TOPIC_ID: Uuid = Uuid(7);

pub fn key(group: &str) -> SharePartitionKey {
    SharePartitionKey { group: group.into(), topic_id: TOPIC_ID, partition: PartitionIndex(0) }
}

pub struct Coordinator {
    pub config: CoordinatorConfig,
    shard: Shard,
    image: Image,
    now_ms: i64,
    log: Vec<(Vec<u8>, Option<Vec<u8>>)>,
    log_start: usize,
}

impl Coordinator {
    pub fn new() -> Self {
        let (config, shard, image) = Default::default();
        let mut coordinator =
            Self { config, shard, image, now_ms: 0, log: Vec::new(), log_start: 0 };
        let replicas = vec![1];
        let directories = vec![Uuid(9)];
        coordinator.replay(TopicRecord { name: "t".into(), topic_id: TOPIC_ID }.into());
        coordinator.replay(
            PartitionRecord {
                topic_id: TOPIC_ID,
                partition_id: 0,
                isr: vec![1],
                replicas,
                directories,
                ..Default::default()
            }
            .into(),
        );
        coordinator.reload();
        coordinator
    }

    fn replay(&mut self, record: MetadataRecord) {
        self.image.replay(&record, &mut Changes::default()).unwrap();
    }

    fn with_context<T>(&mut self, step: impl FnOnce(&mut Shard, &Context<'_>) -> T) -> T {
        let now_ms = self.now_ms;
        let config = &self.config;
        let image = &self.image;
        step(
            &mut self.shard,
            &Context { now_ms, wall_ms: now_ms + 1_000_000, random: 0, config, image },
        )
    }

    /// Simulates a coordinator failover by rebuilding the state from the records that remain in the
    /// log.
    pub fn reload(&mut self) {
        self.shard = Shard::default();
        for (offset, (key, value)) in self.log.iter().enumerate().skip(self.log_start) {
            let record = Shard::decode(key, value.as_deref()).unwrap().unwrap();
            self.shard.apply(Offset(offset as i64), None, &record);
        }
        self.with_context(Shard::loaded);
    }

    fn commit(&mut self, decision: &mut Decision) {
        for record in &decision.records {
            self.shard.apply(Offset(self.log.len() as i64), None, record);
            self.log.push(Shard::encode(record).unwrap());
        }
        decision.soft.drain(..).for_each(|soft| self.shard.apply_soft(soft));
        for Effect::DeleteRecordsBefore(offset) in &decision.effects {
            self.log_start = offset.0 as usize;
        }
    }

    pub fn run<O: Operation<Shard>>(&mut self, operation: O) -> O::Answer {
        let mut decision =
            self.with_context(|shard, context| operation.decide(shard, context, Ticket::new(0)));
        self.commit(&mut decision);
        decision.replies.pop().unwrap().into_answer()
    }

    pub fn pass(&mut self, ms: i64) {
        let until_ms = self.now_ms + ms;
        while let Some(at_ms) = self.shard.next_deadline_ms().filter(|at_ms| *at_ms <= until_ms) {
            self.now_ms = self.now_ms.max(at_ms);
            let mut decision = self.with_context(|shard, context| shard.expire(context));
            self.commit(&mut decision);
        }
        self.now_ms = until_ms;
    }

    pub fn initialize(
        &mut self,
        group: &str,
        state_epoch: i32,
        start: i64,
    ) -> Result<(), ErrorCode> {
        self.run(InitializeState { key: key(group), state_epoch, start_offset: Offset(start) })
            .map_err(|it| it.code)
    }

    pub fn read(&mut self, group: &str, leader_epoch: i32) -> Result<StoredState, ErrorCode> {
        self.run(ReadState { key: key(group), leader_epoch: LeaderEpoch(leader_epoch) })
            .map_err(|it| it.code)
    }

    /// Writes a share partition's state. `epochs` holds the state epoch and the leader epoch.
    pub fn write(
        &mut self,
        group: &str,
        epochs: (i32, i32),
        write: StateWrite,
    ) -> Result<(), ErrorCode> {
        let state_epoch = epochs.0;
        let leader_epoch = LeaderEpoch(epochs.1);
        self.run(WriteState { key: key(group), state_epoch, leader_epoch, write })
            .map_err(|it| it.code)
    }

    /// The kinds of the records in the log: Snapshot, Update, Tombstone.
    fn kinds(&self) -> String {
        let kind = |(key, value): &(Vec<u8>, Option<_>)| match (key[1], value) {
            (_, None) => 'T',
            (0, _) => 'S',
            _ => 'U',
        };
        self.log[self.log_start..].iter().map(kind).collect()
    }
}

fn accepted(start: i64, offset: i64) -> StateWrite {
    let (first_offset, last_offset) = (Offset(offset), Offset(offset));
    let batches =
        vec![StateBatch { first_offset, last_offset, delivery_state: 2, delivery_count: 1 }];
    StateWrite { start_offset: Offset(start), delivery_complete_count: 1, batches }
}

#[test]
fn only_initialized_share_partitions_are_read_and_written() {
    let mut coordinator = Coordinator::new();
    assert_eq!(coordinator.read("g", 0), Err(ErrorCode::InvalidRequest));
    assert_eq!(coordinator.write("g", (1, 0), accepted(0, 1)), Err(ErrorCode::InvalidRequest));
    assert_eq!(
        coordinator.run(ReadStateSummary { key: key("g") }).unwrap().start_offset,
        Offset::NONE
    );
    assert_eq!(coordinator.run(DeleteState { key: key("g") }), Ok(()));
    for (partition, code) in
        [(-1, ErrorCode::InvalidRequest), (1, ErrorCode::UnknownTopicOrPartition)]
    {
        let key = SharePartitionKey { partition: PartitionIndex(partition), ..key("g") };
        let request = InitializeState { key, state_epoch: 1, start_offset: Offset::NONE };
        assert_eq!(coordinator.run(request).unwrap_err().code, code);
    }
    assert_eq!(coordinator.kinds(), "");

    coordinator.initialize("g", 1, -1).unwrap();
    assert_eq!(
        coordinator.run(ReadStateSummary { key: key("g") }).unwrap().delivery_complete_count,
        -1
    );
    assert_eq!(coordinator.run(DeleteState { key: key("g") }), Ok(()));
    assert_eq!(coordinator.read("g", 0), Err(ErrorCode::InvalidRequest));
    assert_eq!(coordinator.kinds(), "ST");
}

#[test]
fn a_read_fences_the_old_leader_and_a_reset_fences_the_old_state() {
    let mut coordinator = Coordinator::new();
    coordinator.initialize("g", 1, 0).unwrap();
    coordinator.read("g", 3).unwrap();
    coordinator.read("g", 3).unwrap();
    assert_eq!(coordinator.kinds(), "SU", "only a new leader epoch is written");
    coordinator.reload();
    assert_eq!(coordinator.read("g", 2), Err(ErrorCode::FencedLeaderEpoch));
    assert_eq!(coordinator.write("g", (1, 2), accepted(0, 1)), Err(ErrorCode::FencedLeaderEpoch));
    assert_eq!(coordinator.write("g", (1, 3), accepted(0, 1)), Ok(()));

    coordinator.initialize("g", 2, 50).unwrap();
    assert_eq!(coordinator.initialize("g", 1, 0), Err(ErrorCode::FencedStateEpoch));
    assert_eq!(coordinator.write("g", (1, 3), accepted(0, 2)), Err(ErrorCode::FencedStateEpoch));
    assert_eq!(coordinator.read("g", 2), Err(ErrorCode::FencedLeaderEpoch));
    assert_eq!(
        coordinator.read("g", 3),
        Ok(StoredState { state_epoch: 2, start_offset: Offset(50), batches: vec![] })
    );
}

#[test]
fn a_delayed_write_does_not_move_the_start_offset_back() {
    let mut coordinator = Coordinator::new();
    coordinator.initialize("g", 1, 0).unwrap();
    coordinator.write("g", (1, 0), accepted(5, 6)).unwrap();
    coordinator.write("g", (1, 0), accepted(0, 1)).unwrap();
    let state = coordinator.read("g", 0).unwrap();
    assert_eq!((state.start_offset, state.batches), (Offset(5), accepted(5, 6).batches));
}

#[test]
fn the_log_is_pruned_up_to_the_oldest_snapshot_and_idle_state_does_not_pin_it() {
    let mut coordinator = Coordinator::new();
    coordinator.config.updates_per_snapshot = 2;
    coordinator.initialize("idle", 1, 9).unwrap();
    coordinator.initialize("busy", 1, 0).unwrap();
    coordinator.pass(1_000);
    (1..=4).for_each(|offset| coordinator.write("busy", (1, 0), accepted(0, offset)).unwrap());
    assert_eq!(coordinator.kinds(), "SSUUSU");
    let before = (coordinator.read("idle", 0), coordinator.read("busy", 0));

    coordinator.pass(300_000);
    assert_eq!(coordinator.kinds(), "SUS", "the idle snapshot was rewritten");
    coordinator.pass(900_000);
    let length = coordinator.log.len();
    coordinator.pass(900_000);
    assert_eq!(
        (coordinator.kinds().as_str(), coordinator.log.len()),
        ("SS", length),
        "an idle log does not grow"
    );
    coordinator.reload();
    assert_eq!((coordinator.read("idle", 0), coordinator.read("busy", 0)), before);
}

#[test]
fn the_state_of_a_deleted_topic_is_deleted_also_if_that_happened_before_the_load() {
    for notified in [true, false] {
        let mut coordinator = Coordinator::new();
        coordinator.initialize("g", 1, 0).unwrap();
        coordinator.replay(RemoveTopicRecord { topic_id: TOPIC_ID }.into());
        if notified {
            let changed = ChangedTopics { deleted: true, ..ChangedTopics::default() };
            coordinator.with_context(|shard, context| shard.topics_changed(context, &changed));
        }
        coordinator.pass(if notified { 0 } else { 300_000 });
        assert_eq!(coordinator.shard.share_partition_count(), 0);
        assert!(coordinator.kinds().ends_with('T'));
    }
}
