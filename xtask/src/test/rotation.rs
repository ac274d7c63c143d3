//! The costly suites that take turns in continuous integration, which has an hour on two cores.

/// Each run has one of these groups, which cost about the same.
pub const GROUPS: &[&[&str]] = &[
    &["reference"],
    &["packages", "s3-server"],
    &["groups", "mysql-server"],
    &["command-line", "mongodb-server", "topology"],
    &["opensearch-server", "streams-groups", "streams-takeover"],
    &["command-line-files", "container", "first-hour"],
    &["connect", "planted-bugs", "quorum", "tiered-handover"],
];

/// Whether the run for a commit has a suite. The same commit always selects the same group.
pub fn includes(commit: &str, suite: &str) -> bool {
    let number = commit.get(..4).and_then(|digits| usize::from_str_radix(digits, 16).ok());
    let selected = number.unwrap_or(0) % GROUPS.len();

    GROUPS.iter().position(|group| group.contains(&suite)).is_none_or(|group| group == selected)
}

#[cfg(test)]
mod tests {
    use super::super::suites::SUITES;
    use super::*;

    #[test]
    fn commits_rotate_through_the_groups() {
        for name in GROUPS.concat() {
            let commits = (0..GROUPS.len()).map(|number| format!("ec{number:02x}a1"));

            assert_eq!(commits.filter(|commit| includes(commit, name)).count(), 1, "{name}");
            assert!(SUITES.iter().any(|suite| suite.name == name), "{name}");
        }
    }

    #[test]
    fn the_manual_lists_the_groups() {
        let page = include_str!("../../../docs/development/testing.md");

        for group in GROUPS {
            assert!(page.contains(&format!("- `{}`\n", group.join("`, `"))), "{group:?}");
        }
    }
}
