//! Finds the types of a SELECT without running it.

use headwater_sql::Planner;
use headwater_sql::ast::Statement;
use headwater_sql::postgres::Description;
use tokio::task::block_in_place;

use super::{Executed, Execution, Session, audit};
use crate::catalog::State;
use crate::engine::QueryHost;
use crate::failure::Result;
use crate::properties;
use crate::server::Call;

/// Describes a SELECT with PostgreSQL's rules. A denial is audited as for the SELECT itself.
pub(crate) async fn select(
    call: &Call,
    session: &Session,
    state: &State,
    statement: &Statement,
) -> Result<Description> {
    let execution = Execution {
        call,
        text: "",
        statement,
        properties: session.properties.clone(),
        host: QueryHost::of_call(call, "description"),
        wait_until: call.received_at,
    };

    let outcome = execution.describe_select(state).await;
    if let Err(failure) = &outcome {
        audit::record(call, state, statement, &Err::<Executed, _>(failure.clone()));
    }
    outcome
}

impl Execution<'_> {
    async fn describe_select(&self, state: &State) -> Result<Description> {
        self.authorize_planning(state, self.statement).await?;

        let properties = properties::stored(self.call.server.context.settings(), &self.properties);
        let planner = Planner {
            catalog: &state.catalog,
            topics: self.call,
            host: &self.host.as_host(),
            properties: &properties,
        };
        Ok(block_in_place(|| planner.describe(self.statement))?)
    }
}
