//! Writes the statement that declares a topic, for a query that cannot read it undeclared.

use headwater_topology::Part;

use super::Planner;
use crate::collection::{Collection, ColumnRole};
use crate::error::Error;
use crate::format::Format;
use crate::parser::quoted;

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

impl Planner<'_> {
    /// The refusal of a view that names the topic `spelling`; `None` if the user sees no such topic.
    pub(super) fn undeclared_topic(&self, spelling: &str) -> Option<Error> {
        let names = self.topics.names().ok()?;
        let similar = names.iter().find(|name| name.eq_ignore_ascii_case(spelling));
        let topic = names.iter().find(|name| *name == spelling).or(similar)?;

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
