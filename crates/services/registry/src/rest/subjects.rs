//! `/subjects`.

use std::sync::Arc;

use headwater_subjects::{
    Deleted, Entry, Registry, SchemaRequest, SubjectPrefix, TagRequest, VersionSelector,
};

use super::Reply;
use super::call::Call;
use super::view::View;
use crate::failure::Failure;

pub(super) async fn list(call: Call) -> Reply {
    let state = call.latest().await?;
    let subjects =
        state.subjects(&SubjectPrefix::new(&call.context, call.query("subjectPrefix")), call.deleted());
    call.json(&call.page(call.readable(subjects, |subject| subject).await?))
}

pub(super) async fn versions(call: Call) -> Reply {
    let state = call.latest().await?;
    let subject = call.readable_subject(&state).await?;
    let as_negative = call.flag("deletedAsNegative");
    let entries = state.versions(&subject, if as_negative { Deleted::Include } else { call.deleted() })?;
    call.json(&call.page(
        entries.iter().map(|entry| if as_negative && entry.deleted { -entry.version } else { entry.version }),
    ))
}

/// The version that the path names.
async fn find_version(call: &Call) -> Result<(Arc<Registry>, Entry), Failure> {
    let (version, state) = (call.version()?, call.latest().await?);
    let subject = call.readable_subject(&state).await?;
    let entry = state.version(&subject, version, call.flag("deleted"))?.clone();
    Ok((state, entry))
}

pub(super) async fn version(call: Call) -> Reply {
    let (state, entry) = find_version(&call).await?;
    call.json(&View::from(&call.formatted(&state, entry).await?))
}

pub(super) async fn text(call: Call) -> Reply {
    let (state, entry) = find_version(&call).await?;
    Ok(call.text(call.formatted(&state, entry).await?.definition.schema.to_string()))
}

pub(super) async fn referenced_by(call: Call) -> Reply {
    let (state, entry) = find_version(&call).await?;
    call.json(&call.page(state.referenced_by(&entry, call.flag("deleted"))))
}

pub(super) async fn latest_with_metadata(call: Call) -> Reply {
    let state = call.latest().await?;
    let subject = call.readable_subject(&state).await?;
    let properties: Vec<_> = call.query_all("key").zip(call.query_all("value")).collect();
    let entry = state.latest_with_metadata(&subject, &properties, call.flag("deleted"))?.clone();
    call.json(&View::from(&call.formatted(&state, entry).await?))
}

pub(super) async fn lookup(call: Call) -> Reply {
    let (request, state): (SchemaRequest, _) = (call.body()?, call.latest().await?);
    let subject = call.readable_subject(&state).await?;
    call.require_references(&subject, &request.references).await?;
    let (snapshot, normalize, deleted) = (Arc::clone(&state), call.flag("normalize"), call.flag("deleted"));
    let entry =
        call.instance.compute(move || snapshot.lookup(&subject, &request, normalize, deleted)).await??;
    call.json(&View::from(&call.formatted(&state, entry).await?))
}

pub(super) async fn register(call: Call) -> Reply {
    let (request, state): (SchemaRequest, _) = (call.body()?, call.latest().await?);
    let subject = call.changeable_subject(&state).await?;
    call.require_references(&subject, &request.references).await?;
    // An import chooses an id, and ids belong to all subjects of a context.
    if request.id.is_some_and(|id| id >= 0) {
        call.require_cluster_alter().await?;
    }
    let normalize = call.flag("normalize");
    let respond = async |entry| {
        let entry = call.formatted(&call.instance.store().await?.snapshot(), entry).await?;
        call.json(&View { subject: None, ..View::from(&entry) })
    };
    call.write(state, move |state| state.register(&subject, &request, normalize), respond).await
}

pub(super) async fn edit_tags(call: Call) -> Reply {
    let (request, version, state): (TagRequest, _, _) = (call.body()?, call.version()?, call.latest().await?);
    let subject = call.changeable_subject(&state).await?;
    let respond = async |entry| call.json(&View { subject: None, ..View::from(&entry) });
    call.write(state, move |state| state.edit_tags(&subject, version, &request), respond).await
}

pub(super) async fn delete(call: Call) -> Reply {
    let state = call.latest().await?;
    let (subject, permanent) = (call.changeable_subject(&state).await?, call.flag("permanent"));
    call.write(
        state,
        move |state| state.delete_subject(&subject, permanent),
        async |versions| call.json(&versions),
    )
    .await
}

pub(super) async fn delete_version(call: Call) -> Reply {
    let (version, state): (VersionSelector, _) = (call.version()?, call.latest().await?);
    let (subject, permanent) = (call.changeable_subject(&state).await?, call.flag("permanent"));
    call.write(
        state,
        move |state| state.delete_version(&subject, version, permanent),
        async |version| call.json(&version),
    )
    .await
}
