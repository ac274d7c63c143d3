//! Tests a running node on a real file system that is full or read-only (failure case D6).
//!
//! The node gets a small in-memory file system in its own mount namespace, so that nothing is left
//! over.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use super::{STORAGE_ERROR, wait_until};
use headwater_base::ErrorCode;

use crate::client::{Client, batch};
use crate::groups::member::Member;
use crate::node::{Node, TestDir, log_of};

/// A node on a file system of its own.
struct OnSmallDisk {
    folder: TestDir,
    node: Node,
}

impl OnSmallDisk {
    /// Starts a node whose data directory is on a tmpfs of `size`, in its own mount namespace.
    fn start(size: &str, overrides: &[&str]) -> OnSmallDisk {
        let allowed = Command::new("unshare").args(["-Urm", "true"]).stderr(Stdio::null()).status();
        assert!(
            allowed.is_ok_and(|status| status.success()),
            "`unshare -Urm` fails on this system"
        );

        let folder = TestDir::new();
        let disk = folder.path().join("disk");
        std::fs::create_dir(&disk).unwrap();
        let mut command = Command::new("unshare");
        let script = format!(
            "mount -t tmpfs -o size={size} none {0} && exec \"$@\" --data {0}/data",
            disk.display()
        );
        command.args(["-Urm", "sh", "-c", &script, "sh", env!("CARGO_BIN_EXE_headwater")]);
        command.args(["start", "--listen", "127.0.0.1:0", "--quiet"]);
        command.arg("--port-file").arg(folder.path().join("port"));
        for text in overrides {
            command.args(["--override", text]);
        }
        command.stdin(Stdio::null()).stdout(Stdio::null());
        let node = Node::start_as(&folder, command);
        OnSmallDisk { folder, node }
    }

    /// The path of `name` on the small test disk, reached through the node's mount namespace.
    fn inside(&self, name: &str) -> PathBuf {
        let disk = self.folder.path().join("disk");
        Path::new(&format!("/proc/{}/root", self.node.pid()))
            .join(disk.strip_prefix("/").unwrap())
            .join(name)
    }

    /// Remounts the file system with these options.
    fn remount(&self, options: &str) {
        let target = self.node.pid().to_string();
        let disk = self.folder.path().join("disk");
        let status = Command::new("nsenter")
            .args(["-t", &target, "-U", "--preserve-credentials", "-m", "mount", "-o"])
            .arg(format!("remount,{options}"))
            .arg(disk)
            .status();
        assert!(status.unwrap().success());
    }

    /// Produces until the disk is full, and returns the number of accepted batches.
    fn fill(&self, client: &mut Client, value: &str) -> usize {
        for count in 0..100_000 {
            match client.produce_one("t", batch(&[value])).error_code {
                0 => {}
                STORAGE_ERROR => return count,
                other => panic!("error {other}"),
            }
        }
        panic!("it is never full");
    }
}

#[test]
#[ignore = "needs user namespaces"]
fn d6_a_full_disk_refuses_records_and_serves_other_requests() {
    let it = OnSmallDisk::start("16m", &["log.flush.offset.checkpoint.interval.ms=300"]);

    let mut client = it.node.client();
    client.create_topic("t", 1, &[]);
    client.create_topic("ballast", 1, &[]);

    let value = "x".repeat(50_000);
    for _ in 0..40 {
        assert_eq!(client.produce_one("ballast", batch(&[&value])).error_code, 0);
    }
    let taken = it.fill(&mut client, &value);
    assert!(taken > 100, "{taken}");

    // Produce keeps failing, while reads, metadata, topic creation and checkpoints still work.
    for _ in 0..20 {
        assert_eq!(client.produce_one("t", batch(&["small", &value])).error_code, STORAGE_ERROR);
    }
    assert_eq!(client.read_all("t", 0).len(), taken);
    client.create_topic("new", 1, &[]);
    client.new_producer();
    std::thread::sleep(std::time::Duration::from_millis(700));

    let log = log_of(&it.folder);
    assert_eq!(
        log.lines().filter(|line| line.contains("disk full: records are refused")).count(),
        1,
        "{log}"
    );
    assert!(
        !log.contains("goes offline") && !log.contains("not enough free space for a checkpoint"),
        "{log}"
    );

    // Free disk space by deleting a topic. The node must then accept records again, without a
    // restart.
    client.delete_topic("ballast");
    wait_until("the files go without file.delete.delay.ms", || {
        let mut names = std::fs::read_dir(it.inside("data")).unwrap().filter_map(Result::ok);
        !names.any(|it| it.file_name().to_string_lossy().starts_with("ballast-"))
    });
    assert_eq!(client.produce_one("t", batch(&["there is room again"])).error_code, 0);
    assert_eq!(client.read_all("t", 0).len(), taken + 1);
    assert!(log_of(&it.folder).contains("free space is back: records are accepted again"));
    it.node.stop();
}

/// On a full disk only the commit fails: the member stays in the group, and the coordinator does
/// not reload.
#[test]
#[ignore = "needs user namespaces"]
fn d6_a_full_disk_refuses_commits_and_keeps_group_members() {
    let few = ["offsets.topic.num.partitions=1", "log.flush.offset.checkpoint.interval.ms=300"];
    let it = OnSmallDisk::start("16m", &few);

    let mut client = it.node.client();
    client.create_topic("t", 1, &[]);
    let mut member = Member::new(&it.node, "g");
    member.alone(b"all");
    assert_eq!(member.commit(1, 1, ""), ErrorCode::None);

    it.fill(&mut client, &"x".repeat(50_000));
    let mut refused = ErrorCode::None;
    for offset in 2..1_000 {
        refused = member.commit(1, offset, &"m".repeat(4_000));
        if refused != ErrorCode::None {
            break;
        }
    }
    assert_eq!(refused, ErrorCode::NotCoordinator, "as for a log that cannot be written");

    let before = member.offsets();
    for _ in 0..10 {
        assert_eq!(member.commit(1, 5_000, &"m".repeat(4_000)), ErrorCode::NotCoordinator);
        assert_eq!(member.heartbeat(), ErrorCode::None);
    }
    assert_eq!(member.offsets(), before);

    it.remount("size=32m");
    wait_until("it recovers", || member.commit(1, 6_000, "") == ErrorCode::None);
    assert_eq!(member.offsets(), [(0, 6_000)]);
    assert_eq!(member.heartbeat(), ErrorCode::None);
    assert_eq!(member.describe().members.len(), 1);

    let log = log_of(&it.folder);
    assert!(!log.contains("group coordinator ends") && !log.contains("goes offline"), "{log}");
}

#[test]
#[ignore = "needs user namespaces"]
fn d6_without_a_reserve_the_last_byte_is_refused_and_it_recovers_as_well() {
    let reserve = "headwater.log.dir.reserve.bytes=0";
    let it = OnSmallDisk::start("8m", &[reserve, "log.flush.offset.checkpoint.interval.ms=300"]);
    let mut client = it.node.client();
    client.create_topic("t", 1, &[]);
    let taken = it.fill(&mut client, &"x".repeat(30_000));
    // Fill the remaining space with small batches.
    let rest = it.fill(&mut client, "y");
    std::thread::sleep(std::time::Duration::from_millis(700));
    let found = client.read_all("t", 0);
    assert_eq!(found.len(), taken + rest);
    assert!(
        found.iter().enumerate().all(|(at, (offset, _))| at as i64 == *offset),
        "no half batch"
    );
    assert!(!log_of(&it.folder).contains("goes offline"), "{}", log_of(&it.folder));
    it.remount("size=16m");
    wait_until("it recovers", || client.produce_one("t", batch(&["again"])).error_code == 0);
    let found = client.read_all("t", 0).len();
    it.node.stop();
    assert!(found > taken + rest);
}

#[test]
#[ignore = "needs user namespaces"]
fn doctor_predicts_a_full_disk_and_its_command_prevents_it() {
    let it = OnSmallDisk::start("256m", &[]);
    let run = |words: &str| {
        let output =
            Command::new(env!("CARGO_BIN_EXE_headwater")).args(words.split(' ')).output().unwrap();
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
    };
    let doctor = || run(&format!("doctor --interval-s 0 -s {}", it.node.address));
    let mut client = it.node.client();
    client.create_topic("t", 1, &[]);
    assert_eq!(doctor(), "No findings.\n");
    // Write 3 MB. Averaged over the first hour, that is 72 MB a day, which would fill the free 260
    // MB before the seven-day retention deletes anything.
    for _ in 0..60 {
        assert_eq!(client.produce_one("t", batch(&[&"x".repeat(50_000)])).error_code, 0);
    }
    let said = doctor();
    assert!(said.starts_with("The disk of broker 1 will be full in 3 d"), "{said}");
    run(said.lines().map(str::trim).find(|line| line.starts_with("kafka-configs")).unwrap());
    wait_until("the finding is gone", || doctor() == "No findings.\n");
    it.node.stop();
}
