//! Formats log directories (`org.apache.kafka.metadata.storage.Formatter`).

use std::collections::BTreeMap;
use std::path::Path;

use headwater_base::NodeId;
use headwater_base::config::node::NodeConfig;
use headwater_metadata::ResourceType;
use headwater_protocol::metadata::MetadataRecord;
use headwater_protocol::metadata::config_record::ConfigRecord;
use headwater_protocol::metadata::feature_level_record::FeatureLevelRecord;
use headwater_protocol::metadata::user_scram_credential_record::UserScramCredentialRecord;
use headwater_raft::VoterSet;
use headwater_raft::format::Format;
use headwater_tools::java::{hash_order_sized, string_hash};

use super::directory::{self, META_PROPERTIES};
use super::error::FormatError;
use super::features::Levels;
use super::random_uuid;
use super::voters::{self, Voter};
use crate::failure::Failure;

/// The directories to format, and their initial contents.
#[derive(Debug)]
pub struct Plan {
    /// `cluster.id`.
    pub cluster_id: String,
    /// `node.id`.
    pub node_id: NodeId,
    /// All directories, that of the metadata log included, in the order of their names.
    pub directories: Vec<String>,
    /// The metadata log's directory.
    pub metadata_directory: String,
    /// The initial voters, if a dynamic quorum is formatted with them.
    pub initial_voters: Option<Vec<Voter>>,
    /// Name of the controller's listener.
    pub controller_listener: String,
    /// The initial feature levels.
    pub levels: Levels,
    /// The initial cluster-wide broker settings.
    pub cluster_level: BTreeMap<String, String>,
    /// The initial SCRAM users.
    pub credentials: Vec<UserScramCredentialRecord>,
    /// Skip directories that are already formatted.
    pub ignore_formatted: bool,
}

/// All directories of a node, in the order of their names.
pub fn directories(config: &NodeConfig) -> Vec<String> {
    let mut directories = config.log_dirs.clone();
    directories.push(config.metadata_log_dir.clone());
    directories.sort();
    directories.dedup();
    directories
}

/// Builds the voter entry that makes this node the only member of its quorum, from its first
/// advertised controller listener and a new directory id.
pub fn standalone(config: &NodeConfig) -> Result<Voter, Failure> {
    let listener = config
        .listeners
        .advertised_controller
        .first()
        .ok_or_else(|| Failure("No controller listeners found.".to_owned()))?;
    Ok(Voter {
        node_id: config.node_id,
        host: listener.address.host.clone(),
        port: listener.address.port,
        directory_id: random_uuid()?,
    })
}

/// The state of a directory before formatting.
enum DirectoryState {
    Formatted,
    Empty,
    Unreadable,
}

/// A line of the formatter's output.
pub enum Progress {
    /// A progress message saying that a log directory is being formatted, is already formatted, or
    /// is skipped.
    Step(String),
    /// The output line that shows the new cluster's bootstrap metadata records.
    BootstrapRecords(String),
}

/// Formats the directories that are not formatted yet.
pub fn format_directories(plan: &Plan, out: &mut Vec<Progress>) -> Result<(), FormatError> {
    let mut empty = Vec::new();
    let mut formatted = Vec::new();
    let mut unreadable = Vec::new();
    for directory in &plan.directories {
        match inspect_directory(plan, directory)? {
            DirectoryState::Formatted => formatted.push(directory),
            DirectoryState::Empty => empty.push(directory),
            DirectoryState::Unreadable => unreadable.push(directory),
        }
    }

    // If several directories are already formatted, Kafka's error names the first in Java `HashMap`
    // order. Reproduce that map's capacity and insertion order to name the same one.
    formatted.sort();
    let capacity = formatted.len() * 4 / 3 + 1;
    let formatted = hash_order_sized(formatted, capacity, |directory| string_hash(directory));
    if let Some(directory) = formatted.first().filter(|_| !plan.ignore_formatted) {
        return Err(Failure(format!(
            "Log directory {directory} is already formatted. Use --ignore-formatted to ignore this \
             directory and format the others."
        ))
        .into());
    }

    for directory in &unreadable {
        out.push(Progress::Step(format!(
            "I/O error trying to read log directory {directory}. Ignoring..."
        )));
    }
    if empty.is_empty() && formatted.is_empty() {
        return Err(Failure("No available log directories to format.".to_owned()).into());
    }
    if empty.is_empty() {
        out.push(Progress::Step("All of the log directories are already formatted.".to_owned()));
        return Ok(());
    }

    let levels = plan.levels.records();
    let configs = configs(plan);
    out.push(Progress::BootstrapRecords(format!(
        "Bootstrap metadata: {}",
        describe_bootstrap_metadata(&levels, &configs, plan)
    )));

    // Format the metadata directory last, so that a node has a metadata log only if all other
    // directories are formatted.
    empty.sort_by_key(|directory| **directory == plan.metadata_directory);

    let credentials = plan.credentials.iter().cloned().map(MetadataRecord::from);
    let records = levels.into_iter().map(MetadataRecord::from);
    let records = records.chain(configs.into_iter().map(MetadataRecord::from)).chain(credentials);
    let values: Vec<Vec<u8>> = records
        .map(|record| {
            record.to_value().map_err(|error| Failure(format!("a bootstrap record: {error}")))
        })
        .collect::<Result<_, _>>()?;

    for directory in empty {
        format_one(plan, directory, &values, out)?;
    }
    Ok(())
}

fn inspect_directory(plan: &Plan, directory: &str) -> Result<DirectoryState, FormatError> {
    let path = Path::new(directory);
    if path.exists() && !path.is_dir() {
        return Ok(DirectoryState::Unreadable);
    }

    let found = match directory::read_meta_properties(path) {
        Err(_) => return Ok(DirectoryState::Unreadable),
        Ok(None) => return Ok(DirectoryState::Empty),
        Ok(Some(found)) => found,
    };

    let file = path.join(META_PROPERTIES);
    if found.cluster_id.as_ref().is_some_and(|id| *id != plan.cluster_id) {
        return Err(FormatError::IdMismatch(format!(
            "Invalid cluster.id in: {}. Expected {}, but read {}",
            file.display(),
            plan.cluster_id,
            found.cluster_id.unwrap_or_default()
        )));
    }
    if found.node_id.is_some_and(|id| id != plan.node_id.0) {
        return Err(FormatError::IdMismatch(format!(
            "Stored node id {} doesn't match previous node id {} in {}. If you moved your data, \
             make sure your configured node id matches. If you intend to create a new node, you \
             should remove all data in your data directories.",
            found.node_id.unwrap_or_default(),
            plan.node_id,
            file.display()
        )));
    }

    Ok(DirectoryState::Formatted)
}

fn format_one(
    plan: &Plan,
    directory: &str,
    records: &[Vec<u8>],
    out: &mut Vec<Progress>,
) -> Result<(), Failure> {
    let holds_metadata = directory == plan.metadata_directory;
    let own = plan.initial_voters.iter().flatten().find(|voter| voter.node_id == plan.node_id);
    let (kind, directory_id) = match (holds_metadata, &plan.initial_voters, own) {
        (false, _, _) => ("data directory", random_uuid()?),
        (true, None, _) => ("metadata directory", random_uuid()?),
        (true, Some(_), None) => ("dynamic metadata directory", random_uuid()?),
        (true, Some(_), Some(own)) => ("dynamic metadata voter directory", own.directory_id),
    };

    let version = plan.levels.metadata_version.name();
    out.push(Progress::Step(format!(
        "Formatting {kind} {directory} with metadata.version {version}."
    )));

    let voters: Option<VoterSet> = plan
        .initial_voters
        .as_deref()
        .map(|them| voters::voter_set(them, &plan.controller_listener));
    let format = Format {
        cluster_id: &plan.cluster_id,
        node_id: plan.node_id,
        bootstrap_records: records,
        initial_voters: voters.as_ref(),
        now_ms: now_ms(),
    };

    let files = format.files(directory_id, holds_metadata);
    directory::write_files(Path::new(directory), &files).map_err(|error| {
        Failure(format!("Error while writing meta.properties file {directory}: {error}"))
    })
}

/// The bootstrap config records. Cluster-wide settings use the broker resource with an empty name.
fn configs(plan: &Plan) -> Vec<ConfigRecord> {
    let record = |(name, value): (&String, &String)| ConfigRecord {
        resource_type: ResourceType::BROKER.0,
        resource_name: String::new(),
        name: name.clone(),
        value: Some(value.clone()),
    };
    plan.cluster_level.iter().map(record).collect()
}

/// Formats the bootstrap metadata records as Java's `toString` does, omitting the SCRAM secrets.
fn describe_bootstrap_metadata(
    levels: &[FeatureLevelRecord],
    configs: &[ConfigRecord],
    plan: &Plan,
) -> String {
    let levels = levels.iter().map(|it| {
        format!("FeatureLevelRecord(name='{}', featureLevel={})", it.name, it.feature_level)
    });

    let configs = configs.iter().map(|it| {
        format!(
            "ConfigRecord(resourceType={}, resourceName='{}', name='{}', value='{}')",
            it.resource_type,
            it.resource_name,
            it.name,
            it.value.as_deref().unwrap_or_default()
        )
    });

    let credentials = plan.credentials.iter().map(|it| {
        format!(
            "UserScramCredentialRecord(name='{}', mechanism={}, salt=[hidden], storedKey=[hidden], \
             serverKey=[hidden], iterations={})",
            it.name, it.mechanism, it.iterations
        )
    });

    let records: Vec<String> = levels
        .chain(configs)
        .chain(credentials)
        .map(|record| format!("ApiMessageAndVersion({record} at version 0)"))
        .collect();
    format!(
        "BootstrapMetadata(records=[{}], metadataVersionLevel={}, source=format command)",
        records.join(", "),
        plan.levels.metadata_version.0
    )
}

pub fn now_ms() -> i64 {
    let since = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH);
    since.map_or(0, |since| i64::try_from(since.as_millis()).unwrap_or(i64::MAX))
}
