//! The settings that the container image ships. They apply where neither a variable nor a mounted
//! file has set anything, so `headwater server --from-env` outside the image keeps Kafka's defaults.

use std::path::Path;

use super::Texts;
use crate::failure::Failure;
use crate::settings;

/// Where `packaging/container/install.sh` puts them.
const FILE: &str = "/etc/kafka/docker/defaults.properties";

const FAILOVER_TIMEOUT: &str = "headwater.failover.timeout.ms";
/// A user who sets one of these has chosen when a silent broker is fenced.
const BROKER_SESSION: [&str; 2] = ["broker.session.timeout.ms", "broker.heartbeat.interval.ms"];

pub(super) fn apply(texts: &mut Texts) -> Result<(), Failure> {
    let file = Path::new(FILE);
    if file.exists() {
        merge(texts, settings::read(file)?);
    }
    Ok(())
}

fn merge(texts: &mut Texts, mut defaults: Texts) {
    if BROKER_SESSION.iter().any(|key| texts.contains_key(*key)) {
        defaults.remove(FAILOVER_TIMEOUT);
    }

    defaults.append(texts);
    *texts = defaults;
}

#[cfg(test)]
mod tests {
    use headwater_base::properties;

    use super::*;

    const SHIPPED: &str =
        include_str!("../../../../../../../packaging/container/defaults.properties");

    fn failover_timeout(explicit: &str) -> Option<String> {
        let mut texts = properties::parse(explicit).unwrap();
        merge(&mut texts, properties::parse(SHIPPED).unwrap());

        assert_eq!(texts["group.streams.min.session.timeout.ms"], "6000");
        texts.remove(FAILOVER_TIMEOUT)
    }

    #[test]
    fn explicit_settings_keep_their_meaning() {
        assert_eq!(failover_timeout("num.partitions=3").as_deref(), Some("2000"));
        assert_eq!(failover_timeout("headwater.failover.timeout.ms=0").as_deref(), Some("0"));
        assert_eq!(failover_timeout("broker.session.timeout.ms=30000"), None);
    }
}
