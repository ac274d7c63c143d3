//! Disk failures under a running node, because the real operating system may behave differently
//! from the simulation.
//!
//! Errors come from an `LD_PRELOAD` library (`shim.c`), from small in-memory file systems, and from
//! moving directories away.

mod directories;
mod disk_errors;
mod disk_full;
mod shim;

use headwater_protocol::ApiKey;
use headwater_protocol::messages::metadata_request::MetadataRequest;
use headwater_protocol::messages::metadata_response::{
    MetadataResponse, MetadataResponsePartition,
};
use headwater_testkit::{wait_for, wait_until};

use crate::client::{Client, batch};
use crate::node::{Node, TestDir, command};
use shim::Shim;

const STORAGE_ERROR: i16 = 56;
const LEADER_NOT_AVAILABLE: i16 = 5;

/// A node with the log directories `a` (which also has the metadata log) and `b`, each with one
/// partition of `t`.
struct TwoDirectories {
    folder: TestDir,
    shim: Shim,
    node: Node,
    /// Two partitions of the test topic `t`: one in log directory `a`, and one in log directory
    /// `b`.
    partitions: [i32; 2],
}

impl TwoDirectories {
    /// Starts a node with two log directories. Returns once background tasks have stopped writing
    /// to them, so that only the test's own requests hit an injected fault.
    fn start() -> TwoDirectories {
        Self::start_with(start)
    }

    /// As [`TwoDirectories::start`], with a checkpoint every 500 ms.
    fn start_with_checkpoints() -> TwoDirectories {
        Self::start_with(|folder, shim| start_with_checkpoints(folder, shim, 500))
    }

    fn start_with(start: impl Fn(&TestDir, &Shim) -> Node) -> TwoDirectories {
        let folder = TestDir::on_disk();
        let shim = Shim::new(&folder);
        // Start and stop the node once: a first startup is followed by a checkpoint that syncs and
        // closes the log files, but a startup after a clean shutdown is not.
        start(&folder, &shim).stop();
        let node = start(&folder, &shim);
        node.client().create_topic("t", 2, &[]);
        let partitions = ["a", "b"].map(|directory| {
            let checkpoint = folder.path().join(directory).join("replication-offset-checkpoint");
            wait_for("each directory lists one of two partitions", || {
                let entries = std::fs::read_to_string(&checkpoint).ok()?;
                (0..2).find(|index| entries.contains(&format!("\nt {index} ")))
            })
        });
        assert_ne!(partitions[0], partitions[1]);
        TwoDirectories { folder, shim, node, partitions }
    }

    fn restart(self) -> TwoDirectories {
        let TwoDirectories { folder, shim, node, partitions } = self;
        node.kill();
        shim.heal();
        let node = start(&folder, &shim);
        TwoDirectories { folder, shim, node, partitions }
    }
}

fn start(folder: &TestDir, shim: &Shim) -> Node {
    start_with_checkpoints(folder, shim, 600_000)
}

fn start_with_checkpoints(folder: &TestDir, shim: &Shim, interval_ms: u32) -> Node {
    let interval = format!("log.flush.offset.checkpoint.interval.ms={interval_ms}");
    let a = folder.path().join("a");
    let b = folder.path().join("b");
    let log_dirs = format!("log.dirs={},{}", a.display(), b.display());
    let metadata = format!("metadata.log.dir={}", a.display());
    let mut command = command(folder, &[&log_dirs, &metadata, &interval]);
    shim.load(&mut command);
    Node::start_as(folder, command)
}

/// Produces one record with acks=all, and returns the error code.
fn produce(client: &mut Client, partition: i32, value: &str) -> i16 {
    client.produce("t", -1, &[(partition, batch(&[value]))]).remove(0).error_code
}

fn values(client: &mut Client, partition: i32) -> Vec<String> {
    let found = client.read_all("t", partition);
    found.into_iter().map(|(_, value)| String::from_utf8(value).unwrap()).collect()
}

/// The Metadata response's entry for a partition of `t`.
fn metadata(client: &mut Client, partition: i32) -> MetadataResponsePartition {
    let request = MetadataRequest { topics: None, ..MetadataRequest::default() };
    let mut answer: MetadataResponse = client.call(ApiKey::Metadata, 12, &request);
    let topic = answer.topics.iter_mut().find(|topic| topic.name.as_deref() == Some("t")).unwrap();
    let at = topic.partitions.iter().position(|it| it.partition_index == partition).unwrap();
    topic.partitions.remove(at)
}
