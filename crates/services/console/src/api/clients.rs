//! The clients that push their metrics to the brokers (KIP-714).
//!
//! | Route | Request | Response |
//! | --- | --- | --- |
//! | `GET /clients` | [`ClientsQuery`] | [`Clients`] |

use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct ClientsQuery {
    /// The client instance id for which all metrics are returned.
    pub instance: Option<String>,
}

#[derive(Clone, Debug, Default, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Clients {
    pub clients: Vec<ClientInstance>,
    /// The brokers that do not collect client metrics.
    pub disabled_brokers: Vec<i32>,
    /// The brokers that did not respond.
    pub unread_brokers: Vec<i32>,
    /// The data points that the brokers have dropped since they started.
    pub dropped: f64,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct ClientInstance {
    pub instance_id: String,
    pub client_id: String,
    pub user: String,
    pub software: String,
    pub address: String,
    pub group: Option<String>,
    /// The broker that received the last push.
    pub broker: i32,
    pub push_age_ms: f64,
    /// The mean request latency at the client's slowest broker.
    pub latency_ms: Option<f64>,
    pub metrics: Vec<ClientMetric>,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct ClientMetric {
    pub name: String,
    pub labels: Vec<(String, String)>,
    pub value: Option<f64>,
}
