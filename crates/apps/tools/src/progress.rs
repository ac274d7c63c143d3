//! A progress line on standard error, if that is a terminal. It is redrawn in place and erased at
//! the end.

use std::io::{IsTerminal as _, Write as _};
use std::time::{Duration, Instant};

use crate::console::Console;

/// The delay before the progress line first appears.
const PATIENCE: Duration = Duration::from_millis(400);
/// The interval between redraws.
const INTERVAL: Duration = Duration::from_millis(100);

/// A progress indicator for a long-running command, redrawn on one terminal line and hidden if
/// there is no terminal.
pub struct Progress {
    /// Whether the progress line is displayed, which requires a terminal.
    shown: bool,
    what: String,
    total: Option<u64>,
    began: Instant,
    next: Instant,
    drawn: bool,
}

impl Progress {
    /// Creates a progress indicator for work that prints nothing to standard output. `total` is the
    /// number of work units, if known.
    pub fn quiet(what: &str, total: Option<u64>) -> Self {
        Self::new(what, total, std::io::stderr().is_terminal())
    }

    /// Progress of work that writes to standard output. Shown only if standard output is not a
    /// terminal.
    pub fn beside_output(what: &str, total: Option<u64>) -> Self {
        Self::new(what, total, std::io::stderr().is_terminal() && !std::io::stdout().is_terminal())
    }

    fn new(what: &str, total: Option<u64>, shown: bool) -> Self {
        let began = Instant::now();
        Self { shown, what: what.to_owned(), total, began, next: began + PATIENCE, drawn: false }
    }

    /// Reports that `done` units are complete.
    pub fn at(&mut self, done: u64, console: &mut Console) {
        if !self.shown {
            return;
        }
        let now = Instant::now();
        if now < self.next {
            return;
        }
        self.next = now + INTERVAL;
        self.drawn = true;
        let line = line(&self.what, done, self.total, now.duration_since(self.began));
        console.status(&format!("\r{line}\u{1b}[K"));
    }

    /// Erases the progress line.
    pub fn end(&mut self, console: &mut Console) {
        if self.drawn {
            console.status("\r\u{1b}[K");
            self.drawn = false;
        }
    }
}

impl Drop for Progress {
    /// Erases the progress line even if the operation failed.
    fn drop(&mut self) {
        if self.drawn {
            let _ = std::io::stderr().write_all(b"\r\x1b[K");
        }
    }
}

fn line(what: &str, done: u64, total: Option<u64>, elapsed: Duration) -> String {
    let rate = done as f64 / elapsed.as_secs_f64().max(0.001);
    match total.filter(|total| *total > 0) {
        Some(total) => {
            let part = done.min(total) as f64 / total as f64;
            let left = (total.saturating_sub(done)) as f64 / rate.max(0.001);
            let filled = (part * 20.0) as usize;
            let bar: String = (0..20).map(|at| if at < filled { '█' } else { '░' }).collect();
            format!("{what} {bar} {:3.0} % {done}/{total}, {left:.0} s left", part * 100.0)
        }
        None => format!("{what} {done}, {rate:.0} a second"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_line_shows_progress_and_remaining_time() {
        let two = Duration::from_secs(2);
        assert_eq!(
            line("bytes", 50, Some(200), two),
            "bytes █████░░░░░░░░░░░░░░░  25 % 50/200, 6 s left"
        );
        assert_eq!(
            line("bytes", 300, Some(200), two),
            "bytes ████████████████████ 100 % 300/200, 0 s left"
        );
        assert_eq!(line("lines", 3000, None, two), "lines 3000, 1500 a second");
    }

    #[test]
    fn nothing_is_written_without_a_terminal() {
        let out = Box::new(std::io::sink());
        let err = Box::new(FailingWriter);
        let mut console = Console::new(out, err);
        let mut progress = Progress::new("x", None, false);
        progress.next = progress.began;
        progress.at(1, &mut console);
        progress.end(&mut console);
    }

    struct FailingWriter;

    impl std::io::Write for FailingWriter {
        fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
            panic!("written: {bytes:?}")
        }

        fn flush(&mut self) -> std::io::Result<()> {
            Ok(())
        }
    }
}
