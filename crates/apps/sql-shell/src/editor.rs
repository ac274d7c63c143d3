//! Line editing: history, completion, and statements of several lines.

use std::borrow::Cow;
use std::path::Path;

use headwater_host::platform::sql::Names;
use rustyline::completion::Completer;
use rustyline::highlight::Highlighter;
use rustyline::hint::{Hint, Hinter};
use rustyline::history::FileHistory;
use rustyline::validate::{ValidationContext, ValidationResult, Validator};
use rustyline::{CompletionType, Config, Context, Helper};

use crate::commands::local_command;

const HISTORY_ENTRIES: usize = 1_000;

pub(crate) type Editor = rustyline::Editor<SqlHelper, FileHistory>;

pub(crate) struct SqlHelper {
    pub(crate) names: Names,
}

pub(crate) fn open(names: Names, history: Option<&Path>) -> rustyline::Result<Editor> {
    let config = Config::builder()
        .completion_type(CompletionType::List)
        .max_history_size(HISTORY_ENTRIES)?
        .build();
    let mut editor = Editor::with_history(config.clone(), FileHistory::with_config(&config))?;
    editor.set_helper(Some(SqlHelper { names }));
    if let Some(file) = history {
        // Ignore errors, because the history file does not exist at the first start.
        let _ = editor.load_history(file);
    }
    Ok(editor)
}

/// Adds a statement to the shell's history, unless it can contain a password.
/// Errors of the history file are ignored.
pub(crate) fn remember(editor: &mut Editor, text: &str, history: Option<&Path>) {
    let upper = text.to_uppercase();
    if !(upper.contains("CONNECTOR") && upper.contains("CREATE")
        || headwater_sql::may_have_password(text))
    {
        let _ = editor.add_history_entry(text);
        let _ = history.map(|file| editor.append_history(file));
    }
}

/// Whether the text ends with a semicolon outside quotes and comments, or has nothing but comments.
fn is_complete(mut text: &str) -> bool {
    let mut is_terminated = true;
    while let Some(first) = text.chars().next() {
        let (opener, closer) = match first {
            '\'' | '"' | '`' => (1, &text[..1]),
            _ if text.starts_with("--") => (2, "\n"),
            _ if text.starts_with("/*") => (2, "*/"),
            _ => (first.len_utf8(), ""),
        };
        if !first.is_whitespace() && !matches!(closer, "\n" | "*/") {
            is_terminated = first == ';';
        }
        match text[opener..].split_once(closer) {
            Some((_, rest)) => text = rest,
            None => return is_terminated && closer == "\n",
        }
    }
    is_terminated
}

/// Finds tab completions for the word before the cursor `position`. Returns the word's start
/// position and the matching names.
fn candidates(names: &Names, text: &str, position: usize) -> (usize, Vec<String>) {
    let before = text[..position]
        .trim_end_matches(|it: char| it.is_alphanumeric() || it == '_' || it == '`');
    let word = &text[before.len()..position];

    let upper = text.to_uppercase();
    let sources = names.sources.iter().map(|source| &source.name);
    let named = names.sources.iter().filter(|source| upper.contains(&source.name.to_uppercase()));
    let all: Vec<&String> =
        match before.split_whitespace().last().unwrap_or_default().to_uppercase().as_str() {
            "PRINT" => names.topics.iter().collect(),
            "FROM" | "JOIN" | "INTO" | "DESCRIBE" => {
                // Do not suggest a topic that is shadowed by a stream or table of the same name.
                let is_hidden = |topic: &&String| {
                    names.sources.iter().any(|it| it.name.eq_ignore_ascii_case(topic))
                };
                sources.chain(names.topics.iter().filter(|topic| !is_hidden(topic))).collect()
            }
            "TERMINATE" | "PAUSE" | "RESUME" | "EXPLAIN" => names.queries.iter().collect(),
            _ => named
                .flat_map(|source| &source.columns)
                .chain(sources)
                .chain(&names.keywords)
                .chain(&names.functions)
                .collect(),
        };

    let start = word.trim_start_matches('`').to_uppercase();
    let is_lower = word.chars().any(char::is_lowercase);
    let mut found: Vec<String> = all
        .into_iter()
        .filter(|name| {
            name.trim_start_matches('`').to_uppercase().starts_with(&start)
                && !name.contains(char::is_control)
        })
        // Complete in lower case to match the user's input if the name is unquoted and all upper
        // case, and so is case-insensitive.
        .map(|name| {
            if is_lower && !name.contains(|it: char| it == '`' || it.is_lowercase()) {
                name.to_lowercase()
            } else {
                name.clone()
            }
        })
        .collect();

    found.sort();
    found.dedup();
    (before.len(), found)
}

impl Completer for SqlHelper {
    type Candidate = String;

    fn complete(
        &self,
        text: &str,
        position: usize,
        _: &Context<'_>,
    ) -> rustyline::Result<(usize, Vec<String>)> {
        Ok(candidates(&self.names, text, position))
    }
}

impl Validator for SqlHelper {
    fn validate(&self, context: &mut ValidationContext) -> rustyline::Result<ValidationResult> {
        let is_ready = is_complete(context.input()) || local_command(context.input()).is_some();
        Ok(if is_ready { ValidationResult::Valid(None) } else { ValidationResult::Incomplete })
    }
}

/// Fills an empty line that continues a statement. It is a hint and not a prompt, so that all lines
/// of the statement stay in one buffer and can be edited.
pub(crate) struct ContinuationPrompt;

impl Hint for ContinuationPrompt {
    fn display(&self) -> &str {
        "...> end the statement with ; or cancel it with Ctrl-C"
    }

    fn completion(&self) -> Option<&str> {
        None
    }
}

impl Hinter for SqlHelper {
    type Hint = ContinuationPrompt;

    fn hint(&self, text: &str, position: usize, _: &Context<'_>) -> Option<ContinuationPrompt> {
        let is_on_empty_line = position == text.len() && text.ends_with('\n');
        (is_on_empty_line && !is_complete(text)).then_some(ContinuationPrompt)
    }
}

impl Highlighter for SqlHelper {
    fn highlight_hint<'h>(&self, hint: &'h str) -> Cow<'h, str> {
        Cow::Owned(format!("\u{1b}[2m{hint}\u{1b}[0m"))
    }
}

impl Helper for SqlHelper {}

#[cfg(test)]
mod tests {
    use super::*;
    use headwater_host::platform::sql::SourceNames;

    #[test]
    fn a_statement_ends_at_a_semicolon_outside_quotes_and_comments() {
        for text in ["", "a;", "a 'b''c';  -- d", "é; /* b */", "-- a"] {
            assert!(is_complete(text), "{text}");
        }
        for text in ["a", "a ';", "a -- ;", "a /* ; */", "a; b", "a; /*", "a; 'b'", "`;`"] {
            assert!(!is_complete(text), "{text}");
        }
    }

    #[test]
    fn completion_depends_on_the_place_and_keeps_the_case() {
        let list = |names: &[&str]| names.iter().map(|name| (*name).to_owned()).collect::<Vec<_>>();
        let names = Names {
            sources: vec![SourceNames {
                name: "ORDERS".to_owned(),
                columns: list(&["ORIGIN"]),
                ..Default::default()
            }],
            topics: list(&["`or-log`", "orders"]),
            keywords: list(&["ORDER"]),
            ..Names::default()
        };
        assert_eq!(candidates(&names, "FROM ORD", 8), (5, list(&["ORDERS"])));
        assert_eq!(candidates(&names, "select * from or", 16), (14, list(&["`or-log`", "orders"])));
        assert_eq!(
            candidates(&names, "SELECT OR FROM orders", 9),
            (7, list(&["ORDER", "ORDERS", "ORIGIN"]))
        );
    }
}
