//! A producer record that borrows its key, value and headers, so that the caller need not allocate.

use headwater_records::Header;

use super::Record;

/// A record to be sent that borrows its parts. The producer copies them into its batch, so the
/// caller allocates nothing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RecordRef<'a> {
    /// The topic to send the record to.
    pub topic: &'a str,
    /// The partition; `None` lets the producer choose.
    pub partition: Option<i32>,
    /// The record's key.
    pub key: Option<&'a [u8]>,
    /// The value; `None` is a tombstone in a compacted topic.
    pub value: Option<&'a [u8]>,
    /// The record's headers, in order.
    pub headers: &'a [Header<'a>],
    /// The record's timestamp in milliseconds since 1970; `None` uses the current time.
    pub timestamp: Option<i64>,
}

impl<'a> RecordRef<'a> {
    /// A record without a key.
    #[must_use]
    pub fn new(topic: &'a str, value: &'a [u8]) -> RecordRef<'a> {
        RecordRef { topic, value: Some(value), ..RecordRef::default() }
    }
}

impl Record {
    pub(crate) fn header_refs(&self) -> Vec<Header<'_>> {
        // Without inlining, even an empty `collect` takes several calls.
        if self.headers.is_empty() {
            return Vec::new();
        }

        self.headers
            .iter()
            .map(|(key, value)| Header { key: key.as_bytes(), value: value.as_deref() })
            .collect()
    }

    /// Borrows the record, with the `headers` from [`Record::header_refs`].
    pub(crate) fn borrow_with<'a>(&'a self, headers: &'a [Header<'a>]) -> RecordRef<'a> {
        let key = self.key.as_deref();
        let value = self.value.as_deref();
        RecordRef {
            topic: &self.topic,
            partition: self.partition,
            key,
            value,
            headers,
            timestamp: self.timestamp,
        }
    }
}
