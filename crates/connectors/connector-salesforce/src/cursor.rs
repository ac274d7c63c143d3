//! The connector's position in a Salesforce object's change history, and conversions for
//! Salesforce's date and time formats.

use std::sync::LazyLock;

use headwater_connect_data::java::SimpleDateFormat;
use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::Fields;

pub(crate) const MINUTE_MS: i64 = 60_000;
pub(crate) const DAY_MS: i64 = 24 * 60 * MINUTE_MS;

type Format = LazyLock<SimpleDateFormat>;

fn format(pattern: &str) -> SimpleDateFormat {
    SimpleDateFormat::new(pattern).expect("the pattern is valid")
}

static RESPONSE_TIME: Format = LazyLock::new(|| format("yyyy-MM-dd'T'HH:mm:ss.SSSZ"));
static SECONDS: Format = LazyLock::new(|| format("yyyy-MM-dd'T'HH:mm:ss'Z'"));
static MILLISECONDS: Format = LazyLock::new(|| format("yyyy-MM-dd'T'HH:mm:ss.SSS'Z'"));

/// Parses `2024-01-31T10:00:00.000+0000`, or a time of [`time_text`].
pub(crate) fn parse_time(text: &str) -> Option<i64> {
    [&RESPONSE_TIME, &MILLISECONDS, &SECONDS].into_iter().find_map(|format| format.parse(text))
}

/// Parses a date such as `2024-01-31` to midnight UTC in epoch milliseconds. The parser is lenient,
/// so nonexistent dates are rejected by formatting the result and comparing it with the input.
pub(crate) fn parse_date(text: &str) -> Option<i64> {
    let time = format!("{text}T00:00:00Z");
    SECONDS.parse(&time).filter(|ms| SECONDS.format(*ms) == time)
}

/// Formats a timestamp for use in a SOQL query, a URL or a source offset. Milliseconds are omitted
/// if they are zero.
pub(crate) fn time_text(ms: i64) -> String {
    if ms % 1000 == 0 { SECONDS.format(ms) } else { MILLISECONDS.format(ms) }
}

/// A read position: all records before `time_ms` have been produced, and those at `time_ms` up to
/// and including `id`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Cursor {
    pub time_ms: i64,
    /// The id of the last Salesforce record written with the cursor's timestamp; empty if there is
    /// none.
    pub id: String,
}

impl Cursor {
    pub(crate) fn before(time_ms: i64) -> Self {
        Self { time_ms, id: String::new() }
    }

    /// Builds the SOQL condition that selects the records after this cursor. It starts with a plain
    /// comparison on `time_field`, so that Salesforce can use that field's index.
    pub(crate) fn condition(&self, time_field: &str) -> String {
        let time = time_text(self.time_ms);
        let id = &self.id;
        let ties = if id.is_empty() {
            String::new()
        } else {
            format!(" AND ({time_field} > {time} OR Id > '{id}')")
        };
        format!("{time_field} >= {time}{ties}")
    }
}

/// The source offset: the read positions in the object's changed records and in its deletions. Each
/// is `None` until it has first been polled.
#[derive(Clone, Debug, Default)]
pub(crate) struct Position {
    pub records: Option<Cursor>,
    pub deletes: Option<Cursor>,
}

/// The source offset's field names for the timestamp and record id of the two read positions:
/// modified records and deleted records.
const NAMES: [[&str; 2]; 2] = [["modified_at", "modified_id"], ["deleted_at", "deleted_id"]];

impl Position {
    pub(crate) fn from_fields(fields: &Fields) -> Result<Self> {
        let invalid = || {
            ConnectError::config(
                "An offset must be like {\"modified_at\":\"2024-01-31T10:00:00Z\"}",
            )
        };
        let [records, deletes] = NAMES.map(|[time, id]| -> Result<_> {
            let Some(time) = fields.get(time) else { return Ok(None) };
            // Accept only an alphanumeric record id, because it is inserted into a SOQL query.
            let id = Some(fields.text(id).unwrap_or_default())
                .filter(|id| id.bytes().all(|byte| byte.is_ascii_alphanumeric()));
            let (time_ms, id) = time.as_str().and_then(parse_time).zip(id).ok_or_else(invalid)?;
            Ok(Some(Cursor { time_ms, id: id.to_owned() }))
        });
        match (records?, deletes?) {
            (None, None) => Err(invalid()),
            (records, deletes) => Ok(Self { records, deletes }),
        }
    }

    pub(crate) fn to_fields(&self) -> Fields {
        let cursors = [&self.records, &self.deletes].into_iter().zip(NAMES);
        cursors.fold(Fields::new(), |fields, (cursor, [time, id])| match cursor {
            Some(cursor) => {
                fields.with(time, time_text(cursor.time_ms)).with(id, cursor.id.as_str())
            }
            None => fields,
        })
    }
}
