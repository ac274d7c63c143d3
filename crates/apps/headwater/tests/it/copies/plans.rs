//! Tests that a restore and a switch-over check what the selected topics depend on, and change
//! nothing if the result would be wrong.

use headwater_client::Record;

use super::switch::mirror;
use super::{AUTHORIZER, Node, numbers};
use crate::membership::{User, says};

const SECURED: [&str; 2] = [AUTHORIZER, "super.users=User:ANONYMOUS"];

impl Node<'_> {
    fn assert_lacks(self, topic: &str) {
        let topics = self.ok("kafka-topics --list");
        assert!(topics.lines().all(|name| name != topic), "{topics}");
    }

    fn register(self, subject: &str, id: i32, schema: &str) {
        let key = format!(r#"{{"keytype":"SCHEMA","subject":"{subject}","version":1,"magic":1}}"#);
        let value = format!(r#"{{"id":{id},"schema":"{schema}"}}"#);
        self.send("none", [Record::new("_schemas", value).with_key(key)]);
    }
}

#[test]
fn a_group_with_newer_state_or_with_members_stops_a_restore() {
    let user = User::with_own_address();
    let node = Node::start(&user, 9092, &[]);
    node.fill("sales", 0..10);
    for group in ["counts", "idle", "sink"] {
        node.commit(group, "sales", 7);
    }
    for changelog in ["counts-store-changelog", "idle-store-changelog"] {
        node.fill(changelog, 0..7);
    }
    node.ok("backup saved");
    node.fill("counts-store-changelog", 7..10);
    node.ok("topics delete sales");
    // This run has the newer state, but the offsets in `sales` are still those of the first.
    node.ok("backup saved");

    let restore = "restore saved --topic sales --execute";
    let mut sink = user.spawn(
        "kafka-console-consumer --bootstrap-server HOST:9092 --topic idle-store-changelog --group sink",
    );
    user.until("groups -b HOST:9092", "Stable");
    let refusal = node.exits(1, restore);
    headwater_testkit::kill_command().arg(sink.id().to_string()).status().unwrap();
    sink.wait().unwrap();
    says(
        &refusal,
        &[
            "Group sink has members in the target",
            "Group counts would process 3 offsets twice, because its state in counts-store-changelog",
            "Group idle continues 3 offsets before the end",
        ],
    );
    node.assert_lacks("sales");

    for (choice, offsets) in [("end", [10, 7, 7]), ("saved", [7, 7, 7])] {
        node.ok(&format!("{restore} --stateful-groups {choice}"));
        let committed = ["counts", "idle", "sink"].map(|it| node.committed(it, "sales").offset);
        assert_eq!(committed, offsets);
        node.ok("topics delete sales");
    }

    node.commit("counts", "idle-store-changelog", 1);
    node.ok("topics delete counts-store-changelog");
    says(&node.ok("restore saved"), &["Group counts keeps its offsets, so its state in"]);
}

#[test]
fn a_restore_reports_state_for_which_the_backup_has_no_offsets() {
    let user = User::with_own_address();
    let node = Node::start(&user, 9092, &[]);
    node.ok("kafka-topics --create --topic sales --partitions 2");
    for topic in ["sales", "visits", "counts-store-changelog", "other-store-changelog"] {
        node.fill(topic, 0..10);
    }
    node.fill_second("sales", 3);
    node.commit("counts", "sales", 10);
    node.commit("other", "visits", 10);
    node.ok("backup saved");
    for changelog in ["counts", "other", "new"].map(|it| format!("{it}-store-changelog")) {
        node.fill(&changelog, 10..13);
    }
    node.create("unused-store-changelog", &[]);
    node.ok("topics delete sales");

    let restore = "restore saved --topic sales --execute";
    says(
        &node.exits(1, restore),
        &["Group counts would process 3 offsets twice", "have state in new-store-changelog. One"],
    );
    node.ok(&format!("{restore} --stateful-groups end"));
    assert_eq!(node.committed_pair("counts", "sales"), [Some(10), Some(3)]);
}

#[test]
fn a_topic_that_only_a_wider_allow_protects_is_not_opened() {
    let allow =
        "kafka-acls --add --allow-principal User:hr --topic hr. --resource-pattern-type prefixed";
    let switch = "--topic hr.salaries --switch";
    let user = User::with_own_address();
    let source = Node::start(&user, 9092, &SECURED);
    source.fill("hr.salaries", 0..1);
    source.ok(allow);
    source.ok("backup saved");

    for (settings, code, finding) in [
        (&[][..], 1, "no authorizer, so every client can read and write hr.salaries"),
        (&SECURED[..], 0, "no ACL for hr.salaries, so only super users"),
    ] {
        let target = Node::start(&user, 9093, settings);
        says(&mirror(&user, code, switch), &[finding]);
        says(&target.ok("restore saved --topic hr.salaries"), &[finding]);
        mirror(&user, 0, &format!("{switch} --acls skip"));
        if code == 0 {
            says(&mirror(&user, 0, switch), &["it also covers other resources", "User:hr"]);
            target.ok(allow);
            assert!(!mirror(&user, 0, switch).contains("User:hr"));
        }
        user.ok("stop 9093");
        std::fs::remove_dir_all(user.folder.path().join("9093")).unwrap();
    }
}

#[test]
fn a_group_does_not_move_without_the_backlog_of_its_repartition_topic() {
    let user = User::with_own_address();
    let (source, target) = Node::pair(&user, &[]);
    let repartition = "counts-store-repartition";
    source.fill("sales", 0..10);
    source.create(repartition, &[]);
    source.transact(async |runtime, _| {
        let mut producer = source.transactional(runtime, "counts").await?;
        let transaction = producer.begin().await?;
        for value in numbers(0..10) {
            transaction.send(Record::new(repartition, value)).await?;
        }
        transaction.commit().await
    });
    source.commit("counts", "sales", 10);
    source.commit("counts", repartition, 6);
    source.ok("backup saved");

    let finding = "unless --topic also selects counts-store-repartition";
    says(&mirror(&user, 1, "--topic sales --switch --execute"), &[finding]);
    says(&target.ok("restore saved --topic sales"), &[finding]);
    mirror(&user, 0, "--topic sales --topic counts-.* --switch");

    // Only the transaction's marker follows this offset.
    source.commit("counts", repartition, 10);
    mirror(&user, 0, "--topic sales --switch");
    source.ok("topics delete sales");
    assert!(!source.ok("restore saved --topic sales").contains(finding));
}

#[test]
fn an_internal_topic_of_the_target_counts_only_if_it_is_a_completed_copy() {
    let user = User::with_own_address();
    let (source, target) = Node::pair(&user, &[]);
    let [changelog, repartition] = ["counts-store-changelog", "counts-store-repartition"];
    for topic in ["sales", changelog, repartition] {
        source.fill(topic, 0..10);
    }
    source.commit("counts", "sales", 10);
    source.commit("counts", repartition, 6);
    source.ok("backup saved");

    let findings = [changelog, repartition].map(|it| format!("unless --topic also selects {it}"));
    let assert_reported = || {
        let findings = findings.each_ref().map(String::as_str);
        says(&mirror(&user, 1, "--topic sales --switch"), &findings);
        says(&target.ok("restore saved --topic sales"), &findings);
    };

    // A rehearsal of the application creates these topics.
    for topic in [changelog, repartition] {
        target.fill(topic, 0..3);
    }
    assert_reported();
    for topic in [changelog, repartition] {
        target.ok(&format!("topics delete {topic}"));
    }

    mirror(&user, 0, "--topic counts-.* --until-ready");
    assert_reported();

    mirror(&user, 0, "--topic counts-.* --switch --execute");
    user.wait_for_metadata(9093..=9093);
    mirror(&user, 0, "--topic sales --switch");
    assert!(!target.ok("restore saved --topic sales").contains("unless --topic"));

    for topic in [changelog, repartition] {
        source.fill(topic, 10..12);
    }
    source.ok("backup saved");
    assert_reported();
}

#[test]
fn a_backup_of_selected_topics_names_the_state_that_it_lacks() {
    let user = User::with_own_address();
    let node = Node::start(&user, 9092, &[]);
    for topic in ["sales", "counts-store-changelog", "other-store-changelog"] {
        node.fill(topic, 0..1);
    }
    node.commit("counts", "sales", 1);

    let output = node.ok("backup saved --topic sales");
    says(&output, &["group counts, but not its state in counts-store-changelog"]);
    assert!(!output.contains("other-store"), "{output}");

    let output = node.ok("backup saved --topic sales --topic counts-store-changelog");
    assert!(!output.contains("its state"), "{output}");
}

#[test]
fn a_restore_reports_the_offsets_that_groups_keep_in_the_target() {
    let user = User::with_own_address();
    let node = Node::start(&user, 9092, &[]);
    for topic in ["left", "right", "purged", "join-store-changelog"] {
        node.fill(topic, 0..10);
    }
    for topic in ["left", "right"] {
        node.commit("join", topic, 10);
    }
    node.ok("backup saved");

    for topic in ["left", "join-store-changelog"] {
        node.ok(&format!("topics delete {topic}"));
    }
    says(&node.ok("restore saved"), &["Group join keeps its offsets in right, so its restored"]);
    assert!(!node.ok("restore saved --topic left").contains("keeps its offsets"));

    node.commit("late", "purged", 10);
    node.delete_before("purged", 10);
    let output = node.ok("restore saved --topic purged");
    says(&output, &["Group late has offsets in purged only in the target"]);
    assert!(!output.contains("Group join"), "{output}");
}

#[test]
fn a_topic_with_more_partitions_or_an_invalid_setting_stops_a_restore() {
    let user = User::with_own_address();
    let node = Node::start(&user, 9092, &[]);
    node.fill("accounts", 0..3);
    node.ok("backup saved");
    node.ok("topics delete accounts");
    node.ok("kafka-topics --create --topic accounts --partitions 6");

    says(
        &node.exits(1, "restore saved --execute --set retention.ms=long"),
        &["has 6 partitions in the target instead of 1", "--set retention.ms=long: Invalid"],
    );
    assert_eq!(node.extent("accounts"), [0, 0]);
    node.ok("restore saved --execute --allow-more-partitions");
    assert_eq!(node.values("accounts"), numbers(0..3));
}

#[test]
fn an_allow_is_copied_with_its_denies_and_a_deleted_acl_needs_a_choice() {
    let user = User::with_own_address();
    let [source, target] = [9092, 9093].map(|port| Node::start(&user, port, &SECURED));
    let acls = |node: Node<'_>| node.ok("kafka-acls --list");
    let ann = "--allow-principal User:ann --operation Read --topic hr.salaries";
    source.fill("hr.salaries", 0..1);
    source.fill("other", 0..1);
    for acl in [
        ann,
        "--deny-principal User:temp --topic hr. --resource-pattern-type prefixed",
        "--deny-principal User:intern --topic *",
        "--deny-principal User:bob --topic it. --resource-pattern-type prefixed",
        "--allow-principal User:bob --topic hr. --resource-pattern-type prefixed",
    ] {
        source.ok(&format!("kafka-acls --add {acl}"));
    }
    source.ok("backup saved");

    let switch = "--topic hr.* --switch --execute";
    let restore = "restore saved --topic hr.salaries --execute";
    let assert_copied = || {
        says(&acls(target), &["User:ann", "User:temp", "User:intern"]);
        assert!(!acls(target).contains("User:bob"));
    };
    says(&target.ok(restore), &["3 ACLs will be created", "User:temp"]);
    assert_copied();
    target.ok("topics delete hr.salaries");
    for pattern in ["--topic *", "--topic hr.salaries --resource-pattern-type match"] {
        target.ok(&format!("kafka-acls --remove --force {pattern}"));
    }
    says(&mirror(&user, 0, switch), &["Create 3 ACLs"]);
    user.wait_for_metadata(9093..=9093);
    assert_copied();

    for node in [source, target] {
        node.ok(&format!("kafka-acls --remove --force {ann}"));
    }
    source.ok("topics delete hr.salaries");
    says(&source.exits(1, restore), &["deleted on purpose", "User:ann"]);
    source.assert_lacks("hr.salaries");
    source.ok(&format!("{restore} --acls skip"));
    assert!(!acls(source).contains("User:ann"));

    target.ok("kafka-acls --add --allow-principal User:cem --topic other");
    source.ok("kafka-acls --add --allow-principal User:ann --topic other");
    says(
        &mirror(&user, 1, "--topic other --switch --execute"),
        &["deleted on purpose", "User:cem"],
    );
    mirror(&user, 0, "--topic other --switch --execute --acls add");
    target.ok("kafka-acls --remove --force --topic other");
    says(&mirror(&user, 1, "--topic other --switch --execute"), &["deleted on purpose"]);
    assert!(!acls(target).contains("User:ann"));
}

#[test]
fn a_switch_over_needs_an_authorizer_and_the_state_of_its_groups() {
    let user = User::with_own_address();
    let (source, target) = Node::pair(&user, &SECURED);
    source.fill("sales", 0..1);
    source.fill("counts-store-changelog", 0..1);
    source.commit("counts", "sales", 1);
    source.ok("kafka-acls --add --allow-principal User:ann --topic sales");

    says(
        &mirror(&user, 1, "--topic sales --switch --execute"),
        &["has no authorizer", "--topic also selects counts-store-changelog"],
    );
    target.assert_lacks("sales");
    mirror(&user, 0, "--topic sales --topic counts-.* --switch --execute --acls skip");
}

#[test]
fn a_move_in_steps_keeps_the_meaning_of_schema_ids() {
    let user = User::with_own_address();
    let (source, target) = Node::pair(&user, &[]);
    for topic in ["one", "two", "three"] {
        source.fill(topic, 0..1);
    }
    source.register("one-value", 1, "name");
    mirror(&user, 0, "--topic one --topic _schemas --switch --execute");

    source.register("two-value", 2, "price");
    says(&mirror(&user, 1, "--topic two --switch"), &["lacks these schemas", "id 2 of version 1"]);
    mirror(&user, 0, "--topic two --topic _schemas --switch --execute");
    assert_eq!(target.values("_schemas"), source.values("_schemas"));

    source.register("three-value", 3, "price");
    target.register("people-value", 3, "age");
    source.ok("backup saved");
    for refusal in [
        mirror(&user, 1, "--topic three --switch --execute"),
        target.exits(1, "restore saved --topic three --execute"),
    ] {
        says(&refusal, &["decoded wrongly: id 3 of version 1 of three-value"]);
    }
    target.assert_lacks("three");
    target.ok("restore saved --topic three --execute --ignore-schemas");
}

#[test]
fn a_mirror_does_not_take_a_producers_records_for_those_of_the_source() {
    let user = User::with_own_address();
    let (source, target) = Node::pair(&user, &[]);
    source.fill("orders", 0..5);
    mirror(&user, 0, "--until-ready");
    source.fill("orders", 5..10);

    target.ok("kafka-configs --alter --topic orders --delete-config headwater.copy");
    target.fill("orders", 100..102);
    target.ok("kafka-configs --alter --topic orders --add-config headwater.copy=true");
    says(&mirror(&user, 1, "--until-ready"), &["from offset 5 on that are not the source's"]);
}

#[test]
fn a_mirror_names_hidden_topics_and_continues_beside_an_offline_partition() {
    let user = User::with_own_address();
    let open = [AUTHORIZER, "allow.everyone.if.no.acl.found=true"];
    let (source, target) = Node::pair(&user, &open);
    source.fill("orders", 0..3);
    source.fill("payroll", 0..1);
    source.ok("kafka-acls --add --allow-principal User:ann --topic payroll");
    says(&mirror(&user, 0, "--until-ready"), &["the source's user lacks DESCRIBE: payroll."]);

    user.ok("start --background --services off --data second --listen HOST:9094 --join HOST:9092");
    user.wait_for_metadata(9094..=9094);
    source.ok("kafka-topics --create --topic scratch --replica-assignment 2");
    user.ok("stop second");
    user.until(
        "kafka-topics --describe --unavailable-partitions --bootstrap-server HOST:9092",
        "scratch",
    );
    source.fill("orders", 3..6);

    let mut running = user.spawn("mirror --from HOST:9092 --to HOST:9093 --exact");
    let lines = std::io::BufRead::lines(std::io::BufReader::new(running.stdout.take().unwrap()));
    let outage = lines.map(Result::unwrap).find(|line| line.contains("scratch-0"));
    running.kill().unwrap();
    running.wait().unwrap();
    says(&outage.unwrap(), &["it has no leader in the source"]);
    assert_eq!(target.values("orders"), numbers(0..6));
}

#[test]
fn redrive_sends_only_the_pending_letters_after_a_switch_over() {
    let user = User::with_own_address();
    let (source, target) = Node::pair(&user, &[]);
    source.create("jobs", &[]);
    source.send("none", numbers(0..3).into_iter().map(|value| Record::new("jobs-dlt", value)));
    let redrive = "redrive jobs-dlt --to jobs --execute";
    source.ok(&format!("{redrive} -n 1"));

    mirror(&user, 0, "--switch --execute");
    for _ in 0..2 {
        target.ok(redrive);
        assert_eq!(target.values("jobs"), numbers(0..3));
    }
}
