//! `cargo xtask test`, or `./test`: runs all test suites, in parallel if the machine has capacity.

mod changed;
mod controls;
mod cpu;
#[cfg(test)]
mod features;
mod full;
mod process;
mod run;
mod schedule;
mod suites;
mod sums;
mod tools;

use std::path::PathBuf;
use std::time::Duration;

use self::run::Selection;
use crate::{Outcome, workspace_root};

const USAGE: &str = "All tests. Installs what it needs into a cache folder by itself.

  ./test [--quick] [SUITE…]        every suite, or those that are named and the builds that they need
  ./test [--quick] --changed      the suites that can be affected by what differs from the upstream branch, or from the last commit
  ./test --full AREA [--minutes N]  many more seeds, kills and cases of one area, for at most 30 minutes; the same command goes on
                                    where it ended, and its results are kept by commit

  --quick   our broker only, small counts, no control

HEADWATER_CACHE (default ~/.cache/headwater) keeps what is fetched; it can be deleted at any time. CARGO_TARGET_DIR as always.
Ends with the line `N passed, N failed`, and with an exit code other than 0 if anything failed.";

/// The parsed command line.
#[derive(Clone, Debug, PartialEq, Eq)]
enum TestCommand {
    /// `--help`.
    Help,
    /// The named suites, or all if none is named.
    Suites { quick: bool, names: Vec<String> },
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
        let tools = self.cache.join("cargo-tools/bin").display().to_string();
        let path = std::env::var("PATH").unwrap_or_default();
        vec![
            ("PATH", format!("{tools}:{path}")),
            ("CARGO_TERM_COLOR", "never".to_owned()),
            // Tests that compare with Apache Kafka fail if it is missing, instead of being skipped.
            ("HEADWATER_REQUIRE_REFERENCE", "1".to_owned()),
            // The native client's checks reuse the build profile of the unit tests.
            ("PROFILE", "checked".to_owned()),
        ]
    }
}

pub fn run(arguments: &[String]) -> Outcome {
    let places = Directories::find()?;
    match parse(arguments)? {
        TestCommand::Help => Ok(format!("\n{USAGE}\n\n{}\n{}", suites::listed(), full::listed())),
        TestCommand::Suites { quick, names } if names.is_empty() => {
            run::run(&places, quick, Selection::All)
        }
        TestCommand::Suites { quick, names } => run::run(&places, quick, Selection::Named(&names)),
        TestCommand::Changed { quick } => {
            let files = changed::files(&places.root)?;
            let workspace = changed::Workspace::read(&places.root)?;
            let names = if files.is_empty() {
                Vec::new()
            } else {
                workspace.select(&workspace.changes(&files))
            };
            eprintln!("{} changed files select: {}", files.len(), names.join(" "));
            run::run(&places, quick, Selection::Among(&names))
        }
        TestCommand::Full { area, limit } => full::run(&places, &area, limit),
    }
}

fn parse(arguments: &[String]) -> Result<TestCommand, String> {
    let mut quick = false;
    let mut area = None;
    let mut limit = Duration::from_secs(30 * 60);
    let mut names = Vec::new();
    let mut changed = false;
    let mut words = arguments.iter();
    while let Some(word) = words.next() {
        match word.as_str() {
            "-h" | "--help" => return Ok(TestCommand::Help),
            "--quick" => quick = true,
            "--changed" => changed = true,
            "--full" => {
                area = Some(
                    words
                        .next()
                        .cloned()
                        .ok_or_else(|| format!("--full AREA\n{}", full::listed()))?,
                );
            }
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
    match area {
        _ if changed && (area.is_some() || !names.is_empty()) => {
            Err("--changed takes no suite and no area".to_owned())
        }
        None if changed => Ok(TestCommand::Changed { quick }),
        Some(_) if quick || !names.is_empty() => {
            Err("--full takes one area and no suites".to_owned())
        }
        Some(area) => Ok(TestCommand::Full { area, limit }),
        None => Ok(TestCommand::Suites { quick, names }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parsed(line: &str) -> Result<TestCommand, String> {
        parse(&line.split_whitespace().map(str::to_owned).collect::<Vec<_>>())
    }

    #[test]
    fn options() {
        let suites = |quick, names: &[&str]| {
            Ok(TestCommand::Suites {
                quick,
                names: names.iter().map(|&name| name.to_owned()).collect(),
            })
        };
        let full = |minutes: u64| {
            Ok(TestCommand::Full {
                area: "kills".to_owned(),
                limit: Duration::from_secs(minutes * 60),
            })
        };
        assert_eq!(parsed(""), suites(false, &[]));
        assert_eq!(parsed("--quick unit kills"), suites(true, &["unit", "kills"]));
        assert_eq!(parsed("--full kills"), full(30));
        assert_eq!(parsed("--full kills --minutes 5"), full(5));
        assert_eq!(parsed("--changed --quick"), Ok(TestCommand::Changed { quick: true }));
        for wrong in ["--changed unit", "--full", "--ful", "--full kills unit", "--minutes"] {
            assert!(parsed(wrong).is_err(), "{wrong}");
        }
    }
}
