//! The manifest of a backup that has no other file. Its verification refuses the manifest or reports
//! every file as damaged, and never looks outside the backup's directory.
//!
//! An input is the digit of the backup format, and the manifest without its envelope.

use std::fs;

use data_encoding::HEXLOWER;
use headwater_operations::{Observer, backup};
use headwater_testkit::TempDir;
use ring::digest::{SHA256, digest};

use super::Target;
use crate::fixtures;

pub const TARGET: Target =
    Target { name: "backup-manifest", seeds, check, max_heap_bytes: 4 << 20, is_text: true };

struct Silent;

impl Observer for Silent {
    fn say(&mut self, _: &str) {}

    fn progress(&mut self, _: &str, _: u64, _: u64) {}
}

fn seeds() -> Vec<Vec<u8>> {
    let mut seeds = Vec::new();
    for text in fixtures::texts("crates/apps/headwater/tests/released", "manifest.json") {
        let envelope: serde_json::Value = serde_json::from_str(&text).expect("the fixture is JSON");
        let seed = format!("{}{}", envelope["format"], envelope["backup"]);
        // The released backups are complete.
        seeds.extend([seed.replace(r#""gaps":[]"#, r#""gaps":[[1,2]]"#), seed].map(Vec::from));
    }
    seeds
}

fn check(input: &[u8]) {
    let Ok(text) = str::from_utf8(input) else { return };
    let Some((format, manifest)) = text.split_at_checked(1) else { return };
    let sha256 = HEXLOWER.encode(digest(&SHA256, manifest.as_bytes()).as_ref());
    let envelope = format!(r#"{{"format":{format},"sha256":"{sha256}","backup":{manifest}}}"#);

    let directory = TempDir::new("fuzz-backup");
    fs::write(directory.join("manifest.json"), envelope).expect("the directory is writable");
    let Ok(verification) = backup::verify(&directory, &[], &mut Silent) else { return };

    assert!(verification.damaged.len() as u64 >= verification.files, "{verification:?}");
    for message in verification.damaged {
        let relative = message.strip_prefix(&*directory.to_string_lossy());
        assert!(relative.is_some_and(|rest| !rest.contains("../")), "{message}");
    }
}
