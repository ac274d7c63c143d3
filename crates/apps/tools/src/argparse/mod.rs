//! An option parser compatible with argparse4j 0.7, which Kafka's tools with subcommands use.
//!
//! The parser matches all visible behaviour of argparse4j: the accepted syntax (`--name value`,
//! `--name=value`, unambiguous prefixes of options and commands, combined short options, argument
//! files), the precedence of errors, the justified layout of help pages, and the suggestions for an
//! unknown option.
//!
//! A tool declares its arguments with [`Parser`] and [`option`], and reads [`Values`]. The tool
//! chooses the exit code for a usage error or a help page ([`Halt`]).

mod argument;
mod halt;
mod help;
mod parse;
mod parser;
mod positional;
mod values;
mod width;
mod wrap;

pub use argument::{Argument, Count, Kind, option, positional};
pub use halt::{Halt, Reason};
pub(crate) use halt::{TOO_FAR, distance};
pub use parse::parse;
pub use parser::{Group, Parser};
pub use values::{Value, Values};
