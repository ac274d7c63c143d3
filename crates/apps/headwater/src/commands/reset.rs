//! `headwater reset`: deletes the data of a node or a cluster that `headwater start` created, and
//! keeps all other files.

use std::fs;
use std::io::{self, IsTerminal as _, Write as _};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use headwater_log::names::{self, Folder, parse_file_name, parse_folder_name};
use headwater_raft::snapshot::BOOTSTRAP_FILE_NAME;
use serde_json::json;

use crate::data_directory::{
    self, AUTHORITY_FILE, CLIENT_FILE, LIBRDKAFKA_FILE, LOG_FILE, METRICS_TOKEN_FILE, OLD_LOG_FILE,
};
use crate::failure::Failure;
use crate::nodes::{self, node_on};
use crate::services;
use crate::storage::{Membership, REMOVED_FILE};
use crate::terminal::OutputFormat;
use headwater_health::words;

/// Arguments of `reset`.
#[derive(Debug, clap::Args)]
pub struct ResetArguments {
    /// The data directory of `start`. Default: `$XDG_DATA_HOME/headwater`, by default
    /// `~/.local/share/headwater`.
    #[arg(long, value_name = "DIR")]
    pub data: Option<PathBuf>,
    /// Do not ask.
    #[arg(long, short)]
    pub yes: bool,
    /// The output format.
    #[arg(long, value_enum, default_value_t = OutputFormat::Text)]
    pub format: OutputFormat,
}

/// The files in a log directory, apart from the partition directories.
const FILES: &[&str] = &[
    names::RECOVERY_POINT_CHECKPOINT,
    names::LOG_START_OFFSET_CHECKPOINT,
    names::HIGH_WATERMARK_CHECKPOINT,
    names::CLEANER_OFFSET_CHECKPOINT,
    names::CLEAN_SHUTDOWN,
    names::LOCK,
    BOOTSTRAP_FILE_NAME,
    LOG_FILE,
    OLD_LOG_FILE,
    AUTHORITY_FILE,
    CLIENT_FILE,
    LIBRDKAFKA_FILE,
    METRICS_TOKEN_FILE,
];

/// The name prefix of Headwater's own files.
const OWN_PREFIX: &str = ".headwater_";

pub fn run(arguments: &ResetArguments) -> Result<ExitCode, Failure> {
    let folder = data_directory::choose(arguments.data.as_deref())?;
    let report = |text: String, folder: &Path, is_deleted: bool| {
        let json = json!({ "data": folder.display().to_string(), "deleted": is_deleted });
        arguments.format.print(&text, &json).map(|()| ExitCode::SUCCESS)
    };

    let folders = if data_directory::is_of_node(&folder) {
        vec![folder.clone()]
    } else {
        data_directory::nodes_in(&folder)
    };
    if folders.is_empty() {
        return report(format!("{} holds no data of a node.\n", folder.display()), &folder, false);
    }

    let folder = folder.canonicalize().map_err(|error| Failure::about(folder.display(), error))?;
    let nodes: Vec<_> = folders
        .iter()
        .filter_map(|folder| node_on(folder).transpose())
        .collect::<Result<_, _>>()?;

    if let Some(warning) = member_warning(&folder) {
        eprintln!("{warning}");
    }
    if !arguments.yes && !confirm_deletion(&folder, !nodes.is_empty())? {
        return Err(Failure("Nothing was deleted.".to_owned()));
    }

    nodes.iter().try_for_each(nodes::end)?;
    for folder in &folders {
        let beside = services::directory_beside(folder);
        services::delete_state(&beside).map_err(|error| Failure::about(beside.display(), error))?;
        folder
            .canonicalize()
            .and_then(|it| delete(&it))
            .map_err(|error| Failure::about(folder.display(), error))?;
    }

    report(format!("Deleted the data in {}\n", folder.display()), &folder, true)
}

/// Builds a warning about how the reset affects the cluster, if `folder` is the data directory of a
/// node in a multi-node cluster.
fn member_warning(folder: &Path) -> Option<String> {
    let membership = Membership::read(folder).filter(|_| !folder.join(REMOVED_FILE).exists())?;
    let id = membership.node_id;
    let others = membership.others();
    let role = if membership.voters.contains_key(&id) { "a voter" } else { "a broker" };
    (membership.contains(id) && !others.is_empty()).then(|| {
        format!(
            "Warning: node {id} is {role} in a cluster with {}. To that cluster a reset is a lost \
             disk; `headwater cluster remove {id}` moves the node's replicas and its vote to the \
             others.",
            words::nodes(&others)
        )
    })
}

fn confirm_deletion(folder: &Path, runs: bool) -> Result<bool, Failure> {
    if !io::stdin().is_terminal() {
        return Err(Failure(format!(
            "This deletes all topics and records in {}. Add --yes to do so.",
            folder.display()
        )));
    }
    let first = if runs { "Stop the node and delete" } else { "Delete" };
    print(&format!("{first} all topics and records in {}? [y/N] ", folder.display()));
    crate::terminal::is_confirmed()
}

fn print(text: &str) {
    // Ignore errors when printing the confirmation prompt: the user will not confirm a prompt that
    // was not shown.
    let mut screen = io::stderr().lock();
    let _ = screen.write_all(text.as_bytes()).and_then(|()| screen.flush());
}

/// Deletes a node's files. `meta.properties` is deleted last, so that an interrupted reset can be
/// repeated.
fn delete(folder: &Path) -> io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        if entry.file_type()?.is_dir() {
            let is_ours = match parse_folder_name(&name) {
                Folder::Other => false,
                Folder::Partition(_) => is_partition(&entry.path())?,
                // Delete `-delete`, `-future` and `-stray` directories without checking their
                // contents: only a broker creates them, and they may be empty.
                Folder::Deleting(_) | Folder::Future(_) | Folder::Stray(_) => true,
            };
            if is_ours {
                fs::remove_dir_all(entry.path())?;
            }
        } else if FILES.contains(&name.as_str()) || name.starts_with(OWN_PREFIX) {
            fs::remove_file(entry.path())?;
        }
    }
    fs::remove_file(folder.join(names::META_PROPERTIES))?;
    match fs::remove_dir(folder) {
        // Keep a directory that cannot be removed because it contains other files or is a mount
        // point.
        Err(_) if folder.exists() => Ok(()),
        outcome => outcome,
    }
}

/// Whether a directory contains a partition's files. The name is not enough, because `project-2`
/// may be the user's own directory.
fn is_partition(folder: &Path) -> io::Result<bool> {
    let mut files = fs::read_dir(folder)?.collect::<io::Result<Vec<_>>>()?.into_iter();
    Ok(files.any(|file| {
        let name = file.file_name().to_string_lossy().into_owned();
        name == names::PARTITION_METADATA || parse_file_name(&name).is_some()
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_that_the_node_did_not_write_are_kept() {
        let parent = headwater_testkit::TempDir::new("reset");
        let folder = parent.join("data");
        let file = |name: &str| {
            let path = folder.join(name);
            fs::create_dir_all(path.parent().expect("a folder")).expect("made");
            fs::write(path, "").expect("written");
        };
        let ours = [
            "meta.properties",
            ".lock",
            "a-0/00000000000000000000.log",
            "b-1/partition.metadata",
            "c-0.0123456789abcdef0123456789abcdef-delete/rest",
            LOG_FILE,
            OLD_LOG_FILE,
            ".headwater_boot",
        ];
        let theirs = ["notes.txt", "project-2/main.rs", "photos/1.jpg"];
        ours.iter().chain(&theirs).for_each(|name| file(name));
        delete(&folder).expect("deleted");
        for name in ours {
            assert!(!folder.join(name).exists(), "{name}");
        }
        for name in theirs {
            assert!(folder.join(name).exists(), "{name}");
        }
    }
}
