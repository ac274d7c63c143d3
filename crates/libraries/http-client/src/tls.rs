//! Kafka's `ssl.*` settings, under a connector's prefix.

use std::fs::File;
use std::io::{self, Read as _};
use std::path::Path;
use std::sync::LazyLock;

use headwater_base::config::stores::{key_store, trust_store};
use headwater_connect_data::{ConfigProblem, Named, Result, Secret, settings};
use headwater_connector_api::Context;
use headwater_tls::{Authorities, ClientTerms, Identity, MAX_STORE_BYTES, Protocols};

const STORE_TYPES: &[&str] = &["JKS", "PKCS12", "PEM"];

/// The system's trusted CA certificates. They are loaded once per process, as in a JVM, because
/// otherwise every connector validation and task restart would parse over a hundred certificates.
static SYSTEM_CAS: LazyLock<Authorities> =
    LazyLock::new(|| Authorities::load(None, &read).expect("a system without CAs trusts none"));

settings! {
    /// The `ssl.*` settings.
    pub struct TlsConfig {
        .group("TLS");
        /// The trusted CAs; by default the system's.
        trust_store: Named<String> = string("ssl.truststore.location");
        /// The password of the trust store.
        trust_store_password: Secret = password("ssl.truststore.password").low();
        /// The format of the trust store.
        trust_store_type: String = string("ssl.truststore.type").default("JKS").one_of(STORE_TYPES).low();
        /// The trusted CAs as PEM text.
        trusted_certificates: Secret = password("ssl.truststore.certificates").low();
        /// The client certificate and its key.
        key_store: Named<String> = string("ssl.keystore.location");
        /// The password of the key store.
        key_store_password: Secret = password("ssl.keystore.password").low();
        /// The format of the key store.
        key_store_type: String = string("ssl.keystore.type").default("JKS").one_of(STORE_TYPES).low();
        /// The certificate as PEM text.
        certificate_chain: Secret = password("ssl.keystore.certificate.chain").low();
        /// The private key as PEM text.
        key: Secret = password("ssl.keystore.key").low();
        /// The password of the private key.
        key_password: Secret = password("ssl.key.password").low();
        /// The enabled TLS protocol versions; by default TLSv1.2 and TLSv1.3.
        protocols: Named<Vec<String>> = list("ssl.enabled.protocols").low();
        /// The allowed cipher suites; by default all.
        cipher_suites: Vec<String> = list("ssl.cipher.suites").low();
        /// If it is empty, the server's host name is not verified.
        host_name_check: Option<String> = string("ssl.endpoint.identification.algorithm")
            .default("https")
            .one_of(&["https", ""])
            .low();
        .ignore(
            &[
                "ssl.protocol",
                "ssl.provider",
                "ssl.*manager.algorithm",
                "ssl.secure.random.implementation"
            ]
        );
        .refuse(&["ssl.engine.factory.class"], "Java classes cannot be loaded");
    }
}

impl TlsConfig {
    /// Looks up a key store or trust store setting by its Kafka name, for the store configuration
    /// code that is shared with brokers and Kafka clients.
    fn store_setting(&self, name: &str) -> Option<String> {
        let text: &str = match name {
            "ssl.truststore.location" => &self.trust_store,
            "ssl.truststore.password" => self.trust_store_password.expose(),
            "ssl.truststore.type" => &self.trust_store_type,
            "ssl.truststore.certificates" => self.trusted_certificates.expose(),
            "ssl.keystore.location" => &self.key_store,
            "ssl.keystore.password" => self.key_store_password.expose(),
            "ssl.keystore.type" => &self.key_store_type,
            "ssl.keystore.certificate.chain" => self.certificate_chain.expose(),
            "ssl.keystore.key" => self.key.expose(),
            "ssl.key.password" => self.key_password.expose(),
            _ => unreachable!("the setting {name} is read but not defined"),
        };
        (!text.is_empty()).then(|| text.to_owned())
    }
}

/// The trusted CAs, the client certificate and the protocol versions.
#[derive(Clone, Debug)]
pub struct Tls(pub(crate) ClientTerms);

impl Tls {
    /// Loads the TLS key store and trust store. Their files must be in directories that connectors
    /// are allowed to read.
    ///
    /// # Errors
    /// A store is unusable, or no protocol version or cipher suite is known.
    pub fn load(config: &TlsConfig, context: &Context) -> Result<Self, ConfigProblem> {
        let text = |name: &str| config.store_setting(name);
        let read_allowed =
            |path: &Path| read(&context.allowed_path(path).map_err(io::Error::other)?);
        let authorities =
            match trust_store(&text).map_err(|why| config.trust_store.invalid(why.0))? {
                Some(store) => Authorities::load(Some(&store), &read_allowed),
                None => Ok(SYSTEM_CAS.clone()),
            };
        let identity = key_store(&text).map_err(|why| config.key_store.invalid(why.0))?;
        let identity = identity.map(|store| Identity::load(&store, &read_allowed)).transpose();
        let protocols = Protocols::new(&config.protocols, &config.cipher_suites);
        Ok(Self(ClientTerms {
            authorities: authorities.map_err(|why| config.trust_store.invalid(why))?,
            identity: identity.map_err(|why| config.key_store.invalid(why))?,
            protocols: protocols.map_err(|why| config.protocols.invalid(why))?,
            checks_names: config.host_name_check.is_some(),
        }))
    }

    /// Creates a TLS configuration that trusts the system's CAs and has no client certificate.
    #[must_use]
    pub fn system() -> Self {
        Self(ClientTerms {
            authorities: SYSTEM_CAS.clone(),
            identity: None,
            protocols: Protocols::new(&[], &[])
                .expect("the default versions and cipher suites exist"),
            checks_names: true,
        })
    }
}

fn read(path: &Path) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    File::open(path)?.take(MAX_STORE_BYTES).read_to_end(&mut bytes)?;
    Ok(bytes)
}
