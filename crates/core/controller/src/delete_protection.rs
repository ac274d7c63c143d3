//! The rules of the topic setting `headwater.delete.protection`, which Kafka does not have.
//!
//! Tools that manage topics remove the settings that they do not know, so a topic stays protected
//! until a request sets the value `false`.

use headwater_base::ErrorCode;
use headwater_base::config::delete_protection::{SETTING, is_enabled, refusal};
use headwater_metadata::{ConfigResource, Image, ResourceType};

use crate::error::{ApiError, invalid_config};

/// Checks that a request may delete a topic or some of its records.
///
/// # Errors
/// `POLICY_VIOLATION` for a protected topic.
pub fn check_deletion(image: &Image, topic: &str) -> Result<(), ApiError> {
    if is_enabled(image.configs.value(&ConfigResource::topic(topic), SETTING)) {
        return Err(ApiError::new(ErrorCode::PolicyViolation, refusal(topic)));
    }
    Ok(())
}

/// Whether removing `key`, which has the given value, would lift a topic's protection.
pub(crate) fn protects(resource: &ConfigResource, key: &str, value: Option<&str>) -> bool {
    resource.kind == ResourceType::TOPIC && key == SETTING && is_enabled(value)
}

/// The error for a request that removes the setting of a protected topic by name.
pub(crate) fn removal_refused(topic: &str) -> ApiError {
    invalid_config(format!(
        "{SETTING} cannot be removed while it is true. To allow the deletion of the topic {topic} \
         and its records, set it to false."
    ))
}
