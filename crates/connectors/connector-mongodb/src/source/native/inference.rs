//! Infers a Connect schema from the fields of a MongoDB document, for `output.schema.infer.value`.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use headwater_connect_data::{Result, Schema, SchemaBuilder, SchemaType};
use mongodb::bson::raw::CStr;
use mongodb::bson::{RawBsonRef, RawDocument};

use super::output::decimal;
use crate::connection::invalid_bson;

const ROOT: &str = "default";

/// The type inferred from a BSON value. It has no schema names, so that the types of an array's
/// items can be merged.
#[derive(Clone, Debug, PartialEq)]
pub enum Shape {
    /// The inferred type of null, and of the items of an empty array.
    Unknown,
    Primitive(SchemaType),
    Decimal {
        scale: i32,
    },
    Timestamp,
    Array(Box<Shape>),
    Struct(BTreeMap<String, Shape>),
}

impl Shape {
    pub fn of_document(document: &RawDocument) -> Result<Self> {
        let field = |(name, value): (&CStr, _)| Ok((name.as_str().to_owned(), Self::of(value)?));
        document
            .iter()
            .map(|element| field(element.map_err(invalid_bson)?))
            .collect::<Result<_>>()
            .map(Self::Struct)
    }

    fn of(value: RawBsonRef<'_>) -> Result<Self> {
        Ok(match value {
            RawBsonRef::Null => Self::Unknown,
            RawBsonRef::Boolean(_) => Self::Primitive(SchemaType::Boolean),
            RawBsonRef::Int32(_) => Self::Primitive(SchemaType::Int32),
            RawBsonRef::Int64(_) => Self::Primitive(SchemaType::Int64),
            RawBsonRef::Double(_) => Self::Primitive(SchemaType::Float64),
            RawBsonRef::Binary(_) => Self::Primitive(SchemaType::Bytes),
            RawBsonRef::Decimal128(number) => {
                Self::Decimal { scale: decimal(number)?.fractional_digit_count() as i32 }
            }
            RawBsonRef::DateTime(_) | RawBsonRef::Timestamp(_) => Self::Timestamp,
            RawBsonRef::Document(document) => Self::of_document(document)?,
            RawBsonRef::Array(items) => {
                let mut combined = Self::Unknown;
                for item in items {
                    combined.combine(Self::of(item.map_err(invalid_bson)?)?);
                }
                Self::Array(Box::new(combined))
            }
            _ => Self::Primitive(SchemaType::String),
        })
    }

    /// Merges two inferred types. Conflicting types become string.
    fn combine(&mut self, other: Self) {
        match (self, other) {
            (_, Self::Unknown) => {}
            (this @ Self::Unknown, other) => *this = other,
            (Self::Array(items), Self::Array(others)) => items.combine(*others),
            (Self::Struct(fields), Self::Struct(others)) => {
                for (name, other) in others {
                    match fields.entry(name) {
                        Entry::Occupied(field) => field.into_mut().combine(other),
                        Entry::Vacant(field) => drop(field.insert(other)),
                    }
                }
            }
            (this, other) if *this == other => {}
            (this, _) => *this = Self::Primitive(SchemaType::String),
        }
    }

    pub fn root_schema(&self) -> Result<Schema> {
        self.builder(ROOT)?.try_build()
    }

    /// Builds the Connect schema of an inferred type. In a struct, `_id` comes first and the other
    /// fields are sorted.
    fn builder(&self, path: &str) -> Result<SchemaBuilder> {
        let optional = |shape: &Self, path: &str| shape.builder(path)?.optional().try_build();
        Ok(match self {
            Self::Unknown => SchemaBuilder::new(SchemaType::String),
            Self::Primitive(kind) => SchemaBuilder::new(*kind),
            Self::Decimal { scale } => SchemaBuilder::decimal(*scale),
            Self::Timestamp => SchemaBuilder::timestamp(),
            Self::Array(items) => SchemaBuilder::array(optional(items, path)?).name(path),
            Self::Struct(fields) => {
                let mut builder = SchemaBuilder::structure().name(path);
                let others = fields.iter().filter(|(name, _)| *name != "_id");
                for (name, shape) in fields.get_key_value("_id").into_iter().chain(others) {
                    let path = if path == ROOT || name == "_id" {
                        name.clone()
                    } else {
                        format!("{path}_{name}")
                    };
                    builder = builder.field(name.as_str(), optional(shape, &path)?);
                }
                builder
            }
        })
    }
}
