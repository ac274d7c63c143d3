//! Log levels that can be changed at run time (KIP-412). They are not persisted: a restart uses the
//! command line's levels.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

/// The logger that all others inherit from.
pub const ROOT: &str = "root";

/// The names of this node's loggers. A logger inherits the level of its parent module, and
/// ultimately of [`ROOT`].
pub const KNOWN: &[&str] = &[
    "headwater",
    "headwater_broker",
    "headwater_broker::api",
    "headwater_broker::audit_writer",
    "headwater_broker::authorizer",
    "headwater_broker::client_metrics",
    "headwater_broker::client_quotas",
    "headwater_broker::connection",
    "headwater_broker::controller_calls",
    "headwater_broker::coordinator",
    "headwater_broker::dead_brokers",
    "headwater_broker::inter_broker",
    "headwater_broker::live_config",
    "headwater_broker::logins",
    "headwater_broker::metrics",
    "headwater_broker::metrics_endpoint",
    "headwater_broker::node",
    "headwater_broker::quorum",
    "headwater_broker::replication",
    "headwater_broker::schemas_follower",
    "headwater_broker::share",
    "headwater_broker::silent_brokers",
    "headwater_broker::storage_follower",
    "headwater_broker::tls",
    "headwater_storage",
    "headwater_storage::cleaner",
    "headwater_storage::committer",
    "headwater_storage::data",
    "headwater_storage::folders",
    "headwater_storage::housekeeping",
    "headwater_storage::journal",
    "headwater_storage::log_directory",
    "headwater_storage::moves",
    "headwater_storage::partition",
    "headwater_storage::replicas",
    "headwater_storage::room",
    "headwater_storage::scrub",
    "headwater_storage::stop",
    "headwater_storage::strays",
];

/// A log level, named as in Kafka's protocol. Nothing here is more severe than an error, so `Fatal`
/// disables logging.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum LogLevel {
    Fatal,
    Error,
    Warn,
    Info,
    Debug,
    Trace,
}

impl LogLevel {
    const ALL: [(LogLevel, &'static str); 6] = [
        (LogLevel::Debug, "DEBUG"),
        (LogLevel::Error, "ERROR"),
        (LogLevel::Fatal, "FATAL"),
        (LogLevel::Info, "INFO"),
        (LogLevel::Trace, "TRACE"),
        (LogLevel::Warn, "WARN"),
    ];

    /// Parses an uppercase log level name.
    #[must_use]
    pub fn of(name: &str) -> Option<LogLevel> {
        Self::ALL.iter().find(|(_, known)| *known == name).map(|(level, _)| *level)
    }

    #[must_use]
    pub fn name(self) -> &'static str {
        Self::ALL.iter().find(|(level, _)| *level == self).map_or("", |(_, name)| name)
    }

    /// The names of all log levels, in alphabetical order.
    pub fn names() -> impl Iterator<Item = &'static str> {
        Self::ALL.iter().map(|(_, name)| *name)
    }
}

/// Levels by logger.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogLevels {
    /// The level of [`ROOT`].
    pub root: LogLevel,
    /// The explicitly set log levels, by logger name.
    pub own: BTreeMap<String, LogLevel>,
}

impl LogLevels {
    /// The level that a logger has or inherits.
    #[must_use]
    pub fn effective(&self, logger: &str) -> LogLevel {
        let above = |name: &str| {
            logger.strip_prefix(name).is_some_and(|rest| rest.is_empty() || rest.starts_with("::"))
        };
        let nearest = self.own.iter().filter(|(name, _)| above(name));
        nearest.max_by_key(|(name, _)| name.len()).map_or(self.root, |(_, level)| *level)
    }
}

type Apply = Box<dyn Fn(&LogLevels) + Send>;

struct State {
    levels: LogLevels,
    apply: Option<Apply>,
}

/// The log levels of a running node.
pub struct Loggers(Mutex<State>);

impl Default for Loggers {
    fn default() -> Self {
        let levels = LogLevels { root: LogLevel::Info, own: BTreeMap::new() };
        Self(Mutex::new(State { levels, apply: None }))
    }
}

impl Loggers {
    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Registers `apply` to be called on every change. `levels` are the levels currently in effect.
    pub fn attach(&self, levels: LogLevels, apply: impl Fn(&LogLevels) + Send + 'static) {
        let mut state = self.state();
        state.levels = levels;
        state.apply = Some(Box::new(apply));
    }

    /// Whether there is such a logger.
    #[must_use]
    pub fn exists(&self, logger: &str) -> bool {
        logger == ROOT || KNOWN.contains(&logger) || self.state().levels.own.contains_key(logger)
    }

    /// Every logger with the level that it has or inherits.
    #[must_use]
    pub fn all(&self) -> BTreeMap<String, LogLevel> {
        let state = self.state();
        let own = state.levels.own.keys().map(String::as_str);
        let names = KNOWN.iter().copied().chain(own);
        let mut all: BTreeMap<String, LogLevel> =
            names.map(|name| (name.to_owned(), state.levels.effective(name))).collect();
        all.insert(ROOT.to_owned(), state.levels.root);
        all
    }

    /// Sets a logger's level. `None` makes the logger inherit its level, and has no effect on the
    /// root logger.
    pub fn set(&self, logger: &str, level: Option<LogLevel>) {
        let mut state = self.state();
        match level {
            Some(level) if logger == ROOT => state.levels.root = level,
            Some(level) => {
                state.levels.own.insert(logger.to_owned(), level);
            }
            None => {
                state.levels.own.remove(logger);
            }
        }
        if let Some(apply) = &state.apply {
            apply(&state.levels);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::path::Path;
    use std::sync::Arc;

    #[test]
    fn loggers_inherit() {
        let loggers = Loggers::default();
        let seen = Arc::new(Mutex::new(Vec::new()));
        let told = Arc::clone(&seen);
        let levels = LogLevels { root: LogLevel::Warn, own: BTreeMap::new() };
        loggers
            .attach(levels, move |levels| told.lock().expect("not poisoned").push(levels.clone()));
        loggers.set("headwater_broker", Some(LogLevel::Debug));
        loggers.set(ROOT, Some(LogLevel::Error));
        let all = loggers.all();
        assert_eq!(all["headwater_broker::quorum"], LogLevel::Debug);
        assert_eq!(all["headwater_storage::partition"], LogLevel::Error);
        assert_eq!((all["headwater"], all[ROOT]), (LogLevel::Error, LogLevel::Error));
        loggers.set("headwater_broker", None);
        assert_eq!(loggers.all()["headwater_broker::quorum"], LogLevel::Error);
        assert_eq!(seen.lock().expect("not poisoned").len(), 3);
        assert!(loggers.exists("headwater_broker") && !loggers.exists("nobody"));
    }

    /// Every broker or storage module that logs must be listed in `KNOWN`.
    #[test]
    fn every_module_that_logs_has_a_logger() {
        for part in ["broker", "storage"] {
            let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(part).join("src");
            for entry in std::fs::read_dir(source).expect("the sources are there") {
                let path = entry.expect("an entry").path();
                let name =
                    path.file_stem().and_then(|name| name.to_str()).expect("a name").to_owned();
                let logger = format!("headwater_{part}::{name}");
                if name != "loggers" && logs(&path) {
                    assert!(KNOWN.contains(&logger.as_str()), "{logger}");
                }
            }
        }
    }

    fn logs(path: &Path) -> bool {
        if path.is_dir() {
            let entries = std::fs::read_dir(path).expect("a folder of sources");
            return entries.into_iter().any(|entry| logs(&entry.expect("an entry").path()));
        }
        std::fs::read_to_string(path).is_ok_and(|text| text.contains("tracing::"))
    }
}
