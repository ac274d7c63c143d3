//! The console's section of the `/platform` report: lagging consumer groups and pending dead
//! letters.

mod groups;

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_host::platform::{Owned, ServiceReport, Subject, SubjectKind};

use crate::console::Console;
use crate::dead_letters;
use crate::error::Result;
use crate::kafka::Kafka;

/// The owners of the internal topics that belong to none of the hosted services, as (topic, owner).
const OTHER_OWNERS: [(&str, &str); 6] = [
    ("__consumer_offsets", "group coordinator"),
    ("__transaction_state", "transaction coordinator"),
    ("__share_group_state", "share coordinator"),
    (headwater_base::config::remote::METADATA_TOPIC, "tiered storage"),
    ("__headwater_audit", "audit log"),
    (headwater_redrive::LEDGER_TOPIC, "redrive"),
];

pub(crate) async fn collect(console: Arc<Console>) -> ServiceReport {
    let topics =
        OTHER_OWNERS.map(|(topic, owner)| Owned::exact(topic, &SubjectKind::Service.named(owner)));
    let mut report = ServiceReport { topics: topics.into(), ..ServiceReport::default() };
    report.error = add_problems(&console, &mut report).await.err().map(|error| error.message);
    report
}

async fn add_problems(console: &Console, report: &mut ServiceReport) -> Result<()> {
    let kafka = Kafka::new(console.context.clients().admin()?, "");
    let (others, sampled) =
        tokio::join!(console.context.other_reports(), console.history.sample_on_demand(&kafka));
    sampled?;
    let sample = console.history.groups();
    let shares = groups::share_settings(&kafka, &sample.summaries).await?;
    let judged = sample
        .summaries
        .iter()
        .filter(|group| !shares.get(&group.id).is_some_and(|it| it.has_delivery_times));
    report.problems.extend(judged.filter_map(|group| groups::problem(group, &others)));

    let of_jobs =
        others.jobs().filter_map(|job| Some((job.dead_letter_topic.clone()?, job.subject.clone())));
    let of_groups = shares
        .into_iter()
        .filter_map(|(id, it)| Some((it.dead_letter_topic?, SubjectKind::Group.named(&id))));
    let mut writers = BTreeMap::<String, Vec<Subject>>::new();
    for (topic, writer) in of_jobs.chain(of_groups) {
        writers.entry(topic).or_default().push(writer);
    }
    report.dead_letters =
        dead_letters::list(&console.letter_counts, console.context.clients(), &kafka, writers)
            .await?;
    let unhandled =
        report.dead_letters.iter().filter(|it| !sample.consumed_topics.contains(&it.topic));
    report.problems.extend(unhandled.filter_map(dead_letters::problem));
    Ok(())
}
