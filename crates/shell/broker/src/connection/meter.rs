//! Records a connection's metrics: bytes and request timings.

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::sync::Arc;

use headwater_protocol::ApiKey;
use headwater_runtime::Tick;

use crate::api::ResponseEncoder;
use crate::metrics::requests::{RequestTimings, Requests};
use crate::metrics::{ClientLabels, CoreMetrics};
use crate::request::{Peer, Response, Scope};
use crate::shared_server::SharedServer;

pub(super) struct Meter {
    core: Arc<CoreMetrics>,
    listener: usize,
    peer: SocketAddr,
    labels: Arc<ClientLabels>,
    /// The queued responses, each with its end position in the output stream.
    sending: VecDeque<(u64, ApiKey, RequestTimings)>,
}

impl Meter {
    /// Creates a connection's request metrics recorder. It must be called on the core that serves
    /// the connection.
    pub(super) fn new(server: &SharedServer, peer: &Peer) -> Self {
        // Only replicas of the metadata log fetch from a controller.
        if peer.scope == Scope::Controller {
            peer.metric_labels.note_fetch(true);
        }

        Self {
            core: Arc::clone(server.metrics.core(server.runtime.current_core())),
            listener: server.metrics.listener(&peer.listener),
            peer: peer.address,
            labels: Arc::clone(&peer.metric_labels),
            sending: VecDeque::new(),
        }
    }

    fn requests(&self, key: ApiKey) -> &Requests {
        if key == ApiKey::Fetch && self.labels.is_follower() {
            &self.core.follower_fetches
        } else {
            &self.core.requests
        }
    }

    pub(super) fn received(&self, bytes: usize) {
        self.core.traffic(self.listener).bytes_in.add(bytes as u64);
    }

    pub(super) fn wrote(&self, bytes: usize) {
        self.core.traffic(self.listener).bytes_out.add(bytes as u64);
    }

    /// Records that a request of `bytes` bytes was passed to its handler.
    pub(super) fn started(&self, request: ResponseEncoder, bytes: usize) {
        let bytes = u32::try_from(bytes).unwrap_or(u32::MAX);
        self.requests(request.key).started(request.key, request.version, bytes);
    }

    /// Records that a response is being queued. `queued` is its start position in the output
    /// stream.
    pub(super) fn answered(
        &mut self,
        request: ResponseEncoder,
        response: &Response,
        queued: u64,
        timings: RequestTimings,
    ) {
        let (bytes, ResponseEncoder { key, version, .. }) = (response.len(), request);
        if !response.errors.is_clean() {
            let api = key.row().name;
            tracing::debug!(
                peer = %self.peer, api, version, errors = %response.errors, "answered with errors"
            );
        }
        self.requests(key).answered(key, bytes, &response.errors);
        self.sending.push_back((queued + bytes, key, timings));
        self.core.queued_responses.add(1);
    }

    /// Records a completed request.
    pub(super) fn finished(&self, key: ApiKey, timings: &RequestTimings, sent: Tick) {
        self.requests(key).finished(key, timings, sent);
    }

    /// Records the metrics of each request whose response has been fully sent. `written` is the
    /// total number of bytes written to the connection.
    pub(super) fn sent(&mut self, written: u64, now: Tick) {
        while let Some((_, key, timings)) = self.sending.pop_front_if(|(end, ..)| *end <= written) {
            self.requests(key).finished(key, &timings, now);
            self.core.dequeued_responses.add(1);
        }
    }

    /// Records a request whose connection closed before the response was sent.
    pub(super) fn abandoned(&self, key: ApiKey) {
        self.requests(key).abandoned(key);
    }
}

impl Drop for Meter {
    fn drop(&mut self) {
        self.sending.iter().for_each(|(_, key, _)| self.abandoned(*key));
        self.core.dequeued_responses.add(self.sending.len() as u64);
    }
}
