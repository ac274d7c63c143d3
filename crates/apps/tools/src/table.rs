//! Tables for a terminal: columns as wide as their widest cell, numbers to the right, and nothing
//! wider than the terminal.
//!
//! Cell text is untrusted, since group and client ids are free text, so its control characters
//! never reach the terminal. `comfy-table` measures character widths, lays out the columns and
//! wraps long cells. Row starts and colours pass through it as reserved marker characters, which
//! are removed afterwards.

use std::fmt::Write as _;

use comfy_table::{
    CellAlignment, ColumnConstraint, ContentArrangement, ContentLineStyle, LineStyle, TableStyle,
    Width,
};

use crate::console::Console;

/// The capabilities of the output terminal.
#[derive(Clone, Copy, Debug, Default)]
pub struct Screen {
    /// The terminal width, if known.
    pub columns: Option<u16>,
    /// Whether to use colours.
    pub colours: bool,
}

impl Screen {
    /// Detects the width of the terminal on standard output, if any, and whether to use colours.
    pub fn of_process() -> Self {
        use std::io::IsTerminal as _;
        let terminal = std::io::stdout().is_terminal();
        let columns = if terminal { headwater_runtime::terminal_columns() } else { None };
        Self { columns, colours: terminal && wants_colours() }
    }

    fn paint(self, code: &str, text: &str) -> String {
        if self.colours && !text.is_empty() {
            format!("\u{1b}[{code}m{text}\u{1b}[0m")
        } else {
            text.to_owned()
        }
    }
}

/// Whether this user wants colours on a terminal.
pub fn wants_colours() -> bool {
    let set = |name: &str| std::env::var_os(name).filter(|value| !value.is_empty());
    set("NO_COLOR").is_none() && set("TERM").is_none_or(|name| name != "dumb")
}

/// A cell's status, which determines its colour.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Tone {
    Plain,
    Good,
    Warn,
    Bad,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cell {
    text: String,
    tone: Tone,
}

impl Cell {
    /// A green cell for a healthy value.
    pub fn good(text: impl Into<String>) -> Self {
        Self { text: text.into(), tone: Tone::Good }
    }

    /// A yellow cell for a warning.
    pub fn warn(text: impl Into<String>) -> Self {
        Self { text: text.into(), tone: Tone::Warn }
    }

    /// A red cell for an error.
    pub fn bad(text: impl Into<String>) -> Self {
        Self { text: text.into(), tone: Tone::Bad }
    }

    /// Whether the cell is empty or `-`.
    fn is_missing(&self) -> bool {
        ["", "-"].contains(&self.text.as_str())
    }

    /// A cell coloured by group state.
    pub fn group_state(state: impl Into<String>) -> Self {
        let state = state.into();
        match state.as_str() {
            "Stable" => Self::good(state),
            "Dead" => Self::bad(state),
            "" | "-" | "Unknown" => state.into(),
            _ => Self::warn(state),
        }
    }

    /// A consumer lag cell: green for zero, otherwise yellow.
    pub fn lag(text: impl Into<String>) -> Self {
        let text = text.into();
        match text.as_str() {
            "0" => Self::good(text),
            "-" => text.into(),
            _ => Self::warn(text),
        }
    }
}

impl<T: Into<String>> From<T> for Cell {
    fn from(text: T) -> Self {
        Self { text: text.into(), tone: Tone::Plain }
    }
}

/// The marker between columns. It counts towards the width and is printed as a space.
const GAP: char = '\u{e000}';
/// A private-use character that marks the horizontal line below the table's header during layout.
const RULE: char = '\u{e001}';
/// The distance between two columns: one space of padding plus the gap.
const GAP_WIDTH: usize = 2;
/// An invisible character that marks the start of a table row in the output text. Like the colour
/// markers, it has zero width.
const ROW: char = '\u{2060}';
const GOOD: char = '\u{2061}';
const WARN: char = '\u{2062}';
const BAD: char = '\u{2063}';
/// On a terminal narrower than this, wrapping is left to the terminal.
const LEAST_COLUMNS: u16 = 20;

pub struct Table {
    header: Vec<String>,
    rows: Vec<Vec<Cell>>,
    /// Title lines, each with the index of the row that it precedes.
    titles: Vec<(usize, String)>,
}

impl Table {
    /// A table with these columns.
    pub fn new(header: &[&str]) -> Self {
        let header = header.iter().map(|it| (*it).to_owned()).collect();
        Self { header, rows: Vec::new(), titles: Vec::new() }
    }

    /// Adds a row.
    pub fn row(&mut self, cells: impl IntoIterator<Item = impl Into<Cell>>) {
        self.rows.push(cells.into_iter().map(Into::into).collect());
    }

    /// Starts a new section of the table: `text` is printed above the rows that are added next, and
    /// the column header is repeated for them.
    pub fn title(&mut self, text: &str) {
        self.titles.push((self.rows.len(), text.to_owned()));
    }

    /// Removes a redundant column.
    pub fn leave_out(&mut self, name: &str) {
        if let Some(at) = self.header.iter().position(|it| it == name) {
            self.header.remove(at);
            self.rows.iter_mut().for_each(|row| drop(row.remove(at)));
        }
    }

    /// Removes each of the named columns that has no values.
    pub fn leave_out_unused(&mut self, names: &[&str]) {
        for name in names {
            let at = self.header.iter().position(|it| it == name);
            if at.is_some_and(|at| self.rows.iter().all(|row| row[at].is_missing())) {
                self.leave_out(name);
            }
        }
    }

    /// Whether each row fits into a line of the screen.
    pub fn fits(&self, screen: Screen) -> bool {
        let gaps = GAP_WIDTH * self.header.len().saturating_sub(1);
        let width = self.least_widths().iter().sum::<usize>() + gaps;
        screen.columns.is_none_or(|columns| width <= usize::from(columns))
    }

    /// The minimum column widths at which no cell wraps. Headers may wrap at hyphens.
    fn least_widths(&self) -> Vec<usize> {
        let length = |text: &str| text.chars().count();
        let header = |name: &String| name.split('-').map(length).max().unwrap_or_default();
        let cells = |at: usize| self.rows.iter().map(move |row| length(&row[at].text)).max();
        let columns = self.header.iter().enumerate();
        columns.map(|(at, name)| header(name).max(cells(at).unwrap_or_default())).collect()
    }

    /// Prints the table to the process's terminal.
    pub fn show(&self, console: &mut Console) {
        console.text(self.render(Screen::of_process()));
    }

    /// Renders the table with a bold header and coloured titles.
    pub fn render(&self, screen: Screen) -> String {
        let mut text = String::new();
        let mut titles = self.titles.iter().peekable();
        if self.rows.is_empty() && self.titles.is_empty() {
            return text;
        }
        let (header, body) = self.lay_out(screen);
        let mut row = 0;
        for line in &body {
            if line.contains(ROW) {
                let mut headed = row > 0;
                while let Some((_, title)) = titles.next_if(|(at, _)| *at == row) {
                    put_title(&mut text, title, screen);
                    headed = false;
                }
                if !headed {
                    header.iter().for_each(|line| put_line(&mut text, &screen.paint("1", line)));
                }
                row += 1;
            }
            put_line(&mut text, &painted(line, screen));
        }
        titles.for_each(|(_, title)| put_title(&mut text, title, screen));
        text
    }

    /// Renders the table for the terminal. Returns the header lines and the row lines separately.
    fn lay_out(&self, screen: Screen) -> (Vec<String>, Vec<String>) {
        let line = ContentLineStyle::none().junction(GAP);
        let style = TableStyle::new()
            .header_lines(line)
            .header_separator(LineStyle::none().fill(RULE).junction(RULE))
            .content_lines(line);
        let mut table = comfy_table::Table::new();

        // Kafka's column names are hyphenated, so wrap them at the hyphens.
        let header =
            self.header.iter().map(|it| comfy_table::Cell::new(clean(it)).set_delimiter('-'));
        table.load_style(style).set_header(header.collect::<Vec<_>>());
        if let Some(columns) = screen.columns.filter(|columns| *columns >= LEAST_COLUMNS) {
            table.set_content_arrangement(ContentArrangement::Dynamic).set_width(columns);
        }

        for row in &self.rows {
            let mark = |(index, cell): (usize, &Cell)| {
                let row = if index == 0 { ROW.to_string() } else { String::new() };
                let tone = match cell.tone {
                    Tone::Plain => "",
                    Tone::Good => "\u{2061}",
                    Tone::Warn => "\u{2062}",
                    Tone::Bad => "\u{2063}",
                };
                format!("{row}{tone}{}", clean(&cell.text))
            };
            table.add_row(row.iter().enumerate().map(mark).collect::<Vec<_>>());
        }

        let last = self.header.len().saturating_sub(1);
        let least = if self.fits(screen) { self.least_widths() } else { Vec::new() };
        let number = |cell: &Cell| cell.text.parse::<i64>().is_ok();
        for (index, column) in table.column_iter_mut().enumerate() {
            let padding = u16::from(index != last);
            column.set_padding((0, padding));

            // Wrap headers rather than cells.
            if let Some(width) = least.get(index).and_then(|width| u16::try_from(*width).ok()) {
                column
                    .set_constraint(ColumnConstraint::LowerBoundary(Width::Fixed(width + padding)));
            }

            let cells: Vec<&Cell> = self.rows.iter().filter_map(|row| row.get(index)).collect();
            let numbers = cells.iter().filter(|cell| number(cell)).count();
            let missing = cells.iter().filter(|cell| cell.is_missing()).count();
            if numbers > 0 && numbers + missing == cells.len() {
                column.set_cell_alignment(CellAlignment::Right);
            }
        }

        let (mut header, mut body) = (Vec::new(), Vec::new());
        let mut in_header = true;
        for line in table.lines() {
            if in_header && line.contains(RULE) {
                in_header = false;
            } else if in_header {
                header.push(line.replace(GAP, " ").trim_end().to_owned());
            } else {
                body.push(line);
            }
        }

        (header, body)
    }
}

/// Converts the colour markers in a table row to ANSI escape codes, and removes its layout markers.
fn painted(line: &str, screen: Screen) -> String {
    let line = line.replace(ROW, "");
    let cells: Vec<String> = line
        .split(GAP)
        .map(|cell| {
            let code = match cell.chars().find(|it| [GOOD, WARN, BAD].contains(it)) {
                Some(GOOD) => "32",
                Some(WARN) => "33",
                Some(_) => "31",
                None => return cell.to_owned(),
            };
            let plain = cell.replace([GOOD, WARN, BAD], "");
            let text = plain.trim();
            let at = plain.len() - plain.trim_start().len();
            format!("{}{}{}", &plain[..at], screen.paint(code, text), &plain[at + text.len()..])
        })
        .collect();
    cells.join(" ").trim_end().to_owned()
}

/// Replaces control characters and layout markers with U+FFFD.
fn clean(text: &str) -> String {
    let marks = [GAP, RULE, ROW, GOOD, WARN, BAD];
    text.chars()
        .map(|it| if it.is_control() || marks.contains(&it) { '\u{fffd}' } else { it })
        .collect()
}

fn put_line(text: &mut String, line: &str) {
    let _ = writeln!(text, "{line}");
}

/// Appends a title, wrapped after spaces and commas, or inside a word that is too long.
fn put_title(text: &mut String, title: &str, screen: Screen) {
    const INDENT: &str = "    ";
    let width = usize::from(screen.columns.unwrap_or(u16::MAX)).max(usize::from(LEAST_COLUMNS));
    let title: Vec<char> = clean(title).chars().collect();
    let mut line = String::new();
    for word in title.split_inclusive(|it| [' ', ','].contains(it)) {
        for piece in word.chunks(width - INDENT.len()) {
            let shown = piece.len() - usize::from(piece.ends_with(&[' ']));
            if !line.is_empty() && line.chars().count() + shown > width {
                put_line(text, &screen.paint("36", line.trim_end()));
                INDENT.clone_into(&mut line);
            }
            line.extend(piece);
        }
    }
    put_line(text, &screen.paint("36", line.trim_end()));
}

#[cfg(test)]
mod tests {
    use super::*;

    const PLAIN: Screen = Screen { columns: None, colours: false };

    fn groups() -> Table {
        let mut table = Table::new(&["GROUP", "STATE", "LAG"]);
        table.row([Cell::from("orders"), Cell::group_state("Stable"), Cell::lag("0")]);
        table.row([
            Cell::from("a-group-of-a-long-name"),
            Cell::group_state("Dead"),
            Cell::lag("1200"),
        ]);
        table
    }

    #[test]
    fn columns_are_aligned_and_numbers_are_right_aligned() {
        let expected = "\
GROUP                   STATE    LAG
orders                  Stable     0
a-group-of-a-long-name  Dead    1200
";
        assert_eq!(groups().render(PLAIN), expected);
    }

    #[test]
    fn colours_are_around_texts_and_change_no_width() {
        let coloured = groups().render(Screen { columns: None, colours: true });
        let expected = "\
\u{1b}[1mGROUP                   STATE    LAG\u{1b}[0m
orders                  \u{1b}[32mStable\u{1b}[0m     \u{1b}[32m0\u{1b}[0m
a-group-of-a-long-name  \u{1b}[31mDead\u{1b}[0m    \u{1b}[33m1200\u{1b}[0m
";
        assert_eq!(coloured, expected);
        let mut plain = coloured;
        for code in ["\u{1b}[1m", "\u{1b}[31m", "\u{1b}[32m", "\u{1b}[33m", "\u{1b}[0m"] {
            plain = plain.replace(code, "");
        }
        assert_eq!(plain, groups().render(PLAIN));
    }

    #[test]
    fn nothing_is_wider_than_the_terminal() {
        let mut table = groups();
        table.title(
            "a title, of many words, that does not fit into the narrow terminal: \
             retention.ms=1,cleanup.policy=compact",
        );
        table.row(["x".repeat(70), "Empty".to_owned(), "-".to_owned()]);
        for columns in [20_u16, 24, 40, 61, 80] {
            let text = table.render(Screen { columns: Some(columns), colours: false });
            for line in text.lines() {
                assert!(
                    line.chars().count() <= usize::from(columns),
                    "{columns}: {line:?}\n{text}"
                );
            }
            let xs: usize = text.matches('x').count();
            assert_eq!(xs, 70, "nothing is cut off:\n{text}");
        }
    }

    #[test]
    fn titles_precede_their_rows_with_a_header_each() {
        let mut table = Table::new(&["A", "B"]);
        table.title("one");
        table.row(["1", "x"]);
        table.row(["2", "y"]);
        table.title("two, which is empty");
        table.title("three");
        table.row(["3", "long"]);
        table.title("four");
        let expected = "\
one
A  B
1  x
2  y
two, which is empty
three
A  B
3  long
four
";
        assert_eq!(table.render(PLAIN), expected);
        assert_eq!(Table::new(&["A"]).render(PLAIN), "");
    }

    #[test]
    fn control_characters_in_cells_are_replaced() {
        let mut table = Table::new(&["A", "B"]);
        table.row(["\u{1b}[2Jx\ny\u{2060}\u{e000}", "日本"]);
        table.row(["z", "b"]);
        let text = table.render(PLAIN);
        assert_eq!(
            text,
            "A          B\n\u{fffd}[2Jx\u{fffd}y\u{fffd}\u{fffd}  日本\nz          b\n"
        );
    }
}
