//! The definition of one setting, and the check of its value.

use crate::{ConnectError, Result};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SettingType {
    Boolean,
    String,
    Short,
    Int,
    Long,
    Double,
    /// Items separated by commas.
    List,
    Class,
    /// A string that is never shown.
    Password,
}

impl SettingType {
    /// Returns the name of this setting type in the Connect REST API, such as `BOOLEAN`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Boolean => "BOOLEAN",
            Self::String => "STRING",
            Self::Short => "SHORT",
            Self::Int => "INT",
            Self::Long => "LONG",
            Self::Double => "DOUBLE",
            Self::List => "LIST",
            Self::Class => "CLASS",
            Self::Password => "PASSWORD",
        }
    }

    fn check(self, value: &str) -> Result<()> {
        let is_valid = match self {
            Self::Boolean
                if !value.eq_ignore_ascii_case("true") && !value.eq_ignore_ascii_case("false") =>
            {
                return Err(ConnectError::config("Expected value to be either true or false"));
            }
            Self::Short => value.parse::<i16>().is_ok(),
            Self::Int => value.parse::<i32>().is_ok(),
            Self::Long => value.parse::<i64>().is_ok(),
            Self::Double => value.parse::<f64>().is_ok(),
            _ => true,
        };
        if is_valid {
            Ok(())
        } else {
            Err(ConnectError::config(format!("Not a number of type {}", self.name())))
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Importance {
    High,
    Medium,
    Low,
}

impl Importance {
    /// The importance level's name in the Connect REST API.
    pub fn name(self) -> &'static str {
        match self {
            Self::High => "HIGH",
            Self::Medium => "MEDIUM",
            Self::Low => "LOW",
        }
    }
}

/// Whether Headwater implements, ignores or rejects a setting of the corresponding Java plugin.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Support {
    Obeyed,
    /// The setting only tunes the Java implementation. Any value is accepted.
    Ignored,
    /// Ignoring the setting would change the data. Only an empty value and the default are
    /// accepted; the string is the reason.
    Refused(String),
}

/// A rule for a value that has the right type. For a list, `OneOf`, `OneOfIgnoreCase` and `Regex`
/// apply to each item.
#[derive(Debug, Clone, Copy)]
pub enum Validator {
    AtLeast(i64),
    Between(i64, i64),
    OneOf(&'static [&'static str]),
    OneOfIgnoreCase(&'static [&'static str]),
    NonEmpty,
    Regex,
    /// One regular expression, which may have look-around and backreferences.
    BacktrackingRegex,
    /// A custom validation function. It receives the setting's trimmed value, and returns a
    /// configuration error if it is invalid.
    Custom(fn(&str) -> Result<()>),
}

impl Validator {
    fn check(self, setting_type: SettingType, value: &str) -> Result<()> {
        let items = if setting_type == SettingType::List { split_list(value) } else { vec![value] };
        let number = value.parse::<f64>().unwrap_or_default();

        match self {
            Self::AtLeast(min) | Self::Between(min, _) if number < min as f64 => {
                Err(ConnectError::config(format!("Value must be at least {min}")))
            }
            Self::Between(_, max) if number > max as f64 => {
                Err(ConnectError::config(format!("Value must be no more than {max}")))
            }
            Self::OneOf(valid) if !items.iter().all(|item| valid.contains(item)) => {
                Err(ConnectError::config(format!("String must be one of: {}", valid.join(", "))))
            }
            Self::OneOfIgnoreCase(valid)
                if !items
                    .iter()
                    .all(|item| valid.iter().any(|valid| valid.eq_ignore_ascii_case(item))) =>
            {
                Err(ConnectError::config(format!(
                    "String must be one of (case insensitive): {}",
                    valid.join(", ")
                )))
            }
            Self::NonEmpty if items.is_empty() => Err(ConnectError::config("Empty list")),
            Self::NonEmpty if value.is_empty() => {
                Err(ConnectError::config("String must be non-empty"))
            }
            Self::Regex => {
                items.iter().try_for_each(|item| crate::java::full_match_regex(item).map(drop))
            }
            Self::BacktrackingRegex => crate::java::backtracking_full_match_regex(value).map(drop),
            Self::Custom(check) => check(value),
            _ => Ok(()),
        }
    }
}

pub(super) fn split_list(value: &str) -> Vec<&str> {
    if value.trim().is_empty() { Vec::new() } else { value.split(',').map(str::trim).collect() }
}

/// The definition of a Connect setting. By default a setting is optional, has no default value, has
/// medium importance, and is implemented rather than ignored or rejected.
#[derive(Debug, Clone)]
#[must_use]
pub struct Setting {
    /// The setting's name, in which `*` matches any text.
    pub name: String,
    pub setting_type: SettingType,
    pub required: bool,
    pub default: Option<String>,
    pub validator: Option<Validator>,
    pub importance: Importance,
    pub group: Option<String>,
    pub display_name: Option<String>,
    pub documentation: String,
    pub support: Support,
}

macro_rules! constructors {
    ($($function:ident => $variant:ident),*) => {$(
        pub fn $function(name: impl Into<String>) -> Self {
            Self::new(name, SettingType::$variant)
        }
    )*};
}

impl Setting {
    pub fn new(name: impl Into<String>, setting_type: SettingType) -> Self {
        Self {
            name: name.into(),
            setting_type,
            required: false,
            default: None,
            validator: None,
            importance: Importance::Medium,
            group: None,
            display_name: None,
            documentation: String::new(),
            support: Support::Obeyed,
        }
    }

    constructors!(
        boolean => Boolean,
        string => String,
        short => Short,
        int => Int,
        long => Long,
        double => Double
    );
    constructors!(list => List, class => Class, password => Password);

    /// Marks the setting as required, which also gives it high importance.
    pub fn required(mut self) -> Self {
        self.required = true;
        self.high()
    }

    pub fn default(mut self, value: impl ToString) -> Self {
        self.default = Some(value.to_string());
        self
    }

    pub fn validator(mut self, validator: Validator) -> Self {
        self.validator = Some(validator);
        self
    }

    /// Accepts these values, in any case. [`crate::Config`] returns the spelling given here.
    pub fn one_of(self, values: &'static [&'static str]) -> Self {
        self.validator(Validator::OneOfIgnoreCase(values))
    }

    /// Restricts the setting to these values, compared case-sensitively.
    pub fn one_of_exactly(self, values: &'static [&'static str]) -> Self {
        self.validator(Validator::OneOf(values))
    }

    pub fn at_least(self, min: i64) -> Self {
        self.validator(Validator::AtLeast(min))
    }

    pub fn between(self, min: i64, max: i64) -> Self {
        self.validator(Validator::Between(min, max))
    }

    pub fn non_empty(self) -> Self {
        self.validator(Validator::NonEmpty)
    }

    pub fn checked_by(self, check: fn(&str) -> Result<()>) -> Self {
        self.validator(Validator::Custom(check))
    }

    pub fn high(mut self) -> Self {
        self.importance = Importance::High;
        self
    }

    pub fn low(mut self) -> Self {
        self.importance = Importance::Low;
        self
    }

    pub fn group(mut self, group: impl Into<String>) -> Self {
        self.group = Some(group.into());
        self
    }

    pub fn display_name(mut self, name: impl Into<String>) -> Self {
        self.display_name = Some(name.into());
        self
    }

    pub fn doc(mut self, documentation: impl Into<String>) -> Self {
        self.documentation = documentation.into();
        self
    }

    pub fn ignored(mut self) -> Self {
        self.support = Support::Ignored;
        self.low()
    }

    pub fn refused(mut self, reason: impl Into<String>) -> Self {
        self.support = Support::Refused(reason.into());
        self.low()
    }

    /// The values that a form offers.
    pub fn recommended_values(&self) -> &'static [&'static str] {
        match self.validator {
            Some(Validator::OneOf(values) | Validator::OneOfIgnoreCase(values)) => values,
            _ => &[],
        }
    }

    pub fn is_pattern(&self) -> bool {
        self.name.contains('*')
    }

    pub fn matches(&self, name: &str) -> bool {
        let Some((prefix, rest)) = self.name.split_once('*') else { return self.name == name };
        let (middle, suffix) = rest.rsplit_once('*').unwrap_or(("", rest));
        let inner = name.strip_prefix(prefix).and_then(|name| name.strip_suffix(suffix));
        inner
            .and_then(|inner| {
                middle.split('*').try_fold(inner, |inner, part| Some(inner.split_once(part)?.1))
            })
            .is_some()
    }

    /// Checks the value given for `name`, with Kafka's messages.
    pub fn check(&self, name: &str, value: Option<&str>) -> Result<()> {
        let Some(value) = value.map(str::trim) else {
            let missing =
                format!("Missing required configuration \"{name}\" which has no default value.");
            return if self.required { Err(ConnectError::config(missing)) } else { Ok(()) };
        };

        match &self.support {
            Support::Ignored => return Ok(()),
            Support::Refused(reason) => {
                let is_default = self
                    .default
                    .as_deref()
                    .is_some_and(|default| default.eq_ignore_ascii_case(value));
                let refusal = format!("The setting {name} is not supported: {reason}");
                return if value.is_empty() || is_default {
                    Ok(())
                } else {
                    Err(ConnectError::config(refusal))
                };
            }
            Support::Obeyed => {}
        }

        let shown = if self.setting_type == SettingType::Password { "[hidden]" } else { value };
        (self.setting_type.check(value))
            .and_then(|()| {
                self.validator.map_or(Ok(()), |validator| validator.check(self.setting_type, value))
            })
            .map_err(|error| {
                error.context(format_args!("Invalid value {shown} for configuration {name}"))
            })
    }
}
