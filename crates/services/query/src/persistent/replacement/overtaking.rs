//! Brings a view's next query past the position of the earlier one, so that the switch publishes no
//! earlier state.
//!
//! Under load the earlier query is always a little ahead. So once the two are level, it is *held*:
//! paused by a command that names the next query. Any server can end a hold, and a hold ends by itself
//! if the next query is cancelled or does not arrive.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use headwater_sql::{Change, Completeness, ErrorPolicy, PersistentQuery, ViewFailures};
use tokio::time::{Instant, sleep, timeout};

use super::{RETRY_INTERVAL, Switcher, append_if, pause};
use crate::catalog::{Entry, State};
use crate::failure::{Failure, Result};
use crate::mutex::lock;
use crate::persistent::catch_up::{CatchUp, Ends, Goal};
use crate::persistent::failed_rows::completeness;
use crate::persistent::lineage::Lineage;
use crate::persistent::number;
use crate::properties;
use crate::server::Server;

/// The queries are level if the next one needs at most this much longer for the same input, besides
/// its commit intervals. A view that lags commits only every 3 seconds.
const MAX_LEAD: Duration = Duration::from_secs(5);
/// After this time, and the next query's commit intervals, a held query continues.
const HOLD_TIMEOUT: Duration = Duration::from_secs(30);

/// One uninterrupted pause of a query.
#[derive(Clone, PartialEq)]
pub(super) struct Standstill {
    id: String,
    restarts: u64,
}

impl Standstill {
    fn of(state: &State, id: &str) -> Option<Standstill> {
        let restarts = state.origins.get(id)?.restarts;
        state.catalog.query(id)?.paused.then(|| Standstill { id: id.to_owned(), restarts })
    }

    pub(super) fn lasts_in(&self, state: &State) -> bool {
        Standstill::of(state, &self.id).as_ref() == Some(self)
    }
}

/// The entry that pauses the query `id` for the next query `held_for`, or else resumes it.
fn hold_entry(state: &State, id: &str, held_for: Option<&str>) -> Result<Entry> {
    let command = Change::SetPaused(Some(id.to_owned()), held_for.is_some()).into();
    let entry = Entry::new(state, format!("query/`{id}`/hold"), &command)?;
    Ok(Entry { held_for: held_for.map(str::to_owned), ..entry })
}

/// Resumes a held query, unless its hold has ended.
async fn release(server: &Arc<Server>, hold: &Standstill) -> Result<()> {
    let is_held = |state: &State| state.holds.contains_key(&hold.id) && hold.lasts_in(state);
    append_if(server, is_held, |state| hold_entry(state, &hold.id, None)).await.map(drop)
}

/// Resumes a query whose hold serves no replacement any more.
pub(super) async fn release_abandoned(server: Arc<Server>, state: Arc<State>, id: String) {
    let Some(hold) = Standstill::of(&state, &id) else { return };
    while let Err(Failure { message, .. }) = release(&server, &hold).await {
        tracing::warn!(query = id, error = message, "cannot resume a view's query; retrying");
        sleep(RETRY_INTERVAL).await;
    }
}

impl Switcher {
    /// Returns once the query `earlier` has stopped, and the next one has passed its position. That
    /// stays true as long as the standstill lasts. `None` means that the attempt has to begin again.
    pub(super) async fn overtake(&self, earlier: &str) -> Result<Option<Standstill>> {
        let log = self.server.catalog().await?;
        let mut states = log.subscribe();

        let is_held = |state: &State| state.holds.get(earlier) == Some(&self.id);
        let is_decided = |state: &Arc<State>| is_held(state) || self.switch_in(state).is_some();
        let is_level = tokio::select! {
            () = self.await_level(earlier) => true,
            _ = states.wait_for(is_decided) => false,
        };
        if is_level {
            self.check_staging_topic().await?;
            let runs = |state: &State| {
                state.catalog.query(earlier).is_some_and(|it| !it.paused)
                    && state.catalog.query(&self.id).is_some_and(PersistentQuery::is_active)
            };
            append_if(&self.server, runs, |it| hold_entry(it, earlier, Some(&self.id))).await?;
        }

        let state = log.current();
        let Some(standstill) = Standstill::of(&state, earlier) else { return Ok(None) };
        let limit = match is_held(&state) {
            true => HOLD_TIMEOUT + self.commit_intervals(&state),
            false => Duration::MAX,
        };
        let has_passed = tokio::select! {
            outcome = timeout(limit, self.await_position_of(&state, earlier)) => outcome.is_ok(),
            _ = states.wait_for(|state| !standstill.lasts_in(state)) => return Ok(None),
        };

        let has_passed = has_passed && self.has_all_rows(&state).await?;
        if !has_passed {
            tracing::info!(query = self.id, "a view's next query has not caught up; trying again");
            release(&self.server, &standstill).await?;
        }
        Ok(has_passed.then_some(standstill))
    }

    /// Waits until the query of a view that inherits its topic has a complete result.
    pub(super) async fn await_first_result(&self) {
        let began = Instant::now();
        loop {
            match self.has_first_result().await {
                Ok(true) => return,
                Ok(false) => {}
                Err(Failure { message, .. }) => {
                    tracing::debug!(query = self.id, error = message, "cannot catch up yet");
                }
            }
            pause(began).await;
        }
    }

    async fn has_first_result(&self) -> Result<bool> {
        let state = self.server.catalog().await?.current();
        let Some(next) = state.catalog.query(&self.id).filter(|_| self.runs()) else {
            return Ok(false);
        };

        for input in next.plan.sources() {
            let lineage = Lineage::of(&state, &input.topic);
            if lineage.is_building() {
                return Ok(false);
            }
            for upstream in lineage.queries {
                self.catch_up().await_query(&state, upstream).await?;
            }
        }
        self.catch_up().await_query(&state, next).await?;
        Ok(self.runs() && self.has_all_rows(&state).await?)
    }

    fn catch_up(&self) -> CatchUp<'_> {
        CatchUp { server: &self.server, authorization: None, goal: Goal::Build }
    }

    /// The time that a record can wait for commits in all stages of the next query.
    fn commit_intervals(&self, state: &State) -> Duration {
        let Some(next) = state.catalog.query(&self.id) else { return Duration::ZERO };
        let properties = properties::effective(self.server.context.settings(), &next.properties);
        let interval_ms = number(&properties, "commit.interval.ms").unwrap_or(0);

        let running = self.server.persistent.get(&self.application).and_then(|it| it.running);
        let stages = running.map_or(1, |running| running.input_topics().len());
        Duration::from_millis(interval_ms.saturating_mul(stages) as u64)
    }

    /// Gives both queries the input that exists now, until the next one is no longer much slower. It
    /// never ends if that query is slower than its input, so the earlier one continues.
    async fn await_level(&self, earlier: &str) {
        let began = Instant::now();
        loop {
            match self.is_level(earlier).await {
                Ok(true) => return,
                Ok(false) => {}
                Err(Failure { message, .. }) => {
                    tracing::debug!(query = self.id, error = message, "cannot catch up yet");
                }
            }
            pause(began).await;
        }
    }

    async fn is_level(&self, earlier: &str) -> Result<bool> {
        let state = self.server.catalog().await?.current();
        let Some(earlier) = state.catalog.query(earlier).filter(|_| self.runs()) else {
            return Ok(false);
        };

        let (catch_up, no_limits) = (self.catch_up(), Ends::new());
        let mut next_is_done = pin!(self.await_next(&state, earlier, &no_limits));
        let lead = tokio::select! {
            outcome = &mut next_is_done => outcome.map(|()| Duration::ZERO)?,
            // A query that is paused or has failed has no lead.
            Ok(()) = catch_up.await_query(&state, earlier) => {
                let since = Instant::now();
                next_is_done.await.map(|()| since.elapsed())?
            }
        };
        let is_level = self.runs() && lead <= MAX_LEAD + self.commit_intervals(&state);
        Ok(is_level && self.has_all_rows(&state).await?)
    }

    /// Whether the next query can compute all its rows, or may leave them out. Otherwise the switch
    /// would publish an incomplete result, and the query's error says so.
    async fn has_all_rows(&self, state: &State) -> Result<bool> {
        let skips =
            |it: &PersistentQuery| ErrorPolicy::of_select(&it.properties) == ErrorPolicy::Skip;
        match completeness(&self.server, &self.application).await?.0 {
            Completeness::Failed(ViewFailures { count, example })
                if !state.catalog.query(&self.id).is_some_and(skips) =>
            {
                let (id, view) = (&self.id, &self.view.name);
                let error = format!(
                    "The query cannot compute {example} for some rows, now {count}. It replaces \
                     that of {view} when they change, and TERMINATE {id} cancels it."
                );
                lock(&self.server.switch_errors).insert(self.id.clone(), error);
                Ok(false)
            }
            _ => {
                lock(&self.server.switch_errors).remove(&self.id);
                Ok(true)
            }
        }
    }

    /// Waits until the next query has processed the input that exists now, up to `limits`. Committed
    /// offsets do not suffice, because a task can still hold the records that it reorders.
    async fn await_next(
        &self,
        state: &State,
        earlier: &PersistentQuery,
        limits: &Ends,
    ) -> Result<()> {
        let ended = || Failure::unavailable("The replacement has ended.");
        let next = state.catalog.query(&self.id).ok_or_else(ended)?;

        // A new input can be a view that lags behind the tables which the earlier query reads.
        let (catch_up, shared) = (self.catch_up(), earlier.plan.sources());
        for input in next.plan.sources() {
            if shared.iter().all(|it| it.topic != input.topic) {
                for upstream in Lineage::of(state, &input.topic).queries {
                    catch_up.await_query(state, upstream).await?;
                }
            }
        }
        catch_up.await_query_up_to(state, next, limits).await
    }

    async fn await_position_of(&self, state: &State, earlier: &str) {
        let began = Instant::now();
        loop {
            match self.pass(state, earlier).await {
                Ok(true) => return,
                Ok(false) => {}
                Err(Failure { message, .. }) => {
                    tracing::debug!(query = self.id, error = message, "cannot overtake yet");
                }
            }
            pause(began).await;
        }
    }

    /// Waits until the next query has processed all that the paused query `earlier` has. Returns false
    /// at once while that one still runs on a server.
    async fn pass(&self, state: &State, earlier: &str) -> Result<bool> {
        let group = self.server.name(&state.application(earlier));
        let Some(earlier) = state.catalog.query(earlier) else { return Ok(false) };
        if !self.runs() || !self.has_no_member(&group).await? {
            return Ok(false);
        }

        // This waits for a transaction that a lost server has left open.
        let offsets = self.server.context.clients().admin()?.list_group_offsets(&group).await?;
        let position = Ends::from_iter(offsets.into_iter().map(|(at, it)| (at, it.offset)));
        self.await_next(state, earlier, &position).await?;
        self.check_staging_topic().await?;
        Ok(self.runs())
    }

    fn runs(&self) -> bool {
        let instance = self.server.persistent.get(&self.application);
        instance.is_some_and(|it| it.has_started && it.error.is_none())
    }
}
