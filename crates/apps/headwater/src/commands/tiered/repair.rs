//! The repair commands `headwater tiered sweep` and `headwater tiered rebuild`. Both only append to
//! the remote log metadata topic, and are safe to repeat.

use std::ops::Range;

use headwater_base::{NodeId, Offset};
use headwater_health::words::{size, things};
use headwater_operations::Observer;
use headwater_tier::layout::{ObjectKind, described_segment, object_key};
use headwater_tier::{RemoteLog, RemoteSegment, SegmentState, records};
use serde_json::{Value, json};

use super::cluster::{Cluster, partition_name};
use super::objects::{Listing, Objects, Problem};
use crate::failure::Failure;

/// The broker id in remote log metadata records that the command-line tool writes, because no
/// broker wrote them.
const NO_BROKER: NodeId = NodeId(-1);

pub async fn sweep(
    cluster: &mut Cluster<'_>,
    execute: bool,
    observer: &mut dyn Observer,
) -> Result<Value, Failure> {
    cluster.refresh().await?;

    let mut partitions = Vec::new();
    for (first, segments) in cluster.abandoned() {
        let (topic, id) = (&first.topic, first.partition);
        let count = segments.iter().count() as u64;
        let bytes = segments.iter().map(|(it, _)| it.bytes).sum::<u64>();
        let index = id.partition.0;
        let topic_id = id.topic_id.to_string();

        observer.say(&format!(
            "{topic}-{index} (topic id {topic_id}): {}, {}",
            things(count, "segment"),
            size(bytes as f64)
        ));
        partitions.push(json!({
            "topic": topic,
            "topic_id": topic_id,
            "partition": index,
            "segments": count,
            "bytes": bytes
        }));

        if execute {
            let record =
                records::partition_deleted(topic, id, NO_BROKER, cluster.runtime.wall_clock_ms());
            cluster.metadata.append(id, &[record]).await?;
        }
    }

    observer.say(match (partitions.is_empty(), execute) {
        (true, _) => "No deleted topic has segments that need to be marked for deletion.",
        (false, true) => {
            "These segments are marked for deletion. Headwater's brokers now delete their objects."
        }
        (false, false) => {
            "Nothing was changed. If no other cluster uses these segments, add --execute to delete \
             them."
        }
    });
    Ok(json!({"partitions": partitions, "executed": execute}))
}

pub async fn rebuild(
    cluster: &mut Cluster<'_>,
    objects: &Objects,
    execute: bool,
    observer: &mut dyn Observer,
) -> Result<Value, Failure> {
    // List the remote objects first and refresh the remote log metadata afterwards. A segment that
    // is still being uploaded then appears in the metadata, and is not mistaken for an unknown one.
    let mut unknown = objects.list(cluster.topic).await?;
    cluster.refresh().await?;
    cluster.remove_known(&mut unknown);

    let mut added = 0_u64;
    let mut skipped = 0_u64;
    let mut unneeded = 0_u64;
    let mut problems = Vec::new();
    for key in unknown.keys().filter(|key| key.ends_with(ObjectKind::Manifest.suffix())) {
        match read_segment(objects, key, &unknown).await {
            Ok(segment) if !cluster.has_topic_of(&segment) => skipped += 1,
            Ok(segment) if !is_needed(cluster, &segment) => {
                observer.say(&format!("{key}: the partition has no gap at its offsets."));
                unneeded += 1;
            }
            Ok(segment) => {
                let name = partition_name(&segment.topic, segment.partition.partition.0);
                observer.say(&format!(
                    "{name}: offsets {} to {}",
                    segment.offsets.start.0,
                    segment.offsets.end.0 - 1
                ));

                if execute {
                    let now_ms = cluster.runtime.wall_clock_ms();
                    let finished = records::state_changed(
                        &segment,
                        SegmentState::CopyFinished,
                        NO_BROKER,
                        now_ms,
                    );
                    cluster
                        .metadata
                        .append(segment.partition, &[records::copy_started(&segment), finished])
                        .await?;
                }
                added += 1;
            }
            Err(problem) => {
                observer.say(&problem.to_string());
                problems.push(problem.to_json());
            }
        }
    }

    if skipped > 0 {
        observer.say(&format!(
            "Skipped {} whose topic id is not in this cluster.",
            things(skipped, "segment")
        ));
    }
    if unneeded > 0 {
        observer.say(&format!(
            "Skipped {} whose offsets the partition has elsewhere, has not reached, or cannot report \
             without a leader. They may hold other records, from before a rollback or from a copy of \
             this cluster. Delete their objects if nobody needs those.",
            things(unneeded, "segment")
        ));
    }
    observer.say(&match (added, execute) {
        (0, _) => "There is no segment to add.".to_owned(),
        (_, true) => format!("Added {} to the metadata.", things(added, "segment")),
        (_, false) => {
            format!(
                "Nothing was changed. --execute adds {} to the metadata.",
                things(added, "segment")
            )
        }
    });

    Ok(
        json!({"segments": added, "skipped": skipped + unneeded, "problems": problems, "executed": execute}),
    )
}

/// Whether an unlisted segment fills a gap in the offsets that are only in remote storage, or has
/// expired, so that the brokers delete it. Any other segment may have different records than the
/// partition has or will get, even in the same leader epoch.
fn is_needed(cluster: &Cluster<'_>, segment: &RemoteSegment) -> bool {
    let name = partition_name(&segment.topic, segment.partition.partition.0);
    let Some(remote_only) = cluster.remote_only(&name) else { return false };
    let Range { start, end } = segment.offsets;
    let wanted = start.max(Offset(remote_only.start))..end.min(Offset(remote_only.end));

    let listed = cluster.metadata.catalog.partition(segment.partition);
    let copies = RemoteLog::new(&listed, &segment.offsets, &segment.epochs);
    end.0 <= remote_only.start || copies.first_gap(wanted).is_some()
}

/// Reads a remote segment's metadata from its manifest object. Fails if the manifest is unreadable
/// or the segment's objects are incomplete.
async fn read_segment(
    objects: &Objects,
    key: &str,
    listing: &Listing,
) -> Result<RemoteSegment, Problem> {
    let segment = described_segment(&objects.get(key, None).await?)
        .filter(|it| object_key(it, ObjectKind::Manifest) == key);
    let segment = segment
        .ok_or_else(|| Problem::damaged(key, &"it is not a readable manifest of this segment"))?;
    objects.check(&segment, listing, false).await?;
    Ok(segment)
}
