//! Tests of the registry state machine and its log. Recorded responses of Confluent's registry are
//! replayed in `headwater-registry`.

#![allow(clippy::unwrap_used)]

mod rules;
mod seeded;

use headwater_subjects::{Decision, Error, Record, Registry, SchemaRequest};

/// A schema registry's state, and the `_schemas` records that it has written.
#[derive(Default)]
struct Logged {
    state: Registry,
    log: Vec<Record>,
}

impl Logged {
    fn append(&mut self, record: Record) -> Result<(), String> {
        let outcome = self.state.apply(&record.key, record.value.as_deref(), 0);
        self.log.push(record);
        outcome.map_err(|error| error.to_string())
    }

    fn write<T>(
        &mut self,
        decide: impl FnOnce(&Registry) -> Result<Decision<T>, Error>,
    ) -> Result<T, Error> {
        let decision = decide(&self.state)?;
        decision.records.into_iter().for_each(|record| self.append(record).unwrap());
        Ok(decision.response)
    }

    /// Returns the state that a new registry instance would load after `_schemas` is fully
    /// compacted: only the last record of each key remains, and no tombstones.
    fn compacted(&self) -> Self {
        let mut compacted = Self::default();
        for (index, record) in self.log.iter().enumerate() {
            if record.value.is_some()
                && self.log[index + 1..].iter().all(|later| later.key != record.key)
            {
                compacted.append(record.clone()).unwrap();
            }
        }
        compacted
    }
}

/// Builds a request to register an Avro record schema with one field that has a default. Any two
/// such schemas are compatible.
fn request(field: &str) -> SchemaRequest {
    let schema = format!(
        r#"{{"type":"record","name":"R","fields":[{{"name":"{field}","type":"int","default":0}}]}}"#
    );
    SchemaRequest { schema, ..SchemaRequest::default() }
}
