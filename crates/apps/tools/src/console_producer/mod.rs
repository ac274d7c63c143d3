//! `kafka-console-producer`: produces a record for each line of standard input
//! (`org.apache.kafka.tools.ConsoleProducer`).
//!
//! Differences from Kafka: `--line-reader` supports only Kafka's built-in reader, since Java
//! classes cannot be loaded; the header separator is a literal string, not a regular expression.

mod input;
mod lines;
mod options;

use std::cell::{Cell, RefCell};
use std::io::{self, IsTerminal as _};
use std::pin::pin;
use std::rc::Rc;

use headwater_client::Error;
use headwater_client::producer::{Producer, ProducerConfig};
use headwater_runtime::sync::{Either, select2};
use headwater_runtime::{Runtime, Signal};

use crate::cluster::{block_on, exception_class};
use crate::command_line::usage;
use crate::console::{Console, Stop, Thrown};
use crate::conversion::{Encode, Factory, Setup};
use crate::diagnosis::warn_of_refusals;
use crate::jopt::parse;
use crate::progress::Progress;
use input::Lines;
use lines::LineReader;

pub fn main(arguments: &[String], console: &mut Console) -> i32 {
    main_with(arguments, console, None)
}

/// Runs the tool with an optional encoder for keys and values.
pub fn main_with(
    arguments: &[String],
    console: &mut Console,
    conversion: Option<Factory<'_, dyn Encode>>,
) -> i32 {
    match run(arguments, console, conversion) {
        Ok(()) => 0,
        Err(Stop::Exit(code)) => code,
        Err(Stop::Thrown(thrown)) if thrown.class.starts_with("joptsimple.") => {
            console.error_line(thrown.text());
            1
        }
        Err(Stop::Thrown(thrown)) => {
            console.error_line(thrown.described());
            1
        }
    }
}

fn run(
    arguments: &[String],
    console: &mut Console,
    conversion: Option<Factory<'_, dyn Encode>>,
) -> Result<(), Stop> {
    let options = match parse(options::OPTIONS, false, arguments) {
        Ok(options) => options,
        Err(error) => return Err(usage(console, options::OPTIONS, &error.to_string())),
    };
    options::check(console, &options, arguments)?;

    let class = options.value("line-reader")?.unwrap_or_default();
    if class != options::LINE_READER {
        return Err(Thrown::new("java.lang.ClassNotFoundException", class).into());
    }

    let topic = options.value("topic")?.unwrap_or_default();
    let reader_properties = options::reader(&options)?;
    let mut reader = LineReader::new(&topic, &reader_properties)?;
    let properties = options::producer(&options)?;
    let setup = Setup { topic: &topic, properties: &reader_properties, client: &properties };
    reader.encoder = conversion.map(|conversion| conversion(&setup)).transpose()?;

    let (config, _) = ProducerConfig::from_properties(&properties).map_err(|error| {
        Thrown::new("org.apache.kafka.common.config.ConfigException", error.message())
    })?;
    console.flush();
    let sync = options.has("sync");

    block_on(async |runtime| {
        let producer = Producer::new(&runtime, config);
        runtime.spawn_detached("refusals", warn_of_refusals(runtime.clone(), producer.clone()));
        let outcomes = Rc::new(Outcomes { topic: topic.clone(), ..Outcomes::default() });
        let outcome = write(&runtime, &producer, reader, sync, &outcomes, console).await;

        // Flush and close the producer even after an error, so that the lines already read are
        // produced.
        producer.close().await;
        report(&outcomes, console);

        if let Err(Stop::Exit(code)) = outcome {
            // After a signal, exit directly: a thread is still blocked on standard input, possibly
            // forever.
            console.flush();
            std::process::exit(code);
        }
        outcome
    })
}

/// The console producer's delivery results: errors that are not printed yet, and whether any record
/// was written.
#[derive(Default)]
struct Outcomes {
    topic: String,
    /// Errors that are not printed yet, in Kafka's log format.
    failures: RefCell<Vec<String>>,
    any_written: Cell<bool>,
}

/// The sizes of a record's key and value in bytes; `None` for null.
#[derive(Clone, Copy)]
struct Sizes {
    key: Option<usize>,
    value: Option<usize>,
}

impl Outcomes {
    /// Adds the line that Kafka's `ErrorLoggingCallback` logs for a record.
    fn fail(&self, sizes: Sizes, error: &Error) {
        let [key, value] = [sizes.key, sizes.value]
            .map(|size| size.map_or_else(|| "null".to_owned(), |size| format!("{size} bytes")));
        self.failures.borrow_mut().push(format!(
            "ERROR Error when sending message to topic {} with key: {key}, value: {value} with \
             error: {}: {} (org.apache.kafka.clients.producer.internals.ErrorLoggingCallback)",
            self.topic,
            exception_class(error),
            error.message()
        ));
    }
}

async fn write(
    runtime: &Runtime,
    producer: &Producer,
    mut reader: LineReader,
    sync: bool,
    outcomes: &Rc<Outcomes>,
    console: &mut Console,
) -> Result<(), Stop> {
    let prompts = std::io::stdin().is_terminal() && std::io::stdout().is_terminal();
    let mut lines = Lines::open(runtime)?;
    // Interactive input needs no progress display.
    let progress =
        if std::io::stdin().is_terminal() { None } else { Some(Progress::quiet("lines", None)) };
    let mut count = 0;
    let mut signal = pin!(runtime.shutdown_signal());

    loop {
        if prompts {
            console.text(">");
            console.flush();
        }

        // Poll the input before the signal, so that lines typed before Ctrl-C are still produced.
        let line = match select2(lines.next(), signal.as_mut()).await {
            Either::First(line) => line,
            Either::Second(signal) => return Err(Stop::Exit(exit_code(signal))),
        };
        if let Some(progress) = &progress {
            match (&line, outcomes.failures.borrow().is_empty()) {
                (Ok(Some(_)), true) => progress.at(count),
                _ => progress.erase(),
            }
        }

        let Some(line) = line? else { return Ok(()) };
        count += 1;
        let record = reader.record(&line)?;
        if sync {
            let sent = producer.send(record).await;
            sent.map_err(|error| {
                Thrown::from(error).wrapped("java.util.concurrent.ExecutionException")
            })?;
            continue;
        }

        let sizes = Sizes {
            key: record.key.as_ref().map(Vec::len),
            value: record.value.as_ref().map(Vec::len),
        };
        let kept = outcomes.clone();
        let callback = move |result: Result<_, Error>| match result {
            Ok(_) => kept.any_written.set(true),
            Err(error) => kept.fail(sizes, &error),
        };
        if let Err(error) = producer.send_with(record, callback).await {
            outcomes.fail(sizes, &error);
        }

        report(outcomes, console);
    }
}

/// Returns the exit code that Kafka's Java tool would have when stopped by this signal: 128 plus
/// the signal number.
fn exit_code(signal: io::Result<Signal>) -> i32 {
    match signal {
        Ok(Signal::Hangup) => 129,
        Ok(Signal::Interrupt) => 130,
        Ok(Signal::Terminate) => 143,
        Err(_) => 1,
    }
}

fn report(outcomes: &Outcomes, console: &mut Console) {
    if outcomes.any_written.get() {
        console.note_change();
    }
    for text in outcomes.failures.take() {
        console.note_error();
        console.error_line(text);
    }
}
