//! `cargo xtask test`, or `./test`: runs test suites, in parallel if the machine has capacity.

mod changed;
mod controls;
mod cpu;
#[cfg(test)]
mod features;
mod full;
mod process;
mod report;
mod rotation;
mod run;
mod schedule;
mod selection;
mod suites;
mod sums;
mod times;
mod tools;

use std::path::PathBuf;
use std::time::Duration;

use self::selection::Selection;
use crate::{Outcome, workspace_root};

const USAGE: &str = "\
./test              the broker and the services; needs only Rust and a C compiler
./test --all        also connectors, linters, real clients and servers; asks before it runs apt-get
./test --rest       the suites that --all adds, as in CI: the slow ones take turns
./test SUITE…       these suites, after the builds that they need
./test --changed    the suites of --all that your changes since the upstream branch can affect
./test --full AREA  many more cases of one area; the same command continues where it ended

--quick             small counts, and no control runs against Apache Kafka; alone, it implies --all
--minutes N         the time after which --full stops (default 30)

HEADWATER_CACHE (default ~/.cache/headwater) keeps downloads, and can be deleted at any time.
The last line is `N passed, N failed`. With CI=true, a suite that lacks a tool or server fails.";

/// The environment variable that tells `xtask/cargo-checked` which profile to use.
const PROFILE_VARIABLE: &str = "HEADWATER_TEST_PROFILE";

/// The parsed command line.
#[derive(Clone, Debug, PartialEq, Eq)]
enum TestCommand {
    /// `--help`.
    Help,
    /// A fixed selection of suites.
    Suites { quick: bool, selection: Selection },
    /// The suites that the checkout's changes can affect.
    Changed { quick: bool },
    /// `--full`: many more cases of one area.
    Full { area: String, limit: Duration },
}

/// The directories of a test run.
struct Directories {
    /// The root of the repository.
    root: PathBuf,
    /// The cache for downloads and the results of `--full`.
    cache: PathBuf,
    /// Cargo's target directory.
    target: PathBuf,
}

impl Directories {
    fn find() -> Result<Self, String> {
        let root = workspace_root();
        let given = |name: &str| std::env::var_os(name).map(PathBuf::from);
        let home = given("HOME").map(|home| home.join(".cache/headwater"));
        let cache =
            given("HEADWATER_CACHE").or(home).ok_or("neither HEADWATER_CACHE nor HOME is set")?;
        let target = root.join(given("CARGO_TARGET_DIR").unwrap_or_else(|| "target".into()));
        Ok(Self { root, cache, target })
    }

    /// The environment variables for the suites' commands.
    fn environment(&self) -> Vec<(&'static str, String)> {
        let tools = ["cargo-tools", "toolchain-go", "toolchain-node"]
            .map(|name| self.cache.join(name).join("bin").display().to_string())
            .join(":");
        let path = std::env::var("PATH").unwrap_or_default();
        vec![
            ("PATH", format!("{tools}:{path}")),
            ("CARGO_TERM_COLOR", "never".to_owned()),
            // The native client's checks reuse the build profile of the unit tests.
            ("PROFILE", "checked".to_owned()),
            (PROFILE_VARIABLE, "checked".to_owned()),
        ]
    }
}

pub fn run(arguments: &[String]) -> Outcome {
    let places = Directories::find()?;
    match parse(arguments)? {
        TestCommand::Help => Ok(format!("\n{USAGE}\n\n{}\n{}", suites::listed(), full::listed())),
        TestCommand::Suites { quick, selection } => run::run(&places, quick, &selection),
        TestCommand::Changed { quick } => {
            let files = changed::files(&places.root)?;
            let workspace = changed::Workspace::read(&places.root)?;
            let names = if files.is_empty() {
                Vec::new()
            } else {
                workspace.select(&workspace.changes(&files))
            };
            eprintln!("{} changed files select: {}", files.len(), names.join(" "));
            run::run(&places, quick, &Selection::Among(names))
        }
        TestCommand::Full { area, limit } => full::run(&places, &area, limit),
    }
}

fn in_ci() -> bool {
    std::env::var_os("CI").is_some_and(|value| value == "true")
}

fn parse(arguments: &[String]) -> Result<TestCommand, String> {
    let mut quick = false;
    let mut limit = Duration::from_secs(30 * 60);
    let mut modes = Vec::new();
    let mut names = Vec::new();

    let mut words = arguments.iter();
    while let Some(word) = words.next() {
        match word.as_str() {
            "-h" | "--help" => return Ok(TestCommand::Help),
            "--quick" => quick = true,
            mode @ ("--all" | "--rest" | "--changed" | "--full") => modes.push(mode),
            "--minutes" => {
                let minutes: u64 =
                    words.next().and_then(|text| text.parse().ok()).ok_or("--minutes NUMBER")?;
                limit = Duration::from_secs(minutes * 60);
            }
            option if option.starts_with('-') => {
                return Err(format!("unknown option {option}\n\n{USAGE}"));
            }
            name => names.push(name.to_owned()),
        }
    }

    let selection = match (&modes[..], &names[..]) {
        ([], []) if !quick => Selection::Basic,
        ([] | ["--all"], []) => Selection::All,
        (["--rest"], []) => Selection::Rest,
        ([], _) => Selection::Named(names),
        (["--changed"], []) => return Ok(TestCommand::Changed { quick }),
        (["--full"], [area]) if !quick => {
            return Ok(TestCommand::Full { area: area.clone(), limit });
        }
        (["--full"], _) => return Err(format!("--full takes one area\n{}", full::listed())),
        _ => return Err(format!("these arguments cannot be combined\n\n{USAGE}")),
    };
    Ok(TestCommand::Suites { quick, selection })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parsed(line: &str) -> Result<TestCommand, String> {
        parse(&line.split_whitespace().map(str::to_owned).collect::<Vec<_>>())
    }

    #[test]
    fn options() {
        let suites = |quick, selection| Ok(TestCommand::Suites { quick, selection });
        let full = |minutes: u64| {
            Ok(TestCommand::Full {
                area: "kills".to_owned(),
                limit: Duration::from_secs(minutes * 60),
            })
        };
        let named = Selection::Named(vec!["unit".to_owned(), "kills".to_owned()]);

        assert_eq!(parsed(""), suites(false, Selection::Basic));
        assert_eq!(parsed("--all"), suites(false, Selection::All));
        assert_eq!(parsed("--rest"), suites(false, Selection::Rest));
        assert_eq!(parsed("--quick"), suites(true, Selection::All));
        assert_eq!(parsed("--quick unit kills"), suites(true, named));
        assert_eq!(parsed("--full kills"), full(30));
        assert_eq!(parsed("--full kills --minutes 5"), full(5));
        assert_eq!(parsed("--changed --quick"), Ok(TestCommand::Changed { quick: true }));

        for wrong in [
            "--all --rest",
            "--all unit",
            "--changed unit",
            "--full",
            "--ful",
            "--full kills unit",
            "--minutes",
        ] {
            assert!(parsed(wrong).is_err(), "{wrong}");
        }
    }
}
