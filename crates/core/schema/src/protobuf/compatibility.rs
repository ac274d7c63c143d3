//! Confluent's rules for Protobuf. Messages are matched by name and fields by number; field names,
//! enums, services and options do not matter. A path is `#/Message/Nested/oneof/number`.

use std::collections::{BTreeMap, BTreeSet};

use super::ProtobufSchema;
use super::ast::{Field, FieldType, Label, Message, Oneof, scalar_number};
use super::symbols::{Definition, Symbol, Symbols, qualify};
use crate::Incompatibility;
use crate::error::Quoted;
use crate::incompatibility::{Findings, Pair, READER, WRITER};
use crate::limits::{Budget, Exhausted, MAX_STEPS};

pub(crate) fn incompatibilities(
    reader: &ProtobufSchema,
    writer: &ProtobufSchema,
) -> Result<Vec<Incompatibility>, Exhausted> {
    let symbols = Pair { reader: Symbols::of(reader)?, writer: Symbols::of(writer)? };
    let mut comparison = Comparison {
        symbols: symbols.as_ref(),
        same_dependencies: reader.dependencies == writer.dependencies,
        referenced: BTreeMap::new(),
        findings: Findings::default(),
        budget: Budget::new(MAX_STEPS),
    };
    let files = Pair { reader: &reader.file, writer: &writer.file };
    let packages = files.map(|file| file.package.as_deref().unwrap_or_default());
    if packages.reader != packages.writer {
        let Pair { reader, writer } = packages.map(Quoted);
        comparison.report(
            "PACKAGE_CHANGED",
            "#/",
            format!(
                "The package is {reader} in the {READER} schema but {writer} in the {WRITER} schema"
            ),
            "Keep the package, because it is part of the name of every message",
        )?;
    }
    comparison.messages(files.map(|file| file.messages.as_slice()), packages, "#")?;
    Ok(comparison.findings.into_vec())
}

struct Comparison<'a> {
    symbols: Pair<&'a Symbols<'a>>,
    same_dependencies: bool,
    /// Cached compatibility results for pairs of messages from referenced schemas. A pair counts as
    /// compatible while its comparison is in progress, which ends recursion.
    referenced: BTreeMap<Pair<&'a str>, bool>,
    findings: Findings,
    budget: Budget,
}

/// The full names of the two messages that are being compared.
type Scopes<'a> = Pair<&'a str>;

/// The reader's and writer's definitions of the field being compared, with their enclosing messages
/// and the path for error reports.
#[derive(Clone, Copy)]
struct Place<'a> {
    fields: Pair<&'a Field>,
    scopes: Scopes<'a>,
    path: &'a str,
}

/// A field type, classified by its wire encoding.
#[derive(Clone, Copy)]
enum Kind<'a> {
    /// A scalar or enum type, identified by a name that all types with the same wire encoding
    /// share.
    Scalar(&'a str),
    Map {
        key: &'a str,
        value: &'a str,
    },
    /// A message type: its name as written, and its full name and symbol if it is defined.
    Message(&'a str, Option<(&'a str, Symbol<'a>)>),
}

impl<'a> Comparison<'a> {
    fn report(
        &mut self,
        kind: &'static str,
        path: &str,
        problem: String,
        remedy: &str,
    ) -> Result<(), Exhausted> {
        self.findings.push(Incompatibility::new(kind, path, problem, remedy), &mut self.budget)
    }

    fn path(&mut self, parent: &str, step: impl std::fmt::Display) -> Result<String, Exhausted> {
        let path = format!("{parent}/{step}");
        self.budget.spend_on_text(path.len()).map(|()| path)
    }

    fn messages(
        &mut self,
        lists: Pair<&'a [Message]>,
        scopes: Scopes<'_>,
        path: &str,
    ) -> Result<(), Exhausted> {
        let by_name = lists
            .map(|list| list.iter().map(|it| (it.name.as_str(), it)).collect::<BTreeMap<_, _>>());
        self.budget.spend(lists.reader.len())?;

        for (name, writer) in by_name.writer {
            let path = self.path(path, name)?;
            let scopes = scopes.map(|scope| qualify(scope, name));
            self.budget.spend_on_text(scopes.reader.len() + scopes.writer.len())?;

            match by_name.reader.get(name) {
                Some(reader) => self.message(
                    Pair { reader, writer },
                    scopes.as_ref().map(String::as_str),
                    &path,
                )?,
                None if writer.map_entry().is_some() => {}
                None => self.report(
                    "MESSAGE_REMOVED",
                    &path,
                    format!(
                        "The message {} of the {WRITER} schema is not in the {READER} schema",
                        Quoted(&scopes.writer)
                    ),
                    "Keep the message under its name in both schemas, because records may have \
                     been written with it",
                )?,
            }
        }

        Ok(())
    }

    fn message(
        &mut self,
        messages: Pair<&'a Message>,
        scopes: Scopes<'_>,
        path: &str,
    ) -> Result<(), Exhausted> {
        self.budget.descend()?;
        self.budget.spend(field_count(messages.reader) + field_count(messages.writer))?;

        let mut fields = messages.map(|message| by_number(&message.fields));
        self.moves_into_oneofs(messages, &mut fields.writer, scopes, path)?;

        let reader_oneofs: BTreeMap<_, _> =
            messages.reader.oneofs.iter().map(|it| (&it.name, it)).collect();
        let writer_oneofs: BTreeMap<_, _> =
            messages.writer.oneofs.iter().map(|it| (&it.name, it)).collect();
        for (name, writer) in writer_oneofs {
            if let Some(reader) = reader_oneofs.get(name) {
                self.oneof(Pair { reader, writer }, scopes, path)?;
            }
        }

        for number in fields.reader.keys().chain(fields.writer.keys()).collect::<BTreeSet<_>>() {
            let path = self.path(path, number)?;
            match (fields.reader.get(number), fields.writer.get(number)) {
                (Some(reader), Some(writer)) => {
                    self.field(Pair { reader, writer }, scopes, &path)?
                }
                (Some(field), None) if field.label == Some(Label::Required) => self.report(
                    "REQUIRED_FIELD_ADDED",
                    &path,
                    format!(
                        "{} is required in the {READER} schema but is not in the {WRITER} schema",
                        subject(field, scopes.reader)
                    ),
                    "Only an optional or repeated field can be added or removed",
                )?,
                // Confluent reports no path for `REQUIRED_FIELD_REMOVED`.
                (None, Some(field)) if field.label == Some(Label::Required) => self.report(
                    "REQUIRED_FIELD_REMOVED",
                    "",
                    format!(
                        "{} is required in the {WRITER} schema but is not in the {READER} schema",
                        subject(field, scopes.writer)
                    ),
                    "Only an optional or repeated field can be added or removed",
                )?,
                _ => {}
            }
        }

        self.messages(messages.map(|message| message.messages.as_slice()), scopes, path)?;
        self.budget.ascend();
        Ok(())
    }

    /// Checks fields that are outside any oneof in the writer schema but inside one in the reader
    /// schema, and removes them from `independent`. Moving two into the same oneof loses data,
    /// because a record may set both.
    fn moves_into_oneofs(
        &mut self,
        messages: Pair<&Message>,
        independent: &mut BTreeMap<i32, &Field>,
        scopes: Scopes<'_>,
        path: &str,
    ) -> Result<(), Exhausted> {
        let in_oneofs: BTreeSet<i32> =
            messages.writer.oneofs.iter().flat_map(|it| &it.fields).map(|it| it.number).collect();

        for oneof in &messages.reader.oneofs {
            let (moved, others): (Vec<&Field>, Vec<&Field>) =
                oneof.fields.iter().partition(|field| independent.remove(&field.number).is_some());
            let (kind, first, second) =
                match (&moved[..], others.iter().find(|it| in_oneofs.contains(&it.number))) {
                    ([first, second, ..], _) => ("MULTIPLE_FIELDS_MOVED_TO_ONEOF", first, second),
                    ([first], Some(second)) => ("FIELD_MOVED_TO_EXISTING_ONEOF", first, second),
                    _ => continue,
                };

            let problem = format!(
                "The fields {} and {} of {} are in the oneof {} in the {READER} schema, but a \
                 record of the {WRITER} schema can have both",
                Quoted(&first.name),
                Quoted(&second.name),
                Quoted(scopes.reader),
                Quoted(&oneof.name),
            );
            let remedy = "Move at most one existing field into a new oneof, and use new field \
                          numbers for the others";
            self.report(kind, &format!("{path}/{}", oneof.name), problem, remedy)?;
        }

        Ok(())
    }

    fn oneof(
        &mut self,
        oneofs: Pair<&'a Oneof>,
        scopes: Scopes<'_>,
        path: &str,
    ) -> Result<(), Exhausted> {
        let fields = oneofs.map(|oneof| by_number(&oneof.fields));
        let name = &oneofs.writer.name;
        for (number, writer) in fields.writer {
            let path = self.path(path, format_args!("{name}/{number}"))?;
            match fields.reader.get(&number) {
                Some(reader) => self.field(Pair { reader, writer }, scopes, &path)?,
                None => self.report(
                    "ONEOF_FIELD_REMOVED",
                    &path,
                    format!(
                        "{} is in the oneof {} of the {WRITER} schema but not of the {READER} \
                         schema, where the oneof would appear unset",
                        subject(writer, scopes.writer),
                        Quoted(name),
                    ),
                    "Keep the field in the oneof in both schemas; it can be marked as deprecated",
                )?,
            }
        }
        Ok(())
    }

    fn field(
        &mut self,
        fields: Pair<&'a Field>,
        scopes: Scopes<'_>,
        path: &str,
    ) -> Result<(), Exhausted> {
        let kinds =
            self.symbols.zip(scopes).zip(fields).try_map(
                |((symbols, scope), field)| match &field.field_type {
                    FieldType::Plain(name) => kind_of(symbols, scope, name, &mut self.budget),
                    FieldType::Map { key, value } => Ok(Kind::Map { key, value }),
                },
            )?;
        let place = Place { fields, scopes, path };

        if let (Kind::Scalar(reader), Kind::Scalar(writer)) = (kinds.reader, kinds.writer)
            && let (Some(ours), Some(theirs)) = (fields.reader.label, fields.writer.label)
            && reader == writer
            && reader != "bytes"
            && ours != theirs
        {
            let subject = subject(fields.reader, scopes.reader);
            let ours = ours.name();
            let theirs = theirs.name();
            let problem = format!(
                "{subject} is {ours} in the {READER} schema but {theirs} in the {WRITER} schema"
            );
            return self.report(
                "FIELD_NUMERIC_LABEL_CHANGED",
                path,
                problem,
                "Keep the label, or use a new field number",
            );
        }

        self.kinds(kinds, place)
    }

    fn kinds(&mut self, kinds: Pair<Kind<'a>>, place: Place<'_>) -> Result<(), Exhausted> {
        let (kind, why) = match (kinds.reader, kinds.writer) {
            (Kind::Scalar(reader), Kind::Scalar(writer)) if reader == writer => return Ok(()),
            (Kind::Scalar(_), Kind::Scalar(_)) => {
                ("FIELD_SCALAR_KIND_CHANGED", "they are encoded differently")
            }
            (Kind::Map { key, value }, Kind::Map { key: writer_key, value: writer_value }) => {
                self.budget.descend()?;
                for names in [
                    Pair { reader: key, writer: writer_key },
                    Pair { reader: value, writer: writer_value },
                ] {
                    let sides = self.symbols.zip(place.scopes).zip(names);
                    let kinds = sides.try_map(|((symbols, scope), name)| {
                        kind_of(symbols, scope, name, &mut self.budget)
                    })?;
                    self.kinds(kinds, place)?;
                }
                self.budget.ascend();
                return Ok(());
            }
            (Kind::Message(_, Some(reader)), Kind::Message(_, Some(writer))) => {
                if self.same_message(Pair { reader, writer })? {
                    return Ok(());
                }
                ("FIELD_NAMED_TYPE_CHANGED", "the message types differ in name or are incompatible")
            }
            (Kind::Message(reader, _), Kind::Message(writer, _)) if reader == writer => {
                return Ok(());
            }
            (Kind::Message(..), Kind::Message(..)) => {
                ("FIELD_NAMED_TYPE_CHANGED", "the message types differ in name")
            }
            _ => ("FIELD_KIND_CHANGED", "scalars, messages and maps cannot replace each other"),
        };

        let types = place.fields.map(|field| field.field_type.to_string());
        self.budget.spend_on_text(types.reader.len() + types.writer.len())?;
        let problem = format!(
            "{} has the type {} in the {READER} schema and {} in the {WRITER} schema, and {why}",
            subject(place.fields.reader, place.scopes.reader),
            Quoted(&types.reader),
            Quoted(&types.writer),
        );

        self.report(
            kind,
            place.path,
            problem,
            "Keep the type, or use a new field number and reserve this one",
        )
    }

    /// Whether the reader's and the writer's message types have the same name, ignoring the
    /// package. If either comes from a referenced schema, they must also be compatible. Messages
    /// declared in the schemas themselves are checked for compatibility separately.
    fn same_message(&mut self, types: Pair<(&'a str, Symbol<'a>)>) -> Result<bool, Exhausted> {
        let names = types.map(|(name, _)| name);
        let symbols = types.map(|(_, symbol)| symbol);
        let local_names = types.map(|(name, symbol)| &name[symbol.package_bytes..]);
        if local_names.reader != local_names.writer {
            return Ok(false);
        }

        let (Definition::Message(reader), Definition::Message(writer)) =
            (symbols.reader.definition, symbols.writer.definition)
        else {
            return Ok(true);
        };
        match (symbols.reader.is_own, symbols.writer.is_own) {
            (true, true) => return Ok(true),
            (false, false) if self.same_dependencies && names.reader == names.writer => {
                return Ok(true);
            }
            _ => {}
        }

        if let Some(is_compatible) = self.referenced.get(&names) {
            return Ok(*is_compatible);
        }

        self.referenced.insert(names, true);
        let before = self.findings.count();
        // Count an extra recursion level, because following a field to its message type takes
        // several stack frames.
        self.budget.descend()?;
        self.message(
            Pair { reader, writer },
            names,
            &format!("#/{}", local_names.reader.replace('.', "/")),
        )?;
        self.budget.ascend();

        let is_compatible = self.findings.count() == before;
        self.referenced.insert(names, is_compatible);
        Ok(is_compatible)
    }
}

fn kind_of<'a>(
    symbols: &'a Symbols<'a>,
    scope: &str,
    name: &'a str,
    budget: &mut Budget,
) -> Result<Kind<'a>, Exhausted> {
    if scalar_number(name).is_some() {
        return Ok(Kind::Scalar(match name {
            "int32" | "uint32" | "uint64" | "bool" => "int64",
            "sint32" => "sint64",
            "sfixed32" => "fixed32",
            "sfixed64" => "fixed64",
            "string" => "bytes",
            other => other,
        }));
    }
    let found = symbols.find_type(scope, name, budget)?;
    Ok(match found.map(|(_, symbol)| symbol.definition) {
        Some(Definition::Enum) => Kind::Scalar("int64"),
        Some(Definition::MapEntry { key, value }) => Kind::Map { key, value },
        _ => Kind::Message(name, found),
    })
}

fn by_number(fields: &[Field]) -> BTreeMap<i32, &Field> {
    fields.iter().map(|field| (field.number, field)).collect()
}

fn field_count(message: &Message) -> usize {
    message.fields.len() + message.oneofs.iter().map(|oneof| 1 + oneof.fields.len()).sum::<usize>()
}

fn subject(field: &Field, message: &str) -> String {
    format!("The field {} (number {}) of {}", Quoted(&field.name), field.number, Quoted(message))
}
