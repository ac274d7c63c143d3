//! Java's text formats, which settings and converted values must follow.

mod literal;
mod number;
mod pattern;
mod text;

pub use headwater_java::SimpleDateFormat;
pub use headwater_java::gregorian_calendar::{date_of, days_of};
pub use literal::parse_literal;
pub use number::{FloatText, decimal_text, parse_decimal};
pub(crate) use number::{parse_float, truncate_decimal};
pub(crate) use pattern::{Replacement, backtracking_full_match_regex};
pub use pattern::{brace_group_numbers, full_match_regex, search_regex};
pub use text::literal_text;
