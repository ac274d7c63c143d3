//! The converters that Kafka ships, and Debezium's for CloudEvents. Those that use a Schema
//! Registry are in `headwater-registry-converters`.

mod binary;
mod cloud_events;
mod json;
mod text;

use crate::{ConfigDef, Converter, Plugin, SchemaType};
use binary::Binary;

macro_rules! binary {
    ($name:literal, $schema_type:ident) => {
        Plugin {
            class: concat!("org.apache.kafka.connect.converters.", $name),
            config_def: ConfigDef::new,
            create: |_| Ok(Box::new(Binary(SchemaType::$schema_type))),
        }
    };
}

/// The class of the converter for CloudEvents, which has only a part of the features of the Java
/// class.
pub const CLOUD_EVENTS: &str = "io.debezium.converters.CloudEventsConverter";

const PLUGINS: &[Plugin<dyn Converter>] = &[
    Plugin {
        class: CLOUD_EVENTS,
        config_def: cloud_events::config_def,
        create: cloud_events::create,
    },
    binary!("BooleanConverter", Boolean),
    binary!("ByteArrayConverter", Bytes),
    binary!("DoubleConverter", Float64),
    binary!("FloatConverter", Float32),
    binary!("IntegerConverter", Int32),
    binary!("LongConverter", Int64),
    binary!("ShortConverter", Int16),
    Plugin {
        class: "org.apache.kafka.connect.json.JsonConverter",
        config_def: json::config_def,
        create: json::create,
    },
    Plugin {
        class: "org.apache.kafka.connect.storage.StringConverter",
        config_def: text::config_def,
        create: text::create,
    },
    Plugin {
        class: "org.apache.kafka.connect.storage.SimpleHeaderConverter",
        config_def: ConfigDef::new,
        create: |_| Ok(Box::new(text::SimpleHeaderConverter)),
    },
];

/// The converters for keys and values: all except `SimpleHeaderConverter`.
pub const ALL: &[Plugin<dyn Converter>] = PLUGINS.split_at(PLUGINS.len() - 1).0;

/// The converters for headers: all except `CloudEventsConverter`.
pub const HEADER: &[Plugin<dyn Converter>] = PLUGINS.split_at(1).1;

pub fn find(name: &str) -> Option<&'static Plugin<dyn Converter>> {
    Plugin::find(ALL, name, "Converter")
}

pub fn find_header(name: &str) -> Option<&'static Plugin<dyn Converter>> {
    Plugin::find(HEADER, name, "HeaderConverter")
        .or_else(|| Plugin::find(HEADER, name, "Converter"))
}
