//! Compares results with PostgreSQL's.
//!
//! `HEADWATER_POSTGRES` is the URL of a database with the locale C.UTF-8, which `psql` then asks.
//! Without it, the results are compared with digests of PostgreSQL's, which `UPDATE=1` records.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;

use bigdecimal::BigDecimal;
use headwater_sql::{Field, PostgresType, Type, read_json};
use headwater_testkit::TempDir;
use md5::{Digest as _, Md5};
use serde_json::value::RawValue;

/// `answer` gives a query's column types and then the rows that satisfy each condition, with tabs
/// between them. `FAILED` stands for the rows of a condition that raises an error.
const PRELUDE: &str = "
SET timezone = 'UTC';
SET jit = off;
CREATE FUNCTION pg_temp.answer(query text, conditions text[]) RETURNS text LANGUAGE plpgsql AS $$
DECLARE result text; found text; condition text;
BEGIN
  EXECUTE 'CREATE TEMP VIEW v AS ' || query;
  SELECT string_agg(replace(typname, 'timestamptz', 'timestamp'), ' ' ORDER BY attnum) INTO result
    FROM pg_attribute JOIN pg_type ON oid = atttypid WHERE attrelid = 'v'::regclass;
  result := replace(replace(result, 'varchar', 'text'), 'int2', 'int4');
  FOREACH condition IN ARRAY conditions LOOP
    BEGIN
      EXECUTE 'SELECT string_agg(to_json(v.*)::text, chr(9)) FROM v WHERE ' || condition INTO found;
    EXCEPTION WHEN data_exception OR cardinality_violation OR program_limit_exceeded THEN
      found := 'FAILED';
    END;
    result := concat_ws(chr(9), result, found);
  END LOOP;
  DROP VIEW v;
  RETURN result;
EXCEPTION WHEN OTHERS THEN RETURN SQLERRM;
END $$;
";

pub const FAILED: &str = "FAILED";
/// Marks a group of questions whose last digits may differ.
pub const APPROXIMATELY: char = '≈';

struct Question {
    /// The line of the recording that includes this question.
    group: String,
    query: String,
    columns: Vec<Field>,
    found: Vec<String>,
}

#[derive(Default)]
pub struct Oracle {
    script: String,
    questions: Vec<Question>,
}

pub fn database() -> Option<String> {
    std::env::var("HEADWATER_POSTGRES").ok()
}

fn type_name(ty: &Type) -> String {
    match ty {
        Type::Boolean => "bool",
        Type::Integer => "int4",
        Type::BigInt => "int8",
        Type::Double => "float8",
        Type::Decimal { .. } => "numeric",
        Type::String => "text",
        Type::Bytes => "bytea",
        Type::Array(item) => return format!("_{}", type_name(item)),
        Type::Postgres(PostgresType::Real) => "float4",
        Type::Postgres(PostgresType::TimestampTz) => "timestamp",
        _ => ty.base_name(),
    }
    .to_lowercase()
}

/// One spelling for the JSON of a value in a view's topic and in PostgreSQL.
fn normalized(json: &str, ty: &Type) -> String {
    let text = json.trim_matches('"');
    match ty {
        _ if json == "null" => json.to_owned(),
        Type::Postgres(PostgresType::Char | PostgresType::MysqlEnum) => {
            normalized(json, &Type::String)
        }
        Type::Decimal { scale, .. } if let Ok(number) = text.parse::<BigDecimal>() => {
            // The last digits of a quotient may differ, and only that has such a scale.
            if *scale >= 20 { number.round(14) } else { number }.normalized().to_plain_string()
        }
        Type::Time | Type::Postgres(PostgresType::Interval) => text.to_owned(),
        // A view's topic has a JSONB inside a string.
        Type::Postgres(PostgresType::Jsonb) => {
            serde_json::from_str::<String>(json).map_or(json.to_owned(), |it| normalized(&it, ty))
        }
        Type::Double | Type::Postgres(PostgresType::Real) => {
            format!("{:e}", text.parse::<f64>().expect("a double") + 0.0)
        }
        Type::Timestamp | Type::Postgres(_) => {
            let text = text.trim_end_matches('Z').trim_end_matches("+00:00");
            let (seconds, fraction) = text.split_once('.').unwrap_or((text, ""));
            format!("{seconds}.{fraction:0<6}")
        }
        Type::Bytes if let Some(digits) = text.strip_prefix(r"\\x") => digits.to_owned(),
        _ => match &read_json(json, ty) {
            Ok(value) if let Some(bytes) = value.as_bytes() => {
                bytes.iter().map(|byte| format!("{byte:02x}")).collect()
            }
            Ok(value) => format!("'{}'", value.display(ty)),
            Err(_) => json.to_owned(),
        },
    }
}

pub fn sorted<'a>(rows: impl Iterator<Item = &'a str>, columns: &[Field]) -> Vec<String> {
    let normalize = |row: &str| {
        let values: BTreeMap<String, &RawValue> = serde_json::from_str(row).ok()?;
        let values = columns.iter().map(|Field { name, ty }| {
            Some(normalized(values.iter().find(|it| it.0.eq_ignore_ascii_case(name))?.1.get(), ty))
        });
        Some(values.collect::<Option<Vec<_>>>()?.join(" | "))
    };

    let mut rows: Vec<_> = rows.map(|row| normalize(row).unwrap_or(row.to_owned())).collect();
    rows.sort();
    rows
}

/// Rounds the numbers of normalized rows to significant digits.
pub fn rounded(rows: &[String], digits: usize) -> Vec<String> {
    let round = |value: &str| {
        value.parse::<f64>().map_or(value.to_owned(), |it| format!("{it:.*e}", digits - 1))
    };
    let mut rows = Vec::from_iter(
        rows.iter().map(|row| Vec::from_iter(row.split(" | ").map(round)).join(" | ")),
    );
    rows.sort();
    rows
}

impl Oracle {
    pub fn execute(&mut self, statement: &str) {
        self.script.extend([statement, ";\n"]);
    }

    pub fn create_table(&mut self, definition: &str) {
        let definition = definition.replace("DOUBLE", "FLOAT8").replace("BYTES", "BYTEA");
        self.execute(&format!("CREATE TEMP TABLE {definition}"));
    }

    pub fn insert(&mut self, table: &str, json: &str) {
        self.execute(&format!(
            "INSERT INTO {table} SELECT * FROM json_populate_record(NULL::{table}, $${json}$$)"
        ));
    }

    /// Applies a change of the generator, whose input `e` is a stream.
    pub fn change(&mut self, input: &str, id: usize, row: Option<&str>) {
        if input != "e" {
            self.execute(&format!("DELETE FROM {input} WHERE id = {id}"));
        }
        row.iter().for_each(|row| self.insert(input, &row.replace("////", r"\\xffffff")));
    }

    /// Notes that a query must have these columns and rows after the statements so far.
    pub fn expect(
        &mut self,
        group: &str,
        query: &str,
        conditions: &[String],
        columns: &[Field],
        rows: &[String],
    ) {
        self.execute(&format!(
            "SELECT pg_temp.answer($q${query}$q$, '{{{}}}')",
            conditions.join(",")
        ));

        let types = Vec::from_iter(columns.iter().map(|it| type_name(&it.ty))).join(" ");
        let found = sorted(rows.iter().chain([&types]).map(String::as_str), columns);
        let (group, query) = (group.to_owned(), query.to_owned());
        self.questions.push(Question { group, query, columns: columns.to_vec(), found });
    }

    pub fn check(&self, recording: &str) {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("testdata/views").join(recording);
        if let Some(url) = database() {
            self.ask(&url);
            if std::env::var_os("UPDATE").is_some() {
                std::fs::write(path, self.digests().join("\n") + "\n").expect("a writable file");
            }
            return;
        }

        let recorded = std::fs::read_to_string(path).expect("a recording");
        let digests = self.digests();
        for (found, recorded) in digests.iter().zip(recorded.lines()) {
            assert_eq!(found, recorded, "set HEADWATER_POSTGRES to see the rows");
        }
        assert_eq!(digests.len(), recorded.lines().count());
    }

    /// For each group, the digest of its results and the number of its questions.
    fn digests(&self) -> Vec<String> {
        let line = |group: &[Question]| {
            let results = Vec::from_iter(group.iter().map(|it| it.found.join("\t"))).join("\n");
            let digest = u128::from_be_bytes(Md5::digest(results).into()) as u64;
            format!("{digest:016x} {:3} {}", group.len(), group[0].group)
        };
        self.questions.chunk_by(|a, b| a.group == b.group).map(line).collect()
    }

    fn ask(&self, url: &str) {
        let directory = TempDir::new("views");
        let script = directory.join("questions.sql");
        std::fs::write(&script, [PRELUDE, &self.script].concat()).expect("a writable file");
        let mut psql = Command::new("psql");
        psql.args([url, "-qAtX", "-v", "ON_ERROR_STOP=1", "-f"]).arg(script);
        let output = psql.output().expect("psql is installed");
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));

        let answers = String::from_utf8(output.stdout).expect("UTF-8");
        assert_eq!(answers.lines().count(), self.questions.len());
        let mut differences = Vec::new();
        for (Question { group, query, columns, found }, answer) in
            self.questions.iter().zip(answers.lines())
        {
            let (mut missing, mut extra) = (sorted(answer.split('\t'), columns), found.clone());
            if group.contains(APPROXIMATELY) {
                (missing, extra) = (rounded(&missing, 13), rounded(&extra, 13));
            }
            extra.retain(|row| missing.binary_search(row).map(|at| missing.remove(at)).is_err());
            if !missing.is_empty() || !extra.is_empty() {
                differences
                    .push(format!("{group}: {query}\n  missing {missing:?}\n  extra {extra:?}"));
            }
        }
        assert!(differences.is_empty(), "{}", differences.join("\n"));
    }
}
