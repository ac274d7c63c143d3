//! The doctor's checks for disk capacity, hot partitions, and load imbalance between brokers.

use headwater_client::TopicPartition;
use headwater_health::words::{duration, number, size, things};

use super::facts::Log;
use super::{Facts, Finding, word};
use crate::balance::{Load, Plan};
use crate::inventory::LogDirectory;

const DISK_WARNING_DAYS: f64 = 14.0;
const DAY_MS: f64 = 86_400_000.0;
/// A partition is reported as hot if both its total record count and its count of new records are
/// at least this multiple of the average of its topic's other partitions.
const HOT_FACTOR: u64 = 4;
/// Topics with fewer records are not checked for hot partitions.
const MIN_HOT_RECORDS: u64 = 10_000;
/// The average number of replicas per broker above which a finding is reported. This is Kafka's
/// documented guideline: each replica adds to failover and restart time.
const MAX_REPLICAS: u64 = 4_000;
/// Balancing is recommended only if it reduces a broker's replicas, bytes or leaders by at least
/// this fraction, and by at least the absolute amount in `MIN_RELIEF_AMOUNT`.
const MIN_RELIEF: f64 = 0.2;
const MIN_RELIEF_AMOUNT: Load = Load { replicas: 4, bytes: 64 * 1024 * 1024, leaders: 4 };

/// A replica's projected disk usage: its daily growth, and the limit that retention sets.
struct Growth<'a> {
    topic: &'a str,
    bytes_per_day: f64,
    /// How many more bytes the log can grow before it reaches its steady-state size, at which
    /// retention deletes data as fast as it is produced.
    limit: f64,
}

impl Growth<'_> {
    fn after(&self, days: f64) -> f64 {
        (self.bytes_per_day * days).min(self.limit)
    }
}

/// Estimates a partition's growth; `None` for compacted topics, whose size depends on their keys.
fn growth<'a>(facts: &Facts, name: &'a TopicPartition) -> Option<Growth<'a>> {
    let settings = facts.settings.get(&name.topic)?;
    let Log { bytes, records, records_per_day, .. } = facts.log(name);
    if records == 0
        || settings.values.get("cleanup.policy").is_some_and(|it| it.contains("compact"))
    {
        return None;
    }
    let bytes_per_day = records_per_day * bytes as f64 / records as f64;
    let limit = |name: &str| {
        // Use a tiered topic's local retention, unless it is -2, which means that the topic's total
        // retention applies.
        let local = settings
            .number(&format!("local.{name}"))
            .filter(|it| settings.is_tiered() && *it != -2);
        local.or(settings.number(name)).filter(|it| *it >= 0).map(|it| it as f64)
    };
    let by_time = limit("retention.ms").map(|ms| bytes_per_day * ms / DAY_MS);
    let steady = by_time.into_iter().chain(limit("retention.bytes")).fold(f64::INFINITY, f64::min);
    Some(Growth { topic: &name.topic, bytes_per_day, limit: (steady - bytes as f64).max(0.0) })
}

/// Reports a disk on which the segments that wait for their copy to remote storage take more space
/// than is left. No retention setting helps there.
fn waiting_for_copies(facts: &Facts, broker: i32, directory: &LogDirectory) -> Option<Finding> {
    let replicas = directory.replicas.keys();
    let replicas = replicas.filter_map(|name| facts.tiers.replicas.get(&(name.clone(), broker)));
    let lag: u64 = replicas.filter_map(|it| it.sizes.copy_lag_bytes).sum();
    let usable = directory.usable_bytes.filter(|usable| lag > *usable)?;

    Some(Finding {
        check: "disk-full",
        title: format!("The disk of broker {broker} is filling with segments that are not copied"),
        evidence: format!(
            "{} has {} free, and {} wait for their copy to remote storage.",
            directory.path,
            size(usable as f64),
            size(lag as f64)
        ),
        advice: "Check the object store and remote.log.manager.copy.max.bytes.per.second. The \
                 broker frees the space as it copies the segments, even if the disk is full."
            .to_owned(),
        command: None,
    })
}

fn filling_disk(facts: &Facts, broker: i32, directory: &LogDirectory) -> Option<Finding> {
    let usable = directory.usable_bytes? as f64;
    if let Some(finding) = waiting_for_copies(facts, broker, directory) {
        return Some(finding);
    }

    let replicas: Vec<_> =
        directory.replicas.keys().filter_map(|name| growth(facts, name)).collect();
    let is_full = |days: f64| replicas.iter().map(|it| it.after(days)).sum::<f64>() > usable;
    if !is_full(DISK_WARNING_DAYS) {
        return None;
    }

    let mut early = 0.0;
    let mut days = DISK_WARNING_DAYS;
    for _ in 0..24 {
        let middle = f64::midpoint(early, days);
        *(if is_full(middle) { &mut days } else { &mut early }) = middle;
    }

    let topics = replicas.chunk_by(|a, b| a.topic == b.topic);
    let topics = topics
        .map(|all| (all[0].topic, all.len(), all.iter().map(|it| it.after(days)).sum::<f64>()));
    let (topic, count, _) = topics.max_by(|a, b| a.2.total_cmp(&b.2))?;
    let held: u64 = directory
        .replicas
        .iter()
        .filter(|(name, _)| name.topic == topic)
        .map(|(_, bytes)| bytes)
        .sum();
    let allowed = (held as f64 + usable / 2.0) / count as f64;
    let (setting, effect) = match facts.settings.get(topic)?.is_tiered() {
        true => ("local.retention.bytes", "Its older records stay in remote storage"),
        false => ("retention.bytes", "This deletes its oldest records at the limit"),
    };

    Some(Finding {
        check: "disk-full",
        title: format!("The disk of broker {broker} will be full in {}", duration(days * 86_400.0)),
        evidence: format!(
            "{} has {} free and gets {} a day, and retention will not keep up. {topic} grows most.",
            directory.path,
            size(usable),
            size(replicas.iter().map(|it| it.bytes_per_day).sum())
        ),
        advice: format!("Add disk space, or limit {topic} to half of the free space. {effect}:"),
        command: facts.command(
            "kafka-configs",
            &format!("--alter --topic {} --add-config {setting}={allowed:.0}", word(topic)),
        ),
    })
}

pub(super) fn filling_disks(facts: &Facts) -> Vec<Finding> {
    let directories = facts
        .inventory
        .directories
        .iter()
        .flat_map(|(id, all)| all.iter().map(move |it| (*id, it)));
    directories.filter_map(|(broker, directory)| filling_disk(facts, broker, directory)).collect()
}

pub(super) fn imbalance(facts: &Facts) -> Vec<Finding> {
    if !facts.unknown.is_empty() {
        return Vec::new();
    }
    let Ok(plan) = Plan::of(&facts.inventory) else { return Vec::new() };

    let parts: [fn(&Load) -> u64; 3] = [|it| it.replicas, |it| it.bytes, |it| it.leaders];
    let change = |(before, after): &(Load, Load)| {
        let large = parts
            .iter()
            .filter(|part| part(before).abs_diff(part(after)) >= part(&MIN_RELIEF_AMOUNT));
        large
            .map(|part| {
                part(before).abs_diff(part(after)) as f64 / part(before).max(part(after)) as f64
            })
            .fold(0.0, f64::max)
    };
    let worst = plan.loads.iter().max_by(|a, b| change(a.1).total_cmp(&change(b.1)));

    let shown = |load: &Load| {
        format!(
            "{}, {} and {}",
            things(load.replicas, "replica"),
            size(load.bytes as f64),
            things(load.leaders, "leader")
        )
    };
    let finding =
        worst.filter(|(_, loads)| change(loads) >= MIN_RELIEF).map(|(broker, (before, after))| {
            Finding {
                check: "imbalance",
                title: "The brokers are unevenly loaded".to_owned(),
                evidence: format!(
                    "Broker {broker} has {}; its share is {}.",
                    shown(before),
                    shown(after)
                ),
                advice: "Balance the cluster:".to_owned(),
                command: facts.command("headwater cluster", "balance --execute"),
            }
        });
    Vec::from_iter(finding)
}

pub(super) fn hot_partitions(facts: &Facts) -> Vec<Finding> {
    let findings = facts
        .topics()
        .filter(|(name, all)| !name.starts_with("__") && all.len() > 1)
        .filter_map(|(topic, all)| {
            let hottest = all.iter().max_by_key(|it| facts.log(&it.name).records)?;
            let sum = |part: fn(&Log) -> u64| {
                (
                    part(&facts.log(&hottest.name)),
                    all.iter().map(|it| part(&facts.log(&it.name))).sum::<u64>(),
                )
            };
            let is_hot = |(own, total): (u64, u64)| {
                own * (all.len() as u64 - 1) >= HOT_FACTOR * (total - own)
            };
            let (own, total) = sum(|log| log.records);

            // Require skew in new records too: after partitions are added, the old ones are larger
            // without getting more traffic.
            (total >= MIN_HOT_RECORDS && is_hot((own, total)) && is_hot(sum(|log| log.new_records)))
                .then(|| {
                    Finding {
            check: "hot-partition",
            title: format!("{} is a hot partition", hottest.name),
            evidence: format!(
                "It has {} of the {} records in the {} partitions of {topic}. One broker and one \
                 consumer of each group carry that load.",
                number(own as f64),
                number(total as f64),
                all.len()
            ),
            advice: "A few keys dominate; more partitions do not help. Produce with a finer key. \
                     This shows the keys:".to_owned(),
            command: facts.command(
                "kafka-console-consumer",
                &format!(
                    "--topic {} --partition {} --offset earliest --max-messages 20 \
                     --formatter-property print.key=true",
                    word(topic),
                    hottest.name.partition.0
                ),
            ),
        }
                })
        });
    findings.collect()
}

pub(super) fn too_many_partitions(facts: &Facts) -> Vec<Finding> {
    let view = &facts.inventory.view;
    let replicas: u64 = view.partitions.iter().map(|it| it.replicas.len() as u64).sum();
    let brokers = view.those(|member| member.broker.is_some()).len().max(1) as u64;
    let empty = facts.topics().filter(|(name, all)| {
        !name.starts_with("__") && all.iter().all(|it| facts.log(&it.name).records == 0)
    });
    let (empty_topics, empty_partitions) =
        empty.fold((0, 0), |(topics, sum), (_, all)| (topics + 1, sum + all.len() as u64));
    let finding = (replicas / brokers > MAX_REPLICAS).then(|| Finding {
        check: "too-many-partitions",
        title: format!("Each broker has about {} replicas", number((replicas / brokers) as f64)),
        evidence: format!(
            "Above {} failovers and restarts become slow. Without any record: {} with {}.",
            number(MAX_REPLICAS as f64),
            things(empty_topics, "topic"),
            things(empty_partitions, "partition")
        ),
        advice: format!(
            "Delete unused topics, or grow to {} brokers. This lists the topics:",
            replicas.div_ceil(MAX_REPLICAS)
        ),
        command: facts.command("headwater topics", ""),
    });
    Vec::from_iter(finding)
}
