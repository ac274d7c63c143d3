//! Finds a query's policy for the records that it cannot process, and collects a statement's
//! warnings.

use headwater_host::Settings;
use headwater_sql::{ErrorPolicy, PersistentQuery, dead_letter_topic};

use crate::properties;

/// Only the query's own dead-letter topic counts, because its creator was authorized for no other.
pub(crate) fn policy_of(settings: &Settings, query: &PersistentQuery) -> ErrorPolicy {
    let has_topic = dead_letter_topic(&query.properties).is_some();
    ErrorPolicy::of_persistent(&properties::effective(settings, &query.properties), has_topic)
}

/// One SQL statement's policy for unusable records, and the warnings collected while it runs.
#[derive(Default)]
pub(crate) struct Diagnostics {
    pub policy: ErrorPolicy,
    pub warns_of_nonstandard_results: bool,
    pub warnings: Vec<String>,
}
