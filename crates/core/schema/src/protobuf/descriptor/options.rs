//! Converts Protobuf options between `.proto` text and descriptor messages, using one table for
//! both directions.

use super::wire::{Fields, Malformed, Writer};
use crate::protobuf::ast::{OptionValue, ProtoOption, standard_option};

/// The Protobuf options that are defined for one kind of declaration, such as a file, message or
/// field.
pub struct Table {
    /// The name, field number and type of each standard option, in the order in which Confluent
    /// prints them.
    standard: &'static [(&'static str, u64, Type)],
    /// The name of the Protobuf option that holds Confluent's metadata for this kind of element,
    /// such as `confluent.field_meta`.
    meta: Option<&'static str>,
}

enum Type {
    String,
    Bool,
    /// An enum option: the number of its first value, and the value names.
    Enum(u64, &'static [&'static str]),
    RepeatedEnum(&'static [&'static str]),
}

/// The field number of Confluent's `Meta` extension, which is the same in all Protobuf options
/// messages.
const META: u64 = 1088;
/// The field names of the `confluent.Rule` message, in order of their field numbers, which start
/// at 1.
const RULE_FIELDS: [&str; 4] = ["name", "doc", "expr", "sql"];

pub const FILE: Table = Table {
    standard: &[
        ("java_package", 1, Type::String),
        ("java_outer_classname", 8, Type::String),
        ("java_multiple_files", 10, Type::Bool),
        ("java_generate_equals_and_hash", 20, Type::Bool),
        ("java_string_check_utf8", 27, Type::Bool),
        ("optimize_for", 9, Type::Enum(1, &["SPEED", "CODE_SIZE", "LITE_RUNTIME"])),
        ("go_package", 11, Type::String),
        ("cc_generic_services", 16, Type::Bool),
        ("java_generic_services", 17, Type::Bool),
        ("py_generic_services", 18, Type::Bool),
        ("deprecated", 23, Type::Bool),
        ("cc_enable_arenas", 31, Type::Bool),
        ("objc_class_prefix", 36, Type::String),
        ("csharp_namespace", 37, Type::String),
        ("swift_prefix", 39, Type::String),
        ("php_class_prefix", 40, Type::String),
        ("php_namespace", 41, Type::String),
        ("php_metadata_namespace", 44, Type::String),
        ("ruby_package", 45, Type::String),
    ],
    meta: Some("confluent.file_meta"),
};

pub const MESSAGE: Table = Table {
    standard: &[
        ("no_standard_descriptor_accessor", 2, Type::Bool),
        ("deprecated", 3, Type::Bool),
        ("map_entry", 7, Type::Bool),
    ],
    meta: Some("confluent.message_meta"),
};

pub const FIELD: Table = Table {
    standard: &[
        ("ctype", 1, Type::Enum(0, &["STRING", "CORD", "STRING_PIECE"])),
        ("packed", 2, Type::Bool),
        ("jstype", 6, Type::Enum(0, &["JS_NORMAL", "JS_STRING", "JS_NUMBER"])),
        ("deprecated", 3, Type::Bool),
        ("debug_redact", 16, Type::Bool),
        (
            "retention",
            17,
            Type::Enum(0, &["RETENTION_UNKNOWN", "RETENTION_RUNTIME", "RETENTION_SOURCE"]),
        ),
        (
            "targets",
            19,
            Type::RepeatedEnum(&[
                "TARGET_TYPE_UNKNOWN",
                "TARGET_TYPE_FILE",
                "TARGET_TYPE_EXTENSION_RANGE",
                "TARGET_TYPE_MESSAGE",
                "TARGET_TYPE_FIELD",
                "TARGET_TYPE_ONEOF",
                "TARGET_TYPE_ENUM",
                "TARGET_TYPE_ENUM_ENTRY",
                "TARGET_TYPE_SERVICE",
                "TARGET_TYPE_METHOD",
            ]),
        ),
    ],
    meta: Some("confluent.field_meta"),
};

pub const ENUM: Table = Table {
    standard: &[("allow_alias", 2, Type::Bool), ("deprecated", 3, Type::Bool)],
    meta: Some("confluent.enum_meta"),
};

pub const ENUM_VALUE: Table = Table {
    standard: &[("deprecated", 1, Type::Bool), ("debug_redact", 3, Type::Bool)],
    meta: Some("confluent.enum_value_meta"),
};

pub const SERVICE: Table = Table { standard: &[("deprecated", 33, Type::Bool)], meta: None };

pub const METHOD: Table = Table {
    standard: &[
        ("deprecated", 33, Type::Bool),
        (
            "idempotency_level",
            34,
            Type::Enum(0, &["IDEMPOTENCY_UNKNOWN", "NO_SIDE_EFFECTS", "IDEMPOTENT"]),
        ),
    ],
    meta: None,
};

impl Table {
    pub fn decode(&self, fields: &Fields<'_>) -> Result<Vec<ProtoOption>, Malformed> {
        let symbol = |names: &[&str], index: u64| {
            Some(OptionValue::Word((*names.get(usize::try_from(index).ok()?)?).to_owned()))
        };

        let mut options = Vec::new();
        for (name, number, option_type) in self.standard {
            let varint = fields.varint(*number);
            let values = match option_type {
                Type::String => vec![fields.string(*number).map(OptionValue::String)],
                Type::Bool => vec![varint.map(|value| OptionValue::Word((value != 0).to_string()))],
                Type::Enum(first, names) => {
                    vec![varint.and_then(|value| symbol(names, value.checked_sub(*first)?))]
                }
                Type::RepeatedEnum(names) => {
                    fields.varints(*number)?.into_iter().map(|it| symbol(names, it)).collect()
                }
            };
            options.extend(
                values.into_iter().flatten().map(|value| ProtoOption::standard(name, value)),
            );
        }

        if let Some(name) = self.meta {
            let entries = decode_meta(&fields.message(META)?)?;
            if !entries.is_empty() {
                options.push(ProtoOption {
                    name: name.to_owned(),
                    is_custom: true,
                    value: OptionValue::Map(entries),
                });
            }
        }

        Ok(options)
    }

    pub fn encode(&self, options: &[ProtoOption]) -> Writer {
        let mut writer = Writer::default();
        for (name, number, option_type) in self.standard {
            let Some(text) = standard_option(options, name) else { continue };
            let index = |names: &[&str], text: &str| {
                names.iter().position(|name| *name == text).map(|it| it as u64)
            };
            match option_type {
                Type::String => writer.string(*number, text),
                Type::Bool => writer.varint(*number, u64::from(text == "true")),
                Type::Enum(first, names) => {
                    index(names, text).into_iter().for_each(|it| writer.varint(*number, first + it))
                }
                Type::RepeatedEnum(names) => {
                    let texts = options
                        .iter()
                        .filter(|it| it.name == *name)
                        .filter_map(|it| it.value.as_text());
                    texts
                        .filter_map(|text| index(names, text))
                        .for_each(|it| writer.varint(*number, it));
                }
            }
        }

        let mut meta = Writer::default();
        for option in options
            .iter()
            .filter(|it| it.is_custom && Some(it.name.trim_start_matches('.')) == self.meta)
        {
            encode_meta(&option.value.clone().members_to_maps(), &mut meta);
        }
        writer.message(META, meta);

        writer
    }
}

fn decode_meta(meta: &Fields<'_>) -> Result<Vec<(String, OptionValue)>, Malformed> {
    let entry = |key: &str, text: String| (key.to_owned(), OptionValue::String(text));
    let present = |fields: &Fields<'_>, key: &str, number| {
        Some(entry(key, fields.string(number).filter(|it| !it.is_empty())?))
    };
    let params = meta.messages(2, |param| {
        let key = param.string(1).unwrap_or_default();
        // Put `value` before `key` for a decimal's `precision` and `scale` parameters, to match
        // Confluent's output.
        let is_reversed = key == "precision" || key == "scale";
        let mut entries =
            vec![entry("key", key), entry("value", param.string(2).unwrap_or_default())];
        entries.rotate_left(usize::from(is_reversed));
        Ok::<_, Malformed>(OptionValue::Map(entries))
    })?;
    let rules = meta.messages(4, |rule| {
        let entries =
            RULE_FIELDS.iter().zip(1..).filter_map(|(key, number)| present(rule, key, number));
        Ok::<_, Malformed>(OptionValue::Map(entries.collect()))
    })?;
    let tags = meta.strings(3).map(OptionValue::String).collect();
    let lists = [("params", params), ("tags", tags), ("rules", rules)]
        .into_iter()
        .filter(|(_, items)| !items.is_empty());
    let lists = lists.map(|(key, items)| (key.to_owned(), OptionValue::List(items)));
    Ok(present(meta, "doc", 1).into_iter().chain(lists).collect())
}

fn encode_meta(value: &OptionValue, meta: &mut Writer) {
    let strings = |item: &OptionValue, keys: &[&str]| {
        let mut writer = Writer::default();
        for (key, value) in entries(item) {
            if let (Some(index), Some(text)) =
                (keys.iter().position(|it| it == key), value.as_text())
            {
                writer.string(index as u64 + 1, text);
            }
        }
        writer
    };
    for (key, value) in entries(value) {
        for item in value.items() {
            match (key.as_str(), item.as_text()) {
                ("doc", Some(text)) => meta.string(1, text),
                ("params", None) => meta.message(2, strings(item, &["key", "value"])),
                ("tags", Some(text)) => meta.string(3, text),
                ("rules", None) => meta.message(4, strings(item, &RULE_FIELDS)),
                _ => {}
            }
        }
    }
}

fn entries(value: &OptionValue) -> &[(String, OptionValue)] {
    if let OptionValue::Map(entries) = value { entries } else { &[] }
}
