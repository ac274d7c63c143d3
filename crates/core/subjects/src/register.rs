//! `POST /subjects/{subject}/versions`: registers a schema, or finds that it is registered.

use std::sync::Arc;

use crate::lookup::inherit;
use crate::record::Key;
use crate::{
    Config, Context, Decision, Definition, Entry, Error, ErrorCode, Mode, Record, Registry,
    SchemaRequest, Subject, VersionSelector,
};

/// The size limit of a record in the schemas topic: Kafka's default `max.message.bytes`, less room
/// for the batch header.
const MAX_RECORD_BYTES: usize = 1_048_000;

fn not_permitted(message: String) -> Error {
    Error::new(ErrorCode::NotPermitted, message)
}

impl Registry {
    /// Registers a schema. If the subject already has it, this succeeds in any mode without writing
    /// records.
    pub fn register(
        &self,
        subject: &Subject,
        request: &SchemaRequest,
        normalize: bool,
    ) -> Result<Decision<Entry>, Error> {
        validate(subject, request)?;
        let config = self.effective_config(subject);
        let is_import = self.effective_mode(subject) == Mode::Import;
        let id = request.id.filter(|id| *id >= 0);
        let latest = self.entry(subject, VersionSelector::Latest);

        let mut definition = Definition::from(request.clone());
        let is_given = !definition.schema.trim().is_empty();
        if let Some(latest) = latest.filter(|_| !is_given && !is_import) {
            definition = Definition {
                metadata: definition.metadata,
                rule_set: definition.rule_set,
                ..(*latest.definition).clone()
            };
        }
        let schema = self.canonicalize(
            subject,
            &mut definition,
            !is_import && (normalize || config.normalize == Some(true)),
        )?;
        if is_given
            && !config.changes_metadata_or_rules()
            && let Some(entry) = self.registered(subject, &definition, id, request.version)
        {
            return Ok(Decision { records: Vec::new(), response: entry });
        }

        self.require_mode(subject, is_import, id)?;
        if config.validate_new_schemas != Some(false) {
            schema.validate()?;
        }
        let next_version =
            self.entries(subject).next_back().map_or(Some(1), |entry| entry.version.checked_add(1));
        let next_version = next_version.ok_or_else(|| {
            not_permitted(format!("Subject '{subject}' has used every version number."))
        })?;
        if !is_import {
            definition = complete(&config, definition, latest, next_version, request.version != 0);
            if request.version == 0
                && let Some(entry) = self.registered(subject, &definition, id, 0)
            {
                return Ok(Decision { records: Vec::new(), response: entry });
            }
            let reasons = self.incompatibilities(
                &config,
                &definition,
                &schema,
                self.live_entries(subject).rev(),
            );
            require_compatible(subject, &reasons)?;
            if request.version > 0 && request.version != next_version {
                let message = format!(
                    "The next version of subject '{subject}' is {next_version}, not {}.",
                    request.version
                );
                return Err(Error::new(ErrorCode::InvalidSchema, message));
            }
        }
        self.add_version(
            subject,
            if request.version > 0 { request.version } else { next_version },
            id,
            definition,
        )
    }

    /// The existing, undeleted version that already satisfies this registration.
    fn registered(
        &self,
        subject: &Subject,
        definition: &Definition,
        id: Option<i32>,
        version: i32,
    ) -> Option<Entry> {
        let has_id = |entry: &&Entry| id.is_none_or(|id| id == entry.id);
        match version {
            0 => self.find(definition, || self.live_entries(subject).rev().filter(has_id)),
            ..0 => self
                .entry(subject, VersionSelector::Latest)
                .filter(has_id)
                .filter(|entry| self.is_equivalent(definition, entry))
                .cloned(),
            _ => self.find(definition, || {
                self.live_entries(subject)
                    .filter(|entry| entry.version == version && id == Some(entry.id))
            }),
        }
    }

    fn require_mode(
        &self,
        subject: &Subject,
        is_import: bool,
        id: Option<i32>,
    ) -> Result<(), Error> {
        self.require_writable(subject)?;
        match (is_import, id) {
            (true, None) => Err(not_permitted(format!(
                "Subject '{subject}' is in import mode, so the request needs an id."
            ))),
            (false, Some(_)) => Err(not_permitted(format!(
                "Subject '{subject}' is not in import mode, so the request cannot choose an id."
            ))),
            _ => Ok(()),
        }
    }

    fn add_version(
        &self,
        subject: &Subject,
        version: i32,
        id: Option<i32>,
        definition: Definition,
    ) -> Result<Decision<Entry>, Error> {
        let context = subject.context();
        let id = self.choose_id(context, id, &definition)?;

        // Reject overwriting a version that has another schema id. That would change the meaning of
        // references to the version, and could leave records whose id no longer resolves.
        if let Some(other) =
            self.entry(subject, VersionSelector::Number(version)).filter(|other| other.id != id)
        {
            return Err(not_permitted(format!(
                "Version {version} of subject '{subject}' already has id {}. Delete it permanently \
                 first.",
                other.id
            )));
        }

        let record = Record::schema(subject, version, id, &definition, false);
        let size = record.key.len() + record.value.as_ref().map_or(0, Vec::len);
        if size > MAX_RECORD_BYTES {
            let message = format!(
                "The schema takes {size} bytes as a record of the schemas topic; the limit is \
                 {MAX_RECORD_BYTES}."
            );
            return Err(Error::new(ErrorCode::SchemaTooLarge, message));
        }

        let mut records = Vec::new();
        if context != Context::DEFAULT && !self.contexts.contains(context) {
            records.push(Record::context(context));
        }
        // Permanently delete older, unreferenced soft-deleted versions with the same schema id.
        // Their tombstones are appended in the same batch as the new version.
        let replaced = self
            .entries(subject)
            .filter(|old| old.deleted && old.id == id && old.version < version);
        for old in replaced.filter(|old| self.referrers(old).next().is_none()) {
            records.extend(
                self.tombstones(&Key::Schema { subject: subject.clone(), version: old.version }),
            );
        }
        records.push(record);

        let definition = Arc::new(definition);
        Ok(Decision {
            records,
            response: Entry {
                subject: subject.clone(),
                version,
                id,
                guid: Arc::default(),
                reprinted: Arc::default(),
                definition,
                deleted: false,
                timestamp_ms: None,
            },
        })
    }

    /// Chooses the id for a schema that is being registered. A requested id is used, but is an
    /// error if it already identifies another schema. If no id is requested, uses the schema's
    /// existing id in the context, or else a new id.
    fn choose_id(
        &self,
        context: &str,
        requested: Option<i32>,
        definition: &Definition,
    ) -> Result<i32, Error> {
        // Compare whole definitions to decide whether a schema id can be reused. Different schemas
        // can have the same GUID, because that hash omits the schema type and concatenates its
        // inputs without separators.
        let is_free_or_same = |id: &i32| {
            self.entries_with_id(context, *id)
                .next()
                .is_none_or(|entry| *entry.definition == *definition)
        };
        match requested {
            Some(id) if is_free_or_same(&id) => Ok(id),
            Some(id) => Err(not_permitted(format!(
                "Id {id} already names another schema in context '{context}'."
            ))),
            None => {
                let known = self.ids_with_guid(context, definition.guid()).find(is_free_or_same);
                let id = known.or(self.max_id(context).checked_add(1));
                id.ok_or_else(|| not_permitted(format!("Context '{context}' has used every id.")))
            }
        }
    }
}

/// Adds the inherited metadata and rules to a new version. Sets the version property if the request
/// specifies a version, or if the metadata already has that property.
fn complete(
    config: &Config,
    definition: Definition,
    latest: Option<&Entry>,
    version: i32,
    names_version: bool,
) -> Definition {
    let mut definition = inherit(config, definition, latest);
    if names_version
        || definition.metadata.as_ref().is_some_and(|metadata| metadata.version().is_some())
    {
        definition.metadata =
            Some(Box::new(definition.metadata.unwrap_or_default().with_version(Some(version))));
    }
    definition
}

fn validate(subject: &Subject, request: &SchemaRequest) -> Result<(), Error> {
    request.rule_set.iter().try_for_each(|rules| rules.validate())?;
    subject.validate()?;
    if subject.is_context() || subject.context() == Context::GLOBAL {
        return Err(Error::new(
            ErrorCode::InvalidSubject,
            format!("'{subject}' names a context, not a subject."),
        ));
    }
    Ok(())
}

fn require_compatible(subject: &Subject, reasons: &[String]) -> Result<(), Error> {
    if reasons.is_empty() {
        return Ok(());
    }
    let details = reasons.join(", ");
    let message = format!(
        "The schema is incompatible with an earlier schema of subject '{subject}'. Details: \
         [{details}]"
    );
    Err(Error::new(ErrorCode::IncompatibleSchema, message))
}
