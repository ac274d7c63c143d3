//! Cordoned log directories (KIP-1066), which need nodes with several directories. Kafka and
//! Headwater run the same steps and must give identical results.

use std::net::SocketAddr;
use std::time::Duration;

use headwater_protocol::ApiKey;
use headwater_protocol::messages as m;
use headwater_protocol::messages::alter_replica_log_dirs_request::{
    AlterReplicaLogDir, AlterReplicaLogDirTopic, AlterReplicaLogDirsRequest,
};
use headwater_protocol::messages::describe_log_dirs_request::DescribeLogDirsRequest;
use headwater_protocol::messages::describe_log_dirs_response::DescribeLogDirsResponse;
use headwater_protocol::messages::describe_quorum_response::DescribeQuorumResponse;

use super::configs::alteration;
use super::controllers::quorum;
use super::reference_node::ReferenceNode;
use super::state::creatable;
use super::target::{MAX_POLLS, Target};
use crate::node::{Node, TestDir};

/// The `log.dirs` and `cordoned.log.dirs` settings for a node.
fn overrides(folder: &TestDir, cordoned: &str) -> [String; 2] {
    let dirs = ["a", "b", "c"].map(|name| format!("{}/{name}", folder.path().display()));
    let cordoned = cordoned.replace('~', &folder.path().display().to_string());
    [format!("log.dirs={}", dirs.join(",")), format!("cordoned.log.dirs={cordoned}")]
}

/// Runs the steps on both nodes and compares the results, one line for each step.
fn compare(cordoned: &str, walk: fn(&mut Steps)) {
    let folders = [TestDir::new(), TestDir::new()];
    let [theirs, ours] = [0, 1].map(|number| overrides(&folders[number], cordoned));
    let theirs: Vec<&str> = theirs.iter().map(String::as_str).collect();
    let ours: Vec<&str> = ours.iter().map(String::as_str).collect();
    let reference = ReferenceNode::start(&theirs);
    let own = TestDir::new();
    let node = Node::start_with(&own, &ours);
    let run = |address: SocketAddr, folder: &TestDir| {
        let mut steps = Steps {
            target: Target::new(address),
            root: folder.path().display().to_string(),
            lines: Vec::new(),
        };
        walk(&mut steps);
        steps.lines
    };
    let expected = run(reference.address, &folders[0]);
    let found = run(node.address, &folders[1]);
    assert_eq!(expected, found);
}

struct Steps {
    target: Target,
    root: String,
    lines: Vec<String>,
}

impl Steps {
    /// Replaces `~` with the parent of the log directories.
    fn real(&self, text: &str) -> String {
        text.replace('~', &self.root)
    }

    fn note(&mut self, what: &str, outcome: &str) {
        self.lines.push(format!("{what}: {}", outcome.replace(&self.root, "~")));
    }

    fn alter(&mut self, words: &str, validate_only: bool) {
        let mut request = alteration("broker:1 cordoned.log.dirs=", validate_only);
        let (name, value) =
            words.split_once('=').map_or((words, None), |(name, value)| (name, Some(value)));
        let config = &mut request.resources[0].configs[0];
        config.config_operation = match name {
            "set" => 0,
            "delete" => 1,
            "append" => 2,
            _ => 3,
        };
        config.value = value.map(|value| self.real(value));
        let answer: m::incremental_alter_configs_response::IncrementalAlterConfigsResponse =
            self.target.call(ApiKey::IncrementalAlterConfigs, 1, &request);
        let response = &answer.responses[0];
        self.note(words, &format!("{} {:?}", response.error_code, response.error_message));
    }

    fn described(&mut self, version: i16) -> Vec<String> {
        let request = DescribeLogDirsRequest { topics: None };
        let answer: DescribeLogDirsResponse =
            self.target.call(ApiKey::DescribeLogDirs, version, &request);
        let mut lines: Vec<String> = answer
            .results
            .iter()
            .map(|it| {
                let held: usize = it.topics.iter().map(|topic| topic.partitions.len()).sum();
                format!("{} {} cordoned={} holds {held}", it.log_dir, it.error_code, it.is_cordoned)
            })
            .collect();
        lines.sort();
        lines
    }

    /// Waits until the number of cordoned log directories equals `cordoned`, then records the
    /// DescribeLogDirs responses. The wait is needed because Kafka acknowledges the change before
    /// the broker has applied it.
    fn settle(&mut self, cordoned: usize) {
        for _ in 0..MAX_POLLS {
            let described = self.described(5);
            if described.iter().filter(|line| line.contains("cordoned=true")).count() == cordoned {
                return self.describe();
            }
            std::thread::sleep(Duration::from_millis(10));
        }
        panic!("never {cordoned} cordoned directories: {:?}", self.described(5));
    }

    fn describe(&mut self) {
        for version in [4, 5] {
            let described = self.described(version).join(", ");
            self.note(&format!("describe v{version}"), &described);
        }
    }

    fn create(&mut self, name: &str, partitions: i32, validate_only: bool) -> String {
        let request = m::create_topics_request::CreateTopicsRequest {
            topics: vec![creatable(name, partitions, &[])],
            timeout_ms: 30_000,
            validate_only,
        };
        let answer: m::create_topics_response::CreateTopicsResponse =
            self.target.call(ApiKey::CreateTopics, 7, &request);
        let topic = &answer.topics[0];
        format!("{} {:?}", topic.error_code, topic.error_message)
    }

    /// Creates a topic, and records the directories of its partitions once all exist.
    fn placed(&mut self, name: &str, partitions: i32) {
        let created = self.create(name, partitions, false);
        self.note(name, &created);
        if created.starts_with('0') {
            self.target.learn_topics(&[name]);
            self.describe();
        }
    }

    /// Waits until the controller refuses new topics, or accepts them if `refuses` is false.
    fn controller_refuses(&mut self, refuses: bool) {
        for _ in 0..MAX_POLLS {
            if self.create("tried", 1, true).starts_with('0') != refuses {
                return;
            }
            std::thread::sleep(Duration::from_millis(10));
        }
        panic!("the controller does not hear of cordons");
    }

    fn grow(&mut self, name: &str, count: i32) {
        let topic = m::create_partitions_request::CreatePartitionsTopic {
            name: name.to_owned(),
            count,
            assignments: None,
        };
        let request = m::create_partitions_request::CreatePartitionsRequest {
            topics: vec![topic],
            timeout_ms: 30_000,
            validate_only: false,
        };
        let answer: m::create_partitions_response::CreatePartitionsResponse =
            self.target.call(ApiKey::CreatePartitions, 3, &request);
        let result = &answer.results[0];
        self.note(
            &format!("grow {name}"),
            &format!("{} {:?}", result.error_code, result.error_message),
        );
    }

    fn move_to(&mut self, directory: &str, topic: &str, partition: i32) {
        let topics =
            vec![AlterReplicaLogDirTopic { name: topic.to_owned(), partitions: vec![partition] }];
        let dirs = vec![AlterReplicaLogDir { path: self.real(directory), topics }];
        let answer: m::alter_replica_log_dirs_response::AlterReplicaLogDirsResponse =
            self.target.call(ApiKey::AlterReplicaLogDirs, 2, &AlterReplicaLogDirsRequest { dirs });
        let code = answer.results[0].partitions[0].error_code;
        self.note(&format!("{topic}-{partition} to {directory}"), &code.to_string());
    }
}

#[test]
#[ignore = "needs Apache Kafka"]
fn same_cordons_as_the_reference() {
    compare("", |steps| {
        steps.describe();
        for refused in [
            "set=/nowhere",
            "set=~/a,/nowhere,x",
            "set=*,~/a",
            "set=~/a,",
            "append=/nowhere",
            "append=*",
            "subtract=~/a",
            "set=",
            "set=~/b/",
            "set= ~/b , ~/c ",
            "set=*,*",
            "set=~/a,~/a",
        ] {
            steps.alter(refused, true);
        }

        steps.placed("before", 3);
        steps.alter("set=~/b", false);
        steps.settle(1);
        steps.placed("one", 2);
        for (directory, topic) in [
            ("~/b", "one"),
            ("~/b", "nowhere"),
            ("~/b", "before"),
            ("~/b/", "one"),
            ("/nowhere", "one"),
        ] {
            steps.move_to(directory, topic, 0);
        }

        steps.alter("append=~/c", false);
        steps.settle(2);
        steps.placed("two", 3);

        steps.alter("append=*", false);
        steps.alter("set=*", false);
        steps.settle(3);
        steps.controller_refuses(true);
        steps.placed("three", 1);
        steps.grow("two", 4);
        steps.move_to("~/c", "two", 0);

        steps.alter("delete", false);
        steps.settle(0);
        steps.controller_refuses(false);
        steps.placed("free", 5);
    });
}

#[test]
#[ignore = "needs Apache Kafka"]
fn same_cordons_of_the_file_as_the_reference() {
    compare("~/a", |steps| {
        // Change an unrelated setting first. Kafka's log manager applies `cordoned.log.dirs` from
        // the configuration file only after a dynamic change (until then only its controller does),
        // whereas Headwater applies it at startup.
        let any = alteration("broker: message.max.bytes=1000001", false);
        let _: m::incremental_alter_configs_response::IncrementalAlterConfigsResponse =
            steps.target.call(ApiKey::IncrementalAlterConfigs, 1, &any);
        steps.settle(1);
        steps.placed("one", 4);

        steps.alter("set=~/a,~/b", false);
        steps.settle(2);
        steps.placed("two", 2);

        // A config change sent directly to the controller may only remove entries from
        // `cordoned.log.dirs`.
        let broker = steps.target.address();
        let described: DescribeQuorumResponse =
            steps.target.call(ApiKey::DescribeQuorum, 2, &quorum());
        let listener = &described.nodes[0].listeners[0];
        steps
            .target
            .redirect(format!("{}:{}", listener.host, listener.port).parse().expect("an address"));
        for asked in ["set=~/c", "set=~/a,~/b,~/c", "append=/nowhere", "set=*", "subtract=~/b"] {
            steps.alter(asked, false);
        }

        steps.target.redirect(broker);
        steps.settle(1);
        steps.placed("three", 2);

        steps.alter("delete", false);
        steps.alter("set=", false);
        steps.settle(0);
        steps.placed("free", 2);
    });
}
