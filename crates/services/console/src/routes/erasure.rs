//! Erases a key, with the operation that `headwater topics erase-key` uses.

use std::time::Duration;

use axum::Json;
use axum::extract::Path;
use base64::prelude::{BASE64_STANDARD, Engine as _};
use headwater_base::{AclOperation, Resource};
use headwater_client::Admin;
use headwater_key_marks::requests::{CHANGED, NO_RECORDS};
use headwater_operations::erasure::{Plan, Spelling};

use super::sql::require_no_owner;
use crate::api::*;
use crate::console::Call;
use crate::error::Result;

/// How long each step waits for leaders or replicas. Together they fit into one HTTP request.
const STEP_TIMEOUT: Duration = Duration::from_secs(5);

/// Runs a step, whose refusals are whole sentences.
async fn run<T: Send + 'static>(
    call: &Call,
    topic: &str,
    step: impl AsyncFnOnce(&Admin) -> headwater_client::Result<T> + Send + 'static,
) -> Result<T> {
    let outcome = call.kafka.run(async move |admin: &Admin| Ok(step(admin).await)).await?;
    outcome.map_err(|error| {
        let mut described = ApiError::from(error.clone());
        if error.code().is_some() && !error.message().is_empty() {
            described.message = error.message().to_owned();
        }
        if error.is(CHANGED) || error.is(NO_RECORDS) {
            described.kind = ErrorKind::Conflict;
        }
        call.kafka.explain(described, AclOperation::Delete, Resource::Topic(topic))
    })
}

/// The plan for exactly this key, and a line if another spelling of it has records.
async fn plan(call: &Call, topic: &str, key: &str) -> Result<(Plan, Option<String>)> {
    call.kafka.require(&call.kafka.topic(topic).await?, AclOperation::Delete)?;
    let key =
        BASE64_STANDARD.decode(key).map_err(|_| ApiError::invalid("The key is not Base64."))?;
    let name = topic.to_owned();
    let find = async move |admin: &Admin| {
        let mut plans = Plan::of_spellings(admin, &name, &key, STEP_TIMEOUT).await?;
        let other = plans.pop_if(|it| it.spelling != Spelling::Given);
        let plan = match plans.pop() {
            Some(plan) => plan,
            None => Plan::new(admin, &name, &key, STEP_TIMEOUT).await?,
        };
        Ok((plan, other.and_then(|it| it.remainder())))
    };
    run(call, topic, find).await
}

fn amount_of(plan: &Plan) -> Option<String> {
    plan.status.erased_at.is_none().then(|| plan.amount())
}

pub(super) async fn preview(
    call: Call,
    Path(topic): Path<String>,
    Json(KeyToErase { key }): Json<KeyToErase>,
) -> Result<Json<ErasurePreview>> {
    let (plan, remainder) = plan(&call, &topic, &key).await?;
    let (version, amount) = (Int64(plan.status.version.cast_signed()), amount_of(&plan));

    let report = call.report().await.ok();
    let jobs = Vec::from_iter(report.iter().flat_map(|it| it.jobs()).cloned());
    let has_all_jobs =
        report.is_some_and(|it| !it.is_partial && it.services.iter().all(|it| it.error.is_none()));
    let list = async move |admin: &Admin| Ok(plan.unreached(admin, &jobs, has_all_jobs).await);
    let unreached = remainder.into_iter().chain(call.kafka.run(list).await?).collect();
    Ok(Json(ErasurePreview { version, amount, unreached }))
}

pub(super) async fn erase(
    call: Call,
    Path(topic): Path<String>,
    Json(EraseKey { key, version }): Json<EraseKey>,
) -> Result<Json<Erasure>> {
    let (plan, remainder) = plan(&call, &topic, &key).await?;
    require_no_owner(&call, &topic).await?;
    let version = u64::try_from(version.0).ok().filter(|it| *it < i64::MAX as u64);
    let version = version.ok_or_else(|| ApiError::invalid("No key has this version."))?;

    let (amount, erased) = (amount_of(&plan), plan.clone());
    let mark = match plan.status.erased_at {
        Some(mark) => mark,
        None => {
            let erase =
                async move |admin: &Admin| plan.erase(admin, Some(version), STEP_TIMEOUT).await;
            run(&call, &topic, erase).await?
        }
    };

    // The key is erased now, whatever becomes of this step.
    let wait = async move |admin: &Admin| Ok(erased.wait(admin, mark, STEP_TIMEOUT).await);
    let progress = call.kafka.run(wait).await.unwrap_or_default();
    let sentences = Vec::from_iter([progress.describe()].into_iter().chain(remainder));
    Ok(Json(Erasure { amount, is_complete: progress.is_complete(), progress: sentences.join(" ") }))
}
