//! The gaps of changes that give no record for each document.

use headwater_connector_api::gaps::{Gap, GapSubject, kinds};
use mongodb::bson::RawDocument;

use crate::connection::Namespace;

/// The types of the events that remove or bring a whole collection. `dropDatabase` follows a `drop`
/// of each collection.
pub const COLLECTION_OPERATIONS: [&str; 2] = ["drop", "rename"];

const COPY_AGAIN: &str = "To copy the present documents, stop the connector, and let it read \
    existing documents at its start: MongoDB's class needs startup.mode=copy_existing, and \
    Debezium's another snapshot.mode than no_data. Then empty the destination, reset the offsets, \
    and resume the connector.";

/// The gap of each collection that an event drops, renames or replaces.
pub fn of_collections(event: &RawDocument) -> Vec<(Namespace, Gap)> {
    let kind = event.get_str("operationType").unwrap_or_default();
    if !COLLECTION_OPERATIONS.contains(&kind) {
        return Vec::new();
    }

    let effects = [
        ("ns", "was dropped or renamed, and its documents have no delete events"),
        ("to", "is another collection under a new name, whose documents have no events"),
    ];
    let gap = |(field, effect)| {
        let name = namespace(event, field)?;
        let cause = format!("The collection {name} {effect}.");
        let gap = Gap::new(GapSubject::Table(name.to_string()), kinds::MISSED_CHANGES, cause);
        Some((name, gap.at(position(event)).with_remedy(COPY_AGAIN)))
    };
    effects.into_iter().filter_map(gap).collect()
}

/// The gap of an event that a setting makes the connector skip.
pub fn skipped_document(event: &RawDocument, reason: &str) -> Gap {
    let name = namespace(event, "ns").map(|it| it.to_string()).unwrap_or_default();
    let cause = format!("A document of {name} was skipped, because {reason}.");
    Gap::new(GapSubject::Table(name), kinds::SKIPPED_DOCUMENT, cause)
        .at(position(event))
        .with_remedy("Correct the document or the setting, and write the document again.")
}

/// The gap of an update whose event lacks its document.
pub fn no_post_image(event: &RawDocument) -> Gap {
    let name = namespace(event, "ns").map(|it| it.to_string()).unwrap_or_default();
    let cause = format!("An update of {name} has no post-image, so its event lacks the document.");
    Gap::new(GapSubject::Table(name), kinds::SKIPPED_DOCUMENT, cause)
        .at(position(event))
        .with_remedy(
            "Enable changeStreamPreAndPostImages with collMod, and write the document again.",
        )
}

fn namespace(event: &RawDocument, field: &str) -> Option<Namespace> {
    let names = event.get_document(field).ok()?;
    Some(Namespace {
        database: names.get_str("db").ok()?.to_owned(),
        collection: names.get_str("coll").ok()?.to_owned(),
    })
}

fn position(event: &RawDocument) -> String {
    match event.get_timestamp("clusterTime") {
        Ok(time) => format!("cluster time {}.{}", time.time, time.increment),
        Err(_) => "the snapshot".to_owned(),
    }
}
