//! Resolves a schema's references, and parses it with them.

use std::collections::BTreeSet;

use headwater_schema::{Dependency, Schema};

use crate::{Definition, Entry, Error, ErrorCode, Reference, Registry, Subject, VersionSelector};

/// How many schemas one may reference, directly or through others.
const MAX_DEPENDENCIES: usize = 1000;

impl Registry {
    fn referenced(&self, owner: &Subject, reference: &Reference) -> Result<&Entry, Error> {
        let subject = owner.sibling(&reference.subject);
        let version = if reference.version == -1 {
            VersionSelector::Latest
        } else {
            VersionSelector::Number(reference.version)
        };
        self.entry(&subject, version).ok_or_else(|| {
            let Reference { name, version, .. } = reference;
            let message = format!(
                "The reference '{name}' names version {version} of subject '{subject}', which does \
                 not exist."
            );
            Error::new(ErrorCode::InvalidSchema, message)
        })
    }

    /// The schema versions that `references` refer to, directly or indirectly, with dependencies
    /// before their dependents.
    pub fn dependencies<'a>(
        &'a self,
        subject: &Subject,
        references: &'a [Reference],
    ) -> Result<Vec<(&'a str, &'a Entry)>, Error> {
        let mut found = Vec::new();
        let mut visited = BTreeSet::new();
        // Use an explicit stack instead of recursion, because users control the length of a chain
        // of references.
        let mut stack = vec![(None::<(&str, &Entry)>, references.iter())];
        while let Some((owner, remaining)) = stack.last_mut() {
            let Some(reference) = remaining.next() else {
                found.extend(*owner);
                stack.pop();
                continue;
            };

            let entry =
                self.referenced(owner.map_or(subject, |(_, entry)| &entry.subject), reference)?;
            if visited.insert(reference.name.as_str()) {
                stack.push((Some((&reference.name, entry)), entry.definition.references.iter()));
            }
            if visited.len() > MAX_DEPENDENCIES {
                let message = format!(
                    "A schema may reference at most {MAX_DEPENDENCIES} others, directly or \
                     indirectly."
                );
                return Err(Error::new(ErrorCode::InvalidSchema, message));
            }
        }

        Ok(found)
    }

    /// Parses a schema, resolving its references in the registry context of `subject`.
    pub fn parse(&self, subject: &Subject, definition: &Definition) -> Result<Schema, Error> {
        let dependencies = self.dependencies(subject, &definition.references)?;
        let dependencies: Vec<_> = dependencies
            .iter()
            .map(|(name, entry)| Dependency { name, text: &entry.definition.schema })
            .collect();
        Ok(Schema::parse(definition.known_type()?, &definition.schema, &dependencies)?)
    }

    /// Converts a request's schema definition to its stored form: references to the latest version
    /// get a version number, and the schema text is reformatted.
    pub(crate) fn canonicalize(
        &self,
        subject: &Subject,
        definition: &mut Definition,
        normalize: bool,
    ) -> Result<Schema, Error> {
        if definition.schema.trim().is_empty() {
            return Err(Error::new(ErrorCode::InvalidSchema, "The request has no schema."));
        }

        for reference in &mut definition.references {
            reference.version = self.referenced(subject, reference)?.version;
        }
        let schema = self.parse(subject, definition)?;

        if normalize {
            schema.validate_normalized()?;
            let is_stored = |text: &str| {
                self.entries(subject)
                    .any(|entry| !entry.deleted && &*entry.definition.schema == text)
            };
            let text = schema.normalized();
            // Use the first normal form if that is what is stored, so that producers still find
            // their schema version.
            let former = if is_stored(&text) { None } else { schema.formerly_normalized() };
            definition.schema = former.filter(|former| is_stored(former)).unwrap_or(text).into();
            // Reparse the schema, so that paths in error messages refer to the stored text.
            return self.parse(subject, definition);
        }

        definition.schema = schema.canonical().into();
        Ok(schema)
    }
}
