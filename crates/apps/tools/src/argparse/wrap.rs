//! Wraps and justifies help text (`TextHelper`).

use crate::jopt::line_parts;

/// Wraps `text` at `width` characters. The first line starts at `offset`, later ones after
/// `indent`. Wrapped lines are justified.
pub fn wrap(text: &str, width: usize, offset: usize, indent: &str) -> String {
    let mut page = String::new();
    let mut line = String::new();
    let mut used = offset;
    for part in line_parts(text) {
        let length = part.chars().count();
        used += length;
        if used > width {
            page.push_str(&spread(&line, width, used - length));
            page.push('\n');
            page.push_str(indent);
            line.clear();
            used = indent.len() + length;
        }
        line.push_str(part);
        if part.ends_with('\n') {
            page.push_str(&line);
            page.push_str(indent);
            line.clear();
            used = indent.len();
        }
    }
    page.push_str(&line);
    page
}

/// Justifies a line of `used` characters to `width`. If the gaps cannot all be equal, those in the
/// middle are wider by one.
fn spread(line: &str, width: usize, used: usize) -> String {
    let trimmed = line.trim_matches(' ');
    let used = used - (line.chars().count() - trimmed.chars().count());
    let gaps = trimmed
        .chars()
        .zip(trimmed.chars().skip(1))
        .filter(|(letter, next)| *letter != ' ' && *next == ' ')
        .count();

    // The number of spaces to insert to justify the line; zero if a long word already exceeds the
    // width.
    let missing = width.saturating_sub(used);
    if gaps == 0 || missing == 0 {
        return trimmed.to_owned();
    }

    let each = missing / gaps;
    let rest = missing % gaps;
    let wider = (gaps - rest).div_ceil(2);

    let mut out = String::new();
    let mut gap = 0;
    let mut within = false;
    for letter in trimmed.chars() {
        if letter == ' ' && !within {
            let more = each + usize::from((wider..wider + rest).contains(&gap));
            out.extend(std::iter::repeat_n(' ', more));
            gap += 1;
        }
        within = letter == ' ';
        out.push(letter);
    }

    out
}

/// The column where an argument's help text starts.
const HELP_COLUMN: usize = 25;
/// If an argument's title is wider than this, its help text starts on the next line.
const WIDEST_TITLE: usize = 21;

/// Appends one argument's entry to the help page: its flags (`title`), then its help text wrapped
/// to `width`.
pub fn entry(title: &str, help: &str, width: usize, page: &mut String) {
    page.push_str("  ");
    page.push_str(title);
    if !help.is_empty() {
        let indent = " ".repeat(HELP_COLUMN);
        let taken = title.chars().count();
        if taken <= WIDEST_TITLE {
            page.push_str(&indent[taken + 2..]);
        } else {
            page.push('\n');
            page.push_str(&indent);
        }
        page.push_str(&wrap(help, width, HELP_COLUMN, &indent));
    }
    page.push('\n');
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wrapped_lines_are_justified() {
        assert_eq!(wrap("aa bb cc dd", 9, 0, ""), "aa bb  cc\ndd");
        assert_eq!(wrap("a b c d eeeeee", 10, 0, "  "), "a  b  c  d\n  eeeeee");
        assert_eq!(wrap("one\ntwo", 20, 0, "  "), "one\n  two");
    }
}
