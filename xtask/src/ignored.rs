//! `cargo xtask ignored REASON`: prints a nextest filter for the tests that are ignored for a
//! reason. The suite that provides what those tests need runs them with this filter.

use crate::tidy::source::read_all;
use crate::{Outcome, workspace_root};

pub fn run(arguments: &[String]) -> Outcome {
    let [wanted] = arguments else { return Err("usage: ignored REASON".to_owned()) };

    let sources = read_all(&workspace_root())?;
    let tests = sources.iter().flat_map(|source| ignored_tests(&source.text));
    let names: Vec<&str> =
        tests.filter(|(reason, _)| reason == wanted).map(|(_, name)| name).collect();
    if names.is_empty() {
        return Err(format!("no test is ignored with the reason \"{wanted}\""));
    }

    crate::say(&format!("test(/(^|::)({})$/)", names.join("|")));
    Ok(format!("{} tests", names.len()))
}

/// The reason and the function name of each ignored test in a file.
fn ignored_tests(text: &str) -> impl Iterator<Item = (&str, &str)> {
    let mut lines = text.lines().map(str::trim);

    std::iter::from_fn(move || {
        let attribute = lines.find_map(|line| line.strip_prefix("#[ignore"))?;
        let reason = attribute.split('"').nth(1).unwrap_or_default();
        let function = lines.find_map(|it| it.trim_start_matches("async ").strip_prefix("fn "))?;
        Some((reason, function.split('(').next()?))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_reason_belongs_to_the_next_function() {
        let text = "#[ignore = \"needs A\"]\n#[test]\nfn a() {}\nfn b() {}\n#[ignore]\nasync fn c(";

        assert_eq!(Vec::from_iter(ignored_tests(text)), [("needs A", "a"), ("", "c")]);
    }

    /// No suite would run a test whose reason is misspelled.
    #[test]
    fn the_manual_says_what_runs_each_ignored_test() {
        let root = workspace_root();
        let page = std::fs::read_to_string(root.join("docs/development/testing.md")).unwrap();

        for source in read_all(&root).unwrap() {
            for (reason, name) in ignored_tests(&source.text) {
                assert!(page.contains(&format!("| `{reason}` |")), "{name}: \"{reason}\"");
            }
        }
    }
}
