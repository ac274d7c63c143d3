//! Partition specs, and the transforms that derive a row's partition.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::datum::{Datum, shortest};
use crate::metrics::truncate;
use crate::schema::{Field, Schema, Type};
use crate::{Error, Result, invalid};

/// The id of a table's first partition field.
pub(crate) const FIRST_FIELD_ID: i32 = 1000;
const HOUR_US: i64 = 3_600_000_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub enum Transform {
    Identity,
    Year,
    Month,
    Day,
    Hour,
    Bucket(u32),
    Truncate(u32),
    Void,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct PartitionField {
    pub source_id: i32,
    pub field_id: i32,
    pub name: String,
    pub transform: Transform,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Spec {
    pub spec_id: i32,
    pub fields: Vec<PartitionField>,
}

impl Transform {
    fn named(name: &str, argument: Option<&str>) -> Option<Self> {
        let size = || argument?.trim().parse().ok().filter(|it| (1..=i32::MAX as u32).contains(it));
        Some(match (name, argument) {
            ("identity", None) => Self::Identity,
            ("year" | "years", None) => Self::Year,
            ("month" | "months", None) => Self::Month,
            ("day" | "days", None) => Self::Day,
            ("hour" | "hours", None) => Self::Hour,
            ("void", None) => Self::Void,
            ("bucket", _) => Self::Bucket(size()?),
            ("truncate", _) => Self::Truncate(size()?),
            _ => return None,
        })
    }

    fn accepts(self, ty: &Type) -> bool {
        let is_timestamp = matches!(ty, Type::Timestamp | Type::TimestampTz);
        match self {
            Self::Identity | Self::Void => ty.is_primitive(),
            Self::Year | Self::Month | Self::Day => is_timestamp || *ty == Type::Date,
            Self::Hour => is_timestamp,
            Self::Bucket(_) => {
                ty.is_primitive() && !matches!(ty, Type::Boolean | Type::Float | Type::Double)
            }
            Self::Truncate(_) => matches!(
                ty,
                Type::Int | Type::Long | Type::Decimal { .. } | Type::String | Type::Binary
            ),
        }
    }

    pub(crate) fn result_type(self, source: &Type) -> Type {
        match self {
            Self::Identity | Self::Truncate(_) | Self::Void => source.clone(),
            Self::Day => Type::Date,
            Self::Year | Self::Month | Self::Hour | Self::Bucket(_) => Type::Int,
        }
    }

    /// Times round down, also before 1970.
    pub fn apply(self, value: &Datum, ty: &Type) -> Datum {
        let days = |time: i64| if *ty == Type::Date { time } else { time.div_euclid(24 * HOUR_US) };
        let months = |time: i64| {
            let (year, month, _) = headwater_java::calendar::civil(days(time));
            (year - 1970) * 12 + month - 1
        };

        Datum::Integer(match (self, value) {
            (Self::Void, _) | (_, Datum::Null) => return Datum::Null,
            (Self::Year, Datum::Integer(time)) => months(*time).div_euclid(12),
            (Self::Month, Datum::Integer(time)) => months(*time),
            (Self::Day, Datum::Integer(time)) => days(*time),
            // Java also wraps the hours of the most distant timestamps.
            (Self::Hour, Datum::Integer(time)) => (time.div_euclid(HOUR_US) as i32).into(),
            (Self::Bucket(count), _) => ((hash(value) & i32::MAX as u32) % count).into(),
            (Self::Truncate(width), Datum::Integer(number)) => {
                let truncated = number.wrapping_sub(number.rem_euclid(width.into()));
                if *ty == Type::Int { (truncated as i32).into() } else { truncated }
            }
            (Self::Truncate(width), Datum::Decimal(bytes)) => {
                let number = i128::from_be_bytes(*bytes);
                return Datum::decimal(number - number.rem_euclid(width.into()));
            }
            (Self::Truncate(width), _) => return truncate(value, width as usize),
            _ => return value.clone(),
        })
    }
}

/// An int is hashed as a long, so that a promotion keeps its bucket.
fn hash(value: &Datum) -> u32 {
    let hash = |mut bytes: &[u8]| murmur3::murmur3_32(&mut bytes, 0);
    match value {
        Datum::Integer(number) => hash(&number.to_le_bytes()),
        Datum::Decimal(bytes) => hash(shortest(bytes)),
        Datum::Text(text) => hash(text.as_bytes()),
        Datum::Bytes(bytes) => hash(bytes),
        _ => 0,
    }
}

impl fmt::Display for Transform {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Bucket(count) => write!(f, "bucket[{count}]"),
            Self::Truncate(width) => write!(f, "truncate[{width}]"),
            other => f.write_str(&format!("{other:?}").to_lowercase()),
        }
    }
}

impl From<Transform> for String {
    fn from(transform: Transform) -> Self {
        transform.to_string()
    }
}

impl TryFrom<String> for Transform {
    type Error = Error;

    fn try_from(text: String) -> Result<Self> {
        let found = match text.strip_suffix(']').and_then(|it| it.split_once('[')) {
            Some((name, argument)) => Self::named(name, Some(argument)),
            None => Self::named(&text, None),
        };
        found.ok_or_else(|| Error::Unsupported(format!("the partition transform {text}")))
    }
}

impl Spec {
    /// Parses a list such as `region, day(created), bucket(id, 16)`.
    pub fn parse(text: &str, schema: &Schema) -> Result<Self> {
        let mut depth = 0;
        let terms = text.split(|character| {
            depth += i32::from(character == '(') - i32::from(character == ')');
            character == ',' && depth == 0
        });

        let mut fields = Vec::<PartitionField>::new();
        for term in terms.map(str::trim).filter(|term| !term.is_empty()) {
            let field = parse_term(term, schema, FIRST_FIELD_ID + fields.len() as i32)?;
            let is_time = |it: &PartitionField| {
                use Transform::{Day, Hour, Month, Year};
                matches!(it.transform, Year | Month | Day | Hour)
            };
            let is_repeated = |it: &PartitionField| {
                it.name == field.name
                    || it.source_id == field.source_id && is_time(it) && is_time(&field)
            };
            if fields.iter().any(is_repeated) {
                return Err(Error::Partitioning(format!("{term} repeats an earlier term")));
            }
            fields.push(field);
        }
        Ok(Self { spec_id: 0, fields })
    }

    /// Prepares the partitioning of rows that have this schema.
    pub fn bind(&self, schema: &Schema) -> Result<Partitioner> {
        let bind = |field: &PartitionField| match schema.find(field.source_id) {
            Some((path, source)) => Ok((path, source.ty.clone(), field.transform)),
            None if field.transform == Transform::Void => {
                Ok((Vec::new(), Type::Int, Transform::Void))
            }
            None => Err(invalid(format_args!("the partition field {} has no column", field.name))),
        };
        self.fields.iter().map(bind).collect::<Result<_>>().map(Partitioner)
    }
}

fn parse_term(term: &str, schema: &Schema, field_id: i32) -> Result<PartitionField> {
    let problem = |reason: String| Error::Partitioning(reason);
    let (transform, column) = match term.strip_suffix(')').and_then(|it| it.split_once('(')) {
        None => (Some(Transform::Identity), term),
        Some((name, arguments)) => {
            let (column, size) =
                arguments.split_once(',').map_or((arguments, None), |(a, b)| (a, Some(b)));
            (Transform::named(&name.trim().to_lowercase(), size), column.trim())
        }
    };
    let transform = transform.ok_or_else(|| {
        problem(format!(
            "{term} is none of COLUMN, year(COLUMN), month(COLUMN), day(COLUMN), hour(COLUMN), \
             bucket(COLUMN, COUNT) and truncate(COLUMN, WIDTH)"
        ))
    })?;

    let found = schema.named(column).map(|it| (column.to_owned(), it));
    let lower = column.to_lowercase();
    let (column, Field { id, ty, .. }) = found
        .or_else(|| schema.named(&lower).map(|it| (lower.clone(), it)))
        .ok_or_else(|| problem(format!("there is no column {column}")))?;
    if !transform.accepts(ty) {
        return Err(problem(format!("{term} cannot be applied to the type {ty}")));
    }

    let name = match transform {
        Transform::Identity => column,
        Transform::Bucket(_) => format!("{column}_bucket"),
        Transform::Truncate(_) => format!("{column}_trunc"),
        other => format!("{column}_{other}"),
    };
    if transform != Transform::Identity && schema.named(&name).is_some() {
        return Err(problem(format!("{term} needs the name {name}, which a column has")));
    }
    Ok(PartitionField { source_id: *id, field_id, name, transform })
}

/// For each partition field, the path to its source in a row, the source's type and the transform.
pub struct Partitioner(Vec<(Vec<usize>, Type, Transform)>);

impl Partitioner {
    /// The indexes of the columns that have the sources.
    #[inline]
    pub fn columns(&self) -> impl Iterator<Item = usize> {
        self.0.iter().filter_map(|(path, ..)| path.first().copied())
    }

    /// Whether all rows are in one partition.
    #[inline]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn partition(&self, row: &[Datum]) -> Vec<Datum> {
        let field = |(path, ty, transform): &(Vec<usize>, Type, Transform)| {
            source(row, path).map_or(Datum::Null, |value| transform.apply(value, ty))
        };
        self.0.iter().map(field).collect()
    }
}

fn source<'a>(fields: &'a [Datum], path: &[usize]) -> Option<&'a Datum> {
    match (fields.get(*path.first()?)?, &path[1..]) {
        (value, []) => Some(value),
        (Datum::Nested(fields), rest) => source(fields, rest),
        _ => None,
    }
}
