//! Kafka's message formatters by class name (`--formatter`).

use std::collections::BTreeMap;

use headwater_client::ConsumedRecord;
use headwater_client::typed::Part;

use super::coordinator::CoordinatorFormatter;
use super::deserialize::Deserializer;
use crate::console::{Console, Thrown};
use crate::conversion::Decode;
use crate::java::utf8_text;

const PACKAGE: &str = "org.apache.kafka.tools.consumer.";
const NAMES: [&str; 7] = [
    "DefaultMessageFormatter",
    "LoggingMessageFormatter",
    "NoOpMessageFormatter",
    "OffsetsMessageFormatter",
    "GroupMetadataMessageFormatter",
    "ShareGroupMessageFormatter",
    "TransactionLogMessageFormatter",
];

/// Whether there is a formatter of this class.
pub(super) fn is_known(class: &str) -> bool {
    class.strip_prefix(PACKAGE).is_some_and(|name| NAMES.contains(&name))
}

/// The record fields that a formatter can print.
#[derive(Clone, Debug, Default)]
pub(super) struct RecordFields<'a> {
    pub(super) topic: &'a str,
    pub(super) partition: i32,
    pub(super) offset: i64,
    pub(super) timestamp: i64,
    pub(super) log_append_time: bool,
    /// Whether the record has message format v0, which has neither timestamps nor leader epochs.
    pub(super) is_untimed: bool,
    /// The delivery count, which only records from a share group have.
    pub(super) delivery_count: Option<i16>,
    pub(super) headers: Vec<(&'a [u8], Option<&'a [u8]>)>,
    pub(super) key: Option<&'a [u8]>,
    pub(super) value: Option<&'a [u8]>,
}

impl<'a> From<ConsumedRecord<'a>> for RecordFields<'a> {
    fn from(record: ConsumedRecord<'a>) -> Self {
        Self {
            topic: record.topic,
            partition: record.partition,
            offset: record.offset(),
            timestamp: record.timestamp(),
            log_append_time: record.is_log_append_time(),
            is_untimed: record.timestamp() < 0 && record.leader_epoch() < 0,
            delivery_count: None,
            headers: record.headers().collect(),
            key: record.key(),
            value: record.value(),
        }
    }
}

#[derive(Debug)]
pub(super) enum Formatter {
    Default(Box<DefaultFormatter>),
    Nothing,
    Coordinator(CoordinatorFormatter),
}

impl Formatter {
    /// Creates the message formatter for a supported Java formatter class name.
    pub(super) fn new(
        class: &str,
        properties: &BTreeMap<String, String>,
        console: &mut Console,
    ) -> Self {
        match class.strip_prefix(PACKAGE).unwrap_or_default() {
            "OffsetsMessageFormatter" => Self::Coordinator(CoordinatorFormatter::Offsets),
            "GroupMetadataMessageFormatter" => Self::Coordinator(CoordinatorFormatter::Groups),
            "ShareGroupMessageFormatter" => Self::Coordinator(CoordinatorFormatter::ShareGroups),
            "TransactionLogMessageFormatter" => {
                Self::Coordinator(CoordinatorFormatter::Transactions)
            }
            "NoOpMessageFormatter" => Self::Nothing,
            // Use the default formatter for `LoggingMessageFormatter` too: Kafka's scripts hide the
            // extra log lines that it writes.
            _ => Self::Default(Box::new(DefaultFormatter::new(properties, console))),
        }
    }

    pub(super) fn decode_with(&mut self, decoder: Box<dyn Decode>) {
        if let Self::Default(formatter) = self {
            formatter.decoder = Some(decoder);
        }
    }

    /// Appends a record to `out`. On an error, the partial output remains.
    pub(super) fn write(&self, record: &RecordFields<'_>, out: &mut Vec<u8>) -> Result<(), Thrown> {
        match self {
            Self::Default(formatter) => formatter.write(record, out),
            Self::Nothing => Ok(()),
            Self::Coordinator(formatter) => formatter.write(record, out),
        }
    }
}

/// Prints the selected fields of each record, like Kafka's `DefaultMessageFormatter`.
#[derive(Debug)]
pub(super) struct DefaultFormatter {
    timestamp: bool,
    partition: bool,
    offset: bool,
    delivery: bool,
    epoch: bool,
    headers: bool,
    key: bool,
    value: bool,
    key_separator: Vec<u8>,
    line_separator: Vec<u8>,
    headers_separator: Vec<u8>,
    null_literal: Vec<u8>,
    key_deserializer: Option<Deserializer>,
    value_deserializer: Option<Deserializer>,
    headers_deserializer: Option<Deserializer>,
    decoder: Option<Box<dyn Decode>>,
}

impl DefaultFormatter {
    fn new(properties: &BTreeMap<String, String>, console: &mut Console) -> Self {
        let shows = |name: &str| {
            properties
                .get(&format!("print.{name}"))
                .map(|text| text.trim().eq_ignore_ascii_case("true"))
        };
        let bytes = |key: &str, default: &str| {
            properties.get(key).map_or(default, String::as_str).as_bytes().to_vec()
        };

        let mut deserializer = |key: &str, is_key: bool| {
            let class = properties.get(key)?;
            let made = Deserializer::new(class, key, is_key, properties);
            made.inspect_err(|thrown| {
                console.logged_error(
                    &format!("Unable to instantiate a deserializer from {class}:"),
                    "org.apache.kafka.tools.consumer.DefaultMessageFormatter",
                    thrown,
                );
            })
            .ok()
        };

        Self {
            timestamp: shows("timestamp").unwrap_or(false),
            partition: shows("partition").unwrap_or(false),
            offset: shows("offset").unwrap_or(false),
            delivery: shows("delivery").unwrap_or(false),
            epoch: shows("epoch").unwrap_or(false),
            headers: shows("headers").unwrap_or(false),
            key: shows("key").unwrap_or(false),
            value: shows("value").unwrap_or(true),
            key_separator: bytes("key.separator", "\t"),
            line_separator: bytes("line.separator", "\n"),
            headers_separator: bytes("headers.separator", ","),
            null_literal: bytes("null.literal", "null"),
            key_deserializer: deserializer("key.deserializer", true),
            value_deserializer: deserializer("value.deserializer", false),
            headers_deserializer: deserializer("headers.deserializer", false),
            decoder: None,
        }
    }

    fn write(&self, record: &RecordFields<'_>, out: &mut Vec<u8>) -> Result<(), Thrown> {
        let columns = [
            (self.timestamp, Column::Timestamp),
            (self.partition, Column::Partition),
            (self.offset, Column::Offset),
            (self.delivery, Column::Delivery),
            (self.epoch, Column::Epoch),
            (self.headers, Column::Headers),
            (self.key, Column::Key),
            (self.value, Column::Value),
        ];
        let mut left = columns.iter().filter(|(shown, _)| *shown).peekable();
        while let Some((_, column)) = left.next() {
            self.column(*column, record, out)?;
            let separator =
                if left.peek().is_some() { &self.key_separator } else { &self.line_separator };
            out.extend_from_slice(separator);
        }
        Ok(())
    }

    fn column(
        &self,
        column: Column,
        record: &RecordFields<'_>,
        out: &mut Vec<u8>,
    ) -> Result<(), Thrown> {
        match column {
            Column::Timestamp if record.is_untimed => out.extend_from_slice(b"NO_TIMESTAMP"),
            Column::Timestamp => {
                let kind = if record.log_append_time { "LogAppendTime" } else { "CreateTime" };
                out.extend(format!("{kind}:{}", record.timestamp).into_bytes());
            }
            Column::Partition => out.extend(format!("Partition:{}", record.partition).into_bytes()),
            Column::Offset => out.extend(format!("Offset:{}", record.offset).into_bytes()),
            Column::Delivery => match record.delivery_count {
                Some(count) => out.extend(format!("Delivery:{count}").into_bytes()),
                None => out.extend_from_slice(b"Delivery:NOT_PRESENT"),
            },
            // Always print `NOT_PRESENT`, because Kafka's console consumer does not pass the leader
            // epoch to its formatter.
            Column::Epoch => out.extend_from_slice(b"Epoch:NOT_PRESENT"),
            Column::Headers if record.headers.is_empty() => out.extend_from_slice(b"NO_HEADERS"),
            Column::Headers => {
                for (index, (key, value)) in record.headers.iter().enumerate() {
                    if index > 0 {
                        out.extend_from_slice(&self.headers_separator);
                    }
                    out.extend(utf8_text(key).into_bytes());
                    out.push(b':');
                    self.content(self.headers_deserializer, *value, out)?;
                }
            }
            Column::Key if let (Some(decoder), None) = (&self.decoder, self.key_deserializer) => {
                out.extend(
                    decoder
                        .decode(record.topic, Part::Key, record.key, &record.headers)?
                        .into_bytes(),
                );
            }
            Column::Value if let Some(decoder) = &self.decoder => {
                out.extend(
                    decoder
                        .decode(record.topic, Part::Value, record.value, &record.headers)?
                        .into_bytes(),
                );
            }
            Column::Key => self.content(self.key_deserializer, record.key, out)?,
            Column::Value => self.content(self.value_deserializer, record.value, out)?,
        }

        Ok(())
    }

    /// Appends `bytes` to the output, through the deserializer if there is one. A null is replaced
    /// with the `null.literal` text, which also goes through the deserializer.
    fn content(
        &self,
        deserializer: Option<Deserializer>,
        bytes: Option<&[u8]>,
        out: &mut Vec<u8>,
    ) -> Result<(), Thrown> {
        let bytes = bytes.unwrap_or(&self.null_literal);
        match deserializer {
            Some(deserializer) => out.extend(deserializer.text(bytes)?.into_bytes()),
            None => out.extend_from_slice(bytes),
        }
        Ok(())
    }
}

/// The default formatter's columns, in output order.
#[derive(Clone, Copy)]
enum Column {
    Timestamp,
    Partition,
    Offset,
    Delivery,
    Epoch,
    Headers,
    Key,
    Value,
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shown(pairs: &[(&str, &str)], record: &RecordFields<'_>) -> String {
        let properties =
            pairs.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect();
        let mut console = Console::new(Box::new(std::io::sink()), Box::new(std::io::sink()));
        let class = "org.apache.kafka.tools.consumer.DefaultMessageFormatter";
        let mut out = Vec::new();
        Formatter::new(class, &properties, &mut console)
            .write(record, &mut out)
            .expect("it can be shown");
        String::from_utf8(out).expect("text")
    }

    #[test]
    fn columns_and_separators() {
        let record = RecordFields {
            topic: "t",
            partition: 2,
            offset: 7,
            timestamp: 5,
            headers: vec![(b"h", Some(b"1")), (b"g", None)],
            key: Some(b"k"),
            ..RecordFields::default()
        };
        assert_eq!(shown(&[], &record), "null\n");
        let all = ["timestamp", "partition", "offset", "delivery", "epoch", "headers", "key"];
        let mut pairs: Vec<(String, &str)> =
            all.iter().map(|it| (format!("print.{it}"), " TRUE")).collect();
        pairs.push(("null.literal".to_owned(), "-"));
        let pairs: Vec<(&str, &str)> =
            pairs.iter().map(|(key, value)| (key.as_str(), *value)).collect();
        assert_eq!(
            shown(&pairs, &record),
            "CreateTime:5\tPartition:2\tOffset:7\tDelivery:NOT_PRESENT\tEpoch:NOT_PRESENT\th:1,g:-\tk\t-\n"
        );
        let only_key = [("print.key", "true"), ("print.value", "no"), ("line.separator", "|")];
        assert_eq!(shown(&only_key, &record), "k|");
        assert_eq!(shown(&[("print.value", "false")], &record), "");
    }
}
