//! Runs the Kafka-compatible command-line tools, either as a subcommand
//! (`headwater kafka-topics …`) or through a symbolic link named after the tool. Also implements
//! `headwater tools`.

use std::ffi::OsString;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use headwater_tools::console::Console;
use headwater_tools::{Tool, install};

use crate::commands::kafka::{find, tools};
use crate::failure::Failure;
use crate::remote::credentials;

/// Arguments of `tools`.
#[derive(Debug, clap::Args)]
pub struct ToolsArguments {
    /// What to do.
    #[command(subcommand)]
    pub command: ToolsCommand,
}

/// The commands of `tools`.
#[derive(Debug, clap::Subcommand)]
pub enum ToolsCommand {
    /// List the tools.
    List,
    /// Make a link for each tool, by the name of Kafka's script, with and without `.sh`.
    Install {
        /// The directory for the links.
        dir: PathBuf,
    },
}

/// Runs the Kafka tool named by the executable's file name or by its first argument.
pub fn run_by_name() -> Option<ExitCode> {
    let mut words = std::env::args_os();
    let called_as = words.next()?;
    let called_as =
        Path::new(&called_as).file_name().map(|name| name.to_string_lossy().into_owned())?;
    let tool = find(&called_as).or_else(|| find(&words.next()?.to_string_lossy()))?;
    Some(run(tool, words))
}

fn run(tool: &Tool, words: impl Iterator<Item = OsString>) -> ExitCode {
    // As in Java, invalid UTF-8 in arguments becomes replacement characters.
    let arguments: Vec<String> = words.map(|word| word.to_string_lossy().into_owned()).collect();
    let arguments = credentials::complete(tool.name, arguments);
    let mut console = Console::standard();
    let code = tool.run(&arguments, &mut console);
    console.flush();
    // Truncate the exit code to its low eight bits, as the operating system does for Kafka's Java
    // tools.
    ExitCode::from((code & 0xff) as u8)
}

/// Runs a subcommand of `headwater tools`.
pub fn administer(command: &ToolsCommand) -> Result<ExitCode, Failure> {
    let mut text = String::new();
    match command {
        ToolsCommand::List => {
            let tools = tools();
            let width = tools.iter().map(|tool| tool.name.len()).max().unwrap_or_default();
            for tool in tools {
                text.push_str(&format!("{:width$}  {}\n", tool.name, tool.about));
            }
        }
        ToolsCommand::Install { dir } => {
            let program = std::env::current_exe()
                .map_err(|error| Failure::about("this program's path", error))?;
            let made = install(&program, dir, &tools())
                .map_err(|error| Failure::about(dir.display(), error))?;
            text = format!("{} links in {}\n", made.len(), dir.display());
        }
    }
    std::io::stdout()
        .lock()
        .write_all(text.as_bytes())
        .map_err(|error| Failure::about("standard output", error))?;
    Ok(ExitCode::SUCCESS)
}
