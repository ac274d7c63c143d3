//! `kafka-streams-groups`: lists, describes and deletes streams groups, and resets their offsets
//! (`org.apache.kafka.tools.streams.StreamsGroupCommand`).

mod delete;
mod describe;
mod internal_topics;
mod options;
mod reset;
mod topology;

use std::collections::BTreeMap;

use headwater_base::TopicPartition;
use headwater_client::admin::CommittedOffset;
use headwater_client::{Admin, Error};
use headwater_protocol::messages::list_groups_response::ListedGroup;
use headwater_protocol::messages::streams_group_describe_response::{DescribedGroup, Subtopology};

use crate::cluster::{admin_config, client_properties, with_admin};
use crate::command_line::usage;
use crate::console::{Console, Stop, Thrown};
use crate::consumer_groups::describe::committed_offsets;
use crate::consumer_groups::{all_groups, print_error};
use crate::format::Format;
use crate::java::{hash_order, string_hash};
use crate::jopt::{OptionSet, parse};
use crate::listing::{self, Listing};

const STATES: [&str; 6] = ["Stable", "Dead", "Empty", "Assigning", "Reconciling", "NotReady"];
const STATE_COLUMNS: &[listing::Column] = &[listing::GROUP, listing::text("STATE", "state", 0)];

pub fn main(arguments: &[String], console: &mut Console) -> i32 {
    Stop::told(run(arguments, console).map(|()| 0), console)
}

fn run(arguments: &[String], console: &mut Console) -> Result<(), Stop> {
    let (format, arguments) = crate::format::take(arguments)?;
    let options = parse(options::OPTIONS, false, &arguments)?;
    let outcome = options::check(console, &options, &arguments)
        .and_then(|()| connect(&options, format, console));
    let Err(Stop::Thrown(thrown)) = outcome else { return outcome };
    if thrown.class == Thrown::illegal_argument("").class || thrown.class.starts_with("joptsimple.")
    {
        return Err(usage(console, options.rows(), thrown.text()));
    }
    print_error(
        console,
        &format!("Executing streams group command failed due to {}", thrown.text()),
    );
    console.error_line(thrown.described());
    thrown.tell_cause(console);
    Err(Stop::Exit(1))
}

fn connect(options: &OptionSet<'_>, format: Format, console: &mut Console) -> Result<(), Stop> {
    let (file, bootstrap) = (options.value("command-config")?, options.value("bootstrap-server")?);
    let mut properties = client_properties(file.as_deref(), bootstrap.as_deref())
        .map_err(|thrown| thrown.wrapped(RUNTIME_EXCEPTION))?;
    admin_config(&properties)?;
    let timeout_ms = options.long("timeout")?.unwrap_or_default().max(0);
    let request_ms: i64 =
        properties.get("request.timeout.ms").and_then(|text| text.parse().ok()).unwrap_or(30_000);
    properties.insert("default.api.timeout.ms".to_owned(), timeout_ms.to_string());
    properties.insert("request.timeout.ms".to_owned(), request_ms.min(timeout_ms).to_string());
    with_admin(&properties, async |admin| {
        if options.has("list") {
            list(admin, options, format, console).await
        } else if options.has("topology") {
            topology::describe(admin, options, format, console).await
        } else if options.has("describe") {
            describe::describe(admin, options, format, console).await
        } else if options.has("reset-offsets") {
            reset::reset(admin, options, format, console).await
        } else if options.has("delete") {
            delete::groups(admin, options, console).await
        } else {
            delete::offsets(admin, options, format, console).await
        }
    })
}

async fn list(
    admin: &Admin,
    options: &OptionSet<'_>,
    format: Format,
    console: &mut Console,
) -> Result<(), Stop> {
    let wanted = options.value("state")?.unwrap_or_default();
    let state =
        |name: &str| STATES.into_iter().find(|state| state.eq_ignore_ascii_case(name.trim()));
    let states: Option<Vec<&str>> =
        wanted.split(',').filter(|_| !wanted.is_empty()).map(state).collect();
    let states = states.ok_or_else(|| {
        Thrown::illegal_argument(format!(
            "Invalid state list '{wanted}'. Valid states are: {}",
            STATES.join(", ")
        ))
    })?;

    // Filter the groups by state in the client, because Apache Kafka's ListGroups filter does not
    // recognize the name NotReady.
    let mut groups = streams_groups(admin).await?;
    groups.retain(|group| states.is_empty() || states.contains(&group.group_state.as_str()));

    if format == Format::Kafka && !options.has("state") {
        groups.iter().for_each(|group| console.line(&group.group_id));
        return Ok(());
    }
    let mut listing = Listing::new(STATE_COLUMNS);
    listing.rows.extend(groups.into_iter().map(|group| vec![group.group_id, group.group_state]));
    listing.show(format, console);
    Ok(())
}

const RUNTIME_EXCEPTION: &str = "java.lang.RuntimeException";

/// Wraps an error in an `ExecutionException`, as Java's `Future.get` does.
fn from_future(error: Error) -> Thrown {
    Thrown::from(error).wrapped("java.util.concurrent.ExecutionException")
}

/// All streams groups, in Kafka's output order.
async fn streams_groups(admin: &Admin) -> Result<Vec<ListedGroup>, Thrown> {
    let groups = all_groups(admin, &[], &["Streams".to_owned()]).await;
    let groups = groups.map_err(|it| {
        it.wrapped("java.util.concurrent.ExecutionException").wrapped(RUNTIME_EXCEPTION)
    })?;
    Ok(hash_order(groups, |group| string_hash(&group.group_id)))
}

/// The groups that `--group` or `--all-groups` select.
async fn selected_groups(admin: &Admin, options: &OptionSet<'_>) -> Result<Vec<String>, Stop> {
    if options.has("all-groups") {
        return Ok(streams_groups(admin).await?.into_iter().map(|group| group.group_id).collect());
    }
    Ok(options.values("group")?)
}

pub(crate) async fn describe_group(admin: &Admin, group: &str) -> Result<DescribedGroup, Error> {
    let mut results = admin.describe_streams_groups(&[group.to_owned()]).await;
    results.pop().expect("a result for each group").1
}

fn subtopologies(group: &DescribedGroup) -> impl Iterator<Item = &Subtopology> {
    group.topology.iter().flat_map(|topology| topology.subtopologies.iter().flatten())
}

/// The group's committed offsets of source topics, without those of repartition topics.
async fn input_offsets(
    admin: &Admin,
    group: &str,
) -> Result<BTreeMap<TopicPartition, CommittedOffset>, Thrown> {
    let described = describe_group(admin, group)
        .await
        .map_err(|error| from_future(error).wrapped(RUNTIME_EXCEPTION))?;
    let mut offsets = committed_offsets(admin, group).await?;
    offsets.retain(|partition, _| {
        subtopologies(&described).any(|it| it.source_topics.contains(&partition.topic))
    });
    Ok(offsets)
}
