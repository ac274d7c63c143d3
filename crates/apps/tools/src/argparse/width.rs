//! The width of help pages (`ArgumentParsers.getFormatWidth`, `TerminalWidth`).

use std::process::{Command, Stdio};

/// The width if there is no terminal.
const DEFAULT: usize = 75;
/// The right margin on a terminal.
const MARGIN: usize = 5;

/// The terminal width from `COLUMNS` or `stty`, minus the margin.
pub fn format_width() -> usize {
    let columns = match std::env::var("COLUMNS") {
        Ok(columns) => columns.parse().ok(),
        Err(_) => terminal(),
    };
    columns
        .map(|columns: usize| columns.saturating_sub(MARGIN))
        .filter(|width| *width > 0)
        .unwrap_or(DEFAULT)
}

fn terminal() -> Option<usize> {
    let output = Command::new("sh")
        .args(["-c", "stty -a < /dev/tty"])
        .stderr(Stdio::null())
        .output()
        .ok()?;
    if !output.status.success() {
        return None;
    }
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    let digits: String =
        text.split("columns ").nth(1)?.chars().take_while(char::is_ascii_digit).collect();
    digits.parse().ok()
}
