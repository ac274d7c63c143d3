//! Tests the restore and the mirror of a tiered topic onto a broker with a small disk.

use std::io::{BufRead as _, BufReader};
use std::process::{Child, Command, Stdio};

use headwater_client::Record;
use headwater_testkit::eventually;

use super::Node;
use crate::membership::User;

const RECORDS: i64 = 400;

/// A node whose data directory is on a file system of 32 MiB, in its own mount namespace.
struct OnSmallDisk(Child);

impl OnSmallDisk {
    fn start(user: &User, port: u16, options: &str) -> Self {
        let script = format!(
            "mkdir disk && mount -t tmpfs -o size=32m none disk && exec \"$0\" start --quiet \
             --data disk/data --listen {}:{port} --services off --tiered-storage store \
             --override remote.log.manager.task.interval.ms=100 \
             --override offsets.topic.num.partitions=1 \
             --override rlmm.config.remote.log.metadata.topic.num.partitions=1 {options}",
            user.host
        );
        let child = Command::new("unshare")
            .args(["-Urm", "sh", "-c", &script, env!("CARGO_BIN_EXE_headwater")])
            .current_dir(user.folder.path())
            .env("HEADWATER_RUN_DIR", user.folder.path().join("run"))
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn();
        Self(child.unwrap())
    }
}

impl Drop for OnSmallDisk {
    fn drop(&mut self) {
        self.0.kill().unwrap();
        self.0.wait().unwrap();
    }
}

#[test]
#[ignore = "needs user namespaces"]
fn a_restore_waits_for_uploads_instead_of_filling_the_disk() {
    let user = User::with_own_address();
    let source = Node::start(&user, 9092, &[]);
    source.send("none", (0..RECORDS).map(|_| Record::new("events", vec![0; 100_000])));
    source.ok("backup saved");

    let _process = OnSmallDisk::start(&user, 9093, "");
    let target = Node { user: &user, port: 9093 };
    user.until("kafka-cluster cluster-id --bootstrap-server HOST:9093", "Cluster ID");
    let [store, away] = ["store", "away"].map(|name| user.folder.path().join(name));
    std::fs::rename(&store, &away).unwrap();
    std::fs::write(&store, "not a directory").unwrap();

    let mut restore = user.spawn(
        "restore saved --execute -b HOST:9093 --set remote.storage.enable=true --set \
         segment.bytes=1048576 --set local.retention.bytes=1 --set file.delete.delay.ms=0",
    );
    let mut lines = BufReader::new(restore.stdout.take().unwrap()).lines().map(Result::unwrap);
    assert!(lines.any(|line| line.contains("Waiting for the brokers to upload")));
    target.fill("other", 0..1);

    std::fs::remove_file(&store).unwrap();
    std::fs::rename(&away, &store).unwrap();
    assert!(lines.any(|line| line.contains("Restored 1 topic with 400 records")));
    assert!(restore.wait().unwrap().success());
    assert_eq!(target.values("events").len() as i64, RECORDS);
}

#[test]
#[ignore = "needs user namespaces"]
fn a_restore_lowers_the_segment_size_only_while_it_fills_a_tiered_topic() {
    let user = User::with_own_address();
    let source = Node::start(&user, 9092, &[]);
    // This is more than half of the target's disk, so the restore waits before its end.
    source.send("none", (0..200).map(|_| Record::new("events", vec![0; 100_000])));
    source.ok("backup saved");

    let _process = OnSmallDisk::start(&user, 9093, "");
    let target = Node { user: &user, port: 9093 };
    user.until("kafka-cluster cluster-id --bootstrap-server HOST:9093", "Cluster ID");
    let own_segment_bytes = || {
        let settings = target.ok("kafka-configs --describe --topic events");
        let mut values = settings.split_whitespace();
        values.find_map(|it| it.strip_prefix("segment.bytes=")?.parse::<u64>().ok())
    };

    let [store, away] = ["store", "away"].map(|name| user.folder.path().join(name));
    std::fs::rename(&store, &away).unwrap();
    std::fs::write(&store, "not a directory").unwrap();
    let mut restore =
        user.spawn("restore saved --execute -b HOST:9093 --set remote.storage.enable=true");
    let mut lines = BufReader::new(restore.stdout.take().unwrap()).lines().map(Result::unwrap);
    assert!(lines.any(|line| line.contains("Waiting for the brokers to upload")));
    let lowered = own_segment_bytes();

    std::fs::remove_file(&store).unwrap();
    std::fs::rename(&away, &store).unwrap();
    assert!(lines.any(|line| line.contains("Restored 1 topic with 200 records")));
    assert!(restore.wait().unwrap().success());

    assert!(lowered.is_some_and(|bytes| bytes <= 8 << 20), "{lowered:?}");
    eventually(own_segment_bytes, None);
}

#[test]
#[ignore = "needs user namespaces"]
fn a_restore_does_not_wait_for_uploads_that_the_copy_lag_holds_back() {
    let user = User::with_own_address();
    let source = Node::start(&user, 9092, &[]);
    // This is more than a quarter of the target's disk.
    source.send("none", (0..130).map(|_| Record::new("events", vec![0; 100_000])));
    source.ok("backup saved");

    let _process = OnSmallDisk::start(&user, 9093, "--override log.remote.copy.lag.ms=3600000");
    user.until("kafka-cluster cluster-id --bootstrap-server HOST:9093", "Cluster ID");
    let mut restore = user.spawn(
        "restore saved --execute -b HOST:9093 --set remote.storage.enable=true --set \
         segment.bytes=1048576",
    );
    let mut lines = BufReader::new(restore.stdout.take().unwrap()).lines().map(Result::unwrap);
    let outcome = lines.find(|line| line.contains("Waiting for") || line.contains("Restored"));
    restore.kill().unwrap();
    restore.wait().unwrap();
    assert!(outcome.unwrap().contains("Restored 1 topic with 130 records"));
}

#[test]
#[cfg(feature = "services")]
#[ignore = "needs user namespaces"]
fn a_mirror_waits_for_free_space_instead_of_filling_the_disk() {
    let user = User::with_own_address();
    user.ok("start --data source --listen HOST:9092 --background --services off --tiered-storage \
             source-store --override remote.log.manager.task.interval.ms=3600000 \
             --override rlmm.config.remote.log.metadata.topic.num.partitions=1");
    let source = Node { user: &user, port: 9092 };
    let settings = [
        "remote.storage.enable=true",
        "segment.bytes=2097152",
        "local.retention.bytes=1",
        "file.delete.delay.ms=0",
    ];
    source.create("events", &settings);
    source.send("none", (0..RECORDS).map(|_| Record::new("events", vec![0; 100_000])));

    let _process = OnSmallDisk::start(&user, 9093, "");
    let target = Node { user: &user, port: 9093 };
    user.until("kafka-cluster cluster-id --bootstrap-server HOST:9093", "Cluster ID");
    let [store, away] = ["store", "away"].map(|name| user.folder.path().join(name));
    std::fs::rename(&store, &away).unwrap();
    std::fs::write(&store, "not a directory").unwrap();

    let mut mirror = user.spawn("mirror --from HOST:9092 --to HOST:9093 --exact --until-ready");
    let mut lines = BufReader::new(mirror.stdout.take().unwrap()).lines().map(Result::unwrap);
    assert!(lines.any(|line| line.contains("The mirror waits for free disk space")));
    target.send("none", [Record::new("other", vec![0; 500_000])]);

    std::fs::remove_file(&store).unwrap();
    std::fs::rename(&away, &store).unwrap();
    assert!(lines.any(|line| line.contains("The target has caught up")));
    assert!(mirror.wait().unwrap().success());
    assert_eq!(target.values("events").len() as i64, RECORDS);
}

#[test]
#[cfg(feature = "services")]
#[ignore = "needs user namespaces"]
fn a_mirror_with_translated_offsets_waits_for_free_space() {
    let user = User::with_own_address();
    let source = Node::start(&user, 9092, &[]);
    source.fill("events", 0..3);

    // The ballast leaves room for records, but less than the mirror's margin of 3.2 MiB.
    let process = OnSmallDisk::start(&user, 9093, "--override headwater.log.dir.reserve.bytes=0");
    let target = Node { user: &user, port: 9093 };
    user.until("kafka-cluster cluster-id --bootstrap-server HOST:9093", "Cluster ID");
    let ballast = format!("/proc/{}/cwd/disk/ballast", process.0.id());
    std::fs::write(&ballast, vec![1; 29 << 20]).unwrap();

    let mut mirror = user.spawn("mirror --from HOST:9092 --to HOST:9093 --until-ready");
    let mut lines = BufReader::new(mirror.stderr.take().unwrap()).lines().map(Result::unwrap);
    assert!(lines.any(|line| line.contains("The mirror waits for free disk space")));
    assert!(target.values("events").is_empty());

    std::fs::remove_file(ballast).unwrap();
    assert!(mirror.wait().unwrap().success());
    assert_eq!(target.values("events").len(), 3);
}
