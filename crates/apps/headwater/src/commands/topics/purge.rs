//! `topics purge`: deletes records, and keeps the topic with its settings and its groups' offsets.

use std::process::ExitCode;
use std::time::Duration;

use headwater_base::AclOperation;
use headwater_base::config::delete_protection;
use headwater_client::ErrorCode;
use headwater_client::admin::{AclResourceType, OffsetSpec, TopicDescription};
use headwater_health::words::things;
use serde_json::json;

use super::context::Context;
use crate::commands::time;
use crate::failure::Failure;
use crate::remote::ownership::ForceOption;
use crate::remote::topic::{self, Offsets, TopicSettings};
use crate::services::state::Owners;
use crate::terminal::Confirmation;

/// Brokers refuse DeleteRecords unless the policy includes `delete`. With these settings a
/// compacted topic accepts it, and loses nothing else even if the command is interrupted.
const WHILE_PURGED: [(&str, &str); 3] =
    [("cleanup.policy", "compact,delete"), ("retention.ms", "-1"), ("retention.bytes", "-1")];
/// How long the leaders may take to learn of those settings.
const PROPAGATION_TIMEOUT: Duration = Duration::from_secs(30);
const RETRY_INTERVAL: Duration = Duration::from_millis(50);

#[derive(Debug, clap::Args)]
pub struct PurgeArguments {
    name: String,
    /// Only these partitions, such as 0,3.
    #[arg(long = "partition", short, value_delimiter = ',', value_name = "PARTITION")]
    partitions: Vec<i32>,
    /// Keep each partition from its first record at or after this time or age.
    #[arg(long, value_name = "TIME")]
    before: Option<String>,
    /// Keep the records from this offset on.
    #[arg(
        long,
        conflicts_with = "before",
        value_name = "OFFSET",
        value_parser = clap::value_parser!(i64).range(0..)
    )]
    before_offset: Option<i64>,
    #[command(flatten)]
    confirmation: Confirmation,
    #[command(flatten)]
    force: ForceOption,
}

impl PurgeArguments {
    pub async fn run(&self, context: &Context<'_>) -> Result<ExitCode, Failure> {
        let name = &self.name;
        let topic = topic::describe(&context.admin, name).await?;
        topic::require(&topic, &[AclOperation::Delete], "A purge")?;
        context.require_no_owner(name, &self.force).await?;

        // Records that arrive while the user decides are not deleted.
        let (new_starts, count) = context.watch(name)?.run(self.plan(context, &topic)).await?;
        let amount = format!("up to {} of the topic {name}", things(count, "record"));
        if count > 0 {
            let compacted = settings_if_only_compacted(context, &topic).await?;
            self.confirmation.require(&format!("This deletes {amount}."))?;
            match compacted {
                Some(settings) => delete_compacted(context, name, &settings, &new_starts).await?,
                None => delete(context, &new_starts, Duration::ZERO).await?,
            }
        }

        let text = match count {
            0 => format!("The topic {name} has no records to delete.\n"),
            _ => format!("Deleted {amount}.\n"),
        };
        context.format.print(&text, &json!({ "topic": name, "deletedOffsets": count }))?;
        Ok(ExitCode::SUCCESS)
    }

    /// The new start offsets of the partitions that change, and the number of offsets before them.
    async fn plan(
        &self,
        context: &Context<'_>,
        topic: &TopicDescription,
    ) -> Result<(Offsets, u64), Failure> {
        let admin = &context.admin;
        let partitions = topic::partitions(topic, &self.partitions)?;
        let starts = topic::offsets(admin, &partitions, OffsetSpec::Earliest).await?;
        let mut new_starts = topic::offsets(admin, &partitions, OffsetSpec::Latest).await?;

        let now_ms = context.runtime.wall_clock_ms();
        if let Some(time_ms) = time::of_flag("--before", self.before.as_deref(), now_ms)? {
            let kept =
                topic::offsets(admin, &partitions, OffsetSpec::Timestamp(time_ms.max(0))).await?;
            new_starts.extend(kept.into_iter().filter(|(_, offset)| *offset >= 0));
        }
        if let Some(offset) = self.before_offset {
            if let Some((partition, end)) = new_starts.iter().find(|(_, end)| **end < offset) {
                return Err(Failure(format!(
                    "{partition} ends at offset {end}, before {offset}. --partition selects \
                     partitions."
                )));
            }
            new_starts.values_mut().for_each(|start| *start = offset);
        }

        new_starts.retain(|partition, start| *start > starts[partition]);
        let count = new_starts.iter().map(|(it, start)| start.abs_diff(starts[it])).sum();
        Ok((new_starts, count))
    }
}

/// Fails for a protected topic, so that the user is not asked and no setting is changed.
async fn settings_if_only_compacted(
    context: &Context<'_>,
    topic: &TopicDescription,
) -> Result<Option<TopicSettings>, Failure> {
    let name = &topic.name;
    if !topic::allows(topic, AclOperation::DescribeConfigs) {
        return Ok(None);
    }

    let settings = TopicSettings::read(&context.admin, name).await?;
    if delete_protection::is_enabled(settings.get(delete_protection::SETTING)) {
        return Err(Failure(delete_protection::refusal(name)));
    }
    if settings.has_policy("delete") || !settings.has_policy("compact") {
        return Ok(None);
    }

    if topic.internal || Owners::of(AclResourceType::Topic).find(name).is_some() {
        return Err(Failure(format!(
            "The topic {name} has the state of the cluster or of a service."
        )));
    }
    if !topic::allows(topic, AclOperation::AlterConfigs) {
        return Err(Failure(format!("A purge of the compacted topic {name} needs ALTER_CONFIGS.")));
    }
    Ok(Some(settings))
}

async fn delete_compacted(
    context: &Context<'_>,
    name: &str,
    settings: &TopicSettings,
    new_starts: &Offsets,
) -> Result<(), Failure> {
    let temporary = WHILE_PURGED.map(|(it, value)| (it.to_owned(), Some(value.to_owned())));
    let original = WHILE_PURGED.map(|(it, _)| (it.to_owned(), settings.own.get(it).cloned()));

    topic::configure(&context.admin, name, temporary.into()).await?;
    let outcome = delete(context, new_starts, PROPAGATION_TIMEOUT).await;

    topic::configure(&context.admin, name, original.into()).await.map_err(|failure| {
        Failure(format!(
            "{failure}\nThe topic still has cleanup.policy=compact,delete with unlimited retention."
        ))
    })?;
    outcome
}

async fn delete(
    context: &Context<'_>,
    new_starts: &Offsets,
    patience: Duration,
) -> Result<(), Failure> {
    let runtime = &context.runtime;
    let deadline = runtime.now() + patience;

    loop {
        let outcomes = context.admin.delete_records(new_starts.clone().into_iter().collect()).await;
        match outcomes.into_iter().find_map(|(partition, it)| Some((partition, it.err()?))) {
            None => return Ok(()),
            Some((_, error))
                if error.is(ErrorCode::PolicyViolation) && runtime.now() < deadline =>
            {
                runtime.sleep(RETRY_INTERVAL).await;
            }
            Some((partition, error)) if error.is(ErrorCode::PolicyViolation) => {
                return Err(Failure::about(
                    partition,
                    "the topic has headwater.delete.protection=true, or it is compacted. A purge \
                     of a compacted topic needs ALTER_CONFIGS.",
                ));
            }
            Some((partition, error)) => return Err(Failure::about(partition, error)),
        }
    }
}
