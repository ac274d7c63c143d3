//! Executes ASSERT TOPIC and ASSERT SCHEMA, which let a SQL script wait for a topic or schema that
//! another program creates.

use std::time::Duration;

use axum::http::{Method, StatusCode};
use headwater_sql::{ErrorKind, Topics as _};
use tokio::time::Instant;

use super::quoted_message;
use crate::engine::registry_access;
use crate::failure::{ASSERTION_FAILED, Failure, Result};
use crate::ksql::entity::Entity;
use crate::server::{Call, path_segment};

const DEFAULT_TIMEOUT_MS: i64 = 1_000;
const MAX_TIMEOUT_MS: i64 = 600_000;
const INTERVAL: Duration = Duration::from_millis(100);

fn deadline(timeout_ms: Option<i64>) -> Instant {
    Instant::now()
        + Duration::from_millis(
            timeout_ms.unwrap_or(DEFAULT_TIMEOUT_MS).clamp(0, MAX_TIMEOUT_MS) as u64
        )
}

/// Pauses before the next attempt, or fails with the `message` after the deadline.
async fn wait_before_retry(deadline: Instant, message: String) -> Result<()> {
    if Instant::now() >= deadline {
        return Err(Failure::new(ASSERTION_FAILED, message));
    }
    tokio::time::sleep(INTERVAL).await;
    Ok(())
}

pub(super) async fn topic(
    call: &Call,
    topic: &str,
    exists: bool,
    (partitions, replicas): (Option<i32>, Option<i16>),
    timeout_ms: Option<i64>,
) -> Result<Entity> {
    let deadline = deadline(timeout_ms);
    loop {
        let described = tokio::task::block_in_place(|| call.describe(topic)).map_err(|error| {
            match error.kind {
                ErrorKind::Forbidden => Failure::from(error),
                _ => Failure::statement(error.message),
            }
        })?;
        let message = match described {
            None if !exists => break,
            None => format!("The topic {topic} does not exist."),
            Some(it)
                if exists
                    && partitions.unwrap_or(it.partitions) == it.partitions
                    && replicas.unwrap_or(it.replicas) == it.replicas =>
            {
                break;
            }
            Some(it) => format!(
                "The topic {topic} exists, with PARTITIONS={} and REPLICAS={}.",
                it.partitions, it.replicas
            ),
        };

        wait_before_retry(deadline, message).await?;
    }

    Ok(Entity::AssertTopic { topic_name: topic.to_owned(), exists })
}

pub(super) async fn schema(
    call: &Call,
    subject: Option<&str>,
    id: Option<i32>,
    exists: bool,
    timeout_ms: Option<i64>,
) -> Result<Entity> {
    let absent = || {
        Failure::statement("There is no Schema Registry. Set headwater.sql.schema.registry.url.")
    };

    let (urls, authorization) =
        registry_access(&call.server, call.authorization.clone()).ok_or_else(absent)?;
    let base = urls.split(',').next().unwrap_or_default().trim().trim_end_matches('/');
    let url = match id {
        Some(id) => format!("{base}/schemas/ids/{id}/subjects"),
        None => format!("{base}/subjects/{}/versions", path_segment(subject.unwrap_or_default())),
    };

    let deadline = deadline(timeout_ms);
    loop {
        let is_found =
            match call.server.send_as(authorization.as_ref(), Method::GET, &url, None).await? {
                (StatusCode::OK, list) => id.and(subject).is_none_or(|subject| {
                    list.as_array().is_some_and(|it| it.contains(&subject.into()))
                }),
                (StatusCode::NOT_FOUND, _) => false,
                (status, body) => {
                    return Err(Failure::http(
                        status,
                        format!("The registry refused the request: {}", quoted_message(&body)),
                    ));
                }
            };

        if is_found == exists {
            return Ok(Entity::AssertSchema { subject: subject.map(str::to_owned), id, exists });
        }
        wait_before_retry(
            deadline,
            if is_found { "The schema exists." } else { "The schema does not exist." }.to_owned(),
        )
        .await?;
    }
}
