//! Associations between a resource, such as a topic, and a subject. Serializers ask for them before
//! they choose a subject.
//!
//! Associations are read-only: those that Confluent's registry wrote to the schemas topic are
//! served, but none can be created or changed.

use serde::{Deserialize, Serialize};

use crate::metadata::or_default;
use crate::{Registry, Subject};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Association {
    pub subject: Subject,
    pub guid: String,
    pub resource_name: String,
    pub resource_namespace: String,
    pub resource_id: String,
    pub resource_type: String,
    pub association_type: String,
    pub lifecycle: String,
    #[serde(deserialize_with = "or_default")]
    pub frozen: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub create_ts: Option<i64>,
    #[serde(skip_deserializing)]
    pub update_ts: i64,
}

/// A filter on associations between resources and subjects. A field that is `None` or empty matches
/// all.
#[derive(Clone, Debug, Default)]
pub struct AssociationFilter<'a> {
    pub subject: Option<&'a Subject>,
    pub resource_name: Option<&'a str>,
    pub resource_namespace: Option<&'a str>,
    pub resource_id: Option<&'a str>,
    pub resource_type: Option<&'a str>,
    pub association_types: Vec<&'a str>,
    pub lifecycle: Option<&'a str>,
}

impl Registry {
    pub fn associations<'a>(
        &'a self,
        filter: &'a AssociationFilter<'_>,
    ) -> impl Iterator<Item = &'a Association> {
        self.associations.values().filter(|it| {
            let conditions = [
                (filter.resource_name, &it.resource_name),
                (filter.resource_namespace, &it.resource_namespace),
                (filter.resource_id, &it.resource_id),
                (filter.resource_type, &it.resource_type),
                (filter.lifecycle, &it.lifecycle),
            ];
            conditions.iter().all(|(wanted, found)| wanted.is_none_or(|wanted| wanted == *found))
                && filter.subject.is_none_or(|subject| *subject == it.subject)
                && (filter.association_types.is_empty()
                    || filter.association_types.contains(&it.association_type.as_str()))
        })
    }
}
