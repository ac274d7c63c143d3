//! The protocol state of a connection: negotiates versions, assigns correlation ids and matches
//! responses to requests.
//!
//! | state | event | next |
//! | --- | --- | --- |
//! | negotiating | ApiVersions response | ready, or authenticating |
//! | negotiating | UNSUPPORTED_VERSION | negotiating, with the highest version that the broker offers, or 0 |
//! | authenticating | authentication completes | ready |
//! | ready | the session is about to expire | authenticating; new requests are held back |
//! | (versions are known) | – | ready from the start |
//! | any | a timeout, an invalid response, failed authentication | the task closes the connection; in-flight requests fail |
//!
//! A broker responds in request order, so the next frame is the response to the oldest in-flight
//! request.

use std::collections::VecDeque;

use headwater_base::ErrorCode;
use headwater_protocol::messages::api_versions_request::ApiVersionsRequest;
use headwater_protocol::messages::api_versions_response::ApiVersionsResponse;
use headwater_protocol::messages::sasl_authenticate_request::SaslAuthenticateRequest;
use headwater_protocol::messages::sasl_handshake_request::SaslHandshakeRequest;
use headwater_protocol::{ApiKey, EncodeError, Gap, Message as _, Reader, Request, Writer, header};

use crate::error::{LinkError, LinkErrorKind, Result};
use crate::login::{Login, Step};
use crate::security::ConnectionCredentials;
use crate::versions::Versions;

/// The object-safe part of [`Request`], so that the code that sends a request is not compiled for
/// each API.
pub(crate) trait DynRequest {
    fn api_key(&self) -> ApiKey;
    fn encode_body(
        &self,
        writer: &mut Writer,
        version: i16,
    ) -> std::result::Result<(), EncodeError>;
}

impl<R: Request> DynRequest for R {
    fn api_key(&self) -> ApiKey {
        R::API
    }

    fn encode_body(
        &self,
        writer: &mut Writer,
        version: i16,
    ) -> std::result::Result<(), EncodeError> {
        self.encode_message(writer, version)
    }
}

/// The maximum number of in-flight requests on one connection.
pub const MAX_IN_FLIGHT: usize = 1024;
/// An encoded request frame without its record batches, which the sender keeps in separate buffers.
/// Each entry of `gaps` identifies one such buffer and the position at which to insert it.
#[derive(Debug)]
pub struct Outgoing {
    /// The encoded request frame, excluding the record batches that are sent from separate buffers.
    pub bytes: Vec<u8>,
    /// The positions at which external buffers are inserted.
    pub gaps: Vec<Gap>,
}

/// The result of handling a received frame.
#[derive(Debug)]
pub enum Incoming {
    /// The response to a caller's request.
    Answer {
        /// The caller's identifier for the request.
        token: u64,
        /// The API version of the request and the response.
        version: i16,
        /// The position of the response body in the frame.
        body: usize,
    },
    /// Version negotiation and any authentication are complete: requests can be sent.
    Ready,
    /// A request to send: an ApiVersions retry or the next SASL request.
    Ask(Outgoing),
}

#[derive(Debug)]
struct InFlight {
    correlation_id: i32,
    key: ApiKey,
    version: i16,
    deadline_ms: u64,
    token: u64,
}

/// The state machine of one connection.
#[derive(Debug)]
pub struct ConnectionMachine {
    client_id: String,
    next_correlation_id: i32,
    in_flight: VecDeque<InFlight>,
    versions: Option<Versions>,
    /// The remaining ApiVersions attempts.
    asks_left: u32,
    max_in_flight: usize,
    /// The credentials and random bytes for the authentication that follows version negotiation.
    credentials: Option<(ConnectionCredentials, [u8; 16])>,
    /// The authentication in progress.
    login: Option<Login>,
    /// Requests held back during authentication.
    held: VecDeque<InFlight>,
    session_lifetime_ms: Option<u64>,
}

/// The request tokens reserved for the connection's own ApiVersions and SASL requests, which
/// distinguish them from the caller's requests.
const NEGOTIATION: u64 = u64::MAX;
const LOGIN: u64 = u64::MAX - 1;

/// The version of the first ApiVersions request. Version 5 adds only fields that a link does not
/// set, and would cost a second round trip with Apache Kafka before 4.4.
const API_VERSIONS_VERSION: i16 = 4;

impl ConnectionMachine {
    /// Creates the protocol state for a newly opened connection, before version negotiation and
    /// authentication.
    #[must_use]
    pub fn new(client_id: &str) -> ConnectionMachine {
        ConnectionMachine {
            client_id: client_id.to_owned(),
            next_correlation_id: 0,
            in_flight: VecDeque::new(),
            versions: None,
            asks_left: 3,
            max_in_flight: MAX_IN_FLIGHT,
            credentials: None,
            login: None,
            held: VecDeque::new(),
            session_lifetime_ms: None,
        }
    }

    /// Configures the connection to perform SASL authentication right after API version
    /// negotiation. `random` must be new random bytes for each call.
    pub fn log_in_first(&mut self, credentials: ConnectionCredentials, random: [u8; 16]) {
        self.credentials = Some((credentials, random));
    }

    /// Lowers the limit of in-flight requests.
    #[must_use]
    pub fn with_max_in_flight(self, max_in_flight: usize) -> ConnectionMachine {
        ConnectionMachine { max_in_flight: max_in_flight.min(MAX_IN_FLIGHT), ..self }
    }

    /// Returns the ApiVersions request, which must be sent first unless the versions are already
    /// known.
    ///
    /// # Errors
    /// When a client id is too long for the protocol.
    pub fn start(&mut self, deadline_ms: u64) -> Result<Outgoing> {
        self.ask_versions(API_VERSIONS_VERSION, deadline_ms)
    }

    fn ask_versions(&mut self, version: i16, deadline_ms: u64) -> Result<Outgoing> {
        self.asks_left = self.asks_left.checked_sub(1).ok_or_else(|| {
            LinkError::new(
                LinkErrorKind::UnsupportedVersion,
                "the node supports no version of ApiVersions",
            )
        })?;
        let request = if version >= 3 {
            ApiVersionsRequest {
                client_software_name: "headwater".to_owned(),
                client_software_version: env!("CARGO_PKG_VERSION").to_owned(),
                ..ApiVersionsRequest::default()
            }
        } else {
            ApiVersionsRequest::default()
        };
        self.encode(NEGOTIATION, version, &request, Some(deadline_ms))
    }

    /// Returns the SaslHandshake request that starts re-authentication, or the first authentication
    /// if versions are not negotiated.
    ///
    /// # Errors
    /// If the broker does not support SaslHandshake version 1 or later.
    pub fn log_in(
        &mut self,
        credentials: ConnectionCredentials,
        random: [u8; 16],
        deadline_ms: u64,
    ) -> Result<Outgoing> {
        let (login, request) = Login::begin(credentials, random);
        self.login = Some(login);
        // With SaslHandshake v0, SASL messages have no Kafka request header, so require v1.
        let version = self.sasl_version(ApiKey::SaslHandshake, 1)?;
        self.encode(LOGIN, version, &request, Some(deadline_ms))
    }

    /// Selects the version of a SASL request.
    fn sasl_version(&self, key: ApiKey, lowest: i16) -> Result<i16> {
        match &self.versions {
            Some(versions) => versions.pick(key, lowest, i16::MAX),
            None => Ok(key.row().max_version),
        }
    }

    /// Whether authentication is in progress. New requests are sent after it completes.
    #[must_use]
    pub fn is_logging_in(&self) -> bool {
        self.login.is_some()
    }

    /// The SASL session lifetime in milliseconds, if re-authentication is required.
    #[must_use]
    pub fn session_lifetime_ms(&self) -> Option<u64> {
        self.session_lifetime_ms
    }

    /// The broker's API versions, once known.
    #[must_use]
    pub fn versions(&self) -> Option<&Versions> {
        self.versions.as_ref()
    }

    /// The number of requests that await a response.
    #[must_use]
    pub fn in_flight(&self) -> usize {
        self.in_flight.len() + self.held.len()
    }

    /// Encodes a request in the given version. Without a deadline, no response is expected
    /// (`acks=0`).
    ///
    /// # Errors
    /// If the version cannot express the request, or too many requests are in flight.
    pub fn request<R: Request>(
        &mut self,
        token: u64,
        version: i16,
        request: &R,
        deadline_ms: Option<u64>,
    ) -> Result<Outgoing> {
        self.request_dyn(token, version, request, deadline_ms)
    }

    pub(crate) fn request_dyn(
        &mut self,
        token: u64,
        version: i16,
        request: &dyn DynRequest,
        deadline_ms: Option<u64>,
    ) -> Result<Outgoing> {
        // Allow one extra in-flight request during authentication, so that the SASL request does
        // not count towards `max_in_flight`.
        if self.in_flight() >= self.max_in_flight + usize::from(self.is_logging_in()) {
            return Err(LinkError::new(
                LinkErrorKind::TooManyInFlight,
                "too many requests are in flight",
            ));
        }
        self.encode(token, version, request, deadline_ms)
    }

    fn encode(
        &mut self,
        token: u64,
        version: i16,
        request: &dyn DynRequest,
        deadline_ms: Option<u64>,
    ) -> Result<Outgoing> {
        let key = request.api_key();
        let correlation_id = self.next_correlation_id;
        let refused = |error| {
            LinkError::new(
                LinkErrorKind::UnsupportedVersion,
                format!("{}: {error}", key.row().name),
            )
        };

        let mut writer = Writer::new();
        let frame = writer.begin_frame();
        header::write_request_header(
            &mut writer,
            key,
            version,
            correlation_id,
            Some(&self.client_id),
        )
        .and_then(|()| request.encode_body(&mut writer, version))
        .map_err(refused)?;
        writer.end_frame(frame);

        self.next_correlation_id = correlation_id.checked_add(1).unwrap_or(0);
        if let Some(deadline_ms) = deadline_ms {
            let is_own = matches!(token, NEGOTIATION | LOGIN);
            let queue =
                if self.is_logging_in() && !is_own { &mut self.held } else { &mut self.in_flight };
            queue.push_back(InFlight { correlation_id, key, version, deadline_ms, token });
        }

        let (bytes, gaps) = writer.into_parts();
        Ok(Outgoing { bytes, gaps })
    }

    /// Handles a received frame, including its four-byte length prefix.
    ///
    /// # Errors
    /// If the frame is malformed or matches no request. The connection is then unusable.
    pub fn received(&mut self, frame: &[u8]) -> Result<Incoming> {
        let body = frame.get(4..).unwrap_or_default();
        let request = self.in_flight.pop_front().ok_or_else(|| {
            LinkError::new(LinkErrorKind::Protocol, "a response without a request")
        })?;
        let mut reader = Reader::new(body);
        let correlation_id =
            header::read_response_header(&mut reader, request.key, request.version).map_err(
                |error| {
                    LinkError::new(LinkErrorKind::Protocol, format!("response header: {error}"))
                },
            )?;
        if correlation_id != request.correlation_id {
            let message = format!(
                "received correlation id {correlation_id} instead of {}",
                request.correlation_id
            );
            return Err(LinkError::new(LinkErrorKind::Protocol, message));
        }
        if request.token == NEGOTIATION {
            return self.handle_api_versions(&request, body);
        }
        if request.token == LOGIN {
            return self.handle_sasl_response(&request, &mut reader);
        }
        let body = 4 + reader.position();
        Ok(Incoming::Answer { token: request.token, version: request.version, body })
    }

    fn handle_api_versions(&mut self, request: &InFlight, body: &[u8]) -> Result<Incoming> {
        let decode = |version| {
            let mut reader = Reader::new(body);
            header::read_response_header(&mut reader, ApiKey::ApiVersions, version)?;
            ApiVersionsResponse::decode(&mut reader, version)
        };

        // Fall back to decoding version 0, which a broker responds with if it does not support the
        // requested ApiVersions version.
        let response =
            decode(request.version).or_else(|error| decode(0).map_err(|_| error)).map_err(
                |error| LinkError::new(LinkErrorKind::Protocol, format!("ApiVersions: {error}")),
            )?;

        match ErrorCode::from_code(response.error_code) {
            ErrorCode::None => {
                self.versions = Some(Versions::new(response));
                match self.credentials.take() {
                    Some((credentials, random)) => {
                        self.log_in(credentials, random, request.deadline_ms).map(Incoming::Ask)
                    }
                    None => Ok(Incoming::Ready),
                }
            }
            ErrorCode::UnsupportedVersion if request.version > 0 => {
                let response = decode(0).map_err(|error| {
                    LinkError::new(LinkErrorKind::Protocol, format!("ApiVersions: {error}"))
                })?;
                let offered =
                    response.api_keys.iter().find(|row| row.api_key == ApiKey::ApiVersions.code());
                let version =
                    offered.map_or(0, |row| row.max_version).clamp(0, request.version - 1);
                self.ask_versions(version, request.deadline_ms).map(Incoming::Ask)
            }
            code => Err(LinkError::new(LinkErrorKind::Refused(code), code.message())),
        }
    }

    /// Handles a SaslHandshake or SaslAuthenticate response.
    fn handle_sasl_response(
        &mut self,
        request: &InFlight,
        reader: &mut Reader<'_>,
    ) -> Result<Incoming> {
        let unreadable = |error| {
            let message = format!("{} response: {error}", request.key.row().name);
            LinkError::new(LinkErrorKind::Protocol, message)
        };

        let Some(login) = &mut self.login else {
            return Err(LinkError::new(
                LinkErrorKind::Protocol,
                "a SASL response after authentication has ended",
            ));
        };

        let next = if request.key == ApiKey::SaslHandshake {
            type Answer = <SaslHandshakeRequest as Request>::Response;
            let answer = Answer::decode_message(reader, request.version).map_err(unreadable)?;
            Step::Ask(login.handshaken(&answer, self.session_lifetime_ms.is_some())?)
        } else {
            type Answer = <SaslAuthenticateRequest as Request>::Response;
            login.answered(Answer::decode_message(reader, request.version).map_err(unreadable)?)?
        };

        match next {
            Step::Ask(message) => {
                let version = self.sasl_version(ApiKey::SaslAuthenticate, 0)?;
                self.encode(LOGIN, version, &message, Some(request.deadline_ms)).map(Incoming::Ask)
            }
            Step::Complete(lifetime_ms) => {
                self.session_lifetime_ms = lifetime_ms;
                self.login = None;
                self.in_flight.append(&mut self.held);
                Ok(Incoming::Ready)
            }
        }
    }

    fn unanswered(&self) -> impl Iterator<Item = &InFlight> {
        self.in_flight.iter().chain(&self.held)
    }

    /// The earliest deadline of the in-flight requests.
    #[must_use]
    pub fn next_deadline_ms(&self) -> Option<u64> {
        self.unanswered().map(|request| request.deadline_ms).min()
    }

    /// The API name of a request that has timed out at `now_ms`.
    #[must_use]
    pub fn expired(&self, now_ms: u64) -> Option<&'static str> {
        self.unanswered().find(|it| it.deadline_ms <= now_ms).map(|it| it.key.row().name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use headwater_protocol::Message;
    use headwater_protocol::messages::api_versions_response::ApiVersion;
    use headwater_protocol::messages::metadata_request::MetadataRequest;

    fn frame(
        key: ApiKey,
        version: i16,
        correlation_id: i32,
        body: &impl Message,
        body_version: i16,
    ) -> Vec<u8> {
        let mut writer = Writer::new();
        let at = writer.begin_frame();
        header::write_response_header(&mut writer, key, version, correlation_id).expect("encodes");
        body.encode_message(&mut writer, body_version).expect("encodes");
        writer.end_frame(at);
        writer.into_bytes()
    }

    fn offers(error: ErrorCode, rows: &[(ApiKey, i16, i16)]) -> ApiVersionsResponse {
        let row = |(key, min_version, max_version): &(ApiKey, i16, i16)| ApiVersion {
            api_key: key.code(),
            min_version: *min_version,
            max_version: *max_version,
        };
        ApiVersionsResponse {
            error_code: error.code(),
            api_keys: rows.iter().map(row).collect(),
            ..ApiVersionsResponse::default()
        }
    }

    fn version_of(outgoing: &Outgoing) -> i16 {
        i16::from_be_bytes([outgoing.bytes[6], outgoing.bytes[7]])
    }

    fn ready(rows: &[(ApiKey, i16, i16)]) -> ConnectionMachine {
        let mut machine = ConnectionMachine::new("c");
        let first = machine.start(10).expect("starts");
        let version = version_of(&first);
        let answer =
            frame(ApiKey::ApiVersions, version, 0, &offers(ErrorCode::None, rows), version);
        assert!(matches!(machine.received(&answer), Ok(Incoming::Ready)));
        machine
    }

    #[test]
    fn falls_back_to_what_an_older_broker_offers() {
        for (offered, expected) in [(Some(3), 3), (Some(2), 2), (Some(99), 3), (None, 0)] {
            let mut machine = ConnectionMachine::new("c");
            assert_eq!(version_of(&machine.start(10).expect("starts")), 4);
            let rows: Vec<_> =
                offered.map(|max| (ApiKey::ApiVersions, 0, max)).into_iter().collect();
            let refusal = offers(ErrorCode::UnsupportedVersion, &rows);
            let answer = frame(ApiKey::ApiVersions, 4, 0, &refusal, 0);
            let Ok(Incoming::Ask(again)) = machine.received(&answer) else { panic!("asks again") };
            assert_eq!(version_of(&again), expected);
            let good = offers(ErrorCode::None, &[(ApiKey::Metadata, 0, 9)]);
            let answer = frame(ApiKey::ApiVersions, expected, 1, &good, expected);
            assert!(matches!(machine.received(&answer), Ok(Incoming::Ready)));
            assert_eq!(machine.versions().expect("ready").pick(ApiKey::Metadata, 0, 99), Ok(9));
        }
    }

    #[test]
    fn api_versions_retries_are_limited() {
        let mut machine = ConnectionMachine::new("c");
        machine.start(10).expect("starts");
        for round in 0.. {
            let refusal = frame(
                ApiKey::ApiVersions,
                0,
                round,
                &offers(ErrorCode::UnsupportedVersion, &[]),
                0,
            );
            if machine.received(&refusal).is_err() {
                return;
            }
            assert!(round < 4);
        }
    }

    #[test]
    fn versions_are_the_highest_both_know() {
        let machine = ready(&[(ApiKey::Metadata, 2, 5), (ApiKey::Fetch, 90, 99)]);
        let versions = machine.versions().expect("ready");
        assert_eq!(versions.pick(ApiKey::Metadata, 0, 99), Ok(5));
        assert_eq!(versions.pick(ApiKey::Metadata, 0, 3), Ok(3));
        for (key, lowest, highest) in [
            (ApiKey::Metadata, 6, 99),
            (ApiKey::Metadata, 0, 1),
            (ApiKey::Fetch, 0, 99),
            (ApiKey::Produce, 0, 99),
        ] {
            let error = versions.pick(key, lowest, highest).expect_err("no version");
            assert_eq!(error.kind, LinkErrorKind::UnsupportedVersion);
        }
    }

    #[test]
    fn responses_are_matched_in_order() {
        let mut machine = ready(&[(ApiKey::Metadata, 0, 12)]);
        for token in [70, 71] {
            machine
                .request(token, 12, &MetadataRequest::default(), Some(500 + token))
                .expect("encodes");
        }
        assert_eq!((machine.in_flight(), machine.next_deadline_ms()), (2, Some(570)));
        assert_eq!((machine.expired(569), machine.expired(570)), (None, Some("Metadata")));
        let empty = headwater_protocol::messages::metadata_response::MetadataResponse::default();
        let answer = frame(ApiKey::Metadata, 12, 1, &empty, 12);
        let Ok(Incoming::Answer { token: 70, version: 12, body }) = machine.received(&answer)
        else {
            panic!("the first answer")
        };
        assert_eq!(body, 9);
        // A response with the wrong correlation id must be rejected as a protocol error.
        let wrong = frame(ApiKey::Metadata, 12, 5, &empty, 12);
        assert_eq!(
            machine.received(&wrong).expect_err("wrong number").kind,
            LinkErrorKind::Protocol
        );
        assert_eq!(
            machine.received(&answer).expect_err("nothing asked").kind,
            LinkErrorKind::Protocol
        );
    }

    #[test]
    fn random_frames_do_not_panic() {
        let mut random = headwater_runtime::Random::new(5);
        for _ in 0..2_000 {
            let mut machine = ready(&[(ApiKey::Metadata, 0, 12)]);
            machine.request(1, 12, &MetadataRequest::default(), Some(9)).expect("encodes");
            let bytes: Vec<u8> = (0..random.below(40)).map(|_| random.below(256) as u8).collect();
            let _ = machine.received(&bytes);
            let mut fresh = ConnectionMachine::new("c");
            fresh.start(1).expect("starts");
            let _ = fresh.received(&bytes);
        }
    }
}
