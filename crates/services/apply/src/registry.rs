//! Reads and writes subjects. The registry compares the schemas, because only it knows which texts
//! it takes for the same.

use std::collections::{BTreeMap, BTreeSet};

use headwater_definition::plan::{Action, Change, LiveSubject, Options, Plan, SchemaVerdict};
use headwater_definition::{Definition, SchemaSource, Subject};
use headwater_schema::{Schema, SchemaType};
use headwater_serdes::{JsonClient, Reference};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::cluster::{call, found, or_refusal, read_each, require};
use crate::{Cluster, Error, Result};

const LEVEL: &str = "compatibilityLevel";
/// The length after which a query takes no further name. Proxies limit a request's line to 8 KiB.
const MAX_QUERY_BYTES: usize = 4 << 10;

/// A schema in a request or a response.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct SchemaBody {
    pub schema: String,
    #[serde(default = "avro")]
    pub schema_type: String,
    #[serde(default)]
    pub references: Vec<Reference>,
}

fn avro() -> String {
    SchemaType::Avro.as_str().to_owned()
}

#[derive(Deserialize)]
pub(crate) struct Version {
    pub version: i32,
    #[serde(flatten)]
    pub body: SchemaBody,
}

/// What the registry has about a subject.
#[derive(Deserialize)]
pub(crate) struct Summary {
    pub latest: Option<Version>,
    config: Option<BTreeMap<String, Value>>,
}

impl Summary {
    /// The subject's own compatibility level.
    pub fn level(&self) -> Option<String> {
        self.config.as_ref()?.get(LEVEL)?.as_str().map(str::to_owned)
    }

    fn has_other_settings(&self) -> bool {
        self.config.iter().flatten().any(|(name, value)| name != LEVEL && !value.is_null())
    }
}

/// The queries that together name these subjects, apart from the rare ones that need escapes.
fn name_queries(names: &[&str]) -> Vec<String> {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-._:/".contains(&byte);

    let mut queries = Vec::<String>::new();
    for name in names.iter().filter(|name| name.bytes().all(is_plain)) {
        match queries.last_mut().filter(|query| query.len() < MAX_QUERY_BYTES) {
            Some(query) => query.extend(["&name=", name]),
            None => queries.push(format!("?name={name}")),
        }
    }
    queries
}

#[derive(Deserialize)]
struct Compatibility {
    is_compatible: bool,
    #[serde(default)]
    messages: Vec<String>,
}

/// Whether a subject is that of the keys or the values of one of these topics.
pub(crate) fn belongs_to(subject: &str, topics: &BTreeSet<String>) -> bool {
    let topic = subject.strip_suffix("-key").or(subject.strip_suffix("-value"));
    topic.is_some_and(|topic| topics.contains(topic))
}

pub(crate) struct Registry<'a>(pub &'a JsonClient);

impl Cluster {
    pub(crate) fn registry(&self) -> Result<Registry<'_>> {
        require(self.services.registry.as_ref(), "a schema registry", "--registry").map(Registry)
    }
}

impl Registry<'_> {
    pub async fn subjects(&self) -> Result<Vec<String>> {
        // The prefix stands for the subjects of all contexts.
        call(self.0, "GET", &["subjects"], "?subjectPrefix=%3A%2A%3A", None).await
    }

    pub async fn version(&self, subject: &str, version: &str) -> Result<Option<Version>> {
        found(call(self.0, "GET", &["subjects", subject, "versions", version], "", None).await)
    }

    pub async fn summary(&self, subject: &str) -> Result<Summary> {
        let config = found(call(self.0, "GET", &["config", subject], "", None).await)?;
        Ok(Summary { config, latest: self.version(subject, "latest").await? })
    }

    /// The summaries that Headwater's registry returns together. The others, and all of another
    /// registry, need [`Self::summary`], which also reports any error.
    pub async fn summaries(&self, names: &[&str]) -> BTreeMap<String, Summary> {
        let mut summaries = BTreeMap::new();
        for query in name_queries(names) {
            let response = call(self.0, "GET", &["v1", "subjects"], &query, None);
            let Ok(mut part) = response.await else { break };
            summaries.append(&mut part);
        }
        summaries
    }

    /// Adds the changes of all subjects but those of the `owned` topics.
    pub async fn plan(
        &self,
        definition: &Definition,
        owned: &BTreeSet<String>,
        options: &Options,
        plan: &mut Plan,
    ) -> Result<()> {
        let (skipped, names): (Vec<_>, Vec<_>) =
            definition.subjects_in_order()?.into_iter().partition(|name| belongs_to(name, owned));
        for name in skipped {
            let message =
                format!("Skipped the subject {name}, which belongs to a source or a view of SQL.");
            plan.notes.push(definition.subjects[name].place.problem(message));
        }

        // The subjects whose declared schema is not their latest one yet.
        let mut pending = BTreeSet::new();
        let summaries = self.summaries(&names).await;
        let mut names = &names[..];
        while !names.is_empty() {
            // A subject is read after those that it refers to.
            let mut earlier = BTreeSet::new();
            let independent = names.iter().take_while(|name| {
                let references = &definition.subjects[**name].references;
                !references.iter().any(|it| earlier.contains(&*it.subject))
                    && earlier.insert(**name)
            });
            let batch;
            (batch, names) = names.split_at(independent.count());

            let read = async |name: &&str| {
                let subject = &definition.subjects[*name];
                or_refusal(self.read(name, subject, &summaries, &pending).await)
            };
            let all = read_each(batch, &read).await?;
            for (&name, live) in batch.iter().zip(all) {
                let subject = &definition.subjects[name];
                match live {
                    Ok(live) => {
                        pending.extend((live.verdict != SchemaVerdict::Latest).then_some(name));
                        plan.compare_subject(name, subject, &live, options);
                    }
                    Err(error) => {
                        plan.block(&subject.place, format!("The registry refuses {name}: {error}"));
                    }
                }
            }
        }
        Ok(())
    }

    async fn read(
        &self,
        name: &str,
        subject: &Subject,
        summaries: &BTreeMap<String, Summary>,
        pending: &BTreeSet<&str>,
    ) -> Result<LiveSubject> {
        let summary = match summaries.get(name) {
            Some(summary) => summary,
            None => &self.summary(name).await?,
        };

        let verdict = match self.resolve(subject, summaries, pending).await? {
            Ok(body) => self.judge(name, &body, summary.latest.as_ref()).await?,
            Err(verdict) => verdict,
        };
        Ok(LiveSubject {
            has_versions: summary.latest.is_some(),
            compatibility: summary.level(),
            has_other_settings: summary.has_other_settings(),
            verdict,
        })
    }

    /// The subject's schema with the versions of its references, or else its verdict.
    async fn resolve(
        &self,
        subject: &Subject,
        summaries: &BTreeMap<String, Summary>,
        pending: &BTreeSet<&str>,
    ) -> Result<std::result::Result<SchemaBody, SchemaVerdict>> {
        let Some(SchemaSource::Text(schema)) = &subject.schema else {
            return Ok(Err(SchemaVerdict::Latest));
        };

        let mut references = Vec::new();
        for reference in &subject.references {
            let target = &reference.subject;
            let wanted = reference.version.map_or("latest".to_owned(), |it| it.to_string());
            let found = match summaries.get(target).filter(|_| reference.version.is_none()) {
                Some(summary) => summary.latest.as_ref().map(|it| it.version),
                None => self.version(target, &wanted).await?.map(|it| it.version),
            };
            let version = match (found, pending.contains(&**target)) {
                (Some(found), false) => found,
                (Some(found), true) if reference.version.is_some() => found,
                (_, true) => return Ok(Err(SchemaVerdict::Unknown)),
                (None, false) => {
                    let reason = format!("the subject {target} has no version '{wanted}'.");
                    return Ok(Err(SchemaVerdict::Invalid(reason)));
                }
            };
            references.push(Reference {
                name: reference.name.clone(),
                subject: target.clone(),
                version,
            });
        }
        Ok(Ok(SchemaBody {
            schema: schema.clone(),
            schema_type: subject.schema_type.clone(),
            references,
        }))
    }

    async fn judge(
        &self,
        name: &str,
        body: &SchemaBody,
        latest: Option<&Version>,
    ) -> Result<SchemaVerdict> {
        if latest.is_some_and(|latest| latest.body == *body) {
            return Ok(SchemaVerdict::Latest);
        }

        let request = json!(body);
        if let Some(latest) = latest {
            match found(
                call::<Version>(self.0, "POST", &["subjects", name], "", Some(&request)).await,
            ) {
                Ok(Some(it)) if it.version >= latest.version => return Ok(SchemaVerdict::Latest),
                Ok(Some(it)) => return Ok(SchemaVerdict::Earlier(it.version)),
                Err(error) if error.status() != Some(422) => return Err(error),
                _ => {}
            }
        }

        let path = ["compatibility", "subjects", name, "versions"];
        let reasons =
            match found(call(self.0, "POST", &path, "?verbose=true", Some(&request)).await)? {
                None | Some(Compatibility { is_compatible: true, .. }) => {
                    return Ok(SchemaVerdict::Compatible);
                }
                Some(Compatibility { messages, .. }) => messages.join(" "),
            };

        // The registry reports a schema that it cannot parse as incompatible.
        let kind = SchemaType::from_name(&body.schema_type).filter(|_| body.references.is_empty());
        let is_malformed = kind.is_some_and(|kind| Schema::parse(kind, &body.schema, &[]).is_err());
        Ok(match latest.is_none() || is_malformed {
            true => SchemaVerdict::Invalid(reasons),
            false => SchemaVerdict::Incompatible(reasons),
        })
    }

    pub async fn write(&self, definition: &Definition, change: &Change) -> Result<()> {
        let name = &*change.name;
        let subject = || &definition.subjects[name];
        let send = async |method, path: &[&str], body: Option<Value>| {
            call::<Value>(self.0, method, path, "", body.as_ref()).await.map(drop)
        };

        match &change.action {
            Action::SetCompatibility(Some(level)) => {
                send("PUT", &["config", name], Some(json!({ "compatibility": level }))).await
            }
            Action::SetCompatibility(None) => {
                found(send("DELETE", &["config", name], None).await).map(drop)
            }
            _ => match self.resolve(subject(), &BTreeMap::new(), &BTreeSet::new()).await? {
                Ok(body) => send("POST", &["subjects", name, "versions"], Some(json!(body))).await,
                Err(SchemaVerdict::Invalid(reason)) => Err(Error::Refused(reason)),
                Err(_) => Ok(()),
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn queries_are_short_and_have_only_plain_names() {
        assert_eq!(name_queries(&["a-b", "a&b", "é", ":.x:c/d"]), ["?name=a-b&name=:.x:c/d"]);
        assert!(name_queries(&[]).is_empty());

        let queries = name_queries(&["orders-value"; 1_000]);
        assert_eq!(queries.concat().matches("name=orders-value").count(), 1_000);
        assert!(queries.iter().all(|it| it.starts_with('?') && it.len() < MAX_QUERY_BYTES + 20));
    }
}
