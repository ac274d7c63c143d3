//! A task's view of its connector's gaps: the stored ones, and its own changes that the worker has
//! yet to store.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use super::{EXPLAINS_DELETES, Gap, GapState, GapSubject, Repair, RepairOutcome, StoredGap, kinds};
use crate::clock::now_ms;

/// The maximum number of open gaps of a connector. Further ones are occurrences of a single gap of
/// the whole connector.
pub const MAX_GAPS: usize = 1000;
/// The maximum length of a cause, a position or a remedy. Longer text is cut off.
const MAX_TEXT_BYTES: usize = 4096;

/// The outcome of a repair, which the worker stores after the repair's records.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct FinishedRepair {
    /// The gap's id.
    pub id: String,
    /// The revision for which the repair began.
    pub revision: i64,
    /// How the repair has ended.
    pub outcome: RepairOutcome,
}

/// The worker's side of a task's gaps; cheap to clone. A connector's tests use it in place of the
/// worker, and the connector itself uses [`Context`](crate::Context).
#[derive(Clone, Debug, Default)]
pub struct GapLedger(Arc<Mutex<Entries>>);

#[derive(Debug, Default)]
struct Entries {
    /// The gaps by id, each with a number that keeps those of one millisecond in order.
    gaps: BTreeMap<String, (usize, StoredGap)>,
    /// The ids of the gaps whose latest occurrence is not stored yet.
    unstored: BTreeSet<String>,
    /// The outcomes that are not stored yet, and how many of them the worker has taken.
    finished: Vec<FinishedRepair>,
    taken: usize,
    /// The revision of each repair request that the task has received since it started.
    delivered: BTreeMap<String, i64>,
    scrubber: Option<Scrubber>,
    repairs_with_updates: bool,
    replaces_truncates: bool,
}

struct Scrubber(Box<dyn Fn(&str) -> String + Send>);

impl fmt::Debug for Scrubber {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Scrubber")
    }
}

impl GapLedger {
    /// Sets the function that removes the connector's secrets from the text of each report.
    pub fn scrub_with(&self, scrub: impl Fn(&str) -> String + Send + 'static) {
        self.lock().scrubber = Some(Scrubber(Box::new(scrub)));
    }

    /// Sets the result of [`Context::repairs_with_updates`](crate::Context::repairs_with_updates).
    pub fn set_repairs_with_updates(&self, is_enabled: bool) {
        self.lock().repairs_with_updates = is_enabled;
    }

    pub(crate) fn repairs_with_updates(&self) -> bool {
        self.lock().repairs_with_updates
    }

    /// Sets the result of [`Context::replaces_truncates`](crate::Context::replaces_truncates).
    pub fn set_replaces_truncates(&self, is_enabled: bool) {
        self.lock().replaces_truncates = is_enabled;
    }

    pub(crate) fn replaces_truncates(&self) -> bool {
        self.lock().replaces_truncates
    }

    /// Replaces the gaps with the stored ones, and keeps the changes that are not stored yet. A
    /// test simulates a restart by loading one context's gaps into the ledger of a new one.
    pub fn load(&self, stored: Vec<StoredGap>) {
        let entries = &mut *self.lock();
        entries.gaps.retain(|id, _| entries.unstored.contains(id));
        for (order, gap) in stored.into_iter().enumerate() {
            entries.gaps.entry(gap.id.clone()).or_insert((order, gap));
        }

        for repair in entries.finished.clone() {
            entries.apply(&repair);
        }
        entries.forget_ended_requests();
    }

    /// Forgets the outcomes and the delivered requests of the task's previous run, whose last
    /// records may be lost. Call [`Self::load`] next.
    pub fn restart(&self) {
        let mut entries = self.lock();
        entries.finished.clear();
        entries.taken = 0;
        entries.delivered.clear();
    }

    /// The gaps whose latest occurrence must be stored before the task's next offsets.
    #[must_use]
    pub fn unstored(&self) -> Vec<StoredGap> {
        let entries = self.lock();
        entries.unstored.iter().map(|id| entries.gaps[id].1.clone()).collect()
    }

    /// Records that these results of [`Self::unstored`] are durable.
    pub fn mark_stored(&self, stored: &[StoredGap]) {
        let mut entries = self.lock();
        for gap in stored {
            if entries.gaps.get(&gap.id).is_some_and(|(_, it)| it.revision == gap.revision) {
                entries.unstored.remove(&gap.id);
            }
        }
    }

    /// The repairs that have ended since the last call.
    #[must_use]
    pub fn take_finished(&self) -> Vec<FinishedRepair> {
        let entries = &mut *self.lock();
        let first = std::mem::replace(&mut entries.taken, entries.finished.len());
        entries.finished[first..].to_vec()
    }

    /// Records that these results of [`Self::take_finished`] are stored, or will never be.
    pub fn forget_finished(&self, repairs: &[FinishedRepair]) {
        let entries = &mut *self.lock();
        for repair in repairs {
            if let Some(index) =
                entries.finished[..entries.taken].iter().position(|it| it == repair)
            {
                entries.finished.remove(index);
                entries.taken -= 1;
            }
        }
    }

    /// Requests the repair of an open gap in this ledger only, for tests.
    pub fn request_repair(&self, id: &str) {
        self.set_state(id, GapState::Repairing);
    }

    /// Acknowledges an open gap in this ledger only, for tests.
    pub fn acknowledge(&self, id: &str) {
        self.set_state(id, GapState::Acknowledged);
    }

    fn set_state(&self, id: &str, state: GapState) {
        if let Some((_, gap)) = self.lock().gaps.get_mut(id).filter(|(_, it)| it.state.is_open()) {
            gap.state = state;
        }
    }

    /// Adds a report, and returns whether it is a new occurrence.
    pub(crate) fn report(&self, mut gap: Gap, task: u32) -> bool {
        let mut entries = self.lock();
        for text in [&mut gap.cause, &mut gap.position, &mut gap.remedy] {
            if let Some(Scrubber(scrub)) = &entries.scrubber {
                *text = scrub(text);
            }
            text.truncate(text.floor_char_boundary(MAX_TEXT_BYTES));
        }

        let earlier = entries.gaps.get(&gap.id()).map(|(_, it)| it);
        if earlier.is_some_and(|it| is_repeated(it, &gap)) {
            return false;
        }
        if !earlier.is_some_and(|it| it.state.is_open()) && entries.is_full() {
            gap = overflow(&gap);
        }
        entries.add_occurrence(StoredGap::new(gap, task, now_ms()));
        true
    }

    pub(crate) fn state(&self, id: &str) -> Option<GapState> {
        self.lock().gaps.get(id).map(|(_, it)| it.state)
    }

    pub(crate) fn is_open(&self, id: &str) -> bool {
        self.lock().gaps.get(id).is_some_and(|(_, it)| it.state.is_open())
    }

    /// The gaps whose state `wanted` accepts, oldest first.
    pub(crate) fn gaps(&self, wanted: impl Fn(GapState) -> bool) -> Vec<StoredGap> {
        let entries = self.lock();
        let mut gaps = Vec::from_iter(entries.gaps.values().filter(|(_, it)| wanted(it.state)));
        gaps.sort_by_key(|(order, gap)| (gap.opened_ms, *order));
        gaps.into_iter().map(|(_, gap)| gap.clone()).collect()
    }

    pub(crate) fn take_requests(&self, task: u32) -> Vec<StoredGap> {
        let mut requests = self.gaps(|state| state == GapState::Repairing);
        let mut entries = self.lock();
        requests.retain(|it| {
            it.task == task
                && it.gap.repair == Repair::Task
                && entries.delivered.insert(it.id.clone(), it.revision) != Some(it.revision)
        });
        requests
    }

    pub(crate) fn finish(&self, id: &str, revision: i64, outcome: RepairOutcome) {
        let repair = FinishedRepair { id: id.to_owned(), revision, outcome };
        let mut entries = self.lock();
        entries.apply(&repair);
        entries.finished.push(repair);
        entries.forget_ended_requests();
    }

    fn lock(&self) -> MutexGuard<'_, Entries> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Entries {
    fn is_full(&self) -> bool {
        self.gaps.len() >= MAX_GAPS
            && self.gaps.values().filter(|(_, it)| it.state.is_open()).count() >= MAX_GAPS
    }

    fn add_occurrence(&mut self, mut new: StoredGap) {
        let mut order = self.gaps.len();
        if let Some((earlier_order, earlier)) = self.gaps.remove(&new.id) {
            new.revision = new.revision.max(earlier.revision.saturating_add(1));
            if earlier.state.is_open() {
                order = earlier_order;
                new.occurrences = earlier.occurrences.saturating_add(1);
                if !earlier.first_position.is_empty() {
                    new.first_position = earlier.first_position;
                }
                new.opened_ms = earlier.opened_ms;
                if earlier.gap.details.get(EXPLAINS_DELETES).is_some() {
                    new.gap.details = new.gap.details.with(EXPLAINS_DELETES, true);
                }
            }
        }

        self.unstored.insert(new.id.clone());
        self.gaps.insert(new.id.clone(), (order, new));
    }

    fn apply(&mut self, repair: &FinishedRepair) {
        if let Some((_, gap)) = self.gaps.get_mut(&repair.id)
            && gap.revision == repair.revision
        {
            gap.finish_repair(&repair.outcome);
        }
    }

    /// Lets the task receive a new request for a gap whose repair has failed.
    fn forget_ended_requests(&mut self) {
        let gaps = &self.gaps;
        self.delivered
            .retain(|id, _| gaps.get(id).is_some_and(|(_, it)| it.state == GapState::Repairing));
    }
}

/// Whether a report says nothing new. After a repair every report does, because the repair is
/// stored after the offsets that could replay its cause.
fn is_repeated(earlier: &StoredGap, report: &Gap) -> bool {
    earlier.state != GapState::Repaired && report.repeats(&earlier.gap)
}

fn overflow(latest: &Gap) -> Gap {
    let cause = format!(
        "The connector has more than {MAX_GAPS} gaps, and the worker's log has the others. The \
         latest is: {}",
        latest.cause
    );
    Gap::new(GapSubject::Connector, kinds::TOO_MANY_GAPS, cause).at(&latest.position)
}
