//! Converts the names of a client's metrics and attributes to those of Prometheus.

const PREFIX: &str = "kafka_client_";
const COUNTER_SUFFIX: &str = "_total";

/// The labels with which the broker identifies a client.
pub(crate) const IDENTITY_LABELS: [&str; 3] = ["client_id", "client_instance_id", "user"];

/// The most labels that a client may give a series.
const MAX_LABELS: usize = 8;
/// The most bytes in the name and the labels of a series.
const MAX_BYTES: usize = 640;

/// One time series of a client.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Series {
    /// The client's own labels, sorted by name. This field is first, so that a client's totals sort
    /// before its series for single topics, and are the last to be dropped.
    pub labels: Vec<(String, String)>,
    pub name: String,
}

impl Series {
    /// A series without labels; `None` if the name is too long.
    pub(crate) fn new(metric: &str, is_counter: bool) -> Option<Self> {
        let short = metric.strip_prefix("org.apache.kafka.").unwrap_or(metric);
        if short.is_empty() || short.len() > MAX_BYTES {
            return None;
        }

        // The name determines the type, so that two clients cannot give it different types.
        let mut name = format!("{PREFIX}{}", identifier(short));
        match (is_counter, name.ends_with(COUNTER_SUFFIX)) {
            (true, false) => name.push_str(COUNTER_SUFFIX),
            (false, true) => name.push_str("_value"),
            _ => {}
        }
        Some(Self { labels: Vec::new(), name })
    }

    /// Adds a label; `None` if it is invalid, repeated or beyond a limit.
    pub(crate) fn with_label(mut self, key: &str, value: String) -> Option<Self> {
        let key = identifier(key);
        // Prometheus treats an empty label as absent.
        if value.is_empty() || IDENTITY_LABELS.contains(&key.as_str()) {
            return Some(self);
        }
        if !key.starts_with(|first: char| first.is_ascii_alphabetic()) {
            return None;
        }

        let index = self.labels.binary_search_by(|(other, _)| other.cmp(&key)).err()?;
        self.labels.insert(index, (key, value));

        let bytes: usize = self.labels.iter().map(|(key, value)| key.len() + value.len()).sum();
        (self.labels.len() <= MAX_LABELS && self.name.len() + bytes <= MAX_BYTES).then_some(self)
    }

    #[must_use]
    pub fn is_counter(&self) -> bool {
        self.name.ends_with(COUNTER_SUFFIX)
    }
}

fn identifier(text: &str) -> String {
    text.replace(|letter: char| !letter.is_ascii_alphanumeric(), "_")
}
