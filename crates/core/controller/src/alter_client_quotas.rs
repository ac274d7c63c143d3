//! AlterClientQuotas, key 49 (`ClientQuotaControlManager.alterClientQuotas`).
//!
//! Each entity fails independently. A duplicate entity or quota key is reported as an error, but
//! the first entry of a duplicate entity is still applied.

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::ErrorCode;
use headwater_metadata::quotas::{QuotaEntity, QuotaValue};
use headwater_protocol::messages::alter_client_quotas_request::{AlterClientQuotasRequest, OpData};
use headwater_protocol::messages::alter_client_quotas_response::{
    AlterClientQuotasResponse, EntityData, EntryData,
};
use headwater_protocol::metadata::MetadataRecord;
use headwater_protocol::metadata::client_quota_record::{self, ClientQuotaRecord};

use crate::decision::{Decision, MAX_RECORDS_PER_USER_OP};
use crate::error::ApiError;
use crate::java_hash_map::{order_by_hash, text_hash};
use crate::quota_entity;
use crate::state::Controller;

/// The numeric type of a quota value.
#[derive(Clone, Copy)]
enum Number {
    /// The quota must be an integer. Holds the maximum value, and the Java type name for error
    /// messages.
    Whole(f64, &'static str),
    Any,
}

const LONG: Number = Number::Whole(i64::MAX as f64, "a LONG");
const INT: Number = Number::Whole(i32::MAX as f64, "an INT");
/// Quotas of users and clients (`QuotaConfig.userAndClientQuotaConfigs`).
const OF_CLIENTS: &[(&str, Number)] = &[
    ("producer_byte_rate", LONG),
    ("consumer_byte_rate", LONG),
    ("request_percentage", Number::Any),
    ("controller_mutation_rate", Number::Any),
];
/// The quota settings that are valid for an IP address entity (`QuotaConfig.ipConfigs`).
const OF_ADDRESSES: &[(&str, Number)] = &[("connection_creation_rate", INT)];

/// An AlterClientQuotas request, with the result of resolving its host names.
#[derive(Clone, Debug, Default)]
pub struct AlterClientQuotas {
    pub request: AlterClientQuotasRequest,
    /// Host names that did not resolve.
    pub unknown_hosts: BTreeSet<String>,
}

impl AlterClientQuotas {
    /// The response when the whole request is rejected: each entity gets the error, with its
    /// default message.
    #[must_use]
    pub fn refused(
        request: &AlterClientQuotasRequest,
        code: ErrorCode,
    ) -> AlterClientQuotasResponse {
        let entries = request.entries.iter().map(|entry| EntryData {
            error_code: code.code(),
            error_message: Some(code.message().to_owned()),
            entity: entry
                .entity
                .iter()
                .map(|part| EntityData {
                    entity_type: part.entity_type.clone(),
                    entity_name: part.entity_name.clone(),
                })
                .collect(),
        });
        AlterClientQuotasResponse { throttle_time_ms: 0, entries: entries.collect() }
    }
}

fn invalid(message: impl Into<String>) -> ApiError {
    ApiError::new(ErrorCode::InvalidRequest, message)
}

impl Controller {
    pub(crate) fn alter_client_quotas(
        &self,
        operation: &AlterClientQuotas,
    ) -> Decision<AlterClientQuotasResponse> {
        let request = &operation.request;
        let mut records = Vec::new();
        let mut results: Vec<(QuotaEntity, Result<(), ApiError>)> = Vec::new();

        for entry in &request.entries {
            let parts = entry.entity.iter();
            let entity: QuotaEntity =
                parts.map(|part| (part.entity_type.clone(), part.entity_name.clone())).collect();
            let keys: BTreeSet<&str> = entry.ops.iter().map(|op| op.key.as_str()).collect();
            let known = results.iter().position(|(it, _)| *it == entity);

            if known.is_some() || keys.len() < entry.ops.len() {
                // Report a duplicate quota key as a duplicate entity. Kafka has a separate message
                // for it, but overwrites that with the duplicate entity message.
                let error =
                    invalid(format!("Ignoring duplicate entity {}", quota_entity::text(&entity)));
                match known {
                    Some(at) => results[at].1 = Err(error),
                    None => results.push((entity, Err(error))),
                }
                continue;
            }

            let result = self.alter_quotas_of(&entity, &entry.ops, &operation.unknown_hosts);
            results.push((entity, result.map(|of_entity| records.extend(of_entity))));
        }

        if records.len() > MAX_RECORDS_PER_USER_OP {
            return Decision::answer(AlterClientQuotas::refused(
                request,
                ErrorCode::PolicyViolation,
            ));
        }

        let results = order_by_hash(results, 16, |(entity, _)| quota_entity::hash(entity));
        let response = AlterClientQuotasResponse {
            throttle_time_ms: 0,
            entries: results
                .into_iter()
                .map(|(entity, result)| entry_result(&entity, result))
                .collect(),
        };
        if request.validate_only {
            Decision::answer(response)
        } else {
            Decision::atomic(records, response)
        }
    }

    /// Validates the quota changes of one client quota entity, and returns the metadata records
    /// that apply them.
    fn alter_quotas_of(
        &self,
        entity: &QuotaEntity,
        ops: &[OpData],
        unknown_hosts: &BTreeSet<String>,
    ) -> Result<Vec<MetadataRecord>, ApiError> {
        let keys = keys_of(entity, unknown_hosts)?;
        let parts = quota_entity::parts(entity).into_iter();
        let parts: Vec<_> = parts
            .map(|(kind, name)| client_quota_record::EntityData {
                entity_type: kind.to_owned(),
                entity_name: name.map(str::to_owned),
            })
            .collect();

        let none = BTreeMap::new();
        let present = self.state.image.quotas.of(entity).map_or(&none, |quotas| &**quotas);

        let mut records = Vec::new();
        for op in order_by_hash(ops.iter().collect(), ops.len(), |op| text_hash(&op.key)) {
            let value = if op.remove { None } else { Some(QuotaValue(op.value)) };
            if let Some(value) = value {
                check(keys, &op.key, value.0)?;
            }
            if present.get(&op.key).copied() != value {
                let entity = parts.clone();
                let key = op.key.clone();
                let value = value.map_or(0.0, |value| value.0);
                records.push(ClientQuotaRecord { entity, key, value, remove: op.remove }.into());
            }
        }

        Ok(records)
    }
}

fn entry_result(entity: &QuotaEntity, result: Result<(), ApiError>) -> EntryData {
    let error = result.err().unwrap_or(ApiError::of(ErrorCode::None));
    let part = |(kind, name): (&str, Option<&str>)| EntityData {
        entity_type: kind.to_owned(),
        entity_name: name.map(str::to_owned),
    };
    EntryData {
        error_code: error.code.code(),
        error_message: error.message,
        entity: quota_entity::parts(entity).into_iter().map(part).collect(),
    }
}

/// Validates a quota entity, and returns the names and numeric types of the quotas that can be set
/// on it.
fn keys_of(
    entity: &QuotaEntity,
    unknown_hosts: &BTreeSet<String>,
) -> Result<&'static [(&'static str, Number)], ApiError> {
    if entity.is_empty() {
        return Err(invalid("Invalid empty client quota entity"));
    }
    for (kind, name) in quota_entity::parts(entity) {
        if !["user", "client-id", "ip"].contains(&kind) {
            return Err(invalid(format!("Unhandled client quota entity type: {kind}")));
        }
        if name == Some("") {
            return Err(invalid(format!("Empty {kind} not supported")));
        }
    }
    match entity.get("ip") {
        None => Ok(OF_CLIENTS),
        // The typo "shouldnot" is intentional: it matches Kafka's error message.
        Some(_) if entity.len() > 1 => Err(invalid(
            "Invalid quota entity combination, IP entity shouldnot be combined with User or \
             ClientId",
        )),
        Some(Some(host)) if unknown_hosts.contains(host) => {
            Err(invalid(format!("{host} is not a valid IP or resolvable host.")))
        }
        Some(_) => Ok(OF_ADDRESSES),
    }
}

fn check(keys: &[(&str, Number)], key: &str, value: f64) -> Result<(), ApiError> {
    let Some((_, number)) = keys.iter().find(|(name, _)| *name == key) else {
        return Err(invalid(format!("Invalid configuration key {key}")));
    };
    if value <= 0.0 {
        return Err(invalid(format!("Quota {key} must be greater than 0")));
    }
    match number {
        Number::Whole(most, kind) if value > *most => {
            Err(invalid(format!("Proposed value for {key} is too large for {kind}.")))
        }
        Number::Whole(..) if (value % 1.0).abs() > 1e-6 => {
            Err(invalid(format!("{key} cannot be a fractional value.")))
        }
        _ => Ok(()),
    }
}
