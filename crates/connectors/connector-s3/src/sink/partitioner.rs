//! The directory of a record below its topic's: by Kafka partition, by fields or by time.

use headwater_connect_data::java::{SimpleDateFormat, literal_text};
use headwater_connect_data::{Config, ConfigDef, ConnectError, Result, Setting, Validator, Value};
use headwater_connector_api::{Problem, SinkRecord};
use jiff::Timestamp;
use jiff::fmt::temporal::DateTimeParser;
use jiff::tz::TimeZone;

use crate::key;

const DEFAULT: &str = "io.confluent.connect.storage.partitioner.DefaultPartitioner";
const FIELD: &str = "io.confluent.connect.storage.partitioner.FieldPartitioner";
const TIME_BASED: &str = "io.confluent.connect.storage.partitioner.TimeBasedPartitioner";
const DAILY: &str = "io.confluent.connect.storage.partitioner.DailyPartitioner";
const HOURLY: &str = "io.confluent.connect.storage.partitioner.HourlyPartitioner";
const FIELD_NAMES: &str = "partition.field.name";
const PATH_FORMAT: &str = "path.format";
const DURATION: &str = "partition.duration.ms";
const HOUR_MS: i64 = 3_600_000;
const DAY_MS: i64 = 24 * HOUR_MS;
/// The directory name that query engines read as null.
const NULL: &str = "__HIVE_DEFAULT_PARTITION__";

pub(super) fn config_def() -> ConfigDef {
    let zone = |name: &str| time_zone(name).map(drop).map_err(|_| "Not the name of a time zone".to_owned());
    ConfigDef::new()
        .group("Partitioner")
        .define(
            Setting::class("partitioner.class")
                .default(DEFAULT)
                .one_of(&[DEFAULT, FIELD, TIME_BASED, DAILY, HOURLY])
                .high()
                .doc("How records are divided into directories."),
        )
        .define(Setting::list(FIELD_NAMES).doc("The fields of FieldPartitioner; a dot selects a nested one."))
        .define(
            Setting::string(PATH_FORMAT)
                .doc("The directory of TimeBasedPartitioner, as a Joda-Time pattern."),
        )
        .define(
            Setting::long(DURATION)
                .default(-1)
                .doc("The time that a directory of TimeBasedPartitioner covers."),
        )
        .define(
            Setting::string("timezone")
                .default("UTC")
                .validator(Validator::Custom(zone))
                .doc("The time zone of directories and of scheduled rotation."),
        )
        .define(Setting::string("locale").low().doc("The language of names in path.format: only English."))
        .define(
            Setting::string("timestamp.extractor")
                .default("Wallclock")
                .one_of(&["Wallclock", "Record", "RecordField"])
                .doc("Where a record's time comes from."),
        )
        .define(Setting::string("timestamp.field").default("timestamp").doc("The field of RecordField."))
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
    pub fn new(config: &Config) -> Result<Self, Problem> {
        let time = |pattern, duration_ms| {
            let format = date_format(pattern, config.string("locale"))
                .map_err(|reason| Problem::error(PATH_FORMAT, format!("Invalid {PATH_FORMAT}: {reason}.")))?;
            Ok(Scheme::Time { format, duration_ms })
        };
        let missing = |name| Err(Problem::error(name, format!("This partitioner needs {name}.")));
        let scheme = match config.string("partitioner.class") {
            FIELD if config.list(FIELD_NAMES).is_empty() => missing(FIELD_NAMES),
            FIELD => Ok(Scheme::Fields(config.list(FIELD_NAMES).into_iter().map(str::to_owned).collect())),
            TIME_BASED if config.string(PATH_FORMAT).is_empty() => missing(PATH_FORMAT),
            TIME_BASED if config.long(DURATION) <= 0 => missing(DURATION),
            TIME_BASED => time(config.string(PATH_FORMAT), config.long(DURATION)),
            DAILY => time("'year'=YYYY/'month'=MM/'day'=dd", DAY_MS),
            HOURLY => time("'year'=YYYY/'month'=MM/'day'=dd/'hour'=HH", HOUR_MS),
            _ => Ok(Scheme::KafkaPartition),
        }?;
        let extractor = match config.string("timestamp.extractor") {
            "Record" => Extractor::Record,
            "RecordField" => Extractor::Field(config.string("timestamp.field").to_owned()),
            _ => Extractor::Wallclock,
        };
        let zone = time_zone(config.string("timezone")).expect("the setting's validator has found the zone");
        Ok(Self { scheme, extractor, zone })
    }

    pub fn directory(&self, record: &SinkRecord, now_ms: i64) -> Result<String> {
        match &self.scheme {
            Scheme::KafkaPartition => Ok(format!("partition={}", record.partition.index)),
            Scheme::Fields(names) => {
                let segment =
                    |name: &String| Ok(format!("{}={}", key::escape(name), field_text(record, name)?));
                Ok(names.iter().map(segment).collect::<Result<Vec<_>>>()?.join("/"))
            }
            Scheme::Time { format, duration_ms } => {
                let local_ms = self.local_ms(self.time_ms(record, now_ms)?)?;
                Ok(format.format(local_ms - local_ms.rem_euclid(*duration_ms)).trim_matches('/').to_owned())
            }
        }
    }

    /// The time that `timestamp.extractor` selects.
    pub fn time_ms(&self, record: &SinkRecord, now_ms: i64) -> Result<i64> {
        match &self.extractor {
            Extractor::Wallclock => Ok(now_ms),
            Extractor::Record => {
                record.record.timestamp_ms.ok_or_else(|| ConnectError::data("The record has no timestamp"))
            }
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

    /// A time without an offset is in the connector's time zone.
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

    /// The next multiple of the interval since midnight, or midnight if that is earlier and the interval is shorter than a day.
    pub fn next_scheduled_ms(&self, now_ms: i64, interval_ms: i64) -> i64 {
        let since_midnight = self.local_ms(now_ms).unwrap_or(now_ms).rem_euclid(DAY_MS);
        let next = (since_midnight / interval_ms + 1).saturating_mul(interval_ms);
        (now_ms - since_midnight).saturating_add(next.min(DAY_MS.max(interval_ms)))
    }
}

/// A field whose name has dots is found before a nested one.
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

/// Accepts the letters that Joda-Time and `SimpleDateFormat` have in common. Joda-Time's `Y` is the calendar year.
fn date_format(pattern: &str, locale: &str) -> Result<SimpleDateFormat, String> {
    let mut pieces: Vec<String> = pattern.split('\'').map(str::to_owned).collect();
    let is_english =
        locale.is_empty() || ["en", "us"].contains(&locale.to_lowercase().get(..2).unwrap_or(""));
    for unquoted in pieces.iter_mut().step_by(2) {
        let is_unknown = |letter: &char| letter.is_ascii_alphabetic() && !"YyMDdEaHhKkms".contains(*letter);
        if let Some(letter) = unquoted.chars().find(is_unknown) {
            return Err(format!("the letter {letter} is not supported; put text in single quotes"));
        }
        if !is_english && (unquoted.contains("MMM") || unquoted.contains(['E', 'a'])) {
            return Err("names of months and days need an English locale".to_owned());
        }
        *unquoted = unquoted.replace('Y', "y");
    }
    let format = SimpleDateFormat::new(&pieces.join("'"))?;
    key::parse(&format.format(0)).map_err(|error| error.to_string())?;
    Ok(format)
}
