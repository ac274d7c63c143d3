//! Decides which suites a command line runs.

use super::rotation::Turn;
use super::suites::{SUITES, Suite, When, listed, with_prerequisites};

/// The suites to run. Each selection includes their prerequisites.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Selection {
    /// `./test`: the suites that need only Rust and a C compiler.
    Basic,
    /// `--all`: every suite.
    All,
    /// `--rest`: those of `All` that `Basic` leaves out, with one [`Turn`] of the slow ones.
    Rest,
    /// The listed suites, except those that `--quick` or a control's recorded pass excludes.
    Among(Vec<String>),
    /// The listed suites.
    Named(Vec<String>),
}

impl Selection {
    /// The cargo profile of the run. Only the suites of `./test` can use that of `cargo run`.
    pub fn profile(&self, requested: Option<&str>) -> Result<&'static str, String> {
        match requested {
            None | Some("dev") if self.is_basic() => Ok("dev"),
            None | Some("dev" | "checked") => Ok("checked"),
            Some(name) => Err(format!("{} is dev or checked, not {name}", super::PROFILE_VARIABLE)),
        }
    }

    /// Whether the command is `./test`, or names only suites of it.
    fn is_basic(&self) -> bool {
        let is_basic =
            |name: &String| SUITES.iter().any(|it| it.name == name && it.when == When::Basic);

        match self {
            Self::Basic => true,
            Self::Named(names) => names.iter().all(is_basic),
            Self::All | Self::Rest | Self::Among(_) => false,
        }
    }

    /// The selected suites in the order of the table. Only `--rest` has a `turn`.
    pub fn suites(&self, quick: bool, turn: Option<&Turn>) -> Result<Vec<&'static Suite>, String> {
        if let Self::Named(names) = self
            && let Some(name) = names.iter().find(|name| SUITES.iter().all(|it| it.name != **name))
        {
            return Err(format!("there is no suite {name}\n{}", listed()));
        }

        Ok(with_prerequisites(|suite| {
            let is_due = !quick || matches!(suite.when, When::Basic | When::Quick);
            let has_turn = turn.is_none_or(|turn| turn.admits(suite));

            match self {
                Self::Basic => suite.when == When::Basic,
                Self::All => is_due,
                Self::Rest => is_due && has_turn && suite.when != When::Basic,
                Self::Among(names) => is_due && names.iter().any(|name| name == suite.name),
                Self::Named(names) => names.iter().any(|name| name == suite.name),
            }
        }))
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    fn names(selection: &Selection) -> BTreeSet<&'static str> {
        selection.suites(false, None).unwrap().iter().map(|suite| suite.name).collect()
    }

    #[test]
    fn the_basic_suites_install_nothing() {
        for suite in Selection::Basic.suites(false, None).unwrap() {
            assert_eq!(suite.when, When::Basic, "{}", suite.name);
            for installer in ["conformance/", "web/", "nextest"] {
                assert!(!suite.run.contains(installer), "{}", suite.name);
            }
        }
    }

    #[test]
    fn the_two_commands_of_ci_run_each_suite_once() {
        let (basic, rest) = (names(&Selection::Basic), names(&Selection::Rest));

        assert_eq!(&basic | &rest, names(&Selection::All));
        assert_eq!(&basic & &rest, BTreeSet::new());
    }

    #[test]
    fn only_rotating_suites_wait_for_their_turn() {
        let suites = Selection::Rest.suites(false, Some(&Turn::default())).unwrap();
        let fixed = SUITES.iter().filter(|it| it.when != When::Basic && !it.rotates());

        assert_eq!(suites, Vec::from_iter(fixed));
    }

    #[test]
    fn only_the_suites_of_plain_test_use_the_unoptimized_build() {
        let named = |line: &str| Selection::Named(line.split(' ').map(str::to_owned).collect());

        assert_eq!(Selection::Basic.profile(None), Ok("dev"));
        assert_eq!(named("unit").profile(None), Ok("dev"));
        assert_eq!(Selection::Basic.profile(Some("checked")), Ok("checked"));
        assert_eq!(named("unit lint").profile(None), Ok("checked"));
        assert_eq!(Selection::All.profile(Some("dev")), Ok("checked"));
        assert!(Selection::Basic.profile(Some("release")).is_err());
    }

    #[test]
    fn an_unknown_suite_is_refused() {
        assert!(Selection::Named(vec!["unti".to_owned()]).suites(false, None).is_err());
    }
}
