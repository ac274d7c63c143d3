//! Authentication with delegation tokens, and the removal of expired tokens
//! (`DelegationTokenCache`).

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use headwater_base::config::node::SaslMechanism;
use headwater_controller::RemoveExpiredTokens;
use headwater_metadata::Image;
use headwater_metadata::scram::ScramCredential;
use headwater_runtime::Runtime;
use headwater_security::Authenticated;
use headwater_security::delegation::{SecretKey, has_expired, holder};

use crate::quorum::QuorumHandle;

pub(crate) struct DelegationTokens {
    pub(crate) key: SecretKey,
    /// SCRAM credentials, cached on a token's first use because deriving them is slow. At most two
    /// per token in the metadata.
    credentials: Mutex<BTreeMap<(String, SaslMechanism), ScramCredential>>,
}

impl DelegationTokens {
    pub(super) fn new(key: String) -> Self {
        Self { key: SecretKey(key), credentials: Mutex::default() }
    }

    /// The SCRAM credential and identity of an unexpired token.
    pub(crate) fn credential(
        &self,
        runtime: &Runtime,
        image: &Image,
        mechanism: SaslMechanism,
        id: &str,
    ) -> Option<(ScramCredential, Authenticated)> {
        let client = holder(
            image.tokens.of(id).filter(|token| !has_expired(token, runtime.wall_clock_ms()))?,
        )?;
        let known = || self.credentials.lock().unwrap_or_else(PoisonError::into_inner);
        let name = (id.to_owned(), mechanism);
        if let Some(credential) = known().get(&name) {
            return Some((credential.clone(), client));
        }
        let mut random = [0; 26];
        runtime.random_bytes(&mut random);
        let credential = self.key.credential(mechanism, id, random);
        let mut known = known();
        known.retain(|(id, _), _| image.tokens.of(id).is_some());
        known.insert(name, credential.clone());
        Some((credential, client))
    }
}

/// Periodically removes expired delegation tokens. It runs on every controller; on a standby
/// controller each attempt just fails.
pub(super) async fn remove_expired(runtime: Runtime, quorum: QuorumHandle, interval_ms: u64) {
    loop {
        runtime.sleep(Duration::from_millis(interval_ms)).await;
        let removal = RemoveExpiredTokens { wall_clock_ms: runtime.wall_clock_ms() };
        while let Ok(tokens @ 1..) = quorum.submit(removal).await {
            tracing::info!(tokens, "expired delegation tokens removed");
        }
    }
}
