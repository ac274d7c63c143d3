//! `kafka-server-start [-daemon] server.properties [--override key=value]…`
//! (`bin/kafka-server-start.sh`, `kafka.Kafka`).
//!
//! Differences from Kafka: the log goes to standard error; without `LOG_DIR`, a daemon's output
//! goes to the user's state directory, because there is no installation directory; a daemon with
//! invalid arguments is not started.

use std::os::unix::process::CommandExt as _;
use std::path::PathBuf;
use std::process::{Command, ExitCode};

use headwater_tools::cluster::load_properties;
use headwater_tools::command_line::{VERSION, key_values, usage};
use headwater_tools::console::{Console, Stop};
use headwater_tools::jopt::{Row, flag, parse, takes};

use crate::failure::Failure;
use crate::launch::hidden_overrides;
use crate::launch::{self, Ready};
use crate::services::Demand;
use crate::settings;
use crate::terminal::logging::{self, LogFormat};

const OPTIONS: &[Row] = &[
    takes(
        &["override"],
        "",
        "Optional property that should override values set in server.properties file",
    ),
    flag(&["version"], "Print version information and exit."),
];

pub fn main(arguments: &[String], console: &mut Console) -> i32 {
    if arguments.is_empty() {
        let called_as = std::env::args().next().unwrap_or_default();
        let name = if called_as.contains("kafka-server-start") {
            called_as
        } else {
            format!("{called_as} kafka-server-start")
        };
        console.line(format!(
            "USAGE: {name} [-daemon] server.properties [--override property=value]*"
        ));
        return 1;
    }

    let (daemon, arguments) = match arguments {
        [first, rest @ ..] if first == "-daemon" => (true, rest),
        all => (false, all),
    };
    let outcome = read(arguments, console).and_then(|(texts, overrides)| {
        let started =
            if daemon { start_daemon(&arguments[0], &overrides) } else { serve(&texts, console) };
        started.map_err(|failure| {
            console.error_line(failure.to_string());
            Stop::Exit(1)
        })
    });

    match outcome {
        Ok(code) => i32::from(code != ExitCode::SUCCESS),
        Err(Stop::Exit(code)) => code,
        Err(Stop::Thrown(thrown)) => {
            console.error_line(format!(
                "Exiting Kafka due to fatal exception: {}",
                thrown.described()
            ));
            1
        }
    }
}

type Texts = std::collections::BTreeMap<String, String>;

/// Returns the file's settings with the `--override` options applied, and those options as they
/// were written.
fn read(arguments: &[String], console: &mut Console) -> Result<(Texts, Vec<String>), Stop> {
    let has = |word: &str| arguments.iter().any(|it| it == word);
    let Some((file, rest)) = arguments.split_first().filter(|_| !has("--help")) else {
        let message =
            "USAGE: java [options] kafka.Kafka server.properties [--override property=value]*";
        return Err(usage(console, OPTIONS, message));
    };
    if has("--version") {
        console.line(VERSION);
        return Err(Stop::Exit(0));
    }
    let mut texts = load_properties(file)?;
    let options = parse(OPTIONS, false, rest)?;
    if !options.others().is_empty() {
        let message = format!("Found non argument parameters: {}", options.others().join(","));
        return Err(usage(console, OPTIONS, &message));
    }
    let mut overrides = options.values("override")?;
    overrides.extend(hidden_overrides::receive().map_err(|error| {
        console.error_line(error.to_string());
        Stop::Exit(1)
    })?);
    texts.extend(key_values(&overrides, true)?);
    Ok((texts, overrides))
}

fn serve(texts: &Texts, console: &mut Console) -> Result<ExitCode, Failure> {
    console.flush();
    logging::start(None, "info", LogFormat::Text)?;
    let config = settings::check(texts)?;
    let services = settings::services(texts)?.beside(&config, Demand::None)?;
    launch::run(config, &Ready { command: "kafka-server-start", services, ..Ready::default() })
}

/// The directory for a daemon's output.
fn log_folder() -> Result<PathBuf, Failure> {
    let set =
        |name: &str| std::env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
    let state =
        || set("XDG_STATE_HOME").or_else(|| set("HOME").map(|home| home.join(".local/state")));
    set("LOG_DIR").or_else(|| state().map(|state| state.join("headwater/logs"))).ok_or_else(|| {
        Failure("there is no home directory: set the directory for logs with LOG_DIR".to_owned())
    })
}

/// Runs `kafka-server-start` again as a detached process.
fn start_daemon(file: &str, overrides: &[String]) -> Result<ExitCode, Failure> {
    let folder = log_folder()?;
    std::fs::create_dir_all(&folder).map_err(|error| Failure::about(folder.display(), error))?;
    let path = folder.join("kafkaServer.out");
    let output =
        std::fs::File::create(&path).map_err(|error| Failure::about(path.display(), error))?;
    let errors = output.try_clone().map_err(|error| Failure::about(path.display(), error))?;
    let program =
        std::env::current_exe().map_err(|error| Failure::about("this program's path", error))?;
    let mut command = Command::new(&program);
    command
        .args(["kafka-server-start", file])
        .stdout(output)
        .stderr(errors)
        // In its own process group, the daemon does not get the terminal's signals.
        .process_group(0);
    hidden_overrides::spawn(&mut command, overrides)
        .map_err(|error| Failure::about(program.display(), error))?;
    Ok(ExitCode::SUCCESS)
}
