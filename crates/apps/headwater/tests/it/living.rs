//! The life cycle of local nodes: background start, list, stop and reset, and the cleanup after
//! other kinds of exit.

use std::fs;
use std::net::TcpListener;
use std::os::unix::process::ExitStatusExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::time::Duration;

use headwater_testkit::wait_until;

use crate::node::TestDir;

/// A separate home directory, so that commands see only this test's nodes.
pub struct Home(TestDir);

impl Home {
    pub fn new() -> Self {
        let home = Self(TestDir::new());
        fs::create_dir(home.path("tmp")).unwrap();
        home
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn in_home(&self, program: &str) -> Command {
        let mut command = Command::new(program);
        command
            .env("HOME", self.0.path())
            .env("TMPDIR", self.path("tmp"))
            .env("HEADWATER_RUN_DIR", self.path("run"));
        command.env_remove("XDG_DATA_HOME").env_remove("HEADWATER_LOG").stdin(Stdio::null());
        command
    }

    pub fn headwater(&self, line: &str) -> Command {
        let mut command = self.in_home(env!("CARGO_BIN_EXE_headwater"));
        command.args(line.split_whitespace());
        command
    }

    /// Runs a command, and returns its exit code and the output of both streams.
    pub fn run(&self, line: &str) -> (i32, String) {
        let Output { status, stdout, stderr } = self.headwater(line).output().unwrap();
        let said = String::from_utf8(stdout).unwrap() + &String::from_utf8(stderr).unwrap();
        (status.code().unwrap(), said)
    }

    /// Starts an ephemeral node, and returns it with its port.
    fn ephemeral(&self, more: &str) -> (Child, String) {
        let line = format!("start --ephemeral --quiet --listen 127.0.0.1:0 {more} --port-file");
        let child =
            self.headwater(&line).arg(self.path("port")).stderr(Stdio::null()).spawn().unwrap();
        (child, self.port())
    }

    fn port(&self) -> String {
        wait_until("it is ready", || self.path("port").exists());
        fs::read_to_string(self.path("port")).unwrap().trim().to_owned()
    }

    /// Whether the temporary directory is empty and the port file is gone.
    fn is_clean(&self) -> bool {
        fs::read_dir(self.path("tmp")).unwrap().next().is_none() && !self.path("port").exists()
    }
}

pub fn signal(name: &str, pid: u32) {
    assert!(
        headwater_testkit::kill_command()
            .args([name, &pid.to_string()])
            .status()
            .unwrap()
            .success()
    );
}

fn port_of(banner: &str) -> String {
    let line = banner
        .lines()
        .find(|line| line.contains("listens on"))
        .unwrap_or_else(|| panic!("{banner}"));
    line.split("PLAINTEXT://127.0.0.1:").nth(1).unwrap().split(',').next().unwrap().to_owned()
}

#[test]
fn a_node_lives_in_the_background() {
    let home = Home::new();
    for (line, code) in [("list", 0), ("stop", 1), ("status", 2), ("stop --all", 0)] {
        let (ended, said) = home.run(line);
        assert!(ended == code && said.starts_with("No node runs."), "{line}: {ended} {said}");
    }
    let (code, banner) = home.run("start --background --listen 127.0.0.1:0");
    assert_eq!(code, 0, "{banner}");
    let port = port_of(&banner);
    assert!(banner.contains(&format!("stop {port}` stops it")), "{banner}");
    let (code, again) = home.run("start --background --listen 127.0.0.1:0");
    assert!(code == 1 && again.contains("A node runs on"), "{again}");

    // Also start an ephemeral test node. Commands must select it only if it is named explicitly.
    let (mut test, other) = home.ephemeral("--with-parent");
    let (_, listed) = home.run("list");
    assert!(listed.contains(&port) && listed.contains("of a test"), "{listed}");
    let (code, status) = home.run("status --interval-s 0.1");
    assert!(
        code == 0 && status.contains(&format!("listens on PLAINTEXT://127.0.0.1:{port}")),
        "{status}"
    );
    let (code, status) = home.run(&format!("status {other} --interval-s 0.1"));
    assert!(code == 0 && status.contains(&format!("127.0.0.1:{other}")), "{status}");

    let (code, log) = home.run("logs");
    assert!(code == 0 && log.contains("Kafka Server started"), "{log}");
    let (_, log) = home.run(&format!("logs --server {port} --format json"));
    let lines = log.lines().map(|line| serde_json::from_str::<serde_json::Value>(line).unwrap());
    assert!(
        lines
            .filter(|line| line["level"] == "INFO")
            .any(|line| line["target"] == "headwater::launch"),
        "{log}"
    );
    let (code, said) = home.run("stop");
    assert!(code == 0 && said.starts_with("Stopped. Its data stays in"), "{said}");
    assert!(home.run("logs").1.contains("launch: stopped"), "the log stays with the data");
    let (code, said) = home.run("stop");
    assert!(code == 1 && said.starts_with("Only nodes of tests run."), "{said}");
    assert_eq!(home.run(&format!("stop {other}")).0, 0);
    assert!(test.wait().unwrap().success());

    let data = home.path(".local/share/headwater");
    assert!(home.run("reset").1.contains("Add --yes") && data.join("meta.properties").exists());
    assert_eq!(home.run("reset --yes").0, 0);
    assert!(!data.exists(), "{:?}", fs::read_dir(&data).unwrap().collect::<Vec<_>>());
}

#[test]
fn a_failed_background_start_reports_the_cause() {
    let home = Home::new();
    let (code, said) =
        home.run("start --background --listen 127.0.0.1:0 --override log.dirs=/proc/none");
    assert!(code == 1 && said.contains("/proc/none"), "{said}");
    let (code, said) = home.run("start --background --listen 0.0.0.0:0 --data new");
    assert!(code == 1 && said.contains("--allow-public") && !Path::new("new").exists(), "{said}");
}

#[test]
fn nothing_is_left_of_a_node_for_a_test() {
    let home = Home::new();
    let (mut killed, _) = home.ephemeral("");
    signal("-KILL", killed.id());
    assert_eq!(killed.wait().unwrap().signal(), Some(9));
    wait_until("its folder and port file go", || home.is_clean());

    // An ephemeral node must also stop and remove its files on SIGHUP, which it gets when its
    // terminal is closed.
    let (mut closed, _) = home.ephemeral("");
    signal("-HUP", closed.id());
    assert!(closed.wait().unwrap().success() && home.is_clean());

    // A stale port file is removed, so that a waiting process cannot read an earlier node's port.
    fs::write(home.path("port"), "1\n").unwrap();
    let port = home.path("port").display().to_string();
    let (code, said) =
        home.run(&format!("start --ephemeral --override num.partitions=x --port-file {port}"));
    assert!(code == 1 && home.is_clean(), "{said}");

    // Check that a node started with `--with-parent` exits when its parent process ends, for
    // whatever reason.
    let start = format!(
        "{} start --ephemeral --with-parent --quiet --listen 127.0.0.1:0 --port-file {} & wait",
        env!("CARGO_BIN_EXE_headwater"),
        home.path("port").display()
    );
    let mut test = home.in_home("sh").args(["-c", &start]).stderr(Stdio::null()).spawn().unwrap();
    home.port();
    test.kill().unwrap();
    test.wait().unwrap();
    wait_until("the node ends with its parent", || home.is_clean());
}

#[test]
fn nohup_is_obeyed() {
    let home = Home::new();
    let start = format!(
        "trap '' HUP; exec {} start --ephemeral --quiet --listen 127.0.0.1:0 --port-file {}",
        env!("CARGO_BIN_EXE_headwater"),
        home.path("port").display()
    );
    let mut node = home.in_home("sh").args(["-c", &start]).stderr(Stdio::null()).spawn().unwrap();
    let port = home.port();
    signal("-HUP", node.id());
    std::thread::sleep(Duration::from_millis(300));
    assert!(node.try_wait().unwrap().is_none() && home.run("list").1.contains(&port));
    signal("-TERM", node.id());
    assert!(node.wait().unwrap().success() && home.is_clean());
}

#[test]
fn a_command_has_a_node_of_its_own() {
    let home = Home::new();
    let suite = "test \"$BOOTSTRAP_SERVERS\" = \"$OTHER\" && \"$0\" kafka-topics \
                 --bootstrap-server $BOOTSTRAP_SERVERS --describe --topic orders; exit 3";
    let mut run = home.headwater("run --env OTHER --topic orders:3 --topic more -- sh -c");
    let Output { status, stdout, stderr } =
        run.args([suite, env!("CARGO_BIN_EXE_headwater")]).output().unwrap();
    let said = String::from_utf8(stdout).unwrap();
    assert_eq!(status.code(), Some(3), "the command's: {}", String::from_utf8_lossy(&stderr));
    assert!(said.contains("PartitionCount: 3"), "{said}");
    assert!(home.is_clean());

    for (line, code, expected) in [
        ("run -- /nowhere/pytest", 1, "/nowhere/pytest: No such file"),
        ("run --topic orders:0 -- true", 2, "expected NAME or NAME:PARTITIONS"),
        ("run --topic or/ders -- true", 1, "--topic or/ders: "),
        ("run --fault produce:1%:NONE -- true", 1, "fault produce:1%:NONE: what happens"),
    ] {
        let (ended, said) = home.run(line);
        assert!(ended == code && said.contains(expected), "{line}: {ended} {said}");
    }
    assert!(home.is_clean());
}

#[test]
fn a_command_ends_with_its_runner() {
    let home = Home::new();
    let script = format!(
        "trap 'exit 5' TERM; echo $$ > {}; while :; do sleep 0.01; done",
        home.path("pid").display()
    );
    let start = || home.headwater("run -- sh -c").arg(&script).spawn().unwrap();
    let mut asked = start();
    wait_until("the command runs", || home.path("pid").exists());
    signal("-TERM", asked.id());
    assert_eq!(asked.wait().unwrap().code(), Some(5), "the signal was passed on");
    assert!(home.is_clean());

    fs::remove_file(home.path("pid")).unwrap();
    let mut killed = start();
    wait_until("the command runs", || {
        fs::read_to_string(home.path("pid")).is_ok_and(|pid| pid.ends_with('\n'))
    });
    killed.kill().unwrap();
    killed.wait().unwrap();
    wait_until("the node's folder goes", || home.is_clean());
    // Stop the child command, which survives its killed parent as it would under a shell.
    let command = fs::read_to_string(home.path("pid")).unwrap();
    signal("-TERM", command.trim().parse().unwrap());
}

#[test]
fn a_second_node_has_metrics_of_its_own() {
    let home = Home::new();
    let port = headwater_testkit::unused_address().port();
    for attempt in 1.. {
        // Occupy the default metrics port. If the bind fails, another process has it.
        let taken = TcpListener::bind("127.0.0.1:9404");
        let (code, banner) = home.run(&format!("start --background --port {port}"));
        assert!(code == 0 && banner.contains("metrics at  http://127.0.0.1:"), "{banner}");
        if !banner.contains(":9404") {
            break;
        }

        // That process has ended since, so the node was right to take the port.
        assert!(taken.is_err() && attempt < 10, "{banner}");
        assert_eq!(home.run("stop").0, 0);
    }

    let (code, status) = home.run("status --interval-s 0.1");
    assert!(code == 0 && status.contains("latency"), "{status}");
    assert_eq!(home.run("stop").0, 0);
}

#[test]
fn a_background_start_fails_if_the_port_file_cannot_be_written() {
    let home = Home::new();
    let file = home.path("missing/port");
    let (code, output) = home
        .run(&format!("start --background --ephemeral --listen 0 --port-file {}", file.display()));
    assert!(code == 1 && output.contains("missing/port"), "{code}: {output}");
}
