//! Reads and changes the stored gaps of connectors. They are in the worker's offsets topic or
//! file, which is the only store that is durable in every mode of the worker.

use std::sync::Arc;
use std::time::Duration;

use headwater_connect_data::Result;
use headwater_connector_api::gaps::kinds::STOPPED_TABLE;
use headwater_connector_api::gaps::{GapState, MAX_GAPS, Repair, RepairOutcome, StoredGap};
use headwater_connector_api::tables::{ALTERED, DEFERRED_SNAPSHOT, UNREAD_ROWS};

use super::gap_records::{RepairDetails, deletions, occurrence_entry, resolution_entry};
use super::offsets::OffsetStore;
use crate::capture::Capture;
use crate::clients::connect_error;

const OPEN_RETRY_INTERVAL: Duration = Duration::from_secs(2);

pub(crate) struct GapStore(pub Arc<OffsetStore>);

impl GapStore {
    /// Reads the offsets topic to its end, so that the gaps include every completed write.
    pub(crate) async fn refresh(&self) -> Result<()> {
        self.0.table().await?.refresh().await.map_err(connect_error)
    }

    /// Passes a connector's gaps to `read`, during which no record is applied. `None` until the
    /// worker has read the offsets topic for the first time.
    pub(crate) fn read<T>(
        &self,
        connector: &str,
        read: impl FnOnce(Vec<StoredGap>) -> T,
    ) -> Option<T> {
        Some(self.0.table_if_open()?.read(|state| read(state.gaps.of(connector))))
    }

    pub(crate) fn of(&self, connector: &str) -> Option<Vec<StoredGap>> {
        self.read(connector, |gaps| gaps)
    }

    pub(crate) fn details(&self, connector: &str, id: &str) -> RepairDetails {
        let table = self.0.table_if_open();
        table.map(|table| table.read(|state| state.gaps.details(connector, id))).unwrap_or_default()
    }

    /// Waits until the gaps of any connector differ from those of version `known`, and returns the
    /// new version. The first version, without any gap, is 0.
    pub(crate) async fn until_changed(&self, known: u64) -> u64 {
        loop {
            if let Ok(table) = self.0.table().await
                && let Ok(state) =
                    table.state.subscribe().wait_for(|it| it.gaps.version != known).await
            {
                return state.gaps.version;
            }
            // The tasks report why the offsets cannot be read.
            tokio::time::sleep(OPEN_RETRY_INTERVAL).await;
        }
    }

    /// Stores new occurrences, and forgets the oldest ended gaps beyond [`MAX_GAPS`].
    pub(crate) async fn add_occurrences(&self, connector: &str, gaps: &[StoredGap]) -> Result<()> {
        let mut ended = self.of(connector).unwrap_or_default();
        ended.retain(|it| !it.state.is_open() && gaps.iter().all(|new| new.id != it.id));
        ended.truncate(ended.len().saturating_sub(MAX_GAPS));

        let forgotten = ended.iter().flat_map(|gap| deletions(connector, &gap.id));
        let added = gaps.iter().map(|gap| occurrence_entry(connector, gap));
        self.0.write_entries(added.chain(forgotten).collect()).await
    }

    /// Deletes gaps with their history.
    pub(crate) async fn forget(&self, connector: &str, gaps: &[StoredGap]) -> Result<()> {
        self.0
            .write_entries(gaps.iter().flat_map(|gap| deletions(connector, &gap.id)).collect())
            .await
    }

    /// Requests the repair of an open gap. `is_forced` lifts the guards of a verification's repair.
    pub(crate) async fn request_repair(
        &self,
        connector: &str,
        mut gap: StoredGap,
        capture: Capture,
        is_forced: bool,
    ) -> Result<()> {
        let details = self.begin_repair(connector, &mut gap, capture);
        self.resolve(connector, &gap, RepairDetails { is_forced, ..details }).await
    }

    /// The open gaps that can be repaired, unless a repair of their latest occurrence has failed.
    /// Those of stopped tables have a schedule of their own.
    pub(crate) fn untried(&self, connector: &str) -> Vec<StoredGap> {
        let mut gaps = self.of(connector).unwrap_or_default();
        gaps.retain(|it| {
            it.state == GapState::Open
                && it.gap.repair != Repair::Manual
                && it.repair_error.is_none()
                && it.gap.kind != STOPPED_TABLE
        });
        gaps
    }

    pub(crate) async fn request_automatic_repairs(
        &self,
        connector: &str,
        mut gaps: Vec<StoredGap>,
        capture: Capture,
    ) -> Result<()> {
        gaps.retain(|it| !(capture.omits_existing_rows && it.gap.kind == UNREAD_ROWS));

        let entries = gaps.iter_mut().map(|gap| {
            let details = self.begin_repair(connector, gap, capture);
            resolution_entry(connector, gap, details)
        });
        let entries = Vec::from_iter(entries);
        self.0.write_entries(entries).await
    }

    /// Marks a gap as requested, and chooses what repairs it. The worker takes a table over from the
    /// task if a snapshot would repeat rows needlessly, or would publish omitted ones.
    fn begin_repair(
        &self,
        connector: &str,
        gap: &mut StoredGap,
        capture: Capture,
    ) -> RepairDetails {
        (gap.state, gap.repair_error) = (GapState::Repairing, None);
        let RepairDetails { was_acknowledged, may_snapshot, .. } = self.details(connector, &gap.id);
        let mut details = RepairDetails { was_acknowledged, ..RepairDetails::default() };

        if gap.gap.kind == ALTERED && (capture.has_update_events || capture.omits_existing_rows) {
            gap.gap.repair = Repair::Verification;
            details.may_snapshot = !capture.omits_existing_rows;
        }

        let is_unread =
            gap.gap.kind == UNREAD_ROWS && (gap.gap.repair == Repair::Task || may_snapshot);
        if (is_unread && capture.has_update_events)
            || gap.gap.details.get(DEFERRED_SNAPSHOT).is_some()
        {
            (gap.gap.repair, details.may_snapshot) = (Repair::Verification, true);
        }
        details
    }

    pub(crate) async fn acknowledge(&self, connector: &str, mut gap: StoredGap) -> Result<()> {
        gap.state = GapState::Acknowledged;
        self.resolve(connector, &gap, self.details(connector, &gap.id)).await
    }

    /// Stores the outcome of a repair, unless the gap has occurred again since `revision`.
    pub(crate) async fn finish_repair(
        &self,
        connector: &str,
        revision: (&str, i64),
        outcome: &RepairOutcome,
    ) -> Result<()> {
        self.update(connector, revision, |gap, _| gap.finish_repair(outcome)).await
    }

    /// Changes what was done about a gap, unless it has occurred again since `revision`.
    pub(crate) async fn update(
        &self,
        connector: &str,
        (id, revision): (&str, i64),
        change: impl FnOnce(&mut StoredGap, &mut RepairDetails),
    ) -> Result<()> {
        self.refresh().await?;
        let mut gaps = self.of(connector).unwrap_or_default().into_iter();
        let Some(mut gap) = gaps.find(|it| it.id == id && it.revision == revision) else {
            return Ok(());
        };

        let mut details = self.details(connector, id);
        change(&mut gap, &mut details);
        self.resolve(connector, &gap, details).await
    }

    async fn resolve(
        &self,
        connector: &str,
        gap: &StoredGap,
        details: RepairDetails,
    ) -> Result<()> {
        self.0.write_entries(vec![resolution_entry(connector, gap, details)]).await?;
        tracing::info!(
            connector, gap = gap.id, state = ?gap.state, error = gap.repair_error,
            "the state of a gap has changed"
        );
        Ok(())
    }
}
