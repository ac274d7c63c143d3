//! Reads the text files and properties files that users name.

use std::path::Path;

use headwater_base::properties::{self, Unreadable};
use headwater_client::config::Properties;

use crate::console::Thrown;

/// The node settings that name directories.
const FOLDERS: &[&str] = &["log.dir", "log.dirs", "metadata.log.dir", "cordoned.log.dirs"];

/// The text of a file.
pub fn read_text(path: &str) -> Result<String, Thrown> {
    let unreadable = |why: String| {
        Thrown::new("java.io.IOException", format!("Unable to read file {path}{why}"))
    };
    let bytes = std::fs::read(path)
        .map_err(|error| unreadable(String::new()).because(error.to_string()))?;
    headwater_text::decode(&bytes).map_err(|error| unreadable(format!(": {error}")))
}

/// The entries of a properties file, of a client or of a node.
///
/// Kafka reads properties files as Latin-1, so with a UTF-8 file it garbles non-ASCII directory
/// names and stores its data under the garbled name. This function selects that directory instead
/// of the intended one if it alone exists, or it alone is formatted.
pub fn parse_properties(bytes: &[u8]) -> Result<Properties, Unreadable> {
    let mut entries = properties::read(bytes)?;
    if bytes.is_ascii() {
        return Ok(entries);
    }
    let Ok(as_java) = properties::parse(&properties::latin1(bytes)) else { return Ok(entries) };
    for key in FOLDERS {
        if let (Some(folders), Some(others)) = (entries.get_mut(*key), as_java.get(*key)) {
            let pairs = folders.split(',').zip(others.split(','));
            let found: Vec<&str> = pairs
                .map(|(meant, other)| if rank(other) > rank(meant) { other } else { meant })
                .collect();
            *folders = found.join(",");
        }
    }
    Ok(entries)
}

/// Scores a candidate log directory path: 2 if it is formatted (has `meta.properties`), 1 if it
/// only exists, and 0 if it is missing.
fn rank(folder: &str) -> u8 {
    let folder = Path::new(folder.trim_ascii());
    u8::from(folder.is_dir()) + u8::from(folder.join("meta.properties").is_file())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_directory_whose_utf8_name_kafka_garbled_is_found() {
        let root = headwater_testkit::TempDir::new("folders");
        let file = |folder: &str| format!("log.dirs={0}/plain, {0}/{folder}\n", root.display());
        let folder =
            |text: &str| parse_properties(text.as_bytes()).expect("entries")["log.dirs"].clone();
        let meant = file("Größe");
        let kafkas = file(&properties::latin1("Größe".as_bytes()));
        let named = |text: &str| text.trim_end()["log.dirs=".len()..].to_owned();
        assert_eq!(folder(&meant), named(&meant), "nothing is there yet");
        std::fs::create_dir_all(root.join(properties::latin1("Größe".as_bytes())))
            .expect("a folder");
        assert_eq!(folder(&meant), named(&kafkas), "the one that is there");
        std::fs::create_dir_all(root.join("Größe")).expect("a folder");
        assert_eq!(folder(&meant), named(&meant), "both are there");
        std::fs::write(
            root.join(properties::latin1("Größe".as_bytes())).join("meta.properties"),
            "",
        )
        .expect("a file");
        assert_eq!(folder(&meant), named(&kafkas), "the one with data");
        // A Unicode escape gives the same path whether the file is read as Latin-1 or as UTF-8.
        assert_eq!(folder("log.dirs=/Gr\\u00f6\\u00dfe\n# ö"), "/Größe");
    }
}
