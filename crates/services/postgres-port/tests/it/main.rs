//! Generated statements and values must be handled or refused, without a panic.
//! `conformance/services/postgres-port` compares the results with PostgreSQL's.

mod grammar;
mod subscribe;
mod tools;

use std::cell::RefCell;

use headwater_postgres_port::system::{Database, Index, Relation, Session};
use headwater_postgres_port::{
    Column, Command, Format, Query, Result, Type, parameter, split, state, write_row,
};
use headwater_sql::Value;
use headwater_sql::ast::Direction;
use headwater_sql::limits::MAX_VIEW_NESTING as MAX_NESTING;
use headwater_sql::postgres::from_text;
use headwater_testkit::{Random, seeds};

/// Two tables, of which only `orders` has columns that may be read.
struct Shop;

impl Database for Shop {
    fn relations(&self) -> Result<Vec<Relation>> {
        let table = |name: &str| Relation {
            schema: "public".into(),
            name: name.into(),
            is_view: false,
            is_visible: true,
            indexes: Vec::new(),
        };
        let column = |name: &str, descending| {
            (name.to_owned(), Direction { descending, nulls_first: descending })
        };
        let columns = vec![column("note", true), column("id", false)];
        let indexes = vec![
            Index::primary_key("orders", ["id".to_owned()]),
            Index { name: "by_note".into(), columns, is_unique: false, is_primary: false },
        ];
        Ok(vec![Relation { indexes, ..table("orders") }, table("Odd name")])
    }

    fn columns(&self, relation: &Relation) -> Result<Vec<Column>> {
        let columns = [Column::new("id", Type::INT4), Column::new("note", Type::TEXT)];
        Ok(columns.into_iter().filter(|_| relation.name == "orders").collect())
    }

    fn definition(&self, _: &Relation) -> Result<Option<String>> {
        Ok(None)
    }

    fn may_read(&self, relation: &Relation) -> Result<bool> {
        Ok(relation.name == "orders")
    }
}

/// Runs the statements that read the system catalogs. Returns the number of their rows.
fn run(text: &str) -> Result<usize> {
    Ok(results(text)?.iter().map(|(_, rows)| rows.len()).sum())
}

/// The columns and rows of a query.
type Answer = (Vec<Column>, Vec<Vec<Value>>);

fn results(text: &str) -> Result<Vec<Answer>> {
    let settings = RefCell::default();
    let session = Session {
        database: &Shop,
        database_name: "shop",
        user: "ann",
        process_id: 1,
        now_ms: 0,
        settings: &settings,
    };

    let mut answers = Vec::new();
    for statement in split(text)? {
        let (Command::Query(Query::System(query)), parameters) = Command::parse(statement)? else {
            continue;
        };
        let declared = vec![Type::UNSPECIFIED; parameters];
        let (described, _) = query.describe(&session, &declared)?;
        let (columns, rows) = query.run(&session, &declared, &[])?;
        assert_eq!(described, columns, "{statement}");

        for (row, format) in rows.iter().zip([Format::Text, Format::Binary].into_iter().cycle()) {
            let written =
                write_row(row, &columns, &vec![format; columns.len()], "UTC", &mut Vec::new());
            assert!(!written.is_err_and(|it| it.state == state::INTERNAL_ERROR), "{statement}");
        }
        answers.push((columns, rows));
    }
    Ok(answers)
}

fn expression(random: &mut Random, depth: usize) -> String {
    #[rustfmt::skip]
    const OPERANDS: &[&str] = &[
        "n.oid", "n.nspname", "n.nspacl", "1", "0", "-2147483648", "9223372036854775807", "NULL", "true", "'orders'", "'1'", "''", "'{1,2}'",
        "'('", "$1", "now()", "current_schemas(true)", "ARRAY[1, NULL]", "count(*)", "row_number() OVER (ORDER BY n.oid)",
    ];
    #[rustfmt::skip]
    const FORMS: &[&str] = &[
        "# = #", "# < #", "# AND #", "# OR #", "NOT #", "# + #", "# / #", "# >> #", "# || #", "# ~ #", "# LIKE #", "# IN (#, #)", "# = ANY(#)",
        "# BETWEEN # AND #", "# IS NULL", "# IS DISTINCT FROM #", "#::text", "#::int2", "#::regclass", "#::regtype", "#::float8", "#::bool",
        "#::text[]", "#::oid[]", "#::json", "#::\"char\"", "#[#]", "#.x", "CASE WHEN # THEN # ELSE # END", "coalesce(#, #)", "nullif(#, #)",
        "ARRAY[#, #]", "(SELECT #)", "ARRAY(SELECT # UNION SELECT #)", "EXISTS (SELECT FROM pg_am WHERE #)", "unnest(#)", "max(#)", "sum(#)",
        "string_agg(#, #)", "array_agg(# ORDER BY #)", "format_type(#, #)", "substr(#, #, #)", "replace(#, #, #)", "array_to_string(#, #)",
        "array_upper(#, #)", "has_table_privilege(#, #)", "json_build_object(#, #)", "generate_subscripts(#, #)", "_pg_expandarray(#)",
        "-#", "# IS TRUE", "# NOT LIKE ALL(#)", "# IN (SELECT #)", "#[#:#]", "(#, #)", "# ^ #", "mode() WITHIN GROUP (ORDER BY #)", "\"+\"(#)",
    ];
    if depth == 0 || random.one_in(4) {
        return (*random.pick(OPERANDS)).to_owned();
    }

    let mut parts = random.pick(FORMS).split('#');
    let first = parts.next().expect("a split has a first part").to_owned();
    parts.fold(first, |text, part| format!("{text}({}){part}", expression(random, depth - 1)))
}

#[test]
fn generated_queries_of_the_catalogs_run_or_are_refused() {
    let clauses = ["WHERE", "ORDER BY", "GROUP BY", "HAVING", "LIMIT", "LEFT JOIN pg_roles ON"];
    let (mut count, mut answered) = (0, 0);
    for seed in seeds(3_000) {
        let mut random = Random::new(seed);
        let mut text = format!("SELECT {} FROM pg_namespace n", expression(&mut random, 3));
        if random.one_in(2) {
            text = format!("{text} {} {}", random.pick(&clauses), expression(&mut random, 2));
        }

        eprintln!("seed {seed}: {text}");
        count += 1;
        answered += usize::from(run(&text).is_ok());
    }
    assert!(count < 100 || answered > count / 10, "only {answered} of {count} queries have run");
}

#[test]
fn damaged_statements_are_parsed_or_refused() {
    const STATEMENTS: &[&str] = &[
        "BEGIN ISOLATION LEVEL REPEATABLE READ, READ ONLY; SET LOCAL x.y TO -1, E'a\\'ü'; ROLLBACK TO s",
        "COPY (SELECT $1, $ü$;$ü$ /* /* */ */) TO STDOUT WITH (FORMAT csv, HEADER, NULL 'ü') -- ü",
        "DECLARE \"c\"\"\" BINARY CURSOR WITH HOLD FOR SELECT version(); FETCH FORWARD 10 FROM c",
        "SELECT a.* FROM pg_class c, (pg_am m CROSS JOIN pg_attribute a) WHERE c.oid OPERATOR(pg_catalog.=) 1",
        "WITH RECURSIVE r(n) AS (VALUES (1) UNION SELECT n FROM r) SELECT n, user FROM r ORDER BY 1",
    ];
    for seed in seeds(3_000) {
        let mut random = Random::new(seed);
        let mut letters = Vec::from_iter(random.pick(STATEMENTS).chars());
        for _ in 0..=random.below(3) {
            let (at, letter) = (random.below(letters.len()), *random.pick(&letters));
            match random.below(3) {
                0 => letters.insert(at, letter),
                1 => letters[at] = letter,
                _ => letters.truncate(at.max(1)),
            }
        }

        let text = String::from_iter(letters);
        assert!(!run(&text).is_err_and(|it| it.state == state::INTERNAL_ERROR), "seed {seed}");
    }
}

#[test]
fn deep_and_endless_queries_are_refused() {
    for depth in [MAX_NESTING - 2, 10_000] {
        for (before, after) in
            [("(", ")"), ("NOT ", ""), ("(SELECT ", ")"), ("", " = true"), ("", "::bool")]
        {
            let text = format!(
                "SELECT {}true{} FROM pg_database",
                before.repeat(depth),
                after.repeat(depth)
            );
            let is_refused = run(&text).is_err_and(|it| it.state == state::STATEMENT_TOO_COMPLEX);
            assert!(is_refused || depth < MAX_NESTING && run(&text) == Ok(1), "{before}{after}");
        }
    }

    let doubling =
        "WITH RECURSIVE r(t) AS (SELECT version() UNION ALL SELECT t || t FROM r) SELECT 1 FROM r";
    assert_eq!(run(doubling).unwrap_err().state, state::PROGRAM_LIMIT_EXCEEDED);
}

#[test]
fn a_binary_parameter_is_refused_or_has_the_value_that_was_sent() {
    let types = [
        (Type::INT4, 4),
        (Type::INT8, 8),
        (Type::UUID, 16),
        (Type::DATE, 4),
        (Type::TIME, 8),
        (Type::TIMESTAMPTZ, 8),
        (Type::INTERVAL, 16),
        (Type::NUMERIC, 10),
        (Type(1007), 28),
    ];
    for seed in seeds(20_000) {
        let mut random = Random::new(seed);
        let &(ty, length) = random.pick(&types);
        let byte = |_| *random.pick(&[0, 0, 0, 0, 1, 23, 0x7f, 0x80, 0xff]);
        let sent = Vec::from_iter((0..length).map(byte));
        let Ok(read) = parameter(Some(&sent), Format::Binary, ty, ty) else { continue };

        // These two have several encodings of one value.
        let text = read.text.unwrap();
        let value = match ty {
            Type::NUMERIC | Type(1007) => continue,
            Type::INT4 | Type::INT8 => from_text(&text, &read.ty.unwrap()).unwrap(),
            _ => Value::from(text),
        };
        let mut written = Vec::new();
        if write_row(&[value], &[Column::new("", ty)], &[Format::Binary], "UTC", &mut written)
            .is_ok()
        {
            assert_eq!(written[4..], sent, "seed {seed}");
        }
    }
}
