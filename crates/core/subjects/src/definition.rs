//! The content that a schema id identifies: the stored text with its references, metadata and rule
//! set.

use std::borrow::Cow;
use std::fmt;
use std::str::FromStr;

use headwater_schema::SchemaType;
use serde::{Deserialize, Serialize, Serializer};

use crate::metadata::or_default;
use crate::{Error, ErrorCode, Metadata, RuleSet, SchemaText};

/// A schema that another one uses under `name`: an Avro type, a `$ref` or a Protobuf import.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Reference {
    #[serde(deserialize_with = "or_default")]
    pub name: String,
    #[serde(deserialize_with = "or_default")]
    pub subject: String,
    /// The referenced version. In a request, -1 means the latest.
    #[serde(deserialize_with = "or_default")]
    pub version: i32,
}

/// The body of a registration, a lookup or a compatibility check.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
#[cfg_attr(test, derive(ts_rs::TS), ts(optional_fields))]
pub struct SchemaRequest {
    /// The schema text; empty in a registration that only changes the metadata or the rule set of
    /// the latest version.
    #[serde(deserialize_with = "or_default")]
    pub schema: String,
    #[cfg_attr(test, ts(type = "'AVRO' | 'PROTOBUF' | 'JSON'"))]
    pub schema_type: Option<String>,
    #[serde(deserialize_with = "or_default")]
    pub references: Vec<Reference>,
    pub metadata: Option<Metadata>,
    pub rule_set: Option<RuleSet>,
    /// The requested schema id, allowed only in IMPORT mode. A negative id counts as absent.
    pub id: Option<i32>,
    /// The subject version that a registration requests. 0 accepts any existing version that has
    /// this schema, and -1 only the latest. A positive number is the exact version to match or
    /// create.
    #[serde(deserialize_with = "or_default")]
    pub version: i32,
}

/// A schema in the form in which the registry stores it. It serializes to the JSON fields that are
/// common to all REST responses that contain a schema.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
#[cfg_attr(test, derive(ts_rs::TS), ts(optional_fields))]
pub struct Definition {
    /// The schema type. A topic that another registry wrote may hold types of its plugins, which
    /// are served but never parsed.
    #[cfg_attr(test, ts(type = "'AVRO' | 'PROTOBUF' | 'JSON'"))]
    pub schema_type: Cow<'static, str>,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    #[cfg_attr(test, ts(as = "Option<Vec<Reference>>"))]
    pub references: Box<[Reference]>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub metadata: Option<Box<Metadata>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rule_set: Option<Box<RuleSet>>,
    #[cfg_attr(test, ts(type = "string"))]
    pub schema: SchemaText,
}

impl From<SchemaRequest> for Definition {
    fn from(request: SchemaRequest) -> Self {
        let name = request.schema_type.unwrap_or_else(|| SchemaType::Avro.as_str().to_owned());
        Self {
            schema_type: SchemaType::from_name(&name)
                .map_or(Cow::Owned(name), |known| Cow::Borrowed(known.as_str())),
            references: request.references.into(),
            metadata: request.metadata.map(Box::new),
            rule_set: request.rule_set.map(Box::new),
            schema: request.schema.into(),
        }
    }
}

impl Definition {
    pub(crate) fn known_type(&self) -> Result<SchemaType, Error> {
        SchemaType::from_name(&self.schema_type).ok_or_else(|| {
            let message = format!(
                "The schema type '{}' is unknown: use AVRO, JSON or PROTOBUF.",
                self.schema_type
            );
            Error::new(ErrorCode::InvalidSchema, message)
        })
    }

    pub(crate) fn guid(&self) -> Guid {
        let references: Vec<_> = self
            .references
            .iter()
            .map(|it| (it.name.as_str(), it.subject.as_str(), it.version))
            .collect();
        let mut extra = Vec::new();
        if let Some(metadata) = &self.metadata {
            extra.push(1);
            metadata.hashed(&mut extra);
        }
        if let Some(rule_set) = &self.rule_set {
            extra.push(1);
            rule_set.hashed(&mut extra);
        }
        Guid(self.schema.peek(|text| headwater_schema::guid(text, &references, &extra)))
    }
}

/// The hash of a [`Definition`], written as a UUID. It is the same in every context and every
/// registry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Guid(pub [u8; 16]);

impl fmt::Display for Guid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let hex = format!("{:032x}", u128::from_be_bytes(self.0));
        write!(f, "{}-{}-{}-{}-{}", &hex[..8], &hex[8..12], &hex[12..16], &hex[16..20], &hex[20..])
    }
}

impl FromStr for Guid {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        let hex = text.replace('-', "");
        let number = u128::from_str_radix(&hex, 16).ok().filter(|_| hex.len() == 32);
        number.map(|number| Self(number.to_be_bytes())).ok_or_else(|| Error::schema_not_found(text))
    }
}

impl Serialize for Guid {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}
