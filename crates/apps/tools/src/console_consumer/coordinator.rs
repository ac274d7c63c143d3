//! Formats records of the coordinators' topics as JSON (`CoordinatorRecordMessageFormatter` and its
//! subclasses).

use super::formatter::RecordFields;
use crate::console::Thrown;
use crate::json::Json;
use crate::records::{Coordinator, read_coordinator_record};

/// Selects which record types of a coordinator's internal topic are printed. All other records are
/// skipped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CoordinatorFormatter {
    /// Prints the offset commit records of `__consumer_offsets`.
    Offsets,
    /// Prints the group metadata records of classic-protocol groups.
    Groups,
    /// Prints only share group records (types 10 to 15), like Kafka's `ShareGroupMessageFormatter`.
    ShareGroups,
    /// Prints the records of `__transaction_state`.
    Transactions,
}

impl CoordinatorFormatter {
    fn shows(self, kind: i16) -> bool {
        match self {
            Self::Offsets => matches!(kind, 0 | 1),
            Self::Groups => kind == 2,
            Self::ShareGroups => matches!(kind, 10..=15),
            Self::Transactions => true,
        }
    }

    /// Decodes a coordinator record and appends it to `out` as JSON, without a trailing newline, as
    /// Kafka's formatters do.
    pub(super) fn write(self, record: &RecordFields<'_>, out: &mut Vec<u8>) -> Result<(), Thrown> {
        let Some(key) = record.key else { return Ok(()) };
        let of = match self {
            Self::Transactions => Coordinator::Transaction,
            _ => Coordinator::Group,
        };
        let read = read_coordinator_record(of, key, record.value).map_err(|error| {
            let offset = record.offset;
            let message = format!("Could not read record at offset {offset} due to: {error}");
            Thrown::new("java.lang.RuntimeException", message)
        })?;
        let Some(read) = read.filter(|read| self.shows(read.kind)) else { return Ok(()) };
        let number = |number: i16| Json::integer(i64::from(number));
        let value = match read.value {
            Some((version, data)) => Json::object([("version", number(version)), ("data", data)]),
            None => Json::Null,
        };
        let key = Json::object([("type", number(read.kind)), ("data", read.key)]);
        out.extend(Json::object([("key", key), ("value", value)]).to_string().into_bytes());
        Ok(())
    }
}
