//! The error of a statement that reads a view with a row that cannot be computed.

use std::time::Duration;

use headwater_host::AclOperation;
use headwater_sql::postgres::Condition;
use headwater_sql::{Completeness, Error, PersistentQuery, ViewFailures};
use tokio::time::Instant;

use super::Health;
use super::finding::{Code, Subject};
use crate::failure::Result;
use crate::persistent::catch_up::pause;
use crate::persistent::failed_rows::{completeness, error_of_row};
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
