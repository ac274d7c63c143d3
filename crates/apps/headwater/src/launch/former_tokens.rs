//! Removes the delegation tokens that were created with a former password of `admin`.
//!
//! `users rotate-admin` runs while the nodes are stopped, so it only notes its time in each data
//! directory. After the next start, the node that leads the metadata quorum removes the tokens.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use std::{fs, io};

use headwater_base::Principal;
use headwater_broker::broker::Broker;
use headwater_controller::{ExpireDelegationToken, TokenChange};
use headwater_metadata::tokens::DelegationTokenRecord;
use headwater_operations::passwords::NODE_USERS;
use headwater_runtime::Runtime;
use headwater_security::delegation::SecretKey;

use crate::failure::Failure;

/// It has the time of the rotation in milliseconds, and stays until no earlier token is left.
pub const ROTATION_FILE: &str = ".headwater_rotated";
const RETRY_INTERVAL: Duration = Duration::from_millis(100);
/// How long the node delays its readiness for the removal.
const START_LIMIT: Duration = Duration::from_secs(10);

/// Applies the rotation that a secured directory may have. If the leader has not removed the tokens
/// in time, a task goes on with it.
pub(super) async fn remove(
    runtime: &Runtime,
    broker: &Arc<Broker>,
    directory: Option<&Path>,
) -> Result<(), Failure> {
    let tokens = directory.map_or(Ok(None), |it| FormerTokens::of(runtime, broker, it))?;
    if let Some(tokens) = tokens
        && runtime.timeout(START_LIMIT, tokens.remove()).await.is_err()
    {
        tracing::warn!("delegation tokens from before `users rotate-admin` are not removed yet");
        drop(runtime.spawn_local("former tokens", async move { tokens.remove().await }));
    }
    Ok(())
}

struct FormerTokens {
    runtime: Runtime,
    broker: Arc<Broker>,
    key: SecretKey,
    file: PathBuf,
    rotated_ms: i64,
}

impl FormerTokens {
    /// `None` unless the directory has a rotation. Without its key, the node accepts no token and
    /// can remove none, so the rotation waits for a start with one.
    fn of(
        runtime: &Runtime,
        broker: &Arc<Broker>,
        directory: &Path,
    ) -> Result<Option<Self>, Failure> {
        let Some(key) = broker.config.file().delegation_token_secret_key() else { return Ok(None) };
        let file = directory.join(ROTATION_FILE);
        let text = match fs::read_to_string(&file) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            text => text.map_err(|error| Failure::about(file.display(), error))?,
        };

        let rotated_ms =
            text.trim().parse().map_err(|_| Failure::about(file.display(), "no time"))?;
        let (runtime, broker) = (runtime.clone(), Arc::clone(broker));
        Ok(Some(Self { runtime, broker, key: SecretKey(key), file, rotated_ms }))
    }

    async fn remove(&self) {
        loop {
            let image = self.broker.image();
            let Some(token) = image.tokens.iter().find(|it| self.is_former(it)) else { break };
            if !self.expire(token).await {
                self.runtime.sleep(RETRY_INTERVAL).await;
            }
        }
        if let Err(error) = fs::remove_file(&self.file) {
            tracing::warn!(%error, file = %self.file.display(), "cannot remove the file");
        }
    }

    /// The requester of a token for another user has its secret too.
    fn is_former(&self, token: &DelegationTokenRecord) -> bool {
        let is_node_user = |principal: &str| {
            principal.strip_prefix("User:").is_some_and(|name| NODE_USERS.contains(&name))
        };
        token.issue_timestamp <= self.rotated_ms
            && (is_node_user(&token.owner) || is_node_user(&token.requester))
    }

    /// Only a token's owner may expire it, so this asks the node's own controller in that name.
    async fn expire(&self, token: &DelegationTokenRecord) -> bool {
        let Some(owner) = Principal::parse(&token.owner) else { return false };
        let change = TokenChange {
            hmac: self.key.hmac(&token.token_id),
            principal: owner,
            period_ms: -1,
            wall_clock_ms: self.runtime.wall_clock_ms(),
        };

        let outcome = self.broker.quorum.submit(ExpireDelegationToken(change)).await;
        let is_removed = matches!(outcome, Ok(Ok(_)));
        if is_removed {
            tracing::info!(token = token.token_id, "removed a token of admin's former password");
        }
        is_removed
    }
}
