//! A simplified, precomputed form of an Avro schema, with only the information needed to serialize
//! and deserialize values.

use std::collections::HashMap;
use std::fmt;
use std::sync::{Arc, OnceLock};

use apache_avro::Schema;
use apache_avro::schema::Name;

/// An Avro schema compiled for fast serialization. It is not recursive, which bounds a record's
/// depth, and each value takes at least one byte, which bounds the number of values.
#[derive(Clone, Debug)]
pub(super) enum Plan {
    Boolean,
    Int,
    Long,
    Float,
    Double,
    Bytes,
    String,
    Enum(Arc<[String]>),
    /// A union of `null` and one other type. Holds the index of the `null` branch, and the other
    /// type.
    Optional(u8, Arc<Plan>),
    Array(Arc<Plan>),
    Map(Arc<Plan>),
    Record(Arc<Record>),
}

#[derive(Debug)]
pub(super) struct Record {
    pub fields: Box<[(String, Plan)]>,
    /// The first list of Rust struct field names that matched this Avro record's fields. Later
    /// checks of the same list need only a pointer comparison.
    matching_names: OnceLock<&'static [&'static str]>,
}

impl Record {
    #[inline]
    pub fn has_names(&self, names: &'static [&'static str]) -> bool {
        self.matching_names.get().is_some_and(|known| std::ptr::eq(*known, names))
            || self.compare_names(names)
    }

    #[cold]
    fn compare_names(&self, names: &'static [&'static str]) -> bool {
        let are_equal = self.fields.iter().map(|(name, _)| name).eq(names);
        if are_equal {
            self.matching_names.get_or_init(|| names);
        }
        are_equal
    }
}

impl Plan {
    /// Compiles an Avro schema for the built-in codec; `None` if the schema has a type that needs
    /// the `apache-avro` crate instead.
    pub fn of(schema: &Schema) -> Option<Self> {
        Self::build(schema, &mut HashMap::new())
    }

    fn build<'s>(schema: &'s Schema, named: &mut HashMap<&'s Name, Self>) -> Option<Self> {
        let plan = match schema {
            Schema::Boolean => Self::Boolean,
            Schema::Int | Schema::Date | Schema::TimeMillis => Self::Int,
            Schema::Long
            | Schema::TimeMicros
            | Schema::TimestampMillis
            | Schema::TimestampMicros
            | Schema::TimestampNanos
            | Schema::LocalTimestampMillis
            | Schema::LocalTimestampMicros
            | Schema::LocalTimestampNanos => Self::Long,
            Schema::Float => Self::Float,
            Schema::Double => Self::Double,
            Schema::Bytes => Self::Bytes,
            Schema::String => Self::String,
            Schema::Enum(it) => Self::Enum(it.symbols.as_slice().into()),
            Schema::Union(union) => match union.variants() {
                [Schema::Null, other] => Self::Optional(0, Self::build(other, named)?.into()),
                [other, Schema::Null] => Self::Optional(1, Self::build(other, named)?.into()),
                _ => return None,
            },
            Schema::Array(array) => Self::Array(Self::build(&array.items, named)?.into()),
            Schema::Map(map) => Self::Map(Self::build(&map.types, named)?.into()),
            Schema::Record(record) if !record.fields.is_empty() => {
                let fields = record
                    .fields
                    .iter()
                    .map(|it| Some((it.name.clone(), Self::build(&it.schema, named)?)));
                Self::Record(
                    Record {
                        fields: fields.collect::<Option<_>>()?,
                        matching_names: OnceLock::new(),
                    }
                    .into(),
                )
            }
            Schema::Ref { name } => return named.get(name).cloned(),
            _ => return None,
        };

        named.extend(schema.name().map(|name| (name, plan.clone())));
        Some(plan)
    }
}

/// The compiled Avro codec cannot handle this value or record. The error has no details, because
/// the caller falls back to `apache-avro`.
#[derive(Debug, thiserror::Error)]
#[error("the value does not follow the plan")]
pub(super) struct PlanMismatch;

pub(super) type Planned<T = ()> = Result<T, PlanMismatch>;

#[inline]
pub(super) fn require(condition: bool) -> Planned {
    if condition { Ok(()) } else { Err(PlanMismatch) }
}

impl serde::ser::Error for PlanMismatch {
    fn custom<T: fmt::Display>(_: T) -> Self {
        Self
    }
}

impl serde::de::Error for PlanMismatch {
    fn custom<T: fmt::Display>(_: T) -> Self {
        Self
    }
}
