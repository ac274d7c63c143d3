//! Parses PREPARE, EXECUTE and the options of EXPLAIN, which wrap a query.

use crate::error::{Error, Result, state};
use crate::tokens::{Token, Tokens};
use crate::types::Type;

/// Parses a list in parentheses, if one follows.
fn list<T>(tokens: &mut Tokens<'_>, item: fn(&mut Tokens<'_>) -> Result<T>) -> Result<Vec<T>> {
    let mut items = Vec::new();
    if tokens.take("(") {
        items.push(item(tokens)?);
        while tokens.take(",") {
            items.push(item(tokens)?);
        }
        tokens.expect(")")?;
    }
    Ok(items)
}

fn parameter_type(tokens: &mut Tokens<'_>) -> Result<Type> {
    let mut words = vec![tokens.name()?];
    while let Token::Word(_) = tokens.peek() {
        words.push(tokens.name()?);
    }
    // As in PostgreSQL, a parameter has no length or precision.
    list(tokens, |tokens| tokens.value())?;

    let name = words.join(" ") + if tokens.take("[ ]") { "[]" } else { "" };
    Type::named(&name).ok_or_else(|| {
        Error::new(state::UNDEFINED_OBJECT, format!("There is no type \"{name:.80}\"."))
    })
}

/// Parses what follows the name in PREPARE, up to the query.
pub(crate) fn parameter_types(tokens: &mut Tokens<'_>) -> Result<Vec<Type>> {
    let types = list(tokens, parameter_type)?;
    tokens.expect("as").map(|()| types)
}

/// Parses what follows the name in EXECUTE. `None` is NULL.
pub(crate) fn arguments(tokens: &mut Tokens<'_>) -> Result<Vec<Option<String>>> {
    list(tokens, |tokens| {
        let refusal = || Error::unsupported("other arguments of EXECUTE than constants");
        let value = match tokens.peek() {
            _ if tokens.is("null") => tokens.name().map(|_| None)?,
            Token::Word(_) | Token::Quoted(_) if !tokens.is("true") && !tokens.is("false") => {
                return Err(refusal());
            }
            _ => Some(tokens.value()?),
        };
        if tokens.is(",") || tokens.is(")") { Ok(value) } else { Err(refusal()) }
    })
}

/// Skips the options of EXPLAIN. A plan here has one form, and has no costs to show or hide.
pub(crate) fn skip_explain_options(tokens: &mut Tokens<'_>) -> Result<()> {
    if tokens.is("analyze") {
        return Err(Error::unsupported("EXPLAIN ANALYZE"));
    } else if tokens.take("verbose") || tokens.is("( select") || tokens.is("( with") {
        return Ok(());
    }

    let options = list(tokens, |tokens| {
        let name = tokens.name()?;
        let has_value = !tokens.is(",") && !tokens.is(")");
        let is_supported = match name.as_str() {
            "format" => tokens.value()?.eq_ignore_ascii_case("text"),
            "analyze" => has_value && !tokens.boolean()?,
            "verbose" | "costs" | "settings" | "buffers" | "wal" | "timing" | "summary" => {
                has_value.then(|| tokens.boolean()).transpose()?;
                true
            }
            _ => false,
        };
        let refusal = || Error::unsupported(format_args!("this option {name:.80} of EXPLAIN"));
        is_supported.then_some(()).ok_or_else(refusal)
    });
    options.map(drop)
}
