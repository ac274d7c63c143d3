//! Determines the offset range that a query reads in each partition.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use futures_util::{StreamExt as _, stream};
use headwater_client::admin::{IsolationLevel, OffsetSpec};
use headwater_client::shared::SharedAdmin;
use headwater_client::{ErrorCode, PartitionIndex, TopicPartition};
use headwater_sql::{Bounds, Collection, CollectionKind};
use headwater_topic_profile::end_of_times;

use crate::catalog::State;
use crate::failure::{BAD_STATEMENT, Failure, Result};
use crate::server::Call;

/// How long a query looks for the offsets at which its time range ends, and in how many partitions
/// at once.
const TIME_SEARCH: Duration = Duration::from_secs(2);
const CONCURRENT_SEARCHES: usize = 16;

/// An offset range of a partition; `end` is exclusive.
#[derive(Clone, Debug)]
pub(crate) struct Range {
    pub partition: TopicPartition,
    pub start: i64,
    pub end: i64,
}

pub(crate) async fn partitions(admin: &SharedAdmin, topic: &str) -> Result<Vec<TopicPartition>> {
    match admin.describe_topic(topic).await {
        Ok(described) => {
            let partition = |index| TopicPartition {
                topic: topic.to_owned(),
                partition: PartitionIndex(index),
            };
            Ok((0..).take(described.partitions.len()).map(partition).collect())
        }
        Err(error) if error.is(ErrorCode::UnknownTopicOrPartition) => {
            Err(Failure::statement(format!("The topic {topic} does not exist.")))
        }
        Err(error) => Err(error.into()),
    }
}

/// Sends ListOffsets, and returns one offset per partition, ordered by partition index. The offset
/// is -1 if a requested timestamp is after all records.
pub(crate) async fn list(
    admin: &SharedAdmin,
    partitions: &[TopicPartition],
    spec: OffsetSpec,
    isolation: IsolationLevel,
) -> Result<Vec<i64>> {
    let wanted: Vec<_> = partitions.iter().map(|partition| (partition.clone(), spec)).collect();
    let mut listed =
        admin.run(async move |admin| admin.list_offsets(wanted, isolation).await).await?;
    listed.sort_by_key(|(partition, _)| partition.partition);
    listed.into_iter().map(|(_, listed)| Ok(listed?.offset)).collect()
}

/// The end offsets of partitions of any topics.
pub(crate) async fn ends(
    admin: &SharedAdmin,
    partitions: impl IntoIterator<Item = TopicPartition>,
    isolation: IsolationLevel,
) -> Result<BTreeMap<TopicPartition, i64>> {
    let wanted = Vec::from_iter(partitions.into_iter().map(|it| (it, OffsetSpec::Latest)));
    let listed = admin.run(async move |admin| admin.list_offsets(wanted, isolation).await).await?;
    listed.into_iter().map(|(partition, listed)| Ok((partition, listed?.offset))).collect()
}

/// The offset range of each of the topic's partitions, from the log start offset to the last stable
/// offset.
pub(crate) async fn ranges(admin: &SharedAdmin, topic: &str) -> Result<Vec<Range>> {
    let partitions = partitions(admin, topic).await?;
    let starts =
        list(admin, &partitions, OffsetSpec::Earliest, IsolationLevel::ReadCommitted).await?;
    let ends = list(admin, &partitions, OffsetSpec::Latest, IsolationLevel::ReadCommitted).await?;
    let offsets = starts.into_iter().zip(ends);
    Ok(partitions
        .into_iter()
        .zip(offsets)
        .map(|(partition, (start, end))| Range { partition, start, end })
        .collect())
}

/// Narrows one topic's offset ranges to the records on the leaders' local disks. Returns `None` if
/// no range starts in remote storage, or if the offset lookup fails.
pub(crate) async fn local_parts(admin: &SharedAdmin, ranges: &[Range]) -> Option<Vec<Range>> {
    let partitions: Vec<_> = ranges.iter().map(|range| range.partition.clone()).collect();
    // If this lookup fails, treat all records as local: brokers before Kafka 3.5 reject it, and
    // have no tiered storage.
    let starts = list(admin, &partitions, OffsetSpec::EarliestLocal, IsolationLevel::ReadCommitted)
        .await
        .ok()?;
    let pairs = || ranges.iter().zip(&starts);
    pairs().any(|(range, start)| *start > range.start).then(|| {
        pairs()
            .map(|(range, start)| Range {
                start: range.start.max(*start).min(range.end),
                ..range.clone()
            })
            .collect()
    })
}

/// The offset ranges of a stream's or table's committed records. For a table, excludes records that
/// were in its topic before the query that writes it started.
pub(crate) async fn of_source(
    call: &Call,
    state: &State,
    source: &Collection,
) -> Result<Vec<Range>> {
    let admin = call.reading_clients().admin()?;
    let mut ranges = match ranges(&admin, &source.topic).await {
        // Treat a missing processing log topic as empty, because it is created only with its first
        // entry.
        Err(failure)
            if failure.code == BAD_STATEMENT
                && source.topic == call.server.processing_log.topic =>
        {
            Vec::new()
        }
        ranges => ranges?,
    };
    skip_earlier_results(&admin, state, source, &mut ranges).await?;
    Ok(ranges)
}

/// Excludes the records that a table's topic had before its query began to write it.
pub(crate) async fn skip_earlier_results(
    admin: &SharedAdmin,
    state: &State,
    source: &Collection,
    ranges: &mut [Range],
) -> Result<()> {
    let query = state
        .catalog
        .materializer(&source.name)
        .filter(|it| it.plan.sink.is_some() && source.kind == CollectionKind::Table);
    if let Some(before) = query.and_then(|query| query.topics.get(&source.topic))
        && admin.describe_topic(&source.topic).await?.id.to_string() == before.id
    {
        ranges
            .iter_mut()
            .zip(&before.end_offsets)
            .for_each(|(range, end)| range.start = range.start.max(*end).min(range.end));
    }
    Ok(())
}

/// Narrows the offset ranges to those that can match a query's `bounds`.
pub(crate) async fn narrowed(
    admin: &SharedAdmin,
    mut ranges: Vec<Range>,
    bounds: &Bounds,
) -> Result<Vec<Range>> {
    ranges.retain(|range| {
        let index = range.partition.partition.0;
        bounds.partition.contains(&index.into())
            && bounds.partitions.as_ref().is_none_or(|listed| listed.contains(&index))
    });
    if *bounds.time.start() > 0 && !ranges.is_empty() {
        let partitions: Vec<_> = ranges.iter().map(|range| range.partition.clone()).collect();
        let firsts = list(
            admin,
            &partitions,
            OffsetSpec::Timestamp(*bounds.time.start()),
            IsolationLevel::ReadCommitted,
        )
        .await?;
        for (range, first) in ranges.iter_mut().zip(firsts) {
            range.start = if first < 0 { range.end } else { first };
        }
    }
    for range in &mut ranges {
        range.start = range.start.max(*bounds.offset.start()).min(range.end);
        range.end = range.end.min(bounds.offset.end().saturating_add(1)).max(range.start);
    }
    if *bounds.time.end() == i64::MAX {
        return Ok(ranges);
    }

    let times = bounds.time.clone();
    let shortened = admin.run(async move |admin| {
        let deadline = Instant::now() + TIME_SEARCH;
        let shorten = async |range: Range| {
            let (offsets, times) = (range.start..range.end, times.clone());
            let end = end_of_times(admin, &range.partition, offsets, times, deadline).await;
            Range { end, ..range }
        };
        stream::iter(ranges).map(shorten).buffered(CONCURRENT_SEARCHES).collect::<Vec<_>>().await
    });
    Ok(shortened.await?)
}
