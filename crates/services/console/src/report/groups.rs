//! The rules that decide when the console reports a group's lag as a problem.

use std::collections::BTreeMap;

use headwater_client::Admin;
use headwater_client::admin::{ConfigResource, ResourceType};
use headwater_health::words::{duration, things};
use headwater_host::platform::{
    JobState, Problem, ProblemKind, RecordLocation, Report, SubjectKind,
};

use crate::api::{GroupSummary, Pace};
use crate::clock::now_ms;
use crate::error::Result;
use crate::kafka::Kafka;

/// The time lag from which a group is reported as behind. It matches the alert rule
/// `HeadwaterConsumerGroupBehind`.
const MIN_LAG_MS: i64 = 300_000;
/// The minimum lag in records for reporting a group as behind. A smaller lag may just be in-flight
/// records with old timestamps.
const MIN_LAG: i64 = 100;

pub(super) struct ShareSettings {
    pub dead_letter_topic: Option<String>,
    /// Whether the share group's records can wait for a delivery time. They count as lag meanwhile.
    pub has_delivery_times: bool,
}

pub(super) async fn share_settings(
    kafka: &Kafka,
    groups: &[GroupSummary],
) -> Result<BTreeMap<String, ShareSettings>> {
    let shares = groups.iter().filter(|group| group.kind == "share");
    let wanted: Vec<_> =
        shares.map(|group| (ConfigResource::new(ResourceType::Group, &group.id), None)).collect();
    let described = kafka
        .run(async move |admin: &Admin| Ok(admin.describe_configs(wanted, false, false).await))
        .await?;
    let settings = described.into_iter().map(|(group, entries)| {
        let setting = |name: &str| {
            Some(entries.iter().flatten().find(|it| it.name == name)?.value.as_deref()?.trim())
        };
        let settings = ShareSettings {
            dead_letter_topic: setting("errors.deadletterqueue.topic.name")
                .filter(|it| !it.is_empty())
                .map(str::to_owned),
            has_delivery_times: setting("headwater.share.deliver.at.enable")
                .is_some_and(|it| it.eq_ignore_ascii_case("true")),
        };
        (group.name, settings)
    });
    Ok(settings.collect())
}

/// Reports a group that is stuck or behind. The group of a connector or query is reported under
/// that job's name, and only while the job runs.
pub(super) fn problem(group: &GroupSummary, others: &Report) -> Option<Problem> {
    let subject = || match others.jobs().find(|job| job.group.as_ref() == Some(&group.id)) {
        Some(job) => (job.state == JobState::Running).then(|| job.subject.clone()),
        None => Some(SubjectKind::Group.named(&group.id)),
    };

    let behind = |remark: &str| {
        let lag = group.least_lag().filter(|lag| *lag >= MIN_LAG)?;
        let age = duration(group.lag_ms.filter(|age| *age >= MIN_LAG_MS)? as f64 / 1_000.0);
        let bound = if group.lag.is_none() { "at least " } else { "" };
        let detail = format!("Its lag is {bound}{}{remark}.", things(lag.unsigned_abs(), "record"));
        Some(Problem::new(
            ProblemKind::GroupBehind,
            &subject()?,
            &format!("is {age} behind"),
            &detail,
        ))
    };

    match &group.pace {
        Pace::Stuck { topic, partition, offset, since } => {
            let time = duration((now_ms() - since) as f64 / 1_000.0);
            let detail = format!(
                "It has members, but has not passed offset {} of {topic}-{partition} for {time}.",
                offset.0
            );
            let record = RecordLocation::new(topic, *partition, offset.0);
            Some(
                Problem::new(ProblemKind::GroupStuck, &subject()?, "is stuck", &detail)
                    .at(Some(record)),
            )
        }
        // Report a large lag even if its trend is unknown, because a CLI command may request this
        // report when only one offset sample exists.
        Pace::Unknown => behind(""),
        Pace::FallingBehind => behind(" and grows"),
        // Report lag without members only for share groups: an empty consumer group is often a
        // finished job, but a queue without consumers has stalled.
        Pace::NoMembers if group.kind == "share" => behind(", and it has no members"),
        _ => None,
    }
}
