//! Encryption and authentication settings: `security.protocol`, `ssl.*` and `sasl.*`.
//!
//! Certificates are loaded here, so that invalid ones fail the creation of the client
//! (`org.apache.kafka.common.security.ssl.DefaultSslEngineFactory`).

use std::path::Path;
use std::sync::Arc;

use headwater_base::config::ConfigError;
use headwater_base::config::login::Login;
use headwater_base::config::node::SaslMechanism;
use headwater_base::config::oauth::Settings;
use headwater_base::config::stores::{key_store, trust_store};
use headwater_link::CredentialSource;
use headwater_runtime::{gssapi, read_file};
use headwater_tls::{Authorities, ClientTerms, Identity, MAX_STORE_BYTES, Protocols};

use super::{Loaded, Properties};
use crate::error::{Error, ErrorKind, Result};

/// The TLS and SASL settings of connections.
#[derive(Clone, Debug, Default)]
pub(crate) struct Security {
    pub(crate) encryption: Option<ClientTerms>,
    pub(crate) login: Option<Arc<dyn CredentialSource>>,
}

impl Security {
    pub(super) fn read(loaded: &Loaded) -> Result<Self> {
        Self::read_with(loaded, true)
    }

    /// Reads the settings that clients with different credentials can share. Includes credentials
    /// only if the properties configure them.
    pub(super) fn read_shared(loaded: &Loaded, given: &Properties) -> Result<Self> {
        let has_login = given.keys().any(|key| key.starts_with("sasl.") && key != "sasl.mechanism");
        let mut without_credentials = loaded.clone();
        let needs_login = without_credentials.credentials.take().is_none() && has_login;
        Self::read_with(&without_credentials, needs_login)
    }

    fn read_with(loaded: &Loaded, needs_login: bool) -> Result<Self> {
        let protocol = loaded.text("security.protocol").unwrap_or_default().to_ascii_uppercase();
        let uses_sasl = protocol.starts_with("SASL");
        if loaded.credentials.is_some() && !uses_sasl {
            return Err(refused(format!(
                "credentials need security.protocol=SASL_SSL or SASL_PLAINTEXT, not {protocol}"
            )));
        }
        let encryption = || loaded.parsed.encryption.clone().map_or_else(|| encryption(loaded), Ok);
        Ok(Self {
            encryption: protocol.ends_with("SSL").then(encryption).transpose()?,
            login: (uses_sasl && needs_login).then(|| credential_source(loaded)).transpose()?,
        })
    }
}

fn credential_source(loaded: &Loaded) -> Result<Arc<dyn CredentialSource>> {
    Ok(match (&loaded.credentials, &loaded.parsed.login) {
        (Some(credentials), _) => {
            credentials.source(loaded.text("sasl.mechanism").unwrap_or_default())?
        }
        (None, Some(source)) => Arc::clone(source),
        (None, None) => headwater_oauth::credential_source(login(loaded)?),
    })
}

fn refused(message: impl Into<String>) -> Error {
    Error::new(ErrorKind::Config, message)
}

fn login(loaded: &Loaded) -> Result<Login> {
    let name = loaded.text("sasl.mechanism").unwrap_or_default();
    let mechanism = SaslMechanism::of(name).ok_or_else(|| {
        refused(format!(
            "sasl.mechanism={name} is not supported by this client, only PLAIN, SCRAM-SHA-256, \
             SCRAM-SHA-512, OAUTHBEARER and GSSAPI"
        ))
    })?;
    let settings = Settings::new(mechanism, String::new(), |key| Ok(loaded.value(key).clone()))?;
    let login = Login::read(mechanism, &settings)?;

    if mechanism == SaslMechanism::Gssapi {
        gssapi::load().map_err(|error| refused(error.to_string()))?;
    }
    Ok(login)
}

fn encryption(loaded: &Loaded) -> Result<ClientTerms> {
    let checks_names = match loaded
        .text("ssl.endpoint.identification.algorithm")
        .unwrap_or_default()
    {
        "" => false,
        https if https.eq_ignore_ascii_case("https") => true,
        other => {
            return Err(refused(format!(
                "ssl.endpoint.identification.algorithm={other} is not supported by this client, \
                 only https"
            )));
        }
    };
    let protocols =
        Protocols::new(loaded.list("ssl.enabled.protocols"), loaded.list("ssl.cipher.suites"))
            .map_err(|why| refused(why.to_string()))?;
    Ok(ClientTerms {
        authorities: authorities(loaded)?,
        identity: identity(loaded)?,
        protocols,
        checks_names,
    })
}

fn authorities(loaded: &Loaded) -> Result<Authorities> {
    let store = trust_store(&|key| loaded.text(key).map(str::to_owned))
        .map_err(|ConfigError(why)| refused(why))?;
    Authorities::load(store.as_ref(), &read).map_err(|why| refused(why.to_string()))
}

fn identity(loaded: &Loaded) -> Result<Option<Identity>> {
    let store = key_store(&|key| loaded.text(key).map(str::to_owned))
        .map_err(|ConfigError(why)| refused(why))?;
    store
        .map(|store| Identity::load(&store, &read).map_err(|why| refused(why.to_string())))
        .transpose()
}

fn read(path: &Path) -> std::io::Result<Vec<u8>> {
    read_file(path, MAX_STORE_BYTES)
}

#[cfg(test)]
mod tests;
