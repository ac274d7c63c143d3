//! Repairs the publication while a task runs, and fills or reports the gaps.

use headwater_change_events::{SnapshotRequest, Timer, list};
use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::{Context, Fields};

use super::history::{Gap, History, MAX_STORED_TABLES};
use super::problems;
use crate::catalog::TableId;
use crate::incremental;
use crate::settings::{Settings, SnapshotMode};
use crate::setup::{Occasion, Setup};
use crate::task::Session;

const HISTORY: &str = "headwater_tables";

/// A change of the history. One offset must store it with the snapshots, and only then may the task fail.
#[derive(Default)]
pub struct Outcome {
    pub snapshots: Vec<SnapshotRequest>,
    pub failure: Option<ConnectError>,
}

pub struct Monitor {
    history: History,
    text: Option<String>,
    timer: Timer,
    pending: Option<Outcome>,
}

impl Monitor {
    /// `continued` is the offset from which the task continues, if it does.
    pub fn new(settings: &Settings, continued: Option<&Fields>) -> Self {
        let text = continued.and_then(|offset| offset.text(HISTORY));
        Self {
            history: text.and_then(History::parse).unwrap_or_default(),
            text: text.map(str::to_owned),
            timer: Timer::new(settings.common.duration("status.update.interval.ms")),
            pending: None,
        }
    }

    pub fn add_to_offset(&self, offset: Fields) -> Fields {
        self.text.iter().fold(offset, |offset, text| offset.with(HISTORY, text.as_str()))
    }

    /// For a task that does not continue a stream. Gaps since an interrupted snapshot are handled when the stream starts.
    pub async fn prepare(&mut self, session: &mut Session) -> Result<()> {
        let Session { settings, catalog, context, .. } = session;
        let mut setup = Setup::read(catalog, settings).await?;
        setup.apply(catalog, Occasion::Start, context).await?;
        if self.history.is_empty() {
            self.history.observe(&setup);
            self.store(context);
        }
        Self::report(&setup, context)
    }

    /// Checks the publication if that is due.
    pub async fn poll(&mut self, session: &mut Session, is_in_transaction: bool) -> Result<Option<Outcome>> {
        if self.pending.is_none() && !is_in_transaction && self.timer.fires() {
            self.check(session, Occasion::Interval).await?;
        }
        Ok(self.pending.take())
    }

    pub async fn check(&mut self, session: &mut Session, occasion: Occasion) -> Result<()> {
        let settings = session.settings.clone();
        let before = self.history.clone();
        let mut setup = Setup::read(&mut session.catalog, &settings).await?;
        let mut observe = |setup: &mut Setup<'_>| -> Vec<_> {
            let gaps =
                self.history.observe(setup).into_iter().map(|(table, gap)| (table.id.clone(), gap)).collect();
            setup.new_tables = self.history.new_tables(setup, occasion);
            gaps
        };
        let mut gaps = observe(&mut setup);
        let applied = setup.apply(&mut session.catalog, occasion, &session.context).await;
        gaps.extend(observe(&mut setup));
        let result = applied.and_then(|()| Self::report(&setup, &session.context));
        if self.history == before && gaps.is_empty() {
            return result;
        }
        let outcome = fill(gaps, session).await?;
        self.store(&session.context);
        // A fault that remains is reported again after a restart, but a gap is not.
        self.pending = Some(Outcome { failure: outcome.failure.or(result.err()), ..outcome });
        Ok(())
    }

    fn report(setup: &Setup<'_>, context: &Context) -> Result<()> {
        for problem in setup.publication.iter().flat_map(|publication| problems(setup, publication)) {
            if !problem.is_warning {
                return Err(ConnectError::fatal(problem.message));
            }
            context.warn(problem.message);
        }
        Ok(())
    }

    fn store(&mut self, context: &Context) {
        self.text = self.history.to_text();
        if self.text.is_none() {
            context.warn(format!(
                "With more than {MAX_STORED_TABLES} captured tables, a table that is replaced or published again while the task is not running is not noticed."
            ));
        }
    }
}

async fn fill(gaps: Vec<(TableId, Gap)>, session: &mut Session) -> Result<Outcome> {
    let mut outcome = Outcome::default();
    let mut unread = Vec::new();
    let mut lost = Vec::new();
    for (id, gap) in gaps {
        let request = SnapshotRequest { table: id.to_string(), condition: None, surrogate_key: None };
        let settings = &session.settings;
        let may_read = (gap == Gap::Created || settings.snapshot_mode != SnapshotMode::NoData)
            && settings.snapshots(&id)
            && !settings.common.snapshot_queries.contains_key(&request.table);
        match gap {
            _ if settings.common.is_signal_table(&id) => {}
            Gap::Added => unread.push(request.table),
            _ if may_read && incremental::can_read(&id, session).await? => outcome.snapshots.push(request),
            Gap::Created | Gap::Replaced => unread.push(request.table),
            Gap::Interrupted => lost.push(request.table),
        }
    }
    let missing = |names: &[String]| {
        format!(
            "Changes of {} may be missing, because the table was replaced or was not published for a time.",
            list(names)
        )
    };
    if !outcome.snapshots.is_empty() {
        let names: Vec<_> = outcome.snapshots.iter().map(|request| request.table.clone()).collect();
        session.context.warn_of_gap(
            missing(&names)
                + " An incremental snapshot reads it again. Rows that were removed have no delete events.",
        );
    }
    if !unread.is_empty() {
        session.context.warn_of_gap(
            format!(
                "Earlier rows of added or replaced tables have no events until an execute-snapshot signal names them: {}.",
                list(&unread)
            ),
        );
    }
    if !lost.is_empty() {
        let advice = " It has no key, or the snapshot settings do not allow reading it. Reset the offsets for a new snapshot, or restart the task to accept the gap.";
        outcome.failure = Some(ConnectError::fatal(missing(&lost) + advice));
    }
    Ok(outcome)
}
