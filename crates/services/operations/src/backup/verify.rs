//! Checks the files of a backup without a cluster.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc;
use std::thread;

use serde::Serialize;

use super::directory::{BackupDirectory, check_file};
use super::history;
use super::manifest::Topic;
use crate::Observer;
use crate::error::{Error, Result};

const FILES_AT_ONCE: usize = 4;

/// The result of [`verify`]: the size of a backup, its damaged files, and the data that it lacks.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Verification {
    pub files: u64,
    pub bytes: u64,
    /// A sentence for each file that is missing or has a wrong checksum.
    pub damaged: Vec<String>,
    /// Messages about the data that the last backup run could not copy, and about offset gaps from
    /// all runs.
    pub losses: Vec<String>,
    /// Messages about what the user of the last full run was not allowed to read. Unlike losses,
    /// they do not fail the verification.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub omissions: Vec<String>,
}

/// Verifies a backup by reading every file of the topics in `only`, or of all topics if it is
/// empty. The files of deleted topics are included.
pub fn verify(root: &Path, only: &[String], observer: &mut dyn Observer) -> Result<Verification> {
    let directory = BackupDirectory::for_reading(root);
    let mut manifest = directory.manifest()?;
    if let Some(name) = only.iter().find(|name| manifest.topics.iter().all(|it| it.name != **name))
    {
        return Err(Error::Refused(format!("The backup has no topic {name}.")));
    }
    manifest.topics.retain(|topic| only.is_empty() || only.contains(&topic.name));
    manifest.failures.extend(manifest.topics.iter().flat_map(Topic::gaps));
    let files = directory.files(&manifest.topics)?;
    Ok(Verification {
        files: files.len() as u64,
        bytes: files.values().map(|(_, file)| file.bytes).sum(),
        damaged: damaged_files(&directory, &manifest.topics, observer)?
            .values()
            .chain(history::damaged_files(&directory, &manifest.runs).values())
            .map(Error::to_string)
            .collect(),
        losses: manifest.failures.into_iter().collect(),
        omissions: manifest.omissions,
    })
}

pub(super) fn damaged_files(
    directory: &BackupDirectory,
    topics: &[Topic],
    observer: &mut dyn Observer,
) -> Result<BTreeMap<PathBuf, Error>> {
    let files = &Vec::from_iter(directory.files(topics)?);
    let next = &AtomicUsize::new(0);
    let mut damaged = BTreeMap::new();
    thread::scope(|scope| {
        let (sender, outcomes) = mpsc::sync_channel(FILES_AT_ONCE);
        for sender in std::iter::repeat_n(sender, FILES_AT_ONCE) {
            scope.spawn(move || {
                while let Some((path, (partition, file))) =
                    files.get(next.fetch_add(1, Ordering::Relaxed))
                {
                    drop(sender.send(
                        check_file(partition, file).err().map(|error| (path.clone(), error)),
                    ));
                }
            });
        }
        for (done, damage) in (1..).zip(outcomes) {
            damaged.extend(damage);
            observer.progress("files verified", done, files.len() as u64);
        }
    });
    Ok(damaged)
}
