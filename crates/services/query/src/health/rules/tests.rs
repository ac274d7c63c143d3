//! The catalog has the source SHOP with the tables ORDERS and CUSTOMERS, and the view TOTALS of
//! ORDERS.

use std::sync::Arc;
use std::time::Instant;

use headwater_host::platform::connect::{ExpandedConnector, LAG_MS, RunStatus};
use headwater_sql::WarningCode;

use super::*;
use crate::api::FreshnessState::{self, Behind, Building, Current, Stopped};
use crate::catalog::acknowledgement::Acknowledgement;
use crate::diagnostics::warnings::QueryWarning;
use crate::failure::Failure;
use crate::health::audience::Audience;
use crate::health::facts::{Connect, TopicDamage};
use crate::health::{Health, readers, report};

const QUERY: &str = "CMV_TOTALS_0";
const ORDERS: &str = "shop.public.orders";

fn state() -> State {
    let mut state = State::default();
    let stored = include_str!("../../../testdata/catalog-builds.jsonl");
    stored.lines().for_each(|line| state.apply(line.as_bytes()));
    state.builds.clear();
    state
}

fn connect(status: Option<ConnectorStatus>, cluster_id: &str) -> Facts {
    let connector = ExpandedConnector { status, ..ExpandedConnector::default() };
    let listing = [("shop".to_owned(), connector)].into();
    Facts {
        connect: Some(Ok(Arc::new(Connect {
            listing,
            received_at: Instant::now(),
            cluster_id: cluster_id.to_owned(),
        }))),
        queries: [(QUERY.to_owned(), QueryFacts::default())].into(),
        ..Facts::default()
    }
}

/// The facts of a healthy pipeline, after a change of its source's status.
fn source(change: impl FnOnce(&mut ConnectorStatus)) -> Facts {
    let run = RunStatus { state: RunState::Running, ..RunStatus::default() };
    let mut status =
        ConnectorStatus { connector: run.clone(), tasks: vec![run], ..Default::default() };
    status.tasks[0].details.gauges.insert(LAG_MS.to_owned(), 700);
    change(&mut status);
    connect(Some(status), "MY-0XYv-T062_vOc0waFCA")
}

fn query(seen: QueryFacts) -> Facts {
    Facts { queries: [(QUERY.to_owned(), seen)].into(), ..source(|_| {}) }
}

fn gap(subject_type: &str, subject: &str, kind: &str) -> Facts {
    let [subject_type, subject, kind] = [subject_type, subject, kind].map(str::to_owned);
    let gap = ConnectorGap { subject_type, subject, kind, ..ConnectorGap::default() };
    source(|status| status.gaps.push(gap))
}

fn health(state: &State, facts: Facts) -> Health<'_> {
    let scope = Scope::of_all(state);
    Health { findings: derive(&scope, &facts), scope, facts }
}

fn codes(state: &State, facts: Facts) -> Vec<Code> {
    health(state, facts).findings.iter().map(|finding| finding.code).collect()
}

fn audience(topics: &[&str]) -> Audience {
    Audience { visible: topics.iter().map(|topic| (*topic).to_owned()).collect() }
}

fn freshness(state: &State, facts: Facts) -> (FreshnessState, String) {
    let freshness = health(state, facts).freshness(QUERY, &audience(&[ORDERS])).unwrap();
    (freshness.state, freshness.cause.unwrap_or_default())
}

fn problems(state: &State, facts: Facts) -> Vec<String> {
    let problems = report::problems(&health(state, facts).findings).into_iter();
    problems.map(|it| format!("{}: {}. {}", it.kind.name(), it.title, it.detail)).collect()
}

#[test]
fn a_healthy_pipeline_has_no_finding() {
    let seen = QueryFacts { is_running: true, keeps_up: Some(Ok(true)), ..QueryFacts::default() };
    assert_eq!(codes(&state(), query(seen)), []);
    assert_eq!(freshness(&state(), source(|_| {})), (Current, String::new()));
}

#[test]
fn a_view_is_current_only_with_a_recent_proof_of_its_source_and_is_as_old_as_that() {
    let state = state();
    let delayed = |ms| source(|it| _ = it.tasks[0].details.gauges.insert(LAG_MS.to_owned(), ms));
    let unproved = source(|status| status.tasks[0].details.gauges.clear());
    let paused = source(|status| status.tasks[0].state = RunState::Paused);
    let backlog = query(QueryFacts { keeps_up: Some(Ok(false)), ..QueryFacts::default() });

    for (facts, expected) in [
        (delayed(15_000), (Current, Some(15_000))),
        (delayed(15_001), (Behind, Some(15_001))),
        (Facts { connect_age_ms: 900, ..delayed(14_500) }, (Behind, Some(15_400))),
        (unproved, (Behind, None)),
        (paused, (Stopped, Some(700))),
        (backlog, (Behind, None)),
        (gap("table", "public.orders", "lost-log"), (Behind, None)),
    ] {
        let freshness = health(&state, facts).freshness(QUERY, &Audience::default()).unwrap();
        assert_eq!((freshness.state, freshness.age_ms), expected);
    }

    let limit = format!(" {} seconds ", MAX_SOURCE_DELAY_MS / 1000);
    assert!(freshness(&state, delayed(60_000)).1.contains(&limit));
}

#[test]
fn a_paused_source_has_one_summary_for_its_views_its_readers_and_the_report() {
    let state = state();
    let paused = || source(|status| status.tasks[0].state = RunState::Paused);
    let summary = "The source SHOP is paused.";

    assert_eq!(freshness(&state, paused()), (Stopped, summary.to_owned()));
    assert_eq!(
        problems(&state, paused()),
        [format!("source-stopped: {summary} To continue, run ALTER SOURCE SHOP RESUME.")]
    );

    let health = health(&state, paused());
    let view = health.scope.targets.iter().find(|it| it.collection.is_view).unwrap();
    let warnings = |topics| readers::warnings(health.delays(view), view, &audience(topics));
    let warning =
        |cause| format!("The rows of TOTALS may be out of date. {cause} See SHOW SOURCES.");
    assert_eq!(warnings(&[ORDERS]), [warning(summary)]);
    assert_eq!(warnings(&["TOTALS", "shop.public.customers"]), [warning("A source is paused.")]);
}

#[test]
fn the_error_of_a_source_is_in_no_summary_and_not_in_the_report() {
    let failed = || {
        source(|status| {
            status.tasks[0].state = RunState::Failed;
            status.tasks[0].trace = Some("secret".to_owned());
        })
    };
    assert_eq!(freshness(&state(), failed()), (Stopped, "The source SHOP has failed.".to_owned()));

    let problems = problems(&state(), failed());
    assert!(problems.len() == 1 && !problems[0].contains("secret"), "{problems:?}");
}

#[test]
fn what_could_not_be_seen_is_never_current() {
    let of_connect = |unknown| Facts { connect: Some(Err(unknown)), ..source(|_| {}) };
    let topics = [("TOTALS".to_owned(), Err(Unknown::TimedOut))].into();
    let lag = QueryFacts { keeps_up: Some(Err(Unknown::TimedOut)), ..QueryFacts::default() };
    let offsets = QueryFacts { unknown: vec![Unknown::TimedOut], ..QueryFacts::default() };

    let state = state();
    for (facts, code) in [
        (of_connect(Unknown::TimedOut), Code::ConnectUnreachable),
        (Facts { topics, ..source(|_| {}) }, Code::CheckFailed),
        (query(lag), Code::LagUnknown),
        (query(offsets), Code::CheckFailed),
    ] {
        let health = health(&state, facts);
        assert_eq!(health.findings[0].code, code);
        assert_eq!(health.freshness(QUERY, &Audience::default()).unwrap().state, Behind);
    }
}

#[test]
fn a_server_that_may_not_ask_connect_says_so_and_warns_nobody() {
    let refusal = Unknown::Failed(Failure::http(StatusCode::FORBIDDEN, ""));
    let closed = || Facts { connect: Some(Err(refusal.clone())), ..source(|_| {}) };
    let state = state();

    let (freshness, cause) = freshness(&state, closed());
    assert_eq!(freshness, Current);
    assert!(cause.starts_with("The source SHOP is not checked"), "{cause}");
    assert_eq!(problems(&state, closed()), [""; 0]);

    let health = health(&state, closed());
    assert!(health.scope.targets.iter().all(|target| health.delays(target).next().is_none()));
}

#[test]
fn a_gap_affects_only_its_own_table_unless_it_is_the_connectors() {
    for (subject_type, subject, expected) in [
        ("table", "public.orders", Behind),
        ("topic", ORDERS, Behind),
        ("connector", "", Behind),
        ("resource", "public.orders.total", Behind),
        ("resource", "public.orders2.total", Current),
        ("table", "public.customers", Current),
        ("topic", "shop.public.customers", Current),
    ] {
        assert_eq!(freshness(&state(), gap(subject_type, subject, "")).0, expected, "{subject}");
    }

    assert_eq!(freshness(&state(), gap("table", "public.orders", STOPPED_TABLE)).0, Stopped);
    assert_eq!(freshness(&state(), gap("table", "public.customers", STOPPED_TABLE)).0, Current);
    assert_eq!(problems(&state(), gap("connector", "", STOPPED_TABLE)).len(), 1);
}

#[test]
fn the_worst_finding_comes_first_and_then_the_one_furthest_upstream() {
    let mut state = state();
    state.builds.extend([("TOTALS".to_owned(), 2), ("ORDERS".to_owned(), 0)]);
    let retrying = || source(|status| status.tasks[0].details.retrying = Some(String::new()));

    assert_eq!(codes(&state, retrying()), [Code::Snapshot, Code::FirstResult, Code::Retrying]);
    assert_eq!(freshness(&state, retrying()).0, Building);
    state.catalog.pause(QUERY);
    assert_eq!(freshness(&state, retrying()), (Stopped, "Its query is paused.".to_owned()));
}

#[test]
fn a_copy_is_not_advised_to_resume_and_no_warning_repeats_another_finding() {
    let mut task = RunStatus { state: RunState::Paused, ..RunStatus::default() };
    task.details.warnings = vec!["It is a copy.".to_owned()];
    let status = ConnectorStatus { tasks: vec![task], ..ConnectorStatus::default() };
    assert_eq!(codes(&state(), connect(Some(status), "other")), [Code::Copied]);
    assert_eq!(codes(&state(), connect(None, "other")), [Code::Copied, Code::Missing]);

    let warned = source(|status| {
        let subject_type = "table".to_owned();
        status.gaps.push(ConnectorGap { subject_type, ..ConnectorGap::default() });
        status.tasks[0].details.warnings = vec!["A gap.".to_owned(), "Another.".to_owned()];
        status.tasks[0].details.gap_warnings = Some(1);
    });
    let state = state();
    let findings = health(&state, warned).findings;
    assert_eq!(Vec::from_iter(findings.iter().map(|it| audience(&[]).details(it))), ["Another."]);
}

#[test]
fn a_damaged_topic_is_the_cause_even_of_a_stop() {
    let damage = TopicDamage { description: "Gone.".to_owned(), remedy: "Replace.".to_owned() };
    let damaged = |name: &str, error: Option<&str>| Facts {
        topics: [(name.to_owned(), Ok(Some(damage.clone())))].into(),
        ..query(QueryFacts { error: error.map(str::to_owned), ..QueryFacts::default() })
    };

    let cause = "Gone. Replace.".to_owned();
    assert_eq!(freshness(&state(), damaged("TOTALS", None)), (Behind, cause.clone()));
    assert_eq!(freshness(&state(), damaged("TOTALS", Some("Stalled."))), (Stopped, cause));
    assert_eq!(
        problems(&state(), damaged("ORDERS", None)),
        ["topic-damaged: The source SHOP has a damaged topic. Gone. Replace."]
    );
}

#[test]
fn damage_is_one_problem_until_it_is_acknowledged_and_advice_is_none() {
    let warnings = [
        WarningCode::InputLost.with("Lost."),
        WarningCode::NullLost.with("Advice."),
        WarningCode::SourceReplaced.with("Replaced."),
    ];
    let warnings = warnings.map(QueryWarning::from);
    let facts = || query(QueryFacts { warnings: warnings.to_vec(), ..QueryFacts::default() });
    let problem =
        |detail| [format!("query-inexact: Query TOTALS may have wrong results. {detail}")];

    let mut state = state();
    assert_eq!(problems(&state, facts()), problem("Lost. Replaced."));
    assert_eq!(freshness(&state, facts()).0, Current);

    let mut accepted = Acknowledgement::default();
    accepted.add(&warnings[0]);
    state.acknowledgements.insert(state.application(QUERY), accepted);
    assert_eq!(problems(&state, facts()), problem("Replaced."));
}

#[test]
fn an_unfinished_statement_is_a_problem_only_once_it_cannot_be_running() {
    let mut state = State::default();
    let stored = include_str!("../../../testdata/catalog-builds.jsonl");
    stored.lines().take(1).for_each(|line| state.apply(line.as_bytes()));
    let creating = || connect(None, "MY-0XYv-T062_vOc0waFCA");

    assert_eq!(codes(&state, creating())[0], Code::UnfinishedStatement);
    assert_eq!(problems(&state, creating()), [""; 0]);
    let stopped = source(|status| status.connector.state = RunState::Stopped);
    assert_eq!(problems(&state, stopped), [""; 0]);
    let settled = Facts { settled: ["SHOP".to_owned()].into(), ..creating() };
    assert!(problems(&state, settled)[0].starts_with("connector-failed: The source SHOP has an"));
}
