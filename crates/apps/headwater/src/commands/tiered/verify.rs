//! `headwater tiered verify`: checks remote segments and their metadata. Brokers keep uploading and
//! deleting segments, so a discrepancy is reported only if a second check confirms it.

use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use headwater_base::{Offset, TopicIdPartition};
use headwater_health::words::{size, things};
use headwater_operations::Observer;
use headwater_tier::{RemoteLog, RemoteSegment, SegmentState};
use serde_json::{Value, json};

use super::cluster::{Cluster, partition_name};
use super::objects::{Listing, Objects, Problem};
use crate::failure::Failure;

const CONCURRENT_SEGMENTS: usize = 8;
/// How long to wait before rechecking a suspected problem, so that brokers can finish recording a
/// topic deletion or electing a leader.
const CONFIRMATION_DELAY: Duration = Duration::from_secs(2);

pub async fn run(
    cluster: &mut Cluster<'_>,
    objects: &Objects,
    deep: bool,
    observer: &mut dyn Observer,
) -> Result<Value, Failure> {
    cluster.refresh().await?;
    let listing = Rc::new(objects.list(cluster.topic).await?);
    if let Some(topic) = cluster.topic
        && cluster.topics.is_empty()
        && listing.is_empty()
        && cluster.partitions().next().is_none()
    {
        return Err(Failure(format!("There is no topic {topic}. `headwater topics` lists them.")));
    }
    let segments: Vec<_> =
        cluster.partitions().flat_map(|(_, segments)| segments.finished()).cloned().collect();
    let failed = check_segments(objects, &segments, &listing, deep, observer).await?;
    let suspected = check_partitions(cluster);
    if !suspected.is_empty() {
        cluster.runtime.sleep(CONFIRMATION_DELAY).await;
    }

    cluster.refresh().await?;
    let mut problems = check_partitions(cluster);
    problems.retain(|(id, _)| suspected.iter().any(|(suspect, _)| suspect == id));
    let mut problems: Vec<_> = problems.into_iter().map(|(_, problem)| problem).collect();
    for (segment, problem) in failed {
        if cluster.metadata.catalog.partition(segment.partition).state_of(segment.id)
            == Some(SegmentState::CopyFinished)
            && !is_replaced(cluster, segment)
        {
            problems.push(problem);
        }
    }
    let mut unknown = Rc::unwrap_or_clone(listing);
    cluster.remove_known(&mut unknown);
    if !unknown.is_empty() {
        // List the objects again before reporting them: a segment deleted meanwhile loses its
        // objects before its metadata.
        for key in
            objects.list(cluster.topic).await?.keys().filter(|key| unknown.contains_key(*key))
        {
            problems.push(Problem::new("unknown_object", key, &"the object has no metadata"));
        }
    }

    problems.iter().for_each(|problem| observer.say(&problem.to_string()));
    let bytes: u64 = segments.iter().map(|segment| segment.bytes).sum();
    let result = match problems.len() {
        0 => "the store and the metadata agree".to_owned(),
        count => things(count as u64, "problem"),
    };
    observer.say(&format!(
        "Checked {} ({}): {result}.",
        things(segments.len() as u64, "remote segment"),
        size(bytes as f64)
    ));
    let problems: Vec<_> = problems.iter().map(Problem::to_json).collect();
    Ok(json!({"segments": segments.len(), "bytes": bytes, "deep": deep, "problems": problems}))
}

/// Whether later uploads serve all of a segment's offsets that have not expired.
fn is_replaced(cluster: &Cluster<'_>, segment: &RemoteSegment) -> bool {
    let name = partition_name(&segment.topic, segment.partition.partition.0);
    let Some(remote_only) = cluster.remote_only(&name) else { return false };
    let offsets = segment.offsets.start.max(Offset(remote_only.start))..segment.offsets.end;

    let listed = cluster.metadata.catalog.partition(segment.partition);
    let remote = RemoteLog::new(&listed, &offsets, &segment.epochs);
    let spans = remote.spans_from(offsets.start);
    !spans.is_empty() && spans.iter().all(|span| span.segment.id != segment.id)
}

async fn check_segments<'a>(
    objects: &Objects,
    segments: &'a [Arc<RemoteSegment>],
    listing: &Rc<Listing>,
    deep: bool,
    observer: &mut dyn Observer,
) -> Result<Vec<(&'a Arc<RemoteSegment>, Problem)>, Failure> {
    let runtime = &objects.runtime;
    let mut failed = Vec::new();
    let mut done = 0;

    for group in segments.chunks(CONCURRENT_SEGMENTS) {
        let mut checks = Vec::new();
        for segment in group {
            let objects = objects.clone();
            let segment = Arc::clone(segment);
            let listing = Rc::clone(listing);
            checks.push(runtime.spawn_local("verify-segment", async move {
                objects.check(&segment, &listing, deep).await
            }));
        }

        for (segment, check) in group.iter().zip(checks) {
            let result = check
                .await
                .map_err(|_| Failure("The check of a segment was cancelled.".to_owned()))?;
            failed.extend(result.err().map(|problem| (segment, problem)));
            done += 1;
            observer.progress("segments", done, segments.len() as u64);
        }
    }

    Ok(failed)
}

/// Checks the remote log metadata against the cluster's topics and partition offsets, and returns
/// the problems found.
fn check_partitions(cluster: &Cluster<'_>) -> Vec<(TopicIdPartition, Problem)> {
    let mut problems = Vec::new();
    for (topic, partition) in
        cluster.topics.iter().flat_map(|topic| topic.partitions.iter().map(move |it| (topic, it)))
    {
        let name = partition_name(&topic.name, partition.index);
        let id = TopicIdPartition { topic_id: topic.id, partition: name.partition };
        let segments = cluster.metadata.catalog.partition(id);

        let Some(needed) = cluster.remote_only(&name) else {
            if segments.iter().next().is_some() {
                problems.push((
                    id,
                    Problem::new(
                        "offline",
                        &name,
                        &"it has no leader, so its offsets were not checked",
                    ),
                ));
            }
            continue;
        };

        let mut next = needed.start;
        let remote =
            segments.finished().map(|it| (it.offsets.start.0.min(needed.end), it.offsets.end.0));
        for (start, end) in remote.chain([(needed.end, needed.end)]) {
            if next < start {
                let message = format!(
                    "offsets {next} to {} are neither on the leader nor in a remote segment",
                    start - 1
                );
                problems.push((id, Problem::new("gap", &name, &message)));
            }
            next = next.max(end);
        }

        if let Some(end) = cluster.log_end(&name).filter(|end| *end < next) {
            let message = format!(
                "its log ends at offset {end}, so no replica serves the remote segments with the \
                 offsets up to {}",
                next - 1
            );
            problems.push((id, Problem::new("unserved_segments", &name, &message)));
        }
    }

    for (first, _) in cluster.abandoned() {
        let TopicIdPartition { topic_id, partition } = first.partition;
        let message = format!(
            "it has remote segments, but no topic has the id {topic_id}. See `headwater tiered \
             sweep`"
        );
        problems.push((
            first.partition,
            Problem::new("unknown_topic", &partition_name(&first.topic, partition.0), &message),
        ));
    }

    problems
}
