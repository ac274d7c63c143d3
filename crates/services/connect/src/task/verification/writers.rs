//! Detects other producers to a source connector's topics. Their keys appear as extra or different,
//! so a repair would delete or overwrite their data.

use std::collections::{BTreeMap, HashSet};

use headwater_connect_data::{Properties, Result};
use headwater_connector_api::Plugin;
use headwater_host::platform::verification::Counts;

use super::Job;
use super::events::Topics;
use super::verdict::Writer;
use crate::clients::connect_error;

/// Whether both connectors have a `topic.prefix`, and it is the same.
pub(crate) fn shares_prefix(left: &Properties, right: &Properties) -> bool {
    let prefixes = left.get("topic.prefix").zip(right.get("topic.prefix"));
    prefixes.is_some_and(|(left, right)| left.trim() == right.trim())
}

/// Returns the topics with differences that must not be repaired, each with a note that says why.
///
/// Another source connector writes to them or, unless the repair is forced, they have events of
/// another table or database. With `limits_deletes`, a topic is also suspect if more keys would be
/// deleted than the table has rows.
pub(super) async fn suspect_topics(
    job: &Job,
    topics: &Topics,
    limits_deletes: impl Fn(&str) -> bool,
) -> Result<BTreeMap<String, String>> {
    let mut differing = job.report.borrow().destinations.clone();
    differing.retain(|_, it| it.missing + it.extra + it.different > 0);
    let other_writers = other_writers(job).await?;

    let note = |name: &str, counts: &Counts| {
        if let Some(other) = other_writers.get(name) {
            return Some(format!("{name} was not repaired: connector {other} also writes to it."));
        }

        let reason = match &topics[name].foreign_event {
            _ if job.is_forced => return None,
            Some(place) => format!("the event at {place} is from another table or database"),
            None if limits_deletes(name) && is_mostly_extra(counts) => {
                "more keys would be deleted than the table has rows".to_owned()
            }
            None => return None,
        };
        Some(format!(
            "{name} was not repaired: {reason}. If the topic should have only the table's present \
             rows, repeat with --force."
        ))
    };
    Ok(differing.iter().filter_map(|(name, it)| Some((name.clone(), note(name, it)?))).collect())
}

/// The active topics of the other source connectors, each with the name of one of them.
async fn other_writers(job: &Job) -> Result<BTreeMap<String, String>> {
    let worker = &job.worker;
    worker.statuses.refresh().await.map_err(connect_error)?;

    let mut writers = BTreeMap::new();
    for (name, topics) in worker.statuses.read(|statuses| statuses.topics.clone()) {
        let class = worker
            .configs
            .table
            .read(|configs| configs.connectors.get(&name)?.config.get("connector.class").cloned());
        let is_sink =
            class.is_some_and(|class| matches!(worker.config.plugin(&class), Ok(Plugin::Sink(_))));
        if !is_sink && name.as_str() != job.connector.name() {
            writers.extend(topics.into_iter().map(|topic| (topic, name.clone())));
        }
    }
    Ok(writers)
}

/// Whether all records of a key are known to come from the topic's table. Equal names do not prove
/// that, because a connector for another server can have them too. So a run of a task must also
/// have written a key that one of the tables has.
pub(super) fn is_own_key(writers: &[Writer], writers_of_rows: &HashSet<Writer>) -> bool {
    writers.iter().all(|writer| match writer {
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
