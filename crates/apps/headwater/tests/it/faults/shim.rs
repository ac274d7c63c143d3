//! An `LD_PRELOAD` library that makes selected file operations of a node fail.

use std::path::PathBuf;
use std::process::Command;

use crate::node::TestDir;

pub const EIO: i32 = 5;
pub const ENOSPC: i32 = 28;
pub const EMFILE: i32 = 24;
pub const EROFS: i32 = 30;

/// Compiles the library into the test's directory.
fn compile(folder: &TestDir) -> PathBuf {
    let path = folder.path().join("shim.so");
    let source = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/it/faults/shim.c");
    let compiler = std::env::var("CC").unwrap_or_else(|_| "cc".to_owned());
    let output = Command::new(compiler)
        .args(["-shared", "-fPIC", "-O1", "-Wall", "-Werror", "-o"])
        .arg(&path)
        .arg(source)
        .arg("-ldl")
        .output()
        .expect("linking Rust needs a C compiler");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    path
}

/// The fault-injection library for one test node, with its rules file and its log of injected
/// faults.
pub struct Shim {
    library: PathBuf,
    rules: PathBuf,
    record: PathBuf,
}

impl Shim {
    pub fn new(folder: &TestDir) -> Shim {
        Shim {
            library: compile(folder),
            rules: folder.path().join("rules"),
            record: folder.path().join("record"),
        }
    }

    /// Configures `command` to load the fault-injection library through `LD_PRELOAD`.
    pub fn load(&self, command: &mut Command) {
        command
            .env("LD_PRELOAD", &self.library)
            .env("SHIM_RULES", &self.rules)
            .env("SHIM_RECORD", &self.record);
    }

    /// Replaces the rules for injecting I/O errors. Each rule has the operation to fail, the errno,
    /// how many times to fail (0 means always), and a substring that the file path must contain.
    pub fn fail(&self, rules: &[(&str, i32, u32, &str)]) {
        let lines: String = rules
            .iter()
            .map(|(what, error, times, part)| format!("{what} {error} {times} {part}\n"))
            .collect();
        // Replace the file atomically, because the node may read it at any time.
        let next = self.rules.with_extension("next");
        std::fs::write(&next, lines).unwrap();
        std::fs::rename(&next, &self.rules).unwrap();
    }

    pub fn heal(&self) {
        self.fail(&[]);
    }

    /// Returns the fault injection library's log, which has one line for each injected failure and
    /// each requested sync.
    pub fn record(&self) -> Vec<String> {
        let text = std::fs::read_to_string(&self.record).unwrap_or_default();
        text.lines().map(str::to_owned).collect()
    }
}
