//! Charges requests to client quotas and computes throttle times (`RequestHandlerHelper`, KIP-219).
//!
//! The response is sent immediately with `throttle_time_ms`, and the connection is not read for
//! that time (`responses.rs`). Produced bytes are charged when the request starts, everything else
//! when the response is sent.
//!
//! Difference from Kafka: a fetch that exceeds the quota gets its records and is throttled
//! afterwards. Kafka returns an empty response.

use std::sync::Arc;
use std::time::Duration;

use headwater_protocol::ApiKey;
use headwater_runtime::{Runtime, Tick};

use crate::client_quotas::ClientLimits;
use crate::request::{Response, Scope};

/// Whether this API, on a listener of this `scope`, is used only between brokers and controllers.
/// Such traffic is exempt from quotas.
pub(super) fn is_of_nodes(key: ApiKey, scope: Scope) -> bool {
    let is_metadata = scope == Scope::Controller && key == ApiKey::Fetch;
    is_metadata
        || matches!(
            key,
            ApiKey::WriteTxnMarkers
                | ApiKey::AlterPartition
                | ApiKey::Vote
                | ApiKey::BeginQuorumEpoch
                | ApiKey::EndQuorumEpoch
                | ApiKey::UpdateRaftVoter
                | ApiKey::FetchSnapshot
                | ApiKey::Envelope
                | ApiKey::BrokerRegistration
                | ApiKey::BrokerHeartbeat
                | ApiKey::ControllerRegistration
                | ApiKey::AllocateProducerIds
                | ApiKey::AssignReplicasToDirs
                | ApiKey::InitializeShareGroupState
                | ApiKey::ReadShareGroupState
                | ApiKey::WriteShareGroupState
                | ApiKey::DeleteShareGroupState
                | ApiKey::ReadShareGroupStateSummary
        )
}

/// The quota accounting of an in-flight request.
pub(super) struct Metered {
    limits: Arc<ClientLimits>,
    /// The thread time that the request has used.
    busy: Duration,
    /// The time until which the client is throttled for exceeding its produce byte quota.
    wait_until: Tick,
}

impl Metered {
    /// Starts the quota accounting of a request, and charges a Produce request's bytes to the
    /// produce quota. `busy` is the thread time that its handler has used so far.
    pub(super) fn new(
        limits: Arc<ClientLimits>,
        key: ApiKey,
        bytes: usize,
        busy: Duration,
        now: Tick,
    ) -> Self {
        let produce = limits.produce.as_ref().filter(|_| key == ApiKey::Produce);
        let wait = produce.map_or(Duration::ZERO, |produce| produce.count(bytes as f64, now));
        Self { limits, busy, wait_until: now + wait }
    }

    /// The time until which the produce quota throttles this connection. The throttling starts even
    /// before the response is sent.
    pub(super) fn wait_until(&self) -> Tick {
        self.wait_until
    }

    /// Runs `work` and adds its duration to the request's thread time.
    pub(super) fn busy_with<T>(&mut self, runtime: &Runtime, work: impl FnOnce() -> T) -> T {
        let begun = runtime.now();
        let done = work();
        self.busy += runtime.now().since(begun);
        done
    }

    /// Counts a completed request against the client's quotas and sets `throttle_time_ms` in its
    /// response. Returns the time at which throttling ends.
    pub(super) fn answered(self, key: ApiKey, response: &mut Response, now: Tick) -> Tick {
        // Start from the throttle time that the controller mutation quota has already set in the
        // response.
        let told = response.throttle_time();
        if response.is_of_node {
            return now + told;
        }
        let mut wait = told.max(self.wait_until.since(now));
        if let Some(fetch) =
            self.limits.fetch.as_ref().filter(|_| matches!(key, ApiKey::Fetch | ApiKey::ShareFetch))
        {
            wait = wait.max(fetch.count(response.len() as f64, now));
        }
        if let Some(request) = &self.limits.request {
            wait = wait.max(request.count(self.busy.as_secs_f64() * 100.0, now));
        }
        if wait > told {
            response.set_throttle_time(wait);
        }
        now + wait
    }
}
