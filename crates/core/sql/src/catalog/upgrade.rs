//! Converts stored commands to the current format while they are read. The catalog topic keeps
//! their bytes.
//!
//! [`Command`] is deserialized only through this module, so the planner and the runtime see one
//! form. What a step cannot convert, because a query's state depends on it, becomes a named
//! property of the plan, such as those of [`PlanFormat`](crate::PlanFormat).
//!
//! | Format | What it added |
//! | --- | --- |
//! | 1 | streams, tables, types and persistent queries |
//! | 2 | plans that restore the order of their sources |
//! | 3 | views, sources and sinks |
//! | 4 | functions, the clock, collations and time zones |
//! | 5 | PostgreSQL's values in streams, ALTER QUERY, NULL groups, views that hold results back, schemas, plain views, RENAME, comments, sources of all tables, and views on remaining topics |
//!
//! These are the formats of commands. Plans of formats 1 and 2 came in commands of format 1, and
//! those of format 3 in commands of format 2 or higher.

use serde::Deserialize;
use serde_json::{Map, Value, json};

use super::{Change, Command};

/// The format of the commands that this build writes, and the highest that it reads.
pub const PLAN_VERSION: u32 = 5;

type Object = Map<String, Value>;
type Step = fn(&mut Value);

/// Each step with the format that it produces, in order. It gets the `change` of every command of
/// a lower format.
const STEPS: [(u32, Step); 1] = [(4, to_format_4)];

#[derive(Deserialize)]
pub(super) struct StoredCommand {
    version: u32,
    change: Value,
}

#[derive(Debug, thiserror::Error)]
pub(super) enum UpgradeError {
    #[error("The command has version {0}; this release knows {PLAN_VERSION}. Upgrade it.")]
    LaterFormat(u32),
    #[error(transparent)]
    Malformed(#[from] serde_json::Error),
}

impl TryFrom<StoredCommand> for Command {
    type Error = UpgradeError;

    fn try_from(stored: StoredCommand) -> Result<Command, UpgradeError> {
        let StoredCommand { version, mut change } = stored;
        if version > PLAN_VERSION {
            return Err(UpgradeError::LaterFormat(version));
        }

        for (_, step) in STEPS.iter().filter(|(format, _)| version < *format) {
            step(&mut change);
        }
        Ok(Change::deserialize(change)?.into())
    }
}

/// A command of formats 1 to 3 has the lowest number that could express it, and so can already
/// have any of the members that this step adds.
fn to_format_4(change: &mut Value) {
    let Some(query) = query_of(change) else { return };
    query.entry("exactly_once").or_insert(json!(false));
    query.entry("topics").or_insert(json!({}));

    let Some(Value::Object(plan)) = query.get_mut("plan") else { return };
    if let Some(pipeline) = plan.remove("pipeline") {
        plan.insert("pipeline_v2".to_owned(), pipeline);
    }
    plan.entry("options").or_insert_with(
        || json!({ "watermarks": false, "unhashed_topics": [], "has_replaced_filter": false }),
    );

    let view = plan.get_mut("pipeline_v2").and_then(|it| it.pointer_mut("/steps/0/View"));
    if let Some(Value::Object(view)) = view {
        view.entry("column_types").or_insert(json!([]));
    }
}

/// The persistent query that a change starts.
fn query_of(change: &mut Value) -> Option<&mut Object> {
    let mut places = ["/Create/query", "/Insert", "/BuildView"].into_iter();
    let place = places.find(|place| change.pointer(place).is_some())?;
    change.pointer_mut(place)?.as_object_mut()
}
