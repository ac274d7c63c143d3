//! What an upgrade to this release changes, for a cluster that still runs the previous one.
//!
//! Each change of a default is a row of a table: a test for the objects that it can affect, its
//! effect, and the step that keeps the former behaviour. `docs/reference/changes.md` has the same
//! steps. The tables are replaced with each release.

mod brokers;
mod connectors;
mod iceberg;
mod services;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use super::Finding;

pub(super) use self::brokers::{EarlierBrokers, changes as of_brokers};
pub use self::services::{EarlierServices, Query};

pub(super) const CHECK: &str = "upgrade-change";

/// The settings of one object that a user has written.
#[derive(Clone, Debug, Default)]
pub struct Written(pub BTreeMap<String, String>);

impl Written {
    fn has(&self, name: &str) -> bool {
        self.0.contains_key(name)
    }

    fn lacks(&self, name: &str) -> bool {
        !self.has(name)
    }

    fn get(&self, name: &str) -> &str {
        self.0.get(name).map_or("", |value| value.trim())
    }

    fn is(&self, name: &str, value: &str) -> bool {
        self.get(name).eq_ignore_ascii_case(value)
    }
}

/// A change of behaviour that can affect objects of the type `T`.
struct Change<T> {
    affects: fn(&T) -> bool,
    /// The words that follow "After the upgrade,".
    effect: &'static str,
    step: &'static str,
}

/// A finding for each change that can affect any of the named `objects`, with all their names.
fn list<T>(changes: &[Change<T>], noun: &str, objects: &BTreeMap<String, T>) -> Vec<Finding> {
    let finding = |change: &Change<T>| {
        let affected = objects.iter().filter(|(_, object)| (change.affects)(object));
        let names = Vec::from_iter(affected.map(|(name, _)| name.escape_debug().to_string()));
        let plural = match noun.strip_suffix('y') {
            _ if names.len() == 1 => noun.to_owned(),
            Some(stem) => format!("{stem}ies"),
            None => format!("{noun}s"),
        };
        (!names.is_empty()).then(|| Finding {
            check: CHECK,
            title: format!("After the upgrade, {}", change.effect),
            evidence: format!("This can affect the {plural} {}.", names.join(", ")),
            advice: change.step.to_owned(),
            command: None,
        })
    };
    changes.iter().filter_map(finding).collect()
}
