//! The prepared statements and the portals of a connection. A cursor is a portal.

use std::cell::{Cell, OnceCell};
use std::collections::HashMap;
use std::rc::Rc;

use headwater_postgres_port::{Column, Command, Error, Format, Query, Result, Type, state};
use headwater_sql::postgres::Parameter;

use super::rows::Rows;

const MAX_STATEMENTS: usize = 1_000;
/// The limit on the texts, names and parameter types of all prepared statements together.
const MAX_STATEMENT_BYTES: usize = 2 << 20;
/// As PostgreSQL's `track_activity_query_size`.
const MAX_SHOWN_BYTES: usize = 1 << 10;
const MAX_PORTALS: usize = 64;
/// No portal is added while the others hold this much in rows, parameters and statements.
const MAX_PORTAL_BYTES: usize = 16 << 20;

pub(super) struct Prepared {
    pub command: Command,
    /// The type that the client has given each parameter, if any.
    pub declared: Vec<Type>,
    pub description: OnceCell<Description>,
    pub has_run: Cell<bool>,
    /// What `pg_stat_activity` shows. For a definition, which can have a password, that is its tag.
    pub shown_text: String,
    pub bytes: usize,
}

/// What the client has been told of a statement, or needs for its binary parameters.
pub(super) struct Description {
    pub parameters: Vec<Type>,
    /// `None` if the statement returns no rows.
    pub columns: Option<Vec<Column>>,
}

impl Prepared {
    pub(super) fn parse(text: &str, mut declared: Vec<Type>) -> Result<Prepared> {
        let (command, count) = Command::parse(text)?;
        declared.resize(count.max(declared.len()), Type::UNSPECIFIED);
        declared
            .iter_mut()
            .filter(|ty| **ty == Type::UNKNOWN)
            .for_each(|ty| *ty = Type::UNSPECIFIED);

        let shown_text = match &command {
            Command::Definition { tag, .. } => tag.clone(),
            Command::Query(Query::Inspection(_)) => text.split_ascii_whitespace().take(1).collect(),
            _ => text[..text.floor_char_boundary(MAX_SHOWN_BYTES)].to_owned(),
        };
        let bytes = text.len() + size_of_val(&declared[..]);
        Ok(Prepared {
            command,
            declared,
            description: OnceCell::new(),
            has_run: Cell::new(false),
            shown_text,
            bytes,
        })
    }
}

pub(super) struct Portal {
    pub statement: Rc<Prepared>,
    pub parameters: Vec<Parameter>,
    /// The format codes of the result, as in a Bind message.
    pub codes: Vec<i16>,
    /// The result of a query that has started.
    pub rows: Option<Rows>,
    /// Whether the statement, which is no query, has run.
    pub is_done: bool,
    /// Whether the cursor outlives its transaction.
    pub is_held: bool,
    /// The number of the transaction or savepoint in which the portal was opened.
    pub scope: u64,
}

impl Portal {
    pub(super) fn new(statement: Rc<Prepared>, scope: u64) -> Portal {
        let (parameters, codes, rows) = Default::default();
        Portal { statement, parameters, codes, rows, is_done: false, is_held: false, scope }
    }

    pub(super) fn formats(&self, columns: &[Column]) -> Result<Vec<Format>> {
        Format::expand(&self.codes, columns.len())
    }

    fn bytes(&self) -> usize {
        let texts = self.parameters.iter().filter_map(|parameter| parameter.text.as_ref());
        self.statement.bytes
            + size_of_val(&self.parameters[..])
            + texts.map(String::len).sum::<usize>()
            + self.rows.as_ref().map_or(0, Rows::buffered_bytes)
    }
}

/// The unnamed statement and the unnamed portal have the empty name, and are replaced by the next.
#[derive(Default)]
pub(super) struct Portals {
    statements: HashMap<String, Rc<Prepared>>,
    statement_bytes: usize,
    pub open: HashMap<String, Portal>,
}

fn above_limit(what: &str) -> Error {
    Error::new(
        state::PROGRAM_LIMIT_EXCEEDED,
        format!("The session has too many {what}. Close some."),
    )
}

pub(super) fn no_statement(name: &str) -> Error {
    let message = format!("The prepared statement \"{name:.80}\" does not exist.");
    Error::new(state::INVALID_SQL_STATEMENT_NAME, message)
}

pub(super) fn no_portal(name: &str) -> Error {
    Error::new(state::INVALID_CURSOR_NAME, format!("The cursor \"{name:.80}\" does not exist."))
}

impl Portals {
    pub(super) fn prepare(&mut self, name: String, text: &str, declared: Vec<Type>) -> Result<()> {
        if name.is_empty() {
            self.deallocate("");
        } else if self.statements.contains_key(&name) {
            let message = format!("The prepared statement \"{name:.80}\" exists already.");
            return Err(Error::new(state::DUPLICATE_PREPARED_STATEMENT, message));
        } else if self.statements.len() >= MAX_STATEMENTS
            || self.statement_bytes + name.len() + text.len() > MAX_STATEMENT_BYTES
        {
            return Err(above_limit("prepared statements"));
        }

        let statement = Prepared::parse(text, declared)?;
        self.statement_bytes += name.len() + statement.bytes;
        self.statements.insert(name, Rc::new(statement));
        Ok(())
    }

    pub(super) fn statement(&self, name: &str) -> Result<Rc<Prepared>> {
        self.statements.get(name).cloned().ok_or_else(|| no_statement(name))
    }

    /// Returns whether the statement existed.
    pub(super) fn deallocate(&mut self, name: &str) -> bool {
        let removed = self.statements.remove(name);
        self.statement_bytes -= removed.as_ref().map_or(0, |it| name.len() + it.bytes);
        removed.is_some()
    }

    pub(super) fn deallocate_all(&mut self) {
        self.statements.clear();
        self.statement_bytes = 0;
    }

    /// Makes room for a portal, before its query starts.
    pub(super) fn admit(&mut self, name: &str) -> Result<()> {
        if name.is_empty() {
            self.open.remove(name);
        } else if self.open.contains_key(name) {
            let message = format!("The cursor \"{name:.80}\" exists already.");
            return Err(Error::new(state::DUPLICATE_CURSOR, message));
        } else if self.open.len() >= MAX_PORTALS {
            return Err(above_limit("cursors"));
        } else {
            self.check_memory()?;
        }
        Ok(())
    }

    pub(super) fn check_memory(&self) -> Result<()> {
        let bytes: usize = self.open.iter().map(|(name, portal)| name.len() + portal.bytes()).sum();
        if bytes > MAX_PORTAL_BYTES { Err(above_limit("unread rows in cursors")) } else { Ok(()) }
    }

    /// Removes a portal while it runs. After an error it is not put back.
    pub(super) fn take(&mut self, name: &str) -> Result<Portal> {
        self.open.remove(name).ok_or_else(|| no_portal(name))
    }

    pub(super) fn has_costly_cursor(&self) -> bool {
        self.open.values().any(|portal| portal.rows.as_ref().is_some_and(Rows::is_costly))
    }
}
