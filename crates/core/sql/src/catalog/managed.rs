//! The sources and sinks of the catalog, and what depends on them (decision 128).

use std::collections::BTreeSet;
use std::slice;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::table_keys::{is_table_key, qualify_tables};
use super::{Catalog, Change, Command};
use crate::ast::{AllTables, ConnectorKind, TableMapping, default_sql_name};
use crate::collection::Collection;
use crate::error::{Error, Result};
use crate::identifier::PUBLIC_SCHEMA;

const MAX_DROPPED_SINKS: usize = 1000;

/// A source or a sink. Its settings and its password are only in Connect.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SourceOrSink {
    pub name: String,
    pub kind: ConnectorKind,
    pub phase: ConnectorPhase,
    /// The random token that marks the connector, and what it creates in its database.
    pub token: String,
    /// The Kafka cluster that has created or adopted it.
    pub cluster_id: String,
    /// The database's address, without credentials.
    pub database: String,
    /// A source's tables, or the one table of a sink.
    pub tables: Vec<TableMapping>,
    /// Whether the source writes cuts, with which its views show only whole transactions. A
    /// server converts a stored source that does not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub writes_cuts: bool,
    /// Set if the source also gets each new table of its database.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub all_tables: Option<AllTables>,
    /// The sink of a whole source that has created this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub group: Option<String>,
    /// Whether the sink appends each change of a captured table.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub keeps_history: bool,
}

/// A statement stores its phase before it changes Connect, so that it can be repeated.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ConnectorPhase {
    Creating,
    /// The connector may not capture these tables yet.
    Adding(Vec<TableMapping>),
    /// The connector may no longer capture these tables.
    Removing(Vec<TableMapping>),
    Ready,
    Dropping,
}

/// Whether a URL is that of MySQL or MariaDB.
pub fn is_mysql(url: &str) -> bool {
    let scheme = url.trim_start_matches("jdbc:").split(':').next().unwrap_or_default();
    ["mysql", "mariadb"].iter().any(|it| it.eq_ignore_ascii_case(scheme))
}

impl SourceOrSink {
    /// The name in Connect, which is also the prefix of a source's topics.
    pub fn connector_name(&self) -> String {
        self.name.to_lowercase()
    }

    pub(super) fn needs_format_5(&self) -> bool {
        self.all_tables.is_some() || self.group.is_some() || self.keeps_history
    }

    /// The mapping of the table or view with this SQL name.
    pub fn table(&self, sql_name: &str) -> Option<&TableMapping> {
        self.tables.iter().find(|table| table.sql_name == sql_name)
    }

    /// Whether FOR ALL TABLES has yet to add this table of the database.
    pub fn awaits_table(&self, schema: &str, name: &str) -> bool {
        self.all_tables.as_ref().is_some_and(|all| !all.excludes(schema, name))
            && self.tables.iter().all(|it| it.table != name || it.schema.as_deref() != Some(schema))
    }

    /// What a user has to do if the last statement has not completed.
    pub fn unfinished_statement(&self) -> Option<String> {
        let object = format!("{} {}", self.kind.keyword(), self.name);
        Some(match self.phase {
            ConnectorPhase::Ready => return None,
            ConnectorPhase::Creating => {
                format!("CREATE {object} has not completed. Repeat it, or run DROP {object}.")
            }
            ConnectorPhase::Adding(_) => {
                format!("ALTER {object} ADD TABLES has not completed. Repeat it.")
            }
            ConnectorPhase::Removing(ref tables) => {
                let names = Vec::from_iter(tables.iter().map(|it| &*it.sql_name)).join(", ");
                format!("ALTER {object} DROP TABLES ({names}) has not completed. Repeat it.")
            }
            ConnectorPhase::Dropping => format!("DROP {object} has not completed. Repeat it."),
        })
    }
}

impl Catalog {
    /// The mappings that FOR ALL TABLES gives these schemas and tables of the database at `url`. No
    /// statement has named them, so one outside `public` gets no short key.
    pub fn default_mappings(
        &self,
        url: &str,
        names: Vec<(String, String)>,
    ) -> Vec<Result<TableMapping>> {
        let mut tables = Vec::from_iter(names.into_iter().map(|(schema, table)| TableMapping {
            sql_name: match schema == PUBLIC_SCHEMA || is_mysql(url) {
                true => default_sql_name(&table),
                false => default_sql_name(&format!("{schema}.{table}")),
            },
            schema: Some(schema),
            table,
            columns: Vec::new(),
        }));
        qualify_tables(&super::Namespace::from(self).resolver(), &mut tables);

        let checked = |table: TableMapping| match is_table_key(&table.sql_name) {
            true => Ok(table),
            false => Err(Error::new(format!(
                "SQL does not allow the name of the table {}. ADD TABLES can give it another with AS.",
                table.qualified_table()
            ))),
        };
        tables.into_iter().map(checked).collect()
    }

    pub fn connector(&self, name: &str) -> Option<&SourceOrSink> {
        self.connectors.get(name).map(|connector| &**connector)
    }

    pub fn connectors(&self) -> impl Iterator<Item = &SourceOrSink> {
        self.connectors.values().map(|connector| &**connector)
    }

    /// The tables that a source writes, or the table or view that a sink reads.
    pub fn tables_of(&self, connector: &SourceOrSink) -> Vec<&Collection> {
        connector.tables.iter().filter_map(|table| self.collection(&table.sql_name)).collect()
    }

    /// The source that writes a table.
    pub fn capturer(&self, table: &str) -> Option<&SourceOrSink> {
        self.connector(&self.collection(table)?.capture.as_ref()?.source)
    }

    /// The sinks that read a table or view.
    pub fn sinks_of(&self, table: &str) -> Vec<&SourceOrSink> {
        let sinks = self.connectors().filter(|it| it.kind == ConnectorKind::Sink);
        sinks.filter(|sink| sink.table(table).is_some()).collect()
    }

    /// The dropped sinks of this cluster that have written a table with this name, newest first.
    /// Only the token in the table's comment tells whether it is the same table.
    pub fn dropped_sinks(&self, table: &str, cluster_id: &str) -> Vec<&SourceOrSink> {
        let sinks = self.dropped_sinks.iter().rev().map(|sink| &**sink);
        sinks
            .filter(|sink| sink.tables[0].table == table && sink.cluster_id == cluster_id)
            .collect()
    }

    pub(super) fn put_connector(&mut self, connector: &SourceOrSink, tables: &[Collection]) {
        self.connectors.insert(connector.name.clone(), Arc::new(connector.clone()));
        Arc::make_mut(&mut self.dropped_sinks).retain(|dropped| dropped.token != connector.token);
        self.collections.extend(tables.iter().map(|it| (it.name.clone(), Arc::new(it.clone()))));
        self.collections.retain(|name, table| {
            table.capture.as_ref().is_none_or(|it| it.source != connector.name)
                || connector.table(name).is_some()
        });
    }

    pub(super) fn drop_connector(&mut self, name: &str) {
        if let Some(sink) = self.connectors.remove(name).filter(|it| it.kind == ConnectorKind::Sink)
        {
            self.exclude_member(&sink);
            let dropped = Arc::make_mut(&mut self.dropped_sinks);
            dropped.push(sink);
            dropped.drain(..dropped.len().saturating_sub(MAX_DROPPED_SINKS));
        }
        self.collections
            .retain(|_, table| table.capture.as_ref().is_none_or(|it| it.source != name));
    }

    pub(super) fn check_connectors(&self, command: &Command) -> Result<()> {
        for input in command.query().iter().flat_map(|query| query.plan.sources()) {
            self.require_captured(&input.name)?;
        }

        match &command.change {
            Change::Drop(name) => self.require_unmanaged(name),
            Change::Create { source, replace: true, .. }
                if self
                    .collection(&source.name)
                    .is_some_and(|old| old.columns != source.columns) =>
            {
                self.require_unmanaged(&source.name)
            }
            Change::PutConnector(connector, tables) => match (connector.kind, &connector.phase) {
                (ConnectorKind::Source, ConnectorPhase::Dropping) => {
                    self.require_unused(&format!("source {}", connector.name), &connector.tables)
                }
                (ConnectorKind::Source, ConnectorPhase::Removing(removed)) => {
                    removed.iter().try_for_each(|table| {
                        self.require_unused(
                            &format!("table {}", table.sql_name),
                            slice::from_ref(table),
                        )
                    })
                }
                (ConnectorKind::Source, _) => self.check_tables(connector, tables),
                (ConnectorKind::Sink, ConnectorPhase::Creating) => {
                    let is_rival = |it: &&SourceOrSink| {
                        it.token == connector.token && it.name != connector.name
                    };
                    if let Some(other) = self.connectors().find(is_rival) {
                        return Err(Error::new(format!(
                            "The sink {} writes that table.",
                            other.name
                        )));
                    }

                    let input = &connector.tables[0].sql_name;
                    self.require(input)?;
                    self.require_captured(input)?;
                    self.require_settled(input)
                }
                (ConnectorKind::Sink, _) => Ok(()),
            },
            _ => Ok(()),
        }
    }

    /// Refuses a new reader of a table that its source may not write.
    pub(super) fn require_captured(&self, table: &str) -> Result<()> {
        let source = self.capturer(table).filter(|source| match &source.phase {
            ConnectorPhase::Adding(tables) | ConnectorPhase::Removing(tables) => {
                tables.iter().any(|it| it.sql_name == table)
            }
            _ => true,
        });
        source.and_then(|it| it.unfinished_statement()).map_or(Ok(()), |it| Err(Error::new(it)))
    }

    fn require_unmanaged(&self, table: &str) -> Result<()> {
        let message = match (self.capturer(table), self.sinks_of(table).first()) {
            (Some(SourceOrSink { name, .. }), _) => {
                format!(
                    "The table {table} belongs to the source {name}. Run ALTER SOURCE {name} DROP \
                     TABLES ({table})."
                )
            }
            (None, Some(SourceOrSink { name, .. })) => {
                format!("{table} is used by the sink {name}. Run DROP SINK {name} first.")
            }
            (None, None) => return Ok(()),
        };
        Err(Error::new(message))
    }

    fn require_unused(&self, subject: &str, tables: &[TableMapping]) -> Result<()> {
        let mut users = BTreeSet::new();
        for table in tables.iter().filter_map(|it| self.collection(&it.sql_name)) {
            users.extend(self.readers(&table.name).map(|it| it.owner.as_deref().unwrap_or(&it.id)));
            users.extend(self.dependent_views(&table.name));
            users.extend(self.sinks_of(&table.name).into_iter().map(|sink| &*sink.name));

            let aliases =
                self.collections().filter(|it| it.topic == table.topic && it.name != table.name);
            users.extend(aliases.map(|it| &*it.name));
        }

        if users.is_empty() {
            return Ok(());
        }
        let users = Vec::from_iter(users).join(", ");
        Err(Error::new(format!("The {subject} is used by {users}. DROP those first.")))
    }

    fn check_tables(&self, source: &SourceOrSink, tables: &[Collection]) -> Result<()> {
        for (index, table @ Collection { name, topic, .. }) in tables.iter().enumerate() {
            let is_redeclared = self.capturer(name).is_some_and(|it| it.name == source.name)
                && self.collection(name).is_some_and(|it| it.topic == *topic);
            if is_redeclared {
                continue;
            }

            for other in self.collections().chain(&tables[..index]) {
                if other.name == table.name {
                    return Err(Error::new(format!(
                        "The name {name} is taken. Give the table another one with AS."
                    )));
                } else if other.topic == table.topic {
                    return Err(Error::new(format!(
                        "The topic {topic} of {name} is already that of {}.",
                        other.name
                    )));
                }
            }
        }
        Ok(())
    }
}
