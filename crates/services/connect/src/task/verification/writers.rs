//! Detects other producers to a source connector's topics. Their keys appear as extra or different,
//! so a repair would delete or overwrite their data.

use std::collections::{BTreeSet, HashSet};

use headwater_connect_data::{Properties, Result};
use headwater_connector_api::Plugin;
use headwater_host::platform::verification::Counts;

use super::Job;
use super::events::Events;
use super::results::{Finding, Findings};
use super::verdict::Writer;
use crate::clients::connect_error;

/// Whether both connectors have a `topic.prefix`, and it is the same.
pub(crate) fn shares_prefix(left: &Properties, right: &Properties) -> bool {
    let prefixes = left.get("topic.prefix").zip(right.get("topic.prefix"));
    prefixes.is_some_and(|(left, right)| left.trim() == right.trim())
}

/// Removes the keys of topics that another source connector also writes to.
pub(super) async fn exclude_shared_topics(job: &Job, findings: &mut Findings) -> Result<()> {
    let keys = &mut findings.keys;
    let worker = &job.worker;
    worker.statuses.refresh().await.map_err(connect_error)?;
    let active_topics = worker.statuses.read(|statuses| statuses.topics.clone());
    let differing: BTreeSet<String> = keys.keys().map(|(topic, _)| topic.to_string()).collect();
    for (name, topics) in &active_topics {
        let class = worker
            .configs
            .table
            .read(|configs| configs.connectors.get(name)?.config.get("connector.class").cloned());
        let is_sink =
            class.is_some_and(|class| matches!(worker.config.plugin(&class), Ok(Plugin::Sink(_))));
        if is_sink || name.as_str() == job.connector.name() {
            continue;
        }
        for shared in topics.intersection(&differing) {
            job.note(&format!("{shared} was not repaired: connector {name} also writes to it."));
            keys.retain(|(topic, _), _| &**topic != shared.as_str());
        }
    }
    Ok(())
}

/// Excludes a topic from the repair if it has events of another table or database, or if more keys
/// would be deleted than the table has rows. A forced repair excludes nothing.
pub(super) fn exclude_suspect_topics(job: &Job, events: &Events, findings: &mut Findings) {
    if job.is_forced {
        return;
    }
    let keys = &mut findings.keys;
    let counts = job.report.borrow().destinations.clone();
    let differing: BTreeSet<_> = keys.keys().map(|(topic, _)| topic.clone()).collect();
    for name in differing {
        let reason = match &events.topics[&name].foreign_event {
            Some(place) => format!("the event at {place} is from another table or database"),
            None if counts.get(&*name).is_some_and(is_mostly_extra) => {
                "more keys would be deleted than the table has rows".to_owned()
            }
            None => continue,
        };
        job.note(&format!(
            "{name} was not repaired: {reason}. If the topic should have only the table's present \
             rows, repeat with --force."
        ));
        keys.retain(|(topic, _), _| *topic != name);
    }
}

/// Whether all records of a key are known to come from the topic's table. Equal names do not prove
/// that, because a connector for another server can have them too. So a run of a task must also
/// have written a key that one of the tables has.
pub(super) fn is_own_key(finding: &Finding, writers_of_rows: &HashSet<Writer>) -> bool {
    finding.writers.iter().all(|writer| match writer {
        Writer::Unknown => false,
        Writer::Named => true,
        Writer::Run(_) => writers_of_rows.contains(writer),
    })
}

fn is_mostly_extra(counts: &Counts) -> bool {
    counts.extra > counts.equal + counts.missing + counts.different
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_equal_prefix_is_shared() {
        let config =
            |prefix: &str| Properties::from([("topic.prefix".to_owned(), prefix.to_owned())]);
        assert!(shares_prefix(&config("shop"), &config(" shop")));
        assert!(!shares_prefix(&config("shop"), &config("shop2")));
        assert!(!shares_prefix(&Properties::new(), &Properties::new()));
    }
}
