//! Keeps a join with a backfill from taking the first part of a snapshot for the whole table.

use headwater_host::AclOperation;
use headwater_sql::Planned;
use headwater_sql::ast::{Create, Statement};

use super::Execution;
use crate::failure::{Failure, Result};
use crate::health::readers::{await_build, is_building};
use crate::properties::{self, BACKFILL};

impl Execution<'_> {
    /// Waits for the builds of the tables that a new query would join with a stream's backlog. It
    /// precedes the statement's turn and its plan, which has the time up to which rows count.
    pub(super) async fn await_backfilled_tables(&self) -> Result<()> {
        let has_query = matches!(
            self.statement,
            Statement::InsertSelect { .. } | Statement::Create(Create { query: Some(_), .. })
        );
        let properties =
            properties::effective(self.call.server.context.settings(), &self.properties);
        if !has_query || !properties.get(BACKFILL).is_some_and(|it| it.eq_ignore_ascii_case("true"))
        {
            return Ok(());
        }

        let log = self.call.server.catalog().await?;
        let state = log.complete().await?;
        if state.builds.is_empty() {
            return Ok(());
        }
        // The statement reports its own errors when it is planned in its turn.
        let Ok(Planned::Command(prepared)) = self.plan(&state, self.statement).await else {
            return Ok(());
        };

        let query = prepared.command.query().filter(|it| state.catalog.query(&it.id).is_none());
        for table in Vec::from_iter(query.iter().flat_map(|it| it.plan.looked_up_tables())) {
            self.call.require(AclOperation::Read, &table.topic).await?;
            await_build(self.call, table, self.wait_until).await?;
            if is_building(&log.current(), table) {
                return Err(Failure::statement(format!(
                    "{} is still being built, so the stream's records would miss the rows that have \
                     not arrived yet. SHOW VIEWS and SHOW SOURCES have the progress. Repeat the \
                     statement.",
                    table.name
                )));
            }
        }
        Ok(())
    }
}
