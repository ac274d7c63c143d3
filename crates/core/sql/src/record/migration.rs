//! Stops a view at the first record of a captured table that no longer fits the view's columns.
//!
//! Only the reader knows a record's schema, and only the topology its offset. So the reader appends
//! a note to the row, and [`MigrationCheck`] removes it.

use headwater_topology::Part;

use crate::collection::Collection;
use crate::error::ValueError;
use crate::format::resolution::Resolution;
use crate::host::Host;
use crate::types::PostgresType;
use crate::value::{Row, Value};

/// Applies a schema's corrections, and appends the first reason why the row is not exact.
pub(super) fn corrected(
    mut row: Row,
    resolution: &Resolution,
    part: Part,
    host: &dyn Host,
) -> Result<Row, ValueError> {
    let has_other_key = part == Part::Key && resolution.field_count != row.len();
    let mut note = has_other_key.then(|| "The primary key has other columns.".to_owned());

    for correction in &resolution.corrections {
        let migration = correction.migration(&row);
        correction.apply(&mut row, |code, warning| {
            if migration.is_none() {
                host.count_warning(code, warning);
            }
        })?;
        note = note.or(migration);
    }

    row.extend(note.map(Value::from));
    Ok(row)
}

pub(super) fn no_longer_real(column: &str) -> Value {
    format!("The column {column} is no longer a REAL.").into()
}

/// Whether a tombstone with these headers only removes a row's former key from the topic. Connect
/// writes that header, and the row's record under its present key.
pub(crate) fn removes_former_key(headers: &[headwater_topology::Header]) -> bool {
    headers.iter().any(|(name, _)| name == "__headwater.repair.former.key")
}

pub(crate) enum Verdict {
    Use,
    /// The record has a former primary key. The source has written its row again with the new one.
    Skip,
    Stop(String),
}

pub(crate) struct MigrationCheck {
    table: String,
    declared_offset: i64,
    key_columns: usize,
    value_columns: usize,
    /// The positions and names of the value's REAL columns, which are declared as DOUBLE.
    real_columns: Vec<(usize, String)>,
    /// The enums whose order the query uses: their position among the columns of the value and then
    /// of the key, their name and their labels.
    enums: Vec<(usize, String, Vec<String>)>,
}

impl MigrationCheck {
    /// `None` unless a source captures the table.
    pub fn new(table: &Collection) -> Option<MigrationCheck> {
        let capture = table.capture.as_ref()?;
        let names = table.fields(Part::Value).into_iter().map(|it| it.name).enumerate();
        let is_real = |name: &str| capture.postgres_types.get(name) == Some(&PostgresType::Real);

        let enums = table.row_columns().into_iter().enumerate().filter_map(|(index, column)| {
            let labels = capture.rules.checked_enums.get(&column.name)?;
            Some((index, column.name.clone(), labels.clone()))
        });

        Some(MigrationCheck {
            enums: enums.collect(),
            declared_offset: capture.declared_offset,
            real_columns: names.filter(|(_, name)| is_real(name)).collect(),
            table: table.name.clone(),
            key_columns: table.fields(Part::Key).len(),
            value_columns: table.fields(Part::Value).len(),
        })
    }

    /// Only the value shows this in a format other than Avro.
    fn widened_real(&self, row: &[Value]) -> Option<Value> {
        let is_wider = |number: f64| number.is_finite() && f64::from(number as f32) != number;
        self.real_columns.iter().find_map(|(index, name)| match row.get(*index)? {
            Value::Double(number) if is_wider(*number) => Some(no_longer_real(name)),
            _ => None,
        })
    }

    fn new_label(&self, key: &[Value], value: &[Value]) -> Option<Value> {
        self.enums.iter().find_map(|(index, name, labels)| {
            let in_key = index.checked_sub(self.value_columns);
            let label = in_key.map_or(value.get(*index), |index| key.get(index))?.as_str()?;
            let is_new = labels.iter().all(|known| known != label);
            is_new.then(|| format!("The enum of the column {name} has a new label.").into())
        })
    }

    pub fn checks_labels_of_key(&self) -> bool {
        self.enums.iter().any(|(index, ..)| *index >= self.value_columns)
    }

    pub fn check(&self, offset: i64, key: &[Value], value: Option<&mut Row>) -> Verdict {
        let must_fit = offset >= self.declared_offset && value.is_some();
        let key_note = key.get(self.key_columns);
        let value_note = value.and_then(|row| {
            if row.len() > self.value_columns {
                row.pop()
            } else {
                self.widened_real(row).or_else(|| self.new_label(key, row))
            }
        });

        match key_note.or(value_note.as_ref()) {
            Some(Value::String(note)) if must_fit => Verdict::Stop(format!(
                "The table {} has changed in its database. {note}",
                self.table
            )),
            _ if key_note.is_some() => Verdict::Skip,
            _ => Verdict::Use,
        }
    }
}
