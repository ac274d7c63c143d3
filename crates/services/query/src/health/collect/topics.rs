//! Finds what another tool has done to the topic of a view or of a source's table.
//!
//! A source reports a recreated topic and deleted records itself, as gaps that it repairs.

use headwater_client::ErrorCode;
use headwater_client::admin::{IsolationLevel, OffsetSpec, TopicDescription, TopicOrigins};
use headwater_sql::{Collection, PersistentQuery};

use crate::catalog::State;
use crate::failure::Result;
use crate::health::facts::TopicDamage;
use crate::server::Server;
use crate::topics::offsets;
use crate::topics::topic_settings::TopicSettings;

pub(super) async fn find(
    server: &Server,
    state: &State,
    name: &str,
) -> Result<Option<TopicDamage>> {
    let Some(table @ Collection { topic, .. }) = state.catalog.collection(name) else {
        return Ok(None);
    };
    let damage = |problem: &str, remedy| TopicDamage {
        description: format!("The topic {topic} of {name} {problem}."),
        remedy,
    };

    // A source creates its topics before it is ready, and deletes them before it is dropped.
    if let Some(source) = state.catalog.capturer(name) {
        if source.unfinished_statement().is_some() {
            return Ok(None);
        }
        let Some(settings) = TopicSettings::read(server, topic).await? else { return Ok(None) };

        let partitions = offsets::partitions(&server.context.clients().admin()?, topic).await;
        if partitions.is_ok_and(|partitions| partitions.len() > 1) {
            let problem = "has got more partitions, so a view or a sink can keep an old value of a \
                           row, whatever is repaired";
            let remedy = format!(
                "Drop those, run ALTER SOURCE {} DROP TABLES ({name}) DELETE TOPICS, and add the \
                 table again.",
                source.name
            );
            return Ok(Some(damage(problem, remedy)));
        }

        let remedy = format!("Run: headwater topics config {topic} cleanup.policy=compact");
        return Ok(policy_problem(&settings).map(|problem| damage(&problem, remedy)));
    }

    // Not every broker knows the topic of a new view yet. A switch writes all rows again.
    let is_built = table.is_view && !state.builds.contains_key(name);
    let query = state.catalog.materializer(name).filter(|it| is_built && it.replacement.is_none());
    let Some(query) = query else { return Ok(None) };
    let problem = view_problem(server, query, topic).await?;

    // A DROP may have deleted the topic meanwhile.
    let is_dropped =
        server.catalog.get().is_some_and(|log| log.current().catalog.query(&query.id).is_none());
    Ok(problem.filter(|_| !is_dropped).map(|problem| damage(&problem, view_remedy(name))))
}

pub(super) fn view_remedy(name: &str) -> String {
    format!(
        "To repair it, run CREATE OR REPLACE MATERIALIZED VIEW with the query that DESCRIBE {name} \
         EXTENDED shows."
    )
}

fn policy_problem(settings: &TopicSettings) -> Option<String> {
    let policy = settings.get("cleanup.policy");
    (!settings.keeps_rows())
        .then(|| format!("has cleanup.policy={policy}, with which retention can delete its rows"))
}

async fn view_problem(
    server: &Server,
    query: &PersistentQuery,
    topic: &str,
) -> Result<Option<String>> {
    let admin = server.context.clients().admin()?;
    let described = match admin.describe_topic(topic).await {
        Err(error) if error.is(ErrorCode::UnknownTopicOrPartition) => {
            return Ok(Some("was deleted".to_owned()));
        }
        Err(error) if error.is(ErrorCode::TopicAuthorizationFailed) => return Ok(None),
        described => described?,
    };
    let settings = TopicSettings::read(server, topic).await?;

    // The view has written all its rows after these offsets.
    let Some(original) = query.topics.get(topic) else { return Ok(None) };
    if described.id.to_string() != original.id
        && !is_copy(server, query, &described, settings.as_ref()).await?
    {
        return Ok(Some("was deleted and created again, so it lacks rows".to_owned()));
    }
    if described.partitions.len() > original.end_offsets.len() {
        return Ok(Some("has got more partitions, so it can have a row twice".to_owned()));
    }

    let partitions = offsets::partitions(&admin, topic).await?;
    let starts =
        offsets::list(&admin, &partitions, OffsetSpec::Earliest, IsolationLevel::ReadUncommitted);
    if starts.await?.iter().zip(&original.end_offsets).any(|(start, first)| start > first) {
        return Ok(Some("has lost records, so its consumers can miss rows".to_owned()));
    }
    Ok(settings.as_ref().and_then(policy_problem))
}

/// Whether the view's topic has another id because it was restored or mirrored. A migration by
/// other tools leaves no mark on it, but also gives all inputs new ids.
async fn is_copy(
    server: &Server,
    query: &PersistentQuery,
    topic: &TopicDescription,
    settings: Option<&TopicSettings>,
) -> Result<bool> {
    if settings.is_some_and(|settings| !settings.get(TopicOrigins::SETTING).is_empty()) {
        return Ok(true);
    }

    let admin = server.context.clients().admin()?;
    for (input, original) in query.topics.iter().filter(|(name, _)| **name != topic.name) {
        let Some(settings) = TopicSettings::read(server, input).await? else { continue };
        if !settings.get(TopicOrigins::SETTING).is_empty()
            || admin.describe_topic(input).await?.id.to_string() == original.id
        {
            return Ok(false);
        }
    }
    Ok(true)
}
