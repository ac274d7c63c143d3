//! Rows that are printed in Kafka's layout, as a table, or as JSON.

use crate::console::Console;
use crate::format::Format;
use crate::json::Json;
use crate::table::{Cell, Table};

/// The text printed in a table cell that has no value.
pub(crate) const MISSING: &str = "-";

pub(crate) const GROUP: Column = text("GROUP", "group", 15).growing();

#[derive(Clone, Copy)]
pub(crate) struct Column {
    header: &'static str,
    /// The column's field name in JSON output.
    field: &'static str,
    is_number: bool,
    /// The width in Kafka's layout.
    width: usize,
    /// Whether the column widens to fit its longest cell in the output layout of Kafka's tool.
    grows: bool,
    /// The separator after the column in Kafka's layout.
    separator: &'static str,
}

pub(crate) const fn text(header: &'static str, field: &'static str, width: usize) -> Column {
    Column { header, field, is_number: false, width, grows: false, separator: " " }
}

pub(crate) const fn number(header: &'static str, field: &'static str, width: usize) -> Column {
    Column { is_number: true, ..text(header, field, width) }
}

impl Column {
    pub(crate) const fn growing(self) -> Self {
        Self { grows: true, ..self }
    }

    pub(crate) const fn without_separator(self) -> Self {
        Self { separator: "", ..self }
    }
}

pub(crate) struct Listing {
    columns: &'static [Column],
    pub(crate) rows: Vec<Vec<String>>,
}

impl Listing {
    pub(crate) fn new(columns: &'static [Column]) -> Self {
        Self { columns, rows: Vec::new() }
    }

    pub(crate) fn show(&self, format: Format, console: &mut Console) {
        match format {
            Format::Kafka => self.print(console),
            Format::Table => self.table().show(console),
            Format::Json => console.line(self.json().to_string()),
        }
    }

    fn print(&self, console: &mut Console) {
        let width = |(index, column): (usize, &Column)| {
            let cells =
                self.rows.iter().filter(|_| column.grows).map(|row| row[index].chars().count());
            cells.fold(column.width, usize::max)
        };
        let widths: Vec<usize> = self.columns.iter().enumerate().map(width).collect();
        let header: Vec<String> =
            self.columns.iter().map(|column| column.header.to_owned()).collect();
        for row in [&header].into_iter().chain(&self.rows) {
            for (index, (cell, width)) in row.iter().zip(&widths).enumerate() {
                let separator =
                    if index + 1 == row.len() { "\n" } else { self.columns[index].separator };
                console.text(format!("{cell:width$}{separator}"));
            }
        }
    }

    fn table(&self) -> Table {
        let mut table =
            Table::new(&self.columns.iter().map(|column| column.header).collect::<Vec<_>>());
        for row in &self.rows {
            table.row(self.columns.iter().zip(row).map(|(column, cell)| match column.field {
                "state" => Cell::group_state(cell),
                "lag" => Cell::lag(cell),
                _ => Cell::from(cell),
            }));
        }
        table
    }

    fn json(&self) -> Json {
        let field = |(column, cell): (&Column, &String)| {
            let value = if column.is_number {
                cell.parse().map_or(Json::Null, Json::integer)
            } else {
                Json::text(cell)
            };
            (column.field.to_owned(), value)
        };
        Json::Array(
            self.rows
                .iter()
                .map(|row| Json::Object(self.columns.iter().zip(row).map(field).collect()))
                .collect(),
        )
    }
}
