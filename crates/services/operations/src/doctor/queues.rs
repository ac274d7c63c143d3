//! The doctor's checks for share groups, such as stalled partitions and unusable dead-letter
//! topics.

use headwater_health::words::{duration, number, things};

use super::clients::MIN_LAG_INTERVAL_MS;
use super::{Facts, Finding, word};

pub(super) const ACCEPTS_DEAD_LETTERS: &str = "errors.deadletterqueue.group.enable";
/// The minimum lag of a stalled share-partition. A smaller backlog may be just a few slow jobs.
const MIN_STALLED_LAG: u64 = 100;

pub(super) fn refused_dead_letters(facts: &Facts) -> Vec<Finding> {
    let findings = facts.share_groups.iter().filter_map(|group| {
        let topic = group.dead_letter_topic.as_ref()?;
        let accepts = facts.settings.get(topic)?.values.get(ACCEPTS_DEAD_LETTERS);
        accepts.is_none_or(|it| !it.trim().eq_ignore_ascii_case("true")).then(|| Finding {
            check: "dead-letter-topic",
            title: format!("{topic} does not accept the dead letters of share group {}", group.id),
            evidence:
                "A rejected record stays unfinished until its letter is written, and delivery soon \
                 stops."
                    .to_owned(),
            advice: "Allow dead letters in the topic:".to_owned(),
            command: facts.command(
                "kafka-configs",
                &format!(
                    "--alter --topic {} --add-config {ACCEPTS_DEAD_LETTERS}=true",
                    word(topic)
                ),
            ),
        })
    });
    findings.collect()
}

pub(super) fn stalled_share_groups(facts: &Facts) -> Vec<Finding> {
    let groups = facts
        .share_groups
        .iter()
        .filter(|it| facts.interval_ms >= MIN_LAG_INTERVAL_MS && !it.has_delivery_times);

    let findings = groups.filter_map(|group| {
        // A share partition counts as stalled only if its lag also grows, because one record in
        // retry back-off holds the start offset while later records are consumed. Require growth by
        // only half of the new records, because lags and end offsets are read at different times.
        let stalled = group.progress.iter().filter(|(name, [before, after])| {
            before.lag >= MIN_STALLED_LAG
                && after.start_offset == before.start_offset
                && after.lag >= before.lag + facts.log(name).new_records / 2
        });
        let (partition, [_, worst]) = stalled.max_by_key(|(_, [_, after])| after.lag)?;

        let members =
            group.members.map(|count| format!(" It has {}.", things(count as u64, "member")));
        let advice = match (group.members, &group.dead_letter_topic) {
            (Some(0), _) => {
                "Start its consumers, or delete the group if it is no longer used.".to_owned()
            }
            (_, Some(topic)) => format!(
                "Check that its consumers acknowledge records, and that {topic} exists and can be \
                 written."
            ),
            (_, None) => "Check that its consumers acknowledge records.".to_owned(),
        };

        Some(Finding {
            check: "stalled-share-group",
            title: format!("Share group {} makes no progress", group.id),
            evidence: format!(
                "It stayed at offset {} of {partition} for {}, with a lag of {}.{}",
                worst.start_offset,
                duration(facts.interval_ms as f64 / 1_000.0),
                number(worst.lag as f64),
                members.unwrap_or_default()
            ),
            advice: format!("{advice} This shows its partitions:"),
            command: facts
                .command("kafka-share-groups", &format!("--describe --group {}", word(&group.id))),
        })
    });
    findings.collect()
}
