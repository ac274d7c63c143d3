//! Scrapes the metrics endpoints of Headwater nodes for data that the Kafka protocol does not
//! provide.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::{Duration, Instant};

use axum::body::Bytes;
use axum::http::{Request, header};
use headwater_health::Samples;
use headwater_host::Context;
use headwater_runtime::sync::lock;

use crate::api::Rebalance;
use crate::kafka::concurrently;

const TIMEOUT: Duration = Duration::from_secs(5);
const PRODUCE_TIME: &str = "kafka_network_requestmetrics_totaltimems";
const NODE_INFO: &str = "headwater_info";
const REBALANCE_TIME: &str = "headwater_group_rebalance_time_ms";
const BYTES_IN: &str = "kafka_server_brokertopicmetrics_bytesin_total";
const BYTES_OUT: &str = "kafka_server_brokertopicmetrics_bytesout_total";
const USED_METRICS: [&str; 5] = [PRODUCE_TIME, NODE_INFO, REBALANCE_TIME, BYTES_IN, BYTES_OUT];

/// Where a node serves its metrics.
#[derive(Clone)]
pub struct MetricsEndpoint {
    /// The URL of the metrics endpoint, with or without the `/metrics` path.
    pub url: String,
    pub token: Option<String>,
}

/// One node's throughput and produce latency, from the last scrape of its metrics endpoint.
#[derive(Clone)]
pub(crate) struct NodeFigures {
    endpoint: MetricsEndpoint,
    scraped: Instant,
    totals: [f64; 2],
    /// The node's incoming and outgoing bytes per second since the previous metrics scrape.
    pub(crate) rates: Option<[f64; 2]>,
    /// The median and 99th percentile of produce latency, if there were recent produce requests.
    pub(crate) produce_ms: [Option<f64>; 2],
}

pub(crate) struct Metrics {
    context: Context,
    local_nodes: fn(&str) -> Vec<MetricsEndpoint>,
    /// The scraped metrics by node id; `None` before the first scrape.
    nodes: Mutex<Option<BTreeMap<i32, NodeFigures>>>,
}

impl Metrics {
    pub(crate) fn new(context: &Context, local_nodes: fn(&str) -> Vec<MetricsEndpoint>) -> Self {
        Self { context: context.clone(), local_nodes, nodes: Mutex::default() }
    }

    /// Returns each node's metrics from the last scrape, scraping first if there has been none.
    pub(crate) async fn nodes(&self, cluster_id: &str) -> BTreeMap<i32, NodeFigures> {
        let known = lock(&self.nodes).clone();
        match known {
            Some(nodes) => nodes,
            None => self.scrape(cluster_id).await,
        }
    }

    /// Scrapes the nodes' metrics endpoints, skipping those that do not respond or belong to
    /// another cluster.
    pub(crate) async fn scrape(&self, cluster_id: &str) -> BTreeMap<i32, NodeFigures> {
        let find = self.local_nodes;
        let id = cluster_id.to_owned();
        let mut endpoints =
            tokio::task::spawn_blocking(move || find(&id)).await.unwrap_or_default();
        let urls = self.context.settings().list("metrics.urls");
        let token = self.context.settings().text("metrics.token");
        endpoints.extend(
            urls.iter()
                .map(|url| MetricsEndpoint { url: url.clone(), token: token.map(str::to_owned) }),
        );
        let read = |endpoint| {
            let context = self.context.clone();
            let cluster_id = cluster_id.to_owned();
            async move { figures(&get(&context, &endpoint, "/metrics").await?, endpoint, &cluster_id) }
        };
        let mut nodes: BTreeMap<_, _> =
            concurrently(endpoints, read).await.into_iter().flatten().collect();
        let mut known = lock(&self.nodes);
        for (id, node) in &mut nodes {
            let Some(before) = known.as_ref().and_then(|known| known.get(id)) else { continue };
            let seconds = node.scraped.duration_since(before.scraped).as_secs_f64().max(0.001);
            node.rates = Some(
                [0, 1].map(|index| (node.totals[index] - before.totals[index]).max(0.0) / seconds),
            );
        }
        known.insert(nodes).clone()
    }

    /// A group's recent rebalances, newest first; `None` if its coordinator has no known metrics
    /// endpoint.
    pub(crate) async fn rebalances(
        &self,
        cluster_id: &str,
        coordinator: i32,
        group: &str,
    ) -> Option<Vec<Rebalance>> {
        let node = self.nodes(cluster_id).await.remove(&coordinator)?;
        let samples = get(&self.context, &node.endpoint, "/rebalances").await?;
        let events = samples.of(REBALANCE_TIME).iter().rev();
        let events = events.filter(|(labels, _)| labels.get("group").is_some_and(|it| it == group));
        events
            .map(|(labels, time)| {
                Some(Rebalance { time: *time as i64, reason: labels.get("reason")?.clone() })
            })
            .collect()
    }
}

async fn get(context: &Context, endpoint: &MetricsEndpoint, path: &str) -> Option<Samples> {
    let base = endpoint.url.trim_end_matches('/').trim_end_matches("/metrics");
    let scheme = if base.contains("://") { "" } else { "http://" };
    let mut request = Request::get(format!("{scheme}{base}{path}"));
    if let Some(token) = &endpoint.token {
        request = request.header(header::AUTHORIZATION, format!("Bearer {}", token.trim()));
    }
    let response =
        tokio::time::timeout(TIMEOUT, context.peers().send(request.body(Bytes::new()).ok()?))
            .await
            .ok()?;
    let response = response
        .inspect_err(|error| tracing::debug!(%error, "cannot read a node's metrics"))
        .ok()?;
    response.status().is_success().then(|| parse_used(&String::from_utf8_lossy(response.body())))
}

/// Parses only the metrics that the console uses. The others have several lines for each partition.
fn parse_used(text: &str) -> Samples {
    let is_used = |line: &&str| USED_METRICS.iter().any(|name| line.starts_with(name));
    Samples::parse(&text.split_inclusive('\n').filter(is_used).collect::<String>())
}

fn figures(
    samples: &Samples,
    endpoint: MetricsEndpoint,
    cluster_id: &str,
) -> Option<(i32, NodeFigures)> {
    samples.label(NODE_INFO, "cluster_id").filter(|id| *id == cluster_id)?;
    let quantile = |it| {
        samples
            .get(PRODUCE_TIME, &[("request", "Produce"), ("quantile", it)])
            .filter(|ms| ms.is_finite())
    };
    let totals = [BYTES_IN, BYTES_OUT].map(|name| samples.plain(name).unwrap_or(0.0));
    let produce_ms = ["0.50", "0.99"].map(quantile);
    let node = NodeFigures { endpoint, scraped: Instant::now(), totals, rates: None, produce_ms };
    Some((samples.label(NODE_INFO, "node_id")?.parse().ok()?, node))
}
