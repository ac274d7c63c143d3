//! The one reader of a relation. It follows the local copy from commit to commit, and admits
//! subscribers between two of them.

use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use headwater_client::admin::IsolationLevel;
use headwater_host::{CancellationToken, TaskResult};
use headwater_sql::{Collection, Row, RowInput, RowQuery, RowReader};
use headwater_table_copy::{Relation, Snapshot, Version};
use tokio::sync::{mpsc, oneshot};
use tokio::task::block_in_place;
use tokio::time::{Instant, sleep_until};

use super::groups::{Group, Queue};
use super::keys::Point;
use crate::catalog::State;
use crate::copies::{self, Origin, only_partition};
use crate::engine::QueryHost;
use crate::failure::{Failure, Result};
use crate::mutex::lock;
use crate::server::Server;
use crate::server::copies::{LocalCopy, Status};
use crate::topics::offsets;
use crate::transient::copy_failure;

const SWEEP_INTERVAL: Duration = Duration::from_millis(250);
/// How long a feed stays without subscribers. The next one would read the whole copy for its digest.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);
/// A feed that is further behind sends all these commits as one.
const MAX_PENDING_COMMITS: usize = 16;
const MAX_DIGESTS: usize = 4_096;

/// By the address of each one's copy, which it keeps alive.
#[derive(Default)]
pub(super) struct Feeds(Mutex<BTreeMap<usize, mpsc::UnboundedSender<Application>>>);

/// By their ends, the digests of recent states of one copy.
#[derive(Default)]
pub(super) struct Digests(Mutex<BTreeMap<i64, u64>>);

impl Digests {
    pub(super) fn get(&self, end: i64) -> Option<u64> {
        lock(&self.0).get(&end).copied()
    }

    pub(super) fn insert(&self, end: i64, digest: u64) {
        let mut digests = lock(&self.0);
        if digests.len() >= MAX_DIGESTS {
            digests.pop_first();
        }
        digests.insert(end, digest);
    }
}

#[derive(Clone)]
pub(super) struct Current {
    pub point: Point,
    pub snapshot: Snapshot,
    pub digests: Arc<Digests>,
}

/// What a subscriber gets when it joins: a state, and the commits after it.
pub(super) struct Admission {
    pub copy: Arc<LocalCopy>,
    pub current: Current,
    pub reader: Arc<RowReader>,
    pub queue: Queue,
}

struct Application {
    input: RowInput,
    index_keys: Vec<Row>,
    progress_interval: Duration,
    floor: Floor,
    reply: oneshot::Sender<Result<Admission>>,
}

/// The oldest state with which a subscriber may begin. An older one could precede its position, or
/// have a row that was deleted before its grant.
enum Floor {
    /// The last cut before this offset of a cut topic.
    Cut(String, i64),
    End(i64),
}

pub(super) fn partitioned(table: &Collection) -> Failure {
    Failure::statement(format!(
        "SUBSCRIBE cannot follow {}, because its topic has several partitions. Subscribe to a \
         materialized view WITH (PARTITIONS = 1), or use SELECT … EMIT CHANGES.",
        table.name
    ))
}

fn cut_topic(server: &Server, origin: Origin<'_>) -> String {
    origin.cut_topic.unwrap_or_else(|| copies::source_cut_topic(server, origin.source))
}

impl Feeds {
    /// Joins the feed of `table`, at a state that has everything which was committed before the call.
    pub(super) async fn join(
        &self,
        server: &Arc<Server>,
        (state, table): (&State, &Collection),
        query: &RowQuery,
        progress_interval: Duration,
    ) -> Result<Admission> {
        let origin = Origin::of(server, state, table);
        let copy = copies::subscribed_copy_of(server, origin.as_ref(), table);
        let cut_topic = origin.map(|origin| cut_topic(server, origin));

        let listed = only_partition(cut_topic.as_ref().unwrap_or(&table.topic));
        let admin = server.context.clients().admin()?;
        let ends = offsets::ends(&admin, [listed], IsolationLevel::ReadCommitted).await;
        // The cut topic of a view appears when its query starts.
        let end = ends.map_err(|it| Failure::unavailable(it.message))?.into_values().sum();

        let (reply, admission) = oneshot::channel();
        let floor = cut_topic.map_or(Floor::End(end), |topic| Floor::Cut(topic, end));
        let (input, index_keys) = (query.input.clone(), query.index_keys.clone());
        self.send(server, copy, Application { input, index_keys, progress_interval, floor, reply });

        let interrupted = |_| Failure::unavailable("The relation has changed. Try again.");
        admission.await.map_err(interrupted)?
    }

    fn send(&self, server: &Arc<Server>, copy: Arc<LocalCopy>, application: Application) {
        let mut feeds = lock(&self.0);
        feeds.retain(|_, feed| !feed.is_closed());
        let feed = feeds.entry(Arc::as_ptr(&copy).addr()).or_insert_with(|| {
            let (sender, applications) = mpsc::unbounded_channel();
            let (current, groups, waiting, cut_topic) = Default::default();
            let feed =
                Feed { server: Arc::clone(server), copy, cut_topic, current, groups, waiting };
            server.context.spawn("subscriptions", |stop| feed.run(applications, stop));
            sender
        });
        // A feed that has just ended drops the reply, and the subscriber applies again.
        let _ = feed.send(application);
    }
}

struct Feed {
    server: Arc<Server>,
    copy: Arc<LocalCopy>,
    /// The topic with the relation's cuts, and the version of the catalog that has named it.
    cut_topic: (Option<String>, Option<u64>),
    current: Option<Current>,
    groups: Vec<Group>,
    waiting: Vec<Application>,
}

impl Feed {
    async fn run(
        mut self,
        mut applications: mpsc::UnboundedReceiver<Application>,
        stop: CancellationToken,
    ) -> TaskResult {
        if let Some(Err(failure)) = stop.run_until_cancelled(self.follow(&mut applications)).await {
            applications.close();
            let unread = std::iter::from_fn(|| applications.try_recv().ok());
            for application in self.waiting.drain(..).chain(unread) {
                let _ = application.reply.send(Err(failure.clone()));
            }
        }
        Ok(())
    }

    async fn follow(
        &mut self,
        applications: &mut mpsc::UnboundedReceiver<Application>,
    ) -> Result<()> {
        let (server, copy) = (Arc::clone(&self.server), Arc::clone(&self.copy));
        let log = server.catalog().await?;
        copies::delay_compaction(&server, &copy.table).await;

        let (mut sweep_at, mut used_at) = (Instant::now(), Instant::now());
        while used_at.elapsed() < IDLE_TIMEOUT {
            let mut changed = pin!(copy.cuts.changed.notified());
            changed.as_mut().enable();

            self.waiting.extend(std::iter::from_fn(|| applications.try_recv().ok()));
            self.follow_catalog(&log.current());
            let has_advanced = self.advance()?;
            self.admit();

            if Instant::now() >= sweep_at {
                sweep_at = Instant::now() + SWEEP_INTERVAL;
                if self.sweep() {
                    used_at = Instant::now();
                    *lock(&copy.read_at) = used_at;
                }
            }
            tokio::select! {
                () = tokio::task::yield_now(), if has_advanced => {}
                () = changed => {}
                () = sleep_until(sweep_at) => {}
                application = applications.recv() => self.waiting.extend(application),
            }
        }
        Ok(())
    }

    /// A view that is replaced gets another cut topic.
    fn follow_catalog(&mut self, state: &State) {
        if self.cut_topic.1 != Some(state.sequence()) {
            let tables = state.catalog.collections().filter(|it| it.topic == self.copy.table.topic);
            let mut origins = tables.filter_map(|table| Origin::of(&self.server, state, table));
            let origin = origins.find(|origin| origin.source.token == self.copy.cuts.token);
            self.cut_topic = (origin.map(|it| cut_topic(&self.server, it)), Some(state.sequence()));
        }
    }

    /// Returns whether the feed has subscribers.
    fn sweep(&mut self) -> bool {
        if let Some(current) = &self.current {
            self.groups.iter_mut().for_each(|group| group.sweep(current.point));
        }
        self.groups.retain(|group| !group.is_empty());
        self.waiting.retain(|application| !application.reply.is_closed());
        !self.groups.is_empty() || !self.waiting.is_empty()
    }

    /// The next committed state that the copy has, with its end.
    fn next_state(&self, topic_id: [u8; 16], version: &Version) -> Option<(i64, Snapshot)> {
        let is_new = |end: &i64| self.current.as_ref().is_none_or(|it| *end > it.point.end);
        if self.copy.cuts.token.is_empty() {
            let end = Some(version.stable_position()).filter(is_new)?;
            return Some((end, version.at(end, |_| false).ok()?));
        }

        let timeline = lock(&self.copy.cuts.timeline);
        let relation = Relation { topic_id, cut_topic: Some(self.cut_topic.0.as_deref()?) };
        let ends = || timeline.iter().flat_map(|it| it.ends(relation));
        let mut pending = Vec::from_iter(ends().rev().take_while(is_new));
        pending.dedup();
        if self.current.is_some() && pending.len() <= MAX_PENDING_COMMITS {
            pending.reverse();
        }

        let is_marker =
            |offset| ends().rev().take_while(|end| *end >= offset).any(|it| it == offset);
        pending.into_iter().find_map(|end| Some((end, version.at(end, is_marker).ok()?)))
    }

    /// Makes the subscribers apply again. Their positions then show whether they can continue.
    fn reset(&mut self) {
        (self.current, self.groups) = Default::default();
    }

    /// Sends the next commit, and returns whether there was one.
    fn advance(&mut self) -> Result<bool> {
        let (table, status) = (&self.copy.table, lock(&self.copy.status).clone());
        let (topic_id, version) = match status {
            Status::Ready { topic_id, version } => (topic_id, version),
            Status::Building => {
                self.reset();
                return Ok(false);
            }
            Status::Partitioned => return Err(partitioned(table)),
            Status::Failed(cause) => {
                let (name, cause) = (&table.name, cause.trim_end_matches('.'));
                return Err(Failure::unavailable(format!(
                    "This server has no copy of {name}: {cause}."
                )));
            }
        };

        if self.current.as_ref().is_some_and(|it| !version.continues(&it.snapshot)) {
            self.reset();
        }
        let Some((end, snapshot)) = self.next_state(topic_id, &version) else {
            // A quiet relation must not keep the files that a merge has replaced.
            if let Some(current) = &mut self.current
                && let Ok(same) = version.at(current.point.end, |_| false)
            {
                current.snapshot = same;
            }
            return Ok(false);
        };
        let earlier = self.current.as_ref().and_then(|it| snapshot.earlier(it.point.end));
        if earlier.is_none() {
            self.reset();
        }

        let (mut digest, digests) =
            self.current.take().map(|it| (it.point.digest, it.digests)).unwrap_or_default();
        let read = block_in_place(|| {
            let mut diff = snapshot.diff_from(&earlier.unwrap_or_else(|| snapshot.empty()))?;
            while let Some(change) = diff.next_change()? {
                digest = digest.wrapping_add(change.digest());
                self.groups.iter_mut().for_each(|group| group.offer(&change));
            }
            Ok(())
        });
        read.map_err(|error| copy_failure(&self.copy.table.name, error))?;

        let point = Point { topic_id, end, digest };
        self.groups.iter_mut().for_each(|group| group.commit(point));
        digests.insert(end, digest);
        self.current = Some(Current { point, snapshot, digests });
        Ok(true)
    }

    /// The end that a floor stands for, once its cut has been read.
    fn end_of(&self, floor: &Floor, topic_id: [u8; 16]) -> Option<i64> {
        let (topic, listed) = match floor {
            Floor::End(end) => return Some(*end),
            Floor::Cut(topic, listed) => (topic, *listed),
        };
        let timeline = lock(&self.copy.cuts.timeline);
        let timeline = timeline.as_ref().filter(|it| it.position(topic) >= Some(listed))?;
        timeline.ends(Relation { topic_id, cut_topic: Some(topic) }).next_back()
    }

    fn admit(&mut self) {
        let Some(current) = self.current.clone() else { return };
        for mut application in std::mem::take(&mut self.waiting) {
            if let Some(end) = self.end_of(&application.floor, current.point.topic_id) {
                application.floor = Floor::End(end);
            }
            match &application.floor {
                Floor::End(end) if *end <= current.point.end => self.add(application, &current),
                // The subscriber applies again, with the present catalog.
                Floor::Cut(topic, _) if self.cut_topic.0.as_ref() != Some(topic) => {}
                _ => self.waiting.push(application),
            }
        }
    }

    fn add(&mut self, application: Application, current: &Current) {
        let Application { input, index_keys, progress_interval, reply, .. } = application;
        let copy = Arc::clone(&self.copy);
        let admission = self.group_of(input).map(|group| Admission {
            copy,
            current: current.clone(),
            reader: Arc::clone(&group.reader),
            queue: group.add(index_keys, progress_interval),
        });
        let _ = reply.send(admission);
    }

    fn group_of(&mut self, input: RowInput) -> Result<&mut Group> {
        let known = self.groups.iter().position(|group| group.reader.input == input);
        let index = known.unwrap_or(self.groups.len());
        if known.is_none() {
            // The group outlives its first subscriber, and so must not have its credentials.
            let authorization = self.server.context.own_authorization();
            let host = QueryHost::new(&self.server, "subscriptions", authorization).as_host();
            let reader = block_in_place(|| RowReader::new(input, &host))?;
            self.groups.push(Group::new(Arc::new(reader)));
        }
        Ok(&mut self.groups[index])
    }
}
