//! Numbers, hashes, dates and regular expressions as Java defines them.
//!
//! Kafka's formats, partitioning and messages depend on these results. Every crate that must
//! reproduce one uses this crate.
//!
//! Nearly all other crates depend on this one, so it has no large dependencies: callers supply time
//! zone rules and a regex engine.

pub mod calendar;
pub mod date_time_formatter;
pub mod gregorian_calendar;
mod hash;
mod number;
pub mod regex;
mod simple_date_format;

pub use hash::{hash_order, hash_order_sized, long_hash, string_hash};
pub use number::{FloatText, big_decimal_text, parse_float};
pub use simple_date_format::{DateFormatError, SimpleDateFormat, ZoneInfo};
