//! File handling shared by the file source, file sink and directory source connectors.

use std::fs::{File, Metadata};
use std::io;
use std::sync::{Arc, Mutex};

use headwater_connector_api::{ConnectError, Context, FilePath, Problem, Result};

/// A batch ends after this many bytes of input.
pub(crate) const BATCH_BYTES: u64 = 1 << 20;

/// Wraps a task's state so that it is accessed only on threads that may block on file I/O.
pub(crate) struct BlockingState<T>(Arc<Mutex<T>>);

impl<T: Send + 'static> BlockingState<T> {
    pub fn new(state: T) -> Self {
        Self(Arc::new(Mutex::new(state)))
    }

    pub async fn run<R: Send + 'static>(
        &self,
        work: impl FnOnce(&mut T) -> Result<R> + Send + 'static,
    ) -> Result<R> {
        let state = Arc::clone(&self.0);
        blocking(move || work(&mut state.lock().expect("a task is not used after a panic"))).await
    }
}

pub(crate) async fn blocking<R: Send + 'static>(
    work: impl FnOnce() -> Result<R> + Send + 'static,
) -> Result<R> {
    tokio::task::spawn_blocking(work).await.map_err(|error| {
        ConnectError::fatal(format!("File access failed: {error}")).with_source(error)
    })?
}

/// Converts an I/O error. Temporary causes, such as a full disk or a lost mount, are retriable; the
/// others need an operator.
pub(crate) fn io_error(
    action: &str,
    path: impl std::fmt::Display,
) -> impl FnOnce(io::Error) -> ConnectError {
    use io::ErrorKind::{
        QuotaExceeded, ResourceBusy, StaleNetworkFileHandle, StorageFull, TimedOut,
    };
    move |error| {
        let message = format!("Cannot {action} {path}: {error}");
        match error.kind() {
            StorageFull | QuotaExceeded | StaleNetworkFileHandle | TimedOut | ResourceBusy => {
                ConnectError::retriable(message)
            }
            _ => ConnectError::fatal(message),
        }
        .with_source(error)
    }
}

/// Opens a regular file; `None` if it does not exist. Other file types are rejected, because
/// opening a pipe could block forever.
pub(crate) fn open(path: &std::path::Path) -> io::Result<Option<(File, Metadata)>> {
    let opened = path.metadata().and_then(|metadata| match metadata.is_file() {
        // Read the metadata again from the opened file, because the path may have been replaced
        // since the check.
        true => File::open(path).and_then(|file| file.metadata().map(|metadata| (file, metadata))),
        false => Err(io::Error::other("it is not a regular file")),
    });
    match opened {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        other => other.map(Some),
    }
}

/// Checks the setting `file`. Without it the connector uses `device`, the worker's standard input
/// or output, which must also be an allowed path.
pub(crate) fn check_file_setting(
    file: Option<&FilePath>,
    context: &Context,
    device: &str,
) -> Result<()> {
    match file {
        Some(file) => file.resolve(context).map(drop).map_err(ConnectError::from),
        None => context.allowed_path(device).map(drop).map_err(|_| {
            ConnectError::config(
                "The setting file is required: only a worker that runs from a worker file offers \
                 its standard input and output.",
            )
        }),
    }
}

pub(crate) fn problems(setting: &str, outcome: Result<()>) -> Vec<Problem> {
    outcome.err().map(|error| Problem::error(setting, error.message())).into_iter().collect()
}
