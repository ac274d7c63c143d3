//! Generates queries over the inputs of `tables.sql`, and changes of those inputs.
//!
//! A query nests every relational operator of views. It omits the scalar functions, which
//! `expressions` covers, and expressions that can fail, because PostgreSQL may skip those.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use headwater_testkit::Random;
use serde_json::{Map, Value};

pub const INPUTS: [&str; 4] = ["a", "b", "c", "e"];

/// `conformance/services/sql/views.py` reads the same file.
const BASE: &str = include_str!("../../../testdata/views/grammar.txt");
const OF_APPLICATIONS: &str = include_str!("../../../testdata/views/application-grammar.txt");

/// The choices of each rule.
#[derive(Clone)]
pub struct Grammar(BTreeMap<&'static str, Vec<&'static str>>);

/// An input, a key, and the JSON of its new row, or `None` if that is deleted.
type Change = (&'static str, usize, Option<String>);

pub fn change(random: &mut Random) -> Change {
    Grammar::base().change(random)
}

/// A query that joins, groups and sorts by a column of a random type.
pub fn query(random: &mut Random, depth: usize) -> String {
    let grammar = Grammar::base();
    let column = grammar.pick("column", random);
    format!("{} {}", inputs_with(column), grammar.subquery(random, depth))
}

/// A query that also has the clock or a collation, functions, and joins without an equality.
pub fn application_query(random: &mut Random) -> String {
    let (column, rule, shown) = *random.pick(&[
        ("t::timestamptz", "time", "extract(epoch FROM s)"),
        ("t::timestamptz AT TIME ZONE 'UTC'", "time", "s"),
        ("d::timestamp", "time", "s"),
        (r#"s COLLATE "en-US-x-icu""#, "text", "s"),
    ]);
    let mut grammar = Grammar::of_applications().clone();
    grammar.0.insert("typed", grammar.0[rule].clone());

    let query = grammar.subquery(random, 1);
    format!("{} SELECT k, n, {shown} AS s FROM ({query}) q", inputs_with(column))
}

fn inputs_with(column: &str) -> String {
    let inputs = INPUTS.map(|name| format!("{name} AS (SELECT k, n, {column} AS s FROM {name})"));
    format!("WITH {}", inputs.join(", "))
}

/// Whether a query is refused for the limits on a view's size, which nested subqueries can exceed.
pub fn is_too_large(error: &headwater_sql::Error) -> bool {
    error.message.contains("Split it into")
}

impl Grammar {
    fn read(files: &[&'static str]) -> Grammar {
        let mut rules = BTreeMap::<_, Vec<_>>::new();
        let lines = files.iter().flat_map(|file| file.lines());
        for (name, body) in lines.filter_map(|line| line.split_once(": ")) {
            rules.entry(name).or_default().extend(body.split('|'));
        }
        Grammar(rules)
    }

    fn base() -> &'static Grammar {
        static GRAMMAR: LazyLock<Grammar> = LazyLock::new(|| Grammar::read(&[BASE]));
        &GRAMMAR
    }

    pub fn of_applications() -> &'static Grammar {
        static GRAMMAR: LazyLock<Grammar> =
            LazyLock::new(|| Grammar::read(&[BASE, OF_APPLICATIONS]));
        &GRAMMAR
    }

    fn pick(&self, rule: &str, random: &mut Random) -> &'static str {
        random.pick::<&str>(&self.0[rule])
    }

    pub fn change(&self, random: &mut Random) -> Change {
        let (input, id) = (*random.pick(&INPUTS), random.below(7));
        let mut row = Map::from_iter([("id".to_owned(), id.into())]);
        for &name in &self.0["column"] {
            let values: Vec<_> = self.0[name].iter().copied().map(Some).chain([None]).collect();
            row.insert(name.to_owned(), (*random.pick(&values)).into());
        }
        (input, id, (input == "e" || !random.one_in(4)).then(|| Value::from(row).to_string()))
    }

    fn subquery(&self, random: &mut Random, depth: usize) -> String {
        let template = self.pick("query", random);
        self.expand(template, random, depth)
    }

    fn expand(&self, template: &str, random: &mut Random, depth: usize) -> String {
        let mut parts = template.split('<');
        let mut result = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            let Some((word, rest)) = part.split_once('>') else {
                result.extend(["<", part]);
                continue;
            };

            let rule = match word {
                "relation" if depth > 0 && !random.one_in(3) => {
                    result.extend(["(", &self.subquery(random, depth - 1), ")", rest]);
                    continue;
                }
                "relation" => "input",
                _ => word,
            };
            let choice = self.pick(rule, random);
            result.extend([&self.expand(choice, random, depth), rest]);
        }
        result
    }
}
