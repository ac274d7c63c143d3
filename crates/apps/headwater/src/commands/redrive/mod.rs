//! `headwater redrive TOPIC`: shows the records of a dead-letter topic, or sends them back for
//! reprocessing. Implemented in `headwater-redrive`.

mod text;

use std::cell::Cell;
use std::num::NonZeroU32;
use std::ops::ControlFlow;
use std::process::ExitCode;

use headwater_client::Runtime;
use headwater_client::shared::BaseConfig;
use headwater_redrive::{Edit, Filter, Options, Report};
use headwater_runtime::sync::{Either, select2};
use headwater_tools::console::Console;
use headwater_tools::progress::Progress;

use super::arguments::TopicArgument;
use super::time;
use crate::failure::Failure;
use crate::remote::registry::{self, RegistryOption};
use crate::remote::servers::{ServerOption, ask};
use crate::terminal::OutputFormat;

const SELECTION: &str = "Selection";
const SENDING: &str = "Sending";
const TOPIC_HELP: &str = "The dead-letter topic of Spring Kafka, the Rust listener, Kafka Connect, \
    Kafka Streams or a share group";

/// Arguments of `redrive`.
#[derive(Debug, clap::Args)]
#[command(mut_arg("topic", |topic| topic.help(TOPIC_HELP)))]
pub struct RedriveArguments {
    #[command(flatten)]
    pub server: ServerOption,
    #[command(flatten)]
    pub registry: RegistryOption,
    #[command(flatten)]
    pub topic: TopicArgument,
    /// Send the letters back to their topics and partitions, each once. Without this nothing is
    /// changed.
    #[arg(long)]
    pub execute: bool,
    /// The output format.
    #[arg(long, value_enum, default_value_t = OutputFormat::Text)]
    pub format: OutputFormat,
    /// Only letters whose cause or message contains this text, in any case.
    #[arg(long, value_name = "TEXT", help_heading = SELECTION)]
    pub cause: Option<String>,
    /// Only letters from this topic.
    #[arg(long, value_name = "TOPIC", help_heading = SELECTION)]
    pub source: Option<String>,
    /// Only records with this key.
    #[arg(long, help_heading = SELECTION)]
    pub key: Option<String>,
    /// Only letters from this time on: an age such as 30m, 2h or 7d, or a time such as
    /// 2030-01-31T08:00, in UTC unless it has an offset.
    #[arg(long, value_name = "TIME", help_heading = SELECTION)]
    pub since: Option<String>,
    /// Only letters before this time.
    #[arg(long, value_name = "TIME", help_heading = SELECTION)]
    pub until: Option<String>,
    /// A filter of the console: words, or a CEL expression such as 'value.total > 100'.
    #[arg(long, help_heading = SELECTION)]
    pub filter: Option<String>,
    /// End after this many letters.
    #[arg(long, short = 'n', value_name = "COUNT", help_heading = SELECTION)]
    pub max_messages: Option<u64>,
    /// How often one record may be redriven. Raise it to send records that have failed again.
    #[arg(long, value_name = "COUNT", default_value = "1", help_heading = SELECTION)]
    pub max_redrives: NonZeroU32,
    /// For a letter without a copy, send the record at its offset even if it cannot be identified,
    /// such as after a restore that kept the offsets.
    #[arg(long, help_heading = SELECTION)]
    pub trust_offsets: bool,
    /// Also send letters that may have been sent before their topic was restored or recreated.
    #[arg(long, help_heading = SELECTION)]
    pub allow_duplicates: bool,
    /// The topic for letters without headers that name their source.
    #[arg(long, value_name = "TOPIC", help_heading = SENDING)]
    pub to: Option<String>,
    /// Send all letters to the topic of --to, also those that name a source.
    #[arg(long, requires = "to", help_heading = SENDING)]
    pub ignore_source: bool,
    /// Replace a text in each value, before --set and --unset. Can be repeated.
    #[arg(
        long,
        num_args = 2,
        value_names = ["OLD", "NEW"],
        allow_hyphen_values = true,
        help_heading = SENDING
    )]
    pub replace: Vec<String>,
    /// Set key, value, key.FIELD, value.FIELD or headers.NAME, such as value.count=5. Can be
    /// repeated.
    #[arg(long, value_name = "PATH=TEXT", value_parser = Edit::set, help_heading = SENDING)]
    pub set: Vec<Edit>,
    /// Remove a field or a header. Can be repeated.
    #[arg(long, value_name = "PATH", value_parser = Edit::unset, help_heading = SENDING)]
    pub unset: Vec<Edit>,
    /// Keep the records' original timestamps instead of the current time.
    #[arg(long, help_heading = SENDING)]
    pub keep_timestamps: bool,
    /// Send at most this many records a second.
    #[arg(long, value_name = "COUNT", help_heading = SENDING)]
    pub rate: Option<NonZeroU32>,
}

impl RedriveArguments {
    fn options(&self, now_ms: i64) -> Result<Options, Failure> {
        let filter = self
            .filter
            .as_deref()
            .map(Filter::parse)
            .transpose()
            .map_err(|error| Failure::about("--filter", error))?;

        let replacements: Result<Vec<Edit>, _> =
            self.replace.chunks(2).map(|pair| Edit::replace(&pair[0], &pair[1])).collect();
        let mut edits = replacements.map_err(|error| Failure::about("--replace", error))?;
        edits.extend(self.set.iter().chain(&self.unset).cloned());

        Ok(Options {
            cause: self.cause.clone(),
            source: self.source.clone(),
            since_ms: time::of_flag("--since", self.since.as_deref(), now_ms)?,
            until_ms: time::of_flag("--until", self.until.as_deref(), now_ms)?,
            filters: self.key.clone().map(Filter::Key).into_iter().chain(filter).collect(),
            end_offsets: None,
            max_letters: self.max_messages,
            to: self.to.clone(),
            ignores_source: self.ignore_source,
            earlier_redrives: self.max_redrives.get() - 1,
            trusts_offsets: self.trust_offsets,
            allows_duplicates: self.allow_duplicates,
            edits,
            keeps_timestamps: self.keep_timestamps,
            rate: self.rate,
            registry: self.registry.find(&self.server)?,
        })
    }
}

pub fn run(arguments: &RedriveArguments) -> Result<ExitCode, Failure> {
    ask(&arguments.server, async |runtime, mut given| {
        registry::remove_settings(&mut given);
        let (now_ms, mut console) = (runtime.wall_clock_ms(), Console::standard());
        let clients = BaseConfig::from_properties(&given)?;
        let options = arguments.options(now_ms)?;
        let report = redrive(&runtime, &clients, arguments, &options).await?;
        match arguments.format {
            OutputFormat::Json => console.line(report.to_json()),
            OutputFormat::Text => text::show(&report, arguments, now_ms, &mut console),
        }
        console.flush();
        Ok(ExitCode::SUCCESS)
    })
}

/// Resends the dead letters, or only previews that unless `--execute` is given. The first shutdown
/// signal stops the sending between two transactions, so that consumers need not wait for an open
/// transaction to time out.
async fn redrive(
    runtime: &Runtime,
    clients: &BaseConfig,
    arguments: &RedriveArguments,
    options: &Options,
) -> Result<Report, Failure> {
    let is_interrupted = Cell::new(false);
    let sent = Cell::new(0);
    let mut bar = None;
    let on_progress = |progress: headwater_redrive::Progress| {
        let what = if arguments.execute { "Sending" } else { "Reading" };
        bar.get_or_insert_with(|| Progress::quiet(what, Some(progress.total_offsets)))
            .at(progress.read_offsets);
        sent.set(progress.sent);
        if is_interrupted.get() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    };

    if !arguments.execute {
        return Ok(headwater_redrive::preview(
            clients,
            arguments.topic.name(),
            options,
            on_progress,
        )
        .await?);
    }

    let signals = async {
        runtime.shutdown_signal().await?;
        is_interrupted.set(true);
        runtime.impatient_signal().await
    };
    let reason = match select2(
        headwater_redrive::execute(clients, arguments.topic.name(), options, on_progress),
        signals,
    )
    .await
    {
        Either::First(Ok(report)) if report.is_complete || !is_interrupted.get() => {
            return Ok(report);
        }
        Either::First(Err(error)) if sent.get() == 0 => return Err(error.into()),
        Either::First(Err(error)) => error.to_string(),
        Either::Second(Err(error)) => format!("Cannot handle signals: {error}"),
        Either::First(Ok(_)) | Either::Second(Ok(_)) => "Interrupted.".to_owned(),
    };

    Err(Failure(format!(
        "{reason}\nSent {} before that. The same command continues with the others.",
        text::letters(sent.get())
    )))
}
