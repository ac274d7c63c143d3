//! Builds the next metadata image from the previous one.

use crate::changes::Changes;
use crate::error::ReplayError;
use crate::image::{Image, Provenance};
use crate::records::MetadataRecord;

/// An image under construction. Records are replayed in order; [`Delta::apply`] returns the image
/// and its changes.
#[derive(Clone, Debug)]
pub struct Delta {
    base: Image,
    next: Image,
    changes: Changes,
    snapshot: bool,
}

impl Delta {
    /// A delta for the records that follow `base`.
    #[must_use]
    pub fn new(base: &Image) -> Self {
        Self {
            base: base.clone(),
            next: base.clone(),
            changes: Changes::default(),
            snapshot: false,
        }
    }

    /// A delta for the records of a snapshot, which replace `base` altogether.
    #[must_use]
    pub fn for_snapshot(base: &Image) -> Self {
        Self {
            base: base.clone(),
            next: Image::default(),
            changes: Changes::default(),
            snapshot: true,
        }
    }

    /// Replays one record.
    ///
    /// # Errors
    /// When the record contradicts what came before it. The delta must not be applied then.
    pub fn replay(&mut self, record: &MetadataRecord) -> Result<(), ReplayError> {
        self.next.replay(record, &mut self.changes)
    }

    /// The image that the delta started from.
    #[must_use]
    pub fn base(&self) -> &Image {
        &self.base
    }

    /// The image after the records replayed so far. Its provenance is not updated yet.
    #[must_use]
    pub fn next(&self) -> &Image {
        &self.next
    }

    /// Applies the delta, and returns the new metadata image together with its changes from the
    /// previous image.
    #[must_use]
    pub fn apply(self, provenance: Provenance) -> (Image, Changes) {
        let next = Image { provenance, ..self.next };
        let changes = if self.snapshot { next.changes_since(&self.base) } else { self.changes };
        (next, changes)
    }
}
