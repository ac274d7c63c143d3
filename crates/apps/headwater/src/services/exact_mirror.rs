//! The `headwater mirror --exact` command: reports the mirror's status, and performs the cutover to
//! the target cluster.

use std::ops::ControlFlow;
use std::time::Instant;

use headwater_client::config::Properties;
use headwater_connector_mirror::migration::{Request, Selection};
use headwater_health::words::things;
use headwater_operations::Observer as _;
use headwater_operations::mirror::{Mirror, MirrorOptions, MirrorStatus, SwitchPlan};
use serde_json::json;

use super::ExactMirrorSteps;
use super::mirror::{REPORT_INTERVAL, counts, print_outcome};
use crate::failure::Failure;
use crate::terminal::{OutputFormat, Reporter};

const REPLICATION_FACTOR: &str = "replication.factor";
const SETTINGS: [&str; 5] =
    ["topics", "topics.exclude", "groups", "groups.exclude", REPLICATION_FACTOR];

/// Runs `headwater mirror --exact`. `source` and `target` are the client properties for the two
/// clusters.
pub fn run_exact_mirror(
    source: Properties,
    target: Properties,
    settings: Properties,
    format: OutputFormat,
    steps: ExactMirrorSteps,
) -> Result<(), Failure> {
    if let Some(name) = settings.keys().find(|name| !SETTINGS.contains(&name.as_str())) {
        return Err(Failure(format!(
            "--exact does not support the setting {name}. It takes {}.",
            SETTINGS.join(", ")
        )));
    }

    let replication_factor =
        settings.get(REPLICATION_FACTOR).map(|it| it.trim().parse()).transpose();
    let replication_factor =
        replication_factor.map_err(|error| Failure(format!("{REPLICATION_FACTOR}: {error}")))?;
    let request = Request { source, target, settings };

    headwater_client::run(async |runtime| {
        let [connector, _] = request.connectors().await.map_err(Failure::of)?;
        let selection = Selection::new(&connector).await.map_err(Failure::of)?;
        let options = MirrorOptions {
            has_topic: &|name| selection.has_topic(name),
            has_group: &|id| selection.has_group(id),
            is_partial: request.settings.contains_key("topics"),
            replication_factor,
            choices: steps.choices,
        };
        let mut mirror = Mirror::new(&runtime, &request.source, &request.target, options)?;

        if steps.switch {
            return switch(&mut mirror, format, steps).await;
        }
        if steps.until_ready || !steps.verify {
            copy(&mut mirror, format, steps.until_ready).await?;
        }
        if steps.verify {
            let comparison = mirror.verify(steps.until_ready).await?;
            print_outcome("records", &comparison.results, &comparison.failures, format)?;
        }
        Ok(())
    })
}

async fn copy(
    mirror: &mut Mirror<'_>,
    format: OutputFormat,
    until_ready: bool,
) -> Result<(), Failure> {
    let mut reporter = Reporter::new(format);
    let mut last = MirrorStatus::default();
    let mut reported_at = None::<Instant>;

    let report = |status: &MirrorStatus| {
        let is_done = status.is_settled && status.topics > 0 && (until_ready || status.promoted);
        let changes = changes(status, &last);
        let is_due =
            reported_at.is_none_or(|time| *status != last && time.elapsed() >= REPORT_INTERVAL);

        if is_due || is_done || !changes.is_empty() {
            reporter.say(&counts(status.topics, status.partitions, status.total, status.lag));
            changes.iter().for_each(|line| reporter.say(line));
            if format == OutputFormat::Json {
                reporter.json(&json!(status));
            }
            last = status.clone();
            reported_at = Some(Instant::now());
        }

        if is_done { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    };

    let failures = Vec::from_iter(mirror.run(report).await?.failures);
    if failures.is_empty() {
        Ok(())
    } else {
        Err(Failure(format!("The copy is incomplete.\n{}", failures.join("\n"))))
    }
}

fn changes(status: &MirrorStatus, last: &MirrorStatus) -> Vec<String> {
    let mut lines =
        Vec::from_iter(status.notes.difference(&last.notes).map(|it| format!("Note: {it}")));
    lines.extend(status.failures.difference(&last.failures).map(|it| format!("Warning: {it}")));
    lines.extend(status.outages.difference(&last.outages).map(|it| format!("Retrying: {it}")));
    if status.promoted && !last.promoted {
        lines.push("All topics are promoted.".to_owned());
    } else if status.caught_up && !last.caught_up {
        lines.push(
            "The target has caught up. Add --switch to see the plan of the switch-over.".to_owned(),
        );
    }
    lines
}

async fn switch(
    mirror: &mut Mirror<'_>,
    format: OutputFormat,
    steps: ExactMirrorSteps,
) -> Result<(), Failure> {
    let mut reporter = Reporter::new(format);
    let plan = mirror.plan_switch().await?;
    show(&plan, &mut reporter);
    if format == OutputFormat::Json {
        reporter.json(&json!(plan));
    }
    plan.check()?;
    if !steps.execute {
        reporter.say("Nothing was changed; add --execute to switch over.");
        return Ok(());
    }
    let omissions = mirror.switch(&plan, steps.verify, &mut reporter).await?;
    omissions.iter().for_each(|omission| reporter.say(&format!("Warning: {omission}")));
    reporter.say(
        "The switch-over is complete. Start the producers and consumers with the target's address.",
    );
    if format == OutputFormat::Json {
        reporter.json(&json!({"switched": true, "omissions": omissions}));
    }
    Ok(())
}

fn show(plan: &SwitchPlan, reporter: &mut Reporter) {
    reporter.say(&format!(
        "Copy {} and {}.",
        things(plan.lag.cast_unsigned(), "offset"),
        things(plan.quotas as u64, "quota")
    ));
    for (verb, noun, items) in [
        ("Set", "group", &plan.groups),
        ("Promote", "topic", &plan.topics),
        ("Create", "ACL", &plan.acls),
    ] {
        let end = if items.is_empty() { '.' } else { ':' };
        reporter.say(&format!("{verb} {}{end}", things(items.len() as u64, noun)));
        items.iter().for_each(|item| reporter.say(&format!("  {item}")));
    }
    plan.notes.iter().for_each(|note| reporter.say(&format!("Note: {note}")));
}
