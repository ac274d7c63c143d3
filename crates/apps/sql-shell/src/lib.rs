//! The `headwater sql` shell, which sends statements to the SQL service's `/script` endpoint, either
//! interactively or from a script.
//!
//! | File | Job |
//! | --- | --- |
//! | `editor.rs` | line editing, completion and the history |
//! | `commands.rs` | the commands that the shell runs itself, such as `\x` |
//! | `connection.rs` | the requests to the service |
//! | `output.rs`, `table.rs`, `pager.rs` | results as tables, JSON lines or CSV |
//!
//! The service plans and runs all statements. The shell only finds where one ends.

mod commands;
mod connection;
mod editor;
mod output;
mod pager;
mod table;

use std::io::{self, Write as _};
use std::path::PathBuf;
use std::time::{Duration, Instant};

use axum::http::HeaderValue;
use headwater_client::config::Properties;
use headwater_host::platform::sql::{ScriptEvent, Statements};
use headwater_tools::table::Screen;
use rustyline::error::ReadlineError;
use serde_json::{Map, Value};

use commands::{HELP, LocalCommand, Switch, local_command};
use connection::Connection;
pub use output::Format;
use output::{Output, Style};
use pager::Paging;

/// How long the SQL shell collects the rows of a streaming result before it formats and prints them
/// together.
const LIVE_DELAY: Duration = Duration::from_millis(100);
const GREETING: &str =
    "End a statement with ; and press Tab to complete a name. `help` shows examples.";

/// The SQL shell's settings: the service URL and credentials, the initial variables, and the output
/// format.
pub struct Shell {
    /// The service's URL.
    pub url: String,
    /// The value of the `Authorization` header.
    pub authorization: Option<HeaderValue>,
    /// The `ssl.truststore.*` properties for HTTPS.
    pub trust: Properties,
    /// Variables, as if set with DEFINE.
    pub variables: Vec<(String, String)>,
    pub format: Format,
    /// Reads a file of statements. An error is printed as it is, so it should name the file.
    pub read_script: fn(&str) -> io::Result<String>,
    pub history_file: Option<PathBuf>,
}

/// How a script ended. The number is the process's exit code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    Succeeded = 0,
    /// A statement failed; those after it did not run.
    Failed = 1,
    /// The service did not respond, or the connection ended early.
    Unreachable = 2,
    Interrupted = 130,
}

/// An early exit from a SQL script: the outcome, and the message to print to standard error.
struct ScriptExit(Outcome, String);

impl From<io::Error> for ScriptExit {
    fn from(error: io::Error) -> ScriptExit {
        match error.kind() {
            // A broken pipe is not a failure: a reader such as `head` has read all it needs.
            io::ErrorKind::BrokenPipe => ScriptExit(Outcome::Succeeded, String::new()),
            _ => ScriptExit(Outcome::Failed, format!("Cannot write the output: {error}")),
        }
    }
}

struct Session<'a> {
    shell: &'a Shell,
    connection: Connection,
    /// The request that the shell reuses for each SQL statement. It carries the session's
    /// properties and variables.
    request: Statements,
}

/// What the user has chosen with `\x`, `\timing` and `\pset`.
struct Switches {
    is_expanded: bool,
    shows_time: bool,
    uses_pager: bool,
}

impl Switches {
    /// Returns a sentence with the new state.
    fn set(&mut self, switch: Switch, value: Option<bool>) -> String {
        let (name, is_on) = match switch {
            Switch::Expanded => ("Expanded display", &mut self.is_expanded),
            Switch::Timing => ("Timing", &mut self.shows_time),
            Switch::Pager => ("The pager", &mut self.uses_pager),
        };

        *is_on = value.unwrap_or(!*is_on);
        format!("{name} is {}.", if *is_on { "on" } else { "off" })
    }

    /// `height` is that of the terminal, unless the output is redirected.
    fn style(&self, script: &str, height: Option<usize>) -> Style {
        let paging = pager::command().zip(height).map(|(command, height)| Paging {
            command,
            height,
            ends_script: headwater_sql::split(script).len() == 1,
        });

        Style {
            is_interactive: height.is_some(),
            is_expanded: self.is_expanded,
            shows_time: self.shows_time,
            paging: paging.filter(|_| self.uses_pager),
        }
    }
}

impl Shell {
    /// Runs a script, or without one reads statements from the terminal.
    pub fn run(&self, script: Option<&str>) -> Outcome {
        let started = || -> Result<Outcome, ScriptExit> {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
            let request = Statements {
                session_variables: Some(to_object(self.variables.clone())),
                ..Statements::default()
            };
            let mut session = Session { shell: self, connection: Connection::new(self)?, request };
            match script {
                Some(script) => Ok(runtime.block_on(session.execute(script, Style::default()))),
                None => session.interact(&runtime),
            }
        };
        started().unwrap_or_else(report)
    }
}

fn to_object(pairs: impl IntoIterator<Item = (String, String)>) -> Map<String, Value> {
    pairs.into_iter().map(|(name, value)| (name, value.into())).collect()
}

/// What Ctrl-C has done to a script.
fn interruption(script: &str) -> &'static str {
    let is_change = |word: &str| {
        ["CREATE", "ALTER", "DROP", "INSERT"].iter().any(|it| word.eq_ignore_ascii_case(it))
    };
    if script.split([' ', '\t', '\n', '\r', ';']).any(is_change) {
        "\nThe script was stopped, but a change that has begun can continue. TERMINATE of its new \
         query cancels the replacement of a view."
    } else {
        "\nThe query was stopped."
    }
}

fn report(ScriptExit(outcome, message): ScriptExit) -> Outcome {
    if !message.is_empty() {
        eprintln!("{}", table::printable_lines(&message));
    }
    outcome
}

impl Session<'_> {
    fn interact(&mut self, runtime: &tokio::runtime::Runtime) -> Result<Outcome, ScriptExit> {
        let names = runtime.block_on(self.connection.names())?;

        let no_terminal =
            |error| ScriptExit(Outcome::Failed, format!("Cannot use the terminal: {error}"));
        let history = self.shell.history_file.as_deref();
        let mut editor = editor::open(names, history).map_err(no_terminal)?;
        writeln!(io::stdout(), "Connected to {}\n{GREETING}", self.shell.url)?;

        let mut switches = Switches { is_expanded: false, shows_time: false, uses_pager: true };
        loop {
            let text = match editor.readline("sql> ") {
                Ok(text) => text,
                Err(ReadlineError::Interrupted) => continue,
                Err(ReadlineError::Eof) => return Ok(Outcome::Succeeded),
                Err(error) => return Err(no_terminal(error)),
            };
            editor::remember(&mut editor, &text, history);

            let script = match local_command(&text) {
                Some(LocalCommand::Exit) => return Ok(Outcome::Succeeded),
                Some(LocalCommand::Help) => {
                    writeln!(io::stdout(), "{HELP}")?;
                    continue;
                }
                Some(LocalCommand::Set(switch, value)) => {
                    writeln!(io::stdout(), "{}", switches.set(switch, value))?;
                    continue;
                }
                Some(LocalCommand::Unknown) => {
                    eprintln!("There is no such command. \\? lists the commands.");
                    continue;
                }
                Some(LocalCommand::RunScript(file)) => (self.shell.read_script)(file),
                Some(LocalCommand::Statements(statements)) => Ok(statements),
                None if text.trim().is_empty() => continue,
                None => Ok(text),
            };

            match script {
                Ok(script) => {
                    let height = editor.dimensions().map(|(_, lines)| usize::from(lines));
                    runtime.block_on(self.execute(&script, switches.style(&script, height)));
                }
                Err(error) => eprintln!("{error}"),
            }

            let names = runtime.block_on(async {
                tokio::time::timeout(Duration::from_secs(2), self.connection.names()).await
            });
            if let (Ok(Ok(names)), Some(helper)) = (names, editor.helper_mut()) {
                helper.names = names;
            }
        }
    }

    /// Runs a SQL script and prints its results. Ctrl-C closes the connection, which cancels a
    /// running query on the server.
    async fn execute(&mut self, script: &str, style: Style) -> Outcome {
        let started = style.shows_time.then(Instant::now);
        let mut output = Output::new(self.shell.format, Screen::of_process().columns, style);
        let outcome = tokio::select! {
            outcome = self.follow(script, &mut output) => outcome,
            Ok(()) = tokio::signal::ctrl_c() => Err(
                ScriptExit(Outcome::Interrupted, interruption(script).to_owned())
            ),
        };
        let flushed = output.close_result().map_err(ScriptExit::from);
        let outcome = outcome.and(flushed).map_or_else(report, |()| Outcome::Succeeded);

        if let Some(started) = started {
            let elapsed = started.elapsed().saturating_sub(output.time_in_pager());
            eprintln!("Time: {:.1} ms", elapsed.as_secs_f64() * 1e3);
        }
        outcome
    }

    async fn follow(&mut self, script: &str, output: &mut Output) -> Result<(), ScriptExit> {
        script.clone_into(&mut self.request.sql);
        let mut lines = self.connection.script(&self.request).await?;

        loop {
            let line = match output.has_live_rows() {
                true => tokio::time::timeout(LIVE_DELAY, lines.next()).await,
                false => Ok(lines.next().await),
            };
            let Ok(line) = line else {
                output.flush()?;
                continue;
            };

            let unexpected = |error| {
                ScriptExit(
                    Outcome::Unreachable,
                    format!("The response is not that of the SQL service: {error}"),
                )
            };
            let line = line?;
            if line.starts_with(b"[") {
                output.row(serde_json::from_slice(&line).map_err(unexpected)?, false)?;
                continue;
            }

            match serde_json::from_slice(&line).map_err(unexpected)? {
                ScriptEvent::Message(message) => output.message(&message)?,
                ScriptEvent::Header { columns, live } => output.begin(columns, live)?,
                ScriptEvent::Tombstone(cells) => output.row(cells, true)?,
                ScriptEvent::Progress { read, total } => output.progress(read, total),
                ScriptEvent::End(_) => output.end()?,
                ScriptEvent::Session(state) => {
                    self.request.properties = Some(to_object(state.properties));
                    self.request.session_variables = Some(to_object(state.session_variables));
                }
                ScriptEvent::Error { message, .. } => {
                    return Err(ScriptExit(Outcome::Failed, message));
                }
                ScriptEvent::Done(_) => return Ok(()),
            }
        }
    }
}
