//! Executes one SQL statement. The result is either a query or the JSON object that ksqlDB's
//! `/ksql` endpoint returns for the statement.

mod acknowledge;
mod assert;
mod audit;
mod backfill;
mod change;
mod connectors;
pub(crate) mod definition;
pub(crate) mod describe;
mod draft;
mod functions;
mod grant;
mod indexes;
pub(crate) mod insert;
pub(crate) mod inspect;
mod managed;
mod names;
pub(crate) mod owned_topics;
mod prepared;
pub(crate) mod subscribe;
pub(crate) mod transaction;
mod view;
mod view_topics;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use headwater_host::AclOperation;
use headwater_host::platform::json::error_message;
use headwater_sql::ast::{Listing, Manage, Name, Statement};
use headwater_sql::{Catalog, Namespace, Planned, Planner, Topics, parse_in, substitute};
use serde_json::{Map, Value};
use tokio::time::Instant;

use crate::catalog::State;
use crate::engine::{QueryHost, random};
use crate::failure::{Failure, QUERY_ENDPOINT, Result};
use crate::ksql::entity::{Entity, StatementResult, Warning};
use crate::properties::{self, Properties};
use crate::server::Call;
use crate::transient::{Query, Survey};
pub(crate) use draft::Draft;
pub(crate) use managed::{all_tables, conversion, identities, new_members};
pub(crate) use names::visible_statement;
pub(crate) use prepared::Plans;
pub(crate) use transaction::Definition;
pub(crate) use view_topics::FromPostgresPort;

/// The most variables of one session.
const MAX_VARIABLES: usize = 1_000;
/// How long the statements of one request wait for background work. The host's default request
/// timeout is longer, and does not apply to a streamed response.
pub(crate) const REQUEST_WAIT: Duration = Duration::from_secs(20);
pub(crate) const STREAMED_WAIT: Duration = Duration::from_secs(600);

/// The properties and variables that SET and DEFINE change, until the end of the request.
#[derive(Default)]
pub(crate) struct Session {
    pub properties: Properties,
    /// The session's variables, by lower-case name.
    pub variables: BTreeMap<String, String>,
    /// The database that a client of the PostgreSQL port has named.
    pub database: Option<String>,
    /// The user that such a client has named, which a server without users takes on trust.
    pub user: Option<String>,
    /// Warnings to attach to the next statement that has a response.
    warnings: Vec<Warning>,
}

impl Session {
    pub(crate) fn new(
        properties: Map<String, Value>,
        variables: Map<String, Value>,
    ) -> Result<Session> {
        let text = |value: Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        let mut session = Session::default();
        for (name, value) in properties.into_iter().filter(|(_, value)| !value.is_null()) {
            session.set(&name, &text(value))?;
        }
        variables.into_iter().try_for_each(|(name, value)| session.define(&name, text(value)))?;
        Ok(session)
    }

    /// What a subscription needs to plan its query again.
    pub(crate) fn for_subscription(&self) -> Session {
        let (database, user) = (self.database.clone(), self.user.clone());
        Session { properties: self.properties.clone(), database, user, ..Session::default() }
    }

    pub(crate) fn namespace<'a>(&'a self, call: &Call, catalog: &'a Catalog) -> Namespace<'a> {
        let search_path = properties::search_path(call.server.context.settings(), &self.properties);
        let user = Some(self.user.as_deref().unwrap_or(call.caller.name()).to_owned());
        Namespace { search_path, database: self.database.as_deref(), user, ..catalog.into() }
    }

    fn set(&mut self, name: &str, value: &str) -> Result<()> {
        self.warnings.extend(
            properties::is_ignored(name)
                .then(|| format!("The property '{name}' is ignored.").into()),
        );
        properties::set(&mut self.properties, name, value)
    }

    fn define(&mut self, name: &str, value: String) -> Result<()> {
        if self.variables.len() >= MAX_VARIABLES
            || value.len() > headwater_sql::limits::MAX_STATEMENT_BYTES
        {
            return Err(Failure::statement(format!(
                "A session has at most {MAX_VARIABLES} variables, none longer than a statement."
            )));
        }
        self.variables.insert(name.to_lowercase(), value);
        Ok(())
    }
}

/// The kinds of statements that a REST endpoint accepts.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Accepted {
    Queries,
    AllButQueries,
    All,
}

pub(crate) enum Executed<E = Entity> {
    Entity(E),
    /// The statement adds nothing to the REST response, as in ksqlDB.
    Nothing,
    Query(Box<Query>),
}

/// A statement with its execution context.
struct Execution<'a> {
    call: &'a Call,
    text: &'a str,
    statement: &'a Statement,
    properties: Properties,
    host: Arc<QueryHost>,
    /// Until when the statement may wait for work that also continues without it.
    wait_until: Instant,
}

/// Runs a statement that comes after `lines_before` lines of its script.
pub(crate) async fn execute(
    call: &Call,
    session: &mut Session,
    text: &str,
    lines_before: usize,
    accepted: Accepted,
) -> Result<Executed<StatementResult>> {
    let text = substitute(text, &session.variables)?;
    let located = |failure: Failure| failure.located(&text, lines_before);

    let state = call.state().await?;
    let dialect = properties::dialect(call.server.context.settings(), &session.properties);
    let namespace = session.namespace(call, &state.catalog);
    let statement = tokio::task::block_in_place(|| parse_in(dialect, &text, namespace))
        .map_err(|error| located(error.into()))?;
    match (
        matches!(
            statement,
            Statement::Select(_) | Statement::PostgresSelect(_) | Statement::Print { .. }
        ),
        accepted,
    ) {
        (true, Accepted::AllButQueries) => {
            return Err(Failure::new(
                QUERY_ENDPOINT,
                "Send SELECT and PRINT to /query or /query-stream.",
            ));
        }
        (false, Accepted::Queries) => {
            return Err(Failure::statement(
                "Only SELECT and PRINT run here. Send other statements to /ksql.",
            ));
        }
        _ => {}
    }

    execute_parsed(call, session, &state, &text, &statement, accepted).await.map_err(located)
}

fn transient_id() -> String {
    format!("transient_{:016x}", random())
}

/// Runs a statement that has been parsed with the catalog of `state`.
pub(crate) async fn execute_parsed(
    call: &Call,
    session: &mut Session,
    state: &State,
    text: &str,
    statement: &Statement,
    accepted: Accepted,
) -> Result<Executed<StatementResult>> {
    call.used_grants.clear();
    let host = QueryHost::of_call(call, &transient_id());
    let execution = Execution {
        call,
        text,
        statement,
        properties: session.properties.clone(),
        host,
        wait_until: match accepted {
            Accepted::All => Instant::now() + STREAMED_WAIT,
            _ => call.received_at + REQUEST_WAIT,
        },
    };

    let outcome = execution.run(state, session).await;
    audit::record(call, state, statement, &outcome);
    let executed = outcome?;

    session.warnings.extend(execution.host.take_warnings().into_iter().map(Warning::from));
    let entity = match executed {
        Executed::Entity(entity) => entity,
        Executed::Query(query) => {
            session.warnings.drain(..).for_each(|warning| query.warn(warning.message));
            return Ok(Executed::Query(query));
        }
        Executed::Nothing if accepted == Accepted::All && !session.warnings.is_empty() => {
            warning(Vec::from_iter(session.warnings.drain(..).map(|it| it.message)).join("\n"))
        }
        Executed::Nothing => return Ok(Executed::Nothing),
    };

    let warnings = std::mem::take(&mut session.warnings);
    Ok(Executed::Entity(StatementResult {
        entity,
        statement_text: redacted_text(statement, text),
        warnings,
    }))
}

/// A statement's text for the response, without a connector's settings or URL, because they
/// contain passwords and clients log the text.
fn redacted_text(statement: &Statement, text: &str) -> String {
    if let Statement::Manage(Manage { kind, name, action }) = statement {
        return format!("{} {} {} …;", action.verb(), kind.keyword(), name.text);
    }
    let Statement::CreateConnector { name, is_source, .. } = statement else {
        return text.to_owned();
    };
    format!(
        "CREATE {} CONNECTOR `{}` WITH (…);",
        if *is_source { "SOURCE" } else { "SINK" },
        name.text
    )
}

/// The error for a name that does not exist, with its position in the statement.
fn unknown(name: &Name, message: String) -> Failure {
    headwater_sql::Error { position: Some(name.position), ..headwater_sql::Error::new(message) }
        .into()
}

fn warning(message: impl Into<String>) -> Entity {
    Entity::Warning { message: message.into() }
}

/// The message of the registry's error response as a JSON string, or `null`.
fn quoted_message(body: &Value) -> Value {
    error_message(body).into()
}

impl Execution<'_> {
    /// Authorization comes before planning, because the planner's errors reveal columns and types.
    async fn authorize_planning(&self, state: &State, statement: &Statement) -> Result<()> {
        self.call.require_all_visible(state, statement).await?;
        for name in statement.relations() {
            self.require_unambiguous(state, &name.text).await?;
        }
        Ok(())
    }

    async fn plan(&self, state: &State, statement: &Statement) -> Result<Planned> {
        self.plan_with(state, statement, self.call).await
    }

    async fn plan_with(
        &self,
        state: &State,
        statement: &Statement,
        topics: &(dyn Topics + Sync),
    ) -> Result<Planned> {
        self.authorize_planning(state, statement).await?;
        let mut properties =
            properties::stored(self.call.server.context.settings(), &self.properties);
        if matches!(statement, Statement::PostgresSelect(_)) {
            properties.extend(properties::of_select(&self.properties));
        }
        let planned = tokio::task::block_in_place(|| {
            let host = &self.host.as_host();
            Planner { catalog: &state.catalog, topics, host, properties: &properties }
                .plan(statement, self.text)
        });
        let refusal = match planned {
            Ok(planned) => return Ok(planned),
            Err(error) => Failure::from(error),
        };

        // The refusal of a DROP names the readers. An owner who drops needs no right on the topic.
        let named = match statement {
            Statement::Drop { name, .. } => Some(&name.text),
            Statement::Object(object) => object.changed_relation(),
            _ => None,
        };
        for source in named.into_iter().flat_map(|key| state.catalog.collections_behind(key)) {
            self.call.require(AclOperation::Describe, &source.topic).await?;
        }
        Err(refusal)
    }

    async fn run(&self, state: &State, session: &mut Session) -> Result<Executed> {
        if let Some(outcome) = Box::pin(self.run_in_connect(state)).await {
            return outcome.map(Executed::Entity);
        }

        let call = self.call;
        let entity = match self.statement {
            Statement::Define { name, value } => {
                return session.define(name, value.clone()).map(|()| Executed::Nothing);
            }
            Statement::Undefine(name) => match session.variables.remove(&name.to_lowercase()) {
                Some(_) => return Ok(Executed::Nothing),
                None => warning(format!("The variable {name} is not defined.")),
            },
            Statement::Set { name, value } => {
                return session.set(name, value).map(|()| Executed::Nothing);
            }
            Statement::Unset(name) => {
                return properties::unset(&mut session.properties, name)
                    .map(|()| Executed::Nothing);
            }
            Statement::RunScript(_) => {
                return Err(Failure::statement(
                    "The server reads no files. Use `headwater sql --file`, or RUN SCRIPT alone at \
                     its prompt.",
                ));
            }
            Statement::Print { topic, from_beginning, interval, limit } => {
                return self
                    .print(topic, *from_beginning, interval.unwrap_or(1), limit.unwrap_or(u64::MAX))
                    .await;
            }
            Statement::Select(_)
            | Statement::PostgresSelect(_)
            | Statement::InsertValues { .. } => {
                let wait = call.server.context.settings().millis("query.build.wait.ms");
                let deadline = Instant::now() + wait.min(STREAMED_WAIT);
                return self.select_or_insert(state, deadline.min(self.wait_until)).await;
            }
            Statement::Show { what, extended } => {
                if *what == Listing::Queries {
                    session.warnings.extend(inspect::query_warnings(call, state, None).await?);
                }
                inspect::show(call, state, session, *what, *extended).await?
            }
            Statement::Describe { name, extended } => {
                inspect::describe(call, state, name, *extended).await?
            }
            Statement::DescribeAll { kind, extended } => {
                inspect::describe_all(call, state, *kind, *extended).await?
            }
            Statement::DescribeFunction(name) => match functions::own(&state.catalog, &name.text) {
                Some(function) => functions::describe_own(call, state, function).await?,
                None => functions::describe(name)?,
            },
            Statement::ExplainQuery(id) => {
                session.warnings.extend(inspect::query_warnings(call, state, Some(id)).await?);
                inspect::explain_query(call, state, id).await?
            }
            Statement::Explain(statement) => {
                let planned = self.plan(state, statement).await?;
                let planned = Box::pin(self.with_ready_indexes(state, planned)).await?;
                inspect::explain(call, state, planned, self.text).await?
            }
            Statement::AssertTopic { topic, exists, partitions, replicas, timeout_ms } => {
                assert::topic(call, topic, *exists, (*partitions, *replicas), *timeout_ms).await?
            }
            Statement::AssertSchema { subject, id, exists, timeout_ms } => {
                assert::schema(call, subject.as_deref(), *id, *exists, *timeout_ms).await?
            }
            Statement::Terminate(Some(id)) if call.server.transient.cancel(call, id).await? => {
                Entity::TerminateQuery { query_id: id.clone(), was_terminated: true }
            }
            Statement::RefreshView(name) => Box::pin(self.refresh_view(state, name)).await?,
            Statement::CreateIndex(_) => Box::pin(self.create_index()).await?,
            Statement::Grant(grant) => Box::pin(self.grant(state, grant)).await?,
            Statement::Acknowledge(id) => self.acknowledge(state, id).await?,
            Statement::Create(create) if create.view.is_some() => {
                Box::pin(self.create_view(state, create)).await?
            }
            Statement::Object(_) => {
                Box::pin(self.refresh_inputs(state)).await?;
                self.change().await?
            }
            _ => self.change().await?,
        };

        Ok(Executed::Entity(entity))
    }

    /// Runs a statement about connectors, sources or sinks. Returns `None` for any other.
    async fn run_in_connect(&self, state: &State) -> Option<Result<Entity>> {
        let call = self.call;
        Some(match self.statement {
            Statement::Show {
                what:
                    what @ (Listing::Connectors | Listing::SourceConnectors | Listing::SinkConnectors),
                ..
            } => connectors::list(call, *what).await,
            Statement::Show { what: Listing::ConnectorPlugins, .. } => {
                connectors::plugins(call).await
            }
            Statement::DescribeConnector(name) => connectors::describe(call, &name.text).await,
            Statement::CreateConnector { name, if_not_exists, config, .. } => {
                connectors::create(call, &name.text, *if_not_exists, config).await
            }
            Statement::DropConnector { name, if_exists } => {
                connectors::delete(call, state, &name.text, *if_exists).await
            }
            Statement::Manage(manage) => self.manage(manage).await,
            Statement::Show { what: Listing::Managed(kind), .. } => {
                self.list_managed(state, *kind).await
            }
            Statement::DescribeManaged(kind, name) => {
                self.describe_managed(state, *kind, name).await
            }
            Statement::Describe { name, .. } if state.catalog.collection(&name.text).is_none() => {
                self.describe_managed(state, state.catalog.connector(&name.text)?.kind, name).await
            }
            _ => return None,
        })
    }

    async fn print(
        &self,
        topic: &str,
        from_beginning: bool,
        interval: u64,
        limit: u64,
    ) -> Result<Executed> {
        let properties =
            properties::effective(self.call.server.context.settings(), &self.properties);
        crate::mutex::lock(&self.host.diagnostics).policy =
            headwater_sql::ErrorPolicy::of_select(&properties);
        let host = Arc::clone(&self.host);
        let query =
            Query::print(self.call, host, self.text, topic, from_beginning, interval, limit)
                .await?;
        Ok(Executed::Query(Box::new(query)))
    }

    /// A SELECT waits for the builds of its inputs until `deadline`.
    async fn select_or_insert(&self, state: &State, deadline: Instant) -> Result<Executed> {
        let properties =
            properties::effective(self.call.server.context.settings(), &self.properties);
        let mut survey = Survey::new(state, (self.statement, self.text), &properties);
        let planned = match self.plan(state, self.statement).await {
            Err(failure) => {
                Planned::Select(survey.plan_after(failure, self.call, &self.host).await?)
            }
            Ok(planned) => planned,
        };

        match planned {
            Planned::Select(select) => {
                let later = self.await_builds(state, &select, deadline).await?;
                let planned_at = state.sequence();
                let state = later.as_deref().unwrap_or(state);
                // A view may have been replaced or dropped during the wait.
                if state.sequence() != planned_at {
                    return Box::pin(self.select_or_insert(state, deadline)).await;
                }

                let copies = &self.call.server.copies;
                let joined = select.inputs.iter().filter(|_| select.inputs.len() > 1);
                let mut uncounted = Vec::from_iter(joined.map(|it| it.source.topic.clone()));
                uncounted.retain(|topic| copies.row_count(topic).is_none());

                let query = Query::select(
                    self.call,
                    state,
                    Arc::clone(&self.host),
                    self.text,
                    select,
                    Some(survey),
                    &properties,
                )
                .await?;
                // The query has built copies, whose sizes give its joins a better order.
                if uncounted.iter().any(|topic| copies.row_count(topic).is_some()) {
                    drop(query);
                    return Box::pin(self.select_or_insert(state, deadline)).await;
                }
                Ok(Executed::Query(Box::new(query)))
            }
            Planned::Insert(row) => {
                insert::values(self.call, &self.host, *row).await.map(|()| Executed::Nothing)
            }
            Planned::Command(_) | Planned::Nothing(_) => {
                unreachable!("SELECT and INSERT VALUES change no catalog")
            }
        }
    }
}
