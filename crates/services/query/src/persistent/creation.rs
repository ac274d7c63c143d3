//! Inspects the cluster when a persistent query is created, to determine the values that are stored
//! with the query, such as its processing guarantee.

use std::time::Duration;

use headwater_sql::limits::MAX_DURATION_MS;
use headwater_sql::{Host, PersistentQuery, TopicState};

use crate::failure::{Failure, Result};
use crate::properties;
use crate::server::Server;
use crate::topics::offsets::ranges;
use crate::topics::table_topics;
use crate::topics::topic_settings::TopicSettings;

const GUARANTEE: &str = "ksql.streams.processing.guarantee";
const EXACTLY_ONCE: &str = "exactly_once_v2";
/// The timeout for checking that transactions are available. A cluster with fewer brokers than
/// `transaction.state.log.replication.factor` never gets a transaction coordinator.
const TRANSACTION_CHECK_TIMEOUT: Duration = Duration::from_secs(15);

/// A query's processing guarantee: from its own property, else from the server's setting, else the
/// one chosen at its creation.
pub(crate) fn guarantee(server: &Server, query: &PersistentQuery) -> &'static str {
    if is_exactly_once(server, query) { EXACTLY_ONCE } else { "at_least_once" }
}

pub(crate) fn is_exactly_once(server: &Server, query: &PersistentQuery) -> bool {
    explicit_exactly_once(server, query).unwrap_or(query.exactly_once)
}

fn explicit_exactly_once(server: &Server, query: &PersistentQuery) -> Option<bool> {
    properties::effective(server.context.settings(), &query.properties)
        .get(GUARANTEE)
        .map(|it| it == EXACTLY_ONCE)
}

/// Completes a new persistent query with cluster information that the planner lacks, such as topic
/// ids and end offsets. The query's topics must exist.
pub(crate) async fn complete(
    server: &Server,
    application: &str,
    query: &mut PersistentQuery,
    host: &dyn Host,
) -> Result<()> {
    let admin = server.context.clients().admin()?;

    for source in query.plan.sources().into_iter().chain(&query.plan.sink) {
        let topic = &source.topic;
        let ranges = ranges(&admin, topic).await?;
        let is_sink = query.plan.sink.as_ref() == Some(source);

        if !is_sink
            && !query.plan.is_view()
            && let Some(warning) = table_topics::expired_rows(server, source, &ranges).await?
        {
            host.warn(warning.message.clone());
            query.warnings.push(warning);
        }

        let id = admin.describe_topic(topic).await?.id.to_string();
        query.topics.insert(
            topic.clone(),
            TopicState { id, end_offsets: ranges.iter().map(|range| range.end).collect() },
        );
    }

    if let Some(warning) = table_topics::old_results(server, query).await? {
        host.warn(warning.message);
    }
    if let Some(retention_ms) = longer_topic_retention_ms(server, query).await? {
        query.plan.extend_window_retention(retention_ms);
    }
    if query.plan.is_view() {
        complete_view(server, application, query).await?;
    }
    query.exactly_once = match explicit_exactly_once(server, query) {
        Some(explicit) => explicit,
        None => may_use_transactions(server, application, host).await?,
    };
    Ok(())
}

/// The retention of a windowed table's sink topic, if it exceeds the window retention of the
/// query's state store. `None` if the statement set the window retention explicitly.
pub(crate) async fn longer_topic_retention_ms(
    server: &Server,
    query: &PersistentQuery,
) -> Result<Option<i64>> {
    let Some((sink, store_ms)) =
        query.plan.sink.as_ref().zip(query.plan.implicit_window_retention_ms())
    else {
        return Ok(None);
    };

    let Some(settings) = TopicSettings::read(server, &sink.topic).await? else { return Ok(None) };
    let topic_ms = settings.retention_ms().unwrap_or(i64::MAX).min(MAX_DURATION_MS);
    Ok((topic_ms > store_ms).then_some(topic_ms))
}

/// A view counts changes, so it must neither repeat a record nor, unless its session says so, skip
/// one. The server's settings do not change that.
async fn complete_view(
    server: &Server,
    application: &str,
    query: &mut PersistentQuery,
) -> Result<()> {
    if let Some(reason) = transaction_problem(server, application).await? {
        return Err(Failure::unavailable(format!(
            "A materialized view runs exactly once, but transactions are not available: {reason}"
        )));
    }

    query.properties.insert(GUARANTEE.to_owned(), EXACTLY_ONCE.to_owned());
    query.properties.entry(properties::ERROR_POLICY.to_owned()).or_insert("fail".to_owned());
    Ok(())
}

/// Why transactions are not available, if they are not.
async fn transaction_problem(server: &Server, application: &str) -> Result<Option<String>> {
    let id = format!("{}-check", server.name(application));
    let producer = server
        .context
        .clients()
        .config()?
        .producer()
        .set("transaction.timeout.ms", 10_000)
        .build_transactional(&id);
    let reason = match tokio::time::timeout(TRANSACTION_CHECK_TIMEOUT, producer).await {
        Ok(Ok(producer)) => {
            producer.close().await;
            return Ok(None);
        }
        Ok(Err(error)) => format!("{error:#}"),
        Err(_) => "no transaction coordinator has responded".to_owned(),
    };
    Ok(Some(reason))
}

async fn may_use_transactions(server: &Server, application: &str, host: &dyn Host) -> Result<bool> {
    let Some(reason) = transaction_problem(server, application).await? else { return Ok(true) };
    host.warn(format!(
        "The query runs at least once, so a failure can repeat records. Transactions are not \
         available: {reason}"
    ));
    Ok(false)
}
