//! The recorded time of each suite, by which a run of CI is kept within its budget.
//!
//! Each run writes the recorded times, updated by those of its passing suites, beside its logs.
//! Copying that file over [`RECORD`] records them.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::io;
use std::path::Path;
use std::time::Duration;

use super::process::Ended;
use super::suites::SUITES;

/// The committed times, relative to the repository's root.
pub const RECORD: &str = "xtask/suite-times.tsv";

/// The time of a suite that has not been recorded yet.
const ASSUMED: Duration = Duration::from_secs(180);

/// The elapsed and the CPU seconds of each suite.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Times(BTreeMap<String, (u64, u64)>);

impl Times {
    /// Reads the files that exist. A later file overrides an earlier one.
    pub fn read(files: &[&Path]) -> Self {
        let texts = Vec::from_iter(files.iter().flat_map(std::fs::read_to_string));
        let rows = texts.iter().flat_map(|text| text.lines()).filter_map(|line| {
            let [name, elapsed, cpu] = Vec::from_iter(line.split('\t'))[..] else { return None };
            Some((name.to_owned(), (elapsed.parse().ok()?, cpu.parse().ok()?)))
        });

        Self(rows.collect())
    }

    pub fn elapsed(&self, suite: &str) -> Duration {
        self.0.get(suite).map_or(ASSUMED, |(seconds, _)| Duration::from_secs(*seconds))
    }

    pub fn set(&mut self, suite: &str, ended: Ended) {
        self.0.insert(suite.to_owned(), (ended.took.as_secs(), ended.processor.as_secs()));
    }

    /// Writes the times in the order of the table, without those of suites that are gone.
    pub fn write(&self, file: &Path) -> io::Result<()> {
        let mut text = "suite\tseconds\tCPU seconds\n".to_owned();
        for suite in SUITES.iter() {
            if let Some((elapsed, cpu)) = self.0.get(suite.name) {
                // Writing to a string cannot fail.
                let _ = writeln!(text, "{}\t{elapsed}\t{cpu}", suite.name);
            }
        }

        std::fs::write(file, text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_updates_the_recorded_times() {
        let directory = headwater_testkit::TempDir::new("times");
        let (record, measured) = (directory.join("record"), directory.join("measured"));
        std::fs::write(&record, "unit\t50\t70\nkills\t90\t10\ngone\t1\t1\n").unwrap();

        let mut times = Times::read(&[&record, &measured]);
        let (took, processor) = (Duration::from_secs(60), Duration::from_secs(8));
        times.set("kills", Ended { code: 0, took, processor });
        times.write(&measured).unwrap();

        let text = std::fs::read_to_string(&measured).unwrap();
        assert_eq!(text, "suite\tseconds\tCPU seconds\nunit\t50\t70\nkills\t60\t8\n");
        assert_eq!(Times::read(&[&record, &measured]).elapsed("kills"), took);
        assert_eq!(times.elapsed("docs"), ASSUMED);
    }
}
