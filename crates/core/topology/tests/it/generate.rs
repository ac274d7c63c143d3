//! Random scripts: a few sources, up to six operators, and input with late records, equal
//! timestamps and nulls.

use headwater_testkit::Random;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Stream,
    Table,
    Windowed,
    Global,
}

#[derive(Clone)]
struct Defined {
    name: String,
    kind: Kind,
    /// The history retention, if this is a versioned table.
    history: Option<usize>,
    /// Whether records may originate from a punctuation. Kafka Streams fails if an operator needs
    /// such a record's topic or partition.
    punctuated: bool,
    maybe_rekeyed: bool,
    /// Whether this node of the generated topology is a table that is only written to a topic, and
    /// never used as another operator's input.
    terminal: bool,
}

pub struct Case {
    pub definitions: Vec<String>,
    pub start: String,
    pub input: Vec<String>,
}

impl Case {
    pub fn lines(&self) -> impl Iterator<Item = &str> {
        self.definitions
            .iter()
            .chain([&self.start])
            .chain(&self.input)
            .map(String::as_str)
            .chain(["end"])
    }
}

struct Generator {
    random: Random,
    /// The number of milliseconds per time unit in the generated test. A value of 10,000 makes
    /// window store segments expire.
    scale: usize,
    defined: Vec<Defined>,
    lines: Vec<String>,
}

pub fn case(seed: u64) -> Case {
    let mut random = Random::new(seed);
    let scale = if random.one_in(5) { 10_000 } else { 1 };
    let mut generator = Generator { random, scale, defined: Vec::new(), lines: Vec::new() };

    let sources = 1 + generator.random.below(3);
    (0..sources).for_each(|index| generator.source(index));
    let count = sources + 1 + generator.random.below(6);
    while generator.defined.len() < count {
        generator.operator();
    }
    let input = generator.input(sources);

    let mut start = generator.choose(&["start", "start", "start +cache"]).to_owned();
    if start.contains("+cache") {
        // Give session stores a long retention, because Kafka Streams omits the tombstone of a
        // cached session that is past the retention.
        let sessions = generator
            .lines
            .iter_mut()
            .filter(|line| line.contains("gap=") && !line.contains("retention="));
        sessions.for_each(|line| *line += " retention=1000000000");
    }

    // Do not compare co-partitioning if a join follows a suppression or a cogroup: Kafka Streams
    // then loses track of the table's source topics, and co-partitions too few.
    let forgets = |line: &&String| {
        line.starts_with("suppress")
            || line.starts_with("aggregate") && line.matches(" n").count() == 3
    };
    if !generator.lines.iter().skip_while(|line| !forgets(line)).any(|line| line.contains("join")) {
        start += " +copartitioning";
    }

    Case { definitions: generator.lines, start, input }
}

impl Generator {
    fn time(&mut self, from: usize, to: usize) -> usize {
        (from + self.random.below(to - from + 1)) * self.scale
    }

    fn choose(&mut self, options: &[&'static str]) -> &'static str {
        options[self.random.below(options.len())]
    }

    fn history(&mut self) -> String {
        if self.random.one_in(4) {
            format!(" history={}", self.time(0, 25))
        } else {
            self.choose(&["", "", "", " +uncached"]).to_owned()
        }
    }

    fn store(&mut self) -> String {
        if self.random.one_in(2) { format!(" +store{}", self.history()) } else { String::new() }
    }

    fn pick(&mut self, kinds: &[Kind]) -> Option<Defined> {
        let fitting: Vec<_> = self
            .defined
            .iter()
            .filter(|node| kinds.contains(&node.kind) && !node.terminal)
            .collect();
        // Prefer the newest stream or table as the input, which produces chains of operators.
        if self.random.one_in(2) || fitting.is_empty() {
            fitting.last().copied().cloned()
        } else {
            Some((*self.random.pick(&fitting)).clone())
        }
    }

    fn define(
        &mut self,
        operator: &str,
        inputs: &[&Defined],
        options: &str,
        kind: Kind,
    ) -> &mut Defined {
        let name = format!("n{}", self.defined.len());
        let names: String = inputs.iter().map(|input| format!(" {}", input.name)).collect();
        self.lines.push(format!("{operator} {name}{names}{options}"));
        if kind != Kind::Global && (!inputs.is_empty() || self.random.one_in(3)) {
            self.lines.push(format!("sink {name}"));
        }

        let inherits = matches!(operator, "filter" | "map-values") && !options.contains("+store");
        let own_history =
            options.split_once("history=").map(|(_, ms)| ms.parse().expect("the last option"));
        let history = if inherits { inputs[0].history } else { own_history };
        let punctuated = operator == "process" || inputs.iter().any(|input| input.punctuated);
        let maybe_rekeyed = matches!(operator, "select-key" | "flat-map" | "process" | "to-stream")
            || inputs.iter().any(|input| input.maybe_rekeyed);

        self.defined.push(Defined {
            name,
            kind,
            history,
            punctuated,
            maybe_rekeyed,
            terminal: false,
        });
        self.defined.last_mut().expect("just added")
    }

    fn source(&mut self, index: usize) {
        let (operator, options, kind) = match self.random.below(7) {
            0 if index > 0 => ("global", String::new(), Kind::Global),
            0..3 => ("table", self.history(), Kind::Table),
            _ => ("stream", self.choose(&["", "", "", "", " +extractor"]).to_owned(), Kind::Stream),
        };
        self.define(operator, &[], &options, kind);
    }

    fn operator(&mut self) {
        match self.pick(&[Kind::Stream, Kind::Table, Kind::Windowed]) {
            Some(input) if input.kind == Kind::Stream => self.stream_operator(&input),
            Some(input) if input.kind == Kind::Table => self.table_operator(&input),
            Some(input) => self.windowed_operator(&input),
            None => unreachable!("the first source is a stream or a table"),
        }
    }

    fn stream_operator(&mut self, input: &Defined) {
        let other = self.pick(&[Kind::Stream]).expect("the input itself");

        match self.random.below(16) {
            0..4 => {
                let operator = self.choose(&[
                    "filter",
                    "map-values",
                    "flat-map-values",
                    "select-key",
                    "select-key",
                    "flat-map",
                    "branch",
                    "repartition",
                ]);
                self.define(operator, &[input], "", Kind::Stream);
            }
            4 if other.name != input.name => {
                _ = self.define("merge", &[input, &other], "", Kind::Stream)
            }
            4 | 5 => {
                let options = self.history();
                self.define("to-table", &[input], &options, Kind::Table);
            }
            6 => {
                let options =
                    format!(" every={}{}", self.time(1, 15), self.choose(&["", " +wall"]));
                self.define("process", &[input], &options, Kind::Stream);
            }
            7 | 8 => {
                let (before, after, grace) = (self.time(0, 6), self.time(0, 6), self.time(0, 8));
                let kind = self.choose(&[
                    "",
                    " +left",
                    " +outer",
                    " +outer",
                    " +left +eager",
                    " +outer +eager",
                ]);
                self.define(
                    "join",
                    &[input, &other],
                    &format!("{kind} before={before} after={after} grace={grace}"),
                    Kind::Stream,
                );
            }
            9..12 => {
                let Some(table) = self.pick(&[Kind::Table, Kind::Global]) else { return };
                let mut options = self.choose(&["", " +left"]).to_owned();
                // Generate a grace period only for inner joins, because with one, Kafka Streams'
                // left join fails on a null key.
                if let Some(history) = table.history
                    && options.is_empty()
                    && !input.punctuated
                    && self.random.one_in(2)
                {
                    options = format!(" grace={}", self.time(0, 8).min(history));
                }
                self.define("join", &[input, &table], &options, Kind::Stream);
            }
            _ => self.aggregate(input, &other),
        }
    }

    fn aggregate(&mut self, input: &Defined, other: &Defined) {
        let cogroup = other.name != input.name && self.random.one_in(2);
        let mut options =
            if cogroup { "" } else { self.choose(&["", " +count", " +reduce"]) }.to_owned();

        let (size, grace) = (self.time(1, 12), self.time(0, 8));
        let windows = match self.random.below(5) {
            0 => String::new(),
            1 => format!(" size={size} advance={size} grace={grace}"),
            2 => format!(
                " size={size} advance={} grace={grace}",
                self.time(size.div_ceil(4 * self.scale), size / self.scale)
            ),
            3 => format!(" size={size} grace={grace}"),
            _ => format!(" gap={size} grace={grace}"),
        };
        options += &windows;
        if windows.is_empty() {
            options += &self.history();
        } else if !cogroup && self.random.one_in(3) {
            // Use a long retention with emit-on-close. With the default, Kafka Streams loses a
            // window if the same record closes and expires it.
            options += " +on-close +uncached retention=1000000000";
        }

        let kind = if windows.is_empty() { Kind::Table } else { Kind::Windowed };
        if cogroup {
            // Repartition a cogroup's inputs explicitly. With an implicit repartition, Kafka
            // Streams co-partitions the upstream topics instead of the repartition topics.
            let [input, other] = [input, other].map(|stream| match stream.maybe_rekeyed {
                true => self.define("repartition", &[stream], "", Kind::Stream).clone(),
                false => stream.clone(),
            });
            self.define("aggregate", &[&input, &other], &options, kind);
        } else {
            self.define("aggregate", &[input], &options, kind);
        }
    }

    fn table_operator(&mut self, input: &Defined) {
        let other = self.pick(&[Kind::Table]).expect("the input itself");
        let store = self.store();
        match self.random.below(10) {
            0 => _ = self.define("filter", &[input], &store, Kind::Table),
            1 => _ = self.define("map-values", &[input], &store, Kind::Table),
            2 => _ = self.define("to-stream", &[input], "", Kind::Stream),
            3 => self.regroup(input),
            4 if input.history.is_none() && !input.punctuated => {
                let options = self.time_limit();
                self.define("suppress", &[input], &options, Kind::Table);
            }
            5..8 => {
                let kind = self.choose(&["", " +left", " +outer"]);
                self.define("join", &[input, &other], &format!("{kind}{store}"), Kind::Table);
            }
            8 | 9 if !input.punctuated => {
                let kind = self.choose(&["", " +left"]);
                self.define(
                    "foreign-key-join",
                    &[input, &other],
                    &format!("{kind}{store}"),
                    Kind::Table,
                )
                .terminal = store.is_empty();
            }
            _ => {}
        }
    }

    fn windowed_operator(&mut self, input: &Defined) {
        match self.random.below(6) {
            0 => _ = self.define("filter", &[input], "", Kind::Windowed),
            1 => self.regroup(input),
            2..5 if !input.punctuated => {
                let options = if self.random.one_in(3) { self.time_limit() } else { String::new() };
                self.define("suppress", &[input], &options, Kind::Windowed);
            }
            _ => _ = self.define("to-stream", &[input], "", Kind::Stream),
        }
    }

    fn regroup(&mut self, input: &Defined) {
        let options = format!("{}{}", self.choose(&["", " +count", " +reduce"]), self.history());
        self.define("regroup", &[input], &options, Kind::Table);
    }

    fn time_limit(&mut self) -> String {
        format!(" limit={}{}", self.time(0, 20), self.choose(&["", "", " records=2", " bytes=130"]))
    }

    fn input(&mut self, sources: usize) -> Vec<String> {
        let mut now = self.time(0, 10);
        let mut lines = Vec::new();

        for _ in 0..50 {
            if self.random.one_in(12) {
                lines.push(format!("wait ms={}", self.time(1, 20)));
            }
            now += if self.random.one_in(20) { self.time(10, 40) } else { self.time(0, 3) };
            let late = if self.random.one_in(4) { self.time(1, 20) } else { 0 };

            let key = if self.random.one_in(15) {
                "null"
            } else {
                self.choose(&["k0", "k1", "k1", "k2", "k10"])
            };
            let value = if self.random.one_in(8) {
                "null".to_owned()
            } else {
                format!("v{}", self.random.below(40))
            };
            let header = if self.random.one_in(6) {
                format!(" header={}", lines.len())
            } else {
                String::new()
            };

            lines.push(format!(
                "send n{} {key} {value} at={}{header}",
                self.random.below(sources),
                now.saturating_sub(late)
            ));
        }
        lines
    }
}
