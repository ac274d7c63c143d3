//! Quotas of users, clients and addresses.

use std::collections::BTreeMap;

use headwater_macros::boxed;
use headwater_protocol::messages::alter_client_quotas_request::{
    AlterClientQuotasRequest, EntityData, EntryData, OpData,
};
use headwater_protocol::messages::describe_client_quotas_request::{
    ComponentData, DescribeClientQuotasRequest,
};
use headwater_protocol::messages::describe_client_quotas_response;

use super::{Admin, Each};
use crate::error::{Error, ErrorKind, Result, check_with};
use crate::net::routing::Target;

/// The type of a quota entity's component (`ClientQuotaEntity`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum QuotaEntityType {
    /// The quota applies to a user.
    User,
    /// The quota applies to a client id.
    ClientId,
    /// The quota applies to an IP address.
    Ip,
}

impl QuotaEntityType {
    const ALL: [QuotaEntityType; 3] =
        [QuotaEntityType::User, QuotaEntityType::ClientId, QuotaEntityType::Ip];

    const fn name(self) -> &'static str {
        match self {
            QuotaEntityType::User => "user",
            QuotaEntityType::ClientId => "client-id",
            QuotaEntityType::Ip => "ip",
        }
    }
}

/// A quota entity: a user, a client id, both, or an IP address. `None` is the default entity of its
/// type.
pub type QuotaEntity = BTreeMap<QuotaEntityType, Option<String>>;

/// Quota changes, as pairs of a quota name, such as `producer_byte_rate`, and its new value. `None`
/// removes the quota.
pub type QuotaChanges = Vec<(String, Option<f64>)>;

/// A filter on one component of an entity (`ClientQuotaFilterComponent`).
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum QuotaMatch {
    /// Matches the quota entity with this name.
    Name(String),
    /// Matches the default entity.
    Default,
    /// Matches every quota entity that includes this entity type, whatever its name.
    Any,
}

impl Admin {
    /// The quotas of all entities that match the filter. `strict` excludes entities with additional
    /// components.
    ///
    /// # Errors
    /// No broker responds in time, or the client is not authorized.
    #[boxed]
    pub async fn describe_client_quotas(
        &self,
        filter: &[(QuotaEntityType, QuotaMatch)],
        strict: bool,
    ) -> Result<Vec<(QuotaEntity, BTreeMap<String, f64>)>> {
        let each =
            self.describe_client_quota_entries(filter, strict).await?.into_iter().map(|entry| {
                let parts =
                    entry.entity.into_iter().map(|part| (part.entity_type, part.entity_name));
                let values = entry.values.into_iter().map(|it| (it.key, it.value)).collect();
                Ok((entity_of(parts)?, values))
            });
        each.collect()
    }

    /// Describes client quotas like [`Admin::describe_client_quotas`], but returns the entries as
    /// they are in the broker's response.
    ///
    /// # Errors
    /// As [`Admin::describe_client_quotas`].
    #[boxed]
    pub async fn describe_client_quota_entries(
        &self,
        filter: &[(QuotaEntityType, QuotaMatch)],
        strict: bool,
    ) -> Result<Vec<describe_client_quotas_response::EntryData>> {
        let component = |(kind, wanted): &(QuotaEntityType, QuotaMatch)| {
            let (match_type, match_) = match wanted {
                QuotaMatch::Name(name) => (0, Some(name.clone())),
                QuotaMatch::Default => (1, None),
                QuotaMatch::Any => (2, None),
            };
            ComponentData { entity_type: kind.name().to_owned(), match_type, match_ }
        };
        let request = DescribeClientQuotasRequest {
            components: filter.iter().map(component).collect(),
            strict,
        };
        let answer = self.call(&Target::Any, &request).await?;
        check_with(answer.error_code, answer.error_message.as_deref())?;
        Ok(answer.entries.unwrap_or_default())
    }

    /// Sets and removes quotas.
    #[boxed]
    pub async fn alter_client_quotas(
        &self,
        changes: Vec<(QuotaEntity, QuotaChanges)>,
        validate_only: bool,
    ) -> Each<QuotaEntity, ()> {
        let entry = |(entity, quotas): &(QuotaEntity, QuotaChanges)| EntryData {
            entity: entity
                .iter()
                .map(|(kind, name)| EntityData {
                    entity_type: kind.name().to_owned(),
                    entity_name: name.clone(),
                })
                .collect(),
            ops: quotas
                .iter()
                .map(|(key, value)| OpData {
                    key: key.clone(),
                    value: value.unwrap_or(0.0),
                    remove: value.is_none(),
                })
                .collect(),
        };
        let request = AlterClientQuotasRequest {
            entries: changes.iter().map(entry).collect(),
            validate_only,
        };

        let results = self.call(&Target::Any, &request).await.and_then(|answer| {
            let each = answer.entries.into_iter().map(|entry| {
                let parts =
                    entry.entity.into_iter().map(|part| (part.entity_type, part.entity_name));
                Ok((
                    entity_of(parts)?,
                    check_with(entry.error_code, entry.error_message.as_deref()),
                ))
            });
            each.collect::<Result<BTreeMap<_, _>>>()
        });

        let missing = || Error::new(ErrorKind::Protocol, "the response does not name the entity");
        let result = |entity: &QuotaEntity| match &results {
            Ok(results) => results.get(entity).cloned().unwrap_or_else(|| Err(missing())),
            Err(error) => Err(error.clone()),
        };
        changes.iter().map(|(entity, _)| (entity.clone(), result(entity))).collect()
    }
}

fn entity_of(parts: impl Iterator<Item = (String, Option<String>)>) -> Result<QuotaEntity> {
    parts.map(|(kind, name)| Ok((kind_of(&kind)?, name))).collect()
}

fn kind_of(name: &str) -> Result<QuotaEntityType> {
    let found = QuotaEntityType::ALL.into_iter().find(|kind| kind.name() == name);
    found.ok_or_else(|| {
        Error::new(ErrorKind::Protocol, format!("{name} is no type of entity that has quotas"))
    })
}
