//! A test harness that drives a share partition as the broker does, with a simulated log and share
//! coordinator.

use headwater_base::{ErrorCode, Offset};
use headwater_protocol::messages::share_fetch_response::AcquiredRecords;
use headwater_share::state::{ReadStateSummary, StoredState};
use headwater_share::{
    AcquireRequest, FetchPosition, LogBatch, Now, PartitionConfig, RecordInfo, SharePartition,
    StateWrite,
};

use crate::coordinator::{Coordinator, key};

pub struct World {
    pub now: Now,
    pub config: PartitionConfig,
    pub log: Vec<LogBatch>,
    pub log_end: i64,
    pub coordinator: Coordinator,
    pub leader_epoch: i32,
    pub partition: SharePartition,
}

impl World {
    pub fn new(config: PartitionConfig) -> Self {
        let now = Now::default();
        let mut coordinator = Coordinator::new();
        coordinator.initialize("g", 1, 0).unwrap();
        let partition = SharePartition::load(now, config, Offset::ZERO, &[]);
        Self { now, config, log: Vec::new(), log_end: 0, coordinator, leader_epoch: 0, partition }
    }

    /// Appends a batch of records, each a key hash and a delivery time.
    pub fn append(&mut self, records: &[(Option<u64>, Option<i64>)], aborted: bool) {
        let base = self.log_end;
        let infos = (base..).zip(records).map(|(offset, &(key_hash, deliver_at_ms))| RecordInfo {
            offset: Offset(offset),
            key_hash,
            deliver_at_ms,
        });
        self.log_end += records.len().max(1) as i64;
        let base_offset = Offset(base);
        let last_offset = Offset(self.log_end - 1);
        self.log.push(LogBatch {
            base_offset,
            last_offset,
            aborted,
            records: Some(infos.collect()),
        });
    }

    /// Reads up to `max_batches` record batches at `position`, and acquires their records for a
    /// member.
    pub fn acquire_at(
        &mut self,
        position: FetchPosition,
        request: &AcquireRequest,
        max_batches: usize,
    ) -> Vec<AcquiredRecords> {
        let rest =
            &self.log[self.log.partition_point(|batch| batch.last_offset < position.offset)..];
        if rest.is_empty() {
            self.partition.skip_absent(position.offset, Offset(self.log_end));
        }
        let batches = rest.iter().take(max_batches).cloned().map(|mut batch| {
            batch
                .records
                .take_if(|_| position.inspect_from.is_none_or(|from| batch.last_offset < from));
            batch
        });
        self.partition.acquire(self.now, request, position.offset, batches)
    }

    pub fn fetch(&mut self, request: &AcquireRequest, max_batches: usize) -> Vec<AcquiredRecords> {
        while let Some(position) =
            self.partition.fetch_position().filter(|it| it.offset.0 < self.log_end)
        {
            let acquired = self.acquire_at(position, request, max_batches);
            if !acquired.is_empty() {
                return acquired;
            }
            assert_ne!(
                self.partition.fetch_position(),
                Some(position),
                "a broker would read here for ever"
            );
        }
        Vec::new()
    }

    pub fn store(&mut self, write: StateWrite) -> Result<(), ErrorCode> {
        self.coordinator.write("g", (1, self.leader_epoch), write)
    }

    pub fn stored(&mut self) -> StoredState {
        self.coordinator.read("g", -1).unwrap()
    }

    /// The share group's lag, as `kafka-share-groups` shows it.
    pub fn lag(&mut self) -> i64 {
        let summary = self.coordinator.run(ReadStateSummary { key: key("g") }).unwrap();
        self.log_end - summary.start_offset.0 - i64::from(summary.delivery_complete_count)
    }

    /// Simulates a leader change: bumps the leader epoch, and reloads the share partition from the
    /// share coordinator's state.
    pub fn fail_over(&mut self) {
        self.leader_epoch += 1;
        let state = self.coordinator.read("g", self.leader_epoch).unwrap();
        self.partition =
            SharePartition::load(self.now, self.config, state.start_offset, &state.batches);
    }

    pub fn pass(&mut self, ms: i64) {
        let until_ms = self.now.monotonic_ms + ms;
        loop {
            let due_ms =
                self.partition.next_deadline_ms(self.now).filter(|at_ms| *at_ms <= until_ms);
            let step_ms = (due_ms.unwrap_or(until_ms) - self.now.monotonic_ms).max(0);
            self.now = Now {
                monotonic_ms: self.now.monotonic_ms + step_ms,
                wall_ms: self.now.wall_ms + step_ms,
            };
            if due_ms.is_none() {
                return;
            }
            self.partition.expire(self.now);
        }
    }
}
