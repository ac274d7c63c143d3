//! Decides which build a test run uses. `xtask/cargo-checked` defines the two builds.

use std::path::Path;

use super::selection::Selection;

/// The environment variable that names the profile.
pub const VARIABLE: &str = "HEADWATER_TEST_PROFILE";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Profile {
    /// The default features, without clippy and without the tests of connectors and test tools.
    Basic,
    /// The whole workspace, which serves every suite.
    Checked,
}

impl Profile {
    /// `requested` is the value of [`VARIABLE`], which matters only for the basic suites. Without
    /// it, a checkout that has the complete build does not get a second one.
    pub fn choose(selection: &Selection, requested: Option<Self>, target: &Path) -> Self {
        match requested {
            _ if !selection.is_basic() => Self::Checked,
            Some(profile) => profile,
            None if target.join("checked/headwater").exists() => Self::Checked,
            None => Self::Basic,
        }
    }

    pub fn from_name(name: &str) -> Option<Self> {
        [Self::Basic, Self::Checked].into_iter().find(|profile| profile.name() == name)
    }

    /// The name of the cargo profile, and of its directory.
    pub fn name(self) -> &'static str {
        match self {
            Self::Basic => "basic",
            Self::Checked => "checked",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_suites_of_plain_test_use_the_smaller_build() {
        let choose =
            |selection, requested| Profile::choose(&selection, requested, "missing".as_ref());
        let names = |line: &str| line.split(' ').map(str::to_owned).collect();

        assert_eq!(choose(Selection::Basic, None), Profile::Basic);
        assert_eq!(choose(Selection::Named(names("unit")), None), Profile::Basic);
        assert_eq!(choose(Selection::Basic, Profile::from_name("checked")), Profile::Checked);
        assert_eq!(choose(Selection::Named(names("unit lint")), None), Profile::Checked);
        assert_eq!(choose(Selection::Among(names("unit")), None), Profile::Checked);
        assert_eq!(choose(Selection::All, Profile::from_name("basic")), Profile::Checked);
        assert_eq!(Profile::from_name("release"), None);
    }
}
