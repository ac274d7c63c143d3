//! Loads the TLS configuration of the HTTP listeners, and of requests to other service instances,
//! from Kafka-style key stores and trust stores.

use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::SystemTime;

use headwater_base::config::stores::{Store, key_store, trust_store};
use headwater_client::config::Properties;
use headwater_tls::{
    Acceptor, Authorities, ClientTerms, Connector, Identity, MAX_STORE_BYTES, Protocols, Unusable,
};
use tokio_rustls::{TlsAcceptor, TlsConnector};

use crate::error::StartError;
use crate::settings::Settings;

fn read(path: &Path) -> std::io::Result<Vec<u8>> {
    headwater_runtime::read_file(path, MAX_STORE_BYTES)
}

/// The listeners' certificate. A key store that has changed is read again for the next connection.
pub(crate) struct ServerTls {
    store: Store,
    current: Mutex<(Option<SystemTime>, TlsAcceptor)>,
}

impl ServerTls {
    /// Loads the listeners' TLS configuration; `None` without a key store.
    pub(crate) fn load(settings: &Settings) -> Result<Option<Self>, StartError> {
        let store = key_store(&|key| settings.text(key).map(str::to_owned)).map_err(|error| {
            StartError::config(format!("headwater.services.ssl.keystore: {error}"))
        })?;
        let Some(store) = store else { return Ok(None) };
        let current = (modified(&store), acceptor(&store).map_err(StartError::KeyStore)?);
        Ok(Some(Self { store, current: Mutex::new(current) }))
    }

    pub(crate) fn acceptor(&self) -> TlsAcceptor {
        let modified = modified(&self.store);
        let mut current = self.current.lock().unwrap_or_else(PoisonError::into_inner);
        if modified != current.0 {
            current.0 = modified;
            match acceptor(&self.store) {
                Ok(acceptor) => current.1 = acceptor,
                Err(error) => {
                    tracing::warn!(
                        %error, "the key store changed but is unusable; keeping the old certificate"
                    )
                }
            }
        }
        current.1.clone()
    }
}

fn modified(store: &Store) -> Option<SystemTime> {
    std::fs::metadata(store.path()?).and_then(|file| file.modified()).ok()
}

fn acceptor(store: &Store) -> Result<TlsAcceptor, Unusable> {
    let config =
        Acceptor::rustls_config(&Identity::load(store, &read)?, &Protocols::new(&[], &[])?);
    let mut config = Arc::unwrap_or_clone(config);
    // List HTTP/1 first in ALPN. The server's order has priority, so only a client without HTTP/1
    // gets HTTP/2.
    config.alpn_protocols = ["http/1.1", "http/1.0", "h2"].map(Vec::from).into();
    Ok(Arc::new(config).into())
}

/// The trust store for connections to other service instances:
/// `headwater.services.ssl.truststore.*`, or else the Kafka clients' trust store. `None` means the
/// system's CAs.
pub(crate) fn peer_trust_store(
    settings: &Settings,
    client: &Properties,
) -> Result<Option<Store>, StartError> {
    let own = trust_store(&|key| settings.text(key).map(str::to_owned));
    match own.map_err(|error| {
        StartError::config(format!("headwater.services.ssl.truststore: {error}"))
    })? {
        Some(store) => Ok(Some(store)),
        None => Ok(trust_store(&|key| client.get(key).map(|text| text.trim().to_owned()))?),
    }
}

/// The `ssl.truststore.*` properties for [`peer_trust_store`]: from the service's settings if they
/// name a trust store, otherwise from its Kafka client's.
pub(crate) fn peer_trust_properties(settings: &Settings, client: &Properties) -> Properties {
    let keys =
        ["location", "certificates", "type", "password"].map(|key| format!("ssl.truststore.{key}"));
    let has_own =
        keys[..2].iter().any(|key| settings.text(key).is_some_and(|text| !text.is_empty()));
    let value = |key: &str| match has_own {
        true => settings.text(key).map(str::to_owned),
        false => client.get(key).cloned(),
    };
    keys.into_iter().filter_map(|key| value(&key).map(|value| (key, value))).collect()
}

pub(crate) fn connector(store: Option<&Store>) -> Result<TlsConnector, Unusable> {
    let terms = ClientTerms {
        authorities: Authorities::load(store, &read)?,
        identity: None,
        protocols: Protocols::new(&[], &[])?,
        checks_names: true,
    };
    Ok(Connector::rustls_config(&terms).into())
}
