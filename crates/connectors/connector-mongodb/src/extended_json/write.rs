//! Writes raw BSON documents as MongoDB Extended JSON or simplified JSON text.

use std::fmt::{Display, Write as _};
use std::sync::LazyLock;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use headwater_connect_data::Result;
use headwater_connect_data::java::FloatText;
use jiff::SignedDuration;
use jiff::civil::DateTime;
use mongodb::bson::oid::ObjectId;
use mongodb::bson::raw::{RawBinaryRef, RawIter, RawRegexRef};
use mongodb::bson::{RawBsonRef, RawDocument, RawDocumentBuf, cstr};
use regex::Regex;

use crate::connection::invalid_bson;

/// The Java driver's `JsonMode`s, and the `SimplifiedJson` of MongoDB's connector.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mode {
    /// Extended JSON v1.
    Strict,
    Relaxed,
    Canonical,
    /// MongoDB's relaxed Extended JSON, except that object ids, dates, decimals, binary data and
    /// symbols are plain strings.
    Simplified,
}

#[derive(Clone, Copy, Debug)]
pub struct Style {
    mode: Mode,
    comma: &'static str,
}

impl Style {
    /// A JSON style with a space after each comma.
    pub const fn spaced(mode: Mode) -> Self {
        Self { mode, comma: ", " }
    }

    /// A JSON style without a space after commas, as Debezium writes documents and keys.
    pub const fn compact(mode: Mode) -> Self {
        Self { mode, comma: "," }
    }

    pub fn document(self, document: &RawDocument) -> Result<String> {
        self.text(RawBsonRef::Document(document))
    }

    pub fn text(self, value: RawBsonRef<'_>) -> Result<String> {
        let capacity = value.as_document().map_or(40, |document| document.as_bytes().len() * 3 / 2);
        let mut writer = Writer { out: String::with_capacity(capacity), style: self };
        writer.value(value)?;
        Ok(writer.out)
    }
}

/// For each character of the basic plane, whether Java escapes it: marks, modifier letters, line
/// separators and invisible characters.
static ESCAPED: LazyLock<Vec<bool>> = LazyLock::new(|| {
    let pattern = Regex::new(r"[\p{M}\p{Lm}\p{C}\p{Zl}\p{Zp}]").expect("the pattern is valid");
    let is_escaped = |character: char| pattern.is_match(character.encode_utf8(&mut [0; 4]));
    (0..=0xffff).map(|unit| char::from_u32(unit).is_none_or(is_escaped)).collect()
});

struct Writer {
    out: String,
    style: Style,
}

impl Writer {
    fn value(&mut self, value: RawBsonRef<'_>) -> Result<()> {
        let Style { mode, comma } = self.style;
        match value {
            RawBsonRef::String(text) => self.string(text),
            RawBsonRef::Document(document) => self.elements(document.iter_elements(), true)?,
            RawBsonRef::Array(array) => self.elements(array.iter_elements(), false)?,
            RawBsonRef::Null => self.out.push_str("null"),
            RawBsonRef::Boolean(value) => self.plain(value),
            RawBsonRef::Int32(number) if mode == Mode::Canonical => {
                self.tagged("$numberInt", number)
            }
            RawBsonRef::Int32(number) => self.plain(number),
            RawBsonRef::Int64(number) if matches!(mode, Mode::Strict | Mode::Canonical) => {
                self.tagged("$numberLong", number)
            }
            RawBsonRef::Int64(number) => self.plain(number),
            RawBsonRef::Double(number)
                if mode == Mode::Canonical || (mode != Mode::Strict && !number.is_finite()) =>
            {
                self.tagged("$numberDouble", FloatText(number));
            }
            RawBsonRef::Double(number) => self.plain(FloatText(number)),
            RawBsonRef::Decimal128(number) => self.simplifiable("$numberDecimal", number),
            RawBsonRef::ObjectId(id) => self.simplifiable("$oid", id),
            RawBsonRef::DateTime(date) => self.date(date.timestamp_millis()),
            RawBsonRef::Timestamp(time) => {
                self.plain(format_args!(
                    r#"{{"$timestamp": {{"t": {}{comma}"i": {}}}}}"#,
                    time.time, time.increment
                ));
            }
            RawBsonRef::Binary(binary) => self.binary(binary),
            RawBsonRef::RegularExpression(regex) => self.regex(regex)?,
            RawBsonRef::JavaScriptCode(code) => self.object(&[("$code", code.into())])?,
            RawBsonRef::JavaScriptCodeWithScope(code) => {
                self.object(&[("$code", code.code.into()), ("$scope", code.scope.into())])?;
            }
            RawBsonRef::Symbol(text) if mode == Mode::Simplified => self.string(text),
            RawBsonRef::Symbol(text) => self.object(&[("$symbol", text.into())])?,
            RawBsonRef::Undefined => self.out.push_str(r#"{"$undefined": true}"#),
            RawBsonRef::MinKey => self.out.push_str(r#"{"$minKey": 1}"#),
            RawBsonRef::MaxKey => self.out.push_str(r#"{"$maxKey": 1}"#),
            RawBsonRef::DbPointer(_) => self.pointer(value)?,
        }

        Ok(())
    }

    fn elements(&mut self, elements: RawIter<'_>, has_names: bool) -> Result<()> {
        self.out.push(if has_names { '{' } else { '[' });
        for (index, element) in elements.enumerate() {
            let element = element.map_err(invalid_bson)?;
            if index > 0 {
                self.out.push_str(self.style.comma);
            }
            if has_names {
                self.name(element.key().as_str());
            }
            match element.value() {
                Ok(value) => self.value(value)?,
                // MongoDB can store strings with invalid UTF-8. Decode them with replacement
                // characters, as the Java driver does.
                Err(_) => {
                    self.value(element.value_utf8_lossy().map_err(invalid_bson)?.as_raw_bson_ref())?
                }
            }
        }
        self.out.push(if has_names { '}' } else { ']' });
        Ok(())
    }

    fn object(&mut self, members: &[(&str, RawBsonRef<'_>)]) -> Result<()> {
        for (index, (name, value)) in members.iter().enumerate() {
            self.out.push_str(if index == 0 { "{" } else { self.style.comma });
            self.name(name);
            self.value(*value)?;
        }
        self.out.push('}');
        Ok(())
    }

    /// Writes a JSON object, nested as the field `wrapper` of an outer object if that name is
    /// given.
    fn wrapped(&mut self, wrapper: Option<&str>, members: &[(&str, RawBsonRef<'_>)]) -> Result<()> {
        let Some(wrapper) = wrapper else { return self.object(members) };
        self.out.push('{');
        self.name(wrapper);
        self.object(members)?;
        self.out.push('}');
        Ok(())
    }

    fn name(&mut self, name: &str) {
        self.string(name);
        self.out.push_str(": ");
    }

    fn plain(&mut self, value: impl Display) {
        // Ignore the result of `write!`, because writing to a `String` cannot fail.
        let _ = write!(self.out, "{value}");
    }

    fn tagged(&mut self, tag: &str, value: impl Display) {
        self.plain(format_args!(r#"{{"{tag}": "{value}"}}"#));
    }

    fn simplifiable(&mut self, tag: &str, value: impl Display) {
        if self.style.mode == Mode::Simplified {
            self.plain(format_args!(r#""{value}""#));
        } else {
            self.tagged(tag, value);
        }
    }

    fn date(&mut self, ms: i64) {
        let civil = || {
            DateTime::constant(1970, 1, 1, 0, 0, 0, 0)
                .checked_add(SignedDuration::from_millis(ms))
                .ok()
        };
        let date = match self.style.mode {
            Mode::Strict => return self.plain(format_args!(r#"{{"$date": {ms}}}"#)),
            Mode::Canonical => None,
            Mode::Relaxed => civil().filter(|_| ms >= 0),
            Mode::Simplified => civil().filter(|date| date.year() >= 0),
        };
        match date {
            Some(date) => self.simplifiable("$date", format_args!("{date}Z")),
            None => self.plain(format_args!(r#"{{"$date": {{"$numberLong": "{ms}"}}}}"#)),
        }
    }

    fn binary(&mut self, binary: RawBinaryRef<'_>) {
        let data = STANDARD.encode(binary.bytes);
        let subtype = u8::from(binary.subtype);
        let comma = self.style.comma;
        match self.style.mode {
            Mode::Simplified => self.string(&data),
            Mode::Strict => self
                .plain(format_args!(r#"{{"$binary": "{data}"{comma}"$type": "{subtype:02X}"}}"#)),
            _ => self.plain(format_args!(
                r#"{{"$binary": {{"base64": "{data}"{comma}"subType": "{subtype:02X}"}}}}"#
            )),
        }
    }

    fn regex(&mut self, regex: RawRegexRef<'_>) -> Result<()> {
        let pattern = regex.pattern.as_str().into();
        let options = regex.options.as_str().into();
        match self.style.mode {
            Mode::Strict => self.object(&[("$regex", pattern), ("$options", options)]),
            _ => self
                .wrapped(Some("$regularExpression"), &[("pattern", pattern), ("options", options)]),
        }
    }

    /// Writes a BSON DBPointer as JSON. Its namespace and id are read from its encoding, because
    /// the `bson` crate keeps them private.
    fn pointer(&mut self, pointer: RawBsonRef<'_>) -> Result<()> {
        // The bytes before a DBPointer's namespace: the document length, the element type, the
        // empty field name and the namespace length.
        const HEAD: usize = 4 + 1 + 1 + 4;
        let mut encoded = RawDocumentBuf::new();
        encoded.append(cstr!(""), pointer);
        let body = &encoded.as_bytes()[HEAD..encoded.as_bytes().len() - 1];
        let (namespace, id) = body.split_last_chunk().expect("a pointer ends with an id");
        let namespace = String::from_utf8_lossy(&namespace[..namespace.len() - 1]);
        let members =
            [("$ref", namespace.as_ref().into()), ("$id", ObjectId::from_bytes(*id).into())];
        self.wrapped((self.style.mode == Mode::Canonical).then_some("$dbPointer"), &members)
    }

    fn string(&mut self, text: &str) {
        let is_plain = |byte: u8| (b' '..=b'~').contains(&byte) && byte != b'"' && byte != b'\\';
        let (plain, rest) =
            text.split_at(text.bytes().position(|byte| !is_plain(byte)).unwrap_or(text.len()));
        self.out.push('"');
        self.out.push_str(plain);
        for character in rest.chars() {
            match character {
                '"' | '\\' => self.out.extend(['\\', character]),
                '\u{8}' => self.out.push_str("\\b"),
                '\u{c}' => self.out.push_str("\\f"),
                '\n' => self.out.push_str("\\n"),
                '\r' => self.out.push_str("\\r"),
                '\t' => self.out.push_str("\\t"),
                ' '..='~' => self.out.push(character),
                _ if ESCAPED.get(character as usize) == Some(&false) => self.out.push(character),
                _ => character
                    .encode_utf16(&mut [0; 2])
                    .iter()
                    .for_each(|unit| self.plain(format_args!("\\u{unit:04x}"))),
            }
        }
        self.out.push('"');
    }
}
