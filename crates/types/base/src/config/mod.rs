//! Kafka's configuration: a table of every 4.4.0 setting, with values parsed, validated and
//! formatted as in Kafka.
//!
//! A new setting is one row in `rows/`. [`node`] has the static and dynamic node settings;
//! [`topic`], [`group`] and [`client_metrics`] have those of their resources. Nothing here reads
//! files: [`crate::properties`] parses the caller's text.

mod check;
pub mod client_metrics;
pub mod copy_state;
pub mod dead_letters;
pub mod definition;
pub mod delete_protection;
pub mod group;
pub mod host_port;
pub mod iso_duration;
pub mod jaas;
mod java;
pub mod kerberos;
pub mod login;
pub mod node;
pub mod oauth;
pub mod protection;
pub mod remote;
mod remote_rules;
mod rows;
pub mod stores;
pub mod topic;
mod topic_values;
mod value;

pub use definition::{Check, Definition, Fallback, Importance, Kind, Scope, Support};
pub use java::hash_set_order;
pub use topic_values::{
    AcksAll, CompressionType, SubjectNameStrategy, ThrottledReplicas, TimestampType,
    TopicConfigValues,
};
pub use value::{ConfigError, Value};
