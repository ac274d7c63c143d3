//! Tests links against a scripted server on the simulated runtime backend.

mod logins;

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use headwater_base::config::host_port::HostPort;
use headwater_protocol::messages::api_versions_response::{ApiVersion, ApiVersionsResponse};
use headwater_protocol::messages::heartbeat_request::HeartbeatRequest;
use headwater_protocol::messages::heartbeat_response::HeartbeatResponse;
use headwater_protocol::{ApiKey, Message, Reader, Writer, header};
use headwater_runtime::sim::{Node, Sim};
use headwater_runtime::{ListenOptions, Runtime, Stream, Tick};

use crate::frames::Frames;
use crate::{Answer, Backoff, Destination, Link, LinkConfig, LinkErrorKind, Result, Security};

const PORT: u16 = 9092;

fn config() -> LinkConfig {
    LinkConfig {
        client_id: "test".to_owned(),
        asks_versions: true,
        max_in_flight: 8,
        request_timeout_ms: 1_000,
        setup_timeout: Backoff::new(1_000, 1_000),
        max_idle_ms: None,
        max_response_bytes: 1 << 20,
        security: Security::default(),
    }
}

/// The API, version and correlation id of each request that the server received.
type ReceivedRequests = Rc<RefCell<Vec<(ApiKey, i16, i32)>>>;

/// Starts a mock server that responds to ApiVersions and to the first `answered` heartbeats of each
/// connection. It echoes a heartbeat's correlation id as the error code.
fn server(sim: &Sim, answered: usize) -> (Node, ReceivedRequests) {
    let node = sim.add_node("server", 1);
    let seen = ReceivedRequests::default();
    let address = sim.address(node, PORT);
    let all = Rc::clone(&seen);
    sim.start(node, move |runtime| async move {
        let listener = runtime.listen(address, ListenOptions::default()).await.expect("listens");
        loop {
            let stream =
                listener.accept().await.expect("a connection").open(&runtime).expect("a stream");
            runtime.spawn_detached("serve", serve(stream, Rc::clone(&all), answered));
        }
    });
    (node, seen)
}

async fn serve(stream: Stream, seen: ReceivedRequests, answered: usize) {
    let mut frames = Frames::new(1 << 20);
    let mut heartbeats = 0;
    let mut buffer = [0; 1_000];
    while let Ok(count @ 1..) = stream.read(&mut buffer).await {
        frames.buffer().0.extend_from_slice(&buffer[..count]);
        while let Some(frame) = frames.next_frame().expect("a frame") {
            let request =
                header::read_request_header(&mut Reader::new(&frame[4..])).expect("a header");
            let header::ParsedHeader::Known { key, header } = request else {
                panic!("an unknown API")
            };
            let (version, id) = (header.request_api_version, header.correlation_id);
            seen.borrow_mut().push((key, version, id));
            let answer = match key {
                ApiKey::ApiVersions => frame_of(key, version, id, &offers()),
                _ => {
                    heartbeats += 1;
                    let error_code = i16::try_from(id).expect("few requests");
                    let answer = HeartbeatResponse { error_code, ..HeartbeatResponse::default() };
                    frame_of(key, version, id, &answer)
                }
            };
            if heartbeats <= answered {
                stream.write_all(&answer).await.expect("the client reads");
            }
        }
    }
}

fn offers() -> ApiVersionsResponse {
    let heartbeat =
        ApiVersion { api_key: ApiKey::Heartbeat.code(), min_version: 0, max_version: 2 };
    ApiVersionsResponse { api_keys: vec![heartbeat], ..ApiVersionsResponse::default() }
}

fn frame_of(key: ApiKey, version: i16, id: i32, body: &impl Message) -> Vec<u8> {
    let mut writer = Writer::new();
    let at = writer.begin_frame();
    header::write_response_header(&mut writer, key, version, id).expect("encodes");
    body.encode_message(&mut writer, version).expect("encodes");
    writer.end_frame(at);
    writer.into_bytes()
}

/// Starts a simulated mock server, and runs `test` with the server's address and the requests that
/// it receives.
fn with_server<F>(answered: usize, test: impl FnOnce(Runtime, HostPort, ReceivedRequests) -> F)
where
    F: Future<Output = ()> + 'static,
{
    let sim = Sim::new(1);
    let (node, seen) = server(&sim, answered);
    let address = HostPort { host: sim.address(node, PORT).ip().to_string(), port: PORT };
    let test = test(sim.driver(), address, seen);
    sim.run_until(test);
}

async fn heartbeat(link: &Link, version: i16, deadline: Tick) -> Result<Answer> {
    link.send(version, &HeartbeatRequest::default(), &[], deadline)?.await.expect("an outcome")
}

fn code(answer: &Answer) -> i16 {
    answer.decode::<HeartbeatRequest>().expect("an answer").error_code
}

#[test]
fn versions_are_negotiated_and_responses_arrive_in_order() {
    with_server(usize::MAX, |runtime, address, seen| async move {
        let link = Link::open(&runtime, &Rc::new(config()), address, 0);
        let version = link.ready().await.unwrap().pick(ApiKey::Heartbeat, 0, i16::MAX).unwrap();
        assert_eq!(version, 2, "the highest that both know");
        let send = || link.send(version, &HeartbeatRequest::default(), &[], Tick::NEVER).unwrap();
        let (first, second) = (send(), send());
        assert_eq!(code(&second.await.unwrap().unwrap()), 2);
        assert_eq!(code(&first.await.unwrap().unwrap()), 1);
        assert_eq!(seen.borrow()[0].0, ApiKey::ApiVersions);
    });
}

#[test]
fn a_link_with_known_versions_skips_api_versions() {
    with_server(usize::MAX, |runtime, address, seen| async move {
        let config = LinkConfig { asks_versions: false, ..config() };
        let link = Link::open(&runtime, &Rc::new(config), address, 0);
        assert_eq!(link.ready().await.unwrap().offered(ApiKey::Heartbeat), None);
        assert_eq!(code(&heartbeat(&link, 4, Tick::NEVER).await.unwrap()), 0);
        assert_eq!(*seen.borrow(), [(ApiKey::Heartbeat, 4, 0)]);
    });
}

#[test]
fn a_quorum_has_one_request_in_flight() {
    with_server(usize::MAX, |runtime, address, _| async move {
        let config = LinkConfig { asks_versions: false, max_in_flight: 1, ..config() };
        let link = Link::open(&runtime, &Rc::new(config), address, 0);
        let first = link.send(4, &HeartbeatRequest::default(), &[], Tick::NEVER).unwrap();
        let refused = heartbeat(&link, 4, Tick::NEVER).await.map(|_| ()).unwrap_err();
        assert_eq!((refused.kind, refused.may_have_left), (LinkErrorKind::TooManyInFlight, false));
        first.await.unwrap().unwrap();
        heartbeat(&link, 4, Tick::NEVER).await.unwrap();
    });
}

#[test]
fn a_timeout_closes_the_link_and_reconnecting_backs_off() {
    with_server(1, |runtime, address, _| async move {
        let config = Rc::new(config());
        let backoff = Backoff::new(200, 200);
        let mut destination = Destination::new(address);
        let link = destination.link(&runtime, &config, backoff).unwrap();
        link.ready().await.unwrap();
        let deadline = runtime.now() + Duration::from_millis(300);
        heartbeat(&link, 2, deadline).await.unwrap();
        let behind = link.send(2, &HeartbeatRequest::default(), &[], Tick::NEVER).unwrap();
        let late = heartbeat(&link, 2, deadline).await.map(|_| ()).unwrap_err();
        assert_eq!((late.kind, late.may_have_left), (LinkErrorKind::Timeout, true));
        assert!(runtime.now() + Duration::from_millis(1) >= deadline);
        assert_eq!(behind.await.unwrap().map(|_| ()).unwrap_err().kind, LinkErrorKind::Timeout);
        let retry_at = destination.link(&runtime, &config, backoff).map(|_| ()).unwrap_err();
        let wait = retry_at.since(runtime.now());
        assert!(
            (Duration::from_millis(150)..Duration::from_millis(250)).contains(&wait),
            "{wait:?}"
        );
        runtime.sleep_until(retry_at).await;
        let next = destination.link(&runtime, &config, backoff).unwrap();
        next.ready().await.unwrap();
        heartbeat(&next, 2, Tick::NEVER).await.unwrap();
    });
}
