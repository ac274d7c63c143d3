//! `topics count`: reads topics to count their committed records.

use std::process::ExitCode;

use headwater_client::admin::IsolationLevel;
use headwater_tools::table::{Screen, Table};
use headwater_topic_profile::RangeReader;
use serde_json::json;

use super::context::Context;
use crate::failure::Failure;
use crate::remote::topic;

pub async fn run(context: &Context<'_>, names: &[String]) -> Result<ExitCode, Failure> {
    let mut table = Table::new(&["TOPIC", "RECORDS", "TOMBSTONES"]);
    let mut listed = Vec::new();

    for name in names {
        let (records, tombstones) = count(context, name).await?;
        table.row([name.clone(), records.to_string(), tombstones.to_string()]);
        listed.push(json!({ "topic": name, "records": records, "tombstones": tombstones }));
    }

    context.format.print(&table.render(Screen::of_process()), &listed.into())?;
    Ok(ExitCode::SUCCESS)
}

/// The number of records, and how many of them are tombstones.
async fn count(context: &Context<'_>, name: &str) -> Result<(u64, u64), Failure> {
    let topic = topic::describe(&context.admin, name).await?;
    let (consumer, ranges) = context.open(&topic, IsolationLevel::ReadCommitted).await?;
    if let Some(hidden) = context.hidden_records(name, &ranges).await? {
        eprintln!("Warning: {hidden}");
    }

    let mut reader = RangeReader::new(&consumer, name, ranges)?;
    let (mut records, mut tombstones) = (0, 0);
    while reader.advance().await? {
        for record in reader.records() {
            records += 1;
            tombstones += u64::from(record.value().is_none());
        }
    }

    consumer.close().await?;
    Ok((records, tombstones))
}
