//! The settings that the user must give before the sink meets an update, a delete or a truncate
//! event. With the defaults of the Java connectors, a table would differ from its source.

use headwater_connect_data::Record;
use headwater_connector_api::Choice;

use super::event::Event;
use super::settings::{Flavor, KeyMode, Settings};

/// The choices for an update and for a delete. `$needs` says what else their first values need.
macro_rules! keyed_choices {
    ($needs:literal) => {
        [
            Choice {
                cause: "is an update",
                setting: "insert.mode",
                values: &[
                    ("upsert", concat!("replace the row with its key", $needs)),
                    ("insert", "add a row for each update"),
                ],
            },
            Choice {
                cause: "is a delete",
                setting: "delete.enabled",
                values: &[
                    ("true", concat!("delete the row with its key", $needs)),
                    ("false", "keep deleted rows"),
                ],
            },
        ]
    };
}

const WITH_KEY: [Choice; 2] = keyed_choices!("");
const CONFLUENT_WITHOUT_KEY: [Choice; 2] = keyed_choices!(
    " (with pk.mode=record_key, and after ALTER TABLE … ADD PRIMARY KEY if the table has none)"
);
const DEBEZIUM_WITHOUT_KEY: [Choice; 2] = keyed_choices!(
    " (with primary.key.mode=record_key, and after ALTER TABLE … ADD PRIMARY KEY if the table has \
     none)"
);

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

    let without_key = match settings.flavor {
        Flavor::Confluent => &CONFLUENT_WITHOUT_KEY,
        Flavor::Debezium => &DEBEZIUM_WITHOUT_KEY,
    };
    let (updates, deletes) = match settings.key_mode {
        KeyMode::RecordKey => (WITH_KEY[0], WITH_KEY[1]),
        KeyMode::RecordValue => (WITH_KEY[0], without_key[1]),
        KeyMode::None | KeyMode::Kafka => (without_key[0], without_key[1]),
    };

    let (choice, is_made) = match Event::of(record).ok()?? {
        Event::Write(_) if !is_update => return None,
        // If the offset is the key, each record has its own row in every mode.
        Event::Write(_) => {
            (updates, settings.has_chosen_insert_mode || settings.key_mode == KeyMode::Kafka)
        }
        Event::Delete => (deletes, settings.deletes || settings.keeps_deleted_rows),
        Event::Truncate => (TRUNCATES, settings.truncates || settings.keeps_truncated_rows),
    };
    (!is_made).then_some(choice)
}
