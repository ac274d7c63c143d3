//! The definitions of a transaction on the PostgreSQL port (decision 181).
//!
//! Each is rehearsed when it arrives, so that it reports its error and the later statements see it.
//! COMMIT runs all again on the latest catalog. No lock is held in between.

use std::sync::Arc;

use headwater_sql::ast::{Grant, GrantTarget, Statement};
use headwater_sql::{Host as _, parse};
use tokio::time::Instant;

use super::draft::{self, Draft, Work};
use super::{Accepted, Executed, Execution, STREAMED_WAIT, Session, audit, execute_parsed};
use crate::catalog::State;
use crate::engine::QueryHost;
use crate::failure::{Failure, Result};
use crate::ksql::entity::Entity;
use crate::properties::Properties;
use crate::server::Call;

/// A statement that changes the catalog, with the properties that the session had at that time.
#[derive(Clone)]
pub(crate) struct Definition {
    pub text: String,
    pub properties: Properties,
}

/// Whether all that a statement does can wait for one record of the catalog. Sources, sinks and
/// connectors also change Connect and a database, in several steps.
fn is_transactional(statement: &Statement) -> bool {
    matches!(
        statement,
        Statement::Create(_)
            | Statement::Drop { .. }
            | Statement::Alter { .. }
            | Statement::Object(_)
            | Statement::CreateIndex(_)
            | Statement::DropIndex { .. }
            | Statement::CreateType { .. }
            | Statement::DropType { .. }
            | Statement::CreateFunction(_)
            | Statement::DropFunction { .. }
            | Statement::AlterQuery { .. }
            | Statement::Pause(_)
            | Statement::Resume(_)
    )
}

impl Definition {
    fn session(&self) -> Session {
        Session { properties: self.properties.clone(), ..Session::default() }
    }

    fn parse(&self, call: &Call, state: &State) -> Result<Statement> {
        let session = self.session();
        let namespace = session.namespace(call, &state.catalog);
        Ok(tokio::task::block_in_place(|| parse(&self.text, namespace))?)
    }

    fn execution<'a>(&'a self, call: &'a Call, statement: &'a Statement) -> Execution<'a> {
        Execution {
            call,
            text: &self.text,
            statement,
            properties: self.properties.clone(),
            host: QueryHost::of_call(call, "transaction"),
            wait_until: Instant::now() + STREAMED_WAIT,
        }
    }
}

impl Draft {
    /// The rehearsal of `definitions` on the latest catalog. That is `earlier`, if the catalog has
    /// not changed since.
    pub(crate) async fn rehearsal(
        call: &Call,
        definitions: &[Definition],
        earlier: Option<Draft>,
    ) -> Result<Draft> {
        let base = call.server.catalog().await?.complete().await?;
        if let Some(earlier) = earlier.filter(|it| Arc::ptr_eq(&it.base, &base)) {
            return Ok(earlier);
        }

        let mut draft = Draft::new(base, true);
        draft.stage_all(call, definitions).await.map(|()| draft)
    }

    /// Lets the sources follow their databases and waits for the tables of a backfill, as outside a
    /// transaction. Returns the warnings.
    pub(crate) async fn refresh_inputs(
        &self,
        call: &Call,
        definition: &Definition,
    ) -> Result<Vec<String>> {
        let statement = definition.parse(call, &self.state)?;
        let execution = definition.execution(call, &statement);
        if matches!(&statement, Statement::Create(it) if it.view.is_some())
            || matches!(statement, Statement::Object(_))
        {
            execution.refresh_inputs(&self.base).await?;
        }
        Box::pin(execution.await_backfilled_tables()).await?;
        Ok(execution.host.take_warnings())
    }

    /// Whether a statement can run only on its own, at COMMIT.
    pub(crate) fn has_separate_statement(&self) -> bool {
        self.afterwards.iter().any(|(_, statement)| !matches!(statement, Statement::Grant(_)))
    }

    /// The catalog as the queries of the transaction see it.
    pub(crate) fn visible_state(&self) -> Result<Arc<State>> {
        let mut state = State::clone(&self.state);
        for query in self.state.catalog.queries().filter(|query| query.plan.is_view()) {
            if let Some(view) = &query.owner
                && self.base.catalog.query(&query.id).is_none()
            {
                state.catalog.compute_on_reading(view)?;
            }
        }
        Ok(Arc::new(state))
    }

    pub(super) async fn stage_all(&mut self, call: &Call, all: &[Definition]) -> Result<()> {
        for definition in all {
            self.stage_definition(call, definition).await?;
        }
        Ok(())
    }

    pub(crate) async fn stage_definition(
        &mut self,
        call: &Call,
        definition: &Definition,
    ) -> Result<()> {
        let state = Arc::clone(&self.state);
        let statement = definition.parse(call, &state)?;
        if let Statement::Grant(grant) = &statement {
            let execution = definition.execution(call, &statement);
            let deferred =
                execution.deferred_grant(&state, grant).await.inspect_err(|failure| {
                    audit::record(call, &state, &statement, &Err(failure.clone()));
                })?;
            self.messages.extend(execution.host.take_warnings());
            self.afterwards.push((definition.clone(), Statement::Grant(deferred)));
            return Ok(());
        } else if !is_transactional(&statement) {
            self.afterwards.push((definition.clone(), statement));
            return Ok(());
        }

        let execution = definition.execution(call, &statement);
        match Box::pin(execution.stage(self)).await {
            Ok(Entity::CurrentStatus { command_status: it, .. }) => self.messages.push(it.message),
            Ok(Entity::Warning { message }) => self.messages.push(message),
            Ok(_) => {}
            Err(failure) => {
                audit::record(call, &state, &statement, &Err(failure.clone()));
                return Err(failure);
            }
        }
        self.messages.extend(execution.host.take_warnings());

        // A grant must not reach a later relation with the name of a dropped one.
        for (_, statement) in &mut self.afterwards {
            if let Statement::Grant(Grant { target: GrantTarget::Relations(names), .. }) = statement
            {
                names.retain(|name| self.state.catalog.has_relation(&name.text));
            }
        }
        Ok(())
    }
}

/// Commits the definitions of a transaction, and returns their messages.
pub(crate) async fn commit(call: &Call, definitions: &[Definition]) -> Result<Vec<String>> {
    call.require_writable()?;
    let (mut draft, _) = Box::pin(draft::commit(call, Work::Transaction(definitions))).await?;
    let mut messages = std::mem::take(&mut draft.messages);

    let outcome = Box::pin(complete(call, &draft, &mut messages)).await;
    outcome.map(|()| messages).map_err(|failure| {
        let message = format!("The transaction has been committed. {}", failure.message);
        Failure::new(failure.code, message)
    })
}

/// Does what each statement would do after its own commit.
async fn complete(call: &Call, draft: &Draft, messages: &mut Vec<String>) -> Result<()> {
    let definition = Definition { text: String::new(), properties: Properties::new() };
    let Some(first) = draft.staged.first() else { return run_afterwards(call, draft).await };
    let whole = definition.execution(call, &first.statement);

    let deleted = whole.delete_dropped_topics(draft).await;
    run_afterwards(call, draft).await?;
    for staged in &draft.staged {
        let next = staged.next_query.as_ref().filter(|id| draft.state.catalog.query(id).is_some());
        if let Some(id) = next
            && !whole.part(&staged.statement).await_switch(id).await?
        {
            whole.host.warn(format!("The query {id} takes over its view when it has caught up."));
        }
        if let Some(index) = &staged.index {
            whole.await_index(index).await?;
        }
    }
    messages.extend(whole.host.take_warnings());
    deleted
}

async fn run_afterwards(call: &Call, draft: &Draft) -> Result<()> {
    for (definition, statement) in &draft.afterwards {
        let (state, mut session) = (call.state().await?, definition.session());
        let text = &definition.text;
        let execution = execute_parsed(call, &mut session, &state, text, statement, Accepted::All);
        let _: Executed<_> = Box::pin(execution).await?;
    }
    Ok(())
}
