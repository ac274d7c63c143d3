//! `POST /subjects/{subject}/versions/{version}/tags`: registers a version again with other inline
//! tags, metadata or rules.

use headwater_schema::{EntityTags, EntityType};
use serde::Deserialize;

use crate::metadata::{layered, or_default};
use crate::{
    Decision, Entry, Error, ErrorCode, Metadata, Registry, RuleSet, SchemaRequest, Subject,
    VersionSelector,
};

/// The body of a request to edit a schema's tags.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct TagRequest {
    /// The version number to register. It must be the subject's next version, so that a concurrent
    /// change is not overwritten; 0 disables the check.
    #[serde(deserialize_with = "or_default")]
    new_version: i32,
    #[serde(deserialize_with = "or_default")]
    tags_to_add: Vec<Tags>,
    #[serde(deserialize_with = "or_default")]
    tags_to_remove: Vec<Tags>,
    metadata: Option<Metadata>,
    rule_set: Option<RuleSet>,
    rules_to_merge: Option<RuleSet>,
    rules_to_remove: Option<Vec<String>>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Tags {
    schema_entity: Entity,
    tags: Vec<String>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Entity {
    entity_path: String,
    entity_type: String,
}

fn entity_tags(list: &[Tags]) -> Result<Vec<EntityTags>, Error> {
    let convert = |Tags { schema_entity: entity, tags }: &Tags| {
        let entity_type = EntityType::from_name(&entity.entity_type).ok_or_else(|| {
            let message = format!(
                "The entityType '{}' is invalid: use sr_record or sr_field.",
                entity.entity_type
            );
            Error::new(ErrorCode::InvalidSchema, message)
        })?;
        Ok(EntityTags { entity_type, path: entity.entity_path.clone(), tags: tags.clone() })
    };
    list.iter().map(convert).collect()
}

impl Registry {
    /// Registers a version again with edited tags, and returns the response of that registration.
    pub fn edit_tags(
        &self,
        subject: &Subject,
        version: VersionSelector,
        request: &TagRequest,
    ) -> Result<Decision<Entry>, Error> {
        let Some(entry) = self.entry(subject, version).filter(|entry| !entry.deleted) else {
            let exists = self.live_entries(subject).next().is_some();
            return Err(if exists {
                Error::version_not_found(version)
            } else {
                Error::subject_not_found(subject)
            });
        };

        let old = &entry.definition;
        let schema = self.parse(subject, old)?.with_tags(
            &entity_tags(&request.tags_to_add)?,
            &entity_tags(&request.tags_to_remove)?,
        )?;

        let registration = SchemaRequest {
            schema: schema.canonical().to_owned(),
            schema_type: Some(old.schema_type.to_string()),
            references: old.references.to_vec(),
            metadata: request.metadata.clone().or_else(|| old.metadata.as_deref().cloned()),
            rule_set: self.edited_rules(subject, request),
            id: None,
            version: request.new_version,
        };
        self.register(subject, &registration, false)
    }

    /// Computes the rule set of the new schema version. If the request merges or removes rules,
    /// those edits are applied to the latest version's rules. Otherwise the request's own rule set
    /// is used.
    fn edited_rules(&self, subject: &Subject, request: &TagRequest) -> Option<RuleSet> {
        if request.rules_to_merge.is_none() && request.rules_to_remove.is_none() {
            return request.rule_set.clone();
        }
        let latest = self
            .entry(subject, VersionSelector::Latest)
            .and_then(|entry| entry.definition.rule_set.as_deref());
        let mut rules = layered([latest, request.rules_to_merge.as_ref(), None], RuleSet::merge)?;
        for list in [&mut rules.migration_rules, &mut rules.domain_rules, &mut rules.encoding_rules]
        {
            list.retain(|rule| {
                !request.rules_to_remove.iter().flatten().any(|name| *name == rule.name)
            });
        }
        Some(rules)
    }
}
