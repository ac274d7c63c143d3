//! The checks that one connection has just passed, so that a series of lookups does not ask a broker
//! for each of them.

use std::collections::HashSet;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::Instant;

use crate::mutex::lock;

/// The longest time for which a connection relies on a check.
const LIFETIME: Duration = Duration::from_secs(1);

#[derive(PartialEq, Eq, Hash)]
pub(crate) enum Check {
    /// The caller has the ACL operation with this code on this topic.
    Right(i8, String),
    /// The view of the query with this id has computed all its rows.
    HasAllRows(String),
}

#[derive(Clone, Default)]
pub(crate) struct RecentChecks(Arc<Mutex<Option<Period>>>);

struct Period {
    start: Instant,
    passed: HashSet<Check>,
}

impl RecentChecks {
    pub(crate) fn has_passed(&self, check: &Check) -> bool {
        let mut period = lock(&self.0);
        period.take_if(|period| period.start.elapsed() > LIFETIME);
        let new = || Period { start: Instant::now(), passed: HashSet::new() };
        period.get_or_insert_with(new).passed.contains(check)
    }

    /// Call it after [`RecentChecks::has_passed`], so that the period has begun before the check.
    pub(crate) fn note_passed(&self, check: Check) {
        if let Some(period) = &mut *lock(&self.0) {
            period.passed.insert(check);
        }
    }
}
