//! Project tasks, run as `cargo xtask TASK`. One file per task; a new task is a file and a row in
//! `TASKS`.

mod codegen;
mod config;
mod ignored;
mod layers;
mod names;
mod notation;
mod pages;
mod spec;
mod test;
mod tidy;

use std::io::Write as _;
use std::path::PathBuf;
use std::process::ExitCode;

/// A task's success or failure message.
type Outcome = Result<String, String>;

/// A task's name, usage line and entry point, which gets the arguments after the name.
struct Task {
    name: &'static str,
    usage: &'static str,
    run: fn(&[String]) -> Outcome,
}

const TASKS: &[Task] = &[
    Task {
        name: "spec",
        usage: "spec --jars DIR   facts from the reference's jars -> spec/",
        run: spec::run,
    },
    Task {
        name: "codegen",
        usage: "codegen [--check]  spec/ -> committed Rust",
        run: codegen::run,
    },
    Task {
        name: "config",
        usage: "config             the table of configuration keys beside the reference's",
        run: config::run,
    },
    Task {
        name: "pages",
        usage: "pages [--check]    the tables of keys in docs/reference/configuration.md",
        run: pages::run,
    },
    Task {
        name: "tidy",
        usage: "tidy               house rules that a machine can check",
        run: tidy::run,
    },
    Task { name: "test", usage: "test               the tests; ./test --help", run: test::run },
    Task {
        name: "ignored",
        usage: "ignored REASON     a nextest filter for the tests with this #[ignore]",
        run: ignored::run,
    },
    Task { name: "layers", usage: "layers             imports point downward", run: layers::run },
];

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let Some(task) = arguments.first().and_then(|name| TASKS.iter().find(|task| task.name == name))
    else {
        eprintln!("usage: cargo xtask TASK");
        for task in TASKS {
            eprintln!("  {}", task.usage);
        }
        return ExitCode::FAILURE;
    };
    match (task.run)(&arguments[1..]) {
        Ok(said) => {
            eprintln!("{}: {said}", task.name);
            ExitCode::SUCCESS
        }
        Err(why) => {
            eprintln!("{} failed: {why}", task.name);
            ExitCode::FAILURE
        }
    }
}

/// Prints a line to standard output, for programs that parse it.
fn say(line: &str) {
    // A closed pipe is not an error.
    let _ = writeln!(std::io::stdout(), "{line}");
}

/// The root directory of the workspace.
fn workspace_root() -> PathBuf {
    let own = PathBuf::from(env!("CARGO_MANIFEST_DIR"));
    own.parent().expect("xtask lies directly under the root").to_path_buf()
}
