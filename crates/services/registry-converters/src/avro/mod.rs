//! Avro, with the mapping of Confluent's `AvroData`.

mod datum;
mod read;
mod read_schema;
mod write;

pub use datum::{AvroDatumReader, AvroDatumWriter};
pub(crate) use read::Reader;
pub(crate) use write::{schema_text, write};

/// The name of the Avro record type that wraps schemaless values. It has one nullable field for
/// each kind of value, in this order: boolean, bytes, double, float, int, long, string, array, map.
const ANYTHING: &str = "io.confluent.connect.avro.Anything";
const ANYTHING_FIELDS: usize = 9;
/// The Avro record name for an unnamed Connect struct. The second and later unnamed structs get a
/// numeric suffix.
const DEFAULT_NAME: &str = "io.confluent.connect.avro.ConnectDefault";
const PRECISION: &str = "connect.decimal.precision";
const DEFAULT_PRECISION: i32 = 64;
