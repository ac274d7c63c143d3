//! The directory of a server's copies: `copies/instance-N` in the service's state directory.

use std::fs::{self, File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use headwater_host::{CancellationToken, TaskResult};
use tokio::task::block_in_place;

use super::IDLE_TIMEOUT;
use crate::mutex::lock;
use crate::server::Server;

const NAME: &str = "copies";
const SWEEP_INTERVAL: Duration = Duration::from_secs(300);

/// Takes the first directory that no other server has, since servers can share their state
/// directory.
fn lock_instance(root: &Path) -> io::Result<(PathBuf, File)> {
    for number in 0.. {
        let directory = root.join(format!("instance-{number}"));
        fs::create_dir_all(&directory)?;

        let file = File::open(&directory)?;
        match file.try_lock() {
            Ok(()) => return Ok((directory, file)),
            Err(TryLockError::WouldBlock) => {}
            Err(TryLockError::Error(error)) => return Err(error),
        }
    }
    unreachable!("the numbers do not end")
}

/// The directory of one partition of the copy `name`.
pub(super) fn of_partition(instance: &Path, name: &str, index: usize) -> PathBuf {
    instance.join(if index == 0 { name.to_owned() } else { format!("{name}.{index}") })
}

pub(super) async fn open(server: &Arc<Server>) -> io::Result<&Path> {
    let open = async || {
        let root = server.context.state_directory().await?.join(NAME);
        let locked = block_in_place(|| lock_instance(&root))?;
        server.context.spawn("copy-cleanup", |stop| sweep(Arc::clone(server), root, stop));
        Ok::<_, io::Error>(locked)
    };
    Ok(&server.copies.directory.get_or_try_init(open).await?.0)
}

/// Begins to delete the copies of an earlier run that no query needs.
pub(crate) async fn resume(server: Arc<Server>) -> TaskResult {
    if server.context.has_state()
        && server.context.state_directory().await.is_ok_and(|it| it.join(NAME).exists())
        && let Err(error) = open(&server).await
    {
        tracing::warn!(%error, "cannot open the directory of the tables' copies");
    }
    Ok(())
}

async fn sweep(server: Arc<Server>, root: PathBuf, stop: CancellationToken) -> TaskResult {
    loop {
        if let Err(error) = block_in_place(|| delete_abandoned(&server, &root)) {
            tracing::warn!(%error, "cannot delete an unused copy of a table");
        }
        if stop.run_until_cancelled(tokio::time::sleep(SWEEP_INTERVAL)).await.is_none() {
            return Ok(());
        }
    }
}

/// A copy that follows its topic keeps replacing its manifest, whichever server has it.
fn delete_abandoned(server: &Server, root: &Path) -> io::Result<()> {
    for instance in fs::read_dir(root)? {
        for copy in fs::read_dir(instance?.path())? {
            let copy = copy?;
            let is_old = |it: fs::Metadata| {
                it.modified().is_ok_and(|at| at.elapsed().is_ok_and(|age| age > IDLE_TIMEOUT))
            };
            let path = copy.path();
            let name = path.file_stem().unwrap_or_default().to_string_lossy();
            if copy.metadata().is_ok_and(is_old)
                && !lock(&server.copies.tables).contains_key(&*name)
            {
                fs::remove_dir_all(&path)?;
            }
        }
    }
    Ok(())
}
