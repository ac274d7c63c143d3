//! Within a crate the compiler allows modules to import each other in circles, and what is tied together so can neither be read nor taken
//! out alone. So the top-level modules of the crates in [`CRATES`] import each other in one direction.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// Crates that are held to it.
const CRATES: &[&str] = &[
    "crates/apps/headwater",
    "crates/shell/broker",
    "crates/shell/client",
    "crates/shell/link",
    "crates/shell/storage",
    "crates/shell/tls",
];

/// The commands of the binary are held to the same rule among themselves.
const COMMANDS: &str = "crates/apps/headwater/src/commands";

/// For each module those that it imports, each with a file that does so.
type Imports = BTreeMap<String, BTreeMap<String, String>>;

/// Looks through all crates.
pub(super) fn check(root: &Path) -> Result<Vec<String>, String> {
    let mut findings = Vec::new();
    for folder in CRATES {
        let mut files = Vec::new();
        let source = root.join(folder).join("src");
        collect(&source, &source, &mut files)?;
        findings.extend(circles(&imports(&files)).into_iter().map(|what| format!("{folder}: {what}")));
    }
    let mut files = Vec::new();
    collect(&root.join(COMMANDS), &root.join(COMMANDS), &mut files)?;
    let files: Vec<_> = files.into_iter().map(|(path, text)| as_own_crate(path, &text)).collect();
    findings.extend(circles(&imports(&files)).into_iter().map(|what| format!("{COMMANDS}: {what}")));
    Ok(findings)
}

/// Rewrites the imports of a file in `commands` as if that module were the root of a crate.
fn as_own_crate(path: PathBuf, text: &str) -> (PathBuf, String) {
    let mut text = text.replace("crate::", "outer::").replace("outer::commands::", "crate::");
    let depth = path.iter().count() - usize::from(path.ends_with("mod.rs"));
    if depth == 1 {
        text = text.replace("super::", "crate::");
    }
    (path, text)
}

/// All Rust files below a folder, with their paths from `source` on.
fn collect(source: &Path, folder: &Path, files: &mut Vec<(PathBuf, String)>) -> Result<(), String> {
    let failed = |error: std::io::Error| format!("{}: {error}", folder.display());
    for entry in std::fs::read_dir(folder).map_err(failed)? {
        let path = entry.map_err(failed)?.path();
        if path.is_dir() {
            collect(source, &path, files)?;
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            let text = std::fs::read_to_string(&path).map_err(failed)?;
            files.push((path.strip_prefix(source).map(Path::to_owned).unwrap_or(path), text));
        }
    }
    Ok(())
}

/// Reads the imports out of files that are named from `src` on. Tests may import what they like.
fn imports(files: &[(PathBuf, String)]) -> Imports {
    let module = |path: &Path| path.iter().next().map(|first| first.to_string_lossy().replace(".rs", ""));
    let modules: BTreeSet<String> = files.iter().filter_map(|(path, _)| module(path)).collect();
    let mut imports = Imports::new();
    for (path, text) in files {
        let Some(own) = module(path).filter(|own| !["lib", "main", "mod"].contains(&own.as_str())) else {
            continue;
        };
        if path.iter().any(|part| part == "tests" || part == "tests.rs") {
            continue;
        }
        for name in named(text).filter(|name| *name != own && modules.contains(name)) {
            imports.entry(own.clone()).or_default().entry(name).or_insert_with(|| path.display().to_string());
        }
    }
    imports
}

/// What stands behind `crate::` outside of comments and of the tests at the end.
fn named(text: &str) -> impl Iterator<Item = String> {
    let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
    let code: String = code.lines().filter_map(|line| line.split("//").next()).collect::<Vec<_>>().join("\n");
    let mut names = Vec::new();
    for behind in code.split("crate::").skip(1) {
        let list = match behind.strip_prefix('{') {
            // Only the beginning of each path in the braces is a module.
            Some(list) => list.split('}').next().unwrap_or_default().split(',').collect(),
            None => vec![behind],
        };
        let word = |path: &str| {
            path.trim().split(|c: char| !(c.is_alphanumeric() || c == '_')).next().map(str::to_owned)
        };
        names.extend(list.into_iter().filter_map(word));
    }
    names.into_iter()
}

/// A finding for each circle, with one of the files that close it.
fn circles(imports: &Imports) -> Vec<String> {
    let mut findings = Vec::new();
    let mut known = BTreeSet::new();
    for (from, of) in imports {
        for (to, file) in of {
            let Some(mut way) = way(imports, to, from) else { continue };
            let shown = format!("{from} → {}", way.join(" → "));
            way.sort();
            if known.insert(way) {
                findings.push(format!("modules import each other in a circle: {shown} ({file})"));
            }
        }
    }
    findings
}

/// The shortest way over imports between two modules, both included.
fn way(imports: &Imports, from: &str, to: &str) -> Option<Vec<String>> {
    let mut ways = vec![vec![from.to_owned()]];
    let mut seen = BTreeSet::from([from.to_owned()]);
    while !ways.is_empty() {
        let mut longer = Vec::new();
        for way in ways {
            let last = way.last()?;
            if last == to {
                return Some(way);
            }
            for next in imports.get(last).into_iter().flat_map(BTreeMap::keys) {
                if seen.insert(next.clone()) {
                    longer.push([way.as_slice(), std::slice::from_ref(next)].concat());
                }
            }
        }
        ways = longer;
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(files: &[(&str, &str)]) -> Imports {
        let files: Vec<_> =
            files.iter().map(|(path, text)| (PathBuf::from(path), (*text).to_owned())).collect();
        imports(&files)
    }

    #[test]
    fn a_cycle_between_commands_is_found() {
        let cycles = |start: &str| {
            let files =
                [("run.rs", "use super::start;"), ("start/mod.rs", start), ("storage.rs", "use super::run;")];
            circles(&imports(&files.map(|(path, text)| as_own_crate(path.into(), text)))).len()
        };
        assert_eq!(cycles("use crate::commands::run;"), 1);
        // The shared module of that name is not the command.
        assert_eq!(cycles("use crate::storage;"), 0);
    }

    #[test]
    fn a_circle_is_found() {
        let files = [
            ("lib.rs", "mod a; mod b; mod c;"),
            ("a.rs", "use crate::b::B;"),
            ("b/mod.rs", "use crate::{c::C, d}; // crate::a"),
            ("b/tests/mod.rs", "use crate::a::A;"),
            ("c.rs", "fn c() { crate::a::a() }\n#[cfg(test)]\nmod tests { use crate::b; }"),
        ];
        assert_eq!(circles(&of(&files)), ["modules import each other in a circle: a → b → c → a (a.rs)"]);
        assert_eq!(circles(&of(&files[..4])), Vec::<String>::new());
    }
}
