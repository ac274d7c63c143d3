//! The enums and the lengths of texts that a source's database declares.
//!
//! Their values are texts, whose two formats are also theirs.

use headwater_sql::{DeclaredType, EnumType, Field, Value};

use super::casts::quote_identifier;
use super::catalog::{Catalog, OWNER, Row, Table, enum_oid, oid_of, schema_oid};
use super::rows::{filled, row};
use crate::error::Result;
use crate::types::{Column, MODIFIER_OFFSET, Type};

impl Column {
    /// The columns of a result, with the types that a database has `declared` for them.
    pub fn of_all(fields: &[Field], declared: &[Option<DeclaredType>]) -> Vec<Column> {
        let mut columns = Vec::from_iter(fields.iter().map(Column::of));
        columns.iter_mut().zip(declared).for_each(|(column, ty)| column.declare(ty.as_ref()));
        columns
    }

    fn declare(&mut self, ty: Option<&DeclaredType>) {
        let modifier = |length: &i32| length.saturating_add(MODIFIER_OFFSET);
        (self.ty, self.modifier) = match (self.ty, ty) {
            (Type::TEXT, Some(DeclaredType::Varchar(length))) => {
                (Type::VARCHAR, length.as_ref().map_or(-1, modifier))
            }
            (Type::BPCHAR, Some(DeclaredType::Char(length))) => (Type::BPCHAR, modifier(length)),
            (Type::TEXT, Some(DeclaredType::Enum { schema, name })) => {
                (Type(enum_oid(schema, name) as u32), -1)
            }
            _ => return,
        };
    }
}

impl Catalog<'_> {
    pub(super) fn enum_of(&self, ty: Type) -> Result<Option<&EnumType>> {
        if ty.is_user_defined() { Ok(self.enums()?.get(&ty.0.into())) } else { Ok(None) }
    }

    /// Whether the name of an enum needs no schema.
    pub(super) fn is_on_path(&self, EnumType { schema, .. }: &EnumType) -> bool {
        self.session.settings.borrow().search_path().schemas().contains(schema)
    }

    pub(super) fn enum_named(&self, schema: Option<&str>, name: &str) -> Result<Option<i64>> {
        let mut named = self.enums()?.iter().filter(|(_, it)| it.name == name);
        let found =
            named.find(|(_, it)| schema.map_or(self.is_on_path(it), |own| own == it.schema));
        Ok(found.map(|(oid, _)| *oid))
    }

    /// The result of `format_type`.
    pub(super) fn format_type(&self, ty: Type, modifier: Option<i32>) -> Result<String> {
        Ok(match self.enum_of(ty)? {
            Some(it) if self.is_on_path(it) => quote_identifier(&it.name),
            Some(it) => [&it.schema, &it.name].map(|part| quote_identifier(part)).join("."),
            None => ty.format(modifier),
        })
    }

    /// The rows that the enums have in `pg_type` or `pg_enum`.
    pub(super) fn enum_rows(&self, table: &Table) -> Result<Vec<Row>> {
        let mut rows = Vec::new();
        for (oid, EnumType { schema, name, labels }) in self.enums()? {
            if table.name == "pg_type" {
                rows.push(row!(table,
                    oid: *oid, typname: &**name, typnamespace: schema_oid(schema), typowner: OWNER.0,
                    typlen: 4, typbyval: true, typtype: "e", typcategory: "E", typisdefined: true,
                    typdelim: ",", typinput: oid_of("function", "enum_in"),
                    typoutput: oid_of("function", "enum_out"),
                    typreceive: oid_of("function", "enum_recv"),
                    typsend: oid_of("function", "enum_send"), typalign: "i", typstorage: "p",
                    typtypmod: -1,
                ));
                continue;
            }

            // Some programs order the labels by their OIDs.
            rows.extend(labels.iter().zip(1_i32..).map(|(label, rank)| {
                row!(table,
                    oid: oid + i64::from(rank), enumtypid: *oid, enumsortorder: f64::from(rank),
                    enumlabel: &**label,
                )
            }));
        }
        Ok(rows)
    }
}
