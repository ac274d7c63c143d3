//! The statements about the sink of a whole source, which apply to the sink of each of its tables.
//!
//! Those members fail, lag and are repaired on their own, so one table never stops the others.

use headwater_host::platform::provisioning::Plan;
use headwater_sql::ast::{ConnectorKind, DatabaseUrl, Manage, ManageAction, Name, TableMapping};
use headwater_sql::{Change, ConnectorPhase, Host as _, Position, SinkGroup, SourceOrSink};

use super::connect::Address;
use super::{canonical_url, columns};
use crate::catalog::State;
use crate::failure::{Failure, Result};
use crate::ksql::entity::Entity;
use crate::statements::{Execution, unknown, warning};

/// The group that a CREATE statement declares, with its URL.
pub(super) fn declared(statement: &Manage) -> Option<(SinkGroup, &DatabaseUrl)> {
    let ManageAction::CreateSinkGroup { url, source, tables, schema, keeps_history, .. } =
        &statement.action
    else {
        return None;
    };

    let suffix = if *keeps_history { "_history" } else { "" };
    let group = SinkGroup {
        name: statement.name.text.clone(),
        source: source.text.clone(),
        schema: schema.clone().unwrap_or_else(|| source.text.to_lowercase() + suffix),
        keeps_history: *keeps_history,
        tables: tables.clone(),
        phase: ConnectorPhase::Creating,
        is_paused: false,
    };
    Some((group, url))
}

/// Refuses to repeat a CREATE with another meaning. The group can have excluded more tables since.
pub(super) fn require_same_group(old: &SinkGroup, new: &SinkGroup) -> Result<()> {
    if (&old.source, &old.schema, old.keeps_history)
        == (&new.source, &new.schema, new.keeps_history)
        && old.tables.excluded.is_superset(&new.tables.excluded)
    {
        return require_not_dropping(old);
    }
    Err(Failure::statement(format!(
        "The sink {} exists already, with another source, schema or EXCEPT, or with other rows. \
         Declare it as in `headwater apply --export`, or DROP it first.",
        old.name
    )))
}

fn require_not_dropping(SinkGroup { name, phase, .. }: &SinkGroup) -> Result<()> {
    match phase {
        ConnectorPhase::Dropping => {
            Err(Failure::statement(format!("DROP SINK {name} has not completed. Repeat it.")))
        }
        _ => Ok(()),
    }
}

/// The member whose URL and owner a new one gets.
pub(super) fn model<'a>(state: &'a State, group: &str) -> Option<&'a SourceOrSink> {
    state.catalog.members_of(group).into_iter().find(|it| it.phase == ConnectorPhase::Ready)
}

/// Only the connectors of its members have the URL of a group.
pub(super) fn require_other_member(state: &State, sink: &SourceOrSink) -> Result<()> {
    let Some(group) = &sink.group else { return Ok(()) };
    let is_other = |it: &&SourceOrSink| it.name != sink.name && it.phase == ConnectorPhase::Ready;
    match state.catalog.members_of(group).iter().any(is_other) {
        true => Ok(()),
        false => Err(Failure::statement(format!(
            "{} writes the last table of the sink {group}. Run DROP SINK {group}.",
            sink.name
        ))),
    }
}

/// The group without the exclusions of these tables.
fn including(group: &SinkGroup, tables: &[TableMapping]) -> Result<SinkGroup> {
    let mut group = group.clone();
    for table in tables {
        let is_meant = |(schema, name): &(Option<String>, String)| {
            name.to_lowercase() == table.table.to_lowercase()
                && (table.schema.is_none() || table.schema == *schema)
        };
        let count = group.tables.excluded.extract_if(.., is_meant).count();
        let is_excluded = table.schema.iter().any(|it| group.tables.excludes(it, &table.table));
        if count > 1 || is_excluded || !table.columns.is_empty() {
            return Err(Failure::statement(format!(
                "Name {} as the EXCEPT of {} has it in `headwater apply --export`.",
                table.qualified_table(),
                group.name
            )));
        }
    }
    Ok(group)
}

impl Execution<'_> {
    /// `known` is `None` only for a CREATE.
    pub(super) async fn manage_group(
        &self,
        state: &State,
        statement @ Manage { kind, name, action }: &Manage,
        known: Option<&SinkGroup>,
    ) -> Result<Entity> {
        let members = state.catalog.members_of(&name.text);
        for member in &members {
            self.authorize_topics(member.kind, state.catalog.tables_of(member)).await?;
        }

        let is_ready = known.is_some_and(|it| it.phase == ConnectorPhase::Ready);
        let exists = format!("The sink {} exists already.", name.text);
        let group = match (declared(statement), known, action) {
            (
                ..,
                ManageAction::CreateSinkGroup { if_not_exists: true, .. }
                | ManageAction::CreateSink { if_not_exists: true, .. },
            ) if is_ready => return Ok(warning(exists)),
            (Some((new, url)), ..) => return self.create_group(state, new, url).await,
            (None, Some(group), _) if *kind == ConnectorKind::Sink => group,
            _ => return Err(unknown(name, format!("{} is a sink, not a {kind}.", name.text))),
        };
        if let ManageAction::Drop { deletes_rows, .. } = action {
            return self.drop_group(state, group, *deletes_rows).await;
        }

        require_not_dropping(group)?;
        let changed = match action {
            ManageAction::CreateSink { .. } => return Err(Failure::statement(exists)),
            ManageAction::Acknowledge(_) => {
                return Err(Failure::statement(format!(
                    "A gap belongs to the sink of one table. DESCRIBE SINK {} names it.",
                    group.name
                )));
            }
            ManageAction::SetPaused(paused) => SinkGroup { is_paused: *paused, ..group.clone() },
            ManageAction::AddTables(tables) => including(group, tables)?,
            _ => group.clone(),
        };
        self.store_group(Some(group), &changed).await?;

        if matches!(action, ManageAction::AddTables(_) | ManageAction::Refresh) {
            self.add_members(&group.name).await?.into_iter().for_each(|it| self.host.warn(it));
        } else {
            self.alter_members(state, &members, action).await?;
        }
        self.completed_as("Altered", *kind, &group.name).await
    }

    /// The failure of one member does not keep the statement from the others.
    async fn alter_members(
        &self,
        state: &State,
        members: &[&SourceOrSink],
        action: &ManageAction,
    ) -> Result<()> {
        let mut failures = Vec::new();
        for member in members {
            let outcome = match action {
                ManageAction::SetUrl(url) => self.set_url(state, member, url).await,
                ManageAction::SetPaused(paused) => self.set_paused(member, *paused).await,
                ManageAction::Adopt => self.adopt(member).await,
                _ => self.repair(state, member, None, false).await,
            };
            failures.extend(outcome.err().map(|failure| (&member.name, failure)));
        }

        let Some((name, Failure { code, message, .. })) = failures.first() else { return Ok(()) };
        let (failed, all) = (failures.len(), members.len());
        Err(Failure::new(
            *code,
            format!("It has failed for {failed} of {all} tables. {name}: {message}"),
        ))
    }

    /// Checks all tables before it creates the sink of any.
    async fn create_group(
        &self,
        state: &State,
        new: SinkGroup,
        url: &DatabaseUrl,
    ) -> Result<Entity> {
        let known = state.catalog.sink_group(&new.name);
        let group = known.unwrap_or(&new);
        require_same_group(group, &new)?;
        if group.phase == ConnectorPhase::Ready {
            self.require_same_lake(state, group, url).await?;
            return Ok(warning(format!("The sink {} exists already.", group.name)));
        }

        let planned = self.plan_members(state, group, url).await?;
        self.require_same_lake(state, group, url).await?;
        self.store_group(known, group).await?;
        for (member, plan) in &planned {
            self.put_sink(state, member, plan).await?;
        }
        let ready = SinkGroup { phase: ConnectorPhase::Ready, ..group.clone() };
        self.store_group(Some(group), &ready).await?;

        for (member, _) in &planned {
            self.await_connector(member).await?;
        }
        self.completed_as("Created", ConnectorKind::Sink, &group.name).await
    }

    async fn require_same_lake(
        &self,
        state: &State,
        group: &SinkGroup,
        url: &DatabaseUrl,
    ) -> Result<()> {
        let Some(model) = model(state, &group.name) else { return Ok(()) };
        let input = state.catalog.require(&model.tables[0].sql_name)?;
        let rows = columns::rows(&state.catalog, input, None)?;
        let plan = self.connector(model).plan_sink(Address::Url(url), &input.topic, rows).await?;
        match canonical_url(&plan.database) == canonical_url(&model.database) {
            true => Ok(()),
            false => Err(Failure::statement(format!(
                "The sink {} exists already, with another URL. DROP it first.",
                group.name
            ))),
        }
    }

    pub(super) async fn plan_members(
        &self,
        state: &State,
        group: &SinkGroup,
        url: &DatabaseUrl,
    ) -> Result<Vec<(SourceOrSink, Plan)>> {
        state.catalog.check_new_group(group)?;
        if !columns::is_iceberg(url.expose()) {
            return Err(Failure::statement("Only a sink into Iceberg reads a whole source."));
        }

        let mut planned = Vec::new();
        for awaited in state.catalog.awaited_members(group) {
            let outcome = self.plan_member(state, group, &awaited, Address::Url(url)).await;
            planned.push(outcome.map_err(|Failure { code, message, .. }| {
                let table = state.catalog.shown_name(&awaited.1.sql_name);
                Failure::new(code, format!("The sink cannot write the table {table}. {message}"))
            })?);
        }
        match planned.is_empty() && model(state, &group.name).is_none() {
            true => Err(Failure::statement("EXCEPT leaves no table of the source.")),
            false => Ok(planned),
        }
    }

    pub(super) async fn plan_member(
        &self,
        state: &State,
        group: &SinkGroup,
        (name, table): &(String, TableMapping),
        address: Address<'_>,
    ) -> Result<(SourceOrSink, Plan)> {
        let name = Name { text: name.clone(), position: Position::default() };
        let draft = self.draft(state, ConnectorKind::Sink, &name).await?;
        let (keeps_history, group) = (group.keeps_history, Some(group.name.clone()));
        self.check_sink(state, SourceOrSink { group, keeps_history, ..draft }, address, table).await
    }

    async fn drop_group(&self, state: &State, group: &SinkGroup, deletes: bool) -> Result<Entity> {
        if let Some(model) = model(state, &group.name).filter(|_| deletes) {
            self.require_adopted(model).await?;
        }
        let dropping = SinkGroup { phase: ConnectorPhase::Dropping, ..group.clone() };
        self.store_group(Some(group), &dropping).await?;

        let state = self.call.server.catalog().await?.complete().await?;
        for member in state.catalog.members_of(&group.name) {
            self.drop_managed(&state, member, deletes, false).await?;
        }
        let is_same = |state: &State| state.catalog.sink_group(&group.name) == Some(&dropping);
        self.store_if(&group.name, &is_same, Change::DropSinkGroup(group.name.clone())).await?;
        self.completed_as("Dropped", ConnectorKind::Sink, &group.name).await
    }

    pub(super) async fn store_group(&self, old: Option<&SinkGroup>, new: &SinkGroup) -> Result<()> {
        if old != Some(new) {
            let is_same = |state: &State| state.catalog.sink_group(&new.name) == old;
            self.store_if(&new.name, &is_same, Change::PutSinkGroup(new.clone())).await?;
        }
        Ok(())
    }
}
