//! Strimzi's `KafkaConnector`.

use super::{Resource, settings};
use crate::model::{Connector, ConnectorState, Problem, Setting};
use crate::yaml::{Invalid, Node, Result};

const FIELDS: &[&str] = &[
    "class",
    "tasksMax",
    "version",
    "config",
    "state",
    "pause",
    "autoRestart",
    "listOffsets",
    "alterOffsets",
];

pub(super) fn read(resource: &Resource<'_>, notes: &mut Vec<Problem>) -> Result<Connector> {
    let spec = resource.spec.with_fields(FIELDS)?;
    spec.optional("tasksMax", Node::count::<i32>)?;

    let mut settings = settings(spec)?;
    let fields = [
        ("name", resource.metadata.get("name")),
        ("connector.class", Some(spec.require("class")?)),
        ("tasks.max", spec.get("tasksMax")),
        ("connector.plugin.version", spec.get("version")),
    ];
    for (name, field) in fields {
        let Some(field) = field else { continue };
        let value = field.name_text()?;

        let replaced = settings.insert(name.to_owned(), Setting { value, line: field.line });
        if let Some(other) = replaced.filter(|it| it.value != settings[name].value) {
            let message = format!("{name} contradicts the field {}. Remove it.", field.name);
            return Err(Invalid { line: other.line, message });
        }
    }

    for name in ["autoRestart", "listOffsets", "alterOffsets"] {
        let Some(field) = spec.get(name) else { continue };
        if field.optional("enabled", Node::boolean)? != Some(false) {
            let message = format!("Ignored {name}, which needs a running operator.");
            notes.push(resource.place.at(field.line).problem(message));
        }
    }

    // `pause` is the older field, and `state` takes precedence.
    let is_paused = spec.optional("pause", Node::boolean)? == Some(true);
    let default = if is_paused { ConnectorState::Paused } else { ConnectorState::Running };
    let state = spec.optional("state", |it| it.choice(&ConnectorState::ALL))?.unwrap_or(default);
    Ok(Connector { place: resource.place.clone(), settings, state, keeps_state: true })
}
