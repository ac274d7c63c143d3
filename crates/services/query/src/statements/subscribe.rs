//! Plans and authorizes the SELECT of a subscription.

use std::sync::Arc;

use headwater_sql::ast::Statement;
use headwater_sql::postgres::{self, Parameter};
use headwater_sql::{DeclaredType, ErrorPolicy, Field, Input, Planned, RowQuery};
use tokio::task::block_in_place;
use tokio::time::{Instant, timeout_at};

use super::{Executed, Execution, Session, audit, transient_id};
use crate::catalog::State;
use crate::engine::QueryHost;
use crate::failure::{Failure, Result};
use crate::health::readers;
use crate::server::Call;

pub(crate) struct Plan {
    /// The catalog with which the query was planned.
    pub state: Arc<State>,
    pub input: Input,
    pub query: RowQuery,
    pub columns: Vec<Field>,
    pub postgres_columns: Vec<Field>,
    pub declared_types: Vec<Option<DeclaredType>>,
    pub host: Arc<QueryHost>,
    /// Whether the session itself has asked to pass over the unusable records of a stream. The host
    /// has no such policy, which would also accept a view that lacks rows.
    pub skips_records: bool,
}

/// Waits for the build of the relation until `deadline`, if there is one.
pub(crate) async fn plan(
    call: &Call,
    session: &Session,
    text: &str,
    parameters: &[Parameter],
    deadline: Option<Instant>,
) -> Result<Plan> {
    if !call.server.copies.are_enabled() {
        let message = "SUBSCRIBE needs local copies (headwater.sql.query.copies.max.bytes).";
        return Err(Failure::statement(message));
    }

    let state = call.state().await?;
    let namespace = session.namespace(call, &state.catalog);
    let statement = &block_in_place(|| postgres::parse(text, namespace, parameters))?;
    let execution = Execution {
        call,
        text,
        statement,
        properties: session.properties.clone(),
        host: QueryHost::of_call(call, &transient_id()),
        wait_until: call.received_at,
    };
    let plan = Box::pin(execution.plan_subscription(&state)).await.inspect_err(|failure| {
        audit::record(call, &state, statement, &Err::<Executed, _>(failure.clone()));
    })?;

    if is_switching(&state, &plan.input.source.name) {
        Box::pin(await_switch(call, &plan.input.source.name, deadline)).await?;
        return Box::pin(self::plan(call, session, text, parameters, deadline)).await;
    }
    if let Some(deadline) = deadline {
        let (input, host) = (&plan.input.source, &*plan.host);
        Box::pin(readers::await_backlog(call, &state, input, deadline, host)).await?;
    }
    let Some(deadline) = deadline.filter(|_| readers::is_building(&state, &plan.input.source))
    else {
        return Ok(plan);
    };
    Box::pin(readers::await_build(call, &plan.input.source, deadline)).await?;
    Box::pin(self::plan(call, session, text, parameters, None)).await
}

/// Whether a view's topic is getting the rows of its next query. It then has those of neither query,
/// and the catalog lacks the exact types of its columns.
fn is_switching(state: &State, view: &str) -> bool {
    state.catalog.materializer(view).is_none() && state.catalog.next_query(view).is_some()
}

async fn await_switch(call: &Call, view: &str, deadline: Option<Instant>) -> Result<()> {
    let wait = call.server.context.settings().millis("query.build.wait.ms");
    let mut states = call.server.catalog().await?.subscribe();
    let switched = async { states.wait_for(|state| !is_switching(state, view)).await.is_ok() };
    match timeout_at(deadline.unwrap_or(Instant::now() + wait), switched).await {
        Ok(true) => Ok(()),
        _ => Err(Failure::unavailable(format!("{view} is being replaced. Try again."))),
    }
}

impl Execution<'_> {
    async fn plan_subscription(&self, state: &Arc<State>) -> Result<Plan> {
        let refusal = || Failure::statement("SUBSCRIBE needs a relation or a SELECT.");
        let Statement::PostgresSelect(_) = self.statement else { return Err(refusal()) };

        // A subscription needs the right to its input, and so no protection of hidden rows.
        self.call.used_grants.ignore_views(true);
        let planned = self.plan(state, self.statement).await;
        self.call.used_grants.ignore_views(false);
        let Planned::Select(mut select) = planned? else { return Err(refusal()) };

        let query = RowQuery::new(&select, self.text, &self.host.as_host())?;
        let input = select.inputs.pop().ok_or_else(refusal)?;
        self.call.require_select(state, &input.source).await?;
        Ok(Plan {
            state: Arc::clone(state),
            input,
            query,
            postgres_columns: select.postgres_columns(),
            declared_types: select.declared_types,
            columns: select.columns,
            host: Arc::clone(&self.host),
            skips_records: ErrorPolicy::of_select(&self.properties) == ErrorPolicy::Skip,
        })
    }
}
