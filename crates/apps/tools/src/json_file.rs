//! JSON input files of the tools: reassignment plans, offsets to delete, partitions to elect
//! leaders for.

use headwater_json::{ReadError, Rules};

use crate::console::Thrown;
use crate::json::{Decode, Json, unexpected};

/// How many characters of unexpected text a message quotes.
const EXCERPT: usize = 40;

/// Parses the JSON object in an input file's text. Trailing text is ignored, as in Kafka's tools,
/// unless it contains a second object.
///
/// On a JSON syntax error, returns the calling tool's exception `invalid`, with the line, column
/// and reason attached as its cause.
pub(crate) fn read(text: &str, invalid: Thrown) -> Result<Json, Thrown> {
    // A blank file is no syntax error in Kafka's tools.
    if text.trim().is_empty() {
        return Err(unexpected("JSON object", ""));
    }
    let (json, end) = Rules::DEFAULT.read_first(text).map_err(|error| {
        invalid.because(match error {
            ReadError::Syntax { position, .. } => syntax_error(text, position),
            limit => limit.to_string(),
        })
    })?;

    json.members()?;
    match second_object(text, end) {
        None => Ok(json),
        Some(at) => Err(Thrown::new(
            "org.apache.kafka.tools.AdminOperationException",
            format!(
                "The file contains a second JSON object at {}. Keep only the one to apply.",
                position(text, at)
            ),
        )),
    }
}

/// The byte offset at which another JSON object with a quoted member name starts, searching from
/// `end`.
fn second_object(text: &str, end: usize) -> Option<usize> {
    let mut braces = text[end..].match_indices('{').map(|(at, _)| end + at);
    braces.find(|at| text[at + 1..].trim_start().starts_with('"'))
}

fn position(text: &str, at: usize) -> String {
    let before = &text[..at];
    let column = before.rsplit('\n').next().unwrap_or_default().chars().count() + 1;
    format!("line {}, column {column}", before.matches('\n').count() + 1)
}

fn syntax_error(text: &str, at: usize) -> String {
    // The reader takes the `t` of a name without quotes as the start of `true`.
    let start = text[..at].trim_end_matches(char::is_alphabetic).len();
    let is_begun = |word: &str| word.starts_with(&text[start..at]) && word.len() > at - start;
    let is_in_word = at < text.len() && ["true", "false", "null"].into_iter().any(is_begun);
    let at = if is_in_word { start } else { at };

    let rest = text[at..].trim_start_matches([' ', '\t', '\r', '\n']);
    let at = text.len() - rest.len();
    let reason = match rest.chars().next() {
        None => "the file ends before the JSON value is complete".to_owned(),
        Some('/' | '#') => "JSON does not allow comments".to_owned(),
        Some(close @ (']' | '}')) if text[..at].trim_end().ends_with(',') => {
            format!("JSON does not allow a trailing comma before `{close}`")
        }
        Some('\'' | '“' | '”' | '„') => "JSON strings need straight double quotes".to_owned(),
        Some(_) => {
            let excerpt: String =
                rest.chars().take_while(|it| !it.is_control()).take(EXCERPT).collect();
            format!("unexpected text `{excerpt}`")
        }
    };
    format!("{}: {reason}", position(text, at))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parsed(text: &str) -> Result<Json, Thrown> {
        read(text, Thrown::illegal_argument("invalid"))
    }

    #[test]
    fn text_after_the_object_is_ignored_but_a_second_object_is_refused() {
        let plan = r#"{"version":1}"#;
        let saved = format!(
            "{plan}\n\nSave this to use as the --reassignment-json-file option during rollback\n"
        );
        assert_eq!(parsed(&saved).map(|it| it.to_string()).as_deref(), Ok(plan));
        let both = format!("{plan}\n\nProposed partition reassignment configuration\n{plan}\n");
        let error = parsed(&both).expect_err("two plans");
        assert!(error.text().contains("second JSON object at line 4, column 1"), "{error:?}");
    }

    #[test]
    fn a_syntax_error_has_a_position_and_a_reason() {
        let cases = [
            ("{\n  // first\n  \"a\": 1}", "line 2, column 3: JSON does not allow comments"),
            (
                "{\"a\": [1,\r\n]}",
                "line 2, column 1: JSON does not allow a trailing comma before `]`",
            ),
            ("{\"ä\": 1, }", "line 1, column 10: JSON does not allow a trailing comma before `}`"),
            ("{'a': 1}", "line 1, column 2: JSON strings need straight double quotes"),
            ("{\"a\": [", "line 1, column 8: the file ends before the JSON value is complete"),
            ("{\"a\": trips}", "line 1, column 7: unexpected text `trips}`"),
            ("[true/**/]", "line 1, column 6: JSON does not allow comments"),
            ("Current plan\n{}", "line 1, column 1: unexpected text `Current plan`"),
        ];
        for (text, cause) in cases {
            let error = parsed(text).expect_err(text);
            assert_eq!((error.text(), error.cause.as_deref()), ("invalid", Some(cause)));
        }
    }

    #[test]
    fn every_truncation_and_deletion_is_read_or_refused() {
        let text = "{\"ä\": [1, -2.5e3, true, null, {\"b\": \"x\\u00e9\\n\"}]}";
        for (at, letter) in text.char_indices().skip(1) {
            assert!(parsed(&text[..at]).is_err_and(|error| error.cause.is_some()), "{at}");
            let shorter = format!("{}{}", &text[..at], &text[at + letter.len_utf8()..]);
            if let Ok(json) = Rules::DEFAULT.read(&shorter) {
                assert_eq!(parsed(&shorter), Ok(json));
            } else {
                assert!(parsed(&shorter).is_err(), "{shorter}");
            }
        }
    }
}
