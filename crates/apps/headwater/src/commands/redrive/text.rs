//! `redrive`: the report as text.

use headwater_redrive::{Report, SkipReason};
use headwater_tools::console::Console;
use headwater_tools::table::Table;

use super::RedriveArguments;

const MAX_MESSAGE_CHARACTERS: usize = 100;

pub fn letters(count: u64) -> String {
    format!("{count} {}", if count == 1 { "letter" } else { "letters" })
}

fn age(timestamp_ms: i64, now_ms: i64) -> String {
    match now_ms.saturating_sub(timestamp_ms).max(0) / 1_000 {
        _ if timestamp_ms < 0 => "-".to_owned(),
        seconds @ ..120 => format!("{seconds} s"),
        seconds @ 120..7_200 => format!("{} min", seconds / 60),
        seconds @ 7_200..172_800 => format!("{} h", seconds / 3_600),
        seconds => format!("{} d", seconds / 86_400),
    }
}

/// A hint that names the command-line option with which dead letters skipped for `reason` can be
/// sent anyway.
fn remedy(reason: SkipReason) -> &'static str {
    match reason {
        SkipReason::FailedAgain => " A higher --max-redrives sends it.",
        SkipReason::NoSource => " Name one with --to.",
        SkipReason::UnknownTopic => " Create it, or use --to with --ignore-source.",
        SkipReason::NoKey => " Give it one with --set key=TEXT.",
        SkipReason::Unidentified => " If the offsets are unchanged, --trust-offsets sends it.",
        SkipReason::MaybeSent => " --allow-duplicates sends it.",
        _ => "",
    }
}

fn show_tables(report: &Report, now_ms: i64, console: &mut Console) {
    let or_dash = |text: &str| if text.is_empty() { "-".to_owned() } else { text.to_owned() };

    let mut causes =
        Table::new(&["CAUSE", "SOURCE", "LETTERS", "OLDEST", "NEWEST", "FIRST MESSAGE"]);
    for row in &report.causes {
        let message: String = row
            .message
            .lines()
            .next()
            .unwrap_or_default()
            .chars()
            .take(MAX_MESSAGE_CHARACTERS)
            .collect();
        let source = or_dash(row.source.as_deref().unwrap_or_default());
        let count = row.letters.to_string();
        causes.row([
            or_dash(&row.cause),
            source,
            count,
            age(row.oldest_ms, now_ms),
            age(row.newest_ms, now_ms),
            or_dash(&message),
        ]);
    }

    let mut skipped = Table::new(&["SKIPPED", "FIRST LETTER", "REASON"]);
    for row in &report.skipped {
        let first = format!("partition {}, offset {}", row.partition, row.offset);
        skipped.row([
            row.letters.to_string(),
            first,
            format!("{}{}", row.message, remedy(row.reason)),
        ]);
    }

    let mut edit = Table::new(&["EDIT", "FIRST VALUE"]);
    if let Some(example) = &report.edit_example {
        edit.row(["before", example.before.as_str()]);
        edit.row(["after", example.after.as_str()]);
    }

    for (table, is_empty) in [
        (causes, report.causes.is_empty()),
        (skipped, report.skipped.is_empty()),
        (edit, report.edit_example.is_none()),
    ] {
        if !is_empty {
            table.show(console);
            console.line("");
        }
    }
}

pub fn show(report: &Report, arguments: &RedriveArguments, now_ms: i64, console: &mut Console) {
    show_tables(report, now_ms, console);

    let targets =
        report.targets.iter().map(|target| target.topic.as_str()).collect::<Vec<_>>().join(", ");
    let mut summary = match (arguments.execute, report.selected) {
        (_, 0) => "Nothing to send.".to_owned(),
        (true, _) => format!("Sent {} to {targets}.", letters(report.sent)),
        (false, selected) => format!("--execute sends {} to {targets}.", letters(selected)),
    };
    for (count, what) in
        [(report.already_sent, "Sent earlier"), (report.filtered_out, "Left out by the filters")]
    {
        if count > 0 {
            summary.push_str(&format!(" {what}: {count}."));
        }
    }
    if !report.is_complete {
        summary.push_str(" --max-messages was reached before the end of the topic.");
    }
    console.line(summary);

    for warning in report.warnings() {
        console.line(format!("Warning: {warning}"));
    }

    if arguments.execute || report.selected == 0 {
        return;
    }

    if let Some(to) =
        arguments.to.as_ref().filter(|to| report.targets.iter().all(|target| target.topic != **to))
    {
        console.line(format!(
            "Warning: no letter goes to {to}, because each names its source. --ignore-source sends \
             them there."
        ));
    }
    console.line(format!(
        "Warning: every group that reads {targets} gets these records again, not only the one that \
         failed."
    ));
    for target in report.targets.iter().filter(|target| target.is_compacted != Some(false)) {
        let topic = &target.topic;
        let verb = if target.is_compacted.is_some() { "is" } else { "may be" };
        console.line(format!(
            "Warning: {topic} {verb} compacted, so each record overwrites the current value of its \
             key."
        ));
    }
}
