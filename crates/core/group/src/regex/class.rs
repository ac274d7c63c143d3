//! Character classes and numeric escapes.

use std::fmt::Write as _;

use super::SyntaxError;
use super::translate::{Cursor, literal};

const POSIX: [&str; 14] = [
    "alnum", "alpha", "ascii", "blank", "cntrl", "digit", "graph", "lower", "print", "punct",
    "space", "upper", "word", "xdigit",
];

/// General categories that RE2 knows.
const CATEGORIES: [&str; 37] = [
    "C", "Cc", "Cf", "Co", "Cs", "L", "Ll", "Lm", "Lo", "Lt", "Lu", "M", "Mc", "Me", "Mn", "N",
    "Nd", "Nl", "No", "P", "Pc", "Pd", "Pe", "Pf", "Pi", "Po", "Ps", "S", "Sc", "Sk", "Sm", "So",
    "Z", "Zl", "Zp", "Zs", "Any",
];

/// The expansion of `\d`, `\s`, `\w` and their negations, for use in brackets. They are ASCII-only
/// in RE2.
pub(super) fn perl_class(char: char) -> Option<&'static str> {
    Some(match char {
        'd' => "0-9",
        'D' => "[^0-9]",
        's' => r"\t\n\f\r\x20",
        'S' => r"[^\t\n\f\r\x20]",
        'w' => "0-9A-Za-z_",
        'W' => "[^0-9A-Za-z_]",
        _ => return None,
    })
}

/// Reads a character class after its opening bracket.
pub(super) fn class(cursor: &mut Cursor, out: &mut String) -> Result<(), SyntaxError> {
    out.push('[');
    if cursor.take("^") {
        out.push('^');
    }

    let mut first = true;
    loop {
        if cursor.peek().is_none() {
            return Err(SyntaxError::MissingBracket);
        }
        if !first && cursor.take("]") {
            out.push(']');
            return Ok(());
        }
        first = false;

        if posix_class(cursor, out)? {
            continue;
        }
        if cursor.take("\\") {
            match cursor.peek() {
                Some('p' | 'P') => {
                    unicode_class(cursor, out)?;
                    continue;
                }
                Some(char) if perl_class(char).is_some() => {
                    cursor.next();
                    out.push_str(perl_class(char).unwrap_or_default());
                    continue;
                }
                _ => {
                    let low = escape(cursor)?;
                    range(cursor, out, low)?;
                }
            }
        } else if let Some(low) = cursor.next() {
            range(cursor, out, low)?;
        }
    }
}

/// Parses a POSIX character class such as `[:alpha:]`. Returns false if none follows.
fn posix_class(cursor: &mut Cursor, out: &mut String) -> Result<bool, SyntaxError> {
    if !cursor.take("[:") {
        return Ok(false);
    }
    let Some(name) = cursor.take_until(":]") else {
        // Without a closing `:]`, the bracket and the colon are literals.
        literal(out, '[');
        range(cursor, out, ':')?;
        return Ok(true);
    };
    if !POSIX.contains(&name.strip_prefix('^').unwrap_or(&name)) {
        return Err(SyntaxError::Range);
    }
    write!(out, "[:{name}:]").expect("a string takes all");
    Ok(true)
}

/// Translates one item of a regex character class: the character `low`, or a range such as `a-z`
/// that starts with it.
fn range(cursor: &mut Cursor, out: &mut String, low: char) -> Result<(), SyntaxError> {
    literal(out, low);
    let dash = cursor.take("-");
    if dash && cursor.peek() == Some(']') {
        literal(out, '-');
    } else if dash {
        let high = match cursor.next() {
            None => return Err(SyntaxError::MissingBracket),
            Some('\\') => escape(cursor)?,
            Some(high) => high,
        };
        if high < low {
            return Err(SyntaxError::Range);
        }
        out.push('-');
        literal(out, high);
    }
    Ok(())
}

/// Translates a Unicode class escape, such as `\pL`, `\p{Greek}` or `\P{^Greek}`, whose backslash
/// has been consumed.
pub(super) fn unicode_class(cursor: &mut Cursor, out: &mut String) -> Result<(), SyntaxError> {
    let mut negative = cursor.next() == Some('P');
    let name = match cursor.next() {
        None => return Err(SyntaxError::Range),
        Some('{') => cursor.take_until("}").ok_or(SyntaxError::Range)?,
        Some(char) => char.to_string(),
    };

    let name = match name.strip_prefix('^') {
        Some(name) => {
            negative = !negative;
            name
        }
        None => &name,
    };

    let not = if negative { "^" } else { "" };
    if name == "Cs" {
        // Surrogates never occur in a string, so the class matches nothing, or everything if
        // negated.
        write!(out, r"[{}\x{{0}}-\x{{10FFFF}}]", if negative { "" } else { "^" })
            .expect("a string takes all");
    } else if CATEGORIES.contains(&name) {
        write!(out, r"[{not}\p{{{name}}}]").expect("a string takes all");
    } else if name.len() > 2
        && name.starts_with(|char: char| char.is_ascii_uppercase())
        && name.chars().all(|char| char.is_ascii_alphabetic() || char == '_')
    {
        write!(out, r"[{not}\p{{Script={name}}}]").expect("a string takes all");
    } else {
        return Err(SyntaxError::Range);
    }

    Ok(())
}

/// Decodes an escape sequence after its backslash.
pub(super) fn escape(cursor: &mut Cursor) -> Result<char, SyntaxError> {
    let char = cursor.next().ok_or(SyntaxError::TrailingBackslash)?;
    let octal = |cursor: &Cursor| cursor.peek().and_then(|char| char.to_digit(8));
    let code = match char {
        '1'..='7' if octal(cursor).is_none() => return Err(SyntaxError::Escape),
        '0'..='7' => {
            let mut code = char.to_digit(8).unwrap_or_default();
            for _ in 0..2 {
                let Some(digit) = octal(cursor) else { break };
                code = code * 8 + digit;
                cursor.next();
            }
            code
        }
        'x' => hexadecimal(cursor)?,
        'a' => 7,
        'f' => 12,
        'n' => 10,
        'r' => 13,
        't' => 9,
        'v' => 11,
        other if !other.is_ascii_alphanumeric() => return Ok(other),
        _ => return Err(SyntaxError::Escape),
    };
    char::from_u32(code).ok_or(SyntaxError::Escape)
}

/// Parses the digits of a `\x` escape, such as `41` or `{1F600}`.
fn hexadecimal(cursor: &mut Cursor) -> Result<u32, SyntaxError> {
    let digit = |cursor: &mut Cursor| {
        cursor.next().and_then(|char| char.to_digit(16)).ok_or(SyntaxError::Escape)
    };
    if !cursor.take("{") {
        return Ok(digit(cursor)? * 16 + digit(cursor)?);
    }
    let mut code = digit(cursor)?;
    while !cursor.take("}") {
        code = code * 16 + digit(cursor)?;
        if code > 0x10_FFFF {
            return Err(SyntaxError::Escape);
        }
    }
    Ok(code)
}
