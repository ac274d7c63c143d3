//! The error of a statement that reads a view with a row that cannot be computed, or the results of
//! a query that has stopped at a record.

use std::time::Duration;

use headwater_host::AclOperation;
use headwater_sql::postgres::Condition;
use headwater_sql::{
    Collection, Completeness, Error, PersistentQuery, SKIP_IN_SESSION, ViewFailures,
};
use tokio::time::Instant;

use super::Health;
use super::audience::disclose;
use super::collect::of_instance;
use super::facts::QueryFacts;
use super::finding::{Code, Subject};
use crate::catalog::State;
use crate::failure::Result;
use crate::persistent::catch_up::pause;
use crate::persistent::failed_rows::{completeness, error_of_row};
use crate::persistent::lineage::{Lineage, view_of};
use crate::server::Call;

/// How long a failure must last. A row can fail only until its partner in a join has been read.
const GRACE: Duration = Duration::from_millis(500);

/// Fails unless the views from which `name` is computed have all their rows.
pub(super) async fn require_none(call: &Call, health: &Health<'_>, name: &str) -> Result<()> {
    let began = Instant::now();
    for finding in health.findings.iter().filter(|it| it.code == Code::FailedRows) {
        let Subject::Query(query) = finding.subject else { continue };
        if !health.scope.targets.iter().any(|target| finding.affects(target)) {
            continue;
        }

        let application = health.scope.state.application(&query.id);
        while let (Completeness::Failed(failures), _) =
            completeness(&call.server, &application).await?
        {
            if began.elapsed() >= GRACE {
                return Err(explain(call, name, query, &application, failures).await?.into());
            }
            pause(began).await;
        }
    }
    Ok(())
}

/// Fails if `input` lacks results for good, because a query has stopped at a record. A view that was
/// complete before keeps that state instead, and its readers get a warning unless they need changes.
pub(super) async fn require_no_stop(
    call: &Call,
    state: &State,
    input: &Collection,
    needs_changes: bool,
) -> Result<()> {
    for query in Lineage::of(state, &input.topic).queries {
        let was_complete = view_of(query).is_some_and(|it| !state.builds.contains_key(&it.name));
        if was_complete && !needs_changes || query.paused {
            continue;
        }

        let QueryFacts { error, failed_record, .. } = of_instance(&call.server, state, query);
        // The result of a closed window has no record, and neither has one that a broker refuses.
        let instance = call.server.persistent.get(&state.application(&query.id));
        let stays_stopped =
            !query.plan.is_view() && instance.is_some_and(|it| it.is_error_permanent);
        if let Some(error) = error.filter(|_| failed_record.is_some() || stays_stopped) {
            let message = format!(
                "{} is incomplete, because a query that computes it has stopped. {} To read the rows \
                 so far, {SKIP_IN_SESSION}",
                input.name,
                disclose(call, query, error).await
            );
            return Err(Error::new(message).with_cause(Condition::UnusableRecord).into());
        }
    }
    Ok(())
}

/// The error quotes the view's expression and a row of its inputs, which its reader may not see.
async fn explain(
    call: &Call,
    name: &str,
    query: &PersistentQuery,
    application: &str,
    ViewFailures { count, example }: ViewFailures,
) -> Result<Error> {
    let without_kind = |message: &str| Error::new(message).with_cause(Condition::UnusableRecord);

    let topics = Vec::from_iter(query.plan.sources().into_iter().map(|it| it.topic.as_str()));
    if call.caller.may_on_topics(AclOperation::Read, &topics).await?.contains(&false) {
        return Ok(without_kind(&format!(
            "{name} or a view that it reads cannot compute some rows, and continues when they \
             change. Their error is shown to users who may read that view's inputs."
        )));
    }

    let view = query.owner.as_deref().unwrap_or(name);
    let error = error_of_row(&call.server, application).await?;
    let error = error.unwrap_or_else(|| without_kind("The processing log has the reason."));
    let message = format!(
        "The view {view} cannot compute {example}: {error} Such rows: {count}. The view continues \
         when they change."
    );
    Ok(Error { message, ..error })
}
