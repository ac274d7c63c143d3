//! Refuses a constant that is no label of its enum, as PostgreSQL does.

use headwater_topology::Part;

use super::Planner;
use crate::collation::ColumnOrder;
use crate::collection::Collection;
use crate::error::{Result, ValueError};
use crate::expr::{Expr, eval};
use crate::format::registry::Model;
use crate::format::{WriterSchema, subject};
use crate::value::Value;

impl Planner<'_> {
    /// `value` is an operand that belongs to the enum with these labels, or an array of such. Only a
    /// constant is checked.
    pub(super) fn check_labels(&self, value: &Expr, labels: &[String]) -> Result<()> {
        let Some(value) = eval::constant(value, self.host) else { return Ok(()) };
        let items = value.as_slice().unwrap_or(std::slice::from_ref(&value));
        let is_unknown = |label: &&str| {
            !labels.iter().any(|known| known == label)
                && !self.catalog.collections().any(|table| self.has_added(table, labels, label))
        };

        match items.iter().filter_map(Value::as_str).find(is_unknown) {
            None => Ok(()),
            Some(label) => Err(ValueError::mismatch(format!(
                "'{label}' is not a label of the enum. If the database has added it, run ALTER \
                 SOURCE … REFRESH."
            ))
            .into()),
        }
    }

    /// Whether a captured table has the enum with `labels`, and shows that this has got `label`. The
    /// records' schema has a new label before the table is declared again.
    fn has_added(&self, table: &Collection, labels: &[String], label: &str) -> bool {
        let mut orders = table.capture.iter().flat_map(|it| &it.rules.column_orders);
        orders.any(|(column, order)| {
            let ColumnOrder::Labels(own) = order else { return false };
            own.iter().any(|it| labels.contains(it))
                && (own.iter().any(|it| it == label)
                    || self.has_written_label(table, column, label) == Some(true))
        })
    }

    fn has_written_label(&self, table: &Collection, column: &str, label: &str) -> Option<bool> {
        let (_, schema) = self.host.latest_schema(&subject(&table.topic, Part::Value)).ok()??;
        let Model::Avro(layout) = WriterSchema::new(&schema).ok()?.0 else { return None };
        let field = table.value_format.field_names.get(column).map_or(column, String::as_str);
        Some(format!(",{},", layout.labels_of(field)?).contains(&format!(",{label},")))
    }
}
