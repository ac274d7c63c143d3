//! Functions of strings; some also take bytes. These bodies are ksqlDB's, in which positions and
//! lengths count UTF-16 units. `expr/standard.rs` lists the functions that PostgreSQL's replace.

use super::{check_size, integer, integer_or, text};
use crate::builtins::Body::{Plain, Prepared};
use crate::builtins::{Bound, Call, Function};
use crate::error::ValueError;
use crate::limits::MAX_ELEMENTS;
use crate::value::{Outcome, Value};

const OF_TEXT: &[&str] = &["(text STRING) STRING"];
const PADDING: &[&str] = &[
    "(text STRING, length INT, padding STRING) STRING",
    "(bytes BYTES, length INT, padding BYTES) BYTES",
];
const MASKING: &[&str] = &[
    "(text STRING, count INT) STRING",
    "(text STRING, count INT, upper STRING, lower STRING, digit STRING, other STRING) STRING",
];

#[rustfmt::skip]
pub(super) const ROWS: &[Function] = &[
    Function::new("CHR", &["(code INT) STRING", "(escapes STRING) STRING"], "The character of a code point, or of UTF-16 escapes such as '\\u00e9'.",
        ("CHR(233)", "é"), Plain(chr)),
    Function::new("CONCAT", &["(parts STRING...) STRING", "(parts BYTES...) BYTES"], "Joins its arguments, and skips those that are NULL.",
        ("CONCAT('a', NULL, 'b')", "ab"), Prepared(|call| concat(call, false))).taking_nulls(),
    Function::new("CONCAT_WS", &["(separator STRING, parts STRING...) STRING", "(separator BYTES, parts BYTES...) BYTES"],
        "Joins the parts that are not NULL, with a separator between them.",
        ("CONCAT_WS('-', 'a', NULL, 'b')", "a-b"), Prepared(|call| concat(call, true))).taking_nulls(),
    Function::new("ELT", &["(position INT, choices STRING...) STRING"], "The choice at a position from 1, or NULL.",
        ("ELT(2, 'a', 'b')", "b"), Plain(elt)).taking_nulls(),
    Function::new("FIELD", &["(text STRING, choices STRING...) INT"], "The position of a text among the choices from 1, or 0.",
        ("FIELD('b', 'a', 'b')", "2"), Plain(field)).taking_nulls(),
    Function::new("INITCAP", OF_TEXT, "Each word with its first letter in upper case and the others in lower case.",
        ("INITCAP('new YORK')", "New York"), Plain(initcap)),
    Function::new("INSTR",
        &["(text STRING, part STRING) INT", "(text STRING, part STRING, start INT) INT", "(text STRING, part STRING, start INT, occurrence INT) INT"],
        "The position of a part from 1, or 0. A negative start searches backward from the end.",
        ("INSTR('banana', 'an', -1, 2)", "2"), Plain(|args| instr(args, char::len_utf16))).taking_nulls(),
    Function::new("LCASE", OF_TEXT, "The text in lower case.", ("LCASE('ÀB')", "àb"), Plain(|args| Ok(text(args, 0).to_lowercase().into()))),
    Function::new("LEFT", &["(text STRING, count INT) STRING"], "The first characters. A negative count leaves out that many last ones.",
        ("LEFT('hello', -2)", "hel"), Plain(|args| Ok(text_end(args, true)))),
    Function::new("LEN", &["(text STRING) INT", "(bytes BYTES) INT"], "The number of characters, or of bytes.", ("LEN('né😀')", "3"), Plain(len)),
    Function::new("LPAD", PADDING, "Pads on the left up to a length. A longer value is cut at its end.", ("LPAD('7', 4, 'ab')", "aba7"), Plain(|args| pad(args, true))),
    Function::new("MASK", &["(text STRING) STRING", "(text STRING, upper STRING, lower STRING, digit STRING, other STRING) STRING"],
        "Replaces upper-case letters with X, lower-case ones with x, digits with n and all else with -, or with the given characters. NULL leaves that kind unchanged.",
        ("MASK('Ab 12')", "Xx-nn"), Plain(|args| mask(args, 1, |_, length| 0..length))).taking_nulls(),
    Function::new("MASK_KEEP_LEFT", MASKING, "As MASK, except for the first characters.",
        ("MASK_KEEP_LEFT('Ab 12', 1)", "Ax-nn"), Plain(|args| mask(args, 2, |count, length| count..length))).taking_nulls(),
    Function::new("MASK_KEEP_RIGHT", MASKING, "As MASK, except for the last characters.",
        ("MASK_KEEP_RIGHT('Ab 12', 1)", "Xx-n2"), Plain(|args| mask(args, 2, |count, length| 0..length - count))).taking_nulls(),
    Function::new("MASK_LEFT", MASKING, "As MASK, for the first characters only.",
        ("MASK_LEFT('Ab 12', 3, '*', '*', '*', NULL)", "** 12"), Plain(|args| mask(args, 2, |count, _| 0..count))).taking_nulls(),
    Function::new("MASK_RIGHT", MASKING, "As MASK, for the last characters only.",
        ("MASK_RIGHT('Ab 12', 1)", "Ab 1n"), Plain(|args| mask(args, 2, |count, length| length - count..length))).taking_nulls(),
    Function::new("REPLACE", &["(text STRING, old STRING, new STRING) STRING"], "Replaces every occurrence of a part.",
        ("REPLACE('a-b-c', '-', '')", "abc"), Plain(replace)),
    Function::new("RIGHT", &["(text STRING, count INT) STRING"], "The last characters. A negative count leaves out that many first ones.",
        ("RIGHT('hello', 2)", "lo"), Plain(|args| Ok(text_end(args, false)))),
    Function::new("RPAD", PADDING, "Pads on the right up to a length. A longer value is cut at its end.", ("RPAD('7', 4, 'ab')", "7aba"), Plain(|args| pad(args, false))),
    Function::new("SPLIT", &["(text STRING, delimiter STRING) ARRAY<STRING>", "(bytes BYTES, delimiter BYTES) ARRAY<BYTES>"],
        "The parts between delimiters, empty ones included. An empty delimiter gives single characters or bytes.",
        ("SPLIT('a,,b', ',')", "[a, , b]"), Plain(split)),
    Function::new("SPLIT_PART", &["(text STRING, delimiter STRING, position INT) STRING"],
        "One of the parts between delimiters, counted from 1, or from -1 at the end. A missing part is empty.",
        ("SPLIT_PART('ann@example', '@', 2)", "example"), Plain(split_part)),
    Function::new("SPLIT_TO_MAP", &["(text STRING, entry_delimiter STRING, key_delimiter STRING) MAP<STRING, STRING>"],
        "The keys and values of a text. An entry without a value is skipped.", ("SPLIT_TO_MAP('a=1;b;c=3', ';', '=')", "{a=1, c=3}"), Plain(split_to_map)),
    Function::new("STARTS_WITH", &["(text STRING, prefix STRING) BOOLEAN"], "Whether a text begins with another.",
        ("STARTS_WITH('hello', 'he')", "true"), Plain(starts_with)),
    Function::new("SUBSTRING",
        &["(text STRING, start INT) STRING", "(text STRING, start INT, length INT) STRING", "(bytes BYTES, start INT) BYTES", "(bytes BYTES, start INT, length INT) BYTES"],
        "The part from a position, which counts from 1. RIGHT gives the last characters.", ("SUBSTRING('hello', 2, 3)", "ell"), Plain(substring)),
    Function::new("TRIM", OF_TEXT, "The text without the spaces at its ends.", ("TRIM('  a b ')", "a b"),
        Plain(|args| Ok(text(args, 0).trim_matches(|it| it <= ' ').into()))),
    Function::new("UCASE", OF_TEXT, "The text in upper case.", ("UCASE('àb')", "ÀB"), Plain(|args| Ok(text(args, 0).to_uppercase().into()))),
];

fn units(text: &str) -> Vec<u16> {
    text.encode_utf16().collect()
}

/// Builds a string from UTF-16 code units. An unpaired surrogate becomes `?`, as in Java's
/// encoders.
fn from_units(units: &[u16]) -> Value {
    char::decode_utf16(units.iter().copied()).map(|it| it.unwrap_or('?')).collect::<String>().into()
}

fn bytes_of(value: &Value) -> Option<&[u8]> {
    value.as_bytes().or(value.as_str().map(str::as_bytes))
}

fn chr(args: &[Value]) -> Outcome {
    let Some(escapes) = args[0].as_str() else {
        return Ok(u32::try_from(integer(args, 0))
            .ok()
            .and_then(char::from_u32)
            .map(String::from)
            .into());
    };
    let Some(escapes) = escapes.strip_prefix("\\u").filter(|rest| rest.len() >= 4) else {
        return Ok(Value::Null);
    };
    let mut decoded = Vec::new();
    for piece in escapes.split("\\u") {
        let unit = piece
            .split_at_checked(4)
            .and_then(|(digits, rest)| Some((u16::from_str_radix(digits, 16).ok()?, rest)));
        let (unit, rest) =
            unit.ok_or_else(|| ValueError::argument("\\u needs four hexadecimal digits."))?;
        decoded.extend([unit].into_iter().chain(rest.encode_utf16()));
    }
    Ok(from_units(&decoded))
}

fn concat(call: &Call<'_>, has_separator: bool) -> Result<Bound, ValueError> {
    if call.types.len() <= usize::from(has_separator) {
        return Err(ValueError::argument("There is nothing to join."));
    }
    let is_text = *call.result == crate::types::Type::String;
    Ok(Box::new(move |args| {
        let separator = if has_separator { bytes_of(&args[0]) } else { Some(&[][..]) };
        let Some(separator) = separator else { return Ok(Value::Null) };
        let parts: Vec<&[u8]> =
            args[usize::from(has_separator)..].iter().filter_map(bytes_of).collect();
        check_size(parts.iter().map(|part| part.len() + separator.len()).sum())?;
        let joined = parts.join(separator);
        Ok(if is_text { String::from_utf8_lossy(&joined).as_ref().into() } else { joined.into() })
    }))
}

fn elt(args: &[Value]) -> Outcome {
    let position = usize::try_from(integer(args, 0)).ok().filter(|position| *position > 0);
    Ok(position.and_then(|position| args.get(position)).cloned().unwrap_or_default())
}

fn field(args: &[Value]) -> Outcome {
    let index = args[1..].iter().position(|choice| !choice.is_null() && *choice == args[0]);
    Ok(index.map_or(0, |index| index as i32 + 1).into())
}

fn initcap(args: &[Value]) -> Outcome {
    let is_space = |it: char| it.is_ascii_whitespace() || it == '\u{b}';
    let mut result = String::new();
    for word in text(args, 0).trim_start_matches(is_space).to_lowercase().split_inclusive(is_space)
    {
        let mut letters = word.chars();
        result.extend(letters.next().into_iter().flat_map(char::to_uppercase).chain(letters));
    }
    Ok(result.into())
}

/// `width` gives the number of positions that a character takes.
pub(crate) fn instr(args: &[Value], width: fn(char) -> usize) -> Outcome {
    let count = |text: &str| text.chars().map(width).sum::<usize>() as i64;
    let (Some(whole), Some(part)) = (args[0].as_str(), args[1].as_str()) else {
        return Ok(0.into());
    };
    if args.iter().any(Value::is_null) {
        return Ok(Value::Null);
    }

    let (start, occurrence) = (integer_or(args, 2, 1), integer_or(args, 3, 1));
    let (length, part_length) = (count(whole), count(part));
    if start == 0 || start.abs() > length || occurrence < 1 {
        return Ok(0.into());
    }

    let oriented =
        |text: &str| if start < 0 { text.chars().rev().collect() } else { text.to_owned() };
    let (whole, part) = (oriented(whole), oriented(part));

    // Occurrences of the substring may overlap. `position` is the start of `rest`, from 0.
    let mut rest = whole.as_str();
    let mut position = 0;
    let mut found = 0;
    while let Some(at) = rest.find(&part) {
        position += count(&rest[..at]);
        found += i64::from(position >= start.abs() - 1);
        if found == occurrence {
            return Ok(((if start < 0 { length - position - part_length } else { position } + 1)
                as i32)
                .into());
        }
        let Some(first) = rest[at..].chars().next() else { break };
        (rest, position) = (&rest[at + first.len_utf8()..], position + width(first) as i64);
    }

    Ok(0.into())
}

fn len(args: &[Value]) -> Outcome {
    Ok((args[0].as_bytes().map_or_else(|| text(args, 0).encode_utf16().count(), <[u8]>::len)
        as i32)
        .into())
}

fn pad(args: &[Value], is_left: bool) -> Outcome {
    fn padded<T: Copy>(value: &[T], length: usize, padding: &[T], is_left: bool) -> Vec<T> {
        let filling = padding.iter().cycle().take(length.saturating_sub(value.len()));
        let value = value.iter().take(length);
        if is_left {
            filling.chain(value).copied().collect()
        } else {
            value.chain(filling).copied().collect()
        }
    }
    let padding = bytes_of(&args[2]).unwrap_or_default();
    let Some(length) = usize::try_from(integer(args, 1)).ok().filter(|_| !padding.is_empty())
    else {
        return Ok(Value::Null);
    };
    check_size(length)?;
    Ok(match args[0].as_bytes() {
        Some(bytes) => padded(bytes, length, padding, is_left).into(),
        None => from_units(&padded(&units(text(args, 0)), length, &units(text(args, 2)), is_left)),
    })
}

/// Implements the MASK functions. `select` computes the masked range from the count argument and
/// the number of characters. The optional replacement arguments start at `first_mask`.
fn mask(
    args: &[Value],
    first_mask: usize,
    select: fn(usize, usize) -> std::ops::Range<usize>,
) -> Outcome {
    if args[..first_mask].iter().any(Value::is_null) {
        return Ok(Value::Null);
    }

    let mut masks = ['X', 'x', 'n', '-'].map(Some);
    for (mask, given) in masks.iter_mut().zip(&args[first_mask..]) {
        *mask = given
            .as_str()
            .map(str::parse)
            .transpose()
            .map_err(|_| ValueError::argument("A mask is one character."))?;
    }

    let count = if first_mask == 2 { integer(args, 1) } else { 0 };
    let count = usize::try_from(count)
        .map_err(|_| ValueError::argument("The number of characters cannot be negative."))?;
    let length = text(args, 0).chars().count();
    let range = select(count.min(length), length);

    let masked = |(index, it): (usize, char)| {
        let kind = [it.is_uppercase(), it.is_lowercase(), it.is_numeric()]
            .iter()
            .position(|is| *is)
            .unwrap_or(3);
        masks[kind].filter(|_| range.contains(&index)).unwrap_or(it)
    };
    Ok(text(args, 0).chars().enumerate().map(masked).collect::<String>().into())
}

fn replace(args: &[Value]) -> Outcome {
    let [whole, old, new] = std::array::from_fn(|index| text(args, index));
    check_size(
        whole.len()
            + whole.matches(old).count().saturating_mul(new.len().saturating_sub(old.len())),
    )?;
    Ok(whole.replace(old, new).into())
}

/// Collects items into an array value, and fails if there are more than [`MAX_ELEMENTS`].
pub(super) fn bounded_array<T: Into<Value>>(items: impl Iterator<Item = T>) -> Outcome {
    let items: Vec<Value> = items.take(MAX_ELEMENTS + 1).map(Into::into).collect();
    match items.len() <= MAX_ELEMENTS {
        true => Ok(items.into()),
        false => Err(ValueError::limit(format!(
            "The result would have more than {MAX_ELEMENTS} elements."
        ))),
    }
}

fn split(args: &[Value]) -> Outcome {
    match (&args[0], &args[1]) {
        (whole, _) if bytes_of(whole) == Some(&[]) => Ok(Value::array([whole.clone()])),
        (Value::Bytes(whole), Value::Bytes(delimiter)) if delimiter.is_empty() => {
            bounded_array(whole.chunks(1))
        }
        (Value::Bytes(whole), Value::Bytes(delimiter)) => {
            let mut rest = Some(&whole[..]);
            bounded_array(std::iter::from_fn(|| {
                let bytes = rest?;
                let at = bytes.windows(delimiter.len()).position(|window| window == &delimiter[..]);
                rest = at.map(|at| &bytes[at + delimiter.len()..]);
                Some(&bytes[..at.unwrap_or(bytes.len())])
            }))
        }
        _ if text(args, 1).is_empty() => bounded_array(text(args, 0).chars().map(String::from)),
        _ => bounded_array(text(args, 0).split(text(args, 1))),
    }
}

fn split_to_map(args: &[Value]) -> Outcome {
    let [whole, between_entries, after_key] = std::array::from_fn(|index| text(args, index));
    if between_entries.is_empty() || after_key.is_empty() || between_entries == after_key {
        return Ok(Value::Null);
    }
    Ok(Value::map(whole.split(between_entries).filter_map(|entry| {
        let mut parts = entry.split(after_key);
        Some((parts.next()?.into(), parts.next()?.into()))
    })))
}

fn substring(args: &[Value]) -> Outcome {
    let range = |length: usize| {
        let length = length as i64;
        let position = integer(args, 1);
        let start = (if position < 0 { length + position } else { position - 1 }).clamp(0, length);
        start as usize..(start + integer_or(args, 2, length)).clamp(start, length) as usize
    };
    Ok(match (args[0].as_bytes(), text(args, 0)) {
        (Some(bytes), _) => bytes[range(bytes.len())].into(),
        (None, text) if text.is_ascii() => text[range(text.len())].into(),
        (None, text) => {
            let units = units(text);
            from_units(&units[range(units.len())])
        }
    })
}

/// LEFT or RIGHT. As in PostgreSQL, they count code points.
pub(crate) fn text_end(args: &[Value], is_left: bool) -> Value {
    let whole = text(args, 0);
    let (length, count) = (whole.chars().count() as i64, integer(args, 1));
    let split = match (is_left, count) {
        (true, ..0) => length + count,
        (true, _) => count,
        // In PostgreSQL the negation of the lowest integer wraps around.
        (false, ..0) => (count as i32).wrapping_neg().into(),
        (false, _) => length - count,
    };
    let index = whole.char_indices().nth(split.max(0) as usize).map_or(whole.len(), |it| it.0);
    if is_left { &whole[..index] } else { &whole[index..] }.into()
}

pub(crate) fn starts_with(args: &[Value]) -> Outcome {
    Ok(text(args, 0).starts_with(text(args, 1)).into())
}

pub(crate) fn split_part(args: &[Value]) -> Outcome {
    let (whole, delimiter) = (text(args, 0), text(args, 1));
    let parts = || whole.splitn(if delimiter.is_empty() { 1 } else { usize::MAX }, delimiter);
    let index = match integer(args, 2) {
        0 => return Err(ValueError::argument("The position of a part must not be zero.")),
        position @ 1.. => position - 1,
        position => parts().count() as i64 + position,
    };
    Ok(usize::try_from(index).ok().and_then(|index| parts().nth(index)).unwrap_or_default().into())
}
