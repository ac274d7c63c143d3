//! Prints results as tables, JSON lines or CSV. With the last two, standard output has only rows.

use std::io::{self, BufWriter, IsTerminal as _, Stdout, Write as _};
use std::time::Duration;

use headwater_host::platform::sql::ColumnInfo;
use headwater_tools::progress::Progress;
use serde_json::value::RawValue;

use crate::pager::{PagedOutput, Paging};
use crate::table::{Layout, expanded, printable, printable_lines};

/// The number of result rows from which a table's column widths are computed.
const LAYOUT_ROWS: usize = 1_000;
/// The minimum column width for a streaming query result. It leaves room for later rows, whose
/// widths are unknown.
const LIVE_WIDTH: usize = 13;
/// Marks a deleted row in a table. It replaces the NULLs, or else follows the last value.
const DELETED: &str = "<deleted>";

/// How results are printed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    Table,
    /// Prints each row as a JSON object on its own line.
    Json,
    Csv,
}

/// How the output of the interactive shell differs from that of a script.
#[derive(Clone, Default)]
pub(crate) struct Style {
    pub is_interactive: bool,
    pub is_expanded: bool,
    pub shows_time: bool,
    pub paging: Option<Paging>,
}

pub(crate) struct Output {
    format: Format,
    is_interactive: bool,
    is_expanded: bool,
    screen: Option<usize>,
    out: BufWriter<PagedOutput<Stdout>>,
    columns: Vec<ColumnInfo>,
    is_live: bool,
    /// The header and first rows of a result table, buffered until there are enough to choose the
    /// column widths.
    waiting: Vec<Vec<String>>,
    layout: Option<Layout>,
    rows: u64,
    has_unflushed_rows: bool,
    progress: Option<Progress>,
}

/// Converts a JSON result cell to display text: a string loses its quotes, and other values stay
/// JSON. Returns `None` for NULL.
fn text_of(cell: &RawValue) -> Option<String> {
    (cell.get() != "null")
        .then(|| serde_json::from_str(cell.get()).unwrap_or_else(|_| cell.get().to_owned()))
}

/// Formats a CSV row. As in PostgreSQL, NULL is an empty field and an empty string is `""`.
fn csv_line(cells: impl Iterator<Item = Option<String>>) -> String {
    let field = |text: String| match text.is_empty() || text.contains([',', '"', '\r', '\n']) {
        true => format!("\"{}\"", text.replace('"', "\"\"")),
        false => text,
    };
    cells.map(|cell| cell.map(field).unwrap_or_default()).collect::<Vec<_>>().join(",")
}

impl Output {
    pub(crate) fn new(format: Format, screen: Option<u16>, style: Style) -> Output {
        Output {
            format,
            is_interactive: style.is_interactive,
            is_expanded: style.is_expanded,
            screen: screen.map(usize::from),
            out: BufWriter::new(PagedOutput::new(io::stdout(), style.paging)),
            columns: Vec::new(),
            is_live: false,
            waiting: Vec::new(),
            layout: None,
            rows: 0,
            has_unflushed_rows: false,
            progress: None,
        }
    }

    pub(crate) fn message(&mut self, message: &str) -> io::Result<()> {
        self.progress = None;
        match self.format {
            Format::Table => writeln!(self.out, "{}", printable_lines(message))?,
            _ => eprintln!("{}", printable_lines(message)),
        }
        self.flush()
    }

    pub(crate) fn begin(&mut self, columns: Vec<ColumnInfo>, is_live: bool) -> io::Result<()> {
        self.progress = None;
        if !is_live {
            self.out.get_mut().begin_result();
        }

        let names = columns.iter().map(|column| &column.name);
        match self.format {
            Format::Table if self.is_expanded => {}
            Format::Table => self.waiting = vec![names.map(|name| printable(name)).collect()],
            Format::Csv => writeln!(self.out, "{}", csv_line(names.cloned().map(Some)))?,
            Format::Json => {}
        }
        if is_live && io::stderr().is_terminal() {
            eprintln!("Waiting for rows. Ctrl-C stops the query.");
        }
        (self.columns, self.is_live, self.layout, self.rows) = (columns, is_live, None, 0);
        self.out.flush()
    }

    pub(crate) fn row(&mut self, cells: Vec<Box<RawValue>>, is_deleted: bool) -> io::Result<()> {
        if self.format != Format::Table || self.is_expanded {
            self.progress = None;
        }
        (self.rows, self.has_unflushed_rows) = (self.rows + 1, true);

        let texts = cells.iter().map(|cell| text_of(cell));
        match self.format {
            Format::Csv if is_deleted => Err(io::Error::other(
                "CSV cannot express that a row has left the result. Use --format json, or ignore \
                 deletions with SET 'ksql.query.push.tombstones' = 'skip'.",
            )),
            Format::Csv => writeln!(self.out, "{}", csv_line(texts)),
            Format::Json => {
                let names =
                    self.columns.iter().map(|column| serde_json::Value::from(&*column.name));
                let fields: Vec<_> =
                    names.zip(&cells).map(|(name, cell)| format!("{name}:{cell}")).collect();
                writeln!(
                    self.out,
                    "{{{}{}}}",
                    fields.join(","),
                    if is_deleted { ",\"@tombstone\":true" } else { "" }
                )
            }
            Format::Table => {
                let null = match (is_deleted, self.is_interactive) {
                    (true, _) => DELETED,
                    (false, true) => "NULL",
                    (false, false) => "null",
                };
                let mut cells: Vec<_> =
                    texts.map(|text| printable(text.as_deref().unwrap_or(null))).collect();
                if is_deleted
                    && cells.iter().all(|cell| cell != DELETED)
                    && let Some(last) = cells.last_mut()
                {
                    last.extend([" ", DELETED]);
                }

                self.table_row(cells)
            }
        }?;

        // Flush each row of a live result: the caller flushes only after a pause, which a steady
        // stream of rows never has.
        if self.is_live { self.out.flush() } else { Ok(()) }
    }

    fn table_row(&mut self, cells: Vec<String>) -> io::Result<()> {
        if self.is_expanded {
            let names = Vec::from_iter(self.columns.iter().map(|column| printable(&column.name)));
            return self.out.write_all(expanded(self.rows, &names, &cells, self.screen).as_bytes());
        }

        if let Some(layout) = &self.layout {
            return self.out.write_all(layout.lines(&cells).as_bytes());
        }

        self.waiting.push(cells);
        let is_enough = self.waiting.len() > if self.is_live { 20 } else { LAYOUT_ROWS };
        if is_enough { self.flush() } else { Ok(()) }
    }

    pub(crate) fn has_live_rows(&self) -> bool {
        self.is_live && self.has_unflushed_rows
    }

    pub(crate) fn progress(&mut self, read: u64, total: u64) {
        let waits_for_rows = self.rows == 0 || self.format == Format::Table && !self.is_expanded;
        if self.layout.is_none() && waits_for_rows {
            let start = || Progress::quiet("Reading (Ctrl-C stops)", Some(total));
            self.progress.get_or_insert_with(start).at(read);
        }
    }

    pub(crate) fn end(&mut self) -> io::Result<()> {
        self.is_live = false;
        self.flush()?;
        if self.format == Format::Table {
            writeln!(self.out, "{} {}", self.rows, if self.rows == 1 { "row" } else { "rows" })?;
        }
        self.close_result()
    }

    /// Shows all rows so far, also those of a result that has failed, and waits for the pager.
    pub(crate) fn close_result(&mut self) -> io::Result<()> {
        let flushed = self.flush();
        self.out.get_mut().end_result().and(flushed)
    }

    pub(crate) fn time_in_pager(&self) -> Duration {
        self.out.get_ref().time_in_pager
    }

    pub(crate) fn flush(&mut self) -> io::Result<()> {
        self.progress = None;
        let rows = std::mem::take(&mut self.waiting);
        if let [header, rest @ ..] = &rows[..] {
            let is_number = |it: &ColumnInfo| {
                ["INT", "BIGINT", "DOUBLE", "DECIMAL"]
                    .iter()
                    .any(|name| it.sql_type.starts_with(name))
            };
            let least = if self.is_live { LIVE_WIDTH } else { 0 };
            let layout = self.layout.insert(Layout::new(
                &rows,
                self.columns.iter().map(is_number).collect(),
                least,
                self.screen,
            ));
            write!(self.out, "{}{}", layout.lines(header), layout.rule())?;
            rest.iter().try_for_each(|row| self.out.write_all(layout.lines(row).as_bytes()))?;
        }
        self.has_unflushed_rows = false;
        self.out.flush()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn csv_tells_null_from_an_empty_string_and_keeps_digits() {
        let cells: Vec<Box<RawValue>> =
            serde_json::from_str(r#"[null,"","a,\"b\"",1.10,[1,2],"null"]"#).expect("JSON");
        assert_eq!(
            csv_line(cells.iter().map(|cell| text_of(cell))),
            r#","","a,""b""",1.10,"[1,2]",null"#
        );
    }
}
