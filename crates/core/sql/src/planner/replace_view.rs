//! Plans CREATE OR REPLACE MATERIALIZED VIEW. The view keeps its topic, so its readers see the
//! replacement as changes of rows. A replacement that one of them would misread is refused.

use std::collections::BTreeSet;

use headwater_schema::Schema;

use super::{Planner, Prepared};
use crate::ast::{Create, Literal, Name, Statement};
use crate::catalog::{Catalog, Change, PersistentQuery, Replacement};
use crate::collection::{Collection, Column};
use crate::error::{Error, Result};
use crate::expr::postgres::{ENUM, MYSQL_ENUM, REAL, TEXTUAL, is_timestamp};
use crate::format::{WriterSchema, find_field};
use crate::parser::parse;
use crate::types::{Field, Type};

/// Whether a topic can have a column's earlier values beside those of its new type.
fn can_follow(old: &Type, new: &Type) -> bool {
    old == new
        || (old, new) == (&REAL, &Type::Double)
        || *old == Type::Timestamp && is_timestamp(new)
        || *old == Type::String && TEXTUAL.contains(new)
        || matches!(new, Type::Array(item) if TEXTUAL.contains(item))
            && *old == Type::array(Type::String)
        || matches!(
            (old, new),
            (&ENUM | &MYSQL_ENUM, Type::String)
                | (Type::Integer, Type::BigInt)
                | (Type::Decimal { .. }, Type::Decimal { .. })
        )
}

/// The names of the columns in which no two rows of a view are equal.
fn unique_key(query: &PersistentQuery) -> Option<BTreeSet<&str>> {
    let columns = query.plan.sink.as_ref()?.row_columns();
    let positions = query.plan.pipeline.view()?.unique_key.as_ref()?;
    Some(positions.iter().map(|position| columns[*position].name.as_str()).collect())
}

fn check_topic(
    catalog: &Catalog,
    old: &Collection,
    new: &Collection,
    next: &PersistentQuery,
) -> Result<()> {
    let retyped = old.columns.iter().find_map(|Column { name, .. }| {
        let ty = catalog.materializer(&old.name)?.plan.view_column_type(name)?;
        let new = next.plan.view_column_type(name)?;
        (!can_follow(ty, new)).then(|| {
            format!("the type of the column {name} from {ty} to {new}, which a cast avoids")
        })
    });
    let change = match retyped {
        _ if old.topic != new.topic => "the topic".to_owned(),
        _ if old.value_format != new.value_format => "the format".to_owned(),
        Some(change) => change,
        None => return Ok(()),
    };

    Err(Error::new(format!(
        "OR REPLACE cannot change {change}. Keep that, or DROP the view {} with DELETE TOPIC and \
         create it again.",
        old.name
    )))
}

impl Planner<'_> {
    pub(super) fn replace_view(
        &self,
        old: &Collection,
        create: &Create,
        text: &str,
    ) -> Result<Prepared> {
        let name = &old.name;
        let own_input = || Error::new(format!("The view {name} would read its own rows."));
        if create.view.iter().flat_map(|view| &view.inputs).any(|input| input.text == *name) {
            return Err(own_input());
        }

        let planned = self.plan_in_place_of(old, self.catalog, create.clone(), text)?;
        let Change::Create { source: new, query: Some(mut next), .. } = planned.command.change
        else {
            unreachable!("a view has a query");
        };
        check_topic(self.catalog, old, &new, &next)?;
        self.check_added_columns(old, &planned.schemas)?;
        if let Some(sink) = self.catalog.sinks_of(name).first()
            && let Some(column) = old.columns.iter().find(|it| new.column(&it.name).is_none())
        {
            return Err(Error::new(format!(
                "The sink {0} writes the column {1}. Keep that, or first run DROP SINK {0} DELETE \
                 TABLE.",
                sink.name, column.name
            )));
        }

        for index in self.catalog.indexes_of(name) {
            index.check_plan(&next.plan).map_err(|error| {
                Error::new(format!(
                    "The new query does not fit the index {0}. {1} Keep that, or first run DROP \
                     INDEX {0}.",
                    index.name, error.message
                ))
            })?;
        }

        let mut downstream = BTreeSet::new();
        self.catalog.add_downstream(&next, &mut downstream);
        for input in next.plan.sources() {
            if self.catalog.topic_writers(&input.topic).any(|it| downstream.contains(&*it.id)) {
                return Err(own_input());
            }
        }
        self.catalog.queries().try_for_each(|reader| self.check_reader(reader, &new, &next))?;

        next.replacement = Some(Replacement::Building);
        let message = format!("Replacing the materialized view {name} with the query {}", next.id);
        let prepared = self.prepare(Change::BuildView(next), message)?;

        let mut after = self.catalog.clone();
        after.apply(&prepared.command)?;
        after.complete_replacements()?;
        self.check_plain_readers(&after, name)?;
        Ok(Prepared { create_topic: planned.create_topic, schemas: planned.schemas, ..prepared })
    }

    /// Refuses to add a column that an earlier definition has written with another type. Only the
    /// schemas of the view's topic still have that type.
    fn check_added_columns(&self, old: &Collection, schemas: &[(String, Schema)]) -> Result<()> {
        let fields = |schema: &WriterSchema| match schema.to_type(None) {
            Ok(Type::Struct(fields)) => fields,
            _ => Vec::new(),
        };

        for (subject, schema) in schemas {
            let mut added = fields(&WriterSchema::new(schema)?);
            added.retain(|it| old.column(&it.name).is_none());
            if added.is_empty() {
                continue;
            }

            for Field { name, ty } in self.host.versions(subject)?.iter().flat_map(|it| fields(it))
            {
                if find_field(&added, &name, 0).is_some_and(|at| !can_follow(&ty, &added[at].ty)) {
                    return Err(Error::new(format!(
                        "An earlier definition has written the column {name} as {ty}. Give the \
                         column another name, or DROP the view {} with DELETE TOPIC and create it \
                         again.",
                        old.name
                    )));
                }
            }
        }
        Ok(())
    }

    /// Plans a view as if `old` did not exist, with its topic and format as the defaults.
    pub(super) fn plan_in_place_of(
        &self,
        old: &Collection,
        catalog: &Catalog,
        mut create: Create,
        text: &str,
    ) -> Result<Prepared> {
        let kept = [("KAFKA_TOPIC", &*old.topic), ("VALUE_FORMAT", old.value_format.format.name())];
        for (property, value) in kept {
            if create.properties.iter().all(|(name, _)| name.text != property) {
                let name = Name { text: property.to_owned(), position: create.name.position };
                create.properties.push((name, Literal::String(value.into())));
            }
        }

        let planner = Planner { catalog: &catalog.without_collection(&old.name), ..*self };
        let definition = create.view.as_ref().expect("the statement creates a view");
        let earlier = catalog.materializer(&old.name).map(|query| &query.plan);
        planner.create_view(&create, definition, text, earlier)
    }

    fn check_reader(
        &self,
        reader: &PersistentQuery,
        new: &Collection,
        next: &PersistentQuery,
    ) -> Result<()> {
        let name = &new.name;
        let refuse = |reason: String| {
            let reader = reader.owner.as_ref().unwrap_or(&reader.id);
            Err(Error::new(format!(
                "{reader} {reason}. Keep that, or replace or drop {reader} first."
            )))
        };

        for input in reader.plan.pipeline.all().filter(|it| it.source.topic == new.topic) {
            for (column, is_used) in input.source.row_columns().into_iter().zip(&input.used) {
                let is_real =
                    |it: &PersistentQuery| it.plan.view_column_type(&column.name) == Some(&REAL);
                let is_changed = new.column(&column.name).is_none_or(|it| it.ty != column.ty)
                    || self.catalog.materializer(name).is_some_and(is_real) && !is_real(next);
                if *is_used && is_changed {
                    return refuse(format!(
                        "reads the column {} of {name} as {}",
                        column.name, column.ty
                    ));
                }
            }

            if let Some(key) = self.catalog.materializer(name).and_then(unique_key)
                && unique_key(next).is_none_or(|it| !it.is_subset(&key))
                && self.relies_on_unique_key(reader, name)
            {
                let key = Vec::from_iter(key).join(", ");
                return refuse(format!("relies on one row of {name} for each value of ({key})"));
            }
        }
        Ok(())
    }

    /// Whether a view would have other operators or another unique key if its `input` had no unique
    /// key.
    fn relies_on_unique_key(&self, reader: &PersistentQuery, input: &str) -> bool {
        let Some(view) = reader.plan.sink.as_ref().filter(|it| it.is_view) else { return false };
        let catalog = self.catalog.without_unique_key(input).as_seen_by(&reader.plan);
        let parsed =
            parse(catalog.query_statement(reader), catalog.namespace_of(&reader.properties));
        let Ok(Statement::Create(mut create)) = parsed else { return true };
        create.name.text.clone_from(&view.name);

        let planned = self.plan_in_place_of(view, &catalog, create, &reader.statement);
        let query = planned.as_ref().ok().and_then(|it| it.command.query());
        let views = query.and_then(|it| it.plan.pipeline.view()).zip(reader.plan.pipeline.view());
        views.is_none_or(|(new, old)| {
            new.operators != old.operators || new.unique_key != old.unique_key
        })
    }
}
