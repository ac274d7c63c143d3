//! Decides whether a query skips or fails on a record that it cannot process, and collects a
//! statement's warnings.

use std::ops::ControlFlow;

use headwater_streams::topology::Cause;

use crate::properties::{ERROR_POLICY, Properties};

const DEAD_LETTER_TOPIC: &str = "ksql.errors.dead.letter.topic";

#[derive(Clone, Copy, Default)]
pub(crate) enum Policy {
    #[default]
    FailOnOverflow,
    Fail,
    Skip,
}

impl Policy {
    pub(crate) fn of(properties: &Properties) -> Policy {
        match properties.get(ERROR_POLICY).map(|it| it.to_lowercase()).as_deref() {
            Some("fail") => Policy::Fail,
            Some("skip") => Policy::Skip,
            _ => Policy::FailOnOverflow,
        }
    }

    /// Applies the policy to a record that cannot be processed. `Break` fails the query.
    pub(crate) fn decide(self, cause: Cause) -> ControlFlow<()> {
        match (self, cause) {
            // A NULL key is valid data, for which a continuous query has no row.
            (_, Cause::NullKey) => ControlFlow::Continue(()),
            (Policy::Fail, _) | (Policy::FailOnOverflow, Cause::Overflow) => ControlFlow::Break(()),
            _ => ControlFlow::Continue(()),
        }
    }
}

pub(crate) fn dead_letter_topic(properties: &Properties) -> Option<&str> {
    properties.get(DEAD_LETTER_TOPIC).map(String::as_str).filter(|topic| !topic.is_empty())
}

/// One SQL statement's policy for unusable records, and the warnings collected while it runs.
#[derive(Default)]
pub(crate) struct Diagnostics {
    pub policy: Policy,
    pub warns_of_nonstandard_results: bool,
    pub warnings: Vec<String>,
}
