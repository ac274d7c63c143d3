//! A complete node on the simulated runtime backend, for handler tests.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use headwater_base::config::node::NodeConfig;
use headwater_base::{NodeId, Principal, Uuid};
use headwater_controller::Bootstrap;
use headwater_log::disk::replace_whole;
use headwater_metadata::MetadataVersion;
use headwater_protocol::header::read_response_header;
use headwater_protocol::{Reader, Request, Writer};
use headwater_raft::format::Format;
use headwater_raft::{Endpoint, METADATA_DIR, ReplicaKey, VoterNode, VoterSet};
use headwater_runtime::sim::Sim;

use crate::api::{Reply, RequestHeader, ResponseEncoder, Scope, Server, dispatch};
use crate::authorizer::Authorizer;
use crate::broker::Broker;
use crate::node;
use crate::request::Peer;
use crate::request::{Piece, Response};

pub(crate) const ROOT: &str = "/data";
/// The directory for key stores and trust stores.
pub(crate) const STORES: &str = "/stores";
const DIRECTORY: Uuid = Uuid(0x0123_4567_89AB_4DEF_8123_4567_89AB_CDEF);

/// Runs a test with the broker of a started node.
pub(crate) fn with_node<F>(test: impl FnOnce(Arc<Broker>) -> F + 'static)
where
    F: Future<Output = ()> + 'static,
{
    with_node_of(config(), test);
}

/// Like [`with_node`], with a custom configuration.
pub(crate) fn with_node_of<F>(config: NodeConfig, test: impl FnOnce(Arc<Broker>) -> F + 'static)
where
    F: Future<Output = ()> + 'static,
{
    with_node_and_files(config, &[], test);
}

/// Runs a test with the broker of a simulated node, like [`with_node_of`], after writing `files` to
/// the directory [`STORES`].
pub(crate) fn with_node_and_files<F>(
    config: NodeConfig,
    files: &[(&str, &str)],
    test: impl FnOnce(Arc<Broker>) -> F + 'static,
) where
    F: Future<Output = ()> + 'static,
{
    run(config, files, Duration::ZERO, test);
}

/// Like [`with_node_of`], but after ten seconds the wall clock jumps ahead by `pause`.
pub(crate) fn with_node_after_pause<F>(
    config: NodeConfig,
    pause: Duration,
    test: impl FnOnce(Arc<Broker>) -> F + 'static,
) where
    F: Future<Output = ()> + 'static,
{
    run(config, &[], pause, test);
}

fn run<F: Future<Output = ()> + 'static>(
    config: NodeConfig,
    files: &[(&str, &str)],
    pause: Duration,
    test: impl FnOnce(Arc<Broker>) -> F + 'static,
) {
    let sim = Sim::new(1);
    let machine = sim.add_node("node", 1);
    format(&sim.disk(machine, ROOT));
    for (name, text) in files {
        replace_whole(&sim.disk(machine, STORES), name, text.as_bytes()).expect("written");
    }
    let is_done = Rc::new(RefCell::new(false));
    let done = Rc::clone(&is_done);
    sim.start(machine, |runtime| async move {
        let node = node::start(&runtime, config).await.expect("the node starts");
        test(Arc::clone(node.broker())).await;
        *done.borrow_mut() = true;
    });
    for step in 0..1_000 {
        if step == 100 {
            sim.set_wall_clock_offset(machine, pause.as_millis() as i64);
        }
        sim.run_for(Duration::from_millis(100));
        if *is_done.borrow() {
            return;
        }
    }
    panic!("the test does not come to an end");
}

pub(crate) fn config() -> NodeConfig {
    config_with(&[])
}

/// The default test configuration with overrides.
pub(crate) fn config_with(more: &[(&str, &str)]) -> NodeConfig {
    let texts = [
        ("node.id", "1"),
        ("process.roles", "broker,controller"),
        ("listeners", "PLAINTEXT://node:9092,CONTROLLER://node:9093"),
        ("controller.listener.names", "CONTROLLER"),
        ("controller.quorum.bootstrap.servers", "node:9093"),
        ("log.dirs", ROOT),
        ("offsets.topic.num.partitions", "1"),
        ("offsets.topic.replication.factor", "1"),
        ("share.coordinator.state.topic.num.partitions", "2"),
        ("share.coordinator.state.topic.replication.factor", "1"),
        ("share.coordinator.state.topic.min.isr", "1"),
        ("group.initial.rebalance.delay.ms", "0"),
        ("headwater.metrics.listener", "off"),
    ];
    let texts: BTreeMap<_, _> = texts
        .iter()
        .chain(more)
        .map(|(name, value)| ((*name).to_owned(), (*value).to_owned()))
        .collect();
    NodeConfig::parse(&texts).expect("a node's configuration").0
}

/// Formats the test node's log directory as `storage format --standalone` does.
pub(crate) fn format(disk: &headwater_log::disk::MemDisk) {
    use headwater_log::disk::Disk;
    let endpoint = Endpoint { name: "CONTROLLER".to_owned(), host: "node".to_owned(), port: 9093 };
    let voter = VoterNode {
        key: ReplicaKey::new(NodeId(1), DIRECTORY),
        endpoints: vec![endpoint],
        min_kraft_version: 0,
        max_kraft_version: 1,
    };
    let features = BTreeMap::from(
        ["group.version", "share.version", "streams.version"].map(|name| (name.to_owned(), 1)),
    );
    let bootstrap = Bootstrap::new(MetadataVersion::DEFAULT, &features, &BTreeMap::new());
    let records: Vec<Vec<u8>> =
        bootstrap.records().iter().map(|record| record.to_value().expect("encodes")).collect();
    let format = Format {
        cluster_id: "MkU3OEVBNTcwNTJENDM2Qg",
        node_id: NodeId(1),
        bootstrap_records: &records,
        initial_voters: Some(&VoterSet::new([voter])),
        now_ms: 1_700_000_000_000,
    };
    disk.create_dir(METADATA_DIR).expect("folder");
    for file in format.files(DIRECTORY, true) {
        replace_whole(disk, &file.path, &file.content).expect("written");
    }
}

/// A client of the node.
pub(crate) struct Client {
    server: Server,
    peer: Rc<Peer>,
}

impl Client {
    pub(crate) fn new(broker: &Arc<Broker>, scope: Scope, authorizer: Authorizer) -> Self {
        Self::called("ANONYMOUS", broker, scope, authorizer)
    }

    /// A client authenticated as the user `name`.
    pub(super) fn called(
        name: &str,
        broker: &Arc<Broker>,
        scope: Scope,
        authorizer: Authorizer,
    ) -> Self {
        let (listener, server) = match scope {
            Scope::Broker => ("PLAINTEXT", Server::Broker(Arc::clone(broker))),
            Scope::Controller => ("CONTROLLER", Server::Controller(Arc::clone(&broker.shared))),
        };
        let mut peer =
            Peer::accepted(([127, 0, 0, 1], 40_000).into(), listener.into(), scope, authorizer);
        peer.principal = Principal::user(name.to_owned());
        Self { server, peer: Rc::new(peer) }
    }

    /// Sends a request and returns the encoded response.
    pub(super) async fn answer<R: Request>(&self, version: i16, request: &R) -> Response {
        let mut writer = Writer::with_capacity(256);
        request.encode_message(&mut writer, version).expect("a request that the version can carry");
        let (mut body, _) = writer.into_parts();
        let answerer = ResponseEncoder { key: R::API, version, correlation_id: 7 };
        let header =
            RequestHeader { answerer, client_id: Some("test".to_owned()), reservation: None };
        match dispatch(&self.server, &self.peer, header, &mut body) {
            Ok(Reply::Now(response)) => response,
            Ok(Reply::Later(answer)) => answer.await,
            Ok(Reply::Silent) => panic!("{} v{version} is not answered", R::API.row().name),
            Err(close) => panic!("{} v{version}: {}", R::API.row().name, close.0),
        }
    }

    /// Sends a request and returns the decoded response.
    pub(crate) async fn ask<R: Request>(&self, version: i16, request: &R) -> R::Response {
        let response = self.answer(version, request).await;
        let bytes = bytes(&response);
        let mut reader = Reader::new(&bytes[4..]);
        read_response_header(&mut reader, R::API, version).expect("a header");
        headwater_protocol::Message::decode_message(&mut reader, version).expect("an answer")
    }
}

/// The bytes of a response that has no file ranges.
pub(super) fn bytes(response: &Response) -> Vec<u8> {
    let bytes = response.pieces.iter().map(|piece| match piece {
        Piece::Bytes(bytes) => bytes.as_slice(),
        Piece::File { .. } => panic!("records of a log"),
    });
    bytes.collect::<Vec<_>>().concat()
}
