//! CREATE MATERIALIZED VIEW. With OR REPLACE it waits for the switch, so that the next statement
//! sees the new view. The replacement continues without it.
//!
//! Also REFRESH MATERIALIZED VIEW, and the wait of a SELECT for a new view.

use std::sync::Arc;
use std::time::Duration;

use headwater_sql::ast::{Create, Name};
use headwater_sql::{Change, CollectionKind, Select};
use tokio::time::{Instant, sleep};

use super::change::command_id;
use super::draft::Staged;
use super::{Execution, unknown};
use crate::catalog::{Entry, State};
use crate::failure::{Failure, Result};
use crate::health::readers;
use crate::ksql::entity::Entity;
use crate::ksql::{CommandStatus, SUCCESS};

const POLL_INTERVAL: Duration = Duration::from_millis(50);

impl Execution<'_> {
    pub(super) async fn create_view(&self, state: &State, create: &Create) -> Result<Entity> {
        let name = &create.name.text;
        self.call.require_writable()?;
        self.refresh_inputs(state).await?;

        // A switch cannot be cancelled, so another replacement has to follow it.
        let switching = state.catalog.next_query(name).filter(|it| it.switch().is_some());
        if let Some(next) = switching.filter(|_| create.or_replace) {
            self.await_switch(&next.id).await?;
        }

        let (draft, mut entity) = self.commit().await?;
        if let Some(Staged { next_query: Some(id), before, .. }) = draft.staged.first()
            && let Entity::CurrentStatus { command_status: status, .. } = &mut entity
        {
            if !self.await_switch(id).await? {
                status.message = format!(
                    "The view {name} switches to the query {id} when that has caught up. SHOW \
                     QUERIES has its lag, and {} cancels it.",
                    if before.catalog.has_relation(name) { "TERMINATE" } else { "DROP" }
                );
            } else if before.catalog.has_relation(name) {
                status.message =
                    format!("Replaced the materialized view {name} with the query {id}");
            }
        }
        Ok(entity)
    }

    pub(super) async fn refresh_view(&self, state: &State, name: &Name) -> Result<Entity> {
        let absent = || {
            unknown(
                name,
                format!("There is no materialized view {}. SHOW VIEWS lists them.", name.text),
            )
        };
        let view = state.catalog.collection(&name.text).ok_or_else(absent)?;
        self.call.require_select(state, view).await?;
        if !view.is_view {
            return Err(absent());
        }

        // The transaction that creates a view computes it at each reading.
        if !state.catalog.is_inlined(&view.name) {
            readers::refresh(self.call, view, self.wait_until, &*self.host).await?;
        }
        let message = format!("Refreshed the materialized view {}", view.name);
        Ok(Entity::CurrentStatus {
            command_id: format!("table/`{}`/refresh", view.name),
            command_status: CommandStatus { message, query_id: Some(None), status: SUCCESS },
            command_sequence_number: state.sequence() - 1,
        })
    }

    /// Waits for the first complete result of the views and captured tables that `select` reads.
    /// Returns the catalog after the wait; `None` if there was nothing to wait for.
    pub(super) async fn await_builds(
        &self,
        state: &State,
        select: &Select,
        deadline: Instant,
    ) -> Result<Option<Arc<State>>> {
        let inputs = select.inputs.iter().map(|input| &input.source);
        for input in inputs.clone().filter(|_| !select.is_push) {
            readers::await_backlog(self.call, state, input, deadline, &*self.host).await?;
        }

        let mut awaited = Vec::from_iter(inputs.clone());
        awaited.retain(|input| readers::is_building(state, input));
        // A push query begins with the rows of a table, but only follows a stream.
        awaited.retain(|input| !select.is_push || input.kind == CollectionKind::Table);
        if awaited.is_empty() || Instant::now() >= deadline {
            return Ok(None);
        }

        for input in inputs {
            self.call.require_select(state, input).await?;
        }
        for table in awaited {
            Box::pin(readers::await_build(self.call, table, deadline)).await?;
        }
        self.call.state().await.map(Some)
    }

    /// Returns whether a query has become that of its view in time. One that has failed for good
    /// is terminated.
    pub(super) async fn await_switch(&self, id: &str) -> Result<bool> {
        let server = &self.call.server;
        let log = server.catalog().await?;

        loop {
            let state = log.current();
            let cancelled =
                || Failure::statement("Another statement has cancelled the replacement.");
            let next = state.catalog.query(id).ok_or_else(cancelled)?;
            if next.replacement.is_none() || next.paused || Instant::now() >= self.wait_until {
                return Ok(next.replacement.is_none());
            }

            let instance = server.persistent.get(&state.application(id));
            if let Some(error) = instance.filter(|it| it.is_error_permanent).and_then(|it| it.error)
            {
                // A new view has no earlier query to return to, and fails as any new view does.
                if next.inherits_topic() {
                    return Ok(false);
                }
                let command = Change::Terminate(Some(id.to_owned())).into();
                log.update(self.call.authorization.as_ref(), |state| {
                    Entry::new(state, command_id(self.statement), &command)
                })
                .await?;
                return Err(Failure::statement(format!(
                    "The view is unchanged, because its new query has failed: {error}"
                )));
            }
            sleep(POLL_INTERVAL).await;
        }
    }
}
