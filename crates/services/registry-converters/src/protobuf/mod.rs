//! Protobuf, with the mapping of Confluent's `ProtobufData`.

mod numbers;
mod read;
mod read_schema;
mod write;

pub(crate) use numbers::{Numbers, UsedNumbers};
pub(crate) use read::Reader;
pub(crate) use write::{schema_text, write};

const DECIMAL: &str = "confluent.type.Decimal";
const DATE: &str = "google.type.Date";
const TIME: &str = "google.type.TimeOfDay";
const TIMESTAMP: &str = "google.protobuf.Timestamp";
const PRECISION: &str = "connect.decimal.precision";
const MICRO_TIME: &str = "io.debezium.time.MicroTime";
const MICRO_TIMESTAMP: &str = "io.debezium.time.MicroTimestamp";
