//! `headwater groups reset`: moves the committed offsets of a group.

use std::collections::BTreeMap;
use std::process::ExitCode;

use headwater_client::admin::{CommittedOffset, OffsetSpec};
use headwater_client::{Admin, ErrorCode, PartitionIndex, TopicPartition};
use headwater_tools::table::{Screen, Table};
use serde_json::json;

use crate::commands::time;
use crate::failure::Failure;
use crate::remote::admin::{READ_ALL, about_topic};
use crate::terminal::OutputFormat;

type Offsets = BTreeMap<TopicPartition, i64>;

#[derive(Debug, clap::Args)]
pub struct ResetArguments {
    name: String,
    /// The new position: earliest, latest, an age such as 2h, or a time such as 2030-01-31T08:00.
    #[arg(long, value_name = "POSITION")]
    to: String,
    /// Reset all partitions of this topic; can be repeated. Default: the topics in which the group
    /// has offsets.
    #[arg(long = "topic", value_name = "TOPIC")]
    topics: Vec<String>,
    /// Commit the new offsets. Without it, they are only shown.
    #[arg(long)]
    execute: bool,
}

impl ResetArguments {
    pub async fn run(
        &self,
        admin: &Admin,
        now_ms: i64,
        format: OutputFormat,
    ) -> Result<ExitCode, Failure> {
        let spec = match &*self.to {
            "earliest" => OffsetSpec::Earliest,
            "latest" => OffsetSpec::Latest,
            text => {
                let time_ms = time::of_flag("--to", Some(text), now_ms)?;
                OffsetSpec::Timestamp(time_ms.unwrap_or_default().max(0))
            }
        };

        let mut old = Offsets::new();
        for (partition, committed) in admin.list_group_offsets(&self.name, None, false).await? {
            old.extend(committed?.map(|it| (partition, it.offset)));
        }

        let partitions = self.partitions(admin, &old).await?;
        let mut new = list(admin, &partitions, OffsetSpec::Latest).await?;
        // A partition without a record from that time on stays at its end.
        new.extend(list(admin, &partitions, spec).await?.into_iter().filter(|it| it.1 >= 0));

        if self.execute {
            self.commit(admin, &new).await?;
        } else {
            eprintln!("Nothing was changed. --execute commits these offsets.");
        }
        print(&old, &new, format)
    }

    async fn partitions(
        &self,
        admin: &Admin,
        committed: &Offsets,
    ) -> Result<Vec<TopicPartition>, Failure> {
        let mut topics = self.topics.clone();
        if topics.is_empty() {
            topics.extend(committed.keys().map(|it| it.topic.clone()));
            topics.dedup();
        }
        if topics.is_empty() {
            let name = &self.name;
            return Err(Failure(format!(
                "Group {name} has no committed offset. Name its topics with --topic."
            )));
        }

        let mut partitions = Vec::new();
        for (topic, described) in admin.describe_topics(&topics).await? {
            let described = described.map_err(|error| about_topic(&topic, &error))?;
            partitions.extend(described.partitions.iter().map(|it| TopicPartition {
                topic: topic.clone(),
                partition: PartitionIndex(it.index),
            }));
        }
        Ok(partitions)
    }

    async fn commit(&self, admin: &Admin, offsets: &Offsets) -> Result<(), Failure> {
        let name = &self.name;
        let committed =
            |offset| CommittedOffset { offset, leader_epoch: -1, metadata: String::new() };
        let offsets = offsets.iter().map(|(it, offset)| (it.clone(), committed(*offset))).collect();

        let outcome = admin.alter_group_offsets(name, offsets).await;
        match outcome.and_then(|each| each.into_iter().try_for_each(|(_, result)| result)) {
            Err(error) if error.is(ErrorCode::UnknownMemberId) => {
                Err(Failure(format!("Group {name} has members. Stop them first.")))
            }
            outcome => outcome.map_err(|error| Failure::about(format!("group {name}"), error)),
        }
    }
}

async fn list(
    admin: &Admin,
    partitions: &[TopicPartition],
    spec: OffsetSpec,
) -> Result<Offsets, Failure> {
    let asked = partitions.iter().map(|it| (it.clone(), spec)).collect();
    let listed = admin.list_offsets(asked, READ_ALL).await.into_iter();
    listed.map(|(partition, it)| Ok((partition, it?.offset))).collect()
}

fn print(old: &Offsets, new: &Offsets, format: OutputFormat) -> Result<ExitCode, Failure> {
    let mut table = Table::new(&["TOPIC", "PARTITION", "OLD", "NEW"]);
    let mut listed = Vec::new();
    for (partition, new) in new {
        let old = old.get(partition);
        let (topic, index) = (&partition.topic, partition.partition.0);
        let old_text = old.map_or("-".to_owned(), i64::to_string);

        table.row([topic.clone(), index.to_string(), old_text, new.to_string()]);
        listed.push(json!({ "topic": topic, "partition": index, "old": old, "new": new }));
    }

    format.print(&table.render(Screen::of_process()), &listed.into())?;
    Ok(ExitCode::SUCCESS)
}
