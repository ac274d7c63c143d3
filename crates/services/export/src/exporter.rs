//! Describes the schemas of exported records.

use std::collections::{BTreeMap, BTreeSet};

use headwater_import::{SchemaDefinition, SchemaReference, may_be_long};
use headwater_serdes::{Error, RegistryClient, Result, SchemaId, SchemaText, Version};

use crate::subject::split_context;
use crate::{MAX_REFERENCE_DEPTH, MAX_VERSIONS};

/// Gives each schema of one export a label, and defines it once.
pub struct SchemaExporter {
    registry: RegistryClient,
    /// The labels by the subject of a reader, a schema id, and whether that subject must have it.
    by_id: BTreeMap<(String, SchemaId, bool), Option<String>>,
    /// The labels by subject and version.
    by_version: BTreeMap<(String, i32), String>,
    defined: BTreeSet<String>,
    unwritten: Vec<SchemaDefinition>,
}

impl SchemaExporter {
    pub fn new(registry: RegistryClient) -> Self {
        Self {
            registry,
            by_id: BTreeMap::new(),
            by_version: BTreeMap::new(),
            defined: BTreeSet::new(),
            unwritten: Vec::new(),
        }
    }

    /// The label of the schema that a reader of `subject` finds for `id`. `None` if the registry
    /// fails, in which case an import has to recognize the schema by the record's JSON.
    ///
    /// `bytes` is the key or value. If it may be a binary long, only a schema of `subject` itself
    /// is evidence of a schema id, so any other gives no label either.
    pub async fn label(&mut self, subject: &str, id: SchemaId, bytes: &[u8]) -> Option<String> {
        let needs_own_subject = may_be_long(bytes) && bytes.starts_with(&id.to_prefix());
        let key = (subject.to_owned(), id, needs_own_subject);
        if let Some(label) = self.by_id.get(&key) {
            return label.clone();
        }

        let label = Box::pin(self.define_id(subject, id, needs_own_subject)).await.ok().flatten();
        self.by_id.insert(key, label.clone());
        label
    }

    /// The definitions that the next line of the export must have.
    pub fn take_definitions(&mut self) -> Vec<SchemaDefinition> {
        std::mem::take(&mut self.unwritten)
    }

    async fn define_id(
        &mut self,
        subject: &str,
        id: SchemaId,
        needs_own_subject: bool,
    ) -> Result<Option<String>> {
        let schema = self.registry.schema_in(subject, id).await?;
        let usages = match id {
            SchemaId::Id(id) => self.registry.usages(subject, id).await?,
            SchemaId::Guid(_) => Vec::new(),
        };
        let usage = usages.into_iter().min_by_key(|(name, _)| split_context(name).1 != subject);
        if needs_own_subject && usage.as_ref().is_none_or(|it| split_context(&it.0).1 != subject) {
            return Ok(None);
        }
        let owner = usage.as_ref().map_or(subject, |(name, _)| name);

        // With all versions, an import can create the subject in the right order, although the
        // records come in any order. The records do not depend on the other versions.
        let versions = self.registry.versions(owner).await.unwrap_or_default();
        for version in &versions[versions.len().saturating_sub(MAX_VERSIONS)..] {
            _ = self.define_version(owner, *version, 0).await;
        }

        let version = usage.as_ref().map(|(_, version)| *version);
        self.define(owner, version, schema.source(), 0).await.map(Some)
    }

    async fn define_version(
        &mut self,
        subject: &str,
        version: i32,
        depth: usize,
    ) -> Result<String> {
        let key = (subject.to_owned(), version);
        if let Some(label) = self.by_version.get(&key) {
            return Ok(label.clone());
        }

        let found = self.registry.version(subject, Version::Number(version)).await?;
        let label = Box::pin(self.define(subject, Some(version), &found.schema, depth)).await?;
        self.by_version.insert(key, label.clone());
        Ok(label)
    }

    async fn define(
        &mut self,
        subject: &str,
        version: Option<i32>,
        schema: &SchemaText,
        depth: usize,
    ) -> Result<String> {
        if depth > MAX_REFERENCE_DEPTH {
            return Err(Error::Schema("The references have too many levels.".to_owned()));
        }

        let (context, name) = split_context(subject);
        let mut references = Vec::new();
        for reference in &schema.references {
            let subject = match split_context(&reference.subject) {
                ("", name) => format!("{context}{name}"),
                _ => reference.subject.clone(),
            };
            let label = self.define_version(&subject, reference.version, depth + 1).await?;
            references.push(SchemaReference { name: reference.name.clone(), label });
        }

        let definition = SchemaDefinition {
            label: String::new(),
            subject: name.to_owned(),
            version,
            schema_type: schema.format.as_str().to_owned(),
            schema: schema.text.clone(),
            references,
        }
        .labelled();

        let label = definition.label.clone();
        if self.defined.insert(label.clone()) {
            self.unwritten.push(definition);
        }
        Ok(label)
    }
}
