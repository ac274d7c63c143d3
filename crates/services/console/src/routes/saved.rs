//! Saved searches, in `saved-searches.json` of the state directory: a JSON array of
//! [`SavedSearch`]. Reading one needs `READ` on its topic, because a filter can quote records.
//! Changing one needs its owner, or `ALTER` on the cluster.

use std::io;
use std::path::Path;

use axum::Json;
use axum::extract::Query;
use axum::http::StatusCode;
use headwater_base::AclOperation;
use headwater_host::{Resource, audit};
use tokio::task::spawn_blocking;

use super::DONE;
use crate::api::{ApiError, ErrorKind, SavedSearch, SavedSearchId};
use crate::console::Call;
use crate::error::Result;
use crate::files::replace_file;

const FILE: &str = "saved-searches.json";
const MAX_SEARCHES: usize = 500;
const MAX_NAME_BYTES: usize = 200;
const MAX_QUERY_BYTES: usize = 8 << 10;

fn read(path: &Path) -> Result<Vec<SavedSearch>> {
    let failed = |error: &dyn std::fmt::Display| ApiError::internal(format!("{FILE}: {error}"));
    match std::fs::read(path) {
        Ok(file) => serde_json::from_slice(&file).map_err(|error| failed(&error)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
        Err(error) => Err(failed(&error)),
    }
}

pub(super) async fn list(call: Call) -> Result<Json<Vec<SavedSearch>>> {
    let Ok(directory) = call.console.context.state_directory().await else {
        return Ok(Json(Vec::new()));
    };
    let searches = spawn_blocking(move || read(&directory.join(FILE))).await??;
    let topics: Vec<_> = searches.iter().map(|search| search.topic.as_str()).collect();
    let own = call.console.context.clients();
    let readable = call.caller.may_on_listed_topics(AclOperation::Read, &topics, own).await?;
    Ok(Json(
        searches
            .into_iter()
            .zip(readable)
            .filter_map(|(search, is_readable)| is_readable.then_some(search))
            .collect(),
    ))
}

pub(super) async fn put(call: Call, Json(search): Json<SavedSearch>) -> Result<StatusCode> {
    if search.name.trim().is_empty()
        || search.name.len() > MAX_NAME_BYTES
        || search.query.len() > MAX_QUERY_BYTES
    {
        let message = format!(
            "A saved search has a name of 1 to {MAX_NAME_BYTES} bytes and a query of at most \
             {MAX_QUERY_BYTES}."
        );
        return Err(ApiError::invalid(message));
    }
    call.kafka.topic(&search.topic).await?;

    let id = SavedSearchId { name: search.name, topic: search.topic };
    let outcome = replace(&call, &id, Some(search.query)).await;
    audited(&call, "SaveSearch", &id, outcome)
}

pub(super) async fn delete(call: Call, Query(id): Query<SavedSearchId>) -> Result<StatusCode> {
    let outcome = replace(&call, &id, None).await;
    audited(&call, "DeleteSearch", &id, outcome)
}

/// The event omits the search's query, which can quote records.
fn audited(
    call: &Call,
    action: &str,
    id: &SavedSearchId,
    outcome: Result<()>,
) -> Result<StatusCode> {
    let event = audit::change(action, outcome.as_ref().map_or_else(ApiError::status, |()| DONE));
    call.caller.audit(event.resource(format!("TOPIC {}", id.topic)).detail(&id.name));
    outcome.map(|()| DONE)
}

/// Stores a search with this query, or deletes it if there is none.
async fn replace(call: &Call, id: &SavedSearchId, query: Option<String>) -> Result<()> {
    // An owner can delete a search whose topic is gone, or no longer readable.
    let may_read = call.caller.require(AclOperation::Read, Resource::Topic(&id.topic)).await;
    if query.is_some() {
        may_read.clone()?;
    }
    let is_administrator = call.caller.may(AclOperation::Alter, Resource::Cluster).await?;
    let user = call.caller.is_authenticated().then(|| call.caller.name().to_owned());
    let path = call.console.context.state_directory().await.map_err(ApiError::internal)?.join(FILE);
    let (name, topic) = (id.name.clone(), id.topic.clone());

    let _exclusive = call.console.saved_searches.lock().await;
    let rewrite = move || {
        let mut searches = read(&path)?;
        let former = searches.extract_if(.., |it| it.name == name && it.topic == topic).next();
        match former {
            Some(former) if former.owner != user && !is_administrator => {
                may_read?;
                return Err(not_the_owner(&former));
            }
            None if query.is_none() => {
                may_read?;
                return Err(ApiError::not_found(format!("There is no saved search {name}.")));
            }
            _ => {
                searches.extend(query.map(|query| SavedSearch { name, topic, query, owner: user }))
            }
        }

        if searches.len() > MAX_SEARCHES {
            return Err(ApiError::invalid(format!(
                "There are {MAX_SEARCHES} saved searches already. Delete one."
            )));
        }
        let file = serde_json::to_vec_pretty(&searches).map_err(ApiError::internal)?;
        replace_file(&path, &file).map_err(|error| ApiError::internal(format!("{FILE}: {error}")))
    };
    spawn_blocking(rewrite).await?
}

fn not_the_owner(SavedSearch { name, owner, .. }: &SavedSearch) -> ApiError {
    let owner = owner.as_deref().unwrap_or("all users");
    let message = format!(
        "The saved search {name} belongs to {owner}. You need ALTER on the cluster to replace or \
         delete it."
    );
    ApiError::new(ErrorKind::Forbidden, message)
}
