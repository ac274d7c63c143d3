//! The quoting rules of one CSV cell.

use std::borrow::Cow;

#[derive(Clone, Copy, Debug)]
pub struct Dialect {
    pub delimiter: char,
    /// Whether spaces after a delimiter are removed, so that a quote after them opens a quoted
    /// cell.
    pub skips_spaces: bool,
}

impl Dialect {
    pub fn new(delimiter: char) -> Self {
        Self { delimiter, skips_spaces: false }
    }

    /// If the header row has a space after each delimiter, such spaces are removed in all rows.
    pub fn of_header(header: &str, delimiter: char) -> Self {
        let mut later_names = header.split(delimiter).skip(1).peekable();
        let skips_spaces =
            later_names.peek().is_some() && later_names.all(|name| name.starts_with(' '));
        Self { delimiter, skips_spaces }
    }

    pub(crate) fn skip_spaces(self, text: &str) -> &str {
        if self.skips_spaces { text.trim_start_matches(' ') } else { text }
    }
}

/// The quoted and the unquoted part of a cell. A well-formed cell has only one of them; the caller
/// decides about other cells.
#[derive(Debug)]
pub struct CellParts<'a> {
    /// The text inside the quotes, with `""` read as one quote. `None` unless the cell starts with
    /// a quote.
    pub quoted: Option<Cow<'a, str>>,
    /// Whether the input ends before the closing quote.
    pub has_unclosed_quote: bool,
    /// The text after the closing quote, or the whole cell if it is not quoted.
    pub unquoted: &'a str,
}

/// Splits one row into its cells, each with its byte offset in `row`. Line breaks are ordinary
/// characters.
pub fn split_row(row: &str, dialect: Dialect) -> impl Iterator<Item = (usize, CellParts<'_>)> {
    let mut rest = Some(row);
    std::iter::from_fn(move || {
        let text = rest?;
        let (cell, after) = read_cell(text, dialect.delimiter);
        rest = after.strip_prefix(dialect.delimiter).map(|next| dialect.skip_spaces(next));
        Some((row.len() - text.len(), cell))
    })
}

/// Reads a cell up to the first unquoted delimiter, with which the returned rest of `text` starts.
fn read_cell(text: &str, delimiter: char) -> (CellParts<'_>, &str) {
    let (quoted, after_quotes) = match text.strip_prefix('"').map(read_quoted) {
        Some((quoted, after)) => (Some(quoted), after),
        None => (None, Some(text)),
    };
    let rest = after_quotes.unwrap_or_default();
    let (unquoted, rest) = rest.split_at(rest.find(delimiter).unwrap_or(rest.len()));
    (CellParts { quoted, has_unclosed_quote: after_quotes.is_none(), unquoted }, rest)
}

/// Returns the unescaped text before the closing quote, and the text after that quote if there is
/// one.
fn read_quoted(mut text: &str) -> (Cow<'_, str>, Option<&str>) {
    let mut content = Cow::Borrowed("");
    while let Some((before, after)) = text.split_once('"') {
        content += before;
        let Some(rest) = after.strip_prefix('"') else { return (content, Some(after)) };
        content += "\"";
        text = rest;
    }
    (content + text, None)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_row_is_split_into_the_parts_of_its_cells() {
        let row = "a\n\"b§ \"c§\"\"\"d§§\"e§";
        let cells = Vec::from_iter(split_row(row, Dialect { delimiter: '§', skips_spaces: true }));
        let parts = cells.iter().map(|(offset, cell)| {
            (*offset, cell.quoted.as_deref(), cell.unquoted, cell.has_unclosed_quote)
        });
        assert_eq!(
            Vec::from_iter(parts),
            [
                (0, None, "a\n\"b", false),
                (7, Some("c§\""), "d", false),
                (17, None, "", false),
                (19, Some("e§"), "", true)
            ]
        );
    }
}
