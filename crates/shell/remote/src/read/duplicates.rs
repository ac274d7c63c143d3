//! Finds a producer's earlier batches in remote storage, so that the leader recognizes a resent
//! batch whose original is no longer local.

use std::sync::Arc;

use headwater_log::BatchSearch;
use headwater_runtime::sync::lock;
use headwater_storage::partition::LogView;

use super::Reader;
use super::cache::ReadPurpose;
use crate::error::RemoteError;
use crate::replica::Replica;

impl Reader {
    /// Searches remote segments for an idempotent producer's earlier batches whenever an append
    /// needs them for duplicate detection. If a search fails, the producer's next retry starts it
    /// again.
    pub(crate) async fn search_duplicates(self: Arc<Self>, replica: Arc<Replica>) {
        loop {
            let mut search = replica.partition.next_batch_search().await;
            let Some(local) = replica.partition.view() else { continue };
            // Box the large future that searches remote segments for duplicates, so that an idle
            // replica's task uses little memory.
            match Box::pin(self.search_backwards(&replica, &local, &mut search)).await {
                Ok(()) => replica.partition.finish_batch_search(&local, &search),
                Err(error) => _ = self.fail(&replica, search.before() + -1, error),
            }
        }
    }

    async fn search_backwards(
        &self,
        replica: &Replica,
        local: &LogView,
        search: &mut BatchSearch,
    ) -> Result<(), Arc<RemoteError>> {
        let remote = replica.remote_log(local, None).ok_or(RemoteError::Outdated)?;

        while !search.is_finished() && search.before() > local.offsets.start {
            let last = search.before() + -1;
            let span = remote.span_at(last).ok_or(RemoteError::Gap(last..last + 1))?;
            let open = self
                .wait(&|fetch| self.segment(&span.segment, ReadPurpose::Now(Some(fetch))))
                .await?;

            // Scan the remote segment's byte ranges from last to first. Start one range after the
            // one that the index gives for the offset, because the index may point one range too
            // early.
            for number in (0..open.index.window_count().min(open.index.window_for(last) + 2)).rev()
            {
                let window = self
                    .wait(&|fetch| self.window(&open, number, ReadPurpose::Now(Some(fetch))))
                    .await?;
                search.scan(&window.0.bytes);
                lock(&self.windows).consume((span.segment.id, number));
                if search.is_finished() {
                    break;
                }
            }

            search.skip_to(span.offsets.start);
        }

        Ok(())
    }
}
