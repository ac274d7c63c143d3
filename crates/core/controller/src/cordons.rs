//! Validation of changes to `cordoned.log.dirs` (KIP-1066,
//! `ConfigurationControlManager.isCordonedLogDirsDisabled` and `isCordonedLogDirsInvalid`).
//!
//! Only the broker knows its directories, so it does the remaining checks. A request sent directly
//! to the controller may therefore remove directories from the list, but not add any.

use headwater_metadata::{ConfigResource, ResourceType};

use crate::error::{ApiError, invalid_config};
use crate::state::Controller;

const KEY: &str = "cordoned.log.dirs";

impl Controller {
    /// Validates a change to `cordoned.log.dirs`, if `altered` contains one. A value of `None`
    /// deletes the setting. `direct` means that the request was sent straight to the controller, so
    /// no broker has validated it.
    pub(crate) fn check_cordons<'a>(
        &self,
        resource: &ConfigResource,
        altered: impl IntoIterator<Item = (&'a String, Option<&'a String>)>,
        direct: bool,
    ) -> Result<(), ApiError> {
        if resource.kind != ResourceType::BROKER {
            return Ok(());
        }
        let Some((_, value)) = altered.into_iter().find(|(name, _)| *name == KEY) else {
            return Ok(());
        };

        if !self.metadata_version().has_cordoned_directories() {
            return Err(invalid_config(format!(
                "The {KEY} configuration value cannot be set because it requires metadata.version \
                 >= 4.3-IV0"
            )));
        }

        let Some(value) =
            value.map(|value| value.trim()).filter(|value| direct && !value.is_empty())
        else {
            return Ok(());
        };
        let before = self.state.image.configs.value(resource, KEY).map(|text| entries(text.trim()));
        if entries(value).iter().all(|entry| before.iter().flatten().any(|known| known == entry)) {
            return Ok(());
        }

        Err(invalid_config(format!(
            "When updating {KEY} via controllers,  the new value must be a subset of the current \
             configuration value."
        )))
    }
}

fn entries(text: &str) -> Vec<&str> {
    text.split(',').map(str::trim).collect()
}
