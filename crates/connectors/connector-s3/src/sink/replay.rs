//! Verifies that a consumed record below the last S3 commit's end offset was really written to S3.
//! Its offset alone does not prove that: the sink may have started at a later offset, or its
//! consumer may have been moved past it.

use std::collections::HashMap;

use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::SinkRecord;

use crate::bucket::Bucket;
use crate::commit::CommitLog;

#[derive(Default)]
pub(super) struct ReplayCheck {
    /// The start offsets of the S3 commits that follow the one being checked, newest first.
    later_starts: Vec<i64>,
    next_offset: i64,
    /// The end offset of the stored S3 commit against which redelivered records are currently being
    /// checked.
    end_offset: i64,
    /// By timestamp, the number of records in the current S3 commit that the consumer has not yet
    /// redelivered.
    timestamps: HashMap<i64, usize>,
}

impl ReplayCheck {
    /// Verifies that a redelivered record is already stored in an S3 commit. Call it for each
    /// redelivered record that the sink would otherwise write.
    pub async fn check(
        &mut self,
        bucket: &Bucket,
        log: &CommitLog,
        record: &SinkRecord,
    ) -> Result<()> {
        let offset = record.offset;
        if offset < self.next_offset {
            *self = Self::default();
        }
        self.next_offset = offset + 1;

        if offset >= self.end_offset {
            self.load(bucket, log, offset).await?;
        }

        // A record that was stored without a timestamp matches a replayed record with any
        // timestamp.
        let is_stored =
            |timestamp: &i64| self.timestamps.get(timestamp).is_some_and(|count| *count > 0);
        let timestamp = record.record.timestamp_ms.filter(is_stored).unwrap_or(-1);
        let Some(count @ 1..) = self.timestamps.get_mut(&timestamp) else {
            return Err(ConnectError::fatal(format!(
                "No commit in {} has the record at offset {offset}, and later offsets are written \
                 already. To write it, use another topics.dir. To skip it, move the connector's \
                 offset forward",
                log.directory()
            )));
        };

        *count -= 1;
        Ok(())
    }

    /// Loads the end offset and record timestamps of the commit in the S3 bucket that covers
    /// `offset`, if there is one.
    async fn load(&mut self, bucket: &Bucket, log: &CommitLog, offset: i64) -> Result<()> {
        self.timestamps.clear();
        if self.later_starts.first().is_none_or(|newest| *newest <= offset) {
            self.later_starts = log.list_until(bucket, offset + 1, usize::MAX).await?;
        }
        let later = self.later_starts.partition_point(|start| *start > offset);
        let start = self.later_starts.drain(later..).next();
        if let Some(start) = start
            && let Some(commit) = log.read(bucket, start).await?.filter(|it| offset < it.end_offset)
        {
            self.end_offset = commit.end_offset;
            commit
                .timestamps()
                .for_each(|timestamp| *self.timestamps.entry(timestamp).or_default() += 1);
        }
        Ok(())
    }
}
