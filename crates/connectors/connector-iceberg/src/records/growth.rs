//! Finds the fields that a stream's schema has gained since CREATE SINK.
//!
//! The fields that the schema had before, and that the stream does not declare, are left out on
//! purpose. CREATE SINK lists their paths, in lower case and with a dot after each struct. A
//! path that ends with `*` stands for fields of which it cannot tell.

use headwater_connect_data::Schema;
use headwater_iceberg::evolution::Rules;
use headwater_iceberg::schema::{Field, Type};

use super::{Mapper, RECORD_COLUMNS, Shape, types};
use crate::layout::Part;

/// The fields of a record that no declared column reads, each with the name of its column.
pub(super) type AddedFields = Vec<(usize, String)>;

impl Mapper {
    /// The columns that the records of `schema` need besides the declared ones, or within those.
    pub(super) fn grown_shape(&mut self, schema: &Schema) -> Option<Shape> {
        if self.added_fields.get(schema).is_some() {
            return None;
        }

        let declared = self.catalog.settings.declared.as_deref().unwrap_or_default();
        let (mut fields, mut added) = (Vec::<Field>::new(), AddedFields::new());
        for (index, field) in schema.fields().iter().enumerate() {
            let path = field.name.to_lowercase();
            let ty = types::type_of(&field.schema);

            if let Some(column) = declared.iter().find(|it| it.field.to_lowercase() == path) {
                let known = types::declared_type(&column.schema);
                let grown = self.grown_type(&path, Some(&known), &ty);
                let is_value = self.catalog.settings.layout.part_of(column) == Part::Value;
                let is_wider = is_value && grown != known;
                fields.extend(is_wider.then(|| Field::new(&column.name, grown)));
            } else if self.is_added(&path) {
                let is_taken = RECORD_COLUMNS.iter().any(|(name, _)| *name == path)
                    || added.iter().any(|(_, name)| *name == path);
                if is_taken {
                    self.catalog.context.warn(format!(
                        "The new field {:.100} is not stored, because {} has another column with \
                         that name.",
                        field.name, self.table
                    ));
                    continue;
                }
                fields.push(Field::new(&path, self.grown_type(&path, None, &ty)));
                added.push((index, path));
            }
        }

        self.added_fields.insert(schema, added);
        (!fields.is_empty()).then_some(Shape { fields, key: Vec::new() })
    }

    /// The `known` type of the field at `path`, with the nested fields that a record's type adds.
    fn grown_type(&self, path: &str, known: Option<&Type>, ty: &Type) -> Type {
        match (known, ty) {
            (None | Some(Type::Struct(_)), Type::Struct(members)) => {
                let mut fields = known.map_or(Vec::new(), |it| it.children().to_vec());
                for member in members {
                    let name = member.name.to_ascii_lowercase();
                    let path = format!("{path}.{}", name.to_lowercase());
                    let rules = Rules { ignores_case: true, ..Rules::default() };
                    if let Some(at) = rules.position(&fields, &member.name) {
                        fields[at].ty = self.grown_type(&path, Some(&fields[at].ty), &member.ty);
                    } else if self.is_added(&path) {
                        fields.push(Field::new(name, self.grown_type(&path, None, &member.ty)));
                    }
                }
                Type::Struct(fields)
            }
            (None | Some(Type::List(_)), Type::List(item)) => {
                Type::list(self.grown_type(path, known.map(|it| &it.children()[0].ty), &item.ty))
            }
            (None | Some(Type::Map(_)), Type::Map(entry)) => {
                let known = known.map(Type::children);
                let value = self.grown_type(path, known.map(|it| &it[1].ty), &entry[1].ty);
                Type::map(known.map_or(&entry[0], |it| &it[0]).ty.clone(), value)
            }
            _ => known.unwrap_or(ty).clone(),
        }
    }

    /// Whether an undeclared field is new. It warns if CREATE SINK has found no schema to tell by.
    fn is_added(&self, path: &str) -> bool {
        let covers = |it: &String| it.strip_suffix('*').is_some_and(|it| path.starts_with(it));
        let omitted = self.catalog.settings.omitted_fields.as_ref();
        let Some(omitted) = omitted.filter(|omitted| !omitted.iter().any(covers)) else {
            self.catalog.context.warn(format!(
                "The field {path:.100} is not stored in {}, because the stream does not declare it. \
                 To store it from now on, run DROP SINK, declare it, and run CREATE SINK again. A \
                 sink into a new table also gets the values that the topic still has.",
                self.table
            ));
            return false;
        };
        !omitted.iter().any(|it| it == path)
    }
}
