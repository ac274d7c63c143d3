//! Reads an uploaded file as records, within the console's limits.

use headwater_client::Record;
use headwater_import::{DecimalSeparator, Format, Importer, KeySource, Options, RegisteredSchema};

use crate::api::{ApiError, DecimalSign, ImportFormat, ImportQuery};
use crate::error::Result;

const MAX_RECORDS: usize = 100_000;
/// The total size limit of imported records. They can be much larger than a CSV file, because each
/// record repeats the column names.
const MAX_BYTES: usize = 64 << 20;
const FORMATS: [(ImportFormat, Format); 4] = [
    (ImportFormat::Download, Format::Export),
    (ImportFormat::Json, Format::Json),
    (ImportFormat::Csv, Format::Csv),
    (ImportFormat::Lines, Format::Lines),
];

#[derive(Default)]
pub(crate) struct Import {
    pub(crate) query: ImportQuery,
    pub(crate) key_schema: Option<RegisteredSchema>,
    pub(crate) value_schema: Option<RegisteredSchema>,
    /// The partition count of the destination topic.
    pub(crate) partitions: i32,
}

pub(crate) struct Imported {
    pub(crate) format: Option<ImportFormat>,
    /// The imported records, whose topic is not set yet.
    pub(crate) records: Vec<Record>,
    pub(crate) warnings: Vec<String>,
}

impl Import {
    pub(crate) fn read(&self, file: &[u8]) -> Result<Imported> {
        let mut importer = Importer::of_file(self.options(), file);
        let mut records = Vec::new();
        let mut bytes = 0;

        while let Some(record) = importer
            .next_record()
            .map_err(|error| ApiError::invalid(format!("Line {}: {}.", error.line, error.kind)))?
        {
            bytes +=
                [&record.key, &record.value].into_iter().flatten().map(Vec::len).sum::<usize>();
            if records.len() == MAX_RECORDS || bytes > MAX_BYTES {
                return Err(ApiError::invalid(format!(
                    "A file may have {MAX_RECORDS} records of {} MiB in all. Split it.",
                    MAX_BYTES >> 20
                )));
            }
            records.push(Record {
                topic: String::new(),
                partition: record.partition.filter(|_| self.query.repartition != Some(true)),
                timestamp: record.timestamp.filter(|_| self.query.new_timestamps != Some(true)),
                key: record.key,
                value: record.value,
                headers: record.headers,
            });
        }

        let mut warnings: Vec<_> = importer
            .take_warnings()
            .iter()
            .map(|(line, warning)| format!("Line {line} {warning}"))
            .collect();
        if records.is_empty() {
            return Err(ApiError::invalid(
                format!("The file has no records. {}", warnings.join(" ")).trim_end(),
            ));
        }

        warnings.extend(self.fit_partitions(&mut records));
        let format = FORMATS
            .into_iter()
            .find(|(_, format)| Some(*format) == importer.format())
            .map(|(name, _)| name);
        Ok(Imported { format, records, warnings })
    }

    fn options(&self) -> Options {
        let query = &self.query;
        let skipped = query
            .skip_columns
            .iter()
            .flat_map(|names| names.split(','))
            .map(str::trim)
            .filter(|name| !name.is_empty());
        Options {
            format: FORMATS
                .into_iter()
                .find(|(name, _)| Some(*name) == query.format)
                .map(|(_, format)| format),
            key: query.key_field.clone().filter(|name| !name.is_empty()).map(KeySource::Field),
            key_schema: self.key_schema.clone(),
            value_schema: self.value_schema.clone(),
            skipped_columns: skipped.map(str::to_owned).collect(),
            decimal_separator: query.decimal_separator.map(|sign| match sign {
                DecimalSign::Point => DecimalSeparator::Point,
                DecimalSign::Comma => DecimalSeparator::Comma,
            }),
        }
    }

    /// Clears the imported records' partition numbers if the topic lacks one of them. Returns a
    /// warning if the file seems to come from a topic with a different partition count.
    fn fit_partitions(&self, records: &mut [Record]) -> Option<String> {
        let highest = records.iter().filter_map(|record| record.partition).max()?;
        if highest >= self.partitions {
            records.iter_mut().for_each(|record| record.partition = None);
            return Some(format!(
                "This topic has no partition {highest}, so the keys choose the partitions."
            ));
        }
        (highest + 1 < self.partitions && records.iter().any(|record| record.key.is_some())).then(|| {
            format!(
                "The records keep their partitions. If they are from a topic with fewer than {}, \
                 let the keys choose instead.",
                self.partitions
            )
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_has_a_limited_number_of_records() {
        for (file, cause) in [(" \n", "no records"), (&"a\n".repeat(MAX_RECORDS + 1), "Split it")] {
            assert!(
                Import::default()
                    .read(file.as_bytes())
                    .is_err_and(|error| error.message.contains(cause)),
                "{cause}"
            );
        }
    }
}
