//! The messages of a session, in the simple and in the extended protocol.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use bytes::BytesMut;
use headwater_postgres_port::{Command, Error, Format, Result, Type, parameter, split, state};
use pgwire::messages::PgWireFrontendMessage as Frontend;
use pgwire::messages::data::{NoData, ParameterDescription};
use pgwire::messages::extendedquery::{
    Bind, BindComplete, CloseComplete, Parse, ParseComplete, TARGET_TYPE_BYTE_PORTAL,
    TARGET_TYPE_BYTE_STATEMENT,
};
use pgwire::messages::response::{EmptyQueryResponse, ReadyForQuery};
use pgwire::messages::startup::{Authentication, BackendKeyData, ParameterStatus, SecretKey};
use tokio::sync::Notify;

use super::activity::OwnActivity;
use super::commands::Session;
use super::portals::{Description, Portal, Prepared};
use super::queries::Executor;
use super::startup::Client;
use super::wire::{self, MAX_MESSAGE_BYTES, Reader, violation};
use crate::server::Server;

pub(super) struct Connection<'a> {
    reader: Reader,
    session: Session,
    cancel: &'a Notify,
    /// The values that the client has last been told.
    reported: Vec<Option<String>>,
    /// Whether an error in the extended protocol makes the server ignore messages until Sync.
    is_skipping: bool,
}

async fn sleep_if_set(duration: Option<Duration>) {
    match duration {
        Some(duration) => tokio::time::sleep(duration).await,
        None => std::future::pending().await,
    }
}

impl Connection<'_> {
    pub(super) async fn serve(
        server: Arc<Server>,
        client: Client,
        key: (i32, i32),
        activity: OwnActivity,
        cancel: &Notify,
    ) {
        let Client { reader, mut writer, login, identity, settings } = client;
        writer.send(&Authentication::Ok);
        writer.send(&BackendKeyData::new(key.0, SecretKey::I32(key.1)));

        let reported = settings.reported().map(|_| None).collect();
        let executor = Executor {
            server: Arc::clone(&server),
            login: login.clone(),
            identity,
            process_id: key.0,
            activity,
            settings: RefCell::new(settings),
            session: Default::default(),
            recent: None,
            plans: Default::default(),
            pinned: None,
            seen_states: Default::default(),
            definitions: Default::default(),
            uncommitted: None,
            zone_sequence: None,
            own_search_path: None,
        };
        let (transaction, portals) = Default::default();
        let session = Session { writer, executor, transaction, portals, definition: None };
        let mut connection = Connection { reader, session, cancel, reported, is_skipping: false };

        let outcome = tokio::select! {
            biased;
            () = server.context.until_revoked(&login) => {
                Err(Error::new(state::INVALID_PASSWORD, "The credentials are no longer valid."))
            }
            () = server.context.until_stopping() => {
                Err(Error::new(state::ADMIN_SHUTDOWN, "The server is stopping."))
            }
            outcome = Box::pin(connection.run()) => outcome,
        };

        let Connection {
            mut reader, session: Session { mut writer, portals, executor, .. }, ..
        } = connection;
        drop((portals, executor));
        if let Err(error) = outcome {
            writer.close(&error).await;
            if error.state != state::ADMIN_SHUTDOWN {
                reader.linger().await;
            }
        }
    }

    /// Serves messages until the client leaves. An error ends the connection.
    async fn run(&mut self) -> Result<()> {
        self.ready().await?;
        while let Some(frame) = self.next_frame().await? {
            let (kind, has_valid_text) = (frame[0], wire::has_valid_text(&frame));
            let outcome = match wire::decode(frame)? {
                Frontend::Terminate(_) => break,
                Frontend::Sync(_) if !self.session.has_implicit_definitions() => {
                    self.is_skipping = false;
                    Ok(())
                }
                // As in PostgreSQL, the rest of a COPY that has failed is ignored.
                Frontend::CopyData(_) | Frontend::CopyDone(_) | Frontend::CopyFail(_) => continue,
                _ if self.is_skipping => continue,
                Frontend::Flush(_) => self.session.writer.flush().await,
                Frontend::PasswordMessageFamily(_) => {
                    return Err(violation("No password was expected."));
                }
                _ if !has_valid_text => {
                    Err(Error::new(state::CHARACTER_NOT_IN_REPERTOIRE, "A statement is not UTF-8."))
                }
                message => match self.handle_unless_stopped(message).await {
                    Some(outcome) => outcome,
                    None => break,
                },
            };

            let ends_exchange = matches!(kind, b'Q' | b'S');
            if let Err(error) = outcome {
                self.fail(&error);
                self.is_skipping = !ends_exchange;
                self.session.writer.flush().await?;
            }
            if ends_exchange {
                self.ready().await?;
            }
            self.session.writer.flush_if_full().await?;
        }
        Ok(())
    }

    async fn next_frame(&mut self) -> Result<Option<BytesMut>> {
        let Session { executor, transaction, portals, .. } = &mut self.session;
        let holds_resources = portals.has_costly_cursor()
            || executor.pinned.as_ref().is_some_and(|it| !it.is_empty());
        let own = executor.settings.get_mut().timeout("idle_in_transaction_session_timeout");
        let limits = [
            own.filter(|_| transaction.is_block),
            holds_resources
                .then(|| executor.server.context.settings().millis("postgresql.max.idle.ms")),
        ];

        tokio::select! {
            biased;
            frame = self.reader.frame(MAX_MESSAGE_BYTES) => frame,
            () = sleep_if_set(limits.into_iter().flatten().min()) => Err(Error::new(
                state::IDLE_IN_TRANSACTION_SESSION_TIMEOUT,
                "The session has been idle for too long with a transaction or a cursor \
                 (idle_in_transaction_session_timeout, headwater.sql.postgresql.max.idle.ms).",
            )),
        }
    }

    /// Returns `None` if the client leaves first.
    async fn handle_unless_stopped(&mut self, message: Frontend) -> Option<Result<()>> {
        let timeout = self.session.executor.settings.get_mut().timeout("statement_timeout");
        let reason = tokio::select! {
            biased;
            () = self.cancel.notified() => "The statement was cancelled.",
            () = sleep_if_set(timeout) => "The statement has exceeded statement_timeout.",
            outcome = self.session.handle(message) => return Some(outcome),
            () = self.reader.until_closed() => return None,
        };

        let is_defining = self.session.definition.as_ref().is_some_and(|task| !task.is_finished());
        let note =
            if is_defining { " A change of the catalog that has begun continues." } else { "" };
        Some(Err(Error::new(state::QUERY_CANCELED, format!("{reason}{note}"))))
    }

    fn fail(&mut self, error: &Error) {
        let Session { writer, executor, transaction, portals, .. } = &mut self.session;
        writer.error(error);
        match transaction.is_block {
            true => transaction.has_failed = true,
            false => transaction.end(false, executor, portals),
        }
    }

    /// Commits a transaction that is no block, and lets the client send its next statement.
    async fn ready(&mut self) -> Result<()> {
        let Session { writer, executor, transaction, portals, .. } = &mut self.session;
        if !transaction.is_block {
            transaction.end(true, executor, portals);
        }

        executor.update_time_zone();
        for ((name, value), last) in executor.settings.get_mut().reported().zip(&mut self.reported)
        {
            if last.as_deref() != Some(value) {
                writer.send(&ParameterStatus::new(name.to_owned(), value.to_owned()));
                *last = Some(value.to_owned());
            }
        }
        let application = executor.settings.get_mut().get("application_name")?.1;
        executor.activity.await_client(transaction.status(), application);
        writer.send(&ReadyForQuery::new(transaction.status()));
        writer.flush().await
    }
}

impl Session {
    async fn handle(&mut self, message: Frontend) -> Result<()> {
        self.transaction.ensure_started(&mut self.executor);
        self.transaction.ends_now = false;
        match message {
            Frontend::Query(query) => Box::pin(self.simple_query(&query.query)).await,
            Frontend::Sync(_) => Box::pin(self.commit_implicitly()).await,
            Frontend::Parse(parse) => self.parse(parse),
            Frontend::Bind(bind) => Box::pin(self.bind(bind)).await,
            Frontend::Describe(describe) => {
                let name = describe.name.unwrap_or_default();
                match describe.target_type {
                    TARGET_TYPE_BYTE_STATEMENT => Box::pin(self.describe_statement(&name)).await,
                    TARGET_TYPE_BYTE_PORTAL => Box::pin(self.describe_portal(name)).await,
                    _ => Err(violation("Describe has an invalid target.")),
                }
            }
            Frontend::Execute(execute) => {
                let name = execute.name.unwrap_or_default();
                let mut portal = self.portals.take(&name)?;
                self.check_not_failed(&portal.statement.command)?;
                let limit = u64::try_from(execute.max_rows).ok().filter(|limit| *limit > 0);
                Box::pin(self.execute(&mut portal, limit)).await?;
                self.portals.open.insert(name, portal);
                Ok(())
            }
            Frontend::Close(close) => {
                let name = close.name.unwrap_or_default();
                match close.target_type {
                    TARGET_TYPE_BYTE_STATEMENT => _ = self.portals.deallocate(&name),
                    TARGET_TYPE_BYTE_PORTAL => _ = self.portals.open.remove(&name),
                    _ => return Err(violation("Close has an invalid target.")),
                }
                self.writer.send(&CloseComplete::new());
                Ok(())
            }
            _ => Err(violation("This message was not expected.")),
        }
    }

    async fn simple_query(&mut self, text: &str) -> Result<()> {
        self.portals.deallocate("");
        self.portals.open.remove("");
        let statements = split(text)?;
        if statements.is_empty() {
            self.writer.send(&EmptyQueryResponse::new());
        }

        for (text, number) in statements.iter().zip(1..) {
            self.transaction.ensure_started(&mut self.executor);
            self.transaction.ends_now = number == statements.len();
            let statement = Prepared::parse(text, Vec::new())?;
            self.executor.activity.begin_statement(&statement.shown_text);
            self.check_not_failed(&statement.command)?;
            if !statement.declared.is_empty() {
                let message = "A simple query cannot have parameters.";
                return Err(Error::new(state::UNDEFINED_PARAMETER, message));
            }

            let mut portal = Portal::new(Rc::new(statement), self.transaction.scope);
            // Here the cursor decides between text and binary.
            if let Command::Fetch { name, .. } = &portal.statement.command
                && let Some(cursor) = self.portals.open.get(name)
            {
                portal.codes.clone_from(&cursor.codes);
            }
            if let Some(columns) = self.columns(&mut portal).await? {
                self.writer.describe_rows(&columns, &portal.formats(&columns)?);
            }
            self.execute(&mut portal, None).await?;
            self.writer.flush_if_full().await?;
        }
        self.commit_implicitly().await
    }

    fn parse(&mut self, Parse { name, query, type_oids, .. }: Parse) -> Result<()> {
        let text = match split(&query)?[..] {
            [] => "",
            [text] => text,
            _ => {
                let message = "A prepared statement cannot have several statements.";
                return Err(Error::new(state::SYNTAX_ERROR, message));
            }
        };
        if self.transaction.has_failed {
            self.check_not_failed(&Command::parse(text)?.0)?;
        }

        let declared = type_oids.into_iter().map(Type).collect();
        self.portals.prepare(name.unwrap_or_default(), text, declared)?;
        self.writer.send(&ParseComplete::new());
        Ok(())
    }

    async fn description<'s>(&mut self, statement: &'s Prepared) -> Result<&'s Description> {
        if let Some(description) = statement.description.get() {
            return Ok(description);
        }

        let description = match &statement.command {
            command @ (Command::Query(query)
            | Command::Copy(query, _)
            | Command::Declare { query, .. }) => {
                let (columns, parameters) =
                    self.executor.describe(query, &statement.declared).await?;
                Description {
                    parameters,
                    columns: matches!(command, Command::Query(_)).then_some(columns),
                }
            }
            Command::Execute { name, .. } => {
                let prepared = self.portals.statement(name)?;
                let Command::Query(query) = &prepared.command else {
                    return Err(Error::unsupported("EXECUTE of another statement than a query"));
                };
                let (columns, _) = self.executor.describe(query, &prepared.declared).await?;
                Description { parameters: Vec::new(), columns: Some(columns) }
            }
            _ => Description { parameters: statement.declared.clone(), columns: None },
        };
        Ok(statement.description.get_or_init(|| description))
    }

    async fn describe_statement(&mut self, name: &str) -> Result<()> {
        let statement = self.portals.statement(name)?;
        self.check_not_failed(&statement.command)?;
        let Description { parameters, columns } = self.description(&statement).await?;
        self.writer.send(&ParameterDescription::new(parameters.iter().map(|ty| ty.0).collect()));

        let columns = match &statement.command {
            Command::Fetch { name, skips: false, .. } => &self.cursor_columns(name),
            _ => columns,
        };
        match columns {
            Some(columns) => self.writer.describe_rows(columns, &vec![Format::Text; columns.len()]),
            None => self.writer.send(&NoData::new()),
        }
        Ok(())
    }

    async fn describe_portal(&mut self, name: String) -> Result<()> {
        let mut portal = self.portals.take(&name)?;
        self.check_not_failed(&portal.statement.command)?;
        match self.columns(&mut portal).await? {
            Some(columns) => self.writer.describe_rows(&columns, &portal.formats(&columns)?),
            None => self.writer.send(&NoData::new()),
        }
        self.portals.open.insert(name, portal);
        Ok(())
    }

    async fn bind(&mut self, bind: Bind) -> Result<()> {
        let statement = self.portals.statement(&bind.statement_name.unwrap_or_default())?;
        self.check_not_failed(&statement.command)?;
        self.executor.activity.begin_statement(&statement.shown_text);
        let name = bind.portal_name.unwrap_or_default();
        self.portals.admit(&name)?;

        let (given, needed) = (bind.parameters.len(), statement.declared.len());
        if given != needed {
            return Err(violation(format!(
                "Bind has {given} parameters; the statement has {needed}."
            )));
        }
        let formats = Format::expand(&bind.parameter_format_codes, given)?;

        let mut parameters = Vec::new();
        for (index, (bytes, format)) in bind.parameters.iter().zip(formats).enumerate() {
            let (bytes, declared) = (bytes.as_deref(), statement.declared[index]);
            let mut described = declared;
            if declared == Type::UNSPECIFIED && bytes.is_some_and(|it| format.depends_on_type(it)) {
                described = Box::pin(self.description(&statement)).await?.parameters[index];
            }
            parameters.push(parameter(bytes, format, declared, described)?);
        }

        let codes = bind.result_column_format_codes;
        let portal = Portal { parameters, codes, ..Portal::new(statement, self.transaction.scope) };
        self.portals.open.insert(name, portal);
        self.writer.send(&BindComplete::new());
        Ok(())
    }
}
