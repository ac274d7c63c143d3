//! `headwater cluster balance`: prints a partition reassignment plan, and optionally executes it.

use headwater_health::words::{size, some_of, things};
use headwater_operations::balance::{self, Load, Plan};
use headwater_operations::{Inventory, Observer};
use serde_json::json;

use super::session::Session;
use crate::failure::Failure;
use crate::terminal::{OutputFormat, Reporter};

/// Prints the replica reassignment plan, and executes it if a replication `throttle` is given.
pub async fn run(
    session: &Session,
    planner: fn(&Inventory) -> headwater_operations::Result<Plan>,
    throttle: Option<u64>,
    format: OutputFormat,
) -> Result<(), Failure> {
    let mut reporter = Reporter::new(if session.quiet { OutputFormat::Json } else { format });
    let mut plan = Plan::default();

    let (inventory, protected) = Inventory::movable(&session.admin).await?;
    if !protected.is_empty() {
        eprintln!(
            "Warning: the plan does not count or reassign {}, which ACLs on * do not cover: {}.",
            things(protected.len() as u64, "protected topic"),
            some_of(&Vec::from_iter(protected.iter().map(String::as_str)))
        );
    }

    if let Some(throttle) = throttle {
        let shown = |planned: &Plan, observer: &mut dyn Observer| {
            show(planned, observer);
            plan = planned.clone();
        };
        let after = balance::execute_with(
            &session.runtime,
            &session.admin,
            planner,
            throttle,
            &mut reporter,
            shown,
        )
        .await?;
        if !plan.is_empty() {
            let is_even = Plan::without_space_check(&after)?.reassignments.is_empty();
            reporter.say(if is_even {
                "Done."
            } else {
                "Done. The cluster has changed meanwhile; another run would move more."
            });
        }
    } else {
        let under_way = session.admin.list_partition_reassignments(None).await?.len() as u64;
        if under_way > 0 {
            return Err(Failure(format!(
                "The cluster has {} in progress. With --execute this command waits, and then does \
                 what is left; --cancel cancels them.",
                things(under_way, "reassignment")
            )));
        }

        plan = planner(&inventory)?;
        show(&plan, &mut reporter);
        if !plan.is_empty() {
            reporter.say("Nothing was changed. Add --execute to carry this plan out.");
        }
    }

    if format == OutputFormat::Json {
        reporter.json(&to_json(&plan, throttle.is_some()));
    }
    Ok(())
}

/// Cancels all reassignments and removes the throttles.
pub async fn cancel(session: &Session, format: OutputFormat) -> Result<(), Failure> {
    let mut reporter = Reporter::new(format);
    let moves = session.admin.list_partition_reassignments(None).await?;
    let partitions: Vec<_> = moves.into_iter().map(|(name, _)| name).collect();
    balance::cancel(&session.runtime, &session.admin, &partitions, &mut reporter).await?;
    if format == OutputFormat::Json {
        reporter.json(
            &json!({ "cancelled": Vec::from_iter(partitions.iter().map(ToString::to_string)) }),
        );
    }
    Ok(())
}

fn show(plan: &Plan, observer: &mut dyn Observer) {
    observer.say(&format!("{:<8}{:<16}{:<26}LEADERS", "BROKER", "REPLICAS", "BYTES"));
    for (id, (before, after)) in &plan.loads {
        let change = |part: fn(&Load) -> String| match (part(before), part(after)) {
            (before, after) if before == after => before,
            (before, after) => format!("{before} → {after}"),
        };
        let replicas = change(|it| it.replicas.to_string());
        let bytes = change(|it| size(it.bytes as f64));
        observer.say(&format!(
            "{id:<8}{replicas:<16}{bytes:<26}{}",
            change(|it| it.leaders.to_string())
        ));
    }

    let (copies, bytes) = plan.copies();
    let leaders = plan.reassignments.iter().filter(|it| it.from.first() != it.to.first()).count()
        + plan.elections.len();
    let within: u64 = plan.directory_moves.iter().map(|it| it.bytes).sum();

    let steps = [
        (
            copies,
            format!(
                "copies {} ({}) to other brokers",
                things(copies, "replica"),
                size(bytes as f64)
            ),
        ),
        (
            within,
            format!(
                "moves {} ({}) to other disks",
                things(plan.directory_moves.len() as u64, "replica"),
                size(within as f64)
            ),
        ),
        (leaders as u64, format!("changes {}", things(leaders as u64, "leader"))),
    ];
    let steps: Vec<_> =
        steps.into_iter().filter(|(count, _)| *count > 0).map(|(_, step)| step).collect();

    observer.say(&if steps.is_empty() {
        "The cluster is balanced.".to_owned()
    } else {
        format!("The plan {}.", steps.join(" and "))
    });
}

/// Converts a balancing plan to JSON. Its `version` and `partitions` fields follow the reassignment
/// file format of `kafka-reassign-partitions`.
fn to_json(plan: &Plan, is_executed: bool) -> serde_json::Value {
    let partitions = plan.reassignments.iter().map(|it| {
        json!({
            "topic": it.partition.topic,
            "partition": it.partition.partition.0,
            "replicas": it.to,
            "from": it.from,
            "bytes": it.bytes
        })
    });
    let directory_moves = plan.directory_moves.iter().map(|it| {
        json!({
            "topic": it.partition.topic,
            "partition": it.partition.partition.0,
            "broker": it.broker,
            "log_dir": it.to,
            "bytes": it.bytes
        })
    });
    let brokers = plan
        .loads
        .iter()
        .map(|(id, (before, after))| json!({"id": id, "before": before, "after": after}));

    json!({
        "version": 1,
        "partitions": Vec::from_iter(partitions),
        "directory_moves": Vec::from_iter(directory_moves),
        "elections": Vec::from_iter(plan.elections.iter().map(ToString::to_string)),
        "brokers": Vec::from_iter(brokers),
        "executed": is_executed,
    })
}
