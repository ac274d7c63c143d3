//! Prints a file's entries as JSON Lines or as tables.

use crate::console::Console;
use crate::format::Format;
use crate::json::Json;
use crate::table::{Cell, Table};

/// The maximum rows per table. A large log is printed as several tables, each with a header.
const ROWS: usize = 500;

/// A row as name-value pairs.
pub(super) type Members = Vec<(&'static str, Json)>;

/// Writes the dumped contents of one file as rows in the selected output format.
pub(super) struct RowWriter {
    format: Format,
    /// The path as given on the command line.
    file: String,
    kind: &'static str,
    table: Table,
    rows: usize,
}

impl RowWriter {
    pub(super) fn new(format: Format, file: &str) -> Self {
        Self { format, file: file.to_owned(), kind: "", table: Table::new(&[]), rows: 0 }
    }

    /// Whether the output uses Kafka's format.
    pub(super) fn is_kafka(&self) -> bool {
        self.format == Format::Kafka
    }

    /// Adds a row of type `kind`. A table shows only `columns`.
    pub(super) fn put(
        &mut self,
        kind: &'static str,
        members: Members,
        columns: &[&str],
        console: &mut Console,
    ) {
        if self.format == Format::Json {
            let head = [("file", Json::text(&self.file)), ("kind", Json::text(kind))];
            let members = head.into_iter().chain(members);
            let members = members.map(|(name, value)| (name.to_owned(), value)).collect();
            console.line(Json::Object(members).to_string());
            return;
        }
        if self.kind != kind || self.rows == ROWS {
            self.end(console);
            self.kind = kind;
            self.table = Table::new(columns);
        }
        self.rows += 1;
        self.table.row(columns.iter().map(|column| {
            let value = members.iter().find(|(name, _)| name == column).map(|(_, value)| value);
            cell(column, value.unwrap_or(&Json::Null))
        }));
    }

    /// Prints a note about the dumped file: a line of text, or a `note` entry in JSON output.
    pub(super) fn note(&mut self, text: String, console: &mut Console) {
        if self.format == Format::Json {
            self.put("note", vec![("text", Json::text(text))], &[], console);
        } else {
            self.end(console);
            console.line(text);
        }
    }

    /// Prints the buffered rows.
    pub(super) fn end(&mut self, console: &mut Console) {
        if self.rows > 0 {
            self.table.show(console);
        }
        self.table = Table::new(&[]);
        self.kind = "";
        self.rows = 0;
    }
}

fn cell(column: &str, value: &Json) -> Cell {
    match value {
        Json::Null => Cell::from("-"),
        Json::String(text) => Cell::from(text),
        Json::Bool(false) if column == "isValid" => Cell::bad("no"),
        Json::Bool(yes) => Cell::from(if *yes { "yes" } else { "no" }),
        other => Cell::from(other.to_string()),
    }
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;
    use std::io::{self, Write};
    use std::rc::Rc;

    use super::*;

    #[derive(Clone, Default)]
    struct CapturedOutput(Rc<RefCell<Vec<u8>>>);

    impl Write for CapturedOutput {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            self.0.borrow_mut().extend(bytes);
            Ok(bytes.len())
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    fn written(format: Format) -> String {
        let kept = CapturedOutput::default();
        let mut console = Console::new(Box::new(kept.clone()), Box::new(io::sink()));
        let mut sheet = RowWriter::new(format, "x.log");
        sheet.note("begins".to_owned(), &mut console);
        for offset in 0..2 {
            let valid = Json::Bool(offset == 0);
            let members = vec![
                ("baseOffset", Json::integer(offset)),
                ("crc", Json::Null),
                ("isValid", valid),
            ];
            sheet.put("batch", members, &["baseOffset", "isValid"], &mut console);
        }
        sheet.put("record", vec![("payload", Json::text("hello"))], &["payload"], &mut console);
        sheet.end(&mut console);
        console.flush();
        String::from_utf8(kept.0.take()).expect("what was written is text")
    }

    #[test]
    fn json_has_one_object_per_line_with_all_fields() {
        let expected = "\
{\"file\":\"x.log\",\"kind\":\"note\",\"text\":\"begins\"}
{\"file\":\"x.log\",\"kind\":\"batch\",\"baseOffset\":0,\"crc\":null,\"isValid\":true}
{\"file\":\"x.log\",\"kind\":\"batch\",\"baseOffset\":1,\"crc\":null,\"isValid\":false}
{\"file\":\"x.log\",\"kind\":\"record\",\"payload\":\"hello\"}
";
        assert_eq!(written(Format::Json), expected);
    }

    #[test]
    fn tables_have_their_columns_and_end_where_another_kind_begins() {
        let expected =
            "begins\nbaseOffset  isValid\n         0  yes\n         1  no\npayload\nhello\n";
        assert_eq!(written(Format::Table), expected);
    }
}
