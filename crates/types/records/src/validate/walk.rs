//! Validation of a batch's records.
//!
//! The first pass only decides whether the batch is valid; it allocates nothing and checks most
//! records in aggregate. If a record may be invalid, a second pass checks each one and collects the
//! errors.

use headwater_base::error_code::ErrorCode;

use super::{MAX_RECORD_ERRORS, RecordError, Refusal, Rules};
use crate::compression::{Scratch, Window};
use crate::header::{BatchHeader, Codec, TimestampType};
use crate::record::{Fields, RecordParseError, RecordsError, brief, parse};

/// Validates the records of one batch, holding the validation rules and the state so far.
pub(super) struct Walk<'a> {
    header: &'a BatchHeader,
    rules: &'a Rules<'a>,
    /// The timestamp of all records in a `LogAppendTime` batch.
    append_time: Option<i64>,
    /// The earliest valid record timestamp. The timestamp −1 is always accepted.
    earliest: i64,
    latest: i64,
    /// The batch's timestamp type is invalid.
    wrong_type: bool,
    next: i32,
    /// The last record's offset delta, in a copied batch that has fewer records than offsets.
    sparse_delta: Option<i32>,
    /// Largest timestamp so far, −1 without one.
    pub(super) max_timestamp: i64,
    /// Whether validation found an invalid record in the batch. In the first pass, it means only
    /// that a record may be invalid.
    faulty: bool,
    /// The record errors, collected in the second pass.
    report: Option<Report>,
}

/// Why record validation stopped before the last record.
enum Stop {
    /// The input ends inside a record. Holds the position at which that record starts.
    More(usize),
    /// The batch is invalid. The error is boxed because it is large and rare.
    Refused(Box<Refusal>),
}

impl Stop {
    #[cold]
    fn refused(refusal: Refusal) -> Stop {
        Stop::Refused(Box::new(refusal))
    }
}

#[derive(Default)]
struct Report {
    errors: Vec<RecordError>,
    total: usize,
    timestamps: bool,
}

fn malformed(index: i32, what: &'static str) -> Refusal {
    RecordsError::Malformed { index, what }.into()
}

impl<'a> Walk<'a> {
    fn new(header: &'a BatchHeader, rules: &'a Rules<'a>) -> Walk<'a> {
        let append_time = (header.timestamp_type() == TimestampType::LogAppendTime)
            .then_some(header.max_timestamp);

        // Producers must not send `LogAppendTime` batches. As in Kafka, this is checked only if the
        // timestamp range check does not apply: on a `LogAppendTime` topic, or for a timestamp of
        // -1.
        let bounded = rules.timestamp_type == TimestampType::CreateTime;
        let wrong_type = append_time.is_some_and(|time| !bounded || time == -1);
        let (earliest, latest) = if bounded {
            (
                rules.now_ms.saturating_sub(rules.timestamp_before_max_ms),
                rules.now_ms.saturating_add(rules.timestamp_after_max_ms),
            )
        } else {
            (i64::MIN, i64::MAX)
        };

        Walk {
            header,
            rules,
            append_time,
            earliest,
            latest,
            wrong_type,
            next: 0,
            sparse_delta: (header.record_count <= header.last_offset_delta).then_some(-1),
            max_timestamp: -1,
            faulty: false,
            report: None,
        }
    }

    /// Validates uncompressed records.
    pub(super) fn slice(
        records: &[u8],
        header: &'a BatchHeader,
        rules: &'a Rules<'a>,
    ) -> Result<Walk<'a>, Refusal> {
        let mut walk = Walk::new(header, rules);
        walk.run_slice(records)?;
        if !walk.faulty {
            return Ok(walk);
        }
        let mut second = Walk { report: Some(Report::default()), ..Walk::new(header, rules) };
        second.run_slice(records)?;
        second.into_result()
    }

    /// Validates compressed records while decompressing them.
    pub(super) fn compressed(
        codec: Codec,
        payload: &[u8],
        header: &'a BatchHeader,
        rules: &'a Rules<'a>,
        scratch: &mut Scratch,
    ) -> Result<Walk<'a>, Refusal> {
        let limit = rules.max_decompressed_bytes;
        let mut walk = Walk::new(header, rules);
        scratch.with_window(codec, payload, limit, |window| walk.run_window(window))?;
        if !walk.faulty {
            return Ok(walk);
        }
        let mut second = Walk { report: Some(Report::default()), ..Walk::new(header, rules) };
        scratch.with_window(codec, payload, limit, |window| second.run_window(window))?;
        second.into_result()
    }

    /// Rejects the batch with the collected record errors, if validation found any.
    fn into_result(self) -> Result<Walk<'a>, Refusal> {
        if self.faulty { Err(self.refusal()) } else { Ok(self) }
    }

    fn run_slice(&mut self, records: &[u8]) -> Result<(), Refusal> {
        let at = match self.run(records) {
            Ok(at) => at,
            Err(Stop::More(_)) => return Err(RecordsError::Premature.into()),
            Err(Stop::Refused(refusal)) => return Err(*refusal),
        };
        if at == records.len() { Ok(()) } else { Err(RecordsError::Remaining.into()) }
    }

    fn run_window(&mut self, window: &mut Window<'_>) -> Result<(), Refusal> {
        loop {
            let at = match self.run(window.bytes()) {
                Ok(at) => {
                    window.consume(at);
                    break;
                }
                Err(Stop::More(at)) => at,
                Err(Stop::Refused(refusal)) => return Err(*refusal),
            };
            window.consume(at);
            if !window.fill()? {
                return Err(RecordsError::Premature.into());
            }
        }
        if !window.bytes().is_empty() || window.fill()? {
            return Err(RecordsError::Remaining.into());
        }
        Ok(())
    }

    /// Validates the records at the start of `bytes`, and returns the end position of the last one.
    fn run(&mut self, bytes: &[u8]) -> Result<usize, Stop> {
        let mut at = 0;
        loop {
            if self.report.is_none() && self.sparse_delta.is_none() {
                at = self.run_ordinary(bytes, at);
            }
            if self.next >= self.header.record_count {
                return Ok(at);
            }
            at += self.check_record(bytes, at)?;
        }
    }

    /// The fast path of record validation: scans typical records from byte position `at`, and
    /// returns the position after the last one. It checks only summary values, such as the minimum
    /// and maximum timestamp. If those show that a record may be invalid, a second pass checks each
    /// record.
    fn run_ordinary(&mut self, bytes: &[u8], mut at: usize) -> usize {
        let first = self.next;
        let count = self.header.record_count;
        let mut least = i64::MAX;
        let mut most = i64::MIN;
        let mut all_have_keys = true;
        let mut next = first;
        while next < count
            && let Some(seen) = brief(bytes, at, next.cast_unsigned())
        {
            least = least.min(seen.timestamp_delta);
            most = most.max(seen.timestamp_delta);
            all_have_keys &= seen.has_key;
            at = seen.end;
            next += 1;
        }
        self.next = next;
        if next > first {
            self.check_aggregate(least, most, all_have_keys);
        }
        at
    }

    /// Checks the timestamp limits and key requirement for many records at once, given their
    /// smallest and largest timestamp deltas, `least` and `most`.
    fn check_aggregate(&mut self, least: i64, most: i64, all_have_keys: bool) {
        let base = self.header.base_timestamp;
        let span = self.append_time.map(|time| (time, time));
        let span = span.or_else(|| Some((base.checked_add(least)?, base.checked_add(most)?)));
        let in_time =
            span.is_some_and(|(least, most)| least >= self.earliest && most <= self.latest);
        self.faulty |= !in_time || self.wrong_type || (self.rules.compacted && !all_have_keys);
        self.max_timestamp = self.max_timestamp.max(span.map_or(-1, |(_, most)| most));
    }

    /// The slow path: validates any one record and returns its size.
    #[inline(never)]
    fn check_record(&mut self, bytes: &[u8], at: usize) -> Result<usize, Stop> {
        let (fields, size) = match parse(&bytes[at..]) {
            Ok(read) => read,
            Err(RecordParseError::More) => return Err(Stop::More(at)),
            Err(RecordParseError::Malformed(what)) => {
                return Err(Stop::refused(malformed(self.next, what)));
            }
        };

        if let Some(last) = &mut self.sparse_delta {
            if fields.offset_delta <= *last || fields.offset_delta > self.header.last_offset_delta {
                return Err(Stop::refused(malformed(
                    self.next,
                    "offsets do not increase within the batch",
                )));
            }
            *last = fields.offset_delta;
        } else if fields.offset_delta != self.next {
            return Err(Stop::refused(malformed(self.next, "offsets are not consecutive")));
        }

        let created = self.header.base_timestamp.wrapping_add(fields.timestamp_delta);
        let timestamp = self.append_time.unwrap_or(created);
        let keyless = self.rules.compacted && fields.key.is_none();
        let early_or_late =
            timestamp != -1 && (timestamp < self.earliest || timestamp > self.latest);
        if keyless || early_or_late || self.wrong_type {
            self.faulty = true;
            self.report_record_error(&fields, timestamp, keyless, early_or_late);
        }

        self.max_timestamp = self.max_timestamp.max(timestamp);
        self.next += 1;
        Ok(size)
    }

    #[cold]
    fn report_record_error(
        &mut self,
        fields: &Fields<'_>,
        timestamp: i64,
        keyless: bool,
        early_or_late: bool,
    ) {
        let Some(mut report) = self.report.take() else { return };
        report.total += 1;
        report.timestamps |= !keyless;
        if report.errors.len() < MAX_RECORD_ERRORS {
            let message = self.fault(fields, timestamp, keyless, early_or_late);
            report.errors.push(RecordError { batch_index: self.next, message });
        }
        self.report = Some(report);
    }

    fn fault(
        &self,
        fields: &Fields<'_>,
        timestamp: i64,
        keyless: bool,
        early_or_late: bool,
    ) -> String {
        let rules = self.rules;
        if keyless {
            return format!(
                "Compacted topic cannot accept message without key in topic partition {}",
                rules.topic_partition
            );
        }
        if early_or_late {
            return format!(
                "Timestamp {timestamp} of message with offset {} is out of range. The timestamp \
                 should be within [{}, {}]",
                self.offset(fields),
                rules.now_ms.wrapping_sub(rules.timestamp_before_max_ms),
                rules.now_ms.wrapping_add(rules.timestamp_after_max_ms)
            );
        }
        format!(
            "Invalid timestamp type in message {}. Producer should not set timestamp type to \
             LogAppendTime.",
            self.describe(fields, timestamp)
        )
    }

    fn offset(&self, fields: &Fields<'_>) -> i64 {
        self.header.base_offset.0 + i64::from(fields.offset_delta)
    }

    /// Formats a record for an error message as Kafka does: as a `PartialDefaultRecord` if its
    /// batch is compressed, and otherwise as a `DefaultRecord`.
    fn describe(&self, fields: &Fields<'_>, timestamp: i64) -> String {
        let compressed = self.header.attributes.codec_id() != 0;
        let (name, null) =
            if compressed { ("PartialDefaultRecord", -1) } else { ("DefaultRecord", 0) };
        let size = |bytes: Option<&[u8]>| bytes.map_or(null, |bytes| bytes.len() as i64);
        format!(
            "{name}(offset={}, timestamp={timestamp}, key={} bytes, value={} bytes)",
            self.offset(fields),
            size(fields.key),
            size(fields.value)
        )
    }

    fn refusal(self) -> Refusal {
        let Report { errors, total, timestamps } = self.report.unwrap_or_default();
        let (error, message) = if timestamps {
            let message =
                "One or more records have been rejected due to invalid timestamp".to_owned();
            (ErrorCode::InvalidTimestamp, message)
        } else {
            let first: Vec<String> = errors.iter().take(3).map(ToString::to_string).collect();
            let message = format!(
                "One or more records have been rejected due to {total} record errors in total, and \
                 only showing the first three errors at most: [{}]",
                first.join(", ")
            );
            (ErrorCode::InvalidRecord, message)
        };
        Refusal { record_errors: errors, ..Refusal::new(error, message) }
    }
}
