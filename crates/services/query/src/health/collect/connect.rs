//! Fetches the statuses of Connect's connectors.

use std::hash::{BuildHasher as _, RandomState};
use std::sync::{Arc, LazyLock};
use std::time::{Duration, Instant};

use axum::http::{HeaderValue, Method, StatusCode};

use super::{Collector, Memory};
use crate::failure::{Failure, Result};
use crate::health::facts::{Connect, Fact, Unknown};
use crate::server::Server;

const TIME_LIMIT: Duration = Duration::from_secs(3);

impl Collector<'_> {
    pub(super) async fn connect(&self) -> Fact<Arc<Connect>> {
        static HASHER: LazyLock<RandomState> = LazyLock::new(RandomState::new);

        if self.depth.asks_as_caller {
            let path = "/connectors?expand=status&expand=lag";
            return fetch(self.server, self.authorization, path).await.map_err(Unknown::Failed);
        }

        // One caller's refusal must not be the answer for another. And a status from before the end
        // of a build can lack the proof with which its source has ended that build.
        let authorization = self.server.connect_authorization(self.authorization);
        let key = HASHER.hash_one((&authorization, &self.scope.state.builds)).to_string();
        let request = || {
            let server = Arc::clone(self.server);
            async move {
                // Without a URL, Connect is as closed to this server as after a refusal.
                let closed =
                    |failure: Failure| Failure::http(StatusCode::FORBIDDEN, failure.message);
                server.connect_url().map_err(closed)?;
                fetch(&server, authorization.as_ref(), "/connectors?expand=status").await
            }
        };
        self.memory.connect.get(&key, self.scope.state.sequence(), TIME_LIMIT, request).await
    }
}

async fn fetch(
    server: &Server,
    authorization: Option<&HeaderValue>,
    path: &str,
) -> Result<Arc<Connect>> {
    let body = server.ask_connect(authorization, Method::GET, path, None).await?;
    let received_at = Instant::now();
    let listing = serde_json::from_value(body).map_err(Failure::of_connect_response)?;

    let describe = async || Ok(server.context.clients().admin()?.describe_cluster().await?.id);
    let cluster_id: Result<_> = Memory::of(server).cluster_id.get_or_try_init(describe).await;
    Ok(Arc::new(Connect { listing, received_at, cluster_id: cluster_id?.clone() }))
}
