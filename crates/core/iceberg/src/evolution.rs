//! Changes a table's schema so that it holds the records of another schema. Fields match by name.

use crate::schema::{Field, Schema, Type};

#[derive(Clone, Copy, Debug, Default)]
pub struct Rules<'a> {
    pub ignores_case: bool,
    /// Whether the columns that the records lack are dropped.
    pub drops_columns: bool,
    /// The ids of the fields from which partitions are derived. Their columns are never dropped.
    pub partition_sources: &'a [i32],
}

impl Rules<'_> {
    /// The index of the field with this name. An exact match takes precedence.
    pub fn position(&self, fields: &[Field], name: &str) -> Option<usize> {
        fields.iter().position(|field| field.name == name).or_else(|| {
            let name = self.ignores_case.then(|| name.to_lowercase())?;
            fields.iter().position(|field| field.name.to_lowercase() == name)
        })
    }
}

/// A schema with these fields, which are numbered from 1 and made optional.
pub fn new_schema(fields: &[Field]) -> Schema {
    let mut fields = fields.to_vec();
    number(&mut fields, false, &mut 0);
    Schema { fields, ..Schema::default() }
}

/// Adds, promotes and drops fields, and makes them optional. New ids follow `last_id`, which is
/// advanced. A field whose type cannot be promoted keeps it.
pub fn evolve(schema: &Schema, wanted: &[Field], rules: Rules<'_>, last_id: &mut i32) -> Schema {
    let mut evolved = schema.clone();
    if rules.drops_columns {
        let is_source = |field: &Field| {
            let alone = Schema { fields: vec![field.clone()], ..Schema::default() };
            rules.partition_sources.iter().any(|id| alone.find(*id).is_some())
        };
        evolved.fields.retain(|it| rules.position(wanted, &it.name).is_some() || is_source(it));
    }

    Merge { rules, identifier_ids: &schema.identifier_ids, last_id }
        .fields(&mut evolved.fields, wanted);
    evolved
}

struct Merge<'a> {
    rules: Rules<'a>,
    identifier_ids: &'a [i32],
    last_id: &'a mut i32,
}

impl Merge<'_> {
    fn fields(&mut self, fields: &mut Vec<Field>, wanted: &[Field]) {
        for wanted in wanted {
            if let Some(index) = self.rules.position(fields, &wanted.name) {
                self.field(&mut fields[index], wanted);
            } else {
                let mut added = [wanted.clone()];
                number(&mut added, false, self.last_id);
                fields.extend(added);
            }
        }
    }

    fn field(&mut self, field: &mut Field, wanted: &Field) {
        field.is_required &= wanted.is_required || self.identifier_ids.contains(&field.id);
        match (&mut field.ty, &wanted.ty) {
            (Type::Struct(fields), Type::Struct(wanted)) => self.fields(fields, wanted),
            (Type::List(element), Type::List(wanted)) => self.field(element, wanted),
            (Type::Map(entry), Type::Map(wanted)) => self.field(&mut entry[1], &wanted[1]),
            (ty, wanted) if is_promotion(ty, wanted) => *ty = wanted.clone(),
            _ => {}
        }
    }
}

fn is_promotion(from: &Type, to: &Type) -> bool {
    match (from, to) {
        (Type::Int, Type::Long) | (Type::Float, Type::Double) => true,
        (
            Type::Decimal { precision: old, scale: old_scale },
            Type::Decimal { precision, scale },
        ) => scale == old_scale && precision > old,
        _ => false,
    }
}

/// Whether a column of the type `column` holds every value of the type `value`.
pub fn holds(column: &Type, value: &Type) -> bool {
    let holds_field = |value: &Field| {
        column.children().iter().any(|it| it.name == value.name && holds(&it.ty, &value.ty))
    };
    match (column, value) {
        (Type::Struct(_), Type::Struct(_))
        | (Type::List(_), Type::List(_))
        | (Type::Map(_), Type::Map(_)) => value.children().iter().all(holds_field),
        (
            Type::Decimal { precision, scale },
            Type::Decimal { precision: needed, scale: needed_scale },
        ) => scale >= needed_scale && precision - scale >= needed - needed_scale,
        _ => column == value || is_promotion(value, column),
    }
}

/// Numbers siblings before their children, as Java does.
fn number(fields: &mut [Field], is_map_entry: bool, last_id: &mut i32) {
    for (index, field) in fields.iter_mut().enumerate() {
        *last_id += 1;
        field.id = *last_id;
        field.is_required = is_map_entry && index == 0;
    }
    for field in fields {
        let is_map = matches!(field.ty, Type::Map(_));
        number(field.ty.children_mut(), is_map, last_id);
    }
}
