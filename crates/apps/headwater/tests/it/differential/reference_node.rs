//! Runs Apache Kafka in a separate process, as the reference for the differential tests.

use std::net::SocketAddr;
use std::path::Path;
use std::process::Command;

use crate::node::TestDir;

/// The feature levels of `headwater start`, so that both clusters match.
const FEATURES: &str = "--feature eligible.leader.replicas.version=0";

/// A running reference broker; stopped when dropped.
pub struct ReferenceNode {
    pub address: SocketAddr,
    folder: TestDir,
}

impl ReferenceNode {
    /// Starts Kafka. Panics if its jars are missing.
    pub fn start(overrides: &[&str]) -> ReferenceNode {
        let jars = headwater_testkit::kafka_jars();
        let folder = TestDir::new();
        let start =
            Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../conformance/lib/start-kafka-4.4");
        let address = headwater_testkit::unused_address();
        let output = Command::new(start)
            .env("FORMAT_OPTIONS", FEATURES)
            .arg(address.port().to_string())
            .arg(folder.path())
            .args(overrides)
            .output()
            .expect("the launcher runs");
        let said = String::from_utf8_lossy(&output.stderr);
        let node = ReferenceNode { address, folder };
        assert!(output.status.success(), "Kafka did not start from {}: {said}", jars.display());
        node
    }
}

impl Drop for ReferenceNode {
    fn drop(&mut self) {
        let Ok(pid) = std::fs::read_to_string(self.folder.path().join("pid")) else { return };
        // Kill Kafka without a clean shutdown, because its data directory is deleted anyway.
        let _ = headwater_testkit::kill_command().args(["-KILL", pid.trim()]).status();
    }
}
