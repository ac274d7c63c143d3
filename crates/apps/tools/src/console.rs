//! A tool's output streams, errors and exit codes.

use std::io::{self, BufWriter, Write};

/// A tool's output. Standard output is buffered: call [`Console::flush`] before any slow operation.
pub struct Console {
    out: BufWriter<Box<dyn Write>>,
    err: Box<dyn Write>,
    has_failed: bool,
    has_changed: bool,
}

impl Console {
    /// Writes to the process's standard output and standard error.
    pub fn standard() -> Self {
        Self::new(Box::new(io::stdout()), Box::new(io::stderr()))
    }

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

    /// Notes whether one of the tool's changes to the cluster succeeded or failed.
    pub(crate) fn note_result<T, E>(&mut self, result: &Result<T, E>) {
        if result.is_ok() { self.note_change() } else { self.note_error() }
    }

    /// Whether the tool had an error and made no successful change to the cluster.
    pub(crate) fn failed_without_change(&self) -> bool {
        self.has_failed && !self.has_changed
    }

    /// Writes a line to standard output. As in Java, write errors are ignored.
    pub fn line(&mut self, text: impl AsRef<str>) {
        self.text(text);
        self.text("\n");
    }

    /// Writes text to standard output without adding a newline.
    pub fn text(&mut self, text: impl AsRef<str>) {
        self.bytes(text.as_ref().as_bytes());
    }

    /// Writes raw bytes to standard output, ignoring errors.
    pub fn bytes(&mut self, bytes: &[u8]) {
        let _ = self.out.write_all(bytes);
    }

    /// Flushes standard output, then writes a line to standard error.
    pub fn error_line(&mut self, text: impl AsRef<str>) {
        self.flush();
        let _ = writeln!(self.err, "{}", text.as_ref());
        let _ = self.err.flush();
    }

    /// Writes text to standard error without adding a newline, after flushing standard output.
    pub fn error_text(&mut self, text: impl AsRef<str>) {
        self.flush();
        let _ = self.err.write_all(text.as_ref().as_bytes());
        let _ = self.err.flush();
    }

    /// Prints an error and its exception in Kafka's log format. `logger` is the logging class.
    pub fn logged_error(&mut self, text: &str, logger: &str, thrown: &Thrown) {
        let described = thrown.described();
        let first = described.lines().next().unwrap_or_default();
        self.error_line(format!("ERROR {text} {first} ({logger})"));
    }

    /// Flushes standard output. Returns false if that fails, for example on a closed pipe.
    pub fn flush(&mut self) -> bool {
        self.out.flush().is_ok()
    }
}

/// The reason why a tool stops early.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Stop {
    /// Exit with this code; any message has already been printed.
    Exit(i32),
    /// An error that the tool's main function must print in its own format.
    Thrown(Thrown),
}

/// An error with a Java exception class, message and cause, so that the tools can print it exactly
/// as Kafka's tools do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Thrown {
    /// The exception's class, with its package.
    pub class: String,
    pub message: Option<String>,
    /// The cause, if the message does not include it.
    pub cause: Option<String>,
}

impl Thrown {
    /// An exception with a message.
    pub fn new(class: &str, message: impl Into<String>) -> Self {
        Self { class: class.to_owned(), message: Some(message.into()), cause: None }
    }

    /// Sets the cause to another exception.
    #[must_use]
    pub fn caused_by(self, cause: &Thrown) -> Self {
        Self { cause: Some(cause.described()), ..self }
    }

    /// Sets the cause to a plain message.
    #[must_use]
    pub fn because(self, cause: impl Into<String>) -> Self {
        Self { cause: Some(cause.into()), ..self }
    }

    /// Creates an error that is printed as a `java.lang.IllegalArgumentException` with this
    /// message.
    pub fn illegal_argument(message: impl Into<String>) -> Self {
        Self::new("java.lang.IllegalArgumentException", message)
    }

    /// The message, or `null` as in Java's string concatenation.
    pub fn text(&self) -> &str {
        self.message.as_deref().unwrap_or("null")
    }

    /// The class and message, like Java's `toString` and the first line of a stack trace.
    pub fn described(&self) -> String {
        match &self.message {
            Some(message) => format!("{}: {message}", self.class),
            None => self.class.clone(),
        }
    }

    /// Prints the error like an uncaught Java exception and returns the exit code.
    pub fn uncaught(&self, console: &mut Console) -> i32 {
        console.error_line(format!("Exception in thread \"main\" {}", self.described()));
        self.tell_cause(console);
        1
    }

    /// Prints the `Caused by:` line of a Java stack trace.
    pub fn tell_cause(&self, console: &mut Console) {
        if let Some(cause) = &self.cause {
            console.error_line(format!("Caused by: {cause}"));
        }
    }
}

impl Stop {
    /// Returns a tool's exit code. For an error, prints only its message and cause.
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

    /// Returns a tool's exit code. An error is printed like an uncaught Java exception.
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
