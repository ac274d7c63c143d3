//! The task of one subscription.
//!
//! It joins the relation's feed, catches up from its position to the feed's state, and then forwards
//! the feed's commits. It begins again whenever the feed drops it, the catalog changes or a table
//! has a gap. So a start, a reconnection, a full queue and a rebuilt copy are all the same case.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use headwater_sql::Row;
use ring::digest::{Digest, SHA256, digest};
use tokio::sync::mpsc;
use tokio::task::block_in_place;
use tokio::time::{Instant, sleep, timeout, timeout_at};

use super::audience::Admission;
use super::catch_up::{self, Changes};
use super::checks::Check;
use super::groups::Commit;
use super::position::{Point, Position};
use super::tokens::{CountedStream, TokenIssuer};
use super::{Batch, Request, keys, position_lost, shared, stream};
use crate::catalog::owners::grants::MAX_AGE;
use crate::failure::{Failure, POSITION_LOST, Result, TOO_MANY_REQUESTS};
use crate::health::readers::Gap;
use crate::server::Call;
use crate::server::transient_queries::Registration;
use crate::statements::subscribe::{self, Plan};

const RETRY_INTERVAL: Duration = Duration::from_millis(200);

pub(super) struct Subscriber {
    call: Call,
    request: Request,
    plan: Plan,
    check: Check,
    /// Identifies the reader and the query in the signatures of positions.
    scope: Digest,
    /// The position that the client has, or will have after the queued batches.
    position: Option<Position>,
    /// Whether the client has yet to get the rows at its first position.
    needs_snapshot: bool,
    sender: mpsc::Sender<Box<Batch>>,
    _counted: Option<CountedStream>,
}

impl Subscriber {
    pub(super) fn new(
        call: Call,
        request: Request,
        plan: Plan,
        sender: mpsc::Sender<Box<Batch>>,
    ) -> Result<Subscriber> {
        let as_of = request.statement.position(&request.parameters);
        let position = match (&request.last_position, as_of) {
            (Some(last), _) => Some(Position::parse(last).unwrap_or_default()),
            (None, Ok(None)) => None,
            (None, Ok(Some(text))) => Some(Position::parse(text).ok_or_else(|| {
                Failure::statement(format!("\"{text:.80}\" is no mz_timestamp of a subscription."))
            })?),
            (None, Err(error)) => return Err(Failure::statement(error.message)),
        };

        let (issuer, user) = (request.issuer.as_ref(), request.user(&call));
        let scope = digest(&SHA256, format!("{user:?} {}", plan.query.identity).as_bytes());
        let (shared, query) = (shared(&call.server), (&*plan.input.source.topic, scope));
        let counted = issuer.map(|it| shared.token_streams.count(&call.server, it, query));
        Ok(Subscriber {
            _counted: counted.transpose()?,
            check: shared.checks.of(&call, issuer, &plan),
            scope,
            position,
            needs_snapshot: request.statement.sends_snapshot && request.last_position.is_none(),
            call,
            request,
            plan,
            sender,
        })
    }

    /// Returns why the subscription has ended. Without the box, its future would have `self` twice.
    pub(super) async fn run(mut self: Box<Self>, registration: Registration) -> Failure {
        let (server, sender) = (Arc::clone(&self.call.server), self.sender.clone());
        let time_left = self.request.issuer.as_ref().map(TokenIssuer::time_left);
        tokio::select! {
            Err(failure) = self.follow() => failure,
            () = sender.closed() => Failure::unavailable("The client has left."),
            () = server.context.until_stopping() => Failure::unavailable("The server is stopping."),
            () = registration.cancel.cancelled() => Failure::statement("The query was terminated."),
            () = sleep(time_left.unwrap_or_default()), if time_left.is_some() => TokenIssuer::expiry(),
        }
    }

    async fn follow(&mut self) -> Result<Infallible> {
        loop {
            Box::pin(self.outlast_gap()).await?;
            let Some(admission) = Box::pin(self.join()).await? else { continue };
            Box::pin(self.catch_up(&admission)).await?;

            // A state would keep the copy's files on the disk.
            let Admission { mut queue, .. } = { admission };
            while let Some(commit) = queue.next().await
                && self.require_checks().await?.is_none()
                && !self.is_outdated()
            {
                self.forward(commit).await?;
            }
        }
    }

    fn setting(&self, name: &str) -> Duration {
        Duration::from_millis(self.call.server.context.settings().size(name) as u64)
    }

    async fn require_checks(&self) -> Result<Option<Gap>> {
        self.check.require(&self.call, self.request.issuer.as_ref(), &self.plan).await
    }

    /// Sends nothing while a table has a gap, because its topic then has rows of several moments. An
    /// open gap gets some time, in which its source can begin the repair.
    async fn outlast_gap(&self) -> Result<()> {
        let (began, mut repairing_at) = (Instant::now(), Instant::now());
        while let Some(Gap { is_being_repaired, explanation }) = self.require_checks().await? {
            if is_being_repaired {
                repairing_at = Instant::now();
            }

            let wait = self.setting("query.state.wait.ms");
            if repairing_at.elapsed() > wait
                || began.elapsed() > wait + self.setting("query.build.wait.ms")
            {
                let name = &self.plan.input.source.name;
                return Err(Failure::statement(format!(
                    "The rows of {name} may differ from its database. {explanation} Resume the \
                     subscription when the gap has ended."
                )));
            }
            sleep(MAX_AGE).await;
        }
        Ok(())
    }

    /// Whether the catalog has changed since the query was planned.
    fn is_outdated(&self) -> bool {
        let log = self.call.server.catalog.get();
        log.is_some_and(|log| log.current().sequence() != self.plan.state.sequence())
    }

    async fn plan_again(&mut self) -> Result<()> {
        let Request { statement, parameters, session, .. } = &self.request;
        let planned = subscribe::plan(&self.call, session, &statement.query, parameters, None);
        let plan = Box::pin(planned).await?;

        let [old, new] = [&self.plan, &plan].map(|it| (&it.query.identity, &it.input.source.name));
        if old != new {
            let message = "The definition of a relation or a function in the query has changed. \
                           Subscribe again without a position.";
            return Err(Failure::new(POSITION_LOST, message));
        }
        self.plan = plan;
        Ok(())
    }

    async fn until_gap(&self) -> Result<()> {
        loop {
            sleep(MAX_AGE).await;
            if self.require_checks().await?.is_some() {
                return Ok(());
            }
        }
    }

    /// Waits for the build of the copy and for a cut, and outlasts a short failure. Returns `None` if
    /// it finds a gap, during which there is no cut.
    async fn join(&mut self) -> Result<Option<Admission>> {
        let (server, began) = (Arc::clone(&self.call.server), Instant::now());
        let retry_until = began + self.setting("query.state.wait.ms");
        let deadline = retry_until + self.setting("query.build.wait.ms");
        loop {
            if self.is_outdated() {
                self.plan_again().await?;
            }

            let Plan { state, input, query, .. } = &self.plan;
            let interval = self.request.progress_interval;
            let joined =
                shared(&server).feeds.join(&server, (state, &input.source), query, interval);
            let late = |_| {
                Failure::unavailable(format!(
                    "This server has no current state of {}. See SHOW SOURCES and SHOW VIEWS.",
                    input.source.name
                ))
            };
            let outcome = tokio::select! {
                outcome = timeout_at(deadline, joined) => outcome.map_err(late)?,
                found = self.until_gap() => return found.map(|()| None),
            };
            match outcome {
                _ if self.is_outdated() => {}
                Err(it) if it.status().is_server_error() && Instant::now() < retry_until => {
                    sleep(RETRY_INTERVAL).await;
                }
                outcome => return outcome.map(Some),
            }
        }
    }

    async fn position_of(&self, point: &Point) -> Result<Position> {
        Ok(keys(&self.call.server).await?.position(self.scope, point))
    }

    /// Runs work that reads the copy.
    async fn blocking<T>(&self, work: impl FnOnce() -> T) -> T {
        let _permit = shared(&self.call.server).threads.acquire().await;
        block_in_place(work)
    }

    /// The state of a position, if this reader got it and the changes after it still exist.
    async fn point_at(&self, position: &Position, joined: &Admission) -> Result<Option<Point>> {
        let Some(ends) = position.ends().filter(|it| joined.point.includes(it)) else {
            return Ok(None);
        };
        let mut point = Point { ends, ..joined.point.clone() };

        if let Some(rows) = &joined.rows {
            let Some(earlier) = rows.earlier(&point) else { return Ok(None) };
            let digest = || rows.digest_at(joined.point.digest, (&point.ends, &earlier));
            point.digest = self.blocking(digest).await?;
        } else if point != joined.point && !self.log().await?.continues(&point) {
            return Ok(None);
        }
        Ok((self.position_of(&point).await? == *position).then_some(point))
    }

    async fn log(&self) -> Result<stream::Log> {
        stream::Log::of(&self.call.server, &self.plan.input.source).await
    }

    async fn catch_up(&mut self, joined: &Admission) -> Result<()> {
        let may_restart = self.request.last_position.take().is_some();
        let mut start = joined.point.clone();
        if let Some(own) = &self.position {
            match self.point_at(own, joined).await? {
                Some(point) => start = point,
                None if may_restart => {
                    self.needs_snapshot = self.request.statement.sends_snapshot;
                    self.send(Batch { is_restart: true, ..Batch::default() }).await?;
                }
                None => return Err(position_lost()),
            }
        }

        let rows = joined.rows.as_ref().map(|rows| {
            (rows.earlier(&start).expect("the copy has the state of a valid position"), rows)
        });
        if std::mem::take(&mut self.needs_snapshot) {
            let position = self.position_of(&start).await?;
            if let Some((earlier, _)) = &rows {
                let rows = self.blocking(|| earlier.selected(&self.call, &self.plan)).await?;
                self.send_pages(joined, rows, 1, (&position, true)).await?;
            } else {
                self.send_first_records(joined, &start, &position).await?;
            }
            self.mark(Batch { position, is_snapshot: true, ..Batch::default() }).await?;
            if start == joined.point {
                return Ok(());
            }
        }

        let Some((earlier, rows)) = rows else { return self.send_records(joined, start).await };
        let position = self.position_of(&joined.point).await?;
        for side in 0..2 {
            let changes = rows.selected_since(&earlier, &self.plan);
            self.send_pages(joined, changes, side, (&position, false)).await?;
        }
        self.mark(Batch { position, ..Batch::default() }).await
    }

    /// Sends the old rows of `changes` if `side` is 0, and otherwise the new ones.
    async fn send_pages(
        &self,
        joined: &Admission,
        mut changes: Changes,
        side: usize,
        (position, is_snapshot): (&Position, bool),
    ) -> Result<()> {
        let query = (&self.plan, &*joined.reader);
        while let Some(rows) =
            self.blocking(|| catch_up::next_page(&mut changes, query, side)).await?
        {
            if !rows.is_empty() {
                let (removed, added) =
                    if side == 0 { (rows, Vec::new()) } else { (Vec::new(), rows) };
                let position = position.clone();
                self.send(Batch { position, removed, added, is_snapshot, ..Batch::default() })
                    .await?;
            }
        }
        Ok(())
    }

    /// Reads the next rows of a stream, and moves `next` past them.
    async fn read_page(
        &self,
        joined: &Admission,
        next: &mut Point,
        goal: &Point,
    ) -> Result<Vec<Row>> {
        let (server, query) = (&self.call.server, (&self.plan, &*joined.reader));
        let _permit = shared(server).stream_readers.acquire().await;
        let (rows, reached) = Box::pin(stream::Page::read(server, query, next, goal)).await?;
        *next = reached;
        Ok(rows)
    }

    /// Sends the records that a stream still has of the state `goal`, without a mark.
    async fn send_first_records(
        &self,
        joined: &Admission,
        goal: &Point,
        position: &Position,
    ) -> Result<()> {
        let mut next = self.log().await?.start_of(goal);
        while next != *goal {
            let (added, position) =
                (self.read_page(joined, &mut next, goal).await?, position.clone());
            self.send(Batch { position, added, is_snapshot: true, ..Batch::default() }).await?;
        }
        Ok(())
    }

    /// Sends the records of a stream from `next` on. Each page is a commit, so that a client makes
    /// progress however often it is interrupted.
    async fn send_records(&mut self, joined: &Admission, mut next: Point) -> Result<()> {
        loop {
            let added = self.read_page(joined, &mut next, &joined.point).await?;
            let position = self.position_of(&next).await?;
            self.mark(Batch { position, added, ..Batch::default() }).await?;
            if next == joined.point {
                return Ok(());
            }
        }
    }

    async fn forward(&mut self, Commit { point, changes, .. }: Commit) -> Result<()> {
        let mut batch = Batch { position: self.position_of(&point).await?, ..Batch::default() };
        for change in &changes {
            let [old, new] = catch_up::result_of(&self.plan.query, change)?;
            batch.removed.extend(old);
            batch.added.extend(new);
        }
        self.mark(batch).await
    }

    async fn mark(&mut self, batch: Batch) -> Result<()> {
        self.position = Some(batch.position.clone());
        self.send(Batch { is_marked: true, ..batch }).await
    }

    async fn send(&self, batch: Batch) -> Result<()> {
        let mut permit = self.sender.try_reserve().ok();
        if permit.is_none() {
            let wait = timeout(self.setting("query.subscribe.max.idle.ms"), self.sender.reserve());
            permit = Box::pin(wait).await.ok().and_then(|it| it.ok());
        }
        let Some(permit) = permit else {
            // It names no position, because a driver discards the rows of a statement that fails.
            let message = "The client has not read its subscription for too long \
                           (headwater.sql.query.subscribe.max.idle.ms). Resume it at its last mark.";
            return Err(Failure::new(TOO_MANY_REQUESTS, message));
        };

        // A gap does not concern a state that was chosen before it.
        self.require_checks().await?;
        permit.send(Box::new(batch));
        Ok(())
    }
}
