//! Prints producer state snapshots and aborted transaction indexes for `kafka-dump-log`.

use std::fs;

use headwater_log::producer::snapshot::{SnapshotError, decode};

use super::sheet::RowWriter;
use super::{File, unreadable};
use crate::console::{Console, Thrown};
use crate::json::Json;

const TRANSACTION_ENTRY_SIZE: usize = 34;
const PRODUCER_COLUMNS: [&str; 6] = [
    "producerId",
    "producerEpoch",
    "currentTxnFirstOffset",
    "lastTimestamp",
    "lastSequence",
    "lastOffset",
];
const TRANSACTION_COLUMNS: [&str; 4] =
    ["producerId", "firstOffset", "lastOffset", "lastStableOffset"];

/// Prints a producer state snapshot.
pub(super) fn producers(
    file: &File,
    sheet: &mut RowWriter,
    console: &mut Console,
) -> Result<(), Thrown> {
    let bytes = fs::read(&file.path).map_err(|error| unreadable(&file.path, &error))?;
    let producers = match decode(&bytes) {
        Ok(producers) => producers,
        Err(error) => {
            console.error_line(refusal(&error, &bytes));
            return Ok(());
        }
    };

    for (id, entry) in producers {
        if !sheet.is_kafka() {
            let batch = entry.last_batch();
            let number = |value: Option<i64>| value.map_or(Json::Null, Json::integer);
            let members = vec![
                ("producerId", Json::integer(id.0)),
                ("producerEpoch", Json::integer(i64::from(entry.epoch.0))),
                ("coordinatorEpoch", Json::integer(i64::from(entry.coordinator_epoch))),
                (
                    "currentTxnFirstOffset",
                    number(entry.transaction_first_offset.map(|offset| offset.0)),
                ),
                ("lastTimestamp", Json::integer(entry.last_timestamp)),
                ("firstSequence", number(batch.map(|batch| i64::from(batch.first_sequence())))),
                ("lastSequence", number(batch.map(|batch| i64::from(batch.last_sequence)))),
                ("lastOffset", number(batch.map(|batch| batch.last_offset.0))),
            ];
            sheet.put("producer", members, &PRODUCER_COLUMNS, console);
            continue;
        }

        let first = match entry.transaction_first_offset {
            Some(offset) => format!("OptionalLong[{}]", offset.0),
            None => "OptionalLong.empty".to_owned(),
        };
        console.text(format!(
            "producerId: {} producerEpoch: {} coordinatorEpoch: {} currentTxnFirstOffset: {first} \
             lastTimestamp: {}",
            id.0, entry.epoch.0, entry.coordinator_epoch, entry.last_timestamp
        ));

        if let Some(batch) = entry.last_batch() {
            console.text(format!(
                " firstSequence: {} lastSequence: {} lastOffset: {} offsetDelta: {} timestamp: {}",
                batch.first_sequence(),
                batch.last_sequence,
                batch.last_offset.0,
                batch.offset_delta,
                batch.timestamp
            ));
        }
        console.line("");
    }
    Ok(())
}

fn refusal(error: &SnapshotError, bytes: &[u8]) -> String {
    // Report an unknown snapshot version before a length error, as Kafka does.
    let version = bytes.first_chunk::<2>().map(|version| i16::from_be_bytes(*version));
    match error {
        SnapshotError::Length(_) if version.is_some_and(|version| version != 1) => {
            refusal(&SnapshotError::Version(version.unwrap_or_default()), &[])
        }
        SnapshotError::Version(version) => {
            format!(
                "Snapshot failed schema validation: Snapshot contained an unknown file version \
                 {version}"
            )
        }
        SnapshotError::Crc { stored, computed } => {
            format!(
                "Snapshot is corrupt (CRC is no longer valid). Stored crc: {stored}. Computed crc: \
                 {computed}"
            )
        }
        SnapshotError::Length(_) if bytes.len() < 2 => {
            "Snapshot failed schema validation: null".to_owned()
        }
        SnapshotError::Length(_) => format!("Snapshot failed schema validation: {error}"),
    }
}

/// Shows the aborted transactions of a segment.
pub(super) fn transactions(
    file: &File,
    sheet: &mut RowWriter,
    console: &mut Console,
) -> Result<(), Thrown> {
    let bytes = match fs::read(&file.path) {
        Ok(bytes) => bytes,
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(()),
        Err(error) => return Err(unreadable(&file.path, &error)),
    };

    let name = &file.shown;
    for (at, entry) in bytes.chunks(TRANSACTION_ENTRY_SIZE).enumerate() {
        if entry.len() < TRANSACTION_ENTRY_SIZE {
            let position = at * TRANSACTION_ENTRY_SIZE;
            return Err(Thrown::new(
                "org.apache.kafka.common.KafkaException",
                format!(
                    "Failed to read from the transaction index {name}: {} bytes at {position}",
                    entry.len()
                ),
            ));
        }

        let version = i16::from_be_bytes([entry[0], entry[1]]);
        let number = |at: usize| {
            entry[at..at + 8].iter().fold(0_u64, |word, byte| word << 8 | u64::from(*byte))
        };
        let number = |at: usize| number(at).cast_signed();

        if !sheet.is_kafka() {
            let members = vec![
                ("version", Json::integer(i64::from(version))),
                ("producerId", Json::integer(number(2))),
                ("firstOffset", Json::integer(number(10))),
                ("lastOffset", Json::integer(number(18))),
                ("lastStableOffset", Json::integer(number(26))),
            ];
            sheet.put("abortedTransaction", members, &TRANSACTION_COLUMNS, console);
            continue;
        }

        console.line(format!(
            "version: {version} producerId: {} firstOffset: {} lastOffset: {} lastStableOffset: {}",
            number(2),
            number(10),
            number(18),
            number(26)
        ));
    }
    Ok(())
}
