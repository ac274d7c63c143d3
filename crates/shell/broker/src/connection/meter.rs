//! What a connection tells the metrics: bytes, and the timings of its requests.

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::sync::Arc;

use headwater_protocol::ApiKey;
use headwater_runtime::Tick;

use crate::api::Answerer;
use crate::metrics::CoreMetrics;
use crate::metrics::requests::RequestTimings;
use crate::request::Peer;
use crate::request::Response;
use crate::shared_server::SharedServer;

pub(super) struct Meter {
    core: Arc<CoreMetrics>,
    listener: usize,
    peer: SocketAddr,
    /// Answers in the output, each with the number of bytes that must have left until it is sent.
    sending: VecDeque<(u64, ApiKey, RequestTimings)>,
}

impl Meter {
    /// The meter of a connection that is served on the core of the calling task.
    pub(super) fn new(server: &SharedServer, peer: &Peer) -> Self {
        Self {
            core: Arc::clone(server.metrics.core(server.runtime.current_core())),
            listener: server.metrics.listener(&peer.listener),
            peer: peer.address,
            sending: VecDeque::new(),
        }
    }

    pub(super) fn received(&self, bytes: usize) {
        self.core.traffic(self.listener).bytes_in.add(bytes as u64);
    }

    pub(super) fn wrote(&self, bytes: usize) {
        self.core.traffic(self.listener).bytes_out.add(bytes as u64);
    }

    /// A handler was called for a request of so many bytes.
    pub(super) fn started(&self, request: Answerer, bytes: usize) {
        let bytes = u32::try_from(bytes).unwrap_or(u32::MAX);
        self.core.requests.started(request.key, request.version, bytes);
    }

    /// An answer's turn has come; with it, `queued` bytes were ever put into the output.
    pub(super) fn answered(
        &mut self,
        request: Answerer,
        response: &Response,
        queued: u64,
        timings: RequestTimings,
    ) {
        let (bytes, Answerer { key, version, .. }) = (response.len(), request);
        if !response.errors.is_clean() {
            let api = key.row().name;
            tracing::debug!(peer = %self.peer, api, version, errors = %response.errors, "answered with errors");
        }
        self.core.requests.answered(key, bytes, &response.errors);
        self.sending.push_back((queued + bytes, key, timings));
    }

    /// All that there is to do was done.
    pub(super) fn finished(&self, key: ApiKey, timings: &RequestTimings, sent: Tick) {
        self.core.requests.finished(key, timings, sent);
    }

    /// Of all that was ever put into the output, so much has left.
    pub(super) fn sent(&mut self, written: u64, now: Tick) {
        while let Some((_, key, timings)) = self.sending.pop_front_if(|(end, ..)| *end <= written) {
            self.core.requests.finished(key, &timings, now);
        }
    }

    /// Nobody waits for this request any more.
    pub(super) fn abandoned(&self, key: ApiKey) {
        self.core.requests.abandoned(key);
    }
}

impl Drop for Meter {
    fn drop(&mut self) {
        self.sending.iter().for_each(|(_, key, _)| self.abandoned(*key));
    }
}
