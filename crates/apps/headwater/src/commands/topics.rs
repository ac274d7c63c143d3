//! `headwater topics`: what topics there are, and changes to them.

use std::collections::BTreeMap;
use std::process::ExitCode;

use headwater_client::admin::{NewTopic, OffsetSpec};
use headwater_client::{Admin, PartitionIndex, TopicPartition};
use headwater_tools::console::Console;
use headwater_tools::table::Table;

use crate::cluster::{Session, replicate};
use crate::failure::Failure;
use crate::launch::first_topics::{self, FirstTopic};
use crate::remote::admin::{READ_ALL, about_topic};
use crate::remote::servers::{ServerOption, ask};

/// Arguments of `topics`.
#[derive(Debug, clap::Args)]
pub struct TopicsArguments {
    #[command(flatten)]
    pub server: ServerOption,
    /// What to change; without it topics are listed.
    #[command(subcommand)]
    pub command: Option<TopicsCommand>,
}

/// Changes of topics.
#[derive(Debug, clap::Subcommand)]
pub enum TopicsCommand {
    /// List topics, as without a command.
    List,
    /// Create topics.
    Create {
        /// Their names, with a number of partitions or without.
        #[arg(required = true, value_name = "NAME[:PARTITIONS]", value_parser = first_topics::parse)]
        topics: Vec<FirstTopic>,
    },
    /// Give partitions more replicas, and wait until these are in sync.
    Replicate {
        /// How many each partition shall have at least.
        #[arg(value_parser = clap::value_parser!(u16).range(1..))]
        replicas: u16,
        /// The topics; without names all are meant, Kafka's own ones too.
        names: Vec<String>,
    },
    /// Delete topics with all their records.
    Delete {
        /// Their names.
        #[arg(required = true)]
        names: Vec<String>,
    },
}

pub fn run(arguments: &TopicsArguments) -> Result<ExitCode, Failure> {
    ask(&arguments.server, async |runtime, given| {
        let admin = Admin::from_properties(&runtime, &given)?;
        match &arguments.command {
            None | Some(TopicsCommand::List) => list(&admin).await,
            Some(TopicsCommand::Create { topics }) => {
                let wanted = topics
                    .iter()
                    .map(|(name, partitions)| NewTopic { partitions: *partitions, ..NewTopic::new(name) });
                let made = admin.create_topics(wanted.collect(), false).await?;
                tell("Created", made.into_iter().map(|(name, outcome)| (name, outcome.map(drop))))
            }
            Some(TopicsCommand::Replicate { replicas, names }) => {
                let session = Session::open(&runtime, given, false).await?;
                let moved = replicate(&session, usize::from(*replicas), names).await?;
                session.say(format!(
                    "{moved} partitions have got new replicas; now all have {replicas} or more."
                ));
                Ok(ExitCode::SUCCESS)
            }
            Some(TopicsCommand::Delete { names }) => {
                tell("Deleted", admin.delete_topics(names).await?.into_iter())
            }
        }
    })
}

/// A line for each; the exit code is 0 when all went well.
fn tell(
    done: &str,
    outcomes: impl Iterator<Item = (String, headwater_client::Result<()>)>,
) -> Result<ExitCode, Failure> {
    let mut console = Console::standard();
    let mut code = ExitCode::SUCCESS;
    for (name, outcome) in outcomes {
        match outcome {
            Ok(()) => console.line(format!("{done} topic {name}")),
            Err(error) => {
                console.error_line(about_topic(&name, &error).to_string());
                code = ExitCode::FAILURE;
            }
        }
    }
    console.flush();
    Ok(code)
}

async fn list(admin: &Admin) -> Result<ExitCode, Failure> {
    let names: Vec<String> = admin.list_topics(false).await?.into_iter().map(|topic| topic.name).collect();
    let mut console = Console::standard();
    if names.is_empty() {
        console.line("There is no topic.");
    }
    let mut partitions = Vec::new();
    for (topic, described) in admin.describe_topics(&names).await? {
        // One that was deleted meanwhile is not there.
        let Ok(described) = described else { continue };
        partitions.extend(described.partitions.iter().map(|partition| TopicPartition {
            topic: topic.clone(),
            partition: PartitionIndex(partition.index),
        }));
    }
    let mut table = Table::new(&["TOPIC", "PARTITIONS", "RECORDS"]);
    for (topic, (partitions, records)) in records(admin, partitions).await {
        table.row([topic, partitions.to_string(), records.to_string()]);
    }
    table.show(&mut console);
    console.flush();
    Ok(ExitCode::SUCCESS)
}

/// Partitions, and offsets between their first and their last record, by topic.
async fn records(admin: &Admin, partitions: Vec<TopicPartition>) -> BTreeMap<String, (usize, i64)> {
    let mut found: BTreeMap<String, (usize, i64)> = BTreeMap::new();
    for partition in &partitions {
        found.entry(partition.topic.clone()).or_default().0 += 1;
    }
    for (end, sign) in [(OffsetSpec::Latest, 1), (OffsetSpec::Earliest, -1)] {
        let asked = partitions.iter().map(|partition| (partition.clone(), end)).collect();
        for (partition, offset) in admin.list_offsets(asked, READ_ALL).await {
            let offset = offset.map_or(0, |listed| listed.offset);
            found.entry(partition.topic).or_default().1 += sign * offset;
        }
    }
    found
}
