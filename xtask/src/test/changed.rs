//! `--changed`: selects the suites that the changes in a checkout can affect.
//!
//! The selection is conservative: a file that matches no rule selects every suite.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::Command;

use serde_json::Value;

use super::suites::{BINARY, Crates, Suite, with_prerequisites};
use crate::tidy::source::read_all;

/// The workspace's dependency graph.
pub struct Workspace {
    /// The crates by directory, each with the directories of its dependencies, and whether only its
    /// tests use them.
    crates: BTreeMap<String, Vec<(String, bool)>>,
    /// Rust files whose tests read a page of the manual, each with that page.
    page_readers: Vec<(String, String)>,
}

/// The changed files, classified by what they can affect.
#[derive(Debug, Default)]
pub struct Changes {
    /// Directories of crates with a changed file.
    crates: BTreeSet<String>,
    /// The crates whose library or program has changed, and not only their tests.
    built: BTreeSet<String>,
    /// Changed files outside of crates.
    others: Vec<String>,
}

impl Workspace {
    /// Reads the graph from `cargo metadata`.
    pub fn read(root: &Path) -> Result<Self, String> {
        let text = output(root, "cargo", &["metadata", "--no-deps", "--format-version", "1"])?;
        let metadata: Value =
            serde_json::from_str(&text).map_err(|error| format!("cargo metadata: {error}"))?;
        let prefix = format!("{}/", metadata["workspace_root"].as_str().unwrap_or_default());
        let relative = |path: &Value| {
            Some(path.as_str()?.strip_prefix(&prefix)?.trim_end_matches("/Cargo.toml").to_owned())
        };

        let list = |value: &Value| value.as_array().cloned().unwrap_or_default();
        let crates = list(&metadata["packages"]).into_iter().filter_map(|package| {
            let dependencies = list(&package["dependencies"]);
            let ours = dependencies
                .iter()
                .filter_map(|it| Some((relative(&it["path"])?, it["kind"] == "dev")));
            Some((relative(&package["manifest_path"])?, ours.collect()))
        });

        let mut page_readers = Vec::new();
        for source in read_all(root)?.iter().filter(|source| source.path.starts_with("crates/")) {
            let paths = source.text.split("../docs/").skip(1).filter_map(|it| it.split('"').next());
            page_readers.extend(paths.map(|page| (source.path.clone(), format!("docs/{page}"))));
        }

        Ok(Self { crates: crates.collect(), page_readers })
    }

    /// Classifies changed files.
    pub fn changes(&self, files: &[String]) -> Changes {
        let mut changes = Changes::default();
        for file in files {
            let readers = self.page_readers.iter().filter(|(_, page)| page == file);
            changes
                .crates
                .extend(readers.filter_map(|(reader, _)| Some(self.locate(reader)?.0.clone())));
            match self.locate(file) {
                // These scripts decide how everything is compiled.
                Some((_, "cargo-checked" | "clippy-checked" | "rustc-checked")) => {
                    changes.others.push(file.clone())
                }
                Some((directory, path)) => {
                    changes.crates.insert(directory.clone());
                    if below(path, "tests").or(below(path, "testdata")).is_none() {
                        changes.built.insert(directory.clone());
                    }
                }
                None => changes.others.push(file.clone()),
            }
        }
        changes
    }

    /// The directory of a file's crate, and the file's path in it.
    fn locate<'a>(&self, file: &'a str) -> Option<(&String, &'a str)> {
        self.crates.keys().find_map(|directory| Some((directory, below(file, directory)?)))
    }

    /// The named crates and all that they depend on. An unused service does nothing, so without
    /// `uses_services` the host is the only service that counts as a dependency of the binary.
    fn closure(&self, named: &[&str], uses_services: bool) -> BTreeSet<String> {
        let mut found = BTreeSet::new();
        let mut open: Vec<&str> = named.to_vec();
        while let Some(directory) = open.pop() {
            if found.insert(directory.to_owned()) {
                let is_idle = |used: &&str| {
                    !uses_services
                        && directory == BINARY
                        && crate::layers::runs_in_services(used)
                        && !used.ends_with("/host")
                };
                let used = self.crates.get(directory).into_iter().flatten();
                let used = used
                    .filter(|(_, is_dev)| !is_dev || named.contains(&directory))
                    .map(|(path, _)| path.as_str());
                open.extend(used.filter(|used| !is_idle(used)));
            }
        }
        found
    }

    /// The suites that these changes can affect, with their prerequisites.
    pub fn select(&self, changes: &Changes) -> Vec<String> {
        with_prerequisites(|suite| self.affects(changes, suite))
            .iter()
            .map(|suite| suite.name.to_owned())
            .collect()
    }

    fn affects(&self, changes: &Changes, suite: &Suite) -> bool {
        let is_rebuilt = |named: &[&str], uses_services| {
            !self.closure(named, uses_services).is_disjoint(&changes.built)
        };
        // A control suite hashes its own input files, and is skipped later if none has changed.
        let by_crates = suite.files.is_some()
            || match suite.crates {
                Crates::All => !changes.crates.is_empty(),
                Crates::Programs(named) => is_rebuilt(named, true),
                Crates::Broker(named) => is_rebuilt(&[named, &[BINARY]].concat(), false),
                Crates::Tests(named) => {
                    named.iter().any(|name| changes.crates.contains(*name))
                        || is_rebuilt(named, true)
                }
            };
        by_crates || changes.others.iter().any(|file| reads(suite, file))
    }
}

/// Whether a file outside of the crates can affect a suite.
fn reads(suite: &Suite, file: &str) -> bool {
    if suite.name == "tidy" {
        return true;
    }
    if file.ends_with(".md") || below(file, "docs").is_some() {
        return matches!(suite.name, "docs" | "healthy");
    }
    let parts: Vec<&str> = file.split('/').collect();
    let names = |depth: usize| suite.run.contains(&parts[..depth].join("/"));
    match parts[..] {
        ["conformance", "controls", _] => false,
        ["conformance", "scenarios", "docs" | "examples", ..] if suite.name == "healthy" => true,
        // The services' suites import each other's modules.
        ["conformance", "services", ..] if names(2) => true,
        // Rust tests that compare with Apache Kafka run the Java programs of these directories.
        ["conformance", "oracles" | "scenarios" | "services", _, _, ..] => {
            names(3)
                || suite.name == "lint-others"
                || suite.name == "reference" && file.ends_with(".java")
        }
        ["conformance", ..] => suite.run.contains("conformance/") || suite.name == "reference",
        // The browser suites use the committed assets, which are in a crate.
        ["web", ..] => {
            suite.run.starts_with("web/")
                || suite.name == "unit" && file.starts_with("web/src/lib/api/")
        }
        ["bench", _, ..] => names(2) || suite.name == "lint-others",
        ["packaging" | "examples", ..] => [
            "first-hour",
            "container",
            "packages",
            "healthy",
            "stack",
            "chart",
            "docs",
            "lint-others",
        ]
        .contains(&suite.name),
        _ => true,
    }
}

/// The rest of a path that lies in this directory.
pub fn below<'a>(path: &'a str, directory: &str) -> Option<&'a str> {
    path.strip_prefix(directory)?.strip_prefix('/')
}

/// The files that differ from the upstream branch, or from the last commit without one, and
/// untracked files.
pub fn files(root: &Path) -> Result<Vec<String>, String> {
    files_since(root, "@{upstream}").or_else(|_| files_since(root, "HEAD"))
}

/// The files that have changed since the checkout forked from a commit, and untracked files.
pub fn files_since(root: &Path, commit: &str) -> Result<Vec<String>, String> {
    let base = output(root, "git", &["merge-base", "HEAD", commit])?;
    let changed = output(root, "git", &["diff", "-z", "--name-only", "--no-renames", base.trim()])?;
    let untracked = output(root, "git", &["ls-files", "-z", "--others", "--exclude-standard"])?;
    Ok(changed
        .split_terminator('\0')
        .chain(untracked.split_terminator('\0'))
        .map(str::to_owned)
        .collect())
}

/// The standard output of a command that has to succeed.
pub fn output(root: &Path, program: &str, arguments: &[&str]) -> Result<String, String> {
    let output = Command::new(program).args(arguments).current_dir(root).output();
    let output = output.map_err(|error| format!("{program}: {error}"))?;
    if !output.status.success() {
        return Err(format!("{program}: {}", String::from_utf8_lossy(&output.stderr).trim()));
    }
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

#[cfg(test)]
mod tests {
    use super::super::suites::SUITES;
    use super::*;
    use crate::workspace_root;

    #[test]
    fn suites_name_crates_that_exist() {
        let workspace = Workspace::read(&workspace_root()).expect("the workspace");
        for suite in SUITES.iter() {
            let named = match &suite.crates {
                Crates::All => &[][..],
                Crates::Programs(named) | Crates::Tests(named) | Crates::Broker(named) => named,
            };
            assert!(
                named.iter().all(|name| workspace.crates.contains_key(*name)),
                "{}",
                suite.name
            );
        }
    }

    #[test]
    fn a_change_selects_the_suites_that_it_can_affect() {
        let workspace = Workspace::read(&workspace_root()).expect("the workspace");
        let cases = [
            ("docs/start/tour.md", "docs tidy build install", "unit kills simulation"),
            (
                "crates/core/log/src/lib.rs",
                "lint unit processes simulation kills docs",
                "lint-others",
            ),
            ("crates/core/log/tests/it/model.rs", "lint unit tidy", "simulation kills processes"),
            ("crates/testing/sim/tests/it/seeds.rs", "lint simulation", "kills conformance"),
            ("crates/apps/tools/src/lib.rs", "unit command-line", "simulation"),
            ("crates/services/host/src/lib.rs", "unit docs processes registry", "simulation"),
            ("crates/services/registry/src/lib.rs", "unit registry docs", "simulation kills"),
            (
                "crates/connectors/connector-mysql/src/lib.rs",
                "binlog connectors mysql-server",
                "kills s3-server",
            ),
            ("crates/connectors/connector-postgres/src/lib.rs", "debezium postgres jdbc", "kills"),
            ("crates/connectors/connector-jdbc/tests/it/main.rs", "unit jdbc", "debezium"),
            ("crates/services/operations/src/lib.rs", "processes simulation", "kills"),
            ("crates/services/demo/src/lib.rs", "processes first-hour", "kills"),
            ("crates/services/query/src/lib.rs", "sql console-pages healthy", "kills"),
            ("conformance/services/postgres/main.py", "postgres jdbc binlog", "kills"),
            ("docs/reference/sql/functions.md", "unit docs", "kills"),
            ("docs/develop/rust.md", "doctests", "kills"),
            ("xtask/cargo-checked", "unit kills", ""),
            // The broker validates records with `subjects`.
            ("crates/core/subjects/src/lib.rs", "unit registry schemas kills", "simulation"),
            ("conformance/scenarios/kills/kills.py", "kills lint-others", "unit streams reference"),
            ("conformance/oracles/log/Compact.java", "reference", "kills"),
            ("conformance/lib/harness/broker.py", "kills streams mixed", "simulation unit"),
            ("web/src/app.html", "web web-assets tidy", "unit kills"),
            ("Cargo.lock", "unit kills simulation docs", ""),
        ];
        for (file, selected, spared) in cases {
            let suites = workspace.select(&workspace.changes(&[file.to_owned()]));
            let has = |name: &str| suites.iter().any(|suite| suite == name);
            assert!(selected.split_whitespace().all(has), "{file}: {suites:?}");
            assert!(!spared.split_whitespace().any(has), "{file}: {suites:?}");
        }
    }
}
