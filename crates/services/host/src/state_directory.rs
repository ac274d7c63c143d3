//! The directory for each service's local state: `DIR.services/headwater-state/CLUSTER_ID/SERVICE`.
//! All other files in `DIR.services` belong to the user.

use std::fs;
use std::io;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};

const STATE: &str = "headwater-state";

/// Creates the services' state directory for this cluster id, and deletes the state directories of
/// other cluster ids.
pub(crate) fn open(directory: &Path, cluster_id: &str) -> io::Result<PathBuf> {
    let state = directory.join(STATE);
    let name = file_name(cluster_id);
    create(&state.join(&name))?;
    for entry in fs::read_dir(&state)? {
        let entry = entry?;
        if entry.file_name() != *name && entry.file_type()?.is_dir() {
            tracing::warn!(
                directory = %entry.path().display(),
                "deleting service state that belongs to another cluster"
            );
            fs::remove_dir_all(entry.path())?;
        }
    }
    Ok(state.join(name))
}

/// Whether `directory` contains stored state of this service for any cluster id.
pub(crate) fn exists(directory: &Path, service: &str) -> bool {
    let mut clusters = fs::read_dir(directory.join(STATE)).into_iter().flatten().flatten();
    clusters.any(|cluster| cluster.path().join(service).is_dir())
}

/// Creates a state directory that only its owner can read, because state can contain copies of
/// records.
pub(crate) fn create(directory: &Path) -> io::Result<()> {
    fs::DirBuilder::new().recursive(true).mode(0o700).create(directory).map_err(|error| {
        let place = directory.display();
        io::Error::new(
            error.kind(),
            format!("cannot create {place} (headwater.services.dir): {error}"),
        )
    })
}

/// Deletes the services' state in their directory, and the directory if nothing else is in it.
///
/// # Errors
/// A file system operation has failed.
pub fn delete_state(directory: &Path) -> io::Result<()> {
    match fs::remove_dir_all(directory.join(STATE)) {
        Err(error)
            if matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::NotADirectory) =>
        {
            Ok(())
        }
        // Removing the parent directory fails, as intended, if the user has files in it.
        outcome => outcome.map(|()| drop(fs::remove_dir(directory))),
    }
}

/// The directory name for a cluster's state. The cluster id is percent-encoded, because
/// `storage format` accepts any text as an id.
fn file_name(cluster_id: &str) -> String {
    format!("cluster-{}", headwater_service_client::percent_encode_name(cluster_id))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn state_of_another_cluster_is_discarded_and_files_of_the_user_stay() -> io::Result<()> {
        let parent = headwater_testkit::TempDir::new("state");
        let directory = parent.join("data.services");
        let first = open(&directory, "first")?.join("file");
        fs::write(&first, "")?;
        fs::write(directory.join("notes"), "")?;
        open(&directory, "first")?;
        assert!(first.exists());
        let second = open(&directory, "../second")?;
        assert_eq!(second, directory.join("headwater-state/cluster-%2E%2E%2Fsecond"));
        assert!(!first.exists());
        delete_state(&directory)?;
        assert!(!second.exists());
        fs::remove_file(directory.join("notes"))?;
        open(&directory, "third")?;
        delete_state(&directory)?;
        assert!(!directory.exists());
        delete_state(&directory)
    }
}
