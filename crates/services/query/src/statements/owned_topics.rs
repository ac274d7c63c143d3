//! Tells the commands and the console which topics belong to a source or a view, so that they do
//! not damage them.

use headwater_client::ErrorCode;
use headwater_sql::{Catalog, Collection};

use super::inspect::spelled;
use crate::api::OwnedTopic;
use crate::failure::Result;
use crate::server::{Call, Server};

/// Whether the cluster has ever used SQL. Reading the catalog would create its topic.
pub(super) async fn has_catalog(server: &Server) -> Result<bool> {
    if server.catalog.initialized() {
        return Ok(true);
    }

    match server.context.clients().admin()?.describe_topic(&server.name("catalog")).await {
        Err(error) if error.is(ErrorCode::UnknownTopicOrPartition) => Ok(false),
        outcome => Ok(outcome.map(|_| true)?),
    }
}

/// The owned topics that the caller may describe.
pub(crate) async fn list(call: &Call) -> Result<Vec<OwnedTopic>> {
    if !has_catalog(&call.server).await? {
        return Ok(Vec::new());
    }

    let state = call.state().await?;
    let visible = call.visible_topics(&state).await?;
    let sources = state.catalog.collections().filter(|source| visible.contains(&source.topic));

    let owned = |source: &Collection| {
        let explanation = explain(&state.catalog, source)?;
        Some(OwnedTopic { topic: source.topic.clone(), explanation })
    };
    Ok(sources.filter_map(owned).collect())
}

fn explain(catalog: &Catalog, source: &Collection) -> Option<String> {
    let topic = &source.topic;
    let name = spelled(&source.name, false);

    if source.is_view {
        let is_own =
            catalog.relation_name(&source.name).is_some_and(|it| it.in_ksqldb() == source.name);
        let name = catalog.written_name(&source.name).filter(|_| !is_own).unwrap_or(name);
        return Some(format!(
            "The topic {topic} holds the view {name}, which changes only with its inputs. `DROP \
             MATERIALIZED VIEW {name} DELETE TOPIC` removes it."
        ));
    }

    let owner = spelled(&catalog.capturer(&source.name)?.name, false);
    Some(format!(
        "The topic {topic} holds the table {name} of the source {owner}, which changes only with \
         its database. `ALTER SOURCE {owner} DROP TABLES ({name}) DELETE TOPICS` removes it."
    ))
}
