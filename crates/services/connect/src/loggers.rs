//! The log levels that `/admin/loggers` shows and changes. They apply to the whole process, because
//! it has a single logger configuration.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};

use headwater_host::platform::connect::LoggerLevel;
use jiff::Timestamp;

const ROOT: &str = "root";
/// Pairs of a Headwater logger and the Java package whose log level also applies to it.
const KNOWN: [(&str, &str); 3] = [
    ("headwater_connect", "org.apache.kafka.connect"),
    ("headwater_client", "org.apache.kafka.clients"),
    ("headwater_host", "org.eclipse.jetty"),
];
/// The most loggers that keep a level of their own.
const MAX_LOGGERS: usize = 1000;
pub(crate) const LEVELS: [&str; 8] =
    ["OFF", "FATAL", "ERROR", "WARN", "INFO", "DEBUG", "TRACE", "ALL"];

/// Callbacks that read and set the process's log levels. Levels use Kafka's names, from `FATAL` to
/// `TRACE`.
#[derive(Clone, Copy, Debug)]
pub struct LogControl {
    pub root_level: fn() -> &'static str,
    /// Sets a log level. The arguments are `root` or a module path, and the level.
    pub set_level: fn(&str, &str),
}

static CONTROL: OnceLock<LogControl> = OnceLock::new();
static CHANGED: Mutex<BTreeMap<String, LoggerLevel>> = Mutex::new(BTreeMap::new());

/// Lets the REST API change this process's log levels. Only the first call has an effect.
pub fn control_log(control: LogControl) {
    CONTROL.get_or_init(|| control);
}

pub(crate) fn levels() -> BTreeMap<String, LoggerLevel> {
    let level = CONTROL.get().map_or("INFO", |control| (control.root_level)());
    let names = KNOWN.iter().map(|(name, _)| *name).chain([ROOT]);
    let mut levels: BTreeMap<_, _> = names
        .map(|name| (name.to_owned(), LoggerLevel { level: level.to_owned(), last_modified: None }))
        .collect();
    levels.extend(changed().clone());
    levels
}

/// Sets the log level of a logger and its descendants, and returns the names of the affected
/// loggers.
pub(crate) fn set_level(logger: &str, level: &str) -> Vec<String> {
    let is_root = logger.eq_ignore_ascii_case(ROOT);
    let is_alias = |name: &str| {
        KNOWN.iter().any(|(ours, java)| {
            *ours == name && (logger.starts_with(java) || java.starts_with(logger))
        })
    };

    let mut affected: Vec<_> = levels()
        .into_keys()
        .filter(|name| is_root || name.starts_with(logger) || is_alias(name))
        .collect();
    if !is_root && !affected.iter().any(|name| name == logger) && changed().len() < MAX_LOGGERS {
        affected.push(logger.to_owned());
    }

    let effective = match level {
        "OFF" => "FATAL",
        "ALL" => "TRACE",
        level => level,
    };
    for name in &affected {
        CONTROL.get().inspect(|control| (control.set_level)(name, effective));
        changed().insert(
            name.clone(),
            LoggerLevel {
                level: level.to_owned(),
                last_modified: Some(Timestamp::now().as_millisecond()),
            },
        );
    }

    affected
}

fn changed() -> MutexGuard<'static, BTreeMap<String, LoggerLevel>> {
    CHANGED.lock().unwrap_or_else(PoisonError::into_inner)
}
