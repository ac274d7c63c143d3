//! The settings that the user must give before the sink meets an update, a delete or a truncate
//! event. With the defaults of the Java connectors, a table would differ from its source.

use headwater_connect_data::Record;
use headwater_connector_api::Choice;

use super::event::Event;
use super::settings::{KeyMode, Settings};

const UPDATES: Choice = Choice {
    cause: "is an update",
    setting: "insert.mode",
    values: &[("upsert", "replace the row with its key"), ("insert", "add a row for each update")],
};

const DELETES: Choice = Choice {
    cause: "is a delete",
    setting: "delete.enabled",
    values: &[("true", "delete the row with its key"), ("false", "keep deleted rows")],
};

const TRUNCATES: Choice = Choice {
    cause: "is a truncate event",
    setting: "truncate.enabled",
    values: &[("true", "empty the table"), ("false", "keep truncated rows")],
};

pub(super) fn required(record: &Record, is_update: bool, settings: &Settings) -> Option<Choice> {
    // CREATE SINK has made all choices for its table.
    if settings.owned.is_some() {
        return None;
    }

    let (choice, is_made) = match Event::of(record).ok()?? {
        Event::Write(_) if !is_update => return None,
        // If the offset is the key, each record has its own row in every mode.
        Event::Write(_) => {
            (UPDATES, settings.has_chosen_insert_mode || settings.key_mode == KeyMode::Kafka)
        }
        Event::Delete => (DELETES, settings.deletes || settings.keeps_deleted_rows),
        Event::Truncate => (TRUNCATES, settings.truncates || settings.keeps_truncated_rows),
    };
    (!is_made).then_some(choice)
}
