//! What a decoded row needs because of its schema: a default, the meaning of a logical type, or a
//! warning.

use super::logical::Logical;
use super::path::{ColumnPath, update_elements};
use crate::error::ValueError;
use crate::types::Type;
use crate::value::Value;

pub(crate) struct Correction {
    pub path: ColumnPath,
    pub action: Action,
}

pub(crate) enum Action {
    /// The schema has no field for the column, so a NULL is replaced by `default`.
    Fill {
        default: Value,
        warning: Option<String>,
    },
    /// The column was decoded as it is stored, and is converted to this type.
    Convert(Logical, Type),
    Warn(String),
}

impl Correction {
    /// The correction of a column that stays NULL. `schema` names the schema for the warning.
    pub(super) fn missing(path: ColumnPath, schema: &str) -> Correction {
        let warning = format!("{schema} has no field for the column {path}, which is NULL.");
        Correction { path, action: Action::Fill { default: Value::Null, warning: Some(warning) } }
    }

    /// The warning for a column of type `ty` that cannot hold every value of its field, as after a
    /// migration that widens the field.
    pub(super) fn narrowing(
        written: Logical,
        ty: &Type,
        path: &ColumnPath,
        schema: &str,
    ) -> Option<Correction> {
        let warning = match (written, ty) {
            (Logical::Decimal { scale }, Type::Decimal { scale: own, .. })
                if scale > i64::from(*own) =>
            {
                format!(
                    "{schema} has the scale {scale} for the column {path}, which rounds to {own}."
                )
            }
            (Logical::Timestamp { .. }, Type::Date) => {
                format!(
                    "{schema} has a timestamp for the column {path}, which keeps only its date."
                )
            }
            _ => return None,
        };
        Some(Correction { path: path.clone(), action: Action::Warn(warning) })
    }

    pub fn apply(&self, row: &mut [Value], warn: impl Fn(&str)) -> Result<(), ValueError> {
        match &self.action {
            // A JSON record can have a member that its schema does not list.
            Action::Fill { .. } if !self.path.any(row, &Value::is_null) => Ok(()),
            Action::Fill { default, warning } => {
                warning.iter().for_each(|warning| warn(warning));
                self.path.update(row, &|value| {
                    if value.is_null() {
                        value.clone_from(default);
                    }
                    Ok(())
                })
            }
            Action::Convert(..) => self.convert(row),
            Action::Warn(warning) => {
                if self.path.any(row, &|_| true) {
                    warn(warning);
                }
                Ok(())
            }
        }
    }

    /// Applies the correction only if it is the conversion of a logical type.
    pub(super) fn convert(&self, row: &mut [Value]) -> Result<(), ValueError> {
        let Action::Convert(logical, ty) = &self.action else { return Ok(()) };
        self.path.update(row, &|value| {
            update_elements(value, &|stored| logical.convert(stored, ty).map(|it| *stored = it))
        })
    }
}
