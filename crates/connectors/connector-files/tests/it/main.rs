//! The connectors on real files.

#![allow(clippy::unwrap_used)]

mod directory;
mod stream;

use std::io::Write;
use std::path::PathBuf;
use std::sync::atomic::{AtomicU32, Ordering};

use headwater_connector_api::{Context, FileAccess, Properties};

/// A temporary directory, whose subdirectory `allowed` is the only one that connectors may use.
struct Scratch(PathBuf);

impl Scratch {
    fn new() -> Self {
        static COUNT: AtomicU32 = AtomicU32::new(0);
        let name =
            format!("headwater-files-{}-{}", std::process::id(), COUNT.fetch_add(1, Ordering::Relaxed));
        let scratch = Self(std::env::temp_dir().join(name));
        std::fs::create_dir_all(scratch.path("")).unwrap();
        scratch
    }

    fn path(&self, name: &str) -> String {
        self.0.join("allowed").join(name).to_str().unwrap().to_owned()
    }

    fn append(&self, name: &str, bytes: impl AsRef<[u8]>) {
        std::fs::File::options()
            .create(true)
            .append(true)
            .open(self.path(name))
            .unwrap()
            .write_all(bytes.as_ref())
            .unwrap();
    }

    fn context(&self) -> Context {
        Context::new("test", 0, FileAccess::within(self.path("")))
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.0);
    }
}

fn properties(pairs: &[(&str, &str)]) -> Properties {
    pairs.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
}
