//! Finds out whether a pipe's reader is a process that has started this one.

use std::fs;
use std::os::fd::{AsRawFd as _, BorrowedFd};
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

/// How many ancestors are checked. Wrappers such as `timeout` and `sh -c` may lie between.
const MAX_ANCESTORS: usize = 8;
const OWNER_READ: u32 = 0o400;

/// Whether a process that has started this one has the reading end of a pipe. It is false where
/// that cannot be seen.
#[must_use]
pub fn is_pipe_read_by_ancestor(pipe: BorrowedFd<'_>) -> bool {
    let Ok(name) = fs::read_link(format!("/proc/self/fd/{}", pipe.as_raw_fd())) else {
        return false;
    };

    let ancestors = std::iter::successors(parent_of("self"), |process| parent_of(process));
    ancestors.take(MAX_ANCESTORS).any(|process| has_reading_end(&process, &name))
}

fn parent_of(process: &str) -> Option<String> {
    let status = fs::read_to_string(format!("/proc/{process}/status")).ok()?;
    Some(status.lines().find_map(|line| line.strip_prefix("PPid:"))?.trim().to_owned())
}

fn has_reading_end(process: &str, pipe: &Path) -> bool {
    let files = fs::read_dir(format!("/proc/{process}/fd")).into_iter().flatten().flatten();

    // Both ends have the same name. The mode of the link tells how the file was opened.
    files
        .filter(|file| fs::read_link(file.path()).is_ok_and(|name| name == pipe))
        .any(|file| file.metadata().is_ok_and(|link| link.permissions().mode() & OWNER_READ != 0))
}
