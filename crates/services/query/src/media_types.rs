//! The media types of ksqlDB's REST API.

pub(crate) const V1_JSON: &str = "application/vnd.ksql.v1+json";
pub(crate) const DELIMITED: &str = "application/vnd.ksqlapi.delimited.v1";
