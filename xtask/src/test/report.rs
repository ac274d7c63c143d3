//! Adds up the results of a run, and names what the run left out.

use std::collections::BTreeMap;

use super::suites::{SUITES, Suite};
use super::sums::Sums;

/// The results of the suites that have ended.
#[derive(Default)]
pub struct Report {
    pub total: Sums,
    /// In CI, a check that cannot run is a failure.
    skips_fail: bool,
    /// The numbers of tests and suites that did not run, by reason.
    skipped: BTreeMap<String, u64>,
}

impl Report {
    pub fn new(skips_fail: bool) -> Self {
        Self { skips_fail, ..Self::default() }
    }

    /// Counts a suite and returns its sums. `skips` has a reason for each part that could not run.
    pub fn add(&mut self, mut sums: Sums, skips: &[&str]) -> Sums {
        if self.skips_fail {
            sums.failed += skips.len() as u64;
        } else {
            skips.iter().for_each(|reason| self.leave_out(reason));
        }

        self.total.passed += sums.passed;
        self.total.failed += sums.failed;
        sums
    }

    /// Counts a test or suite that this run is not expected to include.
    pub fn leave_out(&mut self, reason: &str) {
        *self.skipped.entry(reason.to_owned()).or_default() += 1;
    }

    /// A line for each reason to skip, with its count.
    pub fn skipped_lines(&self) -> impl Iterator<Item = String> {
        self.skipped.iter().map(|(reason, count)| format!("{count:>4} skipped: {reason}"))
    }

    pub fn closing_line(&self) -> String {
        let line = format!("{} passed, {} failed", self.total.passed, self.total.failed);
        match self.skipped.values().sum::<u64>() {
            0 => line,
            skipped => format!("{line}, {skipped} skipped"),
        }
    }
}

/// The names of the suites that are not among `selected`.
pub fn other_suites(selected: &[&Suite]) -> String {
    let others = SUITES.iter().filter(|suite| !selected.contains(suite));
    others.map(|suite| suite.name).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_skip_is_counted_and_fails_in_ci() {
        for (in_ci, closing) in
            [(false, "3 passed, 0 failed, 2 skipped"), (true, "3 passed, 1 failed, 1 skipped")]
        {
            let mut report = Report::new(in_ci);
            report.add(Sums { passed: 3, failed: 0 }, &["no micromamba"]);
            report.leave_out("needs Apache Kafka");

            assert_eq!(report.closing_line(), closing);
        }
    }
}
