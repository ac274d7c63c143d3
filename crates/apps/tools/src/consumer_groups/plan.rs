//! `--from-file`: offsets in a file of comma separated values, as `--export` writes it.

use std::collections::BTreeMap;

use headwater_base::{PartitionIndex, TopicPartition};
use headwater_csv::{
    Dialect, SPREADSHEET_DELIMITERS, declared_delimiter, first_used_delimiter, split_row,
};

use crate::console::Thrown;

/// The offset to which each partition of a group is reset.
pub(crate) type Offsets = BTreeMap<TopicPartition, i64>;

/// Jackson's exception for a non-numeric cell.
const INVALID_FORMAT: &str = "com.fasterxml.jackson.databind.exc.InvalidFormatException";

/// The cells of a line, each with its 1-based start column.
type Cells = Vec<(String, usize)>;

/// Splits a line into cells without surrounding spaces. Trailing empty cells are dropped, because
/// spreadsheets pad every row to the widest one.
fn cells(line: &str, delimiter: char) -> Cells {
    let row = line.trim_start_matches(' ');
    let mut column = line.len() - row.len() + 1;
    let mut previous_offset = 0;
    let mut cells = Cells::new();
    for (offset, cell) in split_row(row, Dialect { delimiter, skips_spaces: true }) {
        column += row[previous_offset..offset].chars().count();
        previous_offset = offset;
        let text = match cell.quoted {
            Some(quoted) => quoted.into_owned() + &cell.unquoted.replace(' ', ""),
            None => cell.unquoted.trim().to_owned(),
        };
        cells.push((text, column));
    }
    while cells.pop_if(|(cell, _)| cell.is_empty()).is_some() {}
    cells
}

/// Splits an offset reset CSV file into the cells of each line, with line numbers from 1, skipping
/// blank lines and a header. The first line may set the separator as in spreadsheets: `sep=;`.
pub(crate) fn lines(text: &str) -> Vec<(usize, Cells)> {
    let text = text.replace("\r\n", "\n").replace('\r', "\n");
    let named = text.lines().next().and_then(declared_delimiter);
    let separator = named.unwrap_or_else(|| first_used_delimiter(&text, SPREADSHEET_DELIMITERS));
    let lines = (1..).zip(text.split('\n').map(|line| cells(line, separator)));
    let mut lines =
        lines.skip(usize::from(named.is_some())).filter(|(_, cells)| !cells.is_empty()).peekable();
    lines.next_if(|(_, cells)| is_header(cells));
    lines.collect()
}

/// Whether a CSV line is a header with the columns group (optional), topic, partition and offset,
/// in that order. Any other header is parsed as data, and fails because it has no numbers.
fn is_header(cells: &Cells) -> bool {
    let names: Vec<String> = cells.iter().map(|(cell, _)| cell.to_lowercase()).collect();
    let columns = ["group", "topic", "partition", "offset"];
    (3..=4).contains(&names.len())
        && names.iter().rev().zip(columns.iter().rev()).all(|(name, column)| name.contains(column))
}

/// Explains why a line is invalid, assuming the format that its number of cells suggests.
fn explanation(line: usize, cells: &Cells) -> String {
    let form =
        "expected topic,partition,offset for a single --group, or group,topic,partition,offset";
    let numbers = cells.iter().skip(cells.len().saturating_sub(2)).zip(["partition", "offset"]);
    let mut wrong =
        numbers.filter(|((cell, _), _)| without_zero_fraction(cell).parse::<i64>().is_err());
    match wrong.next().filter(|_| (3..=4).contains(&cells.len())) {
        Some(((cell, _), name)) => {
            format!("line {line}: the {name} \"{cell}\" is not an integer; {form}")
        }
        None => format!("line {line} has {} values; {form}", cells.len()),
    }
}

/// Strips a trailing `.0`, because data frame libraries export integers as `3.0`. `3.000` stays an
/// error, because it may mean three thousand.
pub(crate) fn without_zero_fraction(cell: &str) -> &str {
    cell.trim().strip_suffix(".0").unwrap_or(cell.trim())
}

/// An error in parsing one line of the offset reset file. It holds the Java-style exception, the
/// column number and the field that was being parsed.
struct LineError {
    what: Thrown,
    column: usize,
    target: String,
}

/// Typed access to the cells of one CSV line of an offset reset plan. A missing cell is read as an
/// empty string or zero.
struct Line<'a> {
    cells: &'a Cells,
    class: &'static str,
}

impl Line<'_> {
    fn text(&self, at: usize) -> String {
        self.cells.get(at).map_or_else(String::new, |(cell, _)| cell.clone())
    }

    fn number<T: std::str::FromStr + Default>(
        &self,
        at: usize,
        kind: &str,
        name: &str,
    ) -> Result<T, LineError> {
        let Some((cell, column)) = self.cells.get(at).filter(|(cell, _)| !cell.is_empty()) else {
            return Ok(T::default());
        };
        without_zero_fraction(cell).parse().map_err(|_| LineError {
            what: Thrown::new(
                INVALID_FORMAT,
                format!(
                    "Cannot deserialize value of type `{kind}` from String \"{cell}\": not a valid \
                     `{kind}` value"
                ),
            ),
            column: *column,
            target: format!(
                " (through reference chain: \
                 org.apache.kafka.tools.consumer.group.CsvUtils${}[\"{name}\"])",
                self.class
            ),
        })
    }

    fn partition(&self, at: usize) -> Result<(TopicPartition, i64), LineError> {
        let partition = PartitionIndex(self.number(at + 1, "int", "partition")?);
        let offset = self.number(at + 2, "long", "offset")?;
        Ok((TopicPartition { topic: self.text(at), partition }, offset))
    }
}

/// Parses an offset reset CSV file with the columns `group,topic,partition,offset`. The group
/// column is taken to be absent if `single` names a group and the first line is
/// `topic,partition,offset`.
pub(super) fn read(text: &str, single: Option<&str>) -> Result<BTreeMap<String, Offsets>, Thrown> {
    let lines = lines(text);
    let old = lines.first().is_some_and(|(_, cells)| {
        let line = Line { cells, class: "CsvRecordNoGroup" };
        cells.len() <= 3 && line.partition(0).is_ok()
    });

    let mut plan: BTreeMap<String, Offsets> = BTreeMap::new();
    for (number, cells) in &lines {
        let (group, found, most) = match single.filter(|_| old) {
            Some(group) => {
                (group.to_owned(), Line { cells, class: "CsvRecordNoGroup" }.partition(0), 3)
            }
            None => {
                let line = Line { cells, class: "CsvRecordWithGroup" };
                (line.text(0), line.partition(1), 4)
            }
        };

        let (partition, offset) = found.map_err(|wrong| {
            let whole =
                located(&wrong.what, *number, wrong.column).text().to_owned() + &wrong.target;
            Thrown::new(INVALID_FORMAT, whole)
                .wrapped("java.lang.RuntimeException")
                .because(explanation(*number, cells))
        })?;
        if let Some((_, column)) = cells.get(most) {
            let error = located(&too_many(cells, most), *number, *column)
                .because(explanation(*number, cells));
            return Err(error.wrapped("java.lang.RuntimeException"));
        }
        if offset < 0 {
            return Err(Thrown::illegal_argument("Invalid negative offset"));
        }

        plan.entry(group).or_default().insert(partition, offset);
    }
    Ok(plan)
}

/// Adds the line and column to an error. Kafka parses each line separately and so always reports
/// line 1.
fn located(thrown: &Thrown, line: usize, column: usize) -> Thrown {
    let place =
        format!("{}\n at [Source: (StringReader); line: {line}, column: {column}]", thrown.text());
    Thrown::new(&thrown.class, place)
}

fn too_many(cells: &Cells, most: usize) -> Thrown {
    let extra = cells.get(most).map_or("", |(cell, _)| cell);
    Thrown::new(
        "com.fasterxml.jackson.dataformat.csv.CsvReadException",
        format!(
            "Too many entries: expected at most {most} (value #{most} ({} chars) \"{extra}\")",
            extra.chars().count()
        ),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn texts(line: &str) -> Vec<String> {
        cells(line, ',').into_iter().map(|(cell, _)| cell).collect()
    }

    #[test]
    fn cells_are_split_at_unquoted_commas() {
        assert_eq!(texts("a,0,1"), ["a", "0", "1"]);
        assert_eq!(texts("\"a,\"\"b\"\"\", 0 ,,\"c\" "), ["a,\"b\"", "0", "", "c"]);
        assert_eq!(
            cells("ab,x, y", ',').iter().map(|(_, column)| *column).collect::<Vec<_>>(),
            [1, 4, 7]
        );
    }

    fn parsed(text: &str, single: Option<&str>) -> Result<String, String> {
        read(text, single).map_err(|thrown| thrown.described()).map(|plan| {
            let lines = plan.iter().flat_map(|(group, offsets)| {
                offsets.iter().map(move |(it, offset)| format!("{group} {it} {offset}"))
            });
            lines.collect::<Vec<_>>().join("; ")
        })
    }

    #[test]
    fn both_forms_are_read() {
        assert_eq!(parsed("t,0,2\nt,1,3\n", Some("g")), Ok("g t-0 2; g t-1 3".to_owned()));
        let plan = parsed("g,t,0,2\nh,u,1,3\n", None);
        assert_eq!(plan, Ok("g t-0 2; h u-1 3".to_owned()));
        assert_eq!(parsed("\n", Some("g")), Ok(String::new()));
        assert_eq!(parsed("t,0\n", Some("g")), Ok("g t-0 0".to_owned()), "what is missing is zero");
    }

    #[test]
    fn spreadsheet_exports_are_read() {
        let plain = parsed("g,t,0,2\nh,u,1,3\n", None);
        for saved in [
            "g,t,0,2\r\nh,u,1,3\r\n",
            "g,t,0,2\rh,u,1,3",
            "\"g\",\"t\",\"0\",\"2\"\r\n\"h\",\"u\",\"1\",\"3\"\r\n",
            "g,t,0,2,\r\n,,,,\r\n\r\nh,u,1,3,\r\n,,,,\r\n",
            "g;t;0;2\r\nh;u;1;3\r\n",
            "\"g\";t;0;2;\r\n\"h\";u;1;3;\r\n",
            "g\tt\t0\t2\nh\tu\t1\t3\n",
            "Group,Topic,Partition,Offset\r\ng,t,0,2\r\nh,u,1,3\r\n",
            "GROUP;TOPIC;PARTITION;NEW-OFFSET\ng;t;0;2.0\nh;u;1.0;3\n",
            "sep=|\r\ng|t|0|2\r\nh|u|1|3\r\n",
        ] {
            assert_eq!(parsed(saved, None), plain, "{saved:?}");
        }
        let single = Ok("g t-0 2; g t-1 3".to_owned());
        assert_eq!(parsed("\r\n\"t\",0,2,\r\n\"t\",1,3,\r\n", Some("g")), single);
        // In a comma-separated file, a semicolon in a group id is literal.
        assert_eq!(parsed("a;b,t,0,2\n", None), Ok("a;b t-0 2".to_owned()));
        assert_eq!(parsed("\"a,b\";t;0;2\n", None), Ok("a,b t-0 2".to_owned()));
    }

    #[test]
    fn the_line_that_is_wrong_is_named() {
        for (line, cause) in
            [("t,1,1.000", "from String \"1.000\""), ("t,1,2,3", "Too many entries")]
        {
            let error =
                parsed(&format!("t,0,2\r\n\r\n{line}\r\n"), Some("g")).expect_err("refused");
            assert!(error.contains(cause) && error.contains("line: 3, column: "), "{error}");
        }
    }

    #[test]
    fn bad_lines_are_refused_in_the_words_of_the_reference() {
        let plan = parsed("topic,0,x\n", Some("g"));
        let expected = "java.lang.RuntimeException: \
                        com.fasterxml.jackson.databind.exc.InvalidFormatException: Cannot \
                        deserialize value of type `int` from String \"x\": not a valid `int` \
                        value\n at [Source: (StringReader); line: 1, column: 9] (through reference \
                        chain: \
                        org.apache.kafka.tools.consumer.group.CsvUtils$CsvRecordWithGroup[\"partition\"])";
        assert_eq!(plan, Err(expected.to_owned()));
        let plan = parsed("t,0,-7\n", Some("g"));
        assert_eq!(
            plan,
            Err("java.lang.IllegalArgumentException: Invalid negative offset".to_owned())
        );
    }

    #[test]
    fn the_cause_names_the_value_that_is_wrong() {
        let cause = |text| read(text, Some("g")).expect_err(text).cause.unwrap_or_default();
        assert!(
            cause("t,0,3.5\n")
                .starts_with("line 1: the offset \"3.5\" is not an integer; expected topic,")
        );
        assert!(
            cause("topic,offset,partition\nt,5,0\n")
                .starts_with("line 1: the partition \"offset\" is not")
        );
        assert!(cause("t,0,1\nt,1,2,3,4\n").starts_with("line 2 has 5 values; "));
        assert_eq!(parsed("topic,partition,offset\nt,0,2\n", Some("g")), Ok("g t-0 2".to_owned()));
    }
}
