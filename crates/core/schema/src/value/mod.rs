//! JSON as schemas and records have it. The tree is that of `headwater-json`.

pub mod decimal;
pub mod number;
mod parse;

pub use headwater_json::{JsonString, Object, Value};
pub use parse::{parse, parse_first, parse_input, parse_record};
