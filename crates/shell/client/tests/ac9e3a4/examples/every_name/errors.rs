//! Errors.

use std::fmt::{Debug, Display};

use headwater_client::{Error, ErrorCode, ErrorKind, Result};

fn name(kind: ErrorKind) -> &'static str {
    match kind {
        ErrorKind::Api(ErrorCode::None) => "none",
        ErrorKind::Api(_) => "api",
        ErrorKind::Disconnected => "disconnected",
        ErrorKind::Timeout => "timeout",
        ErrorKind::UnsupportedVersion => "version",
        ErrorKind::Protocol => "protocol",
        ErrorKind::Config => "config",
        ErrorKind::RecordTooLarge => "large",
        ErrorKind::Serialization => "serialization",
        ErrorKind::Closed => "closed",
        ErrorKind::IllegalState => "state",
        ErrorKind::NoOffset => "offset",
        ErrorKind::CorruptRecord => "corrupt",
    }
}

pub fn check() {
    has! {
        ErrorKind: Clone, Copy, Debug, Eq, Send, Sync;
        Error: Clone, Debug, Eq, Display, std::error::Error, Send, Sync;
    }
    are! {
        fn(ErrorCode, Option<String>) -> Error = Error::api;
        fn(&Error) -> ErrorKind = Error::kind;
        fn(&Error) -> Option<ErrorCode> = Error::code;
        fn(&Error, ErrorCode) -> bool = Error::is;
        for<'a> fn(&'a Error) -> &'a str = Error::message;
        fn(&Error) -> bool = Error::retriable, Error::may_have_been_written;
    }
    let refused: Result<()> = Err(Error::new(ErrorKind::Config, "no"));
    let error = refused.expect_err("made so");
    assert_eq!(
        (name(error.kind()), error.to_string().as_str(), error.code()),
        ("config", "no", None)
    );
    assert!(!error.retriable() && !error.may_have_been_written());
    let api = Error::api(ErrorCode::NotLeaderOrFollower, None);
    assert!(api.is(ErrorCode::NotLeaderOrFollower) && api.retriable() && name(api.kind()) == "api");
}
