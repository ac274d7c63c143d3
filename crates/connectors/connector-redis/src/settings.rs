//! The settings of versions 0.9 and 1.x of Redis's connector.

use std::fmt::Display;
use std::path::PathBuf;
use std::time::Duration;

use headwater_connect_data::{Config, ConfigDef, Properties, Setting, Validator};
use headwater_connector_api::{Context, Problem};
use redis::{ConnectionAddr, ConnectionInfo, IntoConnectionInfo as _};

use crate::commands::{Kind, Mapping};

const URI: &str = "redis.uri";
const HOST: &str = "redis.host";
/// The setting, and the header that replaces it for one record.
pub const TTL: &str = "redis.key.ttl";

pub fn definition() -> ConfigDef {
    let text = |name: &str, doc: &str| Setting::string(name).doc(doc);
    let flag = |name: &str, doc: &str| Setting::boolean(name).default(false).doc(doc);
    ConfigDef::new()
        .group("Connection")
        .define(
            text(URI, "redis://HOST:PORT/DATABASE, or rediss://… for TLS. It replaces host and port.").high(),
        )
        .define(text(HOST, "The server's host.").default("localhost").high())
        .define(
            Setting::int("redis.port").default(6379).validator(Validator::Between(1, 65535)).doc("Its port."),
        )
        .define(text("redis.username", "The user, with Redis's ACLs."))
        .define(Setting::password("redis.password").doc("The password."))
        .define(
            Setting::long("redis.timeout")
                .default(60)
                .at_least(1)
                .low()
                .doc("How many seconds to wait for the server."),
        )
        .define(flag("redis.tls", "Whether the connection uses TLS."))
        .define(text("redis.cacert", "A PEM file with the trusted CAs. By default the system's."))
        .define(text("redis.key.cert", "A PEM file with the client's certificate.").low())
        .define(text("redis.key.file", "A PEM file with its private key.").low())
        .group("Data")
        .define(
            text("redis.type", "What a record becomes. By default a stream entry.")
                .one_of(&["STREAM", "HASH", "STRING"])
                .high(),
        )
        .define(
            text("redis.keyspace", "The stream, or the first part of each key. ${topic} is the topic.")
                .default("${topic}"),
        )
        .define(
            text("redis.separator", "What is between the keyspace and the record's key.").default(":").low(),
        )
        .define(Setting::int(TTL).default(-1).doc("After how many seconds a key expires, if positive."))
        .define(
            text("redis.command", "The former name of redis.type.")
                .one_of(&["XADD", "HSET", "SET", "DEL"])
                .low(),
        )
        .define(text("redis.key", "The former name of redis.keyspace.").low())
        .group("Writes")
        .define(flag("redis.multiexec", "Whether each batch is a transaction.").low())
        .define(
            Setting::int("redis.wait.replicas")
                .default(0)
                .at_least(0)
                .doc("How many replicas must acknowledge a batch."),
        )
        .define(
            Setting::long("redis.wait.timeout")
                .default(1000)
                .at_least(0)
                .low()
                .doc("How many milliseconds to wait for them."),
        )
        .embed("", unsupported())
}

fn unsupported() -> ConfigDef {
    let only =
        |name: &str, default: &str, reason: &str| Setting::string(name).default(default).refused(reason);
    ConfigDef::new()
        .group("Other")
        .define(only("redis.cluster", "false", "the sink writes to one primary or proxy."))
        .define(only("redis.insecure", "false", "name the server's CA in redis.cacert."))
        .define(only("redis.charset", "UTF-8", "text is written in UTF-8."))
        .define(
            Setting::password("redis.key.password")
                .refused("the key in redis.key.file must not be encrypted."),
        )
        .ignore(&["redis.pool"])
}

pub struct Settings {
    pub server: ConnectionInfo,
    /// The setting that names the server.
    pub address_setting: &'static str,
    pub ca_file: Option<PathBuf>,
    /// The certificate and its key.
    pub identity_files: Option<(PathBuf, PathBuf)>,
    pub timeout: Duration,
    pub mapping: Mapping,
    pub is_transactional: bool,
    pub replicas: i64,
    pub replica_timeout_ms: i64,
}

impl Settings {
    pub fn parse(properties: &Properties, context: &Context) -> Result<Self, Problem> {
        let definition = definition();
        if let Some(problem) = definition.validate(properties).into_iter().next() {
            return Err(Problem::error(problem.name, problem.message));
        }
        let config = definition.parse(properties).map_err(|error| Problem::error(URI, error.message()))?;
        let server = server(&config, context)?;
        let file = |name| match config.optional_string(name) {
            Some(_) if !matches!(server.addr(), ConnectionAddr::TcpTls { .. }) => {
                Err(invalid(name, "It needs redis.tls=true"))
            }
            path => {
                path.map(|path| context.allowed_path(path)).transpose().map_err(|error| invalid(name, error))
            }
        };
        let (ca_file, certificate, key) =
            (file("redis.cacert")?, file("redis.key.cert")?, file("redis.key.file")?);
        if certificate.is_some() != key.is_some() {
            return Err(invalid("redis.key.file", "It must be set together with redis.key.cert"));
        }
        Ok(Self {
            server,
            address_setting: if config.optional_string(URI).is_some() { URI } else { HOST },
            ca_file,
            identity_files: certificate.zip(key),
            timeout: Duration::from_secs(config.long("redis.timeout").unsigned_abs()),
            mapping: mapping(&config)?,
            is_transactional: config.boolean("redis.multiexec"),
            replicas: config.long("redis.wait.replicas"),
            replica_timeout_ms: config.long("redis.wait.timeout"),
        })
    }
}

fn invalid(name: &str, reason: impl Display) -> Problem {
    Problem::error(name, format!("Invalid value for configuration {name}: {reason}"))
}

fn server(config: &Config, context: &Context) -> Result<ConnectionInfo, Problem> {
    let server = match config.optional_string(URI) {
        Some(uri) => uri.into_connection_info(),
        None => (config.string(HOST), config.int("redis.port") as u16).into_connection_info(),
    };
    // Without the driver's message, which can quote the password.
    let server = server
        .map_err(|_| invalid(URI, "Expected redis://[USER:PASSWORD@]HOST[:PORT][/DATABASE] or rediss://…"))?;
    let address = match server.addr().clone() {
        ConnectionAddr::Tcp(host, port) if config.boolean("redis.tls") => {
            ConnectionAddr::TcpTls { host, port, insecure: false, tls_params: None }
        }
        ConnectionAddr::Unix(path) => {
            ConnectionAddr::Unix(context.allowed_path(path).map_err(|error| invalid(URI, error))?)
        }
        address => address,
    };
    let mut session = server.redis_settings().clone();
    if let Some(user) = config.optional_string("redis.username") {
        session = session.set_username(user);
    }
    if let Some(password) = config.optional_string("redis.password") {
        session = session.set_password(password);
    }
    Ok(server.set_addr(address).set_redis_settings(session))
}

fn mapping(config: &Config) -> Result<Mapping, Problem> {
    let kind = match config.optional_string("redis.type").unwrap_or(config.string("redis.command")) {
        "STRING" | "SET" => Kind::String,
        "HASH" | "HSET" => Kind::Hash,
        "DEL" => Kind::Delete,
        _ => Kind::Stream,
    };
    let name = if config.is_set("redis.key") && !config.is_set("redis.keyspace") {
        "redis.key"
    } else {
        "redis.keyspace"
    };
    if kind == Kind::Stream && config.string(name).is_empty() {
        return Err(invalid(name, "A stream needs a name"));
    }
    Ok(Mapping {
        kind,
        keyspace: config.string(name).to_owned(),
        separator: config.string("redis.separator").to_owned(),
        ttl_s: config.int(TTL),
    })
}
