//! Waits until the copies of some relations have one state of their source.

use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use headwater_client::admin::IsolationLevel;
use headwater_sql::{Collection, SourceOrSink};
use headwater_table_copy::{Absence, Relation, Snapshot, State, Timeline, Unreadable, Version};
use tokio::time::{Instant, timeout};

use super::SeenStates;
use crate::copies::{self, only_partition};
use crate::failure::{Failure, SNAPSHOT_LOST};
use crate::mutex::lock;
use crate::server::Call;
use crate::server::copies::{LocalCopy, SourceCuts, Status};
use crate::topics::offsets;
use crate::transient::copied::CopyRead;

/// How long a statement waits for a state that is better than one that it could read: for the cut
/// after a table's last records, or for one that the other views have too.
const GRACE: Duration = Duration::from_secs(1);
/// How long a view alone waits for its copy, instead of being read from its state store.
const VIEW_BUILD_WAIT: Duration = Duration::from_secs(2);
const CHECK_INTERVAL: Duration = Duration::from_millis(100);

pub(super) enum Goal {
    /// The latest state, which must not precede the position `floor`.
    Latest {
        floor: i64,
        suits_other_views: bool,
    },
    Exactly(State),
}

pub(super) struct Found {
    pub reads: Vec<CopyRead>,
    pub state: State,
    /// The position from which on the relations have been as they are read.
    pub since: i64,
    /// The goal's floor, or the latest position if that is lower.
    pub floor: i64,
}

/// The relation that keeps a statement from having a state.
pub(super) struct Missing {
    name: String,
    pub reason: Reason,
    /// Whether waiting is useless.
    is_final: bool,
}

pub(super) enum Reason {
    Building,
    /// The brokers or the copy have failed, with this message.
    Unavailable(String),
    Partitioned,
    /// No cut has the relation.
    WithoutCut,
    ViewBehind,
    CopyBehind,
    Expired,
}

impl Missing {
    pub(super) fn failure(self, source: &SourceOrSink, is_first_read: bool) -> Failure {
        let (name, source) = (self.name, &source.name);
        let cause = match self.reason {
            Reason::Expired | Reason::WithoutCut if !is_first_read => {
                let message = format!(
                    "{name} cannot be read at the state of the source {source} that this \
                     transaction has. Repeat the transaction."
                );
                return Failure::new(SNAPSHOT_LOST, message);
            }
            Reason::Building => "This server is still building its copy. Try again.".to_owned(),
            Reason::Unavailable(cause) => {
                format!("This server has no copy of it: {}.", cause.trim_end_matches('.'))
            }
            Reason::Partitioned => "Its topic has several partitions.".to_owned(),
            Reason::WithoutCut | Reason::Expired => "It is within a snapshot or a large \
                transaction, or its source is catching up. See SHOW SOURCES."
                .to_owned(),
            Reason::ViewBehind => "The view is behind. See SHOW VIEWS.".to_owned(),
            Reason::CopyBehind => "This server's copy is behind its topic. Try again.".to_owned(),
        };
        Failure::unavailable(format!(
            "{name} has no state in common with the other relations of the source {source}. {cause}"
        ))
    }
}

struct Member<'a> {
    table: &'a Collection,
    cut_topic: Option<&'a str>,
    copy: Arc<LocalCopy>,
}

/// A member whose copy is ready.
struct Ready<'a> {
    member: &'a Member<'a>,
    relation: Relation<'a>,
    version: Version,
}

impl Member<'_> {
    fn missing(&self, reason: Reason, is_final: bool) -> Missing {
        Missing { name: self.table.name.clone(), reason, is_final }
    }
}

impl Ready<'_> {
    fn read_at(&self, timeline: &Timeline, end: i64) -> Result<Snapshot, Unreadable> {
        self.version.at(end, |offset| timeline.ends(self.relation).any(|end| end == offset))
    }
}

/// What a statement has found at its start, and must not fall behind.
struct Demand {
    /// The position of the source's latest state.
    latest: i64,
    /// The end of each member in its latest cut.
    ends: Vec<i64>,
    /// The cut topics of the views that have kept up with the source.
    current_views: Vec<String>,
}

pub(super) struct Search<'a> {
    call: &'a Call,
    cuts: Arc<SourceCuts>,
    members: Vec<Member<'a>>,
    goal: Goal,
    is_paused: bool,
    /// The last stable offsets of the tables, and of the cut topics that have been listed.
    listed: BTreeMap<String, i64>,
    demand: Option<Demand>,
    /// The time from which on all copies were built.
    began: Instant,
}

impl<'a> Search<'a> {
    /// `is_paused` concerns the first relation.
    pub(super) fn new(
        call: &'a Call,
        source: &SourceOrSink,
        relations: &[(&'a Collection, Option<&'a str>)],
        goal: Goal,
        is_paused: bool,
    ) -> Search<'a> {
        let cuts = copies::cuts_of(&call.server, source);
        let members = relations.iter().map(|&(table, cut_topic)| Member {
            table,
            cut_topic,
            copy: copies::copy_of(&call.server, &cuts, table),
        });
        let (members, listed, began) = (members.collect(), BTreeMap::new(), Instant::now());
        Search { call, cuts, members, goal, is_paused, listed, demand: None, began }
    }

    /// Whether the statement can do without a state of the source.
    pub(super) fn is_alone(&self) -> bool {
        self.members.len() == 1 && matches!(self.goal, Goal::Latest { .. })
    }

    fn setting(&self, name: &str) -> Duration {
        Duration::from_millis(self.call.server.context.settings().size(name) as u64)
    }

    pub(super) async fn run(&mut self) -> Result<Found, Missing> {
        let (cuts, wait) = (Arc::clone(&self.cuts), self.setting("query.state.wait.ms"));
        loop {
            let mut changed = pin!(cuts.changed.notified());
            changed.as_mut().enable();

            let listed = timeout(wait.max(GRACE), self.list()).await;
            let listed = listed.unwrap_or_else(|_| Err(Failure::unavailable("no broker responds")));
            listed.map_err(|it| self.members[0].missing(Reason::Unavailable(it.message), true))?;

            let missing = match self.attempt() {
                Ok(found) => return Ok(found),
                Err(missing) => missing,
            };
            if let Reason::Building = missing.reason {
                self.began = Instant::now();
            }

            let has_waited = self.began.elapsed() > wait.max(GRACE + CHECK_INTERVAL);
            // A table without a cut is read at its end, which its copy is about to reach.
            let is_catching_up = matches!(missing.reason, Reason::WithoutCut)
                && self.listed.contains_key(&self.members[0].table.topic)
                && self.read_alone().is_none();
            if missing.is_final && !is_catching_up
                || has_waited
                || self.call.server.context.is_stopping()
            {
                return Err(missing);
            }
            let _ = timeout(CHECK_INTERVAL, changed).await;
        }
    }

    fn cut_topics(&self) -> impl Iterator<Item = &str> {
        self.members.iter().filter_map(|member| member.cut_topic).chain([&*self.cuts.cut_topic])
    }

    /// Lists the ends of the topics that are known to exist, unless that has been done.
    async fn list(&mut self) -> Result<(), Failure> {
        let mut topics = Vec::new();
        if let (Some(timeline), Goal::Latest { .. }) = (&*lock(&self.cuts.timeline), &self.goal) {
            let is_table = |it: &&Member<'_>| {
                it.cut_topic.is_none() && matches!(*lock(&it.copy.status), Status::Ready { .. })
            };
            topics.extend(self.cut_topics().filter(|topic| timeline.position(topic).is_some()));
            topics.extend(self.members.iter().filter(is_table).map(|it| &*it.table.topic));
        }
        topics.retain(|topic| !self.listed.contains_key(*topic));
        if topics.is_empty() {
            return Ok(());
        }

        let partitions = Vec::from_iter(topics.into_iter().map(only_partition));
        let admin = self.call.server.context.clients().admin()?;
        let ends = offsets::ends(&admin, partitions, IsolationLevel::ReadCommitted).await?;
        self.listed.extend(ends.into_iter().map(|(partition, end)| (partition.topic, end)));
        self.demand = None;
        Ok(())
    }

    fn ready<'m>(&self, member: &'m Member<'m>) -> Result<Ready<'m>, Missing> {
        let status = lock(&member.copy.status).clone();
        match status {
            Status::Ready { topic_id, versions } => {
                let relation = Relation { topic_id, cut_topic: member.cut_topic };
                Ok(Ready { member, relation, version: versions[0].clone() })
            }
            Status::Building => {
                let build_time = member.copy.began.elapsed();
                // A transaction that began without a state could read no other relation.
                let is_transaction =
                    matches!(self.goal, Goal::Latest { suits_other_views: true, .. });
                let has_waited =
                    self.call.received_at.elapsed() > self.setting("query.build.wait.ms");
                let wait = self.setting("query.state.wait.ms");
                let is_final = match member.cut_topic {
                    _ if !self.is_alone() || is_transaction => has_waited,
                    Some(_) => build_time > VIEW_BUILD_WAIT,
                    // A scan would end after the build. But it keeps an HTTP connection alive.
                    None if self.call.extensions.get::<SeenStates>().is_some() && !has_waited => {
                        lock(&member.copy.advanced_at).elapsed() > wait
                    }
                    None => build_time > wait,
                };
                Err(member.missing(Reason::Building, is_final))
            }
            Status::Partitioned => Err(member.missing(Reason::Partitioned, true)),
            Status::Failed(cause) => {
                Err(member.missing(Reason::Unavailable(cause), self.is_alone()))
            }
        }
    }

    fn attempt(&mut self) -> Result<Found, Missing> {
        let ready = self.members.iter().map(|member| self.ready(member));
        let ready = ready.collect::<Result<Vec<_>, _>>()?;
        let not_yet = || self.members[0].missing(Reason::CopyBehind, false);

        let timeline = lock(&self.cuts.timeline);
        let timeline = timeline.as_ref().ok_or_else(not_yet)?;
        let (floor, suits_other_views) = match &self.goal {
            Goal::Exactly(state) => return self.read(timeline, &ready, state, 0),
            Goal::Latest { floor, suits_other_views } => (*floor, *suits_other_views),
        };

        let has_read = |topic: &str| {
            timeline
                .position(topic)
                .is_none_or(|at| self.listed.get(topic).is_some_and(|end| at >= *end))
        };
        let is_listed =
            |it: &Member<'_>| it.cut_topic.is_some() || self.listed.contains_key(&it.table.topic);
        if !self.cut_topics().all(has_read) || !self.members.iter().all(is_listed) {
            return Err(not_yet());
        }

        let now_ms = self.call.server.copies.now_ms();
        let demand = self.demand.take().unwrap_or_else(|| Demand {
            latest: timeline.states().next().map_or(0, |state| state.position),
            ends: ready
                .iter()
                .map(|it| timeline.ends(it.relation).next_back().unwrap_or(0))
                .collect(),
            current_views: match suits_other_views {
                true => timeline.current_views(GRACE.as_millis() as i64, now_ms),
                false => Vec::new(),
            },
        });
        let found = self.read_latest(timeline, &ready, &demand, floor.min(demand.latest));
        self.demand = Some(demand);
        found
    }

    /// Tries the states from the latest to the oldest. The error is that of the latest.
    fn read_latest(
        &self,
        timeline: &Timeline,
        ready: &[Ready<'_>],
        demand: &Demand,
        floor: i64,
    ) -> Result<Found, Missing> {
        let is_patient = self.began.elapsed() < GRACE;
        let is_old = |state: &State| {
            let mut ends = ready.iter().map(|it| timeline.end_at(it.relation, state).ok());
            let is_lower = |least: &i64| ends.next().flatten().is_some_and(|end| end < *least);
            state.position < floor || demand.ends.iter().any(is_lower)
        };

        let mut first_error = None;
        for state in timeline.states().take_while(|state| !is_old(state)) {
            let has_state = |topic: &String| timeline.has_view_at(topic, state);
            let suits_others = demand.current_views.is_empty()
                || state.position >= demand.latest && demand.current_views.iter().all(has_state);

            let error = match self.read(timeline, ready, state, floor) {
                Ok(_)
                    if is_patient && !suits_others
                        || self.has_table_ahead(timeline, ready, state) =>
                {
                    self.members[0].missing(Reason::CopyBehind, false)
                }
                Ok(found) => return Ok(found),
                Err(missing) => missing,
            };
            first_error.get_or_insert(error);
        }
        Err(first_error.unwrap_or_else(|| match timeline.states().next() {
            // The cut of a view has arrived before that of the source.
            Some(_) => self.members[0].missing(Reason::CopyBehind, false),
            None => self.members[0].missing(Reason::WithoutCut, self.is_alone()),
        }))
    }

    /// Whether to wait for the cut after `state`. One that has not come in time for one statement
    /// delays no other.
    fn awaits_next_cut(&self, member: &Member<'_>, state: &State) -> bool {
        let stalled_at = &member.copy.stalled_at;
        if self.began.elapsed() > GRACE {
            stalled_at.store(state.position, Ordering::Relaxed);
        }
        stalled_at.load(Ordering::Relaxed) != state.position
    }

    /// Whether a table had records after `state` at the start, whose cut is worth waiting for.
    fn has_table_ahead(&self, timeline: &Timeline, ready: &[Ready<'_>], state: &State) -> bool {
        let mut tables = ready.iter().filter(|it| it.member.cut_topic.is_none());
        tables.any(|Ready { member, relation, .. }| {
            // One offset after a cut is its transaction marker.
            let listed = self.listed[&member.table.topic];
            timeline.end_at(*relation, state).is_ok_and(|end| end + 1 < listed)
                && self.awaits_next_cut(member, state)
        })
    }

    fn read(
        &self,
        timeline: &Timeline,
        ready: &[Ready<'_>],
        state: &State,
        floor: i64,
    ) -> Result<Found, Missing> {
        let is_fixed = matches!(self.goal, Goal::Exactly(_));
        let is_hopeless = |cut_topic: &str| {
            let lag_ms = timeline.lag_ms(cut_topic, self.call.server.copies.now_ms());
            self.is_paused || lag_ms > self.setting("query.state.wait.ms").as_millis() as i64
        };

        let (mut reads, mut since) = (Vec::new(), 0);
        for it @ Ready { member, relation, .. } in ready {
            let end = timeline.end_at(*relation, state).map_err(|absence| {
                match (absence, member.cut_topic) {
                    (Absence::Skipped, Some(_)) if is_fixed => {
                        member.missing(Reason::Expired, true)
                    }
                    (_, None) => member.missing(Reason::WithoutCut, is_fixed || self.is_alone()),
                    (_, Some(topic)) if timeline.ends(*relation).next().is_none() => {
                        member.missing(Reason::WithoutCut, self.is_alone() && is_hopeless(topic))
                    }
                    (_, Some(topic)) => {
                        member.missing(Reason::ViewBehind, self.is_alone() && is_hopeless(topic))
                    }
                }
            })?;

            let snapshot = it.read_at(timeline, end).map_err(|unreadable| match unreadable {
                Unreadable::NotYet => member.missing(Reason::CopyBehind, false),
                Unreadable::Expired => {
                    let has_waited = self.is_alone() && !self.awaits_next_cut(member, state);
                    member.missing(Reason::Expired, is_fixed || has_waited)
                }
            })?;
            reads.push(CopyRead::new(Arc::clone(&member.copy), snapshot));
            since = since.max(timeline.unchanged_since(*relation, state));
        }
        Ok(Found { reads, state: state.clone(), since, floor })
    }

    /// The only relation without regard to cuts, if it is a table whose copy is current.
    pub(super) fn read_alone(&self) -> Option<CopyRead> {
        let member = &self.members[0];
        let Ready { version, .. } = self.ready(member).ok()?;
        let is_current = version.position() >= *self.listed.get(&member.table.topic)?;

        let snapshot = version.at(version.position(), |_| false).ok().filter(|_| is_current)?;
        Some(CopyRead::new(Arc::clone(&member.copy), snapshot))
    }
}
