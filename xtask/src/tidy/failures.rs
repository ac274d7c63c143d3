//! Checks `docs/development/failures.md` against the tests: each row says correctly whether a test
//! covers it, and each row id in a test name exists.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use super::Finding;
use super::source::Source;

const PAGE: &str = "docs/development/failures.md";

/// The prefix of a row's last cell if no test covers it. The reason follows.
const UNTESTED: &str = "–";

/// Compares the page with the names of all tests.
pub fn check(root: &Path, sources: &[Source], findings: &mut Vec<Finding>) -> Result<(), String> {
    let page =
        std::fs::read_to_string(root.join(PAGE)).map_err(|error| format!("{PAGE}: {error}"))?;
    compare(&rows(&page), sources, findings);
    Ok(())
}

/// Maps each row's lower-case id to its line number and whether it is marked untested.
fn rows(page: &str) -> BTreeMap<String, (usize, bool)> {
    let mut rows = BTreeMap::new();
    for (index, line) in page.lines().enumerate() {
        let cells: Vec<&str> = line.split('|').map(str::trim).collect();
        if let [_, number, .., last, _] = *cells
            && is_number(&number.to_lowercase())
        {
            rows.insert(number.to_lowercase(), (index + 1, last.starts_with(UNTESTED)));
        }
    }
    rows
}

fn compare(
    rows: &BTreeMap<String, (usize, bool)>,
    sources: &[Source],
    findings: &mut Vec<Finding>,
) {
    let mut finding = |path: &str, line, what| {
        findings.push(Finding { path: path.to_owned(), line, rule: "failures", what });
    };
    let mut shown = BTreeSet::new();
    for source in sources {
        for (line, name) in tests(&source.code) {
            for number in name.split('_').take_while(|part| is_number(part)) {
                if !rows.contains_key(number) {
                    let what = format!("`{name}` names a failure that {PAGE} does not have");
                    finding(&source.path, line, what);
                }
                shown.insert(number.to_owned());
            }
        }
    }
    for (number, (line, untested)) in rows {
        if *untested == shown.contains(number) {
            let what = if *untested { "a test shows it" } else { "no test has its number" };
            finding(PAGE, *line, format!("{}: {what}", number.to_uppercase()));
        }
    }
}

/// Whether `text` is a row id: a letter and one or two digits.
fn is_number(text: &str) -> bool {
    let mut characters = text.chars();
    characters.next().is_some_and(|letter| letter.is_ascii_lowercase())
        && (2..=3).contains(&text.len())
        && characters.all(|digit| digit.is_ascii_digit())
}

/// The `#[test]` functions, with their line numbers.
fn tests(code: &str) -> Vec<(usize, &str)> {
    let mut found = Vec::new();
    let mut is_test = false;
    for (index, line) in code.lines().map(str::trim).enumerate() {
        if line.starts_with("#[test]") {
            is_test = true;
        } else if let Some((_, name)) = line.split_once("fn ").filter(|_| is_test) {
            found.push((index + 1, name.split('(').next().unwrap_or(name)));
            is_test = false;
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    const PAGE: &str = "| | What | Hold | |\n| --- | --- | --- | --- |\n| D1 | a | b | |\n| D2 | a \
                        | b | – c |\n| D3 | a | b | |";

    fn findings(tests: &str) -> Vec<String> {
        let source = Source::new("crates/core/x/tests/it/main.rs".to_owned(), tests.to_owned());
        let mut findings = Vec::new();
        compare(&rows(PAGE), &[source], &mut findings);
        findings.into_iter().map(|finding| format!("{}: {}", finding.line, finding.what)).collect()
    }

    #[test]
    fn matching_rows_and_tests_are_accepted() {
        let tests = "#[test]\nfn d1_d3_torn() {}\n#[test]\nfn u64_is_read_as_a_name_of_a_type() {}";
        assert_eq!(
            findings(tests),
            ["4: `u64_is_read_as_a_name_of_a_type` names a failure that \
              docs/development/failures.md does not have"]
        );
        assert!(findings("#[test]\nfn d1_d3_torn() {}\nfn d9_no_test() {}").is_empty());
    }

    #[test]
    fn each_kind_of_difference_is_found() {
        let found = findings("#[test]\n#[ignore]\nfn d2_power() {}\n#[test]\nfn d1_d7_torn() {}");
        assert_eq!(
            found,
            [
                "5: `d1_d7_torn` names a failure that docs/development/failures.md does not have",
                "4: D2: a test shows it",
                "5: D3: no test has its number",
            ]
        );
    }
}
