//! Tells the commands and the console which topics belong to a source or a view, so that they do
//! not damage them.

use headwater_client::ErrorCode;
use headwater_sql::{Catalog, Collection};

use super::inspect::spelled;
use crate::api::OwnedTopic;
use crate::failure::{Failure, Result};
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

/// Refuses a dead-letter topic whose readers would take its letters for their own records.
pub(super) fn check_dead_letters(server: &Server, catalog: &Catalog, topic: &str) -> Result<()> {
    let mut on_topic = catalog.collections().filter(|it| it.topic == topic);
    let reason = on_topic.find_map(|it| {
        let writer = || catalog.materializer(&it.name);
        explain(catalog, it)
            .or_else(|| Some(format!("It has the results of the query {}.", writer()?.id)))
    });
    let is_internal = topic.starts_with(&server.name(""));

    match reason.or_else(|| is_internal.then(|| "It has the state of SQL.".to_owned())) {
        Some(reason) => {
            Err(Failure::statement(format!("{topic} cannot be a dead-letter topic. {reason}")))
        }
        None => Ok(()),
    }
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
