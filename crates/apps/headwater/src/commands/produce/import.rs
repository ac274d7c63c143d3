//! `produce` with structured input. An export is checked against the topic and the schema registry
//! before its first record is written: all of a file, and the current line of a pipe.

use std::fs::File;
use std::io::{self, BufRead, BufReader, Seek as _, SeekFrom};
use std::os::fd::AsFd as _;

use headwater_client::Record;
use headwater_export::{Mode, SchemaTranslator};
use headwater_import::{ErrorKind, ExportedPartitions, Format, Importer, Options, PartitionFit};

use super::writer::Writer;
use super::{BUFFER_BYTES, Input, ProduceArguments};
use crate::failure::Failure;

/// The most input from a pipe whose records are held back for a topic with fewer partitions.
const MAX_HELD_BYTES: usize = 64 << 20;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Pass {
    /// Reads the input to find what would stop the import, and changes nothing.
    Check,
    /// Registers the schemas, so that the registry cannot refuse one after the first record.
    Register,
    Write,
}

/// Produces the records of the input, up to the first one that is refused.
pub async fn run(
    arguments: &ProduceArguments,
    mut input: Input,
    options: Options,
    writer: &mut Writer<'_>,
) -> Result<(), Failure> {
    let is_export = options.format == Some(Format::Export);
    let mut import = Import {
        arguments,
        options,
        writer,
        translator: None,
        partitions: ExportedPartitions::default(),
        has_checked_topic: false,
        held: None,
        read_bytes: 0,
        oldest_ms: None,
    };

    let translator = |mode| {
        (is_export && !arguments.schema.keep_schema_ids).then(|| {
            let registry = arguments.registry.find(&arguments.server).unwrap_or_default();
            SchemaTranslator::new(registry, arguments.topic.name(), mode)
        })
    };

    let file = if is_export { input_file().map_err(about_input)? } else { None };
    let mut needs_registration = false;
    if let Some(file) = &file {
        import.translator = translator(Mode::Check);
        import.read_ahead(file, Pass::Check).await?;
        import.check_topic().await?;
        needs_registration = import.translator.as_ref().is_some_and(|it| it.changes_registry());
    }

    import.translator = translator(Mode::Register);
    if let Some(file) = file.filter(|_| needs_registration) {
        import.read_ahead(&file, Pass::Register).await?;
    }

    import.read(&mut input, Pass::Write).await?;
    import.finish().await
}

/// Standard input, if it is a regular file and so can be read more than once.
fn input_file() -> io::Result<Option<File>> {
    let file = File::from(io::stdin().as_fd().try_clone_to_owned()?);
    Ok(file.metadata()?.is_file().then_some(file))
}

fn about_input(error: io::Error) -> Failure {
    Failure::about("standard input", error)
}

struct Import<'a, 'w> {
    arguments: &'a ProduceArguments,
    options: Options,
    writer: &'a mut Writer<'w>,
    translator: Option<SchemaTranslator>,
    partitions: ExportedPartitions,
    has_checked_topic: bool,
    /// The records from a pipe with their lines, if only the end of the input can show that all fit
    /// the topic.
    held: Option<Vec<(u64, Record)>>,
    read_bytes: usize,
    oldest_ms: Option<i64>,
}

impl Import<'_, '_> {
    /// Reads the rest of the file, and returns to the position that it shares with standard input.
    async fn read_ahead(&mut self, mut file: &File, pass: Pass) -> Result<(), Failure> {
        let start = file.stream_position().map_err(about_input)?;
        self.read(&mut BufReader::with_capacity(BUFFER_BYTES, file), pass).await?;
        file.seek(SeekFrom::Start(start)).map(drop).map_err(about_input)
    }

    async fn read(&mut self, input: &mut dyn BufRead, pass: Pass) -> Result<(), Failure> {
        let mut importer = Importer::new(self.options.clone());
        let mut has_ended = false;

        loop {
            let next = importer.next_record();
            for (line, warning) in importer.take_warnings().iter().filter(|_| pass == Pass::Write) {
                eprintln!("Warning: line {line} {warning}");
            }

            match next {
                Ok(Some(record)) => self.accept(record, &importer, pass).await?,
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
                    self.read_bytes += length;
                }
                Err(error) if matches!(error.kind, ErrorKind::Header(_)) => {
                    let advice = "The header row must be the first line. --skip-column NAME leaves \
                                  a column out.";
                    return self.writer.refuse(format!("{error}\n{advice}")).await;
                }
                Err(error) => return self.writer.refuse(error).await,
            }
        }
    }

    async fn accept(
        &mut self,
        mut record: headwater_import::Record,
        importer: &Importer,
        pass: Pass,
    ) -> Result<(), Failure> {
        self.partitions.add(&record);
        if pass == Pass::Write && !self.has_checked_topic {
            self.check_topic().await?;
            if let Some(PartitionFit::Missing(_)) = self.fit().await? {
                eprintln!(
                    "The exported topic has more partitions, so nothing is written before the \
                     input ends."
                );
                self.held = Some(Vec::new());
            }
        } else if self.held.is_some() {
            self.check_partitions().await?;
        }

        if let Some(translator) = &mut self.translator {
            let outcome = translator.translate(&mut record, importer.schemas()).await;
            if pass != Pass::Check {
                translator.take_notices().iter().for_each(|it| eprintln!("Warning: {it}"));
            }
            if let Err(error) = outcome {
                let advice = "--keep-schema-ids imports the bytes as they are.";
                return self.writer.refuse(format!("{error}\n{advice}")).await;
            }
        }

        if pass == Pass::Write {
            self.oldest_ms = self.oldest_ms.into_iter().chain(record.timestamp).min();
            let (line, record) = (record.line, self.to_produce(record));
            match &mut self.held {
                Some(held) => held.push((line, record)),
                None => self.writer.send(line, record).await?,
            }
        }
        Ok(())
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
        let topic = self.arguments.topic.name();
        self.has_checked_topic = true;

        if self.options.format == Some(Format::Export) && self.writer.is_topic_missing().await? {
            let count = self.partitions.declared_count().filter(|_| self.keeps_partitions());
            if let Some(count) = count
                && self.writer.create_topic(count).await?
            {
                eprintln!("Created topic {topic} with {count} partitions, as in the export.");
            }

            eprintln!(
                "Warning: an export has no topic settings, so the new topic {topic} gets the \
                 default retention. If the exported topic is compacted or keeps its records \
                 longer, set that with `headwater topics config`."
            );
        }

        self.check_partitions().await
    }

    async fn check_partitions(&mut self) -> Result<(), Failure> {
        let Some(PartitionFit::Missing(partition)) = self.fit().await? else { return Ok(()) };
        let is_too_long = self.held.is_some() && self.read_bytes > MAX_HELD_BYTES;
        if !is_too_long && self.partitions.fits_fewer(self.writer.partition_count(0).await?) {
            return Ok(());
        }

        let topic = self.arguments.topic.name();
        let advice =
            if is_too_long { " A file of any size is accepted if its records fit." } else { "" };
        let problem = format!(
            "The topic {topic} has no partition {partition}, which the exported topic has. \
             --repartition chooses partitions by key.{advice}"
        );
        self.writer.refuse(problem).await
    }

    async fn finish(mut self) -> Result<(), Failure> {
        for (line, record) in self.held.take().unwrap_or_default() {
            self.writer.send(line, record).await?;
        }
        self.writer.flush().await?;

        let origin = match self.fit().await? {
            Some(PartitionFit::KeysMove(count)) => Some(format!("As their topic had only {count}")),
            Some(PartitionFit::KeysMayMove) => Some("If their topic had fewer".to_owned()),
            _ => None,
        };
        if let Some(origin) = origin {
            eprintln!(
                "Warning: the records have kept their partitions. {origin}, later records with the \
                 same keys go to other partitions. --repartition chooses partitions by key."
            );
        }

        match self.oldest_ms.filter(|_| !self.arguments.schema.new_timestamps) {
            Some(oldest_ms) => self.writer.check_retention(oldest_ms).await,
            None => Ok(()),
        }
    }

    fn to_produce(&self, mut imported: headwater_import::Record) -> Record {
        let arguments = self.arguments;
        imported.headers.extend_from_slice(&arguments.headers);
        Record {
            topic: arguments.topic.name().to_owned(),
            partition: arguments
                .partition
                .or(imported.partition.filter(|_| self.keeps_partitions())),
            timestamp: imported.timestamp.filter(|_| !arguments.schema.new_timestamps),
            key: imported.key,
            value: imported.value,
            headers: imported.headers,
        }
    }
}
