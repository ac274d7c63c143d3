//! Generates queries over the inputs of `tables.sql`, and changes of those inputs.
//!
//! A query nests every relational operator of views. It omits the scalar functions, which
//! `expressions` covers, and expressions that can fail, because PostgreSQL may skip those.

use headwater_testkit::Random;
use serde_json::{Map, Value};

pub const INPUTS: [&str; 4] = ["a", "b", "c", "e"];

/// Each column has few values, so that rows match and groups become empty.
const VALUES: [(&str, &str); 10] = [
    ("k", "0|1|2|3"),
    ("n", "0|1|2|5"),
    ("m", "1|2|-0.25|19.99"),
    ("s", "|x|Y|é"),
    ("f", "0|-0.0|1.5|-8|NaN"),
    ("b", "true|false"),
    ("d", "2024-01-31|2024-02-01"),
    ("t", "2024-02-01T00:00:00|2024-02-01T00:00:00.000001|2024-01-31T23:59:59.9995"),
    ("h", "00:00:00|12:00:00.000001|12:00:00"),
    ("v", "|////"),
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

/// Queries with the numeric columns `k` and `n` and `s` of any type. A word in angle brackets is
/// replaced by a relation, or by one of its [`CHOICES`].
const QUERIES: [&str; 21] = [
    "SELECT <number> AS k, <number> AS n, s FROM <relation> x WHERE <filter>",
    "SELECT x.k, y.n, coalesce(x.s, y.s) AS s FROM <relation> x <join> <relation> y ON <match>",
    "SELECT y.k, x.n, y.s FROM <relation> x <join> <relation> y ON <match> WHERE <condition>",
    "SELECT k, x.n, y.s FROM <relation> x <join> <relation> y USING (k)",
    "SELECT k, <aggregate> AS n, <choice> AS s FROM <relation> y GROUP BY k",
    "SELECT <aggregate> AS k, <aggregate> AS n, s FROM <relation> y GROUP BY 3 HAVING \
     <aggregate> > 0",
    "SELECT <aggregate> AS k, <aggregate> AS n, <choice> AS s FROM <relation> y",
    "SELECT DISTINCT <number> AS k, <number> AS n, s FROM <relation> x",
    "SELECT DISTINCT ON (s) k, n, s FROM <relation> x ORDER BY s, <order>",
    "SELECT k, n, s FROM <relation> x <union> SELECT n, k, s FROM <relation> y",
    "SELECT k, n, s FROM <relation> x ORDER BY <order> LIMIT 4 OFFSET <digit>",
    "SELECT * FROM (SELECT k, row_number() OVER (PARTITION BY s ORDER BY <order>) AS n, s FROM \
     <relation> x) x WHERE n <= 2",
    "SELECT k, n, s FROM <relation> x WHERE <test>",
    "SELECT k, <scalar> AS n, s FROM <relation> x",
    "SELECT k, <window> AS n, s FROM <relation> y",
    "SELECT <window> AS k, <window> AS n, s FROM <relation> y",
    "SELECT k, n, s FROM <relation> x <difference> SELECT k, <number>, s FROM <relation> x",
    "SELECT grouping(s) AS k, <aggregate> AS n, s FROM <input> y GROUP BY ROLLUP (s, k)",
    "SELECT x.k, z.n, z.s FROM <input> x LEFT JOIN LATERAL (SELECT * FROM <relation> y WHERE \
     <match> ORDER BY <order> LIMIT 2) z ON true",
    "SELECT k, z AS n, s FROM <relation> x, unnest(ARRAY[<number>, <number>]) z",
    "SELECT y.k, y.n, s FROM <relation> x <join> (VALUES (1, 2), (2, NULL)) y (k, n) ON x.k = y.k",
];

const CHOICES: [(&str, &str); 17] = [
    ("digit", "0|1|2"),
    ("number", "x.k|x.n|x.k % 2|coalesce(x.n, 1)|<digit>|x.k + x.n"),
    ("filter", "x.k > <digit>|x.n IS NULL|x.s IS NOT NULL|x.k IS NOT NULL"),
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
         sum(DISTINCT y.k) FILTER (WHERE y.n > 0)|round(stddev(y.n), 1)|\
         percentile_disc(0.5) WITHIN GROUP (ORDER BY y.n)|\
         ascii(string_agg(chr(65 + abs(y.k)::int % 9), '' ORDER BY y.n, y.k))",
    ),
    ("choice", "mode() WITHIN GROUP (ORDER BY s)|(array_agg(s ORDER BY <order>))[1]"),
    ("difference", "EXCEPT|EXCEPT ALL|INTERSECT|INTERSECT ALL"),
    ("partition", "|PARTITION BY s|PARTITION BY k"),
    (
        "window",
        "rank() OVER (<partition> ORDER BY n)|dense_rank() OVER (<partition> ORDER BY s DESC)|\
         sum(y.n) OVER (<partition> <frame>)|max(y.k) OVER (<partition> <frame>)",
    ),
    ("frame", "|ORDER BY s|ORDER BY n DESC RANGE BETWEEN 1 PRECEDING AND <digit> FOLLOWING"),
    ("not", "|NOT"),
];

const TESTS: [&str; 4] = [
    "x.k >= ALL (SELECT y.n FROM <input> y WHERE <equality>)",
    "<not> EXISTS (SELECT 1 FROM <relation> y WHERE <correlation>)",
    "<number> <not> IN (SELECT y.n FROM <relation> y WHERE <correlation>)",
    "x.k >= <scalar>",
];

const SCALARS: [&str; 3] = [
    "(SELECT <aggregate> FROM <relation> y WHERE <correlation>)",
    "(SELECT y.n FROM <relation> y WHERE <correlation> ORDER BY <order> LIMIT 1)",
    "(<test>)::int",
];

/// A query that joins, groups and sorts by a column of a random type.
pub fn query(random: &mut Random, depth: usize) -> String {
    let (column, _) = *random.pick(&VALUES);
    let inputs = INPUTS.map(|name| format!("{name} AS (SELECT k, n, {column} AS s FROM {name})"));
    format!("WITH {} {}", inputs.join(", "), subquery(random, depth))
}

fn subquery(random: &mut Random, depth: usize) -> String {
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
                result.extend(["(", &subquery(random, depth - 1), ")", rest]);
                continue;
            }
            "relation" | "input" => INPUTS.to_vec(),
            "test" => TESTS.to_vec(),
            "scalar" => SCALARS.to_vec(),
            _ => CHOICES.iter().find(|it| it.0 == word).expect(word).1.split('|').collect(),
        };
        let choice = *random.pick(&choices);
        result.extend([&expand(choice, random, depth), rest]);
    }
    result
}
