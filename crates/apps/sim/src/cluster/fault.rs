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
    /// Its wall clock jumps by up to half an hour.
    ClockJump,
    /// In a cluster that is whole the power of one node goes. Memory mode has to bear that.
    LonePowerLoss,
    /// The same after its disks have lied for a while about the syncs of one log's end.
    LyingDisk,
    /// The same, and it comes back with empty disks. A voter then takes the place of its old self, where the quorum allows that.
    LostDisk,
}

impl Fault {
    pub(super) const ALL: [Self; 15] = [
        Self::Kill,
        Self::Stop,
        Self::Freeze,
        Self::PowerLoss,
        Self::Blackout,
        Self::Isolation,
        Self::OneWayCuts,
        Self::Resets,
        Self::SlowLinks,
        Self::SlowDisk,
        Self::DiskErrors,
        Self::ClockJump,
        Self::LonePowerLoss,
        Self::LyingDisk,
        Self::LostDisk,
    ];

    /// Whether the last replica in sync may lose what it has not synced.
    pub(super) fn loses_memory(self) -> bool {
        matches!(self, Self::PowerLoss | Self::Blackout | Self::DiskErrors)
    }

    /// Whether only the other replicas can make up for it.
    pub(super) fn comes_alone(self) -> bool {
        matches!(self, Self::LonePowerLoss | Self::LyingDisk | Self::LostDisk)
    }
}
