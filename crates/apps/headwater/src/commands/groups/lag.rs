//! Reads the offsets and the lag of groups. The number of requests hardly depends on theirs.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use headwater_client::admin::{GroupDescription, OffsetSpec};
use headwater_client::messages::list_groups_response::ListedGroup;
use headwater_client::{Admin, Consumer, ErrorCode, TopicPartition};
use headwater_operations::group_batches::{self, CommittedOffsets};

use super::uncommitted::{self, UncommittedPartition};
use crate::failure::Failure;
use crate::remote::admin::READ_ALL;

/// The largest consumer lag for which the command checks whether the unread offsets are all
/// transaction markers.
const MAX_MARKERS: i64 = 8;
/// The total time limit, across all groups, for finding the transaction markers that are subtracted
/// from consumer lag.
const MARKER_TIMEOUT: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// By partition, a group's offset, and its lag where the broker reports it.
type GroupOffsets = BTreeMap<TopicPartition, (i64, Option<i64>)>;

/// A group's offset and lag in a partition.
pub(super) struct Position {
    pub partition: TopicPartition,
    /// The start offset in a share group.
    pub committed: i64,
    pub end: i64,
    /// In a share group, records above the start offset may be finished and then do not count.
    pub lag: i64,
}

pub(super) struct GroupLag {
    pub group: ListedGroup,
    pub positions: Vec<Position>,
    pub uncommitted: Vec<UncommittedPartition>,
}

pub(super) fn max_lag(uncommitted: &[UncommittedPartition]) -> i64 {
    uncommitted.iter().map(|it| it.max_lag).sum()
}

/// `classic`, `consumer`, `share` or `streams`. Brokers before Kafka 3.8 report no type and have
/// only classic groups.
pub(super) fn group_type(group: &ListedGroup) -> String {
    if group.group_type.is_empty() { "classic".to_owned() } else { group.group_type.to_lowercase() }
}

/// The groups that have members and records to read, but no committed offset at all, each with its
/// largest possible lag. Sinks and queries are left out, because they commit less often and their
/// services report their failures. A console consumer without `--group` never commits.
pub async fn without_commits(admin: &Admin) -> BTreeMap<String, i64> {
    const EXEMPT_PREFIXES: [&str; 3] = ["_", "connect-", "console-consumer-"];

    let mut listed = admin.list_groups(&[], &[]).await.unwrap_or_default();
    listed.retain(|group| {
        group.group_state == "Stable"
            && !EXEMPT_PREFIXES.iter().any(|prefix| group.group_id.starts_with(prefix))
    });

    let mut batch = group_batches::committed_offsets(admin, &listed).await;
    let mut groups = Vec::new();
    for group in listed {
        if offsets(admin, &mut batch, &group).await.is_ok_and(|offsets| offsets.is_empty()) {
            groups.push(GroupLag { group, positions: Vec::new(), uncommitted: Vec::new() });
        }
    }
    add_uncommitted(admin, &mut groups).await;

    let lags = groups.into_iter().map(|it| (it.group.group_id, max_lag(&it.uncommitted)));
    lags.filter(|(_, lag)| *lag > 0).collect()
}

/// Reads the offsets and lag of the group `named`, or of all groups if it is `None`.
pub(super) async fn read(
    admin: &Admin,
    named: Option<&String>,
    new_consumer: impl Fn() -> headwater_client::Result<Consumer>,
) -> Result<Vec<GroupLag>, Failure> {
    let mut listed = admin.list_groups(&[], &[]).await?;
    listed.retain(|group| named.is_none_or(|name| *name == group.group_id));

    let mut batch = group_batches::committed_offsets(admin, &listed).await;
    let mut found = Vec::new();
    for group in listed {
        match offsets(admin, &mut batch, &group).await {
            // Skip unauthorized groups with a warning: with DESCRIBE on the cluster, ListGroups also
            // returns groups that the user may not describe, such as those of the services.
            Err(error) if named.is_none() && error.is(ErrorCode::GroupAuthorizationFailed) => {
                let id = group.group_id.escape_debug();
                eprintln!("Warning: group {id} is omitted, because the user lacks DESCRIBE on it.");
            }
            outcome => found.push((group, outcome?)),
        }
    }

    let partitions = BTreeSet::from_iter(found.iter().flat_map(|(_, offsets)| offsets.keys()));
    let asked = partitions.into_iter().map(|it| (it.clone(), OffsetSpec::Latest)).collect();
    let ends = BTreeMap::from_iter(admin.list_offsets(asked, READ_ALL).await);

    // Skip partitions without an end offset, such as deleted ones.
    let position = |(partition, (committed, lag)): (_, (i64, Option<i64>))| {
        let end = ends.get(&partition)?.as_ref().ok()?.offset;
        Some(Position { partition, committed, end, lag: lag.unwrap_or(end - committed).max(0) })
    };
    let mut groups = Vec::from_iter(found.into_iter().map(|(group, offsets)| GroupLag {
        group,
        positions: offsets.into_iter().filter_map(position).collect(),
        uncommitted: Vec::new(),
    }));
    add_uncommitted(admin, &mut groups).await;

    // Without READ on a topic this fails, and the lag of its groups includes the markers.
    let deadline = Instant::now() + MARKER_TIMEOUT;
    if discount_markers(&new_consumer, &mut groups, deadline).await.is_err() {
        for group in groups.chunks_mut(1) {
            if let Err(error) = discount_markers(&new_consumer, group, deadline).await {
                tracing::debug!(%error, "cannot check a lag for transaction markers");
            }
        }
    }
    Ok(groups)
}

async fn offsets(
    admin: &Admin,
    batch: &mut BTreeMap<String, CommittedOffsets>,
    group: &ListedGroup,
) -> headwater_client::Result<GroupOffsets> {
    if group_type(group) == "share" {
        let offsets = admin.list_share_group_offsets(&group.group_id, None).await?.into_iter();
        return Ok(offsets
            .filter_map(|(partition, offset)| {
                offset.ok()?.map(|it| (partition, (it.start_offset, it.lag)))
            })
            .collect());
    }
    let offsets = group_batches::take_offsets(admin, batch, &group.group_id).await?.into_iter();
    Ok(offsets.map(|(partition, it)| (partition, (it.offset, None))).collect())
}

/// Adds the partitions that are assigned to a member, but have no position.
async fn add_uncommitted(admin: &Admin, groups: &mut [GroupLag]) {
    let active = groups.iter().map(|it| &it.group).filter(|it| it.group_state != "Empty");
    let mut batch = group_batches::descriptions(admin, active).await;

    let mut assignments = Vec::new();
    for GroupLag { group, positions, .. } in &*groups {
        let mut assigned = assignment(admin, group, batch.remove(&group.group_id)).await;
        for position in positions {
            assigned.remove(&position.partition);
        }
        assignments.push(assigned);
    }

    let all = assignments.iter().flatten().cloned().collect();
    let measured = uncommitted::measure(admin, &all).await;
    for (group, assigned) in groups.iter_mut().zip(assignments) {
        group.uncommitted = assigned.iter().filter_map(|it| measured.get(it).cloned()).collect();
    }
}

async fn assignment(
    admin: &Admin,
    group: &ListedGroup,
    described: Option<GroupDescription>,
) -> BTreeSet<TopicPartition> {
    let id = &group.group_id;
    let assigned = match &*group_type(group) {
        _ if group.group_state == "Empty" => return BTreeSet::new(),
        "streams" => uncommitted::streams_assignment(admin, id).await,
        _ if group.protocol_type == "consumer" => {
            uncommitted::consumer_assignment(admin, id, described).await
        }
        _ => return BTreeSet::new(),
    };
    let warn = |error: &_| {
        eprintln!("Warning: cannot read the assignment of group {}: {error}", id.escape_debug())
    };
    assigned.inspect_err(warn).unwrap_or_default()
}

/// Sets the lag to 0 where only transaction markers follow the committed offset. No consumer
/// receives those.
async fn discount_markers(
    new_consumer: impl Fn() -> headwater_client::Result<Consumer>,
    groups: &mut [GroupLag],
    deadline: Instant,
) -> headwater_client::Result<()> {
    let positions = groups.iter_mut().flat_map(|it| &mut it.positions);
    let mut open = BTreeMap::<_, Vec<_>>::new();
    for position in positions.filter(|it| (1..=MAX_MARKERS).contains(&it.lag)) {
        open.entry(position.partition.clone()).or_default().push(position);
    }
    if open.is_empty() {
        return Ok(());
    }

    let consumer = new_consumer()?;
    consumer.assign(open.keys().cloned().collect());
    for (partition, positions) in &open {
        consumer.seek(partition, positions.iter().map(|it| it.committed).min().unwrap_or(0))?;
    }

    while !open.is_empty() && Instant::now() < deadline {
        for record in consumer.poll(POLL_INTERVAL).await?.records() {
            if let Some(positions) = open.get_mut(&record.place()) {
                positions.retain(|it| it.committed > record.offset());
            }
        }

        for (partition, reached) in consumer.positions() {
            let Some(positions) = open.get_mut(&partition) else { continue };
            positions.extract_if(.., |it| reached.offset >= it.end).for_each(|it| it.lag = 0);
        }
        let finished = Vec::from_iter(open.extract_if(.., |_, it| it.is_empty()).map(|it| it.0));
        if !finished.is_empty() {
            consumer.pause(&finished)?;
        }
    }
    consumer.close().await
}
