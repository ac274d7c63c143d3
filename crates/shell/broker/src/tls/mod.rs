//! What encrypts connections: those of listeners with TLS, and those to other nodes. Certificates are read before anything accepts.

mod expiry;
pub mod links;
mod peers;
pub(crate) mod renewal;

use std::fmt::Display;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::path::Path;
use std::sync::Arc;

use headwater_base::Principal;
use headwater_base::config::node::{ClientCertificates, ListenerEncryption, NodeConfig};
use headwater_base::config::stores::Store;
use headwater_runtime::Runtime;
use headwater_security::PrincipalRules;
use headwater_tls::{Acceptor, Authorities, Clients, Identity, MAX_STORE_BYTES, Names, Protocols, Validity};

/// What a listener with TLS needs for a connection.
#[derive(Clone, Debug)]
pub(crate) struct Tls {
    pub(crate) acceptor: Acceptor,
    /// Whom the certificates of clients stand for.
    rules: PrincipalRules,
    /// The names in the node's certificates.
    names: Vec<Names>,
    /// Of the certificate that expires first.
    validity: Option<Validity>,
    /// What it was made of.
    made_of: Arc<ListenerEncryption>,
    /// What the files had in them.
    files: u64,
}

impl Tls {
    /// Whether this is what a configuration and its files say.
    pub(crate) fn is_made_of(&self, encryption: &ListenerEncryption, files: u64) -> bool {
        *self.made_of == *encryption && self.files == files
    }

    /// Whether another one may take its place: clients may know the node by the names in its certificates
    /// (`SslFactory.CertificateEntries.ensureCompatible`).
    ///
    /// # Errors
    /// Why not.
    pub(crate) fn check_next(&self, next: &Self) -> Result<(), String> {
        let (may_change_name, may_change_alternative_names) =
            (next.made_of.may_change_name, next.made_of.may_change_alternative_names);
        if (self.names.len() != next.names.len()) && !(may_change_name && may_change_alternative_names) {
            let (before, after) = (self.names.len(), next.names.len());
            return Err(format!(
                "Keystore entries do not match, existing store contains {before} entries, new store contains {after} entries"
            ));
        }
        for (before, after) in self.names.iter().zip(&next.names) {
            if !may_change_name && !before.subject.eq_ignore_ascii_case(&after.subject) {
                return Err(format!(
                    "Keystore DistinguishedName does not match: existing={}, new={}; ssl.allow.dn.changes=true allows it",
                    before.subject, after.subject
                ));
            }
            if !may_change_alternative_names && !before.alternative.is_subset(&after.alternative) {
                return Err(format!(
                    "Keystore SubjectAltNames do not match: existing={:?}, new={:?}; ssl.allow.san.changes=true allows it",
                    before.alternative, after.alternative
                ));
            }
        }
        Ok(())
    }

    /// The user with a certificate of this name.
    ///
    /// # Errors
    /// That there is none.
    pub(crate) fn principal(&self, name: &str) -> Result<Principal, String> {
        let user = self.rules.user(name);
        user.map(Principal::user)
            .ok_or_else(|| format!("no rule of ssl.principal.mapping.rules applies to {name}"))
    }
}

/// What a listener needs, where it asks for encryption.
///
/// # Errors
/// What cannot be used, and why.
pub(crate) fn of_listener(
    runtime: &Runtime,
    config: &NodeConfig,
    listener: &str,
) -> Result<Option<Tls>, String> {
    let Some(encryption) = config.encryption(listener) else { return Ok(None) };
    let refused = |why: &dyn Display| format!("listener {listener}: {why}");
    // First, so that what changes in the meantime is seen later.
    let files = files(runtime, encryption);
    let read = |path: &Path| runtime.read_file(path, MAX_STORE_BYTES);
    let identity = Identity::load(&encryption.key_store, &read).map_err(|why| refused(&why))?;
    let protocols =
        Protocols::new(&encryption.versions, &encryption.cipher_suites).map_err(|why| refused(&why))?;
    let rules = PrincipalRules::parse(&encryption.principal_rules)
        .map_err(|why| refused(&format!("ssl.principal.mapping.rules: {why}")))?;
    let clients = |asked: &ClientCertificates| {
        Authorities::load(Some(&asked.trust_store), &read).map(|it| Clients::new(&it, asked.are_required))
    };
    let clients = encryption.clients.as_ref().map(clients).transpose().map_err(|why| refused(&why))?;
    let acceptor = Acceptor::new(runtime, &identity, &protocols, clients);
    let (names, made_of) = (identity.names(), Arc::clone(encryption));
    Ok(Some(Tls { acceptor, rules, names, validity: identity.first_to_expire(), made_of, files }))
}

fn files(runtime: &Runtime, encryption: &ListenerEncryption) -> u64 {
    let clients = encryption.clients.as_ref();
    contents(runtime, [Some(&encryption.key_store), clients.map(|it| &it.trust_store)])
}

/// What the files of stores have in them, as a number that is another one when they change.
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
