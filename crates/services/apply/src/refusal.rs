//! A broker's refusal of one change.

use headwater_client::ErrorCode;
use headwater_definition::plan::Change;
use headwater_definition::{Problem, Settings};

use crate::{Error, Result};

pub(crate) struct Refusal {
    pub change: Change,
    pub problem: Problem,
    /// Whether the user lacks a right, so that the change itself may be valid.
    pub is_denial: bool,
}

/// A change's summary without its details, such as `create topic orders`.
pub(crate) fn attempt(change: &Change) -> &str {
    change.summary.split(": ").next().unwrap_or_default()
}

impl Refusal {
    /// The problem is at the line of the setting that the broker's message names, if it names one.
    pub fn new(change: &Change, settings: &Settings, error: &headwater_client::Error) -> Refusal {
        let message = error.to_string();
        let named = settings.iter().filter(|(name, _)| message.contains(name.as_str()));
        let longest = named.max_by_key(|(name, _)| name.len());
        let place = change.place.at(longest.map_or(change.place.line, |(_, it)| it.line));

        let hint = match error.is(ErrorCode::InvalidReplicationFactor) {
            true => " For a smaller cluster, add --test-cluster.",
            false => "",
        };
        Refusal {
            change: change.clone(),
            problem: place
                .problem(format!("The cluster refuses to {}: {message}{hint}", attempt(change))),
            is_denial: error
                .code()
                .is_some_and(|code| code.name().ends_with("AUTHORIZATION_FAILED")),
        }
    }

    pub fn if_any(refusals: Vec<Refusal>) -> Result<()> {
        Error::if_any(refusals.into_iter().map(|refusal| refusal.problem).collect())
    }
}
