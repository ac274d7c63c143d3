//! DescribeClientQuotas (key 48), versions 0 and 1 (`ClientQuotasImage.describe`).
//!
//! Version 1 of DescribeClientQuotas adds flexible encoding.

use std::collections::BTreeMap;

use headwater_base::{AclOperation, ErrorCode, Resource};
use headwater_controller::java_hash_map::{order_by_hash, text_hash};
use headwater_controller::{ApiError, quota_entity};
use headwater_metadata::quotas::{QuotaEntity, QuotaValue, QuotasImage};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::describe_client_quotas_request::{
    ComponentData, DescribeClientQuotasRequest,
};
use headwater_protocol::messages::describe_client_quotas_response::{
    DescribeClientQuotasResponse, EntityData, EntryData, ValueData,
};

use super::{ApiHandler, Close, Reply, Request, Row};

pub const ROW: Row = Row { key: ApiKey::DescribeClientQuotas, decides: ApiHandler::Broker(handle) };

/// How a filter component matches one part of a quota entity.
#[derive(Clone, Copy)]
enum Match<'a> {
    /// Matches the entity with this name, or the default entity if `None`.
    Exact(Option<&'a str>),
    /// Matches an entity with any name.
    Specified,
}

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: DescribeClientQuotasRequest = request.decode(body)?;
    let described = if request.allows(AclOperation::DescribeConfigs, Resource::Cluster) {
        filter(&message.components)
    } else {
        Err(ApiError::of(Resource::Cluster.authorization_error()))
    };
    let answer = match described {
        Ok(filter) => DescribeClientQuotasResponse {
            entries: Some(entries(&request.server.image().quotas, &filter, message.strict)),
            ..DescribeClientQuotasResponse::default()
        },
        Err(error) => DescribeClientQuotasResponse {
            error_code: error.code.code(),
            error_message: error.message,
            entries: None,
            ..DescribeClientQuotasResponse::default()
        },
    };
    Ok(request.answerer.now(&answer))
}

/// Validates the components of a quota filter and indexes them by entity type.
fn filter(components: &[ComponentData]) -> Result<BTreeMap<&str, Match<'_>>, ApiError> {
    let invalid = |message: String| ApiError::new(ErrorCode::InvalidRequest, message);
    let mut filter = BTreeMap::new();
    for component in components {
        let kind = component.entity_type.as_str();
        let name = component.match_.as_deref();

        if kind.is_empty() {
            return Err(invalid("Invalid empty entity type.".to_owned()));
        }
        if filter.contains_key(kind) {
            return Err(invalid(format!(
                "Entity type {kind} cannot appear more than once in the filter."
            )));
        }
        if !["user", "client-id", "ip"].contains(&kind) {
            return Err(ApiError::new(
                ErrorCode::UnsupportedVersion,
                format!("Unsupported entity type {kind}"),
            ));
        }

        let with_name = |what: &str| {
            invalid(format!(
                "Request specified MATCH_TYPE_{what}, but also specified a match string."
            ))
        };
        let matches = match (component.match_type, name) {
            (0, Some(name)) => Match::Exact(Some(name)),
            (0, None) => {
                let message = "Request specified MATCH_TYPE_EXACT, but set match string to null.";
                return Err(invalid(message.to_owned()));
            }
            (1, None) => Match::Exact(None),
            (1, Some(_)) => return Err(with_name("DEFAULT")),
            (2, None) => Match::Specified,
            (2, Some(_)) => return Err(with_name("SPECIFIED")),
            (other, _) => return Err(invalid(format!("Unknown match type {other}"))),
        };
        filter.insert(kind, matches);
    }

    if filter.contains_key("ip") && filter.len() > 1 {
        let message = "Invalid entity filter component combination. IP filter component should not \
                       be used with user or clientId filter component.";
        return Err(invalid(message.to_owned()));
    }

    Ok(filter)
}

fn entries(
    quotas: &QuotasImage,
    filter: &BTreeMap<&str, Match<'_>>,
    strict: bool,
) -> Vec<EntryData> {
    let matches = |entity: &QuotaEntity| {
        (!strict || entity.len() == filter.len())
            && filter.iter().all(|(kind, matches)| match (entity.get(*kind), matches) {
                (None, _) => false,
                (Some(name), Match::Exact(wanted)) => name.as_deref() == *wanted,
                (Some(_), Match::Specified) => true,
            })
    };
    // Sort all entities in Java's hash map order before filtering, so that the response has the
    // same order as Kafka's.
    let all = order_by_hash(quotas.iter().collect(), 1, |(entity, _)| quota_entity::hash(entity));
    let found = all.into_iter().filter(|(entity, _)| matches(entity));
    found.map(|(entity, values)| entry(entity, values)).collect()
}

fn entry(entity: &QuotaEntity, values: &BTreeMap<String, QuotaValue>) -> EntryData {
    let part = |(kind, name): (&str, Option<&str>)| EntityData {
        entity_type: kind.to_owned(),
        entity_name: name.map(str::to_owned),
    };
    let values = order_by_hash(values.iter().collect(), 1, |(key, _)| text_hash(key));
    let value =
        |(key, value): (&String, &QuotaValue)| ValueData { key: key.clone(), value: value.0 };
    EntryData {
        entity: quota_entity::parts(entity).into_iter().map(part).collect(),
        values: values.into_iter().map(value).collect(),
    }
}
