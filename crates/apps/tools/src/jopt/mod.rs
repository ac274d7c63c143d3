//! An option parser compatible with joptsimple 5.0.4, which most of Kafka's tools use.
//!
//! All visible behaviour matches: the accepted syntax (`--name value`, `--name=value`,
//! `-name value`, combined short options, unambiguous prefixes where a tool allows them), the error
//! messages, and the layout of the help page.

use crate::console::{Stop, Thrown};

mod help;
mod line_break;
mod names;
mod parse;
mod row;
mod set;

pub use help::help;
pub use line_break::parts as line_parts;
pub use names::Names;
pub use parse::parse;
pub use row::{Argument, Kind, Row, flag, takes, takes_maybe};
pub use set::OptionSet;

/// A command line error, with joptsimple's message.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum OptionError {
    /// No option of this name.
    #[error("{0} is not a recognized option")]
    Unrecognized(String),
    /// An option that needs an argument is the last word.
    #[error("Option {0} requires an argument")]
    MissingArgument(String),
    /// Required options are missing.
    #[error("Missing required option(s) [{}]", .0.join(", "))]
    MissingRequired(Vec<String>),
    /// These options depend on another option that is missing.
    #[error(
        "Option(s) [{}] are unavailable given other options on the command line", .0.join(", ")
    )]
    Unavailable(Vec<String>),
    /// An argument does not have the option's type.
    #[error("Cannot parse argument '{argument}' of option {option}")]
    Conversion {
        argument: String,
        /// The option's names, separated by slashes.
        option: String,
    },
    /// A single-valued option has several arguments.
    #[error("Found multiple arguments for option {0}, but you asked for only one")]
    Multiple(String),
}

impl OptionError {
    /// Returns the name of the Java exception class for this option error. It is printed by the
    /// tools whose Kafka originals do not catch the exception.
    pub fn class(&self) -> &'static str {
        match self {
            Self::Unrecognized(_) => "joptsimple.UnrecognizedOptionException",
            Self::MissingArgument(_) => "joptsimple.OptionMissingRequiredArgumentException",
            Self::MissingRequired(_) => "joptsimple.MissingRequiredOptionsException",
            Self::Unavailable(_) => "joptsimple.UnavailableOptionException",
            Self::Conversion { .. } => "joptsimple.OptionArgumentConversionException",
            Self::Multiple(_) => "joptsimple.MultipleArgumentsForOptionException",
        }
    }
}

impl From<OptionError> for Thrown {
    fn from(error: OptionError) -> Self {
        Self::new(error.class(), error.to_string())
    }
}

impl From<OptionError> for Stop {
    fn from(error: OptionError) -> Self {
        Self::Thrown(error.into())
    }
}
