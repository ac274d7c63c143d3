//! Extracts check counts and failures from a suite's output.

/// The numbers of passed and failed checks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Sums {
    pub passed: u64,
    pub failed: u64,
}

/// A suite's counts: from its last `N passed, N failed` line, else from cargo's test summaries,
/// else from its exit code.
pub fn sums(output: &str, code: i32) -> Sums {
    let mut own = None;
    let mut cargo = None::<Sums>;
    for line in output.lines() {
        if let Some(found) = plain(line) {
            own = Some(found);
        } else if let Some(rest) = line.strip_prefix("test result: ") {
            let sum = cargo.get_or_insert_default();
            sum.passed += before(rest, "passed;");
            sum.failed += before(rest, "failed;");
        } else if line.trim_start().starts_with("Summary [") {
            // nextest: `Summary [ 1.2s] 9 tests run: 7 passed (1 slow), 1 failed, 1 timed out, 3
            // skipped`.
            let line = line.replace(',', "");
            let sum = cargo.get_or_insert_default();
            sum.passed += before(&line, "passed");
            sum.failed += before(&line, "failed") + before(&line, "timed");
        }
    }

    let passed = u64::from(code == 0 && skips(output).is_empty());
    let mut sums = own.or(cargo).unwrap_or(Sums { passed, failed: 0 });
    if code != 0 && sums.failed == 0 && skipped(output, code).is_none() {
        sums.failed = 1;
    }
    sums
}

fn plain(line: &str) -> Option<Sums> {
    let (passed, failed) = line.strip_suffix(" failed")?.split_once(" passed, ")?;
    Some(Sums { passed: passed.parse().ok()?, failed: failed.parse().ok()? })
}

/// The number before a word.
fn before(line: &str, word: &str) -> u64 {
    let words: Vec<&str> = line.split_whitespace().collect();
    words.windows(2).find(|pair| pair[1] == word).and_then(|pair| pair[0].parse().ok()).unwrap_or(0)
}

/// Lines that say what failed, at most `count`.
pub fn failures(output: &str, count: usize) -> Vec<&str> {
    let previous = std::iter::once("").chain(output.lines());
    // A panic's message is on the line after its location.
    let shown = previous
        .zip(output.lines())
        .filter(|(previous, line)| tells_of_failure(line) || previous.contains("panicked at"));
    shown.map(|(_, line)| line).take(count).collect()
}

/// The reason why a suite's set-up failed, if that happened before any check failed. Only then may
/// the suite run again: any other failure may be a lost record, and a retry would hide it.
pub fn failed_setup(output: &str) -> Option<&str> {
    output
        .lines()
        .take_while(|line| !tells_of_failure(line))
        .find_map(|line| line.strip_prefix("SETUP FAILED: "))
}

/// The reason why a suite was skipped, if `skip` of `conformance/lib/env.sh` ended it and no check
/// had failed.
fn skipped(output: &str, code: i32) -> Option<&str> {
    let reason = skips(output).pop();
    reason.filter(|_| code == 77 && failures(output, 1).is_empty())
}

/// The reason for each part of a suite that could not run.
pub fn skips(output: &str) -> Vec<&str> {
    output.lines().filter_map(|line| line.strip_prefix("SKIPPED: ")).collect()
}

/// The reason for each test that `cargo test` ignored.
pub fn ignored(output: &str) -> impl Iterator<Item = &str> {
    output.lines().filter_map(|line| Some(line.split_once(" ... ignored, ")?.1))
}

fn tells_of_failure(line: &str) -> bool {
    let check = line.trim_start();
    let check = match check.split_once(": ") {
        Some((client, rest)) if !client.contains(' ') => rest,
        _ => check,
    };
    check.starts_with("FAIL ")
        || check.starts_with("TIMEOUT [")
        || line.starts_with("test ") && line.ends_with("FAILED")
        || line.contains("panicked at")
        || line.starts_with("error")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sums_come_from_the_suite_or_cargo_or_the_exit_code() {
        let cargo = "test result: ok. 3 passed; 0 failed; 1 ignored;\ntest result: FAILED. 4 \
                     passed; 2 failed; 0 ignored;\n";
        let cases = [
            ("a: 2 passed, 0 failed (3 s)\n7 passed, 1 failed\n", 1, 7, 1),
            (cargo, 101, 7, 2),
            ("   Summary [ 1.2s] 9 tests run: 9 passed, 3 skipped\n", 0, 9, 0),
            (
                "   Summary [ 1.2s] 9 tests run: 6 passed (1 slow), 2 failed, 1 timed out, 3 \
                 skipped\n",
                100,
                6,
                3,
            ),
            ("7 passed, 0 failed\nand then it died\n", 1, 7, 1),
            ("nothing to say\n", 0, 1, 0),
            ("", 2, 0, 1),
            ("SKIPPED: no root\n", 0, 0, 0),
            ("2 passed, 0 failed\nSKIPPED: no root\n", 77, 2, 0),
        ];
        for (output, code, passed, failed) in cases {
            assert_eq!(sums(output, code), Sums { passed, failed }, "{output}");
        }
    }

    #[test]
    fn failure_lines_are_extracted() {
        let output = "ok a\n  kcat: FAIL b why\nFAIL c\ntest x::y ... FAILED\ntest x::z ... ok\n\
                      thread 'q' panicked at z.rs:1\nthe message\nerror[E0001]: no\nfine: all\n";
        assert_eq!(
            failures(output, 10),
            [
                "  kcat: FAIL b why",
                "FAIL c",
                "test x::y ... FAILED",
                "thread 'q' panicked at z.rs:1",
                "the message",
                "error[E0001]: no"
            ]
        );
        assert_eq!(failures(output, 1).len(), 1);
    }

    #[test]
    fn ignored_tests_are_found_with_their_reasons() {
        let output = "test a ... ok\ntest b::c ... ignored, needs Redis\n";
        assert_eq!(Vec::from_iter(ignored(output)), ["needs Redis"]);
    }

    #[test]
    fn only_a_failed_setup_is_retried() {
        assert_eq!(
            failed_setup("ok a\nSETUP FAILED: no free port\nFAIL b\n"),
            Some("no free port")
        );
        assert_eq!(failed_setup("FAIL a record is lost\nSETUP FAILED: no free port\n"), None);
        assert_eq!(failed_setup("test kill ... FAILED\n"), None);
        assert_eq!(failed_setup(""), None);
    }

    #[test]
    fn a_skip_needs_its_exit_code_its_reason_and_no_failure() {
        assert_eq!(skipped("SKIPPED: no micromamba\n", 77), Some("no micromamba"));
        assert_eq!(skipped("SKIPPED: no micromamba\n", 1), None);
        assert_eq!(skipped("FAIL a\nSKIPPED: no micromamba\n", 77), None);
        assert_eq!(skipped("", 77), None);
    }
}
