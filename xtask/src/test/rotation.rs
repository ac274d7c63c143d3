//! Chooses the slow suites of a run of CI, which has no time for all of them.
//!
//! A suite rotates if it names its subjects. A run has those that failed last, then those whose
//! subjects have changed since they last passed, and then those that have waited longest.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use super::Directories;
use super::changed::{below, files_since, output};
use super::suites::{SUITES, Suite};
use super::times::{RECORD, Times};

/// `K/N` selects the Kth of N shares of the rotating suites, for a matrix that runs them all.
const SHARD_VARIABLE: &str = "HEADWATER_TEST_SHARD";

/// The limit on the summed times of the suites that are due. It holds those of any one crate. What a
/// wider change leaves out stays due.
const DUE_BUDGET: Duration = Duration::from_secs(30 * 60);

/// Suites that are not due fill a run up to this sum. About three suites run at once.
const TURN_BUDGET: Duration = Duration::from_secs(8 * 60);

/// The base of the comparison for a clone without local changes or an earlier run.
const RECENT_HISTORY: &str = "HEAD~20";

/// The stored result of a suite that has failed. That of a passing suite is its commit.
const FAILED: &str = "failed";

/// The rotating suites of one run.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Turn {
    suites: Vec<&'static str>,
    /// The suites that are due, and did not fit.
    pub postponed: Vec<&'static str>,
}

/// A rotating suite, and its claim to a place in the run.
struct Candidate {
    name: &'static str,
    time: Duration,
    has_failed: bool,
    /// The number of changed files among its subjects.
    changes: usize,
    last_run: Option<SystemTime>,
}

impl Turn {
    pub fn choose(places: &Directories) -> Result<Self, String> {
        match std::env::var(SHARD_VARIABLE) {
            Ok(shard) => Self::of_shard(&shard).ok_or(format!("{SHARD_VARIABLE} is not K/N")),
            Err(_) => Ok(Self::among(candidates(places))),
        }
    }

    /// Whether a run with this turn has the suite.
    pub fn admits(&self, suite: &Suite) -> bool {
        !suite.rotates() || self.suites.contains(&suite.name)
    }

    fn of_shard(text: &str) -> Option<Self> {
        let (number, count) = text.split_once('/')?;
        let (number, count): (usize, usize) = (number.parse().ok()?, count.parse().ok()?);

        (1..=count).contains(&number).then(|| {
            let suites = rotating().skip(number - 1).step_by(count).map(|suite| suite.name);
            Self { suites: suites.collect(), postponed: Vec::new() }
        })
    }

    fn among(mut candidates: Vec<Candidate>) -> Self {
        candidates.sort_by_key(|it| (Reverse((it.has_failed, it.changes)), it.last_run));

        let mut turn = Self::default();
        let mut total = Duration::ZERO;
        let mut has_other = false;
        for Candidate { name, time, has_failed, changes, .. } in candidates {
            let is_due = has_failed || changes > 0;
            // One suite that is not due always runs, so that the rotation advances.
            let fits = if is_due {
                total + time <= DUE_BUDGET
            } else {
                total + time <= TURN_BUDGET || !has_other
            };

            if fits {
                turn.suites.push(name);
                total += time;
                has_other |= !is_due;
            } else if is_due {
                turn.postponed.push(name);
            }
        }
        turn
    }
}

/// Stores the result of a rotating suite, for the choice of later runs.
pub fn record(places: &Directories, suite: &Suite, has_passed: bool) -> io::Result<()> {
    let result = if has_passed {
        output(&places.root, "git", &["rev-parse", "HEAD"]).unwrap_or_default()
    } else {
        FAILED.to_owned()
    };

    std::fs::create_dir_all(results_directory(places))?;
    std::fs::write(results_directory(places).join(suite.name), result.trim())
}

fn results_directory(places: &Directories) -> PathBuf {
    places.cache.join("rotation")
}

fn rotating() -> impl Iterator<Item = &'static Suite> {
    SUITES.iter().filter(|suite| suite.rotates())
}

fn candidates(places: &Directories) -> Vec<Candidate> {
    let times = Times::read(&[&places.root.join(RECORD)]);
    let since = |base: &str| files_since(&places.root, base).ok();
    let recent = since("@{upstream}").filter(|files| !files.is_empty());
    let recent = recent.or_else(|| since(RECENT_HISTORY)).unwrap_or_default();

    let mut changed_since = BTreeMap::new();
    let mut candidates = Vec::from_iter(rotating().map(|suite| {
        let file = results_directory(places).join(suite.name);
        let result = std::fs::read_to_string(&file).unwrap_or_default();
        let has_failed = result == FAILED;
        let changed = changed_since.entry(result).or_insert_with_key(|commit| since(commit));

        Candidate {
            name: suite.name,
            time: times.elapsed(suite.name),
            has_failed,
            changes: count_subjects(suite, changed.as_ref().unwrap_or(&recent)),
            last_run: file.metadata().and_then(|metadata| metadata.modified()).ok(),
        }
    }));

    // Machines that keep no results begin at another suite for each commit.
    let commits = output(&places.root, "git", &["rev-list", "--count", "HEAD"]);
    let first = commits.ok().and_then(|count| count.trim().parse().ok()).unwrap_or(0);
    let first = first % candidates.len();
    candidates.rotate_left(first);
    candidates
}

/// How many of these files are among the suite's subjects, or beside the scripts that it runs.
fn count_subjects(suite: &Suite, files: &[String]) -> usize {
    let scripts = suite.run.split_whitespace().filter_map(|word| word.strip_suffix("/run"));
    let directories = Vec::from_iter(suite.subjects.iter().copied().chain(scripts));
    let is_subject = |file: &&String| directories.iter().any(|it| below(file, it).is_some());

    files.iter().filter(|file| !file.ends_with(".md")).filter(is_subject).count()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use headwater_testkit::TempDir;

    use super::*;
    use crate::workspace_root;

    /// An empty repository with an empty cache. No time is recorded there.
    struct Checkout {
        places: Directories,
        _directory: TempDir,
    }

    impl Checkout {
        fn new() -> Self {
            let directory = TempDir::new("checkout");
            let (root, cache) = (directory.join("root"), directory.join("cache"));
            std::fs::create_dir(&root).unwrap();

            let places = Directories { root, cache, target: PathBuf::new() };
            let checkout = Self { places, _directory: directory };
            checkout.git("init");
            checkout.change("xtask");
            checkout
        }

        fn git(&self, line: &str) {
            let line = format!("-c user.name=test -c user.email=test@example.com {line}");
            output(&self.places.root, "git", &Vec::from_iter(line.split(' '))).unwrap();
        }

        fn change(&self, directory: &str) {
            let directory = self.places.root.join(directory);
            std::fs::create_dir_all(&directory).unwrap();
            std::fs::write(directory.join("lib.rs"), "").unwrap();
            self.git("add .");
            self.git("commit --no-gpg-sign -m change");
        }

        fn pass_all(&self) {
            rotating().for_each(|suite| record(&self.places, suite, true).unwrap());
        }

        /// Runs a turn, in which only the named suite fails.
        fn run(&self, failing: &str) -> Turn {
            let turn = Turn::among(candidates(&self.places));
            for suite in rotating().filter(|suite| turn.admits(suite)) {
                record(&self.places, suite, suite.name != failing).unwrap();
            }
            turn
        }
    }

    #[test]
    fn every_suite_gets_its_turn_without_a_change() {
        let checkout = Checkout::new();
        let runs = rotating().count().div_ceil(2);
        let ran = Vec::from_iter((0..runs).flat_map(|_| checkout.run("").suites));

        assert_eq!(ran.len(), 2 * runs);
        assert_eq!(BTreeSet::from_iter(ran), rotating().map(|suite| suite.name).collect());
    }

    #[test]
    fn a_change_makes_its_suites_due_until_they_pass() {
        let checkout = Checkout::new();
        checkout.pass_all();
        checkout.change("crates/connectors/connector-mongodb/src");
        checkout.change("conformance/scenarios/queues");
        let due = || {
            let all = candidates(&checkout.places).into_iter();
            let due = all.filter(|it| it.has_failed || it.changes > 0);
            Vec::from_iter(BTreeSet::from_iter(due.map(|it| it.name)))
        };

        assert_eq!(due(), ["mongodb-server", "queues"]);
        checkout.run("queues");
        assert_eq!(due(), ["queues"]);
        assert_eq!(checkout.run("").suites[0], "queues");
        assert!(due().is_empty());
    }

    #[test]
    fn the_suites_that_a_wide_change_postpones_run_next() {
        let checkout = Checkout::new();
        checkout.pass_all();
        for directory in ["core/log", "core/group", "core/raft", "core/security"] {
            checkout.change(&format!("crates/{directory}"));
        }

        let (first, second) = (checkout.run(""), checkout.run(""));
        assert!(!first.postponed.is_empty() && second.postponed.is_empty());
        assert!(first.postponed.iter().all(|name| second.suites.contains(name)));
    }

    #[test]
    fn a_change_of_any_one_crate_runs_all_its_own_suites() {
        let times = Times::read(&[&workspace_root().join(RECORD)]);
        let files = output(&workspace_root(), "git", &["ls-files", "crates"]).unwrap();
        let files = Vec::from_iter(files.lines().map(str::to_owned));

        for directory in files.iter().filter_map(|file| file.strip_suffix("/Cargo.toml")) {
            let changed = files.iter().filter(|file| below(file, directory).is_some());
            let changed = Vec::from_iter(changed.cloned());
            let candidates = rotating().map(|suite| Candidate {
                name: suite.name,
                time: times.elapsed(suite.name),
                has_failed: false,
                changes: count_subjects(suite, &changed),
                last_run: None,
            });

            assert_eq!(Turn::among(candidates.collect()).postponed, [""; 0], "{directory}");
        }
    }

    #[test]
    fn subjects_are_directories() {
        for suite in rotating() {
            for subject in suite.subjects {
                assert!(workspace_root().join(subject).is_dir(), "{}: {subject}", suite.name);
            }
        }
    }

    #[test]
    fn the_shards_of_the_workflow_have_each_suite_once() {
        let workflow = include_str!("../../../.github/workflows/ci.yml");
        let shards = workflow.split_once("shard: [").unwrap().1.split_once(']').unwrap().0;

        let shards = shards.split(", ").map(|shard| Turn::of_shard(shard).unwrap());
        let mut ran = Vec::from_iter(shards.flat_map(|turn| turn.suites));
        let mut all = Vec::from_iter(rotating().map(|suite| suite.name));
        ran.sort_unstable();
        all.sort_unstable();

        assert_eq!(ran, all);
        assert_eq!(["0/2", "3/2", "2"].map(Turn::of_shard), [None, None, None]);
    }
}
