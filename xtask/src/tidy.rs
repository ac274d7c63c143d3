//! `cargo xtask tidy`: checks the project's coding rules. It also runs as an ordinary test.
//!
//! It reports calls that are banned in a layer, overlong files and functions, files outside the
//! module tree, markers of unfinished work, machine-specific paths, private copies of shared
//! mechanisms, and mismatches between `docs/development/failures.md` and the tests. Each exemption
//! is a row in `ALLOWED` with its reason; an unused exemption is also an error.

mod copies;
mod dead;
mod errors;
mod failures;
mod planted;
mod portability;
mod rules;
mod sizes;
pub mod source;
mod words;

use std::path::Path;

use crate::{Outcome, workspace_root};
use source::Source;

/// One rule violation.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Finding {
    /// Path from the root of the workspace, with slashes.
    path: String,
    /// Line, from 1; 0 for the whole file.
    line: usize,
    /// The rule's short name, as used in exemptions.
    rule: &'static str,
    /// A description of the violation.
    what: String,
}

/// An exemption: files whose path starts with `path` may violate `rule`.
struct Allowed {
    path: &'static str,
    rule: &'static str,
    reason: &'static str,
}

const ALLOWED: &[Allowed] = &[
    Allowed {
        path: "docs/reference/connector-settings.md",
        rule: "unfinished",
        reason: "the word is part of the name of a Debezium setting",
    },
    Allowed {
        path: "crates/core/disk/src/mem.rs",
        rule: "interior-mutability",
        reason: "a disk in memory is shared by its files as a real one is",
    },
    Allowed {
        path: "crates/core/log/src/segment/",
        rule: "interior-mutability",
        reason: "a segment opens its files when a shared reader first needs them",
    },
    Allowed {
        path: "crates/core/log/src/manifest/",
        rule: "interior-mutability",
        reason: "syncs, retention and compaction write the manifest without the log's lock",
    },
    Allowed {
        path: "crates/core/log/src/lock.rs",
        rule: "interior-mutability",
        reason: "it locks segments and manifests",
    },
    Allowed {
        path: "crates/core/sql/src/record/resolutions.rs",
        rule: "interior-mutability",
        reason: "a format is shared by a query's threads, and resolves a schema at its first record",
    },
    Allowed {
        path: "crates/core/connect-data/src/template.rs",
        rule: "interior-mutability",
        reason: "the bytes and the full list of values follow from an immutable template, and are \
                 computed when a shared reader first needs them",
    },
    Allowed {
        path: "crates/core/subjects/src/lazy.rs",
        rule: "interior-mutability",
        reason: "texts and GUIDs follow from the records alone, and are computed when a shared \
                 reader first needs them",
    },
    Allowed {
        path: "crates/core/topology/src/dsl/mod.rs",
        rule: "interior-mutability",
        reason: "streams are `Copy` handles that add to one builder; the built topology is immutable",
    },
    Allowed {
        path: "crates/connectors/connector-jdbc/src/sink/settings.rs",
        rule: "unfinished",
        reason: "one of the words is part of the name of a Debezium setting",
    },
    Allowed {
        path: "crates/connectors/connector-mongodb/src/sink/definition.rs",
        rule: "unfinished",
        reason: "one of the words is part of the name of a Debezium setting",
    },
    Allowed {
        path: "crates/connectors/connector-mysql/src/settings/definitions.rs",
        rule: "unfinished",
        reason: "one of the words is part of the name of a Debezium setting",
    },
    Allowed {
        path: "crates/connectors/connector-mysql/testdata/debezium-mysql-settings.txt",
        rule: "unfinished",
        reason: "one of the words is part of the name of a Debezium setting",
    },
    Allowed {
        path: "crates/connectors/connector-postgres/",
        rule: "unfinished",
        reason: "one of the words is Debezium's term for what stands for an unchanged TOAST value",
    },
    Allowed {
        path: "crates/connectors/connector-search/src/config.rs",
        rule: "unfinished",
        reason: "one of the words is part of the name of a Debezium setting",
    },
    Allowed {
        path: "crates/connectors/connector-redis/",
        rule: "unfinished",
        reason: "one of the words is Debezium's term for what stands for an unchanged TOAST value",
    },
    Allowed {
        path: "conformance/services/postgres/events.py",
        rule: "unfinished",
        reason: "one of the words is part of the name of a Debezium setting",
    },
    Allowed {
        path: "docs/reference/connectors/postgresql.md",
        rule: "unfinished",
        reason: "one of the words is part of the name of a Debezium setting",
    },
    Allowed {
        path: "crates/services/operations/src/doctor/upgrade/connectors.rs",
        rule: "unfinished",
        reason: "one of the words is part of the name of a Debezium setting",
    },
    Allowed {
        path: "crates/testing/streams-bench/",
        rule: "executor",
        reason: "it is written as a user of the Streams library would write it",
    },
    Allowed {
        path: "crates/apps/sql-shell/src/lib.rs",
        rule: "executor",
        reason: "it uses the services' HTTP client, which runs on Tokio",
    },
    Allowed {
        path: "crates/testing/sim/src/main.rs",
        rule: "environment",
        reason: "the simulator's command line; it is no part of what is simulated",
    },
    Allowed {
        path: "crates/testing/sim/src/client.rs",
        rule: "environment",
        reason: "whether the story of a seed is printed; nothing that is simulated sees it",
    },
    Allowed {
        path: "crates/testing/sim/src/seeds.rs",
        rule: "clock",
        reason: "how many seeds a minute are played is told in real time",
    },
];

pub fn run(_: &[String]) -> Outcome {
    let root = workspace_root();
    let sources = source::read_all(&root)?;
    let findings = apply_exemptions(check(&root, &sources)?, ALLOWED);
    if findings.is_empty() {
        return Ok(format!("{} source files are in order", sources.len()));
    }
    let lines: Vec<String> = findings
        .iter()
        .map(|it| format!("{}:{}: [{}] {}", it.path, it.line, it.rule, it.what))
        .collect();
    Err(format!("{} findings\n{}", lines.len(), lines.join("\n")))
}

fn check(root: &Path, sources: &[Source]) -> Result<Vec<Finding>, String> {
    let mut findings = Vec::new();
    for source in sources {
        rules::check(source, &mut findings);
        portability::check(source, &mut findings);
        copies::check(source, &mut findings);
        errors::check(source, &mut findings);
        sizes::check(source, &mut findings);
        planted::check(source, &mut findings);
    }
    dead::check(sources, &mut findings);
    words::check(root, &mut findings)?;
    failures::check(root, sources, &mut findings)?;
    findings.sort();
    Ok(findings)
}

/// Removes exempt findings, and adds a finding for each unused exemption.
fn apply_exemptions(findings: Vec<Finding>, allowed: &[Allowed]) -> Vec<Finding> {
    let covers = |row: &Allowed, finding: &Finding| {
        finding.path.starts_with(row.path) && finding.rule == row.rule
    };
    let idle = allowed.iter().filter(|row| !findings.iter().any(|finding| covers(row, finding)));
    let idle: Vec<Finding> = idle
        .map(|row| Finding {
            path: row.path.to_owned(),
            line: 0,
            rule: "allowed",
            what: format!(
                "nothing breaks `{}` here any more (it was excused: {})",
                row.rule, row.reason
            ),
        })
        .collect();
    let open =
        findings.into_iter().filter(|finding| !allowed.iter().any(|row| covers(row, finding)));
    open.chain(idle).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_workspace_passes_tidy() {
        if let Err(findings) = run(&[]) {
            panic!("{findings}");
        }
    }

    #[test]
    fn exemptions_apply_and_unused_ones_are_reported() {
        let finding =
            Finding { path: "a/b.rs".to_owned(), line: 3, rule: "size", what: String::new() };
        let row = |path, rule| Allowed { path, rule, reason: "because" };
        assert_eq!(apply_exemptions(vec![finding.clone()], &[row("a/", "size")]), []);
        assert_eq!(apply_exemptions(vec![finding.clone()], &[]), [finding]);
        let idle = apply_exemptions(Vec::new(), &[row("a/", "size")]);
        assert_eq!((idle.len(), idle[0].rule), (1, "allowed"));
    }
}
