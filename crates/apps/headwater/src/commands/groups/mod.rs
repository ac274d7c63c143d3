//! `headwater groups`: shows the offsets and the lag of groups.

mod lag;
mod members;
mod reset;
mod uncommitted;

use std::collections::{BTreeMap, BTreeSet};
use std::io::IsTerminal as _;
use std::process::ExitCode;

use headwater_client::admin::{AclResourceType, OffsetSpec, ResourceType};
use headwater_client::config::properties;
use headwater_client::{Admin, Consumer, ErrorCode};
use headwater_tools::diagnosis::Topics;
use headwater_tools::json::Json;
use headwater_tools::table::{Cell, Screen, Table};

use super::arguments::refuse_name_before_verb;
use super::configs::ConfigArguments;
use super::internal::{Listing, read_report};
use super::outcomes;
use crate::failure::Failure;
use crate::remote::admin::READ_ALL;
use crate::remote::ownership::{ForceOption, require_free_group};
use crate::remote::servers::{ServerOption, ask};
use crate::remote::watch::Watch;
use crate::terminal::{self, OutputFormat};
pub use lag::without_commits;
use lag::{GroupLag, Position, group_type, max_lag, read};
use uncommitted::UncommittedPartition;

/// Arguments of `groups`.
#[derive(Debug, clap::Args)]
pub struct GroupsArguments {
    #[command(flatten)]
    pub server: ServerOption,
    /// Show this group's offset and lag in each partition.
    pub group: Option<String>,
    /// The same as GROUP.
    #[arg(long = "group", value_name = "GROUP", conflicts_with = "group")]
    pub group_flag: Option<String>,
    /// The output format.
    #[arg(long, global = true, value_enum, default_value_t = OutputFormat::Text)]
    pub format: OutputFormat,
    /// On a terminal, also list the internal groups of the services.
    #[arg(long, short)]
    pub all: bool,
    #[command(subcommand)]
    pub command: Option<GroupsCommand>,
    /// Set if the group's name is `help`, or a subcommand that lacks its argument. The help or the
    /// error is shown unless there is such a group.
    #[arg(skip)]
    pub usage_error: Option<clap::Error>,
}

#[derive(Debug, clap::Subcommand)]
pub enum GroupsCommand {
    /// List groups, as without a command.
    List {
        /// On a terminal, also list the internal groups of the services.
        #[arg(long, short)]
        all: bool,
    },
    /// Show a group's offset and lag in each partition.
    #[command(visible_alias = "show")]
    Describe {
        name: String,
        /// Show the members of a consumer group with their partitions instead.
        #[arg(long)]
        members: bool,
    },
    /// Show or change the settings of a group, such as those of a queue. The group need not exist
    /// yet.
    Config(ConfigArguments),
    /// Move the committed offsets of a group that has no members.
    Reset(reset::ResetArguments),
    /// Delete groups that have no members, with their offsets.
    Delete {
        #[arg(required = true)]
        names: Vec<String>,
        /// Delete only the offsets of this topic, which no member may be subscribed to.
        #[arg(long)]
        topic: Option<String>,
        #[command(flatten)]
        force: ForceOption,
    },
}

/// A lag as a number, or as a range if partitions without a committed offset have records.
fn lag_cell(positions: &[Position], uncommitted: &[UncommittedPartition]) -> Cell {
    let lag = total_lag(positions);
    Cell::lag(match max_lag(uncommitted) {
        0 => lag.to_string(),
        more => format!("{lag} to {}", lag + more),
    })
}

/// Removes the partitions without a committed offset from piped output, because scripts expect a
/// number in each cell. Warns if they may have lag.
fn omit_uncommitted(lag: &mut GroupLag) {
    let omitted = max_lag(&std::mem::take(&mut lag.uncommitted));
    if omitted > 0 {
        let id = lag.group.group_id.escape_debug();
        eprintln!(
            "Warning: group {id} has assigned partitions without a committed offset, so its lag \
             may be higher by up to {omitted}."
        );
    }
}

fn total_lag(positions: &[Position]) -> i64 {
    positions.iter().map(|position| position.lag).sum()
}

pub fn run(arguments: &GroupsArguments) -> Result<ExitCode, Failure> {
    match (execute(arguments), &arguments.usage_error) {
        // The help needs no cluster.
        (Err(_), Some(help)) if !help.use_stderr() => help.exit(),
        (outcome, _) => outcome,
    }
}

fn require_no_owner(
    GroupsArguments { server, command, .. }: &GroupsArguments,
) -> Result<(), Failure> {
    match command {
        Some(GroupsCommand::Delete { names, force, .. }) => {
            names.iter().try_for_each(|name| require_free_group(server, name, force))
        }
        Some(GroupsCommand::Reset(reset)) if reset.execute => {
            require_free_group(server, &reset.name, &reset.force)
        }
        _ => Ok(()),
    }
}

fn execute(arguments: &GroupsArguments) -> Result<ExitCode, Failure> {
    let named = arguments.group.as_ref().or(arguments.group_flag.as_ref());
    refuse_name_before_verb(named, arguments.command.is_some())?;
    require_no_owner(arguments)?;

    let format = arguments.format;
    ask(&arguments.server, async |runtime, mut given| {
        // The audit log tells a reset from a consumer's commit by this prefix of the client id.
        if matches!(arguments.command, Some(GroupsCommand::Reset(_))) {
            given.insert("client.id".to_owned(), "adminclient-headwater".to_owned());
        }
        let admin = Admin::from_properties(&runtime, &given)?;

        let mut settings = given.clone();
        settings.retain(|name, _| !name.starts_with("group."));
        settings.extend(properties([
            ("enable.auto.commit", "false"),
            ("auto.offset.reset", "none"),
            ("isolation.level", "read_uncommitted"),
            ("fetch.max.wait.ms", "10"),
        ]));
        let new_consumer = || Consumer::from_properties(&runtime, &settings);

        let work = async {
            let (named, shows_all) = match &arguments.command {
                Some(GroupsCommand::Config(config)) => {
                    return config.run(&admin, ResourceType::Group, format).await;
                }
                Some(GroupsCommand::Delete { names, topic: None, .. }) => {
                    return delete(&admin, names, format).await;
                }
                Some(GroupsCommand::Delete { names, topic: Some(topic), .. }) => {
                    return delete_offsets(&admin, names, topic, format).await;
                }
                Some(GroupsCommand::Describe { name, members: true }) => {
                    return members::show(&admin, name, format).await;
                }
                Some(GroupsCommand::Reset(reset)) => {
                    return reset.run(&admin, runtime.wall_clock_ms(), format).await;
                }
                Some(GroupsCommand::Describe { name, .. }) => (Some(name), true),
                Some(GroupsCommand::List { all }) => (None, *all || arguments.all),
                None => (named, arguments.all),
            };

            let mut groups = read(&admin, named, new_consumer).await?;
            if let Some(error) = arguments.usage_error.as_ref().filter(|_| groups.is_empty()) {
                error.exit();
            }

            // If this showed that group instead, any user could change what other scripts list.
            if matches!(arguments.command, Some(GroupsCommand::List { .. }))
                && groups.iter().any(|it| it.group.group_id == "list")
            {
                eprintln!(
                    "These are all groups. `headwater groups --group list` shows the group list."
                );
            }

            warn_of_deleted_records(&admin, &groups).await;

            if matches!(format, OutputFormat::Text) && !std::io::stdout().is_terminal() {
                groups.iter_mut().for_each(omit_uncommitted);
            }
            terminal::print(&match (format, named, &groups[..]) {
                (_, Some(name), []) => return Err(no_group(name)),
                (OutputFormat::Json, ..) => {
                    let groups = groups.iter().map(json);
                    format!("{}\n", Json::Array(groups.collect()))
                }
                (_, Some(name), [lag, ..])
                    if lag.positions.is_empty() && lag.uncommitted.is_empty() =>
                {
                    format!("Group {name} has committed no offset.\n")
                }
                (_, Some(_), [lag, ..]) => partition_table(lag).render(Screen::of_process()),
                (_, None, _) => list(&groups, shows_all, &arguments.server).await,
            })?;
            Ok(ExitCode::SUCCESS)
        };

        Watch::new(&runtime, &given, Topics::All)?.run(work).await
    })
}

fn no_group(name: &str) -> Failure {
    Failure(format!("There is no group {name}. `headwater groups` lists them."))
}

async fn delete(
    admin: &Admin,
    names: &[String],
    format: OutputFormat,
) -> Result<ExitCode, Failure> {
    let deleted = admin.delete_groups(names).await.into_iter().map(|(name, outcome)| {
        let outcome = outcome.map_err(|error| match error.code() {
            Some(ErrorCode::GroupIdNotFound) => no_group(&name),
            Some(ErrorCode::NonEmptyGroup) => {
                Failure(format!("Group {name} has members. Stop them first."))
            }
            _ => Failure::about(format!("group {name}"), error),
        });
        (name, outcome)
    });
    outcomes::report("Deleted", "group", format, deleted)
}

async fn delete_offsets(
    admin: &Admin,
    names: &[String],
    topic: &str,
    format: OutputFormat,
) -> Result<ExitCode, Failure> {
    let delete = async |name: &String| {
        let about_group = |error: headwater_client::Error| match error.code() {
            Some(ErrorCode::GroupSubscribedToTopic) => {
                Failure(format!("Group {name} has members that read {topic}. Stop them first."))
            }
            _ => Failure::about(format!("group {name}"), error),
        };

        let committed = admin.list_group_offsets(name, None, false).await.map_err(about_group)?;
        let partitions = committed.into_iter().map(|(partition, _)| partition);
        let partitions = Vec::from_iter(partitions.filter(|partition| partition.topic == topic));
        if partitions.is_empty() {
            return Err(Failure(format!("Group {name} has no offsets of the topic {topic}.")));
        }

        let deleted = admin.delete_group_offsets(name, &partitions).await.map_err(about_group)?;
        deleted.into_iter().try_for_each(|(_, outcome)| outcome).map_err(about_group)
    };

    let mut deleted = Vec::new();
    for name in names {
        deleted.push((name.clone(), delete(name).await));
    }
    let done = format!("Deleted the offsets of the topic {topic} from");
    outcomes::report(&done, "group", format, deleted)
}

/// The lag counts from the committed offset, as in Kafka's tools, also if that record is gone.
async fn warn_of_deleted_records(admin: &Admin, groups: &[GroupLag]) {
    let behind = groups.iter().flat_map(|lag| &lag.positions).filter(|position| position.lag > 0);
    let partitions = BTreeSet::from_iter(behind.map(|position| position.partition.clone()));
    let asked = partitions.into_iter().map(|it| (it, OffsetSpec::Earliest)).collect();
    let starts = BTreeMap::from_iter(admin.list_offsets(asked, READ_ALL).await);

    let deleted_of = |position: &Position| {
        let start = starts.get(&position.partition)?.as_ref().ok()?.offset;
        Some((start - position.committed).clamp(0, position.lag.max(0)))
    };
    let deleted = groups.iter().map(|lag| (lag, lag.positions.iter().filter_map(deleted_of).sum()));
    let affected: Vec<(_, i64)> = deleted.filter(|(_, deleted)| *deleted > 0).collect();

    match &affected[..] {
        [] => {}
        [(lag, deleted)] => eprintln!(
            "Warning: {deleted} offsets of the lag of {} were deleted before the group read them, \
             so {} remain.",
            lag.group.group_id.escape_debug(),
            total_lag(&lag.positions) - deleted
        ),
        [(first, _), others @ ..] => eprintln!(
            "Warning: the lags of {} and {} more include deleted offsets. `headwater groups NAME` \
             says how many remain.",
            first.group.group_id.escape_debug(),
            others.len()
        ),
    }
}

async fn list(groups: &[GroupLag], shows_all: bool, server: &ServerOption) -> String {
    if groups.is_empty() {
        return "There is no group.\n".to_owned();
    }
    let mut listing = Listing::new(
        AclResourceType::Group,
        &["GROUP", "TYPE", "STATE", "PARTITIONS", "LAG"],
        shows_all,
        read_report(server).await,
    );
    for GroupLag { group, positions, uncommitted } in groups {
        let state = Cell::group_state(&group.group_state);
        let partitions = positions.len() + uncommitted.len();
        let lag = lag_cell(positions, uncommitted);
        listing.row(
            &group.group_id,
            [group_type(group).into(), state, partitions.to_string().into(), lag],
        );
    }
    if groups.iter().all(|it| matches!(&*group_type(&it.group), "classic" | "consumer")) {
        listing.table.leave_out("TYPE");
    }
    listing.render(Screen::of_process())
}

fn json(GroupLag { group, positions, uncommitted }: &GroupLag) -> Json {
    let without_commit = |it: &UncommittedPartition| {
        Json::object([
            ("topic", Json::text(&it.partition.topic)),
            ("partition", Json::integer(it.partition.partition.0.into())),
            ("end", Json::integer(it.end)),
            ("maxLag", Json::integer(it.max_lag)),
        ])
    };
    let partition = |it: &Position| {
        Json::object([
            ("topic", Json::text(&it.partition.topic)),
            ("partition", Json::integer(it.partition.partition.0.into())),
            ("committed", Json::integer(it.committed)),
            ("end", Json::integer(it.end)),
            ("lag", Json::integer(it.lag)),
        ])
    };

    let mut members = vec![
        ("group", Json::text(&group.group_id)),
        ("type", Json::text(group_type(group))),
        ("state", Json::text(&group.group_state)),
        ("lag", Json::integer(total_lag(positions))),
        ("partitions", Json::Array(positions.iter().map(partition).collect())),
    ];
    if !uncommitted.is_empty() {
        members
            .push(("uncommitted", Json::Array(uncommitted.iter().map(without_commit).collect())));
    }

    Json::Object(members.into_iter().map(|(name, value)| (name.to_owned(), value)).collect())
}

fn partition_table(GroupLag { group, positions, uncommitted }: &GroupLag) -> Table {
    let committed = if group_type(group) == "share" { "START" } else { "COMMITTED" };
    let mut table = Table::new(&["TOPIC", "PARTITION", committed, "END", "LAG"]);

    let mut rows = BTreeMap::new();
    for it in positions {
        rows.insert(
            &it.partition,
            (it.committed.to_string(), it.end, Cell::lag(it.lag.to_string())),
        );
    }
    for it in uncommitted {
        rows.insert(
            &it.partition,
            ("-".to_owned(), it.end, lag_cell(&[], std::slice::from_ref(it))),
        );
    }

    for (partition, (committed, end, lag)) in rows {
        let cells = [
            partition.topic.clone(),
            partition.partition.0.to_string(),
            committed,
            end.to_string(),
        ];
        table.row(cells.into_iter().map(Cell::from).chain([lag]));
    }

    if positions.len() + uncommitted.len() > 1 {
        table.row(
            ["all", "", "", ""]
                .into_iter()
                .map(Cell::from)
                .chain([lag_cell(positions, uncommitted)]),
        );
    }
    table
}
