//! `headwater connectors repair` and `acknowledge`: the two ways to end a connector's gaps.

use std::time::Duration;

use headwater_platform::connect::{ConnectorStatus, RunState};
use headwater_platform::gaps::{ConnectorGap, GapList, GapState};
use serde_json::json;

use super::text::{self, printable};
use super::{Worker, parse};
use crate::failure::Failure;

const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// Requests the repair of the gaps `ids`, or of all open ones. Returns false if one of them stays
/// open; unless `waits` is set, a requested repair counts as a success.
pub(super) fn repair(
    worker: &Worker,
    name: &str,
    ids: &[String],
    is_forced: bool,
    waits: bool,
) -> Result<bool, Failure> {
    let selected = select(worker, name, ids)?;
    for gap in selected.iter().filter(|gap| gap.is_repairable && gap.is_open()) {
        let path = ["connectors", name, "gaps", &gap.id, "repair"];
        worker.call("POST", &path, &format!("?force={is_forced}"), None)?;
    }

    let mut is_running = true;
    let gaps = loop {
        let mut gaps = list(worker, name)?;
        gaps.retain(|gap| selected.iter().any(|it| it.id == gap.id));
        if !waits || !is_running || gaps.iter().all(|gap| gap.state != GapState::Repairing) {
            break gaps;
        }

        std::thread::sleep(POLL_INTERVAL);
        is_running = can_repair(&parse(&worker.get(&["connectors", name, "status"], "")?)?);
    };

    let mut lines = describe(name, &gaps);
    if !is_running && gaps.iter().any(|gap| gap.state == GapState::Repairing) {
        lines += "The connector is not running. The repair continues when it runs again.\n";
    }

    // The summaries go to stderr, so that piped output keeps one line for each repaired gap.
    for summary in gaps.iter().filter_map(|gap| gap.repair_summary.as_deref()) {
        eprintln!("{}", printable(summary));
    }
    worker.format.print(&lines, &json!({"name": name, "gaps": gaps}))?;
    Ok(gaps.iter().all(|gap| !gap.is_open() || !waits && gap.state == GapState::Repairing))
}

/// Acknowledges the gaps `ids`, or all open ones.
pub(super) fn acknowledge(worker: &Worker, name: &str, ids: &[String]) -> Result<(), Failure> {
    let mut gaps = select(worker, name, ids)?;
    for gap in gaps.iter_mut().filter(|gap| gap.is_open()) {
        // The revision keeps an occurrence from ending that this command would not print.
        let path = ["connectors", name, "gaps", &gap.id, "acknowledge"];
        worker.call("POST", &path, &format!("?revision={}", gap.revision), None)?;
        gap.state = GapState::Acknowledged;
    }
    worker.format.print(&describe(name, &gaps), &json!({"name": name, "gaps": gaps}))
}

fn list(worker: &Worker, name: &str) -> Result<Vec<ConnectorGap>, Failure> {
    Ok(parse::<GapList>(&worker.get(&["connectors", name, "gaps"], "")?)?.gaps)
}

/// The gaps with these ids; without any, the open ones.
fn select(worker: &Worker, name: &str, ids: &[String]) -> Result<Vec<ConnectorGap>, Failure> {
    let mut gaps = list(worker, name)?;
    if let Some(id) = ids.iter().find(|id| gaps.iter().all(|gap| gap.id != **id)) {
        return Err(Failure(format!("Connector {name} has no gap {id}.")));
    }
    gaps.retain(|gap| if ids.is_empty() { gap.is_open() } else { ids.contains(&gap.id) });
    Ok(gaps)
}

/// Whether the connector's tasks run, or will without an operator.
fn can_repair(status: &ConnectorStatus) -> bool {
    let halted = [RunState::Failed, RunState::Paused, RunState::Stopped];
    status.runs().all(|run| !halted.contains(&run.state))
}

fn describe(name: &str, gaps: &[ConnectorGap]) -> String {
    if gaps.is_empty() {
        return format!("Connector {} has no open gaps.\n", printable(name));
    }

    let describe_gap = |gap: &ConnectorGap| {
        let summary = printable(&format!("gap {}: {}", gap.id, gap.cause));
        match gap.state {
            GapState::Repaired => format!("Repaired {summary}\n"),
            GapState::Acknowledged => format!("Acknowledged {summary}\n"),
            GapState::Open | GapState::Repairing => {
                format!("Still open:\n{}", text::gap(name, gap))
            }
        }
    };
    gaps.iter().map(describe_gap).collect()
}
