//! Finds dead brokers that the metadata still lists as unfenced. The metadata is stale in this way
//! while there is no controller, and for one session timeout after a controller becomes active.

use std::time::Duration;

use headwater_health::View;

use crate::remote::connect;

/// The unfenced brokers that have not fetched from the quorum's leader, with their addresses.
pub fn unconfirmed_brokers(view: &View) -> Vec<(i32, String)> {
    let silent = view.members.iter().filter(|(_, it)| it.is_up && it.lag.is_none());
    silent.filter_map(|(id, it)| Some((*id, it.broker.as_ref()?.to_string()))).collect()
}

/// Returns the ids of the `brokers` that do not accept a connection. Blocks for up to `timeout`.
pub fn unreachable(brokers: &[(i32, String)], timeout: Duration) -> Vec<i32> {
    std::thread::scope(|scope| {
        let probes: Vec<_> = brokers
            .iter()
            .map(|(id, address)| {
                scope.spawn(move || connect(address, timeout).is_err().then_some(*id))
            })
            .collect();
        probes
            .into_iter()
            .filter_map(|probe| probe.join().expect("connecting does not panic"))
            .collect()
    })
}
