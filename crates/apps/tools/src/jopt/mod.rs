//! An option parser compatible with joptsimple 5.0.4, which most of Kafka's tools use.
//!
//! All visible behaviour matches: the accepted syntax (`--name value`, `--name=value`, `-name value`, combined short options,
//! unambiguous prefixes where a tool allows them), the error messages, and the layout of the help page.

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

use std::fmt;

/// A command line error, with joptsimple's message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum OptionError {
    /// No option of this name.
    Unrecognized(String),
    /// An option that needs an argument is the last word.
    MissingArgument(String),
    /// Required options are missing.
    MissingRequired(Vec<String>),
    /// These options depend on another option that is missing.
    Unavailable(Vec<String>),
    /// An argument does not have the option's type.
    Conversion {
        argument: String,
        /// The option's names, separated by slashes.
        option: String,
    },
    /// A single-valued option has several arguments.
    Multiple(String),
}

impl OptionError {
    /// The exception's class, for tools that do not catch it.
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

impl fmt::Display for OptionError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unrecognized(option) => write!(f, "{option} is not a recognized option"),
            Self::MissingArgument(option) => write!(f, "Option {option} requires an argument"),
            Self::MissingRequired(options) => {
                write!(f, "Missing required option(s) [{}]", options.join(", "))
            }
            Self::Unavailable(options) => {
                let options = options.join(", ");
                write!(f, "Option(s) [{options}] are unavailable given other options on the command line")
            }
            Self::Conversion { argument, option } => {
                write!(f, "Cannot parse argument '{argument}' of option {option}")
            }
            Self::Multiple(option) => {
                write!(f, "Found multiple arguments for option {option}, but you asked for only one")
            }
        }
    }
}

impl std::error::Error for OptionError {}
