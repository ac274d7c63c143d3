//! Groups the types of captured columns. A migration within a family, such as INT to BIGINT, keeps
//! the meaning of a view's expressions. A migration to another family does not.

use headwater_schema::{AvroShape, AvroType};
use serde_json::Value as Json;

use super::path::element_type;
use crate::types::{PostgresType, Type};

const OPAQUE_TYPES: [&str; 5] = ["CIDR", "HSTORE", "INET", "LTREE", "TSVECTOR"];
/// The parameter that a PostgreSQL source adds to the schema of a column.
const COLLATION: &str = "headwater.column.collation";

/// The family of an array or a map is that of its elements.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Family {
    Boolean,
    Integer,
    Decimal,
    Double,
    Text,
    /// A text whose schema does not name the database's type, as in a key.
    UnspecifiedText,
    Bytes,
    Date,
    Time,
    Timestamp,
    Struct,
    Postgres(PostgresType),
}

impl Family {
    fn of_type(ty: &Type) -> Family {
        match element_type(ty) {
            Type::Boolean => Family::Boolean,
            Type::Integer | Type::BigInt => Family::Integer,
            Type::Decimal { .. } => Family::Decimal,
            Type::Double => Family::Double,
            Type::Bytes => Family::Bytes,
            Type::Date => Family::Date,
            Type::Time => Family::Time,
            Type::Timestamp => Family::Timestamp,
            Type::Struct(_) => Family::Struct,
            Type::Postgres(ty) => Family::Postgres(*ty),
            _ => Family::Text,
        }
    }

    /// The family that a source declares for a field of this type. It must agree with
    /// `column_type` in Connect's provisioning. `None` for null, a union, an array or a map.
    pub(super) fn of_avro(avro: AvroType<'_>) -> Option<Family> {
        let name = avro.text_property("connect.name").unwrap_or(avro.branch_name());
        let name = name.rsplit('.').next().unwrap_or_default();

        Some(match (name, avro.shape()) {
            ("Decimal" | "VariableScaleDecimal", _) => Family::Decimal,
            ("Date", _) => Family::Date,
            ("Time" | "MicroTime" | "ZonedTime", _) => Family::Time,
            ("Timestamp" | "MicroTimestamp", _) => Family::Postgres(PostgresType::LocalTimestamp),
            ("ZonedTimestamp", _) => Family::Postgres(PostgresType::TimestampTz),
            (_, AvroShape::String) => Family::of_text(name, avro),
            (_, AvroShape::Boolean) => Family::Boolean,
            (_, AvroShape::Int | AvroShape::Long) => Family::Integer,
            (_, AvroShape::Float) => Family::Postgres(PostgresType::Real),
            (_, AvroShape::Double) => Family::Double,
            (_, AvroShape::Bytes) => Family::Bytes,
            (_, AvroShape::Record(_)) => Family::Struct,
            _ => return None,
        })
    }

    fn of_text(name: &str, avro: AvroType<'_>) -> Family {
        let properties = serde_json::from_str::<Json>(&avro.properties()).unwrap_or_default();
        let declared = properties["connect.parameters"]["__debezium.source.column.type"].as_str();

        Family::Postgres(match (name, declared) {
            ("Interval", _) => PostgresType::Interval,
            ("Enum" | "EnumSet", _) => PostgresType::Enum,
            ("Uuid", _) => PostgresType::Uuid,
            ("Unknown", _) => PostgresType::Opaque,
            // MariaDB's DDL says JSON for a column that its catalog lists as LONGTEXT.
            (_, None | Some("JSON")) => return Family::UnspecifiedText,
            (_, Some("BPCHAR")) => PostgresType::Char,
            (_, Some("CITEXT")) => PostgresType::Citext,
            (_, Some(ty)) if ty.ends_with("RANGE") || OPAQUE_TYPES.contains(&ty) => {
                PostgresType::Opaque
            }
            ("Json", _) => PostgresType::Jsonb,
            _ => return Family::Text,
        })
    }

    /// Whether expressions that were planned for the type `declared` are right for this family.
    pub fn fits(self, declared: &Type) -> bool {
        use Family::{Postgres, Text, UnspecifiedText};
        use PostgresType::{Char, Citext, Enum, Jsonb, MysqlEnum, Opaque};

        // The declaration of an array does not have the specific type of its elements.
        if matches!(declared, Type::Array(_) | Type::Map(..)) {
            return self.general() == Family::of_type(declared);
        }

        match (self, Family::of_type(declared)) {
            (UnspecifiedText, Text | Postgres(Char | Citext | Jsonb | Opaque))
            | (Text | Postgres(Enum), Postgres(Enum | MysqlEnum)) => true,
            (written, declared) => written == declared,
        }
    }

    fn general(self) -> Family {
        match self {
            Family::Postgres(PostgresType::Real) => Family::Double,
            Family::Postgres(PostgresType::LocalTimestamp | PostgresType::TimestampTz) => {
                Family::Timestamp
            }
            Family::Postgres(_) | Family::UnspecifiedText => Family::Text,
            other => other,
        }
    }
}

/// The labels of a captured enum in their order, with commas between them.
pub(super) fn enum_labels(avro: AvroType<'_>) -> Option<String> {
    avro.text_property("connect.name").filter(|name| name.ends_with(".Enum"))?;
    let properties = serde_json::from_str::<Json>(&avro.properties()).ok()?;
    properties["connect.parameters"]["allowed"].as_str().map(str::to_owned)
}

/// The collation of a captured column, unless it is the default one of its database.
pub(super) fn collation_name(avro: AvroType<'_>) -> Option<String> {
    let properties = avro.properties();
    let properties = properties.contains(COLLATION).then_some(&properties)?;
    let properties = serde_json::from_str::<Json>(properties).ok()?;
    properties["connect.parameters"][COLLATION].as_str().map(str::to_owned)
}
