//! Builds a [`Value`] from what `serde_json` reads.

use std::collections::BTreeMap;
use std::fmt;

use serde::de::{self, Deserialize, DeserializeSeed, Deserializer, MapAccess, SeqAccess, Visitor};
use serde_json::value::RawValue;

use crate::Value;

/// The deepest nesting of arrays and objects.
pub const MAX_DEPTH: usize = 256;

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReadError {
    /// `position` is an offset in bytes, which is the text's length if the text ends too early.
    #[error("{problem}")]
    Syntax { position: usize, problem: String },
    #[error("it has more than {MAX_DEPTH} levels")]
    TooDeep,
    #[error("it has too many values")]
    TooManyValues,
}

/// What a text may contain.
#[derive(Clone, Copy, Debug)]
pub struct Rules {
    pub max_values: usize,
    /// Whether an object can have one name with different values, of which the last counts.
    pub allows_duplicates: bool,
}

impl Rules {
    pub const DEFAULT: Rules = Rules { max_values: usize::MAX, allows_duplicates: true };

    /// Reads the value that is the whole text.
    pub fn read(self, text: &str) -> Result<Value, ReadError> {
        let (value, end) = self.read_first(text)?;
        match text[end..].trim_start_matches([' ', '\t', '\r', '\n']) {
            "" => Ok(value),
            rest => Err(ReadError::Syntax {
                position: text.len() - rest.len(),
                problem: "unexpected text after the end of the JSON value".to_owned(),
            }),
        }
    }

    /// Reads the first value of a text, and returns the offset of its end too.
    pub fn read_first(self, text: &str) -> Result<(Value, usize), ReadError> {
        let mut reader = Reader { text, position: 0, depth: 0, rules: self, refusal: None };
        let mut deserializer = serde_json::Deserializer::from_str(text);
        // It would stop at 128 levels. The reader enforces `MAX_DEPTH` instead.
        deserializer.disable_recursion_limit();
        match reader.deserialize(&mut deserializer) {
            Ok(value) => Ok((value, reader.position)),
            Err(error) => Err(reader.refusal.unwrap_or_else(|| syntax_error(text, &error))),
        }
    }
}

fn syntax_error(text: &str, error: &serde_json::Error) -> ReadError {
    let lines = text.split_inclusive('\n').take(error.line().saturating_sub(1));
    let position = match error.is_eof() {
        true => text.len(),
        false => (lines.map(str::len).sum::<usize>() + error.column()).saturating_sub(1),
    };

    let message = error.to_string();
    let problem = message.rsplit_once(" at line ").map_or(&*message, |(problem, _)| problem);
    ReadError::Syntax { position: text.floor_char_boundary(position), problem: problem.to_owned() }
}

/// Only a `RawValue` has the digits of a number, and taking one of each array or object would read
/// their contents again at each level. So the reader follows the deserializer through the text, to
/// see what kind of value comes next.
struct Reader<'t> {
    text: &'t str,
    /// The end of the last token that is no comma or colon.
    position: usize,
    depth: usize,
    rules: Rules,
    refusal: Option<ReadError>,
}

impl Reader<'_> {
    /// Moves to the next token that is no comma or colon, and returns its first byte.
    fn next_token(&mut self) -> Option<u8> {
        let rest = &self.text.as_bytes()[self.position..];
        let blanks = rest.iter().position(|byte| !b" \t\r\n,:".contains(byte))?;
        self.position += blanks;
        Some(rest[blanks])
    }

    fn pass(&mut self, length: usize) {
        self.next_token();
        self.position += length;
    }

    fn refuse<E: de::Error>(&mut self, refusal: ReadError) -> E {
        E::custom(self.refusal.insert(refusal))
    }

    fn scalar<E: de::Error>(&mut self, raw: &RawValue) -> Result<Value, E> {
        Ok(match raw.get() {
            quoted if quoted.starts_with('"') => Value::String(self.string(raw)?),
            word => {
                self.pass(word.len());
                match word {
                    "null" => Value::Null,
                    "true" | "false" => Value::Bool(word == "true"),
                    digits => Value::Number(digits.to_owned()),
                }
            }
        })
    }

    fn string<E: de::Error>(&mut self, raw: &RawValue) -> Result<String, E> {
        let quoted = raw.get();
        self.pass(quoted.len());
        match quoted.contains('\\') {
            true => raw.deserialize_bytes(Unescaped).map_err(E::custom),
            false => Ok(quoted[1..quoted.len() - 1].to_owned()),
        }
    }

    fn container<'de, D: Deserializer<'de>>(&mut self, from: D) -> Result<Value, D::Error> {
        self.pass(1);
        self.depth += 1;
        if self.depth > MAX_DEPTH {
            return Err(self.refuse(ReadError::TooDeep));
        }
        let value = from.deserialize_any(&mut *self)?;
        self.depth -= 1;
        self.pass(1);
        Ok(value)
    }

    fn check_unique<E: de::Error>(&mut self, members: &[(String, Value)]) -> Result<(), E> {
        let mut seen = BTreeMap::new();
        for (name, value) in members {
            if let Some(first) = seen.insert(name, value).filter(|first| *first != value) {
                let [first, second] = [first, value].map(Value::to_string);
                let problem = format!(
                    "the member '{name:.60}' occurs twice, as {first:.60} and as {second:.60}"
                );
                return Err(self.refuse(ReadError::Syntax { position: self.position, problem }));
            }
        }
        Ok(())
    }
}

impl<'de> DeserializeSeed<'de> for &mut Reader<'_> {
    type Value = Value;

    fn deserialize<D: Deserializer<'de>>(self, from: D) -> Result<Value, D::Error> {
        let left = self.rules.max_values.checked_sub(1);
        self.rules.max_values = left.ok_or_else(|| self.refuse(ReadError::TooManyValues))?;
        match self.next_token() {
            Some(b'[' | b'{') => self.container(from),
            _ => self.scalar(Deserialize::deserialize(from)?),
        }
    }
}

impl<'de> Visitor<'de> for &mut Reader<'_> {
    type Value = Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an array or object")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut array: A) -> Result<Value, A::Error> {
        let mut items = Vec::new();
        while let Some(item) = array.next_element_seed(&mut *self)? {
            items.push(item);
        }
        items.shrink_to_fit();
        Ok(Value::Array(items))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut object: A) -> Result<Value, A::Error> {
        let mut members = Vec::new();
        while let Some(name) = object.next_key()? {
            members.push((self.string(name)?, object.next_value_seed(&mut *self)?));
        }
        if !self.rules.allows_duplicates {
            self.check_unique(&members)?;
        }
        members.shrink_to_fit();
        Ok(Value::Object(members.into_iter().collect()))
    }
}

/// Takes a string as bytes, because `serde_json` refuses half a surrogate pair in a `str`. That
/// becomes `?`, as when Java encodes it in UTF-8.
struct Unescaped;

impl Visitor<'_> for Unescaped {
    type Value = String;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a string")
    }

    fn visit_bytes<E>(self, bytes: &[u8]) -> Result<String, E> {
        const FIRST_OF_SURROGATE: u8 = 0xed;
        let mut text = String::with_capacity(bytes.len());
        for chunk in bytes.utf8_chunks() {
            text.push_str(chunk.valid());
            text.extend((chunk.invalid() == [FIRST_OF_SURROGATE]).then_some('?'));
        }
        Ok(text)
    }
}

#[cfg(test)]
mod tests {
    use headwater_testkit::{Random, seeds};

    use super::*;

    fn read(text: &str) -> Result<Value, ReadError> {
        Rules::DEFAULT.read(text)
    }

    #[test]
    fn order_digits_and_text_are_kept() {
        for (text, printed) in [
            (
                r#" {"b": 1.50, "a": [-0, 1E+2, 1e999, null, true, [ ], { }]} "#,
                r#"{"b":1.50,"a":[-0,1E+2,1e999,null,true,[],{}]}"#,
            ),
            (r#"{"a":1,"b":2,"a":3,"b":4,"a":5}"#, r#"{"a":5,"b":4}"#),
            (r#""\ud83d\ude00\u00e9\u001f\/\n\ud83d\u0041""#, "\"😀é\\u001F/\\n?A\""),
            (
                r#"{"\ude00\ud83d\ud83d\ude00\ud83d\n\ud83d":"\ud7ff"}"#,
                "{\"??😀?\\n?\":\"\u{d7ff}\"}",
            ),
        ] {
            assert_eq!(read(text).expect(text).to_string(), printed);
        }
    }

    #[test]
    fn an_error_has_the_position_of_its_cause() {
        for (text, expected) in [
            ("", 0),
            ("{\n \"é\": [1,]\n}", 12),
            ("01", 1),
            ("1.", 1),
            ("[1 2]", 3),
            ("1 2", 2),
            ("{\"a\" 1}", 5),
            ("{a:1}", 1),
            ("[,[]]", 1),
            ("\"\\x\"", 2),
            ("[é]", 1),
        ] {
            let error = read(text).expect_err(text);
            assert!(
                matches!(error, ReadError::Syntax { position, .. } if position == expected),
                "{text}: {error:?}"
            );
        }
        for text in ["-", "nul", "\"a", "\"\n\"", "\"\\u+123\"", "{1:2}", "/**/1"] {
            assert!(read(text).is_err(), "{text}");
        }
    }

    #[test]
    fn the_depth_and_the_number_of_values_are_limited() {
        let nested = |depth: usize| {
            format!("{}1.0{}", "[0,{\"a\":".repeat(depth / 2), "},2]".repeat(depth / 2))
        };
        assert_eq!(read(&nested(MAX_DEPTH)).map(|it| it.to_string()), Ok(nested(MAX_DEPTH)));
        assert_eq!(read(&format!("[{}]", nested(MAX_DEPTH))), Err(ReadError::TooDeep));
        assert_eq!(read(&nested(100_000)), Err(ReadError::TooDeep));
        assert_eq!(read(&"[".repeat(100_000)), Err(ReadError::TooDeep));

        let rules = Rules { max_values: 3, ..Rules::DEFAULT };
        assert!(rules.read(r#"{"a": [1]}"#).is_ok());
        assert_eq!(rules.read(r#"{"a": [1, 2]}"#), Err(ReadError::TooManyValues));
    }

    #[test]
    fn a_damaged_text_is_read_as_serde_json_reads_it() {
        const TEXT: &str = r#" {"ä": [1, -2.5e3, true, null, {"b,": "x\u00e9\n"}, [ ]] , "": {}} "#;
        for seed in seeds(5_000) {
            let mut random = Random::new(seed);
            let mut letters = Vec::from_iter(TEXT.chars());
            for _ in 0..random.below(3) {
                let (at, letter) = (random.below(letters.len()), *random.pick(&letters));
                letters.splice(at..at + random.below(2), random.one_in(2).then_some(letter));
            }

            let text = String::from_iter(letters);
            let reference = |text: &str| serde_json::from_str::<serde_json::Value>(text).ok();
            let found = read(&text).ok().map(|value| reference(&value.to_string()));
            let is_valid = serde_json::from_str::<&RawValue>(&text).is_ok();
            assert_eq!(found, is_valid.then(|| reference(&text)), "seed {seed}: {text}");
        }
    }
}
