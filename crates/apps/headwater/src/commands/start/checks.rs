//! Checks that make `headwater start` fail if starting the node would split or damage a cluster.
//! They run before anything is written.

use std::collections::BTreeSet;
use std::io::Read as _;
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::time::{Duration, Instant};

use headwater_base::Principal;
use headwater_base::config::host_port::HostPort;
use headwater_base::config::node::NodeConfig;
use headwater_client::Admin;

use super::member::{CONTROLLER, Member};
use crate::cluster::VOTERS;
use crate::failure::Failure;
use crate::remote::credentials;
use crate::storage::{Membership, REMOVED_FILE};
use crate::{address, nodes};
use headwater_health::words;

/// How long to listen on the controller port for a request from another cluster's quorum. By
/// default, a quorum leader contacts an unresponsive voter every second.
const VOTER_WAIT: Duration = Duration::from_millis(1_500);
const ACCEPT_INTERVAL: Duration = Duration::from_millis(10);
/// The client id of a controller's raft client begins with this, in Headwater and in Apache Kafka.
const RAFT_CLIENT: &[u8] = b"raft-client-";
/// The offset of the client id in a request frame: after the length, API key, version, correlation
/// id and the id's own length.
const CLIENT_ID_OFFSET: usize = 14;
/// How long a running node of this machine may take to list its cluster's brokers.
const LOCAL_TIMEOUT_MS: &str = "2000";

/// Refuses the directory of a node that `cluster remove` has removed: it would register as a broker
/// again.
pub fn not_removed(directory: &Path) -> Result<(), Failure> {
    if directory.join(REMOVED_FILE).exists() { Err(removed(directory)) } else { Ok(()) }
}

pub fn removed(directory: &Path) -> Failure {
    let directory = directory.display();
    Failure(format!(
        "The node in {directory} was removed from its cluster. `headwater reset --data \
         {directory}` deletes its data; a new node joins with --join."
    ))
}

/// Refuses to create a CA for one node of a cluster: the other nodes could no longer connect to it.
pub fn may_secure_alone(directory: &Path) -> Result<(), Failure> {
    let others = Membership::read(directory).map(|it| it.others()).unwrap_or_default();
    if others.is_empty() {
        return Ok(());
    }
    Err(Failure(format!(
        "--secure: this node is in a cluster with {}, and all nodes need the same CA and password. \
         Nothing was changed.\n\
         See \"Securing a cluster\" in docs/deploy/cluster.md.",
        words::nodes(&others)
    )))
}

/// Refuses a cluster whose authorizer would deny the nodes' requests to each other, so that they
/// could never elect a controller.
pub fn nodes_are_authorized(config: &NodeConfig, count: usize) -> Result<(), Failure> {
    let Some(authorizer) = &config.authorizer else { return Ok(()) };
    let is_anonymous =
        config.logins(CONTROLLER).is_none() && config.encryption(CONTROLLER).is_none();
    // `allow.everyone.if.no.acl.found` is enough with a single voter, which elects itself and then
    // has the metadata to authorize other nodes.
    let is_open = count < VOTERS && authorizer.allow_everyone_if_no_acl_found;
    if count == 1
        || is_open
        || authorizer
            .super_users
            .iter()
            .any(|user| !is_anonymous || *user == Principal::anonymous())
    {
        return Ok(());
    }
    Err(Failure(
        "With authorizer.class.name, the nodes of a cluster must be in super.users, or they cannot \
         elect a controller.\n\
         Use --secure. Without authentication the nodes are User:ANONYMOUS, like every client: \
         `--override super.users=User:ANONYMOUS`."
            .to_owned(),
    ))
}

/// Refuses to create a cluster at the address of another cluster's member: clients would write to
/// both.
pub fn address_is_unclaimed(member: &Member) -> Result<(), Failure> {
    let evidence = match local_member_at(&member.listen) {
        Some((id, broker)) => {
            format!("{} is the address of node {id} in the cluster of {broker}.", member.listen)
        }
        None => {
            match member.controller_port.and_then(|port| calling_voter(&member.listen.host, port)) {
                Some(caller) => format!(
                    "A controller at {caller} connects to this controller port as to a voter of \
                     its cluster."
                ),
                None => return Ok(()),
            }
        }
    };
    Err(Failure(format!(
        "{evidence} This data directory is empty, so the start would create a second cluster at \
         the same address.\n\
         To replace a node that has lost its data, add `--join HOST:PORT` with a broker that runs, \
         then `headwater cluster remove` the old node id. For a separate cluster, choose other \
         ports."
    )))
}

/// Checks whether a cluster running on this machine has a broker registered at the address
/// `listen`. Returns that broker's id and the address of a running node of its cluster.
fn local_member_at(listen: &HostPort) -> Option<(i32, String)> {
    if listen.port == 0 {
        return None;
    }
    let running = nodes::all_running().ok()?;
    // Skip a node that is running on the same port; the failing bind reports that conflict.
    let running = running
        .iter()
        .filter(|it| it.command == "start" && !it.owned && it.port() != Some(listen.port));
    let mut asked = BTreeSet::new();
    running.filter(|it| it.is_ready() && asked.insert(&it.cluster_id)).find_map(|node| {
        let broker = node.address()?;
        let mut given = credentials::of(None, &broker).ok()?;
        given.insert("bootstrap.servers".to_owned(), broker.clone());
        given.extend(
            ["default.api.timeout.ms", "request.timeout.ms"]
                .map(|key| (key.into(), LOCAL_TIMEOUT_MS.into())),
        );
        let describe =
            async |runtime| Admin::from_properties(&runtime, &given)?.describe_cluster(true).await;
        let is_here = |host: &str| {
            host == listen.host || address::is_any(&listen.host) && host == address::host_name()
        };
        let brokers = headwater_client::run(describe).ok()?.brokers;
        let found =
            brokers.iter().find(|it| it.port == i32::from(listen.port) && is_here(&it.host))?;
        Some((found.broker_id, broker))
    })
}

/// Listens on the controller port for [`VOTER_WAIT`], and returns the IP address of a raft client
/// that connects.
fn calling_voter(host: &str, port: u16) -> Option<String> {
    if port == 0 {
        return None;
    }
    let listener =
        TcpListener::bind((if host.is_empty() { "0.0.0.0" } else { host }, port)).ok()?;
    listener.set_nonblocking(true).ok()?;
    let deadline = Instant::now() + VOTER_WAIT;
    while Instant::now() < deadline {
        match listener.accept() {
            Ok((stream, peer)) if is_raft_client(&stream) => return Some(peer.ip().to_string()),
            _ => std::thread::sleep(ACCEPT_INTERVAL),
        }
    }
    None
}

fn is_raft_client(mut stream: &TcpStream) -> bool {
    let mut head = [0; CLIENT_ID_OFFSET + RAFT_CLIENT.len()];
    let read =
        stream.set_read_timeout(Some(VOTER_WAIT)).and_then(|()| stream.read_exact(&mut head));
    read.is_ok() && head.ends_with(RAFT_CLIENT)
}
