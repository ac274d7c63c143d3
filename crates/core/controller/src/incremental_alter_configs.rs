//! IncrementalAlterConfigs, key 44 (`org.apache.kafka.controller.ConfigurationControlManager`).
//! Validation is in `config_rules.rs`.

use std::collections::BTreeMap;

use headwater_base::ErrorCode;
use headwater_base::config::{Definition, Fallback, Kind, copy_state, node, topic};
use headwater_metadata::{ConfigResource, ResourceType};
use headwater_protocol::metadata::MetadataRecord;
use headwater_protocol::metadata::config_record::ConfigRecord;

use crate::decision::{Decision, MAX_RECORDS_PER_USER_OP};
use crate::delete_protection;
use crate::error::{ApiError, invalid_config};
use crate::key_versions;
use crate::state::Controller;

/// An operation on a setting (`AlterConfigOp.OpType`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AlterConfigOp {
    /// Sets the setting to the given value.
    Set,
    /// Deletes the setting, so that its default applies.
    Delete,
    /// Adds entries to a list.
    Append,
    /// Takes entries out of a list.
    Subtract,
}

impl AlterConfigOp {
    /// The operation with this wire code.
    #[must_use]
    pub const fn from_code(code: i8) -> Option<Self> {
        match code {
            0 => Some(AlterConfigOp::Set),
            1 => Some(AlterConfigOp::Delete),
            2 => Some(AlterConfigOp::Append),
            3 => Some(AlterConfigOp::Subtract),
            _ => None,
        }
    }

    /// The operation's code in an IncrementalAlterConfigs request.
    #[must_use]
    pub const fn code(self) -> i8 {
        match self {
            AlterConfigOp::Set => 0,
            AlterConfigOp::Delete => 1,
            AlterConfigOp::Append => 2,
            AlterConfigOp::Subtract => 3,
        }
    }

    const fn name(self) -> &'static str {
        match self {
            AlterConfigOp::Set => "SET",
            AlterConfigOp::Delete => "DELETE",
            AlterConfigOp::Append => "APPEND",
            AlterConfigOp::Subtract => "SUBTRACT",
        }
    }
}

/// The changes to one resource.
#[derive(Clone, Debug, PartialEq)]
pub struct ConfigChange {
    pub resource: ConfigResource,
    /// Operation and operand by setting name.
    pub operations: BTreeMap<String, (AlterConfigOp, Option<String>)>,
}

/// The options of a configuration change.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct AlterMode {
    /// Validate the change without applying it.
    pub validate_only: bool,
    /// The client sent the request directly to the controller, so no broker has validated it.
    pub direct: bool,
}

/// An IncrementalAlterConfigs request, grouped by resource.
#[derive(Clone, Debug)]
pub struct IncrementalAlterConfigs {
    pub changes: Vec<ConfigChange>,
    /// The options of the request.
    pub mode: AlterMode,
}

/// A result for each resource, in the order of the request.
pub type Results = Vec<(ConfigResource, Result<(), ApiError>)>;

fn definition(kind: ResourceType, key: &str) -> Option<&'static Definition> {
    match kind {
        ResourceType::TOPIC => topic::definition(key),
        ResourceType::BROKER => node::definition(key),
        _ => None,
    }
}

impl Controller {
    pub(crate) fn incremental_alter_configs(
        &self,
        changes: &[ConfigChange],
        mode: AlterMode,
    ) -> Decision<Results> {
        let mut records = Vec::new();
        let mut results = Vec::with_capacity(changes.len());
        for change in changes {
            let result =
                self.alter_resource(change, mode.direct).map(|altered| records.extend(altered));
            results.push((change.resource.clone(), result));
        }
        records.extend(self.eligibility_cleared(&records));
        altered(records, results, mode.validate_only)
    }

    fn alter_resource(
        &self,
        change: &ConfigChange,
        direct: bool,
    ) -> Result<Vec<MetadataRecord>, ApiError> {
        let resource = &change.resource;
        let current = self.state.image.configs.of(resource);
        let mut all: BTreeMap<String, String> =
            current.map(|configs| (**configs).clone()).unwrap_or_default();
        let mut altered = BTreeMap::new();

        for (key, (operation, operand)) in &change.operations {
            let before = all.get(key).cloned();
            let after = apply_operation(
                resource,
                key,
                (*operation, operand.as_deref()),
                before.as_deref(),
            )?;
            if after.is_none() && delete_protection::protects(resource, key, before.as_deref()) {
                return Err(delete_protection::removal_refused(&resource.name));
            }
            if after.is_none() && resource.kind == ResourceType::TOPIC {
                key_versions::check_removal(key, before.as_deref())?;
            }

            // Write records for unchanged broker settings too, as Kafka does, so that the brokers
            // reload secrets.
            if before == after && resource.kind != ResourceType::BROKER {
                continue;
            }

            match &after {
                Some(value) => all.insert(key.clone(), value.clone()),
                None => all.remove(key),
            };
            altered.insert(key.clone(), after);
        }

        if resource.kind == ResourceType::TOPIC {
            for (key, value) in key_versions::implied_settings(&all) {
                all.insert(key.clone(), value.clone());
                altered.insert(key, Some(value));
            }
        }

        let named = altered.iter().map(|(key, value)| (key, value.as_ref()));
        self.check_min_isr(resource, named.clone())?;
        self.check_cordons(resource, named, direct)?;
        self.check_resource(resource, &all, altered.values().flatten())?;
        Ok(records(resource, altered))
    }
}

/// Builds one `ConfigRecord` for each changed setting of `resource`.
pub(crate) fn records(
    resource: &ConfigResource,
    altered: impl IntoIterator<Item = (String, Option<String>)>,
) -> Vec<MetadataRecord> {
    let record = |(name, value)| {
        let resource_name = resource.name.to_string();
        MetadataRecord::from(ConfigRecord {
            resource_type: resource.kind.0,
            resource_name,
            name,
            value,
        })
    };
    altered.into_iter().map(record).collect()
}

/// Builds the outcome of a configuration change: the metadata records to append and a result for
/// each resource. There are no records if the request only validates or exceeds the record limit.
pub(crate) fn altered(
    records: Vec<MetadataRecord>,
    results: Results,
    validate_only: bool,
) -> Decision<Results> {
    if records.len() > MAX_RECORDS_PER_USER_OP {
        let message = "Unable to perform excessively large batch operation.";
        let error = ApiError::new(ErrorCode::PolicyViolation, message);
        let refused = results.into_iter().map(|(resource, _)| (resource, Err(error.clone())));
        return Decision::answer(refused.collect());
    }
    if validate_only {
        return Decision::answer(results);
    }
    Decision::atomic(records, results)
}

/// Applies an IncrementalAlterConfigs operation to a setting, and returns its new value.
fn apply_operation(
    resource: &ConfigResource,
    key: &str,
    (operation, operand): (AlterConfigOp, Option<&str>),
    before: Option<&str>,
) -> Result<Option<String>, ApiError> {
    match operation {
        AlterConfigOp::Set => return Ok(operand.map(str::to_owned)),
        AlterConfigOp::Delete
            if resource.kind == ResourceType::TOPIC
                && key == copy_state::ORIGIN
                && before.is_some_and(|origins| !origins.is_empty()) =>
        {
            return Err(invalid_config(format!(
                "{key} cannot be deleted, because consumers of the copied records need it. If the \
                 topic no longer has any, first set it to an empty value."
            )));
        }
        AlterConfigOp::Delete => return Ok(None),
        AlterConfigOp::Append | AlterConfigOp::Subtract => {}
    }

    let row =
        definition(resource.kind, key).filter(|row| row.kind == Kind::List).ok_or_else(|| {
            let name = operation.name();
            invalid_config(format!("Can't {name} to key {key} because its type is not LIST."))
        })?;
    let default = match row.default {
        Fallback::Text(text) => text,
        Fallback::Required | Fallback::Null => "",
    };
    let mut entries: Vec<&str> =
        before.unwrap_or(default).split(',').filter(|entry| !entry.is_empty()).collect();

    for entry in operand.unwrap_or_default().split(',') {
        let position = entries.iter().position(|known| *known == entry);
        match (operation, position) {
            (AlterConfigOp::Append, None) => entries.push(entry),
            (AlterConfigOp::Subtract, Some(position)) => {
                entries.remove(position);
            }
            _ => {}
        }
    }

    Ok(Some(entries.join(",")))
}
