//! How old the rows of a view are.
//!
//! A source proves once a second that its topics have all that its database had committed, and
//! Connect reports the age of that proof as `lag_ms`. A view that commits its present input within
//! a second is about as old as its oldest source.

use headwater_sql::SourceOrSink;

use super::facts::Facts;
use super::finding::{Code, Finding};
use super::scope::Target;

/// A view is BEHIND if the last proof of one of its sources is older. In a healthy cluster a proof
/// is up to 7 seconds old when it has reached another node.
pub(super) const MAX_SOURCE_DELAY_MS: i64 = 15_000;

/// The delay of a source's topics behind its database; `None` if there is no proof.
pub(super) fn source_delay_ms(facts: &Facts, source: &SourceOrSink) -> Option<i64> {
    let connect = facts.connect.as_ref()?.as_ref().ok()?;
    Some(connect.status(source)?.lag_ms()?.saturating_add(facts.connect_age_ms))
}

/// Whether the finding only makes rows older, by no more than the delay of their source says.
pub(super) fn is_in_source_delay(finding: &Finding<'_>) -> bool {
    use Code::{Failed, Paused, Retrying, SourceBehind};
    matches!(finding.code, SourceBehind | Retrying | Paused | Failed)
}

/// Returns `None` if the age is unknown, as it is while a query has a backlog.
pub(super) fn of_view<'a>(
    view: &Target<'_>,
    mut delays: impl Iterator<Item = &'a Finding<'a>>,
    facts: &Facts,
) -> Option<i64> {
    if !delays.all(is_in_source_delay) {
        return None;
    }
    let mut sources = view.lineage.tables.iter().map(|(_, source)| source_delay_ms(facts, source));
    sources.try_fold(0, |oldest, delay_ms| Some(delay_ms?.max(oldest)))
}
