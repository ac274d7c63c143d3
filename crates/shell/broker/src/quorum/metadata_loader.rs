//! Applies committed records to the metadata image (`org.apache.kafka.image.loader.MetadataLoader`)
//! and, on a controller node, to the standby controller. Uncommitted records are never applied
//! here, because a new leader may truncate them.

use std::time::Duration;

use headwater_base::Offset;
use headwater_controller::{Controller, ControllerConfig};
use headwater_metadata::loader::Batch;
use headwater_metadata::{Image, Loaded, Loader, Provenance};
use headwater_protocol::metadata::MetadataRecord;
use headwater_raft::SnapshotId;
use headwater_runtime::Tick;

use super::error::{QuorumError, UnusableSnapshot};
use super::metadata_log::MetadataLog;
use super::records;
use super::replica::Replica;
use super::storage::StoredSnapshot;

/// The delay before a read of the metadata log is retried after a file could not be opened.
const READ_AGAIN: Duration = Duration::from_millis(100);

pub(super) struct MetadataLoader {
    loader: Loader,
    standby: Option<Controller>,
    /// All records below this offset are applied.
    applied: Offset,
    /// The images that await publication, in order.
    images: Vec<Loaded>,
    /// Since the last snapshot check: the log bytes applied, and the latest image at a batch
    /// boundary.
    progress: (u64, Option<Image>),
    read_again_at: Tick,
}

impl MetadataLoader {
    /// An empty loader. `controller` is set if the node has the controller role.
    pub(super) fn new(controller: Option<ControllerConfig>) -> Self {
        Self {
            loader: Loader::new(Image::default()),
            standby: controller.map(Controller::new),
            applied: Offset::ZERO,
            images: Vec::new(),
            progress: (0, None),
            read_again_at: Tick::NEVER,
        }
    }

    /// The first metadata image, as a delta from the empty image.
    pub(super) fn first(&self) -> Loaded {
        let image = self.loader.image().clone();
        let base = Image::default();
        Loaded { changes: image.changes_since(&base), image, base }
    }

    pub(super) fn image(&self) -> &Image {
        self.loader.image()
    }

    pub(super) fn standby(&self) -> Option<&Controller> {
        self.standby.as_ref()
    }

    pub(super) fn applied(&self) -> Offset {
        self.applied
    }

    pub(super) fn deadline(&self) -> Tick {
        self.read_again_at
    }

    pub(super) fn take_progress(&mut self) -> (u64, Option<Image>) {
        std::mem::take(&mut self.progress)
    }

    /// Applies the newly committed metadata records, and returns the resulting images in the order
    /// in which to publish them.
    pub(super) fn load(&mut self, replica: &mut Replica) -> Result<Vec<Loaded>, QuorumError> {
        if let Some((id, snapshot)) = replica.installed.take() {
            self.load_snapshot(id, snapshot)
                .map_err(|why| QuorumError::Storage(format!("{}: {why}", id.file_name())))?;
        }
        self.read_again_at = Tick::NEVER;
        match self.apply_committed(replica) {
            Err(QuorumError::Log(error)) if error.is_passing() => {
                self.read_again_at = replica.runtime.now() + READ_AGAIN
            }
            outcome => outcome?,
        }
        Ok(self.take_images())
    }

    fn apply_committed(&mut self, replica: &mut Replica) -> Result<(), QuorumError> {
        let log = replica.raft.log();
        let until = replica.raft.high_watermark();
        while let Some(batch) =
            replica.proposed.pop_front_if(|first| first.info.last_offset < until)
        {
            // Read the Raft control batches that precede this batch.
            self.read(log, batch.info.base_offset)?;
            self.apply(batch.info, &batch.records, batch.bytes)?;
            self.standby = Some(batch.controller);
        }
        self.read(log, until)
    }

    /// Replays the metadata log up to the offset `until` into the metadata image and the standby
    /// controller, if there is one.
    pub(super) fn read(&mut self, log: &MetadataLog, until: Offset) -> Result<(), QuorumError> {
        if until <= self.applied {
            return Ok(());
        }
        log.for_each_batch(self.applied, until, |batch| {
            let base_offset = batch.base_offset;
            let records = if batch.is_control() { Ok(Vec::new()) } else { records::decode(batch) };
            let records = records.map_err(|(index, cause)| QuorumError::Record {
                offset: base_offset + index as i64,
                cause,
            })?;
            if let Some(standby) = &mut self.standby {
                for (offset, record) in (base_offset.0..).map(Offset).zip(&records) {
                    standby
                        .apply(offset, record)
                        .map_err(|error| QuorumError::Record { offset, cause: error.into() })?;
                }
            }
            let last_offset = batch.last_offset();
            let epoch = batch.leader_epoch;
            let info =
                Batch { base_offset, last_offset, epoch, append_time_ms: batch.max_timestamp };
            self.apply(info, &records, batch.bytes().len() as u64)
        })
    }

    fn apply(
        &mut self,
        info: Batch,
        records: &[MetadataRecord],
        bytes: u64,
    ) -> Result<(), QuorumError> {
        let loaded = self.loader.load(info, records);
        self.images.extend(
            loaded
                .map_err(|(offset, error)| QuorumError::Record { offset, cause: error.into() })?,
        );
        self.applied = info.last_offset + 1;
        self.progress.0 += bytes;
        Ok(())
    }

    /// Returns the metadata images built since the last call. They do not include the records of an
    /// open metadata transaction.
    pub(super) fn take_images(&mut self) -> Vec<Loaded> {
        if let Some(loaded) = self.loader.publish() {
            self.progress.1 = Some(loaded.image.clone());
            self.images.push(loaded);
        }
        std::mem::take(&mut self.images)
    }

    /// Replaces all state with a snapshot. Changes nothing if the snapshot is unusable.
    pub(super) fn load_snapshot(
        &mut self,
        id: SnapshotId,
        snapshot: StoredSnapshot,
    ) -> Result<(), UnusableSnapshot> {
        if id.end_offset == Offset::ZERO {
            return Ok(());
        }
        let last_timestamp_ms = snapshot.header.last_contained_log_timestamp_ms;
        let provenance =
            Provenance { offset: id.end_offset + -1, epoch: id.epoch, last_timestamp_ms };
        let count = snapshot.records.len();
        let loaded = self.loader.load_snapshot(provenance, snapshot.records);
        let loaded =
            loaded.map_err(|(index, cause)| UnusableSnapshot::Replay { index, count, cause })?;
        if let Some(standby) = &mut self.standby {
            *standby = Controller::from_image(standby.config().clone(), loaded.image.clone());
        }
        self.images.push(loaded);
        self.applied = id.end_offset;
        Ok(())
    }
}
