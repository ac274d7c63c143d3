//! `headwater storage info`: prints the configured log directories, their `meta.properties` and any
//! problems, like Kafka's `StorageTool.infoCommand`.

use std::path::Path;
use std::process::ExitCode;

use super::directory::{META_PROPERTIES, MetaProperties, read_meta_properties};
use super::format::directories;
use crate::failure::Failure;
use crate::settings;

/// The result of inspecting the configured log directories.
pub struct Report {
    /// The directories that exist.
    pub directories: Vec<String>,
    /// The `meta.properties` of the first formatted directory.
    pub metadata: Option<MetaProperties>,
    /// The problems found in the log directories, one sentence each.
    pub problems: Vec<String>,
}

/// Runs the command; the code is 1 when it found problems.
pub fn run(config: &Path, out: &mut Vec<String>) -> Result<ExitCode, Failure> {
    let report = inspect(config)?;
    report.show(out);
    Ok(if report.problems.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Inspects the log directories of a configuration file.
pub fn inspect(config: &Path) -> Result<Report, Failure> {
    let config = settings::check(&settings::read(config)?)?;

    let mut found = Vec::new();
    let mut problems = Vec::new();
    let mut first: Option<MetaProperties> = None;
    for directory in directories(&config) {
        let path = Path::new(&directory);
        if !path.is_dir() {
            let what = if path.exists() { "is not a directory" } else { "does not exist" };
            problems.push(format!("{directory} {what}"));
            continue;
        }

        match (read_meta_properties(path), &first) {
            (Err(error), _) => {
                problems.push(format!(
                    "Error loading {}: {error}",
                    path.join(META_PROPERTIES).display()
                ));
            }
            (Ok(None), _) => problems.push(format!("{directory} is not formatted.")),
            (Ok(Some(properties)), None) => first = Some(properties),
            (Ok(Some(properties)), Some(first)) if properties.cluster_id != first.cluster_id => {
                problems.push("Mismatched cluster IDs between storage directories.".to_owned());
            }
            (Ok(Some(properties)), Some(first)) if properties.node_id != first.node_id => {
                problems.push("Mismatched node IDs between storage directories.".to_owned());
            }
            (Ok(Some(_)), Some(_)) => {}
        }
        found.push(directory);
    }

    if first.as_ref().is_some_and(|first| first.version == 0) {
        problems.push(
            "The kafka configuration file appears to be for a cluster in KRaft mode, but the \
             directories are formatted for legacy mode."
                .to_owned(),
        );
    }
    Ok(Report { directories: found, metadata: first, problems })
}

impl Report {
    fn show(&self, out: &mut Vec<String>) {
        let one = self.directories.len() == 1;
        section(
            if one { "Found log directory:" } else { "Found log directories:" },
            &self.directories,
            out,
        );
        if let Some(metadata) = &self.metadata {
            out.push(format!("Found metadata: {}", metadata.shown()));
            out.push(String::new());
        }
        let one = self.problems.len() == 1;
        section(if one { "Found problem:" } else { "Found problems:" }, &self.problems, out);
    }
}

fn section(title: &str, lines: &[String], out: &mut Vec<String>) {
    if !lines.is_empty() {
        out.push(title.to_owned());
        out.extend(lines.iter().map(|line| format!("  {line}")));
        out.push(String::new());
    }
}
