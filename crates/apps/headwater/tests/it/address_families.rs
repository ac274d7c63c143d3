//! A node is reached over IPv4 and IPv6. On a machine without IPv6 these tests show that it starts
//! without a warning.

use std::net::{Ipv6Addr, SocketAddr, TcpListener};
use std::process::Command;

use headwater_protocol::ApiKey;
use headwater_protocol::messages::metadata_request::MetadataRequest;
use headwater_protocol::messages::metadata_response::MetadataResponse;

use crate::client::Client;
use crate::node::{Node, TestDir, log_of};

fn has_ipv6() -> bool {
    TcpListener::bind((Ipv6Addr::LOCALHOST, 0)).is_ok()
}

fn start(folder: &TestDir, listen: &str, overrides: &[&str]) -> Node {
    let mut command = Command::new(env!("CARGO_BIN_EXE_headwater"));
    command.args(["--log", "warn", "start", "--quiet", "--allow-public", "--listen", listen]);
    command
        .arg("--data")
        .arg(folder.path().join("data"))
        .arg("--port-file")
        .arg(folder.path().join("port"));
    command.args(overrides.iter().flat_map(|text| ["--override", text]));
    Node::start_as(folder, command)
}

fn advertised_host(address: SocketAddr) -> String {
    let mut metadata: MetadataResponse =
        Client::connect(address).call(ApiKey::Metadata, 12, &MetadataRequest::default());
    metadata.brokers.remove(0).host
}

#[test]
fn loopback_and_wildcard_listeners_serve_both_families() {
    for listen in ["127.0.0.1:0", ":0"] {
        let folder = TestDir::new();
        let node = start(&folder, listen, &[]);
        let over_ipv4 = advertised_host(node.address);
        if has_ipv6() {
            assert_eq!(
                advertised_host((Ipv6Addr::LOCALHOST, node.address.port()).into()),
                over_ipv4,
                "{listen}"
            );
        }
        assert!(listen == ":0" || over_ipv4 == "127.0.0.1", "{over_ipv4}");
        node.stop();
        assert!(!log_of(&folder).contains("IPv"), "{}", log_of(&folder));
    }
}

#[test]
fn a_port_that_is_taken_on_ipv6_is_a_warning() {
    // Bind IPv6 ports until one is also free on IPv4, which the system does not check when it picks
    // an IPv6 port.
    let mut taken = (0..100).filter_map(|_| TcpListener::bind((Ipv6Addr::LOCALHOST, 0)).ok());
    let is_free = |it: &TcpListener| {
        TcpListener::bind(("127.0.0.1", it.local_addr().unwrap().port())).is_ok()
    };
    let Some(taken) = taken.find(is_free) else { return assert!(!has_ipv6()) };
    let folder = TestDir::new();
    let node = start(
        &folder,
        &format!("127.0.0.1:{}", taken.local_addr().unwrap().port()),
        &["headwater.metrics.listener=off"],
    );
    assert!(node.client().is_served());
    node.stop();
    assert!(log_of(&folder).contains("listening on IPv4 only"), "{}", log_of(&folder));
}

#[test]
fn an_ipv4_client_of_an_ipv6_socket_has_its_ipv4_address() {
    if !has_ipv6() {
        return;
    }
    let folder = TestDir::new();
    let node = start(&folder, "[::]:0", &["max.connections.per.ip.overrides=127.0.0.1:0"]);
    assert!(Client::connect((Ipv6Addr::LOCALHOST, node.address.port()).into()).is_served());
    assert_eq!(node.client().receive(), None);
    node.stop();
    let log = log_of(&folder);
    assert!(log.contains("127.0.0.1") && !log.contains("::ffff:"), "{log}");
}
