//! Estimates the rows and the bytes of a relation, as the services' principal.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::time::Duration;

use headwater_client::{PartitionIndex, TopicPartition};
use headwater_sql::Collection;
use tokio::time::Instant;

use super::offsets::{self, Range};
use super::scan::Scan;
use crate::catalog::State;
use crate::failure::Result;
use crate::mutex::lock;
use crate::server::Server;

/// How long the number of a table's rows is kept, unless all its records were read for it.
const ESTIMATE_LIFETIME: Duration = Duration::from_secs(60);
/// A sample has this many windows in each partition. They are spread out, because compaction has
/// thinned only the older part of a log.
const WINDOWS: i64 = 4;
/// The offsets of all windows together.
const SAMPLED_OFFSETS: i64 = 20_000;

fn length(ranges: &[Range]) -> i64 {
    ranges.iter().map(|range| range.end - range.start).sum()
}

/// The number of offsets of a stream or topic, or the keys in a sample of a table, scaled up.
pub(crate) async fn row_count(
    server: &Server,
    state: &State,
    topic: &str,
    source: Option<&Collection>,
) -> Result<i64> {
    let admin = server.context.clients().admin()?;
    let mut ranges = offsets::ranges(&admin, topic).await?;
    let Some(table) = source.filter(|source| source.keeps_rows()) else {
        return Ok(length(&ranges));
    };
    offsets::skip_earlier_results(&admin, state, table, &mut ranges).await?;

    let total = length(&ranges);
    if total <= SAMPLED_OFFSETS {
        return count_keys(server, vec![ranges]).await;
    }

    let known = {
        let mut estimates = lock(&server.row_estimates);
        estimates.retain(|_, (time, _)| time.elapsed() < ESTIMATE_LIFETIME);
        estimates.get(topic).map(|(_, count)| *count)
    };
    if let Some(count) = known {
        return Ok(count);
    }

    let share = SAMPLED_OFFSETS as f64 / total as f64;
    let windows = Vec::from_iter((0..WINDOWS).map(|number| {
        Vec::from_iter(ranges.iter().map(|range| {
            let part = (range.end - range.start) / WINDOWS;
            let start = range.start + number * part;
            Range { start, end: start + (part as f64 * share).ceil() as i64, ..range.clone() }
        }))
    }));
    let sampled: i64 = windows.iter().map(|ranges| length(ranges)).sum();
    let keys = count_keys(server, windows).await?;

    let count = (keys as f64 * total as f64 / sampled.max(1) as f64) as i64;
    lock(&server.row_estimates).insert(topic.to_owned(), (Instant::now(), count));
    Ok(count)
}

/// The keys whose last record in these scans is no tombstone.
async fn count_keys(server: &Server, scans: Vec<Vec<Range>>) -> Result<i64> {
    let mut has_row = HashMap::new();
    for ranges in scans {
        let mut scan = Scan::open(server.context.clients(), ranges, false).await?;
        while let Some(records) = scan.next().await? {
            let keyed = records.iter().filter_map(|it| Some((it.key()?, it.value().is_some())));
            has_row.extend(keyed.map(|(key, has_value)| (key.to_vec(), has_value)));
        }
    }
    Ok(has_row.values().filter(|has_value| **has_value).count() as i64)
}

/// The bytes on the disks of the partitions' leaders; `None` if one does not report them.
pub(crate) async fn byte_size(server: &Server, topic: &str) -> Result<Option<i64>> {
    let admin = server.context.clients().admin()?;
    let described = admin.describe_topic(topic).await?.partitions;
    let leaders = BTreeSet::from_iter(described.iter().filter_map(|partition| partition.leader));
    let partitions =
        Vec::from_iter(described.iter().map(|it| TopicPartition {
            topic: topic.to_owned(),
            partition: PartitionIndex(it.index),
        }));

    let ask = async move |admin: &headwater_client::Admin| {
        admin.describe_log_dirs(&Vec::from_iter(leaders), Some(&partitions)).await
    };
    let mut sizes = BTreeMap::new();
    for (broker, directories) in admin.run(ask).await? {
        let topics = directories.into_iter().flatten().flat_map(|directory| directory.topics);
        let replicas = topics.flat_map(|topic| topic.partitions).filter(|it| !it.is_future_key);
        sizes.extend(replicas.map(|it| ((Some(broker), it.partition_index), it.partition_size)));
    }
    Ok(described.iter().map(|it| sizes.get(&(it.leader, it.index)).copied()).sum())
}
