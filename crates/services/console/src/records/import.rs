//! Reads an uploaded file as records, within the console's limits.

use std::collections::HashMap;

use headwater_base::key_versions::{self, SETTING};
use headwater_client::Record;
use headwater_export::SchemaTranslator;
use headwater_import::{
    CellTypes, ColumnTypes, DecimalSeparator, ExportedPartitions, Format, Importer, KeySource,
    Options, PartitionFit, RegisteredSchema, retention_refusal,
};
use headwater_key_marks::Mark;
use headwater_schema::Frame;
use headwater_serdes::block_on;

use crate::api::{ApiError, DecimalSign, ImportFormat, ImportQuery};
use crate::clock::now_ms;
use crate::error::Result;

const MAX_RECORDS: usize = 100_000;
/// The total size limit of imported records. They can be much larger than a CSV file, because each
/// record repeats the column names.
const MAX_BYTES: usize = 64 << 20;
const PREVIEWED_RECORDS: usize = 3;
const FORMATS: [(ImportFormat, Format); 6] = [
    (ImportFormat::AvroJson, Format::AvroJson),
    (ImportFormat::DatabaseText, Format::Escaped),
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
    /// The settings of the destination topic; none if the user may not read them.
    pub(crate) topic_settings: HashMap<String, String>,
    pub(crate) translator: Option<SchemaTranslator>,
}

pub(crate) struct Imported {
    pub(crate) format: Option<ImportFormat>,
    /// The imported records, whose topic is not set yet.
    pub(crate) records: Vec<Record>,
    pub(crate) warnings: Vec<String>,
    pub(crate) preview: Vec<String>,
}

fn invalid(error: headwater_import::Error) -> ApiError {
    ApiError::invalid(format!("Line {}: {}.", error.line, error.kind))
}

fn infer_types(
    options: Options,
    name: &str,
    file: &[u8],
) -> std::result::Result<ColumnTypes, headwater_import::Error> {
    let cell_types = CellTypes::Infer { text_columns: Vec::new() };
    let mut importer = Importer::of_named_file(Options { cell_types, ..options }, name, file);

    // This reads all of a table, and only the first record of any other format.
    importer.next_record()?;
    importer.column_types()
}

impl Import {
    /// Blocks while it translates the schema ids of an export.
    pub(crate) fn read(mut self, file: &[u8]) -> Result<Imported> {
        let name = self.query.file_name.as_deref().unwrap_or_default();
        let mut options = self.options();
        let mut warnings = Vec::new();
        if self.query.infer_types == Some(true) && self.value_schema.is_none() {
            let types = infer_types(options.clone(), name, file).map_err(invalid)?;
            warnings.clone_from(&types.warnings);
            options.cell_types = CellTypes::Inferred(types);
        }

        let mut importer = Importer::of_named_file(options, name, file);
        let mut records = Vec::new();
        let mut bytes = 0;

        while let Some(record) = importer.next_record().map_err(invalid)? {
            bytes +=
                [&record.key, &record.value].into_iter().flatten().map(Vec::len).sum::<usize>();
            if records.len() == MAX_RECORDS || bytes > MAX_BYTES {
                return Err(ApiError::invalid(format!(
                    "A file may have {MAX_RECORDS} records of {} MiB in all. Split it.",
                    MAX_BYTES >> 20
                )));
            }
            records.push(record);
        }

        warnings
            .extend(importer.take_warnings().iter().map(|(line, it)| format!("Line {line} {it}")));
        if records.is_empty() {
            return Err(ApiError::invalid(
                format!("The file has no records. {}", warnings.join(" ")).trim_end(),
            ));
        }

        warnings.extend(self.check_retention(&records)?);
        let (keeps_partitions, warning) = self.fit_partitions(&records);
        self.check_marks(&records, keeps_partitions)?;

        let preview = records.iter().take(PREVIEWED_RECORDS).map(|it| self.preview(it)).collect();
        if let Some(translator) = &mut self.translator {
            for record in &mut records {
                block_on(translator.translate(record, importer.schemas())).map_err(|error| {
                    ApiError::invalid(format!("Line {}: {}.", error.line, error.kind))
                })?;
            }

            // A preview also says what the import will register.
            let is_preview = self.query.validate_only == Some(true);
            let notices = translator.take_notices();
            let shown = notices.iter().filter(|it| is_preview || it.is_warning());
            warnings.extend(shown.map(ToString::to_string));
        }

        warnings.extend(warning);
        let to_produce = |record: headwater_import::Record| Record {
            topic: String::new(),
            partition: record.partition.filter(|_| keeps_partitions),
            timestamp: record.timestamp.filter(|_| self.query.new_timestamps != Some(true)),
            key: record.key,
            value: record.value,
            headers: record.headers,
        };
        let records = records.into_iter().map(to_produce).collect();

        let format = FORMATS
            .into_iter()
            .find(|(_, format)| Some(*format) == importer.format())
            .map(|(name, _)| name);
        Ok(Imported { format, records, warnings, preview })
    }

    /// Refuses records that the next retention check could delete. A preview returns the refusal as
    /// a warning, because the page offers new timestamps only after a successful preview.
    fn check_retention(&self, records: &[headwater_import::Record]) -> Result<Option<String>> {
        let oldest_ms = records.iter().filter_map(|record| record.timestamp).min();
        let setting = |name: &str| self.topic_settings.get(name).map(String::as_str);
        let refusal = (oldest_ms.filter(|_| self.query.new_timestamps != Some(true)))
            .and_then(|oldest_ms| retention_refusal(now_ms() - oldest_ms, setting))
            .map(|cause| format!("{cause} To import them, raise it, or use new timestamps."));

        match refusal {
            Some(refusal) if self.query.validate_only != Some(true) => {
                Err(ApiError::invalid(refusal))
            }
            warning => Ok(warning),
        }
    }

    /// Refuses marks that the topic would refuse, or that would be separated from their keys.
    fn check_marks(
        &self,
        records: &[headwater_import::Record],
        keeps_partitions: bool,
    ) -> Result<()> {
        let is_mark = |it: &headwater_import::Record| {
            let headers = it.headers.iter().map(|(name, it)| (name.as_bytes(), it.as_deref()));
            Mark::of_parts(it.key.as_deref(), it.value.as_deref(), headers).is_some()
        };
        let has_versions =
            key_versions::is_enabled(self.topic_settings.get(SETTING).map(String::as_str));
        if (has_versions || !keeps_partitions) && records.iter().any(is_mark) {
            return Err(ApiError::invalid(
                "The file has the marks of erased or deleted keys. Import it with `headwater \
                 produce TOPIC --input-format export`.",
            ));
        }
        Ok(())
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
            // The form sends an empty field for no null text, so two quotes stand for an empty one.
            null_text: match query.null_text.as_deref() {
                None | Some("") => None,
                Some("\"\"") => Some(String::new()),
                Some(text) => Some(text.to_owned()),
            },
            ..Options::default()
        }
    }

    fn preview(&self, record: &headwater_import::Record) -> String {
        let Some(bytes) = &record.value else { return "null".to_owned() };
        let encoded = || {
            let schema = self.value_schema.as_ref()?;
            let frame = Frame::read(None, bytes).ok().filter(|frame| frame.id == schema.id)?;
            let (codec, payload) = schema.codec.open(&frame).ok()?;
            let mut json = String::new();
            codec.to_json(payload, &mut json).ok().map(|()| json)
        };

        let exported = record.value_decoding.as_ref().map(|it| it.json.clone());
        let text =
            exported.or_else(encoded).unwrap_or_else(|| String::from_utf8_lossy(bytes).into());
        format!("{text:.200}")
    }

    /// Decides whether exported records keep their partitions. Also returns a warning if the file
    /// seems to come from a topic with a different partition count.
    fn fit_partitions(&self, records: &[headwater_import::Record]) -> (bool, Option<String>) {
        if self.query.repartition == Some(true) {
            return (false, None);
        }

        let mut exported = ExportedPartitions::default();
        records.iter().for_each(|record| exported.add(record));

        let fit = exported.fit(self.partitions);
        let warning = match fit {
            PartitionFit::Fits => None,
            PartitionFit::Missing(last) => Some(format!(
                "This topic has no partition {last}, so the keys choose the partitions."
            )),
            PartitionFit::KeysMove(count) => Some(format!(
                "The records keep their partitions. They are from a topic with only {count}, so \
                 later records with the same keys go to other partitions. Let the keys choose \
                 instead."
            )),
            PartitionFit::KeysMayMove => Some(format!(
                "The records keep their partitions. If they are from a topic with fewer than {}, \
                 let the keys choose instead.",
                self.partitions
            )),
        };
        (!matches!(fit, PartitionFit::Missing(_)), warning)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_quotes_as_the_null_text_make_empty_cells_null() {
        for (null_text, value) in [("", r#"{"a":"1","b":""}"#), ("\"\"", r#"{"a":"1","b":null}"#)] {
            let mut import = Import::default();
            import.query.null_text = Some(null_text.to_owned());
            assert_eq!(import.read(b"a,b\n1,\n").expect("valid").preview, [value]);
        }
    }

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
