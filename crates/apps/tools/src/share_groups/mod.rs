//! `kafka-share-groups`: lists, describes and deletes share groups, and resets their start offsets
//! (`org.apache.kafka.tools.consumer.group.ShareGroupCommand`).

mod change;
mod describe;
mod options;

use headwater_client::{Admin, Error};
use headwater_protocol::messages::list_groups_response::ListedGroup;

use crate::cluster::{admin_config, client_properties, with_admin};
use crate::command_line::usage;
use crate::console::{Console, Stop, Thrown};
use crate::consumer_groups::{all_groups, print_error};
use crate::format::Format;
use crate::java::{hash_order, string_hash};
use crate::jopt::{OptionSet, parse};
use crate::listing::{self, Listing};

const STATES: [&str; 3] = ["Stable", "Dead", "Empty"];
const LIST_COLUMNS: &[listing::Column] = &[listing::GROUP, listing::text("STATE", "state", 0)];

const EXECUTION_EXCEPTION: &str = "java.util.concurrent.ExecutionException";
const RUNTIME_EXCEPTION: &str = "java.lang.RuntimeException";

pub fn main(arguments: &[String], console: &mut Console) -> i32 {
    Stop::uncaught(run(arguments, console), console)
}

fn run(arguments: &[String], console: &mut Console) -> Result<(), Stop> {
    let (format, arguments) = crate::format::take(arguments)?;
    let options = parse(options::OPTIONS, false, &arguments)?;
    options::check(console, &options, &arguments)?;
    let outcome = connect(&options, format, console);
    let Err(Stop::Thrown(thrown)) = outcome else { return outcome };
    if thrown.class == Thrown::illegal_argument("").class {
        return Err(usage(console, options.rows(), thrown.text()));
    }
    print_error(console, &format!("Executing share group command failed due to {}", thrown.text()));
    console.error_line(thrown.described());
    thrown.tell_cause(console);
    Ok(())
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
        } else if options.has("describe") {
            describe::describe(admin, options, format, console).await
        } else if options.has("delete") {
            change::delete_groups(admin, options, console).await
        } else if options.has("reset-offsets") {
            change::reset_offsets(admin, options, format, console).await
        } else {
            change::delete_offsets(admin, options, format, console).await
        }
    })
}

async fn list(
    admin: &Admin,
    options: &OptionSet<'_>,
    format: Format,
    console: &mut Console,
) -> Result<(), Stop> {
    if format == Format::Kafka && !options.has("state") {
        share_groups(admin).await?.iter().for_each(|group| console.line(&group.group_id));
        return Ok(());
    }
    let wanted = options.value("state")?.unwrap_or_default();
    let state = |name: &str| {
        STATES.into_iter().find(|state| state.eq_ignore_ascii_case(name.trim())).map(str::to_owned)
    };
    let states: Option<Vec<String>> =
        wanted.split(',').filter(|_| !wanted.is_empty()).map(state).collect();
    let invalid =
        || format!("Invalid state list '{wanted}'. Valid states are: {}", STATES.join(", "));
    let states = states.ok_or_else(|| Thrown::illegal_argument(invalid()))?;
    let mut listing = Listing::new(LIST_COLUMNS);
    listing.rows.extend(
        groups_in(admin, &states)
            .await?
            .into_iter()
            .map(|group| vec![group.group_id, group.group_state]),
    );
    listing.show(format, console);
    Ok(())
}

/// Lists the share groups that are in one of `states`, or all if `states` is empty, in the order in
/// which Kafka's tool prints them.
async fn groups_in(admin: &Admin, states: &[String]) -> Result<Vec<ListedGroup>, Thrown> {
    let groups = all_groups(admin, states, &["Share".to_owned()])
        .await
        .map_err(|it| it.wrapped(EXECUTION_EXCEPTION))?;
    Ok(hash_order(groups, |group| string_hash(&group.group_id)))
}

async fn share_groups(admin: &Admin) -> Result<Vec<ListedGroup>, Thrown> {
    groups_in(admin, &[]).await.map_err(|thrown| thrown.wrapped(RUNTIME_EXCEPTION))
}

/// Wraps an error in an `ExecutionException`, as Java's `Future.get` does.
fn from_future(error: Error) -> Thrown {
    Thrown::from(error).wrapped(EXECUTION_EXCEPTION)
}
