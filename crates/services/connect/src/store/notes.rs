//! What the worker remembers about a connector beside its offsets and gaps. The records are among the
//! source offsets, with the key `["",{"type":TYPE,"connector":NAME,"id":ID}]`.

use std::collections::BTreeMap;

use headwater_client::shared::LogEntry;
use headwater_connector_api::Fields;

use super::gap_records::key;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum NoteType {
    /// A run id of a source's change events. It proves to a repair that this connector has written a
    /// record, even if all rows of that run are gone.
    Run,
    /// The identity of the database that the connector has used last.
    Database,
    /// A pending comparison that decides whether there is a gap.
    Check,
    /// The time at which a sink had read all of a compacted partition.
    CaughtUp,
    /// The newest revision of a source's gaps when a sink's copy of a topic was pruned.
    Pruned,
    /// A table that was dropped from a source of SQL, by the name of its topic.
    Excluded,
    /// A source has begun with empty topics, under a release whose repairs delete rows by default.
    /// So no copy of its tables relies on keeping the rows that they have lost. The id is the
    /// prefix of those topics.
    Copy,
}

impl NoteType {
    fn name(self) -> &'static str {
        match self {
            Self::Run => "run",
            Self::Database => "database",
            Self::Check => "check",
            Self::CaughtUp => "caught-up",
            Self::Pruned => "pruned",
            Self::Excluded => "excluded",
            Self::Copy => "copy",
        }
    }

    pub(super) fn of(key: &Fields) -> Option<Self> {
        let all = [
            Self::Run,
            Self::Database,
            Self::Check,
            Self::CaughtUp,
            Self::Pruned,
            Self::Excluded,
            Self::Copy,
        ];
        all.into_iter().find(|it| key.text("type") == Some(it.name()))
    }

    /// The record that stores a note, or with `None` deletes it.
    pub(super) fn entry(self, connector: &str, id: &str, value: Option<&Fields>) -> LogEntry {
        let key = key(self.name(), connector, id);
        match value {
            Some(value) => LogEntry::put(key, value.to_string()),
            None => LogEntry::delete(key),
        }
    }
}

/// The notes of one connector and type, by id.
pub(crate) type Notes = BTreeMap<String, Fields>;

#[derive(Default)]
pub(super) struct NoteRecords(BTreeMap<(String, NoteType), Notes>);

impl NoteRecords {
    /// Returns `None` if the record is malformed.
    pub(super) fn apply(&mut self, key: &Fields, value: Option<&[u8]>) -> Option<()> {
        let notes =
            self.0.entry((key.text("connector")?.to_owned(), NoteType::of(key)?)).or_default();
        let id = key.text("id")?;
        match value {
            Some(bytes) => notes
                .insert(id.to_owned(), Fields::from_json(&serde_json::from_slice(bytes).ok()?)?),
            None => notes.remove(id),
        };
        Some(())
    }

    pub(super) fn of(&self, connector: &str, note_type: NoteType) -> Notes {
        self.0.get(&(connector.to_owned(), note_type)).cloned().unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_stored_format_is_read_and_written() {
        for line in include_str!("../../testdata/notes.tsv").lines() {
            let (key, value) = line.split_once('\t').expect("a key and a value");
            let (_, fields): (String, serde_json::Value) =
                serde_json::from_str(key).expect("a key");
            let fields = Fields::from_json(&fields).expect("an object");
            let note_type = NoteType::of(&fields).expect("a known type");

            let mut records = NoteRecords::default();
            records.apply(&fields, Some(value.as_bytes())).expect("a valid record");
            let (id, note) = records.of("shop", note_type).pop_first().expect("a note");
            assert_eq!(note_type.entry("shop", &id, Some(&note)), LogEntry::put(key, value));

            records.apply(&fields, None).expect("a valid record");
            assert!(records.of("shop", note_type).is_empty());
        }
    }
}
