//! Parses MongoDB connection strings, creates clients, and determines which errors indicate an
//! outage.

use std::fmt;
use std::path::PathBuf;
use std::time::Duration;

use headwater_connect_data::{ConfigProblem, ConnectError, Named, Result, Secret, settings};
use headwater_connector_api::network::{PUBLIC_ADDRESS, is_public, resolve};
use headwater_connector_api::{Context, Problem};
use mongodb::Client;
use mongodb::bson::{self, doc};
use mongodb::error::{Error, ErrorKind};
use mongodb::options::{
    AuthMechanism, ClientOptions, ConnectionString, HostInfo, ServerAddress, ServerApi,
    ServerApiVersion, Tls, TlsOptions,
};

use crate::stores::{Stores, StoresConfig};

/// The name of the connection string setting in MongoDB's official source and sink connectors.
pub const URI: &str = "connection.uri";
pub const JAVA_CLASS: &str = "it names a Java class.";
/// The timeout for contacting MongoDB during configuration validation, for which the driver's 30
/// seconds are too long.
const CHECK_TIMEOUT: Duration = Duration::from_secs(10);

/// The MongoDB error codes that are retriable: those for elections, shutdowns, lost cursors,
/// timeouts, write conflicts and a full disk.
const TRANSIENT_CODES: [i32; 31] = [
    6, 7, 24, 43, 46, 50, 63, 64, 89, 91, 94, 112, 133, 134, 150, 175, 189, 202, 234, 237, 262,
    462, 9001, 10107, 11600, 11601, 11602, 13388, 13435, 13436, 14031,
];
const TRANSIENT_LABELS: [&str; 3] =
    ["ResumableChangeStreamError", "RetryableWriteError", "SystemOverloadedError"];

/// A collection and its database.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Namespace {
    pub database: String,
    pub collection: String,
}

impl Namespace {
    pub fn new(database: impl Into<String>, collection: impl Into<String>) -> Self {
        Self { database: database.into(), collection: collection.into() }
    }

    /// Parses `database.collection`. Only the collection's name can contain a dot.
    pub fn parse(text: &str) -> Option<Self> {
        text.split_once('.').map(|(database, collection)| Self::new(database, collection))
    }
}

impl fmt::Display for Namespace {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}.{}", self.database, self.collection)
    }
}

/// The connection settings of a MongoDB deployment.
#[derive(Clone)]
pub struct Deployment {
    /// The setting that has the connection string.
    setting: String,
    pub uri: ConnectionString,
    server_api: Option<ServerApi>,
    stores: Stores,
}

impl Deployment {
    /// Parses the connection string in `setting`, without DNS, and checks the files that it names.
    /// `uses_tls` is another setting's choice, which applies if the connection string has none.
    pub fn parse(
        setting: &Named<Secret>,
        stores: &StoresConfig,
        uses_tls: Option<bool>,
        context: &Context,
    ) -> Result<Self, Problem> {
        let invalid = |reason: &str| Problem::from(setting.invalid(reason));
        let mut uri = parse_uri(setting.expose()).map_err(|reason| invalid(reason.message()))?;

        let mechanism =
            uri.credential.as_ref().and_then(|credential| credential.mechanism.as_ref());
        if mechanism == Some(&AuthMechanism::MongoDbOidc) {
            return Err(invalid(
                "MONGODB-OIDC is not supported, because it would use the worker's own credentials.",
            ));
        }

        let mut paths: Vec<&mut PathBuf> = Vec::new();
        if let Some(Tls::Enabled(tls)) = &mut uri.tls {
            paths.extend(tls.ca_file_path.iter_mut().chain(&mut tls.cert_key_file_path));
        }
        if let HostInfo::HostIdentifiers(hosts) = &mut uri.host_info {
            paths.extend(hosts.iter_mut().filter_map(|host| match host {
                ServerAddress::Unix { path } => Some(path),
                _ => None,
            }));
        }
        for path in paths {
            *path = context.allowed_path(&*path).map_err(|error| invalid(error.message()))?;
        }

        match uses_tls {
            _ if uri.tls.is_some() => {}
            Some(true) => uri.tls = Some(Tls::Enabled(TlsOptions::default())),
            Some(false) if matches!(uri.host_info, HostInfo::HostIdentifiers(_)) => {
                uri.tls = Some(Tls::Disabled);
            }
            _ => {}
        }
        let uses_tls = match &uri.tls {
            Some(tls) => matches!(tls, Tls::Enabled(_)),
            None => matches!(uri.host_info, HostInfo::DnsRecord(_)),
        };

        Ok(Self {
            setting: setting.name.clone(),
            uri,
            server_api: None,
            stores: Stores::load(stores, uses_tls, context)?,
        })
    }

    pub async fn connect(&self) -> Result<Connection> {
        let mut uri = self.uri.clone();
        if !self.needs_unrequested_tls().await? {
            return self.connect_to(uri).await;
        }

        uri.tls = Some(Tls::Enabled(TlsOptions::default()));
        self.connect_to(uri).await.map_err(|error| {
            error.context(format_args!("Without tls=false in {}, {PUBLIC_ADDRESS}", self.setting))
        })
    }

    /// Whether only a host's public address requires TLS. The hosts of a DNS record have it anyway.
    async fn needs_unrequested_tls(&self) -> Result<bool> {
        let (None, HostInfo::HostIdentifiers(hosts)) = (&self.uri.tls, &self.uri.host_info) else {
            return Ok(false);
        };

        // The name of a member that is down may have no address, as in Kubernetes.
        let (mut addresses, mut failure) = (Vec::new(), None);
        for host in hosts {
            let ServerAddress::Tcp { host, .. } = host else { continue };
            match resolve(host).await {
                Ok(resolved) => addresses.extend(resolved),
                Err(error) => failure = Some(format!("MongoDB: cannot resolve {host}: {error}")),
            }
        }

        match failure.filter(|_| addresses.is_empty()) {
            Some(message) => Err(ConnectError::retriable(message)),
            None => Ok(addresses.into_iter().any(is_public)),
        }
    }

    async fn connect_to(&self, uri: ConnectionString) -> Result<Connection> {
        let connected = async {
            let mut options = ClientOptions::parse(uri).await?;
            options.server_api = self.server_api.clone();
            options.app_name.get_or_insert_with(|| APP_NAME.to_owned());
            let files = match &mut options.tls {
                Some(Tls::Enabled(tls)) => self.stores.apply(tls)?,
                _ => Vec::new(),
            };
            let client = Client::with_options(options)?;
            // The temporary TLS files can be deleted now, because the driver reads them only when
            // it creates the client.
            drop(files);
            let mut hello = client.database("admin").run_command(doc! { "hello": 1 }).await;
            if hello.as_ref().is_err_and(|error| code(error) == Some(COMMAND_NOT_FOUND)) {
                hello = client.database("admin").run_command(doc! { "isMaster": 1 }).await;
            }
            Ok((client, hello?))
        };
        let (client, hello) = connected.await.map_err(|error| classify(&error))?;
        Ok(Connection {
            client,
            has_change_streams: hello.contains_key("setName")
                || hello.get_str("msg").is_ok_and(|it| it == "isdbgrid"),
            wire_version: hello.get_i32("maxWireVersion").unwrap_or_default(),
        })
    }

    /// Validates the connection settings by connecting to MongoDB and running `inspect` on the
    /// connection. Returns any failure as a validation problem.
    pub async fn check(
        mut self,
        inspect: impl AsyncFnOnce(Connection) -> Result<()>,
    ) -> Vec<Problem> {
        self.uri.server_selection_timeout = Some(CHECK_TIMEOUT);
        let outcome = async { inspect(self.connect().await?).await }.await;
        let problem =
            |error| Problem::error(&self.setting, format!("Check {}: {error}", self.setting));
        outcome.err().map(problem).into_iter().collect()
    }
}

const COMMAND_NOT_FOUND: i32 = 59;
pub const APP_NAME: &str = "Headwater";

/// A MongoDB client that has successfully connected, with the server's capabilities.
pub struct Connection {
    pub client: Client,
    /// Whether the deployment supports change streams, which a standalone server does not.
    pub has_change_streams: bool,
    pub wire_version: i32,
}

/// Parses a MongoDB connection string. The driver's error messages quote their input, so the
/// reported error comes from parsing a copy without the real user name and password, and has no
/// source.
fn parse_uri(text: &str) -> Result<ConnectionString> {
    ConnectionString::parse(text).map_err(|error| {
        let Some((before, hosts)) = text.rsplit_once('@') else {
            return ConnectError::config(error.kind.to_string());
        };
        let scheme = if before.starts_with("mongodb+srv://") { "mongodb+srv" } else { "mongodb" };
        match ConnectionString::parse(format!("{scheme}://user:password@{hosts}")) {
            Err(error) => ConnectError::config(error.kind.to_string()),
            Ok(_) => ConnectError::config(
                "it must start with mongodb:// or mongodb+srv://, and user and password must be \
                 percent-encoded.",
            ),
        }
    })
}

settings! {
    /// The connection settings that MongoDB's own source and sink share.
    pub struct ConnectionConfig(default_uri: &str) {
        .group("Connection");
        /// The connection string, with credentials and TLS options.
        uri: Named<Secret> = password(URI).default(default_uri).high();
        /// The version of the Stable API to declare.
        api_version: Option<String> = string("server.api.version").one_of(&["", "1"]).low();
        /// Whether MongoDB rejects commands that are not part of the Stable API version set in
        /// server.api.version.
        is_strict: bool = boolean("server.api.strict").default(false).low();
        /// Whether the server refuses deprecated commands.
        refuses_deprecated: bool = boolean("server.api.deprecation.errors").default(false).low();
        stores: StoresConfig = StoresConfig::declaration("Password").prefixed("connection.ssl.");
        .refuse(&["connection.ssl.*"], "set other TLS options in the connection string.");
        .define(boolean("mongo.custom.auth.mechanism.enable").default(false).refused(JAVA_CLASS));
    }
}

impl ConnectionConfig {
    pub fn deployment(&self, context: &Context) -> Result<Deployment, Problem> {
        let server_api = self.api_version.as_ref().map(|_| {
            ServerApi::builder()
                .version(ServerApiVersion::V1)
                .strict(self.is_strict)
                .deprecation_errors(self.refuses_deprecated)
                .build()
        });
        Ok(Deployment { server_api, ..Deployment::parse(&self.uri, &self.stores, None, context)? })
    }
}

pub fn invalid(setting: &str, reason: impl fmt::Display) -> Problem {
    ConfigProblem::invalid(setting, reason).into()
}

/// The server's error code.
pub fn code(error: &Error) -> Option<i32> {
    if let ErrorKind::Command(command) = &*error.kind { Some(command.code) } else { None }
}

pub fn is_transient(code: i32) -> bool {
    TRANSIENT_CODES.contains(&code)
}

pub fn classify(error: &Error) -> ConnectError {
    let is_outage = match &*error.kind {
        ErrorKind::Io(_)
        | ErrorKind::ConnectionPoolCleared { .. }
        | ErrorKind::ServerSelection { .. }
        | ErrorKind::DnsResolve { .. } => true,
        _ => {
            code(error).is_some_and(is_transient)
                || TRANSIENT_LABELS.iter().any(|label| error.contains_label(label))
        }
    };
    let message = format!("MongoDB: {}", error.kind);
    if is_outage { ConnectError::retriable(message) } else { ConnectError::fatal(message) }
        .with_source(error.clone())
}

/// The data error for BSON that cannot be read or written.
pub fn invalid_bson(error: bson::error::Error) -> ConnectError {
    ConnectError::data(format!("Invalid BSON: {error}")).with_source(error)
}

#[cfg(test)]
mod tests {
    use headwater_connector_api::FileAccess;

    use super::*;

    fn deployment(uri: &str) -> Result<Deployment, Problem> {
        let config =
            ConnectionConfig::declaration(uri).parse(&[].into()).expect("the defaults are valid");
        let context = Context::new("test", 0, FileAccess::within("/allowed"));
        config.deployment(&context)
    }

    fn refusal(uri: &str) -> Option<String> {
        deployment(uri).err().map(|problem| problem.message)
    }

    #[tokio::test]
    async fn a_public_address_has_tls_unless_the_connection_string_decides() {
        for (uri, expected) in [
            ("mongodb://127.0.0.1,10.0.0.1", false),
            ("mongodb://10.0.0.1,[2001:db8::1]:27017", true),
            ("mongodb://203.0.113.1", true),
            ("mongodb://203.0.113.1/?tls=false", false),
        ] {
            let deployment = deployment(uri).expect(uri);
            assert_eq!(deployment.needs_unrequested_tls().await, Ok(expected), "{uri}");
        }
    }

    #[test]
    fn a_connection_string_names_only_allowed_files() {
        assert_eq!(refusal("mongodb://h/?tlsCAFile=ca.pem"), None);
        for uri in [
            "mongodb://h/?tlsCAFile=/other/a",
            "mongodb://h/?tlsCertificateKeyFile=../a",
            "mongodb://%2Fother%2Fa.sock",
        ] {
            assert!(
                refusal(uri).is_some_and(|message| message.contains("is not allowed")),
                "{uri}"
            );
        }
        assert!(refusal("mongodb://h/?authMechanism=MONGODB-OIDC").is_some());
    }

    #[test]
    fn no_part_of_a_password_is_in_a_refusal() {
        for uri in [
            "mongodb://ann:marlin/fish@h",
            "mongodb://ann:marlin?fish@h/",
            "ann:marlinfish@h",
            "mongodb://ann:marlin@h:x",
        ] {
            let message = refusal(uri).expect(uri);
            assert!(!message.contains("marlin") && !message.contains("fish"), "{message}");
        }
    }
}
