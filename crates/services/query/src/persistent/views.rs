//! The checks before the creation of a materialized view.

use headwater_sql::limits::MAX_VIEW_RECORD_BYTES;
use headwater_sql::{
    Catalog, Change, Collection, CollectionKind, FormerView, Host, NewTopic, PersistentQuery,
    Prepared, Replacement,
};

use crate::catalog::State;
use crate::failure::{Failure, Result};
use crate::server::{Call, Server};
use crate::topics::new_topics;
use crate::topics::offsets::ranges;
use crate::topics::table_topics::old_results;
use crate::topics::topic_settings::TopicSettings;

/// Kafka's default of `delete.retention.ms`.
const DEFAULT_TOMBSTONE_RETENTION_MS: &str = "86400000";
const MAX_BYTES: &str = "max.message.bytes";

/// Lets a new view replace the rows that a dropped one has left in its topic, as OR REPLACE does.
/// Returns that view, if the topic is of one.
pub(crate) async fn inherit_topic(
    server: &Server,
    catalog: &Catalog,
    prepared: &mut Prepared,
) -> Result<Option<FormerView>> {
    let Change::Create { source, query: Some(query), .. } = &mut prepared.command.change else {
        return Ok(None);
    };
    let (admin, topic) = (server.context.clients().admin()?, &source.topic);
    if !source.is_view || prepared.create_topic.is_some() {
        return Ok(None);
    }
    // A topic that an earlier statement would create does not exist yet.
    let Ok(description) = admin.describe_topic(topic).await else { return Ok(None) };
    let Some(former) = catalog.former_view(topic, &description.id.to_string()) else {
        return Ok(None);
    };

    let format = former.value_format.format;
    if format != source.value_format.format {
        return Err(Failure::statement(format!(
            "The topic {topic} remains from a view with the format {0}, which its readers expect. \
             Set VALUE_FORMAT = '{0}' or another KAFKA_TOPIC, or run: headwater topics delete {topic}",
            format.name()
        )));
    }

    // Even a topic without records can get some from the earlier query until that has stopped.
    query.replacement = Some(Replacement::Inheriting);
    prepared.command = prepared.command.change.clone().into();
    Ok(Some(former.clone()))
}

/// Refuses a view that would not equal its query. It runs before anything is created.
pub(crate) async fn check_creation(
    call: &Call,
    state: &State,
    prepared: &Prepared,
    host: &dyn Host,
) -> Result<()> {
    let Some(query) = prepared.command.query().filter(|it| it.plan.is_view()) else {
        return Ok(());
    };
    for input in query.plan.sources() {
        check_input(&call.server, state, input).await?;
        require_complete(&call.server, query, input).await?;
    }

    match &query.plan.sink {
        Some(sink) if prepared.create_topic.is_none() && query.replacement.is_none() => {
            use_existing_topic(call, &sink.topic).await
        }
        Some(sink) if query.replacement.is_some() => {
            restore_settings(call, &sink.topic, host).await
        }
        _ => Ok(()),
    }
}

/// The checks of [`check_creation`] that write nothing, for the topics that exist already.
pub(crate) async fn check_planned(server: &Server, prepared: &Prepared) -> Result<()> {
    let Some(query) = prepared.command.query().filter(|it| it.plan.is_view()) else {
        return Ok(());
    };
    let admin = server.context.clients().admin()?;
    let exists = async |topic: &str| admin.describe_topic(topic).await.is_ok();

    for input in query.plan.sources() {
        if exists(&input.topic).await {
            require_complete(server, query, input).await?;
        }
    }
    match query.plan.sink.as_ref().filter(|_| query.replacement.is_none()) {
        Some(sink) if exists(&sink.topic).await => require_unused(server, &sink.topic).await,
        _ => Ok(()),
    }
}

async fn require_complete(
    server: &Server,
    query: &PersistentQuery,
    input: &Collection,
) -> Result<()> {
    if !query.plan.needs_complete_input() {
        return Ok(());
    }

    let admin = server.context.clients().admin()?;
    if ranges(&admin, &input.topic).await?.iter().any(|range| range.start > 0) {
        return Err(Failure::statement(format!(
            "The topic {} has lost its first records, so the view could lack rows of {}. To \
                 accept that, create the view WITH (ALLOW_INCOMPLETE_INPUT = TRUE).",
            input.topic, input.name
        )));
    }

    if input.kind == CollectionKind::Stream
        && TopicSettings::read(server, &input.topic)
            .await?
            .is_some_and(|it| it.has_policy("compact"))
    {
        return Err(Failure::statement(format!(
            "Compaction removes records of the stream {}. Declare it as a table, or create \
                 the view WITH (ALLOW_INCOMPLETE_INPUT = TRUE).",
            input.name
        )));
    }
    Ok(())
}

async fn require_unused(server: &Server, topic: &str) -> Result<()> {
    if ranges(&server.context.clients().admin()?, topic).await?.iter().any(|it| it.end > 0) {
        return Err(Failure::statement(format!(
            "The topic {topic} already has records, which would become rows of the view. Set \
             another KAFKA_TOPIC, or run: headwater topics delete {topic}"
        )));
    }
    Ok(())
}

/// Compacts the topic of a view that is being replaced, if another tool has changed or recreated it.
/// A topic with a lower limit for its records gets that of a new view.
async fn restore_settings(call: &Call, topic: &str, host: &dyn Host) -> Result<()> {
    let Some(settings) = TopicSettings::read(&call.server, topic).await? else { return Ok(()) };
    let mut wanted = NewTopic::table_configs();
    if settings.keeps_rows() {
        let is_lower =
            settings.get(MAX_BYTES).parse().is_ok_and(|it: usize| it < MAX_VIEW_RECORD_BYTES);
        wanted.retain(|(name, _)| name == MAX_BYTES && is_lower);
    }
    if wanted.is_empty() {
        return Ok(());
    }

    let admin = call.caller.clients().admin()?;
    match new_topics::configure(&admin, topic, &wanted).await {
        // Without ALTER_CONFIGS the limit stays, and a row above it names the setting.
        _ if settings.keeps_rows() => {}
        Ok(()) => host.warn(format!("The topic {topic} has cleanup.policy=compact again.")),
        Err(failure) => host.warn(failure.message),
    }
    Ok(())
}

/// Refuses an input whose rows a view would read wrongly.
async fn check_input(server: &Server, state: &State, input: &Collection) -> Result<()> {
    let name = &input.name;
    if let Some(writer) = state.catalog.materializer(name)
        && old_results(server, writer).await?.is_some()
    {
        return Err(Failure::statement(format!(
            "The topic of {name} has rows from before its query, which the view would include. \
             DROP {name} with DELETE TOPIC, and create it again."
        )));
    }
    Ok(())
}

/// Accepts a topic that has never had a record, and compacts it if necessary.
async fn use_existing_topic(call: &Call, topic: &str) -> Result<()> {
    let server = &call.server;
    require_unused(server, topic).await?;

    let settings = TopicSettings::read(server, topic).await?;
    let is_compacted = settings.as_ref().is_some_and(|it| it.get("cleanup.policy") == "compact");
    let drops_tombstones =
        settings.is_some_and(|it| it.get("delete.retention.ms") == DEFAULT_TOMBSTONE_RETENTION_MS);
    if is_compacted && !drops_tombstones {
        return Ok(());
    }

    // A compacted topic also works as it is, so its user needs no ALTER_CONFIGS.
    let admin = call.caller.clients().admin()?;
    match new_topics::configure(&admin, topic, &NewTopic::table_configs()).await {
        Err(_) if is_compacted => Ok(()),
        outcome => outcome,
    }
}
