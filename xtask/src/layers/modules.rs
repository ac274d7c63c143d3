//! The compiler allows import cycles within a crate, but modules in a cycle cannot be understood or
//! extracted separately. So the top-level modules of large crates must not form cycles.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// Every crate with more lines in `src` is checked.
const MAX_UNCHECKED_LINES: usize = 3_000;

/// These crates are checked at any size.
const ALWAYS_CHECKED: &[&str] = &["crates/shell/link", "crates/shell/tls"];

/// The binary's command modules must not form cycles either.
const COMMANDS: &str = "crates/apps/headwater/src/commands";

/// For each module, the modules that it imports, each with one importing file.
type Imports = BTreeMap<String, BTreeMap<String, String>>;

/// Reports the import cycles of all checked crates.
pub(super) fn check(root: &Path) -> Result<Vec<String>, String> {
    let mut findings = Vec::new();
    for folder in super::LAYERS.iter().map(|row| row.folder) {
        let mut files = Vec::new();
        let source = root.join(folder).join("src");
        // A package may consist of tests alone.
        if source.exists() {
            collect(&source, &source, &mut files)?;
        }

        let lines: usize = files.iter().map(|(_, text)| text.lines().count()).sum();
        if lines > MAX_UNCHECKED_LINES || ALWAYS_CHECKED.contains(&folder) {
            findings.extend(
                find_cycles(&imports(&files)).into_iter().map(|what| format!("{folder}: {what}")),
            );
        }
    }
    let mut files = Vec::new();
    collect(&root.join(COMMANDS), &root.join(COMMANDS), &mut files)?;
    let files: Vec<_> = files.into_iter().map(|(path, text)| as_own_crate(path, &text)).collect();
    findings.extend(
        find_cycles(&imports(&files)).into_iter().map(|what| format!("{COMMANDS}: {what}")),
    );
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

/// Collects all Rust files below a directory, with paths relative to `source`.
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

/// Extracts the imports of files whose paths are relative to `src`. Tests are exempt.
fn imports(files: &[(PathBuf, String)]) -> Imports {
    let module =
        |path: &Path| path.iter().next().map(|first| first.to_string_lossy().replace(".rs", ""));
    let modules: BTreeSet<String> = files.iter().filter_map(|(path, _)| module(path)).collect();
    let mut imports = Imports::new();
    for (path, text) in files {
        let Some(own) = module(path).filter(|own| !["lib", "main", "mod"].contains(&own.as_str()))
        else {
            continue;
        };
        if path.iter().any(|part| part == "tests" || part == "tests.rs") {
            continue;
        }
        for name in named(text).filter(|name| *name != own && modules.contains(name)) {
            imports
                .entry(own.clone())
                .or_default()
                .entry(name)
                .or_insert_with(|| path.display().to_string());
        }
    }
    imports
}

/// The names that follow `crate::`, except in comments and the trailing test module.
fn named(text: &str) -> impl Iterator<Item = String> {
    let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
    let code: String =
        code.lines().filter_map(|line| line.split("//").next()).collect::<Vec<_>>().join("\n");
    let mut names = Vec::new();
    for behind in code.split("crate::").skip(1) {
        let list = match behind.strip_prefix('{') {
            // Only the beginning of each path in the braces is a module.
            Some(list) => list.split('}').next().unwrap_or_default().split(',').collect(),
            None => vec![behind],
        };
        let word = |path: &str| {
            path.trim()
                .split(|c: char| !(c.is_alphanumeric() || c == '_'))
                .next()
                .map(str::to_owned)
        };
        names.extend(list.into_iter().filter_map(word));
    }
    names.into_iter()
}

/// A finding for each cycle, with one of the files that cause it.
fn find_cycles(imports: &Imports) -> Vec<String> {
    let mut findings = Vec::new();
    let mut known = BTreeSet::new();
    for (from, of) in imports {
        for (to, file) in of {
            let Some(mut way) = way(imports, to, from) else { continue };
            let shown = format!("{from} → {}", way.join(" → "));
            way.sort();
            if known.insert(way) {
                findings.push(format!("import cycle: {shown} ({file})"));
            }
        }
    }
    findings
}

/// The shortest import path between two modules, including both.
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
            let files = [
                ("run.rs", "use super::start;"),
                ("start/mod.rs", start),
                ("storage.rs", "use super::run;"),
            ];
            find_cycles(&imports(&files.map(|(path, text)| as_own_crate(path.into(), text)))).len()
        };
        assert_eq!(cycles("use crate::commands::run;"), 1);
        // `crate::storage` is the shared module, not the command.
        assert_eq!(cycles("use crate::storage;"), 0);
    }

    #[test]
    fn a_module_cycle_is_found() {
        let files = [
            ("lib.rs", "mod a; mod b; mod c;"),
            ("a.rs", "use crate::b::B;"),
            ("b/mod.rs", "use crate::{c::C, d}; // crate::a"),
            ("b/tests/mod.rs", "use crate::a::A;"),
            ("c.rs", "fn c() { crate::a::a() }\n#[cfg(test)]\nmod tests { use crate::b; }"),
        ];
        assert_eq!(find_cycles(&of(&files)), ["import cycle: a → b → c → a (a.rs)"]);
        assert_eq!(find_cycles(&of(&files[..4])), Vec::<String>::new());
    }
}
