//! The API versions that a peer supports.

use std::collections::BTreeMap;

use headwater_protocol::ApiKey;
use headwater_protocol::messages::api_versions_response::ApiVersionsResponse;

use crate::error::{LinkError, LinkErrorKind, Result};

/// The maximum number of ApiVersions entries that are used.
const MAX_API_ROWS: usize = 1 << 12;

/// The result of version negotiation.
#[derive(Clone, Debug, Default)]
pub struct Versions {
    ranges: BTreeMap<i16, (i16, i16)>,
    /// The original response, which also lists features.
    pub response: ApiVersionsResponse,
}

impl Versions {
    /// Indexes the version ranges of a response.
    #[must_use]
    pub fn new(response: ApiVersionsResponse) -> Versions {
        let rows = response.api_keys.iter().take(MAX_API_ROWS);
        let ranges = rows.map(|row| (row.api_key, (row.min_version, row.max_version))).collect();
        Versions { ranges, response }
    }

    /// The broker's version range for an API.
    #[must_use]
    pub fn offered(&self, key: ApiKey) -> Option<(i16, i16)> {
        self.ranges.get(&key.code()).copied()
    }

    /// All version ranges, by API key.
    pub fn ranges(&self) -> impl Iterator<Item = (i16, (i16, i16))> + '_ {
        self.ranges.iter().map(|(key, range)| (*key, *range))
    }

    /// Chooses the highest version of an API that both this client and the node support, within
    /// `lowest..=highest`.
    ///
    /// # Errors
    /// If there is no common version.
    pub fn pick(&self, key: ApiKey, lowest: i16, highest: i16) -> Result<i16> {
        let row = key.row();
        let Some((offered_min, offered_max)) = self.offered(key) else {
            let message = format!("The node does not support {}", shown(row.name));
            return Err(LinkError::new(LinkErrorKind::UnsupportedVersion, message));
        };
        let ours = row.max_version - i16::from(row.latest_version_unstable);
        let version = ours.min(highest).min(offered_max);
        if version < row.min_version.max(lowest).max(offered_min) {
            let message = format!(
                "The node does not support {} with version in range [{lowest},{}]. The supported \
                 range is [{offered_min},{offered_max}].",
                shown(row.name),
                ours.min(highest)
            );
            return Err(LinkError::new(LinkErrorKind::UnsupportedVersion, message));
        }
        Ok(version)
    }
}

/// An API's name as Kafka's messages show it.
fn shown(name: &str) -> String {
    let mut shown = String::new();
    for letter in name.chars() {
        if letter.is_ascii_uppercase() && !shown.is_empty() {
            shown.push('_');
        }
        shown.push(letter.to_ascii_uppercase());
    }
    shown
}
