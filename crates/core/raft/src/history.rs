//! The voters and `kraft.version` by offset (`VoterSetHistory`, `KRaftControlRecordStateMachine`).
//!
//! A change counts as soon as it is in the log, so it has to go again when the log is truncated. A snapshot carries what held at its
//! own offset.

use headwater_base::Offset;
use headwater_records::BatchView;

use crate::control::{self, ControlError, ControlRecord};
use crate::snapshot::SnapshotHeader;
use crate::voters::{KRaftVersion, VoterSet};

/// Who votes, and by which protocol.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Membership {
    /// The finalized level.
    pub kraft_version: KRaftVersion,
    /// Those of the configuration at level 0, else those of the log.
    pub voters: VoterSet,
}

#[derive(Clone, Debug)]
pub struct VoterHistory {
    /// Each holds for logs that end at its offset or later. Ascending, and never empty.
    entries: Vec<(Offset, Membership)>,
}

fn version(level: i16) -> Result<KRaftVersion, ControlError> {
    KRaftVersion::from_level(level).ok_or(ControlError::UnknownKRaftVersion(level))
}

impl VoterHistory {
    /// Before the first record: `controller.quorum.voters`, which may be empty.
    #[must_use]
    pub fn new(static_voters: VoterSet) -> Self {
        let first = Membership { kraft_version: KRaftVersion::V0, voters: static_voters };
        Self { entries: vec![(Offset::ZERO, first)] }
    }

    /// A snapshot that ends at `end_offset` takes the place of the log.
    ///
    /// # Errors
    /// When its level is not known; nothing has changed then.
    pub fn restart_at(&mut self, end_offset: Offset, header: SnapshotHeader) -> Result<(), ControlError> {
        let kraft_version = version(header.kraft_version.unwrap_or(0))?;
        let voters = header.voters.unwrap_or_else(|| self.entries[0].1.voters.clone());
        self.entries = vec![(end_offset, Membership { kraft_version, voters })];
        Ok(())
    }

    /// Takes in the next batch of the log.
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

    /// The log ends here now.
    pub(crate) fn truncate_to(&mut self, end_offset: Offset) {
        self.entries.truncate(self.index_at(end_offset) + 1);
    }

    /// What holds for a log that ends at `end_offset`.
    pub(crate) fn at(&self, end_offset: Offset) -> &Membership {
        &self.entries[self.index_at(end_offset)].1
    }

    fn index_at(&self, end_offset: Offset) -> usize {
        self.entries.partition_point(|(from, _)| *from <= end_offset).saturating_sub(1)
    }

    pub(crate) fn latest(&self) -> &Membership {
        &self.entries[self.entries.len() - 1].1
    }

    /// The end of the batch with the latest change. 0 for voters of the configuration and of the checkpoint at offset 0, which nobody
    /// fetches.
    pub(crate) fn changed_at(&self) -> Offset {
        self.entries[self.entries.len() - 1].0
    }
}
