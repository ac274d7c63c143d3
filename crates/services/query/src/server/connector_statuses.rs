//! The statuses of Connect's connectors. Every SELECT of a view needs them, so they are cached.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::http::{HeaderValue, Method, StatusCode};
use headwater_host::platform::connect::Listing;
use tokio::time::{Instant, timeout};

use super::Server;
use crate::mutex::lock;

const MAX_AGE: Duration = Duration::from_secs(1);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(3);
/// How long a caller waits to learn that Connect responds again.
const RECOVERY_TIMEOUT: Duration = Duration::from_millis(100);

pub(crate) enum Statuses {
    Known(Listing),
    /// Connect has refused the credentials, or this server has no URL for it.
    Withheld,
    Unreachable,
}

#[derive(Clone)]
struct Cached {
    statuses: Arc<Statuses>,
    /// The catalog's sequence number before the request. A later source is not in the response.
    sequence: u64,
    received_at: Instant,
}

#[derive(Default)]
pub(crate) struct ConnectorStatuses {
    cached: Mutex<Option<Cached>>,
    request_turn: Arc<tokio::sync::Mutex<()>>,
}

impl ConnectorStatuses {
    pub(crate) fn forget(&self) {
        *lock(&self.cached) = None;
    }
}

impl Server {
    /// The credentials with which this server asks about sources: those of the services, so that a
    /// reader of a view needs no right on the cluster, or else the caller's.
    pub(crate) fn connect_authorization(
        &self,
        caller: Option<&HeaderValue>,
    ) -> Option<HeaderValue> {
        self.context.own_authorization().or_else(|| caller.cloned())
    }

    /// Returns statuses that Connect gave after the catalog had reached `sequence`.
    pub(crate) async fn connector_statuses(
        self: &Arc<Self>,
        sequence: u64,
        caller: Option<&HeaderValue>,
    ) -> Arc<Statuses> {
        let ConnectorStatuses { cached, request_turn } = &self.connector_statuses;
        let usable = || lock(cached).clone().filter(|cached| cached.sequence >= sequence);
        let recent = || usable().filter(|cached| cached.received_at.elapsed() < MAX_AGE);
        if let Some(cached) = recent() {
            return cached.statuses;
        }

        // While one caller waits for Connect, the others continue with the earlier statuses. The
        // failure of a request concerns all sources, also later ones.
        let unreachable =
            lock(cached).clone().filter(|it| matches!(*it.statuses, Statuses::Unreachable));
        let earlier =
            usable().filter(|cached| cached.received_at.elapsed() < MAX_AGE + REQUEST_TIMEOUT);
        let turn =
            match (Arc::clone(request_turn).try_lock_owned(), earlier.or(unreachable.clone())) {
                (Ok(turn), _) => turn,
                (Err(_), Some(cached)) => return cached.statuses,
                (Err(_), None) => Arc::clone(request_turn).lock_owned().await,
            };
        if let Some(cached) = recent() {
            return cached.statuses;
        }

        let (server, caller) = (Arc::clone(self), caller.cloned());
        let request = tokio::spawn(async move {
            let statuses = Arc::new(server.request_statuses(caller.as_ref()).await);
            let new =
                Cached { statuses: Arc::clone(&statuses), sequence, received_at: Instant::now() };
            *lock(&server.connector_statuses.cached) = Some(new);
            drop(turn);
            statuses
        });

        // Only the first caller waits for a Connect that hangs. Later requests go on without theirs.
        let limit = if unreachable.is_some() { RECOVERY_TIMEOUT } else { 2 * REQUEST_TIMEOUT };
        let received = timeout(limit, request).await.ok().and_then(Result::ok);
        received.unwrap_or_else(|| Arc::new(Statuses::Unreachable))
    }

    async fn request_statuses(&self, caller: Option<&HeaderValue>) -> Statuses {
        let Ok(url) = self.connect_url() else { return Statuses::Withheld };
        let url = format!("{url}/connectors?expand=status");
        let authorization = self.connect_authorization(caller);

        let request = self.send_as(authorization.as_ref(), Method::GET, &url, None);
        match timeout(REQUEST_TIMEOUT, request).await {
            Ok(Ok((StatusCode::OK, body))) => {
                serde_json::from_value(body).map_or(Statuses::Unreachable, Statuses::Known)
            }
            Ok(Ok((StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN, _))) => Statuses::Withheld,
            _ => Statuses::Unreachable,
        }
    }
}
