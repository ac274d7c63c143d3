//! `headwater start --secure`: only who has a password comes in, and nobody reads along.
//!
//! An authority, a first user and files that are ready for clients are made once and belong to the data: a later start of the
//! folder is as secure, unless somebody says `--insecure`. The node's certificate is made anew at each start, for the names that
//! it has then.

use std::collections::BTreeMap;
use std::fs;
use std::net::ToSocketAddrs as _;
use std::path::{Path, PathBuf};

use headwater_base::config::jaas;
use headwater_base::config::node::{NodeConfig, SaslMechanism};
use headwater_base::properties;
use headwater_security::{base64, scram};

use super::StartArguments;
use super::authority;
use super::files::{self, PUBLIC, SECRET};
use crate::address;
use crate::data_directory::{AUTHORITY_FILE, CLIENT_FILE, LIBRDKAFKA_FILE, METRICS_TOKEN_FILE};
use crate::failure::Failure;
use crate::remote::credentials;
use crate::services::Plan;
use crate::settings;
use crate::storage;

/// What only the node reads.
const AUTHORITY_KEY_FILE: &str = ".headwater_authority.key";
const NODE_FILE: &str = ".headwater_node.pem";
/// What all nodes of a cluster have in common. The last one says that a folder is secured.
const SHARED: [(&str, u32); 3] =
    [(AUTHORITY_FILE, PUBLIC), (CLIENT_FILE, SECRET), (AUTHORITY_KEY_FILE, SECRET)];

const USER: &str = "admin";
/// The principal of the services.
const SERVICES_USER: &str = "headwater-services";
const MODULE: &str = "org.apache.kafka.common.security.plain.PlainLoginModule";
const LISTENER: &str = "SASL_SSL";

/// The security of a data folder.
pub struct Secured {
    folder: PathBuf,
    password: String,
}

impl Secured {
    /// That of the folder, or a new one if it is asked for. Nothing is written yet.
    pub fn of(folder: &Path, arguments: &StartArguments) -> Result<Option<Self>, Failure> {
        let folder = std::path::absolute(folder).map_err(|error| Failure::about(folder.display(), error))?;
        let is_secured = folder.join(AUTHORITY_KEY_FILE).exists();
        let lacks_key = !is_secured && was_secured(&folder);
        if arguments.insecure {
            if is_secured || lacks_key {
                tracing::warn!(
                    "--insecure: any client that reaches this node has full access without authentication"
                );
            }
            return Ok(None);
        }
        // A node with an authority of its own could not join the others.
        if lacks_key && (!arguments.secure || arguments.join.is_some()) {
            return Err(Failure(format!(
                "{} has the files of a secured node, but not {AUTHORITY_KEY_FILE}: it was copied without the files whose names \
                 begin with a dot, or its first start was cut short.\nCopy them from the original directory. Or pass --secure, without \
                 --join, for a new CA and a new password, or --insecure to turn authentication off.",
                folder.display()
            )));
        }
        if !is_secured && !arguments.secure {
            return Ok(None);
        }
        let password = if is_secured { password_in(&folder.join(CLIENT_FILE))? } else { new_password()? };
        Ok(Some(Self { folder, password }))
    }

    /// That of a new node in the cluster of the broker at `server`. It is taken from that broker's folder if this user runs it.
    pub fn of_joining(
        folder: &Path,
        server: &str,
        arguments: &StartArguments,
    ) -> Result<Option<Self>, Failure> {
        if let Some(theirs) = credentials::file_for(server).as_deref().map(Path::new).and_then(Path::parent) {
            share(theirs, folder)?;
        }
        let has = SHARED.map(|(name, _)| folder.join(name).exists());
        if (arguments.secure || has.contains(&true)) && has.contains(&false) {
            return Err(Failure(format!(
                "The nodes of a secured cluster share a CA and a password. Copy these files from the data directory of one of them \
                 into {} first:\n  {}",
                folder.display(),
                SHARED.map(|(name, _)| name).join(" ")
            )));
        }
        Self::of(folder, arguments)
    }

    /// Where clients on this machine find how to connect.
    pub fn client_file(&self) -> PathBuf {
        self.folder.join(CLIENT_FILE)
    }

    /// Has the node's listeners ask for a login over TLS, and its metrics for a token over TLS.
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
            ("headwater.metrics.security.protocol", "SSL"),
            ("headwater.metrics.token", &self.metrics_token()),
        ];
        texts.extend(entries.map(|(key, value)| (key.to_owned(), value.to_owned())));
    }

    /// The same on all nodes of a cluster. It does not give the password away.
    fn metrics_token(&self) -> String {
        base64::encode_url(&scram::salted_password(SaslMechanism::ScramSha256, &self.password, b"metrics", 1))
    }

    /// Derived like the metrics token, so a directory that an earlier release secured needs no new file.
    fn services_password(&self) -> String {
        base64::encode_url(&scram::salted_password(
            SaslMechanism::ScramSha256,
            &self.password,
            b"services",
            1,
        ))
    }

    /// Gives the services their principal and the node's certificate, unless the user has configured others.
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
        // The first user has only PLAIN, and each miss is a warning in the node's log.
        plan.set_default("headwater.services.basic.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512");
        if !plan.settings.keys().any(|key| key.starts_with("headwater.services.ssl.keystore.")) {
            plan.set("headwater.services.ssl.keystore.type", "PEM");
            plan.set("headwater.services.ssl.keystore.location", path(NODE_FILE));
        }
    }

    /// Makes what is not there yet, and the node's certificate, which also has `more_names`.
    pub fn write(&self, config: &NodeConfig, more_names: Vec<String>) -> Result<(), Failure> {
        files::make_private(&self.folder)?;
        let key_file = self.folder.join(AUTHORITY_KEY_FILE);
        if !key_file.exists() {
            let authority = authority::new_authority()?;
            self.put(AUTHORITY_FILE, PUBLIC, &authority.certificate)?;
            self.write_clients(&authority.certificate)?;
            // It says that the folder is secured, so it comes last.
            self.put(AUTHORITY_KEY_FILE, SECRET, &authority.key)?;
        }
        if !self.folder.join(LIBRDKAFKA_FILE).exists() {
            self.write_librdkafka()?;
        }
        self.put(METRICS_TOKEN_FILE, SECRET, &config.metrics_token().unwrap_or_default())?;
        let key = fs::read_to_string(&key_file).map_err(|error| Failure::about(key_file.display(), error))?;
        let node = authority::new_node(&key, &names(config, more_names))?;
        self.put(NODE_FILE, SECRET, &format!("{}{}", node.key, node.certificate))
    }

    /// Does for the log directories, which overrides may put elsewhere, what [`Secured::write`] does for the data directory. They have the
    /// records, and the metadata log has passwords that were set with `kafka-configs`. The node itself reports one that is missing.
    pub fn protect_logs(config: &NodeConfig) -> Result<(), Failure> {
        let directories = config.log_dirs.iter().chain([&config.metadata_log_dir]).map(Path::new);
        directories.filter(|directory| directory.is_dir()).try_for_each(files::make_private)
    }

    fn write_clients(&self, authority: &str) -> Result<(), Failure> {
        let login = format!("{MODULE} required username=\"{USER}\" password=\"{}\";", self.password);
        let client = [
            ("security.protocol", "SASL_SSL"),
            ("ssl.truststore.type", "PEM"),
            // The text itself: the file can be taken to another machine.
            ("ssl.truststore.certificates", authority),
            ("sasl.mechanism", "PLAIN"),
            ("sasl.jaas.config", &login),
        ];
        self.put(CLIENT_FILE, SECRET, &properties::write(client))?;
        self.write_librdkafka()
    }

    fn write_librdkafka(&self) -> Result<(), Failure> {
        let librdkafka = format!(
            "security.protocol=SASL_SSL\nssl.ca.location={}\nsasl.mechanism=PLAIN\nsasl.username={USER}\nsasl.password={}\n",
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

/// Adds two principals to `super.users`, also to a list of the user's own: the first user, as whom the node itself authenticates, and
/// the services, which check each caller's ACLs.
pub fn add_super_users(texts: &mut BTreeMap<String, String>) {
    let ours = [USER, SERVICES_USER].map(|user| format!("User:{user}"));
    let users = texts.entry("super.users".to_owned()).or_default();
    let others =
        users.split(';').map(str::trim).filter(|user| !user.is_empty() && !ours.iter().any(|it| it == user));
    *users = ours.iter().map(String::as_str).chain(others).collect::<Vec<_>>().join(";");
}

/// The cluster-wide settings of a new secured cluster. An existing cluster keeps the defaults, on which its clients may rely.
pub fn new_cluster_settings(config: &NodeConfig) -> Option<(String, String)> {
    const STRICT_SUBJECTS: &str = "headwater.acl.strict.subjects";
    (!config.is_set(STRICT_SUBJECTS)).then(|| (STRICT_SUBJECTS.to_owned(), "true".to_owned()))
}

/// Configures services in front of the secured node that has this client file.
pub fn secured_services(client_file: &Path, plan: &mut Plan) -> Result<(), Failure> {
    let folder = client_file.parent().unwrap_or(client_file).to_owned();
    Secured { folder, password: password_in(client_file)? }.configure_services(plan);
    Ok(())
}

/// Whether a folder has what only `--secure` writes, and what every copy takes along.
fn was_secured(folder: &Path) -> bool {
    // People give the same names to files of their own, which name the authority's file and do not hold its text.
    let is_ours = |texts: BTreeMap<String, String>| texts.contains_key("ssl.truststore.certificates");
    let client = folder.join(CLIENT_FILE);
    folder.join(METRICS_TOKEN_FILE).exists()
        || (folder.join(AUTHORITY_FILE).exists()
            && client.exists()
            && settings::read(&client).map_or(true, is_ours))
}

/// Gives a folder the authority and the first user of another node of its cluster.
pub fn share(from: &Path, to: &Path) -> Result<(), Failure> {
    files::make_private(to)?;
    for (name, mode) in SHARED {
        let text = fs::read_to_string(from.join(name))
            .map_err(|error| Failure::about(from.join(name).display(), error))?;
        files::put(to, name, mode, &text)?;
    }
    Ok(())
}

/// The first user's password, as clients have it.
fn password_in(file: &Path) -> Result<String, Failure> {
    let texts = settings::read(file)?;
    let module = jaas::parse(texts.get("sasl.jaas.config").map_or("", String::as_str))
        .map_err(|error| Failure::about(file.display(), error))?;
    let password = module.options.get("password").cloned();
    password.ok_or_else(|| Failure::about(file.display(), "sasl.jaas.config has no password"))
}

fn new_password() -> Result<String, Failure> {
    Ok(String::from_utf8_lossy(&storage::random_salt()?).into_owned())
}

/// By which clients may reach the node: this machine's own, and those that its listeners tell.
fn names(config: &NodeConfig, more: Vec<String>) -> Vec<String> {
    let mut names: Vec<String> = ["localhost", "127.0.0.1", "::1"].map(str::to_owned).into();
    names.push(address::host_name());
    names.extend(more);
    let listeners = config.listeners.bound.iter().chain(&config.listeners.advertised);
    names.extend(listeners.map(|it| it.address.host.clone()));
    names.extend(config.metrics_listener.iter().map(|it| it.host.clone()));
    // Commands on this machine know the node by the address that it is bound to.
    let bound =
        config.listeners.bound.iter().filter_map(|it| (it.address.host.as_str(), 0).to_socket_addrs().ok());
    names.extend(bound.flatten().map(|address| address.ip().to_string()));
    names.retain(|name| !address::is_any(name));
    names.sort();
    names.dedup();
    names
}
