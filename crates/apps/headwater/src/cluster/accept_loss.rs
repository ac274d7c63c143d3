//! `headwater cluster accept-loss`: lists a topic's offset ranges that are damaged on all replicas,
//! and optionally accepts their loss so that consumers skip them.

use headwater_health::PartitionRange;
use headwater_health::words::things;
use headwater_operations::{Observer as _, loss};
use serde_json::json;

use super::session::Session;
use crate::failure::Failure;
use crate::terminal::{OutputFormat, Reporter};

pub async fn run(
    session: &Session,
    topic: &str,
    destroyed: &[i32],
    execute: bool,
    format: OutputFormat,
) -> Result<(), Failure> {
    let mut reporter = Reporter::new(format);
    let mut ranges = loss::plan(&session.admin, topic, destroyed).await?;
    let leaderless = loss::leaderless(&session.admin, topic).await?;

    if ranges.is_empty() {
        if leaderless.is_empty() {
            reporter.say(&format!(
                "No range of {topic} is known to be damaged on all of its replicas."
            ));
        }
    } else if execute {
        ranges =
            loss::accept(&session.runtime, &session.admin, topic, destroyed, &mut reporter).await?;
    } else {
        ranges.iter().for_each(|range| reporter.say(&format!("No replica has {range}.")));
        reporter.say(
            "Consumers would skip these offsets, and transactions whose markers may be among them \
             would be aborted.",
        );
        reporter
            .say("Nothing was changed. Add --execute to accept the loss, which cannot be undone.");
    }

    if format == OutputFormat::Json {
        let range = |PartitionRange { partition, offsets }: &PartitionRange| {
            json!({
                "partition": partition.partition.0,
                "first_offset": offsets.start,
                "last_offset": offsets.end - 1
            })
        };
        reporter.json(&json!({
            "topic": topic,
            "lost": Vec::from_iter(ranges.iter().map(range)),
            "leaderless": Vec::from_iter(leaderless.iter().map(|it| it.partition.0)),
            "executed": execute,
        }));
    }

    let Some(example) = leaderless.first() else { return Ok(()) };
    Err(Failure(format!(
        "{} without a leader, such as {example}, could not be checked.\n\
         `headwater status` shows the cause. Repeat this command after a leader is elected.",
        things(leaderless.len() as u64, "partition")
    )))
}
