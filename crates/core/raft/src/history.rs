//! The voters and `kraft.version` by offset (`VoterSetHistory`, `KRaftControlRecordStateMachine`).
//!
//! A change of the voter set or `kraft.version` takes effect as soon as it is appended, so log
//! truncation must undo it. A snapshot stores both as of its end offset.

use headwater_base::Offset;
use headwater_records::BatchView;

use crate::control::{self, ControlError, ControlRecord};
use crate::snapshot::SnapshotHeader;
use crate::voters::{KRaftVersion, VoterSet};

/// The voter set and `kraft.version`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Membership {
    /// The finalized `kraft.version`.
    pub kraft_version: KRaftVersion,
    /// The quorum's voters: the statically configured ones with `kraft.version` 0, otherwise those
    /// in the metadata log.
    pub voters: VoterSet,
}

#[derive(Clone, Debug)]
pub struct VoterHistory {
    /// The voter sets, each with the log end offset from which it applies. Sorted by offset, and
    /// never empty.
    entries: Vec<(Offset, Membership)>,
}

fn version(level: i16) -> Result<KRaftVersion, ControlError> {
    KRaftVersion::from_level(level).ok_or(ControlError::UnknownKRaftVersion(level))
}

impl VoterHistory {
    /// Creates a voter history that starts with the static voters of `controller.quorum.voters`,
    /// which may be empty.
    #[must_use]
    pub fn new(static_voters: VoterSet) -> Self {
        let first = Membership { kraft_version: KRaftVersion::V0, voters: static_voters };
        Self { entries: vec![(Offset::ZERO, first)] }
    }

    /// Resets the voter history when a snapshot that ends at `end_offset` replaces the log.
    ///
    /// # Errors
    /// If the snapshot's `kraft.version` is unknown. The history is then unchanged.
    pub fn restart_at(
        &mut self,
        end_offset: Offset,
        header: SnapshotHeader,
    ) -> Result<(), ControlError> {
        let kraft_version = version(header.kraft_version.unwrap_or(0))?;
        let voters = header.voters.unwrap_or_else(|| self.entries[0].1.voters.clone());
        self.entries = vec![(end_offset, Membership { kraft_version, voters })];
        Ok(())
    }

    /// Reads the next batch of the log, and records any change that it makes to the voter set or
    /// `kraft.version`.
    ///
    /// # Errors
    /// When it is a control batch that cannot be read.
    pub fn read(&mut self, batch: &BatchView<'_>) -> Result<(), ControlError> {
        if !batch.is_control() {
            return Ok(());
        }
        let mut changed = None;
        let latest = || self.latest().clone();
        for record in control::decode_batch(batch)? {
            match record {
                ControlRecord::KRaftVersion(level) => {
                    changed.get_or_insert_with(latest).kraft_version = version(level)?;
                }
                ControlRecord::Voters(voters) => changed.get_or_insert_with(latest).voters = voters,
                _ => {}
            }
        }
        if let Some(membership) = changed {
            self.push(batch.next_offset(), membership);
        }
        Ok(())
    }

    pub(crate) fn push(&mut self, end_offset: Offset, membership: Membership) {
        self.entries.push((end_offset, membership));
    }

    /// Discards the voter set changes whose records were removed when the log was truncated to
    /// `end_offset`.
    pub(crate) fn truncate_to(&mut self, end_offset: Offset) {
        self.entries.truncate(self.index_at(end_offset) + 1);
    }

    /// The membership in effect for a log that ends at `end_offset`.
    pub(crate) fn at(&self, end_offset: Offset) -> &Membership {
        &self.entries[self.index_at(end_offset)].1
    }

    fn index_at(&self, end_offset: Offset) -> usize {
        self.entries.partition_point(|(from, _)| *from <= end_offset).saturating_sub(1)
    }

    pub(crate) fn latest(&self) -> &Membership {
        &self.entries[self.entries.len() - 1].1
    }

    /// The end offset of the batch that last changed the voter set. It is 0 for static voters, and
    /// for voters from the bootstrap checkpoint at offset 0, which is never replicated.
    pub(crate) fn changed_at(&self) -> Offset {
        self.entries[self.entries.len() - 1].0
    }
}
