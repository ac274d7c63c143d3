//! Writes to standard output without blocking the consumer when the reader is slow.

use std::fs::File;
use std::io::{self, Write as _};
use std::os::fd::AsFd as _;
use std::sync::Arc;

use headwater_runtime::{IoPool, Runtime};

use crate::console::Thrown;

/// The number of buffered bytes that triggers a write.
const FULL: usize = 64 * 1024;

/// A buffered writer for standard output, whose blocking writes run on an I/O thread.
pub struct Output {
    pool: IoPool,
    file: Arc<File>,
    /// Buffered bytes that are not written yet.
    pub pending: Vec<u8>,
}

impl Output {
    /// Opens the process's standard output.
    pub fn open(runtime: &Runtime) -> Result<Self, Thrown> {
        let failed = |error: io::Error| Thrown::new("java.io.IOException", error.to_string());
        let pool = runtime.io_pool("stdout", 1, 1).map_err(failed)?;
        // Duplicate the descriptor: Rust's `Stdout` would stay locked during a blocked write.
        let file = io::stdout().as_fd().try_clone_to_owned().map_err(failed)?;
        Ok(Self { pool, file: Arc::new(file.into()), pending: Vec::new() })
    }

    /// Whether the buffer should be written.
    pub fn is_full(&self) -> bool {
        self.pending.len() >= FULL
    }

    /// Writes the buffer. Returns false on an error.
    pub async fn write(&mut self) -> bool {
        if self.pending.is_empty() {
            return true;
        }
        let file = self.file.clone();
        let bytes = std::mem::take(&mut self.pending);
        self.pool.run(move || (&*file).write_all(&bytes).is_ok()).await
    }
}
