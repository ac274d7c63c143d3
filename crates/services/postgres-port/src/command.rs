//! Splits a query string into statements, and finds out what each of them is.

use std::time::Duration;

use headwater_sql::limits::MAX_STATEMENT_BYTES;

use crate::copy::CopyFormat;
use crate::error::{Error, Result, state};
use crate::prepare;
use crate::settings::{Settings, is_without_effect};
use crate::subscribe::{Subscribe, fetch_timeout};
use crate::system;
use crate::tokens::{Token, Tokens, scan};
use crate::types::Type;

/// A statement that returns rows.
#[derive(Debug)]
pub enum Query {
    /// A SELECT of views, tables and topics, or of nothing.
    User(String),
    System(Box<system::Query>),
    /// SHOW for one setting, or for all.
    Setting(Option<String>),
    /// One of Headwater's statements that change nothing, such as SHOW VIEWS or DESCRIBE.
    Inspection(String),
    /// EXPLAIN of a SELECT.
    Explain(String),
    Subscribe(Subscribe),
}

/// The modes that BEGIN or SET TRANSACTION names.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Isolation {
    pub is_repeatable: Option<bool>,
    pub is_read_only: Option<bool>,
}

#[derive(Debug)]
pub enum Command {
    Empty,
    Query(Query),
    Copy(Query, CopyFormat),
    Declare {
        name: String,
        query: Query,
        is_binary: bool,
        is_held: bool,
    },
    /// FETCH, or MOVE if the rows are skipped. Without a count, it takes all rows.
    Fetch {
        name: String,
        count: Option<u64>,
        skips: bool,
        /// How long to wait for the rows of a subscription.
        timeout: Option<Duration>,
    },
    /// CLOSE of one cursor, or of all.
    Close(Option<String>),
    Prepare {
        name: String,
        types: Vec<Type>,
        text: String,
    },
    /// EXECUTE, with the text of each argument that is not NULL.
    Execute {
        name: String,
        arguments: Vec<Option<String>>,
    },
    /// DEALLOCATE of one prepared statement, or of all.
    Deallocate(Option<String>),
    DiscardAll,
    Begin(Isolation),
    SetTransaction(Isolation),
    /// SET SESSION CHARACTERISTICS.
    SetDefaults(Isolation),
    Commit,
    Rollback,
    Savepoint(String),
    Release(String),
    RollbackTo(String),
    /// SET, or RESET without a value.
    Set {
        name: String,
        value: Option<String>,
        is_local: bool,
    },
    ResetAll,
    /// A statement that ends something which a session here never has. Holds its tag.
    Nothing(&'static str),
    /// One of Headwater's statements that return no rows, with its tag.
    Definition {
        text: String,
        tag: String,
        changes_catalog: bool,
    },
}

/// The statements of a query string, without their semicolons and the comments around them.
pub fn split(text: &str) -> Result<Vec<&str>> {
    let mut statements = Vec::new();
    let mut current: Option<std::ops::Range<usize>> = None;
    for token in scan(text) {
        match token? {
            (Token::Symbol(";"), _) => statements.extend(current.take().map(|it| &text[it])),
            (_, range) => current = Some(current.map_or(range.start, |it| it.start)..range.end),
        }
    }
    statements.extend(current.map(|it| &text[it]));
    Ok(statements)
}

const WRITES: &[&str] = &["insert", "update", "delete", "merge", "truncate"];
const QUERIES: &[&str] = &["select", "with", "values", "("];
const DEFINITIONS: &[&str] = &[
    "create",
    "drop",
    "alter",
    "comment",
    "pause",
    "resume",
    "terminate",
    "acknowledge",
    "grant",
    "revoke",
];
/// PostgreSQL's other statements, and Headwater's that need another entrance.
const UNSUPPORTED: &str = "analyze call checkpoint cluster define do import \
    listen load notify print reassign reindex run security table undefine vacuum";

impl Command {
    /// Parses one statement of [`split`]. Also returns the number of its parameters.
    pub fn parse(text: &str) -> Result<(Command, usize)> {
        if text.len() > MAX_STATEMENT_BYTES {
            let message = format!("A statement can have at most {MAX_STATEMENT_BYTES} bytes.");
            return Err(Error::new(state::PROGRAM_LIMIT_EXCEEDED, message));
        }

        let mut tokens = Tokens::new(text)?;
        let numbers = tokens.all.iter().map(|(token, _)| match token {
            Token::Parameter(index) => index + 1,
            _ => 0,
        });
        let parameter_count = numbers.max().filter(|_| !tokens.is("prepare")).unwrap_or(0);

        let command = match headwater_statement(&tokens)? {
            Some(command) => command,
            None => {
                session_statement(&mut tokens).and_then(|it| tokens.expect_end().map(|()| it))?
            }
        };
        Ok((command, parameter_count))
    }

    /// Whether the statement can run in a transaction that has failed.
    pub fn ends_failure(&self) -> bool {
        matches!(
            self,
            Command::Commit | Command::Rollback | Command::RollbackTo(_) | Command::Empty
        )
    }
}

fn read_only() -> Error {
    let message = "Rows cannot be written through the PostgreSQL port. Write to the source \
                   database or the topic.";
    Error::new(state::READ_ONLY_SQL_TRANSACTION, message)
}

fn select(text: &str) -> Result<Query> {
    let tokens = Tokens::new(text)?;
    if tokens.is("subscribe") {
        return Subscribe::parse(text).map(Query::Subscribe);
    } else if !QUERIES.iter().any(|start| tokens.is(start)) {
        return Err(tokens.unexpected());
    }
    let is_push = |pair: &[(Token<'_>, _)]| match pair {
        [(Token::Word(first), _), (Token::Word(second), _)] => {
            first == "emit" && ["changes", "final"].contains(&second.as_str())
        }
        _ => false,
    };
    if tokens.all.windows(2).any(is_push) {
        return Err(Error::unsupported(
            "push queries. Use SUBSCRIBE, `headwater sql` or the REST API",
        ));
    }

    Ok(match system::Query::parse(&tokens)? {
        Some(query) => Query::System(Box::new(query)),
        None => Query::User(text.to_owned()),
    })
}

/// Classifies a statement that is parsed elsewhere. Returns `None` for one about the session.
fn headwater_statement(tokens: &Tokens<'_>) -> Result<Option<Command>> {
    let is_any = |starts: &[&str]| starts.iter().any(|start| tokens.is(start));
    let has_word =
        |word: &str| tokens.all.iter().any(|it| matches!(&it.0, Token::Word(own) if own == word));
    let text = || tokens.text.to_owned();
    let second = match tokens.ahead(1) {
        Token::Word(word) | Token::Quoted(word) => word.as_str(),
        Token::Symbol(symbol) => symbol,
        _ => "",
    };
    let definition =
        |changes_catalog| Command::Definition { text: text(), tag: tag(tokens), changes_catalog };
    let listings = "streams tables views materialized topics queries sources sinks source sink \
                    connectors connector functions types properties variables indexes";
    let lists = listings.split(' ').any(|word| word == second) || tokens.is("show all topics");

    Ok(Some(match tokens.peek() {
        Token::End => Command::Empty,
        _ if is_any(QUERIES) || tokens.is("subscribe") => Command::Query(select(tokens.text)?),
        _ if is_any(WRITES) => return Err(read_only()),
        _ if is_any(&["create table", "create or replace table"])
            && has_word("select")
            && !has_word("emit") =>
        {
            return Err(Error::unsupported(
                "CREATE TABLE … AS, which copies rows once. A materialized view follows its query, \
                 and so does a table whose query ends with EMIT CHANGES",
            ));
        }
        _ if is_any(DEFINITIONS) => definition(true),
        _ if is_any(&["refresh", "assert", "unset"]) => definition(false),
        // A property of Headwater's queries has its name in single quotes.
        _ if tokens.is("set") && matches!(tokens.ahead(1), Token::Text(_)) => definition(false),
        _ if tokens.is("explain")
            && ["select", "with", "(", "analyze", "verbose"].contains(&second) =>
        {
            let mut tokens = Tokens::new(tokens.text)?;
            tokens.next();
            prepare::skip_explain_options(&mut tokens)?;
            let query = &tokens.text[tokens.offset()..];
            Command::Query(Query::Explain(format!("EXPLAIN {query}")))
        }
        _ if is_any(&["explain", "describe", "list"]) || tokens.is("show") && lists => {
            Command::Query(Query::Inspection(text()))
        }
        Token::Word(word) if UNSUPPORTED.split(' ').any(|it| it == word) => {
            return Err(Error::unsupported(word.to_ascii_uppercase()));
        }
        _ => return Ok(None),
    }))
}

/// The keywords with which a definition begins, such as `CREATE MATERIALIZED VIEW`.
fn tag(tokens: &Tokens<'_>) -> String {
    const KINDS: [&str; 11] = [
        "materialized",
        "view",
        "source",
        "sink",
        "stream",
        "table",
        "index",
        "type",
        "connector",
        "function",
        "schema",
    ];

    let mut words = tokens.all.iter().map_while(|(token, _)| match token {
        Token::Word(word) => Some(word.as_str()),
        _ => None,
    });
    let mut tag = Vec::from_iter(words.next());
    let mut kinds = words.skip_while(|word| ["or", "replace", "unique"].contains(word));
    tag.extend(kinds.next().filter(|word| KINDS.contains(word)));
    tag.extend((tag.last() == Some(&"materialized")).then_some("view"));
    tag.join(" ").to_ascii_uppercase()
}

fn session_statement(tokens: &mut Tokens<'_>) -> Result<Command> {
    let name_or_all = |tokens: &mut Tokens<'_>| (!tokens.take("all")).then(|| tokens.name());
    let unexpected = tokens.unexpected();
    let Token::Word(verb) = tokens.next() else { return Err(unexpected) };
    if ["begin", "commit", "end", "rollback", "abort"].contains(&verb.as_str()) {
        tokens.take_any(&["work", "transaction"]);
    }

    Ok(match verb.as_str() {
        "begin" => Command::Begin(isolation(tokens)?),
        "start" if tokens.take("transaction") => Command::Begin(isolation(tokens)?),
        "commit" | "end" => Command::Commit,
        "rollback" if tokens.take_any(&["to savepoint", "to"]).is_some() => {
            Command::RollbackTo(tokens.name()?)
        }
        "rollback" | "abort" => Command::Rollback,
        "savepoint" => Command::Savepoint(tokens.name()?),
        "release" => {
            tokens.take("savepoint");
            Command::Release(tokens.name()?)
        }
        "set" => set(tokens)?,
        "reset" if tokens.take("all") => Command::ResetAll,
        "reset" => Command::Set { name: setting_name(tokens)?, value: None, is_local: false },
        "show" if tokens.take("all") => Command::Query(Query::Setting(None)),
        "show" => Command::Query(Query::Setting(Some(setting_name(tokens)?))),
        "declare" => declare(tokens)?,
        "fetch" | "move" => fetch(tokens, verb == "move")?,
        "close" => Command::Close(name_or_all(tokens).transpose()?),
        "prepare" => {
            let (name, types) = (tokens.name()?, prepare::parameter_types(tokens)?);
            let text = tokens.text[tokens.offset()..].to_owned();
            if WRITES.iter().any(|start| tokens.is(start)) {
                return Err(read_only());
            }
            select(&text)?;
            tokens.index = tokens.all.len();
            Command::Prepare { name, types, text }
        }
        "execute" => {
            Command::Execute { name: tokens.name()?, arguments: prepare::arguments(tokens)? }
        }
        "lock" => lock(tokens)?,
        "deallocate" => {
            tokens.take("prepare");
            Command::Deallocate(name_or_all(tokens).transpose()?)
        }
        "discard" if tokens.take("all") => Command::DiscardAll,
        "discard" if tokens.take("plans") => Command::Nothing("DISCARD PLANS"),
        "discard" if tokens.take("sequences") => Command::Nothing("DISCARD SEQUENCES"),
        "discard" if tokens.take_any(&["temp", "temporary"]).is_some() => {
            Command::Nothing("DISCARD TEMP")
        }
        "unlisten" if tokens.take("*") || tokens.name().is_ok() => Command::Nothing("UNLISTEN"),
        "copy" => copy(tokens)?,
        _ => return Err(unexpected),
    })
}

/// ACCESS SHARE is the lock that every SELECT takes. A stronger one would promise to stop changes.
fn lock(tokens: &mut Tokens<'_>) -> Result<Command> {
    while !tokens.take("in access share mode") {
        if tokens.next() == Token::End {
            return Err(Error::unsupported("other locks than IN ACCESS SHARE MODE"));
        }
    }
    tokens.take("nowait");
    Ok(Command::Nothing("LOCK TABLE"))
}

fn isolation(tokens: &mut Tokens<'_>) -> Result<Isolation> {
    let mut modes = Isolation::default();
    while !tokens.is_at_end() {
        if tokens.take("isolation level") {
            let levels = ["repeatable read", "read committed", "read uncommitted"];
            let level =
                tokens.take_any(&levels).ok_or_else(|| match tokens.is("serializable") {
                    true => Error::unsupported("SERIALIZABLE"),
                    false => tokens.unexpected(),
                })?;
            modes.is_repeatable = Some(level == levels[0]);
        } else if let Some(access) = tokens.take_any(&["read only", "read write"]) {
            modes.is_read_only = Some(access == "read only");
        } else if tokens.is("snapshot") {
            return Err(Error::unsupported("SET TRANSACTION SNAPSHOT"));
        } else if tokens.take_any(&[",", "deferrable", "not deferrable"]).is_none() {
            return Err(tokens.unexpected());
        }
    }
    Ok(modes)
}

fn setting_name(tokens: &mut Tokens<'_>) -> Result<String> {
    let phrases = [
        ("time zone", "timezone"),
        ("names", "client_encoding"),
        ("schema", "search_path"),
        ("transaction isolation level", "transaction_isolation"),
    ];
    if let Some((_, name)) = phrases.into_iter().find(|(phrase, _)| tokens.take(phrase)) {
        return Ok(name.to_owned());
    }

    let mut name = tokens.name()?;
    while tokens.take(".") {
        name += ".";
        name += &tokens.name()?;
    }
    if is_without_effect(&name.to_ascii_lowercase()) {
        return Ok(name);
    }
    // Report an unknown name before its value, whose syntax may be its own.
    Settings::default().get(&name).map(|(name, _)| name.to_owned())
}

fn set(tokens: &mut Tokens<'_>) -> Result<Command> {
    if tokens.take("session characteristics as transaction") {
        return isolation(tokens).map(Command::SetDefaults);
    }
    let is_local = tokens.take_any(&["local", "session"]) == Some("local");
    if tokens.take("transaction") {
        return isolation(tokens).map(Command::SetTransaction);
    } else if tokens.is("role") || tokens.is("authorization") {
        return Err(Error::unsupported("changing the user of a session"));
    }

    let name = setting_name(tokens)?;
    tokens.take_any(&["to", "="]);
    let is_zone = name.eq_ignore_ascii_case("timezone");
    if tokens.take("default") || is_zone && tokens.take("local") {
        return Ok(Command::Set { name, value: None, is_local });
    } else if is_zone {
        return Ok(Command::Set { name, value: Some(time_zone(tokens)?), is_local });
    }
    // Each value of the search path is one schema, also if it is a text.
    let value = |tokens: &mut Tokens<'_>| {
        tokens
            .value()
            .map(|it| if name == "search_path" { system::quote_identifier(&it) } else { it })
    };
    let mut values = vec![value(tokens)?];
    while tokens.take(",") {
        values.push(value(tokens)?);
    }
    Ok(Command::Set { name, value: Some(values.join(", ")), is_local })
}

/// The value of SET TIME ZONE. As in PostgreSQL, an interval becomes `INTERVAL '…'`.
fn time_zone(tokens: &mut Tokens<'_>) -> Result<String> {
    if !tokens.take("interval") {
        tokens.take("+");
        return tokens.value();
    }

    tokens.enclosed()?;
    let text = tokens.value()?;
    let unit = match tokens.take_any(&["hour to minute", "hour"]) {
        Some(_) if text.contains(':') => "",
        Some("hour") => " hours",
        Some(_) => " minutes",
        None => "",
    };
    Ok(format!("INTERVAL '{text}{unit}'"))
}

fn declare(tokens: &mut Tokens<'_>) -> Result<Command> {
    let name = tokens.name()?;
    let mut is_binary = false;
    while let Some(option) = tokens.take_any(&["binary", "insensitive", "asensitive", "no scroll"])
    {
        is_binary |= option == "binary";
    }
    if tokens.is("scroll") {
        return Err(Error::unsupported("SCROLL cursors"));
    }
    tokens.expect("cursor")?;
    let is_held = tokens.take_any(&["with hold", "without hold"]) == Some("with hold");
    tokens.expect("for")?;

    let query = select(&tokens.text[tokens.offset()..])?;
    tokens.index = tokens.all.len();
    Ok(Command::Declare { name, query, is_binary, is_held })
}

fn fetch(tokens: &mut Tokens<'_>, skips: bool) -> Result<Command> {
    let others = ["prior", "first", "last", "absolute", "relative", "backward", "-", "forward -"];
    if others.iter().any(|direction| tokens.is(direction)) {
        return Err(Error::unsupported("moving a cursor other than forward"));
    }

    tokens.take_any(&["forward", "next"]);
    let count = match *tokens.peek() {
        Token::Number(number) => {
            let count = number.parse().map_err(|_| tokens.unexpected())?;
            tokens.next();
            Some(count)
        }
        _ => (!tokens.take("all")).then_some(1),
    };
    if count == Some(0) && !skips {
        return Err(Error::unsupported("fetching the current row again"));
    }

    tokens.take_any(&["from", "in"]);
    Ok(Command::Fetch { name: tokens.name()?, count, skips, timeout: fetch_timeout(tokens)? })
}

fn copy(tokens: &mut Tokens<'_>) -> Result<Command> {
    let text = match tokens.enclosed()? {
        Some(query) => query.to_owned(),
        None => {
            let relation = tokens.qualified_name()?;
            format!("SELECT {} FROM {relation}", tokens.enclosed()?.unwrap_or("*"))
        }
    };

    if tokens.is("from") {
        return Err(read_only());
    }
    tokens.expect("to")?;
    if !tokens.take("stdout") {
        return Err(Error::unsupported(
            "COPY to a file or a program. Use TO STDOUT or psql's \\copy",
        ));
    }
    Ok(Command::Copy(select(&text)?, CopyFormat::parse(tokens)?))
}
