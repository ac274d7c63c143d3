//! `headwater groups describe --members`: shows who is in a consumer group.

use std::collections::BTreeMap;
use std::process::ExitCode;

use headwater_client::shared::{ConsumerGroupDescription, MemberDescription};
use headwater_client::{Admin, ErrorCode};
use headwater_tools::table::{Screen, Table};
use serde_json::{Value, json};

use crate::failure::Failure;
use crate::terminal::OutputFormat;

pub async fn show(admin: &Admin, name: &str, format: OutputFormat) -> Result<ExitCode, Failure> {
    let missing = || {
        Failure(format!(
            "There is no consumer group {name}. kafka-share-groups and kafka-streams-groups show \
             the members of other groups."
        ))
    };
    let group = match admin.describe_consumer_groups(&[name.to_owned()]).await.swap_remove(0).1 {
        Ok(described) => ConsumerGroupDescription::from(described),
        Err(error) if error.is(ErrorCode::GroupIdNotFound) => return Err(missing()),
        Err(error) => return Err(Failure::about(format!("group {name}"), error)),
    };

    // Brokers before Kafka 4.0 describe a missing group as dead.
    if group.state == "Dead" {
        return Err(missing());
    }

    let mut table = Table::new(&["MEMBER", "CLIENT", "HOST", "PARTITIONS"]);
    for member in &group.members {
        let cells = [&member.id, &member.client_id, &member.host].map(String::clone);
        table.row(cells.into_iter().chain([partitions_text(member)]));
    }

    let text = match group.members.is_empty() {
        true => format!("Group {name} has no members.\n"),
        false => table.render(Screen::of_process()),
    };
    format.print(&text, &group.members.iter().map(to_json).collect())?;
    Ok(ExitCode::SUCCESS)
}

/// A member's assignment, such as `orders:0,3 refunds:1`.
fn partitions_text(member: &MemberDescription) -> String {
    let mut by_topic = BTreeMap::<_, Vec<_>>::new();
    for partition in &member.assignment {
        by_topic.entry(&partition.topic).or_default().push(partition.partition.0);
    }

    let topic_text = |(topic, mut indexes): (_, Vec<i32>)| {
        indexes.sort_unstable();
        format!("{topic}:{}", Vec::from_iter(indexes.iter().map(i32::to_string)).join(","))
    };
    Vec::from_iter(by_topic.into_iter().map(topic_text)).join(" ")
}

fn to_json(member: &MemberDescription) -> Value {
    let partitions = member.assignment.iter();
    let partitions = partitions.map(|it| json!({ "topic": it.topic, "partition": it.partition.0 }));

    json!({
        "member": member.id,
        "instance": member.instance_id,
        "client": member.client_id,
        "host": member.host,
        "partitions": Vec::from_iter(partitions),
    })
}
