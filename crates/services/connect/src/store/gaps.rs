//! Reads and changes the stored gaps of connectors. They are in the worker's offsets topic or
//! file, which is the only store that is durable in every mode of the worker.

use std::sync::Arc;
use std::time::Duration;

use headwater_connect_data::Result;
use headwater_connector_api::gaps::{GapState, MAX_GAPS, Repair, RepairOutcome, StoredGap};

use super::gap_records::{deletions, occurrence_entry, resolution_entry};
use super::offsets::OffsetStore;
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

    pub(crate) fn is_forced(&self, connector: &str, id: &str) -> bool {
        let table = self.0.table_if_open();
        table.is_some_and(|table| table.read(|state| state.gaps.is_forced(connector, id)))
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

    /// Requests the repair of an open gap. `is_forced` lifts the guards of a verification's repair.
    pub(crate) async fn request_repair(
        &self,
        connector: &str,
        mut gap: StoredGap,
        is_forced: bool,
    ) -> Result<()> {
        (gap.state, gap.repair_error) = (GapState::Repairing, None);
        self.resolve(connector, &gap, is_forced).await
    }

    /// Requests the repair of each open gap that can be repaired, unless a repair of its latest
    /// occurrence has already failed.
    pub(crate) async fn request_untried_repairs(&self, connector: &str) -> Result<()> {
        let mut gaps = self.of(connector).unwrap_or_default();
        gaps.retain(|it| {
            it.state == GapState::Open
                && it.gap.repair != Repair::Manual
                && it.repair_error.is_none()
        });
        gaps.iter_mut().for_each(|gap| gap.state = GapState::Repairing);

        let entries = gaps.iter().map(|gap| resolution_entry(connector, gap, false));
        self.0.write_entries(entries.collect()).await
    }

    pub(crate) async fn acknowledge(&self, connector: &str, mut gap: StoredGap) -> Result<()> {
        gap.state = GapState::Acknowledged;
        self.resolve(connector, &gap, false).await
    }

    /// Stores the outcome of a repair, unless the gap has occurred again since `revision`.
    pub(crate) async fn finish_repair(
        &self,
        connector: &str,
        (id, revision): (&str, i64),
        outcome: &RepairOutcome,
    ) -> Result<()> {
        self.refresh().await?;
        let mut gaps = self.of(connector).unwrap_or_default().into_iter();
        let Some(mut gap) = gaps.find(|it| it.id == id && it.revision == revision) else {
            return Ok(());
        };

        gap.finish_repair(outcome);
        self.resolve(connector, &gap, self.is_forced(connector, id)).await
    }

    async fn resolve(&self, connector: &str, gap: &StoredGap, is_forced: bool) -> Result<()> {
        self.0.write_entries(vec![resolution_entry(connector, gap, is_forced)]).await?;
        tracing::info!(
            connector, gap = gap.id, state = ?gap.state, error = gap.repair_error,
            "the state of a gap has changed"
        );
        Ok(())
    }
}
