//! The history of a captured table, in which each record is a row and a tombstone has only its key.
//!
//! No migration may remove an earlier value, so no column is dropped or replaced. A value with
//! another kind of type than its column goes into a second one, whose name ends with that kind.

use std::borrow::Cow;

use headwater_connect_data::{self as connect, Record};
use headwater_iceberg::datum::{Datum, Row};
use headwater_iceberg::schema::{Field, Schema, Type};

use super::{Mapper, types};

const DELETED: &str = "_deleted";
/// The names of the columns whose large values an update has not changed and its record lacks.
const UNCHANGED: &str = "_unchanged";

pub(super) fn columns() -> [Field; 2] {
    [Field::new(DELETED, Type::Boolean), Field::new(UNCHANGED, Type::list(Type::String))]
}

/// The same name for all types that Iceberg can widen to one. So the column of a record does not
/// depend on the records before it, and a verification finds the same one.
fn kind(ty: &Type) -> String {
    match ty {
        Type::Int | Type::Long => "integer".to_owned(),
        Type::Float | Type::Double => "float".to_owned(),
        Type::Decimal { scale, .. } => format!("decimal_{scale}"),
        Type::List(item) => format!("{}_list", kind(&item.ty)),
        Type::Map(entry) => format!("{}_map", kind(&entry[1].ty)),
        other => other.to_string(),
    }
}

fn kind_of(field: &Field) -> String {
    match types::has_numbers_as_text(field) {
        true => kind(&field.ty).replace("string", "numeric"),
        false => kind(&field.ty),
    }
}

impl Mapper {
    /// The name of a field's column, which the table may still lack.
    pub(super) fn column_of<'a>(
        &'a self,
        field: &'a connect::Field,
        schema: &'a Schema,
    ) -> Cow<'a, str> {
        let name = self.column_name(&field.name);
        let position = self.position(schema, name).filter(|_| self.config().keeps_history());
        let Some(column) = position.map(|at| &schema.fields[at]) else { return name.into() };

        match kind_of(&types::field(name, &field.schema)) {
            own if own == kind_of(column) => column.name.as_str().into(),
            own => format!("{}__{own}", column.name).into(),
        }
    }

    pub(super) fn fill_history_columns(
        &self,
        record: &Record,
        unchanged: &[usize],
        schema: &Schema,
        row: &mut Row,
    ) {
        if let Some(at) = self.position(schema, DELETED) {
            row[at] = Datum::Boolean(record.is_tombstone());
        }
        if !unchanged.is_empty()
            && let Some(at) = self.position(schema, UNCHANGED)
        {
            let name = |at: &usize| Datum::Text(schema.fields[*at].name.as_str().into());
            row[at] = Datum::Nested(unchanged.iter().map(name).collect());
        }
    }
}
