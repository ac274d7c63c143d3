//! The checks that one connection has just passed, so that a series of lookups does not ask a broker
//! for each of them. The connection decides how long it keeps them.

use std::collections::HashSet;
use std::sync::{Arc, Mutex};

use headwater_host::AclOperation;

use crate::mutex::lock;

/// The code of each ACL operation that the caller may do, with its topic.
#[derive(Clone, Default)]
pub(crate) struct RecentChecks(Arc<Mutex<HashSet<(i8, String)>>>);

impl RecentChecks {
    pub(crate) fn has_passed(&self, operation: AclOperation, topic: &str) -> bool {
        lock(&self.0).contains(&(operation.code(), topic.to_owned()))
    }

    pub(crate) fn note_passed(&self, operation: AclOperation, topic: &str) {
        lock(&self.0).insert((operation.code(), topic.to_owned()));
    }
}
