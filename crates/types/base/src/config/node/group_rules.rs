//! Rules that span several group settings (`GroupCoordinatorConfig`'s and `ShareGroupConfig`'s
//! constructors), in Kafka's order.

use super::Values;
use crate::config::value::ConfigError;

/// The built-in assignors, by setting. Custom Java classes are not supported.
const ASSIGNORS: [(&str, &[&str]); 2] =
    [("group.consumer.assignors", &["uniform", "range"]), ("group.streams.assignors", &["sticky"])];

/// Validates the group settings.
pub(super) fn check(values: &Values) -> Result<(), ConfigError> {
    for (setting, built_in) in ASSIGNORS {
        if let Some(other) =
            values.list(setting).iter().find(|name| !built_in.contains(&name.as_str()))
        {
            return Err(ConfigError(format!(
                "Invalid value {other} for configuration {setting}: Class cannot be found"
            )));
        }
    }
    ["consumer", "share", "streams"].iter().try_for_each(|kind| bounds(values, kind))?;
    at_most(values, "group.streams.num.standby.replicas", "group.streams.max.standby.replicas")?;
    at_least(
        values,
        "group.streams.task.offset.interval.ms",
        "group.streams.min.task.offset.interval.ms",
    )?;
    at_most(values, "group.streams.num.warmup.replicas", "group.streams.max.warmup.replicas")
}

/// Checks one group protocol's intervals and timeouts against their bounds.
fn bounds(values: &Values, kind: &str) -> Result<(), ConfigError> {
    let keys =
        |what: &str| ["", "min.", "max."].map(|middle| format!("group.{kind}.{middle}{what}.ms"));
    let [heartbeat, least_heartbeat, most_heartbeat] = keys("heartbeat.interval");
    let [session, least_session, most_session] = keys("session.timeout");
    let [assignment, least_assignment, most_assignment] = keys("assignment.interval");
    at_least(values, &most_heartbeat, &least_heartbeat)?;
    at_least(values, &heartbeat, &least_heartbeat)?;
    at_most(values, &heartbeat, &most_heartbeat)?;
    at_least(values, &most_session, &least_session)?;
    at_least(values, &session, &least_session)?;
    at_most(values, &session, &most_session)?;
    if values.long(&heartbeat) >= values.long(&session) {
        return Err(ConfigError(format!("{heartbeat} must be less than {session}")));
    }
    at_least(values, &most_assignment, &least_assignment)?;
    at_least(values, &assignment, &least_assignment)?;
    at_most(values, &assignment, &most_assignment)
}

fn at_least(values: &Values, key: &str, least: &str) -> Result<(), ConfigError> {
    if values.long(key) >= values.long(least) {
        return Ok(());
    }
    Err(ConfigError(format!("{key} must be greater than or equal to {least}")))
}

fn at_most(values: &Values, key: &str, most: &str) -> Result<(), ConfigError> {
    if values.long(key) <= values.long(most) {
        return Ok(());
    }
    Err(ConfigError(format!("{key} must be less than or equal to {most}")))
}

/// Checks that `group.coordinator.rebalance.protocols` includes `classic`, which cannot be disabled
/// in Kafka either.
pub(super) fn check_protocols(values: &Values) -> Result<(), ConfigError> {
    if values
        .list("group.coordinator.rebalance.protocols")
        .iter()
        .any(|name| name.eq_ignore_ascii_case("classic"))
    {
        return Ok(());
    }
    Err(ConfigError("Disabling the 'classic' protocol is not supported.".to_owned()))
}
