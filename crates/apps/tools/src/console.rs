//! Where a tool reads and writes, and how it ends.

use std::io::{self, BufWriter, Write};

use crate::jopt::OptionError;

/// A tool's output. Standard output is collected and written in large pieces; [`Console::flush`] before anything that takes time.
pub struct Console {
    out: BufWriter<Box<dyn Write>>,
    err: Box<dyn Write>,
    has_failed: bool,
    has_changed: bool,
}

impl Console {
    /// The process's own.
    pub fn standard() -> Self {
        Self::new(Box::new(io::stdout()), Box::new(io::stderr()))
    }

    /// Writes to these.
    pub fn new(out: Box<dyn Write>, err: Box<dyn Write>) -> Self {
        Self { out: BufWriter::new(out), err, has_failed: false, has_changed: false }
    }

    /// Records an error after which Kafka's tool continues, or exits with 0.
    pub(crate) fn note_error(&mut self) {
        self.has_failed = true;
    }

    /// Records that the tool has changed something in the cluster.
    pub(crate) fn note_change(&mut self) {
        self.has_changed = true;
    }

    /// Records the result of one change.
    pub(crate) fn note_result<T, E>(&mut self, result: &Result<T, E>) {
        if result.is_ok() { self.note_change() } else { self.note_error() }
    }

    /// Whether there was an error, and nothing was changed.
    pub(crate) fn failed_without_change(&self) -> bool {
        self.has_failed && !self.has_changed
    }

    /// A line on standard output. As in Java, nobody is told when it cannot be written.
    pub fn line(&mut self, text: impl AsRef<str>) {
        self.text(text);
        self.text("\n");
    }

    /// Text on standard output.
    pub fn text(&mut self, text: impl AsRef<str>) {
        self.bytes(text.as_ref().as_bytes());
    }

    /// Bytes on standard output.
    pub fn bytes(&mut self, bytes: &[u8]) {
        let _ = self.out.write_all(bytes);
    }

    /// A line on standard error, behind all that was written on standard output.
    pub fn error_line(&mut self, text: impl AsRef<str>) {
        self.flush();
        let _ = writeln!(self.err, "{}", text.as_ref());
        let _ = self.err.flush();
    }

    /// Text on standard error.
    pub fn error_text(&mut self, text: impl AsRef<str>) {
        self.flush();
        let _ = self.err.write_all(text.as_ref().as_bytes());
        let _ = self.err.flush();
    }

    /// An error with its exception, in the form of a line of the reference's log; `logger` is the class that tells it.
    pub fn logged_error(&mut self, text: &str, logger: &str, thrown: &Thrown) {
        let described = thrown.described();
        let first = described.lines().next().unwrap_or_default();
        self.error_line(format!("ERROR {text} {first} ({logger})"));
    }

    /// Text on standard error that is no part of what a tool says: standard output is left as it is.
    pub fn status(&mut self, text: &str) {
        let _ = self.err.write_all(text.as_bytes());
        let _ = self.err.flush();
    }

    /// Writes out what was collected. False when nobody reads it any more.
    pub fn flush(&mut self) -> bool {
        self.out.flush().is_ok()
    }
}

/// Why a tool stops before its end.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Stop {
    /// All is said; the exit code.
    Exit(i32),
    /// A failure that the tool's main function has to show in its own way.
    Thrown(Thrown),
}

/// A failure, as an exception of Java would tell of it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Thrown {
    /// The exception's class, with its package.
    pub class: String,
    /// Its message.
    pub message: Option<String>,
    /// What led to it, where its message keeps that to itself.
    pub cause: Option<String>,
}

impl Thrown {
    /// An exception with a message.
    pub fn new(class: &str, message: impl Into<String>) -> Self {
        Self { class: class.to_owned(), message: Some(message.into()), cause: None }
    }

    /// The same, with the exception that led to it.
    #[must_use]
    pub fn caused_by(self, cause: &Thrown) -> Self {
        Self { cause: Some(cause.described()), ..self }
    }

    /// The same, with a cause in plain words.
    #[must_use]
    pub fn because(self, cause: impl Into<String>) -> Self {
        Self { cause: Some(cause.into()), ..self }
    }

    /// A `java.lang.IllegalArgumentException`.
    pub fn illegal_argument(message: impl Into<String>) -> Self {
        Self::new("java.lang.IllegalArgumentException", message)
    }

    /// Its message, as Java joins it into a text.
    pub fn text(&self) -> &str {
        self.message.as_deref().unwrap_or("null")
    }

    /// Class and message: what Java's `toString` gives, the first line of a stack trace.
    pub fn described(&self) -> String {
        match &self.message {
            Some(message) => format!("{}: {message}", self.class),
            None => self.class.clone(),
        }
    }

    /// Shows a failure that nobody caught, as Java does, and gives its exit code.
    pub fn uncaught(&self, console: &mut Console) -> i32 {
        console.error_line(format!("Exception in thread \"main\" {}", self.described()));
        self.tell_cause(console);
        1
    }

    /// Shows what led to it, as it stands in Java's stack trace.
    pub fn tell_cause(&self, console: &mut Console) {
        if let Some(cause) = &self.cause {
            console.error_line(format!("Caused by: {cause}"));
        }
    }
}

impl Stop {
    /// Ends a tool that shows the message of what stopped it, and no more; gives the exit code.
    pub fn told(outcome: Result<i32, Stop>, console: &mut Console) -> i32 {
        match outcome {
            Ok(code) | Err(Stop::Exit(code)) => code,
            Err(Stop::Thrown(thrown)) => {
                console.error_line(thrown.text());
                thrown.tell_cause(console);
                1
            }
        }
    }

    /// Ends a tool that shows what stopped it as Java shows what nobody caught; gives the exit code.
    pub fn uncaught(outcome: Result<(), Stop>, console: &mut Console) -> i32 {
        match outcome {
            Ok(()) => 0,
            Err(Stop::Exit(code)) => code,
            Err(Stop::Thrown(thrown)) => thrown.uncaught(console),
        }
    }
}

impl From<Thrown> for Stop {
    fn from(thrown: Thrown) -> Self {
        Self::Thrown(thrown)
    }
}

impl From<OptionError> for Thrown {
    fn from(error: OptionError) -> Self {
        Self::new(error.class(), error.to_string())
    }
}

impl From<OptionError> for Stop {
    fn from(error: OptionError) -> Self {
        Self::Thrown(error.into())
    }
}
