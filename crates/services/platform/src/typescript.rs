//! Generates the front end's types. `UPDATE=1 cargo test -p headwater-platform typescript` rewrites
//! the file.

use ts_rs::{Config, TS};

use crate::connect::*;
use crate::gaps::*;
use crate::sql::*;
use crate::*;

macro_rules! declarations {
    ($config:expr; $($name:ty),* $(,)?) => {
        [$(format!("{}export {}\n", <$name>::docs().unwrap_or_default(), <$name>::decl($config))),*]
    };
}

#[test]
fn the_typescript_types_are_current() {
    let config = Config::new().with_large_int("number");
    let declarations = declarations![&config;
        Report, ServiceReport, Owned, Job, JobState, DeadLetterTopic, Problem, ProblemKind, Severity, Subject, SubjectKind, RecordLocation,
        RunState, ConnectorStatus, ConnectorGap, GapState, RunStatus, RunProgress, ExpandedConnector, ConnectorInfo, TaskName, ActiveTopics, PluginInfo,
        ValidationResult, ValidatedSetting, SettingDefinition, SettingValue, CreateConnector,
        ScriptEvent, ColumnInfo, Names, SourceNames, RunningQuery, Freshness, FreshnessState, Statements, SessionState,
    ];
    let generated = format!(
        "// Generated from crates/services/platform. Do not edit.\n\n{}",
        declarations.join("\n")
    );
    let generated: String = generated.lines().flat_map(|line| [line.trim_end(), "\n"]).collect();
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../web/src/lib/api/platform.ts");
    if std::env::var_os("UPDATE").is_some() {
        std::fs::write(path, &generated).expect("a writable file");
    }
    let stored = std::fs::read_to_string(path).unwrap_or_default();
    assert!(
        stored == generated,
        "platform.ts is stale: UPDATE=1 cargo test -p headwater-platform typescript"
    );
}
