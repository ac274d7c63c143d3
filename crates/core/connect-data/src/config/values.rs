//! The types of the fields in [`crate::settings!`].

use std::fmt;
use std::ops::Deref;
use std::sync::Arc;
use std::time::Duration;

use regex::Regex;

use super::setting::split_list;
use super::{ConfigProblem, Validator};
use crate::java::SimpleDateFormat;
use crate::{ConnectError, ErrorKind};

/// The text of one setting.
#[derive(Clone, Copy)]
pub struct RawValue<'a> {
    pub name: &'a str,
    /// The trimmed value, or else the default, or else empty.
    pub text: &'a str,
    /// The value as the user wrote it.
    pub original: Option<&'a str>,
}

impl RawValue<'_> {
    pub fn invalid(&self, reason: impl fmt::Display) -> ConfigProblem {
        ConfigProblem::invalid(self.name, reason)
    }
}

/// A type that the value of a setting can have.
pub trait FromSetting: Sized {
    /// The default validator for settings of this type, used unless a setting specifies its own.
    const VALIDATOR: Option<Validator> = None;
    /// Whether the type can hold a password: `Debug` must not show it.
    const IS_SECRET: bool = false;

    fn parse(value: RawValue<'_>) -> Result<Self, ConfigProblem>;
}

macro_rules! from_str {
    ($($type:ty),*) => {$(
        impl FromSetting for $type {
            fn parse(value: RawValue<'_>) -> Result<Self, ConfigProblem> {
                value.text.parse().map_err(|error| value.invalid(error))
            }
        }
    )*};
}

from_str!(String, i16, i32, i64, u16, u32, u64, usize);

impl FromSetting for bool {
    fn parse(value: RawValue<'_>) -> Result<Self, ConfigProblem> {
        value.text.to_ascii_lowercase().parse().map_err(|error| value.invalid(error))
    }
}

impl FromSetting for Arc<str> {
    fn parse(value: RawValue<'_>) -> Result<Self, ConfigProblem> {
        Ok(value.text.into())
    }
}

/// Parses a duration from milliseconds.
impl FromSetting for Duration {
    fn parse(value: RawValue<'_>) -> Result<Self, ConfigProblem> {
        u64::parse(value).map(Self::from_millis)
    }
}

/// A Java pattern that must match a whole text.
impl FromSetting for Regex {
    const VALIDATOR: Option<Validator> = Some(Validator::Regex);

    fn parse(value: RawValue<'_>) -> Result<Self, ConfigProblem> {
        crate::java::full_match_regex(value.text).map_err(|reason| value.invalid(reason))
    }
}

/// A Java pattern that must match a whole text, and may have look-around and backreferences.
impl FromSetting for headwater_java_regex::Regex {
    const VALIDATOR: Option<Validator> = Some(Validator::BacktrackingRegex);

    fn parse(value: RawValue<'_>) -> Result<Self, ConfigProblem> {
        crate::java::backtracking_full_match_regex(value.text)
            .map_err(|reason| value.invalid(reason))
    }
}

/// An optional setting, which is `None` if its value is missing or empty.
impl<T: FromSetting> FromSetting for Option<T> {
    const VALIDATOR: Option<Validator> = T::VALIDATOR;
    const IS_SECRET: bool = T::IS_SECRET;

    fn parse(value: RawValue<'_>) -> Result<Self, ConfigProblem> {
        (!value.text.is_empty()).then(|| T::parse(value)).transpose()
    }
}

impl<T: FromSetting> FromSetting for Vec<T> {
    const VALIDATOR: Option<Validator> = T::VALIDATOR;

    fn parse(value: RawValue<'_>) -> Result<Self, ConfigProblem> {
        split_list(value.text)
            .into_iter()
            .map(|text| T::parse(RawValue { text, ..value }))
            .collect()
    }
}

/// A value that is not trimmed, such as a separator.
#[derive(Clone, Debug)]
pub struct Verbatim(pub String);

impl FromSetting for Verbatim {
    fn parse(value: RawValue<'_>) -> Result<Self, ConfigProblem> {
        Ok(Self(value.original.unwrap_or(value.text).to_owned()))
    }
}

/// A password. It has no `Display`, and `Debug` hides it.
#[derive(Clone)]
pub struct Secret(String);

impl Secret {
    /// Returns the secret as plain text, trimmed of surrounding white space as in Kafka.
    pub fn expose(&self) -> &str {
        self.0.trim()
    }

    /// Returns the secret's text without trimming leading or trailing whitespace, which is how
    /// Debezium reads it.
    pub fn expose_verbatim(&self) -> &str {
        &self.0
    }
}

impl FromSetting for Secret {
    const IS_SECRET: bool = true;

    fn parse(value: RawValue<'_>) -> Result<Self, ConfigProblem> {
        Verbatim::parse(value).map(|text| Self(text.0))
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("[hidden]")
    }
}

/// A value with the name of its setting, for messages and for settings that have two names.
#[derive(Clone, Debug, Default)]
pub struct Named<T> {
    pub name: String,
    pub value: T,
    /// Whether the user gave a value, even an empty one.
    pub is_set: bool,
}

impl<T> Named<T> {
    pub fn invalid(&self, reason: impl fmt::Display) -> ConfigProblem {
        ConfigProblem::invalid(&self.name, reason)
    }

    /// Chooses between a setting and its alias: returns `alias` if the user set only that one,
    /// otherwise this setting.
    pub fn or_alias<'a>(&'a self, alias: &'a Self) -> &'a Self {
        if alias.is_set && !self.is_set { alias } else { self }
    }
}

impl<T> Named<Option<T>> {
    /// The setting's value, or an error which says that `cause` requires the setting.
    pub fn required_by(&self, cause: impl fmt::Display) -> Result<&T, ConfigProblem> {
        self.value
            .as_ref()
            .ok_or_else(|| ConfigProblem::new(&self.name, format!("{cause} needs {}.", self.name)))
    }
}

impl<T> Deref for Named<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.value
    }
}

impl<T: FromSetting> FromSetting for Named<T> {
    const VALIDATOR: Option<Validator> = T::VALIDATOR;
    const IS_SECRET: bool = T::IS_SECRET;

    fn parse(value: RawValue<'_>) -> Result<Self, ConfigProblem> {
        Ok(Self {
            name: value.name.to_owned(),
            value: T::parse(value)?,
            is_set: value.original.is_some(),
        })
    }
}

/// Implements [`FromSetting`] with a `fn(&str) -> Result<Type, ConnectError>`, which also validates
/// the setting.
#[macro_export]
macro_rules! parsed_by {
    ($type:ty, $parse:path) => {
        impl $crate::FromSetting for $type {
            const VALIDATOR: Option<$crate::Validator> =
                Some($crate::Validator::Custom(|text| $parse(text).map(drop)));

            fn parse(
                value: $crate::RawValue<'_>,
            ) -> ::std::result::Result<Self, $crate::ConfigProblem> {
                $parse(value.text).map_err(|reason| value.invalid(reason))
            }
        }
    };
}

parsed_by!(SimpleDateFormat, parse_date_format);

fn parse_date_format(pattern: &str) -> Result<SimpleDateFormat, ConnectError> {
    SimpleDateFormat::new(pattern)
        .map_err(|error| ConnectError::from_source(ErrorKind::Config, error))
}

/// Declares an enum whose variants are the values of a setting, in any case.
///
/// `Variant = "a" | "b"` has two spellings, and `Display` writes the first. With
/// `enum Name in "com.example."`, every value has that prefix.
#[macro_export]
macro_rules! choices {
    ($(#[$attribute:meta])* $visibility:vis enum $name:ident { $($variants:tt)* }) => {
        $crate::choices! { $(#[$attribute])* $visibility enum $name in "" { $($variants)* } }
    };
    (
        $(#[$attribute:meta])*
        $visibility:vis enum $name:ident in $prefix:literal {
            $($(#[$variant_attribute:meta])* $variant:ident = $text:literal $(| $alias:literal)*,)+
        }
    ) => {
        $(#[$attribute])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        $visibility enum $name {
            $($(#[$variant_attribute])* $variant,)+
        }

        impl $name {
            /// Every value that the setting accepts.
            pub const NAMES: &[&str] = &[$(concat!($prefix, $text), $(concat!($prefix, $alias),)*)+];
        }

        impl $crate::FromSetting for $name {
            const VALIDATOR: Option<$crate::Validator> = Some($crate::Validator::OneOfIgnoreCase(Self::NAMES));

            fn parse(value: $crate::RawValue<'_>) -> ::std::result::Result<Self, $crate::ConfigProblem> {
                let choices = [
                    $((concat!($prefix, $text), Self::$variant), $((concat!($prefix, $alias), Self::$variant),)*)+
                ];
                let found = choices.iter().find(|(text, _)| text.eq_ignore_ascii_case(value.text));
                found.map(|(_, choice)| *choice).ok_or_else(|| value.invalid("It is not one of the choices"))
            }
        }

        impl ::std::fmt::Display for $name {
            fn fmt(&self, formatter: &mut ::std::fmt::Formatter<'_>) -> ::std::fmt::Result {
                formatter.write_str(match self {
                    $(Self::$variant => concat!($prefix, $text),)+
                })
            }
        }
    };
}

choices! {
    /// The worker's `errors.tolerance`.
    pub enum ErrorTolerance {
        None = "none" | "",
        All = "all",
    }
}

impl ErrorTolerance {
    pub fn declaration() -> super::Declaration<Self> {
        super::declare::external("errors.tolerance")
    }
}
