//! Parses SUBSCRIBE and the timeout of FETCH, which have Materialize's syntax.

use std::time::Duration;

use headwater_sql::postgres::Parameter;

use crate::error::{Error, Result, state};
use crate::settings::parse_duration;
use crate::tokens::{Token, Tokens, scan};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Subscribe {
    /// The SELECT whose result is followed.
    pub query: String,
    pub sends_snapshot: bool,
    pub sends_progress: bool,
    as_of: Option<AsOf>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum AsOf {
    Constant(String),
    Parameter(usize),
}

/// Parses options in parentheses. `option` gets each name, and reads its value.
fn options(
    tokens: &mut Tokens<'_>,
    mut option: impl FnMut(&str, &mut Tokens<'_>) -> Result<()>,
) -> Result<()> {
    let mut has_more = tokens.take("with (");
    while has_more {
        let name = tokens.name()?;
        tokens.take("=");
        option(&name, tokens)?;
        has_more = tokens.take(",");
        if !has_more {
            tokens.expect(")")?;
        }
    }
    Ok(())
}

fn unknown_option(name: &str, known: &str) -> Error {
    Error::new(state::SYNTAX_ERROR, format!("There is no option \"{name:.80}\", only {known}."))
}

impl Subscribe {
    /// Whether `text` begins with the statement's keyword.
    pub fn begins(text: &str) -> bool {
        matches!(scan(text).next(), Some(Ok((Token::Word(word), _))) if word == "subscribe")
    }

    /// Parses one statement, with or without its semicolon.
    pub fn parse(text: &str) -> Result<Subscribe> {
        let tokens = &mut Tokens::new(text)?;
        tokens.expect("subscribe")?;
        tokens.take("to");
        let query = match tokens.enclosed()? {
            Some(query) => query.trim().to_owned(),
            None => format!("SELECT * FROM {}", tokens.qualified_name()?),
        };

        let (mut sends_snapshot, mut sends_progress) = (true, false);
        options(tokens, |name, tokens| {
            let option = match name {
                "snapshot" => &mut sends_snapshot,
                "progress" => &mut sends_progress,
                _ => return Err(unknown_option(name, "SNAPSHOT and PROGRESS")),
            };
            *option = tokens.is(",") || tokens.is(")") || tokens.boolean()?;
            Ok(())
        })?;

        let is_exact = !tokens.is("as of at least") && tokens.take("as of");
        let as_of = is_exact.then(|| as_of(tokens)).transpose()?;
        let clauses = ["envelope", "within timestamp", "up to", "as of at least"];
        if let Some(clause) = tokens.take_any(&clauses) {
            let message = format!("SUBSCRIBE does not support {}.", clause.to_uppercase());
            return Err(Error::new(state::FEATURE_NOT_SUPPORTED, message));
        }

        tokens.take(";");
        tokens.expect_end()?;
        Ok(Subscribe { query, sends_snapshot, sends_progress, as_of })
    }

    /// The index of the parameter after AS OF.
    pub fn position_parameter(&self) -> Option<usize> {
        if let Some(AsOf::Parameter(index)) = self.as_of { Some(index) } else { None }
    }

    /// The text of the position after AS OF; `None` without one, or if it is NULL.
    pub fn position<'a>(&'a self, parameters: &'a [Parameter]) -> Result<Option<&'a str>> {
        Ok(match &self.as_of {
            None => None,
            Some(AsOf::Constant(text)) => Some(text),
            Some(AsOf::Parameter(index)) => {
                let message = || format!("There is no parameter ${}.", index + 1);
                let missing = || Error::new(state::UNDEFINED_PARAMETER, message());
                parameters.get(*index).ok_or_else(missing)?.text.as_deref()
            }
        })
    }
}

fn as_of(tokens: &mut Tokens<'_>) -> Result<AsOf> {
    let as_of = match tokens.peek().clone() {
        Token::Parameter(index) => AsOf::Parameter(index),
        Token::Number(text) => AsOf::Constant(text.to_owned()),
        Token::Text(text) => AsOf::Constant(text),
        _ => return Err(tokens.unexpected()),
    };
    tokens.next();

    // Materialize's users subtract 1 from the time of a mark. Here both mean the same state.
    if tokens.is("-") && *tokens.ahead(1) == Token::Number("1") {
        tokens.index += 2;
    }
    Ok(as_of)
}

/// Parses what follows the cursor's name in FETCH.
pub(crate) fn fetch_timeout(tokens: &mut Tokens<'_>) -> Result<Option<Duration>> {
    let mut timeout = None;
    options(tokens, |name, tokens| {
        if name != "timeout" {
            return Err(unknown_option(name, "TIMEOUT"));
        }
        let text = tokens.value()?;
        let has_unit = text.ends_with(|it: char| it.is_ascii_alphabetic()) || text == "0";
        let message = || format!("\"{text:.80}\" is no timeout such as '500ms' or '1s'.");
        let invalid = || Error::new(state::INVALID_PARAMETER_VALUE, message());
        timeout = Some(parse_duration(&text).filter(|_| has_unit).ok_or_else(invalid)?);
        Ok(())
    })?;
    Ok(timeout)
}
