//! Gives the sink of a whole source a member for each table that the source has gained.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use headwater_host::{CancellationToken, TaskResult};
use headwater_sql::ast::{ManageAction, TableMapping};
use headwater_sql::{ConnectorPhase, SinkGroup, SourceOrSink};
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use super::all_tables::INTERRUPTION_TIME;
use super::connect::Address;
use super::conversion::can_ask_connect;
use super::group::model;
use super::own_statement;
use crate::catalog::{State, owners};
use crate::failure::{Failure, Result};
use crate::mutex::lock;
use crate::server::{Call, Server};
use crate::statements::{Executed, Execution, audit};

/// How often a table is tried again while the catalog does not change.
const RETRY_INTERVAL: Duration = Duration::from_secs(10);
/// The least time between two attempts.
const PAUSE: Duration = Duration::from_secs(1);

/// Every server adds the members, and the catalog lets one succeed.
pub(crate) async fn run(
    server: Arc<Server>,
    mut states: watch::Receiver<Arc<State>>,
    stop: CancellationToken,
) -> TaskResult {
    let work = async {
        loop {
            sleep(PAUSE).await;
            let state = Arc::clone(&states.borrow_and_update());

            let mut problems = BTreeMap::new();
            for group in state.catalog.sink_groups().filter(|it| needs_work(&state, it)) {
                let Some(model) = model(&state, &group.name) else { continue };
                let reasons = match follow(&server, group, model).await {
                    Ok(reasons) => reasons,
                    // An outage of Connect or of the brokers has findings of its own.
                    Err(failure) if failure.status().is_server_error() => continue,
                    Err(failure) => vec![failure.message],
                };
                problems.insert(group.name.clone(), reasons);
            }
            *lock(&server.unwritten_tables) = problems;

            if let Ok(Err(_)) = timeout(RETRY_INTERVAL, states.changed()).await {
                return;
            }
        }
    };
    stop.run_until_cancelled(work).await;
    Ok(())
}

/// Whether a group lacks a member, and no other server seems to be creating any.
fn needs_work(state: &State, group: &SinkGroup) -> bool {
    let is_creating = group.phase == ConnectorPhase::Creating;
    let is_being_created = |member: &&SourceOrSink| {
        let changed = state.connector_changes.get(&member.name);
        (is_creating || member.phase == ConnectorPhase::Creating)
            && changed.is_some_and(|it| it.elapsed() < INTERRUPTION_TIME)
    };

    group.phase != ConnectorPhase::Dropping
        && !group.is_paused
        && (is_creating || !state.catalog.awaited_members(group).is_empty())
        && !state.catalog.members_of(&group.name).iter().any(is_being_created)
}

/// Adds the members as the services' principal, and returns why some are left out.
async fn follow(
    server: &Arc<Server>,
    group: &SinkGroup,
    model: &SourceOrSink,
) -> Result<Vec<String>> {
    let call = Call::of_services(server);
    let named = SourceOrSink { name: group.name.clone(), ..model.clone() };
    let statement = own_statement(&named, ManageAction::AddTables(Vec::new()));
    let execution = Execution::in_background(&call, &statement);
    if model.cluster_id != execution.cluster_id().await? {
        return Ok(Vec::new());
    } else if !can_ask_connect(server) {
        return Ok(vec![format!(
            "The services have no user name and password, so only ALTER SINK {} REFRESH adds new \
             tables.",
            group.name
        )]);
    }

    let _turn = server.connector_turn.lock().await;
    let log = server.catalog().await?;
    let before = log.complete().await?;
    if before.catalog.sink_group(&group.name) != Some(group) || !needs_work(&before, group) {
        return Ok(Vec::new());
    }
    let reasons = execution.add_members(&group.name).await?;

    let after = log.current();
    if after.catalog.members_of(&group.name) != before.catalog.members_of(&group.name) {
        audit::record(&call, &after, execution.statement, &Ok(Executed::Nothing));
    }
    Ok(reasons)
}

impl Execution<'_> {
    /// Adds the members that it can, and returns the reasons for the others.
    pub(super) async fn add_members(&self, name: &str) -> Result<Vec<String>> {
        let log = self.call.server.catalog().await?;
        let state = &*log.complete().await?;
        let Some((group, model)) = state.catalog.sink_group(name).zip(model(state, name)) else {
            return Err(Failure::statement(format!(
                "CREATE SINK {name} has not completed. Repeat it, or run DROP SINK {name}."
            )));
        };
        self.require_adopted(model).await?;
        if group.is_paused {
            return Ok(vec![format!("New tables are added after ALTER SINK {name} RESUME.")]);
        }

        let mut reasons = Vec::new();
        for awaited in state.catalog.awaited_members(group) {
            match Box::pin(self.add_member(state, (group, model), &awaited)).await {
                Ok(()) => {}
                Err(failure) if failure.status().is_server_error() => return Err(failure),
                // Another server has been faster.
                Err(_)
                    if log.current().catalog.connector(&awaited.0).is_some_and(|it| {
                        state.catalog.connector(&it.name).is_none()
                            && it.phase == ConnectorPhase::Ready
                    }) => {}
                Err(failure) => reasons.push(format!(
                    "The sink {name} does not write the table {} yet. {}",
                    state.catalog.shown_name(&awaited.1.sql_name),
                    failure.message
                )),
            }
        }

        let ready = SinkGroup { phase: ConnectorPhase::Ready, ..group.clone() };
        self.store_group(Some(group), &ready).await?;
        Ok(reasons)
    }

    async fn add_member(
        &self,
        state: &State,
        (group, model): (&SinkGroup, &SourceOrSink),
        awaited: &(String, TableMapping),
    ) -> Result<()> {
        let topic = &state.catalog.require(&awaited.1.sql_name)?.topic;
        let context = &self.call.server.context;
        if let Some(reason) = owners::connectors::refusal(context, state, model, topic).await? {
            return Err(Failure::statement(reason));
        }

        let (member, plan) = self.plan_member(state, group, awaited, Address::Like(model)).await?;
        self.put_sink(state, &member, &plan).await
    }
}
