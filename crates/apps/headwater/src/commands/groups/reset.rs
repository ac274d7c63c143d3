//! `headwater groups reset`: moves the committed offsets of a group.

use std::collections::BTreeSet;
use std::process::ExitCode;

use headwater_client::admin::{CommittedOffset, OffsetSpec};
use headwater_client::{Admin, ErrorCode, TopicPartition};
use headwater_tools::table::{Screen, Table};
use serde_json::json;

use crate::commands::time;
use crate::failure::Failure;
use crate::remote::admin::about_topic;
use crate::remote::ownership::ForceOption;
use crate::remote::topic::{self, Offsets, committed_offsets};
use crate::terminal::OutputFormat;

#[derive(Debug, clap::Args)]
#[command(
    group(clap::ArgGroup::new("position").args(["to", "to_offset", "shift_by", "to_group"]).required(true))
)]
pub struct ResetArguments {
    pub(super) name: String,
    /// The new position: earliest, latest, an age such as 2h, or a time such as 2030-01-31T08:00,
    /// in UTC unless it has an offset.
    #[arg(long, value_name = "POSITION")]
    to: Option<String>,
    /// The offset of the next record to read.
    #[arg(long, value_name = "OFFSET")]
    to_offset: Option<i64>,
    /// Skip this many offsets, or with a negative count go back, at most to the partition's end.
    #[arg(long, allow_negative_numbers = true, value_name = "COUNT")]
    shift_by: Option<i64>,
    /// Copy the committed offsets of this group.
    #[arg(long, value_name = "GROUP")]
    to_group: Option<String>,
    /// Only these partitions, such as 0,3.
    #[arg(long = "partition", short, value_delimiter = ',', value_name = "PARTITION")]
    partitions: Vec<i32>,
    /// Reset this topic; can be repeated. Default: the topics in which the group
    /// has offsets.
    #[arg(long = "topic", value_name = "TOPIC")]
    topics: Vec<String>,
    /// Commit the new offsets. Without it, they are only shown.
    #[arg(long)]
    pub(super) execute: bool,
    #[command(flatten)]
    pub(super) force: ForceOption,
}

impl ResetArguments {
    pub async fn run(
        &self,
        admin: &Admin,
        now_ms: i64,
        format: OutputFormat,
    ) -> Result<ExitCode, Failure> {
        let old = committed_offsets(admin, &self.name).await?;
        let new = match &self.to_group {
            Some(other) => self.offsets_of(admin, other).await?,
            None => self.by_position(admin, &old, now_ms).await?,
        };

        if self.execute {
            self.commit(admin, &new).await?;
        } else {
            eprintln!("Nothing was changed. --execute commits these offsets.");
        }
        print(&old, &new, format)
    }

    /// The offsets of another group in the selected partitions.
    async fn offsets_of(&self, admin: &Admin, other: &str) -> Result<Offsets, Failure> {
        let mut offsets = committed_offsets(admin, other).await?;
        if !offsets.is_empty() {
            let selected = BTreeSet::from_iter(self.partitions(admin, &offsets).await?);
            offsets.retain(|partition, _| selected.contains(partition));
        }

        if offsets.is_empty() {
            return Err(Failure(format!("Group {other} has no committed offset to copy.")));
        }
        Ok(offsets)
    }

    async fn by_position(
        &self,
        admin: &Admin,
        old: &Offsets,
        now_ms: i64,
    ) -> Result<Offsets, Failure> {
        let partitions = self.partitions(admin, old).await?;
        let mut ends = topic::offsets(admin, &partitions, OffsetSpec::Latest).await?;

        let Some(position) = &self.to else {
            let starts = topic::offsets(admin, &partitions, OffsetSpec::Earliest).await?;
            return self.by_number(old, &starts, &ends);
        };

        // A partition without a record from that time on stays at its end.
        let found = topic::offsets(admin, &partitions, spec_of(position, now_ms)?).await?;
        ends.extend(found.into_iter().filter(|(_, offset)| *offset >= 0));
        Ok(ends)
    }

    /// The new offsets for `--to-offset` and `--shift-by`.
    fn by_number(
        &self,
        old: &Offsets,
        starts: &Offsets,
        ends: &Offsets,
    ) -> Result<Offsets, Failure> {
        let mut new = Offsets::new();
        for (partition, &end) in ends {
            let start = starts[partition].min(end);
            let offset = match (self.to_offset, self.shift_by.zip(old.get(partition))) {
                (Some(offset), _) if (start..=end).contains(&offset) => offset,
                (Some(offset), _) => {
                    return Err(Failure(format!(
                        "{partition} has the offsets {start} to {end}, and not {offset}. --topic \
                         and --partition select partitions."
                    )));
                }
                (None, Some((shift, old))) => old.saturating_add(shift).clamp(start, end),
                (None, None) => continue,
            };
            new.insert(partition.clone(), offset);
        }

        if new.is_empty() {
            return Err(Failure(format!(
                "Group {} has no committed offset to shift there.",
                self.name
            )));
        }
        Ok(new)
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
            if topics.len() > 1 && (self.to_offset.is_some() || !self.partitions.is_empty()) {
                return Err(Failure(format!("Name one of {} with --topic.", topics.join(", "))));
            }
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
            partitions.extend(topic::partitions(&described, &self.partitions)?);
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

fn spec_of(position: &str, now_ms: i64) -> Result<OffsetSpec, Failure> {
    match position {
        "earliest" => Ok(OffsetSpec::Earliest),
        "latest" => Ok(OffsetSpec::Latest),
        text => match time::of_flag("--to", Some(text), now_ms) {
            Ok(time_ms) => Ok(OffsetSpec::Timestamp(time_ms.unwrap_or_default().max(0))),
            Err(failure) => Err(Failure(format!("{failure} --to-offset takes an offset."))),
        },
    }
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
