//! Checks that the corpus covers every advertised API version.

use std::collections::BTreeSet;

use headwater_broker::api::ROWS;
use headwater_protocol::ApiKey;

/// The APIs that the main request corpus omits, each with the test that compares it with Kafka
/// instead.
const ELSEWHERE: &[(ApiKey, &str)] = &[
    (ApiKey::OffsetCommit, "groups"),
    (ApiKey::OffsetFetch, "groups"),
    (ApiKey::JoinGroup, "groups"),
    (ApiKey::Heartbeat, "groups"),
    (ApiKey::LeaveGroup, "groups"),
    (ApiKey::SyncGroup, "groups"),
    (ApiKey::DescribeGroups, "groups"),
    (ApiKey::ListGroups, "groups"),
    (ApiKey::DeleteGroups, "groups"),
    (ApiKey::OffsetDelete, "groups"),
    (ApiKey::UnregisterController, "levels"),
    // Neither broker advertises these by default.
    (ApiKey::GetTelemetrySubscriptions, "client-metrics"),
    (ApiKey::PushTelemetry, "client-metrics"),
    // ControllerRegistration is not sent by this test, because it would leave a nonexistent
    // controller registered.
    (ApiKey::ControllerRegistration, "the scripts of `core/controller`"),
];

/// The advertised API versions that the corpus never sends.
pub fn holes(asked: &BTreeSet<(i16, i16)>) -> Vec<String> {
    let rows = ROWS.iter().filter(|row| !ELSEWHERE.iter().any(|(key, _)| *key == row.key));
    let all = rows.flat_map(|row| {
        (row.versions().0..=row.versions().1).map(move |version| (row.key, version))
    });
    all.filter(|pair| !asked.contains(&(pair.0.code(), pair.1)))
        .map(|(key, version)| format!("{key:?} v{version}"))
        .collect()
}
