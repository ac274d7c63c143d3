//! Runs the statements of a session, and writes their results.

use std::rc::Rc;

use bytes::BytesMut;
use headwater_postgres_port::{
    Column, Command, CopyFormat, Error, Format, Isolation, Query, Result, parameter, state,
    write_row,
};
use pgwire::messages::copy::{CopyDone, CopyOutResponse};
use pgwire::messages::data::DataRow;
use pgwire::messages::extendedquery::PortalSuspended;
use pgwire::messages::response::EmptyQueryResponse;
use tokio::task::JoinHandle;

use super::portals::{Portal, Portals, no_portal, no_statement};
use super::queries::{Arguments, Executor, run_statement};
use super::relations::error_of;
use super::rows::Rows;
use super::subscribe::Wait;
use super::transaction::Transaction;
use super::wire::Writer;
use crate::statements::{Definition, Session as QuerySession, transaction};

pub(super) struct Session {
    pub writer: Writer,
    pub executor: Executor,
    pub transaction: Transaction,
    pub portals: Portals,
    /// The definition in progress. It is a task, so that no cancellation stops it between its steps
    /// or before its audit event.
    pub definition: Option<JoinHandle<Result<Vec<String>>>>,
}

/// Whether PostgreSQL has the definition with this tag. Headwater's own definitions, after which a query
/// expects a topic or a connector, wait for no end of an implicit transaction.
fn is_of_postgres(tag: &str) -> bool {
    ["VIEW", "SCHEMA", "INDEX", "FUNCTION"].iter().any(|kind| tag.ends_with(kind))
        || ["COMMENT", "GRANT", "REVOKE", "DROP TABLE", "ALTER TABLE"]
            .iter()
            .any(|it| tag.starts_with(it))
}

impl Session {
    /// Fails if `command` may not run because of an earlier error.
    pub(super) fn check_not_failed(&self, command: &Command) -> Result<()> {
        if self.transaction.has_failed && !command.ends_failure() {
            let message = "The transaction has failed. Statements are ignored until its end.";
            return Err(Error::new(state::IN_FAILED_SQL_TRANSACTION, message));
        }
        Ok(())
    }

    fn notify(&mut self, severity: &str, state: &str, message: &str) {
        let settings = self.executor.settings.get_mut();
        let is_hidden = settings.has_value("client_min_messages", "error")
            || severity == "NOTICE" && settings.has_value("client_min_messages", "warning");
        if !is_hidden {
            self.writer.notice(severity, state, message);
        }
    }

    fn report(&mut self, rows: &mut Rows) {
        for notice in std::mem::take(&mut rows.notices) {
            self.notify("NOTICE", state::SUCCESSFUL_COMPLETION, &notice);
        }
        for warning in rows.take_warnings() {
            self.notify("WARNING", state::WARNING, &warning);
        }
    }

    async fn start(&mut self, query: &Query, portal: &Portal) -> Result<Rows> {
        self.portals.check_memory()?;
        self.transaction.has_read |= matches!(query, Query::User(_));
        let statement = &portal.statement;
        let is_repeated = statement.has_run.get();
        let arguments =
            Arguments { declared: &statement.declared, values: &portal.parameters, is_repeated };

        // After a failure, the next attempt reads the latest catalog.
        statement.has_run.set(false);
        let mut rows = self.executor.start(query, arguments).await?;
        rows.columns.iter_mut().for_each(|it| it.follow(self.executor.settings.get_mut()));
        statement.has_run.set(true);
        Ok(rows)
    }

    /// Makes the portal of an EXECUTE that of its prepared statement.
    fn bind_arguments(&self, portal: &mut Portal) -> Result<()> {
        let Command::Execute { name, arguments } = &portal.statement.command else { return Ok(()) };
        let statement = self.portals.statement(name)?;
        if !matches!(statement.command, Command::Query(_)) {
            return Err(Error::unsupported("EXECUTE of another statement than a query"));
        } else if arguments.len() != statement.declared.len() {
            let message = format!("The statement needs {} arguments.", statement.declared.len());
            return Err(Error::new(state::SYNTAX_ERROR, message));
        }

        let values = arguments.iter().zip(&statement.declared).map(|(text, ty)| {
            parameter(text.as_deref().map(str::as_bytes), Format::Text, *ty, *ty)
        });
        portal.parameters = values.collect::<Result<_>>()?;
        portal.statement = statement;
        Ok(())
    }

    /// The columns that a portal will return, if it returns rows. This starts a query, because only
    /// the records of a topic decide its types.
    pub(super) async fn columns(&mut self, portal: &mut Portal) -> Result<Option<Vec<Column>>> {
        self.bind_arguments(portal)?;
        let statement = Rc::clone(&portal.statement);
        match &statement.command {
            Command::Query(query) if portal.rows.is_none() => {
                let rows = self.start(query, portal).await?;
                let described = statement.description.get().and_then(|it| it.columns.as_ref());
                let types = |columns: &[Column]| Vec::from_iter(columns.iter().map(|it| it.ty));
                if described.is_some_and(|described| types(described) != types(&rows.columns)) {
                    // Drivers recognize PostgreSQL's words, and then prepare the statement again.
                    let message = "cached plan must not change result type";
                    return Err(Error::new(state::FEATURE_NOT_SUPPORTED, message));
                }
                portal.rows = Some(rows);
            }
            Command::Fetch { name, skips: false, .. } => return Ok(self.cursor_columns(name)),
            _ => {}
        }
        Ok(portal.rows.as_ref().map(|rows| rows.columns.clone()))
    }

    pub(super) fn cursor_columns(&self, name: &str) -> Option<Vec<Column>> {
        Some(self.portals.open.get(name)?.rows.as_ref()?.columns.clone())
    }

    /// Runs a portal. A query stops after `limit` rows.
    pub(super) async fn execute(&mut self, portal: &mut Portal, limit: Option<u64>) -> Result<()> {
        self.bind_arguments(portal)?;
        let statement = Rc::clone(&portal.statement);
        if portal.rows.is_none() && matches!(statement.command, Command::Query(_)) {
            Box::pin(self.columns(portal)).await?;
        }
        if let Some(rows) = &mut portal.rows {
            let formats = Format::expand(&portal.codes, rows.columns.len())?;
            let count = self.send_rows(rows, Some(&formats), limit, Wait::Always).await?;
            match &statement.command {
                _ if Some(count) == limit => self.writer.send(&PortalSuspended::new()),
                Command::Query(Query::Setting(_)) => self.writer.complete("SHOW"),
                Command::Query(Query::Explain(_)) => self.writer.complete("EXPLAIN"),
                _ => self.writer.complete(format!("SELECT {count}")),
            }
            return Ok(());
        }
        Box::pin(self.execute_command(portal, limit)).await
    }

    /// Runs a portal that is no query.
    async fn execute_command(&mut self, portal: &mut Portal, limit: Option<u64>) -> Result<()> {
        let statement = Rc::clone(&portal.statement);
        if std::mem::replace(&mut portal.is_done, true) {
            return Err(Error::new(state::OBJECT_NOT_IN_PREREQUISITE_STATE, "The portal has run."));
        }
        let tag = match &statement.command {
            Command::Empty => {
                self.writer.send(&EmptyQueryResponse::new());
                return Ok(());
            }
            Command::Copy(query, format) => {
                let rows = self.start(query, portal).await?;
                format!("COPY {}", self.copy(rows, format).await?)
            }
            Command::Declare { name, query, is_binary, is_held } => {
                if !is_held {
                    self.transaction.require_block("DECLARE CURSOR")?;
                }
                self.portals.admit(name)?;
                let cursor = Portal {
                    rows: Some(self.start(query, portal).await?),
                    codes: vec![i16::from(*is_binary)],
                    is_held: *is_held,
                    ..Portal::new(Rc::clone(&statement), self.transaction.scope)
                };
                self.portals.open.insert(name.clone(), cursor);
                "DECLARE CURSOR".to_owned()
            }
            Command::Fetch { name, count, skips, timeout } => {
                // All rows that FETCH takes from the cursor must be sent.
                if limit.is_some_and(|limit| !skips && count.is_none_or(|count| count > limit)) {
                    return Err(Error::unsupported("FETCH with a lower limit on its rows"));
                }
                let mut cursor = self.portals.take(name)?;
                self.columns(&mut cursor).await?;
                let rows = cursor.rows.as_mut().ok_or_else(|| no_portal(name))?;
                let formats = portal.formats(&rows.columns)?;
                let (formats, wait) = ((!skips).then_some(&formats[..]), Wait::of_fetch(*timeout));
                let count = self.send_rows(rows, formats, *count, wait).await?;
                self.portals.open.insert(name.clone(), cursor);
                format!("{} {count}", if *skips { "MOVE" } else { "FETCH" })
            }
            Command::Definition { text, tag, changes_catalog } => {
                self.define(text, changes_catalog.then_some(tag)).await?;
                tag.clone()
            }
            Command::Commit
                if !self.transaction.has_failed && !self.executor.definitions.is_empty() =>
            {
                let definitions = self.executor.definitions.take();
                let outcome = self.change_catalog(definitions).await;
                let tag = self.end_transaction(outcome.is_ok());
                self.report_messages(outcome?);
                tag.to_owned()
            }
            command => self.change_session(command)?.to_owned(),
        };
        self.writer.complete(tag);
        Ok(())
    }

    /// Sends rows, or skips them if there are no formats. Returns their number.
    async fn send_rows(
        &mut self,
        rows: &mut Rows,
        formats: Option<&[Format]>,
        limit: Option<u64>,
        wait: Wait,
    ) -> Result<u64> {
        self.report(rows);
        let (mut count, mut fields, zone) = (0, Vec::new(), self.executor.time_zone());
        while Some(count) != limit
            && let Some(row) = wait.next_row(rows, count, &mut self.writer).await?
        {
            count += 1;
            let Some(formats) = formats else { continue };
            fields.clear();
            write_row(&row, &rows.columns, formats, &zone, &mut fields)?;
            self.writer.send(&DataRow::new(BytesMut::from(&fields[..]), formats.len() as i16));
            self.writer.flush_if_full().await?;
        }
        self.report(rows);
        Ok(count)
    }

    async fn copy(&mut self, mut rows: Rows, format: &CopyFormat) -> Result<u64> {
        let (code, width) = (format.format() as i16, rows.columns.len());
        self.writer.send(&CopyOutResponse::new(code as i8, width as i16, vec![code; width]));

        // Clients expect one row in each message, and a binary header in that of the first row.
        let (mut count, mut data, zone) = (0, Vec::new(), self.executor.time_zone());
        format.write_header(&rows.columns, &mut data)?;
        if format.format() == Format::Text {
            self.send_copy_data(&mut data);
        }
        while let Some(row) = Wait::Always.next_row(&mut rows, count, &mut self.writer).await? {
            count += 1;
            format.write_row(&row, &rows.columns, &zone, &mut data)?;
            self.send_copy_data(&mut data);
            self.writer.flush_if_full().await?;
        }

        format.write_trailer(&mut data);
        self.send_copy_data(&mut data);
        self.writer.send(&CopyDone::new());
        self.report(&mut rows);
        Ok(count)
    }

    fn send_copy_data(&mut self, data: &mut Vec<u8>) {
        if !data.is_empty() {
            self.writer.send_copy_data(data);
            data.clear();
        }
    }

    /// Runs one of Headwater's statements. `change` is its tag if it changes the catalog.
    async fn define(&mut self, text: &str, change: Option<&String>) -> Result<()> {
        if let Some(tag) = change
            && self.executor.settings.get_mut().has_value("transaction_read_only", "on")
        {
            let message = format!("{tag} cannot run in a read-only transaction.");
            return Err(Error::new(state::READ_ONLY_SQL_TRANSACTION, message));
        }

        self.executor.apply_settings();
        let messages = match change {
            Some(tag) => {
                let properties = self.executor.session.properties.clone();
                let definition = Definition { text: text.to_owned(), properties };
                let is_alone = self.transaction.ends_now && self.executor.definitions.is_empty();
                if self.transaction.is_block || is_of_postgres(tag) && !is_alone {
                    let (call, scope) = (self.executor.defining_call(), self.transaction.scope);
                    Box::pin(self.executor.definitions.add(&call, definition, scope)).await?
                } else {
                    self.commit_implicitly().await?;
                    self.change_catalog(vec![definition]).await?
                }
            }
            None => {
                self.executor.follow_definitions().await?;
                run_statement(&self.executor.call(), &mut self.executor.session, text)
                    .await?
                    .messages
            }
        };
        self.report_messages(messages);
        Ok(())
    }

    pub(super) fn has_implicit_definitions(&self) -> bool {
        !self.transaction.is_block && !self.executor.definitions.is_empty()
    }

    /// Commits the definitions of a query string or a pipeline that has no BEGIN.
    pub(super) async fn commit_implicitly(&mut self) -> Result<()> {
        if !self.has_implicit_definitions() {
            return Ok(());
        }
        let definitions = self.executor.definitions.take();
        self.executor.uncommitted = None;
        let messages = self.change_catalog(definitions).await?;
        self.report_messages(messages);
        Ok(())
    }

    fn report_messages(&mut self, messages: Vec<String>) {
        for message in messages {
            self.notify("NOTICE", state::SUCCESSFUL_COMPLETION, &message);
        }
    }

    async fn change_catalog(&mut self, definitions: Vec<Definition>) -> Result<Vec<String>> {
        // A session has one change at a time, also after a cancellation.
        if let Some(earlier) = &mut self.definition {
            let _ = earlier.await;
        }

        let call = self.executor.defining_call();
        let task = self.definition.insert(tokio::spawn(async move {
            let [Definition { text, properties }] = &definitions[..] else {
                return transaction::commit(&call, &definitions).await.map_err(error_of);
            };
            let mut session = QuerySession::default();
            session.properties.clone_from(properties);
            Ok(run_statement(&call, &mut session, text).await?.messages)
        }));

        let outcome = task.await;
        self.definition = None;
        outcome.map_err(|error| Error::new(state::INTERNAL_ERROR, error.to_string()))?
    }

    fn end_transaction(&mut self, commits: bool) -> &'static str {
        if !self.transaction.is_block {
            self.notify(
                "WARNING",
                state::NO_ACTIVE_SQL_TRANSACTION,
                "No transaction is in progress.",
            );
        }
        let commits = commits && !self.transaction.has_failed;
        self.transaction.end(commits, &mut self.executor, &mut self.portals);
        if commits { "COMMIT" } else { "ROLLBACK" }
    }

    /// Runs a statement that needs no I/O. Returns its tag.
    fn change_session(&mut self, command: &Command) -> Result<&'static str> {
        let Session { executor, transaction, portals, .. } = self;
        let settings = executor.settings.get_mut();
        match command {
            Command::Begin(_) if transaction.is_block => {
                self.notify(
                    "WARNING",
                    state::ACTIVE_SQL_TRANSACTION,
                    "A transaction is in progress.",
                );
                Ok("BEGIN")
            }
            Command::Begin(modes) => {
                transaction.set_modes(*modes, executor)?;
                transaction.is_block = true;
                Ok("BEGIN")
            }
            Command::SetTransaction(modes) => {
                transaction.set_modes(*modes, executor).map(|()| "SET")
            }
            Command::SetDefaults(Isolation { is_repeatable, is_read_only }) => {
                let level =
                    is_repeatable.map(|it| if it { "repeatable read" } else { "read committed" });
                let access = is_read_only.map(|it| if it { "on" } else { "off" });
                for (name, value) in [
                    ("default_transaction_isolation", level),
                    ("default_transaction_read_only", access),
                ] {
                    value.map_or(Ok(()), |value| settings.set(name, Some(value), false))?;
                }
                Ok("SET")
            }
            Command::Commit => Ok(self.end_transaction(true)),
            Command::Rollback => Ok(self.end_transaction(false)),
            Command::Savepoint(name) => transaction.savepoint(name, executor).map(|()| "SAVEPOINT"),
            Command::Release(name) => transaction.release(name).map(|()| "RELEASE"),
            Command::RollbackTo(name) => {
                transaction.roll_back_to(name, executor, portals).map(|()| "ROLLBACK")
            }
            Command::Set { name, value, is_local } => {
                settings.set(name, value.as_deref(), *is_local)?;
                Ok(if value.is_some() { "SET" } else { "RESET" })
            }
            Command::ResetAll => {
                settings.reset_all();
                Ok("RESET")
            }
            Command::Close(Some(name)) => portals.take(name).map(|_| "CLOSE CURSOR"),
            Command::Close(None) => {
                portals.open.clear();
                Ok("CLOSE CURSOR ALL")
            }
            Command::Prepare { name, types, text } => {
                portals.prepare(name.clone(), text, types.clone()).map(|()| "PREPARE")
            }
            Command::Deallocate(Some(name)) => {
                portals.deallocate(name).then_some("DEALLOCATE").ok_or_else(|| no_statement(name))
            }
            Command::Deallocate(None) => {
                portals.deallocate_all();
                Ok("DEALLOCATE ALL")
            }
            Command::DiscardAll => {
                transaction.refuse_block("DISCARD ALL")?;
                settings.reset_all();
                (executor.session, *portals) = Default::default();
                Ok("DISCARD ALL")
            }
            Command::Nothing(tag) => Ok(tag),
            _ => unreachable!("the other statements need I/O"),
        }
    }
}
