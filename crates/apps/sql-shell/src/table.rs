//! A table whose rows arrive over time. The first rows decide the widths, and a longer cell
//! continues on the next line.

use unicode_width::{UnicodeWidthChar as _, UnicodeWidthStr as _};

const GAP: &str = "  ";
/// Columns are not narrowed below this to fit the terminal.
const MIN_WIDTH: usize = 6;

/// Escapes control characters, so that untrusted record data cannot manipulate the terminal.
pub(crate) fn printable(text: &str) -> String {
    let is_hidden = |it: char| {
        it.is_control() || matches!(it, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
    };
    text.chars()
        .map(|it| if is_hidden(it) { it.escape_default().to_string() } else { it.to_string() })
        .collect()
}

pub(crate) fn printable_lines(text: &str) -> String {
    text.lines().map(|line| printable(&line.replace('\t', " "))).collect::<Vec<_>>().join("\n")
}

pub(crate) struct Layout {
    widths: Vec<usize>,
    is_right_aligned: Vec<bool>,
    wraps: bool,
}

impl Layout {
    /// Lays out a table. Each column starts as wide as its widest cell, with a minimum width of
    /// `least`. The widest columns are then narrowed until the table fits the screen, except
    /// those of numbers, which would be misread on two lines.
    pub(crate) fn new(
        rows: &[Vec<String>],
        is_right_aligned: Vec<bool>,
        least: usize,
        screen: Option<usize>,
    ) -> Layout {
        let natural = |column: usize| {
            rows.iter().filter_map(|row| row.get(column)).map(|cell| cell.width()).max()
        };
        let mut widths: Vec<usize> =
            (0..is_right_aligned.len()).map(|it| natural(it).unwrap_or(0).max(least)).collect();
        if let Some(screen) = screen {
            let room = screen.saturating_sub(GAP.len() * widths.len().saturating_sub(1));
            let narrowed = |limit: usize| {
                let columns = widths.iter().zip(&is_right_aligned);
                columns.map(
                    move |(width, is_number)| if *is_number { *width } else { limit.min(*width) },
                )
            };
            let fits = |limit: &usize| narrowed(*limit).sum::<usize>() <= room;
            let limit = (MIN_WIDTH..=screen).rev().find(fits).unwrap_or(MIN_WIDTH);
            widths = narrowed(limit).collect();
        }
        Layout { widths, is_right_aligned, wraps: screen.is_some() }
    }

    pub(crate) fn rule(&self) -> String {
        self.widths.iter().map(|width| "─".repeat(*width)).collect::<Vec<_>>().join(GAP) + "\n"
    }

    pub(crate) fn lines(&self, cells: &[String]) -> String {
        let mut rests: Vec<&str> = cells.iter().map(String::as_str).collect();
        let mut text = String::new();
        loop {
            let mut line = String::new();
            for ((rest, width), is_right) in
                rests.iter_mut().zip(&self.widths).zip(&self.is_right_aligned)
            {
                let (piece, after) = rest.split_at(if self.wraps && !is_right {
                    line_end(rest, *width)
                } else {
                    rest.len()
                });
                let padding = " ".repeat(width.saturating_sub(piece.width()));
                line.extend(if *is_right {
                    [&padding, piece, GAP]
                } else {
                    [piece, &padding, GAP]
                });
                *rest = after;
            }
            text.extend([line.trim_end(), "\n"]);
            if rests.iter().take(self.widths.len()).all(|rest| rest.is_empty()) {
                return text;
            }
        }
    }
}

/// A row with each column on a line of its own, as after `\x` in `psql`.
pub(crate) fn expanded(
    number: u64,
    names: &[String],
    cells: &[String],
    screen: Option<usize>,
) -> String {
    let name_width = names.iter().map(|name| name.width()).max().unwrap_or(0);
    let cell_width =
        screen.map_or(0, |it| it.saturating_sub(name_width + GAP.len()).max(MIN_WIDTH));
    let layout = Layout {
        widths: vec![name_width, cell_width],
        is_right_aligned: vec![false; 2],
        wraps: screen.is_some(),
    };

    let line = |(name, cell): (&String, &String)| layout.lines(&[name.clone(), cell.clone()]);
    format!("── Row {number} ──\n{}", String::from_iter(names.iter().zip(cells).map(line)))
}

/// Returns the byte index at which to wrap `text` to `width` columns: after a whole word if
/// possible, and after at least one character.
fn line_end(text: &str, width: usize) -> usize {
    let mut used = 0;
    let overflow = text.char_indices().find(|(index, next)| {
        used += next.width().unwrap_or(0);
        used > width && *index > 0
    });
    overflow
        .map_or(text.len(), |(index, _)| text[..index].rfind(' ').map_or(index, |space| space + 1))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_widest_column_wraps_and_numbers_are_on_the_right() {
        let rows = [["N", "TEXT"], ["10", "one two 三四五六七"]]
            .map(|row| row.map(str::to_owned).to_vec());
        let layout = Layout::new(&rows, vec![true, false], 0, Some(12));
        let text = layout.lines(&rows[0]) + &layout.rule() + &layout.lines(&rows[1]);
        assert_eq!(text, " N  TEXT\n──  ────────\n10  one two\n    三四五六\n    七\n");
        assert_eq!(printable("a\u{1b}[2J\n"), "a\\u{1b}[2J\\n");
    }

    #[test]
    fn a_number_is_never_wrapped() {
        let rows = [["1234567890123456", "one two three"].map(str::to_owned).to_vec()];
        let layout = Layout::new(&rows, vec![true, false], 0, Some(26));
        assert_eq!(layout.lines(&rows[0]), format!("1234567890123456  one two\n{:18}three\n", ""));
    }

    #[test]
    fn an_expanded_row_has_a_line_for_each_column() {
        let [names, cells] =
            [["ID", "TEXT"], ["7", "one two three"]].map(|it| it.map(str::to_owned));
        let text = expanded(2, &names, &cells, Some(15));
        assert_eq!(text, "── Row 2 ──\nID    7\nTEXT  one two\n      three\n");
    }
}
