//! The input of a client's configuration: properties, credentials, and the security settings that
//! are already parsed.

use std::fmt;
use std::sync::Arc;

use super::common::bootstrap_addresses;
use super::security::Security;
use super::token_provider::{ProvidedTokens, TokenProvider};
use super::{Credentials, Loaded, Properties, Role, providers, rows};
use crate::error::Result;

const ROLES: [Role; 3] = [Role::Admin, Role::Producer, Role::Consumer];

/// The properties and credentials collected by a builder.
#[derive(Clone, Default)]
pub(crate) struct Settings {
    properties: Properties,
    credentials: Option<Credentials>,
    /// The TLS and SASL configuration parsed once from the `ssl.*` and `sasl.*` properties, for
    /// reuse by all clients. If either is `None`, each client parses it itself.
    parsed: Security,
}

impl fmt::Debug for Settings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let shown = self.properties.iter().map(|(key, value)| {
            (key, if providers::is_secret(key) { "[hidden]" } else { value.as_str() })
        });
        f.debug_map().entries(shown).entry(&"credentials", &self.credentials).finish()
    }
}

impl Settings {
    pub(crate) fn new(properties: Properties) -> Settings {
        Settings { properties, ..Settings::default() }
    }

    pub(crate) fn properties(&self) -> &Properties {
        &self.properties
    }

    /// Sets a property, and discards what was parsed from its previous value.
    pub(crate) fn set(&mut self, key: &str, value: String) {
        if self.properties.get(key) != Some(&value) {
            if key.starts_with("ssl.") {
                self.parsed.encryption = None;
            } else if key.starts_with("sasl.") {
                self.parsed.login = None;
            }
            self.properties.insert(key.to_owned(), value);
        }
    }

    /// Removes a property that the caller handles itself.
    pub(crate) fn take(&mut self, key: &str) -> Option<String> {
        self.properties.remove(key)
    }

    pub(crate) fn set_credentials(&mut self, credentials: Credentials) {
        self.credentials = Some(credentials);
    }

    pub(crate) fn set_token_provider(&mut self, provider: Box<dyn TokenProvider>) {
        self.credentials = None;
        self.parsed.login = Some(Arc::new(ProvidedTokens(provider)));
    }

    /// Parses the properties for one client type: admin client, producer or consumer.
    pub(crate) fn load(&self, role: Role) -> Result<Loaded> {
        let mut loaded = Loaded::parse(role, &self.properties)?;
        loaded.parsed = self.parsed.clone();
        loaded.credentials.clone_from(&self.credentials);
        Ok(loaded)
    }

    /// Does the work that all clients with these settings can share: resolves the variables of
    /// `config.providers`, and reads the trust store, the key store and the SASL credentials. Drops
    /// unknown properties and returns the warning about them.
    pub(crate) fn prepare(&mut self) -> Result<Vec<String>> {
        if self.properties.contains_key(providers::KEY) {
            self.properties = providers::resolve_for_client(self.properties.clone())?;
            self.properties.retain(|key, _| !key.starts_with(providers::KEY));
        }
        let mut admin = self.clone();
        admin.properties.retain(|key, _| has_key(Role::Admin, key) || !is_known(key));
        let loaded = admin.load(Role::Admin)?;
        bootstrap_addresses(&loaded)?;
        self.parsed = Security::read_shared(&loaded, &self.properties)?;
        self.properties.retain(|key, _| is_known(key));
        Ok(loaded.warnings)
    }

    /// A copy of these settings without the properties that apply only to other client types.
    pub(crate) fn for_role(&self, role: Role) -> Settings {
        let mut settings = self.clone();
        settings.properties.retain(|key, _| has_key(role, key) || !is_known(key));
        settings
    }
}

fn has_key(role: Role, key: &str) -> bool {
    rows::of(role).any(|row| row.name == key)
}

fn is_known(key: &str) -> bool {
    ROLES.into_iter().any(|role| has_key(role, key))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::{ClientConfig, properties};

    const CA: &str = include_str!("../../../broker/testdata/tls/authority.pem");

    fn client(settings: &Settings) -> Result<ClientConfig> {
        ClientConfig::from_loaded(&settings.load(Role::Admin)?)
    }

    #[test]
    fn prepared_settings_read_the_trust_store_once() {
        let directory = headwater_testkit::TempDir::new("client-prepared");
        let file = directory.join("input");
        std::fs::write(&file, CA).unwrap();
        let mut settings = Settings::new(properties([
            ("bootstrap.servers", "a:1"),
            ("security.protocol", "SASL_SSL"),
            ("sasl.mechanism", "PLAIN"),
            ("ssl.truststore.type", "PEM"),
            ("ssl.truststore.location", file.to_str().unwrap()),
        ]));
        assert_eq!(settings.prepare(), Ok(Vec::new()));
        std::fs::remove_file(&file).unwrap();
        assert!(
            client(&settings).unwrap_err().message().starts_with("sasl.jaas.config is not set")
        );
        settings.set_credentials(Credentials::password("ann", "secret"));
        assert!(client(&settings).unwrap().bootstrap.security.encryption.is_some());
        settings.set("ssl.enabled.protocols", "TLSv1.3".to_owned());
        assert!(
            client(&settings).unwrap_err().message().contains("No such file"),
            "a change reads it again"
        );
    }

    #[test]
    fn credentials_are_never_ignored() {
        let mut settings = Settings::new(properties([("bootstrap.servers", "a:1")]));
        settings.set_credentials(Credentials::bearer("a.b.c"));
        assert_eq!(
            client(&settings).unwrap_err().message(),
            "credentials need security.protocol=SASL_SSL or SASL_PLAINTEXT, not PLAINTEXT"
        );
    }

    #[test]
    fn each_role_gets_its_own_properties() {
        let given = [
            ("bootstrap.servers", "a:1"),
            ("acks", "1"),
            ("ssl.key.password", "s3cret"),
            ("zz", "1"),
        ];
        let mut settings = Settings::new(properties(given));
        assert!(settings.prepare().unwrap()[0].contains("zz]"));
        assert!(settings.for_role(Role::Producer).properties.contains_key("acks"));
        assert!(!settings.for_role(Role::Consumer).properties.contains_key("acks"));
        assert!(!format!("{settings:?}").contains("s3cret"));
    }
}
