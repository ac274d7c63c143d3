//! Finds the topic that a query names, and explains why a query cannot read it undeclared.

use headwater_topology::Part;

use super::Planner;
use crate::collection::{Collection, ColumnRole};
use crate::error::{Condition, Error, Result};
use crate::format::Format;
use crate::identifier::{PUBLIC_SCHEMA, TOPICS_SCHEMA};
use crate::reserved::quoted;

/// The CREATE STREAM for the inferred `source` of a topic.
fn declaration(source: &Collection) -> String {
    // The registry has the columns of its formats, with the types that the records have.
    let listed = source.columns.iter().filter_map(|column| {
        let is_key = column.role == ColumnRole::Key;
        let part = if is_key { Part::Key } else { Part::Value };
        let role = if is_key { " KEY" } else { "" };
        let is_listed = !source.format(part).format.uses_registry();
        is_listed.then(|| format!("{} {}{role}", quoted(&column.name), column.ty))
    });
    let columns = match Vec::from_iter(listed).join(", ") {
        list if list.is_empty() => list,
        list => format!(" ({list})"),
    };

    let mut properties = vec![format!("KAFKA_TOPIC = '{}'", source.topic)];
    if !matches!(source.key_format.format, Format::None | Format::Kafka) {
        properties.push(format!("KEY_FORMAT = '{}'", source.key_format.format.name()));
    }
    properties.push(format!("VALUE_FORMAT = '{}'", source.value_format.format.name()));
    if source.value_format.unwrapped && source.value_format.format.has_optional_wrapping() {
        properties.push("WRAP_SINGLE_VALUE = FALSE".to_owned());
    }

    let name = source.name.replace(['.', '-'], "_");
    format!("CREATE STREAM {}{columns} WITH ({});", quoted(&name), properties.join(", "))
}

/// The topic that a name means if it means no relation. Its case matters only among several.
pub(super) fn find_topic<'a>(topics: &'a [String], spelling: &str) -> Option<&'a String> {
    let after = |name: &'_ str, schema: &str| {
        let (first, rest) = name.split_once('.')?;
        first.eq_ignore_ascii_case(schema).then(|| rest.to_owned())
    };
    let without_database = spelling.split_once('.').map_or("", |(_, rest)| rest);

    // Tools write `public` before any name for which they know no schema.
    let qualified =
        [(spelling, TOPICS_SCHEMA), (without_database, TOPICS_SCHEMA), (spelling, PUBLIC_SCHEMA)];
    let unqualified = qualified.into_iter().filter_map(|(name, schema)| after(name, schema));
    [spelling.to_owned()].into_iter().chain(unqualified).find_map(|name| {
        let similar = || topics.iter().find(|topic| topic.eq_ignore_ascii_case(&name));
        topics.iter().find(|topic| **topic == name).or_else(similar)
    })
}

impl Planner<'_> {
    /// Refuses a topic that a query or a source has written. It has the changes of a relation's rows,
    /// which a query would take for the rows.
    pub(super) fn check_inferable(&self, topic: &str) -> Result<()> {
        let Some(written) = self.catalog.written_topic(topic) else { return Ok(()) };
        let is_recreated =
            |id: &String| self.topics.id(topic).is_some_and(|current| current != *id);

        let message = match &written.writer {
            Some(writer) => {
                format!(
                    "The topic {topic} has the records of {0}. Read {0} instead.",
                    quoted(&self.catalog.shown_name(writer))
                )
            }
            None if written.id.as_ref().is_some_and(is_recreated) => return Ok(()),
            None => format!(
                "There is no stream, table or view {topic}. The topic with that name remains from \
                 one that was dropped. To read its records, CREATE a STREAM or a TABLE for it."
            ),
        };
        Err(Error::new(message).with_cause(Condition::UndefinedRelation))
    }

    /// The refusal of a view that names the topic `spelling`; `None` if the user sees no such topic.
    pub(super) fn undeclared_topic(&self, spelling: &str) -> Option<Error> {
        let names = self.topics.names().ok()?;
        let topic = find_topic(&names, spelling)?;
        if let Err(written) = self.check_inferable(topic) {
            return Some(written);
        }

        let advice = if let Some(known) = self.catalog.collections().find(|it| it.topic == *topic) {
            format!("Read the {} {} instead.", known.kind, quoted(&known.name))
        } else if let Ok(source) = self.topic_collection(topic) {
            format!(
                "Check the types in this statement, and run it first:\n{}\nIf only the last record \
                 of each key counts, write TABLE and PRIMARY KEY instead of STREAM and KEY.",
                declaration(&source)
            )
        } else {
            "CREATE a STREAM or a TABLE for it first.".to_owned()
        };
        Some(Error::new(format!(
            "A view needs fixed columns, so it cannot read the topic {topic} directly. {advice}"
        )))
    }
}
