//! The place of a column, or of a field inside one, in the rows of a key or value.

use std::fmt;
use std::sync::Arc;

use crate::error::ValueError;
use crate::types::{Field, Type};
use crate::value::Value;

/// The positions of a column and of the struct fields below it. A path leads through every element
/// of the arrays and maps on its way. `Display` gives the names, as in `AFTER->PRICE`.
#[derive(Clone, Default)]
pub(crate) struct ColumnPath {
    positions: Vec<usize>,
    label: String,
}

/// The type that remains of `ty` inside its arrays and maps.
pub(crate) fn element_type(ty: &Type) -> &Type {
    match ty {
        Type::Array(item) | Type::Map(_, item) => element_type(item),
        _ => ty,
    }
}

impl ColumnPath {
    pub fn child(&self, position: usize, name: &str) -> ColumnPath {
        let arrow = if self.positions.is_empty() { "" } else { "->" };
        ColumnPath {
            positions: [&self.positions[..], &[position]].concat(),
            label: format!("{}{arrow}{name}", self.label),
        }
    }

    /// The paths of the fields of type `wanted`, at any depth below this path.
    pub fn descendants_of_type(&self, fields: &[Field], wanted: &Type) -> Vec<ColumnPath> {
        let mut found = Vec::new();
        for (position, Field { name, ty }) in fields.iter().enumerate() {
            match element_type(ty) {
                ty if ty == wanted => found.push(self.child(position, name)),
                Type::Struct(inner) => {
                    found.extend(self.child(position, name).descendants_of_type(inner, wanted));
                }
                _ => {}
            }
        }
        found
    }

    /// The paths of the TIME and TIMESTAMP columns and fields.
    pub fn of_times(columns: &[Field]) -> Vec<ColumnPath> {
        let of_type = |ty| ColumnPath::default().descendants_of_type(columns, &ty);
        [of_type(Type::Time), of_type(Type::Timestamp)].concat()
    }

    pub fn has_microseconds(&self, row: &[Value]) -> bool {
        self.any(row, &|value| any_element(value, &|time| time.micros() > 0))
    }

    pub fn cut_microseconds(&self, row: &mut [Value]) {
        let cut = |value: &mut Value| {
            *value = value.without_microseconds();
            Ok(())
        };
        self.update(row, &cut).expect("cutting does not fail");
    }

    pub fn positions(&self) -> &[usize] {
        &self.positions
    }

    /// Whether the query uses the path's column. An empty `wanted` stands for all columns.
    pub fn is_wanted(&self, wanted: &[bool]) -> bool {
        self.positions.first().and_then(|column| wanted.get(*column)) != Some(&false)
    }

    /// Whether a value at the path satisfies `test`. A NULL struct has no values.
    pub fn any(&self, row: &[Value], test: &dyn Fn(&Value) -> bool) -> bool {
        any_field(row, &self.positions, test)
    }

    /// Calls `change` for each value at the path.
    pub fn update(&self, row: &mut [Value], change: &Change<'_>) -> Result<(), ValueError> {
        update_field(row, &self.positions, change).map_err(|error| error.in_field(&self.label))
    }
}

type Change<'a> = dyn Fn(&mut Value) -> Result<(), ValueError> + 'a;

/// Whether `value`, or an element at any depth of its arrays and maps, satisfies `test`.
pub(crate) fn any_element(value: &Value, test: &dyn Fn(&Value) -> bool) -> bool {
    match value {
        Value::Array(items) => items.iter().any(|item| any_element(item, test)),
        Value::Map(entries) => entries.values().any(|item| any_element(item, test)),
        _ => test(value),
    }
}

/// Calls `change` for `value`, or for each element at any depth of its arrays and maps.
pub(super) fn update_elements(value: &mut Value, change: &Change<'_>) -> Result<(), ValueError> {
    match value {
        Value::Array(items) => {
            Arc::make_mut(items).iter_mut().try_for_each(|item| update_elements(item, change))
        }
        Value::Map(entries) => {
            Arc::make_mut(entries).values_mut().try_for_each(|item| update_elements(item, change))
        }
        _ => change(value),
    }
}

fn any_field(fields: &[Value], positions: &[usize], test: &dyn Fn(&Value) -> bool) -> bool {
    let Some((first, rest)) = positions.split_first() else { return false };
    match fields.get(*first) {
        None => false,
        Some(value) if rest.is_empty() => test(value),
        Some(value) => any_element(value, &|element| {
            element.as_slice().is_some_and(|fields| any_field(fields, rest, test))
        }),
    }
}

fn update_field(
    fields: &mut [Value],
    positions: &[usize],
    change: &Change<'_>,
) -> Result<(), ValueError> {
    let Some((first, rest)) = positions.split_first() else { return Ok(()) };
    match fields.get_mut(*first) {
        None => Ok(()),
        Some(value) if rest.is_empty() => change(value),
        Some(value) => update_elements(value, &|element| match element {
            Value::Struct(fields) => update_field(&mut Arc::make_mut(fields)[..], rest, change),
            _ => Ok(()),
        }),
    }
}

impl fmt::Display for ColumnPath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.label)
    }
}
