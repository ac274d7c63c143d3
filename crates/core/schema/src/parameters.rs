//! The parameters of parsing and comparing a schema, besides its text.

/// The language of a schema: `schemaType` in the REST API.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum SchemaType {
    Avro,
    Json,
    Protobuf,
}

impl SchemaType {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Avro => "AVRO",
            Self::Json => "JSON",
            Self::Protobuf => "PROTOBUF",
        }
    }

    /// The inverse of [`Self::as_str`]. Case matters.
    pub fn from_name(name: &str) -> Option<Self> {
        [Self::Avro, Self::Json, Self::Protobuf].into_iter().find(|kind| kind.as_str() == name)
    }
}

/// The setting `compatibilityPolicy`, which affects only JSON Schema.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Policy {
    #[default]
    Strict,
    /// Adding or removing an optional JSON Schema property is compatible, whether or not the schema
    /// allows additional properties.
    Lenient,
}

/// A referenced schema.
#[derive(Clone, Copy, Debug)]
pub struct Dependency<'a> {
    /// The name of the reference: an Avro type's name, the target of a `$ref`, or the path of an
    /// import.
    pub name: &'a str,
    pub text: &'a str,
}
