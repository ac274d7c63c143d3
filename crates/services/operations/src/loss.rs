//! Accepts the loss of records that no replica has, so that their partition can be read, compacted
//! and moved again.

use std::time::Duration;

use headwater_base::Offset;
use headwater_base::extensions::accept_loss_offset;
use headwater_client::{Admin, ErrorCode, Runtime, TopicPartition};
use headwater_health::unknown::probed_view;
use headwater_health::{IntegrityReport, PartitionRange, Placed, View};

use crate::Observer;
use crate::error::{Error, Result};

const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// How long to wait for replicas to repair damaged ranges from each other. A follower retries every
/// 5 s.
const REPAIR_TIMEOUT: Duration = Duration::from_secs(120);

/// A snapshot of a topic's partition metadata, and of the damaged offset ranges that its brokers
/// report.
struct TopicDamage {
    view: View,
    report: IntegrityReport,
}

impl TopicDamage {
    async fn of(admin: &Admin, topic: &str) -> Result<Self> {
        let (mut view, silent) = probed_view(admin).await?;
        silent.into_iter().for_each(|id| view.mark_down(id));
        view.partitions.retain(|it| it.name.topic == topic);
        if view.partitions.is_empty() {
            return Err(Error::Refused(format!(
                "There is no topic {topic}, or the user may not describe it."
            )));
        }
        let names: Vec<_> = view.partitions.iter().map(|it| it.name.clone()).collect();
        let mut report = IntegrityReport::of(admin, &view.brokers(), &names).await?;
        report.damaged.retain(|name, _| name.topic == topic);
        Ok(Self { view, report })
    }

    fn leaderless(&self) -> Vec<TopicPartition> {
        self.view.partitions.iter().filter(|it| it.leader < 0).map(|it| it.name.clone()).collect()
    }

    fn replicas(&self, name: &TopicPartition) -> impl Iterator<Item = i32> {
        let is_named = move |it: &&Placed| it.name == *name;
        self.view.partitions.iter().filter(is_named).flat_map(|it| it.replicas.iter().copied())
    }

    /// The topic's unreadable offset ranges. Fails if a replica outside the ISR may still have one
    /// of them, unless its broker is down and listed in `destroyed`.
    fn lost(&self, destroyed: &[i32]) -> Result<Vec<PartitionRange>> {
        let ranges = self.report.unreadable(&self.view);
        let exists = |id: &i32| self.view.is_up(*id) || !destroyed.contains(id);
        for range in &ranges {
            if let Some(id) =
                self.replicas(&range.partition).find(|id| exists(id) && !self.lacks(*id, range))
            {
                return Err(Error::Refused(format!(
                    "Broker {id} may still have {range}. Wait until its replica is in sync, or add \
                     `--without {id}` if the broker will never return."
                )));
            }
        }
        Ok(ranges)
    }

    fn lacks(&self, broker: i32, PartitionRange { partition, offsets }: &PartitionRange) -> bool {
        let log_end = self.report.log_ends.get(&(partition.clone(), broker));
        let damage = self.report.damage_of(partition, broker);
        log_end.is_some_and(|end| *end <= offsets.start)
            || damage.iter().any(|it| it.start <= offsets.start && offsets.end <= it.end)
    }

    /// Whether the loss of this offset range can be accepted now, which requires that the preceding
    /// offset is not damaged on any replica. A leader discards a damaged range from its start, so
    /// it would otherwise also discard repairable records.
    fn is_ready(&self, PartitionRange { partition, offsets }: &PartitionRange) -> bool {
        let mut damage =
            self.replicas(partition).flat_map(|id| self.report.damage_of(partition, id));
        damage.all(|it| !it.contains(&(offsets.start - 1)))
    }
}

/// Finds the offset ranges of a topic that are lost on every replica. `destroyed` lists the brokers
/// that will never return.
pub async fn plan(admin: &Admin, topic: &str, destroyed: &[i32]) -> Result<Vec<PartitionRange>> {
    TopicDamage::of(admin, topic).await?.lost(destroyed)
}

/// Returns a topic's leaderless partitions. Data loss in them cannot be determined, so an operator
/// cannot accept it either.
pub async fn leaderless(admin: &Admin, topic: &str) -> Result<Vec<TopicPartition>> {
    Ok(TopicDamage::of(admin, topic).await?.leaderless())
}

/// Accepts data loss: replaces each offset range of the topic that no replica has intact with empty
/// batches. Waits until no replica is damaged, and returns the replaced ranges.
/// It skips the partitions that are [`leaderless`] at the start.
pub async fn accept(
    runtime: &Runtime,
    admin: &Admin,
    topic: &str,
    destroyed: &[i32],
    observer: &mut dyn Observer,
) -> Result<Vec<PartitionRange>> {
    let mut accepted = Vec::new();
    let mut deadline = runtime.now() + REPAIR_TIMEOUT;
    let mut skipped = None;

    loop {
        let mut damage = TopicDamage::of(admin, topic).await?;
        let skipped = skipped.get_or_insert_with(|| damage.leaderless());
        damage.report.damaged.retain(|name, _| !skipped.contains(name));
        let Some(partition) = damage.report.damaged.keys().next() else { return Ok(accepted) };

        let lost = match damage.lost(destroyed) {
            // Retry until the deadline, because a leader may briefly leave the ISR after the loss
            // of one of its offset ranges was accepted.
            Err(_) if !accepted.is_empty() && runtime.now() < deadline => Vec::new(),
            lost => lost?,
        };
        for range in lost.into_iter().filter(|range| damage.is_ready(range)) {
            replace(admin, &range).await?;
            observer.say(&format!("Accepted the loss of {range}."));
            accepted.push(range);
            deadline = runtime.now() + REPAIR_TIMEOUT;
        }

        if runtime.now() >= deadline {
            return Err(Error::Refused(format!(
                "The replicas of {partition} are still repairing each other. Repeat this command \
                 later."
            )));
        }
        runtime.sleep(POLL_INTERVAL).await;
    }
}

async fn replace(admin: &Admin, range: &PartitionRange) -> Result<()> {
    let request = vec![(range.partition.clone(), accept_loss_offset(Offset(range.offsets.end)))];
    let denied = |permission: &str| {
        Error::Refused(format!("Cannot accept the loss of {range}: the user lacks {permission}."))
    };
    match admin.delete_records(request).await.into_iter().find_map(|(_, outcome)| outcome.err()) {
        None => Ok(()),
        Some(error) if error.is(ErrorCode::PolicyViolation) => Err(Error::Refused(format!(
            "The leader cannot replace {range}. It has logged `cannot accept the loss` with the \
             reason."
        ))),
        Some(error) if error.is(ErrorCode::ClusterAuthorizationFailed) => {
            Err(denied("ALTER on the cluster"))
        }
        Some(error) if error.is(ErrorCode::TopicAuthorizationFailed) => {
            Err(denied("DELETE on the topic"))
        }
        Some(error) => Err(Error::about(range, &error)),
    }
}

/// Fails if a partition selected by `gets_replica` has an offset range that no in-sync replica can
/// serve, so that a new replica could not copy it. Request failures are ignored, because callers
/// repeat this check while they wait.
pub async fn check_copyable(
    admin: &Admin,
    gets_replica: &dyn Fn(&TopicPartition) -> bool,
) -> Result<()> {
    let Ok((mut view, silent)) = probed_view(admin).await else { return Ok(()) };
    view.partitions.retain(|it| gets_replica(&it.name));
    let mut brokers = view.brokers();
    brokers.retain(|id| !silent.contains(id));
    match IntegrityReport::of(admin, &brokers, &[])
        .await
        .unwrap_or_default()
        .unreadable(&view)
        .first()
    {
        None => Ok(()),
        Some(range) => Err(Error::Refused(format!(
            "No in-sync replica has {range}, so a new replica cannot copy the partition.\n\
             Restore the records or run `headwater cluster accept-loss {}`, and then repeat this \
             command.",
            range.partition.topic
        ))),
    }
}
