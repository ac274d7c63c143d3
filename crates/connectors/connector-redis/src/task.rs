//! The Redis sink task: manages the connection and classifies the server's errors.

use std::time::Duration;

use headwater_connect_data::{ConnectError, Record, Result};
use headwater_connector_api::network::{PUBLIC_ADDRESS, is_public, resolve};
use headwater_connector_api::{
    Choice, Context, Durable, Flush, PutContext, SinkRecord, SinkTask, async_trait,
};
use redis::aio::MultiplexedConnection;
use redis::{AsyncConnectionConfig, Client, ConnectionAddr, Pipeline, RedisError, Value, cmd};

use crate::commands::Kind;
use crate::extra_fields::{self, OtherFields, WrittenHash};
use crate::settings::Settings;

/// The retriable Redis error codes: the server is starting, busy, full, unable to persist, or no
/// longer the primary.
const TRANSIENT_CODES: [&str; 9] = [
    "LOADING",
    "BUSY",
    "OOM",
    "MISCONF",
    "READONLY",
    "MASTERDOWN",
    "NOREPLICAS",
    "TRYAGAIN",
    "UNBLOCKED",
];
/// The pause between two `WAIT` commands for the same writes.
const REPLICA_BACKOFF: Duration = Duration::from_millis(200);

pub struct Task {
    settings: Settings,
    context: Context,
    connection: MultiplexedConnection,
    /// Whether the task is still waiting for enough Redis replicas to acknowledge its last writes.
    awaits_replicas: bool,
}

impl Task {
    pub async fn start(mut settings: Settings, context: Context) -> Result<Self> {
        if !encrypt_if_public(&mut settings).await? {
            return Self::connect(settings, context).await;
        }
        Self::connect(settings, context).await.map_err(|error| {
            error.context(format_args!("Without redis.tls=false, {PUBLIC_ADDRESS}"))
        })
    }

    async fn connect(settings: Settings, context: Context) -> Result<Self> {
        let timeout = Some(settings.timeout);
        let config = AsyncConnectionConfig::new()
            .set_connection_timeout(timeout)
            .set_response_timeout(timeout);
        let connection =
            client(&settings)?.get_multiplexed_async_connection_with_config(&config).await;
        let mut connection = connection.map_err(classify)?;
        // Send PING to check authentication, because a server that requires a password still
        // accepts the connection. Tolerate NOPERM: the user may lack permission to ping.
        match cmd("PING").exec_async(&mut connection).await {
            Err(error) if error.code() != Some("NOPERM") => Err(classify(error)),
            _ => Ok(Self { settings, context, connection, awaits_replicas: false }),
        }
    }

    /// A warning if the Redis server's settings can lose writes; `None` also if the server does not
    /// show its settings.
    pub async fn durability_warning(&mut self) -> Option<&'static str> {
        let mut setting = async |name: &str| {
            let response = cmd("CONFIG")
                .arg("GET")
                .arg(name)
                .query_async::<(String, String)>(&mut self.connection)
                .await;
            response.ok().map(|(_, value)| value)
        };
        let is_synced =
            setting("appendonly").await? == "yes" && setting("appendfsync").await? == "always";
        (!is_synced && self.settings.replicas == 0).then_some(
            "Redis acknowledges writes before they are on disk, so a crash of Redis loses records \
             whose offsets are committed. Set appendonly yes and appendfsync always there, or \
             redis.wait.replicas here.",
        )
    }

    /// Sends Redis commands, and returns one response for each.
    async fn send(&mut self, commands: Vec<redis::Cmd>) -> Result<Vec<Value>> {
        let is_transactional = self.settings.is_transactional;
        let [multi, exec] = ["MULTI", "EXEC"].map(|name| is_transactional.then(|| cmd(name)));
        let mut pipeline = Pipeline::with_capacity(commands.len() + 2);
        for command in multi.into_iter().chain(commands).chain(exec) {
            pipeline.add_command(command);
        }
        let mut responses = self
            .connection
            .send_packed_commands(&pipeline, 0, pipeline.len())
            .await
            .map_err(classify)?;
        if !is_transactional {
            return Ok(responses);
        }
        // Report the first error from queuing the MULTI commands, because it is the cause of
        // EXECABORT.
        if let Some(Value::ServerError(error)) =
            responses.iter().find(|it| matches!(it, Value::ServerError(_)))
        {
            return Err(classify(error.clone().into()));
        }
        match responses.pop() {
            Some(Value::Array(responses)) => Ok(responses),
            _ => Err(ConnectError::retriable("Redis has aborted the transaction.")),
        }
    }

    /// Deletes the fields that the hashes' last records lack, or stops at the first such record. Its
    /// write is right whichever way the user then decides.
    async fn settle_other_fields(
        &mut self,
        records: &[SinkRecord],
        put: &mut PutContext,
    ) -> Result<()> {
        if self.settings.other_fields == Some(OtherFields::Keep) {
            return Ok(());
        }

        let mapping = &self.settings.mapping;
        let hashes = records.iter().enumerate();
        let hashes = hashes.filter_map(|(index, it)| mapping.written_hash(&it.record, index));
        let hashes = WrittenHash::last_of_each(hashes.collect());
        if hashes.is_empty() {
            return Ok(());
        }

        let listings = self.send_all(hashes.iter().map(WrittenHash::listing).collect()).await?;
        let deletions = hashes.iter().zip(&listings);
        let deletions = Vec::from_iter(
            deletions.filter_map(|(it, listed)| Some((it.index, it.deletion(listed)?))),
        );
        match (deletions.first(), self.settings.other_fields) {
            (None, _) => Ok(()),
            (Some((index, _)), None) => {
                if self.settings.replicas == 0 {
                    put.acknowledge(*index);
                }
                Err(extra_fields::CHOICE.error(&records[*index]))
            }
            _ => self.send_all(deletions.into_iter().map(|(_, it)| it).collect()).await.map(drop),
        }
    }

    /// As [`Self::send`], but fails at a refusal. That of a key with another type is its record's.
    async fn send_all(&mut self, commands: Vec<redis::Cmd>) -> Result<Vec<Value>> {
        let responses = self.send(commands).await?;
        let refusal = responses.iter().find_map(|response| match response {
            Value::ServerError(error) if error.code() != "WRONGTYPE" => Some(error.clone()),
            _ => None,
        });
        refusal.map_or(Ok(responses), |error| Err(classify(error.into())))
    }

    /// Waits for Redis replicas to acknowledge the writes. `WAIT` covers all earlier writes of the
    /// connection, so a retry need not resend them.
    async fn wait_for_replicas(&mut self) -> Result<Durable> {
        let Settings { replicas, replica_timeout_ms, .. } = self.settings;
        if self.awaits_replicas {
            let wait = cmd("WAIT").arg(replicas).arg(replica_timeout_ms).take();
            let count = wait.query_async::<i64>(&mut self.connection).await.map_err(classify)?;
            self.awaits_replicas = count < replicas;
            self.context.set_retrying(self.awaits_replicas.then(|| {
                ConnectError::retriable(format!(
                    "Only {count} of {replicas} replicas have acknowledged the writes."
                ))
            }));
        }
        Ok(if self.awaits_replicas { Durable::Unchanged } else { Durable::All })
    }
}

#[async_trait]
impl SinkTask for Task {
    fn writes_keys(&self) -> bool {
        self.settings.mapping.kind != Kind::Stream
    }

    fn required_choice(&self, record: &Record, _: bool) -> Option<Choice> {
        required_choice(record, &self.settings)
    }

    async fn put(&mut self, records: &[SinkRecord], put: &mut PutContext) -> Result<Durable> {
        if self.wait_for_replicas().await? != Durable::All {
            put.back_off(REPLICA_BACKOFF).await;
            return Ok(put.defer());
        }

        // Collect the Redis commands, and for each the index of the record that it came from.
        let (mut commands, mut indexes) = (Vec::new(), Vec::new());
        for (index, SinkRecord { record, .. }) in records.iter().enumerate() {
            if self.settings.mapping.overwrites_with_placeholder(record) {
                self.context.add_to_gauge("placeholders_written", 1);
            }
            match self.settings.mapping.commands(record) {
                Ok(more) => commands.extend(more),
                Err(error) => put.report(index, error.message())?,
            }
            indexes.resize(commands.len(), index);
        }

        // A record without fields has no command, but its hash can have fields.
        let responses = if commands.is_empty() { Vec::new() } else { self.send(commands).await? };
        for (response, index) in responses.into_iter().zip(indexes) {
            match response {
                Value::ServerError(error) if error.code() == "WRONGTYPE" => {
                    put.report(index, "The key already has a value of another type in Redis.")?;
                }
                Value::ServerError(error) => {
                    if self.settings.replicas == 0 {
                        put.acknowledge(index);
                    }
                    return Err(classify(error.into()));
                }
                _ => {}
            }
        }

        self.settle_other_fields(records, put).await?;

        self.awaits_replicas = self.settings.replicas > 0;
        self.wait_for_replicas().await
    }

    async fn flush(&mut self, _: Flush) -> Result<Durable> {
        self.wait_for_replicas().await
    }
}

pub fn required_choice(record: &Record, settings: &Settings) -> Option<Choice> {
    const TOMBSTONES: Choice = Choice {
        cause: "is a tombstone, for which a stream has no entry",
        setting: "behavior.on.null.values",
        values: &[("ignore", "skip it")],
    };
    const PLACEHOLDERS: Choice = Choice {
        cause: "has the placeholder of an unchanged value, whose field only redis.type=HASH can keep",
        setting: "headwater.write.unavailable.values",
        values: &[("true", "replace the value with the placeholder")],
    };
    if !settings.writes_placeholders && settings.mapping.overwrites_with_placeholder(record) {
        return Some(PLACEHOLDERS);
    }

    let is_lost = settings.mapping.kind == Kind::Stream && record.is_tombstone();
    (is_lost && !settings.skips_tombstones).then_some(TOMBSTONES)
}

/// Turns TLS on if only the server's public address requires it, and returns whether it has.
pub async fn encrypt_if_public(settings: &mut Settings) -> Result<bool> {
    let (host, port) = match settings.server.addr() {
        ConnectionAddr::Tcp(host, port) if !settings.has_chosen_tls => (host.clone(), *port),
        _ => return Ok(false),
    };

    let addresses = resolve(&host).await.map_err(|error| classify(error.into()))?;
    let is_required = addresses.into_iter().any(is_public);
    if is_required {
        let address = ConnectionAddr::TcpTls { host, port, insecure: false, tls_params: None };
        settings.server = settings.server.clone().set_addr(address);
    }
    Ok(is_required)
}

fn client(settings: &Settings) -> Result<Client> {
    let server = settings.server.clone();
    tracing::debug!(server = %server.addr(), "connecting to Redis");
    match settings.certificates.clone() {
        Some(certificates) => Client::build_with_tls(server, certificates)
            .map_err(|error| ConnectError::config(format!("TLS: {error}")).with_source(error)),
        None => Client::open(server).map_err(classify),
    }
}

fn classify(error: RedisError) -> ConnectError {
    let message = format!("Redis: {error}");
    match error.code() {
        Some("MOVED" | "ASK" | "CROSSSLOT") => {
            ConnectError::fatal(format!("{message}. Redis Cluster is not supported."))
        }
        Some(code) if TRANSIENT_CODES.contains(&code) => ConnectError::retriable(message),
        // Redis has no error code for its client limit.
        _ if error.is_io_error() || message.contains("max number of clients") => {
            ConnectError::retriable(message)
        }
        _ => ConnectError::fatal(message),
    }
    .with_source(error)
}
