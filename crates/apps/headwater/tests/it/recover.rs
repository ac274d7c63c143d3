//! `headwater cluster recover`, on real processes.

use std::path::PathBuf;
use std::process::Child;
use std::time::Duration;

use headwater_records::batches;
use serde_json::Value;

use crate::membership::{User, ended, says, succeeded};

const SAFE: &str = "at risk   nothing if one more node is lost";
/// A short broker session, because the partitions of a lost leader are offline until its session
/// expires.
const SESSION: &str =
    "--override broker.session.timeout.ms=3000 --override broker.heartbeat.interval.ms=300";
const FORMER_VOTER: &str = "must rejoin with an empty metadata log";

fn lines(range: std::ops::Range<u32>) -> String {
    range.map(|number| format!("{number:03}")).collect::<Vec<_>>().join("\n")
}

fn consumed(user: &User, topic: &str) -> String {
    let said = user.ok(&format!("consume {topic}"));
    let mut found: Vec<&str> = said.lines().collect();
    found.sort_unstable();
    found.join("\n")
}

/// The entries of a data directory whose names start with `prefix`.
fn entries(user: &User, directory: &str, prefix: &str) -> Vec<PathBuf> {
    let all = user.folder.path().join(directory).read_dir().unwrap().flatten();
    all.filter(|it| it.file_name().to_string_lossy().starts_with(prefix))
        .map(|it| it.path())
        .collect()
}

#[test]
fn one_voter_survives_the_loss_of_two_disks() {
    let user = User::with_own_address();
    let start = format!("start --background {SESSION}");
    let recover = "cluster recover --data c/node-1";
    user.ok(&format!("{start} --cluster 3 --data c --listen HOST:21001 --topic t:3"));
    user.produce("t", &lines(0..100));
    user.refused(recover, "another process uses this directory");
    user.ok("stop 21001");
    user.refused(&format!("{recover} --execute"), "needs no recovery");
    user.ok(&format!("{start} --data c/node-1"));
    user.status(SAFE);
    user.produce("t", &lines(100..200));
    user.kill("");
    for lost in ["c/node-2", "c/node-3"] {
        std::fs::remove_dir_all(user.folder.path().join(lost)).unwrap();
    }

    says(
        &user.ok(recover),
        &["Voter 3 at", "does not respond", "What may be lost", "Nothing was changed"],
    );
    let copies = || entries(&user, "c/node-1", "__cluster_metadata-0.");
    assert_eq!(copies(), [""; 0].map(PathBuf::from));
    let mut interrupted = user.spawn(&format!("{recover} --execute"));
    while copies().is_empty() && interrupted.try_wait().unwrap().is_none() {
        std::thread::sleep(Duration::from_micros(200));
    }
    interrupted.kill().unwrap();
    interrupted.wait().unwrap();
    user.ok(&format!("{recover} --execute"));
    says(&user.ok(&format!("{recover} --execute")), &["recovered already"]);
    assert!(matches!(&copies()[..], [copy] if copy.join("00000000000000000000.log").exists()));

    user.ok(&format!("{start} --data c/node-1"));
    user.status("2    DOWN");
    user.status("3    DOWN");
    for id in [4, 5] {
        user.ok(&format!("{start} --data n{id} --listen HOST:2100{id} --join HOST:21001"));
    }
    for id in [2, 3] {
        user.until(&format!("cluster remove {id}"), "is removed");
    }
    user.status(SAFE);
    user.produce("t", &lines(200..300));
    assert_eq!(consumed(&user, "t"), lines(0..300));
}

#[test]
fn a_secured_cluster_whose_addresses_all_changed_keeps_the_partitions_of_all_nodes() {
    let mut user = User::with_own_address();
    // Disable the audit log: the recovery plan counts partitions, and the audit topic's ISRs would
    // depend on timing.
    let start = format!("start --background {SESSION} --override headwater.audit.enable=false");
    user.ok(&format!("{start} --cluster 3 --secure --data c --listen HOST:21001"));
    // `User::ok` would wait for the topic without TLS. The producer waits for it instead.
    succeeded(user.spawn(
        "kafka-topics --bootstrap-server HOST:21001 --create --topic t --replica-assignment 1,2,3",
    ));
    user.produce("t", &lines(0..100));
    user.ok("stop 21001");
    user.refused("cluster recover --data c/node-1 --execute", "needs no recovery");
    user.ok(&format!("{start} --data c/node-1"));
    user.status("3    up");
    user.kill("");
    user.host = User::with_own_address().host.clone();

    says(
        &user.ok("cluster recover --data c/node-1 --execute"),
        &[
            "Records of 1 partition, such as t-1: complete only on node 2.",
            "Node 1 is the only voter.",
        ],
    );
    let rejoin = |id| format!("cluster recover --data c/node-{id} --rejoin HOST:21011");
    user.refused(&rejoin(2), "No controller of this cluster responds");
    user.ok(&format!("{start} --data c/node-1 --listen HOST:21001 --controller-port 21011"));
    let join = |id| format!("{start} --data c/node-{id} --listen HOST:2100{id} --join HOST:21001");
    user.refused(&join(2), FORMER_VOTER);
    says(&user.ok(&rejoin(2)), &["will be set aside"]);
    for id in [2, 3] {
        says(&user.ok(&format!("{} --execute", rejoin(id))), &["has an empty metadata log"]);
        says(&user.ok(&format!("{} --execute", rejoin(id))), &["Nothing was changed"]);
        user.ok(&join(id));
    }
    user.status(SAFE);
    assert_eq!(consumed(&user, "t"), lines(0..100));
    user.ok("stop 21002");
    says(&user.ok(&format!("{} --execute", rejoin(2))), &["Nothing was changed"]);
}

#[test]
fn a_node_with_newer_metadata_names_what_it_loses_by_rejoining() {
    let user = User::with_own_address();
    let start = format!("start --background {SESSION}");
    let create = "kafka-topics --bootstrap-server HOST:21002 --create --topic";
    user.ok(&format!("{start} --cluster 3 --data c --listen HOST:21001"));
    user.ok(&format!("{create} safe --replica-assignment 2:3"));
    user.ok(&format!("{create} t --replica-assignment 1:2:3"));
    user.produce("t", &lines(0..10));
    user.kill("c/node-1");
    user.produce("t -s HOST:21002", &lines(10..100));
    user.ok(&format!("{create} late --replica-assignment 2"));
    user.produce("late -s HOST:21002", "kept");
    user.kill("");

    user.ok("cluster recover --data c/node-1 --execute");
    user.ok(&format!("{start} --data c/node-1 --listen HOST:21001 --controller-port 21011"));
    let plan = user.ok("cluster recover --data c/node-2 --rejoin HOST:21011");
    says(&plan, &["may elect node 1", "t-0\n", "will then truncate", "-stray: late-0"]);
    assert!(!plan.contains("safe-0"), "{plan}");
}

/// Writes the properties files and formats the storage of a test cluster: controllers 1 to 3 as
/// static voters, and broker 4.
fn format_from_files(user: &User) {
    for id in 1..=4 {
        let (role, listener) =
            if id < 4 { ("controller", "CONTROLLER") } else { ("broker", "PLAINTEXT") };
        let text = format!(
            "process.roles={role}\nnode.id={id}\nlisteners={listener}://HOST:2100{id}\n\
             controller.listener.names=CONTROLLER\n\
             controller.quorum.voters=1@HOST:21001,2@HOST:21002,3@HOST:21003\nlog.dirs=data-{id}\n\
             headwater.metrics.listener=off\n"
        );
        let file = user.folder.path().join(format!("{id}.properties"));
        std::fs::write(file, text.replace("HOST", &user.host)).unwrap();
        user.ok(&format!("storage format -t 4L6g3nShT-eMCtK--X86sw -c {id}.properties"));
    }
}

fn server(user: &User, id: i32) -> Child {
    user.spawn(&format!("--log error server -c {id}.properties {SESSION}"))
}

fn ready_server(user: &User, id: i32) -> Child {
    let child = server(user, id);
    user.until("list", &format!("2100{id}  ready"));
    child
}

fn stop(child: Child) {
    headwater_runtime::terminate(child.id()).unwrap();
    succeeded(child);
}

#[test]
fn a_survivor_that_missed_records_reuses_no_epoch_and_no_producer_id() {
    let user = User::with_own_address();
    format_from_files(&user);
    let [first, second, third] = [1, 2, 3].map(|id| server(&user, id));
    let mut broker = ready_server(&user, 4);
    user.until("list", "21001  ready");
    let produce = |topic: &str, line: &str| user.produce(&format!("{topic} -s HOST:21004"), line);
    produce("t", "000");
    // Restart controller 1 to make it catch up, so that its metadata log has the new topic before
    // it stays down.
    stop(first);
    stop(ready_server(&user, 1));
    for line in ["001", "002"] {
        stop(broker);
        broker = ready_server(&user, 4);
        produce("t", line);
    }
    produce("late", "kept");
    user.kill("data-2");
    user.kill("data-3");
    drop([second, third].map(ended));

    let report = user.ok("cluster recover -c 1.properties --execute --format json");
    assert_eq!(
        serde_json::from_str::<Value>(report.lines().next().unwrap()).unwrap()["recovered"],
        true
    );
    let first = ready_server(&user, 1);
    says(&ended(broker).1, &["was recovered while this node was running"]);
    let quorum = || {
        let said =
            user.ok("kafka-metadata-quorum --bootstrap-controller HOST:21001 describe --status");
        said.lines().filter(|line| line.starts_with("Leader")).collect::<String>()
    };
    let before = quorum();
    // Start the former voters twice, to check that state left by a refused start does not let them
    // join the new quorum.
    for _ in 0..2 {
        for former in [2, 3].map(|id| server(&user, id)) {
            says(&ended(former).1, &[FORMER_VOTER]);
        }
    }
    assert_eq!(quorum(), before);
    user.refused("cluster recover -c 2.properties --execute", "was recovered already");
    user.refused(
        "cluster recover -c 2.properties --rejoin HOST:21001 --execute",
        "Replace that setting",
    );

    let broker = ready_server(&user, 4);
    produce("t", "003");
    assert_eq!(consumed(&user, "t -s HOST:21004"), lines(0..4));
    assert_eq!(
        entries(&user, "data-4", "late-0.").len(),
        1,
        "the unknown topic's directory is kept"
    );
    stop(broker);
    stop(first);
    let log =
        std::fs::read(user.folder.path().join("data-4/t-0/00000000000000000000.log")).unwrap();
    let written: Vec<_> =
        batches(&log).flatten().map(|it| (it.leader_epoch, it.producer_id)).collect();
    assert_eq!(written.len(), 4);
    assert!(written.is_sorted_by(|a, b| a.0 < b.0 && a.1 < b.1), "{written:?}");
}
