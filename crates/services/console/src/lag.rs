//! Collects the offsets of groups of every type, and computes their lag both in records and in
//! time.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Mutex;
use std::time::Duration;

use headwater_base::{AclOperation, Resource};
use headwater_client::messages::list_groups_response::ListedGroup;
use headwater_client::shared::ConsumerGroupDescription;
use headwater_client::{Admin, ErrorCode, TopicPartition, Uuid};
use headwater_operations::group_batches::{self, CommittedOffsets};
use headwater_runtime::sync::lock;

use crate::api::{ApiError, PartialLag};
use crate::error::Result;
use crate::kafka::{
    Kafka, TopicMetadata, concurrently, name_of, offset_in, only, partition, within_timeout,
};
use crate::log_bounds::LogBounds;
use crate::records::{Chunk, Source};

/// The maximum number of unread records that one lag measurement fetches for their timestamps.
/// Later measurements fetch the rest.
const MAX_LOOKUPS: usize = 256;
/// The maximum number of record lookups in remote storage per consumer lag measurement. They run
/// concurrently, so a remote storage outage delays the measurement by only one fetch timeout.
const MAX_REMOTE_LOOKUPS: usize = 8;
const LOOKUP_BYTES: usize = 4 << 10;
/// The search for a group's next unconsumed record gives up after this many fetches that return
/// only transaction markers and aborted records.
const MAX_LOOKUP_FETCHES: usize = 4;
const MAX_CACHED: usize = 100_000;

#[derive(Default)]
pub(crate) struct GroupState {
    pub(crate) id: String,
    pub(crate) kind: String,
    pub(crate) state: String,
    pub(crate) assignor: String,
    pub(crate) members: Vec<GroupMember>,
    /// The group's position in each partition that is assigned to a member or has a committed
    /// offset.
    pub(crate) partitions: BTreeMap<TopicPartition, Position>,
    pub(crate) error: Option<ApiError>,
}

pub(crate) struct GroupMember {
    pub(crate) id: String,
    pub(crate) instance_id: Option<String>,
    pub(crate) client_id: String,
    pub(crate) host: String,
    pub(crate) assignment: Vec<TopicPartition>,
}

/// A group's committed offset and lag in one partition.
#[derive(Clone, Copy, Default)]
pub(crate) struct Position {
    pub(crate) committed: Option<i64>,
    pub(crate) end: Option<i64>,
    pub(crate) lag: Option<i64>,
    /// Why the lag is unknown, although records may wait.
    pub(crate) doubt: Option<Doubt>,
    /// The first record that the consumer group has not consumed, if it was looked up. Its
    /// timestamp gives the time lag.
    pub(crate) next: Option<NextRecord>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Doubt {
    /// The partition has no leader, or a broker has not reported an offset.
    Unavailable,
    /// The partition has records, and the group has committed no offset for it.
    Uncommitted,
}

/// The lag of some partitions of a group; `None` unless it is known. The second value then has the
/// part that is known.
pub(crate) fn total<'a>(
    positions: impl Iterator<Item = &'a Position> + Clone,
) -> (Option<i64>, Option<PartialLag>) {
    let sum = positions.clone().filter_map(|it| it.lag).reduce(|a, b| a + b);
    let count = |doubt| positions.clone().filter(|it| it.doubt == Some(doubt)).count();
    let (unavailable, uncommitted) = (count(Doubt::Unavailable), count(Doubt::Uncommitted));

    // As in Kafka's tools, a lag counts only partitions with offsets. But it does not claim 0.
    if unavailable == 0 && (uncommitted == 0 || sum != Some(0)) {
        return (sum, None);
    }
    (None, Some(PartialLag { at_least: sum.unwrap_or(0), unavailable, uncommitted }))
}

#[derive(Clone, Copy)]
pub(crate) struct NextRecord {
    pub(crate) offset: i64,
    pub(crate) timestamp: i64,
}

impl Position {
    pub(crate) fn lag_ms(&self, now: i64) -> Option<i64> {
        match self.next {
            _ if self.lag? == 0 => Some(0),
            next => next.filter(|it| it.timestamp >= 0).map(|it| (now - it.timestamp).max(0)),
        }
    }
}

pub(crate) async fn list(kafka: &Kafka) -> Result<Vec<ListedGroup>> {
    let mut groups = kafka.run(async |admin: &Admin| admin.list_groups(&[], &[]).await).await?;
    groups.sort_by(|a, b| a.group_id.cmp(&b.group_id));
    Ok(groups)
}

/// Fetches the members and committed offsets of each group. A failure is recorded in that group's
/// result and does not affect the other groups.
pub(crate) async fn describe(kafka: &Kafka, groups: Vec<ListedGroup>) -> Vec<GroupState> {
    let listed = groups.clone();
    let batches = kafka.run(async move |admin: &Admin| {
        let described = group_batches::descriptions(admin, listed.iter()).await;
        Ok((described, group_batches::committed_offsets(admin, &listed).await))
    });
    let (mut described, mut committed) = batches.await.unwrap_or_default();

    let describe = |listed: ListedGroup| {
        let kafka = kafka.clone();
        let described = described.remove(&listed.group_id).map(ConsumerGroupDescription::from);
        let committed = committed.remove(&listed.group_id);
        async move {
            let kind = match (listed.group_type.to_lowercase(), listed.protocol_type) {
                (kind, protocol)
                    if matches!(&*kind, "classic" | "")
                        && !matches!(&*protocol, "consumer" | "") =>
                {
                    protocol
                }
                (kind, _) if kind.is_empty() => "classic".to_owned(),
                (kind, _) => kind,
            };
            let mut group = GroupState {
                id: listed.group_id,
                kind,
                state: listed.group_state,
                ..GroupState::default()
            };
            let outcome = group.load(&kafka, described, committed).await;
            group.error = outcome.err().map(|error| {
                kafka.explain(error, AclOperation::Describe, Resource::Group(&group.id))
            });
            group
        }
    };
    concurrently(groups, describe).await
}

impl GroupState {
    pub(crate) fn is_share(&self) -> bool {
        self.kind == "share"
    }

    /// Requests what the batches of all groups lack.
    async fn load(
        &mut self,
        kafka: &Kafka,
        described: Option<ConsumerGroupDescription>,
        committed: Option<CommittedOffsets>,
    ) -> Result<()> {
        match &*self.kind {
            "share" => self.load_share_members(kafka).await?,
            "streams" => self.load_streams_members(kafka).await?,
            kind => {
                let described = match described {
                    Some(described) => described,
                    None => within_timeout(kafka.admin.describe_group(&self.id)).await?,
                };
                // Keep member assignments only for consumer groups, because other group protocols
                // do not assign partitions.
                let reads_partitions = matches!(kind, "classic" | "consumer");
                let members = described.members.into_iter().map(|it| {
                    let assignment = if reads_partitions { it.assignment } else { Vec::new() };
                    GroupMember {
                        id: it.id,
                        instance_id: it.instance_id,
                        client_id: it.client_id,
                        host: it.host,
                        assignment,
                    }
                });
                (self.state, self.assignor, self.members) =
                    (described.state, described.assignor, members.collect());
            }
        }

        for partition in self.members.iter().flat_map(|member| &member.assignment) {
            self.partitions.entry(partition.clone()).or_default();
        }
        if self.is_share() {
            return self.load_share_offsets(kafka).await;
        }

        let committed = match committed {
            Some(committed) => committed,
            None => within_timeout(kafka.admin.last_committed_offsets(&self.id)).await?,
        };
        for (partition, committed) in committed {
            self.partitions.entry(partition).or_default().committed = Some(committed.offset);
        }
        Ok(())
    }

    async fn load_share_members(&mut self, kafka: &Kafka) -> Result<()> {
        let ids = [self.id.clone()];
        let described = kafka
            .run(async move |admin: &Admin| only(admin.describe_share_groups(&ids).await))
            .await?;
        let members = described.members.into_iter().map(|it| {
            let topics = it.assignment.topic_partitions.iter();
            let assignment = topics
                .flat_map(|topic| {
                    topic.partitions.iter().map(|index| partition(&topic.topic_name, *index))
                })
                .collect();
            GroupMember {
                id: it.member_id,
                instance_id: None,
                client_id: it.client_id,
                host: it.client_host,
                assignment,
            }
        });
        (self.state, self.assignor, self.members) =
            (described.group_state, described.assignor_name, members.collect());
        Ok(())
    }

    /// Loads a share group's start offsets and lag. Only the broker can compute the lag, because
    /// records after the start offset may already be acknowledged.
    async fn load_share_offsets(&mut self, kafka: &Kafka) -> Result<()> {
        let id = self.id.clone();
        for (partition, offset) in kafka
            .run(async move |admin: &Admin| admin.list_share_group_offsets(&id, None).await)
            .await?
        {
            let position = match offset {
                Ok(Some(it)) => Position {
                    committed: Some(it.start_offset),
                    lag: it.lag,
                    ..Position::default()
                },
                Err(error) if !error.is(ErrorCode::UnknownTopicOrPartition) => {
                    Position { doubt: Some(Doubt::Unavailable), ..Position::default() }
                }
                _ => continue,
            };
            self.partitions.insert(partition, position);
        }
        Ok(())
    }

    /// Loads a streams group's members. Each active task is mapped to one partition of each source
    /// topic of its subtopology.
    async fn load_streams_members(&mut self, kafka: &Kafka) -> Result<()> {
        let ids = [self.id.clone()];
        let described = kafka
            .run(async move |admin: &Admin| only(admin.describe_streams_groups(&ids).await))
            .await?;
        let subtopologies =
            described.topology.and_then(|topology| topology.subtopologies).unwrap_or_default();

        let members = described.members.into_iter().map(|it| {
            let mut assignment = Vec::new();
            for tasks in &it.assignment.active_tasks {
                for sources in
                    subtopologies.iter().filter(|it| it.subtopology_id == tasks.subtopology_id)
                {
                    let topics = sources
                        .source_topics
                        .iter()
                        .chain(sources.repartition_source_topics.iter().map(|it| &it.name));
                    assignment.extend(topics.flat_map(|topic| {
                        tasks.partitions.iter().map(|index| partition(topic, *index))
                    }));
                }
            }
            GroupMember {
                id: it.member_id,
                instance_id: it.instance_id,
                client_id: it.client_id,
                host: it.client_host,
                assignment,
            }
        });

        (self.state, self.members) = (described.group_state, members.collect());
        Ok(())
    }
}

type Key = (Uuid, i32, i64);

/// A cache of the first committed record at or after an offset. That record never changes, so a
/// stuck group needs no further fetch.
#[derive(Default)]
pub(crate) struct NextRecords(Mutex<LookupCache>);

/// The lookups that were used since the last eviction, and those that the next one removes.
#[derive(Default)]
struct LookupCache {
    used: HashMap<Key, Lookup>,
    unused: HashMap<Key, Lookup>,
}

impl LookupCache {
    fn get(&mut self, key: Key) -> Option<Lookup> {
        self.used.extend(self.unused.remove_entry(&key));
        self.used.get(&key).copied()
    }

    fn insert(&mut self, key: Key, lookup: Lookup) {
        if self.len() >= MAX_CACHED {
            *self = Self::default();
        }
        self.unused.remove(&key);
        self.used.insert(key, lookup);
    }

    fn evict_unused(&mut self) {
        self.unused = std::mem::take(&mut self.used);
    }

    fn len(&self) -> usize {
        self.used.len() + self.unused.len()
    }
}

impl NextRecords {
    /// Forgets the offsets that were not measured since the previous call. After a measurement of
    /// all groups, those are the offsets that the groups have passed.
    pub(crate) fn evict_unused(&self) {
        lock(&self.0).evict_unused();
    }

    /// Fills in the lag of all partitions. Lag in time needs `READ` on the topic.
    pub(crate) async fn measure(&self, kafka: &Kafka, groups: &mut [GroupState]) -> Result<()> {
        let names: BTreeSet<_> = groups
            .iter()
            .flat_map(|group| group.partitions.keys())
            .map(|it| it.topic.clone())
            .collect();
        if names.is_empty() {
            return Ok(());
        }

        let topics = kafka.metadata(Some(names.into_iter().collect())).await?.topics;
        let bounds = LogBounds::of(kafka, &topics).await;
        let by_name: HashMap<_, &TopicMetadata> =
            topics.iter().map(|topic| (name_of(topic), topic)).collect();

        let mut lookups = BTreeMap::<Key, (Source, i64, Vec<&mut Position>)>::new();
        let mut remote_lookups = 0;
        for (partition, position) in groups.iter_mut().flat_map(|group| &mut group.partitions) {
            position.end = offset_in(&bounds.ends, partition);
            let start = offset_in(&bounds.starts, partition).unwrap_or(0);
            let Some((committed, end)) = position.committed.zip(position.end) else {
                // A deleted topic has no entry in the bounds, and no lag.
                let doubt = match position.end {
                    None => bounds.ends.contains_key(partition).then_some(Doubt::Unavailable),
                    Some(end) => (end > start).then_some(Doubt::Uncommitted),
                };
                position.doubt = position.doubt.or(doubt).filter(|_| position.lag.is_none());
                continue;
            };
            let first = committed.max(start);
            position.lag = position.lag.or(Some((end - first).max(0)));

            let topic = by_name[&*partition.topic];
            if first >= end
                || position.lag == Some(0)
                || kafka.require(topic, AclOperation::Read).is_err()
            {
                continue;
            }

            let key = (topic.topic_id, partition.partition.0, first);
            if lock(&self.0).get(key).is_some_and(|found| found.apply(position)) {
                continue;
            }
            if bounds.remote_end(partition).is_some_and(|remote_end| first < remote_end) {
                if remote_lookups == MAX_REMOTE_LOOKUPS {
                    continue;
                }
                remote_lookups += 1;
            }

            let mut source = Source::new(kafka, topic, key.1)?;
            source.download_timeout = Duration::ZERO;
            lookups.entry(key).or_insert((source, end, Vec::new())).2.push(position);
        }

        // Only `MAX_LOOKUPS` records are read to measure lag. Prefer partitions with a lag of at
        // most two offsets, which may be only transaction markers, and then those with the largest
        // lag.
        let mut lookups: Vec<_> = lookups.into_iter().collect();
        lookups.sort_by_key(|((_, _, first), (_, end, _))| (end - first > 2, first - end));
        lookups.truncate(MAX_LOOKUPS);

        let tasks: Vec<_> = lookups
            .iter()
            .map(|(key, (source, end, _))| look_up(source.clone(), key.2, *end))
            .collect();
        let found = concurrently(tasks, |task| task).await;

        let mut cache = lock(&self.0);
        for ((key, (_, _, positions)), found) in lookups.into_iter().zip(found) {
            for position in positions {
                if found.apply(position) {
                    cache.insert(key, found);
                }
            }
        }
        Ok(())
    }
}

#[derive(Clone, Copy)]
enum Lookup {
    Record(NextRecord),
    /// Only transaction markers and aborted records remain before this end offset.
    NothingToRead(i64),
    Unknown,
}

impl Lookup {
    /// Updates a group's position with the result of looking up its next unconsumed record: stores
    /// that record, or sets the lag to zero if there is none. Returns false if the result is
    /// unknown or outdated.
    fn apply(self, position: &mut Position) -> bool {
        match self {
            Self::Record(next) => position.next = Some(next),
            Self::NothingToRead(end) if position.end == Some(end) => position.lag = Some(0),
            _ => return false,
        }
        true
    }
}

async fn look_up(source: Source, mut offset: i64, end: i64) -> Lookup {
    for _ in 0..MAX_LOOKUP_FETCHES {
        let mut chunk = Chunk::default();
        // Give up if the fetch fails or returns no batch, as it does while a transaction is open at
        // this offset.
        let Ok(Some(span)) = source.fetch(offset, LOOKUP_BYTES, offset..end, &mut chunk).await
        else {
            break;
        };
        if let Some(entry) = chunk.entries.iter().find(|entry| entry.is_committed()) {
            return Lookup::Record(NextRecord { offset: entry.offset, timestamp: entry.timestamp });
        }
        offset = span.offsets.end;
        if offset >= end {
            return Lookup::NothingToRead(end);
        }
    }
    Lookup::Unknown
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_cache_keeps_only_the_offsets_at_which_groups_are() {
        let mut cache = LookupCache::default();
        let stuck = (Uuid(1), 0, 0);
        cache.insert(stuck, Lookup::NothingToRead(1));

        for offset in 1..100 {
            assert!(cache.get(stuck).is_some());
            cache.insert((Uuid(1), 0, offset), Lookup::NothingToRead(offset + 1));
            cache.evict_unused();
            assert_eq!(cache.len(), 2);
        }
    }
}
