//! Prints the subcommands' results in each output format.

use crate::console::Console;
use crate::format::Format;
use crate::json::Json;
use crate::table::Table;

/// A column's header and its JSON field name.
pub type Column = (&'static str, &'static str);

/// Shows rows, each with a value for every column.
pub fn show(format: Format, columns: &[Column], rows: &[Vec<Json>], console: &mut Console) {
    let headers: Vec<&str> = columns.iter().map(|(header, _)| *header).collect();
    match format {
        Format::Json => {
            let member = |((_, name), value): (&Column, &Json)| ((*name).to_owned(), value.clone());
            let object =
                |row: &Vec<Json>| Json::Object(columns.iter().zip(row).map(member).collect());
            console.line(Json::Array(rows.iter().map(object).collect()).to_string());
        }
        Format::Table => {
            let mut table = Table::new(&headers);
            rows.iter().for_each(|row| table.row(row.iter().map(text)));
            table.show(console);
        }
        Format::Kafka => kafka(&headers, rows, console),
    }
}

/// Prints a table with padded, tab-separated columns, like Kafka's `ToolsUtils.prettyPrintTable`.
fn kafka(headers: &[&str], rows: &[Vec<Json>], console: &mut Console) {
    let header = headers.iter().map(|header| (*header).to_owned()).collect::<Vec<_>>();
    let rows = rows.iter().map(|row| row.iter().map(text).collect());
    let rows: Vec<Vec<String>> = std::iter::once(header).chain(rows).collect();
    let units = |cell: &String| cell.encode_utf16().count();
    let width =
        |column: usize| rows.iter().map(|row| units(&row[column])).max().unwrap_or_default();
    let widths: Vec<usize> = (0..headers.len()).map(width).collect();
    for row in &rows {
        let cells = row.iter().zip(&widths);
        let cells =
            cells.map(|(cell, width)| format!("{cell}{}\t", " ".repeat(width - units(cell))));
        console.line(cells.collect::<String>());
    }
}

/// Formats a table cell as `kafka-transactions` does: `None` for null, and arrays joined with
/// commas.
fn text(value: &Json) -> String {
    match value {
        Json::Null => "None".to_owned(),
        Json::String(text) => text.clone(),
        Json::Array(values) => values.iter().map(text).collect::<Vec<_>>().join(","),
        other => other.to_string(),
    }
}
