//! Finds the records of a sink that its converters read as something else: numbers and times that
//! they round, bytes that are no text, and undeclared properties. The originals do that silently, so
//! the check is the worker's.

use headwater_connect_data::java::literal_text;
use headwater_connect_data::{ConnectError, Result, SchemaAndValue, Value};
use headwater_connector_api::provisioning::OWNER;
use headwater_connector_api::{Choice, SinkTask, first_inexact_number};
use headwater_registry_converters::ReadLoss;

use crate::config::ConnectorConfig;
use crate::converters::{Part, TaskConverter};

const ROUNDED_NUMBER: Choice = Choice {
    cause: "has a number that JSON without a schema would round, and that StringConverter would \
            pass on as text",
    setting: "headwater.round.numbers",
    values: &[("true", "round it to 64 bits")],
};
const CHANGED_NUMBER: Choice = Choice {
    cause: "has a number that fits no 64-bit float or signed integer",
    setting: "headwater.round.numbers",
    values: &[("true", "round it, or to write an unsigned one from 2^63 on as a negative one")],
};
const CUT_TIME: Choice = Choice {
    cause: "has a time with more digits than its converter keeps, which are milliseconds, or \
            microseconds with value.converter.headwater.micro.timestamps=true",
    setting: "headwater.round.times",
    values: &[("true", "cut the others off")],
};
const UNDECLARED_PROPERTY: Choice = Choice {
    cause: "has a property that its JSON Schema does not declare",
    setting: "headwater.drop.undeclared.properties",
    values: &[("true", "leave such properties out")],
};
const INVALID_BYTES: Choice = Choice {
    cause: "has bytes in its key, value or headers that are no text in their converter's \
            encoding, and that ByteArrayConverter would keep",
    setting: "headwater.replace.invalid.bytes",
    values: &[("true", "replace them by U+FFFD, which can make different keys equal")],
};

/// What a task checks. The default is nothing.
#[derive(Clone, Copy, Default)]
pub(crate) struct InputChecks {
    numbers: bool,
    times: bool,
    properties: bool,
    text: bool,
    keys: bool,
    headers: bool,
}

impl InputChecks {
    /// A sink of SQL parses its JSON itself, and has converters that keep its numbers and times.
    /// [`TextCheck`] finds its invalid bytes.
    pub(crate) fn new(connector: &ConnectorConfig, sink: &dyn SinkTask) -> Self {
        let is_plain = !connector.properties().contains_key(OWNER);
        Self {
            numbers: is_plain && !connector.sink.rounds_numbers,
            times: is_plain && !connector.sink.rounds_times,
            properties: is_plain && !connector.sink.drops_undeclared_properties,
            text: is_plain && !connector.sink.replaces_invalid_bytes,
            keys: sink.writes_keys(),
            headers: sink.writes_headers(),
        }
    }

    /// Whether a converter with a registry has to look for its losses.
    pub(crate) fn needs_losses(self) -> bool {
        self.numbers || self.times || self.properties
    }

    /// The setting that would accept what `converter` has made of `bytes`, if it is not the same.
    pub(crate) fn choice(
        self,
        converter: &TaskConverter,
        bytes: Option<&[u8]>,
        read: &SchemaAndValue,
    ) -> Option<&'static Choice> {
        let is_written = match converter.part {
            Part::Key => self.keys,
            Part::Value => true,
            Part::Header => self.headers,
        };
        let bytes = bytes.filter(|_| is_written)?;

        for (is_checked, loss, choice) in [
            (self.numbers, ReadLoss::Number, &CHANGED_NUMBER),
            (self.times, ReadLoss::Time, &CUT_TIME),
            (self.properties, ReadLoss::Property, &UNDECLARED_PROPERTY),
        ] {
            if is_checked && converter.has_lost(loss) {
                return Some(choice);
            }
        }

        if read.schema.is_none() && converter.class.ends_with(".JsonConverter") {
            let json = str::from_utf8(bytes).ok().filter(|_| self.numbers)?;
            return first_inexact_number(json).map(|_| &ROUNDED_NUMBER);
        }

        (self.text && has_replaced_bytes(converter, bytes, read)).then_some(&INVALID_BYTES)
    }

    /// Keeps the text of a header that the sink writes, if its inferred value has another one, as
    /// with `007`.
    pub(crate) fn header(
        self,
        converter: &TaskConverter,
        bytes: Option<&[u8]>,
        read: SchemaAndValue,
    ) -> SchemaAndValue {
        let is_same =
            |bytes| read.value != Value::Null && literal_text(&read.value).as_bytes() == bytes;
        match bytes.filter(|_| self.headers && converter.class.ends_with(".SimpleHeaderConverter"))
        {
            Some(bytes) if !is_same(bytes) => {
                SchemaAndValue::string(&*String::from_utf8_lossy(bytes))
            }
            _ => read,
        }
    }
}

/// Makes bytes that are no text a bad record for a sink of SQL, as they are for a SELECT of JSON. So
/// a stream's sink can set that record aside, and a verification expects no row for it.
#[derive(Clone, Copy)]
pub(crate) struct TextCheck {
    is_enabled: bool,
}

impl TextCheck {
    pub(crate) fn new(connector: &ConnectorConfig) -> Self {
        let is_of_sql = connector.properties().contains_key(OWNER);
        Self { is_enabled: is_of_sql && !connector.sink.replaces_invalid_bytes }
    }

    pub(crate) fn apply(
        self,
        converter: &TaskConverter,
        bytes: Option<&[u8]>,
        read: &SchemaAndValue,
    ) -> Result<()> {
        if !(self.is_enabled && bytes.is_some_and(|it| has_replaced_bytes(converter, it, read))) {
            return Ok(());
        }
        Err(ConnectError::data(format!(
            "The record's {} is not UTF-8. To store U+FFFD for each invalid byte, set {}=true in \
             the sink's connector.",
            if converter.part == Part::Key { "key" } else { "value" },
            INVALID_BYTES.setting
        )))
    }
}

/// The encodings other than UTF-8 have no way to write U+FFFD, or hardly a use for it.
fn has_replaced_bytes(converter: &TaskConverter, bytes: &[u8], read: &SchemaAndValue) -> bool {
    let classes = [".StringConverter", ".SimpleHeaderConverter"];
    let text =
        read.value.as_str().filter(|_| classes.iter().any(|it| converter.class.ends_with(it)));
    text.is_some_and(|it| it.as_bytes() != bytes && it.contains(char::REPLACEMENT_CHARACTER))
}
