//! Matches the columns with the fields of an Avro or Protobuf record that another version of the
//! schema has written.
//!
//! A column reads the field with its name. If there is none, the versions of the subject that have
//! the column act as the reader's schema: an Avro alias or a Protobuf field number leads to the
//! renamed field, and an Avro default replaces a missing one. Names come before numbers, because
//! Kafka Connect numbers fields by position, so that a dropped column renumbers all later ones.

use std::collections::BTreeSet;

use headwater_schema::ProtobufField;

use super::correction::{Action, Correction};
use super::logical::Logical;
use super::path::{ColumnPath, element_type};
use super::{avro, find_field, protobuf};
use crate::limits::MAX_PRECISION;
use crate::types::{Field, Type};
use crate::value::Value;

/// An Avro type or a Protobuf message.
#[derive(Clone, Copy)]
pub(crate) enum SchemaNode<'a> {
    Avro(&'a avro::Layout, usize),
    Protobuf(&'a protobuf::Layout, usize),
}

/// A field of a [`SchemaNode`].
pub(super) struct SchemaField<'a> {
    pub name: &'a str,
    pub aliases: &'a [String],
    pub protobuf: Option<&'a ProtobufField>,
}

/// What a field has inside the arrays and maps of its column's type.
pub(super) enum Element<'a> {
    Record(SchemaNode<'a>),
    Logical(Logical),
    /// A decimal or timestamp of the format itself, which its decoder converts.
    Native(Logical),
    /// A text, a floating-point number or a decimal without a fixed scale. This type holds all its
    /// values.
    Unbounded(Type),
    Other,
}

impl<'a> SchemaNode<'a> {
    fn fields(self) -> Vec<SchemaField<'a>> {
        match self {
            SchemaNode::Avro(layout, id) => layout.fields(id),
            SchemaNode::Protobuf(layout, id) => layout.fields(id),
        }
    }

    /// The element of the field at `position`, or for `None` that of the node itself.
    fn element(self, position: Option<usize>, ty: &Type) -> Element<'a> {
        match (self, position) {
            (SchemaNode::Avro(layout, id), _) => layout.element(id, position, ty),
            (SchemaNode::Protobuf(layout, id), Some(position)) => layout.element(id, position, ty),
            (SchemaNode::Protobuf(..), None) => Element::Record(self),
        }
    }
}

impl<'a> Element<'a> {
    fn record(self) -> Option<Version<'a>> {
        let Element::Record(node) = self else { return None };
        Some(Version { node, fields: node.fields() })
    }
}

/// One version of a record or message.
struct Version<'a> {
    node: SchemaNode<'a>,
    fields: Vec<SchemaField<'a>>,
}

impl Version<'_> {
    fn position(&self, name: &str) -> Option<usize> {
        let exact = self.fields.iter().position(|field| field.name == name);
        exact.or_else(|| self.fields.iter().position(|it| it.name.eq_ignore_ascii_case(name)))
    }

    fn protobuf_field(&self, name: &str) -> Option<&ProtobufField> {
        self.fields[self.position(name)?].protobuf
    }

    /// The position of the field that Protobuf would decode as `other`.
    fn with_number_of(&self, other: &ProtobufField) -> Option<usize> {
        let wire_type = other.field_type.wire_type();
        self.fields.iter().position(|field| {
            field.protobuf.is_some_and(|own| {
                own.number == other.number && own.field_type.wire_type() == wire_type
            })
        })
    }
}

/// How to read the records of one schema.
pub(crate) struct Resolution {
    /// The type to decode. It has the writer's names, and the stored types of logical ones.
    pub record_type: Type,
    pub corrections: Vec<Correction>,
    /// The number of fields in the writer's record.
    pub field_count: usize,
}

impl Resolution {
    /// Resolves a key's or value's type. `readers` are other versions of the schema, the preferred
    /// one first. `root` is the path of an unwrapped column, and `name` names the writer's schema
    /// in warnings. `wanted` marks the columns whose values are checked for a loss.
    pub fn new(
        writer: SchemaNode<'_>,
        readers: &[SchemaNode<'_>],
        (root, ty): (&ColumnPath, &Type),
        name: &str,
        wanted: &[bool],
    ) -> Resolution {
        let readers = readers.iter().filter_map(|node| node.element(None, ty).record());
        let mut resolver = Resolver { name, wanted, corrections: Vec::new() };
        let record_type =
            resolver.value(writer.element(None, ty), &readers.collect::<Vec<_>>(), ty, root);
        let field_count = writer.element(None, ty).record().map_or(1, |it| it.fields.len());
        Resolution { record_type, corrections: resolver.corrections, field_count }
    }
}

struct Resolver<'a> {
    name: &'a str,
    wanted: &'a [bool],
    corrections: Vec<Correction>,
}

impl Resolver<'_> {
    /// Returns the type as which a value of type `ty` is decoded.
    fn value(
        &mut self,
        written: Element<'_>,
        readers: &[Version<'_>],
        ty: &Type,
        path: &ColumnPath,
    ) -> Type {
        if let Element::Logical(logical) | Element::Native(logical) = written {
            self.corrections.extend(Correction::narrowing(
                logical,
                element_type(ty),
                path,
                self.name,
            ));
        }
        if let Element::Logical(logical) = written {
            let warning = Correction::number_as_text(logical, element_type(ty), path, self.name);
            self.corrections.extend(warning);
        }

        let decoded = match (written, element_type(ty)) {
            (Element::Logical(logical), element) if logical.changes(element) => {
                let action = Action::Convert(logical, element.clone());
                self.corrections.push(Correction { path: path.clone(), action });
                if element.is_numeric() { Type::decimal(MAX_PRECISION, 0) } else { Type::BigInt }
            }
            (Element::Unbounded(stored), element @ (Type::Decimal { .. } | Type::Date))
                if path.is_wanted(self.wanted) =>
            {
                let warning =
                    format!("{} has values that the column {path} cannot hold.", self.name);
                let action = Action::Narrow { ty: element.clone(), warning };
                self.corrections.push(Correction { path: path.clone(), action });
                stored
            }
            (Element::Record(node), Type::Struct(columns)) => {
                let writer = Version { node, fields: node.fields() };
                Type::Struct(self.record(&writer, readers, columns, path))
            }
            _ => return ty.clone(),
        };
        with_element_type(ty, decoded)
    }

    fn record(
        &mut self,
        writer: &Version<'_>,
        readers: &[Version<'_>],
        columns: &[Field],
        parent: &ColumnPath,
    ) -> Vec<Field> {
        // The position of the writer's field for each column.
        let mut sources = vec![None; columns.len()];
        for (position, field) in writer.fields.iter().enumerate() {
            if let Some(index) = find_field(columns, field.name, position) {
                sources[index] = Some(position);
            }
        }

        let mut decoded = columns.to_vec();
        for (index, Field { name, ty }) in columns.iter().enumerate() {
            let path = parent.child(index, name);
            if sources[index].is_some() {
                self.check_number(writer, readers, name, &path);
            } else {
                sources[index] = renamed_field(writer, readers, name)
                    .filter(|position| !sources.contains(&Some(*position)));
            }
            let Some(position) = sources[index] else {
                self.fill(writer, readers, &columns[index], path);
                continue;
            };

            let written_name = writer.fields[position].name;
            let inner = readers.iter().filter_map(|reader| {
                let position = reader.position(name).or_else(|| reader.position(written_name))?;
                reader.node.element(Some(position), ty).record()
            });
            let written = writer.node.element(Some(position), ty);
            let ty = self.value(written, &inner.collect::<Vec<_>>(), ty, &path);
            decoded[index] = Field::new(written_name, ty);
        }
        decoded
    }

    /// Handles a column for which the writer has no field.
    fn fill(
        &mut self,
        writer: &Version<'_>,
        readers: &[Version<'_>],
        column: &Field,
        path: ColumnPath,
    ) {
        let reader = readers.iter().find_map(|it| Some((it, it.position(&column.name)?)));
        let default = reader.and_then(|(reader, position)| {
            Some((reader, default_value(reader.node, position, &column.ty)?))
        });
        let Some((reader, default)) = default.filter(|(_, default)| !default.is_null()) else {
            return self.corrections.push(Correction::missing(path, self.name));
        };

        // The default is the right value if the field was only added. If the writer has a field
        // that the reader lacks, or is a later version without it, the real value may be elsewhere.
        let knows = |field: &SchemaField<'_>| {
            reader.position(field.name).is_some()
                || reader.fields.iter().any(|own| own.aliases.iter().any(|it| it == field.name))
        };
        let warning = (!writer.fields.iter().all(knows)).then(|| {
            format!(
                "{} has no field for the column {path}, which gets the default of another version.",
                self.name
            )
        });
        self.corrections.push(Correction { path, action: Action::Fill { default, warning } });
    }

    /// Warns if a Protobuf field that is read by name is not the one that its number denotes.
    fn check_number(
        &mut self,
        writer: &Version<'_>,
        readers: &[Version<'_>],
        name: &str,
        path: &ColumnPath,
    ) {
        let Some(reader) = readers.first() else { return };
        let Some((read, written)) = reader.protobuf_field(name).zip(writer.protobuf_field(name))
        else {
            return;
        };
        let Some(other) = writer.with_number_of(read).filter(|_| read.number != written.number)
        else {
            return;
        };

        // A dropped column moves the later ones to lower numbers, and keeps their order.
        let other = writer.fields[other].name;
        let keeps_order = reader.protobuf_field(other).is_none_or(|it| it.number > read.number);
        if written.number > read.number || !keeps_order {
            let warning = format!(
                "{} gives the field number {} of the column {path} to {other}. The column is read \
                 by its name.",
                self.name, read.number
            );
            self.corrections.push(Correction { path: path.clone(), action: Action::Warn(warning) });
        }
    }
}

/// The position of the writer's field that has the column `name` under another name.
fn renamed_field(writer: &Version<'_>, readers: &[Version<'_>], name: &str) -> Option<usize> {
    let by_number = readers.iter().find_map(|reader| {
        let position = writer.with_number_of(reader.protobuf_field(name)?)?;
        // A name that the reader also has belongs to another column, which was renumbered.
        reader.position(writer.fields[position].name).is_none().then_some(position)
    });
    by_number.or_else(|| {
        let names = names_by_alias(readers.iter().chain([writer]), name);
        writer.fields.iter().position(|field| names.contains(&field.name.to_uppercase()))
    })
}

/// All names that aliases connect with `name`, in upper case. A field may have been renamed
/// repeatedly.
fn names_by_alias<'a>(
    versions: impl Iterator<Item = &'a Version<'a>>,
    name: &str,
) -> BTreeSet<String> {
    let renamed = versions.flat_map(|it| &it.fields).filter(|field| !field.aliases.is_empty());
    let mut groups: BTreeSet<Vec<String>> = renamed
        .map(|field| {
            let aliases = field.aliases.iter().map(String::as_str);
            aliases.chain([field.name]).map(str::to_uppercase).collect()
        })
        .collect();

    let mut names = BTreeSet::from([name.to_uppercase()]);
    loop {
        let is_connected = |group: &Vec<String>| group.iter().any(|it| names.contains(it));
        let connected: Vec<_> = groups.extract_if(.., is_connected).flatten().collect();
        if connected.is_empty() {
            return names;
        }
        names.extend(connected);
    }
}

/// The default of an Avro field as a value of type `ty`.
fn default_value(record: SchemaNode<'_>, position: usize, ty: &Type) -> Option<Value> {
    let SchemaNode::Avro(layout, id) = record else { return None };
    let mut resolver = Resolver { name: "", wanted: &[], corrections: Vec::new() };
    let path = ColumnPath::default().child(0, "");
    let decoded = resolver.value(record.element(Some(position), ty), &[], ty, &path);

    let mut row = [layout.read_default(id, position, &decoded)?];
    for correction in
        resolver.corrections.iter().filter(|it| !matches!(it.action, Action::Fill { .. }))
    {
        correction.apply(&mut row, |_, _| {}).ok()?;
    }
    row.into_iter().next()
}

fn with_element_type(ty: &Type, element: Type) -> Type {
    match ty {
        Type::Array(item) => Type::array(with_element_type(item, element)),
        Type::Map(key, value) => Type::map((**key).clone(), with_element_type(value, element)),
        _ => element,
    }
}
