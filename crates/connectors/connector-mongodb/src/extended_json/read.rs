//! JSON text to BSON: Extended JSON v1 and v2, and the shell's unquoted names, single quotes,
//! `/patterns/` and constructors.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use headwater_connect_data::{ConnectError, Result};
use jiff::civil;
use jiff::tz::TimeZone;
use mongodb::bson::oid::ObjectId;
use mongodb::bson::{
    Binary, Bson, DateTime, Document, JavaScriptCodeWithScope, RawDocumentBuf, Regex, Timestamp,
    Uuid,
};

/// The maximum nesting depth of a document that MongoDB stores.
pub const MAX_DEPTH: usize = 180;

/// The reason why a text is not valid Extended JSON.
#[derive(Debug, thiserror::Error)]
pub(super) enum SyntaxError {
    #[error("more text follows the value")]
    TrailingText,
    #[error("invalid constructor or arguments")]
    InvalidConstructor,
    #[error("invalid or too large number")]
    InvalidNumber,
    #[error("a value is expected")]
    ExpectedValue,
    #[error("a name and a colon are expected")]
    ExpectedName,
    #[error("a string does not end")]
    UnterminatedString,
    #[error("invalid escape sequence")]
    InvalidEscape,
    #[error("a pattern does not end")]
    UnterminatedPattern,
    #[error("invalid pattern")]
    InvalidPattern,
    #[error("nested more than {MAX_DEPTH} levels deep")]
    TooDeep,
    #[error("invalid value of {name}")]
    InvalidTypedValue { name: String },
}

/// Parses one value. Invalid text is a data error, here and in the functions that parse documents.
pub fn parse(text: &str) -> Result<Bson> {
    let mut parser = Parser { rest: text, depth: 0 };
    let value = parser.value().and_then(|value| match parser.rest.trim_start() {
        "" => Ok(value),
        _ => Err(SyntaxError::TrailingText),
    });
    let position = text.len() - parser.rest.len();
    value.map_err(|error| {
        ConnectError::data(format!("Invalid JSON at byte {position}: {error}")).with_source(error)
    })
}

pub fn parse_document(text: &str) -> Result<Document> {
    into_document(parse(text)?)
}

/// Parses an Extended JSON array of documents, such as an aggregation pipeline. Empty text gives an
/// empty list.
pub fn parse_documents(text: &str) -> Result<Vec<Document>> {
    if text.trim().is_empty() {
        return Ok(Vec::new());
    }
    let Bson::Array(items) = parse(text)? else {
        return Err(ConnectError::data("The JSON is not an array"));
    };
    items.into_iter().map(into_document).collect()
}

/// Parses an ISO 8601 date, which is in UTC unless it has an offset.
pub fn parse_date(text: &str) -> Option<DateTime> {
    let with_offset = text.parse::<jiff::Timestamp>().ok().map(jiff::Timestamp::as_millisecond);
    // Fall back to a civil date in UTC: the range of `jiff::Timestamp` ends before the last day of
    // 9999, a common value for "never".
    let in_utc = || {
        let date: civil::DateTime = text.strip_suffix('Z').unwrap_or(text).parse().ok()?;
        let epoch = TimeZone::UTC.to_datetime(jiff::Timestamp::UNIX_EPOCH);
        i64::try_from(date.duration_since(epoch).as_millis()).ok()
    };
    with_offset.or_else(in_utc).map(DateTime::from_millis)
}

fn into_document(value: Bson) -> Result<Document> {
    if let Bson::Document(document) = value {
        Ok(document)
    } else {
        Err(ConnectError::data("The JSON is not an object"))
    }
}

struct Parser<'a> {
    rest: &'a str,
    depth: usize,
}

impl<'a> Parser<'a> {
    fn value(&mut self) -> Result<Bson, SyntaxError> {
        if self.eat('{') {
            let mut document = Document::new();
            self.items('}', |parser| {
                let name = parser.name()?;
                document.insert(name, parser.value()?);
                Ok(())
            })?;
            return parse_typed_value(document);
        }
        if self.eat('[') {
            return self.values(']').map(Bson::Array);
        }
        if self.eat('/') {
            return self.pattern();
        }
        if let Some(text) = self.string()? {
            return Ok(Bson::String(text));
        }
        self.literal()
    }

    fn literal(&mut self) -> Result<Bson, SyntaxError> {
        let word = match self.word() {
            "new" => self.word(),
            word => word,
        };
        if self.eat('(') {
            let arguments = self.values(')')?;
            return constructor(word, &arguments).ok_or(SyntaxError::InvalidConstructor);
        }
        let is_number =
            word.trim_start_matches('-').starts_with(|first: char| first.is_ascii_digit());
        let value = match word {
            "true" | "false" => Some(Bson::Boolean(word == "true")),
            "null" => Some(Bson::Null),
            "undefined" => Some(Bson::Undefined),
            "MinKey" | "MaxKey" => constructor(word, &[]),
            "NaN" | "Infinity" | "-Infinity" => word.parse().ok().map(Bson::Double),
            _ if !is_number => None,
            _ if word.contains(['.', 'e', 'E']) => word.parse().ok().map(Bson::Double),
            _ => word.parse().map(Bson::Int32).or_else(|_| word.parse().map(Bson::Int64)).ok(),
        };
        value.ok_or(if is_number { SyntaxError::InvalidNumber } else { SyntaxError::ExpectedValue })
    }

    fn values(&mut self, end: char) -> Result<Vec<Bson>, SyntaxError> {
        let mut values = Vec::new();
        self.items(end, |parser| parser.value().map(|value| values.push(value)))?;
        Ok(values)
    }

    /// Parses list items up to the closing character `end`. As in MongoDB's Java driver, the commas
    /// between them are optional.
    fn items(
        &mut self,
        end: char,
        mut item: impl FnMut(&mut Self) -> Result<(), SyntaxError>,
    ) -> Result<(), SyntaxError> {
        self.depth += 1;
        if self.depth > MAX_DEPTH {
            return Err(SyntaxError::TooDeep);
        }
        while !self.eat(end) {
            item(self)?;
            self.eat(',');
        }
        self.depth -= 1;
        Ok(())
    }

    fn name(&mut self) -> Result<String, SyntaxError> {
        let name =
            self.string()?.or_else(|| Some(self.word().to_owned()).filter(|word| !word.is_empty()));
        name.filter(|_| self.eat(':')).ok_or(SyntaxError::ExpectedName)
    }

    fn eat(&mut self, expected: char) -> bool {
        self.rest = self.rest.trim_start();
        self.rest.strip_prefix(expected).map(|rest| self.rest = rest).is_some()
    }

    fn word(&mut self) -> &'a str {
        let text = self.rest.trim_start();
        let end = text.find(|next: char| !next.is_alphanumeric() && !"$_+-.".contains(next));
        let (word, rest) = text.split_at(end.unwrap_or(text.len()));
        self.rest = rest;
        word
    }

    /// Reads a quoted string; `None` if the input does not continue with a quote.
    fn string(&mut self) -> Result<Option<String>, SyntaxError> {
        let Some(quote) = ['"', '\''].into_iter().find(|quote| self.eat(*quote)) else {
            return Ok(None);
        };
        let mut text = String::new();
        loop {
            let (plain, rest) = self
                .rest
                .split_at(self.rest.find([quote, '\\']).ok_or(SyntaxError::UnterminatedString)?);
            text.push_str(plain);
            if let Some(rest) = rest.strip_prefix(quote) {
                self.rest = rest;
                return Ok(Some(text));
            }
            self.rest = rest;
            self.escape(&mut text).ok_or(SyntaxError::InvalidEscape)?;
        }
    }

    fn escape(&mut self, text: &mut String) -> Option<()> {
        let mut units = Vec::new();
        while let Some(rest) = self.rest.strip_prefix("\\u") {
            let (digits, rest) = rest.split_at_checked(4)?;
            units.push(u16::from_str_radix(digits, 16).ok()?);
            self.rest = rest;
        }
        if !units.is_empty() {
            text.push_str(&String::from_utf16_lossy(&units));
            return Some(());
        }
        let (sequence, rest) = self.rest.split_at_checked(2)?;
        text.push(match sequence.as_bytes()[1] {
            b'b' => '\u{8}',
            b'f' => '\u{c}',
            b'n' => '\n',
            b'r' => '\r',
            b't' => '\t',
            byte @ (b'"' | b'\'' | b'\\' | b'/') => byte.into(),
            _ => return None,
        });
        self.rest = rest;
        Some(())
    }

    /// Reads a regular expression literal whose opening slash has been consumed.
    fn pattern(&mut self) -> Result<Bson, SyntaxError> {
        let mut is_escaped = false;
        let end = self.rest.bytes().position(|byte| {
            let is_end = byte == b'/' && !is_escaped;
            is_escaped = byte == b'\\' && !is_escaped;
            is_end
        });
        let (pattern, rest) = self.rest.split_at(end.ok_or(SyntaxError::UnterminatedPattern)?);
        self.rest = rest[1..].trim_start_matches(|option: char| option.is_ascii_lowercase());
        regex(pattern, &rest[1..rest.len() - self.rest.len()]).ok_or(SyntaxError::InvalidPattern)
    }
}

/// The value that an object such as `{"$oid": …}` represents. Any other object, a query operator
/// too, stays a document.
fn parse_typed_value(document: Document) -> Result<Bson, SyntaxError> {
    if document.len() > 2 || !document.keys().next().is_some_and(|name| name.starts_with('$')) {
        return Ok(Bson::Document(document));
    }

    let mut members: Vec<(&str, &Bson)> =
        document.iter().map(|(name, value)| (name.as_str(), value)).collect();
    members.sort_by_key(|(name, _)| *name);

    let call = |name, argument| constructor(name, std::slice::from_ref(argument));
    let value = match members[..] {
        [("$oid", id)] => call("ObjectId", id),
        [("$numberInt", number)] => call("NumberInt", number),
        [("$numberLong", number)] => call("NumberLong", number),
        [("$numberDecimal", number)] => call("NumberDecimal", number),
        [("$numberDouble", number)] => {
            number.as_str().and_then(|text| text.parse().ok()).map(Bson::Double)
        }
        [("$date", date)] => call("Date", date),
        [("$uuid", uuid)] => call("UUID", uuid),
        [("$binary", data), ("$type", subtype)] => binary(data, subtype),
        [("$binary", parts)] => {
            pair(parts, "base64", "subType").and_then(|[data, subtype]| binary(&data, &subtype))
        }
        [("$timestamp", parts)] => {
            pair(parts, "t", "i").and_then(|parts| constructor("Timestamp", &parts))
        }
        [("$regularExpression", parts)] => {
            pair(parts, "pattern", "options").and_then(|parts| constructor("RegExp", &parts))
        }
        [("$options", Bson::String(options)), ("$regex", Bson::String(pattern))] => {
            regex(pattern, options)
        }
        [("$dbPointer", parts)] => {
            pair(parts, "$ref", "$id").and_then(|parts| constructor("DBPointer", &parts))
        }
        [("$symbol", Bson::String(text))] => Some(Bson::Symbol(text.clone())),
        [("$code", Bson::String(code))] => Some(Bson::JavaScriptCode(code.clone())),
        [("$code", Bson::String(code)), ("$scope", Bson::Document(scope))] => {
            Some(JavaScriptCodeWithScope { code: code.clone(), scope: scope.clone() }.into())
        }
        [("$minKey", _)] => Some(Bson::MinKey),
        [("$maxKey", _)] => Some(Bson::MaxKey),
        [("$undefined", _)] => Some(Bson::Undefined),
        _ => return Ok(Bson::Document(document)),
    };

    value.ok_or_else(|| SyntaxError::InvalidTypedValue { name: members[0].0.to_owned() })
}

fn constructor(name: &str, arguments: &[Bson]) -> Option<Bson> {
    let unsigned = |value| u32::try_from(integer(value)?).ok();
    Some(match (name, arguments) {
        ("ObjectId", [Bson::String(hex)]) => ObjectId::parse_str(hex).ok()?.into(),
        ("NumberInt", [number]) => Bson::Int32(integer(number)?.try_into().ok()?),
        ("NumberLong", [number]) => Bson::Int64(integer(number)?),
        ("NumberDecimal", [Bson::String(text)]) => Bson::Decimal128(text.parse().ok()?),
        ("NumberDecimal", [number]) => Bson::Decimal128(number.to_string().parse().ok()?),
        ("Date" | "ISODate", [Bson::String(text)]) => parse_date(text)?.into(),
        ("Date", [ms]) => DateTime::from_millis(integer(ms)?).into(),
        ("UUID", [Bson::String(text)]) => Uuid::parse_str(text).ok()?.into(),
        ("BinData", [subtype @ Bson::Int32(_), data]) => binary(data, subtype)?,
        ("Timestamp", [time, increment]) => {
            Timestamp { time: unsigned(time)?, increment: unsigned(increment)? }.into()
        }
        ("RegExp", [Bson::String(pattern)]) => regex(pattern, "")?,
        ("RegExp", [Bson::String(pattern), Bson::String(options)]) => regex(pattern, options)?,
        ("DBPointer", [Bson::String(namespace), Bson::ObjectId(id)]) => pointer(namespace, *id)?,
        ("MinKey", []) => Bson::MinKey,
        ("MaxKey", []) => Bson::MaxKey,
        _ => return None,
    })
}

fn pair(object: &Bson, first: &str, second: &str) -> Option<[Bson; 2]> {
    let object = object.as_document()?;
    Some([object.get(first)?.clone(), object.get(second)?.clone()])
}

fn integer(value: &Bson) -> Option<i64> {
    match value {
        Bson::Int32(number) => Some((*number).into()),
        Bson::Int64(number) => Some(*number),
        other => other.as_str()?.parse().ok(),
    }
}

/// Builds a BSON binary value from base64 data and a subtype, which is a number or hexadecimal
/// text.
fn binary(base64: &Bson, subtype: &Bson) -> Option<Bson> {
    let subtype = match subtype {
        Bson::String(hex) => u8::from_str_radix(hex, 16).ok()?,
        number => integer(number)?.try_into().ok()?,
    };
    Some(Binary { subtype: subtype.into(), bytes: STANDARD.decode(base64.as_str()?).ok()? }.into())
}

fn regex(pattern: &str, options: &str) -> Option<Bson> {
    let mut options: Vec<char> = options.chars().collect();
    options.sort_unstable();
    Some(
        Regex {
            pattern: pattern.try_into().ok()?,
            options: String::from_iter(options).try_into().ok()?,
        }
        .into(),
    )
}

/// Builds a BSON DBPointer by decoding hand-built bytes, because the `bson` crate has no
/// constructor for it.
fn pointer(namespace: &str, id: ObjectId) -> Option<Bson> {
    let length = |bytes: usize| i32::try_from(bytes).ok().map(i32::to_le_bytes);
    let body = [
        b"\x0c\0",
        &length(namespace.len() + 1)?[..],
        namespace.as_bytes(),
        b"\0",
        &id.bytes(),
        b"\0",
    ]
    .concat();
    let encoded =
        RawDocumentBuf::from_bytes([&length(body.len() + 4)?[..], &body].concat()).ok()?;
    encoded.get("").ok()??.try_into().ok()
}
