//! Finds the fields of a hash that the record which was written to it lacks.
//!
//! They are either left over from the key's earlier records, or belong to another writer of the hash,
//! so only the user can say whether they are deleted.

use std::collections::HashMap;

use headwater_connect_data::choices;
use headwater_connector_api::Choice;
use redis::{Cmd, Value, cmd};

pub const SETTING: &str = "headwater.hash.other.fields";

pub const CHOICE: Choice = Choice {
    cause: "lacks a field that its hash has",
    setting: SETTING,
    values: &[("delete", "make each hash equal to its last record"), ("keep", "merge the records")],
};

choices! {
    pub enum OtherFields {
        Delete = "delete",
        Keep = "keep",
    }
}

/// A hash to which a batch writes, with the names of its last record's fields.
pub struct WrittenHash {
    pub key: Vec<u8>,
    pub names: Vec<Vec<u8>>,
    /// The index of that record.
    pub index: usize,
}

impl WrittenHash {
    /// Keeps the last one of each key, in the order of their records.
    pub fn last_of_each(hashes: Vec<Self>) -> Vec<Self> {
        let last: HashMap<_, _> = hashes.into_iter().map(|it| (it.key.clone(), it)).collect();
        let mut last = Vec::from_iter(last.into_values());
        last.sort_by_key(|it| it.index);
        last
    }

    pub fn listing(&self) -> Cmd {
        cmd("HKEYS").arg(&self.key).take()
    }

    /// The command that deletes the other fields in the response to the [listing](Self::listing);
    /// `None` if there are none.
    pub fn deletion(&self, listed: &Value) -> Option<Cmd> {
        let others = Vec::from_iter(listed.as_sequence()?.iter().filter_map(|name| match name {
            Value::BulkString(name) if !self.names.contains(name) => Some(name),
            _ => None,
        }));
        (!others.is_empty()).then(|| cmd("HDEL").arg(&self.key).arg(others).take())
    }
}
