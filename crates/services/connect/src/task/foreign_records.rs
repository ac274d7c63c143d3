//! Reports a gap if another producer writes to the topic of a table that a source of SQL captures.
//!
//! The task's producer learns the offset of each of its own records, and each such topic has one
//! partition. So any other offset, apart from a transaction's marker, is another producer's.
//! While no task runs, nothing follows such a record, so a new task reads the ends of its topics.

use std::collections::BTreeMap;
use std::time::Duration;

use headwater_client::admin::OffsetSpec;
use headwater_client::shared::{SharedAdmin, SharedConsumer};
use headwater_client::{PartitionIndex, TopicPartition};
use headwater_connect_data::Result;
use headwater_connector_api::gaps::{Gap, GapSubject, Repair, kinds};
use tokio::task::JoinSet;
use tokio::time::timeout;
use tracing::Instrument as _;

use super::cuts::{TopicEnds, UNKNOWN_ID};
use super::recreated_topics::is_new;
use super::{Attempt, deleted_rows};
use crate::capture::RUN_HEADER;
use crate::clients::{ClientSettings, connect_error};

const TAIL_TIMEOUT: Duration = Duration::from_secs(60);
const POLL_TIMEOUT: Duration = Duration::from_millis(50);

/// The records of one commit in one topic.
#[derive(Clone, Copy, Default)]
pub(super) struct Written {
    /// The offset after the last acknowledged record; 0 if the broker has not told it.
    pub end: i64,
    pub count: i64,
}

/// Accounts for the offsets of a source's topics.
#[derive(Default)]
pub(super) struct OwnOffsets {
    /// By topic, its id and the offset up to which all records are accounted for.
    known: TopicEnds,
    /// The end offsets that were listed since the last commit.
    listed: TopicEnds,
}

impl OwnOffsets {
    pub(super) fn note_listed(&mut self, listed: &TopicEnds) {
        self.listed.extend(listed.clone());
    }

    /// Begins again after records whose offsets are unknown.
    pub(super) fn forget(&mut self) {
        *self = Self::default();
    }

    /// Notes a commit whose records are all acknowledged, and which ends with `markers` in each of
    /// its topics. Returns the topics in which another producer has written, with their end offsets.
    pub(super) fn note_commit(
        &mut self,
        written: &BTreeMap<String, Written>,
        markers: i64,
    ) -> BTreeMap<String, i64> {
        let mut foreign = BTreeMap::new();
        for (topic, Written { end, count }) in written {
            let own_start = end - count;
            let (_, next) = self.known.entry(topic.clone()).or_insert((UNKNOWN_ID, own_start));
            foreign.extend((own_start > *next).then(|| (topic.clone(), *end)));
            *next = end + markers;
        }

        // A listing includes no record of a later commit, but can lack those of earlier ones.
        for (topic, (id, end)) in std::mem::take(&mut self.listed) {
            let known = self.known.entry(topic.clone()).or_insert((id, end));
            foreign.extend((known.0 == id && end > known.1).then_some((topic, end)));
            *known = (id, end.max(known.1));
        }
        foreign
    }
}

/// Reads the ends of a source's topics in the background, until the result is dropped.
pub(super) fn check_tails(attempt: &Attempt<'_>) -> Result<JoinSet<()>> {
    let mut check = JoinSet::new();
    let worker = &attempt.task.worker;
    if attempt.connector.source.cut_topic.is_none() || !worker.config.is_exactly_once() {
        return Ok(check);
    }

    let ClientSettings { base, mut overrides } =
        ClientSettings::for_reader(&worker.base, &worker.config, attempt.connector, "tails")?;
    for (name, value) in [
        ("isolation.level", "read_uncommitted"),
        ("auto.offset.reset", "earliest"),
        ("fetch.max.wait.ms", "20"),
    ] {
        overrides.insert(name.to_owned(), value.to_owned());
    }
    let consumer = base.consumer().thread(&worker.task_thread).set_all(&overrides);
    let consumer = consumer.commit_by_hand().build().map_err(connect_error)?;

    let topics = deleted_rows::table_topics(attempt.connector.properties());
    let (admin, context) = (attempt.topic_admin()?, attempt.task.status.context.clone());
    let work = async move {
        match timeout(TAIL_TIMEOUT, foreign_tails(&admin, consumer, topics)).await {
            Ok(Ok(found)) => {
                // The repair of a harmless record writes nothing, so that record stays the last.
                let gaps = found.into_iter().map(|(topic, end)| gap(&topic, end));
                gaps.filter(|gap| is_new(gap, &context)).for_each(|gap| context.report_gap(gap));
            }
            _ => tracing::debug!("cannot read the last records of the source's topics"),
        }
    };
    check.spawn(work.in_current_span());
    Ok(check)
}

/// The topics whose last record is not a source's, with their end offsets. A copy by other tools
/// keeps the headers of a source's records, but not their transactions.
async fn foreign_tails(
    admin: &SharedAdmin,
    mut consumer: SharedConsumer,
    topics: impl IntoIterator<Item = String>,
) -> Result<BTreeMap<String, i64>> {
    let latest =
        |topic| (TopicPartition { topic, partition: PartitionIndex(0) }, OffsetSpec::Latest);
    let listed = admin.list_offsets(topics.into_iter().map(latest).collect()).await;
    let listed = listed.map_err(connect_error)?.into_iter();
    let mut ends = BTreeMap::from_iter(listed.filter_map(|(it, end)| Some((it, end.ok()?.offset))));
    ends.retain(|_, end| *end > 0);

    let starts = ends.clone();
    let assign = consumer.run(async move |consumer| {
        consumer.assign(starts.keys().cloned().collect());
        starts.iter().try_for_each(|(it, end)| consumer.seek(it, end - 1))
    });
    assign.await.flatten().map_err(connect_error)?;

    let mut foreign = BTreeMap::new();
    loop {
        let positions = consumer.positions().await.map_err(connect_error)?;
        if ends.iter().all(|(it, end)| positions.get(it).is_some_and(|it| it.offset >= *end)) {
            return Ok(foreign);
        }

        let batch = consumer.poll_batch(POLL_TIMEOUT).await.map_err(connect_error)?;
        for record in batch.records().filter(|it| it.offset() + 1 == ends[&it.place()]) {
            let is_own = record.batch_info().is_transactional
                || record.headers().any(|(name, _)| {
                    name == RUN_HEADER.as_bytes() || name.starts_with(b"__headwater.")
                });
            foreign.extend((!is_own).then(|| (record.topic.to_owned(), record.offset() + 1)));
        }
    }
}

pub(super) fn gap(topic: &str, end: i64) -> Gap {
    let cause = format!(
        "Another producer has written to {topic} before offset {end}, so its rows may differ from \
         those of its table."
    );
    Gap::new(GapSubject::Topic(topic.to_owned()), kinds::FOREIGN_RECORDS, cause)
        .at(format_args!("offset {end}"))
        .with_remedy("Stop that producer. The repair writes the rows that differ.")
        .repaired_by(Repair::Verification)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whether a commit finds another producer. It has a listed topic id and end offset, and the
    /// end offset and the number of its own records.
    fn commit(
        own: &mut OwnOffsets,
        listed: Option<(u8, i64)>,
        written: Option<(i64, i64)>,
        markers: i64,
    ) -> bool {
        let topic = || "t".to_owned();
        own.note_listed(&listed.map(|(id, end)| (topic(), ([id; 16], end))).into_iter().collect());
        let written = written.map(|(end, count)| (topic(), Written { end, count }));
        !own.note_commit(&written.into_iter().collect(), markers).is_empty()
    }

    #[test]
    fn each_offset_that_the_task_has_not_written_is_found_once() {
        let mut own = OwnOffsets::default();
        for (listed, written, is_found) in [
            (None, Some((7, 2)), false),
            (None, Some((10, 3)), false),
            (Some((1, 8)), None, false),
            (Some((1, 11)), Some((12, 2)), false),
            (None, Some((15, 2)), true),
            (Some((1, 15)), None, false),
            (Some((1, 16)), None, true),
            (Some((1, 16)), Some((17, 1)), false),
            (Some((2, 40)), None, false),
            (None, Some((41, 1)), false),
        ] {
            assert_eq!(commit(&mut own, listed, written, 0), is_found, "{listed:?} {written:?}");
        }
    }

    #[test]
    fn the_marker_of_a_transaction_is_the_tasks_own() {
        let mut own = OwnOffsets::default();
        assert!(!commit(&mut own, Some((1, 0)), Some((2, 2)), 1));
        assert!(!commit(&mut own, Some((1, 3)), None, 1));
        assert!(!commit(&mut own, None, Some((4, 1)), 1));
        assert!(commit(&mut own, None, Some((7, 1)), 1));
    }
}
