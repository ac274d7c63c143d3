//! Caches temporary credentials, and renews them before they expire.

use std::fmt;
use std::sync::Arc;

use headwater_connect_data::Result;
use headwater_connector_api::async_trait;
use jiff::{SignedDuration, Timestamp};
use object_store::CredentialProvider;
use object_store::aws::{AwsCredential, AwsCredentialProvider};
use tokio::sync::Mutex;

use super::store_error;

const RENEWAL_MARGIN: SignedDuration = SignedDuration::from_mins(5);

#[async_trait]
pub(super) trait Issuer: Send + Sync + 'static {
    /// Requests new temporary AWS credentials, and returns them with their expiry time.
    async fn issue(&self) -> Result<(AwsCredential, Timestamp)>;
}

pub(super) fn provider(issuer: impl Issuer) -> AwsCredentialProvider {
    Arc::new(Provider { issuer: Box::new(issuer), cached: Mutex::default() })
}

struct Provider {
    issuer: Box<dyn Issuer>,
    cached: Mutex<Option<(Arc<AwsCredential>, Timestamp)>>,
}

/// The debug output omits the credentials.
impl fmt::Debug for Provider {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Provider").finish_non_exhaustive()
    }
}

#[async_trait]
impl CredentialProvider for Provider {
    type Credential = AwsCredential;

    async fn get_credential(&self) -> object_store::Result<Arc<AwsCredential>> {
        let mut cached = self.cached.lock().await;
        if let Some((key, expiration)) = &*cached
            && expiration.duration_since(Timestamp::now()) > RENEWAL_MARGIN
        {
            return Ok(Arc::clone(key));
        }
        let (key, expiration) = self.issuer.issue().await.map_err(store_error)?;
        Ok(Arc::clone(&cached.insert((Arc::new(key), expiration)).0))
    }
}
