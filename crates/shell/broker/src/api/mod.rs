//! Request handlers. Each API key has one file, which defines its [`Row`] in the dispatch table.
//!
//! The dispatch table [`ROWS`] determines which API keys are advertised, in which versions, on
//! which listeners, and with which handlers. An API key that is not in the table is not advertised,
//! and a request for it closes the connection.
//!
//! A handler borrows the request frame and must not block. It returns the response or a future of
//! it. Work that it starts before returning (an append, a queued operation) happens in request
//! order.

mod add_offsets_to_txn;
mod add_partitions_to_txn;
mod allocate_producer_ids;
mod alter_client_quotas;
mod alter_configs;
mod alter_partition;
mod alter_partition_reassignments;
mod alter_replica_log_dirs;
mod alter_user_scram_credentials;
pub mod answer;
mod api_versions;
mod assign_replicas_to_dirs;
mod audit;
mod authorization;
mod broker_heartbeat;
mod broker_registration;
mod config_changes;
mod consumer_group_describe;
mod consumer_group_heartbeat;
mod controller;
mod controller_registration;
mod create_acls;
mod create_delegation_token;
mod create_partitions;
mod create_topics;
mod dead_letter_access;
mod delete_acls;
mod delete_groups;
mod delete_records;
mod delete_topics;
mod describe_acls;
mod describe_client_quotas;
mod describe_cluster;
mod describe_configs;
mod describe_delegation_token;
mod describe_groups;
mod describe_log_dirs;
mod describe_producers;
mod describe_quorum;
mod describe_topic_partitions;
mod describe_transactions;
mod describe_user_scram_credentials;
mod elect_leaders;
mod end_txn;
mod envelope;
mod erasure;
mod expire_delegation_token;
pub mod faults;
mod fetch;
mod fetch_metadata;
mod find_coordinator;
mod forwarded_principal;
mod forwarding;
mod heartbeat;
mod incremental_alter_configs;
mod init_producer_id;
mod integrity_report;
mod join_group;
mod leave_group;
mod list_config_resources;
mod list_groups;
mod list_offsets;
mod list_partition_reassignments;
mod list_transactions;
mod log_ranges;
mod metadata;
mod offset_commit;
mod offset_delete;
mod offset_fetch;
mod offset_for_leader_epoch;
mod older_nodes;
mod ordered_appends;
mod produce;
mod raft;
mod renew_delegation_token;
mod sasl_authenticate;
mod sasl_handshake;
mod service_registration;
mod share;
mod stable_offsets;
mod streams_group_describe;
mod streams_group_heartbeat;
mod streams_group_topology_description_update;
mod sync_group;
mod telemetry;
#[cfg(test)]
pub(crate) mod tests;
mod tier_report;
mod topic_names;
mod transactional_appends;
mod txn_offset_commit;
mod unregister_broker;
mod unregister_controller;
mod update_features;
mod write_txn_markers;

use std::rc::Rc;
use std::sync::Arc;

use headwater_protocol::api::{ApiKey, Listener};
use headwater_protocol::header::{ParsedHeader, read_request_header};
use headwater_protocol::{Message, Reader};
use headwater_runtime::sync::Reservation;

use crate::broker::Broker;
use crate::client_quotas::ClientLimits;
pub use crate::request::Scope;
use crate::request::{Peer, Response};
use crate::shared_server::SharedServer;
pub use answer::{Answer, ResponseEncoder};

/// The node role, broker or controller, that handles a listener's requests.
#[derive(Clone)]
pub enum Server {
    /// The node's broker role serves the listener.
    Broker(Arc<Broker>),
    /// The listener's requests are handled by the node's controller role. The node may lack the
    /// broker role, or its broker may not have started yet.
    Controller(Arc<SharedServer>),
}

impl Server {
    /// The node state that the broker and controller roles share.
    #[must_use]
    pub fn shared(&self) -> &Arc<SharedServer> {
        match self {
            Self::Broker(broker) => &broker.shared,
            Self::Controller(shared) => shared,
        }
    }

    /// Whether the listener is a broker listener or a controller listener.
    #[must_use]
    pub fn scope(&self) -> Scope {
        match self {
            Self::Broker(_) => Scope::Broker,
            Self::Controller(_) => Scope::Controller,
        }
    }
}

/// A request handler: decodes the body and returns the response or a future of it.
type Handle<B> = fn(&Request<'_, B>, &mut [u8]) -> Result<Reply, Close>;

/// An API's handler function, tagged with the process role (broker or controller) that runs it.
#[derive(Clone, Copy)]
pub enum ApiHandler {
    /// The broker handles the API with its partitions, groups and sessions. A controller listener
    /// does not serve it.
    Broker(for<'a> fn(&Request<'a>, &mut [u8]) -> Result<Reply, Close>),
    /// The active controller handles the API. A broker forwards the request to it and relays the
    /// response. Only an immediate reply of the broker's own handler prevents the forwarding, so
    /// the controller must repeat every other check.
    Controller(Handle<NoBroker>),
    /// The receiving node makes checks that the controller cannot repeat. Its handler then forwards
    /// only the part of the request that has passed them.
    Preprocessed(Handle<NoBroker>),
    /// Brokers and controllers both handle the request locally, with the same handler.
    Both(Handle<NoBroker>),
    /// Brokers and controllers both handle the request locally, with different handlers.
    Each {
        /// The handler on a broker listener.
        broker: for<'a> fn(&Request<'a>, &mut [u8]) -> Result<Reply, Close>,
        /// The handler on a controller listener.
        controller: Handle<NoBroker>,
    },
}

/// The result of a handler.
pub enum Reply {
    /// An immediate response.
    Now(Response),
    /// A pending response.
    Later(Answer),
    /// No response (Produce with acks=0).
    Silent,
}

/// The reason to close a connection without responding.
#[derive(Debug)]
pub struct Close(pub String);

/// An entry of the dispatch table: a supported API key and its handler.
pub struct Row {
    pub key: ApiKey,
    /// The API's handler, and whether it runs on brokers or on controllers.
    pub decides: ApiHandler,
}

/// All supported APIs, sorted by key.
pub const ROWS: &[Row] = &[
    produce::ROW,
    fetch::ROW,
    list_offsets::ROW,
    metadata::ROW,
    offset_commit::ROW,
    offset_fetch::ROW,
    find_coordinator::ROW,
    join_group::ROW,
    heartbeat::ROW,
    leave_group::ROW,
    sync_group::ROW,
    describe_groups::ROW,
    list_groups::ROW,
    sasl_handshake::ROW,
    api_versions::ROW,
    create_topics::ROW,
    delete_topics::ROW,
    delete_records::ROW,
    init_producer_id::ROW,
    offset_for_leader_epoch::ROW,
    add_partitions_to_txn::ROW,
    add_offsets_to_txn::ROW,
    end_txn::ROW,
    write_txn_markers::ROW,
    txn_offset_commit::ROW,
    describe_acls::ROW,
    create_acls::ROW,
    delete_acls::ROW,
    describe_configs::ROW,
    alter_configs::ROW,
    alter_replica_log_dirs::ROW,
    describe_log_dirs::ROW,
    sasl_authenticate::ROW,
    create_partitions::ROW,
    create_delegation_token::ROW,
    renew_delegation_token::ROW,
    expire_delegation_token::ROW,
    describe_delegation_token::ROW,
    delete_groups::ROW,
    elect_leaders::ROW,
    incremental_alter_configs::ROW,
    alter_partition_reassignments::ROW,
    list_partition_reassignments::ROW,
    offset_delete::ROW,
    describe_client_quotas::ROW,
    alter_client_quotas::ROW,
    describe_user_scram_credentials::ROW,
    alter_user_scram_credentials::ROW,
    raft::VOTE,
    raft::BEGIN_QUORUM_EPOCH,
    raft::END_QUORUM_EPOCH,
    describe_quorum::ROW,
    alter_partition::ROW,
    update_features::ROW,
    envelope::ROW,
    raft::FETCH_SNAPSHOT,
    describe_cluster::ROW,
    describe_producers::ROW,
    broker_registration::ROW,
    broker_heartbeat::ROW,
    unregister_broker::ROW,
    describe_transactions::ROW,
    list_transactions::ROW,
    allocate_producer_ids::ROW,
    consumer_group_heartbeat::ROW,
    consumer_group_describe::ROW,
    controller_registration::ROW,
    telemetry::GET_SUBSCRIPTIONS,
    telemetry::PUSH,
    assign_replicas_to_dirs::ROW,
    list_config_resources::ROW,
    describe_topic_partitions::ROW,
    share::heartbeat::ROW,
    share::describe::ROW,
    share::fetch::ROW,
    share::acknowledge::ROW,
    raft::ADD_RAFT_VOTER,
    raft::REMOVE_RAFT_VOTER,
    raft::UPDATE_RAFT_VOTER,
    share::state::INITIALIZE,
    share::state::READ,
    share::state::WRITE,
    share::state::DELETE,
    share::state::READ_SUMMARY,
    streams_group_heartbeat::ROW,
    streams_group_describe::ROW,
    share::describe_offsets::ROW,
    share::alter_offsets::ROW,
    share::delete_offsets::ROW,
    streams_group_topology_description_update::ROW,
    unregister_controller::ROW,
];

impl Row {
    /// The supported version range: Kafka's stable versions.
    #[must_use]
    pub fn versions(&self) -> (i16, i16) {
        let spec = self.key.row();
        (
            spec.min_version,
            if spec.latest_version_unstable { spec.max_version - 1 } else { spec.max_version },
        )
    }

    /// Whether the active controller makes the final decision.
    fn is_for_controller(&self) -> bool {
        matches!(self.decides, ApiHandler::Controller(_) | ApiHandler::Preprocessed(_))
    }

    /// Whether the API is served on listeners of a scope.
    #[must_use]
    pub fn serves(&self, scope: Scope) -> bool {
        let listeners = self.key.row().listeners;
        match scope {
            Scope::Broker => listeners.contains(&Listener::Broker),
            Scope::Controller => {
                !matches!(self.decides, ApiHandler::Broker(_))
                    && listeners.contains(&Listener::Controller)
            }
        }
    }
}

/// A request header. It is decoded once, when the frame is complete, and passed along with the
/// request.
#[derive(Clone, Debug)]
pub struct RequestHeader {
    /// The header fields that are needed to encode the response: API key, API version and
    /// correlation id.
    pub answerer: ResponseEncoder,
    pub client_id: Option<String>,
    /// The memory that the connection has reserved for a large request.
    pub reservation: Option<Arc<Reservation>>,
}

impl RequestHeader {
    /// Reads the header of a frame; the rest is the body.
    ///
    /// # Errors
    /// Why the connection must be closed: an unknown key, or a header that cannot be read.
    pub fn read(frame: &mut [u8]) -> Result<(Self, &mut [u8]), Close> {
        let mut reader = Reader::new(frame);
        let header = read_request_header(&mut reader)
            .map_err(|error| Close(format!("request header: {error}")))?;
        let (key, header) = match header {
            ParsedHeader::Known { key, header } => (key, header),
            ParsedHeader::UnknownKey(key) => {
                return Err(Close(format!("api key {key} is not known")));
            }
        };
        let (version, correlation_id) = (header.request_api_version, header.correlation_id);
        let answerer = ResponseEncoder { key, version, correlation_id };
        let at = reader.position();
        Ok((Self { answerer, client_id: header.client_id, reservation: None }, &mut frame[at..]))
    }
}

/// The context that an API handler gets once the request header is parsed. `B` is the broker, or
/// [`NoBroker`] in a [`ControllerRequest`].
pub struct Request<'a, B = &'a Arc<Broker>> {
    /// The state shared by the broker and controller roles, including the metadata.
    pub server: &'a Arc<SharedServer>,
    /// The broker: partitions, groups and sessions.
    pub broker: B,
    /// The client of the connection.
    pub peer: &'a Rc<Peer>,
    /// The API version of the request and the response.
    pub version: i16,
    pub client_id: Option<String>,
    /// The encoder for this request's response, which holds the API key, version and correlation
    /// id.
    pub answerer: ResponseEncoder,
    /// The memory of a large request. It is released when the handler and each append that has
    /// copied a batch have dropped it.
    pub reservation: Option<Arc<Reservation>>,
}

/// A marker type for a request whose handler has no access to broker state, so that it can also run
/// on a controller listener.
#[derive(Clone, Copy, Debug)]
pub struct NoBroker;

/// A request that can be served on a controller listener, because its handler needs no broker state
/// such as partitions, groups or sessions.
pub type ControllerRequest<'a> = Request<'a, NoBroker>;

impl<B> Request<'_, B> {
    /// Decodes the request body as the message `M`, in the request's API version.
    ///
    /// # Errors
    /// A malformed body closes the connection, as in Kafka.
    pub fn decode<M: Message>(&self, body: &[u8]) -> Result<M, Close> {
        M::decode_message(&mut Reader::new(body), self.version)
            .map_err(|error| self.malformed(error))
    }

    /// Returns the quotas that apply to this request's user and client id; `None` if no client
    /// quotas are configured at all.
    #[must_use]
    pub fn limits(&self) -> Option<Arc<ClientLimits>> {
        let user = &self.peer.principal.name;
        self.server.client_quotas.of(&self.peer.limits, user, self.client_id.as_deref())
    }

    /// The reason for closing the connection after a malformed request.
    pub fn malformed(&self, error: impl std::fmt::Display) -> Close {
        Close(format!("{} v{}: {error}", self.answerer.key.row().name, self.version))
    }
}

/// Finds the handler of a request and calls it.
///
/// # Errors
/// Why the connection must be closed: a key or a version that is not served here, or a body that
/// cannot be read.
pub fn dispatch(
    server: &Server,
    peer: &Rc<Peer>,
    header: RequestHeader,
    body: &mut [u8],
) -> Result<Reply, Close> {
    let RequestHeader { answerer, client_id, reservation } = header;
    let ResponseEncoder { key, version, .. } = answerer;
    let name = key.row().name;

    let Some(row) = ROWS.iter().find(|row| row.key == key && row.serves(peer.scope)) else {
        return Err(Close(format!("{name} is not served on listener {}", peer.listener)));
    };
    let (min, max) = row.versions();
    if version < min || version > max {
        if key == ApiKey::ApiVersions {
            return Ok(api_versions::unsupported_version(answerer));
        }
        return Err(Close(format!("{name} v{version} is not served, only v{min} to v{max}")));
    }

    let shared = server.shared();
    let audited = audit::AuditedRequest::begin(shared, peer, answerer, client_id.as_deref(), body);
    let reply = match (row.decides, server) {
        (
            ApiHandler::Broker(handle) | ApiHandler::Each { broker: handle, .. },
            Server::Broker(broker),
        ) => handle(
            &Request { server: shared, broker, peer, version, client_id, answerer, reservation },
            body,
        ),
        (ApiHandler::Broker(_), Server::Controller(_)) => {
            Err(Close(format!("{name} is not served by a controller")))
        }
        (
            ApiHandler::Controller(handle)
            | ApiHandler::Preprocessed(handle)
            | ApiHandler::Both(handle)
            | ApiHandler::Each { controller: handle, .. },
            _,
        ) => {
            let broker = NoBroker;
            let request =
                Request { server: shared, broker, peer, version, client_id, answerer, reservation };
            let reply = handle(&request, body)?;
            Ok(match row.decides {
                ApiHandler::Controller(_) => forwarding::forward(&request, body, reply),
                _ => reply,
            })
        }
    }?;

    let reply = dead_letter_access::guard(server, peer, answerer, body, reply);
    Ok(match audited {
        Some(audited) => audited.observe(reply),
        None => reply,
    })
}
