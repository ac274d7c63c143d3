//! Tests what the files mean, and how their mistakes are reported.

use headwater_definition::{Authentication, ConnectorState, Definition, SecretKey};

use crate::{read, resource};

fn errors(text: &str) -> String {
    let problems = Definition::default().add_yaml("a.yaml", text);
    Vec::from_iter(problems.iter().map(ToString::to_string)).join("\n")
}

#[test]
fn scalars_stay_as_they_are_written() {
    let spec = "{topicName: no, config: {a: no, b: 010, c: 1e3, d: [compact, delete], e: ''}}";
    let definition = read(&resource("KafkaTopic", "other", spec));

    let topic = &definition.topics["no"];
    let values = Vec::from_iter(topic.settings.values().map(|it| &*it.value));
    assert_eq!(values, ["no", "010", "1e3", "compact,delete", ""]);
    assert_eq!((topic.partitions, topic.replicas), (None, None));
}

#[test]
fn large_integers_are_read_as_kubernetes_reads_them() {
    for (written, value) in [
        ("6.048e+08", "604800000"),
        ("1e+06", "1000000"),
        ("1.073741824e+09", "1073741824"),
        ("604_800_000", "604800000"),
        ("'6.048e+08'", "6.048e+08"),
        ("!!str 1_000", "1_000"),
        ("1.2345e+02", "1.2345e+02"),
        ("9.223372036854776e+18", "9.223372036854776e+18"),
        ("2024_01", "2024_01"),
    ] {
        let spec = format!("{{config: {{retention.ms: {written}}}}}");
        let definition = read(&resource("KafkaTopic", "a", &spec));
        assert_eq!(definition.topics["a"].settings["retention.ms"].value, value);
    }
}

#[test]
fn anchors_and_merge_keys_are_resolved() {
    let text = "
apiVersion: v1
kind: List
items:
  - apiVersion: kafka.strimzi.io/v1beta2
    kind: KafkaTopic
    metadata: {name: a}
    spec: &spec {partitions: 3, replicas: 2}
    status: {observedGeneration: 1}
  - apiVersion: kafka.strimzi.io/v1beta2
    kind: KafkaTopic
    metadata: {name: b, creationTimestamp: null}
    spec: {partitions: 5, <<: *spec}
";
    let definition = read(text);

    let sizes = definition.topics.values().map(|it| (it.partitions, it.replicas));
    assert_eq!(Vec::from_iter(sizes), [(Some(3), Some(2)), (Some(5), Some(2))]);
}

#[test]
fn a_user_has_strimzis_defaults_and_older_fields() {
    let acls = "[{resource: {type: topic, name: t}, operation: Read},
      {resource: {type: cluster}, operations: [Alter], type: deny, host: 10.0.0.1},
      {resource: {type: transactionalId, name: p, patternType: prefix}, operations: [Write]}]";
    let spec =
        format!("{{authentication: {{type: tls}}, authorization: {{type: simple, acls: {acls}}}}}");
    let definition = read(&resource("KafkaUser", "ann", &spec));

    let acls = definition.users["User:CN=ann"].acls.iter().map(|(acl, line)| {
        let (pattern, entry) = (&acl.pattern, &acl.entry);
        format!(
            "{line}: {} {} {} {} {} {}",
            entry.permission_type,
            entry.operation,
            entry.host,
            pattern.resource_type,
            pattern.pattern_type,
            pattern.name
        )
    });
    let expected = [
        "4: ALLOW READ * TOPIC LITERAL t",
        "5: DENY ALTER 10.0.0.1 CLUSTER LITERAL kafka-cluster",
        "6: ALLOW WRITE * TRANSACTIONAL_ID PREFIXED p",
    ];
    assert_eq!(Vec::from_iter(acls), expected);
    assert_eq!(definition.notes[0].message, "No certificate is issued for CN=ann.");

    let password = "{valueFrom: {secretKeyRef: {name: s, key: k}}}";
    let spec = format!("{{authentication: {{type: scram-sha-512, password: {password}}}}}");
    let secret = SecretKey { name: "s".into(), key: "k".into() };
    let user = &read(&resource("KafkaUser", "bob", &spec)).users["User:bob"];
    let mechanisms = [Authentication::DEFAULT_MECHANISM].into();
    assert_eq!(user.authentication, Authentication::Scram { secret: Some(secret), mechanisms });
}

#[test]
fn a_connector_gets_its_fields_as_settings() {
    let spec = "{class: a.B, tasksMax: 2, pause: true, config: {topic: t}}";
    let connector = &read(&resource("KafkaConnector", "c", spec)).connectors["c"];

    let settings = connector.settings.iter().map(|(name, it)| format!("{name}={}", it.value));
    assert_eq!(
        Vec::from_iter(settings),
        ["connector.class=a.B", "name=c", "tasks.max=2", "topic=t"]
    );
    assert_eq!(connector.state, ConnectorState::Paused);
}

#[test]
fn what_is_skipped_is_listed() {
    let annotated = |annotation: &str| {
        resource("KafkaTopic", &format!("t, annotations: {{{annotation}}}"), "{}")
    };
    let documents = [
        annotated("strimzi.io/managed: 'false'"),
        annotated("strimzi.io/pause-reconciliation: 'true'"),
        resource("KafkaConnect", "c", "{replicas: 1}"),
        "replicas: 3\n".to_owned(),
        "# Only a comment.\n".to_owned(),
    ];
    let definition = read(&documents.join("---\n"));

    assert!(definition.is_empty());
    assert_eq!(Vec::from_iter(definition.notes.iter().map(|it| it.place.line)), [1, 6, 11, 16]);
}

#[test]
fn a_mistake_is_an_error_with_its_line() {
    let topic = |spec: &str| resource("KafkaTopic", "t", spec);
    let acl = |rule: &str| {
        resource("KafkaUser", "u", &format!("{{authorization: {{type: simple, acls: [{rule}]}}}}"))
    };

    for (text, expected) in [
        (
            acl("{resource: {type: cluster}, operation: All, operations: [Describe]}"),
            "a.yaml:4: Give either operation or operations",
        ),
        (
            resource("KafkaUser", "u, annotations: {headwater/principle: 'Group:a'}", "{}"),
            "a.yaml:3: headwater/principle is unknown",
        ),
        (topic("{partitons: 3}"), "a.yaml:4: The field partitons is unknown"),
        (topic("{partitions: 010}"), "a.yaml:4: partitions must be a positive integer"),
        (topic("{partitions: }"), "a.yaml:4: partitions has no value"),
        (topic("{replicas: 40000}"), "a.yaml:4: replicas must be a positive integer"),
        (topic("\n  config:\n    a: 1\n    a: 2"), "a.yaml:7: The key a is there twice"),
        (topic("{config: {a: {b: 1}}}"), "a.yaml:4: a must be a single value"),
        (topic("{config: {a: !vault b}}"), "a.yaml:4: YAML tags are not supported"),
        (topic("{config: {headwater.copy: true}}"), "a.yaml:4: headwater.copy belongs to"),
        (topic("\n  partitions: {{ .Values.count }}"), "a.yaml:5: A key must be text"),
        (topic("{}\nconfig: {}"), "a.yaml:5: The field config is unknown"),
        (
            topic("{}") + "---\n" + &topic("{}"),
            "a.yaml:6: The topic t is already declared at a.yaml:1",
        ),
        (
            topic("{}").replace("KafkaTopic", "KafkaTopics"),
            "a.yaml:2: The kind 'KafkaTopics' is unknown",
        ),
        (
            topic("{}").replace("strimzi", "jikkou"),
            "a.yaml:1: The apiVersion of a KafkaTopic must be",
        ),
        (topic("{}").replace("kind", "Kind"), "a.yaml:1: A document lacks the field kind"),
        (topic("[a"), "The file is not valid YAML"),
        (acl("{resource: {type: topic, name: t}}"), "a.yaml:4: The ACL has no operations"),
        (
            acl("{resource: {type: topic}, operation: Read}"),
            "a.yaml:4: resource lacks the field name",
        ),
        (
            acl("{resource: {type: group, name: g, patternType: prefixed}}"),
            "one of literal, prefix",
        ),
        (
            resource("KafkaConnector", "c", "{class: A, config: {name: d}}"),
            "a.yaml:4: name contradicts",
        ),
    ] {
        let found = errors(&text);
        assert!(found.contains(expected), "{text}\n{found}");
    }
}

#[test]
fn aliases_cannot_exhaust_the_memory_or_the_stack() {
    let level = |at: usize| format!("a{at}: &a{at} [{}]\n", format!("*a{}, ", at - 1).repeat(9));
    let wide = format!("a0: &a0 x\n{}", String::from_iter((1..12).map(level)));
    assert!(errors(&wide).contains("The aliases expand"));

    let level = |at: usize| format!("a{at}: &a{at} [*a{}]\n", at - 1);
    let deep = format!("a0: &a0 x\n{}", String::from_iter((1..100).map(level)));
    assert!(errors(&deep).contains("The aliases expand"));
    assert!(errors(&("[".repeat(100) + &"]".repeat(100))).contains("nesting is deeper"));
}

#[test]
fn a_long_list_of_short_values_cannot_exhaust_the_memory() {
    assert!(errors(&"- a\n".repeat(1_000_001)).contains("over 1000000 keys and values"));
}

#[test]
fn subjects_follow_those_that_they_refer_to() {
    let subject = |name: &str, target: &str| {
        format!(
            "---\napiVersion: headwater/v1\nkind: Subject\nmetadata: {{name: {name}}}\n\
             spec: {{schemaFile: a.avsc, references: [{{name: n, subject: {target}}}]}}\n"
        )
    };

    let chain = read(&(subject("a", "b") + &subject("b", "c") + &subject("c", "elsewhere")));
    assert_eq!(chain.subjects_in_order().unwrap(), ["c", "b", "a"]);
    assert!(read(&(subject("a", "b") + &subject("b", "a"))).subjects_in_order().is_err());
}
