//! The location and the file names of a node's data directory.

use std::path::{Path, PathBuf};

use crate::failure::Failure;

/// The maximum number of nodes of `start --cluster`.
pub const MOST_NODES: u16 = 9;

/// The file in the data directory that receives the log output of a node running in the background.
pub const LOG_FILE: &str = "headwater.log";
/// The previous log file, after a rotation.
pub const OLD_LOG_FILE: &str = "headwater.log.old";
/// The names of the files that clients need: the configuration for Java and Headwater clients, the
/// configuration for librdkafka, and the CA certificate.
pub const CLIENT_FILE: &str = "client.properties";
pub const LIBRDKAFKA_FILE: &str = "librdkafka.conf";
pub const AUTHORITY_FILE: &str = "authority.pem";
/// The name of the file that holds the token with which metrics scrapers authenticate.
pub const METRICS_TOKEN_FILE: &str = "metrics.token";
/// The properties file that has the location of `start --tiered-storage`, and its one key.
pub const TIERED_FILE: &str = ".headwater_tiered";
pub const TIERED_LOCATION: &str = "location";

/// The given directory, or the default under the user's XDG data directory.
pub fn choose(given: Option<&Path>) -> Result<PathBuf, Failure> {
    if let Some(given) = given {
        return Ok(given.to_path_buf());
    }
    let set =
        |name: &str| std::env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
    let data = set("XDG_DATA_HOME").or_else(|| set("HOME").map(|home| home.join(".local/share")));
    data.map(|data| data.join("headwater")).ok_or_else(|| {
        Failure("there is no home directory: set the data directory with --data DIR".to_owned())
    })
}

/// Chooses the data directory for `start --cluster`, like [`choose`]. The default is
/// `headwater-cluster`, so that it is separate from a single node's data.
pub fn of_cluster(given: Option<&Path>) -> Result<PathBuf, Failure> {
    choose(given).map(|folder| {
        if given.is_some() { folder } else { folder.with_file_name("headwater-cluster") }
    })
}

/// The data directory of one node of `start --cluster`.
pub fn of_node(cluster: &Path, id: u16) -> PathBuf {
    cluster.join(format!("node-{id}"))
}

/// The formatted node directories in `cluster`.
pub fn nodes_in(cluster: &Path) -> Vec<PathBuf> {
    (1..=MOST_NODES).map(|id| of_node(cluster, id)).filter(|folder| is_of_node(folder)).collect()
}

/// Whether a directory is formatted.
pub fn is_of_node(folder: &Path) -> bool {
    folder.join(headwater_log::names::META_PROPERTIES).exists()
}
