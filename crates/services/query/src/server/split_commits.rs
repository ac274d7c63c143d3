//! Whether the last commit of a view with whole transactions was between two cuts. Every SELECT of
//! such a view needs that, so it is cached.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::Duration;

use headwater_client::admin::CommittedOffset;
use headwater_streams::topology::OffsetMetadata;
use tokio::time::{Instant, timeout};

use super::Server;
use crate::mutex::lock;

const MAX_AGE: Duration = Duration::from_secs(1);
const REQUEST_TIMEOUT: Duration = Duration::from_millis(500);
/// How long a failed request is not repeated, so that a lost coordinator delays few readers.
const RETRY_INTERVAL: Duration = Duration::from_secs(5);

/// By application, when the answer expires. Only negative answers are kept, so a view that has
/// reached a cut gives no further warning.
#[derive(Default)]
pub(crate) struct WholeCommits(Mutex<BTreeMap<String, Instant>>);

pub(crate) fn is_between_cuts(offset: &CommittedOffset) -> bool {
    OffsetMetadata::decode(&offset.metadata).is_some_and(|metadata| metadata.is_between_cuts())
}

impl Server {
    pub(crate) async fn has_split_commit(&self, application: &str) -> bool {
        let known = &self.whole_commits.0;
        if lock(known).get(application).is_some_and(|expiry| Instant::now() < *expiry) {
            return false;
        }

        let request = async {
            self.context.clients().admin()?.last_committed_offsets(&self.name(application)).await
        };
        let age = match timeout(REQUEST_TIMEOUT, request).await {
            Ok(Ok(offsets)) => {
                if offsets.into_iter().any(|(_, offset)| is_between_cuts(&offset)) {
                    return true;
                }
                MAX_AGE
            }
            _ => RETRY_INTERVAL,
        };

        let mut known = lock(known);
        known.retain(|_, expiry| Instant::now() < *expiry);
        known.insert(application.to_owned(), Instant::now() + age);
        false
    }
}
