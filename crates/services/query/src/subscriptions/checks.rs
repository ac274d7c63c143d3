//! Repeats what a SELECT checks once: the reader's right, that the server is in contact with its
//! cluster, that no view has failed, and whether a table has a gap. No broker checks the right,
//! because a copy reads as the services.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, Weak};

use headwater_sql::Collection;
use tokio::time::Instant;

use super::tokens::TokenIssuer;
use crate::catalog::owners::grants::MAX_AGE;
use crate::failure::Result;
use crate::health::readers::{self, Gap};
use crate::mutex::lock;
use crate::server::Call;
use crate::statements::subscribe::Plan;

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
            Some(it) => (Some(it.is_scram_user), &*it.user, &it.groups[..]),
            None => (None, call.caller.name(), call.caller.groups()),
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
