//! The syntax of options and their values.

use std::collections::BTreeMap;

use super::ast::{FieldType, OptionValue, ProtoOption};
use super::scanner::{Parsed, Scanner, is_word_byte};

/// Parses an `option` statement after its keyword.
pub fn statement(scanner: &mut Scanner<'_>) -> Parsed<ProtoOption> {
    let option = option(scanner)?;
    scanner.expect(b';')?;
    Ok(option)
}

/// Parses the options in square brackets after a field or an enum value, if there are any.
pub fn bracketed(scanner: &mut Scanner<'_>) -> Parsed<Vec<ProtoOption>> {
    let mut options = Vec::new();
    if scanner.eat(b'[')? {
        options.push(option(scanner)?);
        while scanner.eat(b',')? {
            options.push(option(scanner)?);
        }
        scanner.expect(b']')?;
    }
    Ok(options)
}

/// Moves a field's `default` and `json_name` options to the end of its option list, as in the
/// schema text that the registry stores. The default value is quoted if the field is a string, or
/// if the value would not parse without quotes.
pub fn in_field_order(mut options: Vec<ProtoOption>, field_type: &FieldType) -> Vec<ProtoOption> {
    let is_string = matches!(field_type, FieldType::Plain(name) if name == "string");
    for (name, is_quoted) in [("default", is_string), ("json_name", true)] {
        let matches = |option: &mut ProtoOption| !option.is_custom && option.name == name;
        let Some(mut option) = options.extract_if(.., matches).last() else { continue };
        if let Some(text) = option.value.as_text().map(str::to_owned) {
            let is_word = !is_quoted && !text.is_empty() && text.bytes().all(is_word_byte);
            option.value =
                if is_word { OptionValue::Word(text) } else { OptionValue::String(text) };
        }
        options.push(option);
    }
    options
}

fn option(scanner: &mut Scanner<'_>) -> Parsed<ProtoOption> {
    let is_custom = scanner.eat(b'(')?;
    let name = scanner.word("the name of an option")?;
    if is_custom {
        scanner.expect(b')')?;
    }
    Ok(ProtoOption { name: name.to_owned(), is_custom, value: members_and_value(scanner)? })
}

/// Parses the part after an option's name: `= 1`, or `.b.(c).d = 1`.
fn members_and_value(scanner: &mut Scanner<'_>) -> Parsed<OptionValue> {
    let mut members = Vec::new();
    loop {
        let path = scanner.peek_word()?;
        if !path.starts_with('.') {
            break;
        }
        scanner.eat_word(path)?;
        for name in path.split('.').filter(|name| !name.is_empty()) {
            scanner.descend()?;
            members.push((name, false));
        }
        if path.ends_with('.') {
            scanner.descend()?;
            scanner.expect(b'(')?;
            members.push((scanner.word("the name of an extension")?, true));
            scanner.expect(b')')?;
        }
    }
    scanner.expect(b'=')?;
    let mut value = value(scanner)?;
    for (name, is_custom) in members.into_iter().rev() {
        scanner.ascend();
        value =
            OptionValue::Member(Box::new(ProtoOption { name: name.to_owned(), is_custom, value }));
    }
    Ok(value)
}

fn value(scanner: &mut Scanner<'_>) -> Parsed<OptionValue> {
    let nested = if scanner.eat(b'{')? {
        map
    } else if scanner.eat(b'[')? {
        list
    } else if scanner.is_at_string()? {
        return scanner.string().map(OptionValue::String);
    } else {
        return Ok(OptionValue::Word(scanner.word("a value")?.to_owned()));
    };
    scanner.descend()?;
    let value = nested(scanner)?;
    scanner.ascend();
    Ok(value)
}

fn list(scanner: &mut Scanner<'_>) -> Parsed<OptionValue> {
    let mut items = Vec::new();
    while !scanner.eat(b']')? {
        items.push(value(scanner)?);
        if scanner.peek()? != Some(b']') {
            scanner.expect(b',')?;
        }
    }
    Ok(OptionValue::List(items))
}

fn map(scanner: &mut Scanner<'_>) -> Parsed<OptionValue> {
    let mut entries = Vec::new();
    while !scanner.eat(b'}')? {
        entries.push((map_key(scanner)?, value(scanner)?));
        let _ = scanner.eat(b',')? || scanner.eat(b';')?;
    }
    Ok(OptionValue::Map(merge_entries(entries)))
}

/// Merges option entries that have the same key into one list, at the position of the key's first
/// occurrence.
pub fn merge_entries(
    written: impl IntoIterator<Item = (String, OptionValue)>,
) -> Vec<(String, OptionValue)> {
    let mut entries: Vec<(String, OptionValue)> = Vec::new();
    let mut positions = BTreeMap::new();
    for (key, value) in written {
        let position = *positions.entry(key.clone()).or_insert(entries.len());
        match entries.get_mut(position) {
            None => entries.push((key, value)),
            Some((_, OptionValue::List(items))) => items.extend_from_slice(value.items()),
            Some((_, first)) => *first = OptionValue::List([first.items(), value.items()].concat()),
        }
    }
    entries
}

/// Parses a key in an option's `{ … }` value and its colon, which is optional before a nested
/// `{ … }`. An extension name keeps its square brackets.
fn map_key(scanner: &mut Scanner<'_>) -> Parsed<String> {
    let key = if scanner.eat(b'[')? {
        let name = scanner.word("the name of an extension")?;
        scanner.expect(b']')?;
        format!("[{name}]")
    } else {
        scanner.word("a key or '}'")?.to_owned()
    };
    if scanner.peek()? != Some(b'{') {
        scanner.expect(b':')?;
    }
    Ok(key)
}
