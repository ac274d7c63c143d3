//! The places of the declared columns in a record, as CREATE SINK has stored them in a setting.

use std::collections::BTreeMap;

use headwater_connector_api::provisioning::Column;
use serde::Deserialize;

#[derive(Default, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Layout {
    pub key: Encoding,
    pub value: Encoding,
    /// By field, the header that a column has; `None` for the list of all headers.
    pub headers: BTreeMap<String, Option<String>>,
}

/// How a key or a value holds its columns.
#[derive(Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Encoding {
    /// Named fields. A key with one column can also be that column's value.
    #[default]
    Fields,
    /// The value of the only column, in JSON or Avro.
    Unwrapped,
    /// The same in the format KAFKA, where a text is not JSON.
    Kafka,
    Delimited(char),
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Part {
    Key,
    Value,
    Headers,
}

impl Layout {
    pub(crate) fn part_of(&self, column: &Column) -> Part {
        match (column.is_key, self.headers.contains_key(&column.field)) {
            (true, _) => Part::Key,
            (false, true) => Part::Headers,
            (false, false) => Part::Value,
        }
    }
}
