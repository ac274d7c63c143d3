//! Standard output, which passes a result that is higher than the terminal to the user's pager.

use std::io::{self, Write};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

/// The options of `less` unless the user has set some: it leaves its text on the screen.
const LESS_OPTIONS: &str = "FX";

#[derive(Clone)]
pub(crate) struct Paging {
    /// The program and its arguments, separated by spaces.
    pub command: String,
    /// The number of lines of the terminal.
    pub height: usize,
    /// Whether the script ends when the user leaves the pager. Otherwise the rest of the result is
    /// discarded, so that later statements still run.
    pub ends_script: bool,
}

/// The user's pager; `None` if `PAGER` is empty.
pub(crate) fn command() -> Option<String> {
    let command = std::env::var("PAGER").unwrap_or_else(|_| "less".to_owned());
    (!command.trim().is_empty()).then_some(command)
}

enum State {
    Direct,
    /// The result still fits the terminal.
    Holding {
        text: Vec<u8>,
        lines: usize,
    },
    Paging(Child),
}

pub(crate) struct PagedOutput<W> {
    out: W,
    paging: Option<Paging>,
    state: State,
    /// Whether the user has ended the script by leaving the pager.
    has_been_left: bool,
    /// How long the shell has waited for the user to read.
    pub(crate) time_in_pager: Duration,
}

impl<W: Write> PagedOutput<W> {
    pub(crate) fn new(out: W, paging: Option<Paging>) -> Self {
        Self {
            out,
            paging,
            state: State::Direct,
            has_been_left: false,
            time_in_pager: Duration::ZERO,
        }
    }

    /// Begins a result that has an end, and so can be paged.
    pub(crate) fn begin_result(&mut self) {
        if self.paging.is_some() && matches!(self.state, State::Direct) {
            self.state = State::Holding { text: Vec::new(), lines: 0 };
        }
    }

    /// Shows a result that fits the terminal, or waits until the user leaves the pager.
    pub(crate) fn end_result(&mut self) -> io::Result<()> {
        match std::mem::replace(&mut self.state, State::Direct) {
            State::Direct => {}
            State::Holding { text, .. } => self.out.write_all(&text)?,
            State::Paging(mut pager) => {
                // Waiting closes the pager's input.
                let started = Instant::now();
                pager.wait()?;
                self.time_in_pager += started.elapsed();
            }
        }
        self.out.flush()
    }

    fn start_pager(&self) -> Option<Child> {
        // Only without a shell does a missing program fail to start, so that the result is printed.
        let line = self.paging.as_ref()?.command.as_str();
        let mut words = match line.contains(['|', ';', '>', '$', '"', '\'']) {
            true => vec!["sh", "-c", line].into_iter(),
            false => Vec::from_iter(line.split_whitespace()).into_iter(),
        };
        let mut command = Command::new(words.next()?);
        if std::env::var_os("LESS").is_none() {
            command.env("LESS", LESS_OPTIONS);
        }
        command.args(words).stdin(Stdio::piped()).spawn().ok()
    }
}

impl<W: Write> Write for PagedOutput<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let Some(Paging { height, ends_script, .. }) = self.paging else {
            return self.out.write(bytes);
        };

        match &mut self.state {
            // The caller's buffer may still have rows.
            _ if self.has_been_left => {}
            State::Direct => return self.out.write(bytes),
            State::Holding { text, lines } => {
                text.extend_from_slice(bytes);
                *lines += bytes.iter().filter(|byte| **byte == b'\n').count();

                // The prompt needs the last line.
                if *lines >= height {
                    let text = std::mem::take(text);
                    self.state = self.start_pager().map_or(State::Direct, State::Paging);
                    self.write_all(&text)?;
                }
            }
            State::Paging(pager) => {
                let input = pager.stdin.as_mut().expect("it is piped until the result ends");
                let started = Instant::now();
                let outcome = input.write_all(bytes);
                self.time_in_pager += started.elapsed();

                match outcome {
                    Err(error) if error.kind() == io::ErrorKind::BrokenPipe && !ends_script => {}
                    outcome => outcome.inspect_err(|_| self.has_been_left = true)?,
                }
            }
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.out.flush()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Writes a result, and returns the part that did not go to the pager.
    fn unpaged(command: &str, ends_script: bool, text: &str) -> io::Result<String> {
        let paging = Paging { command: command.to_owned(), height: 3, ends_script };
        let mut output = PagedOutput::new(Vec::new(), Some(paging));

        output.begin_result();
        let written = text.split_inclusive('\n').try_for_each(|it| output.write_all(it.as_bytes()));
        output.end_result()?;
        written.map(|()| String::from_utf8(output.out).unwrap())
    }

    #[test]
    fn only_a_result_that_is_higher_than_the_terminal_is_paged() {
        let directory = headwater_testkit::TempDir::new("pager");
        let file = directory.join("paged");
        let pager = format!("dd status=none of={}", file.display());

        assert_eq!(unpaged(&pager, true, "a\nb\n").unwrap(), "a\nb\n");
        assert_eq!(unpaged(&pager, true, "a\nb\nc\nd\n").unwrap(), "");
        assert_eq!(std::fs::read_to_string(&file).unwrap(), "a\nb\nc\nd\n");

        assert_eq!(unpaged(&format!("sort -r | {pager}"), true, "a\nb\nc\nd\n").unwrap(), "");
        assert_eq!(std::fs::read_to_string(&file).unwrap(), "d\nc\nb\na\n");

        assert_eq!(unpaged("no-such-pager", true, "a\nb\nc\nd\n").unwrap(), "a\nb\nc\nd\n");
    }

    #[test]
    fn leaving_the_pager_does_not_skip_later_statements() {
        let more_than_a_pipe = "a line of the result\n".repeat(100_000);
        assert_eq!(unpaged("true", false, &more_than_a_pipe).unwrap(), "");

        let error = unpaged("true", true, &more_than_a_pipe).unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::BrokenPipe);
    }
}
