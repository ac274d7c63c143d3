//! Warns of numbers that a SELECT orders as text, as after the import of a CSV file without types.

use std::collections::BTreeMap;

use serde_json::Value as Json;

use super::Planner;
use crate::collection::Collection;
use crate::expr::{Expr, Op};
use crate::plan::Pipeline;
use crate::types::Type;

const SAMPLED_RECORDS: usize = 200;

/// The name of a column of strings, without its source; `None` for any other expression.
pub(super) fn text_column(expr: &Expr) -> Option<String> {
    let Op::Column(_, name) = &expr.op else { return None };
    let name = name.rsplit('.').next()?.trim_matches('`');
    (expr.ty == Type::String).then(|| name.to_owned())
}

/// Whether all strings are numbers, and have another order as such. Codes of one length do not.
fn is_misordered<'a>(texts: impl Iterator<Item = &'a str>) -> bool {
    let numbers = texts.filter(|it| !it.is_empty()).map(|it| Some((it, it.parse::<f64>().ok()?)));
    numbers.collect::<Option<BTreeMap<_, _>>>().is_some_and(|it| !it.values().is_sorted())
}

impl Planner<'_> {
    /// Checks the arguments of MIN and MAX, and the `columns` of ORDER BY. A declared column has
    /// the type that its author wants, so only inferred ones are checked.
    pub(super) fn warn_of_text_order<'s>(
        &self,
        mut columns: Vec<String>,
        pipeline: &Pipeline,
        sources: impl Iterator<Item = &'s Collection>,
    ) {
        let calls = pipeline.aggregate().into_iter().flat_map(|it| &it.calls);
        let extremes =
            calls.filter(|it| matches!(&it.op, Op::Call(name) if name == "MIN" || name == "MAX"));
        columns.extend(extremes.filter_map(|it| text_column(it.args.first()?)));
        if columns.is_empty() {
            return;
        }

        for source in sources.filter(|it| it.value_format.sampled) {
            let records = self.topics.sample(&source.topic, SAMPLED_RECORDS).unwrap_or_default();
            let values =
                records.iter().filter_map(|it| serde_json::from_slice(it.value.as_ref()?).ok());
            let objects: Vec<BTreeMap<String, Json>> = values.collect();

            for column in &columns {
                let members =
                    objects.iter().flatten().filter(|it| it.0.eq_ignore_ascii_case(column));
                if is_misordered(members.filter_map(|(_, value)| value.as_str())) {
                    self.host.warn(format!(
                        "The column {column} has numbers as text, so '9' is ordered after '10'. CAST \
                         it to DOUBLE, or import its file with --infer-types."
                    ));
                }
            }
        }
    }
}
