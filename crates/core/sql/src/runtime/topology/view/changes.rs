//! The records that the operators of a view exchange: batches of rows with signed counts.
//!
//! A row that cannot be computed becomes a failure, which has a count too and passes through all
//! later operators. Retracting the row fails in the same way, and so retracts the failure.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use headwater_topology::{Error, Field, Format, FormatError, ProcessorContext, Record};

use crate::format::internal::{Input, max_size, write_list};
use crate::format::microseconds::written;
use crate::limits::MAX_VIEW_RECORD_BYTES;
use crate::types::Type;
use crate::value::{Row, Value, row_bytes};

pub(super) type Outcome<T = ()> = Result<T, Error>;

/// A record's key chooses its partition, and is meaningful only after an exchange.
pub(super) type Context<'a, 'b> = ProcessorContext<'a, 'b, Vec<u8>, Changes>;

/// The size at which a batch is passed on.
pub(super) const BATCH_BYTES: usize = 256 << 10;

/// Changes that belong together, such as the old and the new row of an update. A positive count
/// adds copies of a row, and a negative count retracts them.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Changes {
    pub rows: BTreeMap<Row, i64>,
    /// A failure is a row of two texts: what failed, without any data, and the details. A row of one
    /// decimal is a [hold](super::holds).
    pub failures: BTreeMap<Row, i64>,
}

/// Why a row cannot be computed.
#[derive(Debug, PartialEq)]
pub(super) struct Failure {
    subject: String,
    details: String,
}

impl Failure {
    pub fn new(subject: &str, reason: impl std::fmt::Display, row: &[Value]) -> Failure {
        const MAX_VALUES: usize = 20;
        let shown = |value: &Value| match value {
            Value::Array(_) | Value::Map(_) | Value::Struct(_) => "…".to_owned(),
            // -0 equals 0, so a retraction can have the one for the other.
            Value::Double(number) => (number + 0.0).to_string(),
            // A retraction must repeat the stored text, whose year has three digits after its sign.
            Value::Date(_) | Value::Timestamp(_) => {
                let text = written(value).display(&Type::Null).to_string();
                text.strip_prefix("-0").map_or_else(|| text.clone(), |rest| format!("-{rest}"))
            }
            _ => written(value).display(&Type::Null).to_string().chars().take(40).collect(),
        };

        let values: Vec<String> = row.iter().take(MAX_VALUES).map(shown).collect();
        let details = format!("{reason} The row has ({}).", values.join(", "));
        Failure { subject: subject.to_owned(), details }
    }

    pub fn to_row(&self) -> Row {
        vec![self.subject.as_str().into(), self.details.as_str().into()]
    }

    pub fn of_row(row: &[Value]) -> Option<Failure> {
        let [subject, details] = row else { return None };
        Some(Failure {
            subject: subject.as_str()?.to_owned(),
            details: details.as_str()?.to_owned(),
        })
    }

    /// Stands for the held changes that one task has not published yet.
    pub fn of_release() -> Failure {
        let details = "It is publishing the changes that it has held back.".to_owned();
        Failure { subject: "its present rows yet".to_owned(), details }
    }

    pub fn too_large(what: &str, max_bytes: usize, row: &[Value]) -> Failure {
        Failure::new(&format!("{what} of more than {max_bytes} bytes"), "It is too large.", row)
    }
}

pub(super) fn overflow() -> Error {
    Error::Processor("A row of the view has more copies than a BIGINT can count.".to_owned())
}

pub(super) fn sum(a: i64, b: i64) -> Outcome<i64> {
    a.checked_add(b).ok_or_else(overflow)
}

/// The size of a row in memory or in a topic, whichever is larger.
fn size_of_row(row: &[Value]) -> usize {
    row_bytes(row).max(max_size(row))
}

pub(super) fn size_of_change(change: &Result<Row, Failure>) -> usize {
    match change {
        Ok(row) => size_of_row(row),
        Err(failure) => failure.subject.len() + failure.details.len(),
    }
}

/// Refuses a row that is larger than `max_bytes`, or that no record of JSON could hold.
pub(super) fn within_limit(row: Row, max_bytes: usize) -> Result<Row, Failure> {
    // JSON takes up to six bytes for a control character.
    let escapes = |text: &str| -> usize {
        let extra = |byte| match byte {
            b'"' | b'\\' | b'\n' | b'\r' | b'\t' => 1,
            ..b' ' => 5,
            _ => 0,
        };
        text.bytes().map(extra).sum()
    };
    let exceeds_record = |bytes: usize| {
        let room = MAX_VIEW_RECORD_BYTES - BATCH_BYTES;
        6 * bytes > room
            && bytes + row.iter().filter_map(Value::as_str).map(escapes).sum::<usize>() > room
    };

    match max_size(&row) {
        bytes if bytes > max_bytes || exceeds_record(bytes) => {
            Err(Failure::too_large("a row", max_bytes, &row))
        }
        _ => Ok(row),
    }
}

pub(super) fn add_count(counts: &mut BTreeMap<Row, i64>, row: Row, count: i64) -> Outcome {
    match counts.entry(row) {
        _ if count == 0 => {}
        Entry::Vacant(entry) => _ = entry.insert(count),
        Entry::Occupied(mut entry) => match sum(*entry.get(), count)? {
            0 => _ = entry.remove(),
            total => *entry.get_mut() = total,
        },
    }
    Ok(())
}

impl Changes {
    /// Adds a change. One that undoes an earlier change removes that.
    pub fn add(&mut self, row: Result<Row, Failure>, count: i64, max_row_bytes: usize) -> Outcome {
        self.add_measured(row.and_then(|row| within_limit(row, max_row_bytes)), count)
    }

    /// Like [`Changes::add`], for a row that is [`within_limit`].
    pub fn add_measured(&mut self, row: Result<Row, Failure>, count: i64) -> Outcome {
        match row {
            Ok(row) => add_count(&mut self.rows, row, count),
            Err(failure) => add_count(&mut self.failures, failure.to_row(), count),
        }
    }

    /// Adds the changes that follow these.
    pub fn merge(&mut self, later: Changes) -> Outcome {
        for (counts, later) in [(&mut self.rows, later.rows), (&mut self.failures, later.failures)]
        {
            if counts.is_empty() {
                *counts = later;
            } else {
                later.into_iter().try_for_each(|(row, count)| add_count(counts, row, count))?;
            }
        }
        Ok(())
    }

    pub fn bytes(&self) -> usize {
        self.rows.keys().chain(self.failures.keys()).map(|row| size_of_row(row)).sum()
    }

    pub fn forward(self, cx: &mut Context<'_, '_>, key: Vec<u8>) -> Outcome {
        let timestamp = cx.timestamp();
        self.forward_at(cx, key, timestamp)
    }

    pub fn forward_at(self, cx: &mut Context<'_, '_>, key: Vec<u8>, timestamp: i64) -> Outcome {
        if self.rows.is_empty() && self.failures.is_empty() {
            return Ok(());
        }
        cx.forward(Record { key: Some(key), value: Some(self), timestamp, headers: Vec::new() })
    }
}

/// Collects an operator's results, and passes them on in batches of a bounded size.
pub(super) struct Output {
    max_row_bytes: usize,
    batch: Changes,
    batch_bytes: usize,
    /// The estimated size of all results, including those that were passed on.
    pub total_bytes: usize,
}

impl Output {
    pub fn new(max_row_bytes: usize) -> Output {
        Output { max_row_bytes, batch: Changes::default(), batch_bytes: 0, total_bytes: 0 }
    }

    pub fn add(
        &mut self,
        cx: &mut Context<'_, '_>,
        row: Result<Row, Failure>,
        count: i64,
    ) -> Outcome {
        if count == 0 {
            return Ok(());
        }

        let bytes = size_of_change(&row);
        self.batch.add(row, count, self.max_row_bytes)?;
        self.batch_bytes += bytes;
        self.total_bytes += bytes;

        if self.batch_bytes >= BATCH_BYTES { self.flush(cx) } else { Ok(()) }
    }

    /// Retracts `old` and adds `new`, unless they are equal.
    pub fn replace(
        &mut self,
        cx: &mut Context<'_, '_>,
        old: Option<Result<Row, Failure>>,
        new: Option<Result<Row, Failure>>,
    ) -> Outcome {
        if old != new {
            old.map_or(Ok(()), |row| self.add(cx, row, -1))?;
            new.map_or(Ok(()), |row| self.add(cx, row, 1))?;
        }
        Ok(())
    }

    pub fn flush(&mut self, cx: &mut Context<'_, '_>) -> Outcome {
        self.batch_bytes = 0;
        std::mem::take(&mut self.batch).forward(cx, Vec::new())
    }
}

/// The format of [`Changes`] in a repartition topic. For each change, it has a row of whether that
/// is a failure and its count, and then the changed row.
pub(super) struct ChangesFormat;

impl Format<Changes> for ChangesFormat {
    fn encode(
        &self,
        _: Field<'_>,
        changes: &Changes,
        out: &mut Vec<u8>,
    ) -> Result<(), FormatError> {
        for (is_failure, counts) in [(false, &changes.rows), (true, &changes.failures)] {
            for (row, count) in counts {
                write_list(&[is_failure.into(), (*count).into()], out);
                write_list(row, out);
            }
        }
        Ok(())
    }

    fn decode(&self, _: Field<'_>, bytes: &[u8]) -> Result<Changes, FormatError> {
        let mut changes = Changes::default();
        let mut input = Input(bytes);
        while !input.0.is_empty() {
            let [Value::Boolean(is_failure), Value::BigInt(count)] = input.list(0)?[..] else {
                return Err(FormatError::Invalid("It is no change of a view.".to_owned()));
            };
            let counts = if is_failure { &mut changes.failures } else { &mut changes.rows };
            counts.insert(input.list(0)?, count);
        }
        Ok(changes)
    }
}
