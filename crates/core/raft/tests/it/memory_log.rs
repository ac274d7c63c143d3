//! An in-memory log with snapshots, which tracks the records that would survive a power loss.

use std::rc::Rc;

use headwater_base::{LeaderEpoch, Offset};
use headwater_raft::snapshot::retention::SnapshotInfo;
use headwater_raft::snapshot::{SnapshotHeader, SnapshotOptions, SnapshotReader, SnapshotWriter};
use headwater_raft::{
    KRaftVersion, LogEnd, LogFailure, Membership, RaftLog, SnapshotId, VoterHistory, VoterSet,
};
use headwater_records::{BatchView, patch};

/// One batch of the in-memory Raft log: its base offset, the log end after it, and its bytes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Entry {
    pub base: Offset,
    pub end: LogEnd,
    pub bytes: Rc<[u8]>,
}

impl Entry {
    pub(crate) fn view(&self) -> BatchView<'_> {
        BatchView::parse(&self.bytes).expect("a batch")
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct MemoryLog {
    pub start: i64,
    pub entries: Vec<Entry>,
    /// The offset below which records are synced.
    pub durable: i64,
    /// The latest snapshot, if any, and its file.
    pub snapshot: Option<SnapshotInfo>,
    pub file: Vec<u8>,
    pub is_full: bool,
    /// The batches truncated since the last invariant check.
    pub truncated: Vec<Entry>,
}

impl MemoryLog {
    /// Creates an in-memory Raft log whose bootstrap snapshot lists the initial voters, as
    /// `storage format` would.
    pub(crate) fn formatted(voters: VoterSet) -> Self {
        let mut log = Self::default();
        log.take_snapshot(
            SnapshotId::BOOTSTRAP,
            &Membership { kraft_version: KRaftVersion::V1, voters },
        );
        log
    }

    pub(crate) fn take_snapshot(&mut self, id: SnapshotId, membership: &Membership) {
        let kraft_version = membership.kraft_version;
        let voters = Some(&membership.voters);
        let options = SnapshotOptions {
            id,
            last_contained_log_timestamp_ms: 0,
            kraft_version,
            voters,
            now_ms: 0,
        };
        self.begin_at(id, SnapshotWriter::new(&options).finish());
    }

    pub(crate) fn begin_at(&mut self, id: SnapshotId, file: Vec<u8>) {
        self.entries.retain(|entry| entry.base >= id.end_offset);
        self.start = id.end_offset.0;
        self.snapshot = Some(SnapshotInfo {
            id,
            size_bytes: file.len() as u64,
            last_contained_log_timestamp_ms: 0,
        });
        self.file = file;
        self.durable = self.durable.clamp(self.start, self.end().offset.0);
    }

    pub(crate) fn header(&self) -> SnapshotHeader {
        SnapshotReader::new(&self.file).expect("a snapshot").header().clone()
    }

    /// Rebuilds the voter history, as at startup.
    pub(crate) fn history(&self, static_voters: &VoterSet) -> VoterHistory {
        let mut history = VoterHistory::new(static_voters.clone());
        if let Some(info) = self.snapshot {
            history.restart_at(info.id.end_offset, self.header()).expect("a known level");
        }
        self.entries.iter().for_each(|entry| history.read(&entry.view()).expect("readable"));
        history
    }

    pub(crate) fn from(&self, offset: Offset) -> &[Entry] {
        &self.entries[self.entries.partition_point(|entry| entry.base < offset)..]
    }

    pub(crate) fn has(&self, entry: &Entry) -> bool {
        entry.end.offset.0 <= self.start || self.from(entry.base).first() == Some(entry)
    }
}

impl RaftLog for MemoryLog {
    fn start_offset(&self) -> Offset {
        Offset(self.start)
    }

    fn end(&self) -> LogEnd {
        let epoch = self.snapshot.map_or(LeaderEpoch(0), |info| info.id.epoch);
        self.entries.last().map_or(LogEnd { offset: Offset(self.start), epoch }, |last| last.end)
    }

    fn end_of_epoch(&self, epoch: LeaderEpoch) -> Option<LogEnd> {
        self.entries.last().filter(|last| last.end.epoch >= epoch)?;
        let found = self.entries.iter().rfind(|entry| entry.end.epoch <= epoch);
        Some(found.map_or(LogEnd { offset: Offset(self.start), epoch }, |entry| entry.end))
    }

    fn snapshots(&self) -> &[SnapshotInfo] {
        self.snapshot.as_slice()
    }

    fn append_as_leader(
        &mut self,
        mut batch: Vec<u8>,
        epoch: LeaderEpoch,
        wall_ms: i64,
    ) -> Result<(), LogFailure> {
        patch::set_base_offset(&mut batch, self.end().offset);
        patch::set_leader_epoch(&mut batch, epoch);
        self.append_as_follower(&batch, wall_ms)
    }

    fn append_as_follower(&mut self, batch: &[u8], _: i64) -> Result<(), LogFailure> {
        if self.is_full {
            return Err(LogFailure { why: "the disk is full".to_owned(), is_passing: true });
        }
        let view = BatchView::parse(batch).expect("a batch");
        let end = LogEnd { offset: view.next_offset(), epoch: view.leader_epoch };
        self.entries.push(Entry { base: view.base_offset, end, bytes: batch.into() });
        Ok(())
    }

    fn truncate_to(&mut self, offset: Offset, _: i64) -> Result<(), LogFailure> {
        self.truncated.extend(self.entries.extract_if(.., |entry| entry.end.offset > offset));
        self.durable = self.durable.min(self.end().offset.0);
        Ok(())
    }
}
