//! Protobuf schemas, as `.proto` text or as a `FileDescriptorProto` in base64.
//!
//! The parser is our own because the registry is not a compiler. Confluent accepts what `protoc`
//! refuses (a field number twice, a missing import, unknown options), and the stored text keeps
//! what a descriptor loses (the grouping of `reserved`, the spelling of option values).

mod ast;
mod compatibility;
mod descriptor;
mod normalize;
mod options;
mod parse;
mod print;
pub(crate) mod records;
mod scanner;
mod symbols;
mod tags;
mod well_known;

use ast::File;
use symbols::Symbols;

use crate::parameters::Dependency;
use crate::{EntityTags, SchemaError};

pub(crate) use compatibility::incompatibilities;

#[derive(Debug)]
pub(crate) struct ProtobufSchema {
    file: File,
    /// The referenced files with their import paths.
    dependencies: Vec<(String, File)>,
}

impl ProtobufSchema {
    pub fn parse(text: &str, dependencies: &[Dependency<'_>]) -> Result<Self, SchemaError> {
        let dependencies = dependencies.iter().map(|dependency| {
            let file =
                parse_file(dependency.text).map_err(|error| error.in_reference(dependency.name))?;
            Ok((dependency.name.to_owned(), file))
        });
        Ok(Self {
            dependencies: dependencies.collect::<Result<_, SchemaError>>()?,
            file: parse_file(text)?,
        })
    }

    pub fn stored(&self) -> Result<String, SchemaError> {
        print::print(&self.file)
    }

    /// The normalized schema text. Fails if a type is not defined.
    pub fn normalized(&self) -> Result<String, SchemaError> {
        print::print(&normalize::normalize(self.file.clone(), &Symbols::of(self)?, true)?)
    }

    pub(crate) fn formerly_normalized(&self) -> Result<String, SchemaError> {
        print::print(&normalize::normalize(self.file.clone(), &Symbols::of(self)?, false)?)
    }

    /// Checks that the normalized schema parses. This fails, for example, for a map entry type with
    /// a `float` key.
    pub fn validate(&self) -> Result<(), SchemaError> {
        parse::parse(&self.normalized()?).map(drop)
    }

    pub fn without_extensions(&self) -> Result<String, SchemaError> {
        print::print(&normalize::without_extensions(self.file.clone()))
    }

    pub fn tags(&self) -> Result<Vec<EntityTags>, SchemaError> {
        crate::tags::list(|walk| tags::walk_entities(walk, &mut self.file.messages.clone(), ""))
    }

    /// Adds the inline tags in `add`, removes those in `remove`, and returns the resulting schema
    /// text.
    pub fn with_tags(
        &self,
        add: &[EntityTags],
        remove: &[EntityTags],
    ) -> Result<String, SchemaError> {
        let mut file = self.file.clone();
        crate::tags::edit(add, remove, |walk| tags::walk_entities(walk, &mut file.messages, ""))?;
        print::print(&file)
    }

    /// Encodes the schema as a `FileDescriptorProto` in base64. Fails if the schema uses an
    /// undefined type.
    pub fn serialized(&self) -> Result<String, SchemaError> {
        descriptor::encode(self)
    }
}

fn parse_file(text: &str) -> Result<File, SchemaError> {
    parse::parse(text).or_else(|text_error| match descriptor::decode(text) {
        // A binary descriptor is stored as `.proto` text, so print and reparse it to get exactly
        // the schema that will be loaded later.
        Some(file) => parse::parse(&print::print(&file?)?),
        None => Err(text_error),
    })
}
