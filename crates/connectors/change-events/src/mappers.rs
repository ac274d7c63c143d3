//! The settings that truncate, mask or annotate single columns.

use std::fmt::Display;

use headwater_connect_data::{
    ConfigDef, ConfigProblem, ConnectError, Declaration, FromSetting as _, Result, Schema,
    SchemaBuilder, SchemaType, Setting, Value,
};
use md5::{Digest as _, Md5};
use ring::digest;

use crate::patterns::Patterns;
use crate::values::to_hex;

const MAX_MASK_LENGTH: usize = 1 << 20;

/// The column metadata that mapping rules match and that `column.propagate.source.type` writes.
pub struct ColumnDescription<'a> {
    pub name: &'a str,
    pub type_name: &'a str,
    pub length: Option<i32>,
    pub scale: Option<i32>,
    pub comment: Option<&'a str>,
}

#[derive(Clone, Debug)]
pub enum Mapper {
    Truncate(usize),
    Mask(Value),
    SourceType,
    Hash(SaltedHash),
}

#[derive(Clone, Debug)]
pub struct SaltedHash {
    /// The hash algorithm; `None` means MD5.
    algorithm: Option<&'static digest::Algorithm>,
    salt: String,
    /// Whether to use Debezium's version 1 column hash, which hashes the string's Java
    /// serialization instead of its UTF-8 bytes.
    is_version_1: bool,
    max_length: usize,
}

/// The kinds of column mapping rules, in Debezium's order of precedence.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum RuleKind {
    Truncate,
    Mask,
    SourceTypeByColumn,
    /// Propagates the source type of columns that are selected by type name instead of by column
    /// name.
    SourceTypeByType,
    Hash,
}

/// The settings for column rules such as truncation, masking and hashing: (rule kind, name prefix,
/// name suffix pattern, documentation).
const RULE_SETTINGS: [(RuleKind, &str, &str, &str); 5] = [
    (RuleKind::Truncate, "column.truncate.to.", "*.chars", "The columns to cut to this length."),
    (
        RuleKind::Mask,
        "column.mask.with.",
        "*.chars",
        "The string columns to replace with this many asterisks.",
    ),
    (
        RuleKind::Hash,
        "column.mask.hash.",
        "*.with.salt.*",
        "The string columns to replace with their salted hash.",
    ),
    (
        RuleKind::SourceTypeByColumn,
        "column.propagate.",
        "source.type",
        "The columns whose type, length and scale become schema parameters.",
    ),
    (
        RuleKind::SourceTypeByType,
        "datatype.propagate.",
        "source.type",
        "The same, for a table's qualified name followed by .TYPE.",
    ),
];

#[derive(Clone)]
struct Rule {
    kind: RuleKind,
    names: Patterns,
    mapper: Mapper,
}

impl Rule {
    /// Parses a column mapping rule. `arguments` is the suffix of the setting's name, such as
    /// `10.chars`, and `names` is the setting's list of patterns.
    fn parse(kind: RuleKind, arguments: &str, names: &str) -> Result<Self> {
        let length = arguments.strip_suffix(".chars").and_then(|digits| digits.parse().ok());
        let length = length
            .ok_or_else(|| ConnectError::config("The name must end with a length and .chars"));
        let mapper = match kind {
            RuleKind::Truncate => Mapper::Truncate(length?),
            RuleKind::Mask => Mapper::Mask("*".repeat(MAX_MASK_LENGTH.min(length?)).into()),
            RuleKind::Hash => Mapper::Hash(SaltedHash::parse(arguments)?),
            RuleKind::SourceTypeByColumn | RuleKind::SourceTypeByType => Mapper::SourceType,
        };
        Ok(Self { kind, names: Patterns::parse(names)?, mapper })
    }
}

/// The rules that truncate, mask or annotate columns, ordered by kind. Only the first rule that
/// matches a column applies.
#[derive(Clone, Default)]
pub struct Mappers(Vec<Rule>);

impl Mappers {
    /// Declares the column mapping settings. Their names contain arguments, such as a length, so
    /// they come from a table instead of `settings!`.
    pub fn declaration() -> Declaration<Self> {
        let settings = RULE_SETTINGS.iter().map(|(_, prefix, rest, doc)| Setting {
            validator: Patterns::VALIDATOR,
            ..Setting::list(format!("{prefix}{rest}")).low().doc(*doc)
        });
        let definition = settings.fold(ConfigDef::new().group("Columns"), ConfigDef::define);
        Declaration::new(definition, |config, _| {
            let mut rules = Vec::new();
            for (kind, prefix, ..) in RULE_SETTINGS {
                for (arguments, columns) in config.with_prefix(prefix) {
                    let rule = Rule::parse(kind, &arguments, &columns);
                    rules.push(rule.map_err(|reason| {
                        ConfigProblem::invalid(&format!("{prefix}{arguments}"), reason)
                    })?);
                }
            }
            rules.sort_by_key(|rule| rule.kind);
            Ok(Self(rules))
        })
    }

    /// Whether any rule masks or truncates values.
    pub(crate) fn restricts_values(&self) -> bool {
        self.0.iter().any(|rule| !matches!(rule.mapper, Mapper::SourceType))
    }

    /// Whether a mask names this qualified column.
    pub(crate) fn masks(&self, column: &str) -> bool {
        self.0.iter().any(|rule| rule.mapper.hides_value() && rule.names.matches(column))
    }

    pub(crate) fn of(
        &self,
        table: &impl Display,
        column: &ColumnDescription<'_>,
    ) -> Option<Mapper> {
        let matches = |rule: &&Rule| {
            let last = if rule.kind == RuleKind::SourceTypeByType {
                column.type_name
            } else {
                column.name
            };
            rule.names.matches(&format!("{table}.{last}"))
        };
        let length = column.length.map_or(usize::MAX, |length| length.unsigned_abs() as usize);
        match self.0.iter().find(matches)?.mapper.clone() {
            Mapper::Truncate(limit) if length <= limit => None,
            Mapper::Hash(hash) => Some(Mapper::Hash(SaltedHash { max_length: length, ..hash })),
            mapper => Some(mapper),
        }
    }
}

impl Mapper {
    pub fn annotate(&self, schema: SchemaBuilder, column: &ColumnDescription<'_>) -> SchemaBuilder {
        match self {
            Self::Truncate(limit) => schema.parameter("truncateLength", limit.to_string()),
            Self::Mask(_) | Self::Hash(_) => schema.parameter("masked", "true"),
            Self::SourceType => {
                let parameters = [
                    ("type", Some(column.type_name.to_uppercase())),
                    ("length", column.length.map(|length| length.to_string())),
                    ("scale", column.scale.map(|scale| scale.to_string())),
                    ("comment", column.comment.map(str::to_owned)),
                    ("name", Some(column.name.to_owned())),
                ];
                let present =
                    parameters.into_iter().filter_map(|(name, value)| Some((name, value?)));
                present.fold(schema, |schema, (name, value)| {
                    schema.parameter(format!("__debezium.source.column.{name}"), value)
                })
            }
        }
    }

    fn hides_value(&self) -> bool {
        matches!(self, Self::Mask(_) | Self::Hash(_))
    }

    /// The mapper for a column with this schema. Only strings can be masked, so this fails for a
    /// mask of any other column, unless the record's key shows its values anyway.
    pub fn for_schema(
        self,
        schema: &Schema,
        column: &dyn Display,
        is_in_key: bool,
    ) -> Result<Option<Self>> {
        if schema.schema_type() == SchemaType::String || !self.hides_value() {
            return Ok(Some(self));
        }
        is_in_key.then_some(None).ok_or_else(|| {
            ConnectError::fatal(format!(
                "The column {column} cannot be masked, because it is not a string. Add it to \
                 column.exclude.list, or remove it from the mask's setting."
            ))
        })
    }

    pub fn apply(&self, value: Value) -> Value {
        match (self, value) {
            (Self::Mask(mask), _) => mask.clone(),
            (Self::Hash(hash), Value::String(text)) => hash.of(&text).into(),
            (Self::Truncate(limit), Value::String(text)) => {
                // Truncate the string to `limit` UTF-16 code units, which is how Java measures its
                // length.
                let mut units = 0;
                let is_past_limit = |c: char| {
                    units += c.len_utf16();
                    units > *limit
                };
                text[..text.find(is_past_limit).unwrap_or(text.len())].into()
            }
            (Self::Truncate(limit), Value::Bytes(bytes)) => bytes[..bytes.len().min(*limit)].into(),
            (_, value) => value,
        }
    }
}

impl SaltedHash {
    /// Parses a column hashing rule of the form `[v2.]ALGORITHM.with.salt.SALT`.
    fn parse(name: &str) -> Result<Self> {
        let (algorithm, salt) = name
            .split_once(".with.salt.")
            .ok_or_else(|| ConnectError::config("The name must end with .with.salt.SALT"))?;
        let is_version_1 = !algorithm.starts_with("v2.");
        let algorithm = match algorithm
            .trim_start_matches("v2.")
            .to_ascii_uppercase()
            .replace('-', "")
            .as_str()
        {
            "MD5" => None,
            "SHA" | "SHA1" => Some(&digest::SHA1_FOR_LEGACY_USE_ONLY),
            "SHA256" => Some(&digest::SHA256),
            "SHA384" => Some(&digest::SHA384),
            "SHA512" => Some(&digest::SHA512),
            _ => {
                return Err(ConnectError::config(
                    "The algorithm must be MD5, SHA-1, SHA-256, SHA-384 or SHA-512",
                ));
            }
        };
        Ok(Self { algorithm, salt: salt.to_owned(), is_version_1, max_length: usize::MAX })
    }

    fn of(&self, text: &str) -> String {
        let mut input = self.salt.clone().into_bytes();
        input.extend(if self.is_version_1 { java_serialization(text) } else { text.into() });
        let mut hash = match self.algorithm {
            Some(algorithm) => to_hex(digest::digest(algorithm, &input).as_ref()),
            None => to_hex(&Md5::digest(&input)),
        };
        hash.truncate(self.max_length);
        hash
    }
}

/// Serializes a string as Java's `ObjectOutputStream` does: a header, the length, and modified
/// UTF-8.
fn java_serialization(text: &str) -> Vec<u8> {
    let mut encoded = Vec::new();
    for unit in text.encode_utf16() {
        let continuation = |shift: u16| 0x80 | (unit >> shift & 0x3f) as u8;
        match unit {
            1..0x80 => encoded.push(unit as u8),
            0 | 0x80..0x800 => encoded.extend([0xc0 | (unit >> 6) as u8, continuation(0)]),
            _ => encoded.extend([0xe0 | (unit >> 12) as u8, continuation(6), continuation(0)]),
        }
    }
    match u16::try_from(encoded.len()) {
        Ok(length) => [b"\xac\xed\0\x05\x74", &length.to_be_bytes()[..], &encoded].concat(),
        Err(_) => {
            [b"\xac\xed\0\x05\x7c", &(encoded.len() as u64).to_be_bytes()[..], &encoded].concat()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_rule_with_the_highest_precedence_applies() {
        let given = [
            ("column.mask.hash.MD5.with.salt.x", "t.[abc]"),
            ("column.propagate.source.type", "t.[ab]"),
            ("column.truncate.to.3.chars", "t.a"),
        ];
        let given = given.map(|(name, value)| (name.to_owned(), value.to_owned()));
        let mappers = Mappers::declaration().parse(&given.into()).expect("valid rules");
        let column = |name| ColumnDescription {
            name,
            type_name: "text",
            length: None,
            scale: None,
            comment: None,
        };
        let found = ["a", "b", "c", "d"].map(|name| mappers.of(&"t", &column(name)));
        assert!(
            matches!(
                found,
                [Some(Mapper::Truncate(3)), Some(Mapper::SourceType), Some(Mapper::Hash(_)), None]
            ),
            "{found:?}"
        );
    }
}
