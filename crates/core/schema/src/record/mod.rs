//! The errors, JSON output and time formats that the record code of all three schema types shares.

mod error;
pub(crate) mod fields;
mod json;
pub(crate) mod time;

use crate::limits::MAX_RECORD_BYTES;

pub(crate) use error::{
    Found, Walked, above_limit, ambiguous, mismatch, missing_field, stop, too_complex,
    unknown_field,
};
pub use error::{RecordError, Stop};
pub(crate) use json::JsonWriter;
pub use json::{AvroStyle, JsonOptions};

pub(crate) fn check_length(bytes: usize) -> Walked {
    if bytes > MAX_RECORD_BYTES {
        return Err(above_limit(format_args!("it is longer than {MAX_RECORD_BYTES} bytes")));
    }
    Ok(())
}
