//! `cargo xtask layers`: imports only point downward.
//!
//! Every workspace crate has a row with its layer and its allowed workspace and third-party
//! dependencies. A new dependency needs an edit of [`table`], justified in the commit message. For
//! imports within a crate, see [`modules`].

mod lower;
mod modules;
mod programs;
mod upper;

use std::collections::BTreeMap;
use std::path::Path;

use crate::{Outcome, workspace_root};

/// All crates, from the lowest up.
static LAYERS: std::sync::LazyLock<Vec<Row>> =
    std::sync::LazyLock::new(|| [lower::ROWS, upper::ROWS, programs::ROWS].concat());

/// A crate's directory, and its allowed workspace and third-party dependencies.
#[derive(Clone)]
struct Row {
    folder: &'static str,
    ours: &'static [&'static str],
    others: &'static [&'static str],
}

/// The directories of `crates`, from the lowest layer up.
const LAYER_DIRECTORIES: &[&str] =
    &["types", "core", "shell", "libraries", "services", "connectors", "apps", "testing"];

/// Third-party crates that need no entry in a row.
const ALLOWED_EVERYWHERE: &[&str] = &["thiserror"];

/// Services reach a broker only through the client, so that they also work in front of Apache
/// Kafka.
const NOT_FOR_SERVICES: &[&str] = &["broker", "storage"];

/// Whether the path is in a library, a service or a connector. The same rules apply to all three.
pub fn runs_in_services(path: &str) -> bool {
    ["crates/libraries/", "crates/services/", "crates/connectors/"]
        .iter()
        .any(|layer| path.starts_with(layer))
}

pub fn run(_: &[String]) -> Outcome {
    let root = workspace_root();
    let mut manifests = BTreeMap::new();
    for layer in LAYER_DIRECTORIES {
        for folder in folders(&root.join("crates").join(layer))? {
            manifests.insert(format!("crates/{layer}/{folder}"), String::new());
        }
    }
    manifests.insert("xtask".to_owned(), String::new());
    for (folder, text) in &mut manifests {
        let file = root.join(folder).join("Cargo.toml");
        *text = std::fs::read_to_string(&file)
            .map_err(|error| format!("{}: {error}", file.display()))?;
    }
    let mut findings = check(&manifests);
    // Cargo runs a `build.rs` without an entry in the manifest. Decision 44 allows the binary's.
    let scripted = manifests.keys().filter(|directory| {
        *directory != "crates/apps/headwater" && root.join(directory).join("build.rs").exists()
    });
    findings
        .extend(scripted.map(|directory| format!("{directory}: build scripts are not used here")));
    findings.extend(check_order());
    findings.extend(check_layers(&LAYERS));
    findings.extend(modules::check(&root)?);
    if findings.is_empty() {
        return Ok(format!("the imports of {} crates point downward", manifests.len()));
    }
    Err(findings.join("\n"))
}

fn folders(parent: &Path) -> Result<Vec<String>, String> {
    let entries =
        std::fs::read_dir(parent).map_err(|error| format!("{}: {error}", parent.display()))?;
    let mut folders = Vec::new();
    for entry in entries {
        let path = entry.map_err(|error| error.to_string())?.path();
        if path.join("Cargo.toml").is_file() {
            folders.push(
                path.file_name()
                    .map(|name| name.to_string_lossy().into_owned())
                    .unwrap_or_default(),
            );
        }
    }
    Ok(folders)
}

/// Compares the manifests with the table.
fn check(manifests: &BTreeMap<String, String>) -> Vec<String> {
    let mut findings = Vec::new();
    for (folder, text) in manifests {
        let Some(row) = LAYERS.iter().find(|row| row.folder == folder) else {
            findings.push(format!("{folder}: a crate without a row in the table of layers"));
            continue;
        };
        for name in dependencies(text, "dependencies") {
            let allowed = match name.strip_prefix("headwater-") {
                Some(ours) => row.ours.contains(&ours),
                None => row.others.iter().chain(ALLOWED_EVERYWHERE).any(|other| *other == name),
            };
            if !allowed {
                findings.push(format!("{folder}: may not use {name}"));
            }
        }
        // `syn` is a build dependency only to give it the same features in every build.
        if dependencies(text, "build-dependencies").iter().any(|name| name != "syn")
            || text.contains("build = ")
        {
            findings.push(format!("{folder}: build scripts are not used here"));
        }
    }
    for row in LAYERS.iter().filter(|row| !manifests.contains_key(row.folder)) {
        findings.push(format!("{}: a row without a crate", row.folder));
    }
    findings
}

/// Checks that the table lists each crate after all its dependencies.
fn check_order() -> Vec<String> {
    let position =
        |name: &str| LAYERS.iter().position(|row| row.folder.rsplit('/').next() == Some(name));
    let mut findings = Vec::new();
    for (own, row) in LAYERS.iter().enumerate() {
        for used in row.ours {
            if position(used).is_none_or(|used| used >= own) {
                findings.push(format!("{}: {used} does not lie below it", row.folder));
            }
        }
    }
    findings
}

/// No row may allow a dependency on a higher layer, of a service on the broker, or of the broker's
/// crates on `schema`.
fn check_layers(rows: &[Row]) -> Vec<String> {
    let layer = |row: &Row| {
        LAYER_DIRECTORIES.iter().position(|layer| row.folder.split('/').nth(1) == Some(layer))
    };
    let find = |name: &str| rows.iter().find(|row| row.folder.rsplit('/').next() == Some(name));
    let mut findings = Vec::new();
    for row in rows {
        let is_service = runs_in_services(row.folder);
        let is_broker = NOT_FOR_SERVICES.iter().any(|name| row.folder.ends_with(name));
        for used in row.ours {
            let is_above = layer(row).is_some() && find(used).and_then(layer) > layer(row);
            if is_above
                || (is_service && NOT_FOR_SERVICES.contains(used))
                || (is_broker && *used == "schema")
            {
                findings.push(format!("{}: its layer may not use {used}", row.folder));
            }
        }
    }
    findings
}

/// Names in one table of a manifest.
fn dependencies(manifest: &str, table: &str) -> Vec<String> {
    let mut inside = false;
    let mut names = Vec::new();
    for line in manifest.lines().map(str::trim) {
        if let Some(header) = line.strip_prefix('[') {
            let header = header.trim_end_matches(']');
            inside = header == table
                || header.ends_with(&format!("'.{table}"))
                || header.ends_with(&format!(").{table}"));
            if let Some(name) = header.strip_prefix(&format!("{table}.")) {
                names.push(name.to_owned());
            }
        } else if inside && !line.is_empty() && !line.starts_with('#') {
            let name = line.split(['=', '.', ' ']).next().unwrap_or_default();
            names.push(name.trim_matches('"').to_owned());
        }
    }
    names
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn imports_point_downward() {
        if let Err(findings) = run(&[]) {
            panic!("{findings}");
        }
    }

    #[test]
    fn a_planted_edge_is_found() {
        let mut manifests: BTreeMap<String, String> =
            LAYERS.iter().map(|row| (row.folder.to_owned(), String::new())).collect();
        assert_eq!(check(&manifests), Vec::<String>::new());
        let planted = "[package]\nname = \"x\"\n[dependencies]\nheadwater-broker.workspace = true\n\
                       tokio = { version = \"1\" }\n[dev-dependencies]\nheadwater-sim.workspace = \
                       true\n";
        manifests.insert("crates/core/raft".to_owned(), planted.to_owned());
        manifests.insert("crates/core/new".to_owned(), String::new());
        let findings = check(&manifests);
        let expected = [
            "crates/core/new: a crate without a row in the table of layers",
            "crates/core/raft: may not use headwater-broker",
            "crates/core/raft: may not use tokio",
        ];
        assert_eq!(findings, expected);
    }

    #[test]
    fn services_and_the_broker_do_not_depend_on_each_other() {
        let row = |folder, ours| Row { folder, ours, others: &[] };
        let rows = [
            row("crates/shell/client", &[]),
            row("crates/shell/broker", &["host", "schema"]),
            row("crates/services/host", &["client", "broker"]),
        ];
        let expected = [
            "crates/shell/broker: its layer may not use host",
            "crates/shell/broker: its layer may not use schema",
            "crates/services/host: its layer may not use broker",
        ];
        assert_eq!(check_layers(&rows), expected);
    }

    #[test]
    fn the_table_itself_points_downward() {
        assert_eq!(check_order(), Vec::<String>::new());
    }
}
