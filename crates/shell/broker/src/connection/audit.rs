//! Records the authentications of connections in the audit log.

use headwater_audit::{Category, Event, Outcome};
use headwater_security::Refusal;

use crate::request::Peer;
use crate::shared_server::SharedServer;

fn event(peer: &Peer, outcome: Outcome) -> Event {
    Event::new(Category::Authentication, outcome, "Authenticate")
        .resource(format!("LISTENER {}", peer.listener))
}

pub(super) fn record_success(server: &SharedServer, peer: &Peer) {
    let Some(log) = &server.audit else { return };
    let method = match &peer.session {
        Some(_) if peer.by_delegation_token => "delegation token",
        Some(session) => session.mechanism.name(),
        None => "client certificate",
    };
    let groups = peer.authorizer.groups().iter().map(ToString::to_string);
    let detail: Vec<_> = std::iter::once(method.to_owned()).chain(groups).collect();
    log.record(peer.attribute(event(peer, Outcome::Success).detail(detail.join(", "))));
}

pub(super) fn record_failure(server: &SharedServer, peer: &Peer, reason: &str) {
    if let Some(log) = &server.audit {
        log.record(
            event(peer, Outcome::Failure)
                .client(&*peer.host)
                .detail(Refusal::hide_unknown_user(reason)),
        );
    }
}
