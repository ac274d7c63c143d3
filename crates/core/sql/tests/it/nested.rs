//! Compares subqueries, ROW_NUMBER, and MIN and MAX of tables with a batch evaluation that shares
//! no code with the engine. Every column is an integer or NULL.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use headwater_testkit::{Random, seeds};

use crate::scripts::Session;

type Cell = Option<i64>;
type Rows = Vec<Vec<Cell>>;

const SETUP: &str = "
    CREATE TABLE items (id INT PRIMARY KEY, cat INT, price INT) WITH (KAFKA_TOPIC='items', FORMAT='JSON', PARTITIONS=1);
    CREATE TABLE cats (cat INT PRIMARY KEY, rate INT) WITH (KAFKA_TOPIC='cats', FORMAT='JSON', PARTITIONS=1);
    CREATE STREAM sales (id INT, cat INT, price INT) WITH (KAFKA_TOPIC='sales', FORMAT='JSON', PARTITIONS=1);";

#[derive(Clone, Copy)]
struct Item {
    id: i64,
    cat: Cell,
    price: Cell,
}

#[derive(Default)]
struct Input {
    items: BTreeMap<i64, Item>,
    rates: BTreeMap<i64, i64>,
    /// The sales in their order, each with its timestamp and the rate that its category then had.
    sales: Vec<(Item, i64, Cell)>,
}

fn by_cat(items: impl IntoIterator<Item = Item>) -> BTreeMap<i64, Vec<Item>> {
    let mut groups = BTreeMap::<_, Vec<_>>::new();
    for item in items {
        item.cat.into_iter().for_each(|cat| groups.entry(cat).or_default().push(item));
    }
    groups
}

fn prices(items: &[Item]) -> impl Iterator<Item = i64> {
    items.iter().filter_map(|item| item.price)
}

/// The first `limit` values by a key, each with its number.
fn first<T, K: Ord>(mut all: Vec<T>, limit: usize, key: impl Fn(&T) -> K) -> Vec<(Cell, T)> {
    all.sort_by_key(key);
    (1..).map(Some).zip(all).take(limit).collect()
}

/// The items of each category by descending price and id, with NULL first.
fn most_expensive(groups: BTreeMap<i64, Vec<Item>>, limit: usize) -> Vec<(Cell, Item)> {
    let key = |item: &Item| Reverse((item.price.is_none(), item.price, item.id));
    groups.into_values().flat_map(|items| first(items, limit, key)).collect()
}

impl Input {
    fn groups(&self) -> BTreeMap<i64, Vec<Item>> {
        by_cat(self.items.values().copied())
    }

    fn sold(&self) -> BTreeMap<i64, Vec<Item>> {
        by_cat(self.sales.iter().map(|(sale, ..)| *sale))
    }

    fn rate(&self, cat: Cell) -> Cell {
        self.rates.get(&cat?).copied()
    }
}

/// A query whose key columns come first, and its expected rows.
type Case = (&'static str, fn(&Input) -> Rows);

/// A history query joins a stream with a table's last rows, so it has another result here.
const LOOKUP: &str = "SELECT s.cat, SUM(r.doubled) FROM (SELECT cat FROM sales WHERE id > 2) s
    JOIN (SELECT cat, rate * 2 AS doubled FROM cats WHERE rate > 1) r ON s.cat = r.cat GROUP BY s.cat";

#[rustfmt::skip]
const CASES: &[Case] = &[
    ("SELECT cat, MIN(price), MAX(price), MAX(-id), COUNT(price) FROM items WHERE cat IS NOT NULL GROUP BY cat HAVING COUNT(*) > 0", |input| {
        let row = |(cat, items): (i64, Vec<Item>)| {
            let count = Some(prices(&items).count() as i64);
            vec![Some(cat), prices(&items).min(), prices(&items).max(), items.iter().map(|it| -it.id).max(), count]
        };
        input.groups().into_iter().map(row).collect()
    }),
    ("SELECT cat, n, id, price FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY cat ORDER BY price DESC) AS n FROM items WHERE cat IS NOT NULL) WHERE n <= 3", |input| {
        most_expensive(input.groups(), 3).into_iter().map(|(n, it)| vec![it.cat, n, Some(it.id), it.price]).collect()
    }),
    ("SELECT cat, id FROM (SELECT id, cat, ROW_NUMBER() OVER (PARTITION BY cat ORDER BY price DESC) AS n FROM items WHERE cat IS NOT NULL) WHERE n = 1 AND id > 1", |input| {
        most_expensive(input.groups(), 1).into_iter().filter(|(_, it)| it.id > 1).map(|(_, it)| vec![it.cat, Some(it.id)]).collect()
    }),
    ("SELECT n, id FROM (SELECT id, ROW_NUMBER() OVER (ORDER BY price NULLS FIRST, cat) AS n FROM items) WHERE n BETWEEN 2 AND 4", |input| {
        let all = input.items.values().collect();
        first(all, 4, |it| (it.price, it.cat.is_none(), it.cat, it.id)).into_iter().skip(1).map(|(n, it)| vec![n, Some(it.id)]).collect()
    }),
    ("SELECT id, price FROM (SELECT id, price, ROW_NUMBER() OVER (PARTITION BY id ORDER BY ROWTIME DESC) AS n FROM sales) WHERE n < 2", |input| {
        let mut sales = input.sales.clone();
        sales.sort_by_key(|(_, time, _)| *time);
        let latest: BTreeMap<_, _> = sales.iter().map(|(sale, ..)| (sale.id, sale.price)).collect();
        latest.into_iter().map(|(id, price)| vec![Some(id), price]).collect()
    }),
    ("SELECT cat, n, price FROM (SELECT cat, price, ROW_NUMBER() OVER (PARTITION BY cat ORDER BY price) AS n
        FROM (SELECT cat, EXPLODE(ARRAY[price, price]) AS price FROM sales WHERE cat IS NOT NULL AND price IS NOT NULL)) WHERE n <= 3", |input| {
        let rows = |(cat, sales): (i64, Vec<Item>)| {
            let twice = prices(&sales).flat_map(|price| [price; 2]).collect();
            first(twice, 3, |price| *price).into_iter().map(move |(n, price)| vec![Some(cat), n, Some(price)])
        };
        input.sold().into_iter().flat_map(rows).collect()
    }),
    ("SELECT n, cat, sold FROM (SELECT cat, COUNT(*) AS sold, ROW_NUMBER() OVER (ORDER BY COUNT(*) DESC) AS n FROM sales WHERE cat IS NOT NULL GROUP BY cat) WHERE n <= 2", |input| {
        let counts = input.sold().into_iter().map(|(cat, sales)| (sales.len() as i64, cat)).collect();
        first(counts, 2, |it| Reverse(*it)).into_iter().map(|(n, (sold, cat))| vec![n, Some(cat), Some(sold)]).collect()
    }),
    ("WITH ranked AS (SELECT cat, id, ROW_NUMBER() OVER (PARTITION BY cat ORDER BY price DESC) AS n FROM items WHERE cat IS NOT NULL)
        SELECT cat, SUM(id), MIN(id) FROM ranked WHERE n <= 2 GROUP BY cat HAVING COUNT(*) > 0", |input| {
        let top = by_cat(most_expensive(input.groups(), 2).into_iter().map(|(_, item)| item));
        let ids = |items: &[Item]| items.iter().map(|item| item.id).collect::<Vec<_>>();
        top.iter().map(|(cat, items)| vec![Some(*cat), Some(ids(items).iter().sum()), ids(items).into_iter().min()]).collect()
    }),
    ("WITH sizes AS (SELECT cat, COUNT(*) AS size FROM items WHERE cat IS NOT NULL GROUP BY cat)
        SELECT size, COUNT(*), MAX(cat) FROM sizes WHERE size > 0 GROUP BY size HAVING COUNT(*) > 0", |input| {
        let mut cats = BTreeMap::<_, Vec<_>>::new();
        input.groups().iter().for_each(|(cat, items)| cats.entry(items.len() as i64).or_default().push(*cat));
        cats.iter().map(|(size, cats)| vec![Some(*size), Some(cats.len() as i64), cats.last().copied()]).collect()
    }),
    ("SELECT c.cat, rate, top FROM cats c LEFT JOIN (SELECT cat, MAX(price) AS top FROM items GROUP BY cat) i ON c.cat = i.cat", |input| {
        let top = |cat| prices(input.groups().get(cat)?).max();
        input.rates.iter().map(|(cat, rate)| vec![Some(*cat), Some(*rate), top(cat)]).collect()
    }),
    ("SELECT s.cat, sold, rate FROM (SELECT cat, COUNT(*) AS sold FROM sales GROUP BY cat) s JOIN cats c ON s.cat = c.cat", |input| {
        let row = |(cat, sales): (i64, Vec<Item>)| Some(vec![Some(cat), Some(sales.len() as i64), Some(input.rate(Some(cat))?)]);
        input.sold().into_iter().filter_map(row).collect()
    }),
    ("SELECT id, sold FROM (SELECT id, cat + 0 AS kind FROM items WHERE id > 1) i JOIN (SELECT cat, COUNT(*) AS sold FROM sales GROUP BY cat) s ON kind = cat", |input| {
        let row = |item: &Item| Some(vec![Some(item.id), Some(input.sold().get(&item.cat?)?.len() as i64)]);
        input.items.values().filter(|item| item.id > 1).filter_map(row).collect()
    }),
    ("SELECT rate, n, id FROM (SELECT id, rate, ROW_NUMBER() OVER (PARTITION BY rate ORDER BY id) AS n FROM items i JOIN cats c ON i.cat = c.cat) WHERE n <= 2", |input| {
        let by_rate = by_cat(input.items.values().map(|item| Item { cat: input.rate(item.cat), ..*item }));
        by_rate.into_values().flat_map(|items| first(items, 2, |it| it.id)).map(|(n, it)| vec![it.cat, n, Some(it.id)]).collect()
    }),
    ("SELECT c.cat, size FROM cats c JOIN (SELECT cat, COUNT(*) AS size FROM items WHERE id < 4 GROUP BY cat) i ON c.cat = i.cat", |input| {
        let groups = by_cat(input.items.values().copied().filter(|item| item.id < 4));
        input.rates.keys().filter_map(|cat| Some(vec![Some(*cat), Some(groups.get(cat)?.len() as i64)])).collect()
    }),
    ("SELECT n, id FROM (SELECT id, ROW_NUMBER() OVER (ORDER BY COUNT(*), id) AS n FROM items GROUP BY id HAVING COUNT(*) < 2) WHERE n <= 3", |input| {
        first(input.items.keys().collect(), 3, |id| **id).into_iter().map(|(n, id)| vec![n, Some(*id)]).collect()
    }),
    ("WITH known AS (SELECT id, cat, price FROM sales WHERE cat IS NOT NULL), copied AS (SELECT * FROM known)
        SELECT cat, id, price FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY cat ORDER BY id / 5 DESC) AS n FROM copied) WHERE n = 1", |input| {
        // Among equal elements, `max_by_key` returns the last.
        let last = |sales: Vec<Item>| sales.into_iter().max_by_key(|sale| sale.id / 5);
        input.sold().into_values().filter_map(last).map(|it| vec![it.cat, Some(it.id), it.price]).collect()
    }),
    (LOOKUP, |input| {
        let joined = input.sales.iter().filter(|(sale, _, rate)| sale.id > 2 && *rate > Some(1));
        let groups = by_cat(joined.map(|(sale, _, rate)| Item { price: *rate, ..*sale }));
        groups.iter().map(|(cat, sales)| vec![Some(*cat), Some(2 * prices(sales).sum::<i64>())]).collect()
    }),
];

fn json(cell: Cell) -> String {
    cell.map_or("null".to_owned(), |number| number.to_string())
}

/// Changes the input at random, and returns the command that sends the change.
fn change(input: &mut Input, random: &mut Random, step: i64) -> String {
    let mut cell = |end| (!random.one_in(8)).then(|| random.below(end) as i64);
    let (cat, price) = (cell(3), cell(6).map(|price| price - 2));
    let item = Item { id: random.below(9) as i64, cat, price };
    let Item { id, .. } = item;
    let fields = format!(r#""cat":{},"price":{}"#, json(cat), json(price));
    let time = step / 3;

    match random.below(10) {
        0..4 => {
            input.items.insert(id, item);
            format!("send items {id} {{{fields}}} @{time}")
        }
        4 | 5 => {
            input.items.remove(&id);
            format!("send items {id} - @{time}")
        }
        6 => {
            let (cat, rate) = (id % 3, random.below(4) as i64);
            input.rates.insert(cat, rate);
            input.rates.retain(|_, rate| *rate > 0);
            let value = if rate > 0 { format!(r#"{{"rate":{rate}}}"#) } else { "-".to_owned() };
            format!("send cats {cat} {value} @{time}")
        }
        _ => {
            input.sales.push((item, time, input.rate(cat)));
            format!(r#"send sales - {{"id":{id},{fields}}} @{time}"#)
        }
    }
}

fn sorted(mut rows: Rows) -> Rows {
    rows.sort();
    rows
}

fn cells(line: &str) -> Vec<Cell> {
    line.split(" | ").map(|cell| cell.parse().ok()).collect()
}

fn selected(session: &mut Session, query: &str) -> Rows {
    let lines = session.run(&format!("{query};"));
    assert!(!lines[0].starts_with("error"), "{lines:?}");
    sorted(lines[1..].iter().map(|line| cells(line)).collect())
}

/// The rows that pull queries get. A line has the form `T: K=1 => V=2 @0`.
fn stored(session: &mut Session) -> Rows {
    let row = |line: &String| {
        let columns = line.split(' ').filter_map(|word| word.split_once('='));
        columns.filter(|(name, _)| !name.is_empty()).map(|(_, cell)| cell.parse().ok()).collect()
    };
    sorted(session.run("store T").iter().map(row).collect())
}

/// Applies the updates of a push query, whose first `key_count` columns are the key.
fn follow(table: &mut BTreeMap<Vec<Cell>, Vec<Cell>>, lines: &[String], key_count: usize) {
    for update in lines.iter().filter_map(|line| line.strip_prefix("push: ")) {
        let row = cells(update.trim_end_matches(" (tombstone)"));
        if update.ends_with("(tombstone)") {
            table.remove(&row[..key_count]);
        } else {
            table.insert(row[..key_count].to_vec(), row);
        }
    }
}

#[test]
fn topic_store_push_query_and_history_query_equal_a_batch_evaluation() {
    for (query, evaluate) in CASES {
        let mut rows_seen = 0;
        for seed in seeds(3) {
            let (random, mut input) = (&mut Random::new(seed), Input::default());
            let mut session = Session::new();
            let created = session.run(&format!("{SETUP} CREATE TABLE t AS {query};"));
            assert_eq!(created, ["Created query with ID CTAS_T_0"], "{query}");
            session.run(&format!("{query} EMIT CHANGES;"));
            let key_count = session.run("columns T")[0].matches(" KEY").count();
            let mut pushed = BTreeMap::new();

            for step in 1..=90 {
                follow(&mut pushed, &session.run(&change(&mut input, random, step)), key_count);
                if step % 30 > 0 {
                    continue;
                }

                let expected = sorted(evaluate(&input));
                let context = format!("seed {seed}, step {step}: {query}");
                assert_eq!(selected(&mut session, "SELECT * FROM t"), expected, "topic, {context}");
                assert_eq!(sorted(pushed.values().cloned().collect()), expected, "push, {context}");
                if !expected.is_empty() {
                    assert_eq!(stored(&mut session), expected, "store, {context}");
                }
                if *query != LOOKUP {
                    assert_eq!(selected(&mut session, query), expected, "history, {context}");
                }
                rows_seen += expected.len();
                session.run("restart");
            }
        }
        assert!(rows_seen > 0, "{query}");
    }
}
