//! Saved searches, in `saved-searches.json` of the state directory: a JSON array of
//! [`SavedSearch`]. Reading one needs `READ` on its topic, because a filter can quote records.

use std::io;
use std::path::Path;

use axum::Json;
use axum::extract::Query;
use axum::http::StatusCode;
use headwater_base::AclOperation;
use tokio::task::spawn_blocking;

use super::DONE;
use crate::api::{ApiError, SavedSearch, SavedSearchId};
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
    replace(
        &call,
        SavedSearchId { name: search.name.clone(), topic: search.topic.clone() },
        Some(search),
    )
    .await
}

pub(super) async fn delete(call: Call, Query(id): Query<SavedSearchId>) -> Result<StatusCode> {
    replace(&call, id, None).await
}

async fn replace(
    call: &Call,
    id: SavedSearchId,
    search: Option<SavedSearch>,
) -> Result<StatusCode> {
    call.caller.require(AclOperation::Read, headwater_host::Resource::Topic(&id.topic)).await?;
    let path = call.console.context.state_directory().await.map_err(ApiError::internal)?.join(FILE);
    let _exclusive = call.console.saved_searches.lock().await;
    let rewrite = move || {
        let mut searches = read(&path)?;
        searches.retain(|it| it.name != id.name || it.topic != id.topic);
        searches.extend(search);
        if searches.len() > MAX_SEARCHES {
            return Err(ApiError::invalid(format!(
                "There are {MAX_SEARCHES} saved searches already. Delete one."
            )));
        }
        let file = serde_json::to_vec_pretty(&searches).map_err(ApiError::internal)?;
        replace_file(&path, &file)
            .map(|()| DONE)
            .map_err(|error| ApiError::internal(format!("{FILE}: {error}")))
    };
    spawn_blocking(rewrite).await?
}
