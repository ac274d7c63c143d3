//! Logins with delegation tokens, and the removal of those that have expired (`DelegationTokenCache`).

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
    /// Made at the first login with a token, since that takes long. Never more than two for each token of the metadata.
    credentials: Mutex<BTreeMap<(String, SaslMechanism), ScramCredential>>,
}

impl DelegationTokens {
    pub(super) fn new(key: String) -> Self {
        Self { key: SecretKey(key), credentials: Mutex::default() }
    }

    /// What checks a login with a token that has not expired, and who that is then.
    pub(crate) fn credential(
        &self,
        runtime: &Runtime,
        image: &Image,
        mechanism: SaslMechanism,
        id: &str,
    ) -> Option<(ScramCredential, Authenticated)> {
        let client =
            holder(image.tokens.of(id).filter(|token| !has_expired(token, runtime.wall_clock_ms()))?)?;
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

/// Runs on every controller. One that is not active is refused, and asks again the next time.
pub(super) async fn remove_expired(runtime: Runtime, quorum: QuorumHandle, interval_ms: u64) {
    loop {
        runtime.sleep(Duration::from_millis(interval_ms)).await;
        let removal = RemoveExpiredTokens { wall_clock_ms: runtime.wall_clock_ms() };
        while let Ok(tokens @ 1..) = quorum.submit(removal).await {
            tracing::info!(tokens, "expired delegation tokens removed");
        }
    }
}
