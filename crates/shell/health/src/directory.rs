//! Health checks of a log directory.

use headwater_client::messages::describe_log_dirs_response::DescribeLogDirsResult;

use crate::Severity;

#[derive(Debug)]
pub struct Directory {
    pub path: String,
    pub online: bool,
    pub log_bytes: u64,
    /// The size of the volume; 0 if unknown.
    pub total_bytes: u64,
    pub available_bytes: u64,
}

impl From<&DescribeLogDirsResult> for Directory {
    fn from(found: &DescribeLogDirsResult) -> Self {
        let size = |bytes: i64| u64::try_from(bytes).unwrap_or(0);
        let partitions = found.topics.iter().flat_map(|topic| &topic.partitions);
        Self {
            path: found.log_dir.clone(),
            online: found.error_code == 0,
            log_bytes: partitions.map(|partition| size(partition.partition_size)).sum(),
            total_bytes: size(found.total_bytes),
            available_bytes: size(found.usable_bytes),
        }
    }
}

impl Directory {
    /// Returns a severity and message if the log directory is offline, full or nearly full.
    /// `refuses_records` means that the node rejects writes for lack of space, which only its
    /// metrics show.
    pub fn finding(&self, refuses_records: bool) -> Option<(Severity, String)> {
        let path = &self.path;
        let free = self.available_bytes as f64 / (self.total_bytes as f64).max(1.0);
        if !self.online {
            Some((Severity::Problem, format!("log directory {path} is offline")))
        } else if self.total_bytes > 0 && free < 0.02 {
            Some((Severity::Problem, format!("{path} is full: {:.1} % are free", free * 100.0)))
        } else if refuses_records {
            Some((
                Severity::Problem,
                format!("{path} is full: records are refused until there is more free space"),
            ))
        } else if self.total_bytes > 0 && free < 0.1 {
            Some((Severity::Warning, format!("{path} has {:.0} % free", free * 100.0)))
        } else {
            None
        }
    }
}
