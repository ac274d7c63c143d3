//! A node is reached over IPv4 and IPv6. The tests that need `::1` run in a network namespace,
//! because a container often lacks that address.

use std::net::{Ipv6Addr, SocketAddr, TcpListener};
use std::process::Command;

use headwater_protocol::ApiKey;
use headwater_protocol::messages::metadata_request::MetadataRequest;
use headwater_protocol::messages::metadata_response::MetadataResponse;

use crate::client::Client;
use crate::node::{Node, TestDir, log_of};
use crate::released::in_namespace;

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

/// On a machine without IPv6, the node must serve IPv4 without a warning.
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
#[ignore = "needs user namespaces"]
fn a_port_that_is_taken_on_ipv6_is_a_warning() {
    in_namespace("address_families::a_port_that_is_taken_on_ipv6_is_a_warning", || {
        // Bind IPv6 ports until one is also free on IPv4, which the system does not check when it
        // picks an IPv6 port.
        let mut taken = (0..100).filter_map(|_| TcpListener::bind((Ipv6Addr::LOCALHOST, 0)).ok());
        let is_free = |it: &TcpListener| {
            TcpListener::bind(("127.0.0.1", it.local_addr().unwrap().port())).is_ok()
        };
        let taken = taken.find(is_free).expect("the kernel supports IPv6");
        let folder = TestDir::new();
        let node = start(
            &folder,
            &format!("127.0.0.1:{}", taken.local_addr().unwrap().port()),
            &["headwater.metrics.listener=off"],
        );
        assert!(node.client().is_served());
        node.stop();
        assert!(log_of(&folder).contains("listening on IPv4 only"), "{}", log_of(&folder));
    });
}

#[test]
#[ignore = "needs user namespaces"]
fn an_ipv4_client_of_an_ipv6_socket_has_its_ipv4_address() {
    in_namespace("address_families::an_ipv4_client_of_an_ipv6_socket_has_its_ipv4_address", || {
        let folder = TestDir::new();
        let node = start(&folder, "[::]:0", &["max.connections.per.ip.overrides=127.0.0.1:0"]);
        assert!(Client::connect((Ipv6Addr::LOCALHOST, node.address.port()).into()).is_served());
        assert_eq!(node.client().receive(), None);
        node.stop();
        let log = log_of(&folder);
        assert!(log.contains("127.0.0.1") && !log.contains("::ffff:"), "{log}");
    });
}
