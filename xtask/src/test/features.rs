//! Checks that the suites share one build.
//!
//! Cargo resolves features for the packages that a command selects. If two commands disagree on one
//! feature of a dependency of the broker, the second compiles the broker again.
//! `xtask/cargo-checked` has the one selection.

use serde_json::Value;

use super::changed::output;
use super::suites::SUITES;
use crate::workspace_root;

fn builds_separately(line: &str) -> bool {
    // Comments, and the messages of `die`, tell the user how to build.
    let code =
        line.split('#').next().and_then(|code| code.split("die \"").next()).unwrap_or_default();
    ["cargo build", "cargo run", "cargo test", "cargo nextest"]
        .iter()
        .any(|command| code.contains(command))
}

#[test]
fn suites_build_only_with_cargo_checked() {
    let root = workspace_root();
    for suite in SUITES.iter() {
        assert!(!builds_separately(suite.run), "{}", suite.name);
        for script in suite.run.split_whitespace().filter(|word| word.ends_with("/run")) {
            let text = std::fs::read_to_string(root.join(script)).expect(script);
            // The ACL script runs cargo only to record its requests again.
            let is_exempt = script == "conformance/oracles/acls/run";
            assert!(is_exempt || !text.lines().any(builds_separately), "{script}");
        }
    }
}

fn metadata() -> Value {
    let text =
        output(&workspace_root(), "cargo", &["metadata", "--no-deps", "--format-version", "1"]);
    serde_json::from_str(&text.expect("cargo metadata")).expect("JSON")
}

fn list(value: &Value) -> Vec<Value> {
    value.as_array().expect("an array").clone()
}

/// `xtask/clippy-checked` sees a library or program only when it is compiled as a test.
#[test]
fn clippy_sees_every_target() {
    for target in list(&metadata()["packages"]).iter().flat_map(|it| list(&it["targets"])) {
        let path = target["src_path"].as_str().expect("a path");
        let is_linted =
            target["test"] == true || path.contains("/examples/") || path.ends_with("/build.rs");
        assert!(is_linted, "{path}");
    }
}

#[test]
fn a_suite_runs_each_integration_test_program() {
    let targets = list(&metadata()["packages"]).into_iter().flat_map(|it| list(&it["targets"]));
    // This script runs its test program beside a server.
    let script = workspace_root().join("conformance/services/postgres/main.py");
    let script = std::fs::read_to_string(script).expect("the script").replace("\", \"", " ");
    let commands = Vec::from_iter(SUITES.iter().map(|suite| suite.run).chain([script.as_str()]));

    for target in targets.filter(|target| target["kind"][0] == "test") {
        let option = format!("--test {}", target["name"].as_str().expect("a name"));
        assert!(commands.iter().any(|command| command.contains(&option)), "{option}");
    }
}

/// A crate reuses the generic instances of its dependencies. One unoptimized dependency would give
/// the broker unoptimized vectors and strings.
#[test]
fn tests_optimize_every_dependency_of_the_broker() {
    let root = workspace_root();
    let manifest = std::fs::read_to_string(root.join("Cargo.toml")).expect("Cargo.toml");

    let command =
        "tree --offline --package headwater-broker --edges normal,no-proc-macro --prefix none";
    let tree = output(&root, "cargo", &Vec::from_iter(command.split(' '))).expect("cargo tree");

    assert!(tree.contains("\nrustls "), "{tree}");
    for name in tree.lines().filter_map(|line| line.split(' ').next()) {
        assert!(!manifest.contains(&format!("\n{name}.opt-level = 0")), "{name}");
    }
}

/// The README's `cargo run -- demo` names no package and no binary.
#[test]
fn cargo_run_finds_exactly_the_headwater_binary() {
    let metadata = metadata();
    let defaults = list(&metadata["workspace_default_members"]);
    let packages =
        list(&metadata["packages"]).into_iter().filter(|package| defaults.contains(&package["id"]));
    let targets = packages.flat_map(|package| list(&package["targets"]));
    let binaries: Vec<Value> = targets
        .filter(|target| target["kind"][0] == "bin")
        .map(|target| target["name"].clone())
        .collect();
    assert_eq!(binaries, ["headwater"]);
}
