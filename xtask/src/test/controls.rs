//! Records which control suites, the runs against Apache Kafka, have passed with which files.
//!
//! A control's result stays valid until its checks or Kafka change, so a run repeats only the
//! controls whose files were edited. `conformance/controls/SUITE.txt` has a line for the suite or
//! for each of its clients, with the hash of the files that passed. A passing suite writes that
//! file, and it is committed.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use super::suites::{Client, Suite};

/// The inputs of every control: the environment script, the clients' versions, and Kafka's
/// launcher.
const ALWAYS: &[&str] = &["lib/env.sh", "lib/requirements.txt", "lib/node", "reference"];

/// The current file hashes of a control suite, and the hashes with which it last passed.
pub struct Control {
    memory: PathBuf,
    /// The suite's name, or those of its clients, each with the hash of its files.
    hashes: BTreeMap<&'static str, String>,
    /// The recorded hashes of the last passing run.
    passed: BTreeMap<String, String>,
}

impl Control {
    /// Hashes a suite's files; `None` if its result depends on more than files.
    pub fn of(root: &Path, suite: &Suite) -> Result<Option<Self>, String> {
        let Some(files) = suite.files else { return Ok(None) };
        let mut hashes = BTreeMap::new();
        if suite.clients.is_empty() {
            hashes.insert(suite.name, hash(root, files.iter().copied())?);
        }
        for Client(name, others) in suite.clients {
            let clients: Vec<String> =
                [name].into_iter().chain(*others).map(|it| format!("clients/{it}")).collect();
            hashes.insert(
                name,
                hash(root, files.iter().copied().chain(clients.iter().map(String::as_str)))?,
            );
        }
        let memory = root.join("conformance/controls").join(format!("{}.txt", suite.name));
        let text = std::fs::read_to_string(&memory).unwrap_or_default();
        let lines = text.lines().filter_map(|line| line.split_once(' '));
        let passed = lines.map(|(name, hash)| (name.to_owned(), hash.to_owned())).collect();
        Ok(Some(Self { memory, hashes, passed }))
    }

    /// The suite or client names. With `edited_only`, only those that have not passed with the
    /// current files.
    pub fn names(&self, edited_only: bool) -> Vec<&'static str> {
        let hashes = self.hashes.iter();
        hashes
            .filter(|(name, hash)| !edited_only || self.passed.get(**name) != Some(hash))
            .map(|it| *it.0)
            .collect()
    }

    /// Records all current hashes as passed. Clients that were skipped had passed before.
    pub fn remember(&self) -> Result<(), String> {
        let told = |error: std::io::Error| format!("{}: {error}", self.memory.display());
        if let Some(folder) = self.memory.parent() {
            std::fs::create_dir_all(folder).map_err(told)?;
        }
        let lines: String =
            self.hashes.iter().map(|(name, hash)| format!("{name} {hash}\n")).collect();
        std::fs::write(&self.memory, lines).map_err(told)
    }
}

/// The hash of some files and directories, and of the parts of `lib/` that they use.
fn hash<'n>(root: &Path, named: impl Iterator<Item = &'n str>) -> Result<String, String> {
    let conformance = &root.join("conformance");
    let mut files = BTreeSet::new();
    for path in named.chain(ALWAYS.iter().copied()) {
        let path =
            path.strip_prefix('/').map_or_else(|| conformance.join(path), |path| root.join(path));
        collect(&path, &mut files)?;
    }
    let mut library = names(&conformance.join("lib"))?;
    // The harness counts module by module, so that a new database does not repeat every control.
    if let Some(at) = library.iter().position(|name| name == "harness") {
        library.remove(at);
        library.extend(
            names(&conformance.join("lib/harness"))?.iter().map(|name| format!("harness/{name}")),
        );
    }
    let mut unread: Vec<PathBuf> = files.iter().cloned().collect();
    while let Some(file) = unread.pop() {
        let text = String::from_utf8_lossy(&read(&file)?).into_owned();
        for name in library.iter().filter(|name| uses(&text, name)) {
            let mut found = BTreeSet::new();
            collect(&conformance.join("lib").join(name), &mut found)?;
            unread.extend(found.into_iter().filter(|file| files.insert(file.clone())));
        }
    }
    let mut hash = Fnv::new();
    for file in &files {
        let path = file.strip_prefix(root).unwrap_or(file);
        hash.add(path.to_string_lossy().as_bytes());
        hash.add(&read(file)?);
    }
    Ok(format!("{:016x}", hash.0))
}

/// Whether a text refers to a file or directory of `lib/`, by path or as a Python module.
fn uses(text: &str, name: &str) -> bool {
    // The installer affects no result; the versions that it reads are in `ALWAYS`.
    if name == "install" {
        return false;
    }
    if text.contains(&format!("lib/{name}")) {
        return true;
    }
    let Some(module) = name.strip_suffix(".py") else { return false };
    if !module.split('/').all(|part| text.contains(part)) {
        return false;
    }
    text.lines().any(|line| {
        let words: Vec<&str> =
            line.split([' ', ',', '.']).filter(|word| !word.is_empty()).collect();
        matches!(words.first(), Some(&("import" | "from")))
            && module.split('/').all(|part| words.contains(&part))
    })
}

/// Collects all files at or below a path, except Markdown, `__pycache__` and `node_modules`.
fn collect(path: &Path, files: &mut BTreeSet<PathBuf>) -> Result<(), String> {
    if !path.is_dir() {
        if path.extension().is_none_or(|extension| extension != "md") {
            files.insert(path.to_owned());
        }
        return Ok(());
    }
    for name in names(path)? {
        if name != "__pycache__" && name != "node_modules" {
            collect(&path.join(name), files)?;
        }
    }
    Ok(())
}

fn names(folder: &Path) -> Result<Vec<String>, String> {
    let told = |error: std::io::Error| format!("{}: {error}", folder.display());
    let entries = std::fs::read_dir(folder).map_err(told)?;
    entries
        .map(|entry| Ok(entry.map_err(told)?.file_name().to_string_lossy().into_owned()))
        .collect()
}

fn read(file: &Path) -> Result<Vec<u8>, String> {
    std::fs::read(file).map_err(|error| format!("{}: {error}", file.display()))
}

/// 64-bit FNV-1a, for detecting edits. It is not a cryptographic hash.
pub struct Fnv(pub u64);

impl Fnv {
    pub fn new() -> Self {
        Self(0xcbf2_9ce4_8422_2325)
    }

    /// Hashes `bytes` and their length.
    pub fn add(&mut self, bytes: &[u8]) {
        for byte in bytes.iter().copied().chain(bytes.len().to_le_bytes()) {
            self.0 = (self.0 ^ u64::from(byte)).wrapping_mul(0x0000_0100_0000_01b3);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::suites::{DEFAULTS, SUITES};
    use super::*;
    use crate::workspace_root;

    const CONTROL: Suite =
        Suite { name: "suite", files: Some(&["clients/a", "/Cargo.lock"]), ..DEFAULTS };

    fn control(root: &Path, suite: &Suite) -> Control {
        Control::of(root, suite).expect("files that are there").expect("a control")
    }

    #[test]
    fn only_a_controls_inputs_affect_its_hash() {
        let root = headwater_testkit::TempDir::new("controls");
        let write = |path: &str, text: &str| {
            let file = root.join("conformance").join(path);
            std::fs::create_dir_all(file.parent().expect("a folder")).expect("a folder");
            std::fs::write(file, text).expect("a file");
        };
        for (path, text) in [
            ("lib/env.sh", ""),
            ("lib/requirements.txt", ""),
            ("lib/node/package.json", ""),
            ("reference/start", ""),
            ("lib/used.py", "from deeper import x"),
            ("lib/deeper.py", "from harness.broker import Broker"),
            ("lib/harness/broker.py", "from harness import paths"),
            ("lib/harness/paths.py", ""),
            ("lib/harness/databases.py", ""),
            ("lib/other.py", ""),
            ("clients/a/run", "lib/used.py"),
            ("clients/b/run", ""),
            ("../Cargo.lock", ""),
        ] {
            write(path, text);
        }
        control(&root, &CONTROL).remember().expect("a place to write");
        for (path, counts) in [
            ("clients/b/run", false),
            ("lib/other.py", false),
            ("clients/a/README.md", false),
            ("lib/deeper.py", true),
            ("lib/harness/paths.py", true),
            ("lib/harness/databases.py", false),
            ("clients/a/run", true),
            ("reference/start", true),
            ("../Cargo.lock", true),
        ] {
            let old =
                std::fs::read_to_string(root.join("conformance").join(path)).unwrap_or_default();
            write(path, &format!("{old} and more"));
            assert_eq!(control(&root, &CONTROL).names(true).len(), usize::from(counts), "{path}");
            write(path, &old);
        }
        let clients = &[Client("a", &[]), Client("b", &["c"])];
        let suite = Suite { name: "clients", files: Some(&[]), clients, ..DEFAULTS };
        write("clients/c/run", "");
        assert_eq!(control(&root, &suite).names(true), ["a", "b"]);
        control(&root, &suite).remember().expect("a place to write");
        assert!(control(&root, &suite).names(true).is_empty());
        write("clients/c/run", "changed");
        assert_eq!(
            (control(&root, &suite).names(true), control(&root, &suite).names(false)),
            (vec!["b"], vec!["a", "b"])
        );
    }

    #[test]
    fn suites_name_files_that_exist() {
        for suite in SUITES.iter() {
            if let Err(why) = Control::of(&workspace_root(), suite) {
                panic!("{}: {why}", suite.name);
            }
        }
    }
}
