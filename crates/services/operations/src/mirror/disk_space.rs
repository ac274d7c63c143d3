//! Makes a mirror wait before it fills a disk of the target, whose broker would then refuse the
//! records of every topic.
//!
//! Each measurement gives a log directory an allowance, which is a part of its free space. The
//! mirror measures again when it has used one up. It does not matter what frees the space: uploads
//! to tiered storage, compaction or an operator.

use std::collections::BTreeMap;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use futures_util::future::join_all;
use headwater_client::admin::{ConfigResource, ResourceType};
use headwater_client::{Admin, Error, ErrorCode, Result, Runtime, TopicPartition};

use crate::inventory::LogDirectory;

const RESERVE_SETTING: &str = "headwater.log.dir.reserve.bytes";
/// The space above a broker's reserve that is left to other producers: this many bytes, or the size
/// of a smaller file system divided by [`MARGIN_DIVISOR`].
const MAX_MARGIN_BYTES: u64 = 1 << 30;
const MARGIN_DIVISOR: u64 = 10;
/// How long a pass waits for a broker's free space, while no partition is copied.
const MEASURE_TIMEOUT: Duration = Duration::from_secs(5);

struct Directory {
    described: LogDirectory,
    /// The bytes that may be appended before the next measurement.
    allowance: AtomicU64,
    /// Why the last measurement has given no allowance.
    wait_cause: Option<String>,
}

/// The bytes that a mirror may still append to each log directory of its target.
#[derive(Default)]
pub struct DiskSpace {
    by_broker: BTreeMap<i32, Vec<Directory>>,
    /// When the last measurement expires, on the runtime's clock.
    expires_at_ms: u64,
    /// Says why the mirror does not check the free space, if it cannot.
    pub note: Option<String>,
}

impl DiskSpace {
    /// How long a measurement is valid.
    pub const INTERVAL: Duration = Duration::from_secs(5);

    pub(super) fn needs_measuring(&self, runtime: &Runtime) -> bool {
        runtime.now().as_millis() >= self.expires_at_ms || self.is_used_up()
    }

    /// Whether an allowance of the last measurement is used up.
    #[must_use]
    pub fn is_used_up(&self) -> bool {
        let mut directories = self.by_broker.values().flatten();
        directories.any(|it| it.allowance.load(Relaxed) == 0 && it.wait_cause.is_none())
    }

    pub async fn measure(&mut self, target: &Admin, partitions: &[TopicPartition]) -> Result<()> {
        let runtime = target.runtime();
        let brokers = target.describe_cluster(false).await?.brokers;
        let requests = brokers.iter().map(async |broker| {
            let reading = read_room(target, broker.broker_id, partitions);
            let outcome = runtime.timeout(MEASURE_TIMEOUT, reading).await;
            let timed_out = |_| Err(Error::api(ErrorCode::RequestTimedOut, None));
            (broker.broker_id, outcome.unwrap_or_else(timed_out))
        });

        self.update(join_all(requests).await);
        self.expires_at_ms = (runtime.now() + Self::INTERVAL).as_millis();
        Ok(())
    }

    fn update(&mut self, readings: Vec<(i32, Result<Vec<Room>>)>) {
        // All directories may be on one file system, and other producers use it too.
        let count: usize = readings.iter().map(|(_, it)| it.as_ref().map_or(1, Vec::len)).sum();
        let shares = count as u64 + 1;

        let mut earlier = std::mem::take(&mut self.by_broker);
        self.note = None;
        for (broker, reading) in readings {
            let directories = match reading {
                Ok(rooms) => rooms.into_iter().map(|it| it.allow(broker, shares)).collect(),
                Err(error) if error.retriable() => {
                    let mut kept = earlier.remove(&broker).unwrap_or_default();
                    for directory in kept.iter_mut().filter(|it| it.allowance.load(Relaxed) == 0) {
                        directory.wait_cause = Some(format!(
                            "Broker {broker} of the target does not report its free disk space."
                        ));
                    }
                    kept
                }
                Err(error) => {
                    self.note = Some(format!(
                        "The mirror can fill the target's disks, because reading their free space \
                         needs DESCRIBE on the cluster: {error}"
                    ));
                    Vec::new()
                }
            };
            self.by_broker.insert(broker, directories);
        }
    }

    /// The directories of a partition's replicas. A partition that is newer than the measurement
    /// can be in any.
    fn directories_of(&self, name: &TopicPartition) -> impl Iterator<Item = &Directory> {
        let all = self.by_broker.values().flatten();
        let is_new = !all.clone().any(|it| it.described.replicas.contains_key(name));
        all.filter(move |it| is_new || it.described.replicas.contains_key(name))
    }

    #[must_use]
    pub fn has_room(&self, name: &TopicPartition) -> bool {
        self.directories_of(name).all(|it| it.allowance.load(Relaxed) > 0)
    }

    /// Counts an append to a partition, unless it has to wait. One append may exceed the allowance,
    /// so that a large batch is copied too.
    pub(super) fn try_take(&self, name: &TopicPartition, bytes: u64) -> bool {
        let has_room = self.has_room(name);
        if has_room {
            self.take(name, bytes);
        }
        has_room
    }

    /// Counts an append to a partition.
    pub fn take(&self, name: &TopicPartition, bytes: u64) {
        for Directory { allowance, .. } in self.directories_of(name) {
            allowance.store(allowance.load(Relaxed).saturating_sub(bytes), Relaxed);
        }
    }

    pub fn wait_causes(&self, name: &TopicPartition) -> impl Iterator<Item = String> {
        self.directories_of(name).filter_map(|it| it.wait_cause.clone())
    }
}

/// A log directory with its free space above the reserve and the margin.
struct Room {
    described: LogDirectory,
    bytes: u64,
}

impl Room {
    /// Returns `None` for an offline directory.
    fn of(described: LogDirectory, reserve_bytes: Option<u64>) -> Option<Self> {
        let reserve = reserve_bytes.unwrap_or(described.default_reserve_bytes());
        let margin = MAX_MARGIN_BYTES.min(described.total_bytes? / MARGIN_DIVISOR);
        let bytes = described.usable_bytes?.saturating_sub(reserve).saturating_sub(margin);
        Some(Self { described, bytes })
    }

    fn allow(self, broker: i32, shares: u64) -> Directory {
        let Self { described, bytes } = self;
        let wait_cause = (bytes == 0).then(|| {
            format!(
                "The mirror waits for free disk space in {} of broker {broker} in the target. Add \
                 space, unless tiered storage is about to free it.",
                described.path
            )
        });
        Directory { described, allowance: AtomicU64::new(bytes.div_ceil(shares)), wait_cause }
    }
}

async fn read_room(
    target: &Admin,
    broker: i32,
    partitions: &[TopicPartition],
) -> Result<Vec<Room>> {
    // The default reserve is assumed if the setting is -1, or the user may not read it.
    let resource = ConfigResource::new(ResourceType::Broker, &broker.to_string());
    let wanted = vec![(resource, Some(vec![RESERVE_SETTING.to_owned()]))];
    let settings = target.describe_configs(wanted, false, false).await.pop();
    let reserve_bytes = settings.and_then(|(_, it)| it.ok()?.pop()?.value?.parse().ok());

    let mut rooms = Vec::new();
    for (_, directories) in target.describe_log_dirs(&[broker], Some(partitions)).await {
        rooms.extend(directories?.into_iter().filter_map(|it| Room::of(it.into(), reserve_bytes)));
    }
    Ok(rooms)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::inventory::partition;

    /// A disk with a reserve of 50 bytes and a margin of 100.
    fn disk(topic: &str, usable_bytes: u64) -> Result<Vec<Room>> {
        let described = LogDirectory {
            total_bytes: Some(1_000),
            usable_bytes: Some(usable_bytes),
            replicas: [(partition(topic, 0), 0)].into(),
            ..LogDirectory::default()
        };
        Ok(Vec::from_iter(Room::of(described, None)))
    }

    #[test]
    fn a_full_disk_delays_only_the_partitions_that_it_may_have() {
        let mut space = DiskSpace::default();
        space.update(vec![(1, disk("a", 900)), (2, disk("a", 150)), (3, disk("b", 151))]);

        let names = ["a", "b", "new"].map(|topic| partition(topic, 0));
        assert_eq!(names.each_ref().map(|it| space.has_room(it)), [false, true, false]);
        assert_eq!(names.each_ref().map(|it| space.wait_causes(it).count()), [1, 0, 1]);
    }

    #[test]
    fn a_broker_that_does_not_respond_gets_no_new_allowance() {
        let name = partition("a", 0);
        let mut space = DiskSpace::default();
        space.update(vec![(1, disk("a", 350))]);
        assert_eq!([60; 3].map(|bytes| space.try_take(&name, bytes)), [true, true, false]);

        space.update(vec![(1, Err(Error::api(ErrorCode::RequestTimedOut, None)))]);
        assert!(!space.has_room(&name) && space.wait_causes(&name).count() == 1);

        // The broker is fenced, so its replica no longer grows.
        space.update(Vec::new());
        assert!(space.has_room(&name));
    }
}
