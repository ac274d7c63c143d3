//! Tests that commands explain why they fail, and that they reject mistakes that would damage a
//! cluster.

use std::fs;
use std::io::{BufRead as _, BufReader};
use std::net::TcpStream;

use crate::everyday::run;
use crate::living::Home;
use crate::membership::{User, ended, says, succeeded};
use crate::node::{Node, TestDir};

#[track_caller]
fn fails((code, said): (i32, String), why: &str) {
    assert!(code == 1 && said.contains(why), "exit code {code}, no \"{why}\" in:\n{said}");
}

fn file(folder: &TestDir, name: &str, text: &str) -> String {
    fs::write(folder.path().join(name), text).unwrap();
    folder.path().join(name).display().to_string()
}

#[test]
fn a_port_that_cannot_serve_the_client_is_named() {
    // Test the connection limit on a separate node: on a shared one, an earlier command's
    // connection could close late and free a slot.
    let limited_directory = TestDir::new();
    let limited = Node::start_with(&limited_directory, &["max.connections.per.ip=8"]);
    let folder = TestDir::new();
    let node = Node::start(&folder);
    let server = node.address.to_string();
    let metrics = node.metrics(&folder).to_string();
    let tls = format!("topics --command-config {}", file(&folder, "tls", "security.protocol=SSL"));
    std::thread::scope(|scope| {
        scope.spawn(|| fails(run(&metrics, "topics", ""), "is an HTTP server"));
        fails(run(&server, &tls, ""), "is a plaintext listener");
    });
    let _all_connections: Vec<TcpStream> =
        (0..16).map(|_| TcpStream::connect(limited.address).unwrap()).collect();
    fails(run(&limited.address.to_string(), "topics", ""), "max.connections.per.ip");
}

#[test]
fn bootstrap_servers_of_the_properties_file_are_used() {
    let folders = [TestDir::new(), TestDir::new()];
    let [local, named] = [0, 1].map(|index| Node::start(&folders[index]));
    let local = local.address.to_string();
    let named = named.address.to_string();
    let config = format!(
        "--command-config {}",
        file(&folders[0], "staging", &format!("bootstrap.servers={named}"))
    );
    assert_eq!(run(&local, &format!("produce t {config}"), "a\n"), (0, String::new()));
    assert_eq!(
        run(&local, &format!("consume t --bootstrap-server {named}"), ""),
        (0, "a\n".to_owned())
    );
    assert_eq!(run(&local, "topics", ""), (0, "There is no topic.\n".to_owned()));
    says(&run(&local, &format!("status --format json {config}"), "").1, &["\"topics\": 1"]);
    says(&run(&named, &format!("status --format json -s {local}"), "").1, &["\"topics\": 0"]);
}

#[test]
fn the_usual_options_of_other_tools_work() {
    let folder = TestDir::new();
    let node = Node::start(&folder);
    let server = node.address.to_string();
    let run = |line: &str, input: &str| run(&server, line, input);
    assert_eq!(run("topics create wide t:1 -p 3", "").0, 0);
    assert_eq!(run("topics describe wide", "").1.lines().count(), 4);
    fails(run("topics create huge:10001", ""), "at most 10,000 partitions");
    run("produce t", "a\nb\nc\n");
    assert_eq!(run("consume t -n 1 --from-beginning --group g", ""), (0, "a\n".to_owned()));
    let json = r#"[{"group":"g","type":"classic","state":"Empty","lag":2,"partitions":[{"topic":"t","partition":0,"committed":1,"end":3,"lag":2}]}]"#;
    assert_eq!(run("groups --format json", "").1.trim(), json);
    assert_eq!(run("consume t --group g", ""), (0, "b\nc\n".to_owned()));
    assert_eq!(run("consume t --group g", ""), (0, String::new()));
    says(&run("cluster status", "").1, &["1 active"]);
    fails(run("server no-such.properties", ""), "no-such.properties: No such file");
}

#[test]
fn produce_warns_of_mistakes_and_takes_what_the_topic_allows() {
    let folder = TestDir::new();
    let node = Node::start(&folder);
    let server = node.address.to_string();
    let (code, said) = run(&server, "produce t", "a\rb\n");
    assert!(code == 0 && said.starts_with("Warning: line 1 contains carriage returns"), "{said}");
    let large = format!("first\n{}\n", "x".repeat(2 << 20));
    fails(run(&server, "produce t", &large), "line 2: The message is");
    assert_eq!(run(&server, "consume t", "").1, "a\rb\nfirst\n");
    let create =
        "kafka-topics --create --topic large --config max.message.bytes=3000000 --bootstrap-server";
    assert_eq!(run(&server, &format!("{create} {server}"), "").0, 0);
    assert_eq!(run(&server, "produce large", &large), (0, String::new()));
    assert!(run(&server, "consume large", "") == (0, large));
}

#[test]
fn produce_names_a_full_disk() {
    let folder = TestDir::new();
    let node =
        Node::start_with(&folder, &[&format!("headwater.log.dir.reserve.bytes={}", 1_u64 << 60)]);
    fails(run(&node.address.to_string(), "produce t", "a\n"), "KAFKA_STORAGE_ERROR");
}

#[test]
fn a_tool_that_changed_nothing_after_an_error_exits_with_1() {
    let folder = TestDir::new();
    let node = Node::start(&folder);
    let tool = |line: &str| run("", &format!("{line} --bootstrap-server {}", node.address), "");
    tool("kafka-topics --create --topic t");

    let reset = |text: &str| {
        let csv = file(&folder, "offsets.csv", text);
        tool(&format!(
            "kafka-consumer-groups --reset-offsets --execute --group g --timeout 3000 --from-file \
             {csv}"
        ))
    };
    fails(reset("t,0,x\n"), "Caused by: line 1: the offset \"x\" is not an integer");
    fails(reset("typo,0,0\n"), "WARN topic typo does not exist");
    assert_eq!(reset("topic,partition,offset\nt,0,0\n").0, 0);

    assert_eq!(
        tool("kafka-consumer-groups --delete --group g --group none").0,
        0,
        "one was deleted"
    );
    fails(tool("kafka-consumer-groups --delete --group none"), "could not be deleted");

    let far =
        file(&folder, "far.json", r#"{"partitions":[{"topic":"t","partition":0,"offset":9}]}"#);
    fails(
        tool(&format!("kafka-delete-records --offset-json-file {far}")),
        "OffsetOutOfRangeException",
    );

    fails(
        run("", "kafka-consumer-groups --list --bootstrap-server==localhost:1", ""),
        "Invalid url",
    );
}

#[test]
fn a_cluster_that_loses_nodes_says_which() {
    let user = User::new();
    user.ok("start --cluster 3 --background --listen HOST:21711 --topic t");
    user.ok("kafka-topics --bootstrap-server HOST:21711 --create --topic moved \
             --replica-assignment 1:3");
    user.ok(
        "kafka-topics --bootstrap-server HOST:21711 --create --topic only --replica-assignment 3",
    );
    user.ok("stop 21713");
    user.wait_for_metadata(21711..=21712);
    let consumer = user.spawn("consume only");
    user.until("topics", "1 partition without a leader, such as only-0.");
    let plan = r#"{"partitions":[{"topic":"moved","partition":0,"replicas":[1,2]}]} Save this"#;
    let plan = file(&user.folder, "plan.json", plan);
    user.ok(&format!(
        "kafka-reassign-partitions --bootstrap-server HOST:21711 --execute --throttle 9999999 \
         --reassignment-json-file {plan}"
    ));
    let third = "--data headwater-cluster/node-3";
    user.refused(&format!("start --background --secure {third}"), "all nodes need the same CA");
    user.refused(&format!("reset {third}"), "`headwater cluster remove 3`");
    user.refused(
        "start --background --data empty --listen HOST:21713",
        "would create a second cluster",
    );
    says(&ended(consumer).1, &["partition only-0, with replicas on node 3, has no leader"]);

    user.kill("node-2");
    // The command must report the missing controller even if the quorum leader has not yet noticed
    // that it lost its majority.
    user.refused("topics create u", "no controller: nodes 2 and 3 are down");
    for command in ["cluster remove 3", "consume only"].map(|words| user.spawn(words)) {
        let (is_ok, said) = ended(command);
        assert!(!is_ok && said.contains("no controller: nodes 2 and 3 are down"), "{said}");
    }

    user.kill("");
    let mut first = user.spawn("start --background --data headwater-cluster/node-1");
    let waiting = BufReader::new(first.stderr.as_mut().unwrap()).lines().next().unwrap().unwrap();
    says(&waiting, &["Waiting for voter 2 or 3"]);
    user.refused("status", "Waiting for voter 2 or 3");
    user.until("logs", "Waiting for voter 2 or 3");
    user.kill("");
    ended(first);
    fs::remove_dir_all(user.folder.path().join("headwater-cluster/node-3")).unwrap();
    user.refused("start --cluster 3", "`headwater cluster remove 3`");
    says(&user.ok("start --cluster 2 --background"), &["does not start node 3"]);
}

#[test]
fn an_empty_node_at_a_voters_address_does_not_become_a_second_cluster() {
    // Use two test users to simulate separate machines: neither can discover the other's local
    // nodes.
    let (user, other) = (User::new(), User::new());
    let first = "start --background --listen HOST:21721 --controller-port 21731";
    says(&other.ok(first), &["a new cluster was created"]);
    for id in [2, 3] {
        user.ok(&format!(
            "start --background --data n{id} --listen HOST:2172{id} --join HOST:21721"
        ));
    }
    other.kill("");
    user.until("topics create t -r 2", "Created");
    other.ok("reset --yes");
    // Format the data directory by starting at another address, as `storage format` would. The
    // conflict with the existing cluster's voter address can then be detected only once the node
    // runs.
    other.ok("start --background --listen HOST:21724");
    other.ok("stop");
    ended(other.spawn(first));
    other.until("logs", "stops so that clients do not write to two clusters");
    other.until("list", "No node runs.");
    other.ok("reset --yes");
    other.refused(first, "would create a second cluster");

    // A node that already has topics keeps running at the address of another cluster's voter, and
    // both clusters log a warning.
    other.ok("start --background --listen HOST:21724 --topic kept");
    other.ok("stop");
    other.ok(first);
    other.until("logs", "another cluster has a voter at this node's address");
    let leader = if user.status("leader").contains("quorum    leader 2") { 21722 } else { 21723 };
    user.until(&format!("logs {leader}"), "belongs to another cluster");
    says(&other.ok("topics"), &["kept"]);
}

#[test]
fn a_cluster_is_finished_secured_and_shrunk() {
    let user = User::new();
    // Simulate a first start that Ctrl-C interrupted during formatting.
    let text = "process.roles=broker,controller\nnode.id=1\ncontroller.listener.names=CONTROLLER\n\
                listeners=PLAINTEXT://127.0.0.1:1,CONTROLLER://127.0.0.1:2\n\
                controller.quorum.bootstrap.servers=127.0.0.1:2\n\
                log.dirs=headwater-cluster/node-1\n";
    user.ok(&format!(
        "storage format -t 4L6g3nShT-eMCtK--X86sw --standalone -c {}",
        file(&user.folder, "1", text)
    ));

    says(
        &user.ok("start --cluster 2 --background --listen HOST:21741"),
        &["depends on node 1 until a third"],
    );
    user.produce("t", "plain");

    user.refused("start --cluster 2 --background --secure", "stop all nodes first");
    user.ok("stop --all");
    says(&user.ok("start --cluster 2 --background --secure"), &["over TLS"]);
    assert_eq!(user.ok("consume t"), "plain\n");

    let client =
        fs::read_to_string(user.folder.path().join("headwater-cluster/node-1/client.properties"))
            .unwrap();
    let wrong = file(&user.folder, "wrong", &client.replace("password", "password=\"x\" other"));
    user.refused(
        &format!("topics -s HOST:21742 --command-config {wrong}"),
        "Authentication failed",
    );
    says(&user.ok("why denied"), &["Node 1:\nNo request", "Node 2:\nA client from"]);

    user.ok("cluster remove 2");
    user.refused("start --data headwater-cluster/node-2", "was removed from its cluster");
    user.refused("start --cluster 2", "was removed from its cluster");
}

#[test]
fn run_starts_a_secured_cluster() {
    let user = User::new();
    // Produce with acks=all before describing the topic, so that every broker knows it. An
    // auto-created topic would have only one partition.
    let script = format!(
        "echo $BOOTSTRAP_SERVERS; echo a | {0} produce t --command-config \
         $HEADWATER_CLIENT_CONFIG; {0} topics describe --command-config $HEADWATER_CLIENT_CONFIG",
        env!("CARGO_BIN_EXE_headwater")
    );
    let said = succeeded(user.spawn(&format!(
        "run --cluster 3 --secure --topic t:2 sh {}",
        file(&user.folder, "s", &script)
    )));
    let lines: Vec<&str> = said.lines().collect();
    assert_eq!((lines[0].split(',').count(), lines[3].matches(',').count()), (3, 4), "{said}");
    assert_eq!(user.ok("list"), "No node runs.\n");
}

#[test]
fn logs_shows_a_stopped_node_only_when_none_runs() {
    let home = Home::new();
    let start =
        |more: &str| assert_eq!(home.run(&format!("start --background --listen 0 {more}")).0, 0);
    start("");
    home.run("stop");
    says(&home.run("logs").1, &["No node runs. This is the log of a stopped one"]);
    for name in ["a", "b"] {
        start(&format!("--data {}", home.path(name).display()));
    }
    let outcome = home.run("logs");
    home.run("stop --all");
    fails(outcome, "Several nodes run.");
}
