//! Finds offsets by timestamp in the local log and in remote storage. The segment is chosen from
//! the maximum timestamps in the remote log metadata, so most searches download only one byte
//! range, and searches for recent records download nothing.

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use headwater_base::{ErrorCode, Offset};
use headwater_runtime::sync::{lock, select2};
use headwater_storage::partition::{ParkedFetch, TimestampMatch};
use headwater_tier::layout::ObjectKind;
use headwater_tier::{RemoteLog, Span};

use super::cache::ReadPurpose;
use super::{Miss, Reader};
use crate::error::RemoteError;
use crate::replica::Replica;
use crate::segments::invalid;

/// The interval at which a search of remote segments retries while the cache is full. It must poll,
/// because no notification is sent when a cache entry's protection from eviction expires.
const RECHECK_INTERVAL: Duration = Duration::from_millis(200);

/// The record that a ListOffsets request searches for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TimeQuery {
    /// The first record with at least this timestamp.
    From(i64),
    /// The first record with the largest timestamp.
    Largest,
}

impl Reader {
    pub(crate) async fn search(
        &self,
        replica: &Replica,
        query: TimeQuery,
    ) -> Result<TimestampMatch, ErrorCode> {
        // Search the local log first. The remote search then includes any segment that local
        // retention deletes meanwhile.
        let partition = Arc::clone(&replica.partition);
        let search_locally = move || match query {
            TimeQuery::From(timestamp) => partition.offset_for_timestamp(timestamp),
            TimeQuery::Largest => partition.max_timestamp(),
        };
        let local_match = self.context.read_threads.run(search_locally).await?;

        let local = replica.partition.view().ok_or(ErrorCode::NotLeaderOrFollower)?;
        let offsets = local.offsets.start..local.remote_read_end;
        if offsets.is_empty() {
            return Ok(local_match);
        }

        let remote =
            self.wait(&|fetch| replica.remote_log(&local, Some(fetch)).ok_or(Miss::Pending)).await;
        let remote = remote.map_err(|error| self.fail(replica, offsets.start, error))?;

        let TimeQuery::From(timestamp) = query else {
            // Try the segments' max timestamps in descending order, because the largest may belong
            // to a record that was deleted.
            let mut candidates = local_match.map_or(0, |(found, _)| found.timestamp)..=i64::MAX;
            let timestamps =
                || remote.spans_from(offsets.start).iter().map(|span| span.segment.max_timestamp);
            while let Some(largest) = timestamps().filter(|it| candidates.contains(it)).max() {
                if let Some(found) = self.search_remote(replica, &remote, &offsets, largest).await?
                {
                    return Ok(Some(found));
                }
                candidates = *candidates.start()..=largest - 1;
            }
            return Ok(local_match);
        };

        Ok(self.search_remote(replica, &remote, &offsets, timestamp).await?.or(local_match))
    }

    async fn search_remote(
        &self,
        replica: &Replica,
        remote: &RemoteLog,
        offsets: &Range<Offset>,
        timestamp: i64,
    ) -> Result<TimestampMatch, ErrorCode> {
        let mut from = offsets.start;
        while from < offsets.end {
            let failed = |error| self.fail(replica, from, error);
            let span = remote
                .span_at(from)
                .ok_or_else(|| failed(Arc::new(RemoteError::Gap(from..from + 1))))?;
            if span.segment.max_timestamp >= timestamp
                && let Some(found) =
                    self.search_span(span, from, timestamp).await.map_err(failed)?
            {
                return Ok(Some(found));
            }
            from = span.offsets.end;
        }
        Ok(None)
    }

    async fn search_span(
        &self,
        span: &Span,
        from: Offset,
        timestamp: i64,
    ) -> Result<TimestampMatch, Arc<RemoteError>> {
        let open =
            self.wait(&|fetch| self.segment(&span.segment, ReadPurpose::Now(Some(fetch)))).await?;
        for number in open.index.window_for(from).max(open.index.window_for_timestamp(timestamp))
            ..open.index.window_count()
        {
            let window = self
                .wait(&|fetch| self.window(&open, number, ReadPurpose::Now(Some(fetch))))
                .await?;
            let offsets = from..span.offsets.end;
            let found = self
                .context
                .read_threads
                .run(move || window.0.find_timestamp(timestamp, &offsets))
                .await;
            lock(&self.windows).consume((span.segment.id, number));
            if let Some(found) =
                found.map_err(|error| invalid(&span.segment, ObjectKind::Log, &error))?
            {
                return Ok(Some(found));
            }
        }
        Ok(None)
    }

    /// Repeats a lookup until it is no longer pending.
    pub(super) async fn wait<T>(
        &self,
        lookup: &impl Fn(&Arc<ParkedFetch>) -> Result<T, Miss>,
    ) -> Result<T, Arc<RemoteError>> {
        let fetch = Arc::new(ParkedFetch::default());
        loop {
            match lookup(&fetch) {
                Ok(value) => return Ok(value),
                Err(Miss::Failed(error)) => return Err(error),
                Err(Miss::Pending | Miss::NotCached) => {
                    select2(
                        fetch.progress.notified(),
                        self.context.runtime.sleep(RECHECK_INTERVAL),
                    )
                    .await;
                }
            }
        }
    }
}
