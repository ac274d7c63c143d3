//! Keeps other accounts of the machine out of the directories that hold records and secrets.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

/// Takes away the access of accounts other than a directory's owner and group. That cannot be done
/// for a volume of another owner, and the node works nevertheless.
pub fn close_to_others(directory: &Path) {
    const OTHERS: u32 = 0o007;
    /// Marks a directory that all accounts share, such as `/tmp`.
    const STICKY: u32 = 0o1000;

    let Ok(mode) = fs::metadata(directory).map(|it| it.permissions().mode()) else { return };
    if mode & OTHERS != 0
        && mode & STICKY == 0
        && let Err(error) = fs::set_permissions(directory, Permissions::from_mode(mode & !OTHERS))
    {
        let directory = directory.display();
        tracing::info!(%directory, %error, "cannot close the directory to other accounts");
    }
}
