//! Rewrites a `.proto` file into its normalized form, or into the schema registry's
//! `ignore_extensions` output format.
//!
//! The normal form sorts imports, fields, options and ranges, and uses absolute type names.
//! Messages keep their order, because records identify their message by its index.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::take;

use super::ast::{
    Enum, Extend, Extensions, Field, FieldType, File, Group, Message, OptionValue, ProtoOption,
    Range, Reserved, Syntax, scalar_number,
};
use super::symbols::{Definition, Symbols, qualify};
use crate::SchemaError;
use crate::limits::{Budget, MAX_STEPS};

/// Normalizes a `.proto` file. With `merges_paths`, the options `(a).b.c` and `(a).b.d` are merged
/// into one message `b`; otherwise `b` becomes a list of two messages.
pub fn normalize(
    mut file: File,
    symbols: &Symbols<'_>,
    merges_paths: bool,
) -> Result<File, SchemaError> {
    let mut normalizer = Normalizer { symbols, budget: Budget::new(MAX_STEPS), merges_paths };
    let scope = file.package.as_deref().unwrap_or_default();
    file.syntax = file.syntax.filter(|syntax| *syntax == Syntax::Proto3);
    for imports in [&mut file.imports, &mut file.public_imports] {
        imports.sort();
        imports.dedup();
    }
    normalizer.options(scope, &mut file.options)?;
    normalizer.types(scope, &mut file.messages, &mut file.enums)?;
    normalizer.extends(scope, &mut file.extends)?;
    for service in &mut file.services {
        normalizer.options(scope, &mut service.options)?;
        for method in &mut service.methods {
            for payload in [&mut method.request, &mut method.response] {
                payload.type_name = normalizer.absolute(scope, &payload.type_name)?.0;
            }
            normalizer.options(scope, &mut method.options)?;
        }
    }
    Ok(file)
}

struct Normalizer<'a> {
    symbols: &'a Symbols<'a>,
    budget: Budget,
    merges_paths: bool,
}

impl<'a> Normalizer<'a> {
    fn absolute(
        &mut self,
        scope: &str,
        name: &str,
    ) -> Result<(String, Definition<'a>), SchemaError> {
        let (full_name, symbol) = self.symbols.require_type(scope, name, &mut self.budget)?;
        Ok((format!(".{full_name}"), symbol.definition))
    }

    fn types(
        &mut self,
        scope: &str,
        messages: &mut Vec<Message>,
        enums: &mut [Enum],
    ) -> Result<(), SchemaError> {
        messages.retain(|message| message.map_entry().is_none());
        for message in messages {
            let scope = qualify(scope, &message.name);
            self.message(&scope, message)?;
            self.types(&scope, &mut message.messages, &mut message.enums)?;
        }
        for enumeration in enums {
            sort_reserved(&mut enumeration.reserved);
            self.options(scope, &mut enumeration.options)?;
            enumeration.values.sort_by(|a, b| (a.number, &a.name).cmp(&(b.number, &b.name)));
            enumeration
                .values
                .iter_mut()
                .try_for_each(|value| self.options(scope, &mut value.options))?;
        }
        Ok(())
    }

    fn message(&mut self, scope: &str, message: &mut Message) -> Result<(), SchemaError> {
        sort_reserved(&mut message.reserved);
        self.options(scope, &mut message.options)?;
        self.fields(scope, &mut message.fields)?;
        self.groups(scope, &mut message.groups)?;

        message.oneofs.retain(|oneof| !oneof.fields.is_empty());
        for oneof in &mut message.oneofs {
            self.options(scope, &mut oneof.options)?;
            self.fields(scope, &mut oneof.fields)?;
            self.groups(scope, &mut oneof.groups)?;
        }
        message.oneofs.sort_by_key(|oneof| oneof.fields[0].number);

        for Extensions { ranges, mut options } in take(&mut message.extensions) {
            self.options(scope, &mut options)?;
            // Every extension range gets a copy of the options, so charge the work budget for each.
            self.budget.spend(
                ranges.len()
                    * options
                        .iter()
                        .map(|option| option.name.len() + size(&option.value))
                        .sum::<usize>(),
            )?;
            let single = |range: Range| Extensions {
                ranges: vec![shortest(range)],
                options: options.clone(),
            };
            message.extensions.extend(ranges.into_iter().map(single));
        }
        message.extensions.sort_by_key(|extensions| extensions.ranges[0].first);

        self.extends(scope, &mut message.extends)
    }

    fn groups(&mut self, scope: &str, groups: &mut [Group]) -> Result<(), SchemaError> {
        groups.sort_by_key(|group| group.number);
        for Group { options, message, .. } in groups {
            self.options(scope, options)?;
            let scope = qualify(scope, &message.name);
            self.message(&scope, message)?;
            self.types(&scope, &mut message.messages, &mut message.enums)?;
        }
        Ok(())
    }

    /// Merges the Protobuf `extend` blocks that extend the same message.
    fn extends(&mut self, scope: &str, extends: &mut Vec<Extend>) -> Result<(), SchemaError> {
        let mut positions = BTreeMap::new();
        for mut extend in take(extends)
            .into_iter()
            .filter(|extend| !extend.fields.is_empty() || !extend.groups.is_empty())
        {
            extend.extendee = self.absolute(scope, &extend.extendee)?.0;
            let position = *positions.entry(extend.extendee.clone()).or_insert(extends.len());
            match extends.get_mut(position) {
                Some(first) => {
                    first.fields.append(&mut extend.fields);
                    first.groups.append(&mut extend.groups);
                }
                None => extends.push(extend),
            }
        }
        extends.iter_mut().try_for_each(|extend| {
            self.fields(scope, &mut extend.fields)?;
            self.groups(scope, &mut extend.groups)
        })
    }

    fn fields(&mut self, scope: &str, fields: &mut [Field]) -> Result<(), SchemaError> {
        fields.sort_by_key(|field| field.number);
        for field in fields {
            if let FieldType::Plain(name) = &field.field_type
                && scalar_number(name).is_none()
            {
                field.field_type = match self.absolute(scope, name)? {
                    (_, Definition::MapEntry { key, value }) => {
                        self.budget.spend_on_text(key.len() + value.len())?;
                        FieldType::Map { key: key.to_owned(), value: value.to_owned() }
                    }
                    (absolute, _) => FieldType::Plain(absolute),
                };
            }
            if let FieldType::Map { value, .. } = &mut field.field_type {
                field.label = None;
                // Leave a map's value type unchanged if it is undefined, because Confluent accepts
                // such a schema.
                if let Some((full_name, _)) =
                    self.symbols.find_type(scope, value, &mut self.budget)?
                {
                    *value = format!(".{full_name}");
                }
            }
            self.options(scope, &mut field.options)?;
        }
        Ok(())
    }

    /// Sorts options by name, and merges the occurrences of a known extension that is not repeated.
    fn options(&mut self, scope: &str, options: &mut Vec<ProtoOption>) -> Result<(), SchemaError> {
        let mut by_name: BTreeMap<String, (bool, Vec<ProtoOption>)> = BTreeMap::new();
        for mut option in take(options) {
            let mut is_singular = false;
            if option.is_custom
                && let Some((name, is_repeated)) =
                    self.symbols.find_extension(scope, &option.name, &mut self.budget)?
            {
                option.name = name.to_owned();
                if is_repeated || !self.merges_paths {
                    option.value = option.value.members_to_maps();
                }
                is_singular = !is_repeated;
            }
            by_name.entry(option.name.clone()).or_insert((is_singular, Vec::new())).1.push(option);
        }
        for (is_singular, occurrences) in by_name.into_values() {
            if is_singular {
                options.extend(merge(occurrences))
            } else {
                options.extend(occurrences)
            }
        }
        options.iter_mut().try_for_each(|option| self.value(scope, &mut option.value))
    }

    fn value(&mut self, scope: &str, value: &mut OptionValue) -> Result<(), SchemaError> {
        match value {
            OptionValue::String(_) => {}
            OptionValue::Word(word) => *word = decimal(word).unwrap_or_else(|| take(word)),
            OptionValue::Member(member) => self.value(scope, &mut member.value)?,
            OptionValue::List(items) => {
                items.iter_mut().try_for_each(|item| self.nested_value(scope, item))?
            }
            OptionValue::Map(entries) => {
                entries.retain(|(_, value)| !value.items().is_empty());
                for (key, value) in entries.iter_mut() {
                    if let Some(name) = key.strip_prefix('[').and_then(|key| key.strip_suffix(']'))
                        && let Some((full_name, _)) =
                            self.symbols.find_extension(scope, name, &mut self.budget)?
                    {
                        *key = format!("[{full_name}]");
                    }
                    self.nested_value(scope, value)?;
                }
                entries.sort_by(|a, b| a.0.cmp(&b.0));
                entries.dedup_by(|a, b| a.0 == b.0);
            }
        }
        Ok(())
    }

    /// Normalizes an option value inside a map or list, and replaces a one-element list with its
    /// element.
    fn nested_value(&mut self, scope: &str, value: &mut OptionValue) -> Result<(), SchemaError> {
        self.value(scope, value)?;
        if let OptionValue::List(items) = value
            && items.len() == 1
        {
            *value = items.remove(0);
        }
        Ok(())
    }
}

/// Combines repeated declarations of one Protobuf option: message values are merged, and any other
/// value replaces all earlier ones.
fn merge(mut occurrences: Vec<ProtoOption>) -> Option<ProtoOption> {
    let messages = occurrences.iter().rev().take_while(|option| is_message(&option.value)).count();
    let merged = (messages > 1).then(|| {
        merge_messages(
            &occurrences[occurrences.len() - messages..]
                .iter()
                .map(|option| &option.value)
                .collect::<Vec<_>>(),
        )
    });
    let last = occurrences.pop()?;
    Some(ProtoOption { value: merged.unwrap_or_else(|| last.value.members_to_maps()), ..last })
}

fn is_message(value: &OptionValue) -> bool {
    matches!(value, OptionValue::Map(_) | OptionValue::Member(_))
}

/// Merges several message-typed values of the same Protobuf option. A field that occurs in more
/// than one becomes a list of its distinct values. A field inside a dotted path, such as `b` in
/// `(a).b.c`, cannot be repeated, so its values are merged recursively instead.
fn merge_messages(messages: &[&OptionValue]) -> OptionValue {
    let mut by_key: BTreeMap<&String, Vec<&OptionValue>> = BTreeMap::new();
    for message in messages {
        match message {
            OptionValue::Map(entries) => {
                entries.iter().for_each(|(key, value)| by_key.entry(key).or_default().push(value))
            }
            OptionValue::Member(member) => {
                by_key.entry(&member.name).or_default().push(&member.value)
            }
            _ => {}
        }
    }

    let entries = by_key.into_iter().map(|(key, values)| {
        let is_on_path = values.iter().any(|value| matches!(value, OptionValue::Member(_)));
        let merged = match values[..] {
            [only] => only.clone().members_to_maps(),
            _ if is_on_path && values.iter().all(|value| is_message(value)) => {
                merge_messages(&values)
            }
            _ => {
                let mut seen = BTreeSet::new();
                let distinct =
                    values.iter().flat_map(|value| value.items()).filter(|item| seen.insert(*item));
                OptionValue::List(distinct.map(|item| item.clone().members_to_maps()).collect())
            }
        };
        (key.clone(), merged)
    });
    OptionValue::Map(entries.collect())
}

/// The approximate size of an option value's text, in bytes.
fn size(value: &OptionValue) -> usize {
    2 + match value {
        OptionValue::String(text) | OptionValue::Word(text) => text.len(),
        OptionValue::Member(member) => member.name.len() + size(&member.value),
        OptionValue::Map(entries) => {
            entries.iter().map(|(key, value)| key.len() + size(value)).sum()
        }
        OptionValue::List(items) => items.iter().map(size).sum(),
    }
}

/// A number in decimal notation. Confluent's normal form rounds to three digits after the point.
fn decimal(word: &str) -> Option<String> {
    let (sign, digits) = word.strip_prefix('-').map_or((1, word), |digits| (-1, digits));
    let integer = match digits.as_bytes() {
        [b'0', b'x' | b'X', ..] => i128::from_str_radix(&digits[2..], 16).ok(),
        [b'0', ..] => i128::from_str_radix(digits, 8).ok(),
        [b'1'..=b'9', ..] => digits.parse().ok(),
        _ => return None,
    };
    if let Some(integer) = integer {
        return Some(integer.checked_mul(sign)?.to_string());
    }
    let number: f64 =
        word.trim_end_matches(['f', 'F']).parse().ok().filter(|it: &f64| it.is_finite())?;
    let rounded =
        if number.fract() == 0.0 { number } else { format!("{number:.3}").parse().ok()? };
    Some((rounded + 0.0).to_string())
}

fn shortest(range: Range) -> Range {
    Range::inclusive(range.first, range.last())
}

/// Splits and sorts `reserved` statements: one for each range or name, numbers first.
fn sort_reserved(statements: &mut Vec<Vec<Reserved>>) {
    let single = |item| match item {
        Reserved::Numbers(range) => vec![Reserved::Numbers(shortest(range))],
        name => vec![name],
    };
    *statements = take(statements).into_iter().flatten().map(single).collect();
    statements.sort();
}

/// Removes `extend`, `extensions` and all custom options but Confluent's.
pub fn without_extensions(mut file: File) -> File {
    file.extends.clear();
    strip_options(&mut file.options);
    strip_types(&mut file.messages, &mut file.enums);
    for service in &mut file.services {
        strip_options(&mut service.options);
        service.methods.iter_mut().for_each(|method| strip_options(&mut method.options));
    }
    file
}

fn strip_options(options: &mut Vec<ProtoOption>) {
    options.retain(|option| !option.is_custom || option.name.starts_with("confluent."));
}

fn strip_types(messages: &mut [Message], enums: &mut [Enum]) {
    fn strip_fields(fields: &mut [Field], groups: &mut [Group]) {
        fields.iter_mut().for_each(|field| strip_options(&mut field.options));
        for group in groups {
            strip_options(&mut group.options);
            strip_types(std::slice::from_mut(&mut group.message), &mut []);
        }
    }
    for message in messages {
        message.extends.clear();
        message.extensions.clear();
        strip_options(&mut message.options);
        strip_fields(&mut message.fields, &mut message.groups);
        for oneof in &mut message.oneofs {
            strip_options(&mut oneof.options);
            strip_fields(&mut oneof.fields, &mut oneof.groups);
        }
        strip_types(&mut message.messages, &mut message.enums);
    }
    for enumeration in enums {
        strip_options(&mut enumeration.options);
        enumeration.values.iter_mut().for_each(|value| strip_options(&mut value.options));
    }
}
