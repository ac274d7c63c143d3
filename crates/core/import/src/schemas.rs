//! The schemas that an export carries. A schema id has a meaning only in its own registry, so a
//! decoded key or value names its schema by a label, and the first line that needs a schema defines
//! it.

use std::collections::BTreeMap;

use base64::prelude::{BASE64_URL_SAFE, Engine as _};
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use crate::{ErrorKind, MAX_ITEM_BYTES};

/// One version of a subject, as a member of `schemas` in an exported record.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct SchemaDefinition {
    pub label: String,
    /// The subject in the exporting registry, without its schema context.
    pub subject: String,
    /// `None` if the version has been deleted.
    pub version: Option<i32>,
    pub schema_type: String,
    pub schema: String,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub references: Vec<SchemaReference>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SchemaReference {
    /// The name of an Avro type, the target of a `$ref`, or the path of an import.
    pub name: String,
    pub label: String,
}

impl SchemaDefinition {
    /// Sets the label to a hash of the content, so that exports can be concatenated.
    #[must_use]
    pub fn labelled(mut self) -> Self {
        let references = self.references.iter().flat_map(|it| [&it.name, &it.label]);
        let mut hash = Sha256::new();
        for text in [&self.subject, &self.schema_type, &self.schema].into_iter().chain(references) {
            hash.update((text.len() as u64).to_be_bytes());
            hash.update(text);
        }

        self.label = BASE64_URL_SAFE.encode(&hash.finalize()[..12]);
        self
    }
}

/// The definitions that have been read from an export.
#[derive(Debug, Default)]
pub struct Schemas {
    by_label: BTreeMap<String, SchemaDefinition>,
    bytes: usize,
}

impl Schemas {
    pub fn get(&self, label: &str) -> Option<&SchemaDefinition> {
        self.by_label.get(label)
    }

    /// The versions of a subject, oldest first.
    pub fn versions(&self, subject: &str) -> Vec<&SchemaDefinition> {
        let mut versions =
            Vec::from_iter(self.by_label.values().filter(|it| it.subject == subject));
        versions.sort_by_key(|it| it.version);
        versions
    }

    /// Adds a definition, unless it has a reference without one, as when lines have been removed
    /// from the file. So references always resolve, and have no cycle.
    pub(crate) fn add(&mut self, definition: SchemaDefinition) -> Result<(), ErrorKind> {
        let is_complete = definition.references.iter().all(|it| self.get(&it.label).is_some());
        if !is_complete || self.get(&definition.label).is_some() {
            return Ok(());
        }

        self.bytes += size_of::<SchemaDefinition>() + definition.schema.len();
        if self.bytes > MAX_ITEM_BYTES {
            return Err(ErrorKind::SchemasTooLarge);
        }

        self.by_label.insert(definition.label.clone(), definition);
        Ok(())
    }
}
