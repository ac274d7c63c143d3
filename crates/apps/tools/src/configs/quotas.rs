//! Quotas of users, clients and IP addresses. The cluster stores them separately from
//! configurations.

use headwater_client::admin::{QuotaEntity, QuotaEntityType, QuotaMatch};
use headwater_client::{Admin, Error};
use headwater_protocol::messages::describe_client_quotas_response::{
    EntityData, EntryData, ValueData,
};

use super::INVALID_CONFIGURATION;
use crate::console::{Stop, Thrown};
use crate::java::{double_text, hash_order_sized, parse_double, string_hash};
use crate::json::Json;

/// The quota keys of users and clients.
const CLIENT_KEYS: [&str; 4] =
    ["consumer_byte_rate", "controller_mutation_rate", "producer_byte_rate", "request_percentage"];
/// The quota keys of IP addresses.
const IP_KEYS: [&str; 1] = ["connection_creation_rate"];

pub(super) fn is_client_key(key: &str) -> bool {
    CLIENT_KEYS.contains(&key)
}

pub(super) fn is_ip_key(key: &str) -> bool {
    IP_KEYS.contains(&key)
}

/// The type of entity that the command line names.
fn entity_type(kind: &str) -> Result<QuotaEntityType, Thrown> {
    match kind {
        "users" => Ok(QuotaEntityType::User),
        "clients" => Ok(QuotaEntityType::ClientId),
        "ips" => Ok(QuotaEntityType::Ip),
        _ => Err(Thrown::illegal_argument(format!("Unexpected entity type: {kind}"))),
    }
}

/// Describes the quotas of exactly these entity types. A type without a name matches all its
/// entities.
pub(super) async fn find(
    admin: &Admin,
    kinds: &[String],
    names: &[String],
) -> Result<Vec<EntryData>, Stop> {
    if names.len() > kinds.len() {
        return Err(
            Thrown::illegal_argument("More entity names specified than entity types").into()
        );
    }
    let mut filter = Vec::new();
    for (at, kind) in kinds.iter().enumerate() {
        let wanted = match names.get(at) {
            Some(name) if name.is_empty() => QuotaMatch::Default,
            Some(name) => QuotaMatch::Name(name.clone()),
            None => QuotaMatch::Any,
        };
        filter.push((entity_type(kind)?, wanted));
    }
    let mut entries =
        admin.describe_client_quota_entries(&filter, true).await.map_err(execution)?;
    for entry in &mut entries {
        let values = std::mem::take(&mut entry.values);
        let count = values.len();
        entry.values = hash_order_sized(values, count, |it| string_hash(&it.key));
    }
    let count = entries.len();
    Ok(hash_order_sized(entries, count, |entry| entity_hash(&entry.entity)))
}

/// The Java hash code of a quota entity (`ClientQuotaEntity.hashCode`).
fn entity_hash(entity: &[EntityData]) -> i32 {
    let name = |it: &EntityData| it.entity_name.as_deref().map_or(0, string_hash);
    let sum = entity
        .iter()
        .map(|it| string_hash(&it.entity_type) ^ name(it))
        .fold(0_i32, i32::wrapping_add);
    sum.wrapping_add(31)
}

/// Describes an entity, such as `user-principal 'x', the default client-id`.
pub(super) fn described(entity: &[EntityData]) -> String {
    let parts = [("user", "user-principal"), ("client-id", "client-id"), ("ip", "ip")].iter();
    let parts = parts.filter_map(|(kind, shown)| {
        let it = entity.iter().find(|it| it.entity_type == *kind)?;
        Some(match &it.entity_name {
            Some(name) => format!("{shown} '{name}'"),
            None => format!("the default {shown}"),
        })
    });
    parts.collect::<Vec<_>>().join(", ")
}

/// An entity's quotas in Kafka's output format.
pub(super) fn line(entry: &EntryData) -> String {
    let value = |it: &ValueData| format!("{}={}", it.key, double_text(it.value));
    let values: Vec<String> = entry.values.iter().map(value).collect();
    format!("Quota configs for {} are {}", described(&entry.entity), values.join(", "))
}

/// Formats an entity's quotas as JSON: `{entity: {user, client-id}, quotas: {key: value}}`. The
/// default entity's name is null.
pub(super) fn json(entry: &EntryData) -> Json {
    let name = |it: &EntityData| {
        (it.entity_type.clone(), it.entity_name.as_ref().map_or(Json::Null, Json::text))
    };
    let value = |it: &ValueData| (it.key.clone(), Json::Number(it.value.to_string()));
    Json::object([
        ("entity", Json::Object(entry.entity.iter().map(name).collect())),
        ("quotas", Json::Object(entry.values.iter().map(value).collect())),
    ])
}

/// Sets and removes quotas of one entity. Removing a quota that is not set is an error.
pub(super) async fn alter(
    admin: &Admin,
    kinds: &[String],
    names: &[String],
    added: &[(String, String)],
    deleted: &[String],
) -> Result<(), Stop> {
    let known = find(admin, kinds, names).await?;
    let known = known.first().map_or(&[][..], |entry| &entry.values);
    let unknown: Vec<&str> = deleted
        .iter()
        .filter(|key| !known.iter().any(|it| it.key == **key))
        .map(String::as_str)
        .collect();
    if !unknown.is_empty() {
        let message = format!("Invalid config(s): {}", unknown.join(","));
        return Err(Thrown::new(INVALID_CONFIGURATION, message).into());
    }

    let mut entity = QuotaEntity::new();
    for (kind, name) in kinds.iter().zip(names) {
        entity.insert(entity_type(kind)?, Some(name.clone()).filter(|name| !name.is_empty()));
    }

    let mut ops = Vec::new();
    for (key, text) in added {
        let value = parse_double(text).ok_or_else(|| {
            Thrown::illegal_argument(format!(
                "Cannot parse quota configuration value for {key}: {text}"
            ))
        })?;
        ops.push((key.clone(), Some(value)));
    }
    ops.extend(deleted.iter().map(|key| (key.clone(), None)));

    for (_, result) in admin.alter_client_quotas(vec![(entity, ops)], false).await {
        result.map_err(execution)?;
    }
    Ok(())
}

/// Wraps an error in `ExecutionException`, as Kafka's futures do.
pub(super) fn execution(error: Error) -> Thrown {
    Thrown::from(error).wrapped("java.util.concurrent.ExecutionException")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entities_are_named_in_the_order_user_client_address() {
        let part = |kind: &str, name: Option<&str>| EntityData {
            entity_type: kind.to_owned(),
            entity_name: name.map(str::to_owned),
        };
        let entity = vec![part("client-id", None), part("user", Some("a"))];
        assert_eq!(described(&entity), "user-principal 'a', the default client-id");
        let values = vec![ValueData { key: "producer_byte_rate".to_owned(), value: 1024.0 }];
        let entry = EntryData { entity: vec![part("ip", Some("127.0.0.1"))], values };
        assert_eq!(line(&entry), "Quota configs for ip '127.0.0.1' are producer_byte_rate=1024.0");
        assert_eq!(
            json(&entry).to_string(),
            r#"{"entity":{"ip":"127.0.0.1"},"quotas":{"producer_byte_rate":1024}}"#
        );
    }
}
