//! Tests SASL/PLAIN against a server that closes the connection if another request interrupts
//! authentication.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use headwater_base::ErrorCode;
use headwater_base::config::host_port::HostPort;
use headwater_base::config::login::{PasswordLogin, Secret};
use headwater_base::config::node::SaslMechanism;
use headwater_login::Credentials;
use headwater_protocol::messages::api_versions_response::{ApiVersion, ApiVersionsResponse};
use headwater_protocol::messages::heartbeat_request::HeartbeatRequest;
use headwater_protocol::messages::heartbeat_response::HeartbeatResponse;
use headwater_protocol::messages::sasl_authenticate_request::SaslAuthenticateRequest;
use headwater_protocol::messages::sasl_authenticate_response::SaslAuthenticateResponse;
use headwater_protocol::messages::sasl_handshake_response::SaslHandshakeResponse;
use headwater_protocol::{ApiKey, Message as _, Reader, header};
use headwater_runtime::sim::Sim;
use headwater_runtime::{ListenOptions, Runtime, Stream, Tick};

use super::{PORT, code, config, frame_of, heartbeat};
use crate::frames::Frames;
use crate::{Link, LinkConfig, LinkErrorKind, Security};

const SESSION_MS: i64 = 2_000;
/// The server refuses further handshakes on a connection.
const MAX_HANDSHAKES: usize = 20;

/// The APIs of the requests that the server has handled.
type HandledApis = Rc<RefCell<Vec<ApiKey>>>;

async fn serve(stream: Stream, served: HandledApis) {
    let mut frames = Frames::new(1 << 20);
    let mut buffer = [0; 1_000];
    let mut is_known = false;
    let mut handshakes = 0;

    while let Ok(count @ 1..) = stream.read(&mut buffer).await {
        frames.buffer().0.extend_from_slice(&buffer[..count]);
        while let Some(frame) = frames.next_frame().expect("a frame") {
            let mut reader = Reader::new(&frame[4..]);
            let request = header::read_request_header(&mut reader).expect("a header");
            let header::ParsedHeader::Known { key, header } = request else {
                panic!("an unknown API")
            };
            let (version, id) = (header.request_api_version, header.correlation_id);
            served.borrow_mut().push(key);

            let answer = match key {
                ApiKey::ApiVersions => {
                    let offer = |key: ApiKey, max_version| ApiVersion {
                        api_key: key.code(),
                        min_version: 0,
                        max_version,
                    };
                    let api_keys = vec![
                        offer(ApiKey::SaslHandshake, 1),
                        offer(ApiKey::SaslAuthenticate, 2),
                        offer(ApiKey::Heartbeat, 4),
                    ];
                    frame_of(
                        key,
                        version,
                        id,
                        &ApiVersionsResponse { api_keys, ..Default::default() },
                    )
                }
                ApiKey::SaslHandshake => {
                    is_known = false;
                    handshakes += 1;
                    let refused = ErrorCode::IllegalSaslState.code();
                    let error_code = if handshakes > MAX_HANDSHAKES { refused } else { 0 };
                    let mechanisms = vec!["PLAIN".to_owned()];
                    frame_of(key, version, id, &SaslHandshakeResponse { error_code, mechanisms })
                }
                ApiKey::SaslAuthenticate => {
                    let message = SaslAuthenticateRequest::decode_message(&mut reader, version);
                    is_known = message.expect("a message").auth_bytes == b"\0alice\0secret";
                    let failed = ErrorCode::SaslAuthenticationFailed.code();
                    let answer = SaslAuthenticateResponse {
                        error_code: if is_known { 0 } else { failed },
                        error_message: (!is_known).then(|| "who?".to_owned()),
                        session_lifetime_ms: SESSION_MS,
                        ..SaslAuthenticateResponse::default()
                    };
                    frame_of(key, version, id, &answer)
                }
                _ if is_known => frame_of(key, version, id, &HeartbeatResponse::default()),
                _ => return,
            };

            if stream.write_all(&answer).await.is_err() {
                return;
            }
        }
    }
}

fn with_server<F>(test: impl FnOnce(Runtime, HostPort, HandledApis) -> F)
where
    F: Future<Output = ()> + 'static,
{
    let sim = Sim::new(1);
    let node = sim.add_node("server", 1);
    let served = HandledApis::default();
    let address = sim.address(node, PORT);
    let all = Rc::clone(&served);
    sim.start(node, move |runtime| async move {
        let listener = runtime.listen(address, ListenOptions::default()).await.expect("listens");
        loop {
            let stream =
                listener.accept().await.expect("a connection").open(&runtime).expect("a stream");
            runtime.spawn_detached("serve", serve(stream, Rc::clone(&all)));
        }
    });
    let address = HostPort { host: address.ip().to_string(), port: PORT };
    let test = test(sim.driver(), address, served);
    sim.run_until(test);
}

fn link(runtime: &Runtime, address: HostPort, mechanism: SaslMechanism, password: &str) -> Link {
    let user = "alice".to_owned();
    let password = Secret(password.to_owned());
    let login = Credentials::Password(PasswordLogin {
        mechanism,
        user,
        password,
        is_delegation_token: false,
    });
    let security = Security { login: Some(Arc::new(login)), ..Security::default() };
    Link::open(runtime, &Rc::new(LinkConfig { security, ..config() }), address, 0)
}

#[test]
fn authenticates_first_and_again_before_the_session_expires() {
    with_server(|runtime, address, served| async move {
        let link = link(&runtime, address, SaslMechanism::Plain, "secret");
        link.ready().await.unwrap();
        // Keep sending requests, so that some of them overlap a re-authentication.
        for _ in 0..1_000 {
            let send = || link.send(4, &HeartbeatRequest::default(), &[], Tick::NEVER).unwrap();
            for answer in [send(), send()] {
                assert_eq!(code(&answer.await.unwrap().unwrap()), 0);
            }
            runtime.sleep(Duration::from_millis(7)).await;
        }
        let served = served.borrow();
        let count = |key| served.iter().filter(|it| **it == key).count();
        assert_eq!(count(ApiKey::Heartbeat), 2_000);
        assert!(
            (4..=8).contains(&count(ApiKey::SaslHandshake)),
            "{}",
            count(ApiKey::SaslHandshake)
        );
    });
}

#[test]
fn a_refused_reauthentication_is_retried_like_a_disconnect() {
    with_server(|runtime, address, _| async move {
        let link = link(&runtime, address, SaslMechanism::Plain, "secret");
        link.ready().await.unwrap();

        let error = loop {
            match heartbeat(&link, 4, Tick::NEVER).await {
                Ok(_) => runtime.sleep(Duration::from_millis(100)).await,
                Err(error) => break error,
            }
        };
        assert!(error.is_retried() && error.message.contains("re-authentication"), "{error}");
    });
}

#[test]
fn failed_authentication_reports_the_cause() {
    with_server(|runtime, address, _| async move {
        let wrong = link(&runtime, address.clone(), SaslMechanism::Plain, "wrong");
        let error = wrong.ready().await.map(|_| ()).unwrap_err();
        assert_eq!(error.kind, LinkErrorKind::Refused(ErrorCode::SaslAuthenticationFailed));
        assert_eq!(error.message, "who?");
        // SCRAM must fail on the client: the test server accepts every mechanism, but sends no
        // SCRAM server signature.
        let unproved = link(&runtime, address, SaslMechanism::ScramSha256, "secret");
        let error = unproved.ready().await.map(|_| ()).unwrap_err();
        assert_eq!(error.kind, LinkErrorKind::Refused(ErrorCode::SaslAuthenticationFailed));
    });
}

#[test]
fn missing_authentication_is_suggested_as_the_cause() {
    with_server(|runtime, address, _| async move {
        let link = Link::open(&runtime, &Rc::new(config()), address, 0);
        link.ready().await.unwrap();
        let error = heartbeat(&link, 4, Tick::NEVER).await.map(|_| ()).unwrap_err();
        assert_eq!(error.kind, LinkErrorKind::Disconnected);
        assert!(error.message.contains("require authentication"), "{error}");
    });
}
