//! Which metrics a client is asked for, and how often.

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::Uuid;
use headwater_java::regex::{Ascii, translate};
use headwater_records::crc32c;
use regex::Regex;

/// The default of `interval.ms`. As in Kafka, it is also the longest interval that takes effect.
const DEFAULT_INTERVAL_MS: u32 = 300_000;
const ALL_METRICS: &str = "*";

/// What the broker knows about the sender of a request.
#[derive(Clone, Copy, Debug)]
pub struct Client<'a> {
    pub instance_id: Uuid,
    pub user: &'a str,
    pub client_id: &'a str,
    pub software_name: &'a str,
    pub software_version: &'a str,
    pub address: &'a str,
    pub port: u16,
}

/// One `client-metrics` configuration resource.
#[derive(Debug)]
pub struct Subscription {
    prefixes: Vec<String>,
    interval_ms: u32,
    /// The patterns by attribute, all of which must match.
    patterns: BTreeMap<String, Regex>,
}

impl Subscription {
    /// Reads settings that the controller has validated.
    ///
    /// # Errors
    /// A pattern uses look-around or a backreference.
    pub fn parse(settings: &BTreeMap<String, String>) -> Result<Self, regex::Error> {
        let list = |key: &str| {
            let text = settings.get(key).map_or("", String::as_str);
            text.split(',').map(str::trim).filter(|item| !item.is_empty())
        };

        let mut patterns = BTreeMap::new();
        for (attribute, pattern) in list("match").filter_map(|item| item.split_once('=')) {
            let pattern =
                translate(pattern.trim_end_matches('=').trim(), Ascii::ClassesAndBoundaries);
            patterns
                .insert(attribute.trim().to_owned(), Regex::new(&format!(r"\A(?:{pattern})\z"))?);
        }

        let interval_ms = settings.get("interval.ms").and_then(|text| text.trim().parse().ok());
        Ok(Self {
            prefixes: list("metrics").map(str::to_owned).collect(),
            interval_ms: interval_ms.unwrap_or(DEFAULT_INTERVAL_MS),
            patterns,
        })
    }

    fn matches(&self, client: &Client<'_>) -> bool {
        self.patterns.iter().all(|(attribute, pattern)| match attribute.as_str() {
            "client_instance_id" => pattern.is_match(&client.instance_id.to_string()),
            "client_id" => pattern.is_match(client.client_id),
            "client_software_name" => pattern.is_match(client.software_name),
            "client_software_version" => pattern.is_match(client.software_version),
            "client_source_address" => pattern.is_match(client.address),
            "client_source_port" => pattern.is_match(&client.port.to_string()),
            _ => false,
        })
    }
}

/// The union of the subscriptions that match a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Assignment {
    /// A checksum of the other fields, so that all brokers agree on it without shared state.
    pub subscription_id: i32,
    /// The prefixes of the requested metrics, or only `*`.
    pub prefixes: Vec<String>,
    pub interval_ms: u32,
}

impl Assignment {
    #[must_use]
    pub fn of(client: &Client<'_>, subscriptions: &[Subscription]) -> Self {
        let mut prefixes = BTreeSet::new();
        let mut interval_ms = DEFAULT_INTERVAL_MS;
        for subscription in subscriptions.iter().filter(|it| it.matches(client)) {
            prefixes.extend(subscription.prefixes.iter().map(String::as_str));
            interval_ms = interval_ms.min(subscription.interval_ms);
        }
        if prefixes.contains(ALL_METRICS) {
            prefixes = BTreeSet::from([ALL_METRICS]);
        }

        let prefixes: Vec<_> = prefixes.into_iter().map(str::to_owned).collect();
        let checksum = crc32c(format!("{interval_ms},{}", prefixes.join(",")).as_bytes());
        Self { subscription_id: checksum.cast_signed(), prefixes, interval_ms }
    }

    pub(crate) fn includes(&self, metric: &str) -> bool {
        self.prefixes
            .iter()
            .any(|prefix| prefix == ALL_METRICS || metric.starts_with(prefix.as_str()))
    }
}
