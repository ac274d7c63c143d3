//! INSERT … VALUES and INSERT … SELECT.

use std::collections::BTreeSet;

use headwater_topology::Part;

use super::analyzer::assign;
use super::{Insert, Planner, Prepared, query, sink};
use crate::ast::{self, Name, Properties, Query};
use crate::catalog::Change;
use crate::collection::{Collection, CollectionKind, ColumnRole};
use crate::error::{Error, Result, suggestion};
use crate::expr::eval::Program;
use crate::expr::scope::{ROWTIME, Scope};
use crate::expr::{Expr, Op};
use crate::plan::Plan;
use crate::types::{Field, Type};
use crate::value::{Row, Value};

impl Planner<'_> {
    pub(super) fn insert_values(
        &self,
        target: &Name,
        names: &[Name],
        rows: &[Vec<ast::Expr>],
    ) -> Result<Insert> {
        let at_target = |error: Error| error.or_at(target.position);
        let source = self.catalog.require(&target.text).map_err(at_target)?;
        source.check_insertable().map_err(at_target)?;
        if source.kind == CollectionKind::Table
            && self
                .catalog
                .materializer(&source.name)
                .is_some_and(|query| query.plan.format().stores_all_rows())
        {
            self.host.warn(format!(
                "The row is written only to the topic {}. A SELECT that reads the state of the \
                 table's query does not return it.",
                source.topic
            ));
        }

        let rows = rows.iter().map(|values| self.inserted_row(source, target, names, values));
        Ok(Insert { source: source.clone(), rows: rows.collect::<Result<_>>()? })
    }

    fn inserted_row(
        &self,
        source: &Collection,
        target: &Name,
        names: &[Name],
        values: &[ast::Expr],
    ) -> Result<(Row, Option<i64>)> {
        let at_target = |error: Error| error.or_at(target.position);
        let all = [Part::Key, Part::Value].into_iter().flat_map(|part| source.fields(part));
        let all: Vec<Name> =
            all.map(|field| Name { text: field.name, position: target.position }).collect();
        let names = if names.is_empty() { &all } else { names };
        if names.len() != values.len() {
            let list: Vec<&str> = names.iter().map(|name| name.text.as_str()).collect();
            return Err(at_target(Error::new(format!(
                "There are {} values for the columns {}.",
                values.len(),
                list.join(", ")
            ))));
        }

        let (mut row, mut timestamp) = (vec![Value::Null; source.columns.len()], None);
        let mut seen = BTreeSet::new();
        for (Name { text: name, position }, value) in names.iter().zip(values) {
            let index = source.columns.iter().position(|column| column.name == *name);
            let problem = match index.map(|index| (index, &source.columns[index])) {
                _ if !seen.insert(name) => format!("The column {name} is listed twice."),
                Some((index, column))
                    if matches!(column.role, ColumnRole::Key | ColumnRole::Value) =>
                {
                    row[index] = self.constant(value, name, &column.ty)?;
                    continue;
                }
                Some(_) => format!("The column {name} is a header, which INSERT cannot set."),
                None if name == ROWTIME => {
                    timestamp = self.constant(value, name, &Type::BigInt)?.as_i64();
                    continue;
                }
                None => format!(
                    "{} has no column {name}.{}",
                    source.name,
                    suggestion(name, all.iter().map(|it| it.text.as_str()))
                ),
            };
            return Err(Error::at(*position, problem));
        }

        let mut keys =
            source.columns.iter().zip(&row).filter(|(column, _)| column.role == ColumnRole::Key);
        match keys.find(|(_, value)| value.is_null() && source.kind == CollectionKind::Table) {
            Some((key, _)) => Err(at_target(Error::new(format!(
                "The PRIMARY KEY column {} needs a value.",
                key.name
            )))),
            None if timestamp.is_some_and(|ms| ms < 0) => {
                Err(Error::new("ROWTIME cannot be negative."))
            }
            None => Ok((row, timestamp)),
        }
    }

    /// Removes the fields of a STRUCT literal that the target column lacks, because ksqlDB ignores
    /// them.
    fn without_unknown_fields(&self, literal: Expr, target: &Type) -> Expr {
        let (Op::Struct, Type::Struct(given), Type::Struct(known)) =
            (&literal.op, &literal.ty, target)
        else {
            return literal;
        };
        let kept = given.iter().zip(literal.args).filter_map(|(field, value)| {
            let Some(known) = known.iter().find(|it| it.name == field.name) else {
                self.host.warn(format!(
                    "The field {} is not inserted, because the column does not have it.",
                    field.name
                ));
                return None;
            };
            let value = self.without_unknown_fields(value, &known.ty);
            Some((Field::new(&field.name, value.ty.clone()), value))
        });
        let (fields, values) = kept.unzip();
        Expr::new(Op::Struct, Type::Struct(fields), values)
    }

    fn constant(&self, expr: &ast::Expr, column: &str, ty: &Type) -> Result<Value> {
        let value = || {
            let typed =
                self.analyzer(&Scope::default()).expr(expr).map_err(|error| match expr.kind {
                    ast::ExprKind::Column { .. } => Error::new(
                        "A value cannot name a column. Text is written in single quotes.",
                    ),
                    _ => error,
                })?;
            let mismatch = Error::new(format!("{column} is {ty}, but {typed} is {}.", typed.ty));
            let typed = self.without_unknown_fields(typed, ty);
            let scalar = query::check_scalar(typed, "VALUES")?;
            let converted = assign(scalar, ty, self.dialect()).ok_or(mismatch)?;
            Program::new(&converted, self.host)?.try_eval(&[]).map_err(Error::from)
        };
        value().map_err(|error| error.or_at(expr.position))
    }

    fn query_id(&self, property: &Name, value: &ast::Literal) -> Result<String> {
        let id = value.text().to_uppercase();
        let is_legal = (1..=100).contains(&id.len())
            && id.chars().all(|it| it.is_ascii_alphanumeric() || it == '_');
        if property.text != "QUERY_ID" || !is_legal {
            return Err(Error::at(
                property.position,
                "INSERT takes only QUERY_ID, with letters, digits and '_'.",
            ));
        } else if self.catalog.query(&id).is_some() {
            return Err(Error::at(property.position, format!("The query {id} exists already.")));
        }
        Ok(id)
    }

    pub(super) fn insert_select(
        &self,
        target: &Name,
        properties: &Properties,
        query: &Query,
        text: &str,
    ) -> Result<Prepared> {
        let refuse = |message: String| Err(Error::at(target.position, message));
        let sink =
            self.catalog.require(&target.text).map_err(|error| error.or_at(target.position))?;
        let Collection { name, kind, .. } = sink;
        if sink.read_only {
            sink.check_insertable()?;
        } else if *kind == CollectionKind::Table {
            return refuse(format!("INSERT … SELECT writes to a stream, but {name} is a table."));
        } else if sink
            .columns
            .iter()
            .any(|column| !matches!(column.role, ColumnRole::Key | ColumnRole::Value))
        {
            return refuse(format!("{name} has header columns, which INSERT cannot set."));
        }

        let (mut shaped, options) = self.shape_persistent(query)?;
        if shaped.flow.kind != CollectionKind::Stream || shaped.flow.window != sink.window {
            return refuse(format!(
                "The query must give a stream with the same windows as {name}."
            ));
        }

        let keys: Vec<Field> =
            shaped.take_keys()?.into_iter().map(|key| Field::new(key.name, key.expr.ty)).collect();
        let given = shaped.items;
        let needed = sink.fields(Part::Value);
        let converted = given.iter().zip(&needed).map(|(item, field)| {
            assign(item.expr.clone(), &field.ty, self.dialect()).filter(|_| item.name == field.name)
        });
        let converted = converted
            .collect::<Option<Vec<_>>>()
            .filter(|_| given.len() == needed.len() && keys == sink.fields(Part::Key));

        let Some(converted) = converted else {
            let list = |keys: &[Field], values: Vec<Field>| {
                keys.iter()
                    .map(|key| format!("{key} KEY"))
                    .chain(values.iter().map(Field::to_string))
                    .collect::<Vec<_>>()
                    .join(", ")
            };
            let given = list(
                &keys,
                given.into_iter().map(|item| Field::new(item.name, item.expr.ty)).collect(),
            );
            return refuse(format!(
                "The query gives {given}, but {name} has {}.",
                list(&sink.fields(Part::Key), needed)
            ));
        };

        let plan = sink::check_loop(Plan {
            pipeline: self.with_results(shaped.flow.pipeline, converted),
            sink: Some(sink.clone()),
            options,
        })?;
        let mut query = self.persistent_query("INSERTQUERY".to_owned(), plan, None, text);
        for (property, value) in properties {
            query.id = self.query_id(property, value)?;
        }

        let message = format!("Created query with ID {}", query.id);
        self.prepare(Change::Insert(Box::new(query)), message)
    }
}
