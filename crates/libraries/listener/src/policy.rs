//! The settings that all stages and workers of a listener share.

use std::error::Error;
use std::time::Duration;

use crate::{Backoff, Failure};

/// The listener's delivery guarantee: at most once, at least once or exactly once.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Guarantee {
    /// Offsets are committed before the handler runs, and nothing is retried. A crash skips the
    /// records that were read.
    AtMostOnce,
    /// Offsets are committed after the handler has finished. A crash repeats records.
    #[default]
    AtLeastOnce,
    /// The handler's [output](crate::Output), retries, dead letters and offsets are committed in
    /// one transaction. Other effects of the handler can still be repeated.
    ExactlyOnce,
}

type IsKind = fn(&(dyn Error + 'static)) -> bool;

/// The default for retrying a failed record in place: ten attempts without delay, as with Spring
/// Kafka's `DefaultErrorHandler`.
const DEFAULT_IN_PLACE: Backoff = Backoff::fixed(Duration::ZERO, 9);

#[derive(Debug, Default)]
pub(crate) struct Policy {
    pub guarantee: Guarantee,
    pub in_place: Option<Backoff>,
    pub in_place_by_kind: Vec<(IsKind, Backoff)>,
    pub permanent_kinds: Vec<IsKind>,
    pub retry_topics: Option<Backoff>,
    /// The most handler calls at a time, if the keys of a partition are handled in parallel.
    pub parallel_keys: Option<usize>,
}

impl Policy {
    /// Marks the failure as permanent if its type is never retried.
    pub fn classify(&self, failure: Failure) -> Failure {
        let is_permanent = self.permanent_kinds.iter().any(|is_kind| failure.chain().any(is_kind));
        if is_permanent { failure.permanent() } else { failure }
    }

    pub fn in_place(&self, failure: &Failure) -> Backoff {
        if failure.is_permanent || self.guarantee == Guarantee::AtMostOnce {
            return Backoff::NONE;
        }
        let by_kind =
            self.in_place_by_kind.iter().find(|(is_kind, _)| failure.chain().any(is_kind));
        let default = if self.retry_topics.is_some() { Backoff::NONE } else { DEFAULT_IN_PLACE };
        by_kind.map(|(_, backoff)| *backoff).or(self.in_place).unwrap_or(default)
    }
}
