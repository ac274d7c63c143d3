//! The checks that one connection has just passed, so that a series of lookups does not ask a broker
//! for each of them. The connection decides how long it keeps them.

use std::collections::HashSet;
use std::sync::{Arc, Mutex};

use crate::mutex::lock;

#[derive(PartialEq, Eq, Hash)]
pub(crate) enum Check {
    /// The caller has the ACL operation with this code on this topic.
    Right(i8, String),
    /// The view of the query with this id has computed all its rows.
    HasAllRows(String),
}

#[derive(Clone, Default)]
pub(crate) struct RecentChecks(Arc<Mutex<HashSet<Check>>>);

impl RecentChecks {
    pub(crate) fn has_passed(&self, check: &Check) -> bool {
        lock(&self.0).contains(check)
    }

    pub(crate) fn note_passed(&self, check: Check) {
        lock(&self.0).insert(check);
    }
}
