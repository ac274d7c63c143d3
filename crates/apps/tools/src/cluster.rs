//! Connects a tool to a cluster.

use std::future::Future;
use std::path::Path;

use headwater_base::ErrorCode;
use headwater_base::properties::Unreadable;
use headwater_client::config::{ClientConfig, Loaded, Properties, Role, providers};
use headwater_client::producer::ProducerConfig;
use headwater_client::{Admin, Error, ErrorKind, ErrorReason};
use headwater_runtime::{RealConfig, RealGround, Runtime};

use crate::console::{Stop, Thrown};
use crate::diagnosis::{Cause, Topics, Watchdog};
use crate::files::parse_properties;
use crate::jaas_file::complete_client;
use crate::jopt::OptionSet;

/// Runs `main` on a new runtime backend.
pub fn block_on<F: Future>(main: impl FnOnce(Runtime) -> F) -> F::Output {
    let ground =
        RealGround::start(&RealConfig { data_cores: 0 }).expect("the system gives an epoll");
    ground.block_on(main)
}

/// Loads a properties file, with the errors of `Utils.loadProps`.
pub fn load_properties(path: &str) -> Result<Properties, Thrown> {
    // Treat an empty path as the current directory, so that it fails with "Is a directory".
    let bytes = std::fs::read(if path.is_empty() { "." } else { path }).map_err(|error| {
        let class = match error.kind() {
            std::io::ErrorKind::NotFound => "java.nio.file.NoSuchFileException",
            std::io::ErrorKind::PermissionDenied => "java.nio.file.AccessDeniedException",
            std::io::ErrorKind::IsADirectory => {
                return Thrown::new("java.io.IOException", "Is a directory");
            }
            _ => return Thrown::new("java.io.IOException", error.to_string()),
        };
        Thrown::new(class, Path::new(path).display().to_string())
    })?;
    parse_properties(&bytes).map_err(|error| match error {
        Unreadable::Escape(_) => Thrown::illegal_argument("Malformed \\uxxxx encoding."),
        Unreadable::NotText(why) => Thrown::illegal_argument(format!("{path}: {why}")),
    })
}

/// Loads a client's properties file and resolves the variables of `config.providers`.
pub fn load_client_properties(path: &str) -> Result<Properties, Thrown> {
    providers::resolve_for_client(load_properties(path)?)
        .and_then(complete_client)
        .map_err(|error| Thrown::new("org.apache.kafka.common.config.ConfigException", error.0))
}

/// The properties of a tool's client, from an optional file and the bootstrap servers.
pub fn client_properties(
    file: Option<&str>,
    bootstrap: Option<&str>,
) -> Result<Properties, Thrown> {
    let mut properties = match file {
        Some(file) => load_client_properties(file)?,
        None => Properties::new(),
    };
    if let Some(bootstrap) = bootstrap {
        properties.insert("bootstrap.servers".to_owned(), bootstrap.to_owned());
    }
    Ok(properties)
}

/// The exception class for missing or conflicting bootstrap options.
pub const NO_BOOTSTRAP: &str =
    "org.apache.kafka.server.util.CommandLineUtils$InitializeBootstrapException";

/// The properties of a tool that connects to brokers or controllers
/// (`initializeBootstrapProperties`).
pub fn bootstrap_properties(
    file: Option<&str>,
    servers: Option<&str>,
    controllers: Option<&str>,
) -> Result<Properties, Thrown> {
    const SERVERS: &str = "bootstrap.servers";
    const CONTROLLERS: &str = "bootstrap.controllers";
    let mut properties = client_properties(file, None)?;
    let (other, key, value) = match (servers, controllers) {
        (Some(servers), None) => (CONTROLLERS, SERVERS, servers),
        (None, Some(controllers)) => (SERVERS, CONTROLLERS, controllers),
        (Some(_), Some(_)) => {
            let message = "You cannot specify both --bootstrap-controller and --bootstrap-server.";
            return Err(Thrown::new(NO_BOOTSTRAP, message));
        }
        (None, None) => {
            let message = "You must specify either --bootstrap-controller or --bootstrap-server.";
            return Err(Thrown::new(NO_BOOTSTRAP, message));
        }
    };
    properties.remove(other);
    properties.insert(key.to_owned(), value.to_owned());
    Ok(properties)
}

/// Parses an admin client's configuration, with the errors of `Admin.create`.
pub fn admin_config(properties: &Properties) -> Result<ClientConfig, Thrown> {
    let loaded =
        Loaded::parse(Role::Admin, properties).map_err(|error| config_exception(&error))?;
    ClientConfig::from_loaded(&loaded).map_err(|error| {
        Thrown::new(
            "org.apache.kafka.common.KafkaException",
            "Failed to create new KafkaAdminClient",
        )
        .caused_by(&config_exception(&error))
    })
}

/// Parses a producer's configuration, with the errors of the `KafkaProducer` constructor.
pub fn producer_config(properties: &Properties) -> Result<ProducerConfig, Thrown> {
    ProducerConfig::from_properties(properties).map(|(config, _)| config).map_err(|error| {
        if error.reason() == Some(&ErrorReason::InvalidBootstrapAddress) {
            return Thrown::new(
                "org.apache.kafka.common.KafkaException",
                "Failed to construct kafka producer",
            );
        }
        config_exception(&error)
    })
}

pub(crate) fn config_exception(error: &Error) -> Thrown {
    Thrown::new("org.apache.kafka.common.config.ConfigException", error.message())
}

/// Creates an admin client. If the tool stalls, the cause is printed on standard error until the
/// runtime ends.
pub fn admin(runtime: &Runtime, mut config: ClientConfig) -> Admin {
    if config.client_id.is_empty() {
        // Use the Java admin client's default client id, by which the audit log distinguishes an
        // offset reset from a consumer's commit.
        "adminclient-1".clone_into(&mut config.client_id);
    }
    let watchdog = Watchdog::new(runtime, &config, Topics::All);
    runtime.spawn_detached("diagnosis", async move {
        // Do not warn of unreachable brokers here, because `ConnectionLog` reports them.
        watchdog
            .warn_if_stuck(std::future::pending(), |cause| {
                !matches!(cause, Cause::Unreachable { .. })
            })
            .await
    });
    Admin::new(runtime, config)
}

/// Builds the client properties from the `--command-config` file and `--bootstrap-server`.
pub fn properties_of(options: &OptionSet<'_>) -> Result<Properties, Stop> {
    let file = options.value("command-config")?;
    Ok(client_properties(file.as_deref(), options.value("bootstrap-server")?.as_deref())?)
}

/// Runs `main` with an admin client on a new runtime backend.
pub fn with_admin<T>(
    properties: &Properties,
    main: impl AsyncFnOnce(&Admin) -> Result<T, Stop>,
) -> Result<T, Stop> {
    let config = admin_config(properties)?;
    block_on(async |runtime| {
        let admin = admin(&runtime, config);
        let outcome = main(&admin).await;
        admin.close();
        outcome
    })
}

impl From<Error> for Thrown {
    fn from(error: Error) -> Self {
        let class = exception_class(&error);
        if error.is_handshake_failure() {
            let thrown = Thrown::new(&class, error.message());
            return match std::error::Error::source(&error) {
                Some(cause) => {
                    let cause =
                        Thrown::new("javax.net.ssl.SSLHandshakeException", cause.to_string());
                    thrown.caused_by(&cause)
                }
                None => thrown,
            };
        }

        let call = match error.reason() {
            // Use the call names of Kafka's timeout messages: for a leaderless partition, the Java
            // client times out in the Metadata lookup.
            Some(ErrorReason::CallTimedOut(call)) if call == "deleteRecords" => {
                "deleteRecords(api=METADATA)"
            }
            Some(ErrorReason::CallTimedOut(call)) if call == "listOffsets" => {
                "listOffsets(api=METADATA)"
            }
            // For group operations, name FIND_COORDINATOR in the timeout message, because the Java
            // client times out in that lookup.
            Some(ErrorReason::NoNodeForCall(call)) if call == "describeConsumerGroups" => {
                "describeConsumerGroups(api=FIND_COORDINATOR)"
            }
            Some(ErrorReason::NoNodeForCall(call)) if call == "deleteGroups" => {
                "deleteConsumerGroups(api=FIND_COORDINATOR)"
            }
            _ => return Thrown::new(&class, error.message()),
        };
        Thrown::new(&class, format!("Timed out waiting for a node assignment. Call: {call}"))
    }
}

impl From<Error> for crate::console::Stop {
    fn from(error: Error) -> Self {
        Self::Thrown(error.into())
    }
}

impl Thrown {
    /// Wraps this exception in one of `class`, whose message is this exception's description.
    pub fn wrapped(&self, class: &str) -> Thrown {
        Thrown { cause: self.cause.clone(), ..Thrown::new(class, self.described()) }
    }
}

/// Returns the name of the Java exception class that Kafka's client would throw for this error.
pub fn exception_class(error: &Error) -> String {
    let name = match error.kind() {
        ErrorKind::Api(code) => return code_class(code),
        ErrorKind::Disconnected => "DisconnectException",
        ErrorKind::Timeout => "TimeoutException",
        ErrorKind::UnsupportedVersion => "UnsupportedVersionException",
        ErrorKind::RecordTooLarge => "RecordTooLargeException",
        ErrorKind::Serialization => "SerializationException",
        ErrorKind::CorruptRecord => "CorruptRecordException",
        ErrorKind::NoOffset => {
            return "org.apache.kafka.clients.consumer.NoOffsetForPartitionException".to_owned();
        }
        ErrorKind::Config if error.is_handshake_failure() => "SslAuthenticationException",
        ErrorKind::Config => return "org.apache.kafka.common.config.ConfigException".to_owned(),
        ErrorKind::Closed | ErrorKind::IllegalState => {
            return "java.lang.IllegalStateException".to_owned();
        }
        ErrorKind::Protocol => {
            return "org.apache.kafka.common.protocol.types.SchemaException".to_owned();
        }
        _ => return "org.apache.kafka.common.KafkaException".to_owned(),
    };
    format!("org.apache.kafka.common.errors.{name}")
}

/// The exception class of an error code (`Errors`). Most are named after their codes.
pub fn code_class(code: ErrorCode) -> String {
    let name = match code {
        ErrorCode::InvalidRecord => {
            return "org.apache.kafka.common.InvalidRecordException".to_owned();
        }
        ErrorCode::CorruptMessage => "CorruptRecord",
        ErrorCode::RequestTimedOut => "Timeout",
        ErrorCode::MessageTooLarge => "RecordTooLarge",
        ErrorCode::StaleControllerEpoch => "ControllerMoved",
        ErrorCode::OffsetMetadataTooLarge => {
            return "org.apache.kafka.common.errors.OffsetMetadataTooLarge".to_owned();
        }
        ErrorCode::InvalidRegularExpression => {
            return "org.apache.kafka.common.errors.InvalidRegularExpression".to_owned();
        }
        ErrorCode::NetworkException => "Network",
        ErrorCode::InvalidTopicException => "InvalidTopic",
        ErrorCode::RecordListTooLarge => "RecordBatchTooLarge",
        ErrorCode::TopicAuthorizationFailed => "TopicAuthorization",
        ErrorCode::GroupAuthorizationFailed => "GroupAuthorization",
        ErrorCode::ClusterAuthorizationFailed => "ClusterAuthorization",
        ErrorCode::TopicAlreadyExists => "TopicExists",
        ErrorCode::InvalidConfig => "InvalidConfiguration",
        ErrorCode::OutOfOrderSequenceNumber => "OutOfOrderSequence",
        ErrorCode::DuplicateSequenceNumber => "DuplicateSequence",
        ErrorCode::InvalidProducerIdMapping => "InvalidPidMapping",
        ErrorCode::InvalidTransactionTimeout => "InvalidTxnTimeout",
        ErrorCode::TransactionalIdAuthorizationFailed => "TransactionalIdAuthorization",
        ErrorCode::KafkaStorageError => "KafkaStorage",
        ErrorCode::SaslAuthenticationFailed => "SaslAuthentication",
        ErrorCode::DelegationTokenAuthDisabled => "DelegationTokenDisabled",
        ErrorCode::DelegationTokenRequestNotAllowed => "UnsupportedByAuthentication",
        ErrorCode::DelegationTokenAuthorizationFailed => "DelegationTokenAuthorization",
        ErrorCode::NonEmptyGroup => "GroupNotEmpty",
        ErrorCode::PrincipalDeserializationFailure => "PrincipalDeserialization",
        ErrorCode::FetchSessionTopicIdError => "FetchSessionTopicId",
        other => {
            let words = other.name().split('_').map(|word| {
                let (first, rest) = word.split_at(1);
                format!("{first}{}", rest.to_ascii_lowercase())
            });
            return format!(
                "org.apache.kafka.common.errors.{}Exception",
                words.collect::<String>()
            );
        }
    };
    format!("org.apache.kafka.common.errors.{name}Exception")
}
