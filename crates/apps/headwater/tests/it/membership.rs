//! Starting, growing and shrinking clusters from the command line.

use std::io::Write as _;
use std::ops::RangeInclusive;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use crate::client::Client;
use crate::node::TestDir;
use crate::propagation;
use crate::released::{KEEP_OFFSETS, unpack};

const PATIENCE: Duration = Duration::from_secs(120);
const SAFE: &str = "at risk   nothing if one more node is lost";
const ELIGIBLE: &str = "eligible.leader.replicas.version is 1";

/// A test fixture that acts as a CLI user, with its own directory and the nodes that it has
/// started. The nodes are killed on drop.
pub struct User {
    pub folder: TestDir,
    /// A loopback address unique to this test, so that it can use fixed ports. It replaces
    /// `HOST` in commands.
    pub host: String,
}

impl User {
    pub fn new() -> Self {
        Self { folder: TestDir::new(), host: headwater_testkit::test_host().to_string() }
    }

    /// Creates a user whose loopback address differs from those of the other users of this test.
    pub fn with_own_address() -> Self {
        Self { folder: TestDir::new(), host: headwater_testkit::unused_host().to_string() }
    }

    pub fn spawn(&self, words: &str) -> Child {
        self.command(words).spawn().unwrap()
    }

    pub fn command(&self, words: &str) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_headwater"));
        command.args(words.replace("HOST", &self.host).split(' ')).current_dir(self.folder.path());
        command
            .env("HEADWATER_RUN_DIR", self.folder.path().join("run"))
            .env("XDG_DATA_HOME", self.folder.path());
        command
            .env_remove("BOOTSTRAP_SERVERS")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        command
    }

    /// Runs a command that must succeed. If it changes metadata, waits until every broker has the
    /// change.
    #[track_caller]
    pub fn ok(&self, words: &str) -> String {
        let said = succeeded(self.spawn(words));
        self.wait_for_effect(words);
        said
    }

    /// Waits until every broker has the metadata that a successful command has changed.
    pub fn wait_for_effect(&self, words: &str) {
        if !propagation::changes_metadata(words) {
            return;
        }

        // A command without an address goes to the only cluster that this user runs.
        let named = words.replace("HOST", &self.host).split(' ').find_map(|it| it.parse().ok());
        let first_listed = || {
            let listed = self.ok("list");
            let port =
                listed.lines().find_map(|row| row.split_whitespace().next()?.parse::<u16>().ok());
            format!("{}:{}", self.host, port.expect(&listed)).parse().unwrap()
        };
        propagation::wait_for_cluster(named.unwrap_or_else(first_listed));
    }

    pub fn refused(&self, words: &str, why: &str) {
        let (is_ok, said) = ended(self.spawn(words));
        assert!(!is_ok && said.contains(why), "{words}: {said}");
    }

    /// Repeats a command until its output contains `wanted`.
    pub fn until(&self, words: &str, wanted: &str) -> String {
        let begun = Instant::now();
        loop {
            let (_, said) = ended(self.spawn(words));
            if said.contains(wanted) {
                return said;
            }
            assert!(begun.elapsed() < PATIENCE, "{words} does not say {wanted}:\n{said}");
            std::thread::sleep(Duration::from_millis(200));
        }
    }

    /// Waits until the brokers at these ports have all committed metadata, because a
    /// command may read from any of them.
    pub fn wait_for_metadata(&self, ports: RangeInclusive<u16>) {
        let connect = |port| Client::connect(format!("{}:{port}", self.host).parse().unwrap());
        propagation::wait_for_brokers(&mut Vec::from_iter(ports.map(connect)));
    }

    pub fn status(&self, wanted: &str) -> String {
        self.until("status --interval-s 0", wanted)
    }

    pub fn produce(&self, topic: &str, line: &str) {
        let mut producer = self.spawn(&format!("produce {topic}"));
        writeln!(producer.stdin.take().unwrap(), "{line}").unwrap();
        succeeded(producer);
    }

    /// The process ids of the nodes whose data directories have this suffix.
    pub fn pids(&self, folder: &str) -> Vec<String> {
        let (_, listed) = ended(self.spawn("list"));
        let own = listed.lines().filter(|row| {
            row.contains(self.folder.path().to_str().unwrap()) && row.trim_end().ends_with(folder)
        });
        own.map(|row| row.split_whitespace().nth(2).unwrap().to_owned()).collect()
    }

    /// Sends SIGKILL to the nodes whose data directories have this suffix.
    pub fn kill(&self, folder: &str) {
        while let alive @ [_, ..] = self.pids(folder).as_slice() {
            headwater_testkit::kill_command().arg("-KILL").args(alive).output().unwrap();
        }
    }
}

impl Drop for User {
    fn drop(&mut self) {
        self.kill("");
    }
}

/// Waits for a command, and returns whether it succeeded, with its output. The output must fit into
/// the pipes.
pub fn ended(mut child: Child) -> (bool, String) {
    let begun = Instant::now();
    while child.try_wait().unwrap().is_none() && begun.elapsed() < PATIENCE {
        std::thread::sleep(Duration::from_millis(10));
    }
    child.kill().unwrap();
    let output = child.wait_with_output().unwrap();
    (output.status.success(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

#[track_caller]
pub fn succeeded(child: Child) -> String {
    let (is_ok, said) = ended(child);
    assert!(is_ok, "{said}");
    said
}

#[track_caller]
pub fn says(said: &str, sentences: &[&str]) {
    for sentence in sentences {
        assert!(said.contains(sentence), "no \"{sentence}\" in:\n{said}");
    }
}

#[test]
fn a_released_node_grows_to_three_and_is_replaced_when_it_dies() {
    let user = User::new();
    let archive =
        Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released/ac9e3a4/start-killed.tar.zst");
    unpack(&archive, user.folder.path());
    let start =
        |more: &str| user.ok(&format!("start --background --override {KEEP_OFFSETS} {more}"));
    let contents = |port: u16| {
        let offsets = user.ok(&format!(
            "kafka-consumer-groups --bootstrap-server HOST:{port} --describe --all-groups"
        ));
        let mut lines: Vec<String> =
            (offsets + &user.ok("consume plain")).lines().map(str::to_owned).collect();
        lines.sort();
        lines
    };
    start("--data start-killed --listen HOST:21001");
    let before = contents(21001);
    // The group's offsets must still be found, although the earlier release that wrote this test
    // data stored them in a different partition of `__consumer_offsets`.
    assert_eq!(before.iter().filter(|line| line.starts_with("classic-group")).count(), 3);
    says(
        &start("--data second --listen HOST:21002 --join HOST:21001"),
        &["Node 2 has joined", "depends on node 1 until a third"],
    );
    user.status("without node 1, there would be no controller");
    user.refused("topics replicate 3", "cannot be reached because only 2 broker(s) are registered");
    let said = start("--data third --listen HOST:21003 --join HOST:21002");
    says(
        &said,
        &["New topics get 3 replicas.", "min.insync.replicas is 2.", ELIGIBLE, "survives the loss"],
    );
    user.status(SAFE);
    user.produce("new", "before");

    user.kill("start-killed");
    says(&user.status("1    DOWN"), &["NOT HEALTHY"]);
    user.status("without node 2 or 3, there would be no controller");
    user.produce("new", "after");
    user.refused("cluster remove 2", "Start or remove node 1 first.");
    says(
        &start("--data fourth --listen HOST:21004 --join HOST:21003"),
        &["Node 4 has joined", "cluster remove 1"],
    );
    says(&user.ok("cluster remove 1"), &["Node 1 is removed."]);
    says(&user.status(SAFE), &["4    up"]);
    assert_eq!(contents(21004), before);
    assert_eq!(user.ok("consume new"), "before\nafter\n");
}

#[test]
fn a_member_listens_at_the_address_that_an_earlier_build_stored() {
    let user = User::new();
    let released = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released");
    unpack(&released.join("ac9e3a4/start-clean.tar.zst"), user.folder.path());
    let member = std::fs::read_to_string(released.join("030a092/headwater_member")).unwrap();
    let file = user.folder.path().join("start-clean/.headwater_member");
    std::fs::write(file, member.replace("127.0.0.1", &user.host)).unwrap();
    let listeners = format!("PLAINTEXT://{0}:21051, CONTROLLER://{0}:21052", user.host);
    says(&user.ok("start --background --data start-clean"), &[&listeners]);
}

#[test]
fn three_nodes_start_together_are_all_killed_and_shrink_to_one() {
    let user = User::new();
    says(
        &user.ok("start --cluster 3 --background --listen HOST:21011 --topic t"),
        &["node 3", ":21013"],
    );
    user.produce("t", "three");
    user.status(SAFE);
    user.refused(
        "kafka-topics --bootstrap-server HOST:21012 --create --topic u --replication-factor 4",
        "The target replication factor of 4 cannot be reached because only 3 broker(s) are \
         registered",
    );

    user.kill("");
    user.refused("start --cluster 2", "holds 3 nodes");
    says(&user.ok("start --cluster 3 --background"), &[":21013"]);
    user.status(SAFE);

    let said = user.ok("cluster remove 1");
    says(
        &said,
        &[
            "min.insync.replicas is 1.",
            "New topics get 2 replicas.",
            "Node 1 is removed and stopped.",
        ],
    );

    user.ok("stop --all");
    std::fs::remove_dir_all(user.folder.path().join("headwater-cluster/node-1")).unwrap();
    says(&user.ok("start --cluster 2 --background --listen HOST:21011"), &[":21012", ":21013"]);
    user.produce("t", "two");

    let voter = if said.contains("depends on node 2 now") { 2 } else { 3 };
    says(
        &user.ok(&format!("cluster remove {voter}")),
        &[&format!("depends on node {} now", 5 - voter)],
    );
    user.produce("t", "one");
    assert_eq!(user.ok("consume t"), "three\ntwo\none\n");
    user.ok("topics create u");
    user.refused(&format!("cluster remove {}", 5 - voter), "last broker");

    user.ok("reset --data headwater-cluster --yes");
    assert_eq!(user.folder.path().join("headwater-cluster").read_dir().unwrap().count(), 0);
}

#[test]
fn two_nodes_serve_without_the_one_that_stopped_last() {
    let user = User::new();
    user.ok("start --cluster 3 --background --listen HOST:21061 --topic t");
    user.produce("t", "before");
    user.status(SAFE);
    user.ok("stop 21061");
    user.ok("stop 21062");
    // Kill node 3 last. The quorum is already lost, so no controller records that it is down.
    user.kill("node-3");
    let start = |id| user.spawn(&format!("start --background --data headwater-cluster/node-{id}"));
    drop([1, 2].map(start).map(succeeded));
    user.status("without node 1 or 2, 1 partition would refuse acks=all");
    user.produce("t", "after");
    assert_eq!(user.ok("consume t"), "before\nafter\n");
}

#[test]
fn killed_nodes_are_down_when_no_controller_is_left_to_say_so() {
    let user = User::new();
    user.ok("start --cluster 3 --background --listen HOST:21071 --topic t");
    user.status("1 of 1");
    user.status(SAFE);
    user.kill("node-2");
    user.kill("node-3");
    let said = user.until(
        "status --interval-s 0 --timeout-s 2",
        "3    DOWN   unknown      -      0       0 of 1",
    );
    says(&said, &["1    up", "2    DOWN", "node 3 is down", "1 active"]);
}

#[test]
fn a_third_node_joins_while_the_second_is_down() {
    let user = User::new();
    user.ok("start --background --listen HOST:21081");
    user.ok("start --background --data second --listen HOST:21082 --join HOST:21081");
    user.ok("stop 21082");
    let said = user.ok("start --background --data third --listen HOST:21083 --join HOST:21081");
    says(&said, &["Start node 2, and then type `headwater cluster grow`."]);
    user.refused("cluster grow", "Start node 2 first.");
    user.ok("start --background --data second");
    says(&user.until("cluster grow", "survives the loss"), &[ELIGIBLE]);
}

#[test]
fn two_nodes_join_a_secured_one_at_the_same_time() {
    let user = User::new();
    user.ok("start --background --secure --listen HOST:21021");
    user.produce("t", "secret");
    user.refused("start --join HOST:21021", "needs its own data directory");
    let stranger = User::new();
    stranger.refused(
        "start --join HOST:21021 --secure",
        "authority.pem client.properties .headwater_authority.key",
    );
    let joining = [2, 3].map(|it| {
        user.spawn(&format!(
            "start --background --data n{it} --listen HOST:2102{it} --join HOST:21021"
        ))
    });
    says(&joining.map(succeeded).concat(), &["SASL_SSL://", "survives the loss"]);
    user.status(SAFE);
    user.ok("stop 21021");
    assert_eq!(user.ok("consume t"), "secret\n");
    assert!(!user.ok("topics").contains("joining"));
}

#[test]
fn a_cluster_in_a_terminal_outlives_a_node_and_ends_with_its_command() {
    let user = User::new();
    let command = user.spawn("start --cluster 3 --listen 0 --topic t");
    user.status("1 of 1");
    user.status(SAFE);
    user.kill("node-2");
    user.produce("t", "two are left");
    headwater_runtime::terminate(command.id()).unwrap();
    says(&succeeded(command), &["Ctrl-C stops them."]);
    assert_eq!(user.ok("list"), "No node runs.\n");
}

#[test]
fn a_topic_that_gets_three_replicas_needs_two_in_sync_unless_it_has_chosen() {
    const NODE: &str = "--bootstrap-server HOST:9092";

    let user = User::with_own_address();
    user.ok("start --data data --cluster 3 --listen HOST:9092 --services off --background");
    // This is the default of a cluster that was started from files.
    user.ok(&format!("kafka-configs {NODE} --alter --entity-type brokers --entity-default --add-config min.insync.replicas=1"));
    for topic in ["plain", "unnamed", "chosen --config min.insync.replicas=1"] {
        user.ok(&format!("kafka-topics {NODE} --create --replication-factor 1 --topic {topic}"));
    }
    user.wait_for_metadata(9092..=9094);

    let replicate = |count: u8| user.ok(&format!("topics replicate {count} plain chosen {NODE}"));
    assert!(!replicate(2).contains("min.insync.replicas"));
    says(&replicate(3), &["Set min.insync.replicas=2 for 1 topic."]);
    user.wait_for_metadata(9092..=9094);
    for (topic, minimum) in [("plain", 2), ("unnamed", 1), ("chosen", 1)] {
        let described = user.ok(&format!("kafka-topics {NODE} --describe --topic {topic}"));
        says(&described, &[&format!("min.insync.replicas={minimum}")]);
    }
}

#[test]
fn a_directory_of_another_cluster_does_not_join() {
    let user = User::new();
    user.ok("start --background --data other --listen HOST:21031");
    user.ok("stop");
    user.refused("start --data new --join HOST:21031", "does not respond");
    user.ok("start --background --listen HOST:21031");
    user.refused("start --data other --join HOST:21031", "holds the data of another cluster");
    user.refused("cluster grow", "there is only node 1");
    assert!(!user.folder.path().join("new").exists());
}

#[test]
fn controllers_from_files_are_changed_with_kafkas_tool() {
    const DIRECTORIES: [&str; 2] = ["JEXY6aqzQY-32P5TStzaFg", "MvDxzVmcRsaTz33bUuRU6A"];

    let user = User::new();
    let first = format!(
        "--initial-controllers 1@HOST:21041:{},2@HOST:21042:{}",
        DIRECTORIES[0], DIRECTORIES[1]
    );
    let servers =
        [(1, &*first), (2, &first), (3, "--no-initial-controllers")].map(|(id, quorum)| {
            let text = format!(
                "process.roles=controller\nnode.id={id}\nlisteners=CONTROLLER://HOST:2104{id}\n\
                 controller.listener.names=CONTROLLER\n\
                 controller.quorum.bootstrap.servers=HOST:21041,HOST:21042\nlog.dirs=data-{id}\n\
                 headwater.metrics.listener=off\n"
            );
            std::fs::write(
                user.folder.path().join(format!("{id}.properties")),
                text.replace("HOST", &user.host),
            )
            .unwrap();
            user.ok(&format!(
                "storage format -t 4L6g3nShT-eMCtK--X86sw -c {id}.properties {quorum}"
            ));
            user.spawn(&format!("--log error server -c {id}.properties"))
        });

    for port in 21041..=21043 {
        user.until("list", &format!("{port}  ready"));
    }

    // Bootstrap the quorum tool from controller 3, which is not the leader, so that the tool has to
    // find the leader.
    let tool =
        |words: &str| format!("kafka-metadata-quorum --bootstrap-controller HOST:21043 {words}");
    let add = tool("--command-config 3.properties add-controller");
    user.until(&tool("describe --replication"), "Observer");
    user.until(&add, "Added controller 3 with directory id");
    user.until(&add, "DuplicateVoterException");

    for (id, directory) in (1..).zip(DIRECTORIES) {
        let remove = tool(&format!("remove-controller -i {id} -d {directory}"));
        says(&user.ok(&remove), &[&format!("Removed  KRaft controller {id}")]);
        user.until(&remove, "VoterNotFoundException");
    }
    user.until(&tool("describe --status"), "LeaderId:               3");

    user.kill("");
    drop(servers.map(ended));
}
