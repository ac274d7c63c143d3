//! The faults that are injected into a cluster.

/// A kind of fault. It affects one node unless stated otherwise.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// The simulation kills the node's process, without a clean shutdown.
    Kill,
    /// The node shuts down gracefully.
    Stop,
    /// The process is paused and later resumed.
    Freeze,
    /// The node loses power.
    PowerLoss,
    /// All nodes lose power.
    Blackout,
    /// The processes of all nodes are killed.
    KillAll,
    /// All nodes shut down gracefully, at once or one after the other.
    StopAll,
    /// The node is partitioned from all other nodes, but not from clients.
    Isolation,
    /// Each direction of each of the node's network links, including the link to the clients, is
    /// independently blocked at random.
    OneWayCuts,
    /// The node's connections are reset.
    Resets,
    /// Each of the node's links gets its own delay of up to half a second.
    SlowLinks,
    /// The node's disk operations take up to two seconds.
    SlowDisk,
    /// Writes or syncs of a disk fail until the node is restarted.
    DiskErrors,
    /// Every operation on the node's last log directory fails, even after a restart, and the node
    /// continues with the others. Finally the machine is rebooted, with the disk repaired or
    /// replaced.
    FailedDirectory,
    /// A disk has less free space than the reserve, or none at all.
    FullDisk,
    /// One bit flips in a closed segment, of a partition of which another node has an intact copy.
    FlippedBit,
    /// The node restarts with one or all disks empty, if other nodes have an intact copy of each
    /// partition. A voter then replaces its old entry in the voter set, if the quorum allows that.
    LostDisk,
    /// The node is killed and a closed segment is deleted or truncated, if another node has an
    /// intact copy of the partition.
    LostSegment,
    /// One bit flips in an offset index, a time index and a transaction index.
    FlippedIndexBit,
    /// The node goes down and a log directory is restored from a copy taken before its last start,
    /// if other nodes have an intact copy of each partition. A voter's metadata log is never rolled
    /// back.
    RolledBackDirectory,
    /// The node's wall clock jumps by up to half an hour.
    ClockJump,
    /// One node of a fully healthy cluster loses power. No acknowledged record may be lost, even if
    /// replicas acknowledge from memory.
    LonePowerLoss,
    /// Like `LonePowerLoss`, after the node's disks have silently ignored the syncs of one log's
    /// tail for a while.
    LyingDisk,
}

impl Fault {
    pub(super) const ALL: [Self; 23] = [
        Self::Kill,
        Self::Stop,
        Self::Freeze,
        Self::PowerLoss,
        Self::Blackout,
        Self::KillAll,
        Self::StopAll,
        Self::Isolation,
        Self::OneWayCuts,
        Self::Resets,
        Self::SlowLinks,
        Self::SlowDisk,
        Self::DiskErrors,
        Self::FailedDirectory,
        Self::FullDisk,
        Self::FlippedBit,
        Self::LostDisk,
        Self::ClockJump,
        Self::LonePowerLoss,
        Self::LyingDisk,
        Self::LostSegment,
        Self::FlippedIndexBit,
        Self::RolledBackDirectory,
    ];

    /// For a cluster-wide fault, the equivalent fault to apply to each node; `None` for other
    /// faults.
    pub(super) fn of_each_node(self) -> Option<Self> {
        match self {
            Self::Blackout => Some(Self::PowerLoss),
            Self::KillAll => Some(Self::Kill),
            Self::StopAll => Some(Self::Stop),
            _ => None,
        }
    }

    /// Whether this fault can make a node lose unsynced data, even if it is the last in-sync
    /// replica.
    pub(super) fn loses_memory(self) -> bool {
        matches!(self, Self::PowerLoss | Self::Blackout | Self::DiskErrors | Self::FailedDirectory)
    }

    /// Whether this fault makes a node lose acknowledged records without knowing which ones. The
    /// records survive only if other replicas are in sync.
    pub(super) fn comes_alone(self) -> bool {
        matches!(self, Self::LonePowerLoss | Self::LyingDisk)
    }

    /// Whether this fault can cause a request to be handled long after it was sent.
    pub(super) fn delays_requests(self) -> bool {
        matches!(self, Self::Freeze | Self::Isolation) || self.slows_other_nodes()
    }

    /// Whether the fault leaves the node in the cluster but slow or partly unreachable, so that
    /// other nodes wait for it.
    pub(super) fn slows_other_nodes(self) -> bool {
        matches!(self, Self::OneWayCuts | Self::SlowLinks | Self::SlowDisk)
    }
}
