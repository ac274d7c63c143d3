//! Parses the optional metadata of a binlog table map event: column names, signedness, character
//! sets and ENUM or SET labels. Performs no I/O.
//!
//! Table map metadata describes the row events that follow it, so it overrides a stored table
//! definition that missed a DDL statement, such as one run with `sql_log_bin=0`.

use std::collections::{BTreeMap, HashMap};
use std::iter::from_fn;

use crate::reader::Reader;
use crate::schema::{Column, Family};
use crate::types::Charset;

const SIGNEDNESS: u8 = 1;
/// The two type codes of binlog table map metadata that give text columns' collations: one for a
/// default collation with exceptions, and one for a list with a collation per column.
const TEXT_COLLATIONS: [u8; 2] = [2, 3];
const COLUMN_NAMES: u8 = 4;
const SET_LABELS: u8 = 5;
const ENUM_LABELS: u8 = 6;
const LABEL_COLLATIONS: [u8; 2] = [10, 11];

/// The optional metadata fields of a table map, keyed by field type. `binlog_row_metadata`
/// determines which ones the server writes.
#[derive(Debug)]
pub struct Metadata(BTreeMap<u8, Vec<u8>>);

impl Metadata {
    pub fn parse(mut reader: Reader<'_>) -> Self {
        Self(from_fn(|| Some((reader.byte()?, reader.string()?.to_vec()))).collect())
    }

    fn field(&self, field: u8) -> Reader<'_> {
        Reader::new(self.0.get(&field).map_or(&[], Vec::as_slice))
    }

    pub fn names(&self) -> Vec<String> {
        let mut reader = self.field(COLUMN_NAMES);
        from_fn(|| reader.string()).map(|name| String::from_utf8_lossy(name).into_owned()).collect()
    }

    /// Updates `columns` from the optional metadata of a binlog table map event, such as signedness
    /// and character sets. The column types must match those in the event. `charsets` maps each
    /// collation id to its character set.
    pub fn correct(
        &self,
        columns: &mut [Column],
        charsets: &HashMap<u16, String>,
        is_mariadb: bool,
    ) {
        // Stop at the first column of unknown type. Each metadata field lists only columns of
        // certain types, so later entries cannot be matched to columns.
        let known = columns
            .iter()
            .position(|column| column.family() == Family::Unknown)
            .unwrap_or(columns.len());
        let columns = &mut columns[..known];

        self.correct_signedness(columns);

        let is_string = |column: &&mut Column| match column.family() {
            Family::Text
            | Family::Binary
            | Family::Vector
            | Family::Uuid
            | Family::Address { .. } => true,
            Family::Json | Family::Point | Family::Geometry => is_mariadb,
            _ => false,
        };
        self.correct_charsets(TEXT_COLLATIONS, columns.iter_mut().filter(is_string), charsets);

        let has_labels =
            |column: &&mut Column| matches!(column.family(), Family::Enum | Family::Set);
        self.correct_charsets(LABEL_COLLATIONS, columns.iter_mut().filter(has_labels), charsets);

        for (field, family) in [(SET_LABELS, Family::Set), (ENUM_LABELS, Family::Enum)] {
            let mut reader = self.field(field);
            let lists = from_fn(|| {
                (0..reader.length()?).map(|_| reader.string()).collect::<Option<Vec<_>>>()
            });
            for (column, labels) in
                columns.iter_mut().filter(|column| column.family() == family).zip(lists)
            {
                let charset = Charset::named(column.charset.as_deref().unwrap_or_default());
                if let Some(labels) =
                    labels.iter().map(|label| Some(charset.decode(label)?.into_owned())).collect()
                {
                    column.labels = labels;
                }
            }
        }
    }

    fn correct_signedness(&self, columns: &mut [Column]) {
        use Family::{Boolean, Decimal, Double, Float, Integer, Real, Year};

        let bits = self
            .field(SIGNEDNESS)
            .rest()
            .iter()
            .flat_map(|byte| (0..8).rev().map(move |bit| byte >> bit & 1 == 1));
        let numbers = columns.iter_mut().filter(|it| {
            matches!(it.family(), Boolean | Integer { .. } | Float | Real | Double | Decimal | Year)
        });
        let numbers: Vec<_> = numbers.collect();

        // Not every server version logs a signedness bit for YEAR columns. Leave the columns
        // unchanged if their declared signedness matches the binlog's bits with YEAR columns
        // excluded.
        let without_years = numbers
            .iter()
            .filter(|column| column.family() != Year)
            .map(|column| column.is_unsigned());
        if without_years
            .chain(std::iter::repeat(false))
            .zip(bits.clone())
            .all(|(declared, logged)| declared == logged)
        {
            return;
        }

        for (column, is_unsigned) in numbers.into_iter().zip(bits) {
            if matches!(column.family(), Integer { .. }) && column.is_unsigned() != is_unsigned {
                column.type_name.truncate(column.type_name.find(' ').unwrap_or(usize::MAX));
                column.type_name.extend(is_unsigned.then_some(" UNSIGNED"));
            }
        }
    }

    fn correct_charsets<'a>(
        &self,
        fields: [u8; 2],
        columns: impl Iterator<Item = &'a mut Column>,
        charsets: &HashMap<u16, String>,
    ) {
        let [mut with_default, mut each] = fields.map(|field| self.field(field));
        let default = with_default.length();
        let exceptions: HashMap<_, _> =
            from_fn(|| with_default.length().zip(with_default.length())).collect();
        for (index, column) in columns.enumerate() {
            let collation = each.length().or(exceptions.get(&index).copied()).or(default);
            let Some(logged) = collation.and_then(|id| charsets.get(&id.try_into().ok()?)) else {
                continue;
            };
            let is_alias = column.charset.as_deref() == Some("utf8") && logged.starts_with("utf8");
            if column.has_charset() && !is_alias {
                column.charset = Some(logged.clone());
            }
        }
    }
}
