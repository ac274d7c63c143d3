//! Prints a Protobuf schema as the `.proto` text that the registry stores. The schema's GUID is a
//! hash of that text, so all whitespace matters, including the indentation of empty lines.

use std::fmt::Display;

use super::ast::{
    Enum, Extend, Extensions, Field, File, Group, Label, Message, Method, Oneof, OptionValue,
    Payload, ProtoOption, Range, Reserved, Service,
};
use crate::SchemaError;
use crate::limits::{MAX_FIELD_NUMBER, MAX_SCHEMA_BYTES};

pub fn print(file: &File) -> Result<String, SchemaError> {
    let mut printer = Printer::default();
    printer.file(file);
    if printer.is_full() {
        return Err(SchemaError::limit(format!(
            "The stored form of the schema is longer than the limit of {MAX_SCHEMA_BYTES} bytes"
        )));
    }
    if printer.text.is_empty() {
        return Err(SchemaError::invalid("The schema declares nothing"));
    }
    Ok(printer.text)
}

#[derive(Default)]
struct Printer {
    text: String,
    level: usize,
}

impl Printer {
    /// Whether the output exceeds the schema size limit, at which printing stops. Indentation can
    /// make the text hundreds of times longer than its source.
    fn is_full(&self) -> bool {
        self.text.len() > MAX_SCHEMA_BYTES
    }

    /// Appends text with indentation. Only the last character of `piece` may be a line break.
    fn put(&mut self, piece: impl Display) {
        if self.is_full() {
            return;
        }
        if self.text.ends_with('\n') {
            self.text.extend(std::iter::repeat_n("  ", self.level));
        }
        self.text.push_str(&piece.to_string());
    }

    /// Prints a line break followed by the indented `items`. Prints nothing if there are no items.
    fn section<T>(&mut self, items: &[T], print: impl Fn(&mut Self, &T)) {
        if !items.is_empty() {
            self.put('\n');
            self.indented(items, print);
        }
    }

    fn indented<T>(&mut self, items: &[T], print: impl Fn(&mut Self, &T)) {
        self.level += 1;
        items.iter().for_each(|item| print(self, item));
        self.level -= 1;
    }

    fn file(&mut self, file: &File) {
        if let Some(syntax) = file.syntax {
            self.put(format_args!("syntax = \"{}\";\n", syntax.name()));
        }
        if let Some(package) = &file.package {
            self.put(format_args!("package {package};\n"));
        }
        self.line_break_if(file.imports.len() + file.public_imports.len());
        file.imports.iter().for_each(|path| self.put(format_args!("import {};\n", quoted(path))));
        file.public_imports
            .iter()
            .for_each(|path| self.put(format_args!("import public {};\n", quoted(path))));
        self.line_break_if(file.options.len());
        file.options.iter().for_each(|option| self.option_statement(option));
        self.line_break_if(file.messages.len() + file.enums.len());
        file.messages.iter().for_each(|message| self.message(message));
        file.enums.iter().for_each(|enumeration| self.enumeration(enumeration));
        self.line_break_if(file.extends.len());
        file.extends.iter().for_each(|extend| self.extend(extend));
        self.line_break_if(file.services.len());
        file.services.iter().for_each(|service| self.service(service));
    }

    fn line_break_if(&mut self, following_items: usize) {
        if following_items > 0 {
            self.put('\n');
        }
    }

    fn message(&mut self, message: &Message) {
        self.put(format_args!("message {} {{", message.name));
        self.message_body(message);
    }

    fn message_body(&mut self, message: &Message) {
        self.section(&message.reserved, |printer, reserved| printer.reserved(reserved));
        self.section(&message.options, Self::option_statement);
        self.section(&message.fields, Self::field);
        self.section(&message.oneofs, Self::oneof);
        self.section(&message.groups, Self::group);
        self.section(&message.extensions, Self::extensions);
        self.section(&message.extends, Self::extend);
        self.line_break_if(message.messages.len() + message.enums.len());
        self.indented(&message.messages, Self::message);
        self.indented(&message.enums, Self::enumeration);
        self.put("}\n");
    }

    fn label(&mut self, label: Option<Label>) {
        if let Some(label) = label {
            self.put(format_args!("{} ", label.name()));
        }
    }

    fn field(&mut self, field: &Field) {
        self.label(field.label);
        self.put(format_args!("{} {} = {}", field.field_type, field.name, field.number));
        self.end_statement(&field.options);
    }

    fn oneof(&mut self, oneof: &Oneof) {
        self.put(format_args!("oneof {} {{", oneof.name));
        self.section(&oneof.options, Self::option_statement);
        self.section(&oneof.fields, Self::field);
        self.section(&oneof.groups, Self::group);
        self.put("}\n");
    }

    fn group(&mut self, group: &Group) {
        self.label(group.label);
        self.put(format_args!("group {} = {} ", group.message.name, group.number));
        if !group.options.is_empty() {
            self.compact_list(&group.options, Self::option);
            self.put(' ');
        }
        self.put('{');
        self.message_body(&group.message);
    }

    fn extend(&mut self, extend: &Extend) {
        self.put(format_args!("extend {} {{", extend.extendee));
        self.section(&extend.fields, Self::field);
        self.section(&extend.groups, Self::group);
        self.put("}\n");
    }

    fn reserved(&mut self, reserved: &[Reserved]) {
        let items = reserved.iter().map(|item| match item {
            Reserved::Numbers(numbers) => range(numbers),
            Reserved::Name(name) => quoted(name),
        });
        self.put(format_args!("reserved {};\n", items.collect::<Vec<_>>().join(", ")));
    }

    fn extensions(&mut self, extensions: &Extensions) {
        self.put(format_args!(
            "extensions {}",
            extensions.ranges.iter().map(range).collect::<Vec<_>>().join(", ")
        ));
        self.end_statement(&extensions.options);
    }

    fn enumeration(&mut self, enumeration: &Enum) {
        self.put(format_args!("enum {} {{", enumeration.name));
        self.line_break_if(
            enumeration.reserved.len() + enumeration.options.len() + enumeration.values.len(),
        );
        self.indented(&enumeration.reserved, |printer, reserved| printer.reserved(reserved));
        self.indented(&enumeration.options, Self::option_statement);
        self.indented(&enumeration.values, |printer, value| {
            printer.put(format_args!("{} = {}", value.name, value.number));
            printer.end_statement(&value.options);
        });
        self.put("}\n");
    }

    fn service(&mut self, service: &Service) {
        self.put(format_args!("service {} {{", service.name));
        self.section(&service.options, Self::option_statement);
        self.section(&service.methods, Self::method);
        self.put("}\n");
    }

    fn method(&mut self, method: &Method) {
        let payload = |it: &Payload| {
            format!("({}{})", if it.is_stream { "stream " } else { "" }, it.type_name)
        };
        self.put(format_args!(
            "rpc {} {} returns {}",
            method.name,
            payload(&method.request),
            payload(&method.response)
        ));
        if !method.options.is_empty() {
            self.put(" {");
            self.section(&method.options, Self::option_statement);
            self.put('}');
        }
        self.put(";\n");
    }

    fn end_statement(&mut self, options: &[ProtoOption]) {
        if !options.is_empty() {
            self.put(' ');
            self.compact_list(options, Self::option);
        }
        self.put(";\n");
    }

    fn option_statement(&mut self, option: &ProtoOption) {
        self.put("option ");
        self.option(option);
        self.put(";\n");
    }

    fn option(&mut self, option: &ProtoOption) {
        if option.is_custom {
            self.put(format_args!("({})", option.name));
        } else {
            self.put(&option.name);
        }
        if !matches!(option.value, OptionValue::Member(_)) {
            self.put(" = ");
        }
        match &option.value {
            OptionValue::List(items) => self.compact_list(items, Self::value),
            value => self.value(value),
        }
    }

    fn value(&mut self, value: &OptionValue) {
        match value {
            OptionValue::String(text) => self.put(quoted(text)),
            OptionValue::Word(word) => self.put(word),
            OptionValue::Member(member) => {
                self.put('.');
                self.option(member);
            }
            OptionValue::List(items) => self.one_per_line(['[', ']'], items, Self::value),
            OptionValue::Map(entries) => {
                self.one_per_line(['{', '}'], entries, |printer, (key, value)| {
                    printer.put(format_args!("{key}: "));
                    printer.value(value);
                })
            }
        }
    }

    /// Prints a list, on the current line if it has only one item.
    fn compact_list<T>(&mut self, items: &[T], print: impl Fn(&mut Self, &T)) {
        if let [only] = items {
            self.put('[');
            print(self, only);
            self.put(']');
        } else {
            self.one_per_line(['[', ']'], items, print);
        }
    }

    fn one_per_line<T>(
        &mut self,
        [open, close]: [char; 2],
        items: &[T],
        print: impl Fn(&mut Self, &T),
    ) {
        self.put(format_args!("{open}\n"));
        self.level += 1;
        for (index, item) in items.iter().enumerate() {
            print(self, item);
            self.put(if index + 1 < items.len() { ",\n" } else { "\n" });
        }
        self.level -= 1;
        self.put(close);
    }
}

fn range(range: &Range) -> String {
    match range.last {
        None => range.first.to_string(),
        Some(MAX_FIELD_NUMBER..) => format!("{} to max", range.first),
        Some(last) => format!("{} to {last}", range.first),
    }
}

fn quoted(text: &str) -> String {
    let mut quoted = String::from('"');
    for c in text.chars() {
        match c {
            '\x07' => quoted.push_str("\\a"),
            '\x08' => quoted.push_str("\\b"),
            '\x0b' => quoted.push_str("\\v"),
            '\x0c' => quoted.push_str("\\f"),
            '\t' | '\n' | '\r' | '\\' | '\'' | '"' => quoted.extend(c.escape_default()),
            _ => quoted.push(c),
        }
    }
    quoted + "\""
}
