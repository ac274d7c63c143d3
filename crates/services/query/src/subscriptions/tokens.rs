//! The user who has obtained a token, and the limits on the streams of tokens.
//!
//! The holders of tokens are strangers to each other, although all have the same issuer. So the
//! reserve that `max.subscriptions` has for other users does not protect them.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::http::StatusCode;
use headwater_client::ErrorCode;
use headwater_host::Caller;
use headwater_sql::Collection;
use ring::digest::Digest;
use serde::{Deserialize, Serialize};

use crate::catalog::State;
use crate::engine::random;
use crate::failure::{Failure, Result, TOO_MANY_REQUESTS};
use crate::mutex::lock;
use crate::server::access::grant_resource;
use crate::server::{Call, Server};

/// The user who has obtained a token.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct TokenIssuer {
    token_id: u64,
    pub user: String,
    pub groups: Vec<String>,
    pub is_scram_user: bool,
    pub expires_at_ms: i64,
}

impl TokenIssuer {
    /// The token expires no later than the caller's credentials, because only their provider knows
    /// whether the user and its groups still exist then.
    pub(crate) fn new(caller: &Caller, lifetime_ms: i64) -> TokenIssuer {
        let expires_at_ms = jiff::Timestamp::now().as_millisecond() + lifetime_ms;
        TokenIssuer {
            token_id: random(),
            user: caller.name().to_owned(),
            groups: caller.groups().to_vec(),
            is_scram_user: caller.is_scram_user(),
            expires_at_ms: expires_at_ms.min(caller.expires_at_ms().unwrap_or(i64::MAX)),
        }
    }

    /// A token needs a grant, because a broker checks other ACLs only with the user's credentials.
    pub(super) async fn require(
        &self,
        call: &Call,
        state: &State,
        table: &Collection,
        max_age: Duration,
    ) -> Result<()> {
        if !call.server.context.authenticates() {
            return Ok(());
        }

        let (grants, user) = (call.grants(max_age).await?, &self.user);
        let allows = |it| grants.allow_user((user, &self.groups), it, &table.topic);
        let message = if !grant_resource(state, table).is_some_and(allows) {
            format!("A token needs a GRANT SELECT on {} for User:{user}, and no DENY.", table.name)
        } else if self.is_deleted(&call.server).await? {
            format!("User:{user} no longer exists.")
        } else {
            return Ok(());
        };
        Err(Failure::http(StatusCode::FORBIDDEN, message))
    }

    /// The grants of a deleted user stay. A broker tells only whether a SCRAM user exists.
    async fn is_deleted(&self, server: &Server) -> Result<bool> {
        if !self.is_scram_user {
            return Ok(false);
        }

        let (admin, users) = (server.context.clients().admin()?, [self.user.clone()]);
        let described =
            admin.run(async move |admin| admin.describe_user_scram_credentials(&users).await);
        match described.await??.pop().map(|(_, credentials)| credentials) {
            Some(Ok(_)) => Ok(false),
            Some(Err(error)) if !error.is(ErrorCode::ResourceNotFound) => Err(error.into()),
            _ => Ok(true),
        }
    }

    pub(crate) fn time_left(&self) -> Duration {
        let left_ms = self.expires_at_ms - jiff::Timestamp::now().as_millisecond();
        Duration::from_millis(left_ms.max(0) as u64)
    }

    pub(crate) fn expiry() -> Failure {
        Failure::http(StatusCode::FORBIDDEN, "The token is invalid or has expired.")
    }
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Holder {
    Token(u64),
    /// All tokens with the same topic, issuer, query and parameters. One person can usually obtain
    /// any number of those.
    Query(String, Box<[u8]>),
}

/// The number of open streams of each holder.
#[derive(Clone, Default)]
pub(super) struct Streams(Arc<Mutex<BTreeMap<Holder, usize>>>);

/// Counts a stream until it is dropped.
pub(super) struct CountedStream(Streams, [Holder; 2]);

impl Streams {
    /// Counts a stream that already has its place among `max.subscriptions`. A query never has more
    /// places than it leaves free, so one gets at most half, and the next half of the rest.
    pub(super) fn count(
        &self,
        server: &Server,
        issuer: &TokenIssuer,
        (topic, scope): (&str, Digest),
    ) -> Result<CountedStream> {
        let holders =
            [Holder::Token(issuer.token_id), Holder::Query(topic.into(), scope.as_ref().into())];
        let [of_token, of_query] = holders.clone().map(|holder| {
            *lock(&self.0).entry(holder).and_modify(|count| *count += 1).or_insert(1)
        });
        let counted = CountedStream(self.clone(), holders);

        let message = if of_token > server.context.settings().size("max.subscriptions.per.token") {
            "The token has too many streams (headwater.sql.max.subscriptions.per.token)."
        } else if of_query > server.transient.free_subscriptions().max(1) {
            "The tokens of this query have their share of headwater.sql.max.subscriptions."
        } else {
            return Ok(counted);
        };
        Err(Failure::new(TOO_MANY_REQUESTS, message))
    }
}

impl Drop for CountedStream {
    fn drop(&mut self) {
        let mut counts = lock(&self.0.0);
        for holder in &self.1 {
            match counts.get_mut(holder) {
                Some(count) if *count > 1 => *count -= 1,
                _ => drop(counts.remove(holder)),
            }
        }
    }
}
