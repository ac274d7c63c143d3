//! The standard input of `produce`.

use std::fs::File;
use std::io::{self, BufRead as _, BufReader, IsTerminal as _, Read, Seek as _, Write as _};
use std::os::fd::AsFd as _;
use std::os::unix::fs::OpenOptionsExt as _;
use std::time::{Duration, Instant, UNIX_EPOCH};

use headwater_text::{Charset, Lines};

use crate::failure::Failure;

/// The size of the input buffer. The lines of one read are produced together.
const BUFFER_BYTES: usize = 1 << 20;
/// Linux's terminals echo all of a longer line, but discard the rest of it.
const MAX_TERMINAL_LINE_BYTES: usize = 4_095;

pub fn about_input(error: io::Error) -> Failure {
    Failure::about("standard input", error)
}

pub fn buffered<R: Read>(source: R) -> BufReader<R> {
    BufReader::with_capacity(BUFFER_BYTES, source)
}

/// Standard input. It fails at a line that a terminal may have cut.
pub struct Stdin {
    is_terminal: bool,
}

impl Stdin {
    pub fn open() -> Self {
        Self { is_terminal: io::stdin().is_terminal() }
    }
}

impl Read for Stdin {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        // A terminal returns one line for each read.
        let length = io::stdin().read(buffer)?;
        let start = buffer[..length].get(..MAX_TERMINAL_LINE_BYTES);

        if self.is_terminal && start.is_some_and(|it| !it.contains(&b'\n')) {
            return Err(io::Error::other(format!(
                "a terminal cuts a line at {MAX_TERMINAL_LINE_BYTES} bytes, so this line was not \
                 written. Pipe it in, or send it with --value-file."
            )));
        }
        Ok(length)
    }
}

/// The lines of standard input. They are raw bytes, unless the user or a byte order mark of UTF-16
/// names their charset.
pub struct InputLines {
    input: BufReader<Stdin>,
    decoded: Option<Lines>,
    is_at_start: bool,
}

impl InputLines {
    pub fn open(named: Option<Charset>) -> Self {
        Self { input: buffered(Stdin::open()), decoded: named.map(Lines::new), is_at_start: true }
    }

    /// Replaces `line` with the next one and its terminator. Returns false at the end.
    pub fn read(&mut self, line: &mut Vec<u8>) -> io::Result<bool> {
        line.clear();
        if self.decoded.is_none() {
            self.input.read_until(b'\n', line)?;
            match Charset::of_mark(line).filter(|_| self.is_at_start) {
                Some((charset, length)) if charset == Charset::UTF_8 => drop(line.drain(..length)),
                Some((charset, _)) => self.decoded.insert(Lines::new(charset)).push(line, false),
                None => {}
            }
            self.is_at_start = false;
        }
        let Some(lines) = &mut self.decoded else { return Ok(!line.is_empty()) };

        loop {
            match lines.next_line().map_err(io::Error::other)? {
                Some((_, text)) => break *line = text.into_bytes(),
                None if lines.has_ended() => return Ok(false),
                None => {
                    let bytes = self.input.fill_buf()?;
                    let length = bytes.len();
                    lines.push(bytes, length == 0);
                    self.input.consume(length);
                }
            }
        }
        Ok(true)
    }

    /// Whether [`Self::read`] will return without waiting for input.
    pub fn has_line(&self) -> bool {
        let buffered = self.decoded.as_ref().map_or(self.input.buffer(), |it| it.rest().as_bytes());
        buffered.contains(&b'\n')
    }
}

/// Standard input, if it is a regular file and so can be read more than once.
pub fn regular_file() -> io::Result<Option<File>> {
    let file = File::from(io::stdin().as_fd().try_clone_to_owned()?);
    Ok(file.metadata()?.is_file().then_some(file))
}

/// Copies all of standard input. If that takes long, the input may be endless, so the user is told.
fn copy_input(file: &mut File) -> io::Result<()> {
    const PATIENCE: Duration = Duration::from_secs(10);

    let mut input = buffered(Stdin::open());
    let mut began = Some(Instant::now());
    loop {
        let bytes = input.fill_buf()?;
        let length = bytes.len();
        if length == 0 {
            return Ok(());
        }
        file.write_all(bytes)?;
        input.consume(length);

        if began.take_if(|it| it.elapsed() > PATIENCE).is_some() {
            eprintln!("The input is checked as a whole, so nothing is written before it ends.");
        }
    }
}

/// Copies standard input to a temporary file that has no name, and so ends with the process.
pub fn spool() -> Result<File, Failure> {
    let nanoseconds = UNIX_EPOCH.elapsed().unwrap_or_default().as_nanos();
    let path = std::env::temp_dir().join(format!("headwater-{}-{nanoseconds}", std::process::id()));

    let copy = || {
        let mut file =
            File::options().read(true).write(true).create_new(true).mode(0o600).open(&path)?;
        std::fs::remove_file(&path)?;
        copy_input(&mut file)?;
        file.rewind().map(|()| file)
    };
    copy().map_err(|error| {
        Failure::about(format!("copying standard input to {}", path.display()), error)
    })
}
