//! When the default value of a field replaces its null.

use crate::change_event::is_snapshot_marker;
use crate::{ConfigProblem, FromSetting, RawValue, Schema, Setting, Value};

/// When the default value of a field replaces its null. It is read from a boolean setting that has
/// no default, such as [`Self::setting`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Defaults {
    /// The setting is true, which is Java's default.
    Always,
    /// The setting is false.
    Never,
    /// The setting is not given. Null is a value of an optional field, and stays. The exception is
    /// `source.snapshot` of a change event, in which null stands for `"false"`.
    #[default]
    IfRequired,
}

impl Defaults {
    /// The name of the setting in Kafka's transforms and its JSON converter.
    pub const SETTING: &str = "replace.null.with.default";

    pub fn setting() -> Setting {
        Setting::boolean(Self::SETTING).doc(
            "Whether a null becomes the default value of its field. If it is not set, that happens \
             only in a required field or a key.",
        )
    }

    /// The rule for a setting that is true, false or not given.
    pub fn of(replaces_null: Option<bool>) -> Self {
        match replaces_null {
            Some(true) => Self::Always,
            Some(false) => Self::Never,
            None => Self::IfRequired,
        }
    }

    /// Java's rule unless the setting is false. It applies to an absent member of JSON, which is no
    /// null, and to keys, whose bytes must stay the same for a row.
    #[must_use]
    pub fn or_always(self) -> Self {
        if self == Self::Never { Self::Never } else { Self::Always }
    }

    /// The value that replaces a null of this schema, if any.
    #[inline]
    pub fn replacement(self, schema: &Schema) -> Option<&Value> {
        schema.default_value().filter(|_| match self {
            Self::Always => true,
            Self::Never => false,
            Self::IfRequired => !schema.is_optional() || is_snapshot_marker(schema),
        })
    }

    /// `value`, or its replacement if it is null.
    #[inline]
    pub fn resolve<'a>(self, value: &'a Value, schema: &'a Schema) -> &'a Value {
        if value.is_null() { self.replacement(schema).unwrap_or(value) } else { value }
    }
}

impl FromSetting for Defaults {
    fn parse(value: RawValue<'_>) -> Result<Self, ConfigProblem> {
        <Option<bool> as FromSetting>::parse(value).map(Self::of)
    }
}
