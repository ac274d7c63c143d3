//! The types of columns and expressions.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::error::{Error, Result};
use crate::limits::{MAX_COLUMNS, MAX_PRECISION, MAX_TYPE_DEPTH};

/// A SQL type. Every type admits NULL.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Type {
    /// The type of the literal `NULL`, which converts to every other. No column has it.
    Null,
    Boolean,
    Integer,
    BigInt,
    Double,
    Decimal {
        precision: u32,
        scale: u32,
    },
    String,
    Bytes,
    Date,
    Time,
    Timestamp,
    Array(Box<Type>),
    Map(Box<Type>, Box<Type>),
    Struct(Vec<Field>),
    /// A type of an expression in the PostgreSQL dialect. No column of a table or result has it.
    Postgres(PostgresType),
}

/// The types that only the PostgreSQL dialect has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PostgresType {
    Real,
    Interval,
    Jsonb,
    TimestampTz,
    /// TIMESTAMP WITHOUT TIME ZONE. A [`Type::Timestamp`] can stand for either kind.
    LocalTimestamp,
    /// CHAR(n). A value keeps its trailing spaces until it is compared or converted to text.
    Char,
    /// Text that is compared without regard to case.
    Citext,
    /// A label of an enum, whose order only the database knows.
    Enum,
    Uuid,
    /// The text of a range, an address or another type that has only its equality here.
    Opaque,
    /// MySQL's ENUM or SET. Operators and functions take it as text, but it sorts by its definition.
    MysqlEnum,
}

/// A field of a struct, or a column of a result.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Field {
    pub name: String,
    pub ty: Type,
}

impl Field {
    pub fn new(name: impl Into<String>, ty: Type) -> Field {
        Field { name: name.into(), ty }
    }
}

impl Type {
    /// The target of `CAST(x AS NUMERIC)` in a syntax tree. The analyzer chooses its digits.
    pub(crate) const ANY_NUMERIC: Type = Type::Decimal { precision: 0, scale: 0 };
    /// The target of `CAST(x AS SMALLINT)` in a syntax tree. Its values are INTEGERs.
    pub(crate) const SMALLINT: Type = Type::Decimal { precision: 0, scale: 1 };

    pub fn array(item: Type) -> Type {
        Type::Array(Box::new(item))
    }

    pub fn map(key: Type, value: Type) -> Type {
        Type::Map(Box::new(key), Box::new(value))
    }

    /// Creates a DECIMAL type, clamping its precision and scale to the supported range.
    pub fn decimal(precision: u32, scale: u32) -> Type {
        let scale = scale.min(MAX_PRECISION);
        Type::Decimal { precision: precision.clamp(scale.max(1), MAX_PRECISION), scale }
    }

    /// The DECIMAL type for a schema's decimal. A negative scale stands for zeros before the point.
    pub(crate) fn stored_decimal(precision: Option<u32>, scale: i64) -> Type {
        const DEFAULT_PRECISION: u32 = 64;
        let digits = u32::try_from(scale.unsigned_abs()).unwrap_or(u32::MAX);
        let precision = precision.unwrap_or(DEFAULT_PRECISION);
        if scale < 0 {
            Type::decimal(precision.saturating_add(digits), 0)
        } else {
            Type::decimal(precision, digits)
        }
    }

    pub fn is_numeric(&self) -> bool {
        matches!(self, Type::Integer | Type::BigInt | Type::Double | Type::Decimal { .. })
    }

    pub fn is_temporal(&self) -> bool {
        matches!(self, Type::Date | Type::Time | Type::Timestamp)
    }

    /// Whether the type is or contains TIME or TIMESTAMP, whose unit depends on the planner.
    pub(crate) fn has_time(&self) -> bool {
        self.contains(&|it| matches!(it, Type::Time | Type::Timestamp))
    }

    /// The type of an array's elements, or else this type.
    pub fn item_or_self(&self) -> &Type {
        if let Type::Array(item) = self { item } else { self }
    }

    /// Whether the type is an array, a map or a struct.
    pub fn is_nested(&self) -> bool {
        matches!(self, Type::Array(_) | Type::Map(..) | Type::Struct(_))
    }

    /// Returns the precision and scale that a DECIMAL needs to hold every value of this type;
    /// `None` unless it is an exact numeric type.
    pub fn digits(&self) -> Option<(u32, u32)> {
        match *self {
            Type::Integer => Some((10, 0)),
            Type::BigInt => Some((19, 0)),
            Type::Decimal { precision, scale } => Some((precision, scale)),
            _ => None,
        }
    }

    /// The name without parameters, such as `ARRAY`.
    pub fn base_name(&self) -> &'static str {
        match self {
            Type::Null => "NULL",
            Type::Boolean => "BOOLEAN",
            Type::Integer => "INTEGER",
            Type::BigInt => "BIGINT",
            Type::Double => "DOUBLE",
            Type::Decimal { .. } => "DECIMAL",
            Type::String => "STRING",
            Type::Bytes => "BYTES",
            Type::Date => "DATE",
            Type::Time => "TIME",
            Type::Timestamp => "TIMESTAMP",
            Type::Array(_) => "ARRAY",
            Type::Map(..) => "MAP",
            Type::Struct(_) => "STRUCT",
            Type::Postgres(PostgresType::Real) => "REAL",
            Type::Postgres(PostgresType::Interval) => "INTERVAL",
            Type::Postgres(PostgresType::Jsonb) => "JSONB",
            Type::Postgres(PostgresType::TimestampTz) => "TIMESTAMPTZ",
            Type::Postgres(PostgresType::LocalTimestamp) => "TIMESTAMP",
            Type::Postgres(PostgresType::Char) => "BPCHAR",
            Type::Postgres(PostgresType::Citext) => "CITEXT",
            Type::Postgres(PostgresType::Enum | PostgresType::MysqlEnum) => "ENUM",
            Type::Postgres(PostgresType::Uuid) => "UUID",
            Type::Postgres(PostgresType::Opaque) => "OPAQUE",
        }
    }

    /// Whether this type or one inside it satisfies `test`.
    pub fn contains(&self, test: &impl Fn(&Type) -> bool) -> bool {
        test(self)
            || match self {
                Type::Array(item) => item.contains(test),
                Type::Map(key, value) => key.contains(test) || value.contains(test),
                Type::Struct(fields) => fields.iter().any(|field| field.ty.contains(test)),
                _ => false,
            }
    }

    /// Returns an error if the type is nested too deeply or has too many fields.
    pub(crate) fn check_size(&self) -> Result<()> {
        if self.depth() > MAX_TYPE_DEPTH {
            Err(Error::new(format!(
                "A type can have at most {MAX_TYPE_DEPTH} levels of arrays, maps and structs."
            )))
        } else if self.parts() > MAX_COLUMNS {
            Err(Error::new(format!(
                "A type can have at most {MAX_COLUMNS} fields, with those of the types inside it."
            )))
        } else {
            Ok(())
        }
    }

    fn parts(&self) -> usize {
        match self {
            Type::Array(item) => item.parts(),
            Type::Map(key, value) => key.parts() + value.parts(),
            Type::Struct(fields) => {
                fields.iter().map(|field| field.ty.parts()).sum::<usize>().max(1)
            }
            _ => 1,
        }
    }

    /// The nesting depth of arrays, maps and structs.
    fn depth(&self) -> usize {
        match self {
            Type::Array(item) => 1 + item.depth(),
            Type::Map(key, value) => 1 + key.depth().max(value.depth()),
            Type::Struct(fields) => {
                1 + fields.iter().map(|field| field.ty.depth()).max().unwrap_or(0)
            }
            _ => 0,
        }
    }

    /// The narrowest type to which both convert implicitly. Numbers widen in the order INTEGER,
    /// BIGINT, DECIMAL, DOUBLE.
    pub fn common(&self, other: &Type) -> Option<Type> {
        Some(match (self, other) {
            (a, b) if a == b => a.clone(),
            (Type::Null, known) | (known, Type::Null) => known.clone(),
            (Type::Integer, Type::BigInt) | (Type::BigInt, Type::Integer) => Type::BigInt,
            (Type::Double, number) | (number, Type::Double) if number.is_numeric() => Type::Double,
            (Type::Array(a), Type::Array(b)) => Type::array(a.common(b)?),
            (Type::Map(a_key, a), Type::Map(b_key, b)) => {
                Type::map(a_key.common(b_key)?, a.common(b)?)
            }
            (Type::Struct(a), Type::Struct(b)) => {
                let mut fields = a.clone();
                for field in b {
                    match fields.iter_mut().find(|known| known.name == field.name) {
                        Some(known) => known.ty = known.ty.common(&field.ty)?,
                        None => fields.push(field.clone()),
                    }
                }
                Type::Struct(fields)
            }
            (a, b) => {
                let ((a_precision, a_scale), (b_precision, b_scale)) = (a.digits()?, b.digits()?);
                let scale = a_scale.max(b_scale);
                Type::decimal((a_precision - a_scale).max(b_precision - b_scale) + scale, scale)
            }
        })
    }
}

/// Formats the type in SQL syntax, with field names in backquotes.
impl fmt::Display for Type {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.base_name())?;
        match self {
            Type::Decimal { precision, scale } => write!(f, "({precision}, {scale})"),
            Type::Array(item) => write!(f, "<{item}>"),
            Type::Map(key, value) => write!(f, "<{key}, {value}>"),
            Type::Struct(fields) => {
                write!(
                    f,
                    "<{}>",
                    fields.iter().map(Field::to_string).collect::<Vec<_>>().join(", ")
                )
            }
            _ => Ok(()),
        }
    }
}

impl fmt::Display for Field {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}` {}", self.name.replace('`', "``"), self.ty)
    }
}
