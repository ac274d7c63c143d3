//! The search for words and quoted phrases.

use regex::bytes::{Regex, RegexBuilder};

use crate::{FilterError, Record};

/// The maximum number of search words, because each takes one pass over a record.
const MAX_WORDS: usize = 16;

pub struct Words(Vec<Word>);

struct Word {
    text: String,
    pattern: Regex,
    /// Whether a JSON encoder may have escaped a character of this word, as Python's does for
    /// non-ASCII characters.
    may_be_escaped: bool,
}

impl Words {
    pub(crate) fn new(text: &str) -> Result<Self, FilterError> {
        let error = |message| FilterError { message, span: 0..text.chars().count() };
        let texts = split(text);
        if texts.len() > MAX_WORDS {
            return Err(error(format!(
                "The filter has more than {MAX_WORDS} words. Put a phrase in quotes."
            )));
        }
        let word = |text: &str| {
            let pattern = RegexBuilder::new(&regex::escape(text)).case_insensitive(true).build();
            Ok(Word {
                text: text.to_owned(),
                pattern: pattern.map_err(|cause| error(cause.to_string()))?,
                may_be_escaped: text.chars().any(|c| !c.is_ascii() || "\"\\/<>&'=+".contains(c)),
            })
        };
        texts.into_iter().map(word).collect::<Result<_, _>>().map(Self)
    }

    pub(crate) fn texts(&self) -> Vec<String> {
        self.0.iter().map(|word| word.text.clone()).collect()
    }

    pub(crate) fn matches(&self, record: &Record<'_>) -> bool {
        self.0.iter().all(|word| {
            let mut headers =
                record.headers.iter().flat_map(|(name, value)| [*name, value.unwrap_or_default()]);
            word.is_in(record.value.bytes())
                || word.is_in(record.key.bytes())
                || headers.any(|it| word.is_in(it))
        })
    }
}

impl Word {
    fn is_in(&self, bytes: &[u8]) -> bool {
        self.pattern.is_match(bytes)
            || self.may_be_escaped
                && bytes.contains(&b'\\')
                && serde_json::from_slice(bytes).is_ok_and(|json| self.is_in_strings(&json))
    }

    fn is_in_strings(&self, json: &serde_json::Value) -> bool {
        match json {
            serde_json::Value::String(text) => self.pattern.is_match(text.as_bytes()),
            serde_json::Value::Array(items) => items.iter().any(|item| self.is_in_strings(item)),
            serde_json::Value::Object(members) => members.iter().any(|(name, value)| {
                self.pattern.is_match(name.as_bytes()) || self.is_in_strings(value)
            }),
            _ => false,
        }
    }
}

/// Splits a search into words and quoted phrases. Quotes delimit a phrase only at word boundaries,
/// so that `"origin":"EWR"` finds that JSON fragment.
fn split(text: &str) -> Vec<&str> {
    let mut words = Vec::new();
    let mut rest = text.trim_start();
    while !rest.is_empty() {
        let phrase = rest.strip_prefix('"').and_then(|inside| inside.split_once('"'));
        let phrase =
            phrase.filter(|(_, after)| after.chars().next().is_none_or(char::is_whitespace));
        let (word, after) =
            phrase.or_else(|| rest.split_once(char::is_whitespace)).unwrap_or((rest, ""));
        words.push(word);
        rest = after.trim_start();
    }
    words
}
