//! Logs: one line per event on standard error. How much is logged can change while a node runs.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::io::{self, IsTerminal as _, Write};
use std::sync::OnceLock;

use headwater_broker::loggers::{LogLevel, LogLevels, Loggers};
use headwater_tools::table::wants_colours;
use tracing::Subscriber;
use tracing_subscriber::filter::{LevelFilter, Targets};
use tracing_subscriber::layer::SubscriberExt as _;
use tracing_subscriber::reload;

use crate::failure::Failure;

/// How log lines look.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum LogFormat {
    /// A sentence and its fields.
    Text,
    /// One JSON object.
    Json,
}

/// The logger's initial filter and arguments, and a function that replaces the filter.
struct Running {
    targets: Targets,
    arguments: [String; 2],
    change: Box<dyn Fn(Targets) + Send + Sync>,
}

/// The process's only logger.
static RUNNING: OnceLock<Running> = OnceLock::new();

/// Starts logging. The command line's filter overrides `HEADWATER_LOG`, which overrides the
/// command's default.
pub fn start(filter: Option<&str>, default: &str, format: LogFormat) -> Result<(), Failure> {
    let from_environment = std::env::var("HEADWATER_LOG").ok();
    let text = filter.or(from_environment.as_deref()).unwrap_or(default);
    let targets: Targets = text
        .parse()
        .map_err(|error| Failure(format!("`{text}` does not say what to log: {error}")))?;
    let lines = tracing_subscriber::fmt()
        .with_writer(|| OneLine)
        .with_ansi(format == LogFormat::Text && io::stderr().is_terminal() && wants_colours())
        .with_max_level(tracing::Level::TRACE);
    let format_name = if format == LogFormat::Json { "json" } else { "text" };
    let arguments = [format!("--log={text}"), format!("--log-format={format_name}")];
    match format {
        LogFormat::Text => install(lines.finish(), targets, arguments),
        LogFormat::Json => {
            let lines = lines.json().flatten_event(true).with_current_span(false);
            install(lines.with_span_list(false).finish(), targets, arguments)
        }
    }
}

/// Returns the command-line arguments that give a child process the logging configuration with
/// which this process started.
pub fn arguments() -> &'static [String] {
    RUNNING.get().map_or(&[], |running| &running.arguments)
}

/// Writes each event to standard error as one line, so that client-supplied names cannot forge log
/// lines.
struct OneLine;

impl Write for OneLine {
    /// Writes one log event to standard error as a single line. The tracing subscriber passes each
    /// event in one call.
    fn write(&mut self, event: &[u8]) -> io::Result<usize> {
        let line = match event.strip_prefix(br#"{"timestamp""#) {
            // JSON is one line already. Its member is `time`, as in `headwater logs`, and the
            // subscriber cannot rename it.
            Some(rest) => Cow::Owned([br#"{"time""#, rest].concat()),
            None => one_line(event),
        };
        io::stderr().lock().write_all(&line)?;
        Ok(event.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        io::stderr().flush()
    }
}

/// Escapes the control characters before the final newline. ESC is kept for colours; the subscriber
/// already escapes any ESC that is not its own.
fn one_line(event: &[u8]) -> Cow<'_, [u8]> {
    let (line, end) =
        event.strip_suffix(b"\n").map_or((event, &b""[..]), |line| (line, &b"\n"[..]));
    let is_control = |byte: &u8| byte.is_ascii_control() && *byte != b'\x1b';
    if !line.iter().any(is_control) {
        return Cow::Borrowed(event);
    }
    let mut text = Vec::with_capacity(event.len() + 16);
    for byte in line {
        match is_control(byte) {
            true => text.extend(byte.escape_ascii()),
            false => text.push(*byte),
        }
    }
    text.extend_from_slice(end);
    Cow::Owned(text)
}

fn install<S: Subscriber + Send + Sync + 'static>(
    lines: S,
    targets: Targets,
    arguments: [String; 2],
) -> Result<(), Failure> {
    let (layer, handle) = reload::Layer::new(self::targets(&levels(&targets)));
    tracing::subscriber::set_global_default(lines.with(layer))
        .map_err(|error| Failure(format!("logging cannot start: {error}")))?;
    let change = Box::new(move |targets| {
        // Ignore a failure to reload the log filter: it only happens after the tracing subscriber
        // is dropped, when nothing is logged anyway.
        let _ = handle.reload(targets);
    });
    let _ = RUNNING.set(Running { targets, arguments, change });
    Ok(())
}

/// Connects the process's log filter to the node's dynamic log levels, so that administrators can
/// change them at runtime.
pub fn attach(loggers: &Loggers) {
    let Some(running) = RUNNING.get() else { return };
    loggers.attach(levels(&running.targets), |levels| (running.change)(targets(levels)));
}

fn levels(targets: &Targets) -> LogLevels {
    let root = targets.default_level().map_or(LogLevel::Fatal, level);
    let own = targets.iter().map(|(name, filter)| (name.to_owned(), level(filter)));
    LogLevels { root, own: own.collect::<BTreeMap<_, _>>() }
}

fn targets(levels: &LogLevels) -> Targets {
    let own = levels.own.iter().map(|(name, level)| (name.clone(), filter(*level)));
    Targets::new().with_default(filter(levels.root)).with_targets(own)
}

/// The `tracing` levels and their Kafka equivalents.
const LEVELS: [(LevelFilter, LogLevel); 6] = [
    (LevelFilter::OFF, LogLevel::Fatal),
    (LevelFilter::ERROR, LogLevel::Error),
    (LevelFilter::WARN, LogLevel::Warn),
    (LevelFilter::INFO, LogLevel::Info),
    (LevelFilter::DEBUG, LogLevel::Debug),
    (LevelFilter::TRACE, LogLevel::Trace),
];

fn level(filter: LevelFilter) -> LogLevel {
    LEVELS.iter().find(|(known, _)| *known == filter).map_or(LogLevel::Info, |(_, level)| *level)
}

fn filter(level: LogLevel) -> LevelFilter {
    LEVELS
        .iter()
        .find(|(_, known)| *known == level)
        .map_or(LevelFilter::INFO, |(filter, _)| *filter)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_event_with_control_characters_stays_on_one_line() {
        let text =
            |event: &str| String::from_utf8(one_line(event.as_bytes()).into_owned()).expect("text");
        assert_eq!(text("WARN topic=a é b\n"), "WARN topic=a é b\n");
        assert_eq!(
            text("WARN topic=a\n2026 ERROR b\r\0 c\n"),
            "WARN topic=a\\n2026 ERROR b\\r\\x00 c\n"
        );
    }
}
