//! Generates queries over the inputs of `tables.sql`, and changes of those inputs.
//!
//! A query nests every relational operator of views. It omits the scalar functions, which
//! `expressions` covers, and expressions that can fail, because PostgreSQL may skip those.

use headwater_testkit::Random;
use serde_json::{Map, Value};

const INPUTS: [&str; 4] = ["a", "b", "c", "e"];

/// Each column has few values, so that rows match and groups become empty.
const VALUES: [(&str, &str); 8] = [
    ("k", "0|1|2|3"),
    ("n", "0|1|2|5"),
    ("m", "1|2|-0.25|19.99"),
    ("s", "|x|Y|é"),
    ("f", "0|-0.0|1.5|-8|NaN"),
    ("b", "true|false"),
    ("d", "2024-01-31|2024-02-01"),
    ("t", "2024-02-01T00:00:00|2024-02-01T00:00:00.000001|2024-01-31T23:59:59.9995"),
];

/// An input, a key, and the JSON of its new row, or `None` if that is deleted.
pub fn change(random: &mut Random) -> (&'static str, usize, Option<String>) {
    let (input, id) = (*random.pick(&INPUTS), random.below(7));
    let mut row = Map::from_iter([("id".to_owned(), id.into())]);
    for (name, values) in VALUES {
        let values: Vec<_> = values.split('|').map(Some).chain([None]).collect();
        row.insert(name.to_owned(), (*random.pick(&values)).into());
    }
    (input, id, (input == "e" || !random.one_in(4)).then(|| Value::from(row).to_string()))
}

/// Queries with the numeric columns `k` and `n` and the text `s`. A word in angle brackets is
/// replaced by a relation, or by one of its [`CHOICES`].
const QUERIES: [&str; 14] = [
    "SELECT <number> AS k, <number> AS n, s FROM <relation> x WHERE <filter>",
    "SELECT x.k, y.n, coalesce(x.s, y.s) AS s FROM <relation> x <join> <relation> y ON <match>",
    "SELECT y.k, x.n, y.s FROM <relation> x <join> <relation> y ON <match> WHERE <condition>",
    "SELECT k, x.n, y.s FROM <relation> x <join> <relation> y USING (k)",
    "SELECT k, <aggregate> AS n, <text> AS s FROM <relation> y GROUP BY k",
    "SELECT <aggregate> AS k, <aggregate> AS n, s FROM <relation> y GROUP BY 3 HAVING \
     <aggregate> > 0",
    "SELECT <aggregate> AS k, <aggregate> AS n, <text> AS s FROM <relation> y",
    "SELECT DISTINCT <number> AS k, <number> AS n, s FROM <relation> x",
    "SELECT DISTINCT ON (s) k, n, s FROM <relation> x ORDER BY s, <order>",
    "SELECT k, n, s FROM <relation> x <union> SELECT n, k, s FROM <relation> y",
    "SELECT k, n, s FROM <relation> x ORDER BY <order> LIMIT 4 OFFSET <digit>",
    "SELECT * FROM (SELECT k, row_number() OVER (PARTITION BY s ORDER BY <order>) AS n, s FROM \
     <relation> x) x WHERE n <= 2",
    "SELECT k, n, s FROM <relation> x WHERE <test>",
    "SELECT k, <scalar> AS n, s FROM <relation> x",
];

const CHOICES: [(&str, &str); 13] = [
    ("digit", "0|1|2"),
    ("number", "x.k|x.n|x.k % 2|coalesce(x.n, 1)|<digit>|x.k + x.n"),
    ("filter", "x.k > <digit>|x.n IS NULL|x.s IS DISTINCT FROM 'x'|x.k IS NOT NULL"),
    ("condition", "<filter>|y.n IS NULL|y.k > <digit>|x.n >= y.n|(x.s = y.s OR y.k IS NULL)"),
    ("equality", "x.k = y.k|y.k = x.n|x.s = y.s|coalesce(x.k, 0) = y.n % 2"),
    ("match", "<equality>|<equality>|<equality> AND <equality>|<equality> AND <condition>"),
    ("correlation", "y.k > <digit>|<match>|<match>"),
    ("join", "JOIN|LEFT JOIN|RIGHT JOIN|FULL JOIN"),
    ("union", "UNION|UNION ALL"),
    ("order", "k, n DESC, s|n NULLS FIRST, s DESC, k"),
    (
        "aggregate",
        "count(*)|count(DISTINCT y.s)|sum(y.n)|min(y.k)|max(y.n)|round(avg(y.k), 1)|\
         sum(DISTINCT y.k) FILTER (WHERE y.n > 0)",
    ),
    ("text", "min(s)|string_agg(s, '' ORDER BY <order>)"),
    ("not", "|NOT"),
];

const TESTS: [&str; 3] = [
    "<not> EXISTS (SELECT 1 FROM <relation> y WHERE <correlation>)",
    "<number> <not> IN (SELECT y.n FROM <relation> y WHERE <correlation>)",
    "x.k >= <scalar>",
];

const SCALARS: [&str; 3] = [
    "(SELECT <aggregate> FROM <relation> y WHERE <correlation>)",
    "(SELECT y.n FROM <relation> y WHERE <correlation> ORDER BY <order> LIMIT 1)",
    "(<test>)::int",
];

pub fn query(random: &mut Random, depth: usize) -> String {
    let template = *random.pick(&QUERIES);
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

        let choices = match word {
            "relation" if depth > 0 && !random.one_in(3) => {
                result.extend(["(", &query(random, depth - 1), ")", rest]);
                continue;
            }
            "relation" => INPUTS.to_vec(),
            "test" => TESTS.to_vec(),
            "scalar" => SCALARS.to_vec(),
            _ => CHOICES.iter().find(|it| it.0 == word).expect(word).1.split('|').collect(),
        };
        let choice = *random.pick(&choices);
        result.extend([&expand(choice, random, depth), rest]);
    }
    result
}
