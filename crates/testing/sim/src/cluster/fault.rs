//! What can go wrong in a cluster.

/// A kind of fault. It falls on one node, unless it says otherwise.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// The process is killed.
    Kill,
    /// It is told to stop.
    Stop,
    /// It stands still, and goes on later.
    Freeze,
    /// The power goes.
    PowerLoss,
    /// The power of all nodes goes.
    Blackout,
    /// The processes of all nodes are killed.
    KillAll,
    /// All nodes are told to stop, at once or one after the other.
    StopAll,
    /// It reaches no other node, but its clients.
    Isolation,
    /// Some directions of its links carry nothing, also of that to the clients.
    OneWayCuts,
    /// Its connections break.
    Resets,
    /// Each of its links has a delay of its own, of up to half a second.
    SlowLinks,
    /// Its disks take up to two seconds.
    SlowDisk,
    /// Writes or syncs of a disk fail until the node is restarted.
    DiskErrors,
    /// Every operation on its last log directory fails, also after a restart, and the node goes on with the others. In the end the
    /// machine is rebooted, with the disk repaired or replaced.
    FailedDirectory,
    /// A disk has less free space than the reserve, or none at all.
    FullDisk,
    /// One bit flips in a closed segment, of a partition of which another node has an intact copy.
    FlippedBit,
    /// It goes down and comes back with one or all disks empty, if other nodes have an intact copy of each partition. A voter then
    /// takes the place of its old self, where the quorum allows that.
    LostDisk,
    /// It is killed, and a closed segment is deleted or truncated, of a partition of which another node has an intact copy.
    LostSegment,
    /// One bit flips in an offset index, a time index and a transaction index.
    FlippedIndexBit,
    /// It goes down, and a log directory is restored from a copy from before its last start, if other nodes have an intact copy of
    /// each partition. A voter's metadata log is never rolled back.
    RolledBackDirectory,
    /// Its wall clock jumps by up to half an hour.
    ClockJump,
    /// In a cluster that is whole the power of one node goes. Memory mode has to bear that.
    LonePowerLoss,
    /// The same after its disks have lied for a while about the syncs of one log's end.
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

    /// What happens to each node, if the fault falls on all of them.
    pub(super) fn of_each_node(self) -> Option<Self> {
        match self {
            Self::Blackout => Some(Self::PowerLoss),
            Self::KillAll => Some(Self::Kill),
            Self::StopAll => Some(Self::Stop),
            _ => None,
        }
    }

    /// Whether the last replica in sync may lose what it has not synced.
    pub(super) fn loses_memory(self) -> bool {
        matches!(self, Self::PowerLoss | Self::Blackout | Self::DiskErrors | Self::FailedDirectory)
    }

    /// Whether the node loses acknowledged records and cannot tell which. That is survived only while other replicas are in sync.
    pub(super) fn comes_alone(self) -> bool {
        matches!(self, Self::LonePowerLoss | Self::LyingDisk)
    }

    /// Whether a request may be handled long after it was sent.
    pub(super) fn delays_requests(self) -> bool {
        matches!(self, Self::Freeze | Self::Isolation) || self.slows_other_nodes()
    }

    /// Whether the node stays a member of the cluster in a state in which other nodes wait for it.
    pub(super) fn slows_other_nodes(self) -> bool {
        matches!(self, Self::OneWayCuts | Self::SlowLinks | Self::SlowDisk)
    }
}
