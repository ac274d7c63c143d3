//! Switches a materialized view to its next query, once that has caught up (decision 129).
//!
//! Every server watches each replacement, and the catalog decides which of them copies the rows.

mod copy;
mod overtaking;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use headwater_client::ErrorCode;
use headwater_client::admin::{IsolationLevel, OffsetSpec};
use headwater_host::{CancellationToken, TaskResult};
use headwater_sql::{Change, Collection, NewTopic, PersistentQuery, Switch, TopicState};
use tokio::sync::watch;
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::{Instant, sleep};

use crate::catalog::{Entry, State};
use crate::engine::random;
use crate::failure::{Failure, Result};
use crate::mutex::lock;
use crate::persistent::cleanup;
use crate::persistent::staging_topic;
use crate::server::Server;
use crate::topics::new_topics;
use crate::topics::offsets::{self, Range};
use crate::topics::topic_settings::TopicSettings;

const MIN_POLL_INTERVAL: Duration = Duration::from_millis(100);
const MAX_POLL_INTERVAL: Duration = Duration::from_secs(1);
const RETRY_INTERVAL: Duration = Duration::from_secs(2);
/// How long the first attempt may write nothing before another server takes the switch over. Each
/// further attempt gets more time, so that slow servers do not interrupt each other for ever.
const TAKEOVER_TIMEOUT: Duration = Duration::from_secs(20);
/// How long an attempt waits for both queries to stop before it reports that they have not.
const STOP_TIMEOUT: Duration = Duration::from_secs(120);

type States = watch::Receiver<Arc<State>>;

/// Pauses between two polls, for longer as their wait goes on.
async fn pause(began: Instant) {
    sleep((began.elapsed() / 8).clamp(MIN_POLL_INTERVAL, MAX_POLL_INTERVAL)).await;
}

fn view_of(query: &PersistentQuery) -> &Collection {
    query.plan.sink.as_ref().expect("a view's query has a sink")
}

/// Creates the staging topic with the partitions of the view's topic, so that each key has the same
/// partition in both.
pub(crate) async fn create_staging_topic(
    server: &Server,
    state: &State,
    next: &PersistentQuery,
) -> Result<()> {
    let admin = server.context.clients().admin()?;
    let partitions = admin.describe_topic(&view_of(next).topic).await?.partitions;
    let topic = NewTopic {
        name: staging_topic(&server.name(&state.application(&next.id))),
        partitions: partitions.len() as i32,
        replicas: partitions.first().map(|it| it.replicas.len() as i16),
        configs: NewTopic::table_configs(),
    };
    new_topics::create(&admin, &topic).await
}

pub(crate) async fn run(
    server: Arc<Server>,
    mut states: States,
    stop: CancellationToken,
) -> TaskResult {
    let mut tasks = JoinSet::new();
    let mut watched = BTreeMap::<String, AbortHandle>::new();
    let mut releases = JoinSet::new();
    let mut cleaned = 0;

    loop {
        let state = Arc::clone(&states.borrow_and_update());
        while tasks.try_join_next().is_some() {}

        let is_pending = |it: &PersistentQuery| it.replacement.is_some() && !it.paused;
        for (id, task) in
            watched.extract_if(.., |id, _| !state.catalog.query(id).is_some_and(is_pending))
        {
            task.abort();
            lock(&server.switch_errors).remove(&id);
        }
        for query in state.catalog.queries().filter(|it| is_pending(it)) {
            watched.entry(query.id.clone()).or_insert_with(|| {
                let switcher = Switcher {
                    server: Arc::clone(&server),
                    id: query.id.clone(),
                    application: state.application(&query.id),
                    view: view_of(query).clone(),
                };
                tasks.spawn(switcher.run())
            });
        }

        releases.abort_all();
        releases.detach_all();
        for (held, next) in &state.holds {
            if !state.catalog.query(next).is_some_and(is_pending) {
                let (server, state) = (Arc::clone(&server), Arc::clone(&state));
                releases.spawn(overtaking::release_abandoned(server, state, held.clone()));
            }
        }

        for application in
            state.switched[cleaned..].iter().filter(|it| !state.terminated.contains(it))
        {
            tasks.spawn(delete_staging_topic(Arc::clone(&server), application.clone()));
        }
        cleaned = state.switched.len();

        if !matches!(stop.run_until_cancelled(states.changed()).await, Some(Ok(()))) {
            return Ok(());
        }
    }
}

/// After a failure, the next start of a server tries again.
async fn delete_staging_topic(server: Arc<Server>, application: String) {
    let topic = staging_topic(&server.name(&application));
    let deletion = async { server.context.clients().admin()?.delete_topic(&topic).await };
    if let Err(error) = deletion.await
        && !error.is(ErrorCode::UnknownTopicOrPartition)
    {
        tracing::warn!(topic, %error, "cannot delete the staging topic of a replaced view");
    }
}

/// Appends the entry that `entry` derives from the latest catalog, if that meets `condition`.
async fn append_if(
    server: &Arc<Server>,
    condition: impl Fn(&State) -> bool,
    entry: impl Fn(&State) -> Result<Entry>,
) -> Result<bool> {
    let log = server.catalog().await?;
    let _turn = log.turn.lock().await;
    loop {
        let state = log.complete().await?;
        if !condition(&state) {
            return Ok(false);
        }
        if log.append(&entry(&state)?, None).await? {
            return Ok(true);
        }
    }
}

/// This server's work for one replacement.
struct Switcher {
    server: Arc<Server>,
    /// The id of the view's next query.
    id: String,
    application: String,
    view: Collection,
}

impl Switcher {
    /// Runs until it is aborted, because the replacement has left the catalog.
    async fn run(self) {
        loop {
            if let Err(Failure { message, .. }) = self.attempt().await {
                tracing::warn!(query = self.id, error = message, "cannot switch a view; retrying");
                lock(&self.server.switch_errors).insert(self.id.clone(), message);
            }
            sleep(RETRY_INTERVAL).await;
        }
    }

    fn switch_in<'a>(&self, state: &'a State) -> Option<&'a Switch> {
        state.catalog.query(&self.id)?.switch()
    }

    async fn attempt(&self) -> Result<()> {
        let log = self.server.catalog().await?;
        let state = log.complete().await?;
        let server = self.server.context.advertised_address().to_string();

        let previous = self.switch_in(&state);
        let mut standstill = None;
        let switch = match (previous, state.catalog.materializer(&self.view.name)) {
            (Some(previous), _) => {
                if previous.server != server {
                    self.await_stall(previous.attempt).await?;
                }
                Switch { server, attempt: previous.attempt + 1, ..previous.clone() }
            }
            (None, Some(earlier)) => {
                standstill = self.overtake(&earlier.id).await?;
                if standstill.is_none() {
                    return Ok(());
                }
                Switch { server, attempt: 1, earlier_application: state.application(&earlier.id) }
            }
            (None, None) => {
                let Some(earlier) = state.former_writers.get(&self.view.topic) else {
                    return Ok(());
                };
                self.await_first_result().await;
                Switch { server, attempt: 1, earlier_application: earlier.clone() }
            }
        };
        let is_unchanged = |state: &State| {
            self.is_at(state, previous) && standstill.as_ref().is_none_or(|it| it.lasts_in(state))
        };
        if !self.append(is_unchanged, Change::SwitchView(self.id.clone(), switch.clone())).await? {
            return Ok(());
        }

        // The producer fences those of earlier attempts. A later attempt can complete only after it
        // has fenced this one, unless it has already begun, which the catalog then shows.
        let group = self.server.name(&self.application);
        let mut producer = copy::producer(&self.server, &format!("{group}-switch")).await?;
        if self.switch_in(&*log.complete().await?) != Some(&switch) {
            return Ok(());
        }

        let [staged, earlier] = self.await_stop(&switch).await?;
        self.check_staging_topic().await?;
        let clients = self.server.context.clients();
        copy::replace_rows(clients, &mut producer, &staged, &earlier).await?;
        producer.close().await;

        let start = TopicState {
            id: clients.admin()?.describe_topic(&self.view.topic).await?.id.to_string(),
            end_offsets: earlier.iter().map(|range| range.end).collect(),
        };
        // Readers start at these offsets, so the transaction's markers have to be written first.
        self.await_stop(&switch).await?;
        let is_latest = |state: &State| self.is_at(state, Some(&switch));
        self.append(is_latest, Change::ReplaceView(self.id.clone(), start)).await.map(drop)
    }

    /// Whether the replacement goes on, with this attempt to switch.
    fn is_at(&self, state: &State, attempt: Option<&Switch>) -> bool {
        let next = state.catalog.next_query(&self.view.name);
        next.is_some_and(|it| it.id == self.id && it.switch() == attempt)
    }

    async fn append(&self, condition: impl Fn(&State) -> bool, change: Change) -> Result<bool> {
        let (command_id, command) = (format!("table/`{}`/switch", self.view.name), change.into());
        let entry = |state: &State| Entry::new(state, command_id.clone(), &command);
        append_if(&self.server, condition, entry).await
    }

    /// Waits until another server's attempt has written nothing for a while.
    async fn await_stall(&self, attempt: u64) -> Result<()> {
        let jitter = Duration::from_millis(random() % 1_000);
        loop {
            let before = self.high_watermarks(&self.view.topic).await?;
            sleep(TAKEOVER_TIMEOUT * attempt.min(30) as u32 + jitter).await;
            if self.high_watermarks(&self.view.topic).await? == before {
                return Ok(());
            }
        }
    }

    /// A producer creates a deleted staging topic again, but not as a compacted one.
    async fn check_staging_topic(&self) -> Result<()> {
        let topic = staging_topic(&self.server.name(&self.application));
        match TopicSettings::read(&self.server, &topic).await? {
            Some(settings) if settings.has_policy("delete") => Err(Failure::statement(format!(
                "The topic {topic} was deleted or changed, so it can lack rows of the view."
            ))),
            _ => Ok(()),
        }
    }

    /// Waits until neither query runs on any server or has an open transaction. Returns the offsets
    /// of the staging topic and of the view's topic.
    async fn await_stop(&self, switch: &Switch) -> Result<[Vec<Range>; 2]> {
        let group = self.server.name(&self.application);

        let began = Instant::now();
        while began.elapsed() < STOP_TIMEOUT {
            if self.server.persistent.get(&self.application).is_none()
                && self.has_no_member(&group).await?
                && cleanup::delete_group(&self.server, &switch.earlier_application).await?
                && let Some(staged) = self.stable_ranges(&staging_topic(&group)).await?
                && let Some(earlier) = self.stable_ranges(&self.view.topic).await?
            {
                return Ok([staged, earlier]);
            }
            pause(began).await;
        }
        Err(Failure::unavailable("A server still runs one of the view's queries."))
    }

    /// Asks only the group's coordinator. A list of all groups would wait for a frozen broker.
    async fn has_no_member(&self, group: &str) -> Result<bool> {
        let admin = self.server.context.clients().admin()?;
        let ids = [group.to_owned()];
        let groups =
            admin.run(async move |admin| admin.describe_streams_groups(&ids).await).await?;

        match groups.into_iter().map(|(_, group)| group).next().transpose() {
            // A restored group has only offsets, so it is no streams group yet.
            Err(error) if error.is(ErrorCode::GroupIdNotFound) => Ok(true),
            group => Ok(group?.is_some_and(|it| it.members.is_empty())),
        }
    }

    /// The offsets of a topic; `None` while it has an open transaction.
    async fn stable_ranges(&self, topic: &str) -> Result<Option<Vec<Range>>> {
        let ranges = offsets::ranges(&self.server.context.clients().admin()?, topic).await?;
        let high_watermarks = self.high_watermarks(topic).await?;
        Ok(ranges.iter().map(|it| it.end).eq(high_watermarks).then_some(ranges))
    }

    async fn high_watermarks(&self, topic: &str) -> Result<Vec<i64>> {
        let admin = self.server.context.clients().admin()?;
        let partitions = offsets::partitions(&admin, topic).await?;
        offsets::list(&admin, &partitions, OffsetSpec::Latest, IsolationLevel::ReadUncommitted)
            .await
    }
}
