//! Reads seeds from the files of the repository.

use std::fs;
use std::path::Path;

use serde_json::Value;

/// The contents of the files below `directory` whose names end in `suffix`. Panics if there is
/// none, so that moving a fixture cannot weaken a target unnoticed.
pub fn files(directory: &str, suffix: &str) -> Vec<Vec<u8>> {
    let mut contents = Vec::new();
    let mut pending = vec![Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..").join(directory)];
    while let Some(path) = pending.pop() {
        if path.is_dir() {
            let entries = fs::read_dir(path).expect("the repository is readable");
            pending.extend(entries.map(|entry| entry.expect("the repository is readable").path()));
        } else if path.to_string_lossy().ends_with(suffix) {
            contents.push(fs::read(path).expect("the repository is readable"));
        }
    }

    assert!(!contents.is_empty(), "{directory} has no file *{suffix}");
    contents.sort();
    contents
}

pub fn texts(directory: &str, suffix: &str) -> impl Iterator<Item = String> + use<> {
    files(directory, suffix).into_iter().map(|bytes| String::from_utf8_lossy(&bytes).into_owned())
}

pub fn json_lines(directory: &str, suffix: &str) -> Vec<Value> {
    let text: String = texts(directory, suffix).collect();
    text.lines().map(|line| serde_json::from_str(line).expect("the fixture is JSON")).collect()
}

/// The string literals of the Rust files below `directory` that start with one of `keywords`. A
/// literal is cut off at an escaped quote.
pub fn string_literals(directory: &str, keywords: &[&str]) -> Vec<String> {
    let source = texts(directory, ".rs").collect::<String>().replace("\\\n", "");
    source
        .split('"')
        .filter(|text| text.split_once(' ').is_some_and(|(first, _)| keywords.contains(&first)))
        .map(|text| Vec::from_iter(text.split_whitespace()).join(" ").replace("\\n", "\n"))
        .collect()
}
