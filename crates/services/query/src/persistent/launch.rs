//! Configures and starts the Streams application that executes a persistent SQL query.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_client::ErrorCode;
use headwater_sql::limits::MAX_VIEW_RECORD_BYTES;
use headwater_sql::{
    CollectionKind, Host as _, PersistentQuery, TableStore, Tuning, WriteLimits, continuation,
    dead_letter_topic,
};
use headwater_streams::topology::{Cause, UnusableRecord};
use headwater_streams::{BadRecords, Connect as _, ErrorKind, Running};

use super::chain::Chain;
use super::{guarantee, offsets};
use crate::diagnostics::stored_warnings;
use crate::diagnostics::unusable::policy_of;
use crate::engine::QueryHost;
use crate::failure::Failure;
use crate::mutex::lock;
use crate::properties::{self, OFFSET_RESET, Properties, STREAMS};
use crate::server::Server;
use crate::topics::topic_settings::TopicSettings;

/// The time to close a query, which must fit within the host's shutdown timeout.
const CLOSE_TIMEOUT_MS: u64 = 8_000;
/// The `max.message.bytes` of a query's internal topics. It is large because one record can hold
/// both a joined row and a copy of the source record, kept in case it must be dead-lettered.
const INTERNAL_TOPIC_BYTES: usize = 8 << 20;
/// The bytes subtracted from a size limit to allow for the batch header and the framing of a single
/// record.
const RECORD_OVERHEAD_BYTES: usize = 128;
const BATCH_BYTES: usize = 128 << 10;
/// Kafka's default `max.message.bytes`, assumed if the principal may not describe a topic's
/// configuration.
const DEFAULT_MESSAGE_BYTES: usize = 1_048_588;
const DEFAULT_AHEAD_MS: i64 = 3_600_000;
/// The default time after which an idle partition stops holding back the watermark, for queries
/// that use watermarks only to expire state. It can be long, because it does not delay their
/// results.
const RETENTION_IDLE_TIMEOUT_MS: u64 = 60_000;
const TRANSACTION_MARGIN_MS: usize = 10_000;
/// One record of a view can change very many rows. This is the default `max.poll.interval.ms`.
const MAX_VIEW_TRANSACTION_MS: usize = 300_000;
const MAX_REQUEST_SIZE: &str = "producer.max.request.size";
const IDLE_ENABLE: &str = "ksql.streams.watermark.idle.enable";

/// The topic that the next query of a view writes until the switch.
pub(crate) fn staging_topic(group: &str) -> String {
    format!("{group}-staging")
}

/// Why a persistent query is not running on this server.
pub(super) struct QueryError {
    pub message: String,
    /// Whether restarting the query would only repeat its output and then fail with the same error.
    pub is_permanent: bool,
}

impl QueryError {
    /// The error that has stopped a running query. `cause` is that of the record at which its
    /// policy has stopped it.
    pub(super) fn of(
        query: &PersistentQuery,
        error: headwater_streams::Error,
        cause: Option<Cause>,
    ) -> QueryError {
        let reads_database = query.plan.sources().iter().any(|input| input.capture.is_some());
        match error.kind() {
            ErrorKind::BadRecord => {}
            // The topic of a captured table needs its own repair, which its finding names.
            ErrorKind::Topology if query.plan.is_view() && !reads_database => {
                return QueryError::temporary(format_args!(
                    "{}. If an input has got more partitions, run CREATE OR REPLACE MATERIALIZED \
                     VIEW with the same query.",
                    error.to_string().trim_end_matches('.')
                ));
            }
            _ => return error.into(),
        }

        let remedy = match cause.unwrap_or(Cause::Unreadable) {
            _ if query.plan.is_view() && reads_database => {
                "After a migration, run CREATE OR REPLACE MATERIALIZED VIEW with the present \
                 columns."
                    .to_owned()
            }
            cause => continuation(&query.id, cause),
        };
        let message = format!("{}. {remedy}", error.to_string().trim_end_matches('.'));
        QueryError { message, is_permanent: true }
    }

    pub(super) fn temporary(error: impl ToString) -> QueryError {
        QueryError { message: error.to_string(), is_permanent: false }
    }
}

impl From<Failure> for QueryError {
    fn from(failure: Failure) -> QueryError {
        QueryError::temporary(failure.message)
    }
}

impl From<headwater_streams::Error> for QueryError {
    fn from(error: headwater_streams::Error) -> QueryError {
        const REFUSALS: [ErrorCode; 4] = [
            ErrorCode::InvalidRecord,
            ErrorCode::InvalidTimestamp,
            ErrorCode::MessageTooLarge,
            ErrorCode::RecordListTooLarge,
        ];
        let (is_permanent, remedy) = match error.kind() {
            ErrorKind::BadRecord | ErrorKind::Inconsistent | ErrorKind::Processing => {
                (true, "DROP the query and create it again.")
            }
            ErrorKind::Topology => {
                (false, "If a source has got more partitions, DROP the query and create it again.")
            }
            _ if error.code().is_some_and(|code| REFUSALS.contains(&code)) => {
                (true, "Change the topic's settings or the query, and RESUME it.")
            }
            _ => return QueryError::temporary(error),
        };
        QueryError {
            message: format!("{}. {remedy}", error.to_string().trim_end_matches('.')),
            is_permanent,
        }
    }
}

pub(crate) fn number(properties: &Properties, name: &str) -> Option<usize> {
    properties.get(&format!("{STREAMS}{name}"))?.parse().ok()
}

pub(crate) fn closes_idle_partitions(properties: &Properties) -> bool {
    properties.get(IDLE_ENABLE).is_some_and(|it| it == "true")
}

fn internal_topic_bytes(query: &PersistentQuery) -> usize {
    if query.plan.has_large_rows() { MAX_VIEW_RECORD_BYTES } else { INTERNAL_TOPIC_BYTES }
}

/// The properties of a query. Unless they say otherwise, its producer takes its largest record.
fn properties_of(server: &Server, query: &PersistentQuery) -> Properties {
    let mut properties = properties::effective(server.context.settings(), &query.properties);
    let is_default = number(&properties, MAX_REQUEST_SIZE) == Some(INTERNAL_TOPIC_BYTES)
        && number(&query.properties, MAX_REQUEST_SIZE).is_none();
    if query.plan.has_large_rows() && is_default {
        for name in [MAX_REQUEST_SIZE, "producer.buffer.memory"] {
            properties.insert(format!("{STREAMS}{name}"), MAX_VIEW_RECORD_BYTES.to_string());
        }
    }
    properties
}

async fn write_limits(
    server: &Server,
    query: &PersistentQuery,
    properties: &Properties,
) -> Result<WriteLimits, Failure> {
    let topic = &query.plan.sink.as_ref().unwrap_or_else(|| query.plan.sources()[0]).topic;
    let settings = TopicSettings::read(server, topic).await?.unwrap_or_default();
    let config = |name| settings.get(name);

    let request_bytes = number(properties, MAX_REQUEST_SIZE).unwrap_or(INTERNAL_TOPIC_BYTES);
    let usable =
        |topic_bytes: usize| topic_bytes.min(request_bytes).saturating_sub(RECORD_OVERHEAD_BYTES);

    let has_own_limits = query.plan.format().configures_internal_topics();
    let takes_any_time = has_own_limits
        && (query.plan.sink.is_none() || config("message.timestamp.type") == "LogAppendTime");

    Ok(WriteLimits {
        sink_bytes: usable(config("max.message.bytes").parse().unwrap_or(DEFAULT_MESSAGE_BYTES)),
        internal_bytes: usable(if has_own_limits {
            internal_topic_bytes(query) / 2
        } else {
            DEFAULT_MESSAGE_BYTES
        }),
        max_ahead_ms: if takes_any_time {
            i64::MAX
        } else {
            config("message.timestamp.after.max.ms").parse().unwrap_or(DEFAULT_AHEAD_MS)
        },
        needs_key: settings.has_policy("compact"),
        retention_ms: settings
            .retention_ms()
            .filter(|_| config("message.timestamp.type") != "LogAppendTime"),
    })
}

/// The `delete.retention.ms` of each compacted topic that a query reads as a table.
async fn tombstone_retentions(
    server: &Server,
    query: &PersistentQuery,
) -> Result<BTreeMap<String, i64>, Failure> {
    let mut retentions = BTreeMap::new();
    for table in query.plan.sources().into_iter().filter(|it| it.keeps_rows()) {
        let settings = TopicSettings::read(server, &table.topic).await?.unwrap_or_default();
        retentions.extend(settings.tombstone_retention_ms().map(|ms| (table.topic.clone(), ms)));
    }
    Ok(retentions)
}

/// The longest time for which the topic of one of a query's tables keeps a tombstone.
async fn tombstone_life_ms(server: &Server, query: &PersistentQuery) -> Result<i64, Failure> {
    let mut longest = 0;
    for table in query.plan.sources().into_iter().filter(|it| it.kind == CollectionKind::Table) {
        let settings = TopicSettings::read(server, &table.topic).await?;
        longest = longest.max(settings.map_or(0, |it| it.tombstone_life_ms()));
    }
    Ok(longest)
}

/// The streams library's settings for this query.
fn settings(query: &PersistentQuery, properties: &Properties, limits: WriteLimits) -> Properties {
    let mut settings = Properties::new();
    let mut set =
        |name: &str, value: &dyn ToString| _ = settings.insert(name.to_owned(), value.to_string());
    if query.plan.format().configures_internal_topics() {
        set("topic.max.message.bytes", &internal_topic_bytes(query));
        set("topic.message.timestamp.after.max.ms", &i64::MAX);
    }
    if !query.plan.emits_on_close() {
        set("watermark.idle.timeout.ms", &RETENTION_IDLE_TIMEOUT_MS);
    }
    set("partition.check.topics", &query.plan.hashed_topics().join(","));
    set("producer.batch.size", &limits.sink_bytes.min(BATCH_BYTES));
    set(
        "transaction.timeout.ms",
        &(number(properties, "commit.interval.ms").unwrap_or(0) + TRANSACTION_MARGIN_MS),
    );
    if query.plan.is_view() {
        set("transaction.timeout.max.ms", &MAX_VIEW_TRANSACTION_MS);
    }
    set("consumer.isolation.level", &"read_committed");
    set("close.timeout.ms", &CLOSE_TIMEOUT_MS);
    for (name, value) in properties {
        // Do not pass `auto.offset.reset` on, because the start offsets were committed when the
        // query was created. `watermark.idle.enable` is part of the topology.
        let is_own = [OFFSET_RESET, IDLE_ENABLE].contains(&name.as_str());
        if let Some(name) = name.strip_prefix(STREAMS).filter(|_| !is_own) {
            set(name, value);
        }
    }
    settings
}

pub(super) async fn start(
    server: &Arc<Server>,
    application: &str,
    query: &PersistentQuery,
    chain: &Chain,
) -> Result<(Running, Option<TableStore>), QueryError> {
    let context = &server.context;
    let group = server.name(application);
    if let Some(partition) = offsets::find_lost(server, application, query).await? {
        return Err(QueryError::temporary(format!(
            "The group {group} has no committed offset for {partition}, so the query would process \
             records twice. The offsets have expired, were deleted or were not in a backup. Set \
             them with kafka-consumer-groups --reset-offsets, or DROP the query and create it again."
        )));
    }

    let properties = properties_of(server, query);
    let limits = write_limits(server, query, &properties).await?;
    let retentions = tombstone_retentions(server, query).await?;
    let cut_topics = match &chain.cuts {
        Some(cuts) => Some(cuts.create_topics(server).await?),
        None => None,
    };

    let host = QueryHost::new(server, &query.id, context.own_authorization());
    let policy = policy_of(context.settings(), query);
    lock(&host.diagnostics).policy = policy;
    lock(&host.diagnostics).warns_of_nonstandard_results = true;
    let tuning = Tuning {
        keeps_versions: chain.keeps_versions,
        holds_results: chain.holds_results,
        closes_idle_partitions: closes_idle_partitions(&properties),
        tombstone_life_ms: tombstone_life_ms(server, query).await?,
    };
    let plan = query.plan.staged_in(query.replacement.as_ref().map(|_| staging_topic(&group)));
    let build = || {
        let built = plan.build_tuned(&group, &host.as_host(), limits, tuning)?;
        let rewriters = query.plan.key_rewriters(&host.as_host())?;
        Ok::<_, headwater_sql::Error>((built, chain.upstream(server, &host.as_host())?, rewriters))
    };
    let (built, upstream, rewriters) =
        tokio::task::block_in_place(build).map_err(QueryError::temporary)?;
    host.look_up_schemas_in_background();
    server.persistent.update(application, |it| it.warning_counts = host.warning_counts.clone());
    host.followed_topics
        .get_or_init(|| query.plan.sources().iter().map(|it| it.topic.clone()).collect());

    let instance = built
        .topology
        .connect_with(&context.clients().config().map_err(Failure::from)?)
        .set_all(&settings(query, &properties, limits))
        .follow(upstream)
        .follow_cuts(cut_topics)
        .commit_warnings({
            let host = Arc::clone(&host);
            move || stored_warnings::to_commit(&host.warning_counts)
        })
        .watch_tombstones(move |topic| retentions.get(topic).copied())
        .check_rewritten_keys(move |topic, key| {
            rewriters.iter().find(|it| it.topic == topic)?.rewritten(key)
        })
        .set("processing.guarantee", guarantee(server, query))
        .set("application.server", context.advertised_address())
        .state_dir(context.state_directory().await.map_err(QueryError::temporary)?)
        // Use the dead-letter topic from the query's stored properties, the only one for which its
        // creator was authorized.
        .bad_records(
            dead_letter_topic(&query.properties)
                .map_or(BadRecords::Skip, |topic| BadRecords::DeadLetter(topic.to_owned())),
        );

    let pool = server.pool().await?.clone();
    let server = Arc::clone(server);
    let application = application.to_owned();
    let on_unusable = move |record: &UnusableRecord| {
        host.log(record.into());
        server.persistent.count_unusable(&application, record.cause);
        let decision = policy.decide(record.cause);
        server.persistent.note_bad_record(&application, record, decision);
        decision
    };

    Ok((instance.on_unusable_record(on_unusable).start_in(&pool).await?, built.table))
}
