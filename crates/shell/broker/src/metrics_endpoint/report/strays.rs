//! The number and size of stray partition directories, which stay until an operator deletes them.

use std::io;
use std::sync::Arc;

use headwater_log::{Disk, OpenMode, dir};
use headwater_storage::data::DataDirectories;

use super::Observed;
use super::text::{Kind, Text};

/// Omits the metrics if a directory cannot be read.
pub(super) async fn write(text: &mut Text, observed: &Observed) {
    let data = Arc::clone(&observed.data);
    let Some(sizes) = observed.broker.cold_reads.run(move || sizes(&data)).await else { return };

    text.single(
        "kafka_server_replicamanager_straypartitionscount",
        Kind::Gauge,
        "Stray partition directories.",
        sizes.len(),
    );
    text.single(
        "kafka_server_replicamanager_straypartitionstotalsize",
        Kind::Gauge,
        "Bytes in stray partition directories.",
        sizes.iter().sum::<u64>(),
    );
}

/// The size of each stray in the log directories that are online.
fn sizes(data: &DataDirectories) -> Option<Vec<u64>> {
    let mut sizes = Vec::new();
    for directory in data.all().filter(|it| it.failure().is_none()) {
        for stray in dir::scan(&*directory.disk).ok()?.stray {
            sizes.push(size(&*directory.disk, &stray).ok()?);
        }
    }

    Some(sizes)
}

fn size(disk: &dyn Disk, directory: &str) -> io::Result<u64> {
    let files = disk.list(directory)?.into_iter().filter(|entry| !entry.is_dir);
    files
        .map(|file| disk.open(&format!("{directory}/{}", file.name), OpenMode::Existing)?.len())
        .sum()
}
