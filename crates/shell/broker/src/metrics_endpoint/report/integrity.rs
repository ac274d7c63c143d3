//! Log integrity metrics: damaged offset ranges, the background scrub, and committed records that a
//! follower truncated.

use headwater_runtime::metrics::Counter;
use headwater_storage::log_directory::IntegrityCounters;

use super::Observed;
use super::text::{Kind, Text};
use super::topics::TopicSnapshots;

/// The maximum number of samples in a metric family that has one sample per damaged range or file.
const MAX_SAMPLES: usize = 100;

type Row = (&'static str, &'static str, fn(&IntegrityCounters) -> &Counter);

const COUNTERS: [Row; 7] = [
    ("scrubbed_bytes", "Bytes that the scrub has verified.", |it| &it.scrubbed_bytes),
    ("scrub_passes", "Complete passes of the scrub.", |it| &it.scrub_passes),
    ("scrub_errors", "Segments that the scrub could not read.", |it| &it.scrub_errors),
    ("damaged_ranges", "Damaged ranges that were found.", |it| &it.damaged_ranges),
    ("repaired_ranges", "Damaged ranges that were repaired from another replica.", |it| {
        &it.repairs
    }),
    ("committed_truncations", "Truncations below a follower's high watermark.", |it| {
        &it.committed_truncations
    }),
    ("late_replicas", "Times that a follower may have missed tombstones.", |it| &it.late_replicas),
];

/// Writes the log integrity metrics.
pub(super) fn write(text: &mut Text, observed: &Observed, seen: &TopicSnapshots) {
    for (name, help, counter) in COUNTERS {
        let name = format!("headwater_log_directory_{name}_total");
        text.family(&name, Kind::Counter, help);
        for directory in observed.data.all() {
            text.sample(
                &name,
                &[("directory", &directory.path)],
                counter(&directory.counters).get(),
            );
        }
    }
    let partitions = seen.topics.iter().flat_map(|topic| &topic.partitions);
    let affected: Vec<_> = partitions
        .filter(|(_, stats)| stats.has_findings)
        .map(|(partition, _)| partition)
        .collect();

    let damaged = affected.iter().filter(|partition| !partition.damage().is_empty()).count();
    text.single(
        "headwater_damaged_partitions",
        Kind::Gauge,
        "Replicas with damage that is not repaired.",
        damaged,
    );

    let name = "headwater_partition_damaged_offsets";
    text.family(name, Kind::Gauge, "Offsets of a damaged range, which this replica cannot serve.");
    let ranges = affected
        .iter()
        .flat_map(|it| it.damage().into_iter().map(|damage| (&it.name, damage.offsets)));
    for (partition, offsets) in ranges.take(MAX_SAMPLES) {
        let index = partition.partition.to_string();
        let first = offsets.start.to_string();
        let labels =
            [("topic", partition.topic.as_str()), ("partition", &index), ("first_offset", &first)];
        text.sample(name, &labels, offsets.end - offsets.start);
    }

    let name = "headwater_partition_truncated_committed_bytes";
    text.family(
        name,
        Kind::Gauge,
        "Bytes that were set aside when this replica truncated committed records.",
    );
    let files = affected.iter().map(|it| (&it.name, it.truncated_committed()));
    for (partition, files) in files.filter(|(_, files)| !files.is_empty()).take(MAX_SAMPLES) {
        let labels =
            [("topic", partition.topic.as_str()), ("partition", &partition.partition.to_string())];
        text.sample(name, &labels, files.iter().map(|file| file.bytes).sum::<u64>());
    }
}
