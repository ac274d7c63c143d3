//! The console API for signing in, and for the session information that every page displays.
//!
//! | Route | Request | Response |
//! | --- | --- | --- |
//! | `GET /session` | | [`SessionDetails`]; needs no credentials |
//! | `POST /session` | [`SignIn`] | [`SessionDetails`] and an `HttpOnly` cookie, or 401 |
//! | `DELETE /session` | | |
//! | `GET /session/oidc` | query [`SignOnQuery`] | a redirect to the identity provider |
//! | `GET /session/oidc/callback` | the provider's query | a redirect to the page, and a cookie |
//! | `GET /cluster` | | [`Cluster`] |
//! | `GET /names` | | [`Names`] |
//! | `GET /saved` | | [`SavedSearch`]`[]` |
//! | `PUT /saved` | [`SavedSearch`]; replaces the one of that topic and name | |
//! | `DELETE /saved` | query [`SavedSearchId`] | |

use serde::{Deserialize, Serialize};

use super::{Health, MissingAcl};

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Session {
    /// Whether the cluster is secured. If so and `user` is `null`, show the sign-in page.
    pub sign_in_required: bool,
    pub user: Option<String>,
    pub read_only: bool,
    pub version: String,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[non_exhaustive]
pub struct SessionDetails {
    #[serde(flatten)]
    pub session: Session,
    /// The groups in the user's token.
    pub groups: Vec<String>,
    /// Where single sign-on begins, if it is configured.
    pub sign_on_url: Option<String>,
    /// The reason why the last single sign-on attempt failed. It is returned only once.
    pub sign_on_failure: Option<String>,
}

#[derive(Deserialize)]
#[non_exhaustive]
pub struct SignOnQuery {
    /// The path and query to return to, without the base path.
    #[serde(default)]
    pub page: String,
}

/// A user name with a password, or an OAuth token.
#[derive(Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS), ts(optional_fields))]
pub struct SignIn {
    pub user: Option<String>,
    pub password: Option<String>,
    pub token: Option<String>,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Cluster {
    pub id: String,
    /// The setting `cluster.name`.
    pub name: String,
    /// The brokers' advertised addresses, separated by commas.
    pub bootstrap_servers: String,
    pub health: Health,
    pub topics: usize,
    /// `null` if the groups cannot be listed.
    pub groups: Option<usize>,
    pub brokers: usize,
    pub has_registry: bool,
    /// Whether the nodes have Headwater's metrics endpoint. Without it there are no byte rates,
    /// latencies or rebalance causes.
    pub has_metrics: bool,
    /// The cluster operations for which the caller is not authorized.
    pub denied: Vec<MissingAcl>,
}

/// The topic names, group ids and broker ids that the console's command palette offers.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Names {
    pub topics: Vec<String>,
    pub groups: Vec<String>,
    pub brokers: Vec<i32>,
}

/// A search that all users of this console can open, if they may read its topic.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SavedSearch {
    pub name: String,
    pub topic: String,
    /// The query string of the search page's URL, without the leading `?`.
    pub query: String,
    /// The user who saved it; absent without a signed-in user. It is ignored in a request. Other
    /// users need `ALTER` on the cluster to replace or delete the search.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub owner: Option<String>,
}

#[derive(Debug, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SavedSearchId {
    pub name: String,
    pub topic: String,
}
