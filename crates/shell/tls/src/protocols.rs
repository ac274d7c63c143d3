//! Versions of TLS and cipher suites, by the names that Java gives them.

use std::sync::Arc;

use rustls::crypto::CryptoProvider;
use rustls::{SupportedCipherSuite, SupportedProtocolVersion};

use crate::{Unusable, provider};

/// The enabled TLS versions and cipher suites: at least one version, each with a suite.
#[derive(Clone, Debug)]
pub struct Protocols {
    pub(crate) versions: Vec<&'static SupportedProtocolVersion>,
    pub(crate) provider: Arc<CryptoProvider>,
}

/// Obsolete versions that Java recognizes but disables. They may be listed together with a
/// supported one.
const DISABLED_VERSIONS: [&str; 4] = ["SSLv2Hello", "SSLv3", "TLSv1", "TLSv1.1"];

impl Protocols {
    /// Enables the named TLS versions and cipher suites. An empty list enables all.
    ///
    /// # Errors
    /// If a name is unknown, or no usable version remains.
    pub fn new(versions: &[String], suites: &[String]) -> Result<Self, Unusable> {
        let mut provider = CryptoProvider::clone(&provider());
        if !suites.is_empty() {
            provider.cipher_suites = chosen(&provider.cipher_suites, suites)?;
        }
        let spoken = [("TLSv1.3", &rustls::version::TLS13), ("TLSv1.2", &rustls::version::TLS12)];
        let is_known = |name: &str| {
            DISABLED_VERSIONS.contains(&name) || spoken.iter().any(|(spoken, _)| *spoken == name)
        };
        if let Some(unknown) = versions.iter().find(|name| !is_known(name)) {
            return Err(Unusable::UnknownVersion { name: unknown.clone() });
        }
        let is_wanted = |name: &str| versions.is_empty() || versions.iter().any(|it| it == name);
        let mut chosen: Vec<_> = spoken
            .iter()
            .filter(|(name, _)| is_wanted(name))
            .map(|(_, version)| *version)
            .collect();
        if chosen.is_empty() {
            return Err(Unusable::ObsoleteVersions { names: versions.join(",") });
        }
        chosen.retain(|it| {
            provider.cipher_suites.iter().any(|suite| suite.version().version == it.version)
        });
        if chosen.is_empty() {
            return Err(Unusable::NoSuiteForVersions);
        }
        Ok(Self { versions: chosen, provider: Arc::new(provider) })
    }
}

/// A cipher suite's IANA name, which Java uses.
fn name(suite: &SupportedCipherSuite) -> String {
    format!("{:?}", suite.suite()).replace("TLS13_", "TLS_")
}

fn chosen(
    all: &[SupportedCipherSuite],
    names: &[String],
) -> Result<Vec<SupportedCipherSuite>, Unusable> {
    let found = names.iter().map(|wanted| {
        all.iter().find(|suite| name(suite) == *wanted).copied().ok_or_else(|| {
            Unusable::UnknownSuite {
                name: wanted.clone(),
                supported: all.iter().map(name).collect(),
            }
        })
    });
    found.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(versions: &str, suites: &str) -> Result<(usize, usize), String> {
        let list = |text: &str| -> Vec<String> {
            text.split(',').filter(|name| !name.is_empty()).map(str::to_owned).collect()
        };
        let protocols =
            Protocols::new(&list(versions), &list(suites)).map_err(|error| error.to_string())?;
        Ok((protocols.versions.len(), protocols.provider.cipher_suites.len()))
    }

    #[test]
    fn configured_versions_and_suites_are_enabled() {
        assert_eq!(of("", ""), Ok((2, 9)));
        assert_eq!(of("TLSv1.2", ""), Ok((1, 9)));
        assert_eq!(of("TLSv1.2,TLSv1.1,TLSv1", ""), Ok((1, 9)), "as old files have it");
        let both = "TLS_AES_128_GCM_SHA256,TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384";
        assert_eq!(of("", both), Ok((2, 2)));
        assert_eq!(
            of("", "TLS_AES_256_GCM_SHA384"),
            Ok((1, 1)),
            "a version without a suite is not offered"
        );
    }

    #[test]
    fn unsupported_versions_and_suites_are_named_in_the_error() {
        for (versions, suites, why) in [
            ("TLSv1.1", "", "ssl.enabled.protocols is TLSv1.1, of which nothing"),
            ("TLSv1.2,TLSv9", "", "names TLSv9"),
            (
                "",
                "TLS_AES_128_GCM_SHA256,TLS_RSA_WITH_AES_128_CBC_SHA",
                "names TLS_RSA_WITH_AES_128_CBC_SHA",
            ),
            ("TLSv1.2", "TLS_AES_128_GCM_SHA256", "no suite of ssl.cipher.suites"),
        ] {
            assert!(of(versions, suites).is_err_and(|said| said.contains(why)), "{why}");
        }
    }
}
