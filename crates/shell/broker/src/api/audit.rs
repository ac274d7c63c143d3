//! Records administrative requests in the audit log, at the node to which the client is connected.

use std::rc::Rc;
use std::sync::Arc;

use headwater_audit::{Category, Changes, Event, Outcome};

use super::{Reply, ResponseEncoder};
use crate::audit::AuditLog;
use crate::request::{Peer, Piece, Response};
use crate::shared_server::SharedServer;

/// An administrative request in progress. If it is dropped with its connection, its outcome is
/// recorded as unknown.
pub(super) struct AuditedRequest {
    log: Arc<AuditLog>,
    peer: Rc<Peer>,
    /// The changes that the audited request asks for; `None` once they have been written to the
    /// audit log.
    changes: Option<Changes>,
}

impl AuditedRequest {
    pub(super) fn begin(
        server: &SharedServer,
        peer: &Rc<Peer>,
        request: ResponseEncoder,
        client_id: Option<&str>,
        body: &[u8],
    ) -> Option<Self> {
        let log = server.audit.as_ref().filter(|_| !peer.is_forwarded)?;
        let changes = Changes::of_request(request.key, request.version, body).or_else(|| {
            Changes::of_tool_request(
                request.key,
                request.version,
                client_id.unwrap_or_default(),
                body,
            )
        })?;
        Some(Self { log: Arc::clone(log), peer: Rc::clone(peer), changes: Some(changes) })
    }

    /// Wraps a request's reply so that its outcome is written to the audit log once the response is
    /// ready.
    pub(super) fn observe(mut self, reply: Reply) -> Reply {
        match reply {
            Reply::Now(response) => Reply::Now(self.complete(response)),
            Reply::Later(response) => {
                Reply::Later(Box::pin(async move { self.complete(response.await) }))
            }
            Reply::Silent => Reply::Silent,
        }
    }

    fn complete(&mut self, response: Response) -> Response {
        if let [Piece::Bytes(frame)] = response.pieces.as_slice() {
            self.record(Some(frame));
        }
        response
    }

    fn record(&mut self, response: Option<&[u8]>) {
        for event in
            self.changes.take().into_iter().flat_map(|changes| changes.into_events(response))
        {
            self.log.record(self.peer.attribute(event));
        }
    }
}

impl Drop for AuditedRequest {
    fn drop(&mut self) {
        self.record(None);
    }
}

/// Records an audit event for each of these topics that a Metadata request has auto-created.
pub(super) fn record_auto_creation(server: &SharedServer, peer: &Peer, topics: &[String]) {
    let Some(log) = &server.audit else { return };
    let image = server.image();
    for name in topics.iter().filter(|name| image.topics.by_name(name).is_some()) {
        let event = Event::new(Category::Change, Outcome::Success, "CreateTopics")
            .resource(format!("TOPIC {name}"));
        log.record(peer.attribute(event.detail("by auto.create.topics.enable")));
    }
}
