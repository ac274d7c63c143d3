//! Stores the location of `--tiered-storage` in the data directory. The remote log metadata does
//! not contain it, so a node with another location would not find its segments.

use std::path::Path;

use headwater_base::properties;

use super::files::{self, PUBLIC};
use crate::data_directory::{TIERED_FILE as FILE, TIERED_LOCATION as LOCATION};
use crate::failure::Failure;
use crate::object_store::{LocationError, settings_for};
use crate::settings;

/// Returns the tiered storage location that is stored in the data directory, or `requested` if none
/// is stored. Fails if both exist and differ.
pub fn location(directory: &Path, requested: Option<&str>) -> Result<Option<String>, Failure> {
    match (read(directory)?, requested) {
        (Some(stored), Some(requested)) if stored != requested => Err(Failure(format!(
            "--tiered-storage {requested}: the remote segments of this cluster are in {stored}.\n\
             To change the location, stop all nodes, copy any objects, and delete {} and the same \
             file of every other node.",
            directory.join(FILE).display()
        ))),
        (stored, requested) => Ok(stored.or(requested.map(str::to_owned))),
    }
}

pub fn store(directory: &Path, location: Option<&str>) -> Result<(), Failure> {
    match location {
        // An unchanged file is not rewritten, so that a node can start on a full disk.
        Some(location) if read(directory)?.as_deref() != Some(location) => {
            // Only the first start creates the store's directory. If it is missing later, its file
            // system is probably not mounted.
            if Path::new(location).is_absolute() {
                std::fs::create_dir_all(location)
                    .map_err(|error| Failure::about(location, error))?;
                crate::permissions::close_to_others(Path::new(location));
            }
            files::put(directory, FILE, PUBLIC, &properties::write([(LOCATION, location)]))
        }
        _ => Ok(()),
    }
}

/// Parses the argument of `--tiered-storage` into a form that can be compared, and used in any
/// working directory.
pub fn parse(text: &str) -> Result<String, LocationError> {
    settings_for(text)?;
    if text.contains("://") {
        return Ok(text.trim_end_matches('/').to_owned());
    }
    let path = std::path::absolute(text)?;
    path.components().as_path().to_str().map(str::to_owned).ok_or(LocationError::NotUtf8)
}

fn read(directory: &Path) -> Result<Option<String>, Failure> {
    let file = directory.join(FILE);
    Ok(if file.exists() { settings::read(&file)?.remove(LOCATION) } else { None })
}
