//! Builds the Kafka Connect section of the `/platform` status report. It lists the connectors of
//! all workers, with the same statuses as the REST API.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::body::Bytes;
use axum::http::{HeaderMap, Method, StatusCode, header};
use headwater_host::HttpError;
use headwater_host::platform::connect::{ActiveTopics, ExpandedConnector, Listing};
use headwater_host::platform::{Owned, Problem, ProblemKind, ServiceReport, SubjectKind};
use serde::de::DeserializeOwned;

use super::{Parameters, Result, connectors, status};
use crate::group;
use crate::instance::Instance;
use crate::java::{Call, JavaWorker};
use crate::worker::Worker;

const SERVICE: &str = "connect";
const TOPIC_SETTINGS: [&str; 3] =
    ["config.storage.topic", "status.storage.topic", "offset.storage.topic"];

pub(super) async fn collect(instance: Arc<Instance>) -> ServiceReport {
    let mut report = ServiceReport {
        topics: TOPIC_SETTINGS.into_iter().flat_map(|setting| owned(&instance, setting)).collect(),
        groups: owned(&instance, "group.id").into(),
        ..ServiceReport::default()
    };
    let owner = SubjectKind::Service.named(SERVICE);
    report.topics.push(Owned::exact(&instance.config.catalog_topic(), &owner));
    match instance.for_reading().await {
        Ok(None) => {}
        Ok(Some(worker)) => {
            add_native_connectors(&worker, &mut report).await;
            if let Some(java) = &instance.java
                && let Err(error) = add_java_connectors(&instance, java, &worker, &mut report).await
            {
                instance.java_connectors.send_modify(Listing::clear);
                report.problems.push(Problem::of_service(
                    SERVICE,
                    "cannot reach its Java connectors",
                    &error.message,
                ));
            }
        }
        Err(error) if instance.is_started() => {
            report.problems.push(Problem::of_service(SERVICE, "cannot start", &error.message))
        }
        Err(error) => report.error = Some(error.message),
    }
    report
}

/// The topic or group names that `setting` configures for this worker and for its Java worker.
fn owned(instance: &Instance, setting: &str) -> [Owned; 2] {
    let name = instance.config.text(setting);
    let of_java = instance.config.settings.with_prefix("java.worker.").remove(setting);
    let of_java = of_java.unwrap_or_else(|| format!("{name}-java"));
    [name, &of_java].map(|name| Owned::exact(name, &SubjectKind::Service.named(SERVICE)))
}

async fn add_native_connectors(worker: &Worker, report: &mut ServiceReport) {
    status::refresh(worker).await;
    for (name, stored) in worker.configs.table.read(|configs| configs.connectors.clone()) {
        let connector = ExpandedConnector {
            status: Some(status::of_connector(worker, &name, &stored, None)),
            info: Some(connectors::info(&worker.config, &name, &stored, &Parameters(Vec::new()))),
            lag: None,
        };
        let topics = worker.statuses.read(|statuses| statuses.topics.get(&name).cloned());
        report.add_connector(&connector, topics.unwrap_or_default());
    }

    let assignment = worker.assignment.borrow().clone();
    report.problems.retain(|it| {
        it.kind != ProblemKind::ConnectorUnassigned || !assignment.is_moving(&it.subject.name)
    });
    if let Some(refusal) = &assignment.refusal {
        report.problems.push(Problem::of_service(SERVICE, "cannot join its group", refusal));
    }

    if worker.config.is_distributed() {
        report.instances.extend(group::worker_ids(worker).await);
    }
}

async fn add_java_connectors(
    instance: &Instance,
    java: &JavaWorker,
    worker: &Worker,
    report: &mut ServiceReport,
) -> Result<()> {
    if java.names(worker).await?.is_empty() {
        instance.java_connectors.send_modify(Listing::clear);
        return Ok(());
    }
    let headers = HeaderMap::from_iter(
        instance.context.own_authorization().map(|it| (header::AUTHORIZATION, it)),
    );
    let mut listing: Listing =
        get(java, worker, &headers, "/connectors?expand=status&expand=info").await?;
    // Keep only the Java worker's connectors. The listing also has the native ones if this worker
    // forwarded the request to the leader.
    worker
        .configs
        .table
        .read(|configs| listing.retain(|name, _| !configs.connectors.contains_key(name)));
    instance.java_connectors.send_replace(listing.clone());

    for (name, connector) in listing {
        let path =
            format!("/connectors/{}/topics", headwater_service_client::percent_encode(&name));
        // Treat an error as an empty topic list, because topic tracking may be disabled.
        let mut used: BTreeMap<String, ActiveTopics> =
            get(java, worker, &headers, &path).await.unwrap_or_default();
        report.add_connector(&connector, used.remove(&name).unwrap_or_default().topics);
    }
    Ok(())
}

async fn get<T: DeserializeOwned>(
    java: &JavaWorker,
    worker: &Worker,
    headers: &HeaderMap,
    path: &str,
) -> Result<T> {
    let response = java
        .send(worker, Call { method: Method::GET, path, headers, body: Bytes::new() }, false)
        .await?;
    serde_json::from_slice(response.body()).map_err(|_| {
        let message = format!(
            "The response to {path} has the status {} and an unexpected body.",
            response.status()
        );
        HttpError::new(StatusCode::BAD_GATEWAY, message)
    })
}
