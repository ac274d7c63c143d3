//! Java behaviour that is visible in Kafka's tools, such as hash map order and number parsing and
//! formatting.

mod date_format;
mod format;
mod hash;
mod number;
mod pattern;
mod random;
mod text;
mod time;
mod uuid;
mod zone;

pub use date_format::DateFormat;
pub use format::fixed4;
pub use hash::{hash_order, hash_order_sized, long_hash, partition_hash, string_hash};
pub use number::{double_text, float_text, parse_double};
pub use pattern::compile_pattern;
pub use random::JavaRandom;
pub use text::utf8_text;
pub use time::{DateTimeError, parse_date_time, parse_duration_ms};
pub use uuid::{UuidError, parse_uuid};
