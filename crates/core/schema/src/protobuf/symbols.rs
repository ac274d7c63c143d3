//! The symbol table of a Protobuf schema: the types and extensions that it can refer to. As in
//! Confluent's registry, that includes everything in its references and in the well-known files,
//! whether imported or not.

use std::collections::BTreeMap;

use super::ast::{Enum, Extend, File, Label, Message};
use super::{ProtobufSchema, well_known};
use crate::SchemaError;
use crate::error::Quoted;
use crate::limits::{Budget, Exhausted, MAX_NAME_BYTES};

pub struct Symbols<'a> {
    /// The types by full name, without a leading dot.
    types: BTreeMap<String, Symbol<'a>>,
    /// Whether each extension field is repeated, by full name.
    extensions: BTreeMap<String, bool>,
}

#[derive(Clone, Copy)]
pub struct Symbol<'a> {
    pub definition: Definition<'a>,
    /// The length in bytes of the package prefix of the symbol's full name, including the trailing
    /// dot.
    pub package_bytes: usize,
    /// Whether the type is defined in the schema itself, not in a reference.
    pub is_own: bool,
}

#[derive(Clone, Copy)]
pub enum Definition<'a> {
    Message(&'a Message),
    /// The entry type of a map field in a schema that came from a descriptor.
    MapEntry {
        key: &'a str,
        value: &'a str,
    },
    WellKnownMessage,
    Enum,
}

/// The full name of `name` declared in `scope`.
pub fn qualify(scope: &str, name: &str) -> String {
    if scope.is_empty() { name.to_owned() } else { format!("{scope}.{name}") }
}

impl<'a> Symbols<'a> {
    pub fn of(schema: &'a ProtobufSchema) -> Result<Self, Exhausted> {
        let extensions =
            well_known::META_OPTIONS.iter().map(|name| ((*name).to_owned(), false)).collect();
        let mut symbols = Self { types: BTreeMap::new(), extensions };
        for file in &well_known::FILES {
            let package =
                file.path.rsplit_once('/').map_or("", |(directory, _)| directory).replace('/', ".");
            for (names, definition) in
                [(file.messages, Definition::WellKnownMessage), (file.enums, Definition::Enum)]
            {
                let symbol = Symbol { definition, package_bytes: package.len() + 1, is_own: false };
                symbols
                    .types
                    .extend(names.split_whitespace().map(|name| (qualify(&package, name), symbol)));
            }
        }
        let mut collector = Collector {
            symbols,
            name_bytes: Budget::new(MAX_NAME_BYTES),
            package_bytes: 0,
            is_own: false,
        };
        schema.dependencies.iter().try_for_each(|(_, file)| collector.file(file))?;
        collector.is_own = true;
        collector.file(&schema.file)?;
        Ok(collector.symbols)
    }

    /// The full name and the definition of a type name that is written in `scope`.
    pub fn find_type(
        &self,
        scope: &str,
        name: &str,
        budget: &mut Budget,
    ) -> Result<Option<(&str, Symbol<'a>)>, Exhausted> {
        find(&self.types, scope, name, budget)
    }

    /// Resolves a type name like [`Self::find_type`], but fails if the type is undefined.
    pub fn require_type(
        &self,
        scope: &str,
        name: &str,
        budget: &mut Budget,
    ) -> Result<(&str, Symbol<'a>), SchemaError> {
        self.find_type(scope, name, budget)?.ok_or_else(|| {
            let place =
                if scope.is_empty() { String::new() } else { format!(" in {}", Quoted(scope)) };
            SchemaError::invalid(format!(
                "The type {}{place} is not defined: define it in the schema or add a reference to \
                 its file",
                Quoted(name)
            ))
        })
    }

    /// The full name of an extension field, and whether it is repeated.
    pub fn find_extension(
        &self,
        scope: &str,
        name: &str,
        budget: &mut Budget,
    ) -> Result<Option<(&str, bool)>, Exhausted> {
        find(&self.extensions, scope, name, budget)
    }
}

/// Resolves a Protobuf name, searching from the innermost scope outward. A name with a leading dot
/// is fully qualified.
pub fn find<'m, T: Copy>(
    map: &'m BTreeMap<String, T>,
    scope: &str,
    name: &str,
    budget: &mut Budget,
) -> Result<Option<(&'m str, T)>, Exhausted> {
    let (mut scope, name) = name.strip_prefix('.').map_or((scope, name), |absolute| ("", absolute));
    loop {
        budget.spend_on_text(scope.len() + name.len())?;
        let found = map.get_key_value(&qualify(scope, name));
        if found.is_some() || scope.is_empty() {
            return Ok(found.map(|(full_name, value)| (full_name.as_str(), *value)));
        }
        scope = scope.rsplit_once('.').map_or("", |(outer, _)| outer);
    }
}

struct Collector<'a> {
    symbols: Symbols<'a>,
    name_bytes: Budget,
    package_bytes: usize,
    is_own: bool,
}

impl<'a> Collector<'a> {
    fn file(&mut self, file: &'a File) -> Result<(), Exhausted> {
        self.package_bytes = file.package.as_ref().map_or(0, |package| package.len() + 1);
        self.scope(
            file.package.as_deref().unwrap_or_default(),
            file.messages.iter().collect(),
            &file.enums,
            &file.extends,
        )
    }

    fn scope(
        &mut self,
        scope: &str,
        messages: Vec<&'a Message>,
        enums: &[Enum],
        extends: &'a [Extend],
    ) -> Result<(), Exhausted> {
        for field in extends.iter().flat_map(|extend| &extend.fields) {
            self.name_bytes.spend(scope.len() + field.name.len())?;
            self.symbols
                .extensions
                .insert(qualify(scope, &field.name), field.label == Some(Label::Repeated));
        }

        for enumeration in enums {
            self.add(qualify(scope, &enumeration.name), Definition::Enum)?;
        }

        let groups = extends.iter().flat_map(|extend| &extend.groups);
        for message in groups.map(|group| &group.message).chain(messages) {
            let name = qualify(scope, &message.name);
            let entry = message.map_entry().map(|(key, value)| Definition::MapEntry { key, value });
            self.add(name.clone(), entry.unwrap_or(Definition::Message(message)))?;
            self.scope(
                &name,
                message.group_types().chain(&message.messages).collect(),
                &message.enums,
                &message.extends,
            )?;
        }

        Ok(())
    }

    fn add(&mut self, full_name: String, definition: Definition<'a>) -> Result<(), Exhausted> {
        self.name_bytes.spend(full_name.len())?;
        self.symbols.types.insert(
            full_name,
            Symbol { definition, package_bytes: self.package_bytes, is_own: self.is_own },
        );
        Ok(())
    }
}
