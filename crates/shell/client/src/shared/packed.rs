//! A borrowed record copied into one allocation, for transfer to the client thread.

use std::ops::Range;

use headwater_records::Header;

use crate::producer::RecordRef;

type Span = Range<usize>;

pub(super) struct PackedRecord {
    bytes: Vec<u8>,
    topic: Span,
    key: Option<Span>,
    value: Option<Span>,
    headers: Vec<(Span, Option<Span>)>,
    partition: Option<i32>,
    timestamp: Option<i64>,
}

impl PackedRecord {
    pub(super) fn new(record: RecordRef<'_>) -> PackedRecord {
        let headers = record.headers.iter().flat_map(|header| [Some(header.key), header.value]);
        let size: usize =
            [record.key, record.value].into_iter().chain(headers).flatten().map(<[u8]>::len).sum();
        let mut bytes = Vec::with_capacity(record.topic.len() + size);
        let mut push = |part: &[u8]| {
            bytes.extend_from_slice(part);
            bytes.len() - part.len()..bytes.len()
        };
        let topic = push(record.topic.as_bytes());
        let key = record.key.map(&mut push);
        let value = record.value.map(&mut push);
        let headers = record
            .headers
            .iter()
            .map(|header| (push(header.key), header.value.map(&mut push)))
            .collect();
        PackedRecord {
            bytes,
            topic,
            key,
            value,
            headers,
            partition: record.partition,
            timestamp: record.timestamp,
        }
    }

    pub(super) fn header_refs(&self) -> Vec<Header<'_>> {
        let header = |(key, value): &(Span, Option<Span>)| Header {
            key: self.part(key),
            value: value.as_ref().map(|span| self.part(span)),
        };
        self.headers.iter().map(header).collect()
    }

    /// Borrows the record, with the `headers` from [`PackedRecord::header_refs`].
    pub(super) fn borrow_with<'a>(&'a self, headers: &'a [Header<'a>]) -> RecordRef<'a> {
        RecordRef {
            topic: str::from_utf8(self.part(&self.topic))
                .expect("these bytes were copied from a str"),
            partition: self.partition,
            key: self.key.as_ref().map(|span| self.part(span)),
            value: self.value.as_ref().map(|span| self.part(span)),
            headers,
            timestamp: self.timestamp,
        }
    }

    fn part(&self, span: &Span) -> &[u8] {
        &self.bytes[span.clone()]
    }
}
