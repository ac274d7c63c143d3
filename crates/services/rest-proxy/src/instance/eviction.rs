//! Takes an idle instance out of a rebalance. Its client may have crashed or may only be slow, so the
//! group must skip no record, and a late commit must still count.

use headwater_client::consumer::{ConsumerEvent, Offsets};
use tokio::time::{Instant, timeout};

use super::{Instance, JOIN_TIMEOUT, LOOKUP_TIMEOUT, Membership};
use crate::error::{ErrorKind, Result};

impl Instance {
    /// Leaves the group if a rebalance waits for this instance. It would not help to take part
    /// instead, because the instance would get partitions without reading them.
    pub(crate) async fn leave_if_awaited(&mut self) -> Result<bool> {
        if !self.consumer.run(async |consumer| consumer.delays_classic_rebalance()).await? {
            return Ok(false);
        }
        self.rewind().await?;

        // While the coordinator does not respond, stay and try again. After a refusal, waiting
        // would not help, and the warning below applies.
        let positions = self.consumer.positions().await?;
        match timeout(LOOKUP_TIMEOUT, self.commit_starts(positions.clone())).await {
            Err(_) => return Ok(false),
            Ok(Err(error)) if error.kind == ErrorKind::Retriable => return Ok(false),
            Ok(_) => self.warn_of_lost_positions(self.consumer.assignment().await?).await,
        }

        self.membership = Membership::Left;
        self.evicted_at.get_or_insert(positions);
        self.consumer.unsubscribe().await?;
        Ok(true)
    }

    /// Commits where the instance began to read each partition that has no committed offset. With
    /// `auto.offset.reset=latest`, the next owner would start at its end.
    async fn commit_starts(&self, mut positions: Offsets) -> Result<()> {
        if self.group_at_latest.is_none() {
            return Ok(());
        }

        let committed = self.committed_for(&positions).await?;
        positions.retain(|partition, _| !committed.contains_key(partition));
        for (partition, position) in &mut positions {
            if let Some(first) = self.first_polled.get(partition) {
                position.offset = position.offset.min(*first);
            }
        }
        Ok(self.consumer.commit_offsets(positions).await?)
    }

    /// Commits for records that were delivered before the eviction. Only a member can commit, so
    /// the instance joins again unless the group is already past these offsets.
    pub(super) async fn commit_late(&mut self, mut offsets: Offsets) -> Result<()> {
        self.drop_passed(&mut offsets).await?;
        if !offsets.is_empty() && self.membership != Membership::Settled {
            self.rejoin().await?;
            self.drop_passed(&mut offsets).await?;
        }
        Ok(self.consumer.commit_offsets(offsets).await?)
    }

    /// Removes the offsets that would not advance the group.
    pub(super) async fn drop_passed(&self, offsets: &mut Offsets) -> Result<()> {
        let committed = self.committed_for(offsets).await?;
        offsets.retain(|partition, new| {
            committed.get(partition).is_none_or(|it| it.offset < new.offset)
        });
        Ok(())
    }

    /// The group's committed offsets in the partitions of `offsets`.
    async fn committed_for(&self, offsets: &Offsets) -> Result<Offsets> {
        let partitions = Vec::from_iter(offsets.keys().cloned());
        let mut found = Offsets::new();
        for (partition, committed) in self.consumer.committed(&partitions).await? {
            found.extend(committed?.map(|it| (partition, it)));
        }
        Ok(found)
    }

    /// Waits for an assignment. The consumer looks up its positions only at the next poll, and so
    /// continues after the late commit.
    async fn rejoin(&mut self) -> Result<()> {
        self.subscribe(self.subscription.clone()).await?;

        let event = self.consumer.poll_event(JOIN_TIMEOUT).await;
        self.last_used = Instant::now();
        match event {
            Ok(ConsumerEvent::Assigned(partitions)) => {
                self.membership = Membership::Settled;
                self.accept_assignment(partitions).await
            }
            Ok(_) => Err(ErrorKind::IllegalState.with(
                "The consumer instance was idle during a rebalance, has left its group, and has not \
                 joined it again yet. Repeat the commit. A rebalance waits longer with a higher \
                 headwater.rest.consumer.instance.rebalance.timeout.ms.",
            )),
            Err(error) => self.report(error).await,
        }
    }
}
