//! The data and the applications of `headwater demo`. `docs/start/tour.md` walks through them.
//!
//! ```text
//! feed ─┬─ flights (Avro) ─┬─ SQL query ── delays ── JDBC sink ── delays.db
//!       │                  └─ group billing, which is too slow
//!       └─ cancellations (JSON) ─┬─ materialized view ── airports
//!                                └─ group rebooking ─┬─ rebookings
//!                                                    └─ cancellations-dlt
//! ```
//!
//! **Invariants.** The demo is an ordinary client of a broker and its services, so its lag and dead
//! letters come from real consumers. All sample data is embedded in the binary. When
//! [`Demo::ready`] returns, the topics always have the same initial flight records, and more are
//! produced afterwards.
//!
//! **Out of scope:** starting the node, and the location of its files.

mod billing;
mod feed;
mod flights;
mod pipeline;
mod rebooking;

use std::time::Duration;

use headwater_client::shared::SharedAdmin;
use tokio::sync::oneshot;

use feed::Feed;
pub use pipeline::DATABASE_PATH;
pub use rebooking::DEAD_LETTER_TOPIC;

/// Why a part of the demo has stopped.
pub type Error = Box<dyn std::error::Error + Send + Sync>;
type Result<T> = std::result::Result<T, Error>;

/// How long the applications may take to process their first records.
const START_TIMEOUT: Duration = Duration::from_secs(120);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The addresses of the node on which the demo runs. The node must be empty and must not require
/// authentication.
#[derive(Clone, Debug)]
pub struct Addresses {
    /// The broker's address, as `HOST:PORT`.
    pub broker: String,
    /// The console's URL, which is also the base URL of the other HTTP services.
    pub services: String,
}

/// A handle to the demo applications, which run on their own thread until it is dropped. The
/// handle's futures run on any executor.
pub struct Demo {
    ready: oneshot::Receiver<()>,
    failure: oneshot::Receiver<Error>,
}

impl Demo {
    /// # Errors
    /// If the system refuses a thread.
    pub fn start(addresses: Addresses) -> std::io::Result<Self> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let ((set_ready, ready), (mut report, failure)) = (oneshot::channel(), oneshot::channel());
        let until_dropped = async move {
            tokio::select! {
                () = report.closed() => {}
                Err(error) = run(&addresses, set_ready) => drop(report.send(error)),
            }
        };
        std::thread::Builder::new()
            .name("demo".to_owned())
            .spawn(move || runtime.block_on(until_dropped))?;
        Ok(Self { ready, failure })
    }

    /// Waits until every application has processed records. Call it once.
    ///
    /// # Errors
    /// The failure of an application.
    pub async fn ready(&mut self) -> Result<()> {
        match (&mut self.ready).await {
            Ok(()) => Ok(()),
            Err(_) => Err(self.wait_for_failure().await),
        }
    }

    /// Waits until an application fails, which stops the others too.
    pub async fn failure(mut self) -> Error {
        self.wait_for_failure().await
    }

    async fn wait_for_failure(&mut self) -> Error {
        (&mut self.failure).await.unwrap_or_else(Into::into)
    }
}

async fn run(addresses: &Addresses, set_ready: oneshot::Sender<()>) -> Result<()> {
    let admin = SharedAdmin::builder(&addresses.broker).build()?;
    let feed = Feed::create(&admin, addresses).await?;
    let first_cancellations = feed.send_backlog().await?;
    billing::create_group(&admin).await?;
    pipeline::create(&addresses.services).await?;
    let announce = async {
        pipeline::create_view(&addresses.services).await?;
        let started =
            tokio::time::timeout(START_TIMEOUT, wait_for_commits(&admin, first_cancellations));
        started.await.map_err(|_| format!("no results after {} s", START_TIMEOUT.as_secs()))??;
        // Signal readiness. A send error only means that the demo is already stopping.
        let _ = set_ready.send(());
        Ok(())
    };
    tokio::try_join!(
        feed.run(),
        billing::run(&addresses.broker),
        rebooking::run(&addresses.broker, first_cancellations),
        announce
    )?;
    Ok(())
}

/// Waits until the demo's consumer groups have committed offsets, which each does only after
/// storing its results.
async fn wait_for_commits(admin: &SharedAdmin, first_cancellations: i64) -> Result<()> {
    for (group, offset) in
        [(billing::GROUP, 1), (rebooking::GROUP, first_cancellations), (pipeline::SINK_GROUP, 1)]
    {
        while !admin
            .last_committed_offsets(group)
            .await?
            .iter()
            .any(|(_, committed)| committed.offset >= offset)
        {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
    Ok(())
}
