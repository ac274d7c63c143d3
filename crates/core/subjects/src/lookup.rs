//! `POST /subjects/{subject}`: finds the version of a subject that has a given schema.

use crate::metadata::layered;
use crate::{
    Config, Definition, Entry, Error, ErrorCode, Metadata, Registry, RuleSet, SchemaRequest,
    Subject, VersionSelector,
};

impl Registry {
    /// Finds the version of a subject that has the requested schema. With `deleted`, soft-deleted
    /// versions are found too.
    pub fn lookup(
        &self,
        subject: &Subject,
        request: &SchemaRequest,
        normalize: bool,
        deleted: bool,
    ) -> Result<Entry, Error> {
        let mut error = None;
        for candidate in self.candidates(subject) {
            if self.entries(&candidate).any(|entry| deleted || !entry.deleted) {
                match self.lookup_in(&candidate, request, normalize, deleted) {
                    Ok(entry) => return Ok(entry),
                    Err(first) => error = error.or(Some(first)),
                }
            }
        }
        Err(error.unwrap_or_else(|| Error::subject_not_found(subject)))
    }

    fn lookup_in(
        &self,
        subject: &Subject,
        request: &SchemaRequest,
        normalize: bool,
        deleted: bool,
    ) -> Result<Entry, Error> {
        let not_found = || Error::new(ErrorCode::SchemaNotFound, "Schema not found");
        if request.schema.trim().is_empty() {
            return Err(not_found());
        }
        let config = self.effective_config(subject);
        let mut definition = Definition::from(request.clone());
        self.canonicalize(subject, &mut definition, normalize || config.normalize == Some(true))?;
        let entries = || self.entries(subject).rev().filter(|entry| deleted || !entry.deleted);
        if let Some(entry) = self.find(&definition, entries) {
            return Ok(entry);
        }
        // Retry with the metadata and rules that registering this schema would have inherited.
        let inherited =
            inherit(&config, definition.clone(), self.entry(subject, VersionSelector::Latest));
        (inherited != definition)
            .then(|| self.find(&inherited, entries))
            .flatten()
            .ok_or_else(not_found)
    }

    /// Finds the first schema version in `entries` with exactly this canonical definition, or else
    /// the first with an equivalent one.
    pub(crate) fn find<'a, I: Iterator<Item = &'a Entry>>(
        &self,
        definition: &Definition,
        entries: impl Fn() -> I,
    ) -> Option<Entry> {
        let same = entries()
            .find(|entry| *entry.definition == *definition)
            .map(|entry| Entry { timestamp_ms: None, ..entry.clone() });
        same.or_else(|| entries().find(|entry| self.is_equivalent(definition, entry)).cloned())
    }

    pub(crate) fn is_equivalent(&self, wanted: &Definition, entry: &Entry) -> bool {
        let stored = &*entry.definition;
        let is_inlined = wanted.references.is_empty() && !stored.references.is_empty();
        if wanted.schema_type != stored.schema_type
            || wanted.references != stored.references && !is_inlined
            || wanted.rule_set != stored.rule_set
            || !same_metadata(wanted, entry)
        {
            return false;
        }
        // Also compare canonical forms: another registry may have formatted the stored text
        // differently, and the request may inline the referenced types.
        wanted.schema == stored.schema
            || self.reprinted(entry) == Some(&*wanted.schema)
            || is_inlined
                && self.parse(&entry.subject, stored).is_ok_and(|schema| {
                    schema.formatted("resolved").as_deref() == Some(&*wanted.schema)
                })
    }

    /// The canonical text of a schema version, if it differs from the stored text. It is cached,
    /// because each registration compares all versions.
    fn reprinted<'a>(&self, entry: &'a Entry) -> Option<&'a str> {
        if let Some(known) = entry.reprinted.0.get() {
            return known.as_deref();
        }
        let schema = self.parse(&entry.subject, &entry.definition).ok()?;
        let text = Some(schema.canonical()).filter(|text| *text != &*entry.definition.schema);
        entry.reprinted.0.get_or_init(|| text.map(Box::from)).as_deref()
    }
}

/// Whether the requested metadata equals that of a stored version. The version property is compared
/// only if the request sets it.
fn same_metadata(wanted: &Definition, entry: &Entry) -> bool {
    let of = |definition: &Definition| definition.metadata.as_deref().cloned().unwrap_or_default();
    let (wanted, stored) = (of(wanted), of(&entry.definition));
    let version = stored.version().map_or_else(|| entry.version.to_string(), str::to_owned);
    wanted.version().is_none_or(|wanted| wanted == version)
        && wanted.with_version(None) == stored.with_version(None)
}

/// Computes a new schema version's metadata and rule set. If it lacks either, it inherits that of
/// the previous version. The result takes precedence over the configured defaults, and the
/// configured overrides take precedence over both.
pub(crate) fn inherit(
    config: &Config,
    definition: Definition,
    previous: Option<&Entry>,
) -> Definition {
    let previous = previous.map(|entry| &*entry.definition);
    let metadata =
        definition.metadata.as_deref().or(previous.and_then(|it| it.metadata.as_deref()));
    let rule_set =
        definition.rule_set.as_deref().or(previous.and_then(|it| it.rule_set.as_deref()));
    let metadata = layered(
        [config.default_metadata.as_ref(), metadata, config.override_metadata.as_ref()],
        Metadata::merge,
    );
    let rule_set = layered(
        [config.default_rule_set.as_ref(), rule_set, config.override_rule_set.as_ref()],
        RuleSet::merge,
    );
    Definition { metadata: metadata.map(Box::new), rule_set: rule_set.map(Box::new), ..definition }
}
