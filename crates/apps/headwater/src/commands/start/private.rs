//! Restricts a node without authentication to loopback, unless the user passes `--allow-public`.

use headwater_base::config::node::{Listener, NodeConfig};

use crate::address;
use crate::failure::Failure;

/// Rejects unsecured Kafka or metrics listeners on non-loopback addresses.
pub fn check(config: &NodeConfig) -> Result<(), Failure> {
    let open_metrics =
        config.metrics_listener.as_ref().filter(|_| config.metrics_token().is_none());
    if let Some(listener) = open_metrics.filter(|it| !address::is_loopback(&it.host)) {
        return Err(Failure(format!(
            "headwater.metrics.listener={listener} can be reached from other machines, and there \
             is no authentication.\n\
             Listen on 127.0.0.1, or add --allow-public if every client that can reach this \
             address may read the metrics."
        )));
    }
    let is_open = |listener: &&Listener| {
        let is_secured = listener.protocol.has_logins() && listener.protocol.is_encrypted();
        !is_secured && !address::is_loopback(&listener.address.host)
    };
    match config.listeners.bound.iter().find(is_open) {
        None => Ok(()),
        Some(listener) => Err(Failure(format!(
            "{listener} can be reached from other machines, and any client could read and change \
             everything: there is no authentication.\nListen on 127.0.0.1, add --secure for \
             passwords and encryption, or add --allow-public if every client that can reach this \
             address may do everything."
        ))),
    }
}

#[cfg(test)]
mod tests {
    use headwater_base::config::node::start_properties;

    use super::*;
    use crate::settings;

    fn config(listen: &str) -> NodeConfig {
        settings::check(&start_properties(listen, "/data")).expect("valid")
    }

    #[test]
    fn only_loopback_is_private() {
        for listen in ["127.0.0.1:9092", "localhost:0", "[::1]:9092"] {
            assert!(check(&config(listen)).is_ok(), "{listen}");
        }
        for listen in [":9092", "10.1.2.3:9092", "example.com:9092"] {
            let failure = check(&config(listen)).expect_err(listen);
            assert!(failure.0.contains("--allow-public"), "{failure}");
        }
    }
}
