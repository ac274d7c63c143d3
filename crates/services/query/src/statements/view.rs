//! CREATE MATERIALIZED VIEW. With OR REPLACE it waits for the switch, so that the next statement
//! sees the new view. The replacement continues without it.

use std::time::Duration;

use headwater_sql::Change;
use headwater_sql::ast::Create;
use tokio::time::{Instant, sleep};

use super::Execution;
use super::change::command_id;
use crate::catalog::{Entry, State};
use crate::failure::{Failure, Result};
use crate::ksql::entity::Entity;

const POLL_INTERVAL: Duration = Duration::from_millis(50);

impl Execution<'_> {
    pub(super) async fn create_view(&self, state: &State, create: &Create) -> Result<Entity> {
        let name = &create.name.text;
        self.call.require_writable()?;
        self.refresh_inputs(state).await?;
        if !create.or_replace {
            return self.change().await;
        }

        // A switch cannot be cancelled, so another replacement has to follow it.
        if let Some(next) = state.catalog.next_query(name).filter(|it| it.switch().is_some()) {
            self.await_switch(&next.id).await?;
        }

        let mut entity = self.change().await?;
        if state.catalog.source(name).is_some()
            && let Entity::CurrentStatus { command_status: status, .. } = &mut entity
            && let Some(Some(id)) = &status.query_id
        {
            status.message = match self.await_switch(id).await? {
                true => format!("Replaced the materialized view {name} with the query {id}"),
                false => format!(
                    "The view {name} switches to the query {id} when that has caught up. SHOW \
                     QUERIES has its lag, and TERMINATE cancels it."
                ),
            };
        }
        Ok(entity)
    }

    /// Returns whether a query has become that of its view in time. One that has failed for good
    /// is terminated.
    async fn await_switch(&self, id: &str) -> Result<bool> {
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
                let command = Change::Terminate(Some(id.to_owned())).into();
                log.update(|state| Entry::new(state, command_id(self.statement), &command)).await?;
                return Err(Failure::statement(format!(
                    "The view is unchanged, because its new query has failed: {error}"
                )));
            }
            sleep(POLL_INTERVAL).await;
        }
    }
}
