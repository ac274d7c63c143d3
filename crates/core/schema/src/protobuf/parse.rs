//! Parses the declarations of a `.proto` file. As in Confluent's registry, field numbers and names
//! are not cross-checked.

use std::collections::BTreeSet;

use super::ast::{
    Enum, EnumValue, Extend, Extensions, Field, FieldType, File, Group, Label, Message, Method,
    Oneof, Payload, Range, Reserved, Service, Syntax, scalar_number,
};
use super::options;
use super::scanner::{Parsed, Scanner};
use crate::SchemaError;
use crate::error::Quoted;
use crate::limits::MAX_FIELD_NUMBER;

pub fn parse(text: &str) -> Parsed<File> {
    let mut parser = Parser { scanner: Scanner::new(text), syntax: None };
    parser.syntax()?;
    let mut file = File { syntax: parser.syntax, ..File::default() };
    while parser.scanner.peek()?.is_some() {
        if !parser.scanner.eat(b';')? {
            parser.file_declaration(&mut file)?;
        }
    }
    check_unique(
        file.messages.iter().map(|it| &it.name).chain(file.enums.iter().map(|it| &it.name)),
    )?;
    check_unique(file.services.iter().map(|it| &it.name))?;
    Ok(file)
}

fn check_unique<'a>(mut names: impl Iterator<Item = &'a String>) -> Parsed<()> {
    let mut seen = BTreeSet::new();
    match names.find(|name| !seen.insert(*name)) {
        Some(name) => {
            Err(SchemaError::invalid(format!("The name {} is defined twice", Quoted(name))))
        }
        None => Ok(()),
    }
}

struct Parser<'a> {
    scanner: Scanner<'a>,
    syntax: Option<Syntax>,
}

impl Parser<'_> {
    fn syntax(&mut self) -> Parsed<()> {
        if self.scanner.eat_word("syntax")? {
            self.scanner.expect(b'=')?;
            let syntax = Syntax::from_name(&self.scanner.string()?);
            self.syntax = Some(
                syntax.ok_or_else(|| self.scanner.error("the syntax must be proto2 or proto3"))?,
            );
            self.scanner.expect(b';')?;
        }
        Ok(())
    }

    fn file_declaration(&mut self, file: &mut File) -> Parsed<()> {
        match self.scanner.word("a declaration")? {
            "package" => {
                file.package = Some(self.name("a package name")?);
                self.scanner.expect(b';')?;
            }
            "import" => self.import(file)?,
            "option" => file.options.push(options::statement(&mut self.scanner)?),
            "message" => file.messages.push(self.message()?),
            "enum" => file.enums.push(self.enumeration()?),
            "extend" => file.extends.push(self.extend()?),
            "service" => file.services.push(self.service()?),
            "syntax" => return Err(self.scanner.error("'syntax' must be the first declaration")),
            "edition" => {
                return Err(self.scanner.error("editions are not supported; use proto2 or proto3"));
            }
            other => {
                return Err(self
                    .scanner
                    .error(format!("expected a declaration, found {}", Quoted(other))));
            }
        }
        Ok(())
    }

    fn import(&mut self, file: &mut File) -> Parsed<()> {
        if self.scanner.eat_word("public")? {
            file.public_imports.push(self.scanner.string()?);
        } else if self.scanner.eat_word("weak")? {
            self.scanner.string()?;
        } else {
            file.imports.push(self.scanner.string()?);
        }
        self.scanner.expect(b';')
    }

    fn name(&mut self, expected: &str) -> Parsed<String> {
        self.scanner.word(expected).map(str::to_owned)
    }

    /// The `name = 1` of a field, group or enum value.
    fn name_and_number(&mut self) -> Parsed<(String, i32)> {
        if self.scanner.peek()?.is_some_and(|byte| byte.is_ascii_digit()) {
            return Err(self.scanner.error("a name cannot start with a digit"));
        }
        let name = self.name("a name")?;
        self.scanner.expect(b'=')?;
        Ok((name, self.scanner.integer()?))
    }

    /// Calls `declaration` for each declaration between braces.
    fn block(&mut self, mut declaration: impl FnMut(&mut Self) -> Parsed<()>) -> Parsed<()> {
        self.scanner.expect(b'{')?;
        self.scanner.descend()?;
        while !self.scanner.eat(b'}')? {
            if self.scanner.peek()?.is_none() {
                return Err(self.scanner.error("expected '}'"));
            } else if !self.scanner.eat(b';')? {
                declaration(self)?;
            }
        }
        self.scanner.ascend();
        Ok(())
    }

    fn message(&mut self) -> Parsed<Message> {
        let name = self.name("a message name")?;
        self.message_body(name)
    }

    fn message_body(&mut self, name: String) -> Parsed<Message> {
        let mut message = Message { name, ..Message::default() };
        self.block(|parser| {
            if parser.scanner.eat_word("message")? {
                message.messages.push(parser.message()?);
                Ok(())
            } else {
                parser.message_declaration(&mut message)
            }
        })?;
        Ok(message)
    }

    fn message_declaration(&mut self, message: &mut Message) -> Parsed<()> {
        if self.scanner.eat_word("option")? {
            message.options.push(options::statement(&mut self.scanner)?);
        } else if self.scanner.eat_word("enum")? {
            message.enums.push(self.enumeration()?);
        } else if self.scanner.eat_word("oneof")? {
            message.oneofs.push(self.oneof()?);
        } else if self.scanner.eat_word("extend")? {
            message.extends.push(self.extend()?);
        } else if self.scanner.eat_word("reserved")? {
            message.reserved.push(self.reserved()?);
        } else if self.scanner.eat_word("extensions")? {
            let ranges = self.separated(Self::range)?;
            message
                .extensions
                .push(Extensions { ranges, options: options::bracketed(&mut self.scanner)? });
            self.scanner.expect(b';')?;
        } else {
            self.field_or_group(&mut message.fields, &mut message.groups)?;
        }
        Ok(())
    }

    fn label(&mut self) -> Parsed<Option<Label>> {
        let word = self.scanner.peek_word()?;
        let label = Label::ALL.into_iter().find(|label| label.name() == word);
        match (label, self.syntax) {
            (Some(Label::Required), Some(Syntax::Proto3)) => {
                Err(self.scanner.error("proto3 has no required fields"))
            }
            (Some(_), _) => self.scanner.eat_word(word).map(|_| label),
            (None, syntax) if syntax == Some(Syntax::Proto3) || word == "map" => Ok(None),
            (None, _) => Err(self.scanner.error(
                "expected optional, required or repeated; for fields without a label, start the \
                 schema with syntax = \"proto3\";",
            )),
        }
    }

    fn field(&mut self, label: Option<Label>) -> Parsed<Field> {
        let field_type = match self.scanner.word("a field type")? {
            "map" if label.is_some() => {
                return Err(self.scanner.error("a map field cannot have a label"));
            }
            "map" => self.map_type()?,
            name => FieldType::Plain(name.to_owned()),
        };
        let (name, number) = self.name_and_number()?;
        let options = options::in_field_order(options::bracketed(&mut self.scanner)?, &field_type);
        self.scanner.expect(b';')?;
        Ok(Field { label, field_type, name, number, options })
    }

    fn map_type(&mut self) -> Parsed<FieldType> {
        self.scanner.expect(b'<')?;
        let key = self.name("a key type")?;
        if scalar_number(&key).is_none() || matches!(key.as_str(), "float" | "double" | "bytes") {
            return Err(self
                .scanner
                .error("the key of a map must be an integer type, bool or string"));
        }
        self.scanner.expect(b',')?;
        let value = self.name("a value type")?;
        self.scanner.expect(b'>')?;
        Ok(FieldType::Map { key, value })
    }

    fn field_or_group(&mut self, fields: &mut Vec<Field>, groups: &mut Vec<Group>) -> Parsed<()> {
        let label = self.label()?;
        if self.scanner.eat_word("group")? {
            self.group(label).map(|group| groups.push(group))
        } else {
            self.field(label).map(|field| fields.push(field))
        }
    }

    fn group(&mut self, label: Option<Label>) -> Parsed<Group> {
        let (name, number) = self.name_and_number()?;
        let options = options::bracketed(&mut self.scanner)?;
        // A group counts as two nesting levels, because it uses the stack frames of both a field
        // and a message.
        self.scanner.descend()?;
        let message = self.message_body(name)?;
        self.scanner.ascend();
        Ok(Group { label, number, options, message })
    }

    fn extend(&mut self) -> Parsed<Extend> {
        let mut extend = Extend {
            extendee: self.name("a message name")?,
            fields: Vec::new(),
            groups: Vec::new(),
        };
        self.block(|parser| parser.field_or_group(&mut extend.fields, &mut extend.groups))?;
        Ok(extend)
    }

    fn oneof(&mut self) -> Parsed<Oneof> {
        let mut oneof = Oneof { name: self.name("a oneof name")?, ..Oneof::default() };
        self.block(|parser| {
            if parser.scanner.eat_word("option")? {
                oneof.options.push(options::statement(&mut parser.scanner)?);
            } else if parser.scanner.eat_word("group")? {
                oneof.groups.push(parser.group(None)?);
            } else {
                oneof.fields.push(parser.field(None)?);
            }
            Ok(())
        })?;
        Ok(oneof)
    }

    fn separated<T>(&mut self, item: impl Fn(&mut Self) -> Parsed<T>) -> Parsed<Vec<T>> {
        let mut items = vec![item(self)?];
        while self.scanner.eat(b',')? {
            items.push(item(self)?);
        }
        Ok(items)
    }

    fn range(&mut self) -> Parsed<Range> {
        let first = self.scanner.integer()?;
        if !self.scanner.eat_word("to")? {
            return Ok(Range { first, last: None });
        }
        let last = if self.scanner.eat_word("max")? {
            MAX_FIELD_NUMBER
        } else {
            self.scanner.integer()?
        };
        Ok(Range { first, last: Some(last.min(MAX_FIELD_NUMBER)) })
    }

    fn reserved(&mut self) -> Parsed<Vec<Reserved>> {
        let reserved = self.separated(|parser| {
            if parser.scanner.is_at_string()? {
                parser.scanner.string().map(Reserved::Name)
            } else {
                parser.range().map(Reserved::Numbers)
            }
        })?;
        self.scanner.expect(b';')?;
        Ok(reserved)
    }

    fn enumeration(&mut self) -> Parsed<Enum> {
        let mut enumeration = Enum { name: self.name("an enum name")?, ..Enum::default() };
        self.block(|parser| {
            if parser.scanner.eat_word("option")? {
                enumeration.options.push(options::statement(&mut parser.scanner)?);
            } else if parser.scanner.eat_word("reserved")? {
                enumeration.reserved.push(parser.reserved()?);
            } else {
                let (name, number) = parser.name_and_number()?;
                enumeration.values.push(EnumValue {
                    name,
                    number,
                    options: options::bracketed(&mut parser.scanner)?,
                });
                parser.scanner.expect(b';')?;
            }
            Ok(())
        })?;
        Ok(enumeration)
    }

    fn keyword(&mut self, keyword: &str) -> Parsed<()> {
        if self.scanner.eat_word(keyword)? {
            Ok(())
        } else {
            Err(self.scanner.error(format!("expected '{keyword}'")))
        }
    }

    fn service(&mut self) -> Parsed<Service> {
        let mut service = Service { name: self.name("a service name")?, ..Service::default() };
        self.block(|parser| {
            if parser.scanner.eat_word("option")? {
                service.options.push(options::statement(&mut parser.scanner)?);
            } else {
                service.methods.push(parser.method()?);
            }
            Ok(())
        })?;
        Ok(service)
    }

    fn method(&mut self) -> Parsed<Method> {
        self.keyword("rpc")?;
        let name = self.name("a method name")?;
        let request = self.payload()?;
        self.keyword("returns")?;
        let mut method = Method { name, request, response: self.payload()?, options: Vec::new() };
        if !self.scanner.eat(b';')? {
            self.block(|parser| {
                parser.keyword("option")?;
                options::statement(&mut parser.scanner).map(|option| method.options.push(option))
            })?;
        }
        Ok(method)
    }

    fn payload(&mut self) -> Parsed<Payload> {
        self.scanner.expect(b'(')?;
        let payload = Payload {
            is_stream: self.scanner.eat_word("stream")?,
            type_name: self.name("a message name")?,
        };
        self.scanner.expect(b')')?;
        Ok(payload)
    }
}
