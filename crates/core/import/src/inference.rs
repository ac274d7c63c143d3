//! Infers the types of a table's columns from all its rows.
//!
//! A column has numbers only if every cell is one. A number keeps all its digits, and digits that
//! a number would lose, as in `007`, make the whole column text.

use std::borrow::Cow;
use std::fmt;

use headwater_schema::DecimalSeparator;

use crate::json::push_string;
use crate::{Error, ErrorKind};

/// Readers that parse JSON numbers as doubles can change a longer integer.
const MAX_INTEGER_DIGITS: usize = 15;
/// How programs write a missing value. In a column of text, these are text.
const MISSING: [&str; 7] = ["", "NA", "N/A", "#N/A", "NaN", "NULL", "\\N"];
/// The characters besides the point and the comma that separate thousands. A plain space is not
/// among them, because it also groups the digits of telephone numbers.
const GROUP_SEPARATORS: [char; 4] = ['\u{a0}', '\u{202f}', '\'', '’'];

/// How the cells of a table without a schema become JSON.
#[derive(Clone, Debug, Default)]
pub enum CellTypes {
    #[default]
    Strings,
    /// The importer returns no rows, but collects [`crate::Importer::column_types`].
    Infer {
        /// The columns that stay text, whatever their cells are.
        text_columns: Vec<String>,
    },
    /// The result of an earlier pass over the same input.
    Inferred(ColumnTypes),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ColumnType {
    Text,
    Boolean,
    Integer,
    Decimal,
}

/// The names and types of a table's columns. `Display` lists them.
#[derive(Clone, Debug, Default)]
pub struct ColumnTypes {
    columns: Vec<(String, ColumnType)>,
    decimal_sign: char,
    /// A sentence for each column that is text although most of its cells are numbers.
    pub warnings: Vec<String>,
}

impl ColumnTypes {
    pub fn is_empty(&self) -> bool {
        self.columns.is_empty()
    }

    pub(crate) fn is_text(&self, column: usize) -> bool {
        self.type_of(column) == ColumnType::Text
    }

    fn type_of(&self, column: usize) -> ColumnType {
        self.columns.get(column).map_or(ColumnType::Text, |it| it.1)
    }

    pub(crate) fn push_json(&self, out: &mut Vec<u8>, column: usize, cell: &str) {
        let text = cell.trim();
        let typed = match self.type_of(column) {
            ColumnType::Text => None,
            _ if is_missing(text) => Some("null".into()),
            ColumnType::Boolean => is_boolean(text).then(|| text.to_ascii_lowercase().into()),
            ColumnType::Integer => number(text, self.decimal_sign),
            // A reader that infers its types from some records must find a fraction in each.
            ColumnType::Decimal => number(text, self.decimal_sign)
                .map(|it| if is_integer(&it) { it + ".0" } else { it }),
        };
        match typed {
            Some(json) => out.extend_from_slice(json.as_bytes()),
            None => push_string(out, cell),
        }
    }
}

impl fmt::Display for ColumnTypes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let named = self.columns.iter().filter(|(name, _)| !name.is_empty());
        for (index, (name, kind)) in named.enumerate() {
            let kind = match kind {
                ColumnType::Text => "text",
                ColumnType::Boolean => "boolean",
                ColumnType::Integer => "integer",
                ColumnType::Decimal => "decimal",
            };
            write!(f, "{}{} ({kind})", if index == 0 { "" } else { ", " }, name.escape_debug())?;
        }
        Ok(())
    }
}

/// A line number and the beginning of a cell.
type Example = Option<(u64, String)>;

/// A column's cells, read with one decimal sign.
#[derive(Clone, Default)]
struct Reading {
    first_mismatch: Example,
    has_fraction: bool,
    /// Whether a cell has this sign, and is no number with the other one.
    is_confirmed: bool,
}

/// What the cells so far show of one column.
#[derive(Clone, Default)]
pub(crate) struct ColumnEvidence {
    /// Whether the user, quotes or a code have marked the column as text.
    pub is_text: bool,
    cells: u64,
    numbers: u64,
    booleans: u64,
    point: Reading,
    comma: Reading,
    /// The first cell that is another number with each sign, such as `2.500`.
    first_ambiguous: Example,
}

impl ColumnEvidence {
    pub fn add(&mut self, line: u64, cell: &str, is_marked_as_text: bool) {
        let text = cell.trim();
        if self.is_text || is_missing(text) {
            return;
        }

        let example = || (line, format!("{text:.60}"));
        let (point, comma) = (number(text, '.'), number(text, ','));
        let is_number = point.is_some() || comma.is_some();
        let is_code = !is_number && is_digits(text.trim_start_matches('+'));
        self.is_text = is_code || is_marked_as_text && is_number;
        self.cells += 1;
        self.numbers += u64::from(is_number);
        self.booleans += u64::from(is_boolean(text));

        if point.is_some() && comma.is_some() && point != comma {
            self.first_ambiguous.get_or_insert_with(example);
        }
        for (reading, sign, own, other) in
            [(&mut self.point, '.', &point, &comma), (&mut self.comma, ',', &comma, &point)]
        {
            let Some(own) = own else {
                reading.first_mismatch.get_or_insert_with(example);
                continue;
            };
            reading.has_fraction |= !is_integer(own);
            reading.is_confirmed |= other.is_none() && text.contains(sign);
        }
    }

    fn reading(&self, sign: char) -> &Reading {
        if sign == '.' { &self.point } else { &self.comma }
    }

    fn has_only_numbers(&self, sign: char) -> bool {
        !self.is_text && self.cells > 0 && self.reading(sign).first_mismatch.is_none()
    }
}

pub(crate) fn conclude(
    names: &[String],
    evidence: &[ColumnEvidence],
    separator: DecimalSeparator,
) -> Result<ColumnTypes, Error> {
    let decimal_sign = decimal_sign(evidence, separator)?;
    let mut types = ColumnTypes { decimal_sign, ..ColumnTypes::default() };

    for (name, column) in names.iter().zip(evidence) {
        let reading = column.reading(decimal_sign);
        let kind = match &reading.first_mismatch {
            _ if column.is_text || column.cells == 0 => ColumnType::Text,
            _ if column.booleans == column.cells => ColumnType::Boolean,
            None if reading.has_fraction => ColumnType::Decimal,
            None => ColumnType::Integer,
            Some((line, cell)) => {
                if column.numbers * 2 > column.cells {
                    types.warnings.push(format!(
                        "The column {name:.60} stays text, because line {line} has {cell:?}."
                    ));
                }
                ColumnType::Text
            }
        };
        types.columns.push((name.clone(), kind));
    }
    Ok(types)
}

/// The decimal sign of the whole file. Fails if a number depends on it and no cell decides it.
fn decimal_sign(evidence: &[ColumnEvidence], separator: DecimalSeparator) -> Result<char, Error> {
    let is_confirmed =
        |sign| evidence.iter().any(|it| it.has_only_numbers(sign) && it.reading(sign).is_confirmed);

    let (has_point, has_comma) = (is_confirmed('.'), is_confirmed(','));
    match separator {
        DecimalSeparator::Point => return Ok('.'),
        DecimalSeparator::Comma => return Ok(','),
        DecimalSeparator::Unknown if has_comma && !has_point => return Ok(','),
        _ if has_point && !has_comma => return Ok('.'),
        _ => {}
    }

    // Between commas, 2.500 has a decimal point, unless other cells have a decimal comma.
    let assumes_point = separator == DecimalSeparator::AssumedPoint && (has_point || !has_comma);
    let undecided =
        evidence.iter().filter(|it| it.has_only_numbers('.') && it.has_only_numbers(','));
    let mut ambiguous = undecided.filter_map(|it| it.first_ambiguous.clone());

    match ambiguous.find(|(_, cell)| !assumes_point || cell.contains(',')) {
        Some((line, cell)) => Err(ErrorKind::AmbiguousNumber(cell).at(line)),
        None => Ok(if has_comma && !assumes_point { ',' } else { '.' }),
    }
}

/// A cell as a JSON number with the same digits; `None` for other text and for codes.
fn number(text: &str, decimal_sign: char) -> Option<Cow<'_, str>> {
    // Most cells are a word, or already are JSON.
    if text.starts_with(|it: char| it.is_ascii_alphabetic()) {
        return None;
    }
    let unsigned = text.strip_prefix('-').unwrap_or(text);
    let (whole, rest) = unsigned.split_at(unsigned.bytes().take_while(u8::is_ascii_digit).count());
    let is_json = (1..=MAX_INTEGER_DIGITS).contains(&whole.len())
        && (whole.len() == 1 || !whole.starts_with('0'))
        && (rest.is_empty()
            || decimal_sign == '.' && rest.strip_prefix('.').is_some_and(is_digits));
    if is_json { Some(text.into()) } else { formatted_number(text, decimal_sign).map(Cow::Owned) }
}

/// [`number`] for any signs, separators and exponents.
fn formatted_number(text: &str, decimal_sign: char) -> Option<String> {
    let (sign, unsigned) = match (text.strip_prefix(['-', '−']), text.strip_prefix('+')) {
        (Some(rest), _) => ("-", rest),
        // Without a fraction, this may be a telephone number.
        (_, Some(rest)) if rest.contains(decimal_sign) => ("", rest),
        _ => ("", text),
    };
    let (mantissa, exponent) =
        unsigned.split_at(unsigned.find(['e', 'E']).unwrap_or(unsigned.len()));
    let (whole, fraction) = match mantissa.split_once(decimal_sign) {
        Some((_, fraction)) if !is_digits(fraction) => return None,
        Some(("", fraction)) => ("0", fraction),
        parts => parts.unwrap_or((mantissa, "")),
    };

    let whole = without_groups(whole, if decimal_sign == '.' { ',' } else { '.' })?;
    let has_leading_zero = whole.len() > 1 && whole.starts_with('0');
    // 12E3 is more often an article number than twelve thousand.
    let has_bare_exponent = fraction.is_empty() && exponent.get(1..).is_some_and(is_digits);
    if has_leading_zero || has_bare_exponent || whole.len() > MAX_INTEGER_DIGITS {
        return None;
    }

    let point = if fraction.is_empty() { "" } else { "." };
    let json = [sign, &whole, point, fraction, exponent].concat();
    (exponent.is_empty() || json.parse().is_ok_and(f64::is_finite)).then_some(json)
}

/// The digits of an integer whose thousands may be separated.
fn without_groups(text: &str, separator: char) -> Option<String> {
    let mut groups = text.split(|it| it == separator || GROUP_SEPARATORS.contains(&it));
    let first = groups.next().filter(|it| is_digits(it))?;

    groups.try_fold(first.to_owned(), |digits, group| {
        (first.len() <= 3 && group.len() == 3 && is_digits(group)).then(|| digits + group)
    })
}

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|it| it.is_ascii_digit())
}

fn is_integer(json: &str) -> bool {
    is_digits(json.trim_start_matches('-'))
}

fn is_boolean(text: &str) -> bool {
    text.eq_ignore_ascii_case("true") || text.eq_ignore_ascii_case("false")
}

fn is_missing(text: &str) -> bool {
    MISSING.iter().any(|it| it.eq_ignore_ascii_case(text))
}

#[cfg(test)]
mod tests {
    use headwater_testkit::{Random, seeds};

    use super::*;

    #[test]
    fn the_shortcuts_for_a_generated_cell_give_the_general_result() {
        let pieces = ["0", "1", "250", "12345678", "-", "+", ".", ".", ",", "e", "x", "'", "−"];
        for seed in seeds(5_000) {
            let mut random = Random::new(seed);
            let text = String::from_iter((0..random.below(6)).map(|_| *random.pick(&pieces)));
            for sign in ['.', ','] {
                let general = formatted_number(&text, sign);
                assert_eq!(number(&text, sign).as_deref(), general.as_deref(), "{text} {sign}");
            }
        }
    }
}
