//! Rules that span several settings (`KafkaConfig.validateValues`), in Kafka's order.

use std::collections::BTreeSet;

use super::{Roles, Values};
use crate::NodeId;
use crate::config::host_port::{self, HostPort};
use crate::config::value::{ConfigError, Value};

/// Members of the quorum, as far as the configuration names them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Quorum {
    /// The voters of a static quorum.
    pub voters: Vec<(NodeId, HostPort)>,
    /// Where members of a dynamic quorum can be found.
    pub bootstrap_servers: Vec<HostPort>,
    /// `controller.quorum.auto.join.enable`: a controller asks by itself to become a voter.
    pub auto_join: bool,
    /// `controller.quorum.fetch.timeout.ms`: time without a response from the leader before a voter
    /// starts an election.
    pub fetch_timeout_ms: u64,
    /// `controller.quorum.election.timeout.ms`: how long an election may take.
    pub election_timeout_ms: u64,
    /// `controller.quorum.election.backoff.max.ms`: longest pause between two elections.
    pub election_backoff_max_ms: u64,
    /// `controller.quorum.request.timeout.ms`: the timeout of requests to other members.
    pub request_timeout_ms: u64,
    /// `controller.quorum.retry.backoff.ms`: pause before a request is repeated.
    pub retry_backoff_ms: u64,
    /// `controller.quorum.fetch.max.bytes`: most bytes of records in one fetch.
    pub fetch_max_bytes: i32,
    /// `controller.quorum.fetch.snapshot.max.bytes`: most bytes of a snapshot in one fetch.
    pub fetch_snapshot_max_bytes: i32,
}

fn require(holds: bool, text: impl Into<String>) -> Result<(), ConfigError> {
    if holds { Ok(()) } else { Err(ConfigError(text.into())) }
}

/// Returns the node id, and fails if `node.id` and `broker.id` differ. Each defaults to the other.
pub(super) fn node_id(values: &Values) -> Result<NodeId, ConfigError> {
    let id = values.int("node.id");
    require(
        values.int("broker.id") == id,
        "`node.id` and `broker.id` must be set to the same value. `broker.id` is deprecated, \
         please use `node.id` instead.",
    )?;
    Ok(NodeId(id))
}

/// Validates the node's time and size settings.
pub(super) fn check_numbers(values: &Values) -> Result<(), ConfigError> {
    require(
        values.topic_long("segment.ms") >= 1,
        "log.roll.ms must be greater than or equal to 1",
    )?;
    require(
        values.topic_long("segment.jitter.ms") >= 0,
        "log.roll.jitter.ms must be greater than or equal to 0",
    )?;
    require(
        values.topic_long("retention.ms") != 0,
        "log.retention.ms must be unlimited (-1) or, greater than or equal to 1",
    )?;

    let per_cleaner = values
        .long("log.cleaner.dedupe.buffer.size")
        .checked_div(values.long("log.cleaner.threads"))
        .unwrap_or(i64::MAX);
    require(
        per_cleaner > 1024 * 1024,
        "log.cleaner.dedupe.buffer.size must be at least 1MB per cleaner thread.",
    )?;

    let fetch_wait = values.int("replica.fetch.wait.max.ms");
    require(
        fetch_wait <= values.int("replica.socket.timeout.ms"),
        "replica.socket.timeout.ms should always be at least replica.fetch.wait.max.ms to prevent \
         unnecessary socket timeouts",
    )?;
    require(
        i64::from(fetch_wait) <= values.long("replica.lag.time.max.ms"),
        "replica.fetch.wait.max.ms should always be less than or equal to replica.lag.time.max.ms \
         to prevent frequent changes in ISR",
    )
}

/// Reads and validates the controller quorum settings.
pub(super) fn quorum(
    values: &Values,
    roles: Roles,
    node_id: NodeId,
) -> Result<Quorum, ConfigError> {
    let voters = values
        .list("controller.quorum.voters")
        .iter()
        .map(|entry| host_port::voter(entry))
        .collect::<Result<Vec<_>, _>>()?;
    let bootstrap_servers = values
        .list("controller.quorum.bootstrap.servers")
        .iter()
        .map(|entry| host_port::bootstrap(entry))
        .collect::<Result<Vec<_>, _>>()?;
    require(
        !voters.is_empty() || !bootstrap_servers.is_empty(),
        "If using process.roles, either controller.quorum.bootstrap.servers must contain the set \
         of bootstrap controllers or controller.quorum.voters must contain a parseable set of \
         controllers.",
    )?;

    let ids: BTreeSet<NodeId> = voters.iter().map(|(id, _)| *id).collect();
    let set = ids.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
    if roles.controller {
        require(
            ids.is_empty() || ids.contains(&node_id),
            format!(
                "If process.roles contains the 'controller' role, the node id {node_id} must be \
                 included in the set of voters controller.quorum.voters=Set({set})"
            ),
        )?;
    } else {
        require(
            !ids.contains(&node_id),
            format!(
                "If process.roles contains just the 'broker' role, the node id {node_id} must not \
                 be included in the set of voters controller.quorum.voters=Set({set})"
            ),
        )?;
        require(
            !values.boolean("controller.quorum.auto.join.enable"),
            "controller.quorum.auto.join.enable is only supported when process.roles contains the \
             'controller' role.",
        )?;
    }

    let ms = |key: &str| u64::try_from(values.int(key)).unwrap_or(0);
    Ok(Quorum {
        voters,
        bootstrap_servers,
        auto_join: values.boolean("controller.quorum.auto.join.enable"),
        fetch_timeout_ms: ms("controller.quorum.fetch.timeout.ms"),
        election_timeout_ms: ms("controller.quorum.election.timeout.ms"),
        election_backoff_max_ms: ms("controller.quorum.election.backoff.max.ms"),
        request_timeout_ms: ms("controller.quorum.request.timeout.ms"),
        retry_backoff_ms: ms("controller.quorum.retry.backoff.ms"),
        fetch_max_bytes: values.int("controller.quorum.fetch.max.bytes"),
        fetch_snapshot_max_bytes: values.int("controller.quorum.fetch.snapshot.max.bytes"),
    })
}

/// The address of the metrics endpoint.
pub(super) fn metrics_listener(values: &Values) -> Result<Option<HostPort>, ConfigError> {
    const KEY: &str = "headwater.metrics.listener";
    let text = values.text(KEY);
    if text.is_empty() || text == "off" {
        return Ok(None);
    }
    match host_port::split(&text) {
        Ok(address) if !text.contains("://") => Ok(Some(address)),
        _ => Err(ConfigError::invalid(KEY, &text, "Value must be of the form host:port, or off")),
    }
}

/// Validates the connection settings. Returns the per-address connection limits.
pub(super) fn connections(values: &Values) -> Result<Vec<(String, u32)>, ConfigError> {
    let memory = values.long("queued.max.request.bytes");
    require(
        memory <= 0 || memory >= values.long("socket.request.max.bytes"),
        "queued.max.request.bytes must be larger or equal to socket.request.max.bytes",
    )?;
    let overrides = overrides(values)?;
    require(
        values.int("max.connections.per.ip") != 0 || !overrides.is_empty(),
        "max.connections.per.ip can be set to zero only if max.connections.per.ip.overrides \
         property is set.",
    )?;
    let delay = values.int("connection.failed.authentication.delay.ms");
    let idle = values.long("connections.max.idle.ms");
    require(
        idle < 0 || i64::from(delay) < idle,
        format!(
            "connection.failed.authentication.delay.ms={delay} should always be less than \
             connections.max.idle.ms={idle} to prevent failed authentication responses from timing \
             out"
        ),
    )?;
    Ok(overrides)
}

/// Parses `max.connections.per.ip.overrides`, a comma-separated list of `host:count` connection
/// limits (Kafka's `Csv.parseCsvMap`).
pub(super) fn overrides(values: &Values) -> Result<Vec<(String, u32)>, ConfigError> {
    const OVERRIDES: &str = "max.connections.per.ip.overrides";
    let text = values.text(OVERRIDES);
    let mut overrides = Vec::new();
    for entry in text.split(',').map(str::trim).filter(|entry| !entry.is_empty()) {
        let Some((host, count)) =
            entry.rsplit_once(':').map(|(host, count)| (host.trim(), count.trim()))
        else {
            let length = entry.encode_utf16().count();
            return Err(ConfigError(format!(
                "Error parsing configuration property '{OVERRIDES}': begin 0, end -1, length \
                 {length}"
            )));
        };
        let number: i32 =
            count.parse().map_err(|_| ConfigError(format!("For input string: \"{count}\"")))?;
        let valid = host.chars().all(|c| c.is_ascii_alphanumeric() || "-%._:".contains(c));
        require(valid, format!("{OVERRIDES} contains invalid addresses : {host}"))?;
        // Treat a negative per-IP connection limit as 0, which allows no connections.
        overrides.push((host.to_owned(), u32::try_from(number).unwrap_or(0)));
    }
    Ok(overrides)
}

/// Checks that each entry of `early.start.listeners` is a configured listener.
pub(super) fn check_early_start(values: &Values, known: &[&str]) -> Result<(), ConfigError> {
    for name in values.list("early.start.listeners") {
        let name = name.to_uppercase();
        require(
            known.contains(&name.as_str()),
            format!(
                "early.start.listeners contains listener {name}, but this is not contained in \
                 listeners or controller.listener.names"
            ),
        )?;
    }
    Ok(())
}

/// Checks that `cordoned.log.dirs` is `*` or lists only configured log directories.
pub(super) fn cordoned_log_dirs(values: &Values, log_dirs: &[String]) -> Result<(), ConfigError> {
    let cordoned = values.list("cordoned.log.dirs");
    if cordoned.iter().any(|path| path == "*") {
        return require(
            cordoned.len() == 1,
            "When cordoned.log.dirs is set to *, it must not contain other values",
        );
    }
    let missing: Vec<&str> =
        cordoned.iter().filter(|path| !log_dirs.contains(path)).map(String::as_str).collect();
    require(
        missing.is_empty(),
        format!(
            "All entries in cordoned.log.dirs must be present in log.dirs or log.dir. Missing \
             entries : {}",
            missing.join(", ")
        ),
    )
}

/// `log.dirs`, or `log.dir` when that is not set.
pub(super) fn log_dirs(values: &Values) -> Vec<String> {
    match values.value("log.dirs") {
        Value::List(dirs) => dirs,
        _ => values.list("log.dir"),
    }
}
