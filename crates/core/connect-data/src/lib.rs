//! The data model of Kafka Connect, its converters, transforms and predicates, and setting
//! definitions.
//!
//! A connector reads or writes [`Record`]s, whose key and value are a [`Value`] with an optional
//! [`Schema`]. A [`Transform`] changes a record, and a [`Converter`] turns values into the bytes of
//! a topic and back. Each plugin describes its settings in a [`ConfigDef`], which [`settings!`]
//! generates together with a typed struct.
//!
//! Invariants:
//! - A schema is immutable and shared. Converters and transforms cache by its identity, so a source
//!   builds a table's schema once.
//! - A struct from a [`StructTemplate`] has the same values and bytes as one that is built in full.
//! - A value with a logical type has its own variant (`Decimal`, `Date`, `Time`, `Timestamp`),
//!   never the underlying bytes or integer.
//! - Maps keep their insertion order. Java's order depends on hash codes.
//!   `docs/connectors/converters.md` has the other differences.
//!
//! This crate does not know brokers, tasks, offsets or the Schema Registry.

pub mod change_event;
mod config;
pub mod converters;
mod defaults;
mod error;
pub mod java;
pub mod json;
pub mod loss;
mod plugin;
pub mod predicates;
mod record;
mod schema;
mod template;
pub mod transforms;
mod value;

pub use bigdecimal::{self, BigDecimal};
pub use config::{
    Config, ConfigDef, ConfigProblem, Declaration, ErrorTolerance, FromSetting, Importance, Named,
    Properties, RawValue, Secret, Setting, SettingType, Support, Validator, Verbatim, declare,
};
pub use defaults::Defaults;
pub use error::{ConnectError, ErrorKind, Result};
pub use plugin::{Converter, Plugin, Predicate, Transform, Written};
pub use record::{Header, Record, SchemaAndValue};
pub use schema::{Field, Logical, Schema, SchemaBuilder, SchemaCache, SchemaType};
pub use template::{Encoding, StructTemplate};
pub use value::{Struct, Value, decimal_from_bytes, decimal_to_bytes};
