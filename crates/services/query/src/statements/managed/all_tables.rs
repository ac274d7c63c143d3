//! CREATE SOURCE … FOR ALL TABLES: finds a database's tables, and adds each once it has a key.
//!
//! The source has a list of tables like any other. PostgreSQL's own `FOR ALL TABLES` is never used,
//! because it makes the database refuse the updates of every table without a replica identity.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use headwater_host::{CancellationToken, TaskResult};
use headwater_sql::ast::{DatabaseUrl, ManageAction, TableMapping};
use headwater_sql::{ConnectorPhase, Host as _, SourceOrSink, is_mysql};
use tokio::sync::watch;
use tokio::time::sleep;

use super::conversion::can_ask_connect;
use super::{in_phase, own_statement};
use crate::catalog::State;
use crate::failure::{Failure, Result};
use crate::mutex::lock;
use crate::server::{Call, Server};
use crate::statements::{Executed, Execution, audit};

const POLL_INTERVAL: Duration = Duration::from_secs(10);
/// After this time, an unfinished statement is taken to have been interrupted.
pub(super) const INTERRUPTION_TIME: Duration = Duration::from_secs(60);

/// Adds the new tables of all sources. Every server does so, and the catalog lets one succeed.
pub(crate) async fn run(
    server: Arc<Server>,
    states: watch::Receiver<Arc<State>>,
    stop: CancellationToken,
) -> TaskResult {
    let work = async {
        loop {
            sleep(POLL_INTERVAL).await;
            let state = Arc::clone(&states.borrow());
            let all = state.catalog.connectors().filter(|it| it.all_tables.is_some());
            let all = BTreeMap::from_iter(all.map(|source| (&source.name, source)));
            lock(&server.uncaptured_tables).retain(|name, _| all.contains_key(name));

            for source in all.into_values() {
                match follow(&server, &state, source).await {
                    Ok(Some(reasons)) => note_uncaptured(&server, source, reasons),
                    Ok(None) => {}
                    // An outage of Connect or of the brokers has findings of its own.
                    Err(failure) if failure.status().is_server_error() => {}
                    Err(failure) => {
                        let reason = format!("It cannot look for new tables. {}", failure.message);
                        note_uncaptured(&server, source, vec![reason]);
                    }
                }
            }
        }
    };
    stop.run_until_cancelled(work).await;
    Ok(())
}

/// Keeps the reasons for which tables are left out, which SHOW SOURCES has, and logs the new ones.
fn note_uncaptured(server: &Server, source: &SourceOrSink, reasons: Vec<String>) {
    let mut all = lock(&server.uncaptured_tables);
    let known = all.entry(source.name.clone()).or_default();
    for reason in reasons.iter().filter(|it| !known.contains(it)) {
        tracing::info!(source = source.name, reason, "a source of all tables leaves some out");
    }
    *known = reasons;
}

/// Adds a source's new tables as the services' principal. Returns why some were left out, unless
/// another statement is changing the source.
async fn follow(
    server: &Arc<Server>,
    state: &State,
    source: &SourceOrSink,
) -> Result<Option<Vec<String>>> {
    let call = Call::of_services(server);
    let statement = own_statement(source, ManageAction::AddTables(Vec::new()));
    let execution = Execution::in_background(&call, &statement);

    let changed = state.connector_changes.get(&source.name);
    let is_interrupted = matches!(source.phase, ConnectorPhase::Adding(_))
        && changed.is_some_and(|it| it.elapsed() > INTERRUPTION_TIME);
    if source.phase != ConnectorPhase::Ready && !is_interrupted
        || source.cluster_id != execution.cluster_id().await?
    {
        return Ok(None);
    } else if !can_ask_connect(server) {
        return Ok(Some(vec![format!(
            "The services have no user name and password, so only ALTER SOURCE {} REFRESH adds new \
             tables.",
            source.name
        )]));
    }

    // The list is read without the lock, so that a database that does not respond delays no statement.
    let found = execution.new_tables(state, source, None).await?;
    let (mut problems, tables) = (Vec::from_iter(found.warnings()), found.with_key);
    if tables.is_empty() && !is_interrupted {
        return Ok(Some(problems));
    }

    let _turn = server.connector_turn.lock().await;
    let latest = server.catalog().await?.complete().await?;
    if latest.catalog.connector(&source.name) != Some(source) {
        return Ok(None);
    } else if is_interrupted {
        execution.add_tables(&latest, source, &[]).await?;
    } else {
        problems.extend(execution.add_each(source, tables).await?);
    }

    let latest = server.catalog().await?.current();
    if latest.catalog.connector(&source.name) != Some(source) {
        audit::record(&call, &latest, execution.statement, &Ok(Executed::Nothing));
    }
    Ok(Some(problems))
}

/// The tables of a database that its source neither has nor excludes.
#[derive(Default)]
pub(super) struct NewTables {
    pub with_key: Vec<TableMapping>,
    without_key: Vec<String>,
    /// Why a table with a key can have no name in SQL.
    refusals: Vec<String>,
}

impl NewTables {
    fn warnings(&self) -> impl Iterator<Item = String> {
        let names = Some(self.without_key.join(", ")).filter(|it| !it.is_empty());
        let waiting = names.map(|it| format!("These tables are added once they have a key: {it}."));
        waiting.into_iter().chain(self.refusals.iter().cloned())
    }
}

impl Execution<'_> {
    /// Without a URL, the stored connector's database is asked.
    pub(super) async fn new_tables(
        &self,
        state: &State,
        source: &SourceOrSink,
        url: Option<&DatabaseUrl>,
    ) -> Result<NewTables> {
        let (mut found, mut names) = (NewTables::default(), Vec::new());
        for (table, has_key) in self.connector(source).list_tables(url).await? {
            let (schema, name) = (table.schema.unwrap_or_default(), table.name);
            match has_key {
                _ if !source.awaits_table(&schema, &name) => {}
                true => names.push((schema, name)),
                false => found.without_key.push(format!("{schema}.{name}")),
            }
        }

        let database = url.map_or(source.database.as_str(), |url| url.expose());
        for mapping in state.catalog.default_mappings(database, names) {
            match mapping {
                Ok(mapping) => found.with_key.push(mapping),
                Err(error) => found.refusals.push(error.message),
            }
        }
        Ok(found)
    }

    /// The tables with which a source of all tables is created. An earlier attempt has chosen those
    /// that it has stored.
    pub(super) async fn first_tables(
        &self,
        state: &State,
        source: &SourceOrSink,
        url: &DatabaseUrl,
    ) -> Result<Vec<TableMapping>> {
        if !source.tables.is_empty() {
            return Ok(source.tables.clone());
        }

        let found = self.new_tables(state, source, Some(url)).await?;
        found.warnings().for_each(|warning| self.host.warn(warning));
        match found.with_key.is_empty() {
            true => Err(Failure::statement("The database has no table with a key to capture yet.")),
            false => Ok(found.with_key),
        }
    }

    /// Lets REFRESH add the new tables of a source of all tables at once.
    pub(super) async fn add_new_tables(&self, name: &str) -> Result<()> {
        let state = self.call.server.catalog().await?.complete().await?;
        let source = state.catalog.connector(name).filter(|it| it.all_tables.is_some());
        let Some(source) = source else { return Ok(()) };

        let found = self.new_tables(&state, source, None).await?;
        let mut reasons = Vec::from_iter(found.warnings());
        reasons.extend(self.add_each(source, found.with_key).await?);
        reasons.iter().for_each(|reason| self.host.warn(reason.clone()));
        note_uncaptured(&self.call.server, source, reasons);
        Ok(())
    }

    /// The tables that REFRESH declares again. A source of all tables follows its database, so a
    /// table that is gone from there is no error.
    pub(super) async fn existing_tables(
        &self,
        state: &State,
        source: &SourceOrSink,
    ) -> Result<Vec<TableMapping>> {
        let mut tables = source.tables.clone();
        if source.all_tables.is_none() {
            return Ok(tables);
        }

        // The list has no table of another MySQL database, which ADD TABLES can have added.
        let listed = self.connector(source).list_tables(None).await?;
        let is_mysql = is_mysql(&source.database);
        let is_gone = |table: &mut TableMapping| {
            let mut of_schema =
                listed.iter().filter(|(it, _)| it.schema == table.schema).peekable();
            (!is_mysql || of_schema.peek().is_some())
                && of_schema.all(|it| it.0.name != table.table)
        };
        for table in tables.extract_if(.., is_gone) {
            self.host.warn(format!(
                "The database has no table {} any more. To remove its last rows, run ALTER SOURCE {} \
                 DROP TABLES ({}) DELETE TOPICS.",
                table.qualified_table(),
                source.name,
                state.catalog.written_name(&table.sql_name).unwrap_or(table.sql_name.clone())
            ));
        }
        Ok(tables)
    }

    /// Adds all tables together, so that the connector restarts once. If that is refused, it adds
    /// those that it can, and returns the reasons for the others.
    async fn add_each(&self, source: &SourceOrSink, all: Vec<TableMapping>) -> Result<Vec<String>> {
        let log = self.call.server.catalog().await?;
        let (mut waiting, mut refusals) = (vec![all], Vec::new());

        while let Some(tables) = waiting.pop().filter(|it| !it.is_empty()) {
            let state = log.complete().await?;
            // Another statement can have changed the exclusions since the tables were chosen.
            let is_same = |it: &&SourceOrSink| {
                let tables = source.tables.clone();
                SourceOrSink { tables, ..(*it).clone() } == in_phase(source, ConnectorPhase::Ready)
            };
            let Some(latest) = state.catalog.connector(&source.name).filter(is_same) else { break };

            match Box::pin(self.add_tables(&state, latest, &tables)).await {
                Ok(_) => {}
                Err(failure) if failure.status().is_server_error() => return Err(failure),
                Err(failure) if tables.len() == 1 => refusals.push(failure.message),
                Err(_) => {
                    let (first, second) = tables.split_at(tables.len() / 2);
                    waiting.extend([second.to_vec(), first.to_vec()]);
                }
            }
        }
        Ok(refusals)
    }
}
