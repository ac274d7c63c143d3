//! Translates the parameters of a console record search into the offset range to read from each
//! partition.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use headwater_base::{AclOperation, Resource};
use headwater_client::Admin;
use headwater_client::admin::{IsolationLevel, OffsetSpec};
use headwater_filter::Filter;
use headwater_topic_profile::Partitioner;

use super::chunk::Source;
use crate::api::{ApiError, Direction, FilterInfo, FilterKind, ScanQuery, Span};
use crate::error::Result;
use crate::kafka::{Kafka, Offsets, TopicMetadata, name_of, offset_in, partition};

pub(crate) fn parse_filter(text: &str) -> Result<Filter> {
    Filter::parse(text).map_err(|error| {
        let utf16 = |characters| text.chars().take(characters).map(char::len_utf16).sum();
        let span = Some(Span { start: utf16(error.span.start), end: utf16(error.span.end) });
        ApiError { span, ..ApiError::invalid(error.message) }
    })
}

pub(crate) fn filter_info(filter: &Filter) -> FilterInfo {
    let kind = match filter {
        Filter::All => FilterKind::Empty,
        Filter::Words(_) => FilterKind::Words,
        Filter::Key(_) => FilterKind::Key,
        Filter::Expression(_) => FilterKind::Expression,
    };
    FilterInfo { kind, words: filter.words() }
}

/// Removes from `topic` all partitions that are not in a comma-separated list such as `0,3`.
pub(crate) fn select_partitions(topic: &mut TopicMetadata, list: Option<&str>) -> Result<()> {
    let Some(list) = list.filter(|list| !list.trim().is_empty()) else { return Ok(()) };
    let parse = |text: &str| {
        let index = text
            .trim()
            .parse()
            .ok()
            .filter(|index| (0..topic.partitions.len() as i32).contains(index));
        index.ok_or_else(|| {
            ApiError::invalid(format!("The topic {} has no partition {text}.", name_of(topic)))
        })
    };
    let selected = list.split(',').map(parse).collect::<Result<BTreeSet<i32>>>()?;
    topic.partitions.retain(|it| selected.contains(&it.partition_index));
    Ok(())
}

/// The partitions to which the default partitioners of the Java client and librdkafka would send
/// `key`, encoded as text or, if it is a number, as a big-endian integer.
fn partitions_of_key(key: &str, count: usize) -> BTreeSet<i32> {
    let integers = [
        key.parse::<i32>().map(|it| it.to_be_bytes().to_vec()),
        key.parse::<i64>().map(|it| it.to_be_bytes().to_vec()),
    ];
    let encodings = integers.into_iter().flatten().chain([key.as_bytes().to_vec()]);
    let both = |bytes: Vec<u8>| {
        [Partitioner::Murmur2, Partitioner::Crc32].map(|it| it.partition(&bytes, count as i32))
    };
    encodings.flat_map(both).collect()
}

enum Start {
    Newest,
    Oldest,
    Time(i64),
    Offset(i64),
    Group(String),
    Cursor(BTreeMap<i32, i64>),
}

impl Start {
    fn parse(text: &str) -> Option<Self> {
        let position = |pair: &str| {
            pair.split_once(':').and_then(|(it, offset)| it.parse().ok().zip(offset.parse().ok()))
        };
        match text.split_once(':').unwrap_or((text, "")) {
            ("newest", "") => Some(Self::Newest),
            ("oldest", "") => Some(Self::Oldest),
            ("time", time) => time.parse().ok().map(Self::Time),
            ("offset", offset) => offset.parse().ok().map(Self::Offset),
            ("group", id) => Some(Self::Group(id.to_owned())),
            ("cursor", pairs) => {
                pairs.split_terminator(',').map(position).collect::<Option<_>>().map(Self::Cursor)
            }
            _ => None,
        }
    }
}

pub(crate) fn format_cursor(positions: impl Iterator<Item = (i32, i64)>) -> String {
    positions
        .map(|(partition, offset)| format!("{partition}:{offset}"))
        .collect::<Vec<_>>()
        .join(",")
}

pub(crate) struct PartitionPlan {
    pub(crate) source: Source,
    /// The offsets from the first record in the time range to the log end. Timestamps can be out of
    /// order, so any later record may be in the range too.
    pub(crate) bounds: Range<i64>,
    /// The estimated number of offsets to scan in this partition, up to the first record after the
    /// requested time range.
    estimate: i64,
    /// The offset at which the scan of this partition starts, within `bounds`.
    pub(crate) position: i64,
}

pub(crate) struct Plan {
    pub(crate) direction: Direction,
    pub(crate) partitions: Vec<PartitionPlan>,
    /// The partitions whose offsets are not known.
    pub(crate) failures: Vec<(i32, ApiError)>,
    /// The partitions to which the searched key hashes, if the scan is limited to them.
    pub(crate) key_partitions: Option<Vec<i32>>,
}

impl Plan {
    pub(crate) async fn new(
        kafka: &Kafka,
        topic: &str,
        query: &ScanQuery,
        filter: &Filter,
    ) -> Result<Self> {
        let text = query.start.as_deref().unwrap_or("newest");
        let start = Start::parse(text).ok_or_else(|| {
            ApiError::invalid(format!(
                "The start {text} is none of newest, oldest, time:MS, offset:N, group:ID and \
                 cursor:P:N,…"
            ))
        })?;

        let mut topic = kafka.topic(topic).await?;
        kafka.require(&topic, AclOperation::Read)?;

        let count = topic.partitions.len();
        select_partitions(&mut topic, query.partitions.as_deref())?;
        let mut key_partitions = None;
        if let Filter::Key(key) = filter
            && query.all_partitions == Some(false)
            && topic.partitions.len() == count
            && count > 1
        {
            let candidates = partitions_of_key(key, count);
            topic.partitions.retain(|it| candidates.contains(&it.partition_index));
            key_partitions = (candidates.len() < count).then(|| candidates.into_iter().collect());
        }

        let default =
            if matches!(start, Start::Newest) { Direction::Backward } else { Direction::Forward };
        let direction = query.direction.unwrap_or(default);
        let mut plan =
            Self { direction, partitions: Vec::new(), failures: Vec::new(), key_partitions };

        plan.add_partitions(kafka, &topic, query).await?;
        plan.seek(kafka, &topic, start).await?;
        Ok(plan)
    }

    async fn add_partitions(
        &mut self,
        kafka: &Kafka,
        topic: &TopicMetadata,
        query: &ScanQuery,
    ) -> Result<()> {
        let list = async |spec: Option<OffsetSpec>, isolation| match spec {
            Some(spec) => kafka.offsets(std::slice::from_ref(topic), spec, isolation).await,
            None => Offsets::new(),
        };
        let at = |time: Option<i64>| time.map(|time| OffsetSpec::Timestamp(time.max(0)));
        let all = IsolationLevel::ReadUncommitted;
        let is_backward = matches!(self.direction, Direction::Backward);

        let (local, earliest, stable, latest, from, to) = tokio::join!(
            list(is_backward.then_some(OffsetSpec::EarliestLocal), all),
            list(Some(OffsetSpec::Earliest), all),
            list(Some(OffsetSpec::Latest), IsolationLevel::ReadCommitted),
            list((query.uncommitted == Some(true)).then_some(OffsetSpec::Latest), all),
            list(at(query.from), all),
            list(at(query.to), all),
        );

        for index in topic.partitions.iter().map(|it| it.partition_index) {
            let key = partition(name_of(topic), index);
            let failure = [&earliest, &stable, &latest, &from, &to]
                .into_iter()
                .find_map(|it| it.get(&key)?.as_ref().err());
            if let Some(error) = failure {
                self.failures.push((index, error.clone()));
                continue;
            }

            let mut source = Source::new(kafka, topic, index)?;
            source.local_start_offset = offset_in(&local, &key).unwrap_or(0);
            source.last_stable_offset = offset_in(&stable, &key).unwrap_or(0);
            let end = offset_in(&latest, &key).unwrap_or(source.last_stable_offset);
            let start = offset_in(if query.from.is_some() { &from } else { &earliest }, &key)
                .map_or(end, |it| it.min(end));
            let estimate = offset_in(&to, &key).map_or(end, |to| to.clamp(start, end)) - start;
            self.partitions.push(PartitionPlan {
                source,
                bounds: start..end,
                estimate,
                position: end,
            });
        }

        Ok(())
    }

    async fn seek(&mut self, kafka: &Kafka, topic: &TopicMetadata, start: Start) -> Result<()> {
        let (positions, default) = match start {
            Start::Newest => (BTreeMap::new(), i64::MAX),
            Start::Oldest => (BTreeMap::new(), 0),
            Start::Offset(offset) => (BTreeMap::new(), offset),
            Start::Cursor(positions) => (positions, i64::MAX),
            Start::Time(time) => {
                let spec = OffsetSpec::Timestamp(time.max(0));
                let found = kafka
                    .offsets(std::slice::from_ref(topic), spec, IsolationLevel::ReadUncommitted)
                    .await;

                // Report and skip partitions whose timestamp lookup failed, rather than treat them
                // as having no record after that time.
                self.partitions.retain(|it| {
                    let index = it.source.partition;
                    let error = found
                        .get(&partition(name_of(topic), index))
                        .and_then(|it| it.as_ref().err());
                    self.failures.extend(error.map(|error| (index, error.clone())));
                    error.is_none()
                });
                (
                    found
                        .keys()
                        .filter_map(|key| Some((key.partition.0, offset_in(&found, key)?)))
                        .collect(),
                    i64::MAX,
                )
            }
            Start::Group(group) => {
                let id = group.clone();
                let work =
                    async move |admin: &Admin| admin.list_group_offsets(&id, None, false).await;
                let committed =
                    kafka.run_as((AclOperation::Describe, Resource::Group(&group)), work).await?;
                let of_topic = committed.into_iter().filter(|(key, _)| key.topic == name_of(topic));
                (
                    of_topic
                        .filter_map(|(key, it)| Some((key.partition.0, it.ok()??.offset)))
                        .collect(),
                    0,
                )
            }
        };

        for it in &mut self.partitions {
            it.position = positions
                .get(&it.source.partition)
                .unwrap_or(&default)
                .to_owned()
                .clamp(it.bounds.start, it.bounds.end);
        }
        Ok(())
    }

    pub(crate) fn cursor(&self) -> String {
        format_cursor(self.partitions.iter().map(|it| (it.source.partition, it.position)))
    }

    /// Estimates the number of records in the scan's time range.
    pub(crate) fn total(&self) -> i64 {
        self.partitions.iter().map(|it| it.estimate).sum()
    }
}
