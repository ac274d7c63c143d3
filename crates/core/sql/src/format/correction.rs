//! What a decoded row needs because of its schema: a default, the meaning of a logical type, or a
//! warning.

use super::logical::Logical;
use super::narrowing::{Loss, narrow};
use super::path::{ColumnPath, any_element, update_elements};
use crate::error::ValueError;
use crate::limits::MAX_PRECISION;
use crate::types::Type;
use crate::value::{Outcome, Value};
use crate::warning::WarningCode;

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
    /// As `Convert`, for a field of which only some values fit the type. `warning` precedes the
    /// description of a loss.
    Narrow {
        ty: Type,
        warning: String,
    },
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

    /// The warning for a STRING column whose field stores a date or time as a number, as after a
    /// migration from text.
    pub(super) fn number_as_text(
        written: Logical,
        ty: &Type,
        path: &ColumnPath,
        schema: &str,
    ) -> Option<Correction> {
        let is_temporal =
            matches!(written, Logical::Date | Logical::Time { .. } | Logical::Timestamp { .. });
        (is_temporal && *ty == Type::String).then(|| {
            let warning = format!(
                "{schema} has a date or time for the STRING column {path}, which gets its number."
            );
            Correction { path: path.clone(), action: Action::Warn(warning) }
        })
    }

    /// Why a decoded row of a captured table does not fit the column that was declared for it.
    pub fn migration(&self, row: &[Value]) -> Option<String> {
        match &self.action {
            Action::Fill { .. } => self.removal(),
            Action::Warn(warning) => Some(warning.clone()),
            // A NUMERIC without a scale can exceed its column without any migration.
            Action::Convert(..)
            | Action::Narrow { ty: Type::Decimal { precision: MAX_PRECISION, .. }, .. } => None,
            Action::Narrow { ty, warning } => {
                let is_lost = |stored: &Value| Loss::of_value(stored, ty).is_some();
                self.path.any(row, &|value| any_element(value, &is_lost)).then(|| warning.clone())
            }
        }
    }

    /// Says which column the writer's schema lacks, if that is what this corrects.
    pub fn removal(&self) -> Option<String> {
        matches!(self.action, Action::Fill { .. })
            .then(|| format!("The column {} was dropped or renamed.", self.path))
    }

    pub fn apply(
        &self,
        row: &mut [Value],
        warn: impl Fn(WarningCode, &str),
    ) -> Result<(), ValueError> {
        match &self.action {
            // A JSON record can have a member that its schema does not list.
            Action::Fill { .. } if !self.path.any(row, &Value::is_null) => Ok(()),
            Action::Fill { default, warning } => {
                warning.iter().for_each(|warning| warn(WarningCode::ColumnMissing, warning));
                self.path.update(row, &|value| {
                    if value.is_null() {
                        value.clone_from(default);
                    }
                    Ok(())
                })
            }
            Action::Convert(logical, ty) => self.convert(row, |stored| logical.convert(stored, ty)),
            Action::Narrow { ty, warning } => self.convert(row, |stored| {
                let value = narrow(stored, ty)?;
                if let Some(loss) = Loss::of_value(stored, ty) {
                    warn(WarningCode::ColumnMismatch, &format!("{warning} {loss}"));
                }
                Ok(value)
            }),
            Action::Warn(warning) => {
                if self.path.any(row, &|_| true) {
                    warn(WarningCode::ColumnMismatch, warning);
                }
                Ok(())
            }
        }
    }

    fn convert(
        &self,
        row: &mut [Value],
        convert: impl Fn(&Value) -> Outcome,
    ) -> Result<(), ValueError> {
        self.path.update(row, &|value| {
            update_elements(value, &|stored| convert(stored).map(|it| *stored = it))
        })
    }
}
