//! `headwater connectors prune`: shows, saves and removes the rows of a sink's tables that the source
//! database lacks.

use std::fs::File;
use std::io::{self, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use headwater_platform::connect::{ConnectorStatus, RunState};
use headwater_platform::prune::{Page, PruneReport, PruneRequest};
use headwater_platform::verification::State;
use headwater_tools::table::{Screen, Table};
use serde_json::json;

use super::text::printable;
use super::{Worker, parse};
use crate::failure::Failure;

const POLL_INTERVAL: Duration = Duration::from_millis(100);

#[derive(Debug, clap::Args)]
pub struct PruneArguments {
    /// The sink connector.
    name: String,
    /// The connector that captures the source database. Default: the one that writes the topics.
    #[arg(long, value_name = "NAME")]
    source: Option<String>,
    /// Only this table of the sink. It can be repeated.
    #[arg(long = "table", value_name = "TABLE")]
    tables: Vec<String>,
    /// Pause the sink, remove the rows, and resume it.
    #[arg(long, requires = "save")]
    execute: bool,
    /// The new file that gets each row, as a line of JSON, before it is removed.
    #[arg(long, value_name = "FILE", requires = "execute")]
    save: Option<PathBuf>,
    /// Also prune a table most of whose rows are extra, and with --table an acknowledged archive.
    #[arg(long)]
    force: bool,
}

/// Returns false if a table was refused.
pub(super) fn run(worker: &Worker, arguments: &PruneArguments) -> Result<bool, Failure> {
    let name = arguments.name.as_str();
    let status: ConnectorStatus = parse(&worker.get(&["connectors", name, "status"], "")?)?;
    let is_running = ![RunState::Paused, RunState::Stopped].contains(&status.connector.state);
    let mut file = arguments.save.as_deref().map(SavedRows::create).transpose()?;

    let pauses = arguments.execute && is_running && status.kind == "sink";
    if pauses {
        worker.call("PUT", &["connectors", name, "pause"], "", None)?;
        eprintln!("Paused {name}. If this command is interrupted, resume the connector.");
    }
    let report = follow(worker, arguments, file.as_mut());
    let resumed = pauses.then(|| worker.call("PUT", &["connectors", name, "resume"], "", None));

    let report = report?;
    if report.error.is_none() || !report.tables.is_empty() {
        worker.format.print(&describe(&report, arguments, is_running), &json!(report))?;
    }
    resumed.transpose()?;
    match &report.error {
        Some(error) => Err(Failure(printable(error))),
        None => Ok(report.tables.iter().all(|table| table.refusal.is_none())),
    }
}

fn follow(
    worker: &Worker,
    arguments: &PruneArguments,
    mut file: Option<&mut SavedRows>,
) -> Result<PruneReport, Failure> {
    let request = PruneRequest {
        source: arguments.source.clone(),
        tables: arguments.tables.clone(),
        execute: arguments.execute,
        force: arguments.force,
    };
    let path = ["connectors", &arguments.name, "prune"];
    let mut report: PruneReport = parse(&worker.call("POST", &path, "", Some(&json!(request)))?)?;

    let mut saved_page = 0;
    while report.state == State::Running {
        let path = ["connectors", &report.source, "prunes", &report.id];
        let body = match (&report.page, &mut file) {
            (Some(page), Some(file)) if page.number > saved_page => {
                file.append(page)?;
                saved_page = page.number;
                worker.call("POST", &path, &format!("?saved={saved_page}"), None)?
            }
            _ => {
                std::thread::sleep(POLL_INTERVAL);
                worker.get(&path, "")?
            }
        };
        report = parse(&body)?;
    }
    Ok(report)
}

struct SavedRows {
    path: PathBuf,
    file: File,
    is_empty: bool,
}

impl SavedRows {
    fn create(path: &Path) -> Result<Self, Failure> {
        let create = || -> io::Result<File> {
            let file = File::options().write(true).create_new(true).mode(0o600).open(path)?;
            File::open(path.with_file_name("."))?.sync_all()?;
            Ok(file)
        };
        let file = create().map_err(|error| Failure::about(path.display(), error))?;
        Ok(Self { path: path.to_owned(), file, is_empty: true })
    }

    fn append(&mut self, page: &Page) -> Result<(), Failure> {
        let table = json!(page.table);
        let lines = String::from_iter(
            page.rows.iter().map(|row| format!("{{\"table\":{table},\"row\":{row}}}\n")),
        );

        self.is_empty = false;
        let written = self.file.write_all(lines.as_bytes()).and_then(|()| self.file.sync_all());
        written.map_err(|error| Failure::about(self.path.display(), error))
    }
}

impl Drop for SavedRows {
    fn drop(&mut self) {
        // An empty file would only make the next attempt fail.
        if self.is_empty {
            let _ = std::fs::remove_file(&self.path);
        }
    }
}

fn describe(report: &PruneReport, arguments: &PruneArguments, is_running: bool) -> String {
    let mut counts = Table::new(&["TABLE", "ROWS", "EXTRA", "REMOVED"]);
    let mut lines = Vec::new();
    for table in &report.tables {
        let name = &table.name;
        let is_unread = table.refusal.is_some() && table.rows == 0;
        let numbers = [table.rows, table.extra, table.removed]
            .map(|it| if is_unread { "-".to_owned() } else { it.to_string() });
        counts.row([printable(name)].into_iter().chain(numbers));

        lines.extend(table.keys.iter().map(|key| format!("extra in {name}: {key}")));
        lines.extend(table.refusal.iter().map(|reason| format!("refused {name}: {reason}")));
    }

    let extra: u64 = report.tables.iter().map(|it| it.extra).sum();
    let removed: u64 = report.tables.iter().map(|it| it.removed).sum();
    if is_running && extra > 0 && !arguments.execute {
        lines.push(
            "note: The sink runs, so rows that changed meanwhile can be listed too.".to_owned(),
        );
    }
    lines.push(match &arguments.save {
        Some(path) if removed > 0 => {
            format!("Removed {removed} rows, which {} has.", path.display())
        }
        None if extra > 0 => {
            format!("Extra rows: {extra}. To remove them, add --execute --save FILE.")
        }
        _ => "No row was removed.".to_owned(),
    });

    let lines = String::from_iter(lines.iter().map(|line| printable(line) + "\n"));
    format!("{}\n{lines}", counts.render(Screen::of_process()))
}
