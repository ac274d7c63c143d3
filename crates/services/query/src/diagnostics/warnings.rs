//! Counts the problems that distort a query's results without costing a record, such as an integer
//! that wraps around or a column that a schema lacks.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Arc, Mutex};

use headwater_sql::{Severity, Warning, WarningCode};
use jiff::Timestamp;
use tokio::time::Instant;

use crate::mutex::lock;

/// The maximum number of distinct warnings of one query. Further advice is counted together.
const MAX_MESSAGES: usize = 20;
const OTHERS: &str = "There are further warnings.";

/// The last comparison of a persistent query with its sources' schemas.
#[derive(Clone, Default)]
pub(crate) struct SchemaCheck {
    /// The time of the next comparison. A running comparison holds the lock.
    pub due_at: Arc<tokio::sync::Mutex<Option<Instant>>>,
    pub warnings: Arc<Mutex<Vec<String>>>,
}

/// A warning, with what is known about its occurrences. `Display` gives both.
#[derive(Clone)]
pub(crate) struct QueryWarning {
    pub code: WarningCode,
    pub message: String,
    /// The occurrences that this server has counted.
    pub count: u64,
    /// The time of the last counted occurrence on any server.
    pub latest_ms: Option<i64>,
    /// For damage that is not counted, a number that changes when it happens again.
    pub incident: i64,
    pub is_acknowledged: bool,
}

impl From<Warning> for QueryWarning {
    fn from(Warning { code, message }: Warning) -> QueryWarning {
        QueryWarning {
            code,
            message,
            count: 0,
            latest_ms: None,
            incident: 0,
            is_acknowledged: false,
        }
    }
}

impl QueryWarning {
    pub(crate) fn is_damage(&self) -> bool {
        self.code.severity() == Severity::Damage
    }

    fn occur(&mut self) -> u64 {
        self.count += 1;
        self.latest_ms = Some(Timestamp::now().as_millisecond());
        self.count
    }
}

impl fmt::Display for QueryWarning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.count, self.latest_ms.map(Timestamp::from_millisecond)) {
            (1.., _) => f.write_str(&with_count(&self.message, self.count))?,
            (0, Some(Ok(time))) => write!(f, "{} Last occurrence: {time:.0}.", self.message)?,
            (0, _) => f.write_str(&self.message)?,
        }
        f.write_str(if self.is_acknowledged { " Acknowledged." } else { "" })
    }
}

/// The warnings that one run of a query has raised, by their messages.
#[derive(Default)]
pub(crate) struct WarningCounts(Mutex<BTreeMap<String, QueryWarning>>);

pub(crate) fn with_count(message: &str, count: u64) -> String {
    format!("{message} Occurrences: {count}.")
}

fn counted(warnings: &BTreeMap<String, QueryWarning>) -> Vec<String> {
    warnings.values().filter(|it| it.count > 0).map(ToString::to_string).collect()
}

impl WarningCounts {
    /// Counts one occurrence, and returns the warning's new count.
    pub(crate) fn add(&self, code: WarningCode, message: &str) -> u64 {
        self.update(code, message, QueryWarning::occur)
    }

    /// Adds a warning without counting it.
    pub(crate) fn note(&self, code: WarningCode, message: &str) {
        self.update(code, message, |_| ());
    }

    fn update<T>(&self, code: WarningCode, message: &str, change: fn(&mut QueryWarning) -> T) -> T {
        let mut warnings = lock(&self.0);
        if let Some(known) = warnings.get_mut(message) {
            return change(known);
        }

        // A message about damage names a part of the plan, which bounds their number.
        let has_room = warnings.len() < MAX_MESSAGES || code.severity() == Severity::Damage;
        let new = if has_room { code.with(message) } else { WarningCode::Other.with(OTHERS) };
        change(warnings.entry(new.message.clone()).or_insert(new.into()))
    }

    pub(crate) fn total(&self) -> u64 {
        lock(&self.0).values().map(|it| it.count).sum()
    }

    pub(crate) fn all(&self) -> Vec<QueryWarning> {
        lock(&self.0).values().cloned().collect()
    }

    /// The counted warnings with their counts.
    pub(crate) fn messages(&self) -> Vec<String> {
        counted(&lock(&self.0))
    }

    /// Like [`WarningCounts::messages`], and starts counting again.
    pub(crate) fn take(&self) -> Vec<String> {
        counted(&std::mem::take(&mut *lock(&self.0)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn advice_does_not_displace_damage() {
        let counts = WarningCounts::default();
        for number in 0..100 {
            counts.add(WarningCode::ColumnMissing, &number.to_string());
        }
        counts.add(WarningCode::IntegerOverflow, "Wrong.");

        assert_eq!(counts.all().len(), MAX_MESSAGES + 2);
        assert!(counts.all().iter().any(QueryWarning::is_damage));
    }

    #[test]
    fn the_manual_has_every_code_with_its_severity() {
        let page = include_str!("../../../../../docs/reference/sql/server.md");
        for code in WarningCode::ALL {
            let severity = format!("| {:?} |", code.severity()).to_lowercase();
            let name = format!("`{}`", code.name());
            assert!(page.lines().any(|it| it.contains(&name) && it.contains(&severity)), "{name}");
        }
    }
}
