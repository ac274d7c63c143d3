//! Scrapes a node's metrics.

use std::time::Duration;

use headwater_health::Samples;

use crate::failure::Failure;
use crate::remote::read;

/// Scrapes the metrics endpoint of the node at `address`.
pub fn get(address: &str, timeout: Duration) -> Result<Samples, Failure> {
    let samples = Samples::parse(&read(address, "/metrics", timeout)?);
    if samples.of("headwater_info").is_empty() {
        return Err(Failure(format!(
            "{address} serves metrics, but not those of a Headwater node"
        )));
    }
    Ok(samples)
}
