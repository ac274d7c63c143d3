//! Detects the delimiter of a CSV file.

/// The delimiters that spreadsheets write: semicolons in locales with a decimal comma, and tabs in
/// text exports.
pub const SPREADSHEET_DELIMITERS: &[char] = &[',', ';', '\t'];
/// The delimiters of spreadsheets and of database exports.
pub const DELIMITERS: &[char] = &[',', ';', '\t', '|'];

/// A title has no delimiter, so it passes for the header row of a table with one column. A delimiter
/// in one of this many rows below it reveals the mistake.
pub const MAX_TITLE_ROWS: u64 = 10;

/// Parses the delimiter from an Excel declaration line such as `sep=;`. `None` for any other line.
pub fn declared_delimiter(line: &str) -> Option<char> {
    line.trim_end_matches(['\r', '\n']).trim_matches('"').strip_prefix("sep=")?.parse().ok()
}

/// The candidate that occurs most often outside the quotes of a header row. The earlier candidate
/// wins a tie.
pub fn most_frequent_delimiter(header: &str, candidates: &[char]) -> char {
    candidates
        .iter()
        .copied()
        .rev()
        .max_by_key(|candidate| count_unquoted(header, *candidate))
        .unwrap_or(',')
}

/// The first candidate that occurs outside quotes, or a comma. This suits files without a header
/// row, whose values may contain a later candidate more often than the delimiter.
pub fn first_used_delimiter(text: &str, candidates: &[char]) -> char {
    candidates.iter().copied().find(|candidate| count_unquoted(text, *candidate) > 0).unwrap_or(',')
}

fn count_unquoted(text: &str, delimiter: char) -> usize {
    text.split('"').step_by(2).map(|part| part.matches(delimiter).count()).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quoted_delimiters_do_not_count() {
        for (text, most_frequent, first_used) in [
            ("a", ',', ','),
            ("a;b,c", ',', ','),
            ("a|b|c,d", '|', ','),
            ("\"a,b,c\"\td", '\t', '\t'),
        ] {
            assert_eq!(most_frequent_delimiter(text, DELIMITERS), most_frequent, "{text}");
            assert_eq!(first_used_delimiter(text, DELIMITERS), first_used, "{text}");
        }
    }

    #[test]
    fn a_declaration_names_one_character() {
        let lines = ["sep=;\r\n", "\"sep=,\"", "sep=§", "sep=", "sep=\"", "sep=;;"];
        assert_eq!(
            lines.map(declared_delimiter),
            [Some(';'), Some(','), Some('§'), None, None, None]
        );
    }
}
