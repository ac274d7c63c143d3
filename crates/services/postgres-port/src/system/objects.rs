//! Comments, and the dependencies of views.

use headwater_sql::Value;

use super::catalog::{Catalog, Class, Row, Table, oid_of};
use super::rows::{filled, row};
use crate::error::Result;

const PG_CLASS: i64 = 1_259;
const PG_NAMESPACE: i64 = 2_615;
const PG_REWRITE: i64 = 2_618;

/// The texts of COMMENT ON for one relation.
#[derive(Clone, Debug, Default)]
pub struct Comments {
    pub own: Option<String>,
    /// Each with the name of its column.
    pub columns: Vec<(String, String)>,
}

/// In PostgreSQL, the query of a view is a rule, and that depends on the relations which it names.
fn rule_oid(view: &Class) -> i64 {
    oid_of("rule", &view.qualified_name())
}

impl Catalog<'_> {
    fn own_classes(&self) -> Result<impl Iterator<Item = &Class>> {
        let classes = self.classes()?;
        self.count_steps(classes.len())?;
        Ok(classes.values().filter(|class| class.table.is_none() && class.index_of.is_none()))
    }

    /// The comments of a relation, each with the number of its column, or 0.
    fn comments(&self, class: &Class) -> Result<Vec<(i64, String)>> {
        if class.table.is_some() || class.index_of.is_some() {
            return Ok(Vec::new());
        }

        let Comments { own, columns } = self.session.database.comments(&class.relation)?;
        let mut found = Vec::from_iter(own.map(|text| (0, text)));
        for (name, text) in columns {
            let position = self.columns(class)?.iter().position(|column| column.name == name);
            found.extend(position.map(|position| (position as i64 + 1, text)));
        }
        Ok(found)
    }

    /// The result of `col_description`, or for the column 0 the comment of the relation.
    pub(super) fn column_description(&self, oid: &Value, column: &Value) -> Result<Value> {
        let Some(class) = self.class(oid)? else { return Ok(Value::Null) };
        let found = self.comments(class)?.into_iter().find(|it| Some(it.0) == column.as_i64());
        Ok(found.map(|(_, text)| text).into())
    }

    /// The result of `obj_description`. `table` is the system relation that has the object.
    pub(super) fn object_description(&self, oid: &Value, table: Option<&str>) -> Result<Value> {
        if table.is_none_or(|it| it == "pg_class") && self.class(oid)?.is_some() {
            return self.column_description(oid, &Value::BigInt(0));
        } else if table.is_some_and(|it| it != "pg_namespace") {
            return Ok(Value::Null);
        }
        match self.schemas()?.get(&oid.as_i64().unwrap_or_default()) {
            Some(schema) => Ok(self.session.database.schema_comment(schema)?.into()),
            None => Ok(Value::Null),
        }
    }

    pub(super) fn description_rows(&self, table: &Table) -> Result<Vec<Row>> {
        let mut rows = Vec::new();
        for class in self.own_classes()? {
            rows.extend(self.comments(class)?.into_iter().map(|(number, text)| {
                row!(table, objoid: class.oid, classoid: PG_CLASS, objsubid: number, description: text)
            }));
        }
        for (oid, schema) in self.schemas()? {
            let text = self.session.database.schema_comment(schema)?;
            rows.extend(
                text.map(|it| row!(table, objoid: oid, classoid: PG_NAMESPACE, description: it)),
            );
        }
        Ok(rows)
    }

    /// The rows of `pg_rewrite` or `pg_depend`.
    pub(super) fn rule_rows(&self, table: &Table) -> Result<Vec<Row>> {
        let mut rows = Vec::new();
        for view in self.own_classes()?.filter(|class| class.relation.is_view) {
            let rule = rule_oid(view);
            if table.name == "pg_rewrite" {
                rows.push(row!(table,
                    oid: rule, rulename: "_RETURN", ev_class: view.oid, ev_type: "1",
                    ev_enabled: "O", is_instead: true, ev_qual: "<>",
                ));
                continue;
            }

            let dependency = |oid: i64, kind: &str| {
                row!(table,
                    classid: PG_REWRITE, objid: rule, refclassid: PG_CLASS, refobjid: oid,
                    deptype: kind,
                )
            };
            rows.push(dependency(view.oid, "i"));
            for input in self.session.database.inputs(&view.relation)? {
                let class = self.class_named(Some(&input.schema), &input.name)?;
                rows.extend(class.map(|class| dependency(class.oid, "n")));
            }
        }
        Ok(rows)
    }
}
