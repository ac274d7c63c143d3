//! The AVRO format: maps Avro schema types to SQL types, and derives Avro schemas from SQL types.

mod fields;
pub(crate) mod flat;
mod read;
mod write;

use headwater_schema::{AvroShape, AvroType};
use serde_json::Value as Json;

use super::family::Family;
use super::logical::Logical;
use super::registry::Expansion;
use crate::error::{Error, Result};
use crate::types::{Field, Type};

/// The Avro record name that ksqlDB uses. Schemas need this name to be compatible with subjects
/// that ksqlDB has registered.
pub(super) const DEFAULT_NAME: &str = "io.confluent.ksql.avro_schemas.KsqlDataSourceSchema";

pub(crate) struct Layout {
    nodes: Vec<Node>,
    /// For each node, the logical type that its SQL type does not express.
    logical_types: Vec<Option<Logical>>,
    families: Vec<Option<Family>>,
    /// For each node of a captured enum, its labels with commas between them.
    labels: Vec<Option<String>>,
    /// For each node of a captured column, its own collation.
    collations: Vec<Option<String>>,
    root: usize,
    /// The name and the aliases of the root, without their namespaces.
    root_names: Vec<String>,
}

enum Node {
    Null,
    Boolean,
    /// An Avro int or long. Holds its SQL type (INTEGER, BIGINT, DATE, TIME or TIMESTAMP) and the
    /// number of its time units per millisecond.
    Integer(Type, i64),
    Float,
    Double,
    String,
    /// An Avro `bytes` or `fixed` type. Holds its SQL type (BYTES or DECIMAL) and, for `fixed`, its
    /// size.
    Bytes(Type, Option<usize>),
    Enum(Vec<String>),
    Array(usize),
    Map(usize),
    /// An Avro union, with the name and type index of each branch.
    Union(Vec<(String, usize)>),
    Record {
        members: Vec<Member>,
        is_map_entry: bool,
    },
}

struct Member {
    name: String,
    aliases: Vec<String>,
    node: usize,
    /// The field's default value, as JSON.
    default: Option<String>,
}

impl Layout {
    pub fn new(root: AvroType<'_>) -> Layout {
        let names = root.aliases().chain([root.branch_name()]);
        Layout {
            nodes: root.all_types().map(node).collect(),
            logical_types: root.all_types().map(logical_type).collect(),
            families: root.all_types().map(Family::of_avro).collect(),
            labels: root.all_types().map(super::family::enum_labels).collect(),
            collations: root.all_types().map(super::family::collation_name).collect(),
            root: root.index(),
            root_names: names.map(|name| without_namespace(name).to_owned()).collect(),
        }
    }

    /// The branches of a union other than null.
    fn branches<'a>(
        &'a self,
        branches: &'a [(String, usize)],
    ) -> impl Iterator<Item = &'a (String, usize)> {
        branches.iter().filter(|(_, node)| !matches!(self.nodes[*node], Node::Null))
    }

    /// If the Avro type `id` is a record with exactly two fields, returns their types as key and
    /// value. An array of such records can represent a map.
    fn entry(&self, id: usize) -> Option<[usize; 2]> {
        let Node::Record { members, .. } = &self.nodes[id] else { return None };
        if let [key, value] = &members[..] { Some([key.node, value.node]) } else { None }
    }

    pub(super) fn root_type(&self, expansion: &mut Expansion) -> Option<Type> {
        self.to_type(self.root, expansion)
    }

    /// Converts an Avro type to a SQL type. As in Kafka Connect, a union of several types becomes a
    /// struct with a field for each.
    fn to_type(&self, id: usize, expansion: &mut Expansion) -> Option<Type> {
        expansion.expand(id, |expansion| {
            let mut of = |id: usize| self.to_type(id, expansion);
            Some(match &self.nodes[id] {
                Node::Null => return None,
                Node::Boolean => Type::Boolean,
                Node::Integer(ty, _) | Node::Bytes(ty, _) => ty.clone(),
                Node::Float | Node::Double => Type::Double,
                Node::String | Node::Enum(_) => Type::String,
                Node::Array(item) => match (&self.nodes[*item], self.entry(*item)) {
                    (Node::Record { is_map_entry: true, .. }, Some([_, value])) => {
                        Type::map(Type::String, of(value)?)
                    }
                    _ => Type::array(of(*item)?),
                },
                Node::Map(value) => Type::map(Type::String, of(*value)?),
                Node::Union(branches) => match self.branches(branches).collect::<Vec<_>>()[..] {
                    [(_, only)] => of(*only)?,
                    ref all => Type::Struct(
                        all.iter()
                            .filter_map(|(name, node)| Some(Field::new(name, of(*node)?)))
                            .collect(),
                    ),
                },
                Node::Record { members, .. } => Type::Struct(
                    members
                        .iter()
                        .filter_map(|it| Some(Field::new(&it.name, of(it.node)?)))
                        .collect(),
                ),
            })
        })
    }
}

fn without_namespace(name: &str) -> &str {
    name.rsplit('.').next().unwrap_or_default()
}

fn simple_name(avro: AvroType<'_>) -> &str {
    without_namespace(avro.branch_name())
}

/// The scale of a decimal. Avro allows no negative one, but PostgreSQL's columns can have it.
fn scale(avro: AvroType<'_>) -> i64 {
    let properties = serde_json::from_str::<Json>(&avro.properties()).unwrap_or_default();
    properties["scale"].as_i64().unwrap_or(0)
}

fn logical_type(avro: AvroType<'_>) -> Option<Logical> {
    match (avro.text_property("logicalType"), avro.shape()) {
        (Some("decimal"), AvroShape::Bytes | AvroShape::Fixed(_)) => {
            Some(scale(avro)).filter(|scale| *scale < 0).map(|scale| Logical::Decimal { scale })
        }
        (None, AvroShape::Int | AvroShape::Long) => {
            Logical::named(avro.text_property("connect.name")?, None)
        }
        _ => None,
    }
}

fn node(avro: AvroType<'_>) -> Node {
    let logical =
        avro.text_property("logicalType").unwrap_or_default().trim_start_matches("local-");
    let (logical, unit) = logical.split_once('-').unwrap_or((logical, ""));
    let unit = [("micros", 1_000), ("nanos", 1_000_000)]
        .iter()
        .find(|(name, _)| *name == unit)
        .map_or(1, |it| it.1);

    let bytes = || match logical {
        "decimal" => Type::stored_decimal(avro.integer_property("precision"), scale(avro)),
        _ => Type::Bytes,
    };

    match (avro.shape(), logical) {
        (AvroShape::Null, _) => Node::Null,
        (AvroShape::Boolean, _) => Node::Boolean,
        (AvroShape::Int, "date") => Node::Integer(Type::Date, 1),
        (AvroShape::Int | AvroShape::Long, "time") => Node::Integer(Type::Time, unit),
        (AvroShape::Long, "timestamp") => Node::Integer(Type::Timestamp, unit),
        (AvroShape::Int, _) => Node::Integer(Type::Integer, 1),
        (AvroShape::Long, _) => Node::Integer(Type::BigInt, 1),
        (AvroShape::Float, _) => Node::Float,
        (AvroShape::Double, _) => Node::Double,
        (AvroShape::String, _) => Node::String,
        (AvroShape::Bytes, _) => Node::Bytes(bytes(), None),
        (AvroShape::Fixed(size), _) => Node::Bytes(bytes(), Some(size)),
        (AvroShape::Enum(symbols), _) => Node::Enum(symbols.to_vec()),
        (AvroShape::Array(items), _) => Node::Array(items.index()),
        (AvroShape::Map(values), _) => Node::Map(values.index()),
        (AvroShape::Union(branches), _) => Node::Union(
            branches.into_iter().map(|it| (simple_name(it).to_owned(), it.index())).collect(),
        ),
        (AvroShape::Record(fields), _) => {
            let is_entry = simple_name(avro) == "MapEntry"
                || avro.text_property("connect.internal.type") == Some("MapEntry");
            let members = fields.into_iter().map(|it| Member {
                name: it.name.to_owned(),
                aliases: avro.field_aliases(it.name).to_vec(),
                node: it.field_type.index(),
                default: it.default,
            });
            Node::Record {
                is_map_entry: is_entry && members.len() == 2,
                members: members.collect(),
            }
        }
    }
}

/// Derives the Avro schema that Kafka Connect would generate: every field is nullable, and a map is
/// a list of entries because its keys are nullable.
///
/// Connect has no times with microseconds, so those have the names that sinks know from Debezium.
pub(super) fn derive(ty: &Type, name: &str, has_microseconds: bool) -> Result<String> {
    let nullable = |ty: &Type, name: &str| {
        Ok::<_, Error>(format!(r#"["null",{}]"#, derive(ty, name, has_microseconds)?))
    };
    let in_microseconds = |logical: &str, connect: &str| {
        let connect = format!(r#""connect.version":1,"connect.name":"io.debezium.time.{connect}""#);
        format!(r#"{{"type":"long",{connect},"logicalType":"{logical}"}}"#)
    };

    let record = |fields: &[Field], name: &str, extra: &str| {
        let mut members = Vec::new();
        for Field { name: field, ty } in fields {
            super::registry::check_field_name(field, "Avro")?;
            let ty = nullable(ty, &format!("{name}_{field}"))?;
            members.push(format!(r#"{{"name":"{field}","type":{ty},"default":null}}"#));
        }
        Ok::<_, Error>(format!(
            r#"{{"type":"record","name":{},"fields":[{}]{extra}}}"#,
            Json::from(name),
            members.join(",")
        ))
    };

    let logical = |base: &str, logical: &str, connect: &str, extra: &str| {
        let connect = format!(
            r#""connect.version":1,"connect.name":"org.apache.kafka.connect.data.{connect}""#
        );
        format!(r#"{{"type":"{base}",{extra}{connect},"logicalType":"{logical}"}}"#)
    };

    Ok(match ty {
        Type::Integer => r#""int""#.to_owned(),
        Type::BigInt => r#""long""#.to_owned(),
        Type::Date => logical("int", "date", "Date", ""),
        Type::Time if has_microseconds => in_microseconds("time-micros", "MicroTime"),
        Type::Timestamp if has_microseconds => {
            in_microseconds("timestamp-micros", "MicroTimestamp")
        }
        Type::Time => logical("int", "time-millis", "Time", ""),
        Type::Timestamp => logical("long", "timestamp-millis", "Timestamp", ""),
        Type::Decimal { precision, scale } => {
            let parameters = format!(
                r#""connect.parameters":{{"scale":"{scale}","connect.decimal.precision":"{precision}"}}"#
            );
            logical(
                "bytes",
                "decimal",
                "Decimal",
                &format!(r#""scale":{scale},"precision":{precision},{parameters},"#),
            )
        }
        Type::Array(item) => format!(r#"{{"type":"array","items":{}}}"#, nullable(item, name)?),
        Type::Map(key, value) => {
            let fields =
                [Field::new("key", (**key).clone()), Field::new("value", (**value).clone())];
            format!(
                r#"{{"type":"array","items":{}}}"#,
                record(&fields, name, r#","connect.internal.type":"MapEntry""#)?
            )
        }
        Type::Struct(fields) => record(fields, name, "")?,
        _ => format!(r#""{}""#, ty.base_name().to_lowercase()),
    })
}
