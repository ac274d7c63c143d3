//! Starts the SQL shell.

use std::path::Path;
use std::process::ExitCode;

use headwater_sql_shell::{Format, Shell};

use super::{SqlFormat, SqlTarget, read_sql_script};
use crate::data_directory;
use crate::failure::Failure;

/// Runs a script, or without one the interactive shell.
pub fn run_sql(
    target: SqlTarget,
    format: SqlFormat,
    variables: Vec<(String, String)>,
    script: Option<&str>,
) -> Result<ExitCode, Failure> {
    let history_file =
        data_directory::choose(None).ok().map(|data| data.with_file_name("headwater-sql-history"));
    if let Some(directory) =
        history_file.as_deref().and_then(Path::parent).filter(|_| script.is_none())
    {
        // Ignore a failure to create the history directory, because the SQL shell also works
        // without a history file.
        let _ = std::fs::create_dir_all(directory);
    }

    let shell = Shell {
        url: target.url,
        authorization: headwater_host::basic_authorization(&target.client),
        trust: target.client,
        variables,
        format: match format {
            SqlFormat::Table => Format::Table,
            SqlFormat::Json => Format::Json,
            SqlFormat::Csv => Format::Csv,
        },
        read_script: |file| read_sql_script(Path::new(file)).map_err(std::io::Error::other),
        history_file,
    };
    Ok(ExitCode::from(shell.run(script) as u8))
}
