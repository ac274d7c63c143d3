//! The fields of a schema, as far as the conversion of text cells needs them.

use std::ops::BitOr;

use crate::value::Value;
use crate::value::decimal::Decimal;

/// A set of JSON types.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Types(u16);

impl Types {
    pub const NULL: Self = Self(1);
    pub const BOOLEAN: Self = Self(2);
    pub const INTEGER: Self = Self(4);
    /// The type flag for JSON numbers that are not integers.
    pub const FRACTION: Self = Self(8);
    pub const NUMBER: Self = Self(4 | 8);
    pub const STRING: Self = Self(16);
    pub const ARRAY: Self = Self(32);
    pub const OBJECT: Self = Self(64);
    /// A string can only be Avro bytes. Without `STRING`, they are those of a decimal.
    pub const BYTES: Self = Self(128);
    /// A Protobuf field of bytes, whose JSON is Base64.
    pub const BASE64: Self = Self(256);

    pub fn intersects(self, other: Self) -> bool {
        self.0 & other.0 != 0
    }

    pub fn of(value: &Value) -> Self {
        match value {
            Value::Null => Self::NULL,
            Value::Bool(_) => Self::BOOLEAN,
            Value::Number(digits) if !digits.contains(['.', 'e', 'E']) => Self::INTEGER,
            Value::Number(digits) if Decimal::parse(digits).is_some_and(|it| it.is_integer()) => {
                Self::INTEGER
            }
            Value::Number(_) => Self::FRACTION,
            Value::String(_) => Self::STRING,
            Value::Array(_) => Self::ARRAY,
            Value::Object(_) => Self::OBJECT,
        }
    }
}

impl BitOr for Types {
    type Output = Self;

    fn bitor(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }
}

/// Looks up a schema's fields in order to map columns to them. `owner` is the index, within the
/// schema, of an Avro record, Protobuf message or JSON object.
pub(crate) trait Fields {
    fn names(&self, owner: usize) -> Vec<&str>;
    /// Looks up a field of a record, message or object; `None` if it cannot have a field of this
    /// name.
    fn field(&self, owner: usize, name: &str) -> Option<FieldInfo>;
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct FieldInfo {
    pub types: Types,
    pub is_required: bool,
    /// If the field's type has nested fields: the index of that type in the schema, used to look
    /// them up.
    pub owner: Option<usize>,
    /// Set if a number in this field is a date or a time.
    pub time: Option<TimeField>,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum TimeField {
    Date,
    Time,
    /// A timestamp field. `unit` is the length of its time unit in nanoseconds, such as 1,000,000
    /// for milliseconds.
    Timestamp {
        unit: i128,
    },
}
