//! One argument of a tool (`ArgumentImpl`).

use super::Value;

/// Why an argument's value is invalid. The messages are argparse4j's, without the argument's name.
#[derive(Debug, thiserror::Error)]
pub(super) enum ValueError<'t> {
    #[error("could not convert '{text}' to {class} (For input string: \"{text}\")")]
    Malformed { text: &'t str, class: &'static str },
    #[error("could not convert '{text}' to Short (Value out of range. Value:\"{text}\" Radix:10)")]
    ShortOutOfRange { text: &'t str },
    #[error("could not convert '{text}' to Double (empty String)")]
    EmptyDouble { text: &'t str },
    #[error("invalid choice: '{text}' (choose from {choices})")]
    InvalidChoice { text: &'t str, choices: String },
}

/// The type of an argument's value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Text,
    /// A 16-bit integer.
    Short,
    /// A 32-bit integer.
    Integer,
    /// A 64-bit integer.
    Long,
    /// A floating-point number.
    Double,
    /// A path, normalized as by `java.io.File`.
    File,
}

/// The number of values that an argument takes (`nargs`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Count {
    /// The argument takes exactly one value, which is stored as a single value and not as a list.
    One,
    /// Zero or one value.
    Optional,
    /// Zero or more values.
    Any,
    /// One or more values.
    AtLeastOne,
    /// A list of exactly this many values.
    Exactly(usize),
}

impl Count {
    /// The minimum and maximum number of values.
    pub(super) fn range(self) -> (usize, usize) {
        match self {
            Self::One => (1, 1),
            Self::Optional => (0, 1),
            Self::Any => (0, usize::MAX),
            Self::AtLeastOne => (1, usize::MAX),
            Self::Exactly(count) => (count, count),
        }
    }

    pub(super) fn is_single(self) -> bool {
        matches!(self, Self::One | Self::Optional)
    }
}

/// The parser's action when it finds the argument.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Action {
    Store,
    Append,
    StoreTrue,
    Help,
    Show,
}

impl Action {
    pub(super) fn takes_text(self) -> bool {
        matches!(self, Self::Store | Self::Append)
    }
}

/// An argument: an option with its flags, or a positional one with its name.
#[derive(Clone, Debug)]
pub struct Argument {
    /// The flags including their hyphens, or the name of a positional argument.
    pub(super) names: &'static [&'static str],
    pub(super) is_option: bool,
    pub(super) kind: Kind,
    pub(super) count: Count,
    pub(super) action: Action,
    pub(super) required: bool,
    pub(super) choices: &'static [i32],
    pub(super) metavar: Option<&'static str>,
    pub(super) dest: Option<&'static str>,
    pub(super) default: Option<Value>,
    pub(super) help: String,
    /// The index of the argument's group.
    pub(super) group: Option<usize>,
    /// The line that `Action::Show` prints.
    pub(super) shown: String,
}

/// An option that takes one value.
pub fn option(flags: &'static [&'static str], help: impl Into<String>) -> Argument {
    Argument {
        names: flags,
        is_option: true,
        kind: Kind::Text,
        count: Count::One,
        action: Action::Store,
        required: false,
        choices: &[],
        metavar: None,
        dest: None,
        default: None,
        help: help.into(),
        group: None,
        shown: String::new(),
    }
}

/// An argument without a flag.
pub fn positional(name: &'static [&'static str; 1], help: impl Into<String>) -> Argument {
    Argument { is_option: false, ..option(name, help) }
}

impl Argument {
    /// Sets the value type.
    pub fn kind(self, kind: Kind) -> Self {
        Self { kind, ..self }
    }

    /// Sets how many command-line values the argument takes.
    pub fn count(self, count: Count) -> Self {
        Self { count, ..self }
    }

    /// Collects the values of a repeated option in a list.
    pub fn append(self) -> Self {
        Self { action: Action::Append, ..self }
    }

    /// Makes the option a boolean flag without a value.
    pub fn flag(self) -> Self {
        Self { action: Action::StoreTrue, default: Some(Value::Bool(false)), ..self }
    }

    /// Makes the option print `line` instead of running the tool.
    pub fn shows(self, line: impl Into<String>) -> Self {
        Self { action: Action::Show, shown: line.into(), ..self }
    }

    pub fn required(self) -> Self {
        Self { required: true, ..self }
    }

    /// Restricts the value to `choices`.
    pub fn choices(self, choices: &'static [i32]) -> Self {
        Self { choices, ..self }
    }

    /// Sets the name of the value in usage and help text.
    pub fn metavar(self, metavar: &'static str) -> Self {
        Self { metavar: Some(metavar), ..self }
    }

    /// Sets the name under which the value is stored.
    pub fn dest(self, dest: &'static str) -> Self {
        Self { dest: Some(dest), ..self }
    }

    /// Sets the value to use if the argument is absent.
    pub fn default(self, value: Value) -> Self {
        Self { default: Some(value), ..self }
    }

    pub(super) fn asks_for_help(self) -> Self {
        Self { action: Action::Help, ..self }
    }

    /// The name under which the value is stored. Defaults to the first long flag, or else the first
    /// name, with `_` for `-`.
    pub(super) fn dest_name(&self) -> String {
        if let Some(dest) = self.dest {
            return dest.to_owned();
        }
        let long = self.names.iter().find(|name| self.is_option && name.starts_with("--"));
        let name = long.copied().unwrap_or(self.names[0]);
        name.trim_start_matches('-').replace('-', "_")
    }

    /// The argument's name in error messages.
    pub(super) fn textual_name(&self) -> String {
        self.names.join("/")
    }

    /// The value to use if the argument is absent. The help option has none.
    pub(super) fn default_value(&self) -> Option<Value> {
        let keeps_list = !self.is_option && self.count.range().1 > 1;
        match &self.default {
            None if keeps_list => Some(Value::List(Vec::new())),
            default => default.clone(),
        }
    }

    /// Parses one value.
    pub(super) fn convert<'t>(&self, text: &'t str) -> Result<Value, ValueError<'t>> {
        let malformed = |class| ValueError::Malformed { text, class };
        let value = match self.kind {
            Kind::Text => Value::Text(text.to_owned()),
            Kind::File => Value::Text(file(text)),
            Kind::Short => match text.parse::<i32>().map(i16::try_from) {
                Ok(Ok(number)) => Value::Integer(i32::from(number)),
                Ok(Err(_)) => return Err(ValueError::ShortOutOfRange { text }),
                Err(_) => return Err(malformed("Short")),
            },
            Kind::Integer => Value::Integer(text.parse().map_err(|_| malformed("Integer"))?),
            Kind::Long => Value::Long(text.parse().map_err(|_| malformed("Long"))?),
            Kind::Double if text.trim().is_empty() => return Err(ValueError::EmptyDouble { text }),
            Kind::Double => {
                Value::Double(crate::java::parse_double(text).ok_or_else(|| malformed("Double"))?)
            }
        };
        match &value {
            Value::Integer(number)
                if !self.choices.is_empty() && !self.choices.contains(number) =>
            {
                Err(ValueError::InvalidChoice { text, choices: self.choice_text() })
            }
            _ => Ok(value),
        }
    }

    pub(super) fn choice_text(&self) -> String {
        let choices: Vec<String> = self.choices.iter().map(i32::to_string).collect();
        format!("{{{}}}", choices.join(","))
    }
}

/// Removes repeated and trailing slashes from a path.
fn file(text: &str) -> String {
    let mut path = String::new();
    for letter in text.chars() {
        if letter != '/' || !path.ends_with('/') {
            path.push(letter);
        }
    }
    if path.len() > 1 && path.ends_with('/') {
        path.pop();
    }
    path
}
