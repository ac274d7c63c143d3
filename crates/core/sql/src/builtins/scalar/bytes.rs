//! Conversions between bytes, text and numbers.

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, STANDARD_NO_PAD};
use md5::{Digest as _, Md5};

use super::{check_size, text};
use crate::builtins::Body::{Plain, Prepared};
use crate::builtins::{Bound, Call, Function};
use crate::error::ValueError;
use crate::value::{Outcome, Value};

#[rustfmt::skip]
pub(super) const ROWS: &[Function] = &[
    Function::new("BIGINT_FROM_BYTES", &["(bytes BYTES) BIGINT", "(bytes BYTES, order STRING) BIGINT"],
        "The number in exactly 8 bytes. The order is 'BIG_ENDIAN', the default, or 'LITTLE_ENDIAN'.",
        ("BIGINT_FROM_BYTES(TO_BYTES('0000000100000000', 'hex'))", "4294967296"), Plain(|args| Ok(i64::from_be_bytes(big_endian(args)?).into()))),
    Function::new("DOUBLE_FROM_BYTES", &["(bytes BYTES) DOUBLE", "(bytes BYTES, order STRING) DOUBLE"], "The IEEE 754 number in exactly 8 bytes.",
        ("DOUBLE_FROM_BYTES(TO_BYTES('3FF8000000000000', 'hex'))", "1.5"), Plain(|args| Ok(f64::from_be_bytes(big_endian(args)?).into()))),
    Function::new("ENCODE", &["(text STRING, from STRING, to STRING) STRING"], "Converts a text between the encodings 'hex', 'utf8', 'ascii' and 'base64'.",
        ("ENCODE('0x746561', 'hex', 'base64')", "dGVh"), Plain(encode)),
    Function::new("FROM_BYTES", &["(bytes BYTES, encoding STRING) STRING"], "Bytes as text in the encoding 'hex', 'utf8', 'ascii' or 'base64'.",
        ("FROM_BYTES(TO_BYTES('é', 'utf8'), 'hex')", "C3A9"),
        Plain(|args| Ok(Encoding::named(text(args, 1))?.write(args[0].as_bytes().unwrap_or_default())?.into()))),
    Function::new("INT_FROM_BYTES", &["(bytes BYTES) INT", "(bytes BYTES, order STRING) INT"], "The number in exactly 4 bytes.",
        ("INT_FROM_BYTES(TO_BYTES('00010000', 'hex'), 'LITTLE_ENDIAN')", "256"), Plain(|args| Ok(i32::from_be_bytes(big_endian(args)?).into()))),
    Function::new("MD5", &["(text STRING) STRING"], "The MD5 hash of the text's UTF-8 bytes, in hexadecimal digits.",
        ("MD5('abc')", "900150983cd24fb0d6963f7d28e17f72"), Plain(|args| Ok(Encoding::Hex.write(&Md5::digest(text(args, 0)))?.to_lowercase().into()))),
    Function::new("TO_BYTES", &["(text STRING, encoding STRING) BYTES"], "The bytes of a text in the encoding 'hex', 'utf8', 'ascii' or 'base64'.",
        ("LEN(TO_BYTES('é', 'utf8'))", "2"), Plain(|args| Ok(Encoding::named(text(args, 1))?.read(text(args, 0))?.into()))),
    Function::new("UUID", &["() STRING", "(bytes BYTES) STRING"], "A random UUID, or the text of the UUID in 16 bytes.",
        ("UUID(TO_BYTES('0123456789abcdef', 'ascii'))", "30313233-3435-3637-3839-616263646566"), Prepared(uuid)),
];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Encoding {
    Hex,
    Utf8,
    Ascii,
    Base64,
}

impl Encoding {
    fn named(name: &str) -> Result<Encoding, ValueError> {
        let all = [
            ("hex", Self::Hex),
            ("utf8", Self::Utf8),
            ("ascii", Self::Ascii),
            ("base64", Self::Base64),
        ];
        let found = all.into_iter().find(|(known, _)| known.eq_ignore_ascii_case(name));
        found.map(|(_, it)| it).ok_or_else(|| {
            ValueError::argument(format!("'{name}' is not 'hex', 'utf8', 'ascii' or 'base64'."))
        })
    }

    fn read(self, text: &str) -> Result<Vec<u8>, ValueError> {
        match self {
            Self::Utf8 => Ok(text.into()),
            Self::Ascii => {
                Ok(text.chars().map(|it| if it.is_ascii() { it as u8 } else { b'?' }).collect())
            }
            Self::Base64 => STANDARD_NO_PAD
                .decode(text.trim_end_matches('='))
                .map_err(|_| ValueError::malformed("The text is not Base64.")),
            Self::Hex => data_encoding::HEXUPPER_PERMISSIVE
                .decode(text.as_bytes())
                .map_err(|_| ValueError::malformed("The text is not pairs of hexadecimal digits.")),
        }
    }

    fn write(self, bytes: &[u8]) -> Result<String, ValueError> {
        let text: String = match self {
            Self::Utf8 => String::from_utf8_lossy(bytes).into_owned(),
            Self::Ascii => bytes
                .iter()
                .map(|it| if it.is_ascii() { char::from(*it) } else { char::REPLACEMENT_CHARACTER })
                .collect(),
            Self::Base64 => STANDARD.encode(bytes),
            Self::Hex => data_encoding::HEXUPPER.encode(bytes),
        };
        check_size(text.len()).map(|()| text)
    }
}

fn encode(args: &[Value]) -> Outcome {
    let input = text(args, 0);
    let from = Encoding::named(text(args, 1))?;
    let to = Encoding::named(text(args, 2))?;
    let quoted =
        input.strip_prefix(['x', 'X']).and_then(|rest| rest.strip_prefix('\'')?.strip_suffix('\''));
    let bytes = match (from, input.strip_prefix("0x")) {
        _ if from == to => return Err(ValueError::argument("The two encodings have to differ.")),
        (Encoding::Hex, Some(digits)) => from.read(&("0".repeat(digits.len() % 2) + digits)),
        (Encoding::Hex, None) => from.read(quoted.unwrap_or(input)),
        (Encoding::Base64, _) => {
            from.read(&input.replace('-', "+").replace('_', "/").replace(char::is_whitespace, ""))
        }
        _ => from.read(input),
    };
    let output = to.write(&bytes?)?;
    Ok(if to == Encoding::Hex { output.to_lowercase() } else { output }.into())
}

fn big_endian<const N: usize>(args: &[Value]) -> Result<[u8; N], ValueError> {
    let given = args[0].as_bytes().unwrap_or_default();
    let mut bytes = <[u8; N]>::try_from(given).map_err(|_| {
        ValueError::argument(format!("The number needs {N} bytes, not {}.", given.len()))
    })?;
    match args.get(1).and_then(Value::as_str).map(str::to_uppercase).as_deref() {
        None | Some("BIG_ENDIAN") => {}
        Some("LITTLE_ENDIAN") => bytes.reverse(),
        Some(other) => {
            return Err(ValueError::argument(format!(
                "'{other}' is not 'BIG_ENDIAN' or 'LITTLE_ENDIAN'."
            )));
        }
    }
    Ok(bytes)
}

fn uuid(call: &Call<'_>) -> Result<Bound, ValueError> {
    let host = call.host.clone();
    Ok(Box::new(move |args| {
        let bits = match args.first().and_then(Value::as_bytes).map(<[u8; 16]>::try_from) {
            Some(Ok(bytes)) => u128::from_be_bytes(bytes),
            Some(Err(_)) => return Ok(Value::Null),
            // Without an argument, generate a random UUID and set its version 4 and variant bits.
            None => {
                (u128::from(host.random() & !0xf000 | 0x4000) << 64)
                    | u128::from(host.random() >> 2 | 1 << 63)
            }
        };
        let digits = format!("{bits:032x}");
        Ok([&digits[..8], &digits[8..12], &digits[12..16], &digits[16..20], &digits[20..]]
            .join("-")
            .into())
    }))
}
