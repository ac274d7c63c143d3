//! Records the clients' requests and responses, as input for the invariants. This module checks
//! nothing.

pub mod groups;
pub mod transactions;

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::Uuid;
use headwater_runtime::sim::InterleavingCounts;

/// A partition, by its topic's id.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct PartitionId {
    /// The id of the partition's topic.
    pub topic: Uuid,
    /// Index of the partition.
    pub partition: i32,
}

/// Identifies a record. Each producer numbers its records in a partition from 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RecordId {
    /// The number that the simulation assigned to the record's producer.
    pub producer: u32,
    /// The record's serial number among those that its producer wrote to the partition, counted
    /// from 0.
    pub number: u64,
}

/// The acknowledgement of a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Acknowledged {
    /// The record's offset; `None` if the response had none (a duplicate).
    pub offset: Option<i64>,
    /// The node incarnation to which the record was last sent.
    pub incarnation: usize,
    /// Acknowledged with acks=all in disk mode, so the record must survive a power loss.
    pub on_disk: bool,
}

/// What the simulation remembers about a produced record: its checksums, its timestamp, and its
/// acknowledgement if there was one.
#[derive(Clone, Copy, Debug)]
pub struct Sent {
    /// Checksum of key and value.
    pub checksum: u32,
    /// Checksum of the key; `None` without one.
    pub key: Option<u32>,
    /// Whether the record has a null value, which deletes its key in a compacted topic.
    pub tombstone: bool,
    /// The record's creation time, in milliseconds.
    pub timestamp: i64,
    /// The record's first successful Produce acknowledgement, if any.
    pub acknowledged: Option<Acknowledged>,
}

/// A record as a consumer got it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ConsumedRecord {
    /// The node incarnation that served the record.
    pub incarnation: usize,
    /// The record's offset.
    pub offset: i64,
    /// The record's identity; `None` if it cannot be decoded or belongs to another partition.
    pub id: Option<RecordId>,
    /// Checksum of key and value.
    pub checksum: u32,
    /// Checksum of the key; `None` without one.
    pub key: Option<u32>,
    /// The record's timestamp, in milliseconds.
    pub timestamp: i64,
    /// The leader epoch of the record's batch.
    pub leader_epoch: i32,
}

/// A partition at the end of a scenario, read from its first offset to its last.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LastRead {
    /// The log start offset, from ListOffsets(earliest).
    pub start: i64,
    /// The end offset, from ListOffsets(latest).
    pub end: i64,
    /// The records from `start` to `end`, in the order received.
    pub records: Vec<ConsumedRecord>,
    /// ListOffsets lookups: the timestamp and the returned offset (−1 for none).
    pub by_time: Vec<(i64, i64)>,
    /// The total size of the batches read.
    pub bytes: u64,
    /// The time of the read, in milliseconds.
    pub at_ms: i64,
}

/// The DeleteRecords history of a partition.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Deletions {
    /// The highest offset in any DeleteRecords request; `i64::MAX` if unknown.
    pub asked: i64,
    /// The offset below which the broker has acknowledged deleting the records (DeleteRecords).
    pub told: i64,
}

/// A fetch that failed with OFFSET_OUT_OF_RANGE.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OutOfRange {
    /// The node incarnation that responded.
    pub incarnation: usize,
    /// The fetch offset.
    pub position: i64,
    /// The log start offset, as the consumer looked it up right after the OFFSET_OUT_OF_RANGE
    /// error.
    pub start: i64,
}

/// The last requested move of a partition to another log directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Move {
    /// The node incarnation that the request was sent to.
    pub incarnation: usize,
    /// The target log directory.
    pub directory: String,
    /// Whether the node accepted the request to move the partition to this log directory.
    pub taken: bool,
}

/// The recorded history of one partition.
#[derive(Debug, Default)]
pub struct PartitionHistory {
    /// All records that were ever sent.
    pub sent: BTreeMap<RecordId, Sent>,
    /// Records that are allowed to be duplicated or out of order, because they were resent without
    /// a sequence number that the broker could deduplicate.
    pub repeated: BTreeSet<RecordId>,
    /// The offset after the last record that was acknowledged as durable.
    pub acknowledged_end: i64,
    /// A replica was damaged: until the repair a consumer may get an error, or a batch with a wrong
    /// CRC.
    pub has_damaged_replica: bool,
    /// The records that consumers received, in response order.
    pub seen: Vec<ConsumedRecord>,
    /// The high watermarks in responses, each with the node incarnation.
    pub high_watermarks: Vec<(usize, i64)>,
    /// The leader epochs in Metadata responses, each with the node incarnation.
    pub leader_epochs: Vec<(usize, i32)>,
    /// ListOffsets(latest) results: the node incarnation, the acknowledged end offset at request
    /// time, and the returned offset.
    pub latest: Vec<(usize, i64, i64)>,
    /// The cases in which a consumer's fetch offset in this partition was out of range.
    pub out_of_range: Vec<OutOfRange>,
    /// The requested and acknowledged DeleteRecords offsets.
    pub deletions: Deletions,
    /// The last requested log directory move.
    pub moved: Option<Move>,
    /// The log directories that contain the partition at the end of the simulation.
    pub lies: Vec<String>,
    /// Batches rejected as out of sequence although all earlier ones were acknowledged, each with
    /// the node incarnation.
    pub sequences_lost: Vec<(usize, RecordId)>,
    /// The final reads: one before and one after a clean restart.
    pub last_reads: Vec<LastRead>,
}

/// How long a topic keeps its records.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Retention {
    /// Unlimited retention.
    #[default]
    All,
    /// Size-based retention, with the topic's `retention.bytes`.
    Bytes(u64),
    /// The topic keeps records for this many milliseconds (`retention.ms`).
    Time(i64),
}

/// The simulation's record of a successfully created topic: its partition count, durability and
/// retention settings, and deletion state.
#[derive(Clone, Debug)]
pub struct TopicHistory {
    /// The topic's name, which a later topic may reuse.
    pub name: String,
    /// The partition count.
    pub partitions: i32,
    /// The partition count that an unacknowledged CreatePartitions request asked for; the current
    /// count if there is no such request.
    pub growing_to: i32,
    /// Whether this topic acknowledges `acks=all` writes only after they are synced to disk.
    pub on_disk: bool,
    /// The topic is compacted: only the last record of each key must remain.
    pub compacted: bool,
    /// The topic's retention limit.
    pub retention: Retention,
    /// Deletion was requested, so the topic may be gone.
    pub deleting: bool,
    /// Deletion was acknowledged, so the topic must be gone.
    pub deleted: bool,
}

/// How an incarnation of the node ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum End {
    /// The process is still running.
    None,
    /// The process was killed.
    Kill,
    /// The node lost power while the process was running.
    PowerLoss,
    /// The process shut down cleanly and synced everything.
    CleanStop,
}

/// A difference between a Metadata response and the expected topics.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MetadataFault {
    /// The node incarnation that responded.
    pub incarnation: usize,
    /// How the Metadata response differed from the expected topics.
    pub what: String,
}

/// Counters for the report of a run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// Records that were acknowledged.
    pub acknowledged: u64,
    /// The number of records that the simulated consumers received.
    pub seen: u64,
    /// Node starts that completed.
    pub starts: u64,
    /// The number of simulated power losses that occurred while the node's process was running.
    pub power_losses: u64,
    /// The number of times that a node's process was killed.
    pub kills: u64,
    /// The number of clean node shutdowns in the simulation run.
    pub clean_stops: u64,
    /// Injected disk errors.
    pub disk_faults: u64,
    /// The number of acknowledged records whose loss did not violate a durability guarantee.
    pub lost_rightly: u64,
    /// Assignments that group members received.
    pub assignments: u64,
    /// Offsets whose commit was acknowledged.
    pub commits: u64,
    /// Transactions whose commit was acknowledged.
    pub transactions: u64,
    /// Deletions of records that were acknowledged.
    pub deletions: u64,
    /// Partitions whose log start offset was advanced by retention.
    pub retained: u64,
    /// The number of replica moves between log directories that the brokers accepted.
    pub moves: u64,
    /// Faults of any kind that were injected into a cluster.
    pub faults: u64,
    /// Partition leader changes.
    pub failovers: u64,
    /// The number of partition reassignments that the cluster accepted.
    pub reassignments: u64,
    /// Times that a node got one or more empty disks.
    pub replaced_disks: u64,
    /// Log directories that failed.
    pub failed_directories: u64,
    /// The number of disk-full faults injected during the simulation run.
    pub full_disks: u64,
    /// Bits that were flipped in closed segments.
    pub flipped_bits: u64,
    /// Segments that were deleted or truncated.
    pub lost_segments: u64,
    /// Log directories that were restored from an old copy.
    pub rollbacks: u64,
    /// Rebuilds of logs that brokers started right after a long absence.
    pub rebuilds: u64,
    /// The number of unclean leader elections that the simulated operator requested for a replica
    /// with an intact log.
    pub unclean_elections: u64,
    /// Seeds that ended early, because the faults together exceeded what replication protects
    /// against.
    pub unprotected: u64,
    /// Events of erased keys, for which the files were searched.
    pub erased: u64,
    /// The number of object store requests into which a fault was injected.
    pub store_faults: u64,
    /// The size of the records that brokers downloaded for clients.
    pub remote_read_bytes: u64,
    /// Times that a follower skipped records that are in remote storage.
    pub remote_restarts: u64,
    /// The objects that the store has lost or truncated.
    pub lost_objects: u64,
    /// The acknowledged requests to switch tiering off or on.
    pub tiering_switches: u64,
    /// How often simulated I/O jobs overlapped with other jobs, writes and crashes. It shows how
    /// much concurrency the run has tested.
    pub meetings: InterleavingCounts,
}

impl Counts {
    /// Adds another run's numbers.
    pub fn add(&mut self, other: &Counts) {
        self.acknowledged += other.acknowledged;
        self.seen += other.seen;
        self.starts += other.starts;
        self.power_losses += other.power_losses;
        self.kills += other.kills;
        self.clean_stops += other.clean_stops;
        self.disk_faults += other.disk_faults;
        self.lost_rightly += other.lost_rightly;
        self.assignments += other.assignments;
        self.commits += other.commits;
        self.transactions += other.transactions;
        self.deletions += other.deletions;
        self.retained += other.retained;
        self.moves += other.moves;
        self.faults += other.faults;
        self.failovers += other.failovers;
        self.reassignments += other.reassignments;
        self.replaced_disks += other.replaced_disks;
        self.failed_directories += other.failed_directories;
        self.full_disks += other.full_disks;
        self.flipped_bits += other.flipped_bits;
        self.lost_segments += other.lost_segments;
        self.rollbacks += other.rollbacks;
        self.rebuilds += other.rebuilds;
        self.unclean_elections += other.unclean_elections;
        self.unprotected += other.unprotected;
        self.erased += other.erased;
        self.store_faults += other.store_faults;
        self.remote_read_bytes += other.remote_read_bytes;
        self.remote_restarts += other.remote_restarts;
        self.lost_objects += other.lost_objects;
        self.tiering_switches += other.tiering_switches;
        self.meetings.jobs_met += other.meetings.jobs_met;
        self.meetings.writes_in_syncs += other.meetings.writes_in_syncs;
        self.meetings.syncs_in_syncs += other.meetings.syncs_in_syncs;
        self.meetings.cut_off += other.meetings.cut_off;
        self.meetings.locks_met += other.meetings.locks_met;
    }
}

#[derive(Debug, Default)]
pub struct History {
    /// Acknowledged topics by id.
    pub topics: BTreeMap<Uuid, TopicHistory>,
    /// The partitions that any client used.
    pub partitions: BTreeMap<PartitionId, PartitionHistory>,
    /// How each run of the node's process ended, in order. The last entry is the current run.
    pub incarnations: Vec<End>,
    /// Responses that arrived out of request order.
    pub disorder: Vec<String>,
    /// Descriptions of the unexpected errors that occurred during the simulation run.
    pub unexplained: Vec<String>,
    /// Metadata responses with missing or unexpected content.
    pub metadata_faults: Vec<MetadataFault>,
    /// Groups, by id.
    pub groups: BTreeMap<String, groups::GroupHistory>,
    /// The recorded requests and responses of transactional producers and `read_committed`
    /// consumers.
    pub transactions: transactions::TransactionHistory,
    /// How far in the past the timestamps are that producers give to the records of topics without
    /// a time limit.
    pub record_age_ms: i64,
    /// Groups that did not stabilize.
    pub restless: Vec<String>,
    /// Operations that did not finish in time.
    pub stuck: Vec<String>,
    /// Logs that stayed above their retention limit.
    pub hoarded: Vec<String>,
    /// Auxiliary files were damaged, which may include the log start offset checkpoint.
    pub damaged: bool,
    /// Whether the run has several brokers. Node restarts are then not tracked separately, and any
    /// failover may lose uncommitted records.
    pub replicated: bool,
    /// The run uses tiered storage.
    pub tiered: bool,
    /// Fetch responses that omitted records, in a run with tiered storage.
    pub skips: Vec<String>,
    /// Counters for the report.
    pub counts: Counts,
}

impl History {
    /// The zero-based number of the node's current process run, which increases with each restart.
    #[must_use]
    pub fn incarnation(&self) -> usize {
        self.incarnations.len().saturating_sub(1)
    }

    /// The history of a partition.
    pub fn partition(&mut self, place: PartitionId) -> &mut PartitionHistory {
        self.partitions.entry(place).or_default()
    }

    /// The history of a group.
    pub fn group(&mut self, id: &str) -> &mut groups::GroupHistory {
        let group = self.groups.entry(id.to_owned()).or_default();
        group.fails_over = self.replicated;
        group
    }

    /// Whether a power loss or failover may have lost uncommitted records during the node's run
    /// number `incarnation` or a later run.
    #[must_use]
    pub fn forgot_since(&self, incarnation: usize) -> bool {
        self.replicated
            || self.incarnations.iter().skip(incarnation).any(|end| *end == End::PowerLoss)
    }

    /// Whether an acknowledged record must still exist.
    #[must_use]
    pub fn must_survive(&self, acknowledged: &Acknowledged) -> bool {
        acknowledged.on_disk || !self.forgot_since(acknowledged.incarnation)
    }

    /// Whether the partition's topic is compacted.
    #[must_use]
    pub fn is_compacted(&self, place: PartitionId) -> bool {
        self.topics.get(&place.topic).is_some_and(|topic| topic.compacted)
    }

    /// The retention limit of the partition's topic.
    #[must_use]
    pub fn retention(&self, place: PartitionId) -> Retention {
        self.topics.get(&place.topic).map_or(Retention::All, |topic| topic.retention)
    }

    /// Whether the partition's topic acknowledges an acks=all write only after it is synced to
    /// disk.
    #[must_use]
    pub fn is_on_disk(&self, place: PartitionId) -> bool {
        self.topics.get(&place.topic).is_none_or(|topic| topic.on_disk)
    }
}
