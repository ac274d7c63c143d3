//! Resolves a schema id or schema text to a parsed schema, fetching the schemas that it references
//! and caching the result.
//!
//! Schema ids are unique only within a registry context, and a record does not include its context.
//! Lookups by id therefore pass the subject, from which the registry determines the context.

use std::collections::HashSet;
use std::sync::Arc;
use std::time::Instant;

use headwater_client::typed::Part;
use headwater_schema::SchemaId;
use headwater_schema::limits::MAX_TOTAL_BYTES;
use serde::de::DeserializeOwned;

use super::RegistryClient;
use super::bodies::{SchemaBody, path_segment};
use crate::{Error, Reference, ResolvedSchema, Result, SchemaText};

/// The maximum number of schemas that one schema may reference, directly or indirectly.
const MAX_REFERENCES: usize = 1000;

/// The prefix `:.context:` of a subject; empty in the default context.
fn context_of(subject: &str) -> &str {
    let end = subject.strip_prefix(":.").and_then(|rest| rest.find(':'));
    end.map_or("", |end| &subject[..end + ":.:".len()])
}

/// Qualifies a reference that has no schema context with the context of the referencing subject,
/// `owner`.
fn qualified(owner: &str, reference: &Reference) -> Reference {
    let context = if context_of(&reference.subject).is_empty() { context_of(owner) } else { "" };
    Reference { subject: format!("{context}{}", reference.subject), ..reference.clone() }
}

/// `TOPIC-key` or `TOPIC-value`: the subject from which a reader learns the context of a record's
/// schema id.
pub fn topic_subject(topic: &str, part: Part) -> String {
    [topic, if part == Part::Key { "-key" } else { "-value" }].concat()
}

impl RegistryClient {
    /// The schema with this GUID, or with this id in the default context. For the id of a record,
    /// use [`Self::schema_in`].
    pub async fn schema(&self, id: SchemaId) -> Result<Arc<ResolvedSchema>> {
        self.schema_in("", id).await
    }

    /// Looks up a schema by `id` in the schema context in which `subject` uses that id, falling
    /// back to the context in the subject's name. For a record, the subject is usually its
    /// [`topic_subject`]. A cached schema needs no request.
    pub async fn schema_in(&self, subject: &str, id: SchemaId) -> Result<Arc<ResolvedSchema>> {
        let key = (subject.to_owned(), id);
        match self.0.contexts.get(&key).and_then(|context| self.0.schemas.get(&(context, id))) {
            Some(cached) => cached,
            // Box the future of a cache miss, so that it does not enlarge the future of a cache
            // hit.
            None => Box::pin(self.fetch_unless_missing(key)).await,
        }
    }

    async fn fetch_unless_missing(&self, key: (String, SchemaId)) -> Result<Arc<ResolvedSchema>> {
        if let Some((since, error)) = self.0.missing.get(&key)
            && since.elapsed() < self.0.settings.missing_ttl
        {
            return Err(error);
        }
        let outcome = self.fetch_schema(&key.0, key.1).await;
        if let Err(error) = &outcome
            && error.is_not_found()
        {
            self.0.missing.insert(key, (Instant::now(), error.clone()), 0);
        }
        outcome
    }

    async fn fetch_schema(&self, subject: &str, id: SchemaId) -> Result<Arc<ResolvedSchema>> {
        let body: SchemaBody = match id {
            SchemaId::Id(id) => self.get_by_id(&format!("/schemas/ids/{id}"), subject).await?,
            SchemaId::Guid(_) => self.get(format!("/schemas/guids/{id}")).await?,
        };
        // If the response names no subject, the schema's context is unknown, so cache the schema
        // for the requested subject only.
        let context: Arc<str> = body.subject.as_deref().map_or(subject, context_of).into();
        self.0.contexts.insert((subject.to_owned(), id), Arc::clone(&context), 0);
        let key = (context, id);
        if let Some(cached) = self.0.schemas.get(&key) {
            return cached;
        }
        let outcome = async { self.resolve_in(&key.0, body.text()?).await }.await;
        match &outcome {
            Ok(schema) => self.0.schemas.insert(key, outcome.clone(), schema.bytes()),
            Err(Error::Schema(_)) => self.0.schemas.insert(key, outcome.clone(), 0),
            Err(_) => {}
        }
        outcome
    }

    /// Sends a registry lookup by schema id, passing `subject` to select the schema context. In the
    /// default context, a 404 is retried without `subject`, because a record's schema need not be
    /// registered under its topic's subject.
    pub(super) async fn get_by_id<T: DeserializeOwned>(
        &self,
        path: &str,
        subject: &str,
    ) -> Result<T> {
        if !subject.is_empty() {
            let separator = if path.contains('?') { '&' } else { '?' };
            match self.get(format!("{path}{separator}subject={}", path_segment(subject))).await {
                Err(error) if error.is_not_found() && context_of(subject).is_empty() => {}
                outcome => return outcome,
            }
        }
        self.get(path.to_owned()).await
    }

    /// Parses a schema, which need not be registered. Only its references are fetched.
    pub async fn resolve(&self, schema: SchemaText) -> Result<Arc<ResolvedSchema>> {
        self.resolve_in("", schema).await
    }

    /// Parses a schema like [`Self::resolve`], and looks up its references in the context of
    /// `subject`.
    pub async fn resolve_in(
        &self,
        subject: &str,
        schema: SchemaText,
    ) -> Result<Arc<ResolvedSchema>> {
        let dependencies = self.dependencies(subject, &schema.references).await?;
        Ok(Arc::new(ResolvedSchema::new(schema, &dependencies)?))
    }

    /// Fetches the names and texts of all directly or indirectly referenced schemas. Each is listed
    /// before the schemas that use it.
    async fn dependencies(
        &self,
        owner: &str,
        references: &[Reference],
    ) -> Result<Vec<(String, String)>> {
        enum Step {
            Fetch(Reference),
            Add(String, String),
        }

        let mut steps: Vec<Step> =
            references.iter().rev().map(|it| Step::Fetch(qualified(owner, it))).collect();
        let mut seen = HashSet::new();
        let mut dependencies = Vec::new();
        let mut bytes = 0;
        while let Some(step) = steps.pop() {
            match step {
                Step::Add(name, text) => dependencies.push((name, text)),
                Step::Fetch(reference) if seen.insert(reference.name.clone()) => {
                    let Reference { name, subject, version } = reference;
                    let path = format!(
                        "/subjects/{}/versions/{version}?deleted=true",
                        path_segment(&subject)
                    );
                    let mut body: SchemaBody = self.get(path).await?;
                    let owner = body.subject.take().unwrap_or(subject);
                    let schema = body.text()?;

                    bytes += schema.text.len();
                    if seen.len() > MAX_REFERENCES
                        || schema.references.len() > MAX_REFERENCES
                        || bytes > MAX_TOTAL_BYTES
                    {
                        return Err(Error::Schema(format!(
                            "The schema has more than {MAX_REFERENCES} references, or more than \
                             {MAX_TOTAL_BYTES} bytes in them."
                        )));
                    }

                    steps.push(Step::Add(name, schema.text));
                    steps.extend(
                        schema.references.iter().rev().map(|it| Step::Fetch(qualified(&owner, it))),
                    );
                }
                Step::Fetch(_) => {}
            }
        }

        Ok(dependencies)
    }
}
