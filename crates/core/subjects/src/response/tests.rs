//! Generates the front end's types. `UPDATE=1 cargo test -p headwater-subjects typescript` rewrites
//! the file.

use ts_rs::TS;

use super::*;
use crate::*;

macro_rules! declarations {
    ($config:expr; $($name:ty),* $(,)?) => {
        [$(format!("{}export {}\n", <$name>::docs().unwrap_or_default(), <$name>::decl($config))),*]
    };
}

#[test]
fn the_typescript_types_are_current() {
    let config = ts_rs::Config::new().with_large_int("number");
    let declarations = declarations![&config;
        SchemaRequest, SchemaVersion, Reference, Metadata, RuleSet, CompatibilityResult, Config, CompatibilityLevel,
    ];
    let generated = format!(
        "// Generated from crates/core/subjects. Do not edit.\n\n{}",
        declarations.join("\n")
    );
    let generated: String = generated.lines().flat_map(|line| [line.trim_end(), "\n"]).collect();
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../web/src/lib/api/subjects.ts");
    if std::env::var_os("UPDATE").is_some() {
        std::fs::write(path, &generated).expect("a writable file");
    }
    let stored = std::fs::read_to_string(path).unwrap_or_default();
    assert!(
        stored == generated,
        "subjects.ts is stale: UPDATE=1 cargo test -p headwater-subjects typescript"
    );
}
