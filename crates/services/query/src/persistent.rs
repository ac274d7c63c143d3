//! Runs the catalog's queries. Every server runs an instance of each, and the query's streams group spreads the partitions.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use headwater_client::admin::{IsolationLevel, OffsetSpec};
use headwater_host::metrics_text::{Kind, Text};
use headwater_host::{CancellationToken, TaskResult};
use headwater_sql::{
    Host as _, PersistentQuery, ProcessingError, ProcessingErrorKind, SourceKind, TableStore,
};
use headwater_streams::{BadRecords, Connect as _, Running};
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::Instant;

use crate::catalog::State;
use crate::engine::QueryHost;
use crate::failure::Result;
use crate::properties::{self, OFFSET_RESET, STREAMS};
use crate::server::{Server, lock};
use crate::session_timeout;
use crate::transient::offsets;

/// The pause before a failed query is started again doubles within this range.
const BACKOFF: std::ops::RangeInclusive<Duration> = Duration::from_secs(1)..=Duration::from_secs(60);
/// Within the host's limit for a shutdown.
const CLOSE_TIMEOUT_MS: u64 = 8_000;

/// A query on this server.
#[derive(Clone, Default)]
pub(crate) struct Instance {
    pub running: Option<Arc<Running>>,
    pub table: Option<TableStore>,
    /// Why it last failed, until it runs again.
    pub error: Option<String>,
}

/// The instances by their application, from before their start until they have stopped.
#[derive(Default)]
pub(crate) struct Instances(Mutex<BTreeMap<String, Instance>>);

impl Instances {
    pub(crate) fn get(&self, application: &str) -> Option<Instance> {
        lock(&self.0).get(application).cloned()
    }

    fn update(&self, application: &str, change: impl FnOnce(&mut Instance)) {
        change(lock(&self.0).entry(application.to_owned()).or_default());
    }

    pub(crate) fn write_metrics(&self, text: &mut Text) {
        const PROCESSED: &str = "headwater_sql_query_processed_records_total";
        const FAILED: &str = "headwater_sql_query_failed";
        let instances = lock(&self.0).clone();
        text.family(
            PROCESSED,
            Kind::Counter,
            "Records that a persistent query has read on this server since its start.",
        );
        for (query, running) in instances.iter().filter_map(|(query, it)| Some((query, it.running.as_ref()?)))
        {
            text.sample(PROCESSED, &[("query", query)], running.metrics().processed_records);
        }
        text.family(
            FAILED,
            Kind::Gauge,
            "1 for a persistent query that has failed and does not run again yet.",
        );
        for (query, instance) in &instances {
            text.sample(FAILED, &[("query", query)], instance.error.is_some());
        }
    }
}

struct Supervised {
    query: PersistentQuery,
    stop: CancellationToken,
    task: JoinHandle<()>,
}

/// Starts and stops instances as the catalog changes.
pub(crate) async fn reconcile(
    server: Arc<Server>,
    mut states: watch::Receiver<Arc<State>>,
    stop: CancellationToken,
) -> TaskResult {
    let mut supervised: BTreeMap<String, Supervised> = BTreeMap::new();
    loop {
        let state = Arc::clone(&states.borrow_and_update());
        let active = state.catalog.queries().filter(|query| !query.paused && !stop.is_cancelled());
        let wanted: BTreeMap<String, &PersistentQuery> =
            active.map(|query| (state.application(&query.id), query)).collect();
        let outdated: Vec<_> =
            supervised.extract_if(.., |name, it| wanted.get(name) != Some(&&it.query)).collect();
        outdated.iter().for_each(|(_, it)| it.stop.cancel());
        for (application, it) in outdated {
            // A panic has been logged, and the instance was dropped with its task.
            let _ = it.task.await;
            lock(&server.persistent.0).remove(&application);
        }
        if stop.is_cancelled() && supervised.is_empty() {
            return Ok(());
        }
        for (application, query) in wanted {
            supervised.entry(application.clone()).or_insert_with(|| {
                server.persistent.update(&application, |_| {});
                let stop = stop.child_token();
                let task =
                    tokio::spawn(supervise(Arc::clone(&server), application, query.clone(), stop.clone()));
                Supervised { query: query.clone(), stop, task }
            });
        }
        if let Some(Err(_)) = stop.run_until_cancelled(states.changed()).await {
            stop.cancelled().await;
        }
    }
}

async fn supervise(
    server: Arc<Server>,
    application: String,
    query: PersistentQuery,
    stop: CancellationToken,
) {
    stop.run_until_cancelled(session_timeout::shorten(&server, &application)).await;
    let mut pause = *BACKOFF.start();
    loop {
        let began = Instant::now();
        let Err(error) = run(&server, &application, &query, &stop).await else { return };
        tracing::error!(query = query.id, error, "a persistent query failed; it will be started again");
        server
            .persistent
            .update(&application, |it| *it = Instance { error: Some(error), ..Instance::default() });
        pause = if began.elapsed() > *BACKOFF.end() { *BACKOFF.start() } else { pause };
        if stop.run_until_cancelled(tokio::time::sleep(pause)).await.is_none() {
            return;
        }
        pause = (pause * 2).min(*BACKOFF.end());
    }
}

/// Runs one instance until it fails or `stop` is cancelled.
async fn run(
    server: &Arc<Server>,
    application: &str,
    query: &PersistentQuery,
    stop: &CancellationToken,
) -> std::result::Result<(), String> {
    let Some(started) = stop.run_until_cancelled(start(server, application, query)).await else {
        return Ok(());
    };
    let (running, table) = started.map_err(|error| error.to_string())?;
    let running = Arc::new(running);
    server.persistent.update(application, |it| (it.running, it.table) = (Some(Arc::clone(&running)), table));
    let until_failed = async {
        running.until_running().await?;
        server.persistent.update(application, |it| it.error = None);
        running.until_stopped().await
    };
    if let Some(outcome) = stop.run_until_cancelled(until_failed).await {
        return Err(outcome.err().map_or_else(|| "it has stopped".to_owned(), |error| error.to_string()));
    }
    if let Err(error) = running.close().await {
        tracing::warn!(query = query.id, %error, "a persistent query did not stop cleanly");
    }
    Ok(())
}

async fn start(
    server: &Arc<Server>,
    application: &str,
    query: &PersistentQuery,
) -> std::result::Result<(Running, Option<TableStore>), Box<dyn std::error::Error + Send + Sync>> {
    let context = &server.context;
    let host = QueryHost::new(server, &query.id, context.own_authorization());
    let built = tokio::task::block_in_place(|| query.plan.build(&server.name(application), &host.as_host()))?;
    let mut instance = built.topology.connect_with(&context.clients().config()?);
    for (name, value) in properties::effective(context.settings(), &query.properties) {
        // The start offsets were committed when the query was created.
        if let Some(name) = name.strip_prefix(STREAMS).filter(|_| name != OFFSET_RESET) {
            instance = instance.set(name, value);
        }
    }
    let instance = instance
        .state_dir(context.state_directory().await?)
        .set("application.server", context.advertised_address())
        .set("consumer.isolation.level", "read_committed")
        .set("close.timeout.ms", CLOSE_TIMEOUT_MS)
        .bad_records(BadRecords::Skip)
        .on_skipped_record(move |record| {
            let message =
                format!("Partition {}, offset {}: {}", record.partition, record.offset, record.reason);
            host.log(ProcessingError {
                kind: ProcessingErrorKind::Deserialization,
                message,
                topic: Some(record.topic.clone()),
            });
        });
    Ok((instance.start().await?, built.table))
}

/// Commits the end offsets of a new query's streams, unless it is to start at their beginning. So it processes exactly the records
/// that are written after its statement, however long its group takes to start. Tables are always read from the beginning.
pub(crate) async fn commit_start_offsets(
    server: &Server,
    application: &str,
    query: &PersistentQuery,
) -> Result<()> {
    if properties::effective(server.context.settings(), &query.properties)
        .get(OFFSET_RESET)
        .is_some_and(|it| it == "earliest")
    {
        return Ok(());
    }
    let (admin, mut ends) = (server.context.clients().admin()?, Vec::new());
    for source in query.plan.sources() {
        if source.kind == SourceKind::Stream {
            let partitions = offsets::partitions(&admin, &source.topic).await?;
            let listed =
                offsets::list(&admin, &partitions, OffsetSpec::Latest, IsolationLevel::ReadCommitted).await?;
            ends.extend(partitions.into_iter().zip(listed.into_iter().map(Into::into)));
        }
    }
    if ends.is_empty() {
        Ok(())
    } else {
        Ok(admin.alter_group_offsets(&server.name(application), ends).await?)
    }
}

/// The offsets of a query's source topics that its group has not committed.
pub(crate) async fn lag(server: &Server, application: &str, query: &PersistentQuery) -> Result<i64> {
    let (admin, group) = (server.context.clients().admin()?, server.name(application));
    let committed =
        admin.run(async move |admin| admin.list_group_offsets(&group, None, false).await).await??;
    let committed: BTreeMap<_, _> =
        committed.into_iter().filter_map(|(at, it)| Some((at, it.ok()??.offset))).collect();
    let mut lag = 0;
    for source in query.plan.sources() {
        for range in offsets::ranges(&admin, &source.topic).await? {
            lag += (range.end
                - committed.get(&range.partition).map_or(range.start, |it| range.start.max(*it)))
            .max(0);
        }
    }
    Ok(lag)
}
