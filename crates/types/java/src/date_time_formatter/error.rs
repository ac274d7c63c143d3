//! The errors of compiling a `DateTimeFormatter` pattern, and of formatting and parsing with it.

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error("The date pattern '{pattern}' is invalid: {cause}.")]
    Pattern { pattern: String, cause: PatternError },
    #[error("'{text}' does not fit the pattern '{pattern}': {cause}.")]
    Parse { text: String, pattern: String, cause: ParseError },
    #[error("The value has nothing for the letter {letter} of the pattern '{pattern}'.")]
    UnsupportedField { letter: char, pattern: String },
    #[error("'{0}' is not a time zone, such as 'Europe/Berlin' or '+02:00'.")]
    UnknownZone(String),
    #[error(transparent)]
    OutOfRange(#[from] OutOfRange),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PatternError {
    #[error("too many nested sections")]
    TooDeep,
    #[error("{0} has to be in single quotes")]
    ReservedCharacter(char),
    #[error("a quote is not closed")]
    UnclosedQuote,
    #[error("{0} is not a pattern letter; put text in single quotes")]
    UnknownLetter(char),
    #[error("{letter} cannot be repeated {count} times")]
    LetterCount { letter: char, count: usize },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ParseError {
    #[error("it differs near character {position}")]
    Mismatch { position: usize },
    #[error("the year has no day 366")]
    NoLeapYear,
    #[error("the day of the week is not that of the date")]
    WrongWeekday,
    #[error("the time is after 24:00")]
    AfterMidnight,
    #[error("a time has no date")]
    UnexpectedDate,
    #[error("a date has no time of day")]
    UnexpectedTime,
    #[error("the hour, or AM or PM, is missing")]
    IncompleteTime,
    #[error("the year, the month or the day is missing")]
    IncompleteDate,
    #[error(transparent)]
    OutOfRange(#[from] OutOfRange),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the date is outside the years -9999 to 9999")]
pub struct OutOfRange;
