//! `headwater start --secure`: password authentication and TLS.
//!
//! A CA, an initial user and client configuration files are created once and kept in the data
//! directory. Later starts stay secured unless `--insecure` is passed. The node's certificate is
//! reissued at each start, for its current host names.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::net::ToSocketAddrs as _;
use std::path::{Path, PathBuf};

use headwater_base::config::jaas;
use headwater_base::config::node::{NodeConfig, SaslMechanism};
use headwater_base::config::protection::{PROFILE, SECURED};
use headwater_base::properties;
use headwater_operations::passwords::{ADMIN_USER as USER, SERVICES_USER};
use headwater_security::{base64, scram};

use super::StartArguments;
use super::authority;
use super::files::{self, PUBLIC, SECRET};
use super::protected_names;
use crate::address;
use crate::data_directory::{AUTHORITY_FILE, CLIENT_FILE, LIBRDKAFKA_FILE, METRICS_TOKEN_FILE};
use crate::failure::Failure;
use crate::remote::credentials;
use crate::services::Plan;
use crate::settings;
use crate::storage;

/// The CA's private key file, one of the files that only the node reads.
const AUTHORITY_KEY_FILE: &str = ".headwater_authority.key";
const NODE_FILE: &str = ".headwater_node.pem";
/// The names and permissions of the security files that all nodes of a cluster share. The presence
/// of the last one, the CA's private key, marks a data directory as secured.
const SHARED: [(&str, u32); 3] =
    [(AUTHORITY_FILE, PUBLIC), (CLIENT_FILE, SECRET), (AUTHORITY_KEY_FILE, SECRET)];

const MODULE: &str = "org.apache.kafka.common.security.plain.PlainLoginModule";
const LISTENER: &str = "SASL_SSL";

/// A secured data directory, with the initial user's password.
pub struct Secured {
    folder: PathBuf,
    password: String,
}

impl Secured {
    /// Loads the password of a secured directory, or generates one for `--secure`. Nothing is
    /// written yet.
    pub fn of(folder: &Path, arguments: &StartArguments) -> Result<Option<Self>, Failure> {
        let folder =
            std::path::absolute(folder).map_err(|error| Failure::about(folder.display(), error))?;
        let is_secured = folder.join(AUTHORITY_KEY_FILE).exists();
        let lacks_key = !is_secured && was_secured(&folder);

        if arguments.insecure {
            if is_secured || lacks_key {
                tracing::warn!(
                    "--insecure: any client that reaches this node has full access without \
                     authentication"
                );
            }
            return Ok(None);
        }

        // With `--join`, never create a new CA: the node could not connect to the others.
        if lacks_key && (!arguments.secure || arguments.join.is_some()) {
            return Err(Failure(format!(
                "{} has the files of a secured node, but not {AUTHORITY_KEY_FILE}: it was copied \
                 without the files whose names begin with a dot, or its first start was cut \
                 short.\nCopy them from the original directory. Or pass --secure, without --join, \
                 for a new CA and a new password, or --insecure to turn authentication off.",
                folder.display()
            )));
        }
        if !is_secured && !arguments.secure {
            return Ok(None);
        }

        let password =
            if is_secured { password_in(&folder.join(CLIENT_FILE))? } else { new_password()? };
        Ok(Some(Self { folder, password }))
    }

    /// Loads the CA and password for a node that joins the cluster of the broker at `server`. If
    /// the current user runs that broker on this machine, the files are first copied from its data
    /// directory.
    pub fn of_joining(
        folder: &Path,
        server: &str,
        arguments: &StartArguments,
    ) -> Result<Option<Self>, Failure> {
        if let Some(theirs) =
            credentials::file_for(server).as_deref().map(Path::new).and_then(Path::parent)
        {
            share(theirs, folder)?;
        }
        let has = SHARED.map(|(name, _)| folder.join(name).exists());
        if (arguments.secure || has.contains(&true)) && has.contains(&false) {
            return Err(Failure(format!(
                "The nodes of a secured cluster share a CA and a password. Copy these files from \
                 the data directory of one of them into {} first:\n  {}",
                folder.display(),
                SHARED.map(|(name, _)| name).join(" ")
            )));
        }
        Self::of(folder, arguments)
    }

    /// The properties file for clients on this machine.
    pub fn client_file(&self) -> PathBuf {
        self.folder.join(CLIENT_FILE)
    }

    /// Configures SASL over TLS for the node's listeners, and token authentication over TLS for its
    /// metrics endpoint.
    pub fn configure(&self, texts: &mut BTreeMap<String, String>) {
        for (_, listeners) in texts.iter_mut().filter(|(key, _)| key.ends_with("listeners")) {
            *listeners = listeners.replace("PLAINTEXT://", &format!("{LISTENER}://"));
        }

        let module = format!(
            "{MODULE} required username=\"{USER}\" password=\"{0}\" user_{USER}=\"{0}\";",
            self.password
        );
        let with_services = format!(
            "{} user_{SERVICES_USER}=\"{}\";",
            module.trim_end_matches(';'),
            self.services_password()
        );
        let node_file = self.folder.join(NODE_FILE).display().to_string();
        let authority_file = self.folder.join(AUTHORITY_FILE).display().to_string();

        let entries = [
            ("listener.security.protocol.map", "SASL_SSL:SASL_SSL,CONTROLLER:SASL_SSL"),
            ("inter.broker.listener.name", LISTENER),
            ("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512"),
            ("sasl.mechanism.inter.broker.protocol", "PLAIN"),
            ("sasl.mechanism.controller.protocol", "PLAIN"),
            ("ssl.keystore.type", "PEM"),
            ("ssl.keystore.location", &node_file),
            ("ssl.truststore.type", "PEM"),
            ("ssl.truststore.location", &authority_file),
            ("listener.name.sasl_ssl.plain.sasl.jaas.config", &with_services),
            ("listener.name.controller.plain.sasl.jaas.config", &module),
            ("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
            (PROFILE, SECURED),
            ("headwater.metrics.security.protocol", "SSL"),
            ("headwater.metrics.token", &self.metrics_token()),
        ];
        texts.extend(entries.map(|(key, value)| (key.to_owned(), value.to_owned())));
    }

    /// The metrics token, a one-way hash of the password. It is the same on all nodes of a cluster.
    fn metrics_token(&self) -> String {
        base64::encode_url(&scram::salted_password(
            SaslMechanism::ScramSha256,
            &self.password,
            b"metrics",
            1,
        ))
    }

    /// The password of the services' principal. It is derived from the initial user's password, so
    /// a secured directory needs no file for it.
    fn services_password(&self) -> String {
        base64::encode_url(&scram::salted_password(
            SaslMechanism::ScramSha256,
            &self.password,
            b"services",
            1,
        ))
    }

    /// Configures the HTTP services to authenticate to Kafka as their own SASL user and to serve
    /// TLS with the node's certificate, unless the user has configured other credentials or another
    /// key store.
    pub fn configure_services(&self, plan: &mut Plan) {
        let path = |name| self.folder.join(name).display().to_string();
        if plan.client.is_empty() {
            let login = format!(
                "{MODULE} required username=\"{SERVICES_USER}\" password=\"{}\";",
                self.services_password()
            );
            plan.client = headwater_client::config::properties([
                ("security.protocol", "SASL_SSL"),
                ("ssl.truststore.type", "PEM"),
                ("ssl.truststore.location", &path(AUTHORITY_FILE)),
                ("sasl.mechanism", "PLAIN"),
                ("sasl.jaas.config", &login),
            ]);
        }
        // Try PLAIN first: the initial user has no other mechanism, and each failed attempt is a
        // warning in the node's log. Prefer SCRAM-SHA-512 next, which `apply --prune` keeps.
        plan.set_default(
            "headwater.services.basic.mechanisms",
            "PLAIN,SCRAM-SHA-512,SCRAM-SHA-256",
        );
        if !plan.settings.keys().any(|key| key.starts_with("headwater.services.ssl.keystore.")) {
            plan.set("headwater.services.ssl.keystore.type", "PEM");
            plan.set("headwater.services.ssl.keystore.location", path(NODE_FILE));
        }
    }

    /// Creates a secured node's CA and client configuration files if they are missing, and issues
    /// the node's certificate, which also covers the host names in `more_names`.
    pub fn write(&self, config: &NodeConfig, more_names: Vec<String>) -> Result<(), Failure> {
        files::make_private(&self.folder)?;
        let key_file = self.folder.join(AUTHORITY_KEY_FILE);
        if !key_file.exists() {
            let authority = authority::new_authority()?;
            self.put(AUTHORITY_FILE, PUBLIC, &authority.certificate)?;
            self.write_clients(&authority.certificate)?;
            // Write the CA's private key after the CA certificate and the client configuration,
            // because its presence marks the data directory as secured.
            self.put(AUTHORITY_KEY_FILE, SECRET, &authority.key)?;
        }
        if !self.folder.join(LIBRDKAFKA_FILE).exists() {
            self.write_librdkafka()?;
        }
        self.put(METRICS_TOKEN_FILE, SECRET, &config.metrics_token().unwrap_or_default())?;
        let key = fs::read_to_string(&key_file)
            .map_err(|error| Failure::about(key_file.display(), error))?;
        let node = authority::new_node(&key, &names(config, more_names))?;
        self.put(NODE_FILE, SECRET, &format!("{}{}", node.key, node.certificate))
    }

    /// Restricts the log directories to their owner, because they contain the records and passwords
    /// set with `kafka-configs`. [`Secured::write`] does this for the data directory, but log
    /// directories can be configured elsewhere. Missing directories are skipped, because the node
    /// reports them.
    pub fn protect_logs(config: &NodeConfig) -> Result<(), Failure> {
        let directories = config.log_dirs.iter().chain([&config.metadata_log_dir]).map(Path::new);
        directories.filter(|directory| directory.is_dir()).try_for_each(files::make_private)
    }

    fn write_clients(&self, authority: &str) -> Result<(), Failure> {
        let login = admin_login(&self.password);
        let client = [
            ("security.protocol", "SASL_SSL"),
            ("ssl.truststore.type", "PEM"),
            // The certificate is inlined, so that the file can be copied to another machine.
            ("ssl.truststore.certificates", authority),
            ("sasl.mechanism", "PLAIN"),
            ("sasl.jaas.config", &login),
        ];
        self.put(CLIENT_FILE, SECRET, &properties::write(client))?;
        self.write_librdkafka()
    }

    fn write_librdkafka(&self) -> Result<(), Failure> {
        // librdkafka leaves a frozen broker only when fresh metadata omits it.
        let librdkafka = format!(
            "topic.metadata.refresh.interval.ms=2000\n\
             security.protocol=SASL_SSL\nssl.ca.location={}\nsasl.mechanism=PLAIN\n\
             sasl.username={USER}\nsasl.password={}\n",
            self.folder.join(AUTHORITY_FILE).display(),
            self.password
        );
        self.put(LIBRDKAFKA_FILE, SECRET, &librdkafka)
    }

    fn put(&self, name: &str, mode: u32, text: &str) -> Result<(), Failure> {
        files::put(&self.folder, name, mode, text)
    }
}

/// Whether a data directory has a CA, of its own or of its cluster.
pub fn has_authority(folder: &Path) -> bool {
    folder.join(AUTHORITY_KEY_FILE).exists()
}

/// Adds two principals to `super.users`, even if the user has set it: the initial user, which the
/// node itself authenticates as, and the services, which check each caller's ACLs.
pub fn add_super_users(texts: &mut BTreeMap<String, String>) {
    let ours = [USER, SERVICES_USER].map(|user| format!("User:{user}"));
    let users = texts.entry("super.users".to_owned()).or_default();
    let others = users
        .split(';')
        .map(str::trim)
        .filter(|user| !user.is_empty() && !ours.iter().any(|it| it == user));
    *users = ours.iter().map(String::as_str).chain(others).collect::<Vec<_>>().join(";");
}

/// Makes the client listener accept the tokens of the console's identity provider, if one is
/// configured.
pub fn accept_sign_on(services: &Plan, texts: &mut BTreeMap<String, String>) {
    let Some(issuer) = services.get("headwater.services.oidc.issuer.url") else { return };
    let mechanisms =
        texts.get("sasl.enabled.mechanisms").into_iter().flat_map(|list| list.split(','));
    let mechanisms =
        Vec::from_iter(mechanisms.filter(|it| it.trim() != "OAUTHBEARER").chain(["OAUTHBEARER"]))
            .join(",");
    let trust = services.get("headwater.services.oidc.ca.location").map(|path| {
        let quoted = path.replace('\\', r"\\").replace('"', r#"\""#);
        format!(r#" ssl.truststore.type="PEM" ssl.truststore.location="{quoted}""#)
    });
    let module = format!(
        "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required{};",
        trust.unwrap_or_default()
    );

    let defaults = [
        ("listener.name.sasl_ssl.sasl.enabled.mechanisms", mechanisms.as_str()),
        ("listener.name.sasl_ssl.oauthbearer.sasl.jaas.config", &module),
        ("sasl.oauthbearer.expected.issuer", issuer),
        (
            "sasl.oauthbearer.expected.audience",
            services.get("headwater.services.oidc.client.id").unwrap_or_default(),
        ),
        ("headwater.oauth.groups.claim.name", "groups"),
        ("headwater.oauth.reserve.password.users", "true"),
    ];
    for (setting, value) in defaults {
        texts.entry(setting.to_owned()).or_insert_with(|| value.to_owned());
    }
    // Prevent OAuth accounts from authenticating under the super users' names, which the identity
    // provider could also assign.
    let reserved = texts.entry("headwater.oauth.reserved.users".to_owned()).or_default();
    let users = reserved.split(',').map(str::trim).filter(|user| !user.is_empty());
    *reserved = Vec::from_iter(BTreeSet::from_iter(users.chain([USER, SERVICES_USER]))).join(",");
}

/// Configures the services to connect to a secured node, using the password in its client
/// properties file `client_file`. Enables the audit log by default.
pub fn secured_services(client_file: &Path, plan: &mut Plan) -> Result<(), Failure> {
    let folder = client_file.parent().unwrap_or(client_file).to_owned();
    Secured { folder, password: password_in(client_file)? }.configure_services(plan);
    plan.set_default("headwater.services.audit.enable", "true");
    Ok(())
}

/// Whether a directory has the non-hidden files that only `--secure` writes. They survive a copy
/// that omits hidden files.
fn was_secured(folder: &Path) -> bool {
    // Recognize the generated client properties file by its inlined CA certificate. A user's own
    // file of the same name refers to the CA's file instead.
    let is_ours =
        |texts: BTreeMap<String, String>| texts.contains_key("ssl.truststore.certificates");
    let client = folder.join(CLIENT_FILE);
    folder.join(METRICS_TOKEN_FILE).exists()
        || (folder.join(AUTHORITY_FILE).exists()
            && client.exists()
            && settings::read(&client).map_or(true, is_ours))
}

/// Copies the CA, the initial user's credentials and the list of ACL-protected resource names from
/// another node's data directory.
pub fn share(from: &Path, to: &Path) -> Result<(), Failure> {
    files::make_private(to)?;
    protected_names::copy(from, to)?;
    for (name, mode) in SHARED {
        let text = fs::read_to_string(from.join(name))
            .map_err(|error| Failure::about(from.join(name).display(), error))?;
        files::put(to, name, mode, &text)?;
    }
    Ok(())
}

/// Reads the initial user's password from a client properties file.
fn password_in(file: &Path) -> Result<String, Failure> {
    let texts = settings::read(file)?;
    let module = jaas::parse(texts.get("sasl.jaas.config").map_or("", String::as_str))
        .map_err(|error| Failure::about(file.display(), error))?;
    let password = module.options.get("password").cloned();
    password.ok_or_else(|| Failure::about(file.display(), "sasl.jaas.config has no password"))
}

/// The `sasl.jaas.config` of the initial user.
pub(super) fn admin_login(password: &str) -> String {
    format!("{MODULE} required username=\"{USER}\" password=\"{password}\";")
}

pub(super) fn new_password() -> Result<String, Failure> {
    Ok(String::from_utf8_lossy(&storage::random_salt()?).into_owned())
}

/// The names for the node's certificate: those of this machine, and the hosts of its listeners.
fn names(config: &NodeConfig, more: Vec<String>) -> Vec<String> {
    let mut names: Vec<String> = ["localhost", "127.0.0.1", "::1"].map(str::to_owned).into();
    names.push(address::host_name());
    names.extend(more);
    let listeners = config.listeners.bound.iter().chain(&config.listeners.advertised);
    names.extend(listeners.map(|it| it.address.host.clone()));
    names.extend(config.metrics_listener.iter().map(|it| it.host.clone()));
    // Add the bound IP addresses to the certificate's names, because local commands connect to
    // them.
    let bound = config
        .listeners
        .bound
        .iter()
        .filter_map(|it| (it.address.host.as_str(), 0).to_socket_addrs().ok());
    names.extend(bound.flatten().map(|address| address.ip().to_string()));
    names.retain(|name| !address::is_any(name));
    names.sort();
    names.dedup();
    names
}
