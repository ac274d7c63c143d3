//! Diagnostic checks of producers and consumers, such as for hanging transactions, growing lag,
//! large records and small batches.

use headwater_health::words::{duration, number, size, things};

use super::{Facts, Finding, word};

/// How long a transaction that no coordinator knows must have been open to be reported as hanging:
/// the default of `transaction.max.timeout.ms`.
const HANGING_MS: i64 = 900_000;
const LONG_TRANSACTION_MS: i64 = 300_000;
/// The minimum time between measurements for checking lag growth. Consumers commit every five
/// seconds by default, so a shorter interval cannot show their rate.
pub(super) const MIN_LAG_INTERVAL_MS: i64 = 10_000;
const MIN_LAG_GROWTH: u64 = 100;
/// The threshold for large records: half of the default `max.message.bytes`.
const LARGE_RECORD_BYTES: u64 = 512 * 1024;
const TINY_BATCH_BYTES: u64 = 1_024;
/// The minimum rate, in batches per second, at which very small producer batches are reported.
const BUSY_BATCH_RATE: f64 = 200.0;

pub(super) fn hanging_transactions(facts: &Facts) -> Vec<Finding> {
    let findings = facts.transactions.iter().filter_map(|it| {
        let age_ms = facts.now_ms - it.since_ms;
        let partition = &it.partition;
        let (limit_ms, owner, arguments) = match &it.transactional_id {
            Some(id) => (
                LONG_TRANSACTION_MS,
                format!("It belongs to {id}."),
                format!("forceTerminateTransaction --transactionalId {}", word(id)),
            ),
            None => (
                HANGING_MS,
                format!(
                    "No coordinator knows it (producer id {}), so it will never end.",
                    it.producer_id
                ),
                format!(
                    "abort --topic {} --partition {} --start-offset {}",
                    word(&partition.topic),
                    partition.partition.0,
                    it.first_offset
                ),
            ),
        };

        (age_ms > limit_ms).then(|| Finding {
            check: "hanging-transaction",
            title: format!(
                "A transaction in {partition} has been open for {}",
                duration(age_ms as f64 / 1_000.0)
            ),
            evidence: format!(
                "{owner} Consumers with read_committed and compaction stop at offset {}.",
                it.first_offset
            ),
            advice: "Abort it:".to_owned(),
            command: facts.command("kafka-transactions", &arguments),
        })
    });
    findings.collect()
}

/// Reports consumer groups whose committed offsets advanced by less than half the number of records
/// produced during the sampling interval. The wide margin is needed because even a group that keeps
/// up commits with a delay.
pub(super) fn growing_lag(facts: &Facts) -> Vec<Finding> {
    let is_falling_behind = |produced: u64, consumed: u64| {
        consumed * 2 < produced && produced - consumed >= MIN_LAG_GROWTH
    };
    let groups = facts.groups.iter().filter(|it| {
        facts.interval_ms >= MIN_LAG_INTERVAL_MS && is_falling_behind(it.produced, it.consumed)
    });

    let findings = groups.map(|group| Finding {
        check: "growing-lag",
        title: format!("The lag of group {} grows", group.id),
        evidence: format!(
            "In {} its topics got {} records and it committed {}. Its lag is {}, and it has {}.",
            duration(facts.interval_ms as f64 / 1_000.0),
            number(group.produced as f64),
            number(group.consumed as f64),
            number(group.lag as f64),
            things(group.members as u64, "member")
        ),
        advice: match group.members {
            0 => {
                "Start its consumers, or delete the group if it is no longer used. This shows its \
                 partitions:"
            }
            _ => {
                "Add consumers, up to the number of partitions, or speed them up. This shows which \
                 partitions lag:"
            }
        }
        .to_owned(),
        command: facts
            .command("kafka-consumer-groups", &format!("--describe --group {}", word(&group.id))),
    });
    findings.collect()
}

pub(super) fn idle_consumers(facts: &Facts) -> Vec<Finding> {
    let findings = facts.groups.iter().filter(|group| group.idle_members > 0).filter_map(|group| {
        let topics = facts.topics().filter(|(name, _)| group.topics.iter().any(|it| it == name));
        let (topic, partitions) = topics.max_by_key(|(_, all)| all.len())?;
        (partitions.len() < group.members).then(|| Finding {
            check: "idle-consumers",
            title: format!(
                "Group {} has {}",
                group.id,
                things(group.idle_members as u64, "idle consumer")
            ),
            evidence: format!(
                "It has {} members, and {topic} has {}.",
                group.members,
                things(partitions.len() as u64, "partition")
            ),
            advice: "Run fewer consumers, use a share group, or add partitions. More partitions \
                     change the partition of each key:"
                .to_owned(),
            command: facts.command(
                "kafka-topics",
                &format!("--alter --topic {} --partitions {}", word(topic), group.members),
            ),
        })
    });
    findings.collect()
}

pub(super) fn oversized_records(facts: &Facts) -> Vec<Finding> {
    let large =
        facts.samples.iter().filter(|(_, sample)| sample.largest_record >= LARGE_RECORD_BYTES);
    let findings = large.map(|(topic, sample)| Finding {
        check: "oversized-records",
        title: format!("{topic} has records of {}", size(sample.largest_record as f64)),
        evidence: "Such records delay the others in their partition, and brokers and clients \
                   refuse more than 1 MiB by default."
            .to_owned(),
        advice: "Keep large payloads in an object store and send their location, or set \
                 compression.type=zstd in the producer."
            .to_owned(),
        command: None,
    });
    findings.collect()
}

pub(super) fn tiny_batches(facts: &Facts) -> Vec<Finding> {
    let findings = facts.topics().filter_map(|(topic, partitions)| {
        let sample =
            facts.samples.get(topic).filter(|it| it.batches > 0 && facts.interval_ms >= 1_000)?;
        let records = sample.records as f64 / sample.batches as f64;
        let bytes = sample.bytes / sample.batches;
        let new_records: u64 = partitions.iter().map(|it| facts.log(&it.name).new_records).sum();
        let rate = new_records as f64 / records * 1_000.0 / facts.interval_ms as f64;
        (records < 2.0 && bytes < TINY_BATCH_BYTES && rate >= BUSY_BATCH_RATE).then(|| Finding {
            check: "tiny-batches",
            title: format!("The producers of {topic} do not batch"),
            evidence: format!(
                "They send {} batches a second, of {records:.1} records and {} each. Brokers pay \
                 for each batch, and nothing compresses.",
                number(rate),
                size(bytes as f64)
            ),
            advice: "Set linger.ms=10 in the producer, and do not wait for each record before \
                     sending the next."
                .to_owned(),
            command: None,
        })
    });
    findings.collect()
}
