//! Tests of how the platform status report is derived from the services' state.

use serde_json::{Value, json};

use crate::*;

fn with_sink(instance: &str, task: Value, config: Value) -> Report {
    let connector = json!({
        "status": {"name": "s", "type": "sink", "connector": {"state": "RUNNING"}, "tasks": [task]},
        "info": {"name": "s", "type": "sink", "config": config, "tasks": []},
    });
    let mut service = ServiceReport {
        name: "connect".to_owned(),
        instances: [instance.to_owned()].into(),
        ..Default::default()
    };
    service.add_connector(
        &serde_json::from_value(connector).expect("a connector"),
        ["used".to_owned()].into(),
    );
    Report { services: vec![service], ..Default::default() }
}

fn problems(report: &Report) -> Vec<String> {
    report.problems().iter().map(|it| format!("{}: {}", it.title, it.detail)).collect()
}

#[test]
fn the_status_of_a_task_decides_the_problem() {
    let skipping = json!({"state": "RUNNING", "gauges": {"skipped_records": 2}});
    for (task, expected) in [
        (json!({"state": "RUNNING"}), ""),
        (json!({"state": "UNASSIGNED", "worker_id": ""}), ""),
        (
            json!({"state": "UNASSIGNED", "worker_id": "b:1"}),
            "is waiting for a worker: It last ran on b:1.",
        ),
        (json!({"state": "RUNNING", "retrying": "refused"}), "is retrying: refused"),
        (
            json!({"state": "FAILED", "trace": "A\n\tat Frame\nCaused by:\u{1b}B"}),
            "has failed: A Caused by: B",
        ),
        (
            skipping.clone(),
            "has skipped 2 records: It has errors.tolerance=all and no dead-letter topic.",
        ),
        (
            json!({"state": "RUNNING", "gauges": {"skipped_files": 1, "skipped_rows": 3}}),
            "has skipped 1 file and 3 rows: It has errors.tolerance=all. The warnings in its status \
             have the causes.",
        ),
    ] {
        let found = problems(&with_sink("a:1", task, json!({"unset": null}))).concat();
        assert_eq!(found.trim_start_matches("Connector s "), expected);
    }
    let mut config = json!({"errors.deadletterqueue.topic.name": "bad"});
    assert_eq!(with_sink("a:1", skipping.clone(), config.clone()).problems().len(), 1);
    config["errors.deadletterqueue.context.headers.enable"] = "true".into();
    assert!(with_sink("a:1", skipping, config).problems().is_empty());
}

#[test]
fn the_gaps_of_a_stopped_connector_are_one_problem() {
    let gap = |cause: &str| gaps::ConnectorGap { cause: cause.to_owned(), ..Default::default() };
    let status = json!({
        "name": "s",
        "type": "source",
        "connector": {"state": "STOPPED"},
        "tasks": [],
        "gaps": [gap("A was truncated."), gap("B was altered.")],
    });
    let connector = serde_json::from_value(json!({"status": status})).expect("a connector");
    let mut service = ServiceReport::default();
    service.add_connector(&connector, Default::default());
    assert_eq!(
        problems(&Report { services: vec![service], ..Default::default() }),
        ["Connector s has 2 gaps in its data: A was truncated. B was altered."]
    );
}

#[test]
fn merged_reports_have_all_instances_and_each_problem_once() {
    let failed = |instance| {
        with_sink(instance, json!({"state": "FAILED"}), json!({"consumer.override.group.id": "g"}))
    };
    let mut report = failed("a:1");
    assert_eq!(report.only_at("a:1"), ["connect"]);
    report.merge(failed("b:1"));
    assert!(report.only_at("a:1").is_empty());
    assert_eq!((report.problems().len(), report.jobs().count()), (1, 1));
    assert_eq!(report.group_owner("g").expect("an owner").to_string(), "connector s");
    assert_eq!(report.group_owner("g2"), None);
}

#[test]
fn the_error_of_a_query_needs_its_topics_and_a_connector_needs_the_cluster() {
    let seen = |cluster, topics: &[&str], readable: &[&str]| {
        let mut report = with_sink("a:1", json!({"state": "FAILED", "trace": "trace"}), json!({}));
        let service = &mut report.services[0];
        let subject = SubjectKind::Query.named("Q");
        service.problems.push(Problem::new(
            ProblemKind::QueryFailed,
            &subject,
            "has failed",
            "error",
        ));
        service.jobs.push(Job { subject, ..service.jobs[0].clone() });
        let [topics, readable] =
            [topics, readable].map(|names| names.iter().map(|it| (*it).to_owned()).collect());
        report.restrict(&Visibility { cluster, topics, readable, ..Default::default() });
        assert_eq!(report.jobs().count() + usize::from(!cluster), report.problems().len());
        problems(&report)
    };
    let unnamed = "Service connect reports a failure: The details need DESCRIBE on the cluster.";
    let [connector, query] =
        ["Connector s", "Query Q"].map(|name| format!("{name} has failed: {NEEDS_READ}"));
    let used = &["used"];
    assert_eq!(seen(false, &[], &[]), [unnamed]);
    assert_eq!(seen(false, used, &[]), [unnamed, &query]);
    assert_eq!(seen(false, used, used), [unnamed, "Query Q has failed: error"]);
    assert_eq!(
        seen(true, &[], &[]),
        [connector.as_str(), "Query Q has failed: The details need DESCRIBE on its topics."]
    );
    assert_eq!(seen(true, used, &[]), [connector, query]);
    assert_eq!(
        seen(true, used, used),
        ["Connector s has failed: trace", "Query Q has failed: error"]
    );
}

#[test]
fn every_form_of_a_connectors_status_withholds_its_errors() {
    let task = |topic: &str| json!({"state": "FAILED", "trace": "secret", "retrying": "secret", "failed_record": {"topic": topic}});
    let report = with_sink("a:1", json!({"state": "FAILED"}), json!({}));
    let reader = Visibility { readable: ["used".to_owned()].into(), ..Default::default() };
    let manager = Visibility { manages_connectors: true, ..Default::default() };

    for (caller, name, topic, is_shown) in [
        (&Visibility::default(), "s", "used", false),
        (&reader, "s", "used", true),
        (&reader, "s", "other", false),
        (&manager, "unknown", "other", true),
    ] {
        let status = json!({"name": name, "connector": task(topic), "tasks": [task(topic)]});
        let listing = json!({name: {"status": status}});
        for (name, mut body) in [(Some(name), task(topic)), (Some(name), status), (None, listing)] {
            let before = body.to_string();
            caller.restrict_statuses(&report, name, &mut body);
            let expected = if is_shown { before } else { before.replace("secret", NEEDS_READ) };
            assert_eq!(body.to_string(), expected);
        }
    }
}

#[test]
fn warnings_and_the_errors_of_repairs_need_read_too() {
    let report = with_sink("a:1", json!({"state": "RUNNING"}), json!({}));
    let reader = Visibility { readable: ["used".to_owned()].into(), ..Default::default() };
    let shows = |caller: &Visibility, mut body: serde_json::Value| {
        caller.restrict_statuses(&report, Some("s"), &mut body);
        body.to_string().contains("secret")
    };
    let task = |topic| json!({"warnings": ["a", "secret"], "skipped_record": {"topic": topic}});

    for body in [
        json!({"connector": {"warnings": ["secret"]}}),
        json!({"tasks": [task("used")]}),
        json!({"gaps": [{"repair_error": "secret"}]}),
    ] {
        assert!(shows(&reader, body.clone()), "{body}");
        assert!(!shows(&Visibility::default(), body.clone()), "{body}");
    }
    assert!(!shows(&reader, task("other")));
}

#[test]
fn a_kind_has_one_name() {
    for kind in ProblemKind::ALL {
        assert_eq!(json!(kind), kind.name());
    }
}

#[test]
fn only_a_complete_report_resolves_a_problem() {
    let previous = with_sink("a:1", json!({"state": "FAILED"}), json!({})).services.remove(0);
    for (error, kept) in [(Some("timed out".to_owned()), 1), (None, 0)] {
        let mut report = ServiceReport { error, ..Default::default() };
        report.complete_from(previous.clone());
        assert_eq!((report.problems.len(), report.jobs.len()), (kept, kept));
        assert!(report.instances.is_empty());
    }
}
