//! Sends the administrative requests of the corpus through brokers that have to forward them. The
//! responses must be those of a node that is the active controller, which the main test compares
//! with Apache Kafka's.

use std::net::SocketAddr;
use std::process::Command;

use headwater_testkit::{unused_address, wait_until};

use super::differences::{differing, matches};
use super::target::Target;
use super::{CORPUS, OVERRIDES};
use crate::node::{Node, TestDir};

/// The chapters that have requests for the controller, and those that prepare their state.
const CHAPTERS: &[&str] =
    &["state", "topics", "configs", "partitions", "cluster", "users", "tokens", "acls", "quotas"];

/// The requests and fields that may differ.
const KNOWN_DIFFERENCES: &[(&str, &str)] = &[
    // As in Kafka, an automatically created topic is unknown until its metadata has arrived.
    ("topics: created by being asked for *", "topics.*"),
    // These describe the nodes themselves.
    ("cluster: quorum: the metadata log *", "*leader_id"),
    ("cluster: quorum: the metadata log *", "*current_voters*"),
    ("cluster: quorum: the metadata log *", "*observers*"),
    ("cluster: quorum: the metadata log *", "nodes*"),
    ("configs: at *", "*.\"controller·quorum·*"),
    ("configs: at *", "*.\"listeners\"*"),
    ("configs: at *", "*.\"log·dirs\"*"),
    ("configs: at *", "*.\"process·roles\"*"),
];

/// The corpus expects a single broker with id 1, and does not mention this id.
const CONTROLLER_ID: i32 = 3000;

fn headwater() -> Command {
    Command::new(env!("CARGO_BIN_EXE_headwater"))
}

/// Starts a node of the quorum whose first voter listens at `leader`. `own` is the node's
/// controller listener, if it has one.
fn start(id: i32, own: Option<SocketAddr>, leader: SocketAddr) -> (Node, TestDir) {
    let broker = (id != CONTROLLER_ID).then(|| ("broker", "PLAINTEXT://127.0.0.1:0".to_owned()));
    let controller = own.map(|address| ("controller", format!("CONTROLLER://{address}")));
    let (roles, listeners): (Vec<_>, Vec<_>) = broker.into_iter().chain(controller).unzip();

    let folder = TestDir::new();
    let file = folder.path().join("server.properties");
    let lines = [
        format!("node.id={id}"),
        format!("process.roles={}", roles.join(",")),
        format!("listeners={}", listeners.join(",")),
        format!("log.dirs={}", folder.path().join("data").display()),
        format!("controller.quorum.bootstrap.servers={leader}"),
        format!("controller.quorum.auto.join.enable={}", own.is_some()),
        // The follower must not take over on a busy machine.
        "controller.quorum.fetch.timeout.ms=60000".to_owned(),
        "controller.listener.names=CONTROLLER".to_owned(),
        "headwater.metrics.listener=off".to_owned(),
        OVERRIDES.join("\n"),
    ];
    std::fs::write(&file, lines.join("\n")).unwrap();

    let mut format = headwater();
    format.args(["storage", "format", "-t", "4L6g3nShT-eMCtK--X86sw", "--config"]).arg(&file);
    format.args(["--feature", "eligible.leader.replicas.version=0"]);
    format.arg(if own == Some(leader) { "--standalone" } else { "--no-initial-controllers" });
    let output = format.output().unwrap();
    assert!(output.status.success(), "{output:?}");

    let mut server = headwater();
    server.args(["--log", "warn", "server", "--config"]).arg(&file);
    server.arg("--port-file").arg(folder.path().join("port"));
    (Node::start_as(&folder, server), folder)
}

/// Runs the chapters against broker 1, once it has `status` in the quorum.
fn responses(
    status: &str,
    own: Option<SocketAddr>,
    leader: SocketAddr,
) -> Vec<(String, Vec<String>)> {
    let _controller = (own != Some(leader)).then(|| start(CONTROLLER_ID, Some(leader), leader));
    let broker = start(1, own, leader);
    let address = broker.0.address;

    wait_until("the broker has its place in the quorum", || {
        let mut describe = headwater();
        describe.args(["kafka-metadata-quorum", "--bootstrap-server", &address.to_string()]);
        let table = describe.args(["describe", "--replication"]).output().unwrap().stdout;
        String::from_utf8_lossy(&table).lines().any(|it| it.starts_with('1') && it.contains(status))
    });

    let mut target = Target::new(address);
    for (name, chapter) in CORPUS.iter().filter(|(name, _)| CHAPTERS.contains(name)) {
        target.chapter = name;
        chapter(&mut target);
    }

    let own_name = format!("Local controller {CONTROLLER_ID}");
    for line in target.entries.iter_mut().flat_map(|(_, lines)| lines) {
        *line = line.replace(&own_name, "Local controller 1");
    }
    target.entries
}

#[test]
fn a_follower_and_a_broker_only_node_answer_like_the_active_controller() {
    let combined = unused_address();
    let clusters = [
        ("Leader", Some(combined), combined),
        ("Follower", Some(unused_address()), unused_address()),
        ("Observer", None, unused_address()),
    ];
    let [expected, follower, broker_only] = std::thread::scope(|scope| {
        clusters
            .map(|(status, own, leader)| scope.spawn(move || responses(status, own, leader)))
            .map(|thread| thread.join().unwrap())
    });
    eprintln!("{} responses of each node", expected.len());

    let mut failures = Vec::new();
    for (node, found) in [("follower", follower), ("broker-only", broker_only)] {
        assert_eq!(found.len(), expected.len());
        for ((name, expected), (_, found)) in expected.iter().zip(&found) {
            for [field, expected, found] in differing(expected, found) {
                if !KNOWN_DIFFERENCES.iter().any(|it| matches(it.0, name) && matches(it.1, field)) {
                    failures.push(format!("{node}: {name} | {field} | {expected} | {found}"));
                }
            }
        }
    }
    assert!(failures.is_empty(), "{} differences:\n{}", failures.len(), failures.join("\n"));
}
