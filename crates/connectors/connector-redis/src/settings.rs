//! The settings of versions 0.9 and 1.x of Redis's connector.

use std::time::Duration;

use headwater_change_events::UnavailableValue;
use headwater_connect_data::{ConfigProblem, Named, Properties, Secret, settings};
use headwater_connector_api::{Context, FilePath, Problem};
use headwater_tls::{MAX_STORE_BYTES, key_store_as_pem, trust_store_as_pem};
use redis::{
    ClientTlsConfig, ConnectionAddr, ConnectionInfo, IntoConnectionInfo as _, TlsCertificates,
};

use crate::commands::{Kind, Mapping};
use crate::extra_fields::{self, OtherFields};

/// The name of the TTL setting, and of the header that overrides it for one record.
pub const TTL: &str = "redis.key.ttl";

settings! {
    pub struct RedisConfig {
        .group("Connection");
        /// redis://HOST:PORT/DATABASE, or rediss://… for TLS. It replaces host and port.
        uri: Named<Option<Secret>> = string("redis.uri").high();
        /// The server's host.
        host: Named<String> = string("redis.host").default("localhost").high();
        /// The port of the Redis server.
        port: u16 = int("redis.port").default(6379).between(1, 65_535);
        /// The user name for authenticating to a Redis server that uses ACLs.
        user: Option<String> = string("redis.username");
        /// The password.
        password: Option<Secret> = password("redis.password");
        /// How many seconds to wait for the server.
        timeout_s: u64 = long("redis.timeout").default(60).at_least(1).low();
        /// Whether the connection uses TLS. Unless this is given, one to a public address does.
        uses_tls: Named<bool> = boolean("redis.tls").default(false);
        /// A PEM file with the trusted CAs. By default the system's.
        ca_file: Option<FilePath> = string("redis.cacert");
        /// A PEM file with the client's certificate.
        certificate_file: Option<FilePath> = string("redis.key.cert").low();
        /// A PEM file with the private key of the TLS client certificate.
        key_file: Named<Option<FilePath>> = string("redis.key.file").low();
        /// The password of the client's private key for TLS.
        key_password: Option<Secret> = password("redis.key.password").low();
        .group("Data");
        /// The Redis data type in which each record is stored. The default is a stream entry.
        kind: Option<Kind> = string("redis.type").one_of(&["STREAM", "HASH", "STRING", "JSON"]).high();
        /// The name of the Redis stream, or the prefix of each Redis key. ${topic} is replaced with
        /// the topic's name.
        keyspace: Named<String> = string("redis.keyspace").default("${topic}");
        /// The separator between the keyspace prefix and the record's key in a Redis key.
        separator: String = string("redis.separator").default(":").low();
        /// The time to live of each Redis key, in seconds. Keys expire only if it is positive.
        ttl_s: i32 = int(TTL).default(-1);
        /// The former name of redis.type.
        former_kind: Option<Kind> = string("redis.command")
            .one_of(&["XADD", "HSET", "SET", "DEL", "JSONSET"])
            .low();
        /// The former name of redis.keyspace.
        former_keyspace: Named<String> = string("redis.key").low();
        /// The marker that a change event carries in place of an unchanged value. A hash keeps its
        /// field.
        placeholder: Named<String> = string("unavailable.value.placeholder")
            .default("__debezium_unavailable_value")
            .non_empty()
            .low();
        /// Whether a stream skips tombstones, for which it has no entry. Unless this is given, the
        /// task stops at the first.
        on_null: Option<String> = string("behavior.on.null.values").one_of(&["ignore"]).low();
        /// Whether a string or a JSON document is replaced by one with the marker of an
        /// unchanged value. Otherwise the task stops at the first such record.
        writes_placeholders: bool = boolean("headwater.write.unavailable.values").default(false).low();
        /// Whether the fields of a hash that its last record lacks are deleted or kept. Unless this
        /// is given, the task stops at the first record that leaves such a field.
        other_fields: Option<OtherFields> = string(extra_fields::SETTING).low();
        .group("Writes");
        /// Whether each batch is written in a Redis transaction (MULTI and EXEC).
        is_transactional: bool = boolean("redis.multiexec").default(false).low();
        /// How many Redis replicas must acknowledge each batch of writes.
        replicas: i64 = int("redis.wait.replicas").default(0).at_least(0);
        /// How long to wait for Redis replicas to acknowledge a batch, in milliseconds.
        replica_timeout_ms: i64 = long("redis.wait.timeout").default(1000).at_least(0).low();
        .group("Other");
        .only("redis.cluster", "false", "the sink writes to one primary or proxy.");
        .only("redis.insecure", "false", "name the server's CA in redis.cacert.");
        .only("redis.charset", "UTF-8", "text is written in UTF-8.");
        .ignore(&["redis.pool"]);
    }
}

pub struct Settings {
    pub server: ConnectionInfo,
    /// The name of the setting from which the Redis server's address was taken.
    pub address_setting: String,
    /// The TLS certificates; `None` without TLS.
    pub certificates: Option<TlsCertificates>,
    /// Whether the user has said if the connection uses TLS.
    pub has_chosen_tls: bool,
    pub timeout: Duration,
    pub mapping: Mapping,
    pub skips_tombstones: bool,
    pub writes_placeholders: bool,
    pub other_fields: Option<OtherFields>,
    pub is_transactional: bool,
    pub replicas: i64,
    pub replica_timeout_ms: i64,
}

impl Settings {
    pub fn parse(properties: &Properties, context: &Context) -> Result<Self, Problem> {
        let config = RedisConfig::declaration().parse(properties)?;
        let server = server(&config, context)?;
        Ok(Self {
            certificates: certificates(&config, server.addr(), context)?,
            server,
            has_chosen_tls: config.uses_tls.is_set,
            timeout: Duration::from_secs(config.timeout_s),
            mapping: mapping(&config)?,
            address_setting: if config.uri.is_some() { config.uri.name } else { config.host.name },
            skips_tombstones: config.on_null.is_some(),
            writes_placeholders: config.writes_placeholders,
            other_fields: config.other_fields,
            is_transactional: config.is_transactional,
            replicas: config.replicas,
            replica_timeout_ms: config.replica_timeout_ms,
        })
    }
}

fn certificates(
    config: &RedisConfig,
    address: &ConnectionAddr,
    context: &Context,
) -> Result<Option<TlsCertificates>, ConfigProblem> {
    if !matches!(address, ConnectionAddr::TcpTls { .. }) {
        let unused = [&config.ca_file, &config.certificate_file, &config.key_file]
            .into_iter()
            .flatten()
            .next();
        return unused.map_or(Ok(None), |file| Err(file.invalid("It needs redis.tls=true")));
    }

    let read = |file: &FilePath| file.read(context, MAX_STORE_BYTES);
    let trusted =
        |file: &FilePath| trust_store_as_pem(&read(file)?, None).map_err(|why| file.invalid(why));
    let client_tls = match (&config.certificate_file, &*config.key_file) {
        (None, None) => None,
        (Some(certificate), Some(key)) => {
            let client_cert = read(certificate)?;
            let store = [read(key)?, client_cert.clone()].join(&b'\n');
            let pem = key_store_as_pem(&store, config.key_password.as_ref().map(Secret::expose));
            Some(ClientTlsConfig {
                client_cert,
                client_key: pem.map_err(|why| key.invalid(why))?.into(),
            })
        }
        _ => return Err(config.key_file.invalid("It must be set together with redis.key.cert")),
    };

    Ok(Some(TlsCertificates {
        client_tls,
        root_cert: config.ca_file.as_ref().map(trusted).transpose()?.map(Vec::from),
    }))
}

fn server(config: &RedisConfig, context: &Context) -> Result<ConnectionInfo, Problem> {
    let server = match &*config.uri {
        Some(uri) => uri.expose().into_connection_info(),
        None => (config.host.as_str(), config.port).into_connection_info(),
    };
    // The error omits the driver's message, which can quote the password.
    let server = server.map_err(|_| {
        config.uri.invalid("Expected redis://[USER:PASSWORD@]HOST[:PORT][/DATABASE] or rediss://…")
    })?;
    let address = match server.addr().clone() {
        ConnectionAddr::Tcp(host, port) if *config.uses_tls => {
            ConnectionAddr::TcpTls { host, port, insecure: false, tls_params: None }
        }
        ConnectionAddr::Unix(path) => ConnectionAddr::Unix(
            context.allowed_path(path).map_err(|error| config.uri.invalid(error))?,
        ),
        address => address,
    };
    let mut session = server.redis_settings().clone();
    if let Some(user) = &config.user {
        session = session.set_username(user);
    }
    if let Some(password) = &config.password {
        session = session.set_password(password.expose());
    }
    Ok(server.set_addr(address).set_redis_settings(session))
}

fn mapping(config: &RedisConfig) -> Result<Mapping, ConfigProblem> {
    let kind = config.kind.or(config.former_kind).unwrap_or(Kind::Stream);
    let keyspace = config.keyspace.or_alias(&config.former_keyspace);
    if kind == Kind::Stream && keyspace.is_empty() {
        return Err(keyspace.invalid("A stream needs a name"));
    }
    Ok(Mapping {
        kind,
        keyspace: keyspace.value.clone(),
        separator: config.separator.clone(),
        ttl_s: config.ttl_s,
        unavailable: UnavailableValue::parse(&config.placeholder).ok_or_else(|| {
            config.placeholder.invalid("Pairs of hexadecimal digits must follow hex:")
        })?,
    })
}
