//! Generates queries over the inputs of `tables.sql`, and changes of those inputs.
//!
//! A query nests every relational operator of views. It omits the scalar functions, which
//! `expressions` covers, and expressions that can fail, because PostgreSQL may skip those.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use headwater_testkit::Random;
use serde_json::{Map, Value};

pub const INPUTS: [&str; 4] = ["a", "b", "c", "e"];

/// The choices of a rule. `conformance/services/sql/views.py` reads the same file.
fn choices(rule: &str) -> &'static [&'static str] {
    static RULES: LazyLock<BTreeMap<&str, Vec<&str>>> = LazyLock::new(|| {
        let mut rules = BTreeMap::<_, Vec<_>>::new();
        let lines = include_str!("../../../testdata/views/grammar.txt").lines();
        for (name, body) in lines.filter_map(|line| line.split_once(": ")) {
            rules.entry(name).or_default().extend(body.split('|'));
        }
        rules
    });
    &RULES[rule]
}

/// An input, a key, and the JSON of its new row, or `None` if that is deleted.
pub fn change(random: &mut Random) -> (&'static str, usize, Option<String>) {
    let (input, id) = (*random.pick(&INPUTS), random.below(7));
    let mut row = Map::from_iter([("id".to_owned(), id.into())]);
    for &name in choices("column") {
        let values: Vec<_> = choices(name).iter().copied().map(Some).chain([None]).collect();
        row.insert(name.to_owned(), (*random.pick(&values)).into());
    }
    (input, id, (input == "e" || !random.one_in(4)).then(|| Value::from(row).to_string()))
}

/// A query that joins, groups and sorts by a column of a random type.
pub fn query(random: &mut Random, depth: usize) -> String {
    let column = *random.pick(choices("column"));
    let inputs = INPUTS.map(|name| format!("{name} AS (SELECT k, n, {column} AS s FROM {name})"));
    format!("WITH {} {}", inputs.join(", "), subquery(random, depth))
}

/// Whether a query is refused for the limits on a view's size, which nested subqueries can exceed.
pub fn is_too_large(error: &headwater_sql::Error) -> bool {
    error.message.contains("Split it into")
}

fn subquery(random: &mut Random, depth: usize) -> String {
    let template = *random.pick(choices("query"));
    expand(template, random, depth)
}

fn expand(template: &str, random: &mut Random, depth: usize) -> String {
    let mut parts = template.split('<');
    let mut result = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let Some((word, rest)) = part.split_once('>') else {
            result.extend(["<", part]);
            continue;
        };

        let rule = match word {
            "relation" if depth > 0 && !random.one_in(3) => {
                result.extend(["(", &subquery(random, depth - 1), ")", rest]);
                continue;
            }
            "relation" => "input",
            _ => word,
        };
        let choice = *random.pick(choices(rule));
        result.extend([&expand(choice, random, depth), rest]);
    }
    result
}
