//! Chooses the S3 subdirectory for a record within its topic's directory: by Kafka partition, by
//! field values or by time.

use headwater_connect_data::java::{SimpleDateFormat, literal_text};
use headwater_connect_data::{ConnectError, ErrorKind, Named, Result, Value, choices, settings};
use headwater_connector_api::{Problem, SinkRecord};
use jiff::Timestamp;
use jiff::fmt::temporal::DateTimeParser;
use jiff::tz::TimeZone;

use crate::key;

const HOUR_MS: i64 = 3_600_000;
const DAY_MS: i64 = 24 * HOUR_MS;
/// The directory name that query engines read as null.
const NULL: &str = "__HIVE_DEFAULT_PARTITION__";

choices! {
    pub(super) enum PartitionerClass in "io.confluent.connect.storage.partitioner." {
        Default = "DefaultPartitioner",
        Field = "FieldPartitioner",
        TimeBased = "TimeBasedPartitioner",
        Daily = "DailyPartitioner",
        Hourly = "HourlyPartitioner",
    }
}

choices! {
    pub(super) enum TimeSource {
        Wallclock = "Wallclock",
        Record = "Record",
        Field = "RecordField",
    }
}

settings! {
    pub(super) struct PartitionerConfig {
        .group("Partitioner");
        /// How records are divided into directories.
        class: PartitionerClass = class("partitioner.class").default(PartitionerClass::Default).high();
        /// The record fields by which FieldPartitioner partitions the output. Use dots to name
        /// nested fields.
        fields: Named<Vec<String>> = list("partition.field.name");
        /// The directory path that TimeBasedPartitioner writes to, as a Joda-Time date pattern.
        path_format: Named<String> = string("path.format");
        /// The time that a directory of TimeBasedPartitioner covers.
        duration_ms: Named<i64> = long("partition.duration.ms").default(-1);
        /// The time zone of directories and of scheduled rotation.
        zone: String = string("timezone")
            .default("UTC")
            .checked_by(check_time_zone);
        /// The locale for month and day names in path.format. Only English is supported.
        locale: String = string("locale").low();
        /// The source of the timestamp that is used for time-based partitioning and for file
        /// rotation by rotate.interval.ms.
        time_source: TimeSource = string("timestamp.extractor").default("Wallclock");
        /// The record field that holds the timestamp if timestamp.extractor is RecordField.
        time_field: String = string("timestamp.field").default("timestamp");
    }
}

fn time_zone(name: &str) -> Result<TimeZone, jiff::Error> {
    match name.bytes().next() {
        None => Ok(TimeZone::UTC),
        Some(b'+' | b'-') => DateTimeParser::new().parse_time_zone(name),
        Some(_) => TimeZone::get(name),
    }
}

enum Scheme {
    KafkaPartition,
    Fields(Vec<String>),
    Time { format: SimpleDateFormat, duration_ms: i64 },
}

enum Extractor {
    Wallclock,
    Record,
    Field(String),
}

pub(super) struct Partitioner {
    scheme: Scheme,
    extractor: Extractor,
    zone: TimeZone,
}

impl Partitioner {
    pub fn new(config: &PartitionerConfig) -> Result<Self, Problem> {
        let time = |pattern: &str, duration_ms| {
            let format = date_format(pattern, &config.locale)
                .map_err(|reason| config.path_format.invalid(reason))?;
            Ok(Scheme::Time { format, duration_ms })
        };
        let missing = |name| Err(Problem::error(name, format!("This partitioner needs {name}.")));
        let scheme = match config.class {
            PartitionerClass::Field if config.fields.is_empty() => missing(&config.fields.name),
            PartitionerClass::Field => Ok(Scheme::Fields(config.fields.to_vec())),
            PartitionerClass::TimeBased if config.path_format.is_empty() => {
                missing(&config.path_format.name)
            }
            PartitionerClass::TimeBased if *config.duration_ms <= 0 => {
                missing(&config.duration_ms.name)
            }
            PartitionerClass::TimeBased => time(&config.path_format, *config.duration_ms),
            PartitionerClass::Daily => time("'year'=YYYY/'month'=MM/'day'=dd", DAY_MS),
            PartitionerClass::Hourly => time("'year'=YYYY/'month'=MM/'day'=dd/'hour'=HH", HOUR_MS),
            PartitionerClass::Default => Ok(Scheme::KafkaPartition),
        }?;
        let extractor = match config.time_source {
            TimeSource::Record => Extractor::Record,
            TimeSource::Field => Extractor::Field(config.time_field.clone()),
            TimeSource::Wallclock => Extractor::Wallclock,
        };
        let zone = time_zone(&config.zone).expect("the setting's validator has found the zone");
        Ok(Self { scheme, extractor, zone })
    }

    pub fn directory(&self, record: &SinkRecord, now_ms: i64) -> Result<String> {
        match &self.scheme {
            Scheme::KafkaPartition => Ok(format!("partition={}", record.partition.index)),
            Scheme::Fields(names) => {
                let segment = |name: &String| {
                    Ok(format!("{}={}", key::escape(name), field_text(record, name)?))
                };
                Ok(names.iter().map(segment).collect::<Result<Vec<_>>>()?.join("/"))
            }
            Scheme::Time { format, duration_ms } => {
                let local_ms = self.local_ms(self.time_ms(record, now_ms)?)?;
                Ok(format
                    .format(local_ms - local_ms.rem_euclid(*duration_ms))
                    .trim_matches('/')
                    .to_owned())
            }
        }
    }

    /// The time that `timestamp.extractor` selects.
    pub fn time_ms(&self, record: &SinkRecord, now_ms: i64) -> Result<i64> {
        match &self.extractor {
            Extractor::Wallclock => Ok(now_ms),
            Extractor::Record => record
                .record
                .timestamp_ms
                .ok_or_else(|| ConnectError::data("The record has no timestamp")),
            Extractor::Field(name) => {
                let value = field(record, name)?;
                let parsed = || value.as_str().and_then(|text| self.parse_time(text));
                value.epoch_ms().or(value.as_i64()).or_else(parsed).ok_or_else(|| {
                    ConnectError::data(format!(
                        "The field \"{name}\" has neither milliseconds nor an ISO 8601 time"
                    ))
                })
            }
        }
    }

    /// Parses a timestamp into milliseconds since 1970. A time without a UTC offset is interpreted
    /// in the connector's time zone.
    fn parse_time(&self, text: &str) -> Option<i64> {
        let local = || self.zone.to_timestamp(text.parse().ok()?).ok();
        text.parse::<Timestamp>()
            .ok()
            .or_else(local)
            .map(Timestamp::as_millisecond)
            .or_else(|| text.parse().ok())
    }

    fn local_ms(&self, epoch_ms: i64) -> Result<i64> {
        let time = Timestamp::from_millisecond(epoch_ms)
            .map_err(|_| ConnectError::data(format!("The time {epoch_ms} ms is out of range")))?;
        Ok(epoch_ms + i64::from(self.zone.to_offset(time).seconds()) * 1000)
    }

    /// Returns the time of the next scheduled file rotation: the next multiple of `interval_ms`,
    /// counted from local midnight. With an interval shorter than a day, it is never later than the
    /// next midnight.
    pub fn next_scheduled_ms(&self, now_ms: i64, interval_ms: i64) -> i64 {
        let since_midnight = self.local_ms(now_ms).unwrap_or(now_ms).rem_euclid(DAY_MS);
        let next = (since_midnight / interval_ms + 1).saturating_mul(interval_ms);
        (now_ms - since_midnight).saturating_add(next.min(DAY_MS.max(interval_ms)))
    }
}

/// Looks up a field in the record's value. A name with dots is first tried as one top-level field
/// name, and then as a path to a nested field.
fn field<'a>(record: &'a SinkRecord, name: &str) -> Result<&'a Value> {
    let root = &record.record.value.value;
    let nested = || name.split('.').try_fold(root, |value, name| value.get(name));
    root.get(name)
        .or_else(nested)
        .ok_or_else(|| ConnectError::data(format!("The value has no field \"{name}\"")))
}

fn field_text(record: &SinkRecord, name: &str) -> Result<String> {
    match field(record, name)? {
        Value::Null => Ok(NULL.to_owned()),
        Value::String(text) => Ok(key::escape(text)),
        value @ (Value::Array(_) | Value::Map(_) | Value::Struct(_) | Value::Bytes(_)) => {
            Err(ConnectError::data(format!(
                "The field \"{name}\" has the type {}, which cannot name a directory",
                value.type_name()
            )))
        }
        value => Ok(key::escape(&literal_text(value))),
    }
}

fn check_time_zone(name: &str) -> Result<()> {
    time_zone(name)
        .map(drop)
        .map_err(|error| ConnectError::config("Not the name of a time zone").with_source(error))
}

/// Compiles a Joda-Time date pattern as a `SimpleDateFormat`, accepting only pattern letters that
/// both support. `Y` is read as the calendar year, as in Joda-Time.
fn date_format(pattern: &str, locale: &str) -> Result<SimpleDateFormat> {
    let mut pieces: Vec<String> = pattern.split('\'').map(str::to_owned).collect();
    let is_english =
        locale.is_empty() || ["en", "us"].contains(&locale.to_lowercase().get(..2).unwrap_or(""));
    for unquoted in pieces.iter_mut().step_by(2) {
        let is_unknown =
            |letter: &char| letter.is_ascii_alphabetic() && !"YyMDdEaHhKkms".contains(*letter);
        if let Some(letter) = unquoted.chars().find(is_unknown) {
            return Err(ConnectError::config(format!(
                "the letter {letter} is not supported; put text in single quotes"
            )));
        }
        if !is_english && (unquoted.contains("MMM") || unquoted.contains(['E', 'a'])) {
            return Err(ConnectError::config("names of months and days need an English locale"));
        }
        *unquoted = unquoted.replace('Y', "y");
    }
    let format = SimpleDateFormat::new(&pieces.join("'"))
        .map_err(|error| ConnectError::from_source(ErrorKind::Config, error))?;
    key::parse(&format.format(0)).map_err(|error| error.with_kind(ErrorKind::Config))?;
    Ok(format)
}
