//! The rows that a consumer such as Flink subtracts and adds for a change event.
//!
//! After a gap, the `before` of a key's next event is the database's row, which the topic may never
//! have had. A repair can only report that: a correction would have to add that outdated row, and
//! sinks would write it.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use headwater_connect_data::Value;
use headwater_table_repair::RowImages;

use super::digest::digest;

/// `blanks` has each compared column with the value that an event has if the log omits it.
pub(super) fn row_images<'a>(
    envelope: &Value,
    blanks: impl Iterator<Item = (&'a str, &'a Value)> + Clone,
) -> RowImages {
    let image = |name| row_digest(envelope.get(name)?, blanks.clone());
    RowImages { before: image("before"), after: image("after") }
}

fn row_digest<'a>(row: &Value, blanks: impl Iterator<Item = (&'a str, &'a Value)>) -> Option<u64> {
    // An integer keeps its digest when its column becomes a decimal one.
    let value_digest = |value: &Value| match value.as_i64() {
        Some(number) => digest(&Value::Decimal(Box::new(number.into()))),
        None => digest(value),
    };

    let mut hasher = None;
    for (name, blank) in blanks {
        let found = row.get(name).filter(|value| !value.is_null()).map(value_digest);
        if let Some(found) = found.filter(|found| *found != value_digest(blank)) {
            (name, found).hash(hasher.get_or_insert_with(DefaultHasher::new));
        }
    }
    hasher.map(|hasher| hasher.finish())
}

#[cfg(test)]
mod tests {
    use headwater_connect_data::json;

    use super::*;
    use crate::task::verification::keys::KEY_FORMAT;

    #[test]
    fn only_a_whole_row_with_other_values_contradicts_the_previous_event() {
        let images = |text: &str| {
            let envelope = json::read(text, None, KEY_FORMAT).expect("JSON");
            row_images(&envelope, [("n", &Value::Int32(0)), ("added", &Value::Null)].into_iter())
        };
        let previous = images(r#"{"after":{"id":1,"n":7,"dropped":3}}"#);

        for (before, expected) in [
            ("null", false),
            (r#"{"id":1,"n":0,"added":null}"#, false),
            (r#"{"id":1,"n":7,"added":null}"#, false),
            (r#"{"id":1,"n":7,"added":1}"#, true),
            (r#"{"id":1,"n":107}"#, true),
        ] {
            let event = images(&format!(r#"{{"before":{before}}}"#));
            assert_eq!(event.contradicts(previous), expected, "{before}");
        }
    }
}
