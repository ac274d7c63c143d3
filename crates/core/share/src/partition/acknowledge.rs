//! Validates a share consumer's acknowledgements and updates the state of their records. `store.rs`
//! then persists the changes.

use headwater_base::{ErrorCode, Offset};
use headwater_protocol::messages::{share_acknowledge_request, share_fetch_request};

use super::ranges::{Outcome, Phase, Span};
use super::store::Transition;
use super::{AckTicket, DeadLetterCause, Now, SharePartition};
use crate::error::ShareError;

const NOT_FOUND: ShareError =
    invalid_state("Batch record not found. The request batch offsets are not found in the cache.");
const NOT_ACQUIRED: ShareError =
    invalid_state("The batch cannot be acknowledged. The batch is not in the acquired state.");
const NOT_OWNER: ShareError = invalid_state("Member is not the owner of batch record");
const BEING_STORED: ShareError = invalid_state(
    "The record state is invalid. The acknowledgement of delivery could not be completed.",
);
const RENEW_DISABLED: ShareError =
    invalid_state("Renewing acquisition locks is not enabled for the group.");
const FIRST_PAST_END: ShareError = ShareError::new(
    ErrorCode::InvalidRequest,
    "Batch record not found. The first offset in request is past acquired records.",
);
const LAST_PAST_END: ShareError = ShareError::new(
    ErrorCode::InvalidRequest,
    "Batch record not found. The last offset in request is past acquired records.",
);

const fn invalid_state(message: &'static str) -> ShareError {
    ShareError::new(ErrorCode::InvalidRecordState, message)
}

/// A share consumer's acknowledgement of an offset.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AcknowledgeType {
    /// The offset has no data record: it is a transaction marker, or was removed by compaction.
    Gap = 0,
    Accept = 1,
    Release = 2,
    Reject = 3,
    /// Extends the record's acquisition lock, without a write to the share coordinator.
    Renew = 4,
}

impl AcknowledgeType {
    #[must_use]
    pub fn from_id(id: i8) -> Option<Self> {
        [Self::Gap, Self::Accept, Self::Release, Self::Reject, Self::Renew]
            .into_iter()
            .find(|it| *it as i8 == id)
    }
}

/// An `AcknowledgementBatch` of ShareFetch or ShareAcknowledge.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Acknowledgement {
    pub first_offset: Offset,
    pub last_offset: Offset,
    /// One [`AcknowledgeType`] for all offsets, or one for each.
    pub types: Vec<i8>,
}

macro_rules! convert {
    ($($module:ident),*) => {$(
        impl From<$module::AcknowledgementBatch> for Acknowledgement {
            fn from(batch: $module::AcknowledgementBatch) -> Self {
                let (first_offset, last_offset) = (Offset(batch.first_offset), Offset(batch.last_offset));
                Self { first_offset, last_offset, types: batch.acknowledge_types }
            }
        }
    )*};
}

convert!(share_fetch_request, share_acknowledge_request);

impl Acknowledgement {
    /// Splits an acknowledgement into offset ranges with the same acknowledge type. The
    /// acknowledgement must be validated, and lie below the share partition's end offset.
    fn runs(&self) -> impl Iterator<Item = (Span, AcknowledgeType)> {
        let mut first = self.first_offset.0;
        self.types.chunk_by(|a, b| a == b).map(move |run| {
            let end = if self.types.len() == 1 {
                self.last_offset.0 + 1
            } else {
                first + run.len() as i64
            };
            let span = std::mem::replace(&mut first, end)..end;
            (span, AcknowledgeType::from_id(run[0]).expect("the types were validated"))
        })
    }
}

/// Checks that one partition's acknowledgements are well-formed. `supports_renew` is whether the
/// request's version allows the RENEW type.
///
/// # Errors
/// `InvalidRequest`, as a partition-level error.
pub fn validate_acknowledgements(
    acknowledgements: &[Acknowledgement],
    supports_renew: bool,
    is_renew_ack: bool,
) -> Result<(), ErrorCode> {
    let last_type = if supports_renew && is_renew_ack {
        AcknowledgeType::Renew
    } else {
        AcknowledgeType::Reject
    };
    let mut previous_last = Offset::NONE;
    for Acknowledgement { first_offset, last_offset, types } in acknowledgements {
        let is_valid = (previous_last..=*last_offset).contains(first_offset)
            && (types.len() == 1
                || last_offset.0.abs_diff(first_offset.0).checked_add(1)
                    == Some(types.len() as u64))
            && types.iter().all(|id| (0..=last_type as i8).contains(id));
        if !is_valid {
            return Err(ErrorCode::InvalidRequest);
        }
        previous_last = *last_offset;
    }
    Ok(())
}

impl SharePartition {
    /// Applies a request's acknowledgements for this partition atomically. If share state must be
    /// written first, returns an id that identifies the later
    /// [`Action::Respond`](super::Action::Respond) with the result; otherwise returns `None`.
    ///
    /// # Errors
    /// If the member does not hold one of the offsets at or above the start offset.
    pub fn acknowledge(
        &mut self,
        now: Now,
        member: &str,
        acknowledgements: &[Acknowledgement],
    ) -> Result<Option<AckTicket>, ShareError> {
        validate_acknowledgements(acknowledgements, true, true)?;
        self.expire(now);
        let start = Offset(self.ranges.start());
        let current = || acknowledgements.iter().filter(|it| it.last_offset >= start);
        let mut previous_last = Offset::NONE;
        for acknowledgement in current() {
            if acknowledgement.first_offset == previous_last && previous_last >= start {
                return Err(BEING_STORED);
            }
            self.check(member, acknowledgement)?;
            previous_last = acknowledgement.last_offset;
        }
        let mut transition = Transition::default();
        for (span, kind) in current().flat_map(Acknowledgement::runs) {
            self.mark(now, span, kind, &mut transition);
        }
        if transition.stored.is_empty() && transition.dead_letters.is_empty() {
            return Ok(None);
        }
        Ok(Some(self.outbox.submit_with_ticket(transition)))
    }

    fn check(&self, member: &str, acknowledgement: &Acknowledgement) -> Result<(), ShareError> {
        let first = acknowledgement.first_offset.0;
        let last = acknowledgement.last_offset.0;
        match self.ranges.end() {
            end if end == self.ranges.start() => return Err(NOT_FOUND),
            end if first >= end => return Err(FIRST_PAST_END),
            end if last >= end => return Err(LAST_PAST_END),
            _ => {}
        }
        for (_, range) in self.ranges.overlapping(first..last + 1) {
            match &range.phase {
                Phase::Acquired(lock) if *lock.member == *member => {}
                Phase::Acquired(_) => return Err(NOT_OWNER),
                _ => return Err(NOT_ACQUIRED),
            }
        }
        if !self.config.renew_enabled
            && acknowledgement.types.contains(&(AcknowledgeType::Renew as i8))
        {
            return Err(RENEW_DISABLED);
        }
        Ok(())
    }

    fn mark(&mut self, now: Now, span: Span, kind: AcknowledgeType, transition: &mut Transition) {
        let config = &self.config;
        self.ranges.update(span, |span, range| {
            let Phase::Acquired(lock) = &mut range.phase else {
                unreachable!("the offsets were checked")
            };
            let (outcome, failure) = match kind {
                AcknowledgeType::Renew => {
                    lock.deadline_ms = now.monotonic_ms.saturating_add(config.lock_duration_ms);
                    return;
                }
                AcknowledgeType::Gap => (Outcome::Archived, None),
                AcknowledgeType::Accept => (Outcome::Accepted, None),
                AcknowledgeType::Reject => (Outcome::Archived, Some(DeadLetterCause::Rejected)),
                AcknowledgeType::Release if range.delivery_count >= config.delivery_count_limit => {
                    (Outcome::Archived, Some(DeadLetterCause::DeliveryLimit))
                }
                AcknowledgeType::Release => (Outcome::Released, None),
            };
            if let Some(cause) = failure.filter(|_| config.dead_letters) {
                range.phase = Phase::DeadLetterDue(cause);
                transition.dead_letters.push(span);
            } else {
                range.phase = Phase::Storing { outcome, lock: Some(lock.clone()) };
                transition.stored.push(span);
            }
        });
    }
}
