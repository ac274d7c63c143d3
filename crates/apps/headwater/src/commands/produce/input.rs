//! The standard input of `produce`.

use std::fs::File;
use std::io::{self, BufReader, IsTerminal as _, Read, Seek as _};
use std::os::fd::AsFd as _;
use std::os::unix::fs::OpenOptionsExt as _;
use std::time::UNIX_EPOCH;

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

/// Standard input, if it is a regular file and so can be read more than once.
pub fn regular_file() -> io::Result<Option<File>> {
    let file = File::from(io::stdin().as_fd().try_clone_to_owned()?);
    Ok(file.metadata()?.is_file().then_some(file))
}

/// Copies standard input to a temporary file that has no name, and so ends with the process.
pub fn spool() -> Result<File, Failure> {
    let nanoseconds = UNIX_EPOCH.elapsed().unwrap_or_default().as_nanos();
    let path = std::env::temp_dir().join(format!("headwater-{}-{nanoseconds}", std::process::id()));

    let copy = || {
        let mut file =
            File::options().read(true).write(true).create_new(true).mode(0o600).open(&path)?;
        std::fs::remove_file(&path)?;
        io::copy(&mut buffered(Stdin::open()), &mut file)?;
        file.rewind().map(|()| file)
    };
    copy().map_err(|error| {
        Failure::about(format!("copying standard input to {}", path.display()), error)
    })
}
