//! Counts the problems that distort a query's results without costing a record, such as an integer
//! that wraps around or a column that a schema lacks.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use jiff::Timestamp;
use tokio::time::Instant;

use crate::mutex::lock;

/// The maximum number of distinct warnings of one query. Further ones are counted together.
const MAX_MESSAGES: usize = 20;
const OTHERS: &str = "There are further warnings.";

/// The last comparison of a persistent query with its sources' schemas.
#[derive(Clone, Default)]
pub(crate) struct SchemaCheck {
    /// The time of the next comparison. A running comparison holds the lock.
    pub due_at: Arc<tokio::sync::Mutex<Option<Instant>>>,
    pub warnings: Arc<Mutex<Vec<String>>>,
}

#[derive(Default)]
struct Occurrences {
    count: u64,
    latest_ms: i64,
}

impl Occurrences {
    fn add(&mut self) -> u64 {
        self.count += 1;
        self.latest_ms = Timestamp::now().as_millisecond();
        self.count
    }
}

#[derive(Default)]
pub(crate) struct WarningCounts(Mutex<BTreeMap<String, Occurrences>>);

pub(crate) fn with_count(message: &str, count: u64) -> String {
    format!("{message} Occurrences: {count}.")
}

impl WarningCounts {
    /// Counts one occurrence, and returns the warning's new count.
    pub(crate) fn add(&self, message: &str) -> u64 {
        let mut counts = lock(&self.0);
        if let Some(occurrences) = counts.get_mut(message) {
            return occurrences.add();
        }
        let message = if counts.len() < MAX_MESSAGES { message } else { OTHERS };
        counts.entry(message.to_owned()).or_default().add()
    }

    pub(crate) fn total(&self) -> u64 {
        lock(&self.0).values().map(|it| it.count).sum()
    }

    /// The warnings with their counts.
    pub(crate) fn messages(&self) -> Vec<String> {
        lock(&self.0).iter().map(|(message, it)| with_count(message, it.count)).collect()
    }

    /// The warnings with the times of their last occurrences.
    pub(crate) fn times(&self) -> Vec<(String, i64)> {
        lock(&self.0).iter().map(|(message, it)| (message.clone(), it.latest_ms)).collect()
    }

    /// Returns the warnings with their counts, and starts counting again.
    pub(crate) fn take(&self) -> Vec<String> {
        let counts = std::mem::take(&mut *lock(&self.0));
        counts.iter().map(|(message, it)| with_count(message, it.count)).collect()
    }
}
