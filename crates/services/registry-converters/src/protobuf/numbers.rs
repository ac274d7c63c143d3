//! Numbers the fields of a message so that each keeps the number that it has in its subject.
//!
//! A generated class knows a field only by its number. If the fields after a dropped column moved up,
//! it would read each of them as its predecessor.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_schema::ProtobufMessage;

/// The numbers that the versions of a subject have used, by the full name of their message.
#[derive(Default)]
pub(crate) struct UsedNumbers(BTreeMap<String, Used>);

#[derive(Default)]
struct Used {
    by_name: BTreeMap<String, u64>,
    highest: u64,
}

impl UsedNumbers {
    /// Adds the messages of a version, which must be older than those added before.
    pub(crate) fn add_earlier(&mut self, messages: &[ProtobufMessage]) {
        for message in messages {
            let used = self.0.entry(message.full_name.to_string()).or_default();
            for field in &message.fields {
                // Another converter may have given the number to another field since.
                if used.by_name.values().all(|number| *number != field.number) {
                    used.by_name.entry(field.name.clone()).or_insert(field.number);
                }
                used.highest = used.highest.max(field.number);
            }
        }
    }

    /// The number of each field of a message. A new field gets one that no other has had.
    pub(super) fn assign(&self, message: &str, fields: &[String]) -> Vec<u64> {
        let used = self.0.get(message);
        let mut highest = used.map_or(0, |it| it.highest);
        let number = |name| {
            used.and_then(|it| it.by_name.get(name).copied()).unwrap_or_else(|| {
                highest += 1;
                highest
            })
        };
        fields.iter().map(number).collect()
    }
}

/// For each field of a message its number, and those of its own message. Without any, the fields are
/// numbered by their positions.
#[derive(Default)]
pub(crate) struct Numbers(pub(super) Vec<(u64, Arc<Self>)>);

impl Numbers {
    pub(crate) const BY_POSITION: &Self = &Self(Vec::new());

    pub(super) fn of_field(&self, index: usize) -> (u64, &Self) {
        self.0.get(index).map_or((index as u64 + 1, Self::BY_POSITION), |(it, own)| (*it, own))
    }
}
