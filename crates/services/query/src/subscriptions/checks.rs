//! Repeats what a SELECT checks once: the reader's right, that the server is in contact with its
//! cluster, that no view has failed, and whether a table has a gap. No broker checks the right,
//! because a copy reads as the services.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use axum::http::StatusCode;
use headwater_sql::Collection;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use crate::catalog::State;
use crate::catalog::owners::grants::MAX_AGE;
use crate::failure::{Failure, Result};
use crate::health::readers::{self, Gap};
use crate::mutex::lock;
use crate::server::Call;
use crate::server::access::grant_resource;
use crate::statements::subscribe::Plan;

/// The user who has obtained a token.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct TokenIssuer {
    pub user: String,
    pub groups: Vec<String>,
    pub expires_at_ms: i64,
}

impl TokenIssuer {
    /// A token needs a grant, because a broker checks other ACLs only with the user's credentials.
    pub(super) async fn require(
        &self,
        call: &Call,
        state: &State,
        table: &Collection,
        max_age: Duration,
    ) -> Result<()> {
        let grants = call.grants(max_age).await?;
        let allows = |it| grants.allow_user((&self.user, &self.groups), it, &table.topic);
        if !call.server.context.authenticates() || grant_resource(state, table).is_some_and(allows)
        {
            return Ok(());
        }
        let (name, user) = (&table.name, &self.user);
        let message =
            format!("A token needs a GRANT SELECT on {name} for User:{user}, and no DENY.");
        Err(Failure::http(StatusCode::FORBIDDEN, message))
    }

    pub(crate) fn time_left(&self) -> Duration {
        let left_ms = self.expires_at_ms - jiff::Timestamp::now().as_millisecond();
        Duration::from_millis(left_ms.max(0) as u64)
    }

    pub(crate) fn expiry() -> Failure {
        Failure::http(StatusCode::FORBIDDEN, "The token is invalid or has expired.")
    }
}

#[derive(Default)]
struct Passed {
    /// When the last check that passed had begun, and the gap that it found.
    last: Mutex<Option<(Instant, Option<Gap>)>>,
    /// Held during a check. Thousands of subscribers would queue for it if each of them needed it.
    turn: tokio::sync::Mutex<()>,
}

impl Passed {
    fn recent(&self) -> Option<Option<Gap>> {
        lock(&self.last).as_ref().filter(|(at, _)| at.elapsed() < MAX_AGE).map(|it| it.1.clone())
    }
}

/// By everything on which a check depends.
#[derive(Default)]
pub(super) struct Checks(Mutex<BTreeMap<String, Weak<Passed>>>);

/// The check that all subscriptions of one reader to one relation share.
pub(super) struct Check(Arc<Passed>);

impl Checks {
    pub(super) fn of(&self, call: &Call, issuer: Option<&TokenIssuer>, plan: &Plan) -> Check {
        let reader = match issuer {
            Some(it) => ("token", &*it.user, &it.groups[..]),
            None => ("login", call.caller.name(), call.caller.groups()),
        };
        let Collection { name, topic, .. } = &plan.input.source;
        let key = format!("{:?}", (reader, name, topic));

        let mut all = lock(&self.0);
        Check(all.get(&key).and_then(Weak::upgrade).unwrap_or_else(|| {
            let passed = Arc::default();
            all.retain(|_, it| it.strong_count() > 0);
            all.insert(key, Arc::downgrade(&passed));
            passed
        }))
    }
}

impl Check {
    /// Also fails if the right cannot be confirmed. Returns the relation's gap, if it has one.
    pub(super) async fn require(
        &self,
        call: &Call,
        issuer: Option<&TokenIssuer>,
        plan: &Plan,
    ) -> Result<Option<Gap>> {
        if let Some(gap) = self.0.recent() {
            return Ok(gap);
        }
        let _turn = self.0.turn.lock().await;
        if let Some(gap) = self.0.recent() {
            return Ok(gap);
        }

        let (began, server, input) = (Instant::now(), &call.server, &plan.input);
        let check = async {
            server.contact.require(&server.context).await?;
            let state = server.catalog().await?.current();
            match issuer {
                Some(issuer) => issuer.require(call, &state, &input.source, MAX_AGE).await?,
                None => call.require_select(&state, &input.source).await?,
            }

            match readers::require_flowing(call, std::slice::from_ref(input), &*plan.host).await {
                // A failed request proves nothing about the view.
                Err(failure) if failure.status().is_server_error() => {}
                outcome => outcome?,
            }
            readers::known_gap(call, &input.source).await
        };
        let gap = Box::pin(check).await?;
        *lock(&self.0.last) = Some((began, gap.clone()));
        Ok(gap)
    }
}
