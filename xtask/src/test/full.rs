//! `--full AREA`: runs many more cases than a normal run, split into parts so that the next
//! invocation can resume.
//!
//! Results are stored by commit and part in the cache directory. Uncommitted changes count as a
//! separate commit.

use std::fmt::Write as _;
use std::fs::OpenOptions;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use super::Directories;
use super::controls::Fnv;
use super::process::{Ended, Running, TIMED_OUT};
use super::suites::{Area, Parts, SUITES};
use super::sums::{Sums, failures, skips, sums};
use crate::Outcome;

/// A part of an area.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Part {
    key: String,
    environment: Vec<(&'static str, String)>,
}

fn areas() -> impl Iterator<Item = &'static Area> {
    SUITES.iter().flat_map(|suite| suite.full)
}

/// The areas, a line each.
pub fn listed() -> String {
    areas().fold("areas for --full:".to_owned(), |mut text, area| {
        // Writing to a string cannot fail.
        let _ = write!(text, "\n  {:<12} {}", area.name, area.what);
        text
    })
}

impl Parts {
    fn all(&self) -> Vec<Part> {
        match self {
            Self::Counted { total, count, .. } => (0..*total)
                .step_by(usize::try_from(*count).unwrap_or(usize::MAX))
                .map(|from| Part {
                    key: from.to_string(),
                    environment: vec![
                        ("from", from.to_string()),
                        ("count", (*count).min(total - from).to_string()),
                    ],
                })
                .collect(),
            Self::Named { names, .. } => names
                .iter()
                .map(|&name| Part {
                    key: name.to_owned(),
                    environment: vec![("part", name.to_owned())],
                })
                .collect(),
            Self::Whole { .. } => vec![Part { key: "whole".to_owned(), environment: Vec::new() }],
        }
    }

    /// The time limit of one part, in an invocation with the time limit `limit`.
    fn limit(&self, limit: Duration) -> Duration {
        match self {
            Self::Whole { minutes, .. } => limit.max(Duration::from_secs(minutes * 60)),
            Self::Counted { .. } | Self::Named { .. } => limit,
        }
    }

    fn run(&self) -> &'static str {
        match self {
            Self::Counted { run, .. } | Self::Named { run, .. } | Self::Whole { run, .. } => run,
        }
    }
}

pub fn run(places: &Directories, name: &str, limit: Duration) -> Outcome {
    let area = areas().find(|area| area.name == name);
    let area = area.ok_or_else(|| format!("there is no area {name}\n{}", listed()))?;
    let results = Results::open(places, area.name)?;
    let begun = Instant::now();
    let log = results.folder.join(format!("{}.log", area.name));

    for build in area.build {
        eprintln!("{name}: {build}");
        match wait(places, build, &log, Duration::from_secs(1_800), &[])?.code {
            0 => {}
            TIMED_OUT => {
                return Err("the build needs more time; the same command continues it".to_owned());
            }
            _ => return Err(format!("the build failed, see {}", log.display())),
        }
    }

    let mut skipped = 0;
    let mut longest = Duration::ZERO;
    let parts = area.parts.all();
    for part in &parts {
        // Leave a part that would exceed the time limit to the next invocation, but always run one.
        let is_late = longest > Duration::ZERO && begun.elapsed() + longest > limit;
        if is_late || results.of(&part.key)?.is_some() {
            continue;
        }

        let log = results.folder.join(format!("{}-{}.log", area.name, part.key));
        let ended =
            wait(places, area.parts.run(), &log, area.parts.limit(limit), &part.environment)?;
        longest = longest.max(ended.took);

        let output = String::from_utf8_lossy(&std::fs::read(&log).unwrap_or_default()).into_owned();
        let sums = sums(&output, ended.code);
        eprintln!(
            "{name} {}: {} passed, {} failed, {} s",
            part.key,
            sums.passed,
            sums.failed,
            ended.took.as_secs()
        );
        for line in failures(&output, 20) {
            eprintln!("    {line}");
        }

        // A part with a skip is not done: it runs again once its tool or server is there.
        let reasons = skips(&output);
        reasons.iter().for_each(|reason| eprintln!("    skipped: {reason}"));
        if reasons.is_empty() || sums.failed > 0 {
            results.add(&part.key, sums, ended.took)?;
        } else {
            skipped += 1;
        }
    }

    let outcome = match results.closing(name, &parts) {
        Ok(closing) if skipped > 0 && !super::in_ci() => {
            Ok(format!("{closing}, {skipped} skipped"))
        }
        Ok(closing) | Err(closing) if skipped > 0 => Err(format!("{closing}, {skipped} skipped")),
        outcome => outcome,
    };
    let (Ok(closing) | Err(closing)) = &outcome;
    crate::say(closing);
    outcome
}

fn wait(
    places: &Directories,
    line: &str,
    log: &Path,
    limit: Duration,
    environment: &[(&'static str, String)],
) -> Result<Ended, String> {
    let told = |error: std::io::Error| format!("{}: {error}", log.display());
    let all: Vec<_> = places.environment().into_iter().chain(environment.iter().cloned()).collect();
    let mut running = Running::start(line, &places.root, log, limit, &all).map_err(told)?;
    loop {
        if let Some(ended) = running.ended().map_err(told)? {
            return Ok(ended);
        }
        std::thread::sleep(Duration::from_millis(100));
    }
}

/// An area's stored results for this commit: lines of `PART PASSED FAILED SECONDS`.
struct Results {
    folder: PathBuf,
    file: PathBuf,
}

impl Results {
    fn open(places: &Directories, area: &str) -> Result<Self, String> {
        let folder = places.cache.join("full").join(commit(&places.root)?);
        std::fs::create_dir_all(&folder)
            .map_err(|error| format!("{}: {error}", folder.display()))?;
        Ok(Self { file: folder.join(format!("{area}.txt")), folder })
    }

    fn of(&self, part: &str) -> Result<Option<Sums>, String> {
        let text = match std::fs::read_to_string(&self.file) {
            Ok(text) => text,
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(format!("{}: {error}", self.file.display())),
        };
        Ok(text.lines().find_map(|line| {
            let mut words = line.split(' ');
            let found = words.next()? == part;
            let (passed, failed) = (words.next()?.parse().ok()?, words.next()?.parse().ok()?);
            found.then_some(Sums { passed, failed })
        }))
    }

    fn add(&self, part: &str, sums: Sums, took: Duration) -> Result<(), String> {
        let line = format!("{part} {} {} {}\n", sums.passed, sums.failed, took.as_secs());
        let written = OpenOptions::new().create(true).append(true).open(&self.file);
        written
            .and_then(|mut file| file.write_all(line.as_bytes()))
            .map_err(|error| format!("{}: {error}", self.file.display()))
    }

    /// The sums of all parts that ran, in this call or an earlier one.
    fn closing(&self, area: &str, parts: &[Part]) -> Outcome {
        let mut total = Sums::default();
        let mut done = 0;
        for part in parts {
            if let Some(sums) = self.of(&part.key)? {
                done += 1;
                total.passed += sums.passed;
                total.failed += sums.failed;
            }
        }
        let rest = if done < parts.len() { "; the same command goes on" } else { "" };
        eprintln!(
            "{area}: {done} of {} parts are done{rest}; results are in {}",
            parts.len(),
            self.file.display()
        );
        let closing = format!("{} passed, {} failed", total.passed, total.failed);
        if total.failed == 0 { Ok(closing) } else { Err(closing) }
    }
}

/// The current commit id, with a hash of any uncommitted changes.
fn commit(root: &Path) -> Result<String, String> {
    let git = |arguments: &[&str]| {
        let output = Command::new("git").args(arguments).current_dir(root).output();
        output.map(|output| output.stdout).map_err(|error| format!("git: {error}"))
    };
    let commit =
        String::from_utf8_lossy(&git(&["rev-parse", "--short=12", "HEAD"])?).trim().to_owned();
    let changes = git(&["diff", "HEAD"])?;
    if changes.is_empty() {
        return Ok(commit);
    }
    let mut hash = Fnv::new();
    hash.add(&changes);
    Ok(format!("{commit}-{:016x}", hash.0))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_area_has_its_own_name() {
        let names = std::collections::BTreeSet::from_iter(areas().map(|area| area.name));
        assert_eq!(names.len(), areas().count());
    }

    #[test]
    fn counted_parts_cover_all_once() {
        let parts = Parts::Counted { total: 50, count: 20, run: "" }.all();
        let cut: Vec<_> = parts
            .iter()
            .map(|part| {
                part.environment.iter().map(|(_, value)| value.as_str()).collect::<Vec<_>>()
            })
            .collect();
        assert_eq!(cut, [vec!["0", "20"], vec!["20", "20"], vec!["40", "10"]]);
    }

    #[test]
    fn results_are_found_again_by_part() {
        let folder = headwater_testkit::TempDir::new("full");
        let results = Results { file: folder.join("kills.txt"), folder: folder.to_path_buf() };
        assert_eq!(results.of("0"), Ok(None));
        results.add("0", Sums { passed: 20, failed: 0 }, Duration::from_secs(9)).expect("room");
        results.add("20", Sums { passed: 19, failed: 1 }, Duration::from_secs(9)).expect("room");
        assert_eq!(results.of("20"), Ok(Some(Sums { passed: 19, failed: 1 })));
        assert_eq!(results.of("2"), Ok(None));
        let parts = Parts::Counted { total: 60, count: 20, run: "" }.all();
        assert_eq!(results.closing("kills", &parts), Err("39 passed, 1 failed".to_owned()));
    }
}
