//! Makes a restore wait for the uploads of tiered topics, whose records may not fit on the brokers'
//! disks.

use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use headwater_client::admin::{IsolationLevel, OffsetSpec};
use headwater_client::{Admin, Runtime, TopicPartition};
use headwater_health::words::size;

use super::manifest::Topic;
use crate::error::{Error, Result};
use crate::inventory::{Inventory, TopicSettings, offsets};

/// The part of the fullest log directory's free space that may await its upload.
const FREE_SPACE_DIVISOR: u64 = 4;
/// The limit if the user may not read the free space.
const DEFAULT_MAX_PENDING_BYTES: u64 = 1 << 30;
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// How long a restore waits without any upload.
const STALL_TIMEOUT: Duration = Duration::from_mins(30);

pub(super) struct Uploads<'a> {
    runtime: &'a Runtime,
    admin: &'a Admin,
    /// The `segment.bytes` of each topic that the cluster uploads.
    segment_bytes: BTreeMap<String, u64>,
    max_pending_bytes: u64,
    backlogs: RefCell<BTreeMap<TopicPartition, Backlog>>,
}

/// The appends to a partition that are not known to be uploaded.
#[derive(Default)]
struct Backlog {
    /// The end offset and the size of each append.
    appends: VecDeque<(i64, u64)>,
    bytes: u64,
}

impl<'a> Uploads<'a> {
    pub(super) async fn of(
        runtime: &'a Runtime,
        admin: &'a Admin,
        topics: &[&Topic],
    ) -> Result<Self> {
        let names = Vec::from_iter(topics.iter().map(|topic| topic.name.clone()));
        let mut segment_bytes = BTreeMap::new();
        for (name, settings) in TopicSettings::of_readable(admin, &names, None).await? {
            let is_disabled = settings.values.get("remote.log.copy.disable");
            if settings.is_tiered() && is_disabled.is_none_or(|it| it != "true") {
                segment_bytes.extend(settings.number("segment.bytes").map(|it| (name, it as u64)));
            }
        }

        let mut max_pending_bytes = DEFAULT_MAX_PENDING_BYTES;
        if !segment_bytes.is_empty()
            && let Ok(Inventory { directories, .. }) = Inventory::of(admin).await
            && let Some(free) =
                directories.values().flatten().filter_map(|it| it.usable_bytes).min()
        {
            max_pending_bytes = free / FREE_SPACE_DIVISOR;
        }
        Ok(Self { runtime, admin, segment_bytes, max_pending_bytes, backlogs: RefCell::default() })
    }

    /// Counts an append, and waits while too many bytes await their upload. `say` is called when a
    /// wait begins.
    pub(super) async fn appended(
        &self,
        name: &TopicPartition,
        end_offset: i64,
        bytes: u64,
        say: &dyn Fn(&str),
    ) -> Result<()> {
        if !self.segment_bytes.contains_key(&name.topic) {
            return Ok(());
        }
        {
            let mut backlogs = self.backlogs.borrow_mut();
            let backlog = backlogs.entry(name.clone()).or_default();
            backlog.appends.push_back((end_offset, bytes));
            backlog.bytes += bytes;
        }

        let mut deadline = self.runtime.now() + STALL_TIMEOUT;
        while self.pending_bytes() > self.max_pending_bytes {
            if self.forget_uploaded().await? {
                deadline = self.runtime.now() + STALL_TIMEOUT;
                continue;
            }
            if self.runtime.now() > deadline {
                return Err(Error::Refused(format!(
                    "The brokers have not uploaded {} to tiered storage. `headwater status` shows \
                     why. Then repeat this command.",
                    size(self.pending_bytes() as f64)
                )));
            }
            say("Waiting for the brokers to upload segments to tiered storage.");
            self.runtime.sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }

    /// The bytes in closed segments that are not known to be uploaded.
    fn pending_bytes(&self) -> u64 {
        self.backlogs.borrow().iter().map(|(name, it)| self.closed_bytes(name, it)).sum()
    }

    /// A lower bound of the bytes outside a partition's active segment, which is never uploaded.
    /// That segment has at most `segment.bytes`, or else only the last append.
    fn closed_bytes(&self, name: &TopicPartition, backlog: &Backlog) -> u64 {
        let last = backlog.appends.back().map_or(0, |(_, bytes)| *bytes);
        let first = backlog.appends.front().map_or(0, |(_, bytes)| *bytes);
        // The uploaded offsets can end inside the first append.
        backlog.bytes.saturating_sub(self.segment_bytes[&name.topic].max(last) + first)
    }

    /// Removes the appends that are uploaded, and returns whether there were any.
    async fn forget_uploaded(&self) -> Result<bool> {
        let waiting = Vec::from_iter(
            (self.backlogs.borrow().iter())
                .filter(|(name, it)| self.closed_bytes(name, it) > 0)
                .map(|(name, _)| name.clone()),
        );
        let spec = OffsetSpec::LatestTiered;
        let tiered = offsets(self.admin, &waiting, spec, IsolationLevel::ReadUncommitted).await?;

        let mut backlogs = self.backlogs.borrow_mut();
        let mut has_progress = false;
        for (name, last) in tiered {
            let backlog = backlogs.entry(name).or_default();
            while let Some(&(end, bytes)) = backlog.appends.front()
                && end <= last.offset + 1
            {
                backlog.appends.pop_front();
                backlog.bytes -= bytes;
                has_progress = true;
            }
        }
        Ok(has_progress)
    }
}
