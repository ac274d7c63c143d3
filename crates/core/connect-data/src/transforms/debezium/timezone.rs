//! The `TimezoneConverter` transform: converts zoned values to a configured time zone, and
//! interprets timestamps without a zone as times in that zone.

use std::collections::BTreeMap;

use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::fmt::temporal::DateTimeParser;
use jiff::tz::{AmbiguousOffset, Offset, TimeZone};

use super::envelope;
use crate::transforms::Configurable;
use crate::{
    ConfigDef, ConnectError, Field, Properties, Record, Result, Transform, Value, settings,
};

const MILLIS: i64 = 1_000;
const MICROS: i64 = 1_000_000;
const NANOS: i64 = 1_000_000_000;

/// Whether an include or exclude rule matches the topic name, the table name or either.
#[derive(Clone, Copy)]
enum Subject {
    Topic,
    Table,
    Either,
}

pub(in crate::transforms) struct TimezoneConverter {
    zone: TimeZone,
    /// The field names that the include or exclude list gives for each topic or table; an empty
    /// list means all fields. There is one map per [`Subject`].
    rules: [BTreeMap<String, Vec<String>>; 3],
    is_include_list: bool,
}

settings! {
    struct TimezoneConverterConfig {
        /// The time zone to convert to: a name such as Europe/Paris, or a UTC offset such as
        /// +02:00.
        zone: String = string("converted.timezone").required();
        /// The topics, tables or fields whose timestamps are converted to the target time zone,
        /// each as source:TABLE[:FIELD], topic:TOPIC[:FIELD] or NAME:FIELD.
        included: Vec<String> = list("include.list");
        /// The tables, topics or fields whose time zones are not converted, each as
        /// source:TABLE[:FIELD], topic:TOPIC[:FIELD] or NAME:FIELD.
        excluded: Vec<String> = list("exclude.list");
    }
}

impl Configurable for TimezoneConverter {
    fn config_def() -> ConfigDef {
        TimezoneConverterConfig::declaration().config_def()
    }

    fn new(properties: &Properties) -> Result<Self> {
        let TimezoneConverterConfig { zone, included, excluded } =
            TimezoneConverterConfig::declaration().parse(properties)?;
        let zone = DateTimeParser::new().parse_time_zone(&zone);
        let zone = zone.map_err(|_| {
            ConnectError::config(
                "converted.timezone must be a zone such as Europe/Paris, or an offset such as \
                 +02:00.",
            )
        })?;

        if !included.is_empty() && !excluded.is_empty() {
            return Err(ConnectError::config("include.list cannot be combined with exclude.list."));
        }

        let mut rules: [BTreeMap<String, Vec<String>>; 3] = Default::default();
        // An include or exclude rule without a prefix such as `topic:` inherits the previous rule's
        // prefix.
        let mut subject = Subject::Either;
        for rule in included.iter().chain(&excluded) {
            let (prefix, rest) = match rule.split_once(':') {
                Some(("topic", rest)) => (Subject::Topic, rest),
                Some(("source", rest)) => (Subject::Table, rest),
                _ => (subject, rule.as_str()),
            };
            subject = prefix;

            let mut parts = rest.split(':').map(str::to_owned);
            rules[subject as usize]
                .entry(parts.next().unwrap_or_default())
                .or_default()
                .extend(parts.next());
            if parts.next().is_some() {
                return Err(ConnectError::config(format!("The rule {rule} has too many parts.")));
            }
        }

        Ok(Self { zone, rules, is_include_list: !included.is_empty() })
    }
}

impl Transform for TimezoneConverter {
    fn apply(&mut self, mut record: Record) -> Result<Option<Record>> {
        let Some(event) = envelope(&record) else { return Ok(Some(record)) };

        let table = event
            .get("source")
            .and_then(|source| source.get("table")?.as_str())
            .unwrap_or_default();
        let topic = &*record.topic;
        let names = [
            (Subject::Topic, topic),
            (Subject::Table, table),
            (Subject::Either, topic),
            (Subject::Either, table),
        ];
        let rule =
            names.into_iter().find_map(|(subject, name)| self.rules[subject as usize].get(name));

        let event_time = event
            .get("ts_ms")
            .and_then(|ms| Timestamp::from_millisecond(ms.as_i64()?).ok())
            .unwrap_or_default();
        let schema = event.schema().clone();
        let Value::Struct(event) = &mut record.value.value else { return Ok(Some(record)) };

        for (block, value) in schema.fields().iter().zip(event.values_mut()) {
            let Value::Struct(row) = value else { continue };
            for (field, value) in block.schema.fields().iter().zip(row.values_mut()) {
                if self.selects(rule.map(Vec::as_slice), &block.name, &field.name)
                    && let Some(converted) = self.convert(&block.name, field, value, event_time)
                {
                    *value = converted;
                }
            }
        }

        Ok(Some(record))
    }
}

impl TimezoneConverter {
    fn selects(&self, rule: Option<&[String]>, block: &str, field: &str) -> bool {
        let is_row = block == "before" || block == "after";
        let names_source = || rule.into_iter().flatten().any(|name| name.starts_with("source."));
        let names_field = |name: &String| {
            name.split_once('.') == Some((block, field)) || (is_row && name == field)
        };
        let is_listed =
            rule.is_some_and(|fields| fields.is_empty() || fields.iter().any(names_field));
        (is_row || (block == "source" && names_source())) && is_listed == self.is_include_list
    }

    /// Converts a temporal value to the target zone. `None` for other types, and for
    /// zone-independent values such as null and infinity.
    fn convert(
        &self,
        block: &str,
        field: &Field,
        value: &Value,
        event_time: Timestamp,
    ) -> Option<Value> {
        let instant =
            |count: i64, per_second: i64| Timestamp::from_second(count.div_euclid(per_second)).ok();
        let from_local = |count: i64, per_second: i64| {
            let offset = self.offset_of_local(Offset::UTC.to_datetime(instant(count, per_second)?));
            count.checked_sub(i64::from(offset.seconds()) * per_second)
        };
        let to_local = |count: i64, per_second: i64| {
            count.checked_add(
                i64::from(self.zone.to_offset(instant(count, per_second)?).seconds()) * per_second,
            )
        };

        let kind = field.schema.name().and_then(|name| name.strip_prefix("io.debezium.time."));
        Some(match (kind.or((block == "source").then_some(&*field.name)), value) {
            (_, Value::Timestamp(count)) => Value::Timestamp(from_local(*count, MILLIS)?),
            (Some("Timestamp"), Value::Int64(count)) => from_local(*count, MILLIS)?.into(),
            (Some("MicroTimestamp"), Value::Int64(count)) => from_local(*count, MICROS)?.into(),
            (Some("NanoTimestamp"), Value::Int64(count)) => from_local(*count, NANOS)?.into(),
            (Some("ts_ms"), Value::Int64(count)) => to_local(*count, MILLIS)?.into(),
            (Some("ts_us"), Value::Int64(count)) => to_local(*count, MICROS)?.into(),
            (Some("ts_ns"), Value::Int64(count)) => to_local(*count, NANOS)?.into(),
            (Some("ZonedTimestamp"), Value::String(text)) => {
                let instant = text.parse().ok()?;
                let offset = self.zone.to_offset(instant);
                format!("{}{}", offset.to_datetime(instant), offset_text(offset)).into()
            }
            (Some("ZonedTime"), Value::String(text)) => {
                let offset = self.zone.to_offset(event_time);
                let time = offset.to_datetime(format!("1970-01-01T{text}").parse().ok()?).time();
                format!("{time}{}", offset_text(offset)).into()
            }
            _ => return None,
        })
    }

    /// Returns the UTC offset of a local time. As in Java, a time that a daylight saving transition
    /// skips or repeats gets the offset from before the transition.
    fn offset_of_local(&self, time: DateTime) -> Offset {
        match self.zone.to_ambiguous_timestamp(time).offset() {
            AmbiguousOffset::Unambiguous { offset } => offset,
            AmbiguousOffset::Gap { before, .. } | AmbiguousOffset::Fold { before, .. } => before,
        }
    }
}

fn offset_text(offset: Offset) -> String {
    match offset.seconds() {
        0 => "Z".to_owned(),
        seconds if seconds % 3600 == 0 => format!("{offset}:00"),
        _ => offset.to_string(),
    }
}
