//! Compiles `.proto` declarations into [`Messages`]. Messages are compiled on demand from a queue,
//! so only the well-known types that a schema uses are kept. If two fields have the same number,
//! the first wins.

use std::collections::BTreeMap;

use super::{
    Cardinality, Encoding, Enum, Field, Integer, Kind, Message, MessageId, Messages, Special,
};
use crate::SchemaError;
use crate::limits::{Budget, Exhausted, MAX_FIELD_NUMBER, MAX_NAME_BYTES, MAX_STEPS};
use crate::protobuf::ast::{self, FieldType, File, Label, Syntax, standard_option};
use crate::protobuf::symbols::{find, qualify};
use crate::protobuf::{ProtobufSchema, parse};

/// The `.proto` source text that defines the well-known types of the files listed in
/// [`crate::protobuf::well_known`].
const WELL_KNOWN: [&str; 5] = [
    include_str!("well_known/confluent.proto"),
    include_str!("well_known/confluent_type.proto"),
    include_str!("well_known/google_descriptor.proto"),
    include_str!("well_known/google_protobuf.proto"),
    include_str!("well_known/google_type.proto"),
];

/// Compiles the messages of a Protobuf schema, and also returns the id of the first.
pub fn compile(schema: &ProtobufSchema) -> Result<(Messages, MessageId), SchemaError> {
    let well_known = WELL_KNOWN.map(|text| parse::parse(text).expect("the well-known files parse"));

    let mut index = Index {
        types: BTreeMap::new(),
        extends: Vec::new(),
        name_bytes: Budget::new(MAX_NAME_BYTES),
    };
    well_known.iter().try_for_each(|file| index.file(file, true))?;
    for file in schema.dependencies.iter().map(|(_, file)| file).chain([&schema.file]) {
        index.file(file, false)?;
    }

    let mut compiler = Compiler {
        types: &index.types,
        extensions: BTreeMap::new(),
        result: Messages {
            package: schema.file.package.clone().unwrap_or_default(),
            ..Messages::default()
        },
        enum_ids: BTreeMap::new(),
        queue: Vec::new(),
        budget: Budget::new(MAX_STEPS),
    };
    for (scope, extend, is_proto3) in &index.extends {
        if let Some((extendee, _)) =
            find(&index.types, scope, &extend.extendee, &mut compiler.budget)?
        {
            compiler.extensions.entry(extendee).or_default().push((scope, extend, *is_proto3));
        }
    }

    // Also compile types that no field refers to, because an `Any` can hold them.
    for (name, declared) in &index.types {
        if !declared.is_well_known || Special::of(name).is_some() {
            compiler.kind_of(name, *declared);
        }
    }
    while let Some((id, scope, declared)) = compiler.queue.pop() {
        compiler.message(id, scope, declared)?;
    }

    let mut result = compiler.result;
    result.top_level = place(&mut result, None, &schema.file.messages);
    let first = result.top_level.first().copied();
    Ok((
        result,
        first.ok_or_else(|| {
            SchemaError::invalid("The schema has no message, so it has no records")
        })?,
    ))
}

/// Assigns each message type declared in the schema its message index, by which the Confluent wire
/// format identifies the type.
fn place(
    result: &mut Messages,
    parent: Option<MessageId>,
    declared: &[ast::Message],
) -> Vec<MessageId> {
    let scope = parent.map_or(&result.package, |parent| &result.messages[parent].full_name).clone();
    let mut ids = Vec::new();
    for message in declared {
        let Some(id) = result.by_name.get(&qualify(&scope, &message.name)).copied() else { break };
        // A dotted name can resolve to a message that is also declared elsewhere. Keep the message
        // index of the first declaration.
        if result.messages[id].place.is_none() {
            result.messages[id].place = Some((parent, ids.len()));
            result.messages[id].nested = place(result, Some(id), &message.messages);
        }
        ids.push(id);
    }
    ids
}

#[derive(Clone, Copy)]
struct Declared<'a> {
    definition: Definition<'a>,
    is_proto3: bool,
    is_well_known: bool,
}

#[derive(Clone, Copy)]
enum Definition<'a> {
    Message(&'a ast::Message),
    Enum(&'a ast::Enum),
}

/// All declarations by full name.
struct Index<'a> {
    types: BTreeMap<String, Declared<'a>>,
    /// The `extend` blocks, each with its scope and whether its file is proto3.
    extends: Vec<(String, &'a ast::Extend, bool)>,
    name_bytes: Budget,
}

impl<'a> Index<'a> {
    fn file(&mut self, file: &'a File, is_well_known: bool) -> Result<(), Exhausted> {
        let is_proto3 = file.syntax == Some(Syntax::Proto3);
        let package = file.package.as_deref().unwrap_or_default();
        let types = file
            .messages
            .iter()
            .map(Definition::Message)
            .chain(file.enums.iter().map(Definition::Enum));
        for definition in types {
            self.add(package, Declared { definition, is_proto3, is_well_known })?;
        }
        self.add_extends(package, &file.extends, is_proto3)
    }

    fn add_extends(
        &mut self,
        scope: &str,
        extends: &'a [ast::Extend],
        is_proto3: bool,
    ) -> Result<(), Exhausted> {
        self.name_bytes.spend(scope.len() * extends.len())?;
        self.extends.extend(extends.iter().map(|extend| (scope.to_owned(), extend, is_proto3)));
        for group in extends.iter().flat_map(|extend| &extend.groups) {
            self.add(
                scope,
                Declared {
                    definition: Definition::Message(&group.message),
                    is_proto3,
                    is_well_known: false,
                },
            )?;
        }
        Ok(())
    }

    fn add(&mut self, scope: &str, declared: Declared<'a>) -> Result<(), Exhausted> {
        let (Definition::Message(ast::Message { name, .. })
        | Definition::Enum(ast::Enum { name, .. })) = declared.definition;
        let name = qualify(scope, name);
        self.name_bytes.spend(name.len())?;
        if let Definition::Message(message) = declared.definition {
            let nested = (message.messages.iter().map(Definition::Message))
                .chain(message.enums.iter().map(Definition::Enum))
                .chain(message.group_types().map(Definition::Message));
            for definition in nested {
                self.add(&name, Declared { definition, ..declared })?;
            }
            self.add_extends(&name, &message.extends, declared.is_proto3)?;
        }
        // Let a later type definition replace an earlier one, but never override a well-known type
        // whose special JSON mapping depends on its fields.
        if declared.is_well_known || Special::of(&name).is_none() {
            self.types.insert(name, declared);
        }
        Ok(())
    }
}

struct Compiler<'a> {
    types: &'a BTreeMap<String, Declared<'a>>,
    /// The `extend` blocks by the full name of the extended message.
    extensions: BTreeMap<&'a str, Vec<(&'a str, &'a ast::Extend, bool)>>,
    result: Messages,
    enum_ids: BTreeMap<&'a str, usize>,
    queue: Vec<(MessageId, &'a str, Declared<'a>)>,
    budget: Budget,
}

impl<'a> Compiler<'a> {
    /// The field type for a declared enum or message. A new message is queued for compilation.
    fn kind_of(&mut self, name: &'a str, declared: Declared<'a>) -> Kind {
        if let Definition::Enum(definition) = declared.definition {
            return Kind::Enum(*self.enum_ids.entry(name).or_insert_with(|| {
                self.result.enums.push(Enum {
                    full_name: name.to_owned(),
                    names: definition
                        .values
                        .iter()
                        .rev()
                        .map(|it| (it.number, it.name.clone()))
                        .collect(),
                    numbers: definition
                        .values
                        .iter()
                        .map(|it| (it.name.clone(), it.number))
                        .collect(),
                    is_closed: !declared.is_proto3,
                });
                self.result.enums.len() - 1
            }));
        }
        Kind::Message(*self.result.by_name.entry(name.to_owned()).or_insert_with(|| {
            self.queue.push((self.result.messages.len(), name, declared));
            self.result.messages.push(Message::default());
            self.result.messages.len() - 1
        }))
    }

    fn message(
        &mut self,
        id: MessageId,
        name: &'a str,
        declared: Declared<'a>,
    ) -> Result<(), Exhausted> {
        let Definition::Message(ast::Message { fields: plain, groups, oneofs, .. }) =
            declared.definition
        else {
            return Ok(());
        };

        let mut fields = Vec::new();
        let in_oneofs =
            oneofs.iter().enumerate().map(|(at, it)| (Some(at), &it.fields, &it.groups));
        for (oneof, plain, groups) in [(None, plain, groups)].into_iter().chain(in_oneofs) {
            for field in plain {
                fields.push(self.field(name, field, oneof, declared.is_proto3)?);
            }
            for group in groups {
                fields.push(self.group(name, group, oneof)?);
            }
        }

        for (scope, extend, is_proto3) in self.extensions.remove(name).unwrap_or_default() {
            let mut extensions = Vec::new();
            for field in &extend.fields {
                extensions.push(self.field(scope, field, None, is_proto3)?);
            }
            for group in &extend.groups {
                extensions.push(self.group(scope, group, None)?);
            }
            for field in extensions {
                self.budget.spend(scope.len() / 4)?;
                let name = format!("[{}]", qualify(scope, &field.name));
                fields.push(Field { json_name: name.clone(), name, ..field });
            }
        }

        let oneof_names = oneofs.iter().map(|oneof| oneof.name.clone()).collect();
        self.result.messages[id] = Message {
            oneof_names,
            allows_groups: !declared.is_proto3,
            special: Special::of(name),
            ..message_of(name, fields)
        };
        Ok(())
    }

    fn field(
        &mut self,
        scope: &str,
        field: &ast::Field,
        oneof: Option<usize>,
        is_proto3: bool,
    ) -> Result<Field, Exhausted> {
        let (kind, is_map) = match &field.field_type {
            FieldType::Map { key, value } => (self.map_entry(scope, key, value, is_proto3)?, true),
            FieldType::Plain(type_name) => match self.declared_entry(scope, field, type_name)? {
                Some((scope, key, value)) => (self.map_entry(scope, key, value, is_proto3)?, true),
                None => (self.kind(scope, type_name, is_proto3)?, false),
            },
        };

        let cardinality = match field.label {
            _ if is_map => Cardinality::Map,
            Some(Label::Repeated) => {
                let wants_packed =
                    standard_option(&field.options, "packed").map_or(is_proto3, |it| it == "true");
                Cardinality::Repeated { is_packed: wants_packed && kind.is_packable() }
            }
            Some(Label::Required) => Cardinality::Required,
            None if is_proto3
                && oneof.is_none()
                && !matches!(kind, Kind::Message(_) | Kind::Undefined(_)) =>
            {
                Cardinality::Implicit
            }
            _ => Cardinality::Optional,
        };

        let json_name = standard_option(&field.options, "json_name")
            .map_or_else(|| camel_case(&field.name), str::to_owned);
        Ok(Field {
            name: field.name.clone(),
            json_name,
            number: field.number as u64,
            kind,
            cardinality,
            oneof,
            parameters: super::describe::parameters(&field.options),
        })
    }

    fn group(
        &mut self,
        scope: &str,
        group: &ast::Group,
        oneof: Option<usize>,
    ) -> Result<Field, Exhausted> {
        let kind = match self.kind(scope, &group.message.name, false)? {
            Kind::Message(id) => Kind::Group(id),
            _ => Kind::Undefined(group.message.name.clone()),
        };
        let cardinality = match group.label {
            Some(Label::Repeated) => Cardinality::Repeated { is_packed: false },
            Some(Label::Required) => Cardinality::Required,
            _ => Cardinality::Optional,
        };
        let name = group.message.name.to_lowercase();
        Ok(Field {
            json_name: camel_case(&name),
            name,
            number: group.number as u64,
            kind,
            cardinality,
            oneof,
            parameters: Vec::new(),
        })
    }

    /// Returns the name, key type and value type of an explicit map entry message. Schemas
    /// converted from descriptors use a repeated entry message instead of `map<,>`.
    fn declared_entry(
        &mut self,
        scope: &str,
        field: &ast::Field,
        type_name: &str,
    ) -> Result<Option<(&'a str, &'a str, &'a str)>, Exhausted> {
        if field.label != Some(Label::Repeated) || scalar(type_name, true).is_some() {
            return Ok(None);
        }
        let Some((name, Declared { definition: Definition::Message(entry), .. })) =
            find(self.types, scope, type_name, &mut self.budget)?
        else {
            return Ok(None);
        };
        self.budget.spend(entry.options.len())?;
        Ok(Some(entry)
            .filter(|it| it.fields.len() == 2)
            .and_then(|it| it.map_entry())
            .map(|(key, value)| (name, key, value)))
    }

    fn map_entry(
        &mut self,
        scope: &str,
        key: &str,
        value: &str,
        is_proto3: bool,
    ) -> Result<Kind, Exhausted> {
        let mut fields = Vec::new();
        for (number, name, type_name) in [(1, "key", key), (2, "value", value)] {
            let kind = self.kind(scope, type_name, is_proto3)?;
            let name = name.to_owned();
            let cardinality = Cardinality::Optional;
            let json_name = name.clone();
            let parameters = Vec::new();
            fields.push(Field {
                json_name,
                name,
                number,
                kind,
                cardinality,
                oneof: None,
                parameters,
            });
        }
        self.result.messages.push(message_of("map entry", fields));
        Ok(Kind::Message(self.result.messages.len() - 1))
    }

    fn kind(&mut self, scope: &str, type_name: &str, is_proto3: bool) -> Result<Kind, Exhausted> {
        if let Some(kind) = scalar(type_name, is_proto3) {
            return Ok(kind);
        }
        Ok(match find(self.types, scope, type_name, &mut self.budget)? {
            Some((name, declared)) => self.kind_of(name, declared),
            None => Kind::Undefined(type_name.to_owned()),
        })
    }
}

fn message_of(full_name: &str, mut fields: Vec<Field>) -> Message {
    fields.retain(|field| (1..=MAX_FIELD_NUMBER as u64).contains(&field.number));
    fields.sort_by_key(|field| field.number);
    fields.dedup_by_key(|field| field.number);
    let by_name = assign_names(&mut fields);
    let positions = |wanted: fn(Cardinality) -> bool| {
        (0..fields.len()).filter(|at| wanted(fields[*at].cardinality)).collect()
    };
    Message {
        full_name: full_name.to_owned(),
        by_name,
        required: positions(|it| it == Cardinality::Required),
        implicit: positions(|it| !matches!(it, Cardinality::Required | Cardinality::Optional)),
        fields,
        ..Message::default()
    }
}

/// Gives the fields unique JSON names and returns their indexes by name, because a registry accepts
/// duplicate names. A duplicate declared name gets the field number, and a duplicate JSON name
/// falls back to the declared name.
fn assign_names(fields: &mut [Field]) -> BTreeMap<String, usize> {
    let mut by_name = BTreeMap::new();
    for (position, field) in fields.iter_mut().enumerate() {
        if by_name.contains_key(&field.name) {
            field.name = format!("{}#{}", field.name, field.number);
        }
        by_name.insert(field.name.clone(), position);
    }
    for (position, field) in fields.iter_mut().enumerate() {
        if *by_name.entry(field.json_name.clone()).or_insert(position) != position {
            field.json_name.clone_from(&field.name);
        }
    }
    by_name
}

fn scalar(type_name: &str, is_proto3: bool) -> Option<Kind> {
    let (is_signed, encoding) = match type_name {
        "float" => return Some(Kind::Float),
        "double" => return Some(Kind::Double),
        "bool" => return Some(Kind::Bool),
        "string" => return Some(Kind::String { is_checked: is_proto3 }),
        "bytes" => return Some(Kind::Bytes),
        "int32" | "int64" => (true, Encoding::Varint),
        "uint32" | "uint64" => (false, Encoding::Varint),
        "sint32" | "sint64" => (true, Encoding::Zigzag),
        "fixed32" | "fixed64" => (false, Encoding::Fixed),
        "sfixed32" | "sfixed64" => (true, Encoding::Fixed),
        _ => return None,
    };
    Some(Kind::Integer(Integer { is_signed, is_64_bits: type_name.ends_with("64"), encoding }))
}

/// Converts a field name to its JSON name: `userId` for `user_id`.
pub fn camel_case(name: &str) -> String {
    let mut words = name.split('_');
    let mut result = words.next().unwrap_or_default().to_owned();
    for mut word in words.map(str::chars) {
        result.extend(word.next().map(|first| first.to_ascii_uppercase()).into_iter().chain(word));
    }
    result
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::protobuf::well_known::FILES;

    #[test]
    fn every_well_known_type_has_a_definition() {
        for file in FILES {
            let package =
                file.path.rsplit_once('/').expect("it has a directory").0.replace('/', ".");
            let names = file.messages.split_whitespace().chain(file.enums.split_whitespace());
            let fields: String = names
                .zip(1..)
                .map(|(name, at)| format!("{package}.{name} f{at} = {at};"))
                .collect();
            let schema =
                ProtobufSchema::parse(&format!("syntax = 'proto3'; message M {{ {fields} }}"), &[]);
            let (compiled, _) = compile(&schema.expect("it parses")).expect("it compiles");
            for field in compiled.messages.iter().flat_map(|message| &message.fields) {
                assert!(!matches!(field.kind, Kind::Undefined(_)), "{field:?}");
            }
        }
    }
}
