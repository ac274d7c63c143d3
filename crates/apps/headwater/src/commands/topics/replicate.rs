//! `topics replicate`: changes the replication factor.

use std::collections::BTreeSet;
use std::io::IsTerminal as _;
use std::process::ExitCode;

use headwater_client::admin::{AlterConfig, AlterOperation, ConfigResource, ResourceType};
use headwater_client::messages::describe_configs_response::DescribeConfigsResourceResult;
use headwater_health::words::things;
use serde_json::json;

use super::context::Context;
use crate::cluster::{Session, Surplus, replicate};
use crate::failure::Failure;
use crate::remote::topic::TopicSettings;
use crate::terminal::{Confirmation, OutputFormat};

pub const MIN_ISR: &str = "min.insync.replicas";
/// `DYNAMIC_DEFAULT_BROKER_CONFIG` and `DEFAULT_CONFIG` in a DescribeConfigs response.
const DEFAULT_SOURCES: [i8; 2] = [3, 5];
const TOPICS_PER_REQUEST: usize = 1_000;

#[derive(Debug, clap::Args)]
pub struct ReplicateArguments {
    /// The minimum number of replicas of each partition.
    #[arg(value_parser = clap::value_parser!(u16).range(1..))]
    replicas: u16,
    /// The topics; without names, all, including the internal ones.
    names: Vec<String>,
    /// Also delete the replicas above that number.
    #[arg(long, requires = "names")]
    lower: bool,
    #[command(flatten)]
    confirmation: Confirmation,
}

impl ReplicateArguments {
    pub async fn run(&self, context: &Context<'_>) -> Result<ExitCode, Failure> {
        let replicas = usize::from(self.replicas);
        let is_quiet = context.format == OutputFormat::Json;
        let session = Session::open(&context.runtime, context.given.clone(), is_quiet).await?;

        let lowered = if self.lower { self.remove_surplus(context, &session).await? } else { 0 };
        let changed = lowered + replicate(&session, replicas, &self.names).await?;

        let raised = require_two_in_sync(&session, replicas, &self.names).await?;

        let mut text = if self.lower {
            format!(
                "Changed {}; now each has {}.\n",
                things(changed as u64, "partition"),
                things(replicas as u64, "replica")
            )
        } else {
            format!(
                "{changed} partitions have got new replicas; now all have {replicas} or more.\n"
            )
        };
        if raised > 0 {
            text += &format!("Set {MIN_ISR}=2 for {}.\n", things(raised as u64, "topic"));
        }
        let result =
            json!({ "changedPartitions": changed, "replicas": replicas, "raisedMinIsr": raised });
        context.format.print(&text, &result)?;

        if !self.lower && std::io::stderr().is_terminal() {
            let mut partitions = session.view().await?.partitions.into_iter();
            if partitions
                .any(|it| it.replicas.len() > replicas && self.names.contains(&it.name.topic))
            {
                eprintln!("--lower deletes the further replicas.");
            }
        }
        Ok(ExitCode::SUCCESS)
    }

    async fn remove_surplus(
        &self,
        context: &Context<'_>,
        session: &Session,
    ) -> Result<usize, Failure> {
        let surplus = Surplus::find(session, self.replicas.into(), &self.names).await?;
        if surplus.replicas == 0 {
            return Ok(0);
        }

        for name in &self.names {
            let settings = TopicSettings::read(&context.admin, name).await.unwrap_or_default();
            warn_of_min_isr(name, self.replicas.into(), settings.get(MIN_ISR));
        }
        let count = things(surplus.replicas as u64, "replica");
        self.confirmation
            .require(&format!("This deletes {count} of {}.", self.names.join(", ")))?;

        // Replicas may have fallen out of sync while the user decided.
        Surplus::find(session, self.replicas.into(), &self.names).await?.remove(session).await
    }
}

/// Gives topics with at least three `replicas` the `min.insync.replicas=2` that a new one gets,
/// unless a minimum was chosen. Returns their number. This follows the copy, because a partition
/// with one replica in sync would refuse writes.
async fn require_two_in_sync(
    session: &Session,
    replicas: usize,
    names: &[String],
) -> Result<usize, Failure> {
    if replicas < 3 {
        return Ok(0);
    }

    let partitions = session.view().await?.partitions.into_iter();
    let mut topics = BTreeSet::from_iter(partitions.map(|it| it.name.topic));
    topics.retain(|topic| names.is_empty() || names.contains(topic));

    let mut raised = 0;
    for topics in Vec::from_iter(topics).chunks(TOPICS_PER_REQUEST) {
        let wanted = |topic: &String| {
            (ConfigResource::new(ResourceType::Topic, topic), Some(vec![MIN_ISR.to_owned()]))
        };
        let wanted = topics.iter().map(wanted).collect();

        let mut changes = Vec::new();
        for (topic, entries) in session.admin.describe_configs(wanted, true, false).await {
            let entries = entries.map_err(|error| not_raised(&topic, &error))?;
            if entries.iter().any(is_unchosen_minimum) {
                let (name, value) = (MIN_ISR.to_owned(), Some("2".to_owned()));
                let change = AlterConfig { name, operation: AlterOperation::Set, value };
                changes.push((topic, vec![change]));
            }
        }

        for (topic, outcome) in session.admin.incremental_alter_configs(changes, false).await {
            outcome.map_err(|error| not_raised(&topic, &error))?;
            raised += 1;
        }
    }
    Ok(raised)
}

/// A cluster-wide value of 1 is no choice, because the controller stores that default itself.
fn is_unchosen_minimum(entry: &DescribeConfigsResourceResult) -> bool {
    let mut sources = entry.synonyms.iter().map(|it| it.source).chain([entry.config_source]);
    entry.value.as_deref() == Some("1") && sources.all(|it| DEFAULT_SOURCES.contains(&it))
}

fn not_raised(topic: &ConfigResource, error: &headwater_client::Error) -> Failure {
    Failure(format!("{} has its replicas, but its {MIN_ISR} was not raised: {error}", topic.name))
}

/// Warns of a replicated topic that needs every one of its replicas for a write.
pub fn warn_of_min_isr(name: &str, replicas: i32, min_isr: Option<&str>) {
    if let Some(min_isr) = min_isr.and_then(|it| it.parse::<i32>().ok())
        && (2..=min_isr).contains(&replicas)
    {
        eprintln!(
            "Warning: with {replicas} replicas and {MIN_ISR}={min_isr}, {name} refuses writes \
             while one of them is down. Use more replicas, or set {MIN_ISR}={}.",
            replicas - 1
        );
    }
}
