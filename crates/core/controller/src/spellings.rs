//! Detects topic names that differ only in case, which would share partition directories on a
//! case-insensitive file system.

use std::collections::BTreeMap;

use headwater_base::ErrorCode;
use headwater_metadata::Image;

use crate::error::ApiError;
use crate::topic_name::{CLUSTER_METADATA, INTERNAL};

/// The topic names in use, keyed by their lowercase form. `None` on a case-sensitive file system.
pub(crate) struct CaseFoldedNames<'a>(Option<BTreeMap<String, &'a str>>);

impl<'a> CaseFoldedNames<'a> {
    pub(crate) fn new(ignores_case: bool, image: &'a Image) -> Self {
        let names = INTERNAL
            .into_iter()
            .chain([CLUSTER_METADATA])
            .chain(image.topics.iter().map(|topic| &*topic.name));
        Self(ignores_case.then(|| names.map(|name| (name.to_ascii_lowercase(), name)).collect()))
    }

    pub(crate) fn insert(&mut self, name: &'a str) {
        if let Some(taken) = &mut self.0 {
            taken.insert(name.to_ascii_lowercase(), name);
        }
    }

    pub(crate) fn check(&self, name: &str) -> Result<(), ApiError> {
        match self.0.as_ref().and_then(|taken| taken.get(&name.to_ascii_lowercase())) {
            Some(other) if *other != name => Err(ApiError::new(
                ErrorCode::InvalidTopicException,
                format!(
                    "Topic '{name}' collides with topic '{other}': the broker's file system \
                     ignores case."
                ),
            )),
            _ => Ok(()),
        }
    }
}
