//! Makes a restore wait for the uploads of tiered topics, whose records may not fit on the brokers'
//! disks.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::time::Duration;

use headwater_client::admin::{IsolationLevel, OffsetSpec};
use headwater_client::{Admin, Runtime, TopicPartition};
use headwater_health::words::size;

use super::manifest::Topic;
use super::upload_backlog::{Append, Backlog, UploadRule};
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
    /// The topics that the cluster uploads.
    rules: BTreeMap<String, UploadRule>,
    max_pending_bytes: u64,
    backlogs: RefCell<BTreeMap<TopicPartition, Backlog>>,
}

impl<'a> Uploads<'a> {
    pub(super) async fn of(
        runtime: &'a Runtime,
        admin: &'a Admin,
        topics: &[&Topic],
    ) -> Result<Self> {
        let names = Vec::from_iter(topics.iter().map(|topic| topic.name.clone()));
        let settings = TopicSettings::of_readable(admin, &names, None).await?;
        let rules = BTreeMap::from_iter(
            settings.into_iter().filter_map(|(name, it)| Some((name, UploadRule::of(&it)?))),
        );

        let mut max_pending_bytes = DEFAULT_MAX_PENDING_BYTES;
        if !rules.is_empty()
            && let Ok(Inventory { directories, .. }) = Inventory::of(admin).await
            && let Some(free) =
                directories.values().flatten().filter_map(|it| it.usable_bytes).min()
        {
            max_pending_bytes = free / FREE_SPACE_DIVISOR;
        }
        Ok(Self { runtime, admin, rules, max_pending_bytes, backlogs: RefCell::default() })
    }

    /// Counts an append, and waits while too many bytes await their upload. `say` is called when a
    /// wait begins.
    pub(super) async fn appended(
        &self,
        name: &TopicPartition,
        append: Append,
        say: &dyn Fn(&str),
    ) -> Result<()> {
        let Some(&rule) = self.rules.get(&name.topic) else { return Ok(()) };
        self.backlogs.borrow_mut().entry(name.clone()).or_insert(Backlog::new(rule)).push(append);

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

    /// The bytes whose upload is due, and not known to be complete.
    fn pending_bytes(&self) -> u64 {
        let now_ms = self.runtime.wall_clock_ms();
        self.backlogs.borrow().values().map(|it| it.due_bytes(now_ms)).sum()
    }

    /// Removes the appends that are uploaded, and returns whether there were any.
    async fn forget_uploaded(&self) -> Result<bool> {
        let waiting = Vec::from_iter(
            (self.backlogs.borrow().iter())
                .filter(|(_, it)| it.due_bytes(self.runtime.wall_clock_ms()) > 0)
                .map(|(name, _)| name.clone()),
        );
        let spec = OffsetSpec::LatestTiered;
        let tiered = offsets(self.admin, &waiting, spec, IsolationLevel::ReadUncommitted).await?;

        let mut backlogs = self.backlogs.borrow_mut();
        let mut has_progress = false;
        for (name, last) in tiered {
            has_progress |= backlogs.get_mut(&name).is_some_and(|it| it.forget(last.offset + 1));
        }
        Ok(has_progress)
    }
}
