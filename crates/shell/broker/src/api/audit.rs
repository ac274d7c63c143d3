//! Records administrative requests in the audit log, at the node to which the client is connected.

use std::rc::Rc;
use std::sync::Arc;

use headwater_audit::{Category, Changes, Event, Outcome};
use headwater_base::ErrorCode;
use headwater_group::DescribeGroup;
use headwater_protocol::messages::offset_commit_request::OffsetCommitRequest;

use super::{Reply, Request, ResponseEncoder};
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

/// An OffsetCommit request that is recorded only if its group turns out to have had members.
pub(super) struct PossibleReset {
    log: Arc<AuditLog>,
    group: String,
    changes: Changes,
}

impl PossibleReset {
    pub(super) fn of(
        request: &Request<'_>,
        message: &OffsetCommitRequest,
        body: &[u8],
    ) -> Option<Self> {
        let log = request.server.audit.as_ref()?;
        let client_id = request.client_id.as_deref().unwrap_or_default();
        let changes = Changes::of_possible_reset(message, request.version, client_id, body)?;
        Some(Self { log: Arc::clone(log), group: message.group_id.clone(), changes })
    }

    /// Wraps the reply to a commit that the coordinator has already received.
    pub(super) fn observe(self, request: &Request<'_>, reply: Reply) -> Reply {
        let Reply::Later(response) = reply else { return reply };
        let Self { log, group, changes } = self;
        let described = request.broker.groups.ask(DescribeGroup { group, version: 0 });
        let (broker, peer) = (Arc::clone(request.broker), Rc::clone(request.peer));

        Reply::Later(Box::pin(async move {
            let patience = broker.config.groups().commit_timeout;
            let described = broker.runtime.timeout(patience, described).await;

            // A group of any protocol but the classic one is described as dead.
            let has_had_members = described
                .unwrap_or(Err(ErrorCode::CoordinatorNotAvailable))
                .is_ok_and(|it| !it.protocol_type.is_empty() || it.group_state == "Dead");
            let changes = has_had_members.then_some(changes);
            let mut audited = AuditedRequest { log, peer, changes };
            audited.complete(response.await)
        }))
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
