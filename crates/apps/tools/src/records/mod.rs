//! Records of Kafka's own logs as JSON, in the form of its generated `…JsonConverter`s.
//!
//! No record type is hard-coded: schemas are parsed on demand from the protocol's specification
//! files.

mod coordinator;
mod decode;
mod lists;
mod notation;

pub use coordinator::{CoordinatorRecord, read_coordinator_record};
pub use decode::{DecodeError, Input, decode};
pub use lists::{Coordinator, coordinator_record, data, metadata_record};
pub use notation::{Field, Message};
