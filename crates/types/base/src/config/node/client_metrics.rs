//! A broker's settings for the metrics that clients push (KIP-714).

use super::NodeConfig;

/// The limits of client metrics.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClientMetricsConfig {
    /// `headwater.client.metrics.series.max`.
    pub max_series: usize,
    /// `telemetry.max.bytes`.
    pub max_push_bytes: usize,
}

impl NodeConfig {
    /// The limits of client metrics, if `headwater.client.metrics.enable` is set.
    #[must_use]
    pub fn client_metrics(&self) -> Option<ClientMetricsConfig> {
        self.values.boolean("headwater.client.metrics.enable").then(|| ClientMetricsConfig {
            max_series: self.values.size("headwater.client.metrics.series.max"),
            max_push_bytes: self.values.size("telemetry.max.bytes"),
        })
    }
}
