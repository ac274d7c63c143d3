//! PostgreSQL's string functions, as in the locale C.UTF-8. Positions count characters from 1.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use md5::{Digest as _, Md5};

use super::{integer, string};
use crate::error::ValueError;
use crate::expr::operators;
use crate::limits::MAX_VALUE_BYTES;
use crate::types::Type;
use crate::value::{Outcome, Value};

pub(super) fn check_size(bytes: usize) -> Result<(), ValueError> {
    if bytes > MAX_VALUE_BYTES {
        let message = format!("The string would be longer than {MAX_VALUE_BYTES} bytes.");
        return Err(ValueError::limit(message));
    }
    Ok(())
}

/// Joins the values that are not NULL.
pub(super) fn join(values: &[Value], separator: &str) -> Outcome {
    let parts: Vec<&str> = values.iter().filter_map(Value::as_str).collect();
    check_size(parts.iter().map(|part| part.len() + separator.len()).sum())?;
    Ok(parts.join(separator).into())
}

/// `||` of texts, or of bytes.
pub(super) fn concatenate(args: &[Value], ty: &Type) -> Outcome {
    if *ty != Type::Bytes {
        return join(args, "");
    }
    let parts = Vec::from_iter(args.iter().filter_map(Value::as_bytes));
    check_size(parts.iter().map(|part| part.len()).sum())?;
    Ok(parts.concat().into())
}

pub(super) fn concat_ws(args: &[Value], _: &Type) -> Outcome {
    args[0].as_str().map_or(Ok(Value::Null), |separator| join(&args[1..], separator))
}

pub(super) fn like(args: &[Value], _: &Type) -> Outcome {
    let pattern = string(&args[1]);
    if (pattern.len() - pattern.trim_end_matches('\\').len()) % 2 == 1 {
        return Err(ValueError::argument("A pattern must not end with the escape character."));
    }
    Ok(operators::like(string(&args[0]), pattern, Some('\\')).into())
}

fn to_lower(letter: char) -> char {
    letter.to_lowercase().next().unwrap_or(letter)
}

/// Unicode's simple case mapping, which never turns one letter into several.
fn to_upper(letter: char) -> char {
    let shifted = |by: u32| char::from_u32(u32::from(letter) + by);
    let upper = match letter {
        'ᾀ'..='ᾇ' | 'ᾐ'..='ᾗ' | 'ᾠ'..='ᾧ' => shifted(8),
        'ᾳ' | 'ῃ' | 'ῳ' => shifted(9),
        _ if letter.to_uppercase().len() > 1 => None,
        _ => letter.to_uppercase().next(),
    };
    upper.unwrap_or(letter)
}

pub(super) fn lower(args: &[Value], _: &Type) -> Outcome {
    Ok(String::from_iter(string(&args[0]).chars().map(to_lower)).into())
}

pub(super) fn upper(args: &[Value], _: &Type) -> Outcome {
    Ok(String::from_iter(string(&args[0]).chars().map(to_upper)).into())
}

/// LOWER or UPPER with the rules of a collation, which the second argument names.
pub(super) fn convert_case(args: &[Value], is_upper: bool) -> Outcome {
    let text = string(&args[0]);
    Ok(Value::from(match (string(&args[1]), is_upper) {
        ("ASCII", true) => text.to_ascii_uppercase(),
        ("ASCII", false) => text.to_ascii_lowercase(),
        ("TURKISH", true) => text.replace('i', "İ").to_uppercase(),
        ("TURKISH", false) => text.replace('İ', "i").replace('I', "ı").to_lowercase(),
        (_, true) => text.to_uppercase(),
        (_, false) => text.to_lowercase(),
    }))
}

pub(super) fn initcap(args: &[Value], _: &Type) -> Outcome {
    let mut result = String::new();
    for letter in string(&args[0]).chars() {
        let is_in_word = result.ends_with(|it: char| it.is_alphabetic() || it.is_ascii_digit());
        result.push(if is_in_word { to_lower(letter) } else { to_upper(letter) });
    }
    Ok(result.into())
}

fn count(text: &str) -> i64 {
    text.chars().count() as i64
}

pub(super) fn length(args: &[Value], ty: &Type) -> Outcome {
    match &args[0] {
        Value::Bytes(_) => octet_length(args, ty),
        text => Ok(Value::Integer(count(string(text)) as i32)),
    }
}

pub(super) fn octet_length(args: &[Value], _: &Type) -> Outcome {
    Ok(Value::Integer(match &args[0] {
        Value::Bytes(bytes) => bytes.len() as i32,
        text => string(text).len() as i32,
    }))
}

pub(super) fn md5(args: &[Value], _: &Type) -> Outcome {
    Ok(format!("{:032x}", u128::from_be_bytes(Md5::digest(string(&args[0])).into())).into())
}

pub(super) fn trim(args: &[Value], at_start: bool, at_end: bool) -> Outcome {
    let characters = args.get(1).map_or(" ", string);
    let text = string(&args[0]).trim_start_matches(|it| at_start && characters.contains(it));
    Ok(text.trim_end_matches(|it| at_end && characters.contains(it)).into())
}

/// The characters whose index from 0 is in `start..end`.
fn slice(text: &str, start: i64, end: i64) -> String {
    text.chars().take(end.max(0) as usize).skip(start.max(0) as usize).collect()
}

pub(super) fn pad(args: &[Value], at_start: bool) -> Outcome {
    let width = integer(&args[1]).max(0);
    let text = slice(string(&args[0]), 0, width);
    let filler = args.get(2).map_or(" ", string);
    let missing = if filler.is_empty() { 0 } else { (width - count(&text)) as usize };
    check_size(missing)?;

    let padding: String = filler.chars().cycle().take(missing).collect();
    Ok(if at_start { padding + &text } else { text + &padding }.into())
}

pub(super) fn substr(args: &[Value], _: &Type) -> Outcome {
    let start = integer(&args[1]) - 1;
    let end = args.get(2).map_or(i64::MAX, |length| start + integer(length));
    if end < start {
        return Err(ValueError::argument("The length of a substring must not be negative."));
    }
    Ok(slice(string(&args[0]), start, end).into())
}

pub(super) fn strpos(args: &[Value], _: &Type) -> Outcome {
    let text = string(&args[0]);
    Ok(text.find(string(&args[1])).map_or(0, |at| count(&text[..at]) as i32 + 1).into())
}

pub(super) fn replace(args: &[Value], _: &Type) -> Outcome {
    let [text, old, new] = [0, 1, 2].map(|index| string(&args[index]));
    if old.is_empty() {
        return Ok(args[0].clone());
    }
    check_size(text.matches(old).count() * new.len())?;
    Ok(text.replace(old, new).into())
}

pub(super) fn reverse(args: &[Value], _: &Type) -> Outcome {
    Ok(String::from_iter(string(&args[0]).chars().rev()).into())
}

pub(super) fn repeat(args: &[Value], _: &Type) -> Outcome {
    let (text, count) = (string(&args[0]), integer(&args[1]).max(0) as usize);
    check_size(text.len().saturating_mul(count))?;
    Ok(text.repeat(count).into())
}

pub(super) fn translate(args: &[Value], _: &Type) -> Outcome {
    let [text, from, to] = [0, 1, 2].map(|index| string(&args[index]));
    let translated = |letter| match from.chars().position(|it| it == letter) {
        Some(index) => to.chars().nth(index),
        None => Some(letter),
    };
    Ok(String::from_iter(text.chars().filter_map(translated)).into())
}

pub(super) fn ascii(args: &[Value], _: &Type) -> Outcome {
    Ok(string(&args[0]).chars().next().map_or(0, |first| first as i32).into())
}

pub(super) fn chr(args: &[Value], _: &Type) -> Outcome {
    let letter = char::from_u32(integer(&args[0]) as u32).filter(|it| *it != '\0');
    let letter = letter.ok_or_else(|| ValueError::argument("No character has this code."))?;
    Ok(letter.to_string().into())
}

/// The text in which PostgreSQL prints a UUID, and in which one is captured. It also reads one in
/// braces, and with a hyphen after any group of four digits.
pub(super) fn uuid(text: &str) -> Outcome {
    let text = text.strip_prefix('{').and_then(|it| it.strip_suffix('}')).unwrap_or(text);
    let has_groups = text.split('-').all(|it| !it.is_empty() && it.len().is_multiple_of(4));

    let digits = text.replace('-', "").to_ascii_lowercase();
    if !has_groups || digits.len() != 32 || !digits.bytes().all(|it| it.is_ascii_hexdigit()) {
        return Err(ValueError::mismatch("The text is no UUID."));
    }
    Ok([0..8, 8..12, 12..16, 16..20, 20..32].map(|group| &digits[group]).join("-").into())
}

/// Bytes as `hex`, or as `base64` in lines of 76 characters.
pub(super) fn encode(args: &[Value], _: &Type) -> Outcome {
    const BYTES_PER_LINE: usize = 57;
    let bytes = args[0].as_bytes().expect("the planner has checked the argument's type");

    let text = match string(&args[1]).to_ascii_lowercase().as_str() {
        "hex" => data_encoding::HEXLOWER.encode(bytes),
        "base64" => String::from_iter(bytes.chunks(BYTES_PER_LINE).map(|line| {
            STANDARD.encode(line) + if line.len() == BYTES_PER_LINE { "\n" } else { "" }
        })),
        other => return Err(super::unsupported("encoding", other)),
    };
    join(&[text.into()], "")
}

/// The text of a row, from the texts of its fields. NULL is an empty field.
pub(super) fn of_row(args: &[Value], _: &Type) -> Outcome {
    let needs_quotes = |letter: char| "\"\\(), \t\n\r\x0b\x0c".contains(letter);
    let field = |value: &Value| match value.as_str() {
        Some(text) if text.is_empty() || text.contains(needs_quotes) => {
            Value::from(format!("\"{}\"", text.replace('\\', "\\\\").replace('"', "\"\"")))
        }
        text => text.unwrap_or_default().into(),
    };

    let fields = join(&Vec::from_iter(args.iter().map(field)), ",")?;
    join(&["(".into(), fields, ")".into()], "")
}

/// The cast of an INET or a CIDR to text.
pub(super) fn address(args: &[Value], _: &Type) -> Outcome {
    let address = string(&args[0]);
    if address.contains('/') {
        return Ok(args[0].clone());
    }
    Ok(format!("{address}/{}", if address.contains(':') { 128 } else { 32 }).into())
}
