//! The last record of each key of a push query's tables.
//!
//! A push query otherwise computes with each earlier row as well, and an error would quote that row
//! to a user whose grant opens only the current ones.

use std::collections::HashMap;

use headwater_sql::{QueuedRecord, Select};
use headwater_streams::topology::{InputRecord, RawRecord};
use tokio::task::block_in_place;

use crate::engine::QueryHost;
use crate::failure::{Failure, Result};
use crate::topics::scan::{Scan, to_raw};

pub(super) struct CurrentRow {
    pub input: usize,
    pub partition: i32,
    /// Its place among all records that were read.
    sequence: usize,
    offset: i64,
    record: RawRecord,
}

impl CurrentRow {
    pub(super) fn to_input(&self) -> InputRecord<'_> {
        let RawRecord { key, value, timestamp, headers } = &self.record;
        InputRecord {
            offset: self.offset,
            timestamp: *timestamp,
            key: key.as_deref(),
            value: value.as_deref(),
            headers: headers.clone(),
        }
    }

    fn byte_size(&self) -> usize {
        let length = |bytes: &Option<Vec<u8>>| bytes.as_ref().map_or(0, Vec::len);
        size_of::<CurrentRow>() + 2 * length(&self.record.key) + length(&self.record.value)
    }
}

pub(super) fn input_of(select: &Select, record: QueuedRecord<'_>) -> usize {
    let input = select.inputs.iter().position(|input| input.source.topic == record.topic());
    input.expect("only inputs are scanned")
}

/// Reads `scan` to its end. Tombstones are kept, because equal keys can have different bytes.
pub(super) async fn read(
    scan: &mut Scan,
    select: &Select,
    host: &QueryHost,
    max_bytes: usize,
) -> Result<Vec<CurrentRow>> {
    let (mut rows, mut sequences, mut bytes) = (HashMap::new(), 0.., 0);
    while scan.fill().await? {
        scan.report_gap(host)?;
        block_in_place(|| {
            let records = scan.merge(|it| (it.timestamp(), input_of(select, it)));
            for (it, sequence) in records.iter().zip(&mut sequences) {
                let (input, partition, offset) =
                    (input_of(select, it), it.partition(), it.offset());
                let row = CurrentRow { input, partition, sequence, offset, record: to_raw(it) };
                bytes += row.byte_size();
                let earlier = rows.insert((input, row.record.key.clone()), row);
                bytes -= earlier.map_or(0, |row| row.byte_size());
            }
        });

        if bytes > max_bytes {
            return Err(Failure::statement(format!(
                "The current rows of the query's tables need more than {max_bytes} bytes \
                 (headwater.sql.query.max.bytes)."
            )));
        }
    }

    let mut rows = Vec::from_iter(rows.into_values());
    rows.sort_unstable_by_key(|row| row.sequence);
    Ok(rows)
}
