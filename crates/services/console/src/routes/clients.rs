//! Collects the clients' metrics from all brokers, with the user's permissions.

use std::time::Duration;

use axum::Json;
use axum::extract::Query;
use headwater_base::extensions::client_report;
use headwater_base::{AclOperation, Resource};
use headwater_client::Admin;
use headwater_client::admin::{ConfigResource, ResourceType};
use headwater_client::messages::describe_configs_response::DescribeConfigsResourceResult as Entry;

use crate::api::*;
use crate::console::Call;
use crate::error::Result;
use crate::kafka::{Kafka, concurrently, only};

/// How long one broker may delay the page.
const BROKER_TIMEOUT: Duration = Duration::from_secs(10);

/// KIP-714 requires these metrics of every client.
const LATENCIES: [&str; 2] = [
    "kafka_client_producer_node_request_latency_avg",
    "kafka_client_consumer_node_request_latency_avg",
];

pub(super) async fn list(call: Call, Query(query): Query<ClientsQuery>) -> Result<Json<Clients>> {
    let metadata = call.kafka.metadata(Some(Vec::new())).await?;
    let brokers: Vec<_> = metadata.brokers.iter().map(|broker| broker.node_id).collect();
    let read = |broker| {
        let report = read_report(call.kafka.clone(), broker, query.instance.clone());
        async move { (broker, tokio::time::timeout(BROKER_TIMEOUT, report).await) }
    };

    let mut all = Clients::default();
    for (broker, report) in concurrently(brokers, read).await {
        match report {
            Ok(Ok(entries)) if entries.is_empty() => all.disabled_brokers.push(broker),
            Ok(Ok(entries)) => add_report(&mut all, broker, entries, query.instance.as_deref()),
            Ok(Err(error)) if error.kind == ErrorKind::Forbidden => return Err(error),
            Ok(Err(_)) | Err(_) => all.unread_brokers.push(broker),
        }
    }

    // A client that has turned to another broker is known to both for a while.
    let identity = |it: &ClientInstance| (it.instance_id.clone(), it.user.clone());
    all.clients.sort_by_cached_key(|it| (identity(it), it.push_age_ms as u64));
    all.clients.dedup_by_key(|it| identity(it));
    all.clients.sort_by(|a, b| a.client_id.cmp(&b.client_id));
    Ok(Json(all))
}

async fn read_report(kafka: Kafka, broker: i32, instance: Option<String>) -> Result<Vec<Entry>> {
    let resource = ConfigResource::new(ResourceType::Broker, &broker.to_string());
    let mut keys = vec![client_report::KEY.to_owned()];
    keys.extend(LATENCIES.map(str::to_owned).into_iter().chain(instance));

    let work = async move |admin: &Admin| {
        only(admin.describe_configs(vec![(resource, Some(keys))], true, false).await)
    };
    kafka.run_as((AclOperation::DescribeConfigs, Resource::Cluster), work).await
}

fn add_report(all: &mut Clients, broker: i32, entries: Vec<Entry>, selected: Option<&str>) {
    for Entry { name, value, synonyms, .. } in entries {
        let value = value.and_then(|text| text.parse::<f64>().ok()).filter(|it| it.is_finite());
        let labels: Vec<_> =
            synonyms.into_iter().map(|it| (it.name, it.value.unwrap_or_default())).collect();

        if name == client_report::DROPPED {
            all.dropped += value.unwrap_or_default();
        } else if name == client_report::CLIENT {
            all.clients.push(client(broker, value.unwrap_or_default(), &labels));
        } else if let Some(client) = all.clients.last_mut() {
            if LATENCIES.contains(&name.as_str()) {
                client.latency_ms = client.latency_ms.into_iter().chain(value).reduce(f64::max);
            }
            if selected == Some(client.instance_id.as_str()) {
                client.metrics.push(ClientMetric { name, labels, value });
            }
        }
    }
}

fn client(broker: i32, push_age_ms: f64, labels: &[(String, String)]) -> ClientInstance {
    let find = |name: &str| labels.iter().find(|(key, _)| key == name).map(|it| it.1.clone());
    let text = |name: &str| find(name).unwrap_or_default();

    ClientInstance {
        instance_id: text("client_instance_id"),
        client_id: text("client_id"),
        user: text("user"),
        software: format!("{} {}", text("client_software_name"), text("client_software_version")),
        address: text("client_source_address"),
        group: find("group_id"),
        broker,
        push_age_ms,
        latency_ms: None,
        metrics: Vec::new(),
    }
}
