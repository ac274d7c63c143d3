//! Reproduces the hashing of `ClientQuotaEntity`, which determines how Kafka orders the parts of an
//! entity and the entities of a response.

use headwater_metadata::quotas::QuotaEntity;

use crate::java_hash_map::{order_by_hash, text_hash};

/// Returns a quota entity's (type, name) pairs in the order in which Kafka lists them.
#[must_use]
pub fn parts(entity: &QuotaEntity) -> Vec<(&str, Option<&str>)> {
    let parts = entity.iter().map(|(kind, name)| (kind.as_str(), name.as_deref()));
    order_by_hash(parts.collect(), 1, |(kind, _)| text_hash(kind))
}

/// The Java hash code of a quota entity (`ClientQuotaEntity.hashCode`).
#[must_use]
pub fn hash(entity: &QuotaEntity) -> u32 {
    let part = |(kind, name): (&String, &Option<String>)| {
        text_hash(kind) ^ name.as_deref().map_or(0, text_hash)
    };
    entity.iter().map(part).fold(31, u32::wrapping_add)
}

/// Formats a quota entity like Kafka's `ClientQuotaEntity.toString`.
pub(crate) fn text(entity: &QuotaEntity) -> String {
    let parts: Vec<String> = parts(entity)
        .iter()
        .map(|(kind, name)| format!("{kind}={}", name.unwrap_or("null")))
        .collect();
    format!("ClientQuotaEntity(entries={{{}}})", parts.join(", "))
}
