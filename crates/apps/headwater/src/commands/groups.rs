//! `headwater groups`: how far groups are, and in which partitions they are behind.

use std::collections::BTreeMap;
use std::process::ExitCode;

use headwater_client::admin::OffsetSpec;
use headwater_client::{Admin, TopicPartition};
use headwater_tools::console::Console;
use headwater_tools::json::Json;
use headwater_tools::table::{Cell, Table};

use crate::failure::Failure;
use crate::remote::admin::{READ_ALL, administer};
use crate::remote::servers::ServerOption;
use crate::terminal::OutputFormat;

/// Arguments of `groups`.
#[derive(Debug, clap::Args)]
pub struct GroupsArguments {
    #[command(flatten)]
    pub server: ServerOption,
    /// Show where this one stands in each partition.
    pub group: Option<String>,
    /// For a person, or for a program.
    #[arg(long, value_enum, default_value_t = OutputFormat::Text)]
    pub format: OutputFormat,
}

/// Where a group stands in a partition.
struct Position {
    partition: TopicPartition,
    committed: i64,
    end: i64,
}

impl Position {
    fn lag(&self) -> i64 {
        (self.end - self.committed).max(0)
    }
}

pub fn run(arguments: &GroupsArguments) -> Result<ExitCode, Failure> {
    administer(&arguments.server, async |admin| {
        let mut console = Console::standard();
        let mut known = admin.list_groups(&[], &[]).await?;
        if let Some(group) = &arguments.group {
            known.retain(|it| it.group_id == *group);
            if known.is_empty() {
                return Err(Failure(format!("There is no group {group}. `headwater groups` lists them.")));
            }
        }
        if arguments.format == OutputFormat::Json {
            let mut groups = Vec::new();
            for it in &known {
                groups.push(json(&it.group_id, &it.group_state, &positions(&admin, &it.group_id).await?));
            }
            console.line(Json::Array(groups).to_string());
            console.flush();
            return Ok(ExitCode::SUCCESS);
        }
        let table = match &arguments.group {
            Some(group) => {
                let positions = positions(&admin, group).await?;
                if positions.is_empty() {
                    console.line(format!("Group {group} has committed no offset."));
                }
                one(&positions)
            }
            None => {
                let mut table = Table::new(&["GROUP", "STATE", "PARTITIONS", "LAG"]);
                for group in &known {
                    let positions = positions(&admin, &group.group_id).await?;
                    let lag: i64 = positions.iter().map(Position::lag).sum();
                    let (id, state) = (Cell::from(&*group.group_id), Cell::group_state(&group.group_state));
                    table.row([id, state, positions.len().to_string().into(), Cell::lag(lag.to_string())]);
                }
                table
            }
        };
        if known.is_empty() {
            console.line("There is no group.");
        }
        table.show(&mut console);
        console.flush();
        Ok(ExitCode::SUCCESS)
    })
}

fn json(group: &str, state: &str, positions: &[Position]) -> Json {
    let partition = |it: &Position| {
        Json::object([
            ("topic", Json::text(&it.partition.topic)),
            ("partition", Json::Number(it.partition.partition.0.into())),
            ("committed", Json::Number(it.committed)),
            ("end", Json::Number(it.end)),
            ("lag", Json::Number(it.lag())),
        ])
    };
    Json::object([
        ("group", Json::text(group)),
        ("state", Json::text(state)),
        ("lag", Json::Number(positions.iter().map(Position::lag).sum())),
        ("partitions", Json::Array(positions.iter().map(partition).collect())),
    ])
}

fn one(positions: &[Position]) -> Table {
    let mut table = Table::new(&["TOPIC", "PARTITION", "COMMITTED", "END", "LAG"]);
    let mut row = |topic: &str, numbers: [String; 3], lag: i64| {
        let [partition, committed, end] = numbers.map(Cell::from);
        table.row([Cell::from(topic), partition, committed, end, Cell::lag(lag.to_string())]);
    };
    for it in positions {
        let numbers =
            [it.partition.partition.0.into(), it.committed, it.end].map(|number: i64| number.to_string());
        row(&it.partition.topic, numbers, it.lag());
    }
    if positions.len() > 1 {
        row("all", [const { String::new() }; 3], positions.iter().map(Position::lag).sum());
    }
    table
}

async fn positions(admin: &Admin, group: &str) -> Result<Vec<Position>, Failure> {
    let committed = admin.list_group_offsets(group, None, false).await?;
    let committed: BTreeMap<TopicPartition, i64> = committed
        .into_iter()
        .filter_map(|(partition, offset)| Some((partition, offset.ok()??.offset)))
        .collect();
    let asked = committed.keys().map(|partition| (partition.clone(), OffsetSpec::Latest)).collect();
    let ends = admin.list_offsets(asked, READ_ALL).await.into_iter();
    // A partition that was deleted has no end.
    let ends = ends.filter_map(|(partition, end)| Some((partition, end.ok()?.offset)));
    let mut positions: Vec<Position> = ends
        .map(|(partition, end)| Position {
            committed: committed.get(&partition).copied().unwrap_or(end),
            partition,
            end,
        })
        .collect();
    positions.sort_by(|a, b| a.partition.cmp(&b.partition));
    Ok(positions)
}
