//! Values and schemas in the JSON of Kafka's `JsonConverter`.

mod read;
mod schema;
mod write;

pub use read::{Members, read};
pub use schema::{read_schema, write_schema};
pub use write::{write, write_string};

use crate::Defaults;

/// Options for reading and writing JSON, with the defaults of `JsonConverter`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Options {
    /// When a null becomes its schema's default value, in both directions.
    pub defaults: Defaults,
    /// Decimals are written as numbers and not in base64. Both forms are read.
    pub numeric_decimals: bool,
}

crate::choices! {
    /// A converter's `decimal.format`.
    pub enum DecimalFormat {
        Base64 = "BASE64",
        Numeric = "NUMERIC",
    }
}
