//! Integration tests of the file connectors, using real files in a temporary directory.

#![allow(clippy::unwrap_used)]

mod directory;
mod stream;

use std::io::Write;

use headwater_connector_api::{Context, FileAccess, Properties};
use headwater_testkit::TempDir;

/// A temporary directory, whose subdirectory `allowed` is the only one that connectors may use.
struct TestDirectory(TempDir);

impl TestDirectory {
    fn new() -> Self {
        let scratch = Self(TempDir::new("files"));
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

fn properties(pairs: &[(&str, &str)]) -> Properties {
    pairs.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
}
