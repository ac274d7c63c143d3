//! The client side of an incremental fetch session (KIP-227): requests list only the partitions
//! that changed.

use std::collections::BTreeMap;

use headwater_base::ErrorCode;

use crate::history::PartitionId;

/// Epoch of a fetch that belongs to no session.
const NO_SESSION: i32 = -1;

#[derive(Debug)]
pub struct FetchSession {
    wanted: bool,
    id: i32,
    epoch: i32,
    told: BTreeMap<PartitionId, i64>,
}

impl FetchSession {
    /// The initial state. If `wanted` is false, fetches use no session.
    #[must_use]
    pub fn new(wanted: bool) -> Self {
        Self { wanted, id: 0, epoch: if wanted { 0 } else { NO_SESSION }, told: BTreeMap::new() }
    }

    /// Forgets the session; the next fetch begins a new one.
    pub fn reset(&mut self) {
        *self = Self::new(self.wanted);
    }

    /// Session id and epoch of the next request.
    #[must_use]
    pub fn header(&self) -> (i32, i32) {
        (self.id, self.epoch)
    }

    /// Returns whether the next request must include this position, and marks it as sent.
    pub fn tell(&mut self, place: PartitionId, position: i64) -> bool {
        let known = self.told.insert(place, position);
        self.epoch <= 0 || known != Some(position)
    }

    /// Updates the session from a response; false if the session has ended.
    ///
    /// # Errors
    /// Any error code other than an expected session error.
    pub fn answered(&mut self, error_code: i16, session_id: i32) -> Result<bool, ErrorCode> {
        match ErrorCode::from_code(error_code) {
            ErrorCode::None if self.epoch == NO_SESSION => Ok(true),
            // Continue without a fetch session if the broker created none, as when its session
            // cache is full.
            ErrorCode::None if session_id == 0 && self.epoch == 0 => Ok(true),
            ErrorCode::None => {
                self.id = session_id;
                self.epoch = self.epoch.checked_add(1).unwrap_or(1);
                Ok(true)
            }
            ErrorCode::FetchSessionIdNotFound | ErrorCode::InvalidFetchSessionEpoch
                if self.epoch > 0 =>
            {
                self.reset();
                Ok(false)
            }
            code => Err(code),
        }
    }
}
