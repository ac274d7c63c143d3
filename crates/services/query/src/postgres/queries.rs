//! Describes and starts the statements that return rows, and runs Headwater's other statements.

use std::cell::RefCell;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures_util::FutureExt as _;
use headwater_host::Login;
use headwater_postgres_port::{Column, Error, Query, Result, Settings, Type, state, system};
use headwater_sql::ast::Statement;
use headwater_sql::postgres::{self, Parameter, TIME_ZONE};
use headwater_sql::{ErrorPolicy, Row, SEARCH_PATH, Value};
use tokio::task::block_in_place;

use super::activity::OwnActivity;
use super::definitions::Definitions;
use super::relations::{Relations, error_of};
use super::rows::{Rows, Sink};
use super::startup::Identity;
use super::subscribe;
use crate::api::ScriptEvent;
use crate::catalog::State;
use crate::engine::SharedSchemas;
use crate::present::{Presenter, present};
use crate::properties::{self, Properties};
use crate::server::recent::RecentChecks;
use crate::server::{Call, Server, Uncommitted};
use crate::statements::{
    Accepted, Executed, FromPostgresPort, Plans, Session, describe, execute_parsed,
};
use crate::transient::{self, PinnedReads, SeenStates};

/// Who runs the statements of a connection, and with which settings.
pub(super) struct Executor {
    pub server: Arc<Server>,
    pub login: Login,
    pub identity: Identity,
    pub process_id: i32,
    pub activity: OwnActivity,
    pub settings: RefCell<Settings>,
    /// The properties of Headwater's queries.
    pub session: Session,
    pub recent: Option<Recent>,
    pub plans: Plans,
    /// Set in a transaction with REPEATABLE READ.
    pub pinned: Option<PinnedReads>,
    pub seen_states: SeenStates,
    pub definitions: Definitions,
    /// The catalog with those definitions, as of the start of the present statement.
    pub uncommitted: Option<Arc<State>>,
    /// The version of the catalog from which the settings have their default time zone.
    pub zone_sequence: Option<u64>,
    /// The last value of `search_path`, and whether it differs from the server's.
    pub own_search_path: Option<(String, bool)>,
}

/// How long repeated statements rely on what an earlier one has found out.
const RECENT_LIFETIME: Duration = Duration::from_secs(1);

/// What repeated statements share, so that a lookup asks neither a broker nor the registry.
pub(super) struct Recent {
    start: Instant,
    checks: RecentChecks,
    schemas: SharedSchemas,
}

impl Recent {
    fn begin() -> Recent {
        let (checks, schemas) = Default::default();
        Recent { start: Instant::now(), checks, schemas }
    }
}

/// The parameters of a statement.
#[derive(Clone, Copy, Default)]
pub(super) struct Arguments<'a> {
    pub declared: &'a [Type],
    pub values: &'a [Parameter],
    /// Whether the statement has run before. It then relies on recent checks, and on this server's
    /// copy of the catalog, without asking a broker for the latest change.
    pub is_repeated: bool,
}

/// A result of Headwater's statements, as lines and tables.
#[derive(Default)]
pub(super) struct Presentation {
    pub messages: Vec<String>,
    /// The titles and the rows of each table.
    tables: Vec<(Vec<String>, Vec<Row>)>,
    /// Everything in its order.
    lines: Vec<String>,
}

impl Presenter for Presentation {
    fn event(&mut self, event: &ScriptEvent) {
        match event {
            ScriptEvent::Message(message) => {
                self.lines.extend(message.lines().map(str::to_owned));
                self.messages.push(message.clone());
            }
            ScriptEvent::Header { columns, .. } => {
                let titles = Vec::from_iter(columns.iter().map(|it| it.name.to_lowercase()));
                self.lines.push(titles.join(" | "));
                self.tables.push((titles, Vec::new()));
            }
            _ => {}
        }
    }

    fn listed_row(&mut self, cells: &[serde_json::Value]) {
        let text = |cell: &serde_json::Value| {
            cell.as_str().map_or_else(|| cell.to_string(), str::to_owned)
        };
        let texts = Vec::from_iter(cells.iter().map(text));
        self.lines.push(texts.join(" | "));
        if let Some((_, rows)) = self.tables.last_mut() {
            rows.push(texts.into_iter().map(Value::from).collect());
        }
    }
}

impl Presentation {
    /// The only table, with the messages as warnings; otherwise all lines in the column `title`.
    fn into_rows(mut self, title: &str) -> Rows {
        if self.tables.len() != 1 || title == EXPLAIN_COLUMN {
            let rows = self.lines.into_iter().map(|line| vec![line.into()]).collect();
            return Rows::complete(text_columns([title]), rows);
        }

        let (titles, rows) = self.tables.remove(0);
        let mut rows = Rows::complete(text_columns(titles), rows);
        rows.notices = self.messages;
        rows
    }
}

const EXPLAIN_COLUMN: &str = "QUERY PLAN";

fn text_columns(names: impl IntoIterator<Item = impl Into<String>>) -> Vec<Column> {
    names.into_iter().map(|name| Column::new(name, Type::TEXT)).collect()
}

fn syntax_error(error: headwater_sql::Error) -> Error {
    Error::of_sql(&error, state::SYNTAX_ERROR)
}

/// Runs one of Headwater's statements other than a query.
pub(super) async fn run_statement(
    call: &Call,
    session: &mut Session,
    text: &str,
) -> Result<Presentation> {
    let state = call.state().await.map_err(error_of)?;
    let statement =
        block_in_place(|| headwater_sql::parse(text, session.namespace(call, &state.catalog)));
    presented(call, session, &state, text, &statement.map_err(syntax_error)?).await
}

async fn presented(
    call: &Call,
    session: &mut Session,
    state: &State,
    text: &str,
    statement: &Statement,
) -> Result<Presentation> {
    // The port has classified the statement by its own lexical rules.
    if matches!(statement, Statement::InsertValues { .. } | Statement::InsertSelect { .. }) {
        return Err(Error::unsupported("INSERT"));
    }

    let mut presentation = Presentation::default();
    let executed = Box::pin(execute_parsed(call, session, state, text, statement, Accepted::All));
    match executed.await.map_err(error_of)? {
        Executed::Entity(result) => present(&result, &mut presentation),
        Executed::Nothing => {}
        Executed::Query(_) => return Err(Error::unsupported("this query")),
    }
    Ok(presentation)
}

impl Executor {
    pub(super) fn call(&self) -> Call {
        let mut call = Call::of_login(&self.server, &self.login);
        if let Some(state) = &self.uncommitted {
            call.extensions.insert(Uncommitted(Arc::clone(state)));
        }
        call
    }

    /// The call of a statement that changes the catalog.
    pub(super) fn defining_call(&self) -> Call {
        let mut call = Call::of_login(&self.server, &self.login);
        call.extensions.insert(FromPostgresPort);
        call
    }

    /// Lets the next statement see the definitions of its transaction.
    pub(super) async fn follow_definitions(&mut self) -> Result<()> {
        self.uncommitted = None;
        if !self.definitions.is_empty() {
            let call = self.defining_call();
            self.uncommitted = Box::pin(self.definitions.visible_state(&call)).await?;
        }
        Ok(())
    }

    /// Gives the settings that Headwater's statements depend on to their session.
    pub(super) fn apply_settings(&mut self) {
        self.update_time_zone();
        let Executor { settings, session, server, identity, .. } = self;
        session.database.get_or_insert_with(|| identity.database.clone());
        session.user.get_or_insert_with(|| identity.user.clone());

        let settings = settings.get_mut();
        match settings.has_value("IntervalStyle", "iso_8601") {
            true => session.properties.insert(postgres::ISO_INTERVALS.to_owned(), String::new()),
            false => session.properties.remove(postgres::ISO_INTERVALS),
        };

        // A persistent query stores the property, and an export then repeats it.
        let path = settings.get("search_path").map_or("", |(_, path)| path);
        if self.own_search_path.as_ref().is_none_or(|(known, _)| known != path) {
            let of_server = properties::search_path(server.context.settings(), &Properties::new());
            self.own_search_path = Some((path.to_owned(), settings.search_path() != of_server));
        }
        match &self.own_search_path {
            Some((path, true)) => session.properties.insert(SEARCH_PATH.to_owned(), path.clone()),
            _ => session.properties.remove(SEARCH_PATH),
        };
    }

    /// Runs `work`, which blocks, with what a query of the system catalogs can read.
    fn with_catalogs<T>(&self, work: impl FnOnce(&system::Session<'_>) -> T) -> T {
        let call = self.call();
        let session = system::Session {
            database: &Relations::new(&call, &self.session, &self.activity.all),
            database_name: &self.identity.database,
            user: &self.identity.user,
            process_id: self.process_id,
            now_ms: jiff::Timestamp::now().as_millisecond(),
            settings: &self.settings,
        };
        block_in_place(|| work(&session))
    }

    /// The columns of a query, and the types of its parameters.
    pub(super) async fn describe(
        &mut self,
        query: &Query,
        declared: &[Type],
    ) -> Result<(Vec<Column>, Vec<Type>)> {
        self.apply_settings();
        self.follow_definitions().await?;
        let (columns, types) = match query {
            Query::User(query) => self.describe_select(query, declared).await?,
            Query::Subscribe(it) => {
                subscribe::describe(it, self.describe_select(&it.query, declared).await?)
            }
            Query::System(query) => self.with_catalogs(|it| query.describe(it, declared))?,
            Query::Explain(_) => (text_columns([EXPLAIN_COLUMN]), declared.to_vec()),
            // These change nothing, and only their result has their columns.
            Query::Setting(_) | Query::Inspection(_) => {
                (self.start(query, Arguments::default()).await?.columns, declared.to_vec())
            }
        };

        let known = |ty| if ty == Type::UNSPECIFIED { Type::TEXT } else { ty };
        Ok((columns, types.into_iter().map(known).collect()))
    }

    async fn describe_select(
        &self,
        text: &str,
        declared: &[Type],
    ) -> Result<(Vec<Column>, Vec<Type>)> {
        let null = |ty: &Type| {
            headwater_postgres_port::parameter(
                None,
                headwater_postgres_port::Format::Text,
                *ty,
                *ty,
            )
        };
        let nulls = declared.iter().map(null).collect::<Result<Vec<_>>>()?;

        let call = self.call();
        let state = call.state().await.map_err(error_of)?;
        let statement =
            postgres::parse(text, self.session.namespace(&call, &state.catalog), &nulls)
                .map_err(syntax_error)?;
        let description = describe::select(&call, &self.session, &state, &statement);
        let description = description.await.map_err(error_of)?;

        let mut types = declared.to_vec();
        for (index, ty) in &description.parameters {
            if types[*index] == Type::UNSPECIFIED {
                types[*index] = Type::of(ty);
            }
        }
        Ok((Column::of_all(&description.columns, &description.declared_types), types))
    }

    pub(super) async fn start(&mut self, query: &Query, arguments: Arguments<'_>) -> Result<Rows> {
        self.apply_settings();
        if !matches!(query, Query::Setting(_)) {
            self.follow_definitions().await?;
        }
        let Arguments { declared, values, .. } = arguments;
        match query {
            Query::User(query) => self.select(query, arguments).await,
            Query::Subscribe(it) => {
                Box::pin(subscribe::start(self.call().detached(), &self.session, it, values)).await
            }
            Query::System(query) => {
                let (columns, rows) = self.with_catalogs(|it| query.run(it, declared, values))?;
                Ok(Rows::complete(columns, rows))
            }
            Query::Setting(Some(name)) => {
                let settings = self.settings.borrow();
                let (name, value) = settings.get(name)?;
                Ok(Rows::complete(text_columns([name]), vec![vec![value.into()]]))
            }
            Query::Setting(None) => {
                let settings = self.settings.borrow();
                let rows =
                    settings.all().map(|(name, value)| vec![name.into(), value.into(), "".into()]);
                Ok(Rows::complete(text_columns(["name", "setting", "description"]), rows.collect()))
            }
            Query::Inspection(text) => {
                let presentation =
                    Box::pin(run_statement(&self.call(), &mut self.session, text)).await?;
                Ok(presentation.into_rows("description"))
            }
            Query::Explain(text) => {
                let call = self.call();
                let state = Box::pin(call.state()).await.map_err(error_of)?;
                let statement =
                    postgres::parse(text, self.session.namespace(&call, &state.catalog), values)
                        .map_err(syntax_error)?;
                let presentation = presented(&call, &mut self.session, &state, text, &statement);
                Ok(Box::pin(presentation).await?.into_rows(EXPLAIN_COLUMN))
            }
        }
    }

    /// Gives the settings the time zone that a SELECT has by default, and the session the one that
    /// the client has named.
    pub(super) fn update_time_zone(&mut self) {
        let settings = self.settings.get_mut();
        let state = self.server.catalog.get().map(|log| log.current());
        let sequence = state.as_ref().map(|state| state.sequence());
        if let Some(state) = state.filter(|_| sequence != self.zone_sequence) {
            let of_server = self.server.context.settings().value("time.zone").to_string();
            let zone = Some(&*of_server).filter(|it| !it.is_empty());
            settings
                .set_default_time_zone(zone.unwrap_or_else(|| state.catalog.default_time_zone()));
            self.zone_sequence = sequence;
        }

        match settings.named_time_zone() {
            Some(zone) => self.session.properties.insert(TIME_ZONE.to_owned(), zone.to_owned()),
            None => self.session.properties.remove(TIME_ZONE),
        };
    }

    /// The zone in which the rows of the last statement are shown.
    pub(super) fn time_zone(&mut self) -> String {
        self.update_time_zone();
        self.settings.get_mut().time_zone().to_owned()
    }

    async fn start_select(
        &mut self,
        call: &Call,
        state: &State,
        text: &str,
        parameters: &[Parameter],
    ) -> Result<Box<transient::Query>> {
        // The version of an uncommitted catalog does not identify it.
        let keeps_plans = self.uncommitted.is_none();
        if keeps_plans
            && let Some(running) =
                Box::pin(self.plans.start((call, &self.session, state), text, parameters))
                    .await
                    .map_err(error_of)?
        {
            return Ok(running);
        }

        let statement =
            postgres::parse(text, self.session.namespace(call, &state.catalog), parameters)
                .map_err(syntax_error)?;
        let executed =
            execute_parsed(call, &mut self.session, state, text, &statement, Accepted::All);
        let Executed::Query(running) = Box::pin(executed).await.map_err(error_of)? else {
            return Err(Error::unsupported("this query"));
        };

        // A query that has waited for a build may have been planned with a later catalog, but then no
        // statement runs with `state` again.
        if keeps_plans && !parameters.is_empty() {
            self.plans.keep((call, &self.session, state), (text, statement, parameters), &running);
        }
        Ok(running)
    }

    async fn select(&mut self, text: &str, arguments: Arguments<'_>) -> Result<Rows> {
        let mut call = self.call();
        if arguments.is_repeated {
            if self.recent.take_if(|recent| recent.start.elapsed() > RECENT_LIFETIME).is_some() {
                self.plans.forget_lookups();
            }
            let recent = self.recent.get_or_insert_with(Recent::begin);
            call.extensions.insert(recent.checks.clone());
            call.extensions.insert(recent.schemas.clone());
        }
        call.extensions.insert(self.seen_states.clone());
        if let Some(pinned) = &self.pinned {
            call.extensions.insert(pinned.clone());
        }

        let log = call.server.catalog().await.map_err(error_of)?;
        let state = match &self.uncommitted {
            Some(state) => Arc::clone(state),
            None if arguments.is_repeated => log.current(),
            None => Box::pin(log.refreshed()).await,
        };
        let state = self.server.denials.apply(state);
        if arguments.is_repeated
            && self.pinned.is_none()
            && self.uncommitted.is_none()
            && let Some((select, rows, warnings)) =
                self.plans.look_up((&call, &self.session, &state), text, arguments.values).await
        {
            let columns = Column::of_all(&select.postgres_columns(), &select.declared_types);
            return Ok(Rows::complete(columns, rows).with_warnings(warnings));
        }
        Box::pin(self.run_select(call, &state, text, arguments.values)).await
    }

    async fn run_select(
        &mut self,
        mut call: Call,
        state: &State,
        text: &str,
        parameters: &[Parameter],
    ) -> Result<Rows> {
        call.used_grants.clear();
        let running = self.start_select(&call, state, text, parameters).await?;

        // A suspended query must not keep the checks beyond their lifetime.
        call.extensions.remove::<RecentChecks>();

        let sink = Sink::new(ErrorPolicy::of_select(&self.session.properties) == ErrorPolicy::Skip);
        let mut output = sink.clone();
        let run = async move { running.run(&call, &mut output).await.map(drop).map_err(error_of) };
        Rows::start(sink, run.boxed_local()).await
    }
}
