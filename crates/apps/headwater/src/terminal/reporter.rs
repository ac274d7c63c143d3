//! Shows how a long operation proceeds: sentences on standard output, and a progress line on a
//! terminal.

use headwater_operations::Observer;
use headwater_tools::progress::Progress;

use super::OutputFormat;

pub struct Reporter {
    /// The current progress line, with its unit and total.
    progress: Option<(String, u64, Progress)>,
    is_silent: bool,
}

impl Reporter {
    /// Creates a progress reporter. It is silent with the JSON format, so that standard output has
    /// only the result.
    pub fn new(format: OutputFormat) -> Self {
        Self { progress: None, is_silent: format == OutputFormat::Json }
    }

    pub fn json(&mut self, value: &serde_json::Value) {
        self.line(&value.to_string());
    }

    fn line(&mut self, text: &str) {
        self.progress = None;
        // Ignore write errors, so that the operation continues if standard output is closed.
        let _ = std::io::Write::write_all(&mut std::io::stdout(), format!("{text}\n").as_bytes());
    }
}

impl Observer for Reporter {
    fn say(&mut self, sentence: &str) {
        if !self.is_silent {
            // Replace control characters, which group ids and transactional ids can contain.
            self.line(&sentence.replace(|it: char| it.is_control() && it != '\n', "\u{fffd}"));
        }
    }

    fn progress(&mut self, unit: &str, done: u64, total: u64) {
        self.progress.take_if(|(shown, of, _)| (shown.as_str(), *of) != (unit, total));
        let (.., progress) = self
            .progress
            .get_or_insert_with(|| (unit.to_owned(), total, Progress::quiet(unit, Some(total))));
        progress.at(done);
    }
}
