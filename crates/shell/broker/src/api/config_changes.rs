//! Broker-side preprocessing of configuration changes, before they go to the controller
//! (`kafka.server.ConfigAdminManager`).
//!
//! The broker rejects malformed requests (duplicate resources or settings, missing values), sets
//! its own log levels, and validates broker settings. The controller does not repeat that
//! validation, so only the resources that have passed it are forwarded.

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::config::Kind;
use headwater_base::config::node::{self, BrokerChange, check_broker_change, dynamic_entries};
use headwater_base::config::{Definition, Scope};
use headwater_base::{AclOperation, ErrorCode};
use headwater_controller::{AlterConfigOp, AlterMode, ApiError, DEAD_LETTER_OWNER};
use headwater_metadata::{ConfigResource, Configs, ResourceType};
use headwater_protocol::Request;

use super::authorization::check_config;
use super::controller::ControllerChannel;
use super::dead_letter_access::record_owner;
use super::forwarding::Forwarder;
use super::{Close, ControllerRequest, Reply, service_registration};
use crate::loggers::{LogLevel, ROOT};
use crate::shared_server::SharedServer;
use crate::tls::renewal;

/// One setting in a request.
#[derive(Clone, Debug)]
pub(super) struct Key {
    pub name: String,
    /// An [`AlterConfigOp`] code, possibly an invalid one.
    pub operation: i8,
    pub value: Option<String>,
}

/// One resource in an AlterConfigs or IncrementalAlterConfigs request, with the setting changes
/// requested for it.
#[derive(Clone, Debug)]
pub(super) struct ResourceChange {
    pub kind: ResourceType,
    pub name: String,
    pub keys: Vec<Key>,
}

/// How a request changes the existing configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum AlterKind {
    /// The request replaces all settings (AlterConfigs).
    Replacing,
    /// Each setting is changed by an operation (IncrementalAlterConfigs).
    Incremental,
}

/// What differs between AlterConfigs and IncrementalAlterConfigs.
pub(super) trait AlterRequest: Request + 'static {
    const KIND: AlterKind;
    type Resource;

    /// The request's resources, and its `validate_only`.
    fn into_parts(self) -> (Vec<Self::Resource>, bool);

    fn from_parts(resources: Vec<Self::Resource>, validate_only: bool) -> Self;

    fn change(resource: &Self::Resource) -> ResourceChange;

    fn outcomes(response: Self::Response) -> impl Iterator<Item = Outcome>;

    fn response(outcomes: impl Iterator<Item = Outcome>) -> Self::Response;

    /// Submits the changes to this node's controller. Returns one result for each.
    async fn decide(
        controller: &ControllerChannel,
        changes: &[&ResourceChange],
        mode: AlterMode,
    ) -> Result<Vec<(ConfigResource, Result<(), ApiError>)>, ApiError>;
}

pub(super) fn handle<R: AlterRequest>(
    request: &ControllerRequest<'_>,
    body: &mut [u8],
) -> Result<Reply, Close> {
    let (resources, validate_only) = request.decode::<R>(body)?.into_parts();
    let controller = request.controller();
    let forwarder = Forwarder::new(request);

    let mut asked: Vec<ResourceChange> = resources.iter().map(R::change).collect();
    let mode = AlterMode { validate_only, direct: request.peer.is_at_controller() };
    let prepared = prepare(request, R::KIND, mode, &asked);
    record_owner(request, &mut asked);
    service_registration::name_client(request, &mut asked);
    let passed = R::from_parts(left(resources, &prepared), validate_only);

    Ok(request.answerer.later(async move {
        let changes = left(&asked, &prepared);
        let decided = if changes.is_empty() {
            Vec::new()
        } else if let Some(response) = forwarder.ask(&passed).await {
            forwarded_results(&changes, R::outcomes(response))
        } else {
            match R::decide(&controller, &changes, mode).await {
                Ok(results) => results.into_iter().map(|(_, result)| result).collect(),
                Err(error) => vec![Err(error); changes.len()],
            }
        };
        R::response(outcomes(asked, prepared, decided))
    }))
}

fn invalid_request(message: impl Into<String>) -> ApiError {
    ApiError::new(ErrorCode::InvalidRequest, message)
}

fn invalid_config(message: impl Into<String>) -> ApiError {
    ApiError::new(ErrorCode::InvalidConfig, message)
}

/// Validates and authorizes configuration changes. Returns each resource's result, or `None` if its
/// change must go to the controller.
fn prepare(
    request: &ControllerRequest<'_>,
    style: AlterKind,
    mode: AlterMode,
    asked: &[ResourceChange],
) -> Vec<Option<Result<(), ApiError>>> {
    let twice = |it: &ResourceChange| {
        asked.iter().filter(|other| other.kind == it.kind && other.name == it.name).count() > 1
    };
    let one = |it: &ResourceChange| {
        if twice(it) {
            return Some(Err(invalid_request("Each resource must appear at most once.")));
        }
        if it.keys.iter().any(|key| key.name == DEAD_LETTER_OWNER) {
            return Some(Err(invalid_config(format!(
                "Only the cluster sets {DEAD_LETTER_OWNER}."
            ))));
        }

        if style == AlterKind::Incremental && service_registration::is_permitted(request, it) {
            return None;
        }

        // Skip validation of a forwarded request: the forwarding broker has validated the change,
        // which may concern that broker's own settings.
        let examined = if request.peer.is_forwarded {
            Ok(true)
        } else {
            validate_change(request, style, mode, it)
        };
        match examined {
            Ok(true) => check_config(request.peer, AclOperation::AlterConfigs, it.kind, &it.name)
                .err()
                .map(Err),
            Ok(false) => Some(Ok(())),
            Err(error) => Some(Err(error)),
        }
    };
    asked.iter().map(one).collect()
}

/// The result for one resource in an AlterConfigs or IncrementalAlterConfigs response.
pub(super) struct Outcome {
    pub error_code: i16,
    pub error_message: Option<String>,
    pub resource_type: i8,
    pub resource_name: String,
}

/// Returns the requested configuration changes that [`prepare`] did not already complete or reject
/// on this node, and that must therefore go to the controller.
fn left<T>(
    asked: impl IntoIterator<Item = T>,
    prepared: &[Option<Result<(), ApiError>>],
) -> Vec<T> {
    asked
        .into_iter()
        .zip(prepared)
        .filter(|(_, result)| result.is_none())
        .map(|(asked, _)| asked)
        .collect()
}

/// Finds the result of each forwarded change in the controller's response. Apache Kafka's
/// controller does not keep the order of the request.
fn forwarded_results(
    forwarded: &[&ResourceChange],
    outcomes: impl Iterator<Item = Outcome>,
) -> Vec<Result<(), ApiError>> {
    let mut by_resource: BTreeMap<_, _> = outcomes
        .map(|it| ((it.resource_type, it.resource_name), (it.error_code, it.error_message)))
        .collect();

    let result = |it: &&ResourceChange| match by_resource.remove(&(it.kind.0, it.name.clone())) {
        Some((0, _)) => Ok(()),
        Some((code, message)) => Err(ApiError { code: ErrorCode::from_code(code), message }),
        None => Err(ApiError::of(ErrorCode::UnknownServerError)),
    };
    forwarded.iter().map(result).collect()
}

/// Builds the result of each resource's configuration change: from this node's result in `prepared`
/// if there is one, and otherwise from the controller's in `decided`.
fn outcomes(
    asked: Vec<ResourceChange>,
    prepared: Vec<Option<Result<(), ApiError>>>,
    decided: Vec<Result<(), ApiError>>,
) -> impl Iterator<Item = Outcome> {
    let mut decided = decided.into_iter();
    asked.into_iter().zip(prepared).map(move |(asked, result)| {
        let error = result.or_else(|| decided.next()).unwrap_or(Ok(())).err();
        if let Some(error) = &error {
            tracing::info!(
                resource_type = asked.kind.0,
                resource = %asked.name,
                %error,
                "configuration change rejected"
            );
        }
        Outcome {
            error_code: error.as_ref().map_or(0, |error| error.code.code()),
            error_message: error.and_then(|error| error.message),
            resource_type: asked.kind.0,
            resource_name: asked.name,
        }
    })
}

/// Validates the configuration changes for one resource. Returns true if they must be forwarded to
/// the controller.
fn validate_change(
    request: &ControllerRequest<'_>,
    style: AlterKind,
    mode: AlterMode,
    asked: &ResourceChange,
) -> Result<bool, ApiError> {
    let broker = request.server;
    let names: BTreeSet<&str> = asked.keys.iter().map(|key| key.name.as_str()).collect();
    if names.len() < asked.keys.len() {
        return Err(invalid_request("Error due to duplicate config keys"));
    }

    let is_null = |key: &&Key| {
        key.value.is_none()
            && AlterConfigOp::from_code(key.operation) != Some(AlterConfigOp::Delete)
    };
    let nulls: Vec<&str> = asked.keys.iter().filter(is_null).map(|key| key.name.as_str()).collect();
    if !nulls.is_empty() {
        return Err(invalid_request(format!(
            "Null value not supported for : {}",
            nulls.join(", ")
        )));
    }

    match asked.kind {
        ResourceType::BROKER => {
            if !asked.name.is_empty() {
                let id = node_id(&asked.name)?;
                if id != broker.node_id.0 {
                    let ours = broker.node_id;
                    let name = &asked.name;
                    return Err(invalid_request(format!(
                        "Unexpected broker id, expected {ours}, but received {name}"
                    )));
                }
            }
            check_broker(request, style, mode, asked).map(|()| true)
        }
        ResourceType::BROKER_LOGGER if style == AlterKind::Incremental => {
            // Authorize a logger change here, because it is not forwarded to the controller. On a
            // controller listener Kafka requires CLUSTER_ACTION.
            let operation =
                if mode.direct { AclOperation::ClusterAction } else { AclOperation::AlterConfigs };
            check_config(request.peer, operation, asked.kind, &asked.name)?;
            alter_loggers(broker, mode.validate_only, asked).map(|()| false)
        }
        ResourceType::TOPIC | ResourceType::CLIENT_METRICS | ResourceType::GROUP => Ok(true),
        ResourceType(other) => Err(invalid_request(format!("Unknown resource type {other}"))),
    }
}

fn node_id(name: &str) -> Result<i32, ApiError> {
    name.parse()
        .map_err(|_| invalid_request(format!("Node id must be an integer, but it is: {name}")))
}

/// Validates a change to this broker's settings or to the cluster-wide defaults.
fn check_broker(
    request: &ControllerRequest<'_>,
    style: AlterKind,
    mode: AlterMode,
    asked: &ResourceChange,
) -> Result<(), ApiError> {
    let broker = request.server;
    let image = broker.image();
    let current = broker.config.current();
    let of_one = !asked.name.is_empty();
    let all = ConfigResource::cluster();
    let own = ConfigResource::broker(broker.node_id);

    let is_read_only =
        |name: &str| node::definition(name).is_some_and(|row| row.scope == Scope::ReadOnly);
    let held = |resource: &ConfigResource, of_one| {
        let mut entries =
            image.configs.of(resource).map_or_else(Configs::new, |it| dynamic_entries(it, of_one));
        // Do not validate stored read-only settings. Kafka does not allow them as dynamic settings,
        // but Headwater stores some as cluster defaults at the first start.
        entries.retain(|name, _| !is_read_only(name));
        // An invalid stored setting must not block other changes, such as the repair of another.
        for ignored in current.ignored_settings().iter().filter(|it| it.is_per_broker == of_one) {
            entries.remove(&ignored.name);
        }
        entries
    };
    let (held_all, held_own) = (held(&all, false), held(&own, true));

    let mut entries = match style {
        AlterKind::Replacing => Configs::new(),
        AlterKind::Incremental if of_one => held_own.clone(),
        AlterKind::Incremental => held_all.clone(),
    };
    if let Some(unknown) =
        asked.keys.iter().find(|key| AlterConfigOp::from_code(key.operation).is_none())
    {
        return Err(invalid_request(format!("Unknown operations type {}", unknown.operation)));
    }

    // A request sent directly to the controller may only shorten `cordoned.log.dirs`; the
    // controller checks that.
    let keys = asked.keys.iter().filter(|key| !(mode.direct && key.name == "cordoned.log.dirs"));
    for key in keys {
        // The controller applies APPEND and SUBTRACT to the stored value, even to an invalid one.
        if let Some(stored) = image.configs.value(if of_one { &own } else { &all }, &key.name) {
            entries.insert(key.name.clone(), stored.to_owned());
        }
        apply_operation(&mut entries, key)?;
    }

    // Exempt the cluster-wide defaults that are stored at the first start from the read-only check,
    // if their values are valid. Unlike in Kafka, these settings can be changed as the cluster
    // grows.
    if !of_one {
        let valid = dynamic_entries(&entries, false);
        entries.retain(|name, _| !(is_read_only(name) && valid.contains_key(name)));
    }

    let change = BrokerChange {
        file: broker.config.file(),
        current: &current,
        entries: &entries,
        of_one,
        other: if of_one { &held_all } else { &held_own },
    };
    check_broker_change(&change).map_err(|error| invalid_request(error.to_string()))?;

    // Skip the remaining checks for an unauthorized client, because their errors would reveal this
    // node's files. The caller rejects the request.
    if check_config(request.peer, AclOperation::AlterConfigs, asked.kind, &asked.name).is_err() {
        return Ok(());
    }

    let (all, own) = if of_one { (&held_all, &entries) } else { (&entries, &held_own) };
    let next = broker.config.file().with_dynamic(all, own);
    renewal::check(&broker.runtime, &current, &next)
        .map_err(|error| invalid_request(error.to_string()))
}

fn has_duplicates(list: &str) -> bool {
    let mut seen = BTreeSet::new();
    !list.split(',').all(|entry| seen.insert(entry.trim()))
}

/// Applies one SET, DELETE, APPEND or SUBTRACT operation to a broker's dynamic settings
/// (`ConfigAdminManager.prepareIncrementalConfigs`).
fn apply_operation(entries: &mut Configs, key: &Key) -> Result<(), ApiError> {
    let name = &key.name;
    let value = key.value.as_deref().unwrap_or_default();
    let operation = AlterConfigOp::from_code(key.operation);

    match operation {
        Some(AlterConfigOp::Append | AlterConfigOp::Subtract) => {}
        // Reject duplicates in `cordoned.log.dirs` only on SET, because values stored by earlier
        // releases may contain duplicates.
        Some(AlterConfigOp::Set) if name == "cordoned.log.dirs" && has_duplicates(value) => {
            return Err(invalid_request(format!(
                "Configuration '{name}' values must not be duplicated."
            )));
        }
        Some(AlterConfigOp::Set) => {
            entries.insert(name.clone(), value.to_owned());
            return Ok(());
        }
        Some(AlterConfigOp::Delete) | None => {
            entries.remove(name);
            return Ok(());
        }
    }

    let appends = operation == Some(AlterConfigOp::Append);
    let row: &Definition = node::definition(name)
        .ok_or_else(|| invalid_config(format!("Unknown config name: {name}")))?;
    if row.kind != Kind::List {
        let what = if appends { "append" } else { "subtract" };
        return Err(invalid_config(format!(
            "Config value {what} is not allowed for config key: {name}"
        )));
    }

    let before = entries.get(name).cloned().unwrap_or_else(|| row.default_value().to_string());
    let mut list: Vec<&str> =
        before.split(',').filter(|entry| !appends || !entry.is_empty()).collect();
    for entry in value.split(',') {
        match list.iter().position(|known| *known == entry) {
            None if appends => list.push(entry),
            Some(position) if !appends => {
                list.remove(position);
            }
            _ => {}
        }
    }

    let after = list.join(",");
    entries.insert(name.clone(), after);
    Ok(())
}

/// Sets this node's log levels (`kafka.server.logger.RuntimeLoggerManager`).
fn alter_loggers(
    broker: &SharedServer,
    validate_only: bool,
    asked: &ResourceChange,
) -> Result<(), ApiError> {
    let id = node_id(&asked.name)?;
    if id != broker.node_id.0 {
        let ours = broker.node_id;
        return Err(invalid_request(format!(
            "Unexpected node id. Expected {ours}, but received {id}"
        )));
    }
    let mut levels = BTreeMap::new();
    for key in &asked.keys {
        levels.insert(key.name.as_str(), level(broker, key)?);
    }
    if !validate_only {
        for (logger, level) in levels {
            tracing::info!(
                %logger, level = level.map_or("inherited", LogLevel::name), "log level changed"
            );
            broker.loggers.set(logger, level);
        }
    }
    Ok(())
}

/// The new level of a logger, or `None` for a DELETE operation.
fn level(broker: &SharedServer, key: &Key) -> Result<Option<LogLevel>, ApiError> {
    let logger = &key.name;
    let must_exist = || match broker.loggers.exists(logger) {
        true => Ok(()),
        false => Err(invalid_config(format!("Logger {logger} does not exist!"))),
    };
    let not_allowed = |name: &str| {
        Err(invalid_request(format!(
            "{name} operation is not allowed for the BROKER_LOGGER resource"
        )))
    };

    match AlterConfigOp::from_code(key.operation) {
        Some(AlterConfigOp::Set) => {
            must_exist()?;
            let name = key.value.as_deref().unwrap_or_default();
            LogLevel::of(name).map(Some).ok_or_else(|| {
                let valid: Vec<&str> = LogLevel::names().collect();
                invalid_config(format!(
                    "Cannot set the log level of {logger} to {name} as it is not a supported log \
                     level. Valid log levels are {}",
                    valid.join(", ")
                ))
            })
        }
        Some(AlterConfigOp::Delete) => {
            must_exist()?;
            if logger == ROOT {
                return Err(invalid_request(
                    "Removing the log level of the root logger is not allowed",
                ));
            }
            Ok(None)
        }
        Some(AlterConfigOp::Append) => not_allowed("APPEND"),
        Some(AlterConfigOp::Subtract) => not_allowed("SUBTRACT"),
        None => Err(invalid_request(format!(
            "Unknown operation type {} is not allowed for the BROKER_LOGGER resource",
            key.operation
        ))),
    }
}
