//! The subscribers of one feed. They apply at any time, and are admitted between two commits.

use std::sync::Arc;
use std::time::Duration;

use headwater_sql::{Row, RowInput, RowReader};
use headwater_table_copy::RowChange;
use tokio::sync::{mpsc, oneshot};
use tokio::task::block_in_place;
use tokio::time::{Instant, sleep_until};

use super::catch_up::CopiedRows;
use super::groups::{Group, Queue};
use super::position::Point;
use crate::engine::QueryHost;
use crate::failure::{Failure, Result};
use crate::server::Server;

const SWEEP_INTERVAL: Duration = Duration::from_millis(250);
/// How long a feed stays without subscribers. The next one would read a whole copy for its digest.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);

/// What a subscriber gets when it joins: a state, and the commits after it.
pub(super) struct Admission {
    pub point: Point,
    /// `None` for a stream, whose records stay in its topic.
    pub rows: Option<CopiedRows>,
    pub reader: Arc<RowReader>,
    pub queue: Queue,
}

pub(super) struct Application {
    pub input: RowInput,
    pub index_keys: Vec<Row>,
    pub progress_interval: Duration,
    pub floor: Floor,
    pub reply: oneshot::Sender<Result<Admission>>,
}

/// The oldest state with which a subscriber may begin. An older one could precede its position, or
/// have a row that was deleted before its grant.
pub(super) enum Floor {
    /// The last cut before this offset of a cut topic.
    Cut(String, i64),
    Ends(Vec<i64>),
}

pub(super) struct Audience {
    server: Arc<Server>,
    /// It needs no bound, because each subscriber has one application at a time.
    applications: mpsc::UnboundedReceiver<Application>,
    pub waiting: Vec<Application>,
    groups: Vec<Group>,
    sweep_at: Instant,
    /// The last sweep that has found a subscriber.
    pub used_at: Instant,
}

impl Audience {
    pub(super) fn new(server: Arc<Server>) -> (mpsc::UnboundedSender<Application>, Audience) {
        let (sender, applications) = mpsc::unbounded_channel();
        let ((waiting, groups), now) = (Default::default(), Instant::now());
        (sender, Audience { server, applications, waiting, groups, sweep_at: now, used_at: now })
    }

    pub(super) fn is_gone(&self) -> bool {
        self.used_at.elapsed() > IDLE_TIMEOUT
    }

    /// Waits for an application or for the next sweep.
    pub(super) async fn until_due(&mut self) {
        tokio::select! {
            () = sleep_until(self.sweep_at) => {}
            application = self.applications.recv() => self.waiting.extend(application),
        }
        self.waiting.extend(std::iter::from_fn(|| self.applications.try_recv().ok()));
    }

    /// Adds a change of the commit that is being read.
    pub(super) fn offer(&mut self, partition: usize, change: &RowChange) {
        self.groups.iter_mut().for_each(|group| group.offer(partition, change));
    }

    pub(super) fn commit(&mut self, point: &Point) {
        self.groups.iter_mut().for_each(|group| group.commit(point));
    }

    /// Makes the subscribers apply again. Their positions then show whether they can continue.
    pub(super) fn dismiss(&mut self) {
        self.groups.clear();
    }

    /// If it is due, repeats the mark for quiet subscribers, and forgets those that have left.
    pub(super) fn sweep(&mut self, point: Option<&Point>) {
        if Instant::now() < self.sweep_at {
            return;
        }
        self.sweep_at = Instant::now() + SWEEP_INTERVAL;

        if let Some(point) = point {
            self.groups.iter_mut().for_each(|group| group.sweep(point));
        }
        self.groups.retain(|group| !group.is_empty());
        self.waiting.retain(|application| !application.reply.is_closed());
        if !self.groups.is_empty() || !self.waiting.is_empty() {
            self.used_at = Instant::now();
        }
    }

    /// Admits the waiting subscribers whose floors the state has reached.
    pub(super) fn admit(&mut self, point: &Point, rows: Option<&CopiedRows>) {
        let is_reached =
            |it: &mut Application| matches!(&it.floor, Floor::Ends(ends) if point.includes(ends));
        for application in Vec::from_iter(self.waiting.extract_if(.., is_reached)) {
            let Application { input, index_keys, progress_interval, reply, .. } = application;
            let admission = self.group_of(input).map(|group| Admission {
                point: point.clone(),
                rows: rows.cloned(),
                reader: Arc::clone(&group.reader),
                queue: group.add(index_keys, progress_interval),
            });
            let _ = reply.send(admission);
        }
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

    /// Tells those that wait why the feed has ended. The others apply again.
    pub(super) fn fail(mut self, failure: &Failure) {
        self.applications.close();
        let unread = std::iter::from_fn(|| self.applications.try_recv().ok());
        for application in self.waiting.drain(..).chain(unread) {
            let _ = application.reply.send(Err(failure.clone()));
        }
    }
}
