//! Runs Apache Kafka in a separate process, as the reference for the differential tests.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::node::TestDir;

/// The feature levels of `headwater start`, so that both clusters match.
const FEATURES: &str = "--feature eligible.leader.replicas.version=0";

/// A running reference broker; stopped when dropped.
pub struct ReferenceNode {
    pub address: SocketAddr,
    folder: TestDir,
}

fn jars() -> Option<PathBuf> {
    let cache = match std::env::var_os("HEADWATER_CACHE") {
        Some(cache) => PathBuf::from(cache),
        None => PathBuf::from(std::env::var_os("HOME")?).join(".cache/headwater"),
    };
    let libs = cache.join("kafka-4.4.0/libs");
    libs.is_dir().then_some(libs)
}

impl ReferenceNode {
    /// Starts Kafka. If its jars are absent and not required, prints a notice and returns `None`.
    pub fn start(overrides: &[&str]) -> Option<ReferenceNode> {
        if jars().is_none() {
            let required =
                std::env::var_os("HEADWATER_REQUIRE_REFERENCE").is_some_and(|value| value == "1");
            assert!(!required, "the reference's jars are required but absent");
            eprintln!("skipped: the reference's jars are absent");
            return None;
        }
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
        assert!(output.status.success(), "the reference did not start: {said}");
        Some(node)
    }
}

impl Drop for ReferenceNode {
    fn drop(&mut self) {
        let Ok(pid) = std::fs::read_to_string(self.folder.path().join("pid")) else { return };
        // Kill Kafka without a clean shutdown, because its data directory is deleted anyway.
        let _ = Command::new("kill").args(["-KILL", pid.trim()]).status();
    }
}
