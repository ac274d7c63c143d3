//! The grace periods of windows and of joins of streams.

use super::{Pipeline, Plan, Step};
use crate::ast::{Window, Within};
use crate::error::{Error, Result};
use crate::temporal::DAY_MS;

/// How long a window accepts records after its end. With EMIT FINAL only a stored plan can lack the
/// clause, and its readers rely on results at the window's end.
pub(crate) fn grace_ms(window: &Window, emit_final: bool) -> i64 {
    window.grace_ms.unwrap_or(if emit_final { 0 } else { DAY_MS })
}

impl Within {
    pub(crate) fn grace_or_default_ms(&self) -> i64 {
        self.grace_ms.unwrap_or(DAY_MS)
    }
}

/// How long a window of this length stayed open without the clause until release 0.5.0. The layout
/// of a store depends on it.
pub(crate) fn former_open_ms(length_ms: i64) -> i64 {
    length_ms.max(DAY_MS)
}

impl Pipeline {
    /// Refuses the steps whose results wait for the grace period, so that no default can be right.
    pub(crate) fn require_grace(&self) -> Result<()> {
        let message = self.all().flat_map(|it| &it.steps).find_map(|step| match step {
            Step::Aggregate(it) if it.emit_final && it.window?.grace_ms.is_none() => Some(
                "EMIT FINAL needs to know how long a window waits for late records. Add a grace \
                 period, as in WINDOW TUMBLING (SIZE 1 HOUR, GRACE PERIOD 1 MINUTE).",
            ),
            Step::Join(join) if join.emits_unmatched_at_once() => Some(
                "An outer join of streams needs to know how long a record waits for a late \
                 partner. Add a grace period, as in WITHIN 1 HOUR GRACE PERIOD 1 MINUTE.",
            ),
            _ => None,
        });
        message.map_or(Ok(()), |message| Err(Error::new(message)))
    }
}

impl Plan {
    /// Checks the plan of a new query. The planner accepts it without GRACE PERIOD, because the
    /// statement of a stored query is planned again to replace or compare it.
    pub fn require_grace(&self) -> Result<()> {
        self.pipeline.require_grace()
    }
}
