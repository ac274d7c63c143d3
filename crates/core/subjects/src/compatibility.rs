//! Implements `/compatibility`: checks a schema against a subject's latest version or all of its
//! versions, depending on the compatibility level.

use std::collections::BTreeSet;

use headwater_schema::{Policy, Schema};

use crate::CompatibilityLevel::{
    Backward, BackwardTransitive, Forward, ForwardTransitive, Full, FullTransitive,
};
use crate::lookup::inherit;
use crate::{
    CompatibilityLevel, Config, Definition, Entry, Error, Registry, SchemaRequest, Subject,
    VersionSelector,
};

/// The maximum number of bytes of the old schema that are quoted in an incompatibility message.
const MAX_QUOTED_BYTES: usize = 10 * 1024;

impl Registry {
    /// Checks a schema's compatibility and returns the incompatibilities found, if any. It is
    /// compared with `version` if that is given, and otherwise with all versions that a
    /// registration would be checked against.
    pub fn check(
        &self,
        subject: &Subject,
        version: Option<VersionSelector>,
        request: &SchemaRequest,
        normalize: bool,
    ) -> Result<Vec<String>, Error> {
        let previous: Vec<&Entry> = match version {
            None => self.live_entries(subject).rev().collect(),
            Some(version) => match self.entry(subject, version).filter(|entry| !entry.deleted) {
                None if version != VersionSelector::Latest => {
                    return Err(Error::version_not_found(version));
                }
                entry => entry.into_iter().collect(),
            },
        };

        let config = self.effective_config(subject);
        let mut definition = Definition::from(request.clone());
        let schema = self.canonicalize(
            subject,
            &mut definition,
            normalize || config.normalize == Some(true),
        )?;
        if config.validate_new_schemas != Some(false) {
            schema.validate()?;
        }

        // Inherit the schema metadata as a registration would, because field validation needs the
        // reserved fields listed there.
        if config.validate_fields == Some(true) {
            definition = inherit(&config, definition, self.entry(subject, VersionSelector::Latest));
        }
        Ok(self.incompatibilities(&config, &definition, &schema, previous.into_iter()))
    }

    /// Checks the new schema against `previous`, newest first, and returns the messages for the
    /// first incompatible version.
    pub(crate) fn incompatibilities<'a>(
        &self,
        config: &Config,
        definition: &Definition,
        new: &Schema,
        previous: impl Iterator<Item = &'a Entry>,
    ) -> Vec<String> {
        let level = config.compatibility_level.unwrap_or(self.default_level);
        let validates_fields = config.validate_fields == Some(true);
        let settings =
            format!("{{validateFields: '{validates_fields}', compatibility: '{level}'}}");

        let mut previous = previous.peekable();
        if validates_fields {
            let messages = check_reserved_fields(definition, new, previous.peek().copied());
            if !messages.is_empty() {
                return [messages, vec![settings]].concat();
            }
        }

        let count = match level {
            CompatibilityLevel::None => 0,
            Backward | Forward | Full => 1,
            BackwardTransitive | ForwardTransitive | FullTransitive => usize::MAX,
        };
        let policy = if config.compatibility_policy.as_deref() == Some("LENIENT") {
            Policy::Lenient
        } else {
            Policy::Strict
        };

        let group = group_of(config, definition);
        for entry in
            previous.filter(|entry| group_of(config, &entry.definition) == group).take(count)
        {
            let mut messages = self.compare(level, policy, new, entry);
            if !messages.is_empty() {
                let text = &entry.definition.schema;
                let quoted = &text[..text.floor_char_boundary(MAX_QUOTED_BYTES)];
                messages.push(format!("{{oldSchemaVersion: {}}}", entry.version));
                messages.push(format!(
                    "{{oldSchema: '{quoted}{}'}}",
                    if quoted.len() < text.len() { "..." } else { "" }
                ));
                messages.push(settings);
                return messages;
            }
        }

        Vec::new()
    }

    fn compare(
        &self,
        level: CompatibilityLevel,
        policy: Policy,
        new: &Schema,
        entry: &Entry,
    ) -> Vec<String> {
        const REMEDY: &str = "Use another subject, or set the compatibility level to NONE.";

        let old_type = &entry.definition.schema_type;
        let new_type = new.kind().as_str();
        if old_type != new_type {
            return vec![format!(
                "The old schema is {old_type} and the new one is {new_type}. {REMEDY}"
            )];
        }

        let old = match self.parse(&entry.subject, &entry.definition) {
            Ok(old) => old,
            Err(error) => {
                return vec![format!("The old schema cannot be parsed. {error} {REMEDY}")];
            }
        };

        let mut messages = Vec::new();
        if !matches!(level, Backward | BackwardTransitive) {
            messages.extend(
                old.incompatibilities_with(new, policy)
                    .iter()
                    .map(|reason| reason.message("old", "new")),
            );
        }
        if !matches!(level, Forward | ForwardTransitive) {
            messages.extend(
                new.incompatibilities_with(&old, policy)
                    .iter()
                    .map(|reason| reason.message("new", "old")),
            );
        }
        messages
    }
}

fn group_of<'a>(config: &Config, definition: &'a Definition) -> Option<&'a String> {
    definition.metadata.as_ref()?.properties.get(config.compatibility_group.as_ref()?)
}

fn reserved_fields(definition: &Definition) -> BTreeSet<&str> {
    let list = definition
        .metadata
        .as_ref()
        .and_then(|metadata| metadata.properties.get("confluent:reserved"));
    list.into_iter()
        .flat_map(|list| list.split(','))
        .map(str::trim)
        .filter(|name| !name.is_empty())
        .collect()
}

/// Checks that the new schema keeps all reserved field names, and uses none for a top-level field.
/// This applies at every compatibility level.
fn check_reserved_fields(
    definition: &Definition,
    new: &Schema,
    latest: Option<&Entry>,
) -> Vec<String> {
    let reserved = reserved_fields(definition);
    let earlier = latest.map(|entry| reserved_fields(&entry.definition)).unwrap_or_default();
    let removed = earlier.difference(&reserved).map(|name| {
        format!("The new schema has the reserved field {name} removed from its metadata.")
    });
    let mut messages: Vec<String> = removed.collect();
    match (!reserved.is_empty()).then(|| new.codec()) {
        Some(Ok(codec)) => {
            let used = codec.field_names().into_iter().filter(|name| reserved.contains(name));
            messages.extend(used.map(|name| {
                format!("A field of the new schema conflicts with the reserved field {name}.")
            }));
        }
        Some(Err(error)) if error.is_limit() => {
            messages.push(format!("The reserved fields cannot be checked. {error}"))
        }
        // Ignore other codec errors: a Protobuf file without messages has no codec, and no fields
        // to check.
        Some(Err(_)) | None => {}
    }
    messages
}
