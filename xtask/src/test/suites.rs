//! The definition of a test suite of `./test`. [`table`] lists the suites.

mod clients;
mod table;

#[cfg(test)]
pub use table::DEFAULTS;
pub use table::SUITES;

/// The directory of the binary's crate.
pub const BINARY: &str = "crates/apps/headwater";

/// How a suite shares the machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Load {
    /// The suite has timeouts, and starts when CPUs are idle.
    Shared,
    /// The suite has timeouts, and can use two CPUs, with many JVMs or a browser. Two such suites
    /// would starve each other.
    Heavy,
    /// The suite is CPU-bound, like a compiler, and gets the CPU time that other suites leave.
    Background,
    /// The suite measures latencies or must keep up with a load, so it runs alone.
    Alone,
}

/// When a suite runs without being named.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum When {
    /// In `./test` and with `--all`. The suite needs only Rust and a C compiler.
    Basic,
    /// With `--all`, even with `--quick`.
    Quick,
    /// With `--all`, but not with `--quick`.
    Usually,
}

/// The crates that a suite tests, by directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Crates {
    /// Any file of any crate.
    All,
    /// The non-test code of these crates and their dependencies.
    Programs(&'static [&'static str]),
    /// Like `Programs`, plus the tests of these crates.
    Tests(&'static [&'static str]),
    /// The binary without its services, plus the non-test code of these crates.
    Broker(&'static [&'static str]),
}

/// A test suite.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Suite {
    /// The suite's name in reports and on the command line.
    pub name: &'static str,
    pub load: Load,
    pub when: When,
    /// The prerequisite suites, which run first and must pass.
    pub after: &'static [&'static str],
    /// The crates whose changes can affect the suite, for `--changed`.
    pub crates: Crates,
    /// Set for a slow suite, which takes turns in CI: the directories that it tests most directly.
    /// A change there makes it due.
    pub subjects: &'static [&'static str],
    /// Set if the result depends only on these files and directories and what they use of `lib/`,
    /// as in runs against Apache Kafka. The suite reruns when one changes. Paths are relative to
    /// `conformance/`, or with a leading slash to the root.
    pub files: Option<&'static [&'static str]>,
    /// With `files`: clients that are checked one by one, so that an edit of one does not repeat
    /// the others.
    pub clients: &'static [Client],
    /// A bash command, run in the repository root. `$quick` is 1 with `--quick`, else empty;
    /// `$clients` lists the `clients` that have to run; `$programs` is the build's directory.
    pub run: &'static str,
    /// The suite's long forms.
    pub full: &'static [Area],
}

impl Suite {
    pub fn rotates(&self) -> bool {
        !self.subjects.is_empty()
    }
}

/// A long form of a suite, which `--full` runs.
#[derive(Debug, PartialEq, Eq)]
pub struct Area {
    pub name: &'static str,
    pub what: &'static str,
    /// The build commands, run before the first part of each invocation.
    pub build: &'static [&'static str],
    pub parts: Parts,
}

/// How an area is divided.
#[derive(Debug, PartialEq, Eq)]
pub enum Parts {
    /// `run` is given `$from` and `$count`: cases `from..from + count` of `total`.
    Counted { total: u64, count: u64, run: &'static str },
    /// `run` is given each of these as `$part`.
    Named { names: &'static [&'static str], run: &'static str },
    /// `run` cannot be divided, and may take `minutes` even if an invocation's limit is shorter.
    Whole { minutes: u64, run: &'static str },
}

/// A client's directory in `conformance/clients/`, and the other directories there that its checks
/// use.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Client(pub &'static str, pub &'static [&'static str]);

/// The wanted suites and all that they need, in the order of the table.
pub fn with_prerequisites(is_wanted: impl Fn(&Suite) -> bool) -> Vec<&'static Suite> {
    let mut selected: Vec<&Suite> = Vec::new();
    for suite in SUITES.iter().rev() {
        if is_wanted(suite) || selected.iter().any(|later| later.after.contains(&suite.name)) {
            selected.push(suite);
        }
    }
    selected.reverse();
    selected
}

/// The suites' names.
pub fn listed() -> String {
    let names: Vec<&str> = SUITES.iter().map(|suite| suite.name).collect();
    format!("suites: {}", names.join(" "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prerequisites_are_selected_transitively() {
        let selected = with_prerequisites(|suite| suite.name == "web-assets");
        assert_eq!(
            selected.iter().map(|suite| suite.name).collect::<Vec<_>>(),
            ["install", "web", "web-assets"]
        );
    }

    #[test]
    fn prerequisites_exist_and_are_listed_first() {
        for (at, suite) in SUITES.iter().enumerate() {
            for name in suite.after {
                assert!(
                    SUITES[..at].iter().any(|other| other.name == *name),
                    "{} after {name}",
                    suite.name
                );
            }
            assert!(
                SUITES[..at].iter().all(|other| other.name != suite.name),
                "{} twice",
                suite.name
            );
        }
    }
}
