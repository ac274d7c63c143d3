//! Names the source's transactional ids in the plan of a switch-over. The target does not know them,
//! which stops an application that commits a stored transaction again, as Flink does.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use headwater_client::admin::TransactionFilter;

use super::Mirror;

/// The prefixes of the transactional ids of Headwater's services, which never resume a transaction.
const SERVICE_PREFIXES: [&str; 3] = ["_headwater-", "headwater-", "connect-cluster-"];
const MAX_NAMED_PREFIXES: usize = 20;
const ADVICE: &str = "A Flink job with an exactly-once sink needs the steps under \"Flink\" in \
    docs/deploy/switch-over.md.";

impl Mirror<'_> {
    /// Returns a note unless it is known that no transactional producer moves with the topics.
    pub(super) async fn transactions_note(&self) -> Option<String> {
        let source = &self.clusters.source;
        let moving = self.partitions.keys().filter(|it| !self.topics[&it.topic].is_promoted);
        let moving = Vec::from_iter(moving.cloned());
        if moving.is_empty() {
            return None;
        }

        // This needs only READ on the topics, while the listing omits ids without an error.
        let described = source.describe_producers(&moving).await;
        let knows_writers = described.iter().all(|(_, it)| it.is_ok());
        let producers = described.into_iter().flat_map(|(_, it)| it.unwrap_or_default());
        let mut writers = BTreeSet::from_iter(
            producers.filter(|it| it.coordinator_epoch >= 0).map(|it| it.producer_id),
        );

        let mut listed = match source.list_transactions(&TransactionFilter::default()).await {
            Ok(listed) => listed,
            Err(error) => {
                return Some(format!(
                    "Transactional ids are not copied. {ADVICE} The source cannot list them: {error}"
                ));
            }
        };
        let selects_by_topic = self.options.is_partial && knows_writers;
        listed.retain(|it| writers.remove(&it.producer_id) || !selects_by_topic);

        let ids = listed.iter().map(|it| it.transactional_id.as_str());
        let mut names =
            by_prefix(ids.filter(|id| !SERVICE_PREFIXES.iter().any(|it| id.starts_with(it))));
        if !writers.is_empty() {
            names.push("those that the source's user may not describe".to_owned());
        }
        (!names.is_empty())
            .then(|| format!("Transactional ids are not copied: {}. {ADVICE}", names.join(", ")))
    }
}

/// Combines the ids that differ only in their trailing numbers, such as Flink's
/// `PREFIX-SUBTASK-CHECKPOINT`. The prefixes with the most ids come first.
fn by_prefix<'a>(ids: impl Iterator<Item = &'a str>) -> Vec<String> {
    let mut groups = BTreeMap::<_, Vec<_>>::new();
    for id in ids {
        let mut prefix = id;
        while let Some((start, number)) = prefix.rsplit_once('-')
            && number.parse::<u64>().is_ok()
        {
            prefix = start;
        }
        groups.entry(prefix).or_default().push(id);
    }

    let mut groups = Vec::from_iter(groups);
    groups.sort_by_key(|(_, ids)| Reverse(ids.len()));
    let others: usize = groups.iter().skip(MAX_NAMED_PREFIXES).map(|(_, ids)| ids.len()).sum();

    let names = groups.iter().take(MAX_NAMED_PREFIXES).map(|(prefix, ids)| match ids[..] {
        [id] => id.to_owned(),
        _ => format!("{prefix}-* ({})", ids.len()),
    });
    names.chain((others > 0).then(|| format!("{others} more"))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_that_differ_only_in_their_numbers_are_named_once() {
        let ids = ["billing", "job-v2-0-17", "job-v2-1-17", "job-v2-1-18", "job-v3-0-1"];
        assert_eq!(by_prefix(ids.into_iter()), ["job-v2-* (3)", "billing", "job-v3-0-1"]);

        let many = Vec::from_iter((0..25).map(|number| format!("app{number}")));
        assert_eq!(by_prefix(many.iter().map(String::as_str))[MAX_NAMED_PREFIXES..], ["5 more"]);
    }
}
