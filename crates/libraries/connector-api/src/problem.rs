//! The problems that validation finds in a connector's configuration.

use headwater_connect_data::{ConfigProblem, ConnectError};

/// A validation error or warning about one connector setting.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    /// The name of the setting.
    pub setting: String,
    /// A sentence that names the setting. It must not contain a password.
    pub message: String,
    /// A warning is shown, but does not prevent the connector from being created.
    pub is_warning: bool,
}

impl Problem {
    /// Creates a validation error, which prevents the connector from being created.
    pub fn error(setting: impl Into<String>, message: impl Into<String>) -> Self {
        Self { setting: setting.into(), message: message.into(), is_warning: false }
    }

    /// Creates a warning about a setting. It is shown to the user but does not fail validation.
    pub fn warning(setting: impl Into<String>, message: impl Into<String>) -> Self {
        Self { is_warning: true, ..Self::error(setting, message) }
    }
}

impl From<ConfigProblem> for Problem {
    fn from(problem: ConfigProblem) -> Self {
        Self::error(problem.name, problem.message)
    }
}

impl From<Problem> for ConnectError {
    fn from(problem: Problem) -> Self {
        Self::config(problem.message)
    }
}
