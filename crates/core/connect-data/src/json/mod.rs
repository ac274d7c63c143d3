//! Values and schemas in the JSON of Kafka's `JsonConverter`.

mod null_watch;
mod read;
mod schema;
mod write;

pub use null_watch::NullWatch;
pub use read::{Members, read, read_watching};
pub use schema::{read_schema, write_schema};
pub use write::{write, write_string};

/// Options for reading and writing JSON, with the defaults of `JsonConverter`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Options {
    /// A null becomes its schema's default value, in both directions.
    pub replace_null_with_default: bool,
    /// Decimals are written as numbers and not in base64. Both forms are read.
    pub numeric_decimals: bool,
}

impl Default for Options {
    fn default() -> Self {
        Self { replace_null_with_default: true, numeric_decimals: false }
    }
}

crate::choices! {
    /// A converter's `decimal.format`.
    pub enum DecimalFormat {
        Base64 = "BASE64",
        Numeric = "NUMERIC",
    }
}
