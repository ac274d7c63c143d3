//! The sink of a whole source, which is a group with an ordinary sink for each table.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{Catalog, Change, ConnectorPhase, SourceOrSink, is_mysql};
use crate::ast::{AllTables, ConnectorKind, TableMapping};
use crate::error::{Error, Result};
use crate::identifier::PUBLIC_SCHEMA;

/// Leaves room for a number in the 100 bytes of a sink's name.
const MAX_STEM_BYTES: usize = 94;

/// It has no connector. A new member gets the URL and the password of another one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SinkGroup {
    pub name: String,
    pub source: String,
    /// The namespace for the tables of the database's default schema.
    pub schema: String,
    pub keeps_history: bool,
    /// It also excludes the tables whose members were dropped.
    pub tables: AllTables,
    pub phase: ConnectorPhase,
    /// A paused group gets no members.
    pub is_paused: bool,
}

impl SinkGroup {
    /// The table that a member writes for one of the source's.
    fn destination(&self, source: &SourceOrSink, table: &TableMapping) -> TableMapping {
        let plain = |name: &str| name.replace(|it: char| !it.is_alphanumeric() && it != '-', "_");
        let default = match is_mysql(&source.database) {
            true => source.database.rsplit('/').next(),
            false => Some(PUBLIC_SCHEMA),
        };
        let schema = match table.schema.as_deref().filter(|it| Some(*it) != default) {
            Some(other) => format!("{}_{}", self.schema, plain(other)),
            None => self.schema.clone(),
        };
        let (sql_name, table) = (table.sql_name.clone(), plain(&table.table));
        TableMapping { schema: Some(schema), table, sql_name, columns: Vec::new() }
    }

    fn excludes(&self, table: &TableMapping) -> bool {
        self.tables.excludes(table.schema.as_deref().unwrap_or_default(), &table.table)
    }
}

impl Catalog {
    pub fn sink_group(&self, name: &str) -> Option<&SinkGroup> {
        self.sink_groups.get(name)
    }

    pub fn sink_groups(&self) -> impl Iterator<Item = &SinkGroup> {
        self.sink_groups.values()
    }

    pub fn members_of(&self, group: &str) -> Vec<&SourceOrSink> {
        self.connectors().filter(|it| it.group.as_deref() == Some(group)).collect()
    }

    /// The name and the table of each member that a group lacks, or has not finished creating.
    pub fn awaited_members(&self, group: &SinkGroup) -> Vec<(String, TableMapping)> {
        let Some(source) = self.connector(&group.source) else { return Vec::new() };
        let members = self.members_of(&group.name);
        let is_wanted = |table: &&TableMapping| {
            !group.excludes(table) && self.require_captured(&table.sql_name).is_ok()
        };

        let mut awaited = Vec::<(String, TableMapping)>::new();
        for table in source.tables.iter().filter(is_wanted) {
            match members.iter().find(|it| it.table(&table.sql_name).is_some()) {
                Some(member) if member.phase != ConnectorPhase::Creating => {}
                Some(member) => awaited.push((member.name.clone(), member.tables[0].clone())),
                None => {
                    let is_taken = |name: &str| {
                        self.has_source_or_sink(name) || awaited.iter().any(|(it, _)| it == name)
                    };
                    let name = member_name(&format!("{}_{}", group.name, table.sql_name), is_taken);
                    awaited.push((name, group.destination(source, table)));
                }
            }
        }
        awaited
    }

    fn has_source_or_sink(&self, name: &str) -> bool {
        self.connector(name).is_some() || self.sink_group(name).is_some()
    }

    /// Keeps the group of a member that is being dropped from creating it again.
    pub(super) fn exclude_member(&mut self, member: &SourceOrSink) {
        let key = &member.tables[0].sql_name;
        let table = self.capturer(key).and_then(|source| source.table(key)).cloned();
        if let Some((name, table)) = member.group.as_ref().zip(table)
            && let Some(group) = Arc::make_mut(&mut self.sink_groups).get_mut(name)
            && group.phase != ConnectorPhase::Dropping
        {
            group.tables.excluded.insert((table.schema, table.table));
        }
    }

    pub(super) fn check_sink_groups(&self, change: &Change) -> Result<()> {
        let message = match change {
            Change::PutSinkGroup(group) if self.sink_group(&group.name).is_none() => {
                return self.check_new_group(group);
            }
            Change::DropSinkGroup(name) if !self.members_of(name).is_empty() => {
                format!("The sink {name} has got another table. Repeat the statement.")
            }
            Change::PutConnector(it, _) if self.sink_group(&it.name).is_some() => {
                format!("The sink {} exists already.", it.name)
            }
            Change::PutConnector(it, _) if it.phase == ConnectorPhase::Dropping => {
                match self.sink_groups().find(|group| group.source == it.name) {
                    Some(SinkGroup { name, source, .. }) => {
                        format!(
                            "The source {source} is used by {name}. Run DROP SINK {name} first."
                        )
                    }
                    None => return Ok(()),
                }
            }
            Change::PutConnector(it, _) if self.connector(&it.name).is_none() => match &it.group {
                Some(group) if !self.awaits_member(group, it) => {
                    format!(
                        "Another statement changed {group} at the same time. Run this one again."
                    )
                }
                _ => return Ok(()),
            },
            _ => return Ok(()),
        };
        Err(Error::new(message))
    }

    fn awaits_member(&self, group: &str, member: &SourceOrSink) -> bool {
        let key = &member.tables[0].sql_name;
        let table = self.capturer(key).and_then(|source| source.table(key));
        self.sink_group(group).zip(table).is_some_and(|(group, table)| {
            group.phase != ConnectorPhase::Dropping && !group.is_paused && !group.excludes(table)
        }) && self.sinks_of(key).iter().all(|it| it.group != member.group)
    }

    pub fn check_new_group(&self, SinkGroup { name, source, .. }: &SinkGroup) -> Result<()> {
        let found = self.connector(source).filter(|it| it.kind == ConnectorKind::Source);
        let message = match (self.connector(name), found) {
            (Some(other), _) => Some(format!("The {} {name} exists already.", other.kind)),
            (None, None) => Some(format!("There is no source {source}.")),
            (None, Some(found)) => found.unfinished_statement().filter(|_| {
                matches!(found.phase, ConnectorPhase::Creating | ConnectorPhase::Dropping)
            }),
        };
        message.map_or(Ok(()), |it| Err(Error::new(it)))
    }
}

fn member_name(wanted: &str, is_taken: impl Fn(&str) -> bool) -> String {
    let letter = |it: char| if it.is_ascii_alphanumeric() { it.to_ascii_uppercase() } else { '_' };
    let stem = String::from_iter(wanted.chars().take(MAX_STEM_BYTES).map(letter));
    let numbered = (2..).map(|number| format!("{stem}_{number}"));
    std::iter::once(stem.clone())
        .chain(numbered)
        .find(|it| !is_taken(it))
        .expect("names are endless")
}
