//! A watchdog that fails a stalled `headwater` client command with the diagnosed cause, instead of
//! letting it retry for minutes.

use headwater_client::config::{ClientConfig, Properties};
use headwater_client::{ErrorCode, Producer, Runtime};
use headwater_tools::diagnosis::{Cause, Topics, Watchdog};

use crate::failure::Failure;

/// The client timeout settings. If the user sets any of them, a command that makes no progress
/// prints a warning and keeps waiting instead of failing.
const TIMEOUT_SETTINGS: [&str; 3] =
    ["default.api.timeout.ms", "delivery.timeout.ms", "max.block.ms"];

pub struct Watch {
    watchdog: Watchdog,
    only_warns: bool,
}

impl Watch {
    /// Creates a watchdog for a client with the given properties.
    pub fn new(runtime: &Runtime, given: &Properties, topics: Topics) -> Result<Self, Failure> {
        let (config, _) = ClientConfig::from_properties(given)?;
        let only_warns = TIMEOUT_SETTINGS.iter().any(|key| given.contains_key(*key));
        Ok(Self { watchdog: Watchdog::new(runtime, &config, topics), only_warns })
    }

    /// Creates a watchdog for requests that need brokers and a controller, but no particular topic.
    pub fn of_cluster(runtime: &Runtime, given: &Properties) -> Result<Self, Failure> {
        Self::new(runtime, given, Topics::Named(Vec::new()))
    }

    /// Makes the watchdog also report the errors that `producer` retries.
    pub fn of_producer(self, producer: &Producer) -> Self {
        Self { watchdog: self.watchdog.of_producer(producer), ..self }
    }

    /// Runs `work` under a watchdog. If it stalls for a cause that the watchdog can diagnose, fails
    /// with that cause, or only prints a warning if `only_warns` is set.
    pub async fn run<T>(
        &self,
        work: impl Future<Output = Result<T, Failure>>,
    ) -> Result<T, Failure> {
        if self.only_warns {
            return self.watchdog.warn_if_stuck(work, |_| true).await;
        }
        match self.watchdog.abort_if_stuck(work).await? {
            // On REQUEST_TIMED_OUT, check the cluster for the cause. A controller that has just
            // lost its majority fails its pending requests before the background check for stalled
            // requests has found the cause. A `Failure` has no code, so this matches Kafka's
            // standard message for the code.
            Err(failure) if failure.0.contains(ErrorCode::RequestTimedOut.message()) => {
                self.check().await.map_err(|cause| Failure(format!("{failure}\n{cause}")))?;
                Err(failure)
            }
            outcome => outcome,
        }
    }

    /// Diagnoses the cluster once, and returns an error that describes the problem if one is found.
    pub async fn check(&self) -> Result<(), Failure> {
        self.watchdog.diagnose().await.map_or(Ok(()), |cause| Err(cause.into()))
    }
}

impl From<Cause> for Failure {
    fn from(cause: Cause) -> Self {
        match cause {
            Cause::NoController { .. } | Cause::NoLeader { .. } | Cause::Refused { .. } => {
                Failure(format!("{cause}\n`headwater status` shows the nodes."))
            }
            _ => Failure(cause.to_string()),
        }
    }
}
