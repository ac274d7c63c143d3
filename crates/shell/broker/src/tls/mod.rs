//! TLS for listeners and for connections to other nodes. Certificates are loaded before any
//! listener accepts.

pub(crate) mod error;
mod expiry;
pub mod links;
mod peers;
pub(crate) mod renewal;

use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::path::Path;
use std::sync::Arc;

use headwater_base::Principal;
use headwater_base::config::node::{ClientCertificates, ListenerEncryption, NodeConfig};
use headwater_base::config::stores::Store;
use headwater_runtime::Runtime;
use headwater_security::PrincipalRules;
use headwater_tls::{
    Acceptor, Authorities, Clients, Identity, MAX_STORE_BYTES, Names, Protocols, Validity,
};

use error::{Incompatible, NoMappingRule, TlsError};

/// The TLS configuration of a listener.
#[derive(Clone, Debug)]
pub(crate) struct Tls {
    pub(crate) acceptor: Acceptor,
    /// The rules that map client certificate names to principals.
    rules: PrincipalRules,
    /// The names in the node's certificates.
    names: Vec<Names>,
    /// The validity period of the certificate that expires first.
    validity: Option<Validity>,
    /// The settings that the acceptor was built from.
    made_of: Arc<ListenerEncryption>,
    /// A hash of the store files' contents.
    files: u64,
}

impl Tls {
    /// Whether this TLS configuration was built from the given settings and file contents.
    pub(crate) fn is_made_of(&self, encryption: &ListenerEncryption, files: u64) -> bool {
        *self.made_of == *encryption && self.files == files
    }

    /// Checks that `next` may replace this configuration: clients may rely on the names in the
    /// certificates (`SslFactory.CertificateEntries.ensureCompatible`).
    ///
    /// # Errors
    /// If the names change and the settings do not allow that.
    pub(crate) fn check_next(&self, next: &Self) -> Result<(), Incompatible> {
        let may_change_name = next.made_of.may_change_name;
        let may_change_alternative_names = next.made_of.may_change_alternative_names;
        if (self.names.len() != next.names.len())
            && !(may_change_name && may_change_alternative_names)
        {
            let before = self.names.len();
            let after = next.names.len();
            return Err(Incompatible::EntryCount { before, after });
        }
        for (before, after) in self.names.iter().zip(&next.names) {
            if !may_change_name && !before.subject.eq_ignore_ascii_case(&after.subject) {
                return Err(Incompatible::Subject {
                    before: before.subject.clone(),
                    after: after.subject.clone(),
                });
            }
            if !may_change_alternative_names && !before.alternative.is_subset(&after.alternative) {
                return Err(Incompatible::AlternativeNames {
                    before: before.alternative.clone(),
                    after: after.alternative.clone(),
                });
            }
        }
        Ok(())
    }

    /// Maps a certificate's distinguished name to a principal.
    ///
    /// # Errors
    /// If no mapping rule applies.
    pub(crate) fn principal(&self, name: &str) -> Result<Principal, NoMappingRule> {
        let user = self.rules.user(name);
        user.map(Principal::user).ok_or_else(|| NoMappingRule { name: name.to_owned() })
    }
}

/// Loads a listener's TLS configuration; `None` if it does not use TLS.
///
/// # Errors
/// If a store or TLS setting is unusable.
pub(crate) fn of_listener(
    runtime: &Runtime,
    config: &NodeConfig,
    listener: &str,
) -> Result<Option<Tls>, TlsError> {
    let Some(encryption) = config.encryption(listener) else { return Ok(None) };
    let refused = |cause| TlsError::Listener { listener: listener.to_owned(), cause };
    // Hash the key store and trust store files before loading them, so that the next renewal check
    // detects a change made in between.
    let files = files(runtime, encryption);
    let read = |path: &Path| runtime.read_file(path, MAX_STORE_BYTES);
    let identity = Identity::load(&encryption.key_store, &read).map_err(refused)?;
    let protocols =
        Protocols::new(&encryption.versions, &encryption.cipher_suites).map_err(refused)?;
    let rules = PrincipalRules::parse(&encryption.principal_rules)
        .map_err(|cause| TlsError::PrincipalRules { listener: listener.to_owned(), cause })?;
    let clients = |asked: &ClientCertificates| {
        Authorities::load(Some(&asked.trust_store), &read)
            .map(|it| Clients::new(&it, asked.are_required))
    };
    let clients = encryption.clients.as_ref().map(clients).transpose().map_err(refused)?;
    let acceptor = Acceptor::new(runtime, &identity, &protocols, clients);
    let names = identity.names();
    let made_of = Arc::clone(encryption);
    Ok(Some(Tls { acceptor, rules, names, validity: identity.first_to_expire(), made_of, files }))
}

fn files(runtime: &Runtime, encryption: &ListenerEncryption) -> u64 {
    let clients = encryption.clients.as_ref();
    contents(runtime, [Some(&encryption.key_store), clients.map(|it| &it.trust_store)])
}

/// Hashes the contents of the store files, to detect changes.
fn contents(runtime: &Runtime, stores: [Option<&Store>; 2]) -> u64 {
    let mut hasher = DefaultHasher::new();
    for path in stores.into_iter().flatten().filter_map(Store::path) {
        runtime
            .read_file(Path::new(path), MAX_STORE_BYTES)
            .map_err(|error| error.to_string())
            .hash(&mut hasher);
    }
    hasher.finish()
}
