//! AlterConfigs, key 33 (`ConfigurationControlManager.legacyAlterConfigs`): the request replaces
//! all settings of a resource. A topic keeps its state as an exact copy, its deletion protection
//! and its key versions unless the request sets them.

use std::collections::BTreeMap;

use headwater_base::config::copy_state::is_copy_setting;
use headwater_metadata::{ConfigResource, ResourceType};
use headwater_protocol::metadata::MetadataRecord;

use crate::decision::Decision;
use crate::delete_protection::protects;
use crate::error::ApiError;
use crate::incremental_alter_configs::{AlterMode, Results, altered, records};
use crate::key_versions;
use crate::state::Controller;

/// The complete new configuration of a resource.
#[derive(Clone, Debug, PartialEq)]
pub struct ConfigReplacement {
    pub resource: ConfigResource,
    pub configs: BTreeMap<String, String>,
}

/// An AlterConfigs request, grouped by resource.
#[derive(Clone, Debug)]
pub struct AlterConfigs {
    /// The new configuration of each resource.
    pub replacements: Vec<ConfigReplacement>,
    /// The options of the AlterConfigs request.
    pub mode: AlterMode,
}

impl Controller {
    pub(crate) fn alter_configs(
        &self,
        replacements: &[ConfigReplacement],
        mode: AlterMode,
    ) -> Decision<Results> {
        let mut all = Vec::new();
        let mut results = Vec::with_capacity(replacements.len());
        for replacement in replacements {
            let result = self.replace(replacement, mode.direct).map(|records| all.extend(records));
            results.push((replacement.resource.clone(), result));
        }
        all.extend(self.eligibility_cleared(&all));
        altered(all, results, mode.validate_only)
    }

    fn replace(
        &self,
        replacement: &ConfigReplacement,
        direct: bool,
    ) -> Result<Vec<MetadataRecord>, ApiError> {
        let ConfigReplacement { resource, configs } = replacement;
        let current = self.state.image.configs.of(resource);
        let configs = &match resource.kind {
            ResourceType::TOPIC => key_versions::replacement(current.map(|it| &**it), configs),
            _ => configs.clone(),
        };
        let before = |key: &str| current.and_then(|configs| configs.get(key));
        // Write records for unchanged broker settings too, as Kafka does, so that the brokers
        // reload secrets.
        let writes = |(key, value): &(&String, &String)| {
            resource.kind == ResourceType::BROKER || before(key) != Some(value)
        };
        let set: Vec<(&String, &String)> = configs.iter().filter(writes).collect();
        let forgotten = current.into_iter().flat_map(|configs| configs.keys());
        let forgotten =
            forgotten.filter(|key| resource.kind != ResourceType::TOPIC || !is_copy_setting(key));
        let forgotten =
            forgotten.filter(|key| !protects(resource, key, before(key).map(String::as_str)));
        let forgotten: Vec<&String> = forgotten.filter(|key| !configs.contains_key(*key)).collect();
        let named = set.iter().map(|(key, value)| (*key, Some(*value)));
        let named = named.chain(forgotten.iter().map(|key| (*key, None)));
        self.check_min_isr(resource, named.clone())?;
        self.check_cordons(resource, named, direct)?;
        self.check_resource(resource, configs, set.iter().map(|(_, value)| *value))?;
        let set = set.into_iter().map(|(key, value)| (key.clone(), Some(value.clone())));
        let forgotten = forgotten.into_iter().map(|key| (key.clone(), None));
        Ok(records(resource, set.chain(forgotten)))
    }
}
