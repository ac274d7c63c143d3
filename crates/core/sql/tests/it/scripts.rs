//! Runs the SQL scripts in `testdata`, which contain statements and their expected output.
//!
//! After each command the new records of all sinks, the new rows of push queries and the new
//! entries of the processing log are shown. Besides SQL there are commands in lower case, one a
//! line:
//!
//! - `send TOPIC KEY VALUE [@TIME] [#HEADER=TEXT]`, with `-` for null and `_` for a space;
//!   `topic NAME PARTITIONS`; `print TOPIC`
//! - `schema SUBJECT TYPE TEXT`; `set PROPERTY VALUE`; `memory BYTES`; `close` for the push
//!   queries; `restart` for the others
//! - `columns SOURCE`; `store TABLE` for the rows that pull queries get; `bounds SELECT …`;
//!   `parse STATEMENT`
//! - `encode TOPIC JSON` for a record with the topic's latest schema; `warnings` for those counted
//!   since the last time
//! - `notices` for the warnings of statements since the last time; `wait MS` to advance the clock
//! - `strict` for the default policy, under which an unusable record fails its query
//! - `apply JSON` for a stored command, and `topics QUERY` for the topics that a query has written

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::atomic::Ordering;

use headwater_schema::{Schema, SchemaId, SchemaType};
use headwater_sql::ast::Statement;
use headwater_sql::{
    Collection, ColumnRole, Error, JsonStyle, KeyWindow, Next, Planned, RecordReader, Run, Select,
    Value, describe_bytes, parse, split, write_json,
};
use headwater_testkit::script;
use headwater_topology::{InputRecord, Part, RawRecord, Window};

use crate::world::{Outcome, World};

pub struct Session {
    pub world: World,
    /// The running push queries, each with the number of records that it has read from each input.
    pushes: Vec<(Box<Select>, Run, Vec<usize>)>,
    shown: BTreeMap<String, usize>,
    max_bytes: usize,
}

fn json(value: &Value, ty: &headwater_sql::Type) -> String {
    let mut out = Vec::new();
    write_json(value, ty, JsonStyle::Result, &mut out);
    String::from_utf8(out).expect("JSON is UTF-8")
}

fn rows(select: &Select, run: &mut Run) -> Vec<String> {
    let lines = run.take_rows().into_iter().map(|row| {
        let cells: Vec<String> = row
            .values
            .iter()
            .zip(&select.columns)
            .map(|(value, column)| json(value, &column.ty))
            .collect();
        format!("{}{}", cells.join(" | "), if row.tombstone { " (tombstone)" } else { "" })
    });
    lines.collect()
}

/// Feeds a topic's records from index `from` to a query, assigning them to partitions round-robin.
fn feed(
    world: &World,
    select: &Select,
    run: &mut Run,
    input: usize,
    from: usize,
) -> Result<usize, Error> {
    let topic = &world.topics[&select.inputs[input].source.topic];
    let partitions = topic.partitions.max(1) as usize;
    for (index, RawRecord { key, value, timestamp, headers }) in
        topic.records.iter().enumerate().skip(from)
    {
        let offset = (index / partitions) as i64;
        let key = key.as_deref();
        let value = value.as_deref();
        run.feed(
            input,
            (index % partitions) as i32,
            InputRecord { offset, timestamp: *timestamp, key, value, headers: headers.clone() },
        )?;
    }
    Ok(topic.records.len())
}

impl Session {
    pub fn new() -> Session {
        Session {
            world: World::new(),
            pushes: Vec::new(),
            shown: BTreeMap::new(),
            max_bytes: 1 << 20,
        }
    }

    pub fn run(&mut self, commands: &str) -> Vec<String> {
        let mut lines = Vec::new();
        let is_sql = commands.starts_with(|first: char| !first.is_lowercase());
        for command in if is_sql { split(commands) } else { commands.lines().collect() } {
            match if is_sql { self.statement(command) } else { self.command(command) } {
                Ok(printed) => lines.extend(printed.into_iter().filter(|line| !line.is_empty())),
                Err(error) => lines.extend(
                    format!("error: {error}\n{}", error.excerpt(command).unwrap_or_default())
                        .lines()
                        .map(str::to_owned),
                ),
            }
            lines.extend(self.take_new_output());
        }
        lines
    }

    fn statement(&mut self, text: &str) -> Result<Vec<String>, Error> {
        if let Statement::Explain(_) = parse(text, &self.world.catalog)? {
            let plan = match self.world.plan(&text["EXPLAIN".len()..])? {
                Planned::Select(select) => select.to_string(),
                Planned::Command(prepared) => {
                    format!(
                        "{}{:?}",
                        prepared.command.query().expect("a query").plan,
                        prepared.create_topic
                    )
                }
                other => panic!("{other:?}"),
            };
            return Ok(plan.lines().map(str::to_owned).collect());
        }

        let select = match self.world.execute(text)? {
            Outcome::Message(message) => {
                return Ok(vec![message]
                    .into_iter()
                    .filter(|it| !it.ends_with(" created"))
                    .collect());
            }
            Outcome::Select(select) => select,
        };

        let mut run = Run::new(&select, &self.world.host, self.max_bytes)?;
        let mut lines = vec![
            select
                .columns
                .iter()
                .map(|it| format!("{} {}", it.name, it.ty))
                .collect::<Vec<_>>()
                .join(" | "),
        ];
        if select.is_push {
            let positions = vec![0; select.inputs.len()];
            self.pushes.push((select, run, positions));
            return Ok(lines);
        }

        while let next = run.advance()?
            && next != Next::End
        {
            if let Next::Read(input) = next {
                feed(&self.world, &select, &mut run, input, 0)?;
            }
        }
        lines.extend(rows(&select, &mut run));
        assert!(run.is_done());
        Ok(lines)
    }

    fn command(&mut self, line: &str) -> Result<Vec<String>, Error> {
        let (word, rest) = line.split_once(' ').unwrap_or((line, ""));
        let words: Vec<&str> = rest.split(' ').collect();

        match word {
            "send" => {
                let bytes = |word: &str| (word != "-").then(|| word.replace('_', " ").into_bytes());
                let timestamp = words[3..]
                    .iter()
                    .find_map(|word| word.strip_prefix('@')?.parse().ok())
                    .unwrap_or(0);
                let headers =
                    words[3..].iter().filter_map(|word| word.strip_prefix('#')?.split_once('='));
                let headers =
                    headers.map(|(name, value)| (name.to_owned(), bytes(value))).collect();
                self.world.produce(
                    words[0],
                    RawRecord { key: bytes(words[1]), value: bytes(words[2]), timestamp, headers },
                )?;
            }
            "schema" => {
                let schema = Schema::parse(
                    SchemaType::from_name(words[1]).expect("a type"),
                    &words[2..].join(" "),
                    &[],
                )
                .expect("a schema");
                return Ok(vec![format!(
                    "id {}",
                    self.world.registry.add(words[0], None, &schema)?
                )]);
            }
            "encode" => self.encode(words[0], &words[1..].join(" "))?,
            "warnings" => return Ok(self.take_warnings()),
            "notices" => return Ok(self.take_notices()),
            "wait" => self.advance_clock(rest.parse().expect("a number")),
            "memory" => self.max_bytes = rest.parse().expect("a number"),
            "topics" => return Ok(self.world.queries[rest].driver.produced_topics()),
            "parse" => {
                let tree = format!("{:?}", parse(rest, &self.world.catalog)?);
                return Ok(vec![
                    regex::Regex::new(r", position: Position \{.*?\}")
                        .expect("valid")
                        .replace_all(&tree, "")
                        .into(),
                ]);
            }
            "apply" => self.world.apply(rest)?,
            "topic" => {
                self.world.topics.entry(words[0].to_owned()).or_default().partitions =
                    words[1].parse().expect("a number")
            }
            "set" => drop(self.world.properties.insert(words[0].to_owned(), words[1].to_owned())),
            "strict" => self.world.registry.is_strict.store(true, Ordering::Relaxed),
            "close" => self.pushes.clear(),
            "restart" => self
                .world
                .queries
                .values_mut()
                .for_each(|query| query.driver.restart().expect("it restores")),
            "print" => {
                let show = |bytes: &Option<Vec<u8>>| {
                    bytes
                        .as_ref()
                        .map(|bytes| describe_bytes(words[0], Part::Value, bytes, &self.world.host))
                };
                let text = |bytes| {
                    show(bytes)
                        .map_or("null".to_owned(), |(format, text)| format!("{format} {text}"))
                };
                return Ok(self.world.topics[rest]
                    .records
                    .iter()
                    .map(|it| format!("{} => {}", text(&it.key), text(&it.value)))
                    .collect());
            }
            "columns" => {
                let columns = self.world.catalog.require(rest)?.columns.iter();
                let column = |it: &headwater_sql::Column| {
                    format!(
                        "{} {}{}",
                        it.name,
                        it.ty,
                        if it.role == ColumnRole::Key { " KEY" } else { "" }
                    )
                };
                return Ok(vec![columns.map(column).collect::<Vec<_>>().join(", ")]);
            }
            "bounds" => {
                let Planned::Select(select) = self.world.plan(rest)? else {
                    panic!("not a SELECT")
                };
                let open = |text: String| {
                    text.replace(&i64::MIN.to_string(), "").replace(&format!("={}", i64::MAX), "")
                };
                return Ok(select
                    .inputs
                    .iter()
                    .map(|input| open(format!("{:?}", input.bounds)))
                    .collect());
            }
            "store" => return Ok(self.stored_rows(rest)),
            _ => panic!("there is no command {word}"),
        }

        Ok(Vec::new())
    }

    fn encode(&mut self, topic: &str, json: &str) -> Result<(), Error> {
        let latest = self.world.host.latest_schema(&format!("{topic}-value"))?;
        let (id, schema) = latest.expect("a registered schema");
        let codec = schema.codec().expect("a codec");
        let mut value = codec.prefix(SchemaId::Id(id));
        codec.from_json(json, &mut value).expect("the record fits its schema");
        let record = RawRecord { key: None, value: Some(value), timestamp: 0, headers: Vec::new() };
        self.world.produce(topic, record)
    }

    fn take_notices(&self) -> Vec<String> {
        std::mem::take(&mut *self.world.registry.notices.lock().expect("not poisoned"))
    }

    fn advance_clock(&self, ms: i64) {
        self.world.registry.later_ms.fetch_add(ms, Ordering::Relaxed);
    }

    pub fn take_warnings(&self) -> Vec<String> {
        let counts =
            std::mem::take(&mut *self.world.registry.warnings.lock().expect("not poisoned"));
        counts.iter().map(|(message, count)| format!("{count} × {message}")).collect()
    }

    /// The rows that pull queries get from a table's store, which is read here through its
    /// changelog.
    fn stored_rows(&self, name: &str) -> Vec<String> {
        let source = self.world.catalog.require(name).expect("a table");
        let query = self.world.catalog.materializer(name).expect("a query");
        let running = &self.world.queries[&query.id];
        let Some(table) = &running.table else { return vec!["no store".to_owned()] };
        let changelog = &running.changelogs[&format!("app-{}-changelog", table.name())];
        let last: BTreeMap<_, _> = changelog
            .iter()
            .map(|record| (record.key.as_deref().expect("a key"), record))
            .collect();
        let records = last.into_iter().filter_map(|(key, record)| {
            // Strip the 4-byte sequence number that follows the window start in the changelog keys
            // of fixed-size windows.
            let sequence_bytes = source.window.and_then(KeyWindow::size_ms).map_or(0, |_| 4);
            let (key, window) = split_window(source, &key[..key.len() - sequence_bytes]);
            let stored = table
                .record(key, window, record.value.as_ref()?, record.timestamp)
                .expect("readable")?;
            let columns = RecordReader::new(source, &self.world.host)
                .expect("a reader")
                .read(Part::Key, split_window(source, stored.key.as_ref()?).0);
            assert_eq!(table.key(&columns.expect("a key")).as_deref(), Ok(key));
            Some(self.record(source, &stored))
        });
        records.collect()
    }

    fn record(&self, source: &Collection, record: &RawRecord) -> String {
        let reader = RecordReader::new(source, &self.world.host).expect("a reader");
        let part = |part, bytes: Option<&[u8]>| {
            let Some(bytes) = bytes else { return "null".to_owned() };
            let row = reader.read(part, bytes).expect("the sink is readable");
            row.iter()
                .zip(source.fields(part))
                .map(|(value, it)| format!("{}={}", it.name, json(value, &it.ty)))
                .collect::<Vec<_>>()
                .join(" ")
        };
        let (key, window) = record.key.as_deref().map(|key| split_window(source, key)).unzip();
        let window = window
            .flatten()
            .map_or(String::new(), |window| format!(" [{}, {}]", window.start, window.end));
        format!(
            "{}: {}{window} => {} @{}",
            source.name,
            part(Part::Key, key),
            part(Part::Value, record.value.as_deref()),
            record.timestamp
        )
    }

    fn take_new_output(&mut self) -> Vec<String> {
        let mut lines = Vec::new();
        for source in self
            .world
            .catalog
            .collections()
            .filter(|source| self.world.catalog.writers(&source.name).next().is_some())
        {
            let records = &self.world.topics[&source.topic].records;
            let from = self.shown.insert(source.topic.clone(), records.len()).unwrap_or(0);
            lines.extend(
                records[from.min(records.len())..].iter().map(|record| self.record(source, record)),
            );
        }

        self.pushes.retain_mut(|(select, run, positions)| {
            let fed = (0..positions.len()).try_for_each(|input| {
                feed(&self.world, select, run, input, positions[input])
                    .map(|end| positions[input] = end)
            });
            lines.extend(rows(select, run).into_iter().map(|row| format!("push: {row}")));
            lines.extend(
                fed.as_ref()
                    .err()
                    .map(|error| format!("push: error: {error}"))
                    .or(run.is_done().then(|| "push: done".to_owned())),
            );
            fed.is_ok() && !run.is_done()
        });

        lines.extend(
            self.world
                .registry
                .log
                .lock()
                .expect("not poisoned")
                .drain(..)
                .map(|entry| format!("log: {entry}")),
        );
        lines
    }
}

fn split_window<'a>(source: &Collection, key: &'a [u8]) -> (&'a [u8], Option<Window>) {
    let last = |bytes: &'a [u8]| {
        bytes
            .split_last_chunk()
            .map(|(rest, time)| (rest, i64::from_be_bytes(*time)))
            .expect("a window")
    };
    match source.window.map(KeyWindow::size_ms) {
        None => (key, None),
        Some(size_ms) => {
            let (rest, start) = last(key);
            let (key, end) = size_ms.map_or_else(|| last(rest), |size_ms| (rest, start + size_ms));
            (key, Some(Window { start, end }))
        }
    }
}

fn check(name: &str) {
    let mut session = Session::new();
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("testdata/{name}.txt"));
    script::check(&path, script::Format::Dashes, |commands| session.run(commands));
}

#[test]
fn statements() {
    check("statements");
}

#[test]
fn expressions() {
    check("expressions");
}

#[test]
fn streams() {
    check("streams");
}

#[test]
fn aggregates() {
    check("aggregates");
}

#[test]
fn joins() {
    check("joins");
}

#[test]
fn formats() {
    check("formats");
}

#[test]
fn schema_evolution() {
    check("evolution");
}

#[test]
fn connect_envelopes() {
    check("envelopes");
}

#[test]
fn everyday_sql() {
    check("everyday");
}

#[test]
fn subqueries_and_row_numbers() {
    check("nested");
}

#[test]
fn dialects() {
    check("dialects");
}

#[test]
fn counted_warnings() {
    check("warnings");
}

#[test]
fn error_policies() {
    check("policies");
}

#[test]
fn history() {
    check("history");
}

#[test]
fn views() {
    check("views");
}

#[test]
fn clock() {
    check("clock");
}

#[test]
fn derived() {
    check("derived");
}

#[test]
fn retractions() {
    check("retractions");
}

#[test]
fn standard() {
    check("standard");
}

#[test]
fn stored_plans_of_version_2() {
    check("stored-plans-2");
}

#[test]
fn errors() {
    check("errors");
}

#[test]
fn stored_plans_of_version_1() {
    check("stored-plans-1");
}

#[test]
fn stored_plans_of_version_3() {
    check("stored-plans-3");
}

#[test]
fn stored_plans_of_version_5() {
    check("stored-plans-5");
}

#[test]
fn microseconds() {
    check("microseconds");
}

#[test]
fn precision() {
    check("precision");
}

#[test]
fn postgresql() {
    check("postgresql");
}
