//! Splits a SQL script into statements, and substitutes `${name}` variables.

use std::borrow::Cow;
use std::collections::BTreeMap;

use crate::error::{Error, Result, suggestion};
use crate::limits::MAX_STATEMENT_BYTES;

/// Splits SQL text into quoted strings, comments and single other characters. Yields each piece's
/// offset, its text, and whether it is a comment or whitespace.
fn pieces(text: &str) -> impl Iterator<Item = (usize, &str, bool)> {
    let mut offset = 0;
    // The end of the last piece that is not blank.
    let mut code_end = 0;
    std::iter::from_fn(move || {
        let start = offset;
        let rest = &text[offset..];
        let first = rest.chars().next()?;
        let until = |from: usize, end: &str| rest[from..].find(end).map(|at| from + at + end.len());
        let (length, is_blank) = match first {
            '\'' | '"' | '`' => (until(1, &rest[..1]), false),
            '$' if let Some(tag) = dollar_tag(&text[..code_end], rest) => {
                (until(tag.len(), tag), false)
            }
            '-' if rest.starts_with("--") => (rest.find(['\n', '\r']).map(|at| at + 1), true),
            // Treat an unterminated `/*` comment as statement text, so that parsing reports the
            // error.
            '/' if rest.starts_with("/*") => (until(2, "*/"), until(2, "*/").is_some()),
            _ => (Some(first.len_utf8()), first.is_whitespace() || first == '\u{feff}'),
        };
        offset += length.unwrap_or(rest.len());
        code_end = if is_blank { code_end } else { offset };
        Some((start, &text[start..offset], is_blank))
    })
}

/// The `$$` or `$body$` with which `rest` begins the body of a function. Elsewhere than after AS, a
/// dollar sign belongs to a variable.
fn dollar_tag<'a>(before: &str, rest: &'a str) -> Option<&'a str> {
    let is_in_word = |letter: char| letter.is_alphanumeric() || letter == '_';
    let after = rest[1..].trim_start_matches(is_in_word).strip_prefix('$')?;
    let last_word = before.rsplit(|letter| !is_in_word(letter)).next()?;

    let is_body = last_word.eq_ignore_ascii_case("AS") && !after.starts_with('{');
    is_body.then(|| &rest[..rest.len() - after.len()])
}

/// Replaces each `--` comment that ends at a carriage return with spaces, because the tokenizer ends
/// such a comment only at a line feed. Every other character keeps its position.
pub(super) fn blank_carriage_return_comments(text: &str) -> Cow<'_, str> {
    if !text.contains('\r') {
        return Cow::Borrowed(text);
    }

    let mut blanked = String::with_capacity(text.len());
    for (_, piece, _) in pieces(text) {
        if piece.starts_with("--") && piece.ends_with('\r') {
            blanked.extend(piece.chars().map(|_| ' '));
        } else {
            blanked.push_str(piece);
        }
    }
    Cow::Owned(blanked)
}

/// The statements of a script, each with its semicolon and without the comments before it. The last
/// may lack the semicolon.
pub fn split(script: &str) -> Vec<&str> {
    let mut statements = Vec::new();
    let mut start = None;
    let mut end = 0;
    for (offset, piece, _) in pieces(script).filter(|(_, _, is_blank)| !is_blank) {
        end = offset + piece.len();
        if piece == ";" {
            statements.extend(start.take().map(|start| &script[start..end]));
        } else {
            start.get_or_insert(offset);
        }
    }
    statements.extend(start.map(|start| &script[start..end]));
    statements
}

/// Whether a text ends in a semicolon outside quotes and comments.
pub fn is_complete(text: &str) -> bool {
    pieces(text)
        .filter(|(_, _, is_blank)| !is_blank)
        .last()
        .is_some_and(|(_, piece, _)| piece == ";")
}

/// Replaces each `${name}` outside comments, whatever the case of the name. `$${name}` is the text
/// `${name}`. Inside quotes an undefined variable stays as it is, because the settings of
/// connectors use the same notation.
pub fn substitute(text: &str, variables: &BTreeMap<String, String>) -> Result<String> {
    let mut result = String::new();
    let mut copied = 0;

    for (offset, piece, _) in pieces(text).filter(|(_, _, is_blank)| !is_blank) {
        for at in piece.match_indices('$').map(|(at, _)| offset + at) {
            let Some(rest) = text[at..].strip_prefix("${") else { continue };
            let length =
                rest.find(|it: char| !it.is_alphanumeric() && it != '_').unwrap_or(rest.len());
            let Some(name) = rest[length..].starts_with('}').then(|| &rest[..length]) else {
                continue;
            };

            if text[copied..at].ends_with('$') {
                result.push_str(&text[copied..at]);
                copied = at + 1;
            } else if let Some((_, value)) =
                variables.iter().find(|(known, _)| known.eq_ignore_ascii_case(name))
            {
                result.extend([&text[copied..at], value]);
                copied = at + length + 3;
            } else if piece == "$" {
                let hint = suggestion(name, variables.keys().map(String::as_str));
                return Err(Error::new(format!(
                    "The variable {name} is not defined. Use DEFINE {name} = '…'.{hint}"
                )));
            }
            if result.len() > MAX_STATEMENT_BYTES {
                let message = format!(
                    "With its variables the statement has more than {MAX_STATEMENT_BYTES} bytes."
                );
                return Err(Error::new(message));
            }
        }
    }

    Ok(result + &text[copied..])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn semicolons_in_quotes_and_comments_end_no_statement() {
        let script = "\u{feff}-- a;\nSELECT ';''' /* ; */ `;`;;\r\n  LIST \"; \" -- end";
        assert_eq!(split(script), ["SELECT ';''' /* ; */ `;`;", "LIST \"; \""]);
        assert!(
            is_complete("a; -- b")
                && !is_complete("a ';")
                && !is_complete("a; /* b")
                && !is_complete("")
        );
    }

    #[test]
    fn the_body_of_a_function_is_one_piece() {
        let function = "CREATE FUNCTION f() RETURNS text AS\n$b$ SELECT '$$;'; $b$ LANGUAGE sql;";
        assert_eq!(
            split(&format!("{function} SELECT 1 AS $${{a}};;")),
            [function, "SELECT 1 AS $${a};"]
        );
        assert!(!is_complete("CREATE FUNCTION f() RETURNS int AS $$ SELECT 1;"));
    }

    #[test]
    fn a_carriage_return_ends_a_comment() {
        let script = "-- a\rSHOW -- é\rTOPICS;\rSELECT '--\r';";
        assert_eq!(split(script), ["SHOW -- é\rTOPICS;", "SELECT '--\r';"]);
        assert_eq!(
            blank_carriage_return_comments(script),
            "     SHOW      TOPICS;\rSELECT '--\r';"
        );
    }

    #[test]
    fn variables_are_replaced_once() {
        let variables = BTreeMap::from([("a".to_owned(), "${b}".to_owned())]);
        let text = substitute("${A} '${a}${topic} $${a}' -- ${c}", &variables);
        assert_eq!(text.expect("the variable is defined"), "${b} '${b}${topic} ${a}' -- ${c}");
        assert!(substitute("${c}", &variables).is_err());
    }
}
