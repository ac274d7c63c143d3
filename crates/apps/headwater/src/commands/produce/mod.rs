//! `headwater produce TOPIC`: each line of standard input is a record.

use std::cell::RefCell;
use std::io::{self, BufRead as _, BufReader, IsTerminal as _};
use std::process::ExitCode;
use std::rc::Rc;

use headwater_client::{Error, Producer, Record};

use crate::failure::Failure;
use crate::remote::servers::{ServerOption, ask};

/// Arguments of `produce`.
#[derive(Debug, clap::Args)]
pub struct ProduceArguments {
    #[command(flatten)]
    pub server: ServerOption,
    /// The topic.
    pub topic: String,
    /// What divides a line into a key and a value.
    #[arg(long, value_name = "TEXT")]
    pub key_separator: Option<String>,
}

/// How much is read at once, and so written together.
const BUFFER_BYTES: usize = 1 << 20;

/// Runs the command. All that was read is written before more is waited for, so Ctrl-C loses no line.
pub fn run(arguments: &ProduceArguments) -> Result<ExitCode, Failure> {
    ask(&arguments.server, async |runtime, given| {
        let producer = Producer::from_properties(&runtime, &given)?;
        if io::stdin().is_terminal() {
            eprintln!("Each line is a record. Ctrl-D ends.");
        }
        let mut input = BufReader::with_capacity(BUFFER_BYTES, io::stdin().lock());
        let failures = Rc::new(RefCell::new(Vec::new()));
        let (mut line, mut lines) = (Vec::new(), 0_u64);
        while input.read_until(b'\n', &mut line).map_err(|error| Failure::about("standard input", error))? > 0
        {
            lines += 1;
            let record = record(arguments, if lines == 1 { without_mark(&line)? } else { &line });
            let kept = failures.clone();
            let settled = move |outcome: Result<_, Error>| kept.borrow_mut().extend(outcome.err());
            producer.send_with(record, settled).await?;
            line.clear();
            if !input.buffer().contains(&b'\n') {
                producer.flush().await;
                check(&failures.borrow(), lines)?;
            }
        }
        producer.close().await;
        check(&failures.borrow(), lines)?;
        Ok(ExitCode::SUCCESS)
    })
}

/// The record of a line, whose bytes stay as they are.
fn record(arguments: &ProduceArguments, line: &[u8]) -> Record {
    let line = line.strip_suffix(b"\n").unwrap_or(line);
    let line = line.strip_suffix(b"\r").unwrap_or(line);
    let separator = arguments.key_separator.as_deref().unwrap_or_default().as_bytes();
    let at = match separator {
        [] => None,
        separator => line.windows(separator.len()).position(|window| window == separator),
    };
    match at {
        Some(at) => Record::new(&arguments.topic, &line[at + separator.len()..]).with_key(&line[..at]),
        None => Record::new(&arguments.topic, line),
    }
}

/// Editors and spreadsheets begin a text with a mark that belongs to no line.
fn without_mark(line: &[u8]) -> Result<&[u8], Failure> {
    match line {
        [0xFF, 0xFE, ..] | [0xFE, 0xFF, ..] => Err(Failure(
            "standard input is UTF-16, and lines are read as UTF-8: `iconv -f UTF-16 -t UTF-8` converts them"
                .to_owned(),
        )),
        _ => Ok(line.strip_prefix(b"\xEF\xBB\xBF").unwrap_or(line)),
    }
}

/// The first failure stands for all.
fn check(failures: &[Error], lines: u64) -> Result<(), Failure> {
    match failures {
        [] => Ok(()),
        [first, ..] => {
            Err(Failure(format!("{first:#}\n{} of {lines} lines were not written.", failures.len())))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_a_line_is() {
        let arguments = |separator: Option<&str>| ProduceArguments {
            server: ServerOption { server: None, command_config: None },
            topic: "t".to_owned(),
            key_separator: separator.map(str::to_owned),
        };
        let parts = |separator, line: &[u8]| {
            let record = record(&arguments(separator), line);
            (record.key, record.value.expect("a value"))
        };
        assert_eq!(parts(None, b"caf\xe9=1\r\n"), (None, b"caf\xe9=1".to_vec()));
        assert_eq!(parts(Some("=>"), b"a=>b=>c\n"), (Some(b"a".to_vec()), b"b=>c".to_vec()));
        assert_eq!(parts(Some("=>"), b"a"), (None, b"a".to_vec()));
        assert_eq!(parts(Some(""), b"\n"), (None, Vec::new()));
    }

    #[test]
    fn a_mark_belongs_to_no_line() {
        assert_eq!(without_mark(b"\xEF\xBB\xBFid\n").expect("UTF-8"), b"id\n");
        assert_eq!(without_mark(b"id\n").expect("UTF-8"), b"id\n");
        assert!(without_mark(b"\xFF\xFEi\0").expect_err("UTF-16").0.contains("iconv"));
    }
}
