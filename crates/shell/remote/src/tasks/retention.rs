//! Applies total retention to a tiered replica and plans its local retention, without waiting for
//! remote storage.

use std::sync::Arc;

use headwater_base::config::remote::Limits;
use headwater_log::{LogError, Uncopied};
use headwater_storage::partition::RollIntervals;
use headwater_tier::policy;

use super::Schedule;
use crate::context::Context;
use crate::error::RemoteError;
use crate::read::Reader;
use crate::replica::{Activity, Replica, Tiers};

/// The tiered storage task interval divided by this number is the maximum age at which a retention
/// check reuses an earlier read of the remote log metadata topic, made for another replica.
const SHARED_READ_DIVISOR: u32 = 30;

pub(super) async fn run(context: Arc<Context>, reader: Arc<Reader>, replica: Arc<Replica>) {
    let mut schedule = Schedule::new(&context);
    loop {
        let error = check(&context, &replica).await.err().map(Arc::new);
        replica.report(&context, Activity::Retention, error.clone());
        reader.retry_unreadable(&replica);
        schedule.pause(error.is_some(), &replica.retention_due).await;
    }
}

async fn check(context: &Context, replica: &Arc<Replica>) -> Result<(), RemoteError> {
    if !replica.partition.settings().topic.tier.is_enabled {
        return Ok(());
    }
    let tiers =
        replica.refresh(context, context.values().task_interval / SHARED_READ_DIVISOR).await?;
    let remote = Arc::clone(&tiers.remote);
    let local_start = tiers.local.local_start;
    let (shared, now_ms) = (Arc::clone(replica), context.runtime.wall_clock_ms());
    let millis = |ms| i64::try_from(ms).unwrap_or(i64::MAX);
    let intervals = RollIntervals {
        task_ms: millis(context.values().task_interval.as_millis()),
        retention_check_ms: millis(
            context.storage.config().log_retention_check_interval_ms().into(),
        ),
    };
    let retain = move || retain(&shared, &tiers, intervals, now_ms);
    replica.partition.directory().background.run(retain).await?;

    let log_start = replica.view()?.offsets.start;
    remote.first_gap(log_start..local_start).map_or(Ok(()), |gap| Err(RemoteError::Gap(gap)))
}

fn retain(
    replica: &Replica,
    tiers: &Tiers,
    intervals: RollIntervals,
    now_ms: i64,
) -> Result<(), LogError> {
    let (Tiers { local, remote, segments, tiered_end }, partition) = (tiers, &replica.partition);
    let uncopied = partition.uncopied(*tiered_end, now_ms)?;
    replica.set_uncopied(if partition.settings().topic.tier.is_copy_disabled {
        Uncopied::default()
    } else {
        uncopied
    });
    let mut start =
        policy::start_after_deletions(segments, remote, local.offsets.start..local.local_start);
    if local.leader_epoch.is_some() {
        let config = partition.log_config();
        let limits = Limits { ms: config.retention_ms, bytes: config.retention_bytes };
        start = policy::start_after_retention(
            remote,
            start..local.local_start,
            uncopied.local_only_bytes,
            limits,
            now_ms,
        );
    }
    partition.expire_remote_records(local, start)?;

    let expired_to = partition.plan_local_retention(local, *tiered_end, intervals, now_ms)?;
    replica.set_expired_to(local, expired_to);
    Ok(())
}
