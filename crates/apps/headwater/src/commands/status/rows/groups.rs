//! The `groups` section of `headwater status`: counts, rebalances and the largest lag of the groups
//! that this node coordinates.

use std::collections::{BTreeMap, BTreeSet};

use super::{Row, line};
use crate::commands::status::health::{Health, Severity};
use crate::commands::status::json::{Object, float, null, object, value};
use crate::commands::status::metrics::Metrics;
use crate::commands::status::paint::Paint;
use crate::commands::status::text::{duration, number};
use headwater_health::Samples;

/// The maximum number of characters of a group id that `headwater status` prints. Longer ids are
/// truncated to fit on one line with the group's statistics.
const LONGEST_NAME: usize = 32;

pub const ROW: Row = Row { read, lines, fields, findings };

#[derive(Debug)]
pub struct Groups {
    pub classic: u64,
    pub consumer: u64,
    pub share: u64,
    pub streams: u64,
    /// Groups of any type that are not stable.
    pub rebalancing: u64,
    pub offsets: u64,
    /// The number of group members that the node has evicted since it started.
    pub evictions: u64,
    /// The group with the largest lag.
    pub lag: Option<Lag>,
    /// The share group with the largest lag in the partitions that this node leads.
    pub share_lag: Option<ShareLag>,
    /// The share groups whose dead letters cannot be written.
    pub blocked: BTreeSet<String>,
}

#[derive(Debug, PartialEq)]
pub struct ShareLag {
    pub group: String,
    pub records: f64,
    /// The number of records whose dead letters are not written yet.
    pub dead_letters_due: f64,
}

#[derive(Debug, PartialEq)]
pub struct Lag {
    pub group: String,
    /// The total lag over the group's partitions.
    pub records: f64,
    /// The age of the oldest unconsumed record in any partition.
    pub seconds: f64,
}

fn read(health: &mut Health, metrics: &Metrics<'_>) {
    health.groups = groups(metrics);
}

fn groups(metrics: &Metrics<'_>) -> Option<Groups> {
    const METRICS: &str = "kafka_server_group_coordinator_metrics";
    const MANAGER: &str = "kafka_coordinator_group_groupmetadatamanager";
    let samples = metrics.second;
    let of = |protocol| samples.get(&format!("{METRICS}_group_count"), &[("protocol", protocol)]);
    let in_state = |state| {
        let count =
            |kind| samples.get(&format!("{METRICS}_{kind}_group_count"), &[("state", state)]);
        ["consumer", "streams"].into_iter().filter_map(count).sum::<f64>() as u64
    };
    let moving = ["preparingrebalance", "completingrebalance"];
    let classic_moving: u64 =
        moving.iter().map(|state| metrics.count(&format!("{MANAGER}_numgroups{state}"))).sum();
    Some(Groups {
        classic: of("classic")? as u64,
        consumer: of("consumer")? as u64,
        share: of("share").map_or(0, |count| count as u64),
        streams: of("streams").map_or(0, |count| count as u64),
        rebalancing: classic_moving
            + in_state("assigning")
            + in_state("reconciling")
            + in_state("not_ready"),
        offsets: metrics.count(&format!("{MANAGER}_numoffsets")),
        evictions: samples.sum("headwater_group_evictions_total") as u64,
        lag: lag(samples),
        share_lag: share_lag(samples),
        blocked: &with_failed_dead_letters(metrics.first) & &with_failed_dead_letters(samples),
    })
}

/// Sums a metric per group, and returns the group with the largest positive sum. `label` is the
/// metric label that holds the group id.
fn largest<'a>(samples: &'a Samples, metric: &str, label: &str) -> Option<(&'a str, f64)> {
    let mut groups: BTreeMap<&str, f64> = BTreeMap::new();
    for (labels, records) in samples.of(metric) {
        *groups.entry(labels.get(label)?).or_default() += records;
    }
    groups.into_iter().max_by(|a, b| a.1.total_cmp(&b.1)).filter(|(_, lag)| *lag > 0.0)
}

fn share_lag(samples: &Samples) -> Option<ShareLag> {
    let (group, records) = largest(samples, "headwater_share_partition_lag", "group")?;
    let due = samples.of("headwater_share_partition_dead_letters_due").iter();
    let due = due.filter(|(labels, _)| labels.get("group").is_some_and(|it| it == group));
    Some(ShareLag {
        group: group.to_owned(),
        records,
        dead_letters_due: due.fold(0.0, |sum, (_, count)| sum + count),
    })
}

fn with_failed_dead_letters(samples: &Samples) -> BTreeSet<String> {
    let has_failed = samples.sum("headwater_share_dead_letter_failures_total") > 0.0;
    let due = samples.of("headwater_share_partition_dead_letters_due").iter();
    due.filter(|(_, count)| has_failed && *count > 0.0)
        .filter_map(|(labels, _)| labels.get("group").cloned())
        .collect()
}

/// Reports each share group that cannot write to its dead-letter topic. This is only a warning,
/// because restarting the node would not help.
fn findings(health: &Health) -> Vec<(Severity, String)> {
    let blocked = health.groups.iter().flat_map(|groups| &groups.blocked);
    let text = |group: &str| {
        format!(
            "share group {} cannot write its dead letters; the node's log has the cause",
            printable(group)
        )
    };
    blocked.map(|group| (Severity::Warning, text(group))).collect()
}

/// Shortens a group id and strips its control characters, which must not reach the terminal.
fn printable(group: &str) -> String {
    group.chars().filter(|c| !c.is_control()).take(LONGEST_NAME).collect()
}

fn lag(samples: &Samples) -> Option<Lag> {
    let (group, records) = largest(samples, "kafka_consumergroup_lag", "consumergroup")?;
    let seconds = samples.of("kafka_consumergroup_lag_seconds").iter();
    let seconds =
        seconds.filter(|(labels, _)| labels.get("consumergroup").is_some_and(|it| it == group));
    let seconds = seconds.map(|(_, seconds)| *seconds).fold(0.0, f64::max);
    Some(Lag { group: group.to_owned(), records, seconds })
}

fn lines(health: &Health, paint: Paint) -> Vec<String> {
    let Some(known) = &health.groups else { return Vec::new() };

    let evicted = match known.evictions {
        0 => String::new(),
        1 => "   1 member put out".to_owned(),
        count => format!("   {} members put out", number(count as f64)),
    };
    let shown = |count: u64| number(count as f64);
    let (classic, consumer) = (shown(known.classic), shown(known.consumer));
    let (rebalancing, offsets) = (shown(known.rebalancing), shown(known.offsets));
    let text = format!(
        "{classic} classic   {consumer} consumer   {rebalancing} rebalancing   {offsets} \
         offsets{evicted}"
    );

    let other_kinds = (known.share + known.streams > 0).then(|| {
        line(paint, "", &format!("{} share   {} streams", shown(known.share), shown(known.streams)))
    });

    let lag = known.lag.iter().map(|lag| {
        let records = number(lag.records);
        let waits = duration(lag.seconds);
        line(
            paint,
            "lag",
            &format!("{records} records, the oldest {waits} old, in {}", printable(&lag.group)),
        )
    });

    let share_lag = known.share_lag.iter().map(|lag| {
        let due = if lag.dead_letters_due > 0.0 {
            format!(", {} dead letters due", number(lag.dead_letters_due))
        } else {
            String::new()
        };
        line(
            paint,
            "share lag",
            &format!("{} records{due}, in {}", number(lag.records), printable(&lag.group)),
        )
    });

    std::iter::once(line(paint, "groups", &text))
        .chain(other_kinds)
        .chain(lag)
        .chain(share_lag)
        .collect()
}

fn fields(health: &Health, out: &mut Object) {
    let groups = health.groups.as_ref().map_or_else(null, |known| {
        object([
            ("classic", value(known.classic)),
            ("consumer", value(known.consumer)),
            ("share", value(known.share)),
            ("streams", value(known.streams)),
            ("rebalancing", value(known.rebalancing)),
            ("offsets", value(known.offsets)),
            ("evictions", value(known.evictions)),
            (
                "most_lag",
                known.lag.as_ref().map_or_else(null, |lag| {
                    object([
                        ("group", value(&lag.group)),
                        ("records", float(lag.records)),
                        ("seconds", float(lag.seconds)),
                    ])
                }),
            ),
            (
                "most_share_lag",
                known.share_lag.as_ref().map_or_else(null, |lag| {
                    object([
                        ("group", value(&lag.group)),
                        ("records", float(lag.records)),
                        ("dead_letters_due", float(lag.dead_letters_due)),
                    ])
                }),
            ),
        ])
    });
    out.insert("groups", groups);
}
