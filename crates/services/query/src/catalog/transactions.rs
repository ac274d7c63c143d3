//! Several changes in one record of the catalog topic, which take effect together or not at all.
//!
//! The record is an [`Entry`] with `parts`. Its own command has only a version, at which a server
//! of an earlier release stops. It takes the sequence number after those of its parts.

use axum::http::HeaderValue;
use headwater_client::shared::LogEntry;
use serde::Serialize;
use serde_json::value::{RawValue, to_raw_value};

use super::indexes::IndexRecord;
use super::{CatalogLog, Entry, State};
use crate::failure::Result;

/// The format that has added transactions.
pub(crate) const FORMAT_LEVEL: u32 = 5;

/// One change of the catalog.
#[derive(Serialize)]
#[serde(untagged)]
pub(crate) enum Record {
    Command(Box<Entry>),
    Index(IndexRecord),
}

impl Record {
    pub(crate) fn to_json(&self) -> Box<RawValue> {
        to_raw_value(self).expect("a record has only string keys")
    }
}

impl State {
    pub(super) fn apply_transaction(&mut self, transaction: &Entry) {
        let mut next = self.clone();
        for part in &transaction.parts {
            next.apply(part.get().as_bytes());
            if next.blocked.is_some() {
                self.blocked = next.blocked;
                return;
            }

            // Indexes take no sequence numbers, so another one can have taken this one's name.
            let index = serde_json::from_str::<IndexRecord>(part.get());
            if index.is_ok_and(|it| !it.index_change.is_in_effect(&next.catalog)) {
                return;
            }
        }

        next.format_level = next.format_level.max(transaction.stored_version());
        next.nonces.push(transaction.nonce);
        *self = next;
    }
}

impl CatalogLog {
    /// Appends changes that were planned one after another, beginning with `base`. Returns false
    /// if a concurrent change has kept them from taking effect.
    pub(crate) async fn append_all(
        &self,
        base: &State,
        records: &[Record],
        caller: Option<&HeaderValue>,
    ) -> Result<bool> {
        match records {
            [] => return Ok(true),
            [Record::Command(entry)] => return self.append(entry, caller).await,
            [Record::Index(record)] => return self.change_index(record).await,
            _ => self.admit(FORMAT_LEVEL, caller).await?,
        }

        let version = serde_json::json!({ "version": FORMAT_LEVEL, "change": null });
        let transaction = Entry {
            parts: records.iter().map(Record::to_json).collect(),
            ..Entry::with_json(base, String::new(), to_raw_value(&version).expect("it is JSON"))
        };
        let key = format!("{}-{:016x}", transaction.sequence, transaction.nonce);
        let value = serde_json::to_vec(&transaction).expect("an entry has only string keys");
        self.log.write(LogEntry::put(key, value)).await?;

        let commands = records.iter().filter(|it| matches!(it, Record::Command(_))).count();
        Ok(self.current().nonces.get(base.nonces.len() + commands) == Some(&transaction.nonce))
    }
}

#[cfg(test)]
mod tests {
    use headwater_sql::ast::Subject;

    use super::*;

    /// A stream, a transaction that creates and renames views, and one that replaces them by a view
    /// on the same topic.
    const STORED: &str = include_str!("../../testdata/catalog-transactions.jsonl");

    fn replay(stored: &str, records: usize) -> State {
        let mut state = State::default();
        stored.lines().take(records).for_each(|line| state.apply(line.as_bytes()));
        state
    }

    #[test]
    fn transactions_are_read_as_stored() {
        let State { catalog, format_level, .. } = replay(STORED, 2);
        assert_eq!((catalog.shown_name("V"), format_level), ("W".to_owned(), 5));
        assert!(catalog.has_schema("s") && catalog.index("I").is_some());
        assert_eq!(catalog.comment(&Subject::Column("M".into(), "n".into())), Some("text"));
        let view = catalog.collection("M").expect("a view");
        assert!(catalog.statement_of(view).ends_with("FROM public.w AS v"));

        let catalog = replay(STORED, 4).catalog;
        assert!(catalog.next_query("M").is_some_and(|query| query.inherits_topic()));
        assert!(!catalog.has_schema("s") && catalog.comments().next().is_none());

        let state = replay(STORED, usize::MAX);
        assert_eq!((state.sequence(), state.builds.len(), state.blocked), (15, 0, None));
    }

    #[test]
    fn a_transaction_with_a_part_that_cannot_be_applied_changes_nothing() {
        let state = replay(&STORED.replace(r#""Rename""#, r#""Unknown""#), 2);
        assert!(state.blocked.is_some() && !state.catalog.has_schema("s"));
        assert_eq!(state.sequence(), 1);
    }
}
