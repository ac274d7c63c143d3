//! The commands that the shell handles itself, most of which are those of `psql`.

pub(crate) const HELP: &str = "\
SHOW TOPICS;  SHOW STREAMS;  SHOW TABLES;  SHOW QUERIES;  SHOW FUNCTIONS;
SHOW SOURCES;  SHOW VIEWS;  SHOW SINKS;
DESCRIBE name;  DESCRIBE FUNCTION name;  PRINT topic FROM BEGINNING LIMIT 5;
SELECT item, COUNT(*) FROM orders GROUP BY item;          the records that exist now
SELECT * FROM orders EMIT CHANGES;                        new records, until Ctrl-C
SUBSCRIBE totals;                                         the rows of a view, then its changes
CREATE TABLE sales AS SELECT item, COUNT(*) FROM orders GROUP BY item;
CREATE SOURCE shop FROM 'postgresql://user@host/shop' FOR TABLES (pay);
CREATE MATERIALIZED VIEW revenue AS SELECT SUM(amount) AS total FROM pay;
CREATE SINK report FROM revenue INTO 'postgresql://user@host/reports';
RUN SCRIPT 'file';  exit

\\d               list the streams and tables
\\d NAME          describe one of them; \\d+ NAME shows more
\\dt  \\dv  \\df    list the tables, the views or the functions
\\i FILE          run a script
\\x [on|off]      show each column on a line of its own
\\timing [on|off] show how long statements take
\\pset pager [on|off]
\\q               exit";

/// The choices of how results appear.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Switch {
    Expanded,
    Timing,
    Pager,
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum LocalCommand<'a> {
    Exit,
    Help,
    RunScript(&'a str),
    /// A short form of these statements.
    Statements(String),
    /// Without a value, the switch is toggled.
    Set(Switch, Option<bool>),
    Unknown,
}

pub(crate) fn local_command(text: &str) -> Option<LocalCommand<'_>> {
    let text = text.trim().trim_end_matches(';').trim_end();
    if let Some(command) = text.strip_prefix('\\') {
        return Some(backslash_command(command));
    }

    let (words, file) = text.split_once('\'').unwrap_or((text, ""));
    match &words.to_lowercase().split_whitespace().collect::<Vec<_>>()[..] {
        ["exit" | "quit"] => Some(LocalCommand::Exit),
        ["help" | "?"] => Some(LocalCommand::Help),
        ["run", "script"] => file.strip_suffix('\'').map(LocalCommand::RunScript),
        _ => None,
    }
}

fn backslash_command(text: &str) -> LocalCommand<'_> {
    let (name, argument) = text.split_once(char::is_whitespace).unwrap_or((text, ""));
    let statements = |text: &str| LocalCommand::Statements(text.to_owned());

    match (name, argument.trim()) {
        ("q" | "Q", "") => LocalCommand::Exit,
        ("?" | "h", _) => LocalCommand::Help,
        ("d" | "d+", "") => statements("SHOW STREAMS; SHOW TABLES;"),
        ("d", object) => statements(&format!("DESCRIBE {object};")),
        ("d+", object) => statements(&format!("DESCRIBE {object} EXTENDED;")),
        ("dt", "") => statements("SHOW TABLES;"),
        ("dv" | "dm", "") => statements("SHOW VIEWS;"),
        ("df", "") => statements("SHOW FUNCTIONS;"),
        ("df", function) => statements(&format!("DESCRIBE FUNCTION {function};")),
        ("i", file) if !file.is_empty() => LocalCommand::RunScript(file.trim_matches('\'')),
        ("x", value) => set(Switch::Expanded, value),
        ("timing", value) => set(Switch::Timing, value),
        ("pset", option) if let Some(value) = option.strip_prefix("pager") => {
            set(Switch::Pager, value.trim())
        }
        _ => LocalCommand::Unknown,
    }
}

fn set(switch: Switch, value: &str) -> LocalCommand<'static> {
    match value.to_ascii_lowercase().as_str() {
        "" => LocalCommand::Set(switch, None),
        "on" => LocalCommand::Set(switch, Some(true)),
        "off" => LocalCommand::Set(switch, Some(false)),
        _ => LocalCommand::Unknown,
    }
}

#[cfg(test)]
mod tests {
    use headwater_sql::{Catalog, parse, split};

    use super::*;

    #[test]
    fn every_line_with_a_backslash_is_a_command() {
        for (text, expected) in [
            (" Run  SCRIPT 'a b.sql';", LocalCommand::RunScript("a b.sql")),
            ("\\i a b.sql", LocalCommand::RunScript("a b.sql")),
            ("\\q", LocalCommand::Exit),
            ("\\?", LocalCommand::Help),
            ("\\d `Ab c`;", LocalCommand::Statements("DESCRIBE `Ab c`;".to_owned())),
            ("\\x", LocalCommand::Set(Switch::Expanded, None)),
            ("\\timing ON", LocalCommand::Set(Switch::Timing, Some(true))),
            ("\\pset pager off", LocalCommand::Set(Switch::Pager, Some(false))),
            ("\\x maybe", LocalCommand::Unknown),
            ("\\dt pattern", LocalCommand::Unknown),
            ("\\", LocalCommand::Unknown),
        ] {
            assert_eq!(local_command(text), Some(expected), "{text}");
        }
        assert_eq!(local_command("SELECT '\\d'"), None);
    }

    #[test]
    fn the_short_forms_and_the_examples_are_valid_statements() {
        let commands = ["\\d", "\\d a", "\\d+ a", "\\dt", "\\dv", "\\df", "\\df abs"];
        let expanded = commands.map(|command| match local_command(command) {
            Some(LocalCommand::Statements(text)) => text,
            other => panic!("{command}: {other:?}"),
        });
        let examples = HELP.lines().filter(|it| it.starts_with("CREATE") || it.starts_with("SHOW"));

        for statement in expanded.iter().map(String::as_str).chain(examples).flat_map(split) {
            let parsed = parse(statement, &Catalog::default());
            assert!(parsed.is_ok(), "{statement}: {:?}", parsed.err());
        }
    }
}
