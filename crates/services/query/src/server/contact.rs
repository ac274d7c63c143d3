//! Keeps a server that is cut off from its cluster from answering queries.
//!
//! Such a server still reaches the broker of its own node, which takes itself for a leader and a
//! coordinator. Its topics and its stores then have an earlier state than the other servers show.

use std::time::Duration;

use headwater_client::shared::SharedAdmin;
use headwater_host::Context;
use tokio::sync::Mutex;
use tokio::time::Instant;

use crate::failure::{Failure, Result};

/// How long the brokers' answers count as proof. A controller with a failover timeout of two
/// seconds moves no partition within 1.5 seconds after the loss of contact.
const LEASE: Duration = Duration::from_secs(1);
/// How long a query waits for that proof. It covers the fencing of a lost broker with Kafka's
/// default session, which the other one of two brokers needs.
const WAIT: Duration = Duration::from_secs(10);

#[derive(Default)]
pub(crate) struct Contact(Mutex<Confirmation>);

#[derive(Default)]
struct Confirmation {
    /// A client of its own, so that no slow request is ahead on its connections.
    admin: Option<SharedAdmin>,
    /// When the last successful check began.
    asked_at: Option<Instant>,
}

impl Contact {
    /// Whether [`Contact::require`] would succeed at once.
    pub(crate) fn is_confirmed(&self) -> bool {
        let asked_at = self.0.try_lock().ok().and_then(|confirmation| confirmation.asked_at);
        asked_at.is_some_and(|asked_at| asked_at.elapsed() < LEASE)
    }

    /// Fails unless most brokers have answered this server lately. Only queries cause requests, and
    /// at most one round for each lease.
    pub(crate) async fn require(&self, context: &Context) -> Result<()> {
        let arrived_at = Instant::now();
        let confirm = async {
            let mut confirmation = self.0.lock().await;
            if confirmation.asked_at.is_some_and(|asked_at| asked_at + LEASE > arrived_at) {
                return Ok(());
            }

            let admin = match confirmation.admin.take() {
                Some(admin) => admin,
                None => context.clients().config()?.admin().client_id("headwater-sql").build()?,
            };
            let admin = confirmation.admin.insert(admin);
            let asked_at = Instant::now();
            admin.run(async |admin| admin.confirm_majority(WAIT).await).await??;
            confirmation.asked_at = Some(asked_at);
            Ok(())
        };

        let cause = match tokio::time::timeout(WAIT, confirm).await {
            Ok(Ok(())) => return Ok(()),
            Ok(Err::<(), headwater_client::Error>(error)) => format!(" ({error})"),
            Err(_) => String::new(),
        };
        Err(Failure::unavailable(format!(
            "This server does not reach a majority of the brokers{cause}, so its data may be \
             outdated. Send the query to another node."
        )))
    }
}
