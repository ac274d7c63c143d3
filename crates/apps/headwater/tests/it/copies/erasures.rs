//! An erased key in backups, copies and exports, and under its other spelling.

use std::io::Write as _;

use super::Node;
use super::history::this_moment;
use crate::membership::{User, ended, says};

const VERSIONS: &str = "-c headwater.key.versions=true";

impl Node<'_> {
    fn pipe(self, words: &str, input: &str) -> (bool, String) {
        let mut child = self.user.spawn(&format!("{words} --bootstrap-server HOST:{}", self.port));
        // A refusal may come before all input is read.
        _ = child.stdin.take().unwrap().write_all(input.as_bytes());
        ended(child)
    }

    /// Appends a version of a key, and returns the refusal if there is one.
    fn append(self, topic: &str, key: &str, version: u64) -> Option<String> {
        let words = format!("produce {topic} --key {key} -H headwater-version={version}");
        let (is_ok, output) = self.pipe(&words, &format!("{key}{version}"));
        (!is_ok).then_some(output)
    }

    #[track_caller]
    fn append_all(self, topic: &str, records: &[(&str, u64)]) {
        for (key, version) in records {
            assert_eq!(self.append(topic, key, *version), None, "{topic} {key}");
        }
    }

    /// The sorted values of all partitions.
    fn events(self, topic: &str) -> String {
        let output = self.ok(&format!("consume {topic}"));
        let mut values = Vec::from_iter(output.split_whitespace());
        values.sort_unstable();
        values.join(" ")
    }
}

#[test]
fn a_restore_omits_erased_records_although_the_marks_were_deleted_between_two_runs() {
    let user = User::with_own_address();
    let node = Node::start(&user, 9092, &[]);
    node.ok(&format!("topics create t:1 {VERSIONS}"));
    node.append_all("t", &[("ada", 1), ("bob", 1), ("eve", 1), ("kim", 1), ("tom", 1)]);
    node.ok("backup saved");

    // The backup gets tom's mark, but only the versions of the others. Two have begun again.
    for key in ["ada", "eve", "kim"] {
        node.ok(&format!("topics erase-key t {key} --execute"));
    }
    node.append_all("t", &[("eve", 3), ("kim", 3)]);
    node.ok("topics erase-key t tom --execute");
    node.delete_before("t", 9);
    says(&node.pipe("backup saved", "").1, &["deleted before they were copied"]);

    node.ok("topics delete t");
    says(&node.ok("restore saved --topic t --execute"), &["t omits 4 records of erased keys."]);
    assert_eq!(node.events("t"), "bob1 kim3");
    says(&node.append("t", "ada", 1).unwrap(), &["is 2. The key was erased."]);
    node.append_all("t", &[("eve", 4), ("kim", 4)]);

    // The same holds with new offsets, and without the setting.
    node.ok("topics delete t");
    node.create("t", &[]);
    node.use_first_offset("t");
    node.ok("restore saved --topic t --set headwater.key.versions=false --execute");
    assert_eq!(node.events("t"), "bob1 kim3");
}

#[test]
fn a_restore_of_an_earlier_time_omits_what_was_erased_after_another_restore() {
    let user = User::with_own_address();
    let node = Node::start(&user, 9092, &[]);
    node.ok(&format!("topics create t:1 {VERSIONS}"));
    node.append_all("t", &[("ada", 1), ("ada", 2), ("bob", 1)]);
    node.ok("backup saved");
    let before = this_moment();

    node.ok("topics delete t");
    node.ok("restore saved --topic t --execute");
    node.ok("topics erase-key t ada --execute");
    assert!(!node.ok("consume t --key ada --export").contains("ada"));
    node.ok("backup saved");

    node.ok("topics delete t");
    node.ok(&format!("restore saved --topic t --until {before} --execute"));
    assert_eq!(node.events("t"), "bob1");
}

#[test]
fn copies_and_imports_keep_versions_and_erasures_with_any_number_of_partitions() {
    let user = User::with_own_address();
    let node = Node::start(&user, 9092, &["num.partitions=5"]);
    node.ok(&format!("topics create t:2 {VERSIONS} -c retention.ms=86400000"));
    node.append_all("t", &[("old", 1), ("old", 2)]);
    node.ok("topics purge t --yes");
    node.append_all("t", &[("ada", 1), ("bob", 1), ("eve", 1)]);
    let before = node.ok("consume t --export");
    for key in ["ada", "eve"] {
        node.ok(&format!("topics erase-key t {key} --execute"));
    }
    node.append_all("t", &[("eve", 3)]);

    node.ok("topics copy t same");
    node.ok("topics copy t three --partitions 3");
    node.ok("topics copy three one --partitions 1");
    says(&node.exits(1, "topics copy t crc --partitions 3 --partitioner crc32"), &["murmur2"]);
    says(&node.ok("topics config three"), &["86400000"]);

    // An export that follows its topic has both the records and their marks.
    let after = node.ok("consume t --export");
    let new = after.lines().filter(|it| it.contains("headwater-erased") || it.contains("eve3"));
    let followed = before + &String::from_iter(new.flat_map(|line| [line, "\n"]));
    for (words, export) in [("imported", &after), ("spread --repartition", &followed)] {
        let (is_ok, output) = node.pipe(&format!("produce {words} --input-format export"), export);
        assert!(is_ok, "{output}");
        user.wait_for_metadata(9092..=9092);
    }

    node.ok(&format!("topics create existing:2 {VERSIONS}"));
    let import = || node.pipe("produce existing --input-format export", &after);
    says(&import().1, &["headwater.key.versions=false", "Nothing was written."]);
    node.ok("topics config existing headwater.key.versions=false");
    assert!(import().0);
    node.ok("topics config existing headwater.key.versions=true");

    for topic in ["same", "three", "one", "imported", "spread", "existing"] {
        assert_eq!(node.events(topic), "bob1 eve3", "{topic}");
        says(&node.append(topic, "ada", 1).unwrap(), &["is 2. The key was erased."]);
        node.append_all(topic, &[("old", 3), ("bob", 2), ("eve", 4)]);
    }

    // Without the setting, a topic with a mark can have the erased records too.
    node.ok("topics config t headwater.key.versions=false");
    let refusal = node.exits(1, "topics copy t plain --partitions 3 --partitioner murmur2");
    says(&refusal, &["headwater.key.versions=true"]);
}

#[test]
fn a_text_is_read_and_erased_as_a_json_string_too() {
    let user = User::with_own_address();
    let node = Node::start(&user, 9092, &[]);
    node.ok(&format!("topics create t:3 {VERSIONS}"));
    node.append_all("t", &[("ada", 1), ("\"ada\"", 1), ("\"bob\"", 1), ("eve", 1), ("\"eve\"", 1)]);

    assert_eq!(node.events("t --key ada"), "\"ada\"1 ada1");
    assert_eq!(node.events("t --key ada --uncommitted"), "\"ada\"1 ada1");
    assert_eq!(node.events("t --key ada --key-format text"), "ada1");

    for key in ["ada", "bob"] {
        let output = node.ok(&format!("topics erase-key t {key} --execute"));
        says(&output, &["where the key is a JSON string", "The erasure is complete"]);
    }
    let exact = node.ok("topics erase-key t 657665 --key-format hex --execute");
    says(&exact, &["Another key has 1 record in partition"]);
    assert_eq!(node.events("t"), "\"eve\"1");

    // The progress can be followed under deletion protection, which refuses only an erasure.
    node.ok("topics config t headwater.delete.protection=true");
    says(&node.ok("topics erase-key t bob"), &["erased already", "The erasure is complete"]);
}
