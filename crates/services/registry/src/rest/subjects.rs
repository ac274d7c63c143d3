//! The handlers of the Schema Registry's `/subjects` REST endpoints.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use headwater_host::AclOperation;
use headwater_host::audit::Effect;
use headwater_subjects::response::SchemaVersion;
use headwater_subjects::{
    Config, Deleted, Entry, ErrorCode, Registry, SchemaRequest, SubjectPrefix, TagRequest,
    VersionSelector,
};
use serde::Serialize;

use super::Reply;
use super::access::Change;
use super::call::{Call, with_effect};
use super::permissions::{Permission, Purpose};
use crate::failure::Failure;

/// The size of the schemas after which a response of [`summaries`] takes no further subject.
const MAX_SUMMARY_BYTES: usize = 8 << 20;

pub(super) async fn list(call: Call) -> Reply {
    let state = call.latest().await?;
    let subjects = state
        .subjects(&SubjectPrefix::new(&call.context, call.query("subjectPrefix")), call.deleted());
    call.json(&call.page(call.listed(subjects, |subject| subject).await?))
}

#[derive(Serialize)]
struct Summary<'a> {
    latest: Option<SchemaVersion<'a>>,
    config: Option<Config>,
}

/// The latest version and the own settings of each subject that a parameter `name` has. This is
/// Headwater's extension. A client asks separately about the subjects that are left out: aliases,
/// those that it may not read, and those beyond the size limit.
pub(super) async fn summaries(call: Call) -> Reply {
    let state = call.latest().await?;
    let named = call.query_all("name").map(|name| (name, call.context.subject(name)));
    let plain = named.filter(|(_, it)| !it.is_context() && state.resolve_alias(it.clone()) == *it);

    let (mut summaries, mut bytes) = (BTreeMap::new(), 0);
    for (name, subject) in call.listed(Vec::from_iter(plain), |(_, subject)| subject).await? {
        let latest = state.version(&subject, VersionSelector::Latest, false).ok();
        bytes += latest.map_or(0, |entry| entry.definition.schema.len());
        let config = state.config(&subject).ok();
        summaries.insert(name, Summary { latest: latest.map(SchemaVersion::from), config });
        if bytes >= MAX_SUMMARY_BYTES {
            break;
        }
    }
    call.json(&summaries)
}

pub(super) async fn versions(call: Call) -> Reply {
    let state = call.latest().await?;
    let subject = call.readable_subject(&state).await?;
    let as_negative = call.flag("deletedAsNegative");
    let entries =
        state.versions(&subject, if as_negative { Deleted::Include } else { call.deleted() })?;
    call.json(
        &call.page(entries.iter().map(|entry| {
            if as_negative && entry.deleted { -entry.version } else { entry.version }
        })),
    )
}

/// The version that the path names.
async fn find_version(call: &Call) -> Result<(Arc<Registry>, Entry), Failure> {
    let version = call.version()?;
    let state = call.latest().await?;
    let subject = state.resolve_alias(call.scope());
    let found = state.version(&subject, version, call.flag("deleted")).cloned();
    let entry = call.readable_version(&state, &subject, found).await?;
    Ok((state, entry))
}

pub(super) async fn version(call: Call) -> Reply {
    let (state, entry) = find_version(&call).await?;
    call.json(&SchemaVersion::from(&call.formatted(&state, entry).await?))
}

pub(super) async fn text(call: Call) -> Reply {
    let (state, entry) = find_version(&call).await?;
    Ok(call.text(call.formatted(&state, entry).await?.definition.schema.to_string()))
}

pub(super) async fn referenced_by(call: Call) -> Reply {
    let (state, entry) = find_version(&call).await?;
    let deleted = call.flag("deleted");
    let referrers = Vec::from_iter(state.referrers(&entry).filter(|it| deleted || !it.deleted));

    // List the ids of unreadable schemas too, because they explain why a deletion is refused. Only
    // a DENY hides them.
    let subjects = Vec::from_iter(referrers.iter().map(|it| &it.subject));
    let permissions =
        call.permissions_for(Purpose::Listing, AclOperation::Describe, &subjects).await?;
    let listed =
        referrers.iter().zip(permissions).filter(|(_, it)| !matches!(it, Permission::Denied(_)));

    call.json(&call.page(BTreeSet::from_iter(listed.map(|(referrer, _)| referrer.id))))
}

pub(super) async fn latest_with_metadata(call: Call) -> Reply {
    let state = call.latest().await?;
    let subject = call.readable_subject(&state).await?;
    let properties: Vec<_> = call.query_all("key").zip(call.query_all("value")).collect();
    let entry = state.latest_with_metadata(&subject, &properties, call.flag("deleted"))?.clone();
    call.json(&SchemaVersion::from(&call.formatted(&state, entry).await?))
}

pub(super) async fn lookup(call: Call) -> Reply {
    let (request, state): (SchemaRequest, _) = (call.body()?, call.latest().await?);
    let subject = state.resolve_alias(call.scope());
    call.require_references(&state, &subject, &request.references).await?;
    let snapshot = Arc::clone(&state);
    let normalize = call.flag("normalize");
    let deleted = call.flag("deleted");
    let searched = subject.clone();
    let found = call
        .instance
        .compute(move || snapshot.lookup(&searched, &request, normalize, deleted))
        .await?;
    let entry = call.readable_version(&state, &subject, found).await?;
    call.json(&SchemaVersion::from(&call.formatted(&state, entry).await?))
}

pub(super) async fn register(call: Call) -> Reply {
    let (request, state): (SchemaRequest, _) = (call.body()?, call.latest().await?);
    let subject = state.resolve_alias(call.scope());
    call.require_references(&state, &subject, &request.references).await?;

    // Require ALTER on the cluster to import with an explicit schema id, because all subjects of a
    // context share the ids.
    if request.id.is_some_and(|id| id >= 0) {
        call.require_cluster_alter().await?;
    }

    let normalize = call.flag("normalize");
    let target = subject.clone();
    let decide = move |state: &Registry| state.register(&target, &request, normalize);
    let respond = async |entry| {
        let entry = call.formatted(&call.instance.store().await?.snapshot(), entry).await?;
        call.json(&SchemaVersion { subject: None, ..SchemaVersion::from(&entry) })
    };

    let Err(denial) = call.require_change(Change::Register, &subject).await else {
        call.require_context(&state, &subject).await?;
        let reply = call.write(Arc::clone(&state), decide, respond).await;
        if reply.as_ref().is_err_and(|it| it.code == ErrorCode::IncompatibleSchema as u32) {
            call.require_compatibility_messages(&state, &subject).await?;
        }
        return reply;
    };

    // Require only read permission if the registration changes nothing, because serializers
    // re-register their schemas and imports at each start.
    let snapshot = Arc::clone(&state);
    match call.instance.compute(move || decide(&snapshot)).await? {
        Ok(decision) if decision.records.is_empty() => {
            let entry = call.readable_version(&state, &subject, Ok(decision.response)).await;
            // The caller lacks write access, but the schema is already registered. If the caller
            // may not read it either, return the same authorization error as for a new schema, so
            // that the response does not confirm a guessed schema.
            with_effect(respond(entry.map_err(|_| denial)?).await, Effect::Nothing)
        }
        _ => Err(denial),
    }
}

pub(super) async fn edit_tags(call: Call) -> Reply {
    let (request, version, state): (TagRequest, _, _) =
        (call.body()?, call.version()?, call.latest().await?);
    let subject = call.changeable_subject(Change::Register, &state).await?;
    let respond =
        async |entry| call.json(&SchemaVersion { subject: None, ..SchemaVersion::from(&entry) });
    call.write(state, move |state| state.edit_tags(&subject, version, &request), respond).await
}

pub(super) async fn delete(call: Call) -> Reply {
    let state = call.latest().await?;
    let subject = call.changeable_subject(Change::Delete, &state).await?;
    let permanent = call.flag("permanent");
    let decide = move |state: &Registry| state.delete_subject(&subject, permanent);
    let reply = call.write(state, decide, async |versions| call.json(&versions)).await;
    with_effect(reply, deletion(permanent))
}

pub(super) async fn delete_version(call: Call) -> Reply {
    let (version, state): (VersionSelector, _) = (call.version()?, call.latest().await?);
    let subject = call.changeable_subject(Change::Delete, &state).await?;
    let permanent = call.flag("permanent");
    let decide = move |state: &Registry| state.delete_version(&subject, version, permanent);
    let reply = call.write(state, decide, async |version| call.json(&version)).await;
    with_effect(reply, deletion(permanent))
}

fn deletion(is_permanent: bool) -> Effect {
    Effect::Change(if is_permanent { "permanent deletion" } else { "soft deletion" })
}
