//! The default session timeout of the services' members of classic groups. After it, the work of a
//! lost instance moves to the others.

use std::time::Duration;

use headwater_client::shared::SharedAdmin;

use crate::broker_settings::read_broker_numbers;

/// Kafka's default minimum. A shorter timeout would evict busy members.
const SHORTEST: Duration = Duration::from_secs(6);
/// The default of Kafka Connect and of Confluent's registry, which brokers are set up to accept.
const USUAL: Duration = Duration::from_secs(10);
const MINIMUM: &str = "group.min.session.timeout.ms";

/// The session timeout of a member for which none is configured.
#[derive(Clone, Copy, Debug)]
pub struct DefaultSessionTimeout {
    /// The brokers' minimum; `None` if it is unknown.
    minimum: Option<Duration>,
}

impl DefaultSessionTimeout {
    /// Asks a broker for the shortest session timeout that it accepts.
    pub async fn read(admin: &SharedAdmin) -> Self {
        let [minimum_ms] = read_broker_numbers(admin, [MINIMUM]).await;
        Self { minimum: minimum_ms.map(Duration::from_millis) }
    }

    /// Six seconds, or the brokers' minimum if that is higher. It is ten seconds if the minimum is
    /// unknown, and up to that for a long heartbeat interval.
    #[must_use]
    pub fn with_heartbeat(self, interval: Duration) -> Duration {
        let for_interval = interval.saturating_mul(3).clamp(SHORTEST, USUAL);
        for_interval.max(self.minimum.unwrap_or(USUAL))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_default_respects_the_brokers_minimum_and_the_heartbeat_interval() {
        let cases = [
            (Some(1), 1, 6),
            (Some(6), 1, 6),
            (Some(20), 1, 20),
            (None, 1, 10),
            (Some(6), 3, 9),
            (Some(6), 8, 10),
        ];
        for (minimum, interval, expected) in cases {
            let default = DefaultSessionTimeout { minimum: minimum.map(Duration::from_secs) };
            assert_eq!(default.with_heartbeat(Duration::from_secs(interval)).as_secs(), expected);
        }
    }
}
