//! Reads and prints the record batches in log segments and metadata snapshots for `kafka-dump-log`.

use std::fs;
use std::io::{Read as _, Seek as _, SeekFrom};
use std::path::Path;

use headwater_records::control::{ControlType, TransactionMarker};
use headwater_records::{BatchView, Record, Scratch, TimestampType, legacy};

use super::sheet::{Members, RowWriter};
use super::{File, Findings, LogOptions, unreadable};
use crate::console::{Console, Thrown};
use crate::java::utf8_text;
use crate::json::{Json, Rules};
use crate::progress::Progress;
use crate::records::{Input, data, decode};

/// The size of the base offset and length fields, which a batch's length excludes.
const LOG_OVERHEAD: u64 = 12;
/// The size of a batch header up to and including the magic byte.
const PREFIX: u64 = 17;
const MIN_RECORD_SIZE: i32 = 14;
/// The limit on a batch's decompressed records: the largest possible batch size.
const RECORDS_LIMIT: usize = 1 << 31;

/// Reads the batches in a byte range of a file.
pub struct Batches {
    file: fs::File,
    name: String,
    position: u64,
    end: u64,
}

impl Batches {
    /// Opens `path` to read at most `limit` bytes from `position`.
    pub fn open(path: &Path, position: u64, limit: u64) -> Result<Self, Thrown> {
        let open = || {
            let file = fs::File::open(path)?;
            let size = file.metadata()?.len();
            Ok((file, size))
        };
        let (file, size) = open().map_err(|error| unreadable(path, &error))?;
        let end = position.saturating_add(limit).min(size);
        Ok(Self { file, name: path.display().to_string(), position, end })
    }

    /// The file position of the next batch.
    pub fn position(&self) -> u64 {
        self.position
    }

    /// The file position at which this batch reader stops.
    pub fn end(&self) -> u64 {
        self.end
    }

    /// The bytes of the next whole batch.
    pub fn next(&mut self) -> Result<Option<Vec<u8>>, Thrown> {
        if self.position + PREFIX >= self.end {
            return Ok(None);
        }
        let prefix = self.read(PREFIX as usize)?;
        let size = prefix[8..12]
            .iter()
            .fold(0_u32, |size, byte| size << 8 | u32::from(*byte))
            .cast_signed();
        if size < MIN_RECORD_SIZE {
            return Err(Thrown::new(
                "org.apache.kafka.common.errors.CorruptRecordException",
                format!(
                    "Found record size {size} smaller than minimum record overhead \
                     ({MIN_RECORD_SIZE}) in file {}.",
                    self.name
                ),
            ));
        }
        let whole = LOG_OVERHEAD + u64::from(size.unsigned_abs());
        if self.position + whole > self.end {
            return Ok(None);
        }
        let bytes = self.read(whole as usize)?;
        self.position += whole;
        Ok(Some(bytes))
    }

    fn read(&mut self, size: usize) -> Result<Vec<u8>, Thrown> {
        let mut bytes = vec![0; size];
        let position = self.position;
        self.file
            .seek(SeekFrom::Start(position))
            .and_then(|_| self.file.read_exact(&mut bytes))
            .map_err(|error| unreadable(Path::new(&self.name), &error))?;
        Ok(bytes)
    }
}

/// Parses `bytes` as exactly one record batch. A failure becomes a `CorruptRecordException` that
/// names `file`.
pub fn view<'a>(bytes: &'a [u8], file: &str) -> Result<BatchView<'a>, Thrown> {
    BatchView::parse(bytes).map_err(|error| {
        Thrown::new(
            "org.apache.kafka.common.errors.CorruptRecordException",
            format!("{error} in file {file}"),
        )
    })
}

/// Calls `each` with the records of a batch.
pub fn for_each_record(
    batch: &BatchView<'_>,
    mut each: impl FnMut(&Record<'_>) -> Result<(), Thrown>,
) -> Result<(), Thrown> {
    let wrong = |error: headwater_records::RecordsError| {
        Thrown::new("org.apache.kafka.common.InvalidRecordException", error.to_string())
    };
    let mut space = Vec::new();
    let mut scratch = Scratch::default();
    for record in batch.records(&mut scratch, &mut space, RECORDS_LIMIT).map_err(wrong)? {
        each(&record.map_err(wrong)?)?;
    }
    Ok(())
}

/// Shows a segment or a snapshot.
pub(super) fn dump(
    file: &File,
    options: &LogOptions,
    found: &mut Findings,
    sheet: &mut RowWriter,
    console: &mut Console,
) -> Result<(), Thrown> {
    sheet.note(headline(file)?, console);

    let mut batches =
        Batches::open(&file.path, 0, u64::try_from(options.max_bytes).unwrap_or_default())?;
    let mut last_offset = -1;
    let mut at = 0;
    let progress = Progress::beside_output("bytes", Some(batches.end()));

    while let Some(bytes) = batches.next()? {
        let batch = view(&bytes, &file.shown)?;
        if sheet.is_kafka() {
            console.line(batch_line(&batch, at));
        } else {
            sheet.put("batch", batch_members(&batch, at), &BATCH_COLUMNS, console);
        }
        at = batches.position();
        if options.deep {
            let mut context = Context { file, options, found, sheet, console };
            dump_records(&batch, &mut last_offset, &mut context)?;
        }
        progress.at(at);
    }

    progress.erase();
    let trailing = batches.end() - at;
    if trailing > 0 && options.max_bytes == i32::MAX {
        let name = file.shown.rsplit('/').next().unwrap_or_default();
        sheet.note(format!("Found {trailing} invalid bytes at the end of {name}"), console);
    }
    Ok(())
}

fn headline(file: &File) -> Result<String, Thrown> {
    let name = file.shown.rsplit('/').next().unwrap_or_default();
    if name.ends_with(".log") {
        return Ok(format!("Log starting offset: {}", file.base_offset()?));
    }
    if name == "bootstrap.checkpoint" {
        return Ok("KRaft bootstrap snapshot".to_owned());
    }
    let number = |range: std::ops::Range<usize>| {
        let text = name.get(range.clone()).ok_or_else(|| {
            let message =
                format!("begin {}, end {}, length {}", range.start, range.end, name.len());
            Thrown::new("java.lang.StringIndexOutOfBoundsException", message)
        })?;
        text.parse::<i64>().map_err(|_| {
            Thrown::new("java.lang.NumberFormatException", format!("For input string: \"{text}\""))
        })
    };
    Ok(format!("Snapshot end offset: {}, epoch: {}", number(0..20)?, number(21..31)?))
}

fn timestamp_type(of: &BatchView<'_>) -> &'static str {
    match of.timestamp_type() {
        _ if of.magic == 0 => "NoTimestampType",
        TimestampType::CreateTime => "CreateTime",
        TimestampType::LogAppendTime => "LogAppendTime",
    }
}

fn batch_line(batch: &BatchView<'_>, at: u64) -> String {
    let horizon = match batch.delete_horizon_ms() {
        Some(horizon) => format!("OptionalLong[{horizon}]"),
        None => "OptionalLong.empty".to_owned(),
    };

    let last_offset = batch.last_offset().0;
    let text = match batch.magic {
        2 => format!(
            "baseOffset: {} lastOffset: {last_offset} count: {} baseSequence: {} lastSequence: {} \
             producerId: {} producerEpoch: {} partitionLeaderEpoch: {} isTransactional: {} \
             isControl: {} deleteHorizonMs: {horizon}",
            batch.base_offset.0,
            batch.record_count,
            batch.base_sequence,
            batch.last_sequence(),
            batch.producer_id.0,
            batch.producer_epoch.0,
            batch.leader_epoch.0,
            batch.is_transactional(),
            batch.is_control(),
        ),
        _ => format!("offset: {last_offset}"),
    };

    let valid = batch.verify_crc().is_ok();
    format!(
        "{text} position: {at} {}: {} size: {} magic: {} compresscodec: {} crc: {} isvalid: \
         {valid}",
        timestamp_type(batch),
        batch.max_timestamp,
        batch.bytes().len(),
        batch.magic,
        batch.codec().map_or("unknown", |codec| codec.name()),
        batch.crc,
    )
}

const BATCH_COLUMNS: [&str; 9] = [
    "baseOffset",
    "lastOffset",
    "count",
    "producerId",
    "position",
    "maxTimestamp",
    "size",
    "compression",
    "isValid",
];

fn batch_members(batch: &BatchView<'_>, at: u64) -> Members {
    let number = |value: i32| Json::integer(i64::from(value));
    let valid = batch.verify_crc().is_ok();
    vec![
        ("baseOffset", Json::integer(batch.base_offset.0)),
        ("lastOffset", Json::integer(batch.last_offset().0)),
        ("count", number(batch.record_count)),
        ("baseSequence", number(batch.base_sequence)),
        ("lastSequence", number(batch.last_sequence())),
        ("producerId", Json::integer(batch.producer_id.0)),
        ("producerEpoch", number(i32::from(batch.producer_epoch.0))),
        ("partitionLeaderEpoch", number(batch.leader_epoch.0)),
        ("isTransactional", Json::Bool(batch.is_transactional())),
        ("isControl", Json::Bool(batch.is_control())),
        ("deleteHorizonMs", batch.delete_horizon_ms().map_or(Json::Null, Json::integer)),
        ("position", Json::integer(at.cast_signed())),
        ("timestampType", Json::text(timestamp_type(batch))),
        ("maxTimestamp", Json::integer(batch.max_timestamp)),
        ("size", Json::integer(batch.bytes().len() as i64)),
        ("magic", number(i32::from(batch.magic))),
        ("compression", Json::text(batch.codec().map_or("unknown", |codec| codec.name()))),
        ("crc", Json::integer(i64::from(batch.crc))),
        ("isValid", Json::Bool(valid)),
    ]
}

/// The options and outputs for printing records.
struct Context<'a> {
    file: &'a File,
    options: &'a LogOptions,
    found: &'a mut Findings,
    sheet: &'a mut RowWriter,
    console: &'a mut Console,
}

fn dump_records(
    batch: &BatchView<'_>,
    last_offset: &mut i64,
    context: &mut Context<'_>,
) -> Result<(), Thrown> {
    let Context { file, options, found, sheet, console } = context;
    let mut checksums = old_checksums(batch)?.into_iter();
    for_each_record(batch, |record| {
        let offset = record.offset.0;
        if offset != *last_offset + 1 {
            let line = format!("  {last_offset} is followed by {offset}");
            Findings::add(&mut found.not_consecutive, file, line);
        }
        *last_offset = offset;

        if !sheet.is_kafka() {
            let (members, columns) = record_members(batch, record, options)?;
            sheet.put("record", members, columns, console);
            return Ok(());
        }
        if !options.skip_metadata {
            console.text(metadata(batch, record, checksums.next())?);
        }

        if options.print && !batch.is_control() {
            let mut prefix = if options.skip_metadata { "| " } else { " " };
            let (key, value) = options.decoder.decode(record)?;
            if let Some(key) = key {
                console.text(format!("{prefix}key: "));
                console.bytes(&key);
                prefix = " ";
            }
            if let Some(value) = value {
                console.text(format!("{prefix}payload: "));
                console.bytes(&value);
            }
        }

        console.line("");
        Ok(())
    })
}

/// Returns a record's fields for JSON output, and the columns to show in table output.
fn record_members(
    batch: &BatchView<'_>,
    record: &Record<'_>,
    options: &LogOptions,
) -> Result<(Members, &'static [&'static str]), Thrown> {
    let size =
        |bytes: Option<&[u8]>| bytes.map_or(Json::Null, |bytes| Json::integer(bytes.len() as i64));
    let headers = record.headers().map(|header| Json::text(utf8_text(header.key)));
    let mut members = vec![
        ("offset", Json::integer(record.offset.0)),
        ("timestamp", Json::integer(record.timestamp)),
        ("keySize", size(record.key)),
        ("valueSize", size(record.value)),
        ("sequence", Json::integer(i64::from(record.sequence))),
        ("headerKeys", Json::Array(headers.collect())),
    ];

    if batch.is_control() {
        members.push(("control", Json::text(control(record)?.trim())));
        return Ok((members, &["offset", "timestamp", "control"]));
    }
    if !options.print {
        return Ok((members, &["offset", "timestamp", "keySize", "valueSize", "headerKeys"]));
    }

    let (key, value) = options.decoder.decode(record)?;
    let shown = |bytes: Option<Vec<u8>>| match bytes {
        None => Json::Null,
        Some(bytes) => {
            let text = utf8_text(&bytes);
            // Embed the decoded text as JSON instead of as a string if it comes from a decoder for
            // Kafka's internal records.
            let structured =
                if options.decoder.is_text() { None } else { Rules::DEFAULT.read(&text).ok() };
            structured.unwrap_or(Json::String(text))
        }
    };
    members.push(("key", shown(key)));
    members.push(("payload", shown(value)));
    Ok((members, &["offset", "timestamp", "headerKeys", "key", "payload"]))
}

/// The checksum of each magic 0 or 1 message, and whether it is valid. Empty for magic 2, whose
/// records have no checksum.
fn old_checksums(batch: &BatchView<'_>) -> Result<Vec<(u32, bool)>, Thrown> {
    if batch.magic == 2 {
        return Ok(Vec::new());
    }
    legacy::checksums(batch, &mut Scratch::default(), RECORDS_LIMIT).map_err(|error| {
        Thrown::new("org.apache.kafka.common.InvalidRecordException", error.to_string())
    })
}

fn metadata(
    batch: &BatchView<'_>,
    record: &Record<'_>,
    checksum: Option<(u32, bool)>,
) -> Result<String, Thrown> {
    let size = |bytes: Option<&[u8]>| bytes.map_or(-1, |bytes| bytes.len() as i64);
    let headers: Vec<String> = record.headers().map(|header| utf8_text(header.key)).collect();
    let mut text = format!(
        "| offset: {} {}: {} keySize: {} valueSize: {}",
        record.offset.0,
        timestamp_type(batch),
        record.timestamp,
        size(record.key),
        size(record.value),
    );
    text.push_str(&match checksum {
        Some((crc, valid)) => format!(" isValid: {valid} crc: {crc}"),
        None => format!(" sequence: {} headerKeys: [{}]", record.sequence, headers.join(",")),
    });
    if batch.is_control() {
        text.push_str(&control(record)?);
    }
    Ok(text)
}

fn control(record: &Record<'_>) -> Result<String, Thrown> {
    let key = record.key.unwrap_or_default();
    let value = record.value.unwrap_or_default();
    let id = key.get(2..4).map_or(-1, |id| i16::from_be_bytes([id[0], id[1]]));
    let Some(kind) = ControlType::from_key(key) else {
        return Ok(format!(" controlType: UNKNOWN({id})"));
    };
    let (title, message) = match kind {
        ControlType::Abort | ControlType::Commit => {
            let name = if kind == ControlType::Abort { "ABORT" } else { "COMMIT" };
            let epoch =
                TransactionMarker::parse(key, value).map_or(-1, |marker| marker.coordinator_epoch);
            return Ok(format!(" endTxnMarker: {name} coordinatorEpoch: {epoch}"));
        }
        ControlType::LeaderChange => ("LeaderChange:", "LeaderChangeMessage"),
        ControlType::SnapshotHeader => ("SnapshotHeader", "SnapshotHeaderRecord"),
        ControlType::SnapshotFooter => ("SnapshotFooter", "SnapshotFooterRecord"),
        ControlType::KRaftVersion => ("KRaftVersion", "KRaftVersionRecord"),
        ControlType::KRaftVoters => ("KRaftVoters", "VotersRecord"),
    };
    // Decode the control record with the version in its first field.
    let message = data(message).expect("a record of the specification");
    let version = Input(value).int16().unwrap_or_default();
    let json = decode(&message, version, &mut Input(value))
        .map_err(|error| Thrown::new("java.lang.RuntimeException", error.to_string()))?;
    Ok(format!(" {title} {json}"))
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;
    use std::io::Write;
    use std::rc::Rc;

    use crate::console::Console;

    /// A writer that captures output for the test to read.
    #[derive(Clone, Default)]
    struct Collected(Rc<RefCell<Vec<u8>>>);

    impl Write for Collected {
        fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
            self.0.borrow_mut().extend_from_slice(bytes);
            Ok(bytes.len())
        }

        fn flush(&mut self) -> std::io::Result<()> {
            Ok(())
        }
    }

    /// The segments and expected output come from Kafka; see
    /// `conformance/oracles/records/OldFormats.java`.
    #[test]
    fn old_message_formats_are_shown_as_the_reference_shows_them() {
        let data =
            std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../../types/records/testdata");
        let folder = headwater_testkit::TempDir::new("dump-log");
        let segment = folder.join("00000000000000000000.log");
        for magic in 0..2 {
            std::fs::copy(data.join(format!("format-{magic}.log")), &segment).expect("a copy");
            let expected =
                std::fs::read_to_string(data.join(format!("format-{magic}.dump"))).expect("text");
            let out = Collected::default();
            let mut console = Console::new(Box::new(out.clone()), Box::new(std::io::sink()));
            let arguments =
                ["--print-data-log", "--files", &segment.display().to_string()].map(str::to_owned);
            assert_eq!(super::super::main(&arguments, &mut console), 0);
            console.flush();
            let found = String::from_utf8(out.0.borrow().clone()).expect("text");
            // Skip the first output line, which has the file name.
            let found = found.split_once('\n').map_or("", |(_, rest)| rest);
            assert_eq!(found.lines().collect::<Vec<_>>(), expected.lines().collect::<Vec<_>>());
        }
    }
}
