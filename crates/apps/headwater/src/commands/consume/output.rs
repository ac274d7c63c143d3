//! Writes the lines of `consume`, and finds out how many of them a pipe's reader has taken.
//!
//! A pipe accepts many lines that its reader may never use, as with `consume --group g | head -1`.
//! So that those are not committed, the first lines are written one at a time, each after the
//! reader has taken the one before.

use std::io::{self, Write};
use std::os::fd::AsFd;
use std::time::{Duration, Instant};

use headwater_runtime::{PipeState, pipe_state};

/// The number of lines that are written one at a time.
const CONFIRMED_LINES: usize = 1_000;
/// A reader that takes longer for a line may be waiting for the command to end.
const PATIENCE: Duration = Duration::from_millis(500);
const POLL_INTERVAL: Duration = Duration::from_micros(50);

pub struct Output<W> {
    out: W,
    lines_to_confirm: usize,
    patience: Duration,
}

impl<W: Write + AsFd> Output<W> {
    pub fn new(out: W, confirms_lines: bool) -> Self {
        let lines_to_confirm = if confirms_lines { CONFIRMED_LINES } else { 0 };
        Self { out, lines_to_confirm, patience: PATIENCE }
    }

    /// Writes `text`, whose lines end at `line_ends`. Returns the number of lines that have
    /// arrived, which is smaller if the reader has closed the pipe.
    pub fn write(&mut self, text: &[u8], line_ends: &[usize]) -> io::Result<usize> {
        let (mut lines, mut start) = (0, 0);

        while self.lines_to_confirm > 0 && lines < line_ends.len() {
            self.lines_to_confirm -= 1;
            if !self.send(&text[start..line_ends[lines]])? || !self.wait_for_reader() {
                return Ok(lines);
            }
            start = line_ends[lines];
            lines += 1;
        }
        Ok(if self.send(&text[start..])? { line_ends.len() } else { lines })
    }

    /// Returns false if the pipe is closed, which is not an error.
    fn send(&mut self, bytes: &[u8]) -> io::Result<bool> {
        match self.out.write_all(bytes).and_then(|()| self.out.flush()) {
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(false),
            outcome => outcome.map(|()| true),
        }
    }

    /// Returns false if the reader has left without the last line.
    fn wait_for_reader(&mut self) -> bool {
        let deadline = Instant::now() + self.patience;
        loop {
            match pipe_state(self.out.as_fd()) {
                Some(PipeState::Empty) => return true,
                Some(PipeState::Abandoned) => return false,
                Some(PipeState::Unread) if Instant::now() < deadline => {
                    std::thread::sleep(POLL_INTERVAL)
                }
                Some(PipeState::Unread) | None => {
                    self.lines_to_confirm = 0;
                    return true;
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead as _, BufReader};

    use super::*;

    #[test]
    #[cfg_attr(not(target_os = "linux"), ignore = "other systems report no unread bytes")]
    fn only_the_lines_that_a_reader_takes_have_arrived() {
        for wanted in 0..=3 {
            let (reader, writer) = io::pipe().expect("a pipe");
            let head =
                std::thread::spawn(move || BufReader::new(reader).lines().take(wanted).count());
            let mut output =
                Output { patience: Duration::from_secs(600), ..Output::new(writer, true) };

            assert_eq!(output.write(b"a\nb\nc\n", &[2, 4, 6]).expect("written"), wanted);
            assert_eq!(head.join().expect("read"), wanted);
        }
    }
}
