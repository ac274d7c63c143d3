//! Keeps a sink from taking the rows that a view or captured table has not built yet for stale
//! ones.
//!
//! A sink that begins with a table that has rows deletes those that its topic lacks. It would write
//! them again later, but readers would miss them meanwhile, and columns that the sink does not
//! write would lose their values. A build never begins again, so the statement only has to follow
//! it.

use headwater_sql::Collection;
use headwater_sql::ast::{ConnectorKind, Manage, ManageAction};

use crate::catalog::State;
use crate::failure::{Failure, Result};
use crate::health::readers::{await_build, is_building};
use crate::statements::Execution;

impl Execution<'_> {
    /// Waits for the input's build if the statement can make a sink begin with a table that has
    /// rows. It precedes the statement's turn, so that a source can be resumed meanwhile.
    pub(super) async fn await_input(&self, Manage { kind, name, action }: &Manage) -> Result<()> {
        let state = &*self.call.server.catalog().await?.complete().await?;
        let known = state.catalog.connector(&name.text);
        let input = match (action, known) {
            (ManageAction::CreateSink { table, .. }, None) => {
                let dropped = state.catalog.dropped_sinks(&table.table, &self.cluster_id().await?);
                state.catalog.collection(&table.sql_name).filter(|_| !dropped.is_empty())
            }
            (ManageAction::Repair { .. }, Some(sink)) if *kind == ConnectorKind::Sink => {
                state.catalog.tables_of(sink).pop()
            }
            _ => None,
        };

        let Some(input) = input else { return Ok(()) };
        self.authorize_topics(*kind, vec![input]).await?;
        await_build(self.call, input, self.wait_until).await
    }
}

/// Refuses if the wait has not been enough.
pub(super) fn require_built(state: &State, input: &Collection) -> Result<()> {
    if !is_building(state, input) {
        return Ok(());
    }
    Err(Failure::statement(format!(
        "{} is still being built, so the sink would delete the rows of its table that have not \
         arrived yet. SHOW VIEWS and SHOW SOURCES have the progress. Repeat the statement.",
        input.name
    )))
}
