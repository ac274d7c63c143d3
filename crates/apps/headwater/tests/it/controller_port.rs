//! Tests that a node keeps its controller port across restarts, because the other voters connect to
//! that port.

use std::io::{Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};

use crate::living::Home;
use crate::node::{Node, TestDir, log_of};
use crate::released::in_namespace;

/// The controller address in the log of the latest start, once it accepts connections.
pub fn controller(folder: &TestDir) -> SocketAddr {
    for _ in 0..500 {
        let log = log_of(folder);
        let found = log
            .lines()
            .rev()
            .find_map(|line| line.split("CONTROLLER://").nth(1)?.split(['"', ',']).next());
        // Use the logged controller address only if it accepts connections: the node logs it
        // shortly after binding, so the last line may still be from an earlier start.
        if let Some(address) =
            found.map(|it| it.parse().unwrap()).filter(|it| TcpStream::connect(it).is_ok())
        {
            return address;
        }
        std::thread::sleep(std::time::Duration::from_millis(20));
    }
    panic!("no controller in {}", log_of(folder));
}

/// Stops the node while it has a connection on `address`. That connection stays in TIME_WAIT, so the
/// system does not give the port to another test before the next start.
fn stop_and_reserve(node: Node, address: SocketAddr) {
    const API_VERSIONS: [u8; 14] = [0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 1, 0, 0];

    // A connection that the node has not accepted would be reset instead.
    let mut connection = TcpStream::connect(address).unwrap();
    connection.write_all(&API_VERSIONS).unwrap();
    connection.read_exact(&mut [0]).unwrap();

    node.stop();
    connection.read_to_end(&mut Vec::new()).unwrap();
}

/// Starts and stops the node, and returns its controller address.
fn started(folder: &TestDir) -> SocketAddr {
    let node = Node::start(folder);
    let address = controller(folder);
    stop_and_reserve(node, address);
    address
}

#[test]
fn the_controllers_port_is_kept_with_the_data() {
    let (folder, other) = (TestDir::new(), TestDir::new());
    let first = started(&folder);
    let beside = Node::start(&other);
    assert_eq!(started(&folder), first);
    assert_ne!(controller(&other), first, "two nodes on one machine");
    // Delete the controller port file, to simulate a data directory from a release that did not
    // write it.
    std::fs::remove_file(folder.path().join("data/.headwater_controller_port")).unwrap();
    let now = started(&folder);
    assert_eq!(started(&folder), now);
    beside.stop();
}

#[test]
fn a_port_that_another_program_took_is_given_up_for_a_new_one() {
    let folder = TestDir::new();
    let first = started(&folder);
    let taken = TcpListener::bind(first).unwrap();
    let node = Node::start(&folder);
    let log = log_of(&folder);
    let said =
        log.lines().find(|line| line.contains("the controller's saved port is not available"));
    let said = said.unwrap_or_else(|| panic!("{log}"));
    assert!(said.contains(&format!("before={}", first.port())), "{said}");
    let second =
        said.split(" port=").nth(1).and_then(|rest| rest.split_whitespace().next()).unwrap();
    stop_and_reserve(node, SocketAddr::new(first.ip(), second.parse().unwrap()));
    drop(taken);
    assert_eq!(started(&folder).port().to_string(), second, "the new one stays");
}

/// Makes the OS prefer `port` for the next listener without a port: Linux searches the lower half
/// of its range first, and this is the only port there that is not excluded.
fn prefer(port: u16) {
    let set = |name: &str, value: String| {
        std::fs::write(format!("/proc/sys/net/ipv4/{name}"), value).unwrap();
    };
    set("ip_local_port_range", format!("{} {}", port - 1, port + 1_998));
    set("ip_local_reserved_ports", format!("{},{}-{}", port - 1, port + 1, port + 998));
}

#[test]
#[ignore = "needs user namespaces"]
fn no_other_listener_gets_a_saved_port() {
    in_namespace("controller_port::no_other_listener_gets_a_saved_port", || {
        // The second case has the port of the node that starts last, which the others must leave.
        for (port, options, node) in [(20_001, "", "data"), (24_001, "--cluster 3", "data/node-3")]
        {
            let home = Home::new();
            let data = home.path("data");
            let start =
                format!("start --listen 0 --background --data {} {options}", data.display());
            let run = |line: &str| {
                let (code, said) = home.run(line);
                assert_eq!(code, 0, "{said}");
            };
            run(&start);
            run("stop --all");

            // No connection of the first run has used this port, so none lingers on it.
            let file = home.path(node).join(".headwater_controller_port");
            let saved = format!("CONTROLLER={port}\n");
            std::fs::write(&file, &saved).unwrap();
            prefer(port);
            run(&start);
            run("stop --all");
            assert_eq!(std::fs::read_to_string(&file).unwrap(), saved, "{options}");
        }
    });
}
