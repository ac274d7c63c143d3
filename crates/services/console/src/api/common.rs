//! Types shared by several parts of the console's HTTP API.

use serde::{Deserialize, Serialize};

/// A 64-bit integer as decimal text, because a JavaScript number holds only 53 bits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(test, derive(ts_rs::TS), ts(type = "string"))]
pub struct Int64(pub i64);

impl Serialize for Int64 {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&self.0)
    }
}

impl<'de> Deserialize<'de> for Int64 {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        let invalid = |_| serde::de::Error::custom(format!("{text:?} is not a 64-bit integer"));
        text.trim().parse().map(Self).map_err(invalid)
    }
}

/// The JSON body of an API error response. It also reports the failure of one item within an
/// otherwise successful response.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct ApiError {
    pub kind: ErrorKind,
    /// What failed and why.
    pub message: String,
    /// The name of Kafka's error code, such as `TOPIC_AUTHORIZATION_FAILED`.
    pub kafka_code: Option<String>,
    pub missing_acl: Option<Box<MissingAcl>>,
    /// The location of the error in the user's filter expression, if that is what is invalid.
    pub span: Option<Span>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum ErrorKind {
    Invalid,
    /// The caller is not authenticated. The UI should show the sign-in page.
    Unauthenticated,
    Forbidden,
    ReadOnly,
    NotFound,
    Conflict,
    /// The console has reached a concurrency limit, such as that for topic scans, or a broker quota
    /// has throttled its fetch. The client should retry shortly.
    Busy,
    /// No broker, or no registry, responds.
    Unavailable,
    /// The cluster does not have the feature, such as ACLs without an authorizer.
    Unsupported,
    Internal,
}

/// The permission that an action needs, in the words of `kafka-acls`.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct MissingAcl {
    /// The principal that lacks the ACL, such as `User:alice`.
    pub principal: String,
    /// The ACL operation that the user is not allowed to perform, such as `READ`.
    pub operation: String,
    /// The type of the resource for which the user lacks an ACL, such as `TOPIC`.
    pub resource_type: String,
    pub resource_name: String,
}

/// A range of a text in UTF-16 code units, as JavaScript counts. `end` is exclusive.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Span {
    pub start: usize,
    pub end: usize,
}

/// The data for a chart: time series that share one list of timestamps, oldest first. A missing
/// sample is `null`.
#[derive(Clone, Debug, Default, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Chart {
    pub times: Vec<i64>,
    pub series: Vec<Series>,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Series {
    pub name: String,
    pub values: Vec<Option<f64>>,
}

#[derive(Debug, Default, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS), ts(optional_fields))]
pub struct HistoryQuery {
    /// How far back the chart goes; one hour by default.
    pub range_ms: Option<i64>,
}

/// A setting of a topic or a broker.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Setting {
    pub name: String,
    /// `null` if it is not set or is sensitive.
    pub value: Option<String>,
    /// The value that applies if this resource's own value is removed.
    pub default: Option<String>,
    /// Such as `DYNAMIC_TOPIC_CONFIG`, `STATIC_BROKER_CONFIG` or `DEFAULT_CONFIG`.
    pub source: String,
    /// Whether it is set on this very resource.
    pub overridden: bool,
    pub read_only: bool,
    pub sensitive: bool,
    /// The type of the setting's value, such as `LONG`, `BOOLEAN` or `LIST`.
    pub value_type: String,
    /// The setting's documentation, as plain text.
    pub doc: Option<String>,
}

#[derive(Debug, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SettingChanges {
    /// The new values by setting name. A `null` value removes the setting.
    pub changes: std::collections::BTreeMap<String, Option<String>>,
    #[serde(default)]
    pub validate_only: bool,
}
