//! What a query does with a record that it cannot use.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use headwater_topology::Cause;

use crate::error::{Error, Result};

pub const ERROR_POLICY: &str = "ksql.errors.policy";
const DEAD_LETTER_TOPIC: &str = "ksql.errors.dead.letter.topic";
/// The end of a sentence about the failure of a SELECT.
pub const SKIP_IN_SESSION: &str = "first run SET 'ksql.errors.policy' = 'skip';";

type Properties = BTreeMap<String, String>;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ErrorPolicy {
    #[default]
    Fail,
    /// Skips a record only if it can be kept in the dead-letter topic.
    DeadLetter,
    /// Skips every such record. As in ksqlDB, a failed expression is NULL and an integer wraps.
    Skip,
}

impl ErrorPolicy {
    /// The policy of a SELECT, which writes no dead letters.
    pub fn of_select(properties: &Properties) -> ErrorPolicy {
        ErrorPolicy::of_persistent(properties, false)
    }

    pub fn of_persistent(properties: &Properties, has_dead_letter_topic: bool) -> ErrorPolicy {
        match properties.get(ERROR_POLICY).map(|it| it.trim().to_lowercase()).as_deref() {
            Some("skip") => ErrorPolicy::Skip,
            Some("fail") => ErrorPolicy::Fail,
            _ if has_dead_letter_topic => ErrorPolicy::DeadLetter,
            _ => ErrorPolicy::Fail,
        }
    }

    /// `Continue` skips the record, and `Break` fails the query.
    pub fn decide(self, cause: Cause) -> ControlFlow<()> {
        match self {
            ErrorPolicy::Skip => ControlFlow::Continue(()),
            ErrorPolicy::DeadLetter if has_dead_letter(cause) => ControlFlow::Continue(()),
            _ => ControlFlow::Break(()),
        }
    }
}

/// A deleted record is gone, and a misplaced one would be processed with the wrong state.
fn has_dead_letter(cause: Cause) -> bool {
    !matches!(cause, Cause::Deleted | Cause::Misplaced)
}

pub fn dead_letter_topic(properties: &Properties) -> Option<&str> {
    properties.get(DEAD_LETTER_TOPIC).map(String::as_str).filter(|topic| !topic.is_empty())
}

/// The statements with which the persistent query `id` continues after a record has stopped it.
pub fn continuation(id: &str, cause: Cause) -> String {
    let is_word = id.chars().all(|it| it.is_ascii_alphanumeric() || it == '_');
    let id = if is_word { id.to_owned() } else { format!("`{id}`") };

    let skip = format!("ALTER QUERY {id} SET '{ERROR_POLICY}' = 'skip';");
    if !has_dead_letter(cause) {
        return format!("To continue regardless, run {skip}");
    }
    let longer = " To have them in the result, create the query again with a longer GRACE PERIOD.";
    format!(
        "To continue without such records, run {skip} To keep them in an existing topic, run ALTER \
         QUERY {id} SET '{DEAD_LETTER_TOPIC}' = 'TOPIC';{}",
        if cause == Cause::Late { longer } else { "" }
    )
}

/// The properties that ALTER QUERY sets in a query that has `own`.
pub(crate) fn altered_properties(own: &Properties, name: &str, value: &str) -> Result<Properties> {
    let property = |name: &str, value: &str| (name.to_owned(), value.to_owned());
    let policy = value.trim().to_lowercase();

    match name.trim().to_lowercase().as_str() {
        ERROR_POLICY if ["default", "fail", "skip"].contains(&policy.as_str()) => {
            Ok([property(ERROR_POLICY, &policy)].into())
        }
        ERROR_POLICY => Err(Error::new("The policy is 'default', 'fail' or 'skip'.")),
        DEAD_LETTER_TOPIC => {
            // Under the policy `fail`, which views have, the topic would have no effect.
            let keeps_policy = value.is_empty() || ErrorPolicy::of_select(own) == ErrorPolicy::Skip;
            let policy = (!keeps_policy).then(|| property(ERROR_POLICY, "default"));
            Ok(policy.into_iter().chain([property(DEAD_LETTER_TOPIC, value)]).collect())
        }
        _ => Err(Error::new(format!(
            "ALTER QUERY sets '{ERROR_POLICY}' or '{DEAD_LETTER_TOPIC}'. For another property, SET \
             it and run CREATE OR REPLACE."
        ))),
    }
}
