//! Checks that the generator reaches every kind of plan step.

use std::collections::BTreeSet;

use headwater_sql::Plan;
use serde_json::Value;

use crate::generate;
use crate::planning::{PlanFormat, Planning};

/// The enums of a stored plan, as JSON pointers from one of its steps.
const ENUMS: [&str; 4] = ["", "/Join/method", "/Join/kind", "/Aggregate/window/shape"];

fn variant(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| value.as_object().unwrap().keys().next().unwrap())
}

/// All variants of the enum at `pointer`. They are taken from the error for an unknown one, so that
/// the test fails when the planner gets a step that the generator lacks.
fn variants(plan: &Value, pointer: &str) -> Vec<String> {
    let mut plan = plan.clone();
    *plan.pointer_mut(pointer).unwrap() = "?".into();
    let error = serde_json::from_value::<Plan>(plan).unwrap_err().to_string();
    error.split('`').skip(3).step_by(2).map(str::to_owned).collect()
}

/// The pointers to the steps of a pipeline, and to those of the pipelines that it joins.
fn steps_of(plan: &Value, pipeline: &str) -> Vec<String> {
    let steps = plan.pointer(&format!("{pipeline}/steps")).and_then(Value::as_array);
    let steps = (0..steps.map_or(0, Vec::len)).map(|index| format!("{pipeline}/steps/{index}"));
    steps
        .flat_map(|step| [steps_of(plan, &format!("{step}/Join/right")), vec![step]].concat())
        .collect()
}

#[test]
fn every_kind_of_plan_step_is_generated() {
    let mut existing = BTreeSet::new();
    let mut generated = BTreeSet::new();
    for seed in 0..400 {
        // Only history queries have a join in memory.
        existing.remove("InMemory");
        if seed >= 30 && generated == existing {
            break;
        }

        let planning = Planning::of(&generate::case(seed), PlanFormat::Current).unwrap();
        for query in planning.catalog.queries() {
            let plan = serde_json::to_value(&query.plan).unwrap();
            let steps = steps_of(&plan, "/pipeline_v2");

            for pointer in steps.iter().flat_map(|step| ENUMS.map(|place| format!("{step}{place}")))
            {
                if let Some(value) = plan.pointer(&pointer)
                    && generated.insert(variant(value).to_owned())
                {
                    existing.extend(variants(&plan, &pointer));
                }
            }
        }
    }

    assert!(["Project", "Full", "Session"].iter().all(|it| existing.contains(*it)));
    assert_eq!(generated, existing);
}
