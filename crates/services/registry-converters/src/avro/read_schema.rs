//! Converts an Avro schema to a Connect schema, together with the binary layout needed to decode
//! its records.

use std::sync::Arc;

use headwater_connect_data::{
    ConnectError, Field, Result, Schema, SchemaBuilder, SchemaType, Struct, Value,
};
use headwater_schema::{AvroShape, AvroType};

use super::read::{from_bytes, from_long};
use super::{DEFAULT_NAME, DEFAULT_PRECISION, PRECISION};
use crate::document::{self, Expansion, integer, members, text};
use crate::names::last_part;
use crate::settings::Options;

const UNION: &str = "io.confluent.connect.avro.Union";
const LOGICAL_TYPE: &str = "headwater.logical.type";
const ENUM: &str = "io.confluent.connect.avro.Enum";

pub(super) struct Node {
    pub schema: Schema,
    pub layout: Layout,
}

pub(super) enum Layout {
    Null,
    /// An Avro primitive value, which is decoded according to the type of its Connect schema.
    Scalar,
    Fixed(usize),
    Enum(Vec<Arc<str>>),
    Array(Box<Node>),
    /// An Avro map, or an array of records with a key and a value: the bytes are the same.
    Map(Box<[Node; 2]>),
    Record(Vec<Node>),
    /// An Avro union with exactly one non-null branch, and optionally a null branch.
    Nullable(Vec<Node>),
    /// An Avro union of several non-null types, which maps to a Connect struct with one field for
    /// each non-null branch.
    Union(Vec<(Option<usize>, Node)>),
}

pub(super) struct Mapper<'a> {
    options: &'a Options,
    expansion: Expansion,
}

/// The context in which an Avro type is used, such as a field: whether the value is optional, and
/// its default.
#[derive(Clone, Copy, Default)]
pub(super) struct Place<'a> {
    is_optional: bool,
    default: Option<&'a Value>,
}

impl<'a> Mapper<'a> {
    pub fn new(options: &'a Options) -> Self {
        Self { options, expansion: Expansion::default() }
    }

    pub fn node(&mut self, avro: AvroType<'_>, place: Place<'_>) -> Result<Node> {
        let shape = avro.shape();
        if let AvroShape::Union(branches) = shape {
            return self.union(&branches, place);
        }
        let json = &document::parse(&avro.properties())?;
        let name = avro.full_name();
        self.expansion.enter(name.unwrap_or_default())?;
        let (builder, layout) = self.shape(shape, json, name)?;
        self.expansion.leave();

        let is_logical = text(json, "logicalType") == Some("decimal");
        let name = text(json, "connect.name")
            .or(name.filter(|_| !is_logical))
            .filter(|name| !name.starts_with(DEFAULT_NAME));
        let builder = name
            .into_iter()
            .fold(document::read_connect_metadata(builder, json), SchemaBuilder::name);
        let builder = text(json, "connect.doc").into_iter().fold(builder, SchemaBuilder::doc);
        let schema =
            builder.optional_if(place.is_optional || matches!(layout, Layout::Null)).try_build()?;
        let default = place
            .default
            .or(json.get("connect.default"))
            .and_then(|default| default_value(default, &schema));
        Ok(Node {
            schema: default.map_or(schema.clone(), |default| {
                schema.to_builder().default_value(default).build()
            }),
            layout,
        })
    }

    /// Maps an Avro type to a Connect schema. `json` has the type's properties.
    fn shape(
        &mut self,
        shape: AvroShape<'_>,
        json: &Value,
        name: Option<&str>,
    ) -> Result<(SchemaBuilder, Layout)> {
        let scalar = |schema_type| (SchemaBuilder::new(schema_type), Layout::Scalar);

        Ok(match (shape, text(json, "logicalType").or(text(json, "connect.type"))) {
            (AvroShape::Null, _) => (SchemaBuilder::new(SchemaType::String), Layout::Null),
            (AvroShape::Boolean, _) => scalar(SchemaType::Boolean),
            (AvroShape::Int, Some("date")) => (SchemaBuilder::date(), Layout::Scalar),
            (AvroShape::Int, Some("time-millis")) => (SchemaBuilder::time(), Layout::Scalar),
            (AvroShape::Int, Some("int8")) => scalar(SchemaType::Int8),
            (AvroShape::Int, Some("int16")) => scalar(SchemaType::Int16),
            (AvroShape::Int, _) => scalar(SchemaType::Int32),
            (AvroShape::Long, Some("timestamp-millis")) => {
                (SchemaBuilder::timestamp(), Layout::Scalar)
            }
            (AvroShape::Long, Some(logical)) if self.options.keeps_logical_types => (
                SchemaBuilder::new(SchemaType::Int64).parameter(LOGICAL_TYPE, logical),
                Layout::Scalar,
            ),
            (AvroShape::Long, _) => scalar(SchemaType::Int64),
            (AvroShape::Float, _) => scalar(SchemaType::Float32),
            (AvroShape::Double, _) => scalar(SchemaType::Float64),
            (AvroShape::String, _) => scalar(SchemaType::String),
            (AvroShape::Bytes, Some("decimal")) => (decimal(json), Layout::Scalar),
            (AvroShape::Bytes, _) => scalar(SchemaType::Bytes),
            (AvroShape::Fixed(size), logical) => {
                let builder = if logical == Some("decimal") {
                    decimal(json)
                } else {
                    SchemaBuilder::new(SchemaType::Bytes)
                };
                (builder.parameter("connect.fixed.size", size.to_string()), Layout::Fixed(size))
            }
            (AvroShape::Enum(symbols), _) => {
                let symbols = symbols.iter().map(|it| it.as_str().into()).collect();
                (
                    SchemaBuilder::new(SchemaType::String)
                        .parameter(ENUM, name.unwrap_or_default()),
                    Layout::Enum(symbols),
                )
            }
            (AvroShape::Array(items), _) => self.array(items)?,
            (AvroShape::Map(values), _) => map(
                Node { schema: Schema::string(), layout: Layout::Scalar },
                self.node(values, Place::default())?,
            ),
            (AvroShape::Record(fields), _) => {
                let mut builder = SchemaBuilder::structure();
                let mut nodes = Vec::new();
                for field in fields {
                    let default = field.default.as_deref().map(document::parse).transpose()?;
                    let node = self.node(
                        field.field_type,
                        Place { default: default.as_ref(), is_optional: false },
                    )?;
                    builder = builder.field(field.name, node.schema.clone());
                    nodes.push(node);
                }

                (builder, Layout::Record(nodes))
            }
            (AvroShape::Union(_), _) => unreachable!("`node` maps unions"),
        })
    }

    fn array(&mut self, item: AvroType<'_>) -> Result<(SchemaBuilder, Layout)> {
        let node = self.node(item, Place::default())?;
        let is_entry = node.schema.name() == Some("io.confluent.connect.avro.MapEntry")
            || item.text_property("connect.internal.type") == Some("MapEntry");
        Ok(match node.layout {
            Layout::Record(fields) if is_entry => {
                let [keys, values] = fields.try_into().map_err(|_| {
                    ConnectError::data("A map entry does not have a key and a value")
                })?;
                map(keys, values)
            }
            _ => (SchemaBuilder::array(node.schema.clone()), Layout::Array(Box::new(node))),
        })
    }

    fn union(&mut self, branches: &[AvroType<'_>], place: Place<'_>) -> Result<Node> {
        let has_null = branches.iter().any(|branch| branch.branch_name() == "null");
        let is_simple = branches.len() == 1 + usize::from(has_null);
        let inside =
            Place { is_optional: place.is_optional || has_null || !is_simple, default: None };
        let nodes =
            branches.iter().map(|branch| self.node(*branch, inside)).collect::<Result<Vec<_>>>()?;
        if let Some(only) =
            nodes.iter().find(|node| is_simple && !matches!(node.layout, Layout::Null))
        {
            return Ok(Node { schema: only.schema.clone(), layout: Layout::Nullable(nodes) });
        }
        let (mut fields, mut indexed) = (Vec::new(), Vec::new());
        for (branch, node) in branches.iter().zip(nodes) {
            let name = branch.branch_name();
            let name = if self.options.uses_full_names { name } else { last_part(name) };
            let index = (!matches!(node.layout, Layout::Null)).then_some(fields.len());
            fields.extend(index.map(|_| Field { name: name.into(), schema: node.schema.clone() }));
            indexed.push((index, node));
        }
        let schema = SchemaBuilder::structure()
            .name(UNION)
            .optional_if(place.is_optional || has_null)
            .fields(fields)
            .try_build()?;
        Ok(Node { schema, layout: Layout::Union(indexed) })
    }
}

fn map(keys: Node, values: Node) -> (SchemaBuilder, Layout) {
    (
        SchemaBuilder::map(keys.schema.clone(), values.schema.clone()),
        Layout::Map(Box::new([keys, values])),
    )
}

fn decimal(json: &Value) -> SchemaBuilder {
    let builder = SchemaBuilder::decimal(integer(json, "scale").unwrap_or(0));
    match integer(json, "precision") {
        Some(precision) if precision != DEFAULT_PRECISION => {
            builder.parameter(PRECISION, precision.to_string())
        }
        _ => builder,
    }
}

/// Converts an Avro default value. If it does not fit, the schema has no default, as in Confluent's
/// converter.
fn default_value(json: &Value, schema: &Schema) -> Option<Value> {
    let float = || {
        json.as_i64().map(|number| number as f64).or(if let Value::Float64(number) = json {
            Some(*number)
        } else {
            None
        })
    };

    let value = match (schema.schema_type(), json) {
        (_, Value::Null) => Value::Null,
        (SchemaType::Float32, _) => Value::Float32(float()? as f32),
        (SchemaType::Float64, _) => Value::Float64(float()?),
        (_, Value::Int64(number)) => from_long(*number, schema).ok()?,
        (SchemaType::Bytes, Value::String(text)) => {
            from_bytes(&text.chars().map(|byte| byte as u8).collect::<Vec<_>>(), schema)
        }
        (SchemaType::Array, Value::Array(items)) => Value::Array(
            items
                .iter()
                .map(|item| default_value(item, schema.value_schema()?))
                .collect::<Option<_>>()?,
        ),
        (SchemaType::Map, Value::Map(_)) => {
            let entries = members(Some(json)).map(|(key, value)| {
                Some((key.into(), default_value(value, schema.value_schema()?)?))
            });
            Value::Map(entries.collect::<Option<_>>()?)
        }
        (SchemaType::Struct, Value::Map(_)) => {
            let values = schema.fields().iter().map(|field| {
                default_value(json.get(&field.name).unwrap_or(&Value::Null), &field.schema)
            });
            Struct::from_values(schema.clone(), values.collect::<Option<_>>()?).into()
        }
        _ => json.clone(),
    };
    Some(value).filter(|value| value.validate(schema).is_ok())
}
