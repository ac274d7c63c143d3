//! Checks that the schema ids in the records of the transferred topics mean the same in the target.

use std::collections::BTreeSet;

use headwater_client::{Admin, Runtime};
use headwater_health::words::some_of;

use super::{Change, Choices, Operation, Transfer};
use crate::error::{Error, Result};
use crate::registry::{Entry, Key, Registry, SCHEMAS_TOPIC};

pub(super) async fn plan(
    runtime: &Runtime,
    target: &Admin,
    transfer: &Transfer<'_>,
    choices: Choices,
    change: &mut Change,
) -> Result<()> {
    let Some(source) = &transfer.schemas else { return Ok(()) };
    let used = used_schemas(source, &|topic| transfer.topics.contains_key(topic));
    let of_records = Vec::from_iter(source.schemas().filter(|(key, _)| is_record_name(key)));
    if used.is_empty() && of_records.is_empty() {
        return Ok(());
    }

    let registry = match Registry::of_cluster(runtime, target).await {
        Err(Error::Client(error)) if !error.retriable() => {
            change.notes.push(not_compared("target", &error));
            return Ok(());
        }
        registry => registry?.unwrap_or_default(),
    };
    let own = registry.by_id();
    let meaning = |(key, entry): &(&Key, &Entry)| {
        own.get(&(key.scope().0, entry.id())).map(|own| own.definition() == entry.definition())
    };
    let list = |schemas: &[(&Key, &Entry)], wanted: Option<bool>| {
        let found = schemas.iter().filter(|it| meaning(it) == wanted);
        let names =
            Vec::from_iter(found.map(|(key, it)| format!("id {} of {}", it.id(), key.describe())));
        (!names.is_empty()).then(|| some_of(&Vec::from_iter(names.iter().map(String::as_str))))
    };

    if let Some(names) = list(&used, Some(false)) {
        let finding = format!(
            "These ids are other schemas in the target, so records would be decoded wrongly: \
             {names}."
        );
        if choices.ignores_schemas {
            change.notes.push(finding);
        } else {
            change.blockers.push(format!(
                "{finding} Correct the target's registry, or add --ignore-schemas if the \
                 consumers use another one."
            ));
        }
    }

    if let Some(names) = list(&used, None) {
        let finding = format!(
            "The target's registry lacks these schemas, and may give their ids to others: {names}."
        );
        // Without any schema in the target, the applications may keep their registry.
        let is_accepted = choices.ignores_schemas || own.is_empty();
        let remedy = format!("Add --topic {SCHEMAS_TOPIC}, or --ignore-schemas.");
        change.lacks(
            if is_accepted { Operation::Restore } else { transfer.operation },
            finding,
            &remedy,
        );
    }

    change.notes.extend(list(&of_records, Some(false)).map(|names| {
        format!(
            "These ids are other schemas in the target, and their subjects do not show which \
             topics use them: {names}."
        )
    }));
    Ok(())
}

pub(crate) fn not_compared(place: &str, cause: &dyn std::fmt::Display) -> String {
    format!(
        "Schema ids were not compared, because {SCHEMAS_TOPIC} of the {place} cannot be read: {cause}"
    )
}

/// The topic of a subject named `TOPIC-key`, `TOPIC-value` or `TOPIC-RECORD`. A record's name has
/// no hyphen.
fn topic_of(key: &Key) -> Option<&str> {
    Some(key.scope().1.rsplit_once('-')?.0)
}

fn is_record_name(key: &Key) -> bool {
    topic_of(key).is_none()
}

/// The schemas of the topics' subjects, and those that they reference.
fn used_schemas<'r>(
    registry: &'r Registry,
    has_topic: &dyn Fn(&str) -> bool,
) -> Vec<(&'r Key, &'r Entry)> {
    let mut used =
        Vec::from_iter(registry.schemas().filter(|(key, _)| topic_of(key).is_some_and(has_topic)));
    let mut known = BTreeSet::from_iter(used.iter().map(|(key, _)| *key));

    let mut next = 0;
    while let Some(&(key, entry)) = used.get(next) {
        used.extend(registry.references(key, entry).into_iter().filter(|it| known.insert(it.0)));
        next += 1;
    }
    used
}
