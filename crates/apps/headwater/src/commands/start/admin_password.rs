//! Replaces the password of `admin` in the data directories of `start --secure`. The nodes must be
//! stopped, because they authenticate to each other with it, and read it only at their start.

use std::fs;
use std::path::{Path, PathBuf};

use headwater_base::properties;

use super::files::{self, PUBLIC, SECRET};
use super::secure;
use crate::data_directory::{self, CLIENT_FILE, LIBRDKAFKA_FILE};
use crate::failure::Failure;
use crate::launch::former_tokens::ROTATION_FILE;
use crate::nodes::node_on;
use crate::settings;
use crate::storage::{self, Membership};

/// Changes a node, or all nodes of `start --cluster`, and returns a file with the new password. It
/// can be repeated after an interruption.
pub fn rotate(data: Option<&Path>, password: Option<String>) -> Result<PathBuf, Failure> {
    let root = data_directory::choose(data)?;
    let folders = match data_directory::is_of_node(&root) {
        true => vec![root.clone()],
        false => data_directory::nodes_in(&root),
    };
    let refuse = |reason: &str| Err(Failure::about(root.display(), reason));

    if folders.is_empty() || !folders.iter().all(|it| secure::has_authority(it)) {
        return refuse("there is no data of `start --secure`. Name its directory with --data DIR.");
    }
    for folder in &folders {
        if node_on(folder)?.is_some() {
            return refuse("a node is running. Stop all nodes of the cluster first.");
        }
    }
    let others = Membership::read(&folders[0]).map_or(0, |it| it.others().len());
    if password.is_none() && others >= folders.len() {
        return refuse(
            "the cluster has other nodes, which need the same password. Run this command for each \
             of them with the same --password-file.",
        );
    }

    // These characters have a meaning in the files that the password is written into.
    let password = password.map_or_else(secure::new_password, Ok)?;
    if !password.chars().all(|it| it.is_ascii_graphic() && !matches!(it, '"' | '\\' | '$')) {
        return Err(Failure(
            r#"The password of admin must be printable ASCII without spaces, ", \ and $."#
                .to_owned(),
        ));
    }

    folders.iter().try_for_each(|folder| write(folder, &password))?;
    Ok(folders[0].join(CLIENT_FILE))
}

/// Keeps the settings that a user has added to the files.
fn write(folder: &Path, password: &str) -> Result<(), Failure> {
    files::put(folder, ROTATION_FILE, PUBLIC, &format!("{}\n", storage::now_ms()))?;

    let mut client = settings::read(&folder.join(CLIENT_FILE))?;
    client.insert("sasl.jaas.config".to_owned(), secure::admin_login(password));
    let client = properties::write(client.iter().map(|(name, value)| (&**name, &**value)));
    files::put(folder, CLIENT_FILE, SECRET, &client)?;

    // The next start writes this file if it is missing.
    let path = folder.join(LIBRDKAFKA_FILE);
    if !path.exists() {
        return Ok(());
    }
    let text = fs::read_to_string(&path).map_err(|error| Failure::about(path.display(), error))?;
    let kept = text.lines().filter(|line| !line.starts_with("sasl.password="));
    let kept = String::from_iter(kept.flat_map(|line| [line, "\n"]));
    files::put(folder, LIBRDKAFKA_FILE, SECRET, &format!("{kept}sasl.password={password}\n"))
}
