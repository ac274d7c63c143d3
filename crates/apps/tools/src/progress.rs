//! A progress line on standard error, if that is a terminal. `indicatif` redraws it in place, and
//! erases it when it is dropped.

use std::io::{self, IsTerminal as _};
use std::time::{Duration, Instant};

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};

/// The delay before the progress line first appears.
const PATIENCE: Duration = Duration::from_millis(400);

pub struct Progress {
    bar: ProgressBar,
    /// `None` if the line is never shown.
    shown_from: Option<Instant>,
}

impl Progress {
    /// Progress of work that prints nothing to standard output. `total` is the number of work
    /// units, if known.
    pub fn quiet(what: &str, total: Option<u64>) -> Self {
        Self::new(what, total, io::stderr().is_terminal())
    }

    /// Progress of work that writes to standard output. Shown only if standard output is not a
    /// terminal.
    pub fn beside_output(what: &str, total: Option<u64>) -> Self {
        Self::new(what, total, io::stderr().is_terminal() && !io::stdout().is_terminal())
    }

    fn new(what: &str, total: Option<u64>, is_shown: bool) -> Self {
        let template = match total {
            Some(1..) => "{msg} {bar:20} {percent:>3} % {pos}/{len}, {eta} left",
            _ => "{msg} {pos}, {per_sec:0}",
        };
        let style = ProgressStyle::with_template(template).expect("the template is valid");
        let bar = ProgressBar::with_draw_target(total, ProgressDrawTarget::hidden());
        Self {
            bar: bar.with_style(style).with_message(what.to_owned()),
            shown_from: is_shown.then(|| Instant::now() + PATIENCE),
        }
    }

    /// Reports that `done` units are complete.
    pub fn at(&self, done: u64) {
        let Some(shown_from) = self.shown_from else { return };
        if self.bar.is_hidden() && Instant::now() >= shown_from {
            self.bar.set_draw_target(ProgressDrawTarget::stderr());
        }
        self.bar.set_position(done);
    }

    /// Erases the line until the next report.
    pub fn erase(&self) {
        if !self.bar.is_hidden() {
            self.bar.finish_and_clear();
            self.bar.set_draw_target(ProgressDrawTarget::hidden());
            self.bar.reset();
        }
    }
}
