//! The life cycle of sources and sinks (decision 128).
//!
//! A statement asks Connect for a plan, stores its phase in the catalog, applies the plan, and
//! stores that it has completed. Each step can be repeated. Connect does all work in the database.

pub(crate) mod all_tables;
mod backlog;
mod built_input;
mod columns;
pub(super) mod compare;
mod connect;
pub(crate) mod conversion;
mod gaps;
mod group;
pub(crate) mod identities;
pub(crate) mod new_members;
mod omitted_fields;
mod sink;
mod source;
mod status;

use headwater_host::platform::provisioning::{ADOPTION, CUT_TOPIC, OWNER_CLUSTER, OWNER_DENIED};
use headwater_host::{AclOperation, Resource};
use headwater_sql::ast::{ConnectorKind, DatabaseUrl, Manage, ManageAction, Name, Statement};
use headwater_sql::{
    Change, Collection, Command, ConnectorPhase, Host as _, Position, SourceOrSink,
};
use tokio::time::Instant;

use super::change::command_id;
use super::{Execution, REQUEST_WAIT, redacted_text, transient_id, unknown, warning};
use crate::catalog::owners::{self, Owner};
use crate::catalog::{Entry, State};
use crate::engine::{QueryHost, random};
use crate::failure::{Failure, Result};
use crate::health;
use crate::ksql::entity::Entity;
use crate::ksql::{CommandStatus, SUCCESS};
use crate::persistent::cuts;
use crate::properties::Properties;
use crate::server::Call;
use crate::topics::topic_settings::require_deletable;
use connect::{Address, Connector, Settings};

fn find<'a>(state: &'a State, kind: ConnectorKind, name: &Name) -> Result<&'a SourceOrSink> {
    match state.catalog.connector(&name.text) {
        Some(found) if found.kind == kind => Ok(found),
        Some(found) => {
            Err(unknown(name, format!("{} is a {}, not a {kind}.", found.name, found.kind)))
        }
        None => Err(unknown(name, format!("There is no {kind} {}.", name.text))),
    }
}

fn in_phase(managed: &SourceOrSink, phase: ConnectorPhase) -> SourceOrSink {
    SourceOrSink { phase, ..managed.clone() }
}

fn put(managed: &SourceOrSink, tables: Vec<Collection>) -> Change {
    Change::PutConnector(Box::new(managed.clone()), tables)
}

fn require_ready(managed: &SourceOrSink) -> Result<()> {
    managed.unfinished_statement().map_or(Ok(()), |remedy| Err(Failure::statement(remedy)))
}

/// One spelling for the URLs of a database. `url` has neither credentials nor parameters.
fn canonical_url(url: &str) -> String {
    let url = url.trim_start_matches("jdbc:");
    let Some((scheme, rest)) = url.split_once("://") else { return url.to_owned() };
    let (scheme, default_port) = match &*scheme.to_ascii_lowercase() {
        "postgres" | "postgresql" => ("postgresql", ":5432"),
        "mysql" | "mariadb" => ("mysql", ":3306"),
        _ => return url.to_owned(),
    };

    let (server, database) = rest.split_once('/').unwrap_or((rest, ""));
    format!("{scheme}://{}/{database}", server.strip_suffix(default_port).unwrap_or(server))
}

/// Refuses to repeat a CREATE with another database or other tables.
fn require_same_definition(state: &State, new: &SourceOrSink) -> Result<()> {
    match state.catalog.connector(&new.name) {
        Some(old)
            if old.tables != new.tables
                || old.all_tables != new.all_tables
                || old.keeps_history != new.keeps_history
                || canonical_url(&old.database) != canonical_url(&new.database) =>
        {
            Err(Failure::statement(format!(
                "The {} {} exists already, with another database or other tables. DROP it first.",
                old.kind, old.name
            )))
        }
        _ => Ok(()),
    }
}

/// The statement as which the services audit and store their own work on a source.
fn own_statement(source: &SourceOrSink, action: ManageAction) -> Statement {
    let name = Name { text: source.name.clone(), position: Position::default() };
    Statement::Manage(Manage { kind: source.kind, name, action })
}

impl<'a> Execution<'a> {
    fn in_background(call: &'a Call, statement: &'a Statement) -> Execution<'a> {
        Execution {
            call,
            text: "",
            statement,
            properties: Properties::default(),
            host: QueryHost::of_call(call, &transient_id()),
            wait_until: Instant::now() + REQUEST_WAIT,
        }
    }
}

impl Execution<'_> {
    pub(super) async fn manage(&self, statement: &Manage) -> Result<Entity> {
        let Manage { kind, name, action } = statement;
        self.call.require_writable()?;
        self.call.caller.require(AclOperation::Alter, Resource::Cluster).await?;
        self.await_input(statement).await?;

        let _turn = self.call.server.connector_turn.lock().await;
        let state = &*self.call.server.catalog().await?.complete().await?;
        if let group @ Some(_) = state.catalog.sink_group(&name.text) {
            return Box::pin(self.manage_group(state, statement, group)).await;
        }

        let known = state.catalog.connector(&name.text);
        if let Some(known) = known {
            find(state, *kind, name)?;
            self.authorize_topics(*kind, state.catalog.tables_of(known)).await?;
        }

        let existing = || find(state, *kind, name);
        match action {
            ManageAction::CreateSource { if_not_exists: true, .. }
            | ManageAction::CreateSink { if_not_exists: true, .. }
            | ManageAction::CreateSinkGroup { if_not_exists: true, .. }
                if known.is_some_and(|it| it.phase == ConnectorPhase::Ready) =>
            {
                Ok(warning(format!("The {kind} {} exists already.", name.text)))
            }
            ManageAction::CreateSource { url, tables, all_tables, .. } => {
                let draft = self.draft(state, *kind, name).await?;
                let source = SourceOrSink { all_tables: all_tables.clone(), ..draft };
                let tables = match all_tables {
                    Some(_) => &self.first_tables(state, &source, url).await?,
                    None => tables,
                };
                self.create_source(state, source, url, tables).await
            }
            ManageAction::CreateSink { url, table, keeps_history, .. } => {
                let draft = self.draft(state, *kind, name).await?;
                let sink = SourceOrSink { keeps_history: *keeps_history, ..draft };
                self.create_sink(state, sink, url, table).await
            }
            ManageAction::CreateSinkGroup { .. } => {
                Box::pin(self.manage_group(state, statement, None)).await
            }
            ManageAction::AddTables(_) | ManageAction::Refresh if *kind == ConnectorKind::Sink => {
                Err(Failure::statement(format!(
                    "The sink {} writes one table. Only one FROM SOURCE gets others.",
                    existing()?.name
                )))
            }
            ManageAction::AddTables(tables) => self.add_tables(state, existing()?, tables).await,
            ManageAction::DropTables { tables, deletes_topics } => {
                self.drop_tables(state, existing()?, tables, *deletes_topics).await
            }
            ManageAction::Refresh => self.refresh(state, existing()?).await,
            ManageAction::Repair { gap, is_forced } => {
                self.repair(state, existing()?, gap.as_deref(), *is_forced).await
            }
            ManageAction::Acknowledge(gap) => self.acknowledge_gap(existing()?, gap).await,
            ManageAction::SetUrl(url) => self.set_url(state, existing()?, url).await,
            ManageAction::SetPaused(paused) => self.set_paused(existing()?, *paused).await,
            ManageAction::Adopt => self.adopt(existing()?).await,
            ManageAction::Drop { if_exists: true, .. } if known.is_none() => {
                Ok(warning(format!("There is no {kind} {}.", name.text)))
            }
            ManageAction::Drop { deletes_rows, keeps_slot, .. } => {
                group::require_other_member(state, existing()?)?;
                self.drop_managed(state, existing()?, *deletes_rows, *keeps_slot).await
            }
        }
    }

    fn connector<'a>(&'a self, managed: &'a SourceOrSink) -> Connector<'a> {
        Connector { call: self.call, managed }
    }

    /// The connector runs as the services' principal, so the caller needs its rights.
    async fn authorize_topics(&self, kind: ConnectorKind, tables: Vec<&Collection>) -> Result<()> {
        let operation =
            if kind == ConnectorKind::Source { AclOperation::Write } else { AclOperation::Read };
        for table in tables {
            self.call.require(operation, &table.topic).await?;
        }
        Ok(())
    }

    async fn cluster_id(&self) -> Result<String> {
        Ok(self.call.server.context.clients().admin()?.describe_cluster().await?.id)
    }

    async fn require_adopted(&self, managed: &SourceOrSink) -> Result<()> {
        match managed.cluster_id == self.cluster_id().await? {
            true => Ok(()),
            false => Err(Failure::statement(health::explain(managed, health::Code::Copied))),
        }
    }

    /// Describes the caller, if the statement makes that user the owner of a source or sink.
    async fn new_owner(&self, change: &Change) -> Result<Option<Owner>> {
        use ManageAction::{Adopt, CreateSink, CreateSinkGroup, CreateSource};

        let (
            Statement::Manage(Manage {
                action: CreateSource { .. } | CreateSink { .. } | CreateSinkGroup { .. } | Adopt,
                ..
            }),
            Change::PutConnector(managed, _),
        ) = (self.statement, change)
        else {
            return Ok(None);
        };

        let state = self.call.server.catalog().await?.current();
        let input = state.catalog.tables_of(managed).pop();
        let input = input.filter(|_| managed.kind == ConnectorKind::Sink).map(|it| &*it.topic);
        owners::connectors::describe(&self.call.server.context, &self.call.caller, input).await
    }

    /// Appends a change, unless another statement has changed the source or sink from `expected`.
    async fn store(
        &self,
        name: &str,
        expected: Option<&SourceOrSink>,
        change: Change,
    ) -> Result<u64> {
        self.store_if(name, &|state| state.catalog.connector(name) == expected, change).await
    }

    async fn store_if(
        &self,
        name: &str,
        is_unchanged: &(dyn Fn(&State) -> bool + Sync),
        change: Change,
    ) -> Result<u64> {
        let owner = self.new_owner(&change).await?;
        let command = Command::from(change);
        let entry = |state: &State| {
            if !is_unchanged(state) {
                return Err(Failure::statement(format!(
                    "Another statement changed {name} at the same time. Run this one again."
                )));
            }
            Ok(Entry {
                user: self.call.caller.name().to_owned(),
                owner: owner.clone(),
                statement: redacted_text(self.statement, self.text),
                ..Entry::new(state, command_id(self.statement), &command)?
            })
        };

        let log = self.call.server.catalog().await?;
        let _turn = log.turn.lock().await;
        log.update(self.call.authorization.as_ref(), entry).await
    }

    async fn store_phase(&self, managed: &SourceOrSink, phase: ConnectorPhase) -> Result<u64> {
        self.store(&managed.name, Some(managed), put(&in_phase(managed, phase), Vec::new())).await
    }

    /// The result of a statement. `done` is a verb in the past tense.
    async fn completed(&self, done: &str, managed: &SourceOrSink) -> Result<Entity> {
        self.completed_as(done, managed.kind, &managed.name).await
    }

    async fn completed_as(&self, done: &str, kind: ConnectorKind, name: &str) -> Result<Entity> {
        let message = format!("{done} the {kind} {name}");
        Ok(Entity::CurrentStatus {
            command_id: command_id(self.statement),
            command_status: CommandStatus { message, query_id: Some(None), status: SUCCESS },
            command_sequence_number: self.call.server.catalog().await?.current().sequence() - 1,
        })
    }

    /// The source or sink that an earlier attempt of a CREATE has stored, or else a new one.
    async fn draft(&self, state: &State, kind: ConnectorKind, name: &Name) -> Result<SourceOrSink> {
        if let Some(known) = state.catalog.connector(&name.text) {
            self.require_adopted(known).await?;
            if known.phase != ConnectorPhase::Creating {
                require_ready(known)?;
            }
            return Ok(known.clone());
        }

        Ok(SourceOrSink {
            name: name.text.clone(),
            kind,
            phase: ConnectorPhase::Creating,
            token: format!("{:016x}", random()),
            cluster_id: self.cluster_id().await?,
            database: String::new(),
            tables: Vec::new(),
            writes_cuts: kind == ConnectorKind::Source,
            all_tables: None,
            group: None,
            keeps_history: false,
        })
    }

    /// The last steps of a CREATE, after all its checks.
    async fn create_connector(
        &self,
        state: &State,
        new: &SourceOrSink,
        tables: Vec<Collection>,
        settings: &Settings,
    ) -> Result<Entity> {
        // Only the response to an earlier attempt may have been lost.
        if new.phase == ConnectorPhase::Ready {
            self.connector(new).require_own().await?;
            return Ok(warning(format!("The {} {} exists already.", new.kind, new.name)));
        }

        self.put_connector(state, new, tables, settings).await?;
        self.await_connector(new).await?;
        self.completed("Created", new).await
    }

    async fn put_connector(
        &self,
        state: &State,
        new: &SourceOrSink,
        tables: Vec<Collection>,
        settings: &Settings,
    ) -> Result<()> {
        let (name, connector) = (&new.name, self.connector(new));
        self.store(name, state.catalog.connector(name), put(new, tables)).await?;
        let mut settings = settings.clone();
        if new.writes_cuts {
            settings.extend(self.prepare_cuts(new).await?);
        }
        connector.put(&settings).await?;
        if let Err(failure) = self.store_phase(new, ConnectorPhase::Ready).await {
            // A DROP on another server may have come before the connector.
            let state = self.call.server.catalog().await?.complete().await?;
            let stored = state.catalog.connector(name).filter(|it| it.token == new.token);
            if stored.is_none_or(|it| it.phase == ConnectorPhase::Dropping) {
                connector.remove(false, false).await?;
            }
            return Err(failure);
        }
        Ok(())
    }

    async fn await_connector(&self, new: &SourceOrSink) -> Result<()> {
        if !self.connector(new).await_start(self.wait_until).await? {
            let kind = new.kind.keyword();
            self.host.warn(format!("The connector has not started yet. See SHOW {kind}S."));
        }
        Ok(())
    }

    async fn set_url(
        &self,
        state: &State,
        managed: &SourceOrSink,
        url: &DatabaseUrl,
    ) -> Result<Entity> {
        self.require_adopted(managed).await?;
        let connector = self.connector(managed);
        connector.require_own().await?;

        let mut plan = match managed.kind {
            ConnectorKind::Source => connector.plan_source(Some(url), &[], Vec::new()).await?,
            ConnectorKind::Sink => {
                let input = state.catalog.require(&managed.tables[0].sql_name)?;
                let rows =
                    columns::rows(&state.catalog, input, state.catalog.next_query(&input.name))?;
                connector.plan_sink(Address::Url(url), &input.topic, rows).await?
            }
        };

        // The connector's offsets are valid only for its database.
        let is_moved = canonical_url(&plan.database) != canonical_url(&managed.database);
        if is_moved && !plan.can_continue {
            return Err(Failure::statement(format!(
                "The {} {} cannot continue at {}. {} To begin again there, DROP it, and CREATE it \
                 with that URL.",
                managed.kind,
                managed.name,
                plan.database,
                plan.address_problem.as_deref().unwrap_or("Connect has not checked that database.")
            )));
        }

        // Another server may have converted the source since the plan, and that must not be undone.
        if managed.kind == ConnectorKind::Source && !managed.writes_cuts {
            plan.config.extend(self.prepare_cuts(managed).await?);
        }
        connector.put(&plan.config).await?;
        plan.notes.into_iter().for_each(|note| self.host.warn(note));
        if is_moved {
            let moved = SourceOrSink { database: plan.database, ..managed.clone() };
            self.store(&managed.name, Some(managed), put(&moved, Vec::new())).await?;
        }
        self.completed("Altered", managed).await
    }

    /// Creates the cut topic of a source, and returns the setting that names it.
    async fn prepare_cuts(&self, source: &SourceOrSink) -> Result<Settings> {
        let topic = cuts::create_source_topic(&self.call.server, source).await?;
        Ok([(CUT_TOPIC.to_owned(), topic)].into())
    }

    async fn set_paused(&self, managed: &SourceOrSink, paused: bool) -> Result<Entity> {
        self.require_adopted(managed).await?;
        require_ready(managed)?;

        let connector = self.connector(managed);
        connector.require_own().await?;
        connector.set_paused(paused).await?;
        if !paused && connector.settings().await?.contains_key(OWNER_DENIED) {
            self.host
                .warn("The sink stays paused while its owner is denied. See SHOW SINKS.".into());
        }
        self.completed(if paused { "Paused" } else { "Resumed" }, managed).await
    }

    async fn adopt(&self, managed: &SourceOrSink) -> Result<Entity> {
        let cluster_id = self.cluster_id().await?;
        let connector = self.connector(managed);
        connector.require_own().await?;
        let mut settings = Settings::from([(OWNER_CLUSTER.to_owned(), cluster_id.clone())]);
        if connector.settings().await?.contains_key("iceberg.url") {
            settings.insert(ADOPTION.to_owned(), format!("{:016x}", random()));
        }
        connector.patch(&settings).await?;

        let adopted = SourceOrSink { cluster_id, ..managed.clone() };
        self.store(&managed.name, Some(managed), put(&adopted, Vec::new())).await?;
        self.completed("Adopted", managed).await
    }

    async fn drop_managed(
        &self,
        state: &State,
        managed: &SourceOrSink,
        deletes_rows: bool,
        keeps_slot: bool,
    ) -> Result<Entity> {
        let SourceOrSink { kind, name, database, .. } = managed;
        let connector = self.connector(managed);
        let is_source = *kind == ConnectorKind::Source;
        let drops_table = deletes_rows && !is_source;
        if drops_table {
            self.require_adopted(managed).await?;
        }

        let mut deleted = state.catalog.tables_of(managed);
        deleted.retain(|_| deletes_rows && is_source);
        for table in &deleted {
            self.call.require(AclOperation::Delete, &table.topic).await?;
            require_deletable(&self.call.server, &table.topic).await?;
        }

        if managed.phase == ConnectorPhase::Ready && !connector.exists().await? {
            self.host.warn(format!(
                "The connector was already deleted, so nothing is removed from {database}. If it \
                 had a replication slot, drop that: its name contains {}.",
                managed.token
            ));
        }

        self.store_phase(managed, ConnectorPhase::Dropping).await?;
        connector.remove(drops_table, keeps_slot).await.map_err(
            |Failure { code, message, .. }| {
                let option = if is_source { "add KEEP SLOT" } else { "leave out DELETE TABLE" };
                Failure::new(
                    code,
                    format!(
                        "{message}\nRepeat the statement. To leave the database as it is, {option}."
                    ),
                )
            },
        )?;
        for table in deleted {
            self.delete_topic_of(table).await?;
        }
        if is_source {
            cuts::delete_source_topic(&self.call.server, managed).await?;
        }

        let dropping = in_phase(managed, ConnectorPhase::Dropping);
        self.store(name, Some(&dropping), Change::DropConnector(name.clone())).await?;
        self.completed("Dropped", managed).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_spellings_of_one_database_are_equal() {
        let databases: [&[&str]; 5] = [
            &["postgresql://db/shop", "postgres://db:5432/shop", "jdbc:PostgreSQL://db/shop"],
            &["postgresql://db:15432/shop"],
            &["postgresql://db/Shop"],
            &["mysql://db/shop", "mariadb://db:3306/shop"],
            &["mysql://db:5432/shop"],
        ];

        let urls = databases.iter().zip(0..).flat_map(|(it, n)| it.iter().map(move |url| (n, url)));
        for (left_database, left) in urls.clone() {
            for (right_database, right) in urls.clone() {
                let is_same = canonical_url(left) == canonical_url(right);
                assert_eq!(is_same, left_database == right_database, "{left} and {right}");
            }
        }
    }
}
