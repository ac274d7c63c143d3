//! Kafka Connect converters for Avro, Protobuf and JSON Schema, with Confluent's class names,
//! settings and mapping of types.
//!
//! Each format has a `write` module, from a Connect schema to its own and from values to bytes, and
//! a `read` module for the other direction. They are pure; [`RegistryConverter`] makes the requests
//! to the registry and caches their results.
//!
//! Invariants:
//! - A record whose schema is cached needs no request. An unreachable registry is a retriable
//!   error, never a bad record.
//! - Reading accepts what any serializer writes, except recursive types, which a Connect schema
//!   cannot describe.
//! - Writing covers what source connectors and transforms produce, so no unions, enums or fixed
//!   types.
//!
//! The converters are independent of Connect tasks and topic contents. The worker, not this crate,
//! validates the paths of TLS key and trust stores.

mod avro;
mod converter;
mod document;
mod json_schema;
mod losses;
mod names;
mod protobuf;
mod settings;
mod wire;

pub use avro::{AvroDatumReader, AvroDatumWriter};
pub use converter::RegistryConverter;
use headwater_connect_data::{ConfigDef, Properties, Result};
use headwater_serdes::SchemaType;
pub use losses::{ReadLoss, ReadLosses};

/// A converter plugin that uses a schema registry: its Java class name and schema format.
pub struct RegistryPlugin {
    pub class: &'static str,
    format: SchemaType,
}

pub const ALL: &[RegistryPlugin] = &[
    RegistryPlugin { class: "io.confluent.connect.avro.AvroConverter", format: SchemaType::Avro },
    RegistryPlugin {
        class: "io.confluent.connect.json.JsonSchemaConverter",
        format: SchemaType::Json,
    },
    RegistryPlugin {
        class: "io.confluent.connect.protobuf.ProtobufConverter",
        format: SchemaType::Protobuf,
    },
];

/// Finds a converter by its class name, or by its simple name with or without `Converter`.
pub fn find(name: &str) -> Option<&'static RegistryPlugin> {
    let name = name.trim();
    ALL.iter().find(|plugin| {
        let simple = plugin.class.rsplit('.').next().unwrap_or_default();
        name == plugin.class || name == simple || simple.strip_suffix("Converter") == Some(name)
    })
}

impl RegistryPlugin {
    pub fn config_def(&self) -> ConfigDef {
        settings::config_def(self.format)
    }

    /// Creates a converter. This loads the configured TLS key store and trust store, but sends no
    /// request to the schema registry.
    pub fn create(&self, settings: &Properties, is_key: bool) -> Result<RegistryConverter> {
        RegistryConverter::new(self.format, settings, is_key)
    }
}
