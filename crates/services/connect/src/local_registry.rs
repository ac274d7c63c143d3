//! The schema registry that runs beside the worker. Converters use it by default, as the services'
//! principal.

use axum::http::Uri;
use base64::prelude::{BASE64_STANDARD, Engine as _};
use headwater_connect_data::Properties;
use headwater_host::Context;

pub(crate) const URL: &str = "schema.registry.url";
const TLS_PREFIX: &str = "schema.registry.ssl.";
const LOOPBACK_HOSTS: [&str; 3] = ["localhost", "127.0.0.1", "[::1]"];

pub(crate) struct LocalRegistry {
    url: Uri,
    /// The `ssl.truststore.*` settings for the registry's certificate.
    trust: Properties,
    /// The services' basic authentication credentials, as `USER:PASSWORD`.
    user_info: Option<String>,
}

impl LocalRegistry {
    pub(crate) fn find(context: &Context) -> Option<Self> {
        let user_info = context.own_authorization().and_then(|header| {
            String::from_utf8(
                BASE64_STANDARD.decode(header.as_bytes().strip_prefix(b"Basic ")?).ok()?,
            )
            .ok()
        });
        let trust = context.peers().trust_properties().clone();
        Some(Self { url: context.url_of("registry")?.parse().ok()?, trust, user_info })
    }

    /// Adds the local Schema Registry's connection settings to a converter that uses this registry
    /// or has no registry URL. The services' credentials are added only together with the local URL
    /// and CAs, so a connector cannot send them elsewhere.
    pub(crate) fn complete(&self, settings: &mut Properties) {
        if settings.get(URL).is_some_and(|url| !self.is_at(url)) {
            return;
        }
        let has_credentials = settings
            .keys()
            .any(|name| name.contains("basic.auth.") || name.contains("bearer.auth."));
        if let Some(user_info) = self.user_info.as_ref().filter(|_| !has_credentials) {
            settings.retain(|name, _| !name.starts_with(TLS_PREFIX));
            settings.insert(URL.to_owned(), self.url.to_string());
            settings.insert("basic.auth.user.info".to_owned(), user_info.clone());
        }
        settings.entry(URL.to_owned()).or_insert_with(|| self.url.to_string());
        if !settings.keys().any(|name| name.starts_with(TLS_PREFIX)) {
            settings.extend(
                self.trust
                    .iter()
                    .map(|(name, value)| (format!("schema.registry.{name}"), value.clone())),
            );
        }
    }

    fn is_at(&self, url: &str) -> bool {
        let Ok(parsed) = url.trim().parse::<Uri>() else { return false };
        let is_local = parsed.host() == self.url.host()
            || LOOPBACK_HOSTS.contains(&parsed.host().unwrap_or_default());
        is_local
            && !url.contains(['@', ','])
            && parsed.port_u16() == self.url.port_u16()
            && parsed.path().trim_end_matches('/') == self.url.path().trim_end_matches('/')
    }
}

#[cfg(test)]
mod tests {
    use headwater_client::config::properties;

    use super::*;

    #[test]
    fn the_credentials_go_only_to_the_local_registry() {
        let own = "https://node:9021/registry";
        let trust = properties([("ssl.truststore.location", "ca")]);
        let registry =
            LocalRegistry { url: Uri::from_static(own), trust, user_info: Some("a:b".to_owned()) };
        let completed = |name, value| {
            let mut settings = properties([(name, value)]);
            registry.complete(&mut settings);
            settings
        };
        let store = "schema.registry.ssl.truststore.location";
        let expected = properties([(URL, own), (store, "ca"), ("basic.auth.user.info", "a:b")]);
        assert_eq!(completed(URL, "https://localhost:9021/registry/"), expected);
        assert_eq!(completed(store, "other"), expected);
        assert_eq!(completed("basic.auth.user.info", "c:d")["basic.auth.user.info"], "c:d");
        for url in [
            "https://other:9021/registry",
            "https://node:1/registry",
            "https://node:9021/connect",
            "https://node:9021/registry?,https://other",
        ] {
            assert_eq!(completed(URL, url), properties([(URL, url)]));
        }
    }
}
