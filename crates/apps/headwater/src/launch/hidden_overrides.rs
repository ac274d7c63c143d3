//! How `--override` reaches a node that goes on in the background: by its standard input. Values may be secrets, and every user of
//! the machine can read the command line of a process.

use std::io::{self, Write as _};
use std::process::{Child, Command, Stdio};

/// Tells a process that they wait for it.
const VARIABLE: &str = "HEADWATER_OVERRIDES_ON_INPUT";
/// Stands behind the last one, so that no node starts with a part of them.
const END: &str = "end";

/// Starts a process that gets these `KEY=VALUE`. As words of a command line they have no zero byte.
pub fn spawn(command: &mut Command, pairs: &[String]) -> io::Result<Child> {
    if pairs.is_empty() {
        return command.env_remove(VARIABLE).stdin(Stdio::null()).spawn();
    }
    let mut child = command.env(VARIABLE, "1").stdin(Stdio::piped()).spawn()?;
    if let Some(mut input) = child.stdin.take() {
        // A process that does not read has ended, and its log says why.
        let _ = input.write_all(format!("{}\0{END}", pairs.join("\0")).as_bytes());
    }
    Ok(child)
}

/// Those that this process was started with, if any.
pub fn receive() -> io::Result<Vec<String>> {
    if std::env::var_os(VARIABLE).is_none() {
        return Ok(Vec::new());
    }
    let mut pairs: Vec<String> = io::read_to_string(io::stdin())?.split('\0').map(str::to_owned).collect();
    match pairs.pop() {
        Some(last) if last == END => Ok(pairs),
        _ => Err(io::Error::other("the values of --override did not arrive")),
    }
}
