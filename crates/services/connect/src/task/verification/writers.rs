//! Detects other producers to a source connector's topics. Their keys appear as extra or different,
//! so a repair would delete or overwrite their data.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use headwater_connect_data::{Properties, Result};
use headwater_connector_api::Plugin;
use headwater_host::platform::verification::Counts;
use headwater_table_repair::Writer;

use super::Job;
use super::events::Topics;
use crate::clients::connect_error;
use crate::worker::Worker;

/// Whether both connectors have a `topic.prefix`, and it is the same.
pub(crate) fn shares_prefix(left: &Properties, right: &Properties) -> bool {
    let prefixes = left.get("topic.prefix").zip(right.get("topic.prefix"));
    prefixes.is_some_and(|(left, right)| left.trim() == right.trim())
}

/// Why a topic may have another writer.
#[derive(Clone, Debug, thiserror::Error)]
pub(super) enum Suspicion {
    #[error("connector {0} also writes to it.")]
    OtherConnector(String),
    #[error("the event at {0} is from another table or database. {FORCE}")]
    ForeignEvent(String),
    #[error("more keys would be deleted than the table has rows. {FORCE}")]
    MostlyExtra,
}

const FORCE: &str = "If the topic should have only the table's present rows, repeat with --force.";

impl Suspicion {
    pub(super) fn note(&self, topic: &str) -> String {
        format!("{topic} was not repaired: {self}")
    }
}

pub(super) type Suspects = BTreeMap<String, Suspicion>;

/// Returns the topics with differences that must not be repaired. Only those that `limits_deletes`
/// accepts can be [`Suspicion::MostlyExtra`].
pub(super) async fn suspect_topics(
    job: &Job,
    topics: &Topics,
    limits_deletes: impl Fn(&str) -> bool,
) -> Result<Suspects> {
    let mut differing = job.report.borrow().destinations.clone();
    differing.retain(|_, it| it.missing + it.extra + it.different > 0);
    let others = other_sources(&job.worker, job.connector.name()).await?;

    let suspicion = |name: &str, counts: &Counts| {
        if let Some((other, _)) = others.iter().find(|(_, topics)| topics.contains(name)) {
            return Some(Suspicion::OtherConnector(other.clone()));
        }
        match &topics[name].foreign_event {
            _ if job.is_forced => None,
            Some(place) => Some(Suspicion::ForeignEvent(place.clone())),
            None => {
                (limits_deletes(name) && is_mostly_extra(counts)).then_some(Suspicion::MostlyExtra)
            }
        }
    };
    Ok(differing
        .iter()
        .filter_map(|(name, it)| Some((name.clone(), suspicion(name, it)?)))
        .collect())
}

/// The active topics of each source connector but `own`.
pub(super) async fn other_sources(
    worker: &Worker,
    own: &str,
) -> Result<BTreeMap<String, BTreeSet<String>>> {
    worker.statuses.refresh().await.map_err(connect_error)?;
    let mut sources = worker.statuses.read(|statuses| statuses.topics.clone());
    sources
        .retain(|name, _| name != own && !matches!(plugin_of(worker, name), Some(Plugin::Sink(_))));
    Ok(sources)
}

pub(super) fn plugin_of(worker: &Worker, name: &str) -> Option<Plugin> {
    let config = worker.configs.table.read(|it| Some(it.connectors.get(name)?.config.clone()))?;
    worker.config.plugin(config.get("connector.class")?).ok()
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
