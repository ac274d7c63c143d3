//! Decides which groups with a NULL in their key a continuous query can keep.

use headwater_topology::Cause;
use headwater_topology::graph::{self, AnyRecord, Emitter};

use crate::expr::eval::{Program, eval_all};
use crate::plan::{Options, Pipeline, Step};
use crate::value::{Row, Value};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum NullGroups {
    Refused,
    /// A topic has no key for a single NULL, but can have a key with NULL fields.
    InCompositeKeys,
    Kept,
}

impl NullGroups {
    pub fn of_persistent(options: &Options) -> NullGroups {
        if options.keeps_null_groups { NullGroups::InCompositeKeys } else { NullGroups::Refused }
    }

    /// A join is on a single column, and would match a NULL key with another.
    pub fn of_push(pipeline: &Pipeline) -> NullGroups {
        let last_join = pipeline.steps.iter().rposition(|step| matches!(step, Step::Join(_)));
        let right_steps = pipeline.joins().flat_map(|join| &join.right.steps);
        let mut joined = pipeline.steps[..last_join.unwrap_or(0)].iter().chain(right_steps);
        if joined.any(Step::groups) { NullGroups::InCompositeKeys } else { NullGroups::Kept }
    }

    pub fn allows(self, key: &[Value]) -> bool {
        match self {
            _ if key.is_empty() => false,
            NullGroups::Kept => true,
            NullGroups::InCompositeKeys if key.len() > 1 => true,
            _ => !key.iter().any(Value::is_null),
        }
    }

    /// The key of a row's group, unless that is refused.
    pub fn key(self, keys: &[Program], row: &[Value]) -> Option<graph::Value> {
        Some(eval_all(keys, row)).filter(|key: &Row| self.allows(key)).map(graph::Value::new)
    }
}

pub(super) fn refuse(
    record: &AnyRecord,
    out: &mut Emitter<'_, '_>,
) -> Result<(), headwater_topology::Error> {
    let reason = "Its GROUP BY key is NULL, which the key of the result cannot hold. A \
                  materialized view or COALESCE keeps such a group.";
    out.refuse(record, Cause::NullKey, reason.to_owned())
}
