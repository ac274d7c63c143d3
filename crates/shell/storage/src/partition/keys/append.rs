//! Checks the key versions of a producer's batch, and then writes it.

use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_base::key_versions::MISPLACED_KEYS;
use headwater_base::{Offset, planted};
use headwater_log::keys::{Verdict, Violation};
use headwater_records::{BatchHeader, BatchView, RecordError, Scratch};
use headwater_runtime::sync::lock;

use super::Unusable;
use crate::partition::{AppendResult, Partition, Refused, State};

/// The code with which Kafka too makes every client send a batch again.
const RETRY: ErrorCode = ErrorCode::NotEnoughReplicas;

/// The outcome of a batch's check, which the write applies under the partition's lock.
pub(in crate::partition) struct KeyCheck {
    /// The log end offset and the number of truncations for which the outcome is valid.
    basis: Option<(Offset, u64)>,
    /// The refusal, and the offset whose commit makes it final.
    refusal: Option<(Refused, Offset)>,
}

impl From<Unusable> for KeyCheck {
    fn from(unusable: Unusable) -> Self {
        let refused = match unusable {
            Unusable::Behind => not_ready(),
            Unusable::Misplaced => {
                Refused::with_message(ErrorCode::PolicyViolation, MISPLACED_KEYS.to_owned())
            }
            Unusable::Failed(code) => Refused::code(code),
        };
        Self { basis: None, refusal: Some((refused, Offset::NONE)) }
    }
}

fn not_ready() -> Refused {
    let message = "The partition's key index is being built. Send the batch again.";
    Refused::with_message(RETRY, message.to_owned())
}

fn refusal(batch_index: i32, violation: &Violation) -> (Refused, Offset) {
    let message = violation.to_string();
    let decided_at = match violation {
        Violation::Undecided => return (Refused::with_message(RETRY, message), Offset::NONE),
        Violation::Conflict { current, .. }
        | Violation::Erased { current }
        | Violation::Reserved { current } => current.decided_at,
        _ => Offset::NONE,
    };
    let records = vec![RecordError { batch_index, message: message.clone() }];
    (Refused { records, ..Refused::with_message(ErrorCode::InvalidRecord, message) }, decided_at)
}

impl Partition {
    /// Checks a validated batch, and passes it or its numbered copy to `write`. Runs in the append
    /// queue, so no other batch is written in between.
    pub(in crate::partition) fn check_keys_and_write(
        self: &Arc<Self>,
        batch: &mut [u8],
        is_erasure: bool,
        write: impl FnOnce(&mut [u8], KeyCheck) -> AppendResult,
    ) -> AppendResult {
        let scratch = &mut Scratch::new();
        let slot = &mut *lock(&self.keys.slot);
        let (log_start, truncations) = {
            let state = self.state();
            (state.log.log_start_offset(), state.truncations)
        };
        let view = BatchView::parse(batch).map_err(|_| Refused::code(ErrorCode::CorruptMessage))?;

        let (end, verdict) = match self.current_index(slot, scratch) {
            Ok(index) => (index.end_offset(), index.check(&view, is_erasure, log_start, scratch)),
            Err(unusable) => return write(batch, unusable.into()),
        };
        let mut check = KeyCheck { basis: Some((end, truncations)), refusal: None };
        let mut numbered = None;
        match verdict {
            Ok(Verdict::Accepted) => {}
            Ok(Verdict::Numbered(bytes)) => numbered = Some(bytes),
            Ok(Verdict::Refused(index, why)) => check.refusal = Some(refusal(index, &why)),
            Err(error) => check = self.index_failed(slot, &error).into(),
        }

        if is_erasure {
            self.keys.forget_marks();
        }
        let batch = numbered.as_deref_mut().unwrap_or(batch);
        let result = write(batch, check);
        // A duplicate has an earlier offset. After an error here, the next use reads the log.
        if result.as_ref().is_ok_and(|appended| appended.base_offset == end)
            && let Ok(header) = BatchHeader::parse(batch)
        {
            let _ = self.extend_index(slot, (batch, header.next_offset()), truncations, scratch);
            let _ = self.note_marks(slot);
        }
        result
    }

    /// Why key versions forbid the write of a producer's batch now. Without a `check`, the batch
    /// arrived before they were enabled.
    pub(in crate::partition) fn key_refusal(
        self: &Arc<Self>,
        state: &mut State,
        check: Option<KeyCheck>,
    ) -> Option<Refused> {
        let Some(KeyCheck { basis, refusal }) = check else {
            return self.has_key_versions().then(not_ready);
        };
        let now = (state.log.log_end_offset(), state.truncations);
        let mut is_outdated = basis.is_some_and(|basis| basis != now);
        planted!(state.log.config().planted, StaleKeyVersions, is_outdated = false);
        if is_outdated {
            return Some(not_ready());
        }

        let (refused, decided_at) = refusal?;
        Some(Refused { commit: self.commit_of(state, decided_at), ..refused })
    }
}
