//! Finds the messages and fields of a Protobuf schema that can have tags. A tag path is the message
//! name without the package, an optional oneof name, and the field name. The tags are in the
//! options `confluent.message_meta` and `confluent.field_meta`.

use super::ast::{Message, OptionValue, ProtoOption};
use super::options::merge_entries;
use crate::limits::Exhausted;
use crate::tags::{Entity, EntityType, Walk};

const TAGS: &str = "tags";

pub fn walk_entities(
    walk: &mut Walk<'_>,
    messages: &mut [Message],
    scope: &str,
) -> Result<(), Exhausted> {
    for message in messages {
        let path = walk.join(scope, &message.name)?;
        visit(walk, EntityType::Record, &path, &[], &mut message.options);
        for oneof in &mut message.oneofs {
            let in_oneof = walk.join(&path, &oneof.name)?;
            for field in &mut oneof.fields {
                let short = walk.join(&path, &field.name)?;
                let long = walk.join(&in_oneof, &field.name)?;
                visit(walk, EntityType::Field, &short, &[&long], &mut field.options);
            }
        }
        for field in &mut message.fields {
            let path = walk.join(&path, &field.name)?;
            visit(walk, EntityType::Field, &path, &[], &mut field.options);
        }
        walk_entities(walk, &mut message.messages, &path)?;
    }
    Ok(())
}

/// Visits the tags of a Protobuf message or field. The Confluent meta option that holds them may be
/// split over several option statements; an edit replaces those with one, at the position of the
/// first.
fn visit(
    walk: &mut Walk<'_>,
    entity_type: EntityType,
    path: &str,
    aliases: &[&str],
    options: &mut Vec<ProtoOption>,
) {
    let name = if entity_type == EntityType::Record {
        "confluent.message_meta"
    } else {
        "confluent.field_meta"
    };
    let is_meta =
        |option: &ProtoOption| option.is_custom && option.name.trim_start_matches('.') == name;

    let parts = options
        .iter()
        .filter(|option| is_meta(option))
        .map(|option| option.value.clone().members_to_maps());
    let mut entries =
        merge_entries(parts.flat_map(|part| {
            if let OptionValue::Map(entries) = part { entries } else { Vec::new() }
        }));

    let written = entries.iter().position(|(key, _)| key == TAGS);
    let items = written.map_or(&[][..], |at| entries[at].1.items());
    let tags = items.iter().filter_map(OptionValue::as_text).map(str::to_owned).collect();
    let Some(tags) = walk.visit(Entity { entity_type, path: Some(path), aliases, tags }) else {
        return;
    };

    let entry = (!tags.is_empty()).then(|| {
        (TAGS.to_owned(), OptionValue::List(tags.into_iter().map(OptionValue::String).collect()))
    });
    entries.splice(written.map_or(entries.len()..entries.len(), |at| at..at + 1), entry);

    let position = options.iter().take_while(|option| !is_meta(option)).count();
    options.retain(|option| !is_meta(option));
    if !entries.is_empty() {
        options.insert(
            position,
            ProtoOption {
                name: name.to_owned(),
                is_custom: true,
                value: OptionValue::Map(entries),
            },
        );
    }
}
