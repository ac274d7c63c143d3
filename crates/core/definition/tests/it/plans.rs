//! Tests the plans for given states of a cluster.

use std::collections::BTreeMap;

use headwater_base::config::node::SaslMechanism::{ScramSha256, ScramSha512};
use headwater_definition::plan::{
    Action, LiveConnector, LiveSubject, LiveTopic, LiveTopics, LiveUsers, Options, Plan, Records,
    SchemaVerdict, TopicState, Values,
};

use crate::{read, resource};

/// Parses `name=value` pairs with spaces between them.
fn pairs(text: &str) -> Values {
    let pairs = text.split_whitespace().map(|pair| pair.split_once('=').unwrap());
    pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
}

const DEFAULTS: &str =
    "cleanup.policy=delete retention.ms=1000 retention.bytes=-1 delete.retention.ms=50";

/// A topic with records, two partitions, one replica and these settings of its own.
fn live(own: &str) -> LiveTopic {
    LiveTopic {
        partitions: 2,
        replicas: [1].into(),
        overrides: pairs(own).into_iter().map(|(name, value)| (name, Some(value))).collect(),
        values: pairs(&format!("{DEFAULTS} {own}")),
        records: Records::Present,
    }
}

fn topic_plan(spec: &str, topic: LiveTopic, options: &Options) -> Plan {
    let states = BTreeMap::from([("t".to_owned(), TopicState::Present(topic))]);
    let live = LiveTopics { states, defaults: vec![pairs(DEFAULTS)] };

    let mut plan = Plan::default();
    plan.compare_topics(&read(&resource("KafkaTopic", "t", spec)).topics, &live, options);
    plan
}

fn pruning() -> Options {
    Options { prune: true, ..Options::default() }
}

fn summaries(plan: &Plan) -> Vec<&str> {
    plan.changes.iter().map(|change| &*change.summary).collect()
}

#[test]
fn other_spellings_and_the_settings_of_other_writers_are_no_drift() {
    let spec = "{config: {min.cleanable.dirty.ratio: 0.50, preallocate: FALSE, cleanup.policy: 'delete, compact'}}";
    let own = "min.cleanable.dirty.ratio=0.5 preallocate=false cleanup.policy=compact,delete \
               leader.replication.throttled.replicas=0:1 headwater.copy.origin=a \
               headwater.delete.protection=true";

    assert_eq!(topic_plan(spec, live(own), &pruning()), Plan::default());
}

#[test]
fn an_inherited_value_is_set_and_an_undeclared_one_is_removed_only_on_request() {
    let spec = "{config: {retention.ms: 1000}}";

    let plan = topic_plan(spec, live("segment.ms=5"), &Options::default());
    assert_eq!(summaries(&plan), ["change topic t: set retention.ms=1000"]);
    assert_eq!(plan.undeclared[0].message, "The topic t has segment.ms=5.");

    let plan = topic_plan(spec, live("segment.ms=5"), &pruning());
    assert_eq!(summaries(&plan), ["change topic t: set retention.ms=1000, remove segment.ms=5"]);
    assert_eq!((plan.undeclared, plan.blockers), (vec![], vec![]));
}

#[test]
fn a_change_that_can_delete_records_needs_its_option() {
    let compact = "cleanup.policy=compact";

    for (own, config, loses) in [
        ("", "retention.ms: 999", true),
        ("", "retention.ms: -0", true),
        ("", "retention.ms: 1001", false),
        ("", "retention.ms: -1", false),
        ("", "retention.bytes: 5", true),
        ("retention.ms=-1", "", true),
        ("retention.ms=10", "", false),
        ("", "cleanup.policy: compact", true),
        ("", "cleanup.policy: delete", false),
        (compact, "", true),
        (compact, "cleanup.policy: compact, retention.ms: 1", false),
        (compact, "cleanup.policy: compact, delete.retention.ms: 1", true),
        ("", "delete.retention.ms: 1", false),
        ("remote.storage.enable=true", "remote.storage.enable: false", true),
        ("remote.storage.enable=true", "", true),
        ("", "remote.storage.enable: false", false),
    ] {
        let spec = format!("{{config: {{{config}}}}}");
        let blockers = topic_plan(&spec, live(own), &pruning()).blockers;
        assert_eq!(
            blockers.iter().any(|it| it.message.contains("--allow-loss t")),
            loses,
            "{own} to {config}"
        );

        let allowed = Options { allow_loss: ["t".to_owned()].into(), ..pruning() };
        assert_eq!(topic_plan(&spec, live(own), &allowed).blockers, []);
        let empty = LiveTopic { records: Records::AllDeleted, ..live(own) };
        assert_eq!(topic_plan(&spec, empty, &pruning()).blockers, []);
    }
}

#[test]
fn the_minimum_that_the_controller_gives_a_new_topic_is_no_drift() {
    for (replicas, minimum, changes) in [(3, 2, 0), (3, 3, 1), (2, 2, 1)] {
        let own = format!("min.insync.replicas={minimum}");
        let topic = LiveTopic { replicas: [replicas].into(), ..live(&own) };
        assert_eq!(topic_plan("{}", topic, &pruning()).changes.len(), changes, "{replicas} {own}");
    }
}

#[test]
fn an_unknown_default_counts_as_a_loss() {
    let states = BTreeMap::from([("t".to_owned(), TopicState::Present(live("retention.ms=10")))]);
    let live = LiveTopics { states, defaults: Vec::new() };

    let mut plan = Plan::default();
    plan.compare_topics(&read(&resource("KafkaTopic", "t", "{}")).topics, &live, &pruning());
    assert!(plan.blockers[0].message.contains("a default that this user may not read"));
}

#[test]
fn sizes_change_only_where_it_is_safe() {
    for (spec, records, expected) in [
        ("{partitions: 1}", Records::NeverWritten, "cannot lose any"),
        ("{partitions: 3}", Records::AllDeleted, "--allow-key-moves t"),
        ("{replicas: 3}", Records::Present, "`headwater topics replicate 3 t`"),
        ("{config: {min.insync.replicas: 2}}", Records::Present, "above the replica count"),
    ] {
        let plan = topic_plan(spec, LiveTopic { records, ..live("") }, &Options::default());
        assert!(plan.blockers[0].message.contains(expected), "{spec}: {plan:?}");
    }

    let unused = LiveTopic { records: Records::NeverWritten, ..live("") };
    let plan = topic_plan("{partitions: 3}", unused, &Options::default());
    assert_eq!((&plan.changes[0].action, plan.blockers), (&Action::AddPartitions(3), vec![]));
}

#[test]
fn new_topics_may_not_collide() {
    let definition =
        read(&["a.b", "a_b"].map(|name| resource("KafkaTopic", name, "{}")).join("---\n"));
    let states = definition.topics.keys().map(|name| (name.clone(), TopicState::Absent)).collect();

    let mut plan = Plan::default();
    plan.compare_topics(
        &definition.topics,
        &LiveTopics { states, defaults: Vec::new() },
        &pruning(),
    );
    assert!(plan.blockers[0].to_string().starts_with("a.yaml:6: The topic a_b collides with a.b"));
}

fn user_with(rules: &str) -> String {
    resource("KafkaUser", "ann", &format!("{{authorization: {{type: simple, acls: [{rules}]}}}}"))
}

fn user_plan(declared: &str, present: &str, live: LiveUsers) -> Plan {
    let acls = read(&user_with(present)).users["User:ann"].acls.keys().cloned().collect();

    let mut plan = Plan::default();
    plan.compare_users(
        &read(&user_with(declared)).users,
        &LiveUsers { acls: Some(acls), ..live },
        &pruning(),
    );
    plan.sort();
    plan
}

#[test]
fn a_deny_is_created_first_and_removed_last() {
    let rules = |name: &str| {
        let rule = format!("resource: {{type: topic, name: {name}}}");
        format!("{{{rule}, operation: Read}}, {{{rule}, operation: Write, type: deny}}")
    };

    let plan = user_plan(&rules("new"), &rules("old"), LiveUsers::default());
    let expected = [
        "create ACL DENY User:ann WRITE on topic new",
        "create ACL ALLOW User:ann READ on topic new",
        "remove ACL ALLOW User:ann READ on topic old",
        "remove ACL DENY User:ann WRITE on topic old",
    ];
    assert_eq!((summaries(&plan), &plan.notes), (expected.to_vec(), &vec![]));

    let open = LiveUsers { may_allow_everyone: true, ..LiveUsers::default() };
    let notes = user_plan(&rules("new"), &rules("old"), open).notes;
    assert!(
        notes[0].message.contains("first ACL of topic new")
            && notes[1].message.contains("last ACL of topic old")
    );
}

#[test]
fn the_acls_of_a_possible_caller_are_not_pruned() {
    let reader = "{resource: {type: topic, name: t}, operation: Read}";
    let administrator = "{resource: {type: cluster}, operation: Alter}";

    for (caller, present, is_kept) in [
        (Some("User:ann"), reader, true),
        (Some("User:bob"), administrator, false),
        (None, administrator, true),
        (None, reader, false),
    ] {
        let live = LiveUsers { caller: caller.map(str::to_owned), ..LiveUsers::default() };
        let plan = user_plan("", present, live);
        assert_eq!(
            (plan.undeclared.len(), plan.changes.len()),
            (usize::from(is_kept), usize::from(!is_kept))
        );
    }
}

#[test]
fn everything_under_both_principals_of_a_name_is_compared() {
    let ann = |method: &str| {
        let acls = "[{resource: {type: topic, name: t}, operation: Read}]";
        resource(
            "KafkaUser",
            "ann",
            &format!("{{{method}authorization: {{type: simple, acls: {acls}}}}}"),
        )
    };
    let [scram, tls] =
        ["scram-sha-512", "tls"].map(|it| ann(&format!("authentication: {{type: {it}}}, ")));
    let annotated = |text: &str, annotation: &str| {
        text.replace("{name: ann}", &format!("{{name: ann, annotations: {{{annotation}}}}}"))
    };
    let both = format!("{scram}---\n{tls}");
    let live = LiveUsers {
        acls: Some(read(&both).users.into_values().flat_map(|it| it.acls.into_keys()).collect()),
        credentials: ["ann", "bob"]
            .map(|it| (it.to_owned(), [ScramSha256, ScramSha512].into()))
            .into(),
        quotas: [("CN=ann".to_owned(), [("request_percentage".to_owned(), 5.0)].into())].into(),
        ..LiveUsers::default()
    };
    let plan = |text: &str, live: &LiveUsers, options: Options| {
        let mut plan = Plan::default();
        plan.compare_users(&read(text).users, live, &options);
        plan.sort();
        plan
    };

    let quota = "change quotas of User:CN=ann: remove request_percentage";
    let sha_256 = "remove credential SCRAM-SHA-256 of User:ann";
    let sha_512 = "remove credential SCRAM-SHA-512 of User:ann";
    let of_certificate = "remove ACL ALLOW User:CN=ann READ on topic t";
    let mechanisms = "headwater/scram-mechanisms: 'SCRAM-SHA-256, SCRAM-SHA-512'";
    for (text, expected) in [
        (ann(""), vec![quota, sha_256, sha_512, of_certificate]),
        (tls.clone(), vec![quota, sha_256, sha_512, "remove ACL ALLOW User:ann READ on topic t"]),
        (scram.clone(), vec![quota, sha_256, of_certificate]),
        (annotated(&scram, mechanisms), vec![quota, of_certificate]),
        (both, vec![quota, sha_256]),
        (annotated(&ann(""), "headwater/principal: 'User:ann'"), vec![]),
    ] {
        assert_eq!(summaries(&plan(&text, &live, pruning())), expected, "{text}");
        let unpruned = plan(&text, &live, Options::default());
        assert_eq!((unpruned.changes.len(), unpruned.undeclared.len()), (0, expected.len()));
    }

    let own = plan(&tls, &LiveUsers { caller: Some("User:ann".to_owned()), ..live }, pruning());
    assert_eq!((summaries(&own), own.undeclared.len()), (vec![quota], 3));
}

#[test]
fn a_connectors_values_are_never_shown_and_a_hidden_one_is_never_stored() {
    let plan = |config: &str, present: Option<&str>| {
        let spec = format!("{{class: A, config: {{{config}}}}}");
        let connector = &read(&resource("KafkaConnector", "c", &spec)).connectors["c"];
        let settings = |own| pairs(&format!("name=c connector.class=A {own}"));
        let live = present
            .map(|own| LiveConnector { settings: settings(own), ..LiveConnector::default() });

        let mut plan = Plan::default();
        plan.compare_connector("c", connector, live.as_ref(), &Options::default());
        assert!(!format!("{plan:?}").contains("s3cret"), "{plan:?}");
        plan
    };

    let changed = plan("key: s3cret-new", Some("key=s3cret-old other=s3cret"));
    assert_eq!(
        (summaries(&changed), changed.undeclared.len()),
        (vec!["change connector c: set key"], 1)
    );

    let exported = plan("key: '[hidden]', topic: b", Some("key=s3cret topic=a"));
    let Action::PutConnector(change) = &exported.changes[0].action else { panic!("{exported:?}") };
    assert_eq!((&*change.settings["key"], exported.notes.len()), ("s3cret", 1));

    assert!(!plan("key: '[hidden]'", None).blockers.is_empty());
    assert!(!plan("key: s3cret", Some("key=****")).has_drift());
    assert!(!plan("key: s3cret, topic: b", Some("key=**** topic=a")).blockers.is_empty());
}

#[test]
fn a_subjects_level_precedes_its_schema() {
    let text = "apiVersion: headwater/v1\nkind: Subject\nmetadata: {name: s}\n\
                spec: {compatibility: forward, schemaFile: a.avsc}";
    let plan = |level: &str, verdict| {
        let compatibility = Some(level.to_owned());
        let live =
            LiveSubject { has_versions: true, compatibility, verdict, ..LiveSubject::default() };

        let mut plan = Plan::default();
        plan.compare_subject("s", &read(text).subjects["s"], &live, &Options::default());
        plan
    };
    let incompatible = || SchemaVerdict::Incompatible(String::new());

    let changes = plan("BACKWARD", incompatible()).changes;
    assert_eq!(changes[0].action, Action::SetCompatibility(Some("FORWARD".to_owned())));
    assert!(changes[1].action == Action::RegisterSchema && changes[1].is_unchecked);

    assert_eq!(plan("FORWARD", incompatible()).blockers.len(), 1);
    assert_eq!(plan("FORWARD", SchemaVerdict::Earlier(1)).blockers.len(), 1);
    assert_eq!(plan("FORWARD", SchemaVerdict::Latest), Plan::default());
}
