//! The gate for new stored formats (decision 163). Each service lists its peers, and
//! [`Need::check`] decides.

use std::sync::{Arc, PoisonError};
use std::time::Duration;

use axum::body::Bytes;
use axum::http::{HeaderValue, Request, StatusCode, header};
use headwater_client::ErrorCode;
use headwater_client::messages::describe_groups_response::DescribedGroupMember;
use headwater_macros::boxed;
use headwater_platform::releases::{Need, Peer, Refusal, Release, Role};
use serde_json::Value;
use tokio::time::timeout;

use crate::context::Context;
use crate::error::HttpError;
use crate::peer_lists::List;

/// How long a service may take to list its peers. It is shorter than the default request timeout.
const LISTING_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a peer may take to name its release.
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);

impl From<Refusal> for HttpError {
    fn from(refusal: Refusal) -> Self {
        let status = match refusal.is_temporary() {
            true => StatusCode::SERVICE_UNAVAILABLE,
            false => StatusCode::CONFLICT,
        };
        HttpError::new(status, refusal.to_string())
    }
}

impl Context {
    /// The release that this service announces.
    #[must_use]
    pub fn release(&self) -> Release {
        self.release
    }

    /// The context of a service that stands in for another release, as in a test of an upgrade.
    #[must_use]
    pub fn with_release(self, release: Release) -> Self {
        Self { release, ..self }
    }

    /// Registers `list`, which finds the running processes that share this service's stored data.
    /// It is called on demand, until `state` is dropped.
    pub fn add_peer_list<S, F>(
        &self,
        role: Role,
        state: &Arc<S>,
        list: fn(Arc<S>, Option<HeaderValue>) -> F,
    ) where
        S: Send + Sync + 'static,
        F: Future<Output = Vec<Peer>> + Send + 'static,
    {
        let state = Arc::downgrade(state);
        let list: List = Box::new(move |caller| Some(Box::pin(list(state.upgrade()?, caller))));
        self.common.peer_lists.0.lock().unwrap_or_else(PoisonError::into_inner).push((role, list));
    }

    /// Refuses to write a stored format that a SQL server or a Connect worker does not read. A
    /// level that all supported releases read needs no request. `caller` has the credentials of the
    /// request that causes the write, if any.
    ///
    /// # Errors
    /// As [`Self::require_of_peers`].
    #[boxed(Send)]
    pub async fn require_format_level(
        &self,
        level: u32,
        caller: Option<&HeaderValue>,
    ) -> Result<(), HttpError> {
        if level <= self.release.common_level {
            return Ok(());
        }
        self.require_of_peers(Need::FormatLevel(level), caller).await
    }

    /// Checks the peers of all services of this host.
    ///
    /// # Errors
    /// 409 if a peer has to be upgraded, and otherwise 503 if one is not known. The message names
    /// them.
    #[boxed(Send)]
    pub async fn require_of_peers(
        &self,
        need: Need,
        caller: Option<&HeaderValue>,
    ) -> Result<(), HttpError> {
        let listings = {
            let lists = self.common.peer_lists.0.lock().unwrap_or_else(PoisonError::into_inner);
            Vec::from_iter(lists.iter().map(|(role, list)| (*role, list(caller.cloned()))))
        };

        let mut peers = Vec::new();
        for (role, listing) in listings {
            let Some(listing) = listing else { continue };
            let listed = timeout(LISTING_TIMEOUT, listing).await;
            for peer in listed.unwrap_or_else(|_| vec![Peer::unlisted(role, "it takes too long")]) {
                // Two services can list the same worker.
                if !peers.contains(&peer) {
                    peers.push(peer);
                }
            }
        }
        Ok(need.check(&peers)?)
    }

    /// The members of a classic group; none if it does not exist or has another protocol type.
    ///
    /// # Errors
    /// The coordinator does not describe the group.
    #[boxed(Send)]
    pub async fn group_members(
        &self,
        group: String,
        protocol_type: &str,
    ) -> headwater_client::Result<Vec<DescribedGroupMember>> {
        let admin = self.clients.admin()?;
        let described = admin.run(async move |admin| admin.describe_classic_groups(&[group]).await);
        match described.await?.swap_remove(0).1 {
            Ok(group) if group.protocol_type == protocol_type => Ok(group.members),
            Err(error) if !error.is(ErrorCode::GroupIdNotFound) => Err(error),
            _ => Ok(Vec::new()),
        }
    }

    /// Reads the JSON resource in which a peer names its release; `None` unless it responds soon.
    #[boxed(Send)]
    pub async fn probe(&self, url: &str, authorization: Option<&HeaderValue>) -> Option<Value> {
        let mut request = Request::get(url).body(Bytes::new()).ok()?;
        request.headers_mut().extend(authorization.map(|it| (header::AUTHORIZATION, it.clone())));
        let response = timeout(PROBE_TIMEOUT, self.peers().send(request)).await.ok()?.ok()?;
        serde_json::from_slice(response.body()).ok().filter(|_| response.status().is_success())
    }
}
