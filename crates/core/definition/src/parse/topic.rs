//! Strimzi's `KafkaTopic`.

use super::{Resource, settings};
use crate::model::Topic;
use crate::plan::is_set_by_tools;
use crate::yaml::{Invalid, Node, Result};

/// Returns the topic with its name in Kafka.
pub(super) fn read(resource: &Resource<'_>) -> Result<(String, Topic)> {
    let spec = resource.spec.with_fields(&["topicName", "partitions", "replicas", "config"])?;
    let topic = Topic {
        place: resource.place.clone(),
        partitions: spec.optional("partitions", Node::count)?,
        replicas: spec.optional("replicas", Node::count)?,
        settings: settings(spec)?,
    };

    if let Some((name, setting)) = topic.settings.iter().find(|(name, _)| is_set_by_tools(name)) {
        let message =
            format!("{name} belongs to a reassignment or a copy, and cannot be declared.");
        return Err(Invalid { line: setting.line, message });
    }

    let name = spec.optional("topicName", Node::name_text)?;
    Ok((name.unwrap_or_else(|| resource.name.clone()), topic))
}
