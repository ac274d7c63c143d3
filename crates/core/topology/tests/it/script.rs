//! A language for topologies and their input. `conformance/oracles/topology/TopologyOracle.java`
//! interprets it with Kafka Streams.
//!
//! `OPERATOR NAME [INPUT [OTHER]] [+flag] [option=number]` defines a stream or a table of strings,
//! with functions from a fixed menu. `sink NAME` writes one to `out-NAME`. `start` prints the
//! internal topics. `send TOPIC KEY VALUE at=TIME` and `wait ms=N` print every record that is
//! produced. `end` forgets everything.
//!
//! A flag of `start` that names a [`KafkaStreamsBug`] plants it in this crate. Java ignores the
//! flag.

use std::collections::BTreeMap;
use std::time::Duration;

use headwater_topology::prelude::*;
use headwater_topology::{Error, GroupedTable, InternalTopic, KafkaStreamsBug, RawRecord, Windows};

pub struct Line<'a> {
    pub words: Vec<&'a str>,
    options: BTreeMap<&'a str, &'a str>,
}

impl<'a> Line<'a> {
    pub fn new(text: &'a str) -> Line<'a> {
        let option =
            |word: &'a str| word.strip_prefix('+').map(|flag| (flag, "")).or(word.split_once('='));
        Line {
            words: text.split(' ').filter(|word| option(word).is_none()).collect(),
            options: text.split(' ').filter_map(option).collect(),
        }
    }

    pub fn has(&self, option: &str) -> bool {
        self.options.contains_key(option)
    }

    fn number(&self, option: &str) -> Option<u64> {
        self.options.get(option).map(|text| text.parse().expect("a number"))
    }

    fn ms(&self, option: &str) -> Duration {
        millis(self.number(option).expect("a required option"))
    }

    fn name(&self) -> &str {
        self.words[1]
    }

    fn store(&self) -> Materialized {
        let mut store = Materialized::new(self.name());
        if self.has("history") {
            store = store.versioned(self.ms("history"));
        }
        if self.has("retention") {
            store = store.retention(self.ms("retention"));
        }
        if self.has("uncached") { store.without_cache() } else { store }
    }
}

/// Java's `String.hashCode`, without the sign.
fn hash(text: &str) -> usize {
    (text.bytes().fold(0_u32, |hash, byte| hash.wrapping_mul(31).wrapping_add(u32::from(byte)))
        & 0x7fff_ffff) as usize
}

fn text(value: Option<&String>) -> &str {
    value.map_or("null", String::as_str)
}

fn mix(a: &str, b: &str) -> String {
    format!("v{}", hash(&format!("{a}|{b}")) % 10_000)
}

fn key_of(value: &str) -> Option<String> {
    (!hash(value).is_multiple_of(7)).then(|| format!("k{}", hash(value) % 3))
}

fn mapped(value: &str) -> Option<String> {
    (!hash(value).is_multiple_of(5)).then(|| format!("{value}{}", "x".repeat(hash(value) % 19)))
}

fn keep(key: &str, value: &str) -> bool {
    !hash(&format!("{key}{value}")).is_multiple_of(4)
}

fn zero() -> String {
    "0".to_owned()
}

#[allow(clippy::ptr_arg, reason = "the DSL passes `&String`")]
fn add(_: &String, value: &String, sum: &mut String) {
    *sum = mix(sum, value);
}

#[allow(clippy::ptr_arg, reason = "the DSL passes `&String`")]
fn subtract(_: &String, value: &String, sum: &mut String) {
    *sum = mix(value, sum);
}

fn topic(name: &str) -> Topic<String, String> {
    Topic::new(name, Text, Text)
}

type Strings<'a> = Stream<'a, String, String>;
type Rows<'a> = Table<'a, String, String>;
type WindowedRows<'a> = Table<'a, Windowed<String>, String>;

#[derive(Clone, Copy)]
enum Defined<'a> {
    Stream(Strings<'a>),
    Table(Rows<'a>),
    /// A windowed table with its window size, which is `None` for sessions.
    Windowed(WindowedRows<'a>, Option<Duration>),
    Global(GlobalTable<'a, String, String>),
}

pub fn build(definitions: &[String]) -> Topology {
    let app = Builder::new("app");
    app.without_watermarks();
    app.drop_null_keys();
    let mut defined = BTreeMap::new();
    // Track which streams have changed keys, to reproduce the automatic repartition that Kafka
    // Streams inserts before a join with a table.
    let mut rekeyed = BTreeMap::new();

    for line in definitions.iter().map(|text| Line::new(text)) {
        let (operator, name) = (line.words[0], line.words[1]);
        let [input, other] = [2, 3].map(|index| line.words.get(index).map(|name| defined[name]));
        let inputs_rekeyed = line.words[2..].iter().any(|name| rekeyed[name]);
        let result = match (operator, input) {
            ("sink", _) => {
                sink(defined[name], &format!("out-{name}"));
                continue;
            }
            ("stream", _) if line.has("extractor") => Defined::Stream(app.stream(
                &topic(name).timestamp_extractor(|_, value, own, partition_time| {
                    if hash(text(value)).is_multiple_of(6) { partition_time } else { own - 2 }
                }),
            )),
            ("stream", _) => Defined::Stream(app.stream(&topic(name))),
            ("table", _) => Defined::Table(app.table(line.store(), &topic(name))),
            ("global", _) => Defined::Global(app.global_table(name, &topic(name))),
            ("aggregate", Some(Defined::Stream(stream))) => aggregate(stream, other, &line),
            ("to-table", Some(Defined::Stream(stream))) => {
                Defined::Table(stream.to_table(line.store()))
            }
            ("join", Some(Defined::Stream(stream))) => Defined::Stream(join_stream(
                stream,
                inputs_rekeyed,
                other.expect("a right side"),
                &line,
            )),
            (_, Some(Defined::Stream(stream))) => {
                Defined::Stream(stream_operator(&app, stream, other, &line))
            }
            (_, Some(Defined::Table(table))) => table_operator(table, other, &line),
            (_, Some(Defined::Windowed(table, size))) => windowed_operator(table, size, &line),
            _ => panic!("unknown operator {operator}"),
        };

        let is_rekeyed = match (operator, input, other) {
            ("select-key" | "flat-map" | "process", ..)
            | ("to-stream", Some(Defined::Windowed(..)), _) => true,
            ("repartition", ..) | ("join", _, Some(Defined::Stream(_) | Defined::Table(_))) => {
                false
            }
            _ => inputs_rekeyed && matches!(result, Defined::Stream(_)),
        };
        rekeyed.insert(name, is_rekeyed);
        defined.insert(name, result);
    }

    app.build().expect("a valid script")
}

fn sink(defined: Defined<'_>, name: &str) {
    match defined {
        Defined::Stream(stream) => stream.to(&topic(name)),
        Defined::Table(table) => table.to(&topic(name)),
        Defined::Windowed(table, Some(size)) => {
            table.to(&Topic::new(name, TimeWindowed::new(Text, size), Text))
        }
        Defined::Windowed(table, None) => table.to(&Topic::new(name, SessionWindowed(Text), Text)),
        Defined::Global(_) => panic!("a global table has no updates"),
    }
}

fn stream_operator<'a>(
    app: &'a Builder,
    stream: Strings<'a>,
    other: Option<Defined<'a>>,
    line: &Line<'_>,
) -> Strings<'a> {
    match (line.words[0], other) {
        ("filter", _) => stream.filter(|key, value| keep(text(key), value)),
        ("map-values", _) => {
            stream.nullable().map_values(|value| mapped(text(value.as_ref()))).flatten()
        }
        ("flat-map-values", _) => stream.flat_map_values(|value| {
            [value.clone(), format!("{value}b")].into_iter().take(hash(&value) % 3)
        }),
        ("select-key", _) => stream.flat_map_records(|record| {
            [Record { key: key_of(text(record.value.as_ref())), ..record }]
        }),
        ("flat-map", _) => stream.flat_map(|key, value| {
            [
                (format!("k{}", hash(&value) % 4), value.clone()),
                ("k0".to_owned(), value + text(key.as_ref())),
            ]
        }),
        ("branch", _) => stream.branch::<2>(|_, value| (hash(text(value)) % 3).min(1))[1],
        ("merge", Some(Defined::Stream(other))) => stream.merge(other),
        ("repartition", _) => stream.repartition(line.name()),
        ("process", _) => {
            let store = app.key_value_store(line.store().without_cache(), Text, Text);
            let every = line.ms("every");
            let clock = if line.has("wall") { Clock::WallClock } else { Clock::StreamTime };
            stream.process(&[&store], move || Batch { store, every, clock })
        }
        (operator, _) => panic!("unknown operator {operator}"),
    }
}

/// Collects values, and forwards them at each punctuation.
struct Batch {
    store: KeyValueStore<String, String>,
    every: Duration,
    clock: Clock,
}

impl Processor<String, String> for Batch {
    type Key = String;
    type Value = String;

    fn init(&mut self, cx: &mut ProcessorContext<'_, '_, String, String>) -> Result<(), Error> {
        cx.schedule(self.every, self.clock);
        Ok(())
    }

    fn process(
        &mut self,
        cx: &mut ProcessorContext<'_, '_, String, String>,
        record: Record<String, String>,
    ) -> Result<(), Error> {
        let Some(key) = &record.key else { return cx.forward(record) };
        let sum = mix(text(self.store.get(cx, key)?.as_ref()), text(record.value.as_ref()));
        self.store.put(cx, key, sum)
    }

    fn punctuate(
        &mut self,
        cx: &mut ProcessorContext<'_, '_, String, String>,
        _: Schedule,
    ) -> Result<(), Error> {
        for (key, value) in self.store.all(cx)? {
            self.store.delete(cx, &key)?;
            cx.forward(Record::new(key, value, cx.timestamp()))?;
        }
        Ok(())
    }
}

fn join_stream<'a>(
    stream: Strings<'a>,
    rekeyed: bool,
    other: Defined<'a>,
    line: &Line<'_>,
) -> Strings<'a> {
    let name = line.name();
    let inner = |a: String, b: &String| mix(&a, b);
    let left = |a: String, b: Option<&String>| mix(&a, text(b));

    match other {
        Defined::Stream(other) => {
            let within = Within::new(line.ms("before"), line.ms("after")).grace(line.ms("grace"));
            let within = if line.has("eager") { within.eager() } else { within };
            match (line.has("outer"), line.has("left")) {
                (true, _) => stream
                    .outer_join(name, other, within)
                    .map_values(|(a, b)| mix(text(a.as_ref()), text(b.as_ref()))),
                (_, true) => stream
                    .left_join(name, other, within)
                    .map_values(move |(a, b)| left(a, b.as_ref())),
                _ => stream.join(name, other, within).map_values(move |(a, b)| inner(a, &b)),
            }
        }
        Defined::Table(table) => {
            let stream = if rekeyed { stream.repartition(name) } else { stream };
            match (line.has("grace"), line.has("left")) {
                (true, true) => {
                    stream.left_join_table_with_grace(name, table, line.ms("grace"), left)
                }
                (true, false) => stream.join_table_with_grace(name, table, line.ms("grace"), inner),
                (false, true) => stream.left_join_table(table, left),
                (false, false) => stream.join_table(table, inner),
            }
        }
        Defined::Global(table) if line.has("left") => {
            stream.left_join_global(table, |_, value| key_of(value), left)
        }
        Defined::Global(table) => stream.join_global(table, |_, value| key_of(value), inner),
        Defined::Windowed(..) => panic!("the keys differ"),
    }
}

fn table_operator<'a>(table: Rows<'a>, other: Option<Defined<'a>>, line: &Line<'_>) -> Defined<'a> {
    let inner = |a: &String, b: &String| mix(a, b);
    let left = |a: &String, b: Option<&String>| mix(a, text(b));
    let select = |_: &String, value: &String| key_of(value);
    let result = match (line.words[0], other) {
        ("to-stream", _) => return Defined::Stream(table.to_stream()),
        ("regroup", _) => return regroup(table, line),
        ("filter", _) => table.filter(|key, value| keep(key, value)),
        ("map-values", _) => table.filter_map_values(|_, value| mapped(value)),
        ("suppress", _) => table.suppress(line.name(), suppressed(line)),
        ("join", Some(Defined::Table(other))) if line.has("outer") => {
            table.outer_join(other, |a, b| mix(text(a), text(b)))
        }
        ("join", Some(Defined::Table(other))) if line.has("left") => table.left_join(other, left),
        ("join", Some(Defined::Table(other))) => table.join(other, inner),
        ("foreign-key-join", Some(Defined::Table(other))) if line.has("left") => {
            table.foreign_key_left_join(line.name(), other, select, left)
        }
        ("foreign-key-join", Some(Defined::Table(other))) => {
            table.foreign_key_join(line.name(), other, select, inner)
        }
        (operator, _) => panic!("unknown operator {operator}"),
    };
    Defined::Table(if line.has("store") { result.materialize(line.store()) } else { result })
}

fn windowed_operator<'a>(
    table: WindowedRows<'a>,
    size: Option<Duration>,
    line: &Line<'_>,
) -> Defined<'a> {
    match line.words[0] {
        "to-stream" => Defined::Stream(table.to_stream().flat_map_records(
            |Record { key, value, timestamp, headers }| {
                [Record {
                    key: key.map(|key| format!("{}{}", key.key, key.window.end % 2)),
                    value,
                    timestamp,
                    headers,
                }]
            },
        )),
        "regroup" => regroup(table, line),
        "filter" => Defined::Windowed(table.filter(|key, value| keep(&key.key, value)), size),
        "suppress" => Defined::Windowed(table.suppress(line.name(), suppressed(line)), size),
        operator => panic!("unknown operator {operator}"),
    }
}

fn suppressed(line: &Line<'_>) -> Suppressed {
    let limit = |option| line.number(option).map_or(usize::MAX, |limit| limit as usize);
    let until = if line.has("limit") {
        Suppressed::until_time_limit(line.ms("limit"))
    } else {
        Suppressed::until_window_closes()
    };
    until.max_records(limit("records")).max_bytes(limit("bytes"))
}

fn regroup<'a, K: headwater_topology::Data>(
    table: Table<'a, K, String>,
    line: &Line<'_>,
) -> Defined<'a> {
    let grouped: GroupedTable<'a, String, String> =
        table.group_by(line.name(), Text, |_, value| {
            (format!("k{}", hash(value) % 3), value.clone())
        });
    Defined::Table(match (line.has("count"), line.has("reduce")) {
        (true, _) => grouped.count(line.store()).map_values(|_, count| count.to_string()),
        (_, true) => grouped.reduce(
            line.store(),
            |sum, value| *sum = mix(sum, value),
            |sum, value| *sum = mix(value, sum),
        ),
        _ => grouped.aggregate(line.store(), Text, zero, add, subtract),
    })
}

fn aggregate<'a>(stream: Strings<'a>, other: Option<Defined<'a>>, line: &Line<'_>) -> Defined<'a> {
    let grouped = stream.group_by_key();
    let store = line.store();
    let both = other.map(|other| {
        let Defined::Stream(other) = other else { panic!("only streams are cogrouped") };
        grouped.cogroup(add).with(other.group_by_key(), subtract)
    });
    let reduce = |sum: &mut String, value: &String| *sum = mix(sum, value);
    let (count, on_close) = (line.has("count"), line.has("on-close"));

    if line.has("gap") {
        let windows = SessionWindows::with_gap(line.ms("gap")).grace(line.ms("grace"));
        let sessions = if on_close {
            grouped.sessions(windows).emit_on_close()
        } else {
            grouped.sessions(windows)
        };
        let table = match both {
            Some(both) => both.aggregate_sessions(windows, store, Text, zero, add),
            None if count => sessions.count(store).map_values(|_, count| count.to_string()),
            None if line.has("reduce") => sessions.reduce(store, reduce),
            None => sessions.aggregate(store, Text, zero, add, add),
        };
        Defined::Windowed(table, None)
    } else if line.has("size") {
        let (size, grace) = (line.ms("size"), line.ms("grace"));
        let windows: Windows = match line.has("advance") {
            true => TimeWindows::hopping(size, line.ms("advance")).grace(grace).into(),
            false => SlidingWindows::of(size).grace(grace).into(),
        };
        let windowed = if on_close {
            grouped.windowed_by(windows).emit_on_close()
        } else {
            grouped.windowed_by(windows)
        };
        let table = match both {
            Some(both) => both.aggregate_windows(windows, store, Text, zero),
            None if count => windowed.count(store).map_values(|_, count| count.to_string()),
            None if line.has("reduce") => windowed.reduce(store, reduce),
            None => windowed.aggregate(store, Text, zero, add),
        };
        Defined::Windowed(table, Some(size))
    } else {
        Defined::Table(match both {
            Some(both) => both.aggregate(store, Text, zero),
            None if count => grouped.count(store).map_values(|_, count| count.to_string()),
            None if line.has("reduce") => grouped.reduce(store, reduce),
            None => grouped.aggregate(store, Text, zero, add),
        })
    }
}

/// Executes a script's `send` or `wait` command on the test driver.
pub fn feed(driver: &mut TestDriver, line: &Line<'_>) {
    let result = if line.words[0] == "wait" {
        driver.advance_clock(line.ms("ms"))
    } else {
        let [key, value] =
            [2, 3].map(|index| Some(line.words[index].to_owned()).filter(|word| word != "null"));
        let headers = line
            .options
            .get("header")
            .map(|value| ("h".to_owned(), Some(value.as_bytes().to_vec())));
        let timestamp = line.ms("at").as_millis() as i64;
        driver.send_record(
            line.name(),
            Record { key, value, timestamp, headers: headers.into_iter().collect() },
        )
    };
    result.expect("valid input");
}

#[derive(Default)]
pub struct Interpreter {
    definitions: Vec<String>,
    driver: Option<TestDriver>,
}

impl Interpreter {
    pub fn run(&mut self, text: &str) -> Vec<String> {
        let line = Line::new(text);
        match line.words[0] {
            "start" => {
                let mut bugs = KafkaStreamsBug::ALL.to_vec();
                bugs.retain(|bug| line.has(&format!("{bug:?}")));
                let topology = build(&self.definitions).with_planted(&bugs);
                let lines = describe(&topology, line.has("copartitioning"));
                self.driver = Some(if line.has("cache") {
                    TestDriver::new(topology)
                } else {
                    TestDriver::without_cache(topology)
                });
                return lines;
            }
            "send" | "wait" => {
                let driver = self.driver.as_mut().expect("a start");
                feed(driver, &line);
                return driver
                    .produced_topics()
                    .iter()
                    .flat_map(|topic| print(topic, driver.read_raw(topic)))
                    .collect();
            }
            "end" => *self = Interpreter::default(),
            _ => self.definitions.push(text.to_owned()),
        }
        Vec::new()
    }
}

fn describe(topology: &Topology, copartitioning: bool) -> Vec<String> {
    fn sorted(names: impl IntoIterator<Item = impl ToString>) -> String {
        let mut names: Vec<String> = names.into_iter().map(|name| name.to_string()).collect();
        names.sort();
        names.join(", ")
    }

    let mut lines = Vec::new();
    for part in topology.subtopologies() {
        lines.push(format!(
            "subtopology [{}] [{}]",
            sorted(&part.inputs),
            sorted(part.changelog_topics.iter().map(|topic| &topic.name))
        ));
        for InternalTopic { name, configs, .. } in
            part.changelog_topics.iter().chain(&part.repartition_source_topics)
        {
            lines.push(format!(
                "topic {name} {{{}}}",
                sorted(configs.iter().map(|(name, value)| format!("{name}={value}")))
            ));
        }
        lines.extend(
            part.copartition_groups
                .iter()
                .filter(|_| copartitioning)
                .map(|group| format!("copartitioned [{}]", sorted(group))),
        );
    }

    lines.sort();
    lines
}

fn print(topic: &str, mut records: Vec<RawRecord>) -> Vec<String> {
    // Normalize changelog records for comparison: Kafka Streams writes those of a suppression in
    // hash set order, and those of buffers without a timestamp.
    let suppression = topic
        .strip_suffix("-store-changelog")
        .is_some_and(|rest| rest.ends_with(|last: char| last.is_ascii_digit()));
    if suppression {
        records.sort_by_key(|record| escape(record.key.as_deref()));
    }
    let lines = records.into_iter().map(|Record { key, value, timestamp, headers }| {
        let mut line = format!("{topic} {} {}", escape(key.as_deref()), escape(value.as_deref()));
        if !suppression && !topic.ends_with("-Buffer-changelog") {
            line += &format!(" at={timestamp}");
        }
        line.extend(
            headers.iter().map(|(name, value)| format!(" {name}={}", escape(value.as_deref()))),
        );
        line
    });
    lines.collect()
}

/// Formats bytes for the script output, with a dot for a zero byte.
pub fn escape(bytes: Option<&[u8]>) -> String {
    let byte = |byte: &u8| match byte {
        b'-' | b'0'..=b'9' | b'a'..=b'z' => char::from(*byte).to_string(),
        0 => ".".to_owned(),
        _ => format!("%{byte:02x}"),
    };
    bytes.map_or("null".to_owned(), |bytes| {
        format!("'{}'", bytes.iter().map(byte).collect::<String>())
    })
}
