//! `kafka-share-consumer-perf-test`: the throughput of a share group
//! (`org.apache.kafka.tools.ShareConsumerPerformance`).
//!
//! Differences from Kafka: `--threads` is a number of consumers, which share one thread.
//! `--timeout` limits the time between records, as its help says, and not also the whole run.
//! `--print-metrics` shows only the number of records.

use std::cell::{Cell, RefCell};
use std::time::Duration;

use headwater_client::config::Properties;
use headwater_client::share::ShareConsumer;
use headwater_runtime::Runtime;

use crate::clients::share_consumer_config;
use crate::cluster::{block_on, load_client_properties};
use crate::command_line::{
    DISPLAY_VERSION, HELP, exclude, help_or_version, key_values, require, require_one_of, usage,
};
use crate::concurrent::try_join_all;
use crate::console::{Console, Stop, Thrown};
use crate::java::{DateFormat, fixed4};
use crate::jopt::{OptionSet, Row, flag, parse, takes, takes_maybe};

const POLL: Duration = Duration::from_millis(100);
const MIB: f64 = 1024.0 * 1024.0;

const OPTIONS: &[Row] = &[
    HELP,
    DISPLAY_VERSION,
    takes(&["bootstrap-server"], "server to connect to", "REQUIRED. The server(s) to connect to."),
    takes(&["topic"], "topic", "REQUIRED: The topic to consume from."),
    takes(&["group"], "gid", "The group id to consume on.").defaults(&["perf-share-consumer"]),
    takes(&["fetch-size"], "size", "The amount of data to fetch in a single request.")
        .integer()
        .defaults(&["1048576"]),
    takes(
        &["command-property"],
        "prop1=val1",
        "Kafka share consumer related configuration properties like client.id. These configs take \
         precedence over those passed via --command-config or --consumer.config.",
    ),
    takes(&["socket-buffer-size"], "size", "The size of the tcp RECV size.")
        .integer()
        .defaults(&["2097152"]),
    takes(
        &["consumer.config"],
        "config file",
        "(DEPRECATED) Share consumer config properties file. This option will be removed in a \
         future version. Use --command-config instead.",
    ),
    takes(&["command-config"], "config file", "Config properties file."),
    flag(&["print-metrics"], "Print out the metrics."),
    flag(
        &["show-detailed-stats"],
        "If set, stats are reported for each reporting interval as configured by \
         reporting-interval.",
    ),
    takes_maybe(
        &["timeout"],
        "milliseconds",
        "The maximum allowed time in milliseconds between returned records.",
    )
    .long()
    .defaults(&["10000"]),
    takes(
        &["messages"],
        "count",
        "(DEPRECATED) The number of records to consume. This option will be removed in a future \
         version. Use --num-records instead.",
    )
    .long(),
    takes(&["num-records"], "count", "REQUIRED: The number of records to consume.").long(),
    takes(
        &["reporting-interval"],
        "interval_ms",
        "Interval in milliseconds at which to print progress info.",
    )
    .long()
    .defaults(&["5000"]),
    takes(
        &["date-format"],
        "date format",
        "The date format to use for formatting the time field. See java.text.SimpleDateFormat for \
         options.",
    )
    .defaults(&["yyyy-MM-dd HH:mm:ss:SSS"]),
    flag(&["hide-header"], "If set, skips printing the header for the stats."),
    takes(&["threads"], "count", "The number of share consumers to use for sharing the load.")
        .integer()
        .defaults(&["1"]),
    flag(
        &["show-consumer-stats"],
        "If set, stats are reported for each share consumer depending on the no. of threads.",
    ),
];

pub fn main(arguments: &[String], console: &mut Console) -> i32 {
    match run(arguments, console) {
        Ok(()) => 0,
        Err(Stop::Exit(code)) => code,
        Err(Stop::Thrown(thrown)) => {
            console.error_line(thrown.text());
            // Print an empty line after the exception, as Kafka does after its stack trace.
            console.error_line(format!("{}\n", thrown.described()));
            1
        }
    }
}

fn run(arguments: &[String], console: &mut Console) -> Result<(), Stop> {
    let options = parse(OPTIONS, false, arguments)
        .map_err(|error| usage(console, OPTIONS, &error.to_string()))?;
    help_or_version(
        console,
        &options,
        arguments,
        "This tool is used to verify the share consumer performance.",
    )?;
    require(console, &options, &["topic", "bootstrap-server"])?;
    require_one_of(console, &options, &["messages", "num-records"])?;
    exclude(console, &options, "consumer.config", &["command-config"])?;
    for (old, new) in [("messages", "num-records"), ("consumer.config", "command-config")] {
        if options.has(old) {
            console.line(format!("Warning: --{old} is deprecated. Use --{new} instead."));
        }
    }
    if !options.has("hide-header") {
        console.line(
            "start.time, end.time, data.consumed.in.MB, MB.sec, nMsg.sec, data.consumed.in.nMsg, \
             fetch.time.ms",
        );
    }
    console.flush();
    Ok(block_on(async |runtime| measure(&runtime, &options, console).await)?)
}

fn properties(options: &OptionSet<'_>) -> Result<Properties, Thrown> {
    let file = options.value("consumer.config")?.or(options.value("command-config")?);
    let mut properties =
        file.map_or_else(|| Ok(Properties::new()), |file| load_client_properties(&file))?;
    properties.extend(key_values(&options.values("command-property")?, true)?);
    for (key, option) in [
        ("bootstrap.servers", "bootstrap-server"),
        ("group.id", "group"),
        ("receive.buffer.bytes", "socket-buffer-size"),
        ("fetch.max.bytes", "fetch-size"),
    ] {
        properties.insert(key.to_owned(), options.value(option)?.unwrap_or_default());
    }
    properties.insert("check.crcs".to_owned(), "false".to_owned());
    properties
        .entry("client.id".to_owned())
        .or_insert_with(|| "perf-share-consumer-client".to_owned());
    Ok(properties)
}

#[derive(Clone, Copy, Default)]
struct Consumed {
    records: i64,
    bytes: usize,
}

/// The state shared by all consumers of a run.
struct Run<'a> {
    runtime: &'a Runtime,
    console: RefCell<&'a mut Console>,
    dates: DateFormat,
    wanted_records: i64,
    timeout_ms: i64,
    /// The interval between reports; set only with `--show-detailed-stats`.
    report_interval_ms: Option<i64>,
    total: Cell<Consumed>,
    /// When the wanted number of records was reached.
    end_ms: Cell<Option<i64>>,
}

struct Worker {
    consumer: ShareConsumer,
    client_id: String,
    consumed: Cell<Consumed>,
}

fn workers(runtime: &Runtime, options: &OptionSet<'_>) -> Result<Vec<Worker>, Thrown> {
    let count = options.integer("threads")?.unwrap_or_default();
    if count < 1 {
        return Err(Thrown::illegal_argument("The number of threads must be greater than 0."));
    }
    let properties = properties(options)?;
    let topic = options.value("topic")?.unwrap_or_default();
    let worker = |number| {
        let mut config = share_consumer_config(&properties)?;
        if count > 1 {
            config.client.client_id = format!("{}-{number}", config.client.client_id);
        }
        let client_id = config.client.client_id.clone();
        let consumer = ShareConsumer::new(runtime, config);
        consumer.subscribe([&topic]).map_err(|error| Thrown::illegal_argument(error.message()))?;
        Ok(Worker { consumer, client_id, consumed: Cell::default() })
    };
    (1..=count).map(worker).collect()
}

async fn measure(
    runtime: &Runtime,
    options: &OptionSet<'_>,
    console: &mut Console,
) -> Result<(), Thrown> {
    let workers = workers(runtime, options)?;
    let interval_ms = options.long("reporting-interval")?.filter(|ms| *ms > 0);
    let interval_ms = interval_ms
        .ok_or_else(|| Thrown::illegal_argument("Reporting interval must be greater than 0."))?;

    let run = Run {
        runtime,
        dates: DateFormat::new(&options.value("date-format")?.unwrap_or_default())?,
        wanted_records: options
            .long("messages")?
            .or(options.long("num-records")?)
            .unwrap_or_default(),
        timeout_ms: options.long("timeout")?.unwrap_or_default(),
        report_interval_ms: options.has("show-detailed-stats").then_some(interval_ms),
        console: RefCell::new(console),
        total: Cell::default(),
        end_ms: Cell::default(),
    };

    let start_ms = runtime.wall_clock_ms();
    let outcome =
        try_join_all((1..).zip(&workers).map(|(number, worker)| run.consume(number, worker))).await;
    let times = (start_ms, run.end_ms.get().unwrap_or_else(|| runtime.wall_clock_ms()));
    if outcome.is_ok() {
        run.summarize(options, &workers, times);
    }

    let close = async |worker: &Worker| {
        // Ignore errors from the final acknowledgement commit and close: as in Kafka, they do not
        // change the benchmark's result.
        let _ = (worker.consumer.commit().await, worker.consumer.close().await);
        Ok(())
    };
    try_join_all(workers.iter().map(close)).await.and(outcome)
}

impl Run<'_> {
    async fn consume(&self, number: usize, worker: &Worker) -> Result<(), Thrown> {
        let mut now_ms = self.runtime.wall_clock_ms();
        let mut last_record_ms = now_ms;
        let mut last_report = (now_ms, Consumed::default());

        while self.total.get().records < self.wanted_records
            && now_ms - last_record_ms <= self.timeout_ms
        {
            let records = worker.consumer.poll(POLL).await?;
            now_ms = self.runtime.wall_clock_ms();
            if records.is_empty() {
                continue;
            }

            last_record_ms = now_ms;
            let length = |bytes: Option<&[u8]>| bytes.map_or(0, <[u8]>::len);
            let bytes: usize =
                records.iter().map(|record| length(record.key()) + length(record.value())).sum();
            for sum in [&worker.consumed, &self.total] {
                sum.update(|sum| Consumed {
                    records: sum.records + records.len() as i64,
                    bytes: sum.bytes + bytes,
                });
            }
            if self.total.get().records >= self.wanted_records {
                self.end_ms.set(Some(now_ms));
            }

            if self
                .report_interval_ms
                .is_some_and(|interval_ms| now_ms - last_report.0 >= interval_ms)
            {
                let line =
                    self.figures((last_report.0, now_ms), last_report.1, worker.consumed.get());
                self.print(format!("{line} for share consumer {number}"));
                last_report = (now_ms, worker.consumed.get());
            }
        }
        Ok(())
    }

    fn summarize(&self, options: &OptionSet<'_>, workers: &[Worker], times: (i64, i64)) {
        for (number, worker) in (1..).zip(workers).filter(|_| options.has("show-consumer-stats")) {
            let line = self.figures(times, Consumed::default(), worker.consumed.get());
            self.print(format!(
                "Share consumer {number} having client id {} consumption metrics- {line}",
                worker.client_id
            ));
        }
        if self.total.get().records < self.wanted_records {
            self.print(format!(
                "WARNING: Exiting before consuming the expected number of records: timeout ({} ms) \
                 exceeded. You can use the --timeout option to increase the timeout.",
                self.timeout_ms
            ));
        }
        self.print(self.figures(times, Consumed::default(), self.total.get()));
        for worker in workers.iter().filter(|_| options.has("print-metrics")) {
            let name = format!(
                "consumer-share-fetch-manager-metrics:records-consumed-total:{{client-id={}}}",
                worker.client_id
            );
            let width = name.len();
            let records = worker.consumed.get().records;
            self.print(format!("\n{:width$}   Value\n{name} : {records}.000", "Metric Name"));
        }
    }

    /// Formats a report line with the bytes and records consumed up to `now`, and the throughput
    /// since `before`.
    fn figures(&self, (start_ms, end_ms): (i64, i64), before: Consumed, now: Consumed) -> String {
        let seconds = (end_ms - start_ms) as f64 / 1_000.0;
        let columns = [
            self.dates.format(start_ms),
            self.dates.format(end_ms),
            fixed4(now.bytes as f64 / MIB),
            fixed4((now.bytes - before.bytes) as f64 / MIB / seconds),
            fixed4((now.records - before.records) as f64 / seconds),
            now.records.to_string(),
            (end_ms - start_ms).to_string(),
        ];
        columns.join(", ")
    }

    fn print(&self, line: String) {
        let mut console = self.console.borrow_mut();
        console.line(line);
        console.flush();
    }
}
