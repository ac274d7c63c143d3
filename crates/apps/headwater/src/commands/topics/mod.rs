//! `headwater topics`: lists, describes and changes topics.

mod context;
mod copy;
mod count;
mod delete_key;
mod details;
mod erase_key;
mod estimates;
mod purge;
mod replicate;
mod subjects;

use std::collections::BTreeMap;
use std::io::IsTerminal as _;
use std::process::ExitCode;

use headwater_base::config::delete_protection;
use headwater_client::admin::{AclResourceType, NewPartitions, NewTopic, OffsetSpec, ResourceType};
use headwater_client::{Admin, PartitionIndex, TopicPartition};
use headwater_platform::SubjectKind;
use headwater_tools::table::{Cell, Screen, Table};
use serde_json::json;

use super::arguments::refuse_name_before_verb;
use super::configs::{self, ConfigArguments};
use super::internal::{Listing, read_report};
use super::outcomes;
use crate::failure::Failure;
use crate::launch::first_topics::{self, FirstTopic};
use crate::remote::admin::{READ_ALL, about_topic};
use crate::remote::ownership::ForceOption;
use crate::remote::registry::{self, RegistryOption};
use crate::remote::servers::{ServerOption, ask};
use crate::remote::topic;
use crate::remote::watch::Watch;
use crate::terminal::OutputFormat;
use context::Context;
use headwater_health::words::things;
use replicate::{MIN_ISR, warn_of_min_isr};

const ESTIMATES_NOTE: &str =
    "~ includes compacted records or transaction markers. `headwater topics count` is exact.\n";
const MARKERS_NOTE: &str =
    "A SQL query writes no markers after SET 'processing.guarantee' = 'at_least_once'.\n";
/// The subcommands whose names, without further arguments, also describe a topic of that name.
pub const VERBS_AS_NAMES: [&str; 5] = ["count", "purge", "delete-key", "erase-key", "copy"];

/// Arguments of `topics`.
#[derive(Debug, clap::Args)]
pub struct TopicsArguments {
    #[command(flatten)]
    pub server: ServerOption,
    /// The output format.
    #[arg(long, global = true, value_enum, default_value_t = OutputFormat::Text)]
    pub format: OutputFormat,
    /// Describe this topic.
    pub name: Option<String>,
    /// On a terminal, also list the internal topics of the services.
    #[arg(long, short)]
    pub all: bool,
    /// What to change; without it topics are listed.
    #[command(subcommand)]
    pub command: Option<TopicsCommand>,
    /// Set if the name is one of [`VERBS_AS_NAMES`]. It is shown unless there is such a topic.
    #[arg(skip)]
    pub usage_error: Option<clap::Error>,
}

/// Changes of topics.
#[derive(Debug, clap::Subcommand)]
pub enum TopicsCommand {
    /// List topics, as without a command.
    List {
        /// On a terminal, also list the internal topics of the services.
        #[arg(long, short)]
        all: bool,
    },
    /// Create topics.
    Create {
        /// Their names, with a number of partitions or without.
        #[arg(
            required = true, value_name = "NAME[:PARTITIONS]", value_parser = first_topics::parse
        )]
        topics: Vec<FirstTopic>,
        /// The number of partitions for names that have none.
        #[arg(long, short, value_parser = clap::value_parser!(i32).range(1..))]
        partitions: Option<i32>,
        /// The number of replicas of each partition.
        #[arg(long, short, value_parser = clap::value_parser!(i16).range(1..))]
        replication_factor: Option<i16>,
        /// A setting of the topics, such as cleanup.policy=compact; can be repeated.
        #[arg(long, short, value_name = "SETTING=VALUE", value_parser = configs::assignment)]
        config: Vec<(String, String)>,
    },
    /// Show or change the settings of a topic, or add partitions.
    Config {
        #[command(flatten)]
        config: ConfigArguments,
        /// Add partitions until the topic has this many.
        #[arg(
            long,
            short,
            value_name = "COUNT",
            value_parser = clap::value_parser!(i32).range(1..)
        )]
        partitions: Option<i32>,
        #[command(flatten)]
        force: ForceOption,
    },
    /// Show the leader, the replicas and the ISR of each partition.
    #[command(visible_alias = "show")]
    Describe {
        /// The topics; without names, all except the internal ones.
        names: Vec<String>,
        /// Also show offsets, sizes, the partitioner, the key format and the subjects.
        #[arg(long)]
        details: bool,
        #[command(flatten)]
        registry: RegistryOption,
    },
    /// Count the committed records of topics exactly, by reading them.
    Count {
        #[arg(required = true)]
        names: Vec<String>,
    },
    /// Create a topic with the settings, schemas and committed records of another.
    Copy(copy::CopyArguments),
    /// Give partitions more replicas, or with --lower fewer, and wait until these are in sync.
    Replicate(replicate::ReplicateArguments),
    /// Delete the records of a topic, and keep the topic.
    Purge(purge::PurgeArguments),
    /// Write a tombstone to every partition that has a key.
    DeleteKey(delete_key::DeleteKeyArguments),
    /// Remove all records of a key from a topic with key versions, and from its disks.
    EraseKey(erase_key::EraseKeyArguments),
    /// Delete topics with all their records.
    Delete {
        /// Their names.
        #[arg(required = true)]
        names: Vec<String>,
        #[command(flatten)]
        force: ForceOption,
    },
}

pub fn run(arguments: &TopicsArguments) -> Result<ExitCode, Failure> {
    refuse_name_before_verb(arguments.name.as_ref(), arguments.command.is_some())?;
    let implied = match &arguments.name {
        Some(name) => TopicsCommand::Describe {
            names: vec![name.clone()],
            details: false,
            registry: RegistryOption::default(),
        },
        None => TopicsCommand::List { all: arguments.all },
    };
    let command = arguments.command.as_ref().unwrap_or(&implied);
    let outcome = ask(&arguments.server, async |runtime, mut given| {
        registry::remove_settings(&mut given);
        let watch = Watch::of_cluster(&runtime, &given)?;
        let admin = Admin::from_properties(&runtime, &given)?;
        let context =
            Context { runtime, given, admin, server: &arguments.server, format: arguments.format };
        watch.run(Box::pin(execute(command, &context))).await
    });

    match (outcome, &arguments.usage_error) {
        (Err(_), Some(error)) => error.exit(),
        (outcome, _) => outcome,
    }
}

async fn execute(command: &TopicsCommand, context: &Context<'_>) -> Result<ExitCode, Failure> {
    let (admin, format) = (&context.admin, context.format);
    match command {
        TopicsCommand::List { all } => list(admin, context.server, *all, format).await,
        TopicsCommand::Config { config, partitions, force } => {
            if partitions.is_some() || config.may_expire_rows() {
                context.require_no_owner(&config.name, force).await?;
            }
            if let Some(total) = *partitions {
                // Partitions cannot be removed again.
                if config.has_changes() {
                    config.validate_for_topic(admin).await?;
                }
                add_partitions(context, &config.name, total).await?;
                if !config.has_changes() {
                    let outcome = std::iter::once((config.name.clone(), Ok(())));
                    return report_outcomes("Configured", format, outcome);
                }
            }
            let code = config.run(admin, ResourceType::Topic, format).await?;
            warn_of_unenforced_protection(context, &config.name, &config.settings).await;
            Ok(code)
        }
        TopicsCommand::Describe { names, details, registry } => {
            let names = if names.is_empty() { all_names(admin).await? } else { names.clone() };
            if *details {
                details::run(context, &names, registry).await
            } else {
                describe(admin, &names, format).await
            }
        }
        TopicsCommand::Create { topics, partitions, replication_factor, config } => {
            let wanted = topics.iter().map(|(name, own)| NewTopic {
                partitions: own.or(*partitions),
                replication_factor: *replication_factor,
                configs: config
                    .iter()
                    .map(|(name, value)| (name.clone(), Some(value.clone())))
                    .collect(),
                ..NewTopic::new(name)
            });

            let made = admin.create_topics(wanted.collect(), false).await?;
            if replication_factor.is_some() && config.iter().all(|(name, _)| name != MIN_ISR) {
                for topic in made.iter().filter_map(|(_, outcome)| outcome.as_ref().ok()) {
                    let inherited = topic.configs.iter().flatten().find(|it| it.name == MIN_ISR);
                    let min_isr = inherited.and_then(|it| it.value.as_deref());
                    warn_of_min_isr(&topic.name, topic.replication_factor.into(), min_isr);
                }
            }

            if let Some((name, _)) = made.iter().find(|(_, outcome)| outcome.is_ok()) {
                warn_of_unenforced_protection(context, name, config).await;
            }

            report_outcomes(
                "Created",
                format,
                made.into_iter().map(|(name, outcome)| (name, outcome.map(drop))),
            )
        }
        TopicsCommand::Count { names } => count::run(context, names).await,
        TopicsCommand::Copy(arguments) => arguments.run(context).await,
        TopicsCommand::Replicate(arguments) => arguments.run(context).await,
        TopicsCommand::Purge(arguments) => arguments.run(context).await,
        TopicsCommand::DeleteKey(arguments) => arguments.run(context).await,
        TopicsCommand::EraseKey(arguments) => arguments.run(context).await,
        TopicsCommand::Delete { names, force } => {
            for name in names {
                context.require_no_owner(name, force).await?;
            }
            report_outcomes("Deleted", format, admin.delete_topics(names).await?.into_iter())
        }
    }
}

async fn add_partitions(context: &Context<'_>, topic: &str, total: i32) -> Result<(), Failure> {
    let Context { runtime, given, admin, .. } = context;
    // The controller decides whether the topic exists; a broker may not know a new one yet.
    if let Ok(described) = topic::describe(admin, topic).await
        && described.partitions.len() < total as usize
        && let keys = topic::newest_keys(runtime, given, &described).await.unwrap_or_default()
        && keys.is_none_or(|it| it.distinct_keys() > 0)
    {
        eprintln!(
            "Warning: with {total} partitions, new records of {topic} may go to other partitions \
             than earlier ones with the same keys."
        );
    }

    let wanted = NewPartitions { topic: topic.to_owned(), total, assignments: None };
    for (_, outcome) in admin.create_partitions(vec![wanted], false).await? {
        outcome.map_err(|error| about_topic(topic, &error))?;
    }
    Ok(())
}

/// Warns if `settings` protect a topic against deletion, and some brokers do not enforce that.
async fn warn_of_unenforced_protection(
    context: &Context<'_>,
    topic: &str,
    settings: &[(String, String)],
) {
    let protects = |(name, value): &(String, String)| {
        name == delete_protection::SETTING && delete_protection::is_enabled(Some(value))
    };
    let Context { admin, runtime, .. } = context;

    if settings.iter().any(protects)
        && let Some(warning) = headwater_operations::delete_protection::warning(
            admin,
            runtime,
            &[topic.to_owned()],
            true,
        )
        .await
    {
        eprintln!("Warning: {warning}");
    }
}

/// Prints a line for each topic. The exit code is 0 if all succeeded.
fn report_outcomes(
    done: &str,
    format: OutputFormat,
    outcomes: impl Iterator<Item = (String, headwater_client::Result<()>)>,
) -> Result<ExitCode, Failure> {
    let outcomes = outcomes
        .map(|(name, outcome)| (name.clone(), outcome.map_err(|error| about_topic(&name, &error))));
    outcomes::report(done, "topic", format, outcomes)
}

async fn all_names(admin: &Admin) -> Result<Vec<String>, Failure> {
    let mut names: Vec<String> =
        admin.list_topics(false).await?.into_iter().map(|topic| topic.name).collect();
    names.sort();
    Ok(names)
}

async fn describe(
    admin: &Admin,
    names: &[String],
    format: OutputFormat,
) -> Result<ExitCode, Failure> {
    let ids = |ids: &[i32]| ids.iter().map(i32::to_string).collect::<Vec<_>>().join(",");
    let mut table = Table::new(&["TOPIC", "PARTITION", "LEADER", "REPLICAS", "ISR"]);
    let mut partitions = Vec::new();
    for (name, described) in admin.describe_topics(names).await? {
        for it in described.map_err(|error| about_topic(&name, &error))?.partitions {
            let leader = it.leader.map_or("none".to_owned(), |id| id.to_string());
            table.row([
                name.clone(),
                it.index.to_string(),
                leader,
                ids(&it.replicas),
                ids(&it.isr),
            ]);
            partitions.push(json!({
                "topic": name, "partition": it.index, "leader": it.leader, "replicas": it.replicas, "isr": it.isr
            }));
        }
    }
    format.print(&text(table.render(Screen::of_process()), names), &partitions.into())?;
    Ok(ExitCode::SUCCESS)
}

fn text(table: String, names: &[String]) -> String {
    if names.is_empty() { "There is no topic.\n".to_owned() } else { table }
}

async fn list(
    admin: &Admin,
    server: &ServerOption,
    shows_all: bool,
    format: OutputFormat,
) -> Result<ExitCode, Failure> {
    let names = all_names(admin).await?;
    let mut topics: BTreeMap<String, (usize, Option<i64>)> = BTreeMap::new();
    let (mut led, mut offline) = (Vec::new(), Vec::new());
    let mut online = Vec::new();

    for (topic, described) in admin.describe_topics(&names).await? {
        // Skip a topic that was deleted in the meantime.
        let Ok(described) = described else { continue };
        for it in &described.partitions {
            let partition =
                TopicPartition { topic: topic.clone(), partition: PartitionIndex(it.index) };
            if it.leader.is_some() { led.push(partition) } else { offline.push(partition) }
        }
        let is_online = described.partitions.iter().all(|it| it.leader.is_some());
        topics.insert(topic, (described.partitions.len(), is_online.then_some(0)));
        online.extend(is_online.then_some(described));
    }

    for (end, sign) in [(OffsetSpec::Latest, 1), (OffsetSpec::Earliest, -1)] {
        let asked = led.iter().map(|partition| (partition.clone(), end)).collect();
        for (partition, listed) in admin.list_offsets(asked, READ_ALL).await {
            let (_, records) = topics.entry(partition.topic).or_default();
            *records = records.zip(listed.ok()).map(|(sum, listed)| sum + sign * listed.offset);
        }
    }

    // A pipe gets plain numbers.
    let marks_estimates = format == OutputFormat::Text && std::io::stdout().is_terminal();
    online.retain(|it| marks_estimates && topics[&it.name].1 > Some(0));
    let estimated = estimates::estimated_topics(admin, &online).await;

    let report = read_report(server).await;
    let has_results =
        report.jobs().any(|it| it.subject.kind == SubjectKind::Query && !it.outputs.is_empty());

    let mut listing = Listing::new(
        AclResourceType::Topic,
        &["TOPIC", "PARTITIONS", "RECORDS"],
        shows_all,
        report,
    );
    let mut listed = Vec::new();
    for (topic, (partitions, records)) in topics {
        listed.push(json!({ "topic": topic, "partitions": partitions, "records": records }));
        let mark = if estimated.contains(&topic) { "~" } else { "" };
        let records = records.map_or("?".to_owned(), |sum| format!("{mark}{sum}"));
        listing.row(&topic, [partitions.to_string(), records].map(Cell::from));
    }

    let table = listing.render(Screen::of_process());
    let note = if table.contains('~') { ESTIMATES_NOTE } else { "" };
    let advice = if has_results && !note.is_empty() { MARKERS_NOTE } else { "" };
    format.print(&text(table + note + advice, &names), &listed.into())?;

    match offline.first() {
        None => Ok(ExitCode::SUCCESS),
        Some(first) => Err(Failure(format!(
            "{} without a leader, such as {first}. `headwater status` shows the nodes.",
            things(offline.len() as u64, "partition")
        ))),
    }
}
