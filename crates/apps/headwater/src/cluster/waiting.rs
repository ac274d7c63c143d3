//! Explains why a starting node is not ready yet.

use std::convert::Infallible;
use std::path::{Path, PathBuf};
use std::time::Duration;

use headwater_runtime::Runtime;
use headwater_runtime::sync::oneshot;

use crate::remote::connect;
use crate::storage::Membership;
use headwater_health::words::listed;

/// How long the controller listener of a voter may take to accept a connection.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);

/// The time after which the cause of a slow start is logged.
const EXPLAIN_AFTER: Duration = Duration::from_secs(3);

/// After a delay, logs once which voters a starting node is waiting for. The future never
/// completes; the caller drops it when the node is ready.
pub async fn log_cause(runtime: &Runtime, directory: PathBuf) -> Infallible {
    runtime.sleep(EXPLAIN_AFTER).await;
    let (sender, receiver) = oneshot::channel();
    // Check the voters on a separate thread, because reading the metadata log and connecting would
    // block the control core.
    let check = move || drop(sender.send(missing_majority(&directory)));
    if std::thread::Builder::new().name("waiting".to_owned()).spawn(check).is_ok()
        && let Ok(Some(cause)) = receiver.await
    {
        tracing::warn!("{cause}");
    }
    std::future::pending().await
}

/// Names the voters that the node in `directory` waits for, if no majority accepts connections.
pub fn missing_majority(directory: &Path) -> Option<String> {
    describe(&Membership::read(directory)?, |address| connect(address, CONNECT_TIMEOUT).is_ok())
}

fn describe(membership: &Membership, is_up: impl Fn(&str) -> bool) -> Option<String> {
    let others = membership.voters.iter().filter(|(id, _)| **id != membership.node_id);
    let (ids, addresses): (Vec<i32>, Vec<String>) =
        others.map(|(id, at)| (*id, at.to_string())).filter(|(_, at)| !is_up(at)).unzip();
    let voters = membership.voters.len();
    let needed = (voters / 2 + 1).saturating_sub(voters - ids.len());
    let which = match needed {
        _ if needed == 0 || ids.is_empty() => return None,
        1 => format!("voter {}", listed(&ids, "or")),
        _ => format!("{needed} of the voters {}", listed(&ids, "and")),
    };
    Some(format!(
        "Waiting for {which}: the quorum has no majority. No connection to {}.",
        addresses.join(", ")
    ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use headwater_health::address;

    #[test]
    fn only_a_missing_majority_is_reported() {
        let found = |node_id, up: &[&str]| {
            let voters = (1..=3).map(|id| (id, address("h", id))).collect();
            describe(&Membership { node_id, voters, ..Membership::default() }, |at| {
                up.contains(&at)
            })
        };
        let alone =
            "Waiting for voter 2 or 3: the quorum has no majority. No connection to h:2, h:3.";
        assert_eq!(found(1, &[]).as_deref(), Some(alone));
        assert_eq!(found(1, &["h:3"]), None);
        assert!(
            found(4, &[])
                .is_some_and(|text| text.starts_with("Waiting for 2 of the voters 1, 2 and 3: "))
        );
    }
}
