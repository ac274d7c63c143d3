//! `produce` with structured input. An export is checked against the topic and the schema registry
//! as a whole, before its first record is written.

use std::fs::File;
use std::io::{BufRead, Seek as _, SeekFrom};

use headwater_base::key_versions;
use headwater_client::admin::NewTopic;
use headwater_client::{ErrorCode, Record};
use headwater_export::{Mode, SchemaTranslator};
use headwater_health::words::things;
use headwater_import::{
    CellTypes, ErrorKind, ExportedPartitions, ExportedSizes, Format, Importer, Options,
    PartitionFit, retention_refusal, size_refusal,
};

use super::ProduceArguments;
use super::conventions::Conventions;
use super::input::{self, Stdin, about_input};
use super::marks::{self, ExportedMarks};
use super::writer::Writer;
use crate::failure::Failure;
use crate::remote::admin::about_topic;
use crate::remote::topic::Settings;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Pass {
    /// Reads the input to find what would stop the import, and changes nothing.
    Check,
    /// Registers the schemas, so that the registry cannot refuse one after the first record. It
    /// ends after this many records.
    Register(u64),
    Write,
}

/// Produces the records of the input, up to the first one that is refused.
pub async fn run<'a>(
    arguments: &'a ProduceArguments,
    options: Options,
    conventions: Conventions<'a>,
    writer: &'a mut Writer<'_>,
) -> Result<(), Failure> {
    let is_export = options.format == Some(Format::Export);
    let is_kcat = options.format == Some(Format::Kcat);
    let mut import = Import {
        arguments,
        options,
        writer,
        translator: None,
        partitions: ExportedPartitions::default(),
        sizes: ExportedSizes::default(),
        marks: ExportedMarks::default(),
        oldest_ms: None,
        conventions,
        exported_settings: None,
    };

    let translator = |mode| {
        (is_export && !arguments.schema.keep_schema_ids).then(|| {
            let registry = arguments.registry.find(&arguments.server).unwrap_or_default();
            SchemaTranslator::new(registry, arguments.topic.name(), mode)
        })
    };

    // Only the end of the input decides the types of columns, and whether an export fits its topic.
    let needs_two_passes = arguments.schema.infer_types || is_kcat || is_export;
    // Without a schema, only later rows show that the first ones are a title.
    let may_have_title =
        import.options.format == Some(Format::Csv) && import.options.value_schema.is_none();
    let file = match input::regular_file().map_err(about_input)? {
        None if needs_two_passes => Some(input::spool()?),
        file => file.filter(|_| needs_two_passes || may_have_title),
    };

    let mut registration = None;
    if let Some(file) = &file {
        import.translator = translator(Mode::Check);
        import.read_ahead(file, Pass::Check).await?;
        import.check_topic().await?;
        import.check_retention().await?;
        import.check_marks().await?;
        import.warn_of_moving_keys().await?;
        registration = import.registration();
    }

    import.translator = translator(Mode::Register);
    if let Some((file, pass)) = file.as_ref().zip(registration) {
        import.read_ahead(file, pass).await?;
    }

    match file {
        Some(file) => import.read(&mut input::buffered(file), Pass::Write).await,
        None => import.read(&mut input::buffered(Stdin::open()), Pass::Write).await,
    }
}

/// The options that can make refused input readable.
fn advice(kind: &ErrorKind) -> Option<&'static str> {
    match kind {
        ErrorKind::Header(_) => Some(
            "The header row must be the first line. --skip-lines COUNT skips a title, and \
             --skip-column NAME leaves a column out.",
        ),
        ErrorKind::Title | ErrorKind::RowWidth { .. } => Some("--skip-lines COUNT skips a title."),
        ErrorKind::NotText(_) => Some("--charset names another charset, such as windows-1252."),
        _ => None,
    }
}

struct Import<'a, 'w> {
    arguments: &'a ProduceArguments,
    options: Options,
    writer: &'a mut Writer<'w>,
    translator: Option<SchemaTranslator>,
    partitions: ExportedPartitions,
    sizes: ExportedSizes,
    marks: ExportedMarks,
    oldest_ms: Option<i64>,
    conventions: Conventions<'a>,
    exported_settings: Option<Settings>,
}

impl Import<'_, '_> {
    /// The pass for the schemas that the check has found missing, if any.
    fn registration(&self) -> Option<Pass> {
        let checked = self.translator.as_ref().filter(|it| it.changes_registry())?;
        // Erased records are skipped from now on, so a later one may be the first with its schema.
        Some(Pass::Register(if self.marks.has_any { u64::MAX } else { checked.deciding_records() }))
    }

    /// Reads the rest of the file, and returns to the position that it shares with standard input.
    async fn read_ahead(&mut self, mut file: &File, pass: Pass) -> Result<(), Failure> {
        let start = file.stream_position().map_err(about_input)?;
        self.read(&mut input::buffered(file), pass).await?;
        file.seek(SeekFrom::Start(start)).map(drop).map_err(about_input)
    }

    async fn read(&mut self, input: &mut dyn BufRead, pass: Pass) -> Result<(), Failure> {
        let mut importer = Importer::new(self.options.clone());
        let (mut has_ended, mut records) = (false, 0);

        while pass != Pass::Register(records) {
            let next = importer.next_record();
            for (line, warning) in importer.take_warnings().iter().filter(|_| pass == Pass::Write) {
                eprintln!("Warning: line {line} {warning}");
            }

            match next {
                Ok(Some(record)) => {
                    self.accept(record, &importer, pass).await?;
                    records += 1;
                }
                Ok(None)
                    if has_ended && matches!(self.options.cell_types, CellTypes::Infer { .. }) =>
                {
                    return self.adopt_types(&importer).await;
                }
                Ok(None) if has_ended => return self.writer.flush().await,
                Ok(None) => {
                    self.writer.flush().await?;
                    let bytes = input.fill_buf().map_err(about_input)?;
                    let length = bytes.len();
                    has_ended = length == 0;
                    if has_ended {
                        importer.end();
                    } else {
                        importer.push(bytes);
                    }
                    input.consume(length);
                }
                Err(error) => {
                    let advice =
                        advice(&error.kind).map(|it| format!("\n{it}")).unwrap_or_default();
                    return self.writer.refuse(format!("{error}{advice}")).await;
                }
            }
        }
        Ok(())
    }

    async fn adopt_types(&mut self, importer: &Importer) -> Result<(), Failure> {
        let types = match importer.column_types() {
            Ok(types) => types,
            Err(error) => {
                return self.writer.refuse(format!("{error} with --decimal-separator")).await;
            }
        };

        if !types.is_empty() {
            eprintln!("Columns: {types}");
        }
        for warning in &types.warnings {
            eprintln!(
                "Warning: {warning} --null-text reads such a cell as null, and --text-column \
                 confirms the type."
            );
        }
        self.options.cell_types = CellTypes::Inferred(types);
        Ok(())
    }

    async fn accept(
        &mut self,
        mut record: headwater_import::Record,
        importer: &Importer,
        pass: Pass,
    ) -> Result<(), Failure> {
        if pass == Pass::Check {
            self.partitions.add(&record);
            self.sizes.add(&record);
            self.oldest_ms = self.oldest_ms.into_iter().chain(record.timestamp).min();
            if self.exported_settings.is_none() {
                self.exported_settings = importer.topic_settings().cloned();
            }
            self.marks.add(&record);
        } else if self.marks.have_erased(&record) {
            return Ok(());
        }

        if let Some(translator) = &mut self.translator {
            let outcome = translator.translate(&mut record, importer.schemas()).await;
            if pass != Pass::Check {
                for notice in translator.take_notices() {
                    eprintln!("{}{notice}", if notice.is_warning() { "Warning: " } else { "" });
                }
            }
            if let Err(error) = outcome {
                let advice = "--keep-schema-ids imports the bytes as they are.";
                return self.writer.refuse(format!("{error}\n{advice}")).await;
            }
        }

        if pass == Pass::Write {
            self.write(record).await?;
        }
        Ok(())
    }

    async fn write(&mut self, imported: headwater_import::Record) -> Result<(), Failure> {
        let (line, exported) = (imported.line, imported.partition);
        let record = self.to_produce(imported);
        let mark = marks::mark_of(record.key.as_deref(), record.value.as_deref(), &record.headers);
        let Some(mark) = mark.filter(|_| self.arguments.schema.repartition) else {
            return self.conventions.send(self.writer, line, record).await;
        };

        let record = marks::as_kept_version(record, &mark);
        let (partition, old_count) =
            exported.zip(self.partitions.declared_count()).unwrap_or((0, 1));
        for heir in marks::heirs(partition, old_count, self.writer.partition_count(0).await?) {
            let record = Record { partition: Some(heir), ..record.clone() };
            self.conventions.send(self.writer, line, record).await?;
        }
        Ok(())
    }

    /// Refuses a topic that would refuse the export's marks. A new one gets the setting at the end.
    async fn check_marks(&mut self) -> Result<(), Failure> {
        let (topic, setting) = (self.arguments.topic.name(), key_versions::SETTING);
        if !self.marks.has_any
            || !key_versions::is_enabled(self.writer.settings().await?.get(setting))
        {
            return Ok(());
        }
        let problem = format!(
            "The export has the marks of erased or deleted keys, which {topic} refuses. Run \
             `headwater topics config {topic} {setting}=false` before the import, and set it to \
             true afterwards."
        );
        self.writer.refuse(problem).await
    }

    /// Whether the exported partitions fit the topic; `None` if the records do not keep them.
    async fn fit(&mut self) -> Result<Option<PartitionFit>, Failure> {
        let Some(last) = self.partitions.last_partition().filter(|_| self.keeps_partitions())
        else {
            return Ok(None);
        };
        Ok(Some(self.partitions.fit(self.writer.partition_count(last).await?)))
    }

    fn keeps_partitions(&self) -> bool {
        self.arguments.partition.is_none() && !self.arguments.schema.repartition
    }

    /// Creates a missing topic like the exported one, and refuses one with too few partitions.
    async fn check_topic(&mut self) -> Result<(), Failure> {
        if self.partitions.last_partition().is_some() && self.writer.is_topic_missing().await? {
            self.create_topic().await?;
        }
        self.check_partitions().await
    }

    async fn create_topic(&mut self) -> Result<(), Failure> {
        let topic = self.arguments.topic.name();
        let is_kcat = self.options.format == Some(Format::Kcat);
        let count = match self.partitions.last_partition() {
            _ if !self.keeps_partitions() => None,
            Some(last) if is_kcat => Some(last.saturating_add(1)),
            _ => self.partitions.declared_count(),
        };

        let settings = self.exported_settings.clone();
        let has_settings = settings.is_some();
        let configs = settings.into_iter().flatten().map(|(name, it)| (name, Some(it))).collect();
        if count.is_some() || has_settings {
            let new_topic = NewTopic { partitions: count, configs, ..NewTopic::new(topic) };
            match self.writer.create_topic(new_topic).await? {
                Ok(()) => {
                    let partitions = count.map(|it| things(it.unsigned_abs().into(), "partition"));
                    let parts =
                        partitions.into_iter().chain(has_settings.then(|| "the settings".into()));
                    eprintln!(
                        "Created topic {topic} with {}, as in the export.",
                        Vec::from_iter(parts).join(" and ")
                    );
                }
                Err(error) if has_settings && !error.is(ErrorCode::TopicAlreadyExists) => {
                    return self.writer.refuse(about_topic(topic, &error)).await;
                }
                // The topic is left to the broker's automatic creation.
                Err(_) => {}
            }
        }

        if !has_settings {
            eprintln!(
                "Only `consume --export` has settings, so the new topic {topic} gets the default \
                 retention."
            );
        }
        Ok(())
    }

    async fn check_partitions(&mut self) -> Result<(), Failure> {
        let Some(PartitionFit::Missing(partition)) = self.fit().await? else { return Ok(()) };
        if self.partitions.fits_fewer(self.writer.partition_count(0).await?) {
            return Ok(());
        }

        let topic = self.arguments.topic.name();
        let problem = format!(
            "The topic {topic} has no partition {partition}, which the exported topic has. \
             --repartition chooses partitions by key."
        );
        self.writer.refuse(problem).await
    }

    async fn warn_of_moving_keys(&mut self) -> Result<(), Failure> {
        if !self.keeps_partitions() || self.partitions.last_partition().is_none() {
            return Ok(());
        }

        let origin = match self.partitions.fit(self.writer.partition_count(0).await?) {
            PartitionFit::KeysMove(count) => format!("As their topic had only {count}"),
            PartitionFit::KeysMayMove => "If their topic had fewer".to_owned(),
            PartitionFit::Fits | PartitionFit::Missing(_) => return Ok(()),
        };

        eprintln!(
            "Warning: the records keep their partitions. {origin}, later records with the same \
             keys go to other partitions. --repartition chooses partitions by key."
        );
        Ok(())
    }

    /// Refuses the import if the next retention check could delete some of its records.
    async fn check_retention(&mut self) -> Result<(), Failure> {
        let given = &self.arguments.schema;
        let is_exported = self.oldest_ms.is_some() || self.partitions.last_partition().is_some();
        if given.allow_expired || !is_exported {
            return Ok(());
        }

        // This lets the broker create a missing topic.
        let partition_count = self.writer.partition_count(0).await?;
        let settings = self.writer.settings().await?;
        let setting = |name: &str| settings.get(name);
        let topic = self.arguments.topic.name();

        let oldest_ms = self.oldest_ms.filter(|_| !given.new_timestamps);
        let age_ms = oldest_ms.map(|it| self.writer.now_ms() - it);
        if let Some(cause) = age_ms.and_then(|it| retention_refusal(it, setting)) {
            let advice = format!(
                "`headwater topics config {topic} retention.ms=-1` keeps them, --new-timestamps \
                 gives them the current time, and --allow-expired imports them as they are."
            );
            return self.writer.refuse(format!("{cause}\n{advice}")).await;
        }

        let bytes = match self.arguments.partition {
            Some(_) => self.sizes.total(),
            None if self.keeps_partitions() => self.sizes.largest(),
            None => self.sizes.total() / u64::from(partition_count.unsigned_abs()).max(1),
        };
        let Some(cause) = size_refusal(bytes, setting) else { return Ok(()) };
        let advice = format!(
            "`headwater topics config {topic} retention.bytes=-1` keeps them, and --allow-expired \
             imports them all the same."
        );
        self.writer.refuse(format!("{cause}\n{advice}")).await
    }

    fn to_produce(&self, imported: headwater_import::Record) -> Record {
        let arguments = self.arguments;
        Record {
            topic: arguments.topic.name().to_owned(),
            partition: imported.partition.filter(|_| self.keeps_partitions()),
            timestamp: imported.timestamp.filter(|_| !arguments.schema.new_timestamps),
            key: imported.key,
            value: imported.value,
            headers: imported.headers,
        }
    }
}
