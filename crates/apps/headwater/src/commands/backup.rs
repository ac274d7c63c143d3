//! The commands `headwater backup`, which saves a cluster's topics to a directory, and
//! `headwater restore`, which restores them.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use headwater_health::words::{duration, number, size, things};
use headwater_operations::Observer;
use headwater_operations::backup::{
    self, Difference, OMITTED, RestoreOptions, RestorePlan, StateKind, StateOptions, StatePlan,
};
use headwater_operations::planner::{AclChoice, Choices, GroupStart};
use headwater_tools::java::parse_date_time;
use serde_json::json;

use crate::failure::Failure;
use crate::remote::servers::{ServerOption, ask};
use crate::terminal::{OutputFormat, Reporter};

/// The exit code for a backup that can be restored, but is incomplete or not proven consistent.
const INCOMPLETE: u8 = 3;
/// The options of `restore` that have no meaning with `--only`.
const RECORD_OPTIONS: [&str; 8] = [
    "until",
    "set",
    "skip_damaged",
    "acls",
    "allow_expired",
    "allow_more_partitions",
    "allow_stopped_brokers",
    "ignore_schemas",
];

/// Arguments of `backup`.
#[derive(Debug, clap::Args)]
pub struct BackupArguments {
    /// The backup's directory. It is created if necessary.
    pub directory: PathBuf,
    /// Only this topic; can be repeated.
    #[arg(long = "topic", value_name = "NAME")]
    pub topics: Vec<String>,
    /// Copy nothing; check the checksums of the backup's files. This needs no cluster.
    #[arg(long)]
    pub verify: bool,
    #[command(flatten)]
    pub server: ServerOption,
    /// The output format.
    #[arg(long, value_enum, default_value_t = OutputFormat::Text)]
    pub format: OutputFormat,
}

/// Arguments of `restore`.
#[derive(Debug, clap::Args)]
pub struct RestoreArguments {
    /// The backup's directory.
    pub directory: PathBuf,
    /// Only this topic; can be repeated. NAME@ID selects one of the versions that the plan lists.
    #[arg(long = "topic", value_name = "NAME")]
    pub topics: Vec<String>,
    /// End each partition before its first later record. A time such as 2026-03-01T14:30:00Z, or
    /// milliseconds since 1970.
    #[arg(long, value_name = "TIME", value_parser = parse_time)]
    pub until: Option<i64>,
    /// Use the topics, group offsets, settings, quotas and ACLs of the last run before this time.
    /// Default: the time of --until, or the last run.
    #[arg(long, value_name = "TIME", value_parser = parse_time)]
    pub state_of: Option<i64>,
    /// Restore no records, but only these kinds of state; separate them with commas.
    #[arg(long, value_enum, value_name = "KINDS", value_delimiter = ',')]
    #[arg(conflicts_with_all = RECORD_OPTIONS)]
    pub only: Vec<StateOption>,
    /// With --only, only this group; can be repeated.
    #[arg(long = "group", value_name = "ID", requires = "only")]
    #[arg(conflicts_with_all = RECORD_OPTIONS)]
    pub groups: Vec<String>,
    /// Give the restored topics this setting instead of the saved one; can be repeated.
    #[arg(long, alias = "override", value_name = "SETTING=VALUE", value_parser = parse_setting)]
    pub set: Vec<(String, String)>,
    /// Leave out the records of missing and damaged files.
    #[arg(long)]
    pub skip_damaged: bool,
    /// Whether to create the ACLs that the cluster lacks. Default: add, but stop if they may have
    /// been deleted on purpose.
    #[arg(long, value_enum)]
    pub acls: Option<AclOption>,
    /// Where a group continues whose state is newer than its saved offsets. Default: stop.
    #[arg(long, value_enum)]
    pub stateful_groups: Option<GroupStartOption>,
    /// Restore records that are older than their topic's retention time, although the brokers will
    /// delete them.
    #[arg(long)]
    pub allow_expired: bool,
    /// Restore into an empty topic that has more partitions, although its keys move.
    #[arg(long)]
    pub allow_more_partitions: bool,
    /// Restore while a broker is stopped, although the records get new offsets.
    #[arg(long)]
    pub allow_stopped_brokers: bool,
    /// Restore although the topics' schema ids are other schemas in the cluster's registry.
    #[arg(long)]
    pub ignore_schemas: bool,
    /// Restore. Without it nothing is changed.
    #[arg(long)]
    pub execute: bool,
    #[command(flatten)]
    pub server: ServerOption,
    /// The output format.
    #[arg(long, value_enum, default_value_t = OutputFormat::Text)]
    pub format: OutputFormat,
}

/// The values of `--only`.
#[derive(Clone, Copy, Debug, clap::ValueEnum)]
pub enum StateOption {
    Offsets,
    Settings,
    Quotas,
    Acls,
}

impl From<StateOption> for StateKind {
    fn from(option: StateOption) -> Self {
        match option {
            StateOption::Offsets => Self::Offsets,
            StateOption::Settings => Self::Settings,
            StateOption::Quotas => Self::Quotas,
            StateOption::Acls => Self::Acls,
        }
    }
}

/// The values of `--acls`.
#[derive(Clone, Copy, Debug, clap::ValueEnum)]
pub enum AclOption {
    Add,
    Skip,
}

impl From<AclOption> for AclChoice {
    fn from(option: AclOption) -> Self {
        match option {
            AclOption::Add => Self::Add,
            AclOption::Skip => Self::Skip,
        }
    }
}

/// The values of `--stateful-groups`.
#[derive(Clone, Copy, Debug, clap::ValueEnum)]
pub enum GroupStartOption {
    Saved,
    End,
}

impl From<GroupStartOption> for GroupStart {
    fn from(option: GroupStartOption) -> Self {
        match option {
            GroupStartOption::Saved => Self::Saved,
            GroupStartOption::End => Self::End,
        }
    }
}

pub fn run_backup(arguments: &BackupArguments) -> Result<ExitCode, Failure> {
    let mut reporter = Reporter::new(arguments.format);
    if arguments.verify {
        return verify(arguments, &mut reporter);
    }

    // The backup would land in a local directory such as `s3:`, while its owner relies on the store.
    if is_url(&arguments.directory) {
        return Err(Failure::about(
            arguments.directory.display(),
            "a backup is written to a directory, not to a URL. Back up to a directory, and then \
             copy it there. If you mean a local directory of this name, begin it with ./",
        ));
    }

    let report = ask(&arguments.server, async |runtime, given| {
        Ok(backup::backup(&runtime, &given, &arguments.directory, &arguments.topics, &mut reporter)
            .await?)
    })?;
    report.notes.iter().for_each(|note| reporter.say(note));
    reporter.say(&format!(
        "Added {}. The backup has {} ({}), the offsets of {} and {}.\nIt omits {OMITTED}.",
        records(report.new_records),
        records(report.records),
        size(report.bytes as f64),
        things(report.groups, "group"),
        things(report.acls, "ACL")
    ));
    if arguments.format == OutputFormat::Json {
        reporter.json(&json!(report));
    }

    report.omissions.iter().for_each(|omission| eprintln!("Warning: {omission}"));
    Ok(warn(&report.losses))
}

fn is_url(path: &Path) -> bool {
    let is_in_scheme = |letter: char| letter.is_ascii_alphanumeric() || letter == '+';
    let text = path.to_string_lossy();
    text.split_once("://").is_some_and(|(scheme, _)| scheme.chars().all(is_in_scheme))
}

fn verify(arguments: &BackupArguments, reporter: &mut Reporter) -> Result<ExitCode, Failure> {
    let verification = backup::verify(&arguments.directory, &arguments.topics, reporter)?;
    if arguments.format == OutputFormat::Json {
        reporter.json(&json!(verification));
    }
    if !verification.damaged.is_empty() {
        return Err(Failure(format!(
            "{}\nMove damaged files away. The next backup copies their records again if the \
             cluster still has them.",
            verification.damaged.join("\n")
        )));
    }
    reporter.say(&format!(
        "All checksums are correct: {} ({}).",
        things(verification.files, "file"),
        size(verification.bytes as f64)
    ));

    verification.omissions.iter().for_each(|omission| eprintln!("Warning: {omission}"));
    Ok(warn(&verification.losses))
}

fn warn(losses: &[String]) -> ExitCode {
    for loss in losses {
        eprintln!("Warning: {loss}");
    }
    if losses.is_empty() { ExitCode::SUCCESS } else { ExitCode::from(INCOMPLETE) }
}

pub fn run_restore(arguments: &RestoreArguments) -> Result<ExitCode, Failure> {
    let mut reporter = Reporter::new(arguments.format);
    if !arguments.only.is_empty() {
        return restore_state(arguments, &mut reporter);
    }

    let options = RestoreOptions {
        topics: arguments.topics.clone(),
        until_ms: arguments.until,
        state_ms: arguments.state_of,
        settings: arguments.set.iter().cloned().collect(),
        skips_damaged: arguments.skip_damaged,
        allows_stopped_brokers: arguments.allow_stopped_brokers,
        allows_expired: arguments.allow_expired,
        choices: Choices {
            acls: arguments.acls.map(Into::into),
            stateful_groups: arguments.stateful_groups.map(Into::into),
            allows_more_partitions: arguments.allow_more_partitions,
            ignores_schemas: arguments.ignore_schemas,
        },
        execute: arguments.execute,
    };

    let plan = ask(&arguments.server, async |runtime, given| {
        let now_ms = runtime.wall_clock_ms();
        let shown = |plan: &RestorePlan, observer: &mut dyn Observer| show(plan, now_ms, observer);
        let root = &arguments.directory;
        Ok(backup::restore(&runtime, &given, root, &options, &mut reporter, shown).await?)
    })?;

    if let Some(count) = plan.restored_records {
        plan.omissions.iter().for_each(|omission| reporter.say(omission));
        reporter.say(&format!(
            "Restored {} with {}.",
            things(plan.topics.len() as u64, "topic"),
            records(count)
        ));
    } else if arguments.skip_damaged {
        reporter.say("Nothing was changed; add --execute to restore.");
    } else {
        reporter.say("All checksums are correct. Nothing was changed; add --execute to restore.");
    }
    if arguments.format == OutputFormat::Json {
        reporter.json(&json!(plan));
    }

    Ok(ExitCode::SUCCESS)
}

fn show(plan: &RestorePlan, now_ms: i64, observer: &mut dyn Observer) {
    let age = duration((now_ms - plan.time_ms).max(0) as f64 / 1_000.0);
    observer
        .say(&format!("The backup is {age} old. {} will be created.", things(plan.acls, "ACL")));
    plan.new_acls.iter().for_each(|acl| observer.say(&format!("  {acl}")));

    let width = plan.topics.iter().map(|topic| topic.name.len()).fold("TOPIC".len(), usize::max);
    observer.say(&format!("{:width$}  PARTITIONS  REPLICAS  GROUPS  RECORDS", "TOPIC"));
    for topic in &plan.topics {
        let backup::TopicRestore { name, partitions, replication_factor, groups, records } = topic;
        observer.say(&format!(
            "{name:width$}  {partitions:<10}  {replication_factor:<8}  {groups:<6}  {}",
            number(*records as f64)
        ));
    }
    plan.notes.iter().for_each(|note| observer.say(note));
}

fn restore_state(
    arguments: &RestoreArguments,
    reporter: &mut Reporter,
) -> Result<ExitCode, Failure> {
    if matches!(arguments.stateful_groups, Some(GroupStartOption::End)) {
        return Err(Failure(
            "With --only, --stateful-groups takes only the value saved.".to_owned(),
        ));
    }
    let options = StateOptions {
        kinds: arguments.only.iter().copied().map(Into::into).collect(),
        topics: arguments.topics.clone(),
        groups: arguments.groups.clone(),
        state_ms: arguments.state_of,
        allows_newer_state: arguments.stateful_groups.is_some(),
        execute: arguments.execute,
    };

    let plan = ask(&arguments.server, async |runtime, given| {
        let shown = |plan: &StatePlan| show_differences(plan, runtime.wall_clock_ms(), reporter);
        Ok(backup::restore_state(&runtime, &given, &arguments.directory, &options, shown).await?)
    })?;

    plan.omissions.iter().for_each(|omission| reporter.say(omission));
    if plan.differences.is_empty() {
        reporter.say("There is nothing to restore. --state-of TIME selects an earlier run.");
    } else if plan.executed {
        reporter.say(&format!("Restored {}.", things(plan.differences.len() as u64, "value")));
    } else {
        reporter.say("Nothing was changed; add --execute to restore.");
    }
    if arguments.format == OutputFormat::Json {
        reporter.json(&json!(plan));
    }
    Ok(ExitCode::SUCCESS)
}

fn show_differences(plan: &StatePlan, now_ms: i64, reporter: &mut Reporter) {
    let age = duration((now_ms - plan.time_ms).max(0) as f64 / 1_000.0);
    reporter.say(&format!("The saved state is {age} old: --state-of {}.", plan.time_ms));

    for Difference { subject, current, restored, .. } in &plan.differences {
        let [current, restored] = [current, restored].map(|it| it.as_deref().unwrap_or("not set"));
        reporter.say(&format!("  {subject}: {current} -> {restored}"));
    }
    plan.notes.iter().for_each(|note| reporter.say(note));
}

fn records(count: u64) -> String {
    format!("{} record{}", number(count as f64), if count == 1 { "" } else { "s" })
}

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("expected a time such as 2026-03-01T14:30:00Z, or milliseconds since 1970")]
struct InvalidTime;

/// Parses Kafka's date-time format, but with optional milliseconds. Without a zone the time is UTC.
fn parse_time(text: &str) -> Result<i64, InvalidTime> {
    let seconds_end = "2026-03-01T14:30:00".len();
    let whole = match text.split_at_checked(seconds_end) {
        Some((start, zone)) if !zone.starts_with('.') => format!("{start}.000{zone}"),
        _ => text.to_owned(),
    };
    let parsed = text.parse().ok().or_else(|| parse_date_time(&whole.replace(' ', "T")).ok());
    parsed.ok_or(InvalidTime)
}

#[derive(Debug, thiserror::Error)]
#[error("expected SETTING=VALUE")]
struct InvalidSetting;

fn parse_setting(text: &str) -> Result<(String, String), InvalidSetting> {
    let (name, value) = text.split_once('=').ok_or(InvalidSetting)?;
    Ok((name.trim().to_owned(), value.to_owned()))
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_url_is_not_taken_for_a_directory() {
        for (text, expected) in [
            ("s3://bucket/kafka", true),
            ("S3A://bucket", true),
            ("file:///backups", true),
            ("./s3://bucket/kafka", false),
            ("/backups/2027-01-05T10:00", false),
        ] {
            assert_eq!(super::is_url(text.as_ref()), expected, "{text}");
        }
    }

    #[test]
    fn times_are_parsed_in_each_format() {
        let same = [
            "1772375400000",
            "2026-03-01T14:30:00Z",
            "2026-03-01 14:30:00",
            "2026-03-01T16:30:00.000+02:00",
        ];
        assert_eq!(same.map(super::parse_time), [const { Ok(1_772_375_400_000) }; 4]);
        assert!(super::parse_time("yesterday").is_err());
    }
}
