//! Formats a new broker's log directory.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::Path;

use headwater_base::Uuid;
use headwater_base::config::node::{NodeConfig, cluster_level_defaults};
use headwater_controller::Bootstrap;
use headwater_metadata::MetadataVersion;
use headwater_raft::format::Format;
use headwater_raft::{Endpoint, METADATA_DIR, ReplicaKey, VoterNode, VoterSet};

/// The cluster id of every test broker. It can be fixed, because it is never compared with another
/// cluster's id.
const CLUSTER_ID: &str = "aGVhZHdhdGVyLXRlc3Qtcw";
const DIRECTORY_ID: Uuid = Uuid::from_random(0x5851_F42D_4C95_7F2D, 0x1405_7B7E_F767_814F);

/// Formats the test broker's metadata log directory, as `storage format --standalone` does.
pub(crate) fn format(config: &NodeConfig) -> io::Result<()> {
    let listener = config.listeners.advertised_controller.first();
    let listener = listener.ok_or_else(|| io::Error::other("there is no controller's listener"))?;

    let voter = VoterNode {
        key: ReplicaKey::new(config.node_id, DIRECTORY_ID),
        endpoints: vec![Endpoint {
            name: config.listeners.controller_names[0].clone(),
            host: listener.address.host.clone(),
            port: listener.address.port,
        }],
        min_kraft_version: 0,
        max_kraft_version: 1,
    };
    let voters = VoterSet::new([voter]);

    let features = BTreeMap::from([
        ("group.version".to_owned(), 1),
        ("share.version".to_owned(), 1),
        ("streams.version".to_owned(), 1),
        ("transaction.version".to_owned(), 2),
    ]);
    let bootstrap = Bootstrap::new(MetadataVersion::DEFAULT, &features, &cluster_level_defaults(1));
    let records =
        bootstrap.records().iter().map(|record| record.to_value().map_err(io::Error::other));
    let records = records.collect::<io::Result<Vec<_>>>()?;

    let format = Format {
        cluster_id: CLUSTER_ID,
        node_id: config.node_id,
        bootstrap_records: &records,
        initial_voters: Some(&voters),
        now_ms: 0,
    };

    let root = Path::new(&config.metadata_log_dir);
    fs::create_dir_all(root.join(METADATA_DIR))?;
    // Write the formatted directory's files without fsync, because a test broker's data need not
    // survive a power loss.
    format
        .files(DIRECTORY_ID, true)
        .iter()
        .try_for_each(|file| fs::write(root.join(&file.path), &file.content))
}
