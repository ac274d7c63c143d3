//! Binds the streams, tables, views and topics that a query names.

use super::binder::Binder;
use super::index::read_type;
use super::relation::{ColumnSet, Relation};
use super::scope::{ColumnName, Entry, Scope};
use super::types::{cast, unsupported};
use crate::ast;
use crate::ast::view::{Alias, InputName};
use crate::collation::ColumnOrder;
use crate::collection::{Collection, ColumnRole};
use crate::error::Result;
use crate::expr::postgres::{CHAR, CITEXT, ENUM, OPAQUE, TIMESTAMPTZ};
use crate::expr::scope::{PSEUDO_COLUMNS, ROWTIME, WINDOWEND, WINDOWSTART};
use crate::plan::Pipeline;
use crate::planner::query::Mode;
use crate::planner::select::InputUse;
use crate::types::Type;

/// The type of a captured array whose elements are not plain texts.
fn array_type(declared: &Type, order: Option<&ColumnOrder>) -> Option<Type> {
    let element = match order.filter(|_| *declared == Type::array(Type::String))? {
        ColumnOrder::Labels(_) => ENUM,
        ColumnOrder::Opaque(name) if name == "BPCHAR" => CHAR,
        ColumnOrder::Opaque(name) if name == "CITEXT" => CITEXT,
        ColumnOrder::Opaque(_) => OPAQUE,
        ColumnOrder::Collation(_) => return None,
    };
    Some(Type::array(element))
}

impl Binder<'_> {
    pub fn input(&mut self, name: &InputName, alias: &Alias) -> Result<(Relation, Scope)> {
        let source = self.source(name)?;
        let input = self.input_index(&source)?;
        self.count_relations(1)?;
        self.uses.insert(InputUse { topic: source.topic.clone(), view: self.granted_view.clone() });

        let writer = self.planner.catalog.materializer(&source.name).filter(|_| source.is_view);
        let upstream = writer.and_then(|query| query.plan.pipeline.view());
        let mut types = upstream
            .map_or_else(|| self.planner.zoned_types(&source), |it| it.column_types.clone());
        // In a view with another zone than UTC, a declared timestamp is an instant.
        let has_instants = self.time_zone.is_some() && !self.is_history();
        for ty in types.iter_mut().filter(|ty| has_instants && **ty == Type::Timestamp) {
            *ty = TIMESTAMPTZ;
        }

        let stored = source.row_columns();
        if let Some(capture) = &source.capture {
            for (ty, column) in types.iter_mut().zip(&stored) {
                let order = capture.rules.column_orders.get(&column.name);
                *ty = array_type(ty, order).unwrap_or(ty.clone());
            }
        }

        // Timestamps, texts and decimals with all their places keep their values. The other types
        // are converted back.
        let (mut columns, mut values) = (Vec::new(), Vec::new());
        for (index, column) in stored.iter().enumerate() {
            let ty = types.get(index).unwrap_or(&column.ty);
            let label = format!("{}.{}", alias.name, column.name);
            columns.push(self.new_column(&label, read_type(ty, &column.ty, source.is_view)));
            values.push(cast(self.column(columns[index]), ty)?);
        }

        let read = Vec::from_iter(columns.iter().map(|id| self.column(*id)));
        self.orders.add_input(&source, upstream, &read);
        let opaque_types =
            columns.iter().filter_map(|id| Some((*id, self.orders.opaque_type(*id)?)));
        self.opaque_types.extend(opaque_types);

        let (mut shown, mut hidden, mut key) = (Vec::new(), Vec::new(), ColumnSet::new());
        for column in &source.columns {
            let index = stored
                .iter()
                .position(|it| it.name == column.name)
                .expect("a row has every column");
            let is_key = column.role == ColumnRole::Key;
            key.extend(is_key.then_some(columns[index]));
            let list = if is_key && source.is_view { &mut hidden } else { &mut shown };
            let (text, spelling) = (column.name.clone(), source.spellings.of(&column.name));
            let declarations = source.capture.as_ref().map(|it| &it.rules.declarations.0);
            let declared = declarations.and_then(|all| all.get(&text)?.ty.clone());
            list.push((ColumnName { text, spelling, declared }, values[index].clone()));
        }
        for (name, ty) in &PSEUDO_COLUMNS[..self.pseudo_column_count(&source)] {
            let id = self.new_column(name, ty);
            columns.push(id);
            let column = (ColumnName::new(name), self.column(id));
            let is_taken = shown.iter().any(|(own, _)| own.spelling == column.0.spelling);
            match *name {
                _ if is_taken && source.capture.is_some() => {}
                // Only they tell the rows of one key apart.
                WINDOWSTART => shown.insert(source.columns_through_key(), column),
                WINDOWEND => shown.insert(source.columns_through_key() + 1, column),
                // A TIMESTAMP column does not become the record's time here.
                ROWTIME if source.timestamp.is_some() => {}
                _ => hidden.push(column),
            }
        }

        let mut dependency = (key.clone(), ColumnSet::from_iter(columns.iter().copied()));
        let primary_key = match upstream {
            Some(view) => {
                view.unique_key.as_ref().map(|it| it.iter().map(|it| columns[*it]).collect())
            }
            None => source.keeps_rows().then_some(key),
        };
        let (names, exprs) = shown.into_iter().unzip();
        let rows = (Relation::Read { input, columns, primary_key }, names, exprs);
        let (relation, mut scope) = self.named_rows(rows, alias)?;

        dependency.1.extend(scope.columns());
        scope.dependencies.extend(source.keeps_rows().then_some(dependency));
        for (name, expr) in hidden.into_iter().filter(|_| self.is_history()) {
            scope
                .entries
                .push(Entry { is_hidden: true, ..Entry::new(&alias.qualifier, name, expr) });
        }
        Ok((relation, scope))
    }

    fn pseudo_column_count(&self, source: &Collection) -> usize {
        const WINDOW_BOUNDS: usize = 2;
        match source.window {
            _ if !self.is_history() => 0,
            Some(_) => PSEUDO_COLUMNS.len(),
            None => PSEUDO_COLUMNS.len() - WINDOW_BOUNDS,
        }
    }

    fn source(&self, InputName { name, spelling, .. }: &InputName) -> Result<Collection> {
        if self.is_history() {
            let (name, spelling) = (name.clone(), spelling.clone());
            let relation = ast::Relation { name, spelling, subquery: None, alias: None };
            return self.planner.relation(&relation, Mode::History);
        }

        let declared = self.planner.catalog.require(&name.text).cloned();
        declared.map_err(|missing| self.planner.undeclared_topic(spelling).unwrap_or(missing))
    }

    fn input_index(&mut self, source: &Collection) -> Result<usize> {
        if let Some(index) = self.inputs.iter().position(|input| input.source == *source) {
            return Ok(index);
        }

        if !self.is_history() {
            if source.window.is_some() {
                return Err(unsupported("a windowed input in a view"));
            } else if self.inputs.iter().any(|input| input.source.topic == source.topic) {
                return Err(unsupported(format_args!("two inputs on the topic {}", source.topic)));
            }
        }

        let used = vec![false; source.columns.len() + self.pseudo_column_count(source)];
        self.inputs.push(Pipeline { source: source.clone(), used, steps: Vec::new() });
        Ok(self.inputs.len() - 1)
    }
}
