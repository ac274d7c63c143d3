//! The routes and types of the console's HTTP API for users, ACLs and quotas.
//!
//! | Route | Request | Response |
//! | --- | --- | --- |
//! | `GET /access` | | [`Access`] |
//! | `PUT /access/users` | [`SetPassword`] | |
//! | `DELETE /access/users` | query [`UserQuery`] | |
//! | `POST /access/acls` | [`Acl`]`[]` | |
//! | `DELETE /access/acls` | query [`Acl`] | |
//! | `PUT /access/quotas` | [`QuotaEdit`] | |
//! | `GET /access/check` | query [`AccessQuery`] | [`AccessDecision`] |

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::ApiError;

/// The cluster's users, ACLs and quotas. Each list has its own error field, because it can fail to
/// load independently of the others.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Access {
    pub users: Vec<User>,
    /// The users whose passwords are in the configuration of the nodes, as far as that is known.
    pub node_users: Vec<String>,
    pub users_error: Option<ApiError>,
    pub acls: Vec<Acl>,
    /// Why the ACLs could not be listed. The error's kind is `unsupported` if the cluster has no
    /// authorizer.
    pub acls_error: Option<ApiError>,
    pub quotas: Vec<Quota>,
    pub quotas_error: Option<ApiError>,
}

/// A user with SCRAM credentials.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct User {
    /// The user name, without the `User:` prefix.
    pub name: String,
    pub mechanisms: Vec<String>,
}

/// Creates a user, or replaces all passwords of a user.
#[derive(Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS), ts(optional_fields))]
pub struct SetPassword {
    pub name: String,
    pub password: String,
    /// `SCRAM-SHA-256` or `SCRAM-SHA-512`; both if absent. The user loses any other.
    pub mechanism: Option<String>,
}

#[derive(Debug, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct UserQuery {
    pub name: String,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Acl {
    /// The principal that the ACL applies to, such as `User:alice` or `User:*`.
    pub principal: String,
    /// The client address to which the ACL applies, or `*` for all hosts.
    pub host: String,
    /// `ALLOW` or `DENY`.
    pub permission: String,
    /// `ALL`, `READ`, `WRITE`, `CREATE`, `DELETE`, `ALTER`, `DESCRIBE`, `CLUSTER_ACTION`,
    /// `DESCRIBE_CONFIGS`, `ALTER_CONFIGS`, …
    pub operation: String,
    /// `TOPIC`, `GROUP`, `CLUSTER` (named `kafka-cluster`), `TRANSACTIONAL_ID`, `DELEGATION_TOKEN`
    /// or `USER`.
    pub resource_type: String,
    pub resource_name: String,
    /// `LITERAL` or `PREFIXED`.
    pub pattern_type: String,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Quota {
    /// The quota's entity, as a map from entity type (`user`, `client-id` or `ip`) to name. A
    /// `null` name means the default entity of that type.
    pub entity: BTreeMap<String, Option<String>>,
    /// The quota values, keyed by quota name: `producer_byte_rate`, `consumer_byte_rate`,
    /// `request_percentage`, `controller_mutation_rate` or `connection_creation_rate`.
    pub values: BTreeMap<String, f64>,
}

/// Changes some limits of an entity, and keeps the others.
#[derive(Debug, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS), ts(optional_fields))]
pub struct QuotaEdit {
    pub entity: BTreeMap<String, Option<String>>,
    /// The new limits. `null` removes one.
    pub values: BTreeMap<String, Option<f64>>,
    /// The limits that the user has seen. The edit fails with HTTP 409 if one that it changes has
    /// changed since.
    pub seen: Option<BTreeMap<String, f64>>,
}

/// A request to check whether the ACLs allow a principal to perform an operation on a resource.
#[derive(Debug, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS), ts(optional_fields))]
pub struct AccessQuery {
    /// The principal whose access is checked. A name without a principal type gets the prefix
    /// `User:`.
    pub principal: String,
    pub operation: String,
    pub resource_type: String,
    pub resource_name: String,
    /// The client address for which to check access. If absent, the answer holds for every
    /// address, or says that it depends on it.
    pub host: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum Verdict {
    Allowed,
    Denied,
    /// The ACLs do not allow it, but a setting that the broker hides may, such as `super.users`.
    NotByAcls,
    DependsOnHost,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct AccessDecision {
    pub verdict: Verdict,
    pub reason: String,
    /// The ACL that allows or denies the access.
    pub acl: Option<Acl>,
    /// What the console could not take into account, such as super users that the broker does not
    /// report.
    pub caveat: Option<String>,
}
