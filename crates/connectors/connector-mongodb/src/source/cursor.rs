//! The results of an `aggregate` command, as raw documents.

use std::collections::VecDeque;
use std::time::Duration;

use futures_util::StreamExt as _;
use mongodb::Database;
use mongodb::bson::{Document, RawDocumentBuf};
use mongodb::error::Result;
use mongodb::options::CursorType;
use mongodb::raw_batch_cursor::RawBatchCursor;

/// The most documents in a response. The server also limits a response to 16 MiB.
pub const BATCH_SIZE: u32 = 2000;
/// How long the server waits for changes.
const AWAIT_TIME: Duration = Duration::from_millis(400);
/// How long a poll waits for the server.
pub const POLL_TIME: Duration = Duration::from_millis(500);
/// After this many polls without a response, the next one waits for it, so that the task's watch
/// for silence sees the wait.
const MAX_QUIET_POLLS: u32 = 6;
/// The number of BSON bytes after which a poll stops reading from the MongoDB cursor.
pub const POLL_BYTES: usize = 512 * 1024;

pub struct Cursor {
    batches: RawBatchCursor,
    /// The unread documents of the cursor's last batch.
    pub documents: VecDeque<RawDocumentBuf>,
    /// A change stream's position after the last batch.
    pub post_batch_token: Option<RawDocumentBuf>,
    pub is_exhausted: bool,
    /// The polls in a row that have ended without a response.
    quiet_polls: u32,
}

impl Cursor {
    pub async fn open(
        database: &Database,
        command: Document,
        is_change_stream: bool,
    ) -> Result<Self> {
        let mut request = database.run_cursor_command(command).batch_size(BATCH_SIZE);
        if let Some(criteria) = database.selection_criteria() {
            request = request.selection_criteria(criteria.clone());
        }
        if is_change_stream {
            request = request.cursor_type(CursorType::TailableAwait).max_time(AWAIT_TIME);
        }
        let batches = request.batch().await?;
        let mut cursor = Self {
            batches,
            documents: VecDeque::new(),
            post_batch_token: None,
            is_exhausted: false,
            quiet_polls: 0,
        };
        cursor.fill().await?;
        Ok(cursor)
    }

    /// Fetches the MongoDB cursor's next batch if no documents are buffered. If the request
    /// outlasts the poll timeout, returns without documents; the next call continues the same
    /// request.
    pub async fn fill(&mut self) -> Result<()> {
        if !self.documents.is_empty() {
            return Ok(());
        }
        let limit = if self.quiet_polls < MAX_QUIET_POLLS { POLL_TIME } else { Duration::MAX };
        let Ok(next) = tokio::time::timeout(limit, self.batches.next()).await else {
            self.quiet_polls += 1;
            return Ok(());
        };
        self.quiet_polls = 0;

        let Some(batch) = next.transpose()? else {
            self.is_exhausted = true;
            return Ok(());
        };
        for document in batch.doc_slices()? {
            self.documents.extend(document?.as_document().map(ToOwned::to_owned));
        }
        let cursor = batch.as_raw_document().get_document("cursor")?;
        self.post_batch_token =
            cursor.get_document("postBatchResumeToken").ok().map(ToOwned::to_owned);
        Ok(())
    }
}
