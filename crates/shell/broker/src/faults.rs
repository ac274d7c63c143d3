//! Fault injection for testing client applications (`headwater.faults`): error responses, delayed
//! responses, and connections closed without a response.
//!
//! A rule is `API:HOW OFTEN:WHAT`, such as `produce:1%:NOT_ENOUGH_REPLICAS`, `fetch:5%:200ms` or
//! `produce:1x:drop`, where `2x` means the first two requests. The first rule that triggers
//! applies. `produce/TOPIC` selects the Produce requests that write to a topic. Rules affect only
//! broker listeners, not controller listeners.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use headwater_base::ErrorCode;
use headwater_controller::topic_name;
use headwater_protocol::ApiKey;
use headwater_protocol::api::Listener;

/// The APIs into which any error can be injected. `api::faults` builds the responses.
pub const REFUSABLE: &[ApiKey] = &[
    ApiKey::Produce,
    ApiKey::Fetch,
    ApiKey::OffsetCommit,
    ApiKey::FindCoordinator,
    ApiKey::JoinGroup,
    ApiKey::Heartbeat,
    ApiKey::LeaveGroup,
    ApiKey::SyncGroup,
    ApiKey::InitProducerId,
    ApiKey::EndTxn,
    ApiKey::ConsumerGroupHeartbeat,
];

/// The longest injected delay.
const MAX_DELAY: Duration = Duration::from_secs(600);

/// The fault injection rules of a node.
#[derive(Debug, Default)]
pub struct Faults(Vec<Rule>);

#[derive(Debug)]
struct Rule {
    text: String,
    key: ApiKey,
    topic: Option<String>,
    how_often: Frequency,
    what: FaultAction,
    injected: AtomicU64,
}

#[derive(Debug)]
enum Frequency {
    /// The fault is injected with this probability, in parts per million.
    Share(u64),
    /// The number of requests still to be affected.
    Left(AtomicU64),
}

/// The fault to inject into a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FaultAction {
    /// The request fails with this error and is not executed.
    Refused(ErrorCode),
    /// The request is executed, and the response is delayed.
    Late(Duration),
    /// The request is executed, and the connection is closed without a response.
    Dropped,
}

/// The error message for an invalid rule.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct BadRule(String);

impl Faults {
    /// Parses fault injection rules.
    ///
    /// # Errors
    /// The error of the first invalid rule.
    pub fn parse<'a>(rules: impl IntoIterator<Item = &'a str>) -> Result<Self, BadRule> {
        rules.into_iter().map(|text| rule(text.trim())).collect::<Result<_, _>>().map(Self)
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The fault for the next request of an API, if any. `has_topic` returns whether the request
    /// writes to a topic, and `random` returns a uniformly distributed number.
    pub fn strike(
        &self,
        key: ApiKey,
        has_topic: impl Fn(&str) -> bool,
        random: impl Fn() -> u64,
    ) -> Option<FaultAction> {
        let strikes = |rule: &&Rule| {
            rule.key == key
                && rule.topic.as_deref().is_none_or(&has_topic)
                && match &rule.how_often {
                    Frequency::Share(millionths) => random() % 1_000_000 < *millionths,
                    Frequency::Left(left) => {
                        let take = |left: u64| left.checked_sub(1);
                        left.fetch_update(Ordering::Relaxed, Ordering::Relaxed, take).is_ok()
                    }
                }
        };

        let rule = self.0.iter().find(strikes)?;
        rule.injected.fetch_add(1, Ordering::Relaxed);
        Some(rule.what)
    }

    /// The number of faults that each rule has injected. Equal rules share one count.
    #[must_use]
    pub fn injected(&self) -> BTreeMap<&str, u64> {
        let mut counts = BTreeMap::new();
        for rule in &self.0 {
            *counts.entry(rule.text.as_str()).or_default() += rule.injected.load(Ordering::Relaxed);
        }
        counts
    }
}

fn rule(text: &str) -> Result<Rule, BadRule> {
    let bad = |why: &str| BadRule(format!("fault {text}: {why}"));
    let parts: Vec<&str> = text.split(':').map(str::trim).collect();
    let [api, how_often, what] = parts[..] else {
        return Err(bad("expected API:HOW OFTEN:WHAT, such as produce:1%:NOT_ENOUGH_REPLICAS"));
    };

    let (api, topic) = api.split_once('/').map_or((api, None), |(api, topic)| (api, Some(topic)));
    let key = find_api(api).ok_or_else(|| bad("this API is not served to clients"))?;
    if let Some(topic) = topic {
        if key != ApiKey::Produce {
            return Err(bad("only a rule for produce can name a topic"));
        }
        topic_name::validate(topic).map_err(|error| bad(&error.to_string()))?;
    }

    let how_often =
        how_often_of(how_often).ok_or_else(|| bad("how often is 1% or, for the first two, 2x"))?;
    let what = what_of(what).ok_or_else(|| {
        bad("what happens is an error's name, a time such as 200ms or 2s, or drop")
    })?;
    if matches!(what, FaultAction::Refused(_)) && !REFUSABLE.contains(&key) {
        return Err(bad(
            "this API can be late or dropped, but cannot return an error of your choice",
        ));
    }

    let topic = topic.map(str::to_owned);
    Ok(Rule { text: text.to_owned(), key, topic, how_often, what, injected: AtomicU64::new(0) })
}

/// Finds an API by name, in any of the forms `JoinGroup`, `join-group` and `join_group`.
fn find_api(name: &str) -> Option<ApiKey> {
    let wanted = name.replace(['-', '_'], "");
    let mut rows = ApiKey::rows().iter().filter(|row| row.listeners.contains(&Listener::Broker));
    rows.find(|row| row.name.eq_ignore_ascii_case(&wanted)).map(|row| row.key)
}

fn how_often_of(text: &str) -> Option<Frequency> {
    if let Some(times) = text.strip_suffix('x') {
        return Some(Frequency::Left(AtomicU64::new(times.parse().ok()?)));
    }
    let percent: f64 = text.strip_suffix('%')?.parse().ok()?;
    (0.0..=100.0).contains(&percent).then(|| Frequency::Share((percent * 10_000.0).round() as u64))
}

fn what_of(text: &str) -> Option<FaultAction> {
    if text.eq_ignore_ascii_case("drop") {
        return Some(FaultAction::Dropped);
    }
    let time = |digits: &str| digits.parse::<u64>().ok();
    let milliseconds = match text.strip_suffix("ms") {
        Some(digits) => time(digits),
        None => {
            text.strip_suffix('s').and_then(time).and_then(|seconds| seconds.checked_mul(1_000))
        }
    };
    if let Some(milliseconds) = milliseconds {
        return Some(FaultAction::Late(Duration::from_millis(milliseconds)))
            .filter(|_| milliseconds <= MAX_DELAY.as_millis() as u64);
    }
    let error = ErrorCode::ALL.iter().find(|error| error.name().eq_ignore_ascii_case(text))?;
    error.is_error().then_some(FaultAction::Refused(*error))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rules() {
        let all = [
            "produce:100%:not_enough_replicas",
            "join-group:2x:200ms",
            "Fetch:0%:drop",
            "fetch:1x:2s",
        ];
        let faults = Faults::parse(all).expect("valid");
        let strike = |key| faults.strike(key, |_| false, || 999_999);
        assert_eq!(
            strike(ApiKey::Produce),
            Some(FaultAction::Refused(ErrorCode::NotEnoughReplicas))
        );
        let late = Some(FaultAction::Late(Duration::from_millis(200)));
        assert_eq!(
            [strike(ApiKey::JoinGroup), strike(ApiKey::JoinGroup), strike(ApiKey::JoinGroup)],
            [late, late, None]
        );
        assert_eq!(
            strike(ApiKey::Fetch),
            Some(FaultAction::Late(Duration::from_secs(2))),
            "the second of its rules"
        );
        assert_eq!(strike(ApiKey::Heartbeat), None);
        let half = Faults::parse(["produce:50%:drop"]).expect("valid");
        let strikes = (0..1_000)
            .filter(|it| half.strike(ApiKey::Produce, |_| false, || it * 1_000).is_some());
        assert_eq!(strikes.count(), 500);
    }

    #[test]
    fn invalid_rules_are_explained() {
        let cases = [
            ("produce:1%", "expected API:HOW OFTEN:WHAT"),
            ("fetch/orders:1%:drop", "only a rule for produce"),
            ("produce/:1%:drop", "empty"),
            ("vote:1%:drop", "not served to clients"),
            ("produce:1:drop", "how often"),
            ("produce:101%:drop", "how often"),
            ("produce:1%:NONE", "what happens"),
            ("produce:1%:601s", "what happens"),
            ("produce:1%:NO_SUCH_ERROR", "what happens"),
            ("ApiVersions:1%:NOT_CONTROLLER", "can be late or dropped"),
        ];
        for (text, expected) in cases {
            let said = Faults::parse([text]).expect_err(text).to_string();
            assert!(said.contains(expected) && said.contains(text), "{said}");
        }
    }
}
