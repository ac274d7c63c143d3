//! What SELECT and REFRESH MATERIALIZED VIEW wait for, and their warnings.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use headwater_host::AclOperation;
use headwater_host::platform::sql::FreshnessState;
use headwater_sql::{Collection, Host};
use tokio::time::{Instant, sleep, sleep_until, timeout_at};

use super::catch_up::{CatchUp, Goal};
use super::ended_gaps;
use super::lineage::{BEFORE_END_OF_GAP, Finding, Lineage, SPLIT_COMMIT, Subject};
use crate::catalog::State;
use crate::failure::{Failure, Result};
use crate::server::Call;

const STOP_CHECK_INTERVAL: Duration = Duration::from_millis(250);
/// How long a wait outlasts a stopped source or a failed query. Their statuses change only some time
/// after RESUME, and a query restarts by itself after a temporary error.
const REFRESH_GRACE: Duration = Duration::from_secs(5);
const SELECT_GRACE: Duration = Duration::from_secs(2);

async fn current_state(call: &Call) -> Result<Arc<State>> {
    Ok(call.server.denials.apply(call.server.catalog().await?.current()))
}

async fn findings(call: &Call, state: &State, table: &Collection) -> Vec<Finding> {
    Lineage::of(state, &table.topic).findings(&call.server, call.authorization.as_ref()).await
}

/// The cause of a finding about `table` and the advice, with only the names that the caller may see.
async fn explain(call: &Call, state: &State, table: &Collection, finding: &Finding) -> String {
    let topics = Vec::from_iter(finding.topics.iter().map(String::as_str));
    let allowed = call.may_on_listed_topics(AclOperation::Describe, &topics).await;
    let visible = match allowed.is_ok_and(|allowed| !allowed.contains(&false)) {
        true => finding.topics.iter().cloned().collect(),
        false => BTreeSet::new(),
    };

    let own_id = state.catalog.materializer(&table.name).map_or("", |query| &query.id);
    format!("{} {}", finding.cause(own_id, &visible), finding.advice())
}

/// Returns the finding once something upstream of `table` has stopped, so that waiting is useless.
async fn until_stopped(call: &Call, table: &Collection, grace: Duration) -> Result<Finding> {
    let mut running_at = Instant::now();
    loop {
        let state = current_state(call).await?;
        let is_paused = |finding: &Finding| match &finding.subject {
            Subject::Query(id) => state.catalog.query(id).is_some_and(|query| query.paused),
            Subject::Source(_) => false,
        };

        let mut stops = findings(call, &state, table).await;
        stops.retain(|finding| finding.state == FreshnessState::Stopped);
        if stops.is_empty() {
            running_at = Instant::now();
        }
        let has_lasted = running_at.elapsed() > grace;
        if let Some(stop) = stops.into_iter().find(|stop| has_lasted || is_paused(stop)) {
            return Ok(stop);
        }
        sleep(STOP_CHECK_INTERVAL).await;
    }
}

/// Whether `table` is computed from a view or captured table that is being built, or is one.
pub(crate) fn is_building(state: &State, table: &Collection) -> bool {
    !state.builds.is_empty() && Lineage::of(state, &table.topic).is_building()
}

/// Waits until `table` is built, something upstream has stopped, or `deadline` has passed.
pub(crate) async fn await_build(call: &Call, table: &Collection, deadline: Instant) -> Result<()> {
    let mut states = call.server.catalog().await?.subscribe();
    let until_built = async { states.wait_for(|state| !is_building(state, table)).await.is_ok() };

    tokio::select! {
        _ = until_built => Ok(()),
        () = sleep_until(deadline) => Ok(()),
        stop = until_stopped(call, table, SELECT_GRACE) => stop.map(drop),
        () = call.server.context.until_stopping() => Err(Failure::unavailable("The server is stopping.")),
    }
}

/// Warns the reader of a table that is incomplete, or that lacks changes for another reason than a
/// query's lag.
pub(crate) async fn warn(call: &Call, state: &State, table: &Collection, host: &dyn Host) {
    let name = &table.name;
    let own_query = state.catalog.materializer(name).map(|query| Subject::Query(query.id.clone()));
    let (building, mut others): (Vec<_>, Vec<_>) = (findings(call, state, table).await.into_iter())
        .partition(|finding| finding.state == FreshnessState::Building);

    if let Some(finding) = building.first() {
        let explanation = explain(call, state, table, finding).await;
        host.warn(format!(
            "{name} is still being built, so its rows may be incomplete. {explanation}"
        ));
    }

    // The choice between the table's state and its topic reports a stop of its own query.
    others.retain(|finding| {
        Some(&finding.subject) != own_query.as_ref()
            || [SPLIT_COMMIT, BEFORE_END_OF_GAP].contains(&finding.condition)
    });
    if let Some(finding) = others.first() {
        let explanation = explain(call, state, table, finding).await;
        host.warn(format!("The rows of {name} may be out of date. {explanation}"));
    }
}

/// Why the rows of a sink's input may be out of date, for another reason than its build or a lag.
pub(crate) async fn upstream_problem(
    call: &Call,
    state: &State,
    input: &Collection,
) -> Option<String> {
    let findings = findings(call, state, input).await;
    let finding = findings.iter().find(|finding| finding.state != FreshnessState::Building)?;
    let explanation = explain(call, state, input, finding).await;
    Some(format!("The rows of {} may be out of date. {explanation}", input.name))
}

/// Waits until `view` includes everything that was committed before the call.
pub(crate) async fn refresh(
    call: &Call,
    view: &Collection,
    deadline: Instant,
    host: &dyn Host,
) -> Result<()> {
    let (server, name) = (&call.server, &view.name);
    let catch_up =
        CatchUp { server, authorization: call.authorization.as_ref(), goal: Goal::Refresh };

    tokio::select! {
        outcome = timeout_at(deadline, catch_up.run(name)) => outcome.map_err(|_| {
            Failure::unavailable(format!(
                "The view {name} has not caught up in time, and continues to do so. SHOW VIEWS has \
                 its state. Try again."
            ))
        })??,
        stop = until_stopped(call, view, REFRESH_GRACE) => {
            let explanation = explain(call, &*current_state(call).await?, view, &stop?).await;
            return Err(Failure::statement(format!("The view {name} cannot catch up. {explanation}")));
        }
        () = server.context.until_stopping() => {
            return Err(Failure::unavailable("The server is stopping."));
        }
    }

    // The cached statuses may be from before a source was resumed or a gap was repaired.
    server.connector_statuses.forget();
    ended_gaps::forget_waits(server);
    warn(call, &*current_state(call).await?, view, host).await;
    Ok(())
}
