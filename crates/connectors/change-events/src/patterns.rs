//! Debezium's include and exclude lists, and its rules for names.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError, Weak};

use headwater_connect_data::java::full_match_regex;
use headwater_connect_data::{ConfigProblem, Named, Result, parsed_by};
use regex::Regex;

/// A list of case-insensitive regular expressions, each of which is matched against a whole name.
#[derive(Clone, Debug, Default)]
pub struct Patterns(Vec<Arc<Pattern>>);

#[derive(Debug)]
struct Pattern {
    text: String,
    regex: Regex,
}

/// The patterns that exist in this process, by their text. The worker parses a running connector's
/// settings again for many requests, and compiling a long include list would dominate their cost.
static IN_USE: Mutex<BTreeMap<String, Weak<Pattern>>> = Mutex::new(BTreeMap::new());

impl Pattern {
    /// Compiles a pattern, unless an equal one is in use.
    fn shared(text: &str) -> Result<Arc<Self>> {
        let in_use = || IN_USE.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(pattern) = in_use().get(text).and_then(Weak::upgrade) {
            return Ok(pattern);
        }

        let regex = full_match_regex(&format!("(?i){text}"))?;
        let pattern = Arc::new(Self { text: text.to_owned(), regex });
        in_use().insert(text.to_owned(), Arc::downgrade(&pattern));
        Ok(pattern)
    }
}

impl Drop for Pattern {
    fn drop(&mut self) {
        // Another thread may have compiled the same text meanwhile.
        let mut in_use = IN_USE.lock().unwrap_or_else(PoisonError::into_inner);
        if in_use.get(&self.text).is_some_and(|it| it.strong_count() == 0) {
            in_use.remove(&self.text);
        }
    }
}

parsed_by!(Patterns, Patterns::parse);

impl Patterns {
    /// Parses a comma-separated list of patterns. A backslash escapes a comma.
    pub fn parse(list: &str) -> Result<Self> {
        let list = list.replace("\\,", "\0");
        Self::new(list.split(',').map(|item| item.replace('\0', ",")))
    }

    pub fn new(items: impl IntoIterator<Item = impl AsRef<str>>) -> Result<Self> {
        let items = items.into_iter().filter(|item| !item.as_ref().trim().is_empty());
        items.map(|item| Pattern::shared(item.as_ref().trim())).collect::<Result<_>>().map(Self)
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The index of the first pattern that matches.
    pub fn position(&self, name: &str) -> Option<usize> {
        self.0.iter().position(|pattern| pattern.regex.is_match(name))
    }

    /// The patterns that match none of the names.
    pub(crate) fn unmatched(&self, names: &[String]) -> Vec<String> {
        let is_unmatched = |it: &&Arc<Pattern>| !names.iter().any(|name| it.regex.is_match(name));
        self.0.iter().filter(is_unmatched).map(|pattern| pattern.text.clone()).collect()
    }

    pub fn matches(&self, name: &str) -> bool {
        self.position(name).is_some()
    }
}

/// A name filter, configured by a pair of settings such as `table.include.list` and
/// `table.exclude.list`.
#[derive(Debug, Default)]
pub struct Filter {
    pub include: Patterns,
    pub exclude: Patterns,
}

impl Filter {
    /// Creates a filter from an include list and an exclude list. Fails if both are non-empty.
    pub fn new(
        include: &Named<Patterns>,
        exclude: &Named<Patterns>,
    ) -> Result<Self, ConfigProblem> {
        if !include.is_empty() && !exclude.is_empty() {
            return Err(
                exclude.invalid(format_args!("It cannot be combined with {}", include.name))
            );
        }
        Ok(Self { include: include.value.clone(), exclude: exclude.value.clone() })
    }

    pub fn accepts(&self, name: &str) -> bool {
        (self.include.is_empty() || self.include.matches(name)) && !self.exclude.matches(name)
    }
}

/// Makes a valid Kafka topic name: replaces illegal characters with `_`, and truncates to 249
/// characters.
pub fn topic_name(name: &str) -> String {
    const MAX_LENGTH: usize = 249;
    let valid = |unit: u16| match u8::try_from(unit) {
        Ok(byte) if byte.is_ascii_alphanumeric() || b"._-".contains(&byte) => char::from(byte),
        _ => '_',
    };
    name.encode_utf16().map(valid).take(MAX_LENGTH).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pattern_is_compiled_once_and_kept_only_while_it_is_in_use() -> Result<()> {
        let running = Patterns::parse("shared.orders, shared.items")?;
        let validated = Patterns::parse("shared.items")?;
        assert!(Arc::ptr_eq(&running.0[1], &validated.0[0]));

        drop(running);
        let is_kept = |text: &str| IN_USE.lock().expect("no panic").contains_key(text);
        assert_eq!(["shared.orders", "shared.items"].map(is_kept), [false, true]);
        assert!(validated.matches("SHARED.items"));
        Ok(())
    }
}
