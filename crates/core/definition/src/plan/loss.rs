//! Finds the changes of a topic's settings after which a broker deletes records.

use headwater_base::config::topic;

use super::settings::{Edits, is_same};
use super::topics::Values;

const POLICY: &str = "cleanup.policy";
/// The limits that keep fewer records if they are lower, each with the policy that uses it.
const LIMITS: [(&str, &str); 5] = [
    ("retention.ms", "delete"),
    ("retention.bytes", "delete"),
    ("delete.retention.ms", "compact"),
    ("min.compaction.lag.ms", "compact"),
    ("max.compaction.lag.ms", "compact"),
];
/// The values that delete the remote records of a tiered topic.
const END_OF_TIERING: [(&str, &str); 2] =
    [("remote.storage.enable", "false"), ("remote.log.delete.on.disable", "true")];

/// Describes the first edit that can delete records. `present` has the topic's effective values.
/// `defaults` has what a topic inherits from each broker, and is empty if that is unknown.
pub(super) fn cause(
    present: &Values,
    edits: &Edits,
    defaults: &[Values],
) -> Option<(String, String)> {
    if defaults.is_empty() {
        return cause_on_broker(present, edits, &Values::new());
    }
    defaults.iter().find_map(|inherited| cause_on_broker(present, edits, inherited))
}

/// Returns the setting's name, and its change in words.
fn cause_on_broker(
    present: &Values,
    edits: &Edits,
    inherited: &Values,
) -> Option<(String, String)> {
    let before = |name: &str| present.get(name).map_or("", String::as_str);
    let after = |name: &str| match edits.get(name) {
        Some(value) => value.as_deref().or(inherited.get(name).map(String::as_str)),
        None => Some(before(name)),
    };
    let equals =
        |name: &str, left: &str, right: &str| is_same(topic::definition, name, left, right);

    // A negative limit is unlimited.
    let limit = |text: &str| {
        let number = text.trim_matches(|it| it <= ' ').parse::<i64>().ok();
        number.filter(|number| *number >= 0).unwrap_or(i64::MAX)
    };
    let loses = |name: &str, new: Option<&str>| {
        if let Some((_, policy)) = LIMITS.iter().find(|(it, _)| *it == name) {
            after(POLICY).is_none_or(|it| it.contains(policy))
                && new.is_none_or(|it| limit(it) < limit(before(name)))
        } else if let Some((_, value)) = END_OF_TIERING.iter().find(|(it, _)| *it == name) {
            let is_tiered =
                equals("remote.storage.enable", before("remote.storage.enable"), "true");
            is_tiered && equals(name, new.unwrap_or("false"), value)
        } else {
            name == POLICY && new.is_none_or(|it| !equals(name, it, before(name)))
        }
    };

    let name = edits.keys().find(|name| loses(name, after(name)))?;
    let new = match (&edits[name], after(name)) {
        (Some(value), _) => value.clone(),
        (None, Some(value)) => format!("the brokers' default {value}"),
        (None, None) => "a default that this user may not read".to_owned(),
    };
    Some((name.clone(), format!("{name} from {} to {new}", before(name))))
}
