//! Confirms with the group coordinator that a sink task still has its partitions.
//!
//! The consumer learns of a lost membership only from a later response, so a worker that was frozen
//! does not know of it when it wakes. An offset commit asks at once, because the coordinator
//! accepts it only from a current member.

use std::time::{Duration, Instant, SystemTime};

use headwater_client::ErrorCode;
use headwater_client::consumer::Offsets;
use headwater_client::shared::SharedConsumer;
use headwater_connect_data::{ConnectError, Result};

/// How long a confirmation is reused. It is far below a session timeout, and limits the additional
/// commits of a busy task to a few in a second.
const VALIDITY: Duration = Duration::from_millis(250);

#[derive(Default)]
pub(super) struct Lease {
    /// When the last successful request was sent. The monotonic clock stops while a machine is
    /// suspended, and the system clock can be set back, so both must agree that it is recent.
    confirmed: Option<(Instant, SystemTime)>,
}

impl Lease {
    /// Commits `offsets`, which must be durable, unless a recent commit has succeeded.
    pub(super) async fn confirm(
        &mut self,
        consumer: &SharedConsumer,
        offsets: Offsets,
    ) -> Result<()> {
        if self.confirmed.is_some_and(|(monotonic, system)| {
            monotonic.elapsed() < VALIDITY && system.elapsed().is_ok_and(|age| age < VALIDITY)
        }) {
            return Ok(());
        }

        let sent = (Instant::now(), SystemTime::now());
        match consumer.commit_offsets(offsets).await {
            // The coordinator reports a rebalance only to a member of the current generation.
            Err(error) if !error.is(ErrorCode::RebalanceInProgress) => {
                let message = format!(
                    "A batch was rolled back, because its partitions may belong to another task: \
                     {error}"
                );
                Err(ConnectError::retriable(message).with_source(error))
            }
            _ => {
                self.confirmed = Some(sent);
                Ok(())
            }
        }
    }
}
