//! A node in a process of its own.

use std::net::{SocketAddr, TcpStream};
use std::path::Path;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

use headwater_testkit::TempDir;

use crate::client::Client;

/// How long a node may take to be ready on a busy machine.
const READY: Duration = Duration::from_secs(30);

/// The override with which a sequence gap gets Kafka's answer at the first attempt.
pub const IMMEDIATE_SEQUENCE_CHECK: &str = "headwater.confirm.sequence.gaps=false";

/// A temporary directory that is removed on drop.
pub struct TestDir(TempDir);

impl TestDir {
    pub fn new() -> TestDir {
        TestDir(TempDir::new("it"))
    }

    /// Creates a directory whose files can be evicted from the page cache.
    pub fn on_disk() -> TestDir {
        TestDir(TempDir::on_disk("it"))
    }

    pub fn path(&self) -> &Path {
        &self.0
    }
}

/// A running node; killed when dropped.
pub struct Node {
    child: Child,
    pub address: SocketAddr,
    /// The size of the log before this start. Earlier lines have the ports of another process.
    log_start: usize,
}

pub fn command(folder: &TestDir, overrides: &[&str]) -> Command {
    command_logging(folder, overrides, "warn,headwater::launch=info")
}

pub fn command_logging(folder: &TestDir, overrides: &[&str], log: &str) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_headwater"));
    command.args(["--log", log, "start", "--listen", "127.0.0.1:0", "--quiet"]);
    command.arg("--data").arg(folder.path().join("data"));
    command.arg("--port-file").arg(folder.path().join("port"));
    for text in overrides {
        command.args(["--override", text]);
    }
    command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::piped());
    command
}

impl Node {
    pub fn start(folder: &TestDir) -> Node {
        Node::start_with(folder, &[])
    }

    pub fn start_with(folder: &TestDir, overrides: &[&str]) -> Node {
        Node::start_as(folder, command(folder, overrides))
    }

    /// Starts a node with a limit of `files` open files.
    pub fn start_limited(folder: &TestDir, files: usize) -> Node {
        let whole = command(folder, &[]);
        let mut limited = Command::new("sh");
        limited
            .args(["-c", &format!("ulimit -n {files}; exec \"$0\" \"$@\"")])
            .arg(whole.get_program());
        limited.args(whole.get_args()).stdin(Stdio::null()).stdout(Stdio::null());
        Node::start_as(folder, limited)
    }

    /// Starts a node with this log filter.
    pub fn start_logging(folder: &TestDir, filter: &str) -> Node {
        Node::start_as(folder, command_logging(folder, &[], filter))
    }

    /// Runs `command` and waits until the node is ready.
    pub fn start_as(folder: &TestDir, mut command: Command) -> Node {
        let port_file = folder.path().join("port");
        let _ = std::fs::remove_file(&port_file);
        let log = std::fs::File::options()
            .create(true)
            .append(true)
            .open(folder.path().join("log"))
            .unwrap();
        let log_start = log_of(folder).len();
        let mut child = command.stderr(log).spawn().unwrap();
        let begun = Instant::now();
        let port: u16 = loop {
            if let Ok(text) = std::fs::read_to_string(&port_file) {
                break text.trim().parse().unwrap();
            }
            if let Some(status) = child.try_wait().unwrap() {
                panic!("the node ended with {status}:\n{}", log_of(folder));
            }
            assert!(begun.elapsed() < READY, "not ready after {READY:?}:\n{}", log_of(folder));
            std::thread::sleep(Duration::from_millis(2));
        };
        Node { child, address: SocketAddr::from(([127, 0, 0, 1], port)), log_start }
    }

    /// Runs `headwater server` on a formatted directory.
    pub fn serve(folder: &TestDir, properties: &Path, address: SocketAddr) -> Node {
        let log = std::fs::File::options()
            .create(true)
            .append(true)
            .open(folder.path().join("log"))
            .unwrap();
        let mut command = Command::new(env!("CARGO_BIN_EXE_headwater"));
        command.args(["--log", "warn", "server", "--config"]).arg(properties);
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(log);
        let log_start = log_of(folder).len();
        let mut node = Node { child: command.spawn().unwrap(), address, log_start };
        let begun = Instant::now();
        while TcpStream::connect(address).is_err() {
            let ended = node.child.try_wait().unwrap();
            assert!(ended.is_none() && begun.elapsed() < READY, "not ready:\n{}", log_of(folder));
            std::thread::sleep(Duration::from_millis(5));
        }
        node
    }

    /// The metrics address from the node's log. It polls, because the line appears shortly after
    /// the node is ready.
    pub fn metrics(&self, folder: &TestDir) -> SocketAddr {
        for _ in 0..500 {
            let log = log_of(folder);
            let found = log[self.log_start..]
                .lines()
                .rev()
                .find_map(|line| line.split("metrics=\"").nth(1)?.split('"').next());
            if let Some(address) = found {
                return address.parse().unwrap();
            }
            std::thread::sleep(Duration::from_millis(20));
        }
        panic!("no address in {}", log_of(folder));
    }

    pub fn pid(&self) -> u32 {
        self.child.id()
    }

    /// Waits until the node ends by itself.
    pub fn wait(mut self) -> ExitStatus {
        let begun = Instant::now();
        loop {
            if let Some(status) = self.child.try_wait().unwrap() {
                return status;
            }
            assert!(begun.elapsed() < READY, "still there after {READY:?}");
            std::thread::sleep(Duration::from_millis(10));
        }
    }

    pub fn client(&self) -> Client {
        Client::connect(self.address)
    }

    /// The CPU time that the node has used. Unlike elapsed time, it does not grow with other load.
    pub fn cpu_time(&self) -> Duration {
        let stat = std::fs::read_to_string(format!("/proc/{}/stat", self.child.id())).unwrap();
        // The fields `utime` and `stime` count hundredths of a second.
        let times = stat.rsplit_once(") ").unwrap().1.split(' ').skip(11).take(2);
        times.map(|ticks| Duration::from_millis(10 * ticks.parse::<u64>().unwrap())).sum()
    }

    /// Resident memory in KiB.
    pub fn resident_kib(&self) -> u64 {
        let status = std::fs::read_to_string(format!("/proc/{}/status", self.child.id())).unwrap();
        let line = status.lines().find(|line| line.starts_with("VmRSS:")).unwrap();
        line.split_whitespace().nth(1).unwrap().parse().unwrap()
    }

    /// Kills the node's process with SIGKILL and waits for it to exit.
    pub fn kill(mut self) {
        self.child.kill().unwrap();
        self.child.wait().unwrap();
    }

    /// Stops the node with SIGTERM, and asserts that it exits successfully.
    pub fn stop(mut self) {
        let pid = self.child.id().to_string();
        assert!(
            headwater_testkit::kill_command().args(["-TERM", &pid]).status().unwrap().success()
        );
        let status = self.child.wait().unwrap();
        assert!(status.success(), "stopped with {status}");
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

pub fn log_of(folder: &TestDir) -> String {
    std::fs::read_to_string(folder.path().join("log")).unwrap_or_default()
}
