//! Writes the lines of `consume`, and finds out how many of them a pipe's reader has taken.
//!
//! A pipe accepts many lines that its reader may never use, as with `consume --group g | head -1`.
//! So that those are not committed, lines count only once the pipe is empty again. Most readers take
//! all that the pipe has, so the first lines, and all lines of a slow reader, are written one at a
//! time.

use std::io::{self, Write};
use std::os::fd::{AsFd, BorrowedFd};
use std::time::{Duration, Instant};

use headwater_runtime::os::is_pipe_read_by_ancestor;
use headwater_runtime::{PipeState, pipe_state};

/// The number of lines that even a fast reader gets one at a time.
const SINGLE_LINES: usize = 1_000;
/// The most lines that a fast reader gets at once.
const MAX_LINES_PER_WRITE: usize = 512;
/// A reader that needs longer for each line is slow.
const FAST_LINE_TIME: Duration = Duration::from_millis(1);
/// A reader that has not taken its first line by then may be waiting for the command to end.
const FIRST_LINE_TIMEOUT: Duration = Duration::from_secs(10);
/// The same for the program that has started the command, for which that is a usual way to work.
/// The next command of a shell's pipeline cannot wait so.
const PARENT_TIMEOUT: Duration = Duration::from_millis(500);
/// The program that has started the command may also read some lines, and then wait for its end.
const STALL_TIMEOUT: Duration = Duration::from_secs(30);
/// How long lines are written before the caller can commit them.
const COMMIT_INTERVAL: Duration = Duration::from_secs(1);
const MIN_POLL_INTERVAL: Duration = Duration::from_micros(50);
const MAX_POLL_INTERVAL: Duration = Duration::from_millis(20);

pub struct Output<W> {
    out: W,
    confirms_lines: bool,
    confirmed_lines: usize,
    lines_per_write: usize,
    first_line_timeout: Duration,
    stall_timeout: Duration,
    is_read_by_parent: fn(BorrowedFd<'_>) -> bool,
    is_closed: bool,
    /// Whether the reader has stopped taking lines, and may be waiting for the command to end.
    is_stalled: bool,
    /// The lines that have arrived since the last call of [`Self::take_arrived`].
    arrived: usize,
}

impl<W: Write + AsFd> Output<W> {
    pub fn new(out: W, confirms_lines: bool) -> Self {
        Self {
            confirms_lines: confirms_lines && pipe_state(out.as_fd()).is_some(),
            out,
            confirmed_lines: 0,
            lines_per_write: 1,
            first_line_timeout: FIRST_LINE_TIMEOUT,
            stall_timeout: STALL_TIMEOUT,
            is_read_by_parent: is_pipe_read_by_ancestor,
            is_closed: false,
            is_stalled: false,
            arrived: 0,
        }
    }

    /// Whether the reader has closed the pipe, which is not an error.
    pub fn is_closed(&self) -> bool {
        self.is_closed
    }

    /// The number of lines that have arrived since the last call, and may be committed.
    pub fn take_arrived(&mut self) -> usize {
        std::mem::take(&mut self.arrived)
    }

    /// Writes `text`, whose lines end at `line_ends`, from the line `first` on. Returns the index
    /// of the first line that is not written. For a slow reader, the call returns before the end.
    pub fn write(&mut self, text: &[u8], line_ends: &[usize], first: usize) -> io::Result<usize> {
        let commit_at = Instant::now() + COMMIT_INTERVAL;
        let mut next = first;

        while next < line_ends.len() && (next == first || Instant::now() < commit_at) {
            let left = line_ends.len() - next;
            let count = if self.confirms_lines { left.min(self.lines_per_write) } else { left };
            let start = next.checked_sub(1).map_or(0, |previous| line_ends[previous]);

            let sent_at = Instant::now();
            self.send(&text[start..line_ends[next + count - 1]])?;
            self.wait_for_reader(sent_at);
            if self.is_closed {
                break;
            }

            next += count;
            self.arrived += if self.is_stalled { 0 } else { count };
            self.adapt_to_reader(count, sent_at.elapsed());
        }
        Ok(next)
    }

    fn send(&mut self, bytes: &[u8]) -> io::Result<()> {
        match self.out.write_all(bytes).and_then(|()| self.out.flush()) {
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => self.is_closed = true,
            outcome => outcome?,
        }
        Ok(())
    }

    fn wait_for_reader(&mut self, sent_at: Instant) {
        let mut is_reader_unknown = self.confirmed_lines == 0;
        let mut may_be_parent = self.confirmed_lines > 0;

        while self.confirms_lines && !self.is_closed {
            let waited = sent_at.elapsed();
            match pipe_state(self.out.as_fd()) {
                Some(PipeState::Empty) | None => return,
                Some(PipeState::Abandoned) => self.is_closed = true,
                Some(PipeState::Unread) if is_reader_unknown && waited >= PARENT_TIMEOUT => {
                    is_reader_unknown = false;
                    self.confirms_lines = !(self.is_read_by_parent)(self.out.as_fd());
                }
                Some(PipeState::Unread)
                    if self.confirmed_lines == 0 && waited >= self.first_line_timeout =>
                {
                    self.confirms_lines = false;
                    eprintln!(
                        "Warning: the pipe's reader has not taken the first record within {} \
                         seconds. From now on, records are committed as soon as they are written.",
                        waited.as_secs()
                    );
                }
                Some(PipeState::Unread) if may_be_parent && waited >= self.stall_timeout => {
                    may_be_parent = false;
                    if (self.is_read_by_parent)(self.out.as_fd()) {
                        (self.confirms_lines, self.is_stalled) = (false, true);
                        eprintln!(
                            "Warning: the pipe's reader has taken no record for {} seconds. The \
                             remaining records are written, but not committed.",
                            waited.as_secs()
                        );
                    }
                }
                Some(PipeState::Unread) => {
                    std::thread::sleep((waited / 8).clamp(MIN_POLL_INTERVAL, MAX_POLL_INTERVAL));
                }
            }
        }
    }

    fn adapt_to_reader(&mut self, lines: usize, elapsed: Duration) {
        self.confirmed_lines += lines;

        let is_fast = elapsed <= FAST_LINE_TIME * lines as u32;
        self.lines_per_write = if is_fast && self.confirmed_lines >= SINGLE_LINES {
            (2 * self.lines_per_write).min(MAX_LINES_PER_WRITE)
        } else {
            1
        };
    }
}

#[cfg(test)]
#[cfg(target_os = "linux")]
mod tests {
    use std::io::{BufRead as _, BufReader, PipeWriter, Read as _};

    use super::*;

    /// Writes lines of two bytes, and returns how many have arrived.
    fn write_lines(output: &mut Output<PipeWriter>, count: usize) -> usize {
        let ends = Vec::from_iter((1..=count).map(|line| 2 * line));
        let mut next = 0;
        while next < count && !output.is_closed() {
            next = output.write(&b"a\n".repeat(count), &ends, next).expect("written");
        }
        output.take_arrived()
    }

    fn patient(writer: PipeWriter) -> Output<PipeWriter> {
        Output { first_line_timeout: Duration::MAX, ..Output::new(writer, true) }
    }

    #[test]
    fn only_the_lines_that_a_reader_takes_have_arrived() {
        for wanted in 0..=3 {
            let (reader, writer) = io::pipe().expect("a pipe");
            let head =
                std::thread::spawn(move || BufReader::new(reader).lines().take(wanted).count());

            assert_eq!(write_lines(&mut patient(writer), 3), wanted);
            assert_eq!(head.join().expect("read"), wanted);
        }
    }

    #[test]
    fn a_reader_may_take_any_time_after_its_first_line() {
        let (reader, writer) = io::pipe().expect("a pipe");
        let slow = std::thread::spawn(move || {
            let lines = BufReader::new(reader).lines().take(3);
            lines.for_each(|_| std::thread::sleep(Duration::from_millis(600)));
        });

        let mut output = patient(writer);
        assert_eq!(write_lines(&mut output, 1), 1);
        output.first_line_timeout = Duration::ZERO;
        assert_eq!(write_lines(&mut output, 300), 2);
        slow.join().expect("read");
    }

    #[test]
    fn lines_that_stay_in_the_pipe_never_count() {
        let (mut reader, writer) = io::pipe().expect("a pipe");
        let taken = 3 * SINGLE_LINES;
        let head = std::thread::spawn(move || reader.read_exact(&mut vec![0; 2 * taken]));

        let arrived = write_lines(&mut patient(writer), 2 * taken);
        assert!((taken - MAX_LINES_PER_WRITE..=taken).contains(&arrived), "{arrived}");
        head.join().expect("no panic").expect("read");
    }

    #[test]
    fn a_parent_that_stops_reading_gets_the_rest_without_a_commit() {
        let (mut reader, writer) = io::pipe().expect("a pipe");
        let first = std::thread::spawn(move || reader.read_exact(&mut [0; 2]).map(|()| reader));
        let mut output = patient(writer);
        assert_eq!(write_lines(&mut output, 1), 1);
        let mut reader = first.join().expect("no panic").expect("read");

        output.stall_timeout = Duration::ZERO;
        output.is_read_by_parent = |_| true;
        assert_eq!(write_lines(&mut output, 3), 0);

        drop(output);
        assert_eq!(reader.read_to_end(&mut Vec::new()).expect("read"), 6);
    }

    #[test]
    fn a_reader_that_waits_for_the_end_of_the_command_gets_all_lines() {
        let (_reader, writer) = io::pipe().expect("a pipe");
        let mut output = Output { first_line_timeout: Duration::ZERO, ..patient(writer) };
        assert_eq!(write_lines(&mut output, 3), 3);
    }
}
