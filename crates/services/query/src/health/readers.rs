//! What SELECT and REFRESH MATERIALIZED VIEW wait for, and their errors and warnings.

use std::cell::LazyCell;
use std::sync::Arc;
use std::time::Duration;

use headwater_sql::{Collection, Host, Input, PersistentQuery, SKIP_IN_SESSION, WarningCode};
use headwater_streams_formats::CutGap;
use tokio::time::{Instant, sleep, sleep_until, timeout_at};

use super::audience::Audience;
use super::finding::{Code, Evidence, Finding, Severity, Subject};
use super::rules::is_gap_in;
use super::scope::{Depth, Scope, Target};
use super::{Health, collect, failed_rows};
use crate::catalog::State;
use crate::failure::{Failure, Result};
use crate::persistent::backlog;
use crate::persistent::catch_up::{CatchUp, Goal};
use crate::persistent::lineage::Lineage;
use crate::server::Call;
use crate::server::recent::RecentChecks;

const STOP_CHECK_INTERVAL: Duration = Duration::from_millis(250);
const PUSH_CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// How long a wait outlasts a stopped source or a failed query. Their statuses change only some time
/// after RESUME, and a query restarts by itself after a temporary error.
const REFRESH_GRACE: Duration = Duration::from_secs(5);
const SELECT_GRACE: Duration = Duration::from_secs(2);

async fn current_state(call: &Call) -> Result<Arc<State>> {
    Ok(call.server.denials.apply(call.server.catalog().await?.current()))
}

async fn check<'a>(
    call: &Call,
    state: &'a State,
    input: &'a Collection,
    depth: Depth,
) -> Health<'a> {
    Health::check(&call.server, call.authorization.as_ref(), Scope::of_input(state, input), depth)
        .await
}

/// The summary of a finding that affects `table`, and where its details are.
fn explain(finding: &Finding<'_>, table: &Target<'_>, audience: &Audience) -> String {
    let advice = match finding.subject {
        Subject::Query(_) => "See SHOW QUERIES.",
        Subject::Connector(_) => "See SHOW SOURCES.",
    };
    format!("{} {advice}", audience.summary(finding, Some(table)))
}

/// Ends with the explanation once something upstream of `table` has stopped, so that waiting is
/// useless.
async fn until_stopped(call: &Call, table: &Collection, grace: Duration) -> Result<String> {
    let mut running_at = Instant::now();
    loop {
        let state = current_state(call).await?;
        let health = check(call, &state, table, Depth::STOPS).await;
        for target in &health.scope.targets {
            let mut stops = Vec::from_iter(health.delays(target));
            stops.retain(|finding| finding.severity == Severity::Stopped);
            if stops.is_empty() {
                running_at = Instant::now();
            }

            let has_lasted = running_at.elapsed() > grace;
            stops.retain(|it| {
                has_lasted || matches!(it.code, Code::QueryPaused | Code::QueryDenied)
            });
            if let Some(stop) = stops.first() {
                return Ok(explain(stop, target, &Audience::of(call, &health).await));
            }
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

/// Waits until the queries behind `input` have computed their backlog and have passed a record at which
/// they had stopped, or something upstream has stopped, which [`check_input`] then reports. Fails if
/// `deadline` comes first.
pub(crate) async fn await_backlog(
    call: &Call,
    state: &State,
    input: &Collection,
    deadline: Instant,
    host: &dyn Host,
) -> Result<()> {
    let queries = backlog::unfinished(&call.server, state, input);
    if queries.is_empty() {
        return Ok(());
    }

    call.require_select(state, input).await?;
    // A stream is no target of a health check.
    let has_failed = |query: &&PersistentQuery| {
        let instance = call.server.persistent.get(&state.application(&query.id));
        instance.is_some_and(|it| it.error.is_some() && it.is_error_permanent)
    };
    let until_failed = async {
        while !queries.iter().any(has_failed) {
            sleep(STOP_CHECK_INTERVAL).await;
        }
    };
    let is_complete = tokio::select! {
        biased;
        () = until_failed => return Ok(()),
        outcome = Box::pin(backlog::await_all(call, state, &queries, deadline)) => outcome?,
        stop = Box::pin(until_stopped(call, input, SELECT_GRACE)) => stop.map(|_| true)?,
        () = call.server.context.until_stopping() => return Err(Failure::unavailable("The server is stopping.")),
    };

    // A query can also have stopped on another server during the wait.
    let (name, present) = (&input.name, current_state(call).await?);
    let has_stop =
        |it: &&&PersistentQuery| present.unfinished.stops.contains_key(&state.application(&it.id));
    let problem = match queries.iter().find(has_stop) {
        Some(query) if has_failed(query) => return Ok(()),
        Some(_) => format!(
            "{name} is incomplete, because a query that computes it has stopped, and has not passed \
             that place since. See SHOW QUERIES."
        ),
        None if is_complete => return Ok(()),
        None => format!(
            "{name} is still being built, so its rows would be incomplete: a query has not yet \
             computed the records that its input had when it was created."
        ),
    };
    if !host.skips_errors() {
        return Err(Failure::statement(format!(
            "{problem} To read the rows so far, {SKIP_IN_SESSION}"
        )));
    }
    host.warn(problem);
    Ok(())
}

/// The warnings for a reader of `table`: one about its build, one about the worst of its other
/// `delays`, and one about its topic.
pub(super) fn warnings<'a>(
    delays: impl Iterator<Item = &'a Finding<'a>>,
    table: &Target<'_>,
    audience: &Audience,
) -> Vec<String> {
    let name = &table.collection.name;
    let (mut building, mut outdated, mut damaged) = (None, None, None);
    // A switch is a lag, of which a reader gets no warning either.
    for finding in delays.filter(|it| it.code != Code::Switching) {
        let explanation = || explain(finding, table, audience);
        if finding.code == Code::TopicDamaged {
            damaged.get_or_insert_with(|| audience.details(finding));
        } else if finding.severity == Severity::Building {
            building.get_or_insert_with(|| {
                format!(
                    "{name} is still being built, so its rows may be incomplete. {}",
                    explanation()
                )
            });
        } else {
            outdated.get_or_insert_with(|| {
                format!("The rows of {name} may be out of date. {}", explanation())
            });
        }
    }
    [building, outdated, damaged].into_iter().flatten().collect()
}

/// Fails a SELECT if one of its inputs is still being built, lacks a row that cannot be computed, or
/// has a query that has stopped. Warns it of what else is wrong with that input, other than a lag.
pub(crate) async fn check_input(
    call: &Call,
    state: &State,
    input: &Input,
    host: &dyn Host,
) -> Result<()> {
    if !host.skips_errors() {
        failed_rows::require_no_stop(call, state, &input.source, false).await?;
    }
    let depth = match call.extensions.get::<RecentChecks>() {
        _ if input.bounds.keys.is_some() || input.index.is_some() => Depth::LOOKUP,
        Some(_) => Depth::REPEATED_SCAN,
        None => Depth::SCAN,
    };
    let (health, name) = (check(call, state, &input.source, depth).await, &input.source.name);
    warn_of(call, &health, name, host).await?;

    require_built(state, &input.source, host)
}

pub(crate) fn require_built(state: &State, input: &Collection, host: &dyn Host) -> Result<()> {
    if !host.skips_errors() && is_building(state, input) {
        return Err(Failure::statement(format!(
            "{} is still being built, so its rows would be incomplete. SHOW VIEWS and SHOW SOURCES \
             have the reason. To read the rows so far, {SKIP_IN_SESSION}",
            input.name
        )));
    }
    Ok(())
}

/// Fails a push query if one of its inputs holds back its results because of a row that cannot be
/// computed, or has a query that has stopped. It would otherwise look as if nothing changed.
pub(crate) async fn require_flowing(call: &Call, inputs: &[Input], host: &dyn Host) -> Result<()> {
    let state = current_state(call).await?;
    for Input { source, .. } in inputs.iter().filter(|_| !host.skips_errors()) {
        if !Lineage::of(&state, &source.topic).queries.is_empty() {
            failed_rows::require_no_stop(call, &state, source, true).await?;
            let health = check(call, &state, source, Depth::LOOKUP).await;
            failed_rows::require_none(call, &health, &source.name).await?;
        }
    }
    Ok(())
}

/// Why the rows of a relation may be those of no state that its database had.
#[derive(Clone)]
pub(crate) struct Gap {
    /// Whether it is expected to end by itself.
    pub is_being_repaired: bool,
    pub explanation: String,
}

/// Whether a gap of the source concerns a table from which the relation in `topic` is computed.
pub(crate) fn concerns<'a>(state: &'a State, topic: &'a str) -> impl Fn(&CutGap) -> bool {
    let tables = LazyCell::new(move || Lineage::of(state, topic).tables);
    move |gap| tables.iter().any(|it| is_gap_in(*it, (&gap.subject_type, &gap.subject)))
}

/// The worst gap among the captured tables from which `table` is computed, as of a second ago.
pub(crate) async fn known_gap(call: &Call, table: &Collection) -> Result<Option<Gap>> {
    let state = current_state(call).await?;
    if Lineage::of(&state, &table.topic).tables.is_empty() {
        return Ok(None);
    }

    let health = check(call, &state, table, Depth::LOOKUP).await;
    let Some(target) = health.scope.targets.first() else { return Ok(None) };
    let gaps = health.delays(target).filter_map(|finding| match finding.code {
        Code::StoppedTable | Code::OpenGap => Some((false, finding)),
        Code::RepairingGap | Code::BeforeEndOfGap | Code::Snapshot => Some((true, finding)),
        _ => None,
    });
    let Some((is_being_repaired, finding)) = gaps.min_by_key(|it| it.0) else { return Ok(None) };
    let explanation = explain(finding, target, &Audience::of(call, &health).await);
    Ok(Some(Gap { is_being_repaired, explanation }))
}

/// Ends with the error of [`require_flowing`]. A failed request proves nothing about the inputs.
pub(crate) async fn until_failed(call: &Call, inputs: &[Input], host: &dyn Host) -> Failure {
    loop {
        sleep(PUSH_CHECK_INTERVAL).await;
        match require_flowing(call, inputs, host).await {
            Err(failure) if !failure.status().is_server_error() => return failure,
            _ => {}
        }
    }
}

async fn warn_of(call: &Call, health: &Health<'_>, name: &str, host: &dyn Host) -> Result<()> {
    if !host.skips_errors() {
        failed_rows::require_none(call, health, name).await?;
    }

    // The reader may not be allowed to see a query's expressions, which its warnings quote.
    let writers = &health.scope.queries;
    for finding in &health.findings {
        let is_of_writer = writers.iter().any(|it| finding.subject.is(Subject::Query(it)));
        host.warn(match &finding.evidence {
            _ if finding.code == Code::LeavesOutRows => {
                format!(
                    "{name} or a view that it reads cannot compute some rows. See SHOW QUERIES."
                )
            }
            Evidence::Warning(it) if is_of_writer && it.latest_ms.is_some() => format!(
                "A query that writes {name} has warnings about its results. See SHOW QUERIES."
            ),
            Evidence::Warning(it) if is_of_writer && it.code == WarningCode::WindowsWaiting => {
                it.message.clone()
            }
            _ => continue,
        });
    }

    for table in health.scope.targets.iter().filter(|it| health.delays(it).next().is_some()) {
        let audience = Audience::of(call, health).await;
        warnings(health.delays(table), table, &audience).into_iter().for_each(|it| host.warn(it));
    }
    Ok(())
}

/// Catches up, and does so again while a table is stopped or being repaired, because its source
/// catches up without that table's changes.
async fn until_complete(call: &Call, view: &Collection) -> Result<()> {
    let (server, authorization) = (&call.server, call.authorization.as_ref());
    let lacks_changes = |it: &Finding<'_>| {
        matches!(it.code, Code::StoppedTable | Code::RepairingGap | Code::BeforeEndOfGap)
    };

    loop {
        CatchUp { server, authorization, goal: Goal::Refresh }.run(&view.name).await?;

        // The cached facts may be from before a source was resumed or a gap was repaired.
        collect::forget(server);
        let state = current_state(call).await?;
        let health = check(call, &state, view, Depth::REFRESH).await;
        if !health.scope.targets.iter().flat_map(|it| health.delays(it)).any(lacks_changes) {
            return Ok(());
        }
        sleep(STOP_CHECK_INTERVAL).await;
    }
}

/// Waits until `view` includes everything that was committed before the call.
pub(crate) async fn refresh(
    call: &Call,
    view: &Collection,
    deadline: Instant,
    host: &dyn Host,
) -> Result<()> {
    let (server, name) = (&call.server, &view.name);
    tokio::select! {
        outcome = timeout_at(deadline, until_complete(call, view)) => outcome.map_err(|_| {
            Failure::unavailable(format!(
                "The view {name} has not caught up in time, and continues to do so. SHOW VIEWS has \
                 its state. Try again."
            ))
        })??,
        stop = until_stopped(call, view, REFRESH_GRACE) => {
            return Err(Failure::statement(format!("The view {name} cannot catch up. {}", stop?)));
        }
        () = server.context.until_stopping() => {
            return Err(Failure::unavailable("The server is stopping."));
        }
    }

    let state = current_state(call).await?;
    let mut health = check(call, &state, view, Depth::REFRESH).await;
    // The sources have just proved more than their statuses on other workers may say yet.
    health.findings.retain(|it| !matches!(it.code, Code::SourceBehind | Code::SourceStarting));
    warn_of(call, &health, name, host).await
}
