//! One record of the audit topic. Its JSON is a stored format: fields can be added, but not
//! changed.

use serde::{Deserialize, Serialize};

/// The size limit of a name in an event, because clients choose most names.
const MAX_NAME_BYTES: usize = 512;
const MAX_DETAIL_BYTES: usize = 2_048;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum Category {
    /// The audit category of administrative requests.
    #[default]
    Change,
    /// An operation that the ACLs do not allow.
    Denial,
    Authentication,
    /// A request that returned stored passwords.
    Disclosure,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum Outcome {
    #[default]
    Success,
    Denied,
    Failure,
    /// The request timed out or its client disconnected. It may have taken effect.
    Unknown,
    /// A summary event that counts the audit events dropped because a limit was exceeded.
    Omitted,
}

/// An audit event. A string field that is unknown or does not apply is empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Event {
    /// The time of the event, in milliseconds since 1970.
    pub time: i64,
    pub category: Category,
    pub outcome: Outcome,
    /// The principal, such as `User:ann`. After a failed authentication it is only what the client
    /// claimed.
    pub principal: String,
    pub action: String,
    pub resource: String,
    pub detail: String,
    /// A Kafka error code's name, or an HTTP status.
    pub error: String,
    /// The client's IP address.
    pub client: String,
    /// `broker`, or the name of a service.
    pub source: String,
    /// The process that recorded the event: a node's id, or the address of the process that hosts
    /// the HTTP services.
    pub instance: String,
    /// The number of occurrences that this event reports.
    pub count: u64,
}

impl Event {
    #[must_use]
    pub fn new(category: Category, outcome: Outcome, action: impl Into<String>) -> Self {
        Self { category, outcome, action: action.into(), count: 1, ..Self::default() }
    }

    #[must_use]
    pub fn principal(self, principal: impl Into<String>) -> Self {
        Self { principal: principal.into(), ..self }
    }

    #[must_use]
    pub fn resource(self, resource: impl Into<String>) -> Self {
        Self { resource: resource.into(), ..self }
    }

    #[must_use]
    pub fn detail(self, detail: impl Into<String>) -> Self {
        Self { detail: detail.into(), ..self }
    }

    #[must_use]
    pub fn error(self, error: impl Into<String>) -> Self {
        Self { error: error.into(), ..self }
    }

    #[must_use]
    pub fn client(self, client: impl Into<String>) -> Self {
        Self { client: client.into(), ..self }
    }

    /// The audit topic partition: 0 for changes, 1 for denials and refused changes, 2 for
    /// authentications and disclosures, and 3 for failed authentications.
    #[must_use]
    pub fn partition(&self) -> usize {
        match (self.category, self.outcome) {
            (Category::Denial, _) | (Category::Change, Outcome::Denied | Outcome::Failure) => 1,
            (Category::Change, _) => 0,
            (Category::Authentication, Outcome::Denied | Outcome::Failure) => 3,
            (Category::Authentication | Category::Disclosure, _) => 2,
        }
    }

    /// The event as JSON, which is the value of its audit record.
    #[must_use]
    pub fn to_json(&self) -> String {
        serde_json::to_string(self).expect("an event has only strings and numbers")
    }

    pub(crate) fn truncate(&mut self) {
        for name in [&mut self.principal, &mut self.action, &mut self.resource] {
            truncate(name, MAX_NAME_BYTES);
        }
        truncate(&mut self.detail, MAX_DETAIL_BYTES);
    }
}

fn truncate(text: &mut String, max_bytes: usize) {
    if text.len() > max_bytes {
        let end = (0..=max_bytes).rfind(|at| text.is_char_boundary(*at)).unwrap_or(0);
        *text = format!("{}…", &text[..end]);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_format_is_read_and_written() {
        for line in include_str!("../testdata/events-1.jsonl").lines() {
            assert_eq!(serde_json::from_str::<Event>(line).expect("an event").to_json(), line);
        }
    }
}
