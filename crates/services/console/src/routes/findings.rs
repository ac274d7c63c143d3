//! The console route that runs the `headwater doctor` checks with the caller's permissions and
//! returns the findings.

use std::time::Duration;

use axum::Json;
use axum::extract::Query;
use headwater_base::{AclOperation, Resource};
use headwater_client::Admin;
use headwater_operations::doctor::{self, Examination};
use headwater_operations::{Error, Result as Outcome};

use crate::api::{ApiError, ErrorKind, Finding, FindingsQuery};
use crate::clock::now_ms;
use crate::console::Call;
use crate::error::Result;

/// How long the console's diagnostic checks observe the cluster: the shortest time in which they
/// can detect growing consumer lag.
const WATCH: Duration = Duration::from_secs(10);
const NEEDED: (AclOperation, Resource<'_>) = (AclOperation::Describe, Resource::Cluster);

fn unavailable(why: impl ToString) -> ApiError {
    ApiError::new(ErrorKind::Unavailable, why.to_string())
}

/// Runs one step of the `doctor` checks with the caller's admin client.
async fn step<T: Send + 'static>(
    call: &Call,
    work: impl AsyncFnOnce(&Admin) -> Outcome<T> + Send + 'static,
) -> Result<T> {
    let outcome = call.kafka.run_as(NEEDED, async move |admin: &Admin| match work(admin).await {
        Err(Error::Client(error)) => Err(error),
        outcome => Ok(outcome),
    });
    outcome.await?.map_err(unavailable)
}

pub(super) async fn list(
    call: Call,
    Query(query): Query<FindingsQuery>,
) -> Result<Json<Vec<Finding>>> {
    let examination =
        step(&call, async |admin: &Admin| Examination::begin(admin, now_ms).await).await?;
    if query.watch {
        tokio::time::sleep(WATCH).await;
    }
    let _sampling = call.console.examinations.acquire().await;
    let mut facts =
        step(&call, async move |admin: &Admin| examination.finish(admin, None, now_ms).await)
            .await?;
    let config = call.caller.clients().config()?.admin().config()?;
    let examine = move || facts.add_certificates(&config).map(|()| doctor::examine(&facts));
    let findings =
        tokio::task::spawn_blocking(examine).await.map_err(unavailable)?.map_err(unavailable)?;
    let shown = |doctor::Finding { check, title, evidence, advice, command }| Finding {
        check: check.to_owned(),
        title,
        evidence,
        advice,
        command,
    };
    Ok(Json(findings.into_iter().map(shown).collect()))
}
