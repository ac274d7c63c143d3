//! The Schema Registry's `/schemas` endpoints, which list schemas and schema types, and look up
//! schemas by id.

use std::sync::Arc;

use axum::http::StatusCode;
use headwater_subjects::response::{ContextId, SchemaVersion, SubjectVersion};
use headwater_subjects::{Entry, Error, Guid, Registry, Subject, SubjectPrefix};

use super::Reply;
use super::call::Call;
use crate::failure::Failure;

pub(super) async fn types(call: Call) -> Reply {
    call.json(&["JSON", "PROTOBUF", "AVRO"])
}

pub(super) async fn list(call: Call) -> Reply {
    let state = call.latest().await?;
    let prefix = SubjectPrefix::new(&call.context, call.query("subjectPrefix"));
    let mut entries = state.schemas(&prefix, call.deleted(), call.flag("latestOnly"));
    if let Some(rule_type) = call.query("ruleType").filter(|name| !name.is_empty()) {
        entries.retain(|entry| {
            entry
                .definition
                .rule_set
                .as_ref()
                .is_some_and(|rules| rules.has_rule_of_type(rule_type))
        });
    }
    let entries = call.listed(entries, |entry| &entry.subject).await?;
    call.json(&call.page(entries.into_iter().map(SchemaVersion::from)))
}

fn id(call: &Call) -> Result<i32, Failure> {
    let text = call.path("id").unwrap_or_default();
    text.parse()
        .map_err(|_| Failure::http(StatusCode::NOT_FOUND, format!("'{text}' is not a schema id.")))
}

fn hint(call: &Call, state: &Registry) -> Subject {
    state.resolve_alias(call.context.subject(call.query("subject").unwrap_or_default()))
}

/// Finds a subject version with the schema id in the request path, preferring the subject in the
/// `subject` parameter, and then a version that is not deleted.
async fn find_id(call: &Call) -> Result<(Arc<Registry>, Entry), Failure> {
    let id = id(call)?;
    let (state, entries) = call
        .find(|state| {
            let hint = hint(call, state);
            let mut entries = state.by_id(id, &hint)?;
            let rank =
                |entry: &&Entry| (entry.subject.unqualified() != hint.unqualified(), entry.deleted);
            if !call.caller.is_authenticated() {
                return Ok(entries.into_iter().min_by_key(rank).into_iter().cloned().collect());
            }
            entries.sort_by_key(rank);
            Ok(entries.into_iter().cloned().collect())
        })
        .await?;
    let entry = call.readable_versions(&state, entries).await?.swap_remove(0);
    let entry = call.formatted(&state, entry).await?;
    Ok((state, entry))
}

pub(super) async fn by_id(call: Call) -> Reply {
    let (state, entry) = find_id(&call).await?;
    let max_id = call.flag("fetchMaxId").then(|| state.max_id(entry.subject.context()));
    call.json(&SchemaVersion { id: None, max_id, ..SchemaVersion::from(&entry) })
}

pub(super) async fn text(call: Call) -> Reply {
    Ok(call.text(find_id(&call).await?.1.definition.schema.to_string()))
}

/// The subject versions that use the schema id in the request path, limited to those that the
/// caller may read.
async fn users(call: &Call) -> Result<Vec<Entry>, Failure> {
    let id = id(call)?;
    let state = call.latest().await?;
    let mut entries = call
        .readable_versions(
            &state,
            state.by_id(id, &hint(call, &state))?.into_iter().cloned().collect(),
        )
        .await?;
    entries.retain(|entry| !entry.deleted || call.flag("deleted"));
    Ok(entries)
}

pub(super) async fn subjects(call: Call) -> Reply {
    let mut subjects: Vec<Subject> =
        users(&call).await?.into_iter().map(|entry| entry.subject).collect();
    subjects.dedup();
    call.json(&call.page(subjects))
}

pub(super) async fn versions(call: Call) -> Reply {
    let entries = users(&call).await?;
    call.json(
        &call.page(
            entries
                .iter()
                .map(|entry| SubjectVersion { subject: &entry.subject, version: entry.version }),
        ),
    )
}

fn with_guid(state: &Registry, guid: Guid) -> Result<Vec<Entry>, Error> {
    let entries: Vec<Entry> = state.by_guid(guid).into_iter().cloned().collect();
    if entries.is_empty() { Err(Error::schema_not_found(guid)) } else { Ok(entries) }
}

pub(super) async fn by_guid(call: Call) -> Reply {
    let guid = call.path("guid").unwrap_or_default().parse()?;
    let (state, entries) = call.find(|state| with_guid(state, guid)).await?;
    let entry = call
        .formatted(&state, call.readable_versions(&state, entries).await?.swap_remove(0))
        .await?;
    call.json(&SchemaVersion {
        subject: None,
        version: None,
        id: None,
        ..SchemaVersion::from(&entry)
    })
}

pub(super) async fn ids(call: Call) -> Reply {
    let guid = call.path("guid").unwrap_or_default().parse()?;
    let state = call.latest().await?;
    let entries = call.readable_versions(&state, with_guid(&state, guid)?).await?;
    let mut ids: Vec<_> = entries
        .iter()
        .map(|entry| ContextId { context: entry.subject.context(), id: entry.id })
        .collect();
    ids.dedup();
    call.json(&ids)
}
