//! The task of one subscription.
//!
//! It joins the relation's feed, catches up from its position to the feed's state, and then forwards
//! the feed's commits. It begins again whenever the feed drops it, the catalog changes or a table
//! has a gap. So a start, a reconnection, a full queue and a rebuilt copy are all the same case.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use headwater_table_copy::{RowChange, Snapshot};
use ring::digest::{Digest, SHA256, digest};
use tokio::sync::mpsc;
use tokio::task::block_in_place;
use tokio::time::{Instant, sleep, timeout_at};

use super::catch_up::{self, Changes};
use super::checks::{Check, TokenIssuer};
use super::feed::{Admission, Current};
use super::groups::Commit;
use super::keys::{Point, end_of};
use super::{Batch, Request, keys, shared};
use crate::catalog::owners::grants::MAX_AGE;
use crate::failure::{Failure, POSITION_LOST, Result, TOO_MANY_REQUESTS};
use crate::health::readers::Gap;
use crate::server::Call;
use crate::server::transient_queries::Registration;
use crate::statements::subscribe::{self, Plan};
use crate::transient::{copy_failure, indexed_records};

const RETRY_INTERVAL: Duration = Duration::from_millis(200);

pub(super) struct Subscriber {
    call: Call,
    request: Request,
    plan: Plan,
    check: Check,
    /// Identifies the reader and the query in the signatures of positions.
    scope: Digest,
    /// The position that the client has, or will have after the queued batches.
    position: Option<u128>,
    /// Whether the client has yet to get the rows at its first position.
    needs_snapshot: bool,
    sender: mpsc::Sender<Batch>,
}

fn position_lost() -> Failure {
    let message = "The changes after this position no longer exist, or it is one of another query \
                   or user. Subscribe again without it.";
    Failure::new(POSITION_LOST, message)
}

/// Accepts the number of a mark, and that of the changes before it.
fn parse_position(text: &str) -> Option<u128> {
    text.trim().parse::<u128>().ok().map(|number| number & !1)
}

impl Subscriber {
    pub(super) fn new(
        call: Call,
        request: Request,
        plan: Plan,
        sender: mpsc::Sender<Batch>,
    ) -> Result<Subscriber> {
        let as_of = request.statement.position(&request.parameters);
        let position = match (&request.last_position, as_of) {
            (Some(last), _) => Some(parse_position(last).unwrap_or(u128::MAX)),
            (None, Ok(None)) => None,
            (None, Ok(Some(text))) => Some(parse_position(text).ok_or_else(|| {
                Failure::statement(format!("\"{text:.80}\" is no mz_timestamp of a subscription."))
            })?),
            (None, Err(error)) => return Err(Failure::statement(error.message)),
        };

        let issuer = request.issuer.as_ref();
        let user = issuer.map_or(call.caller.name(), |issuer| &issuer.user);
        Ok(Subscriber {
            check: shared(&call.server).checks.of(&call, issuer, &plan.input.source),
            scope: digest(&SHA256, format!("{user:?} {}", plan.query.identity).as_bytes()),
            position,
            needs_snapshot: request.statement.sends_snapshot && request.last_position.is_none(),
            call,
            request,
            plan,
            sender,
        })
    }

    /// Returns why the subscription has ended.
    pub(super) async fn run(mut self, registration: Registration) -> Failure {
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
            let admission = Box::pin(self.join()).await?;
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

    /// Waits for the build of the copy and for a cut, and outlasts a short failure.
    async fn join(&mut self) -> Result<Admission> {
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
            match timeout_at(deadline, joined).await.map_err(late)? {
                _ if self.is_outdated() => {}
                Err(it) if it.status().is_server_error() && Instant::now() < retry_until => {
                    sleep(RETRY_INTERVAL).await;
                }
                outcome => return outcome,
            }
        }
    }

    async fn position_of(&self, point: Point) -> Result<u128> {
        Ok(keys(&self.call.server).await?.position(self.scope.as_ref(), point))
    }

    /// Runs work that reads the copy.
    async fn blocking<T>(&self, work: impl FnOnce() -> T) -> T {
        let _permit = shared(&self.call.server).threads.acquire().await;
        block_in_place(work)
    }

    /// The state of a position, if this reader got it and the copy still has the same rows there.
    async fn state_at(&self, position: u128, current: &Current) -> Result<Option<Snapshot>> {
        let end = end_of(position);
        let Some(earlier) = current.snapshot.earlier(end) else { return Ok(None) };

        let digest = self.blocking(|| catch_up::digest(current, &earlier, end)).await;
        let digest = digest.map_err(|error| copy_failure(&self.plan.input.source.name, error))?;
        let expected = self.position_of(Point { end, digest, ..current.point }).await?;
        Ok((expected == position).then_some(earlier))
    }

    async fn catch_up(&mut self, admission: &Admission) -> Result<()> {
        let Current { point, snapshot, .. } = &admission.current;
        let position = self.position_of(*point).await?;
        let may_restart = self.request.last_position.take().is_some();

        let (mut start, mut earlier) = (position, snapshot.clone());
        if let Some(own) = self.position {
            match self.state_at(own, &admission.current).await? {
                Some(state) => (start, earlier) = (own, state),
                None if may_restart => {
                    self.needs_snapshot = self.request.statement.sends_snapshot;
                    self.send(Batch { is_restart: true, ..Batch::default() }).await?;
                }
                None => return Err(position_lost()),
            }
        }

        if std::mem::take(&mut self.needs_snapshot) {
            let rows = self.blocking(|| self.rows_of(admission, &earlier)).await?;
            self.send_pages(admission, rows, 1, (start, true)).await?;
            self.mark(Batch { position: start, is_snapshot: true, ..Batch::default() }).await?;
            if start == position {
                return Ok(());
            }
        }
        for side in (0..2).filter(|_| start != position) {
            let changes = || catch_up::changes(&self.plan.input, earlier.clone(), snapshot.clone());
            self.send_pages(admission, self.blocking(changes).await, side, (position, false))
                .await?;
        }
        self.mark(Batch { position, ..Batch::default() }).await
    }

    fn rows_of(&self, admission: &Admission, state: &Snapshot) -> Result<Changes> {
        let Plan { input, host, .. } = &self.plan;
        let added = |record| RowChange { old: None, new: Some(record) };
        Ok(match indexed_records(&self.call, (&admission.copy, state), input, host)? {
            Some(records) => Box::new(records.map(move |record| record.map(added))),
            None => catch_up::changes(input, state.empty(), state.clone()),
        })
    }

    /// Sends the old rows of `changes` if `side` is 0, and otherwise the new ones.
    async fn send_pages(
        &self,
        admission: &Admission,
        mut changes: Changes,
        side: usize,
        (position, is_snapshot): (u128, bool),
    ) -> Result<()> {
        let query = (&*self.plan.input.source.name, &*admission.reader, &self.plan.query);
        while let Some(rows) =
            self.blocking(|| catch_up::next_page(&mut changes, query, side)).await?
        {
            if !rows.is_empty() {
                let (removed, added) =
                    if side == 0 { (rows, Vec::new()) } else { (Vec::new(), rows) };
                self.send(Batch { position, removed, added, is_snapshot, ..Batch::default() })
                    .await?;
            }
        }
        Ok(())
    }

    async fn forward(&mut self, Commit { point, changes, .. }: Commit) -> Result<()> {
        let mut batch = Batch { position: self.position_of(point).await?, ..Batch::default() };
        for change in &changes {
            let [old, new] = catch_up::result_of(&self.plan.query, change)?;
            batch.removed.extend(old);
            batch.added.extend(new);
        }
        self.mark(batch).await
    }

    async fn mark(&mut self, batch: Batch) -> Result<()> {
        self.position = Some(batch.position);
        self.send(Batch { is_marked: true, ..batch }).await
    }

    async fn send(&self, batch: Batch) -> Result<()> {
        let deadline = Instant::now() + self.setting("query.subscribe.max.idle.ms");
        let Ok(Ok(permit)) = timeout_at(deadline, self.sender.reserve()).await else {
            // It names no position, because a driver discards the rows of a statement that fails.
            let message = "The client has not read its subscription for too long \
                           (headwater.sql.query.subscribe.max.idle.ms). Resume it at its last mark.";
            return Err(Failure::new(TOO_MANY_REQUESTS, message));
        };

        // A gap does not concern a state that was chosen before it.
        self.require_checks().await?;
        permit.send(batch);
        Ok(())
    }
}
