//! Symbolic links that give the tools the names of Kafka's scripts: `kafka-topics` and
//! `kafka-topics.sh`.

use std::fs;
use std::io;
use std::path::Path;

use crate::tools::Tool;

/// Creates two links to `program` in `folder` for each of `tools`. Existing links are replaced; any
/// other existing file is kept and causes an error.
pub fn install(program: &Path, folder: &Path, tools: &[&Tool]) -> io::Result<Vec<String>> {
    fs::create_dir_all(folder)?;
    let mut made = Vec::new();
    for name in tools.iter().flat_map(|tool| [tool.name.to_owned(), format!("{}.sh", tool.name)]) {
        let link = folder.join(&name);
        if link.symlink_metadata().is_ok_and(|found| found.is_symlink()) {
            fs::remove_file(&link)?;
        }
        std::os::unix::fs::symlink(program, &link).map_err(|error| {
            io::Error::new(error.kind(), format!("{}: {error}", link.display()))
        })?;
        made.push(name);
    }
    Ok(made)
}
