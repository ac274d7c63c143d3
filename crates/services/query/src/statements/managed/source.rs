//! CREATE SOURCE, and the statements that add, drop or declare again the tables of a source.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use headwater_client::ErrorCode;
use headwater_host::platform::connect::OUTPUT_TOPICS;
use headwater_host::platform::provisioning::{ExclusionRequest, Plan, TableColumns};
use headwater_host::{AclOperation, Resource};
use headwater_sql::ast::{DatabaseUrl, Name, TableMapping, default_sql_name};
use headwater_sql::{
    Capture, Collection, Command, ConnectorPhase, Host as _, NewTopic, Planner, SourceOrSink,
};
use tokio::time::timeout;

use super::{columns, in_phase, put, require_ready, require_same_definition};
use crate::catalog::State;
use crate::failure::{Failure, Result};
use crate::ksql::entity::Entity;
use crate::statements::{Execution, unknown, warning};
use crate::topics::new_topics;
use crate::topics::offsets::ranges;
use crate::topics::topic_settings::require_deletable;

/// How long the creation of a view waits for the present columns of its inputs.
const REFRESH_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a statement waits for a source to pass a migration.
const BACKLOG_TIMEOUT: Duration = Duration::from_secs(15);

/// The requested tables with the database's spelling.
fn resolved(requested: &[TableMapping], plan: &Plan) -> Vec<TableMapping> {
    let mappings = requested.iter().zip(&plan.tables).map(|(requested, found)| TableMapping {
        schema: Some(found.schema.clone()),
        table: found.name.clone(),
        ..requested.clone()
    });
    mappings.collect()
}

/// The settings that decide which fields the records have.
const COLUMN_SETTINGS: [&str; 2] = ["column.exclude.list", "headwater.captured.columns"];

/// The request for each table's columns. Without `sets_lists`, the connector keeps its lists, in
/// which a migration may have left a column that no longer exists.
pub(super) fn column_requests(
    state: &State,
    tables: &[TableMapping],
    sets_lists: bool,
) -> Vec<TableColumns> {
    let request = |table: &TableMapping| {
        let declared =
            state.catalog.collection(&table.sql_name).into_iter().flat_map(|it| &it.columns);
        TableColumns {
            listed: if sets_lists { table.columns.clone() } else { Vec::new() },
            declared: declared.map(|column| column.name.clone()).collect(),
            pins_identity: false,
        }
    };
    tables.iter().map(request).collect()
}

fn is_same_table(left: &TableMapping, right: &TableMapping) -> bool {
    (&left.schema, &left.table, &left.sql_name) == (&right.schema, &right.table, &right.sql_name)
}

/// A table that the source captures under another name keeps that name without AS. The remedies of
/// the connector rely on this, because it knows only the names in the database.
fn with_known_name(source: &SourceOrSink, table: &TableMapping) -> TableMapping {
    let default_names = [&table.table, &table.qualified_table()].map(|it| default_sql_name(it));
    let has_default_name = default_names.contains(&table.sql_name);
    let is_same = |it: &&TableMapping| (&it.schema, &it.table) == (&table.schema, &table.table);
    let known = source.tables.iter().find(is_same).filter(|_| has_default_name);
    TableMapping { sql_name: known.unwrap_or(table).sql_name.clone(), ..table.clone() }
}

impl Execution<'_> {
    pub(super) async fn create_source(
        &self,
        state: &State,
        mut source: SourceOrSink,
        url: &DatabaseUrl,
        requested: &[TableMapping],
    ) -> Result<Entity> {
        let columns = column_requests(state, requested, true);
        let mut plan = self.connector(&source).plan_source(Some(url), requested, columns).await?;
        source.tables = resolved(requested, &plan);
        source.database.clone_from(&plan.database);
        require_same_definition(state, &source)?;

        let tables = self.prepare_tables(state, &source, requested, &mut plan).await?;
        self.create_connector(state, &source, tables, &plan.config).await
    }

    pub(super) async fn add_tables(
        &self,
        state: &State,
        old: &SourceOrSink,
        requested: &[TableMapping],
    ) -> Result<Entity> {
        self.require_adopted(old).await?;

        let mut requested = Vec::from_iter(requested.iter().map(|it| with_known_name(old, it)));

        // The statement also completes an interrupted one.
        if let ConnectorPhase::Adding(unfinished) = &old.phase {
            let mut unfinished = unfinished.clone();
            unfinished.retain(|table| requested.iter().all(|it| it.sql_name != table.sql_name));
            requested.extend(unfinished);
        } else {
            require_ready(old)?;
        }

        let connector = self.connector(old);
        let columns = column_requests(state, &requested, true);
        let mut plan = connector.plan_source(None, &requested, columns).await?;
        let added = resolved(&requested, &plan);

        let mut source = in_phase(old, ConnectorPhase::Adding(added.clone()));
        let mut relisted = Vec::new();
        for table in added {
            if let Some(all) = &mut source.all_tables {
                all.excluded.remove(&(table.schema.clone(), table.table.clone()));
            }
            match source.tables.iter_mut().find(|known| is_same_table(known, &table)) {
                // An equal list can mean other columns, after a migration that has replaced one.
                Some(known) if *known == table && table.columns.is_empty() => {}
                Some(known) => {
                    self.check_new_list(old, known, &table)?;
                    known.clone_from(&table);
                    relisted.push(table);
                }
                None => source.tables.push(table),
            }
        }
        let tables = self.prepare_tables(state, &source, &requested, &mut plan).await?;

        self.store(&old.name, Some(old), put(&source, tables)).await?;
        connector.patch(&plan.config).await?;
        self.store_phase(&source, ConnectorPhase::Ready).await?;

        // Records with the former list follow the declaration until the task has the new one.
        if !relisted.is_empty() {
            let state = self.call.server.catalog().await?.complete().await?;
            match connector.await_backlog(BACKLOG_TIMEOUT).await {
                Ok(()) => {
                    let ready = in_phase(&source, ConnectorPhase::Ready);
                    self.redeclare(&state, &ready, &relisted).await?;
                }
                Err(_) => self.host.warn(format!(
                    "The source has not applied the new list yet. Once it has, run ALTER SOURCE {} \
                     REFRESH before you create a view.",
                    old.name
                )),
            }
        }
        self.completed("Altered", &source).await
    }

    /// Checks the new column list of a table that the source already captures.
    fn check_new_list(
        &self,
        source: &SourceOrSink,
        old: &TableMapping,
        new: &TableMapping,
    ) -> Result<()> {
        let table = &old.sql_name;
        if new.columns.is_empty() {
            return Err(Failure::statement(format!(
                "The source captures only some columns of {table}. List all that it is to capture."
            )));
        }

        if old.columns.is_empty() || old.columns.iter().any(|it| !new.columns.contains(it)) {
            self.host.warn(format!(
                "The earlier records of {table} keep the columns that are left out now. To remove \
                 those, run ALTER SOURCE {} DROP TABLES ({table}) DELETE TOPICS, and add it again.",
                source.name
            ));
        }
        Ok(())
    }

    pub(super) async fn drop_tables(
        &self,
        state: &State,
        old: &SourceOrSink,
        names: &[Name],
        deletes_topics: bool,
    ) -> Result<Entity> {
        self.require_adopted(old).await?;

        let find = |name: &Name| {
            let in_database = || old.tables.iter().find(|it| it.qualified_table() == name.text);
            old.table(&name.text).or_else(in_database)
        };
        let removed = Vec::from_iter(names.iter().filter_map(find).cloned());
        if let Some(name) = names.iter().find(|name| find(name).is_none()) {
            // If all are gone, only the response to an earlier attempt may have been lost.
            let message = format!("The source {} has no table {}.", old.name, name.text);
            return if removed.is_empty() {
                Ok(warning(message))
            } else {
                Err(unknown(name, message))
            };
        }

        // The statement also takes back an interrupted ADD TABLES.
        match &old.phase {
            ConnectorPhase::Adding(unfinished) | ConnectorPhase::Removing(unfinished)
                if unfinished.iter().all(|table| removed.contains(table)) => {}
            _ => require_ready(old)?,
        }

        let mut new = in_phase(old, ConnectorPhase::Ready);
        new.tables.retain(|table| !removed.contains(table));
        if let Some(all) = &mut new.all_tables {
            all.excluded.extend(removed.iter().map(|it| (it.schema.clone(), it.table.clone())));
        }
        if new.tables.is_empty() {
            return Err(Failure::statement(format!(
                "A source needs at least one table. Add another first, or run DROP SOURCE {}.",
                old.name
            )));
        }

        let tables =
            Vec::from_iter(removed.iter().filter_map(|it| state.catalog.collection(&it.sql_name)));
        let deleted = if deletes_topics { &tables[..] } else { &[] };
        for table in deleted {
            self.call.require(AclOperation::Delete, &table.topic).await?;
            require_deletable(&self.call.server, &table.topic).await?;
        }

        let connector = self.connector(old);
        connector.require_own().await?;
        let request = ExclusionRequest {
            owner: old.token.clone(),
            tables: removed.iter().map(TableMapping::qualified_table).collect(),
            topics: tables.iter().map(|table| table.topic.clone()).collect(),
            is_repeated: matches!(old.phase, ConnectorPhase::Removing(_)),
        };

        let removing = in_phase(old, ConnectorPhase::Removing(removed));
        self.store(&old.name, Some(old), put(&removing, Vec::new())).await?;
        connector.exclude_tables(&request).await?;
        for table in deleted {
            self.delete_topic_of(table).await?;
        }
        self.store(&old.name, Some(&removing), put(&new, Vec::new())).await?;
        self.completed("Altered", &new).await
    }

    pub(super) async fn refresh(&self, state: &State, source: &SourceOrSink) -> Result<Entity> {
        self.release_replaced_tables(source).await?;

        let tables = self.existing_tables(state, source).await?;
        let failure = match self.refresh_tables(state, source, &tables).await {
            Ok(()) => {
                self.enable_missing_cuts(source).await?;
                self.add_new_tables(&source.name).await?;
                return self.completed("Refreshed", source).await;
            }
            Err(failure) => failure,
        };

        // The problem of one table must not keep the others from being refreshed. A refusal names
        // its tables, unlike the failure of a whole database or source.
        let is_named = |table: &TableMapping| {
            let names = [table.qualified_table(), format!("no table {}.", table.table)];
            names.iter().any(|name| has_whole_name(&failure.message, name))
        };
        let others = Vec::from_iter(tables.iter().filter(|it| !is_named(it)).cloned());
        if others.is_empty() || others.len() == tables.len() {
            return Err(failure);
        }

        self.refresh_tables(state, source, &others).await?;
        self.add_new_tables(&source.name).await?;
        let Failure { code, message, .. } = failure;
        Err(Failure::new(code, format!("{message}\nThe other tables were refreshed.")))
    }

    async fn refresh_tables(
        &self,
        state: &State,
        source: &SourceOrSink,
        tables: &[TableMapping],
    ) -> Result<()> {
        let plan = self.redeclare(state, source, tables).await?;

        let connector = self.connector(source);
        let stored = connector.settings().await?;
        if plan.config.iter().any(|(name, value)| stored.get(name) != Some(value)) {
            connector.patch(&plan.config).await?;
            plan.notes.into_iter().for_each(|note| self.host.warn(note));
        }
        Ok(())
    }

    /// Stores the columns that these tables have now. If they have changed, it first waits for the
    /// source to pass their migration.
    pub(super) async fn redeclare(
        &self,
        state: &State,
        source: &SourceOrSink,
        tables: &[TableMapping],
    ) -> Result<Plan> {
        let connector = self.connector(source);
        let mut plan =
            connector.plan_source(None, tables, column_requests(state, tables, false)).await?;

        // A migration can add a generated column, make one ordinary, or add one whose field name
        // is taken. The connector must write the columns that are declared.
        let stored = connector.settings().await?;
        let mut settings = plan.config.clone();
        settings.retain(|name, value| {
            COLUMN_SETTINGS.contains(&name.as_str()) && stored.get(name) != Some(value)
        });
        if !settings.is_empty() {
            connector.patch(&settings).await?;
            plan.notes.drain(..).for_each(|note| self.host.warn(note));
        }

        let mut changed = self.declare(state, source, tables, &plan).await?;
        let has_other_columns = |table: &Collection| {
            state
                .catalog
                .collection(&table.name)
                .is_some_and(|known| known.columns != table.columns)
        };
        if changed.iter().any(has_other_columns) {
            connector.await_backlog(BACKLOG_TIMEOUT).await?;
            changed = self.declare(state, source, tables, &plan).await?;
        }

        if !changed.is_empty() {
            self.store(&source.name, Some(source), put(source, changed)).await?;
        }
        Ok(plan)
    }

    /// Refreshes the captured tables that a new view reads, if the caller may. Otherwise the view
    /// gets the declared columns, and stops at a record that does not fit them.
    pub(in crate::statements) async fn refresh_inputs(&self, state: &State) -> Result<()> {
        let inputs =
            BTreeSet::from_iter(self.statement.relations().into_iter().map(|it| &*it.text));

        for source in state.catalog.connectors() {
            let mut tables = source.tables.clone();
            tables.retain(|it| {
                inputs.contains(&*it.sql_name)
                    && state.catalog.capturer(&it.sql_name) == Some(source)
            });
            if tables.is_empty()
                || !self.call.caller.may(AclOperation::Alter, Resource::Cluster).await?
                || source.cluster_id != self.cluster_id().await?
            {
                continue;
            }

            let refresh = self.redeclare(state, source, &tables);
            let reason = match timeout(REFRESH_TIMEOUT + BACKLOG_TIMEOUT, refresh).await {
                Ok(Ok(_)) => continue,
                Ok(Err(failure)) => failure.message,
                Err(_) => "The database has not responded.".to_owned(),
            };
            self.host.warn(format!(
                "The columns of the source {} were not refreshed. {reason}",
                source.name
            ));
        }
        Ok(())
    }

    /// The definitions of the planned tables that differ from those in the catalog.
    async fn declare(
        &self,
        state: &State,
        source: &SourceOrSink,
        requested: &[TableMapping],
        plan: &Plan,
    ) -> Result<Vec<Collection>> {
        let admin = self.call.server.context.clients().admin()?;
        let mut tables = Vec::new();

        for (TableMapping { sql_name, .. }, found) in requested.iter().zip(&plan.tables) {
            let known = state
                .catalog
                .collection(sql_name)
                .filter(|it| it.capture.is_some() && it.topic == found.topic);
            let declared_offset = match known {
                Some(_) => ranges(&admin, &found.topic).await?.first().map_or(0, |it| it.end),
                None => 0,
            };

            let planner = Planner {
                catalog: &state.catalog,
                topics: self.call,
                host: &self.host.as_host(),
                properties: &self.properties,
            };
            let capture = Capture {
                source: source.name.clone(),
                declared_offset,
                postgres_types: BTreeMap::new(),
                rules: columns::rules(plan),
            };
            let table = planner.captured_table(
                sql_name,
                &found.topic,
                &columns::captured(found),
                capture,
            )?;

            // Equal columns need the later offset too: a migration may have been reverted, or the
            // source may have been behind at the last declaration.
            let differs = |it: &Collection| {
                *it != table
                    || it.spellings.differs_from(&table.spellings)
                    || !it.declarations().eq(table.declarations())
            };
            if known.is_none_or(differs) {
                tables.push(table);
            }
        }
        Ok(tables)
    }

    /// Checks the names, rights and topics of the planned tables, and then creates the topics.
    /// Returns the definitions to store.
    async fn prepare_tables(
        &self,
        state: &State,
        source: &SourceOrSink,
        requested: &[TableMapping],
        plan: &mut Plan,
    ) -> Result<Vec<Collection>> {
        let tables = self.declare(state, source, requested, plan).await?;
        self.authorize_topics(source.kind, tables.iter().collect()).await?;
        let command = Command::from(put(source, tables.clone()));
        let mut after = state.catalog.clone();
        after.apply(&command)?;
        let log = self.call.server.catalog().await?;
        log.admit(command.version, self.call.authorization.as_ref()).await?;

        let mut topics = Vec::new();
        for table in &tables {
            if state.catalog.collection(&table.name).is_none() {
                topics.push((table.topic.clone(), self.check_new_topic(&table.topic).await?));
            }
        }

        let admin = self.call.caller.clients().admin()?;
        for (name, exists) in topics {
            let configs = Vec::from_iter(plan.topic_settings.clone());
            if exists {
                new_topics::configure(&admin, &name, &configs).await?;
            } else {
                new_topics::create(
                    &admin,
                    &NewTopic { name, partitions: 1, replicas: None, configs },
                )
                .await?;
            }
        }

        let outputs = Vec::from_iter(after.tables_of(source).into_iter().map(|it| &*it.topic));
        plan.config.insert(OUTPUT_TOPICS.to_owned(), outputs.join(","));
        plan.notes.drain(..).for_each(|note| self.host.warn(note));
        Ok(tables)
    }

    /// Refuses a topic that cannot become that of a new table, and returns whether it exists.
    async fn check_new_topic(&self, topic: &str) -> Result<bool> {
        let admin = self.call.server.context.clients().admin()?;
        if admin
            .describe_topic(topic)
            .await
            .is_err_and(|it| it.is(ErrorCode::UnknownTopicOrPartition))
        {
            return Ok(false);
        }

        let problem = match &ranges(&admin, topic).await?[..] {
            [only] if only.end == 0 => return Ok(true),
            [_] => "already has records, which would become rows of its table",
            _ => "exists with several partitions",
        };
        Err(Failure::statement(format!(
            "The topic {topic} {problem}. Give the source another name, or run: headwater topics \
             delete {topic}"
        )))
    }
}

/// Whether a text has `name` other than as the beginning or the end of a longer name.
fn has_whole_name(text: &str, name: &str) -> bool {
    let is_in_name = |letter: char| letter.is_alphanumeric() || letter == '_';

    text.match_indices(name).any(|(start, _)| {
        !text[..start].ends_with(is_in_name) && !text[start + name.len()..].starts_with(is_in_name)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_of_one_table_does_not_name_another_with_a_shorter_name() {
        let refusal = "The table public.orders_old has no primary key.";
        assert!(has_whole_name(refusal, "public.orders_old"));
        assert!(!has_whole_name(refusal, "public.orders"));
        assert!(has_whole_name("The column public.orders.total is gone.", "public.orders"));
    }
}
