//! Reads and validates the properties in a CREATE statement's WITH clause, such as KAFKA_TOPIC and
//! VALUE_FORMAT.

use std::str::FromStr;

use headwater_topology::Part;

use super::Planner;
use crate::ast::{Literal, Name};
use crate::collection::{KeyWindow, TimestampColumn};
use crate::error::{Error, Result, suggestion};
use crate::format::{Format, FormatSpec, ProtobufNulls};
use crate::temporal;
use crate::types::Field;

#[rustfmt::skip]
const NAMES: &[&str] = &[
    "KAFKA_TOPIC", "PARTITIONS", "REPLICAS", "RETENTION_MS", "CLEANUP_POLICY", "TIMESTAMP", "TIMESTAMP_FORMAT", "WINDOW_TYPE",
    "WINDOW_SIZE", "FORMAT", "KEY_FORMAT", "VALUE_FORMAT", "WRAP_SINGLE_VALUE", "KEY_DELIMITER", "VALUE_DELIMITER", "KEY_SCHEMA_ID",
    "VALUE_SCHEMA_ID", "KEY_SCHEMA_FULL_NAME", "VALUE_SCHEMA_FULL_NAME", "VALUE_AVRO_SCHEMA_FULL_NAME",
    "KEY_PROTOBUF_NULLABLE_REPRESENTATION", "VALUE_PROTOBUF_NULLABLE_REPRESENTATION",
];

/// The properties in a CREATE statement's WITH clause, already checked for unknown and duplicate
/// names.
#[derive(Clone, Copy)]
pub(super) struct WithClause<'a>(&'a [(Name, Literal)]);

/// Builds the WITH property name `KEY_<suffix>` or `VALUE_<suffix>`.
pub(super) fn of_part(part: Part, suffix: &str) -> String {
    format!("{}_{suffix}", if part == Part::Key { "KEY" } else { "VALUE" })
}

fn parse_format(name: &str) -> Result<Format> {
    Format::ALL.into_iter().find(|format| format.name().eq_ignore_ascii_case(name)).ok_or_else(
        || {
            let names = Format::ALL.map(Format::name);
            Error::new(format!(
                "There is no format '{name}'. The formats are {}.{}",
                names.join(", "),
                suggestion(name, names)
            ))
        },
    )
}

impl<'a> WithClause<'a> {
    pub fn new(properties: &'a [(Name, Literal)]) -> Result<WithClause<'a>> {
        for (index, (Name { text, position }, _)) in properties.iter().enumerate() {
            if !NAMES.contains(&text.as_str()) {
                let hint = if text == "TOPIC" {
                    " Did you mean KAFKA_TOPIC?".to_owned()
                } else {
                    suggestion(text, NAMES.iter().copied())
                };
                return Err(Error::at(*position, format!("There is no property {text}.{hint}")));
            } else if properties[..index].iter().any(|(other, _)| other.text == *text) {
                return Err(Error::at(*position, format!("{text} is set twice.")));
            }
        }
        Ok(WithClause(properties))
    }

    pub fn text(self, name: &str) -> Option<String> {
        self.0.iter().find(|(known, _)| known.text == name).map(|(_, value)| value.text())
    }

    /// Creates an error located at the named property of the WITH clause.
    pub fn error(self, name: &str, message: impl Into<String>) -> Error {
        let position =
            self.0.iter().find(|(known, _)| known.text == name).map(|(known, _)| known.position);
        Error::at(position.unwrap_or_default(), message)
    }

    /// Parses a property of the WITH clause. If `parse` returns `None`, the error says that the
    /// value must be `expected`.
    fn parsed<T>(
        self,
        name: &str,
        expected: &str,
        parse: impl FnOnce(&str) -> Option<T>,
    ) -> Result<Option<T>> {
        self.text(name)
            .map(|text| {
                parse(&text).ok_or_else(|| self.error(name, format!("{name} must be {expected}.")))
            })
            .transpose()
    }

    pub fn number<T: FromStr + PartialOrd + From<i8>>(
        self,
        name: &str,
        least: i8,
    ) -> Result<Option<T>> {
        let expected = format!("a whole number of at least {least}");
        self.parsed(name, &expected, |text| {
            text.parse().ok().filter(|number| *number >= T::from(least))
        })
    }

    pub fn format(self, part: Part) -> Result<Option<Format>> {
        let own = of_part(part, "FORMAT");
        let (name, text) = match (self.text(&own), self.text("FORMAT")) {
            (Some(_), Some(_)) => {
                return Err(self.error(
                    &own,
                    format!("FORMAT sets both formats. Leave out either it or {own}."),
                ));
            }
            (Some(text), None) => (own.as_str(), text),
            (None, Some(text)) => ("FORMAT", text),
            (None, None) => return Ok(None),
        };
        parse_format(&text).map(Some).map_err(|error| self.error(name, error.message))
    }

    /// Applies the WITH clause's options for the key or value format, such as the delimiter, to
    /// `spec`. The wrapping of single values is handled separately.
    pub fn options(self, part: Part, mut spec: FormatSpec) -> Result<FormatSpec> {
        let format = spec.format;
        let named = |name: String, applies: bool| match self.text(&name) {
            Some(_) if !applies => Err(self
                .error(&name, format!("{name} does not apply to the format {}.", format.name()))),
            _ => Ok(name),
        };

        let name = named(of_part(part, "DELIMITER"), format == Format::Delimited)?;
        let delimiter =
            self.parsed(&name, "one character other than a quote, or 'TAB' or 'SPACE'", |text| {
                match text {
                    "TAB" => Some('\t'),
                    "SPACE" => Some(' '),
                    _ => text.parse().ok().filter(|it: &char| !it.is_whitespace() && *it != '"'),
                }
            })?;
        spec.delimiter = delimiter.unwrap_or(spec.delimiter);

        spec.schema_id =
            self.number(&named(of_part(part, "SCHEMA_ID"), format.uses_registry())?, 0)?;
        for suffix in ["AVRO_SCHEMA_FULL_NAME", "SCHEMA_FULL_NAME"] {
            let name =
                named(of_part(part, suffix), format == Format::Avro || format.is_protobuf())?;
            let is_name = |text: &&str| {
                text.split('.')
                    .all(|it| !it.is_empty() && it.chars().all(|c| c.is_alphanumeric() || c == '_'))
            };
            let parsed = self.parsed(&name, "a name such as 'com.example.Order'", |text| {
                Some(text).filter(is_name).map(str::to_owned)
            })?;
            spec.schema_name = parsed.or(spec.schema_name);
        }

        let name = named(of_part(part, "PROTOBUF_NULLABLE_REPRESENTATION"), format.is_protobuf())?;
        let nulls = self.parsed(&name, "'OPTIONAL' or 'WRAPPER'", |text| {
            match text.to_uppercase().as_str() {
                "OPTIONAL" => Some(ProtobufNulls::Optional),
                "WRAPPER" => Some(ProtobufNulls::Wrapper),
                _ => None,
            }
        })?;
        Ok(FormatSpec { protobuf_nulls: nulls.unwrap_or(spec.protobuf_nulls), ..spec })
    }

    pub fn wrap_single_value(self) -> Result<Option<bool>> {
        self.parsed("WRAP_SINGLE_VALUE", "TRUE or FALSE", |text| text.to_lowercase().parse().ok())
    }

    pub fn window(self) -> Result<Option<KeyWindow>> {
        let size_ms = self.parsed("WINDOW_SIZE", "a duration such as '30 SECONDS'", |text| {
            let (count, unit) = text.trim().split_once(' ')?;
            count
                .parse::<i64>()
                .ok()?
                .checked_mul(temporal::unit_ms(unit.trim())?)
                .filter(|ms| *ms > 0)
        })?;
        match (self.text("WINDOW_TYPE").map(|text| text.to_uppercase()).as_deref(), size_ms) {
            (None, None) => Ok(None),
            (Some("SESSION"), None) => Ok(Some(KeyWindow::Session)),
            (Some("TUMBLING"), Some(size_ms)) => Ok(Some(KeyWindow::Tumbling { size_ms })),
            (Some("HOPPING"), Some(size_ms)) => Ok(Some(KeyWindow::Hopping { size_ms })),
            _ => Err(self.error(
                "WINDOW_TYPE",
                "WINDOW_TYPE is 'SESSION' alone, or 'TUMBLING' or 'HOPPING' with a WINDOW_SIZE.",
            )),
        }
    }

    pub fn timestamp(self) -> Result<Option<TimestampColumn>> {
        let pattern = self.text("TIMESTAMP_FORMAT");
        match self.text("TIMESTAMP") {
            None if pattern.is_some() => {
                Err(self.error("TIMESTAMP_FORMAT", "TIMESTAMP_FORMAT needs TIMESTAMP."))
            }
            None => Ok(None),
            Some(name) => {
                let quoted = ['`', '"']
                    .iter()
                    .find_map(|quote| name.strip_prefix(*quote)?.strip_suffix(*quote));
                Ok(Some(TimestampColumn {
                    column: quoted.map_or_else(|| name.to_uppercase(), str::to_owned),
                    pattern,
                }))
            }
        }
    }
}

impl Planner<'_> {
    pub(super) fn default_format(&self, part: Part) -> Result<Option<Format>> {
        match self.properties.get(&format!("ksql.persistence.default.format.{part}")) {
            Some(name) => parse_format(name).map(Some),
            None => Ok((part == Part::Key).then_some(Format::Kafka)),
        }
    }

    /// Whether a record value with a single column is serialized as that bare column instead of as
    /// an object. The statement's WRAP_SINGLE_VALUE decides, or else the session's
    /// `ksql.persistence.wrap.single.values`.
    pub(super) fn unwraps_values(&self, with: WithClause<'_>) -> Result<bool> {
        let default = self
            .properties
            .get("ksql.persistence.wrap.single.values")
            .is_some_and(|it| it.eq_ignore_ascii_case("false"));
        Ok(with.wrap_single_value()?.map_or(default, |wrap| !wrap))
    }

    /// Decides whether a single column is serialized as a bare value or inside a record
    /// (`WRAP_SINGLE_VALUE`). A single-column key is bare if the format allows it.
    pub(super) fn wrap(
        &self,
        with: WithClause<'_>,
        part: Part,
        spec: &mut FormatSpec,
        columns: &[Field],
    ) -> Result<()> {
        let format = spec.format;
        let is_single = columns.len() == 1;
        match with.wrap_single_value()?.filter(|_| part == Part::Value) {
            Some(_) if !is_single => {
                return Err(with.error(
                    "WRAP_SINGLE_VALUE",
                    "WRAP_SINGLE_VALUE needs a value with one column.",
                ));
            }
            Some(wrap) if !format.has_optional_wrapping() && wrap != format.is_protobuf() => {
                return Err(with.error(
                    "WRAP_SINGLE_VALUE",
                    format!("WRAP_SINGLE_VALUE cannot be {wrap} for the format {}.", format.name()),
                ));
            }
            _ => {}
        }
        let is_wanted = part == Part::Key || self.unwraps_values(with)?;
        spec.unwrapped =
            format == Format::Kafka || format.has_optional_wrapping() && is_single && is_wanted;
        Ok(())
    }
}
