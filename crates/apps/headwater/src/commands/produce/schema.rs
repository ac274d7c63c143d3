//! `produce --schema` and `--input-format`: converts these arguments to record import options, and
//! resolves the schemas that they name.

use std::path::Path;

use headwater_import::{
    CellTypes, DecimalSeparator, Format, HexCells, KeySource, Options, RegisteredSchema,
};
use headwater_serdes::{Part, SchemaId, Version, topic_subject};

use super::ProduceArguments;
use crate::failure::Failure;
use crate::schema_file::{SchemaFileOptions, has_schema_extension};

const HEADING: &str = "Schemas and files";

/// Arguments of `produce` about schemas and structured input.
#[derive(Debug, Default, clap::Args)]
#[command(next_help_heading = HEADING)]
#[command(
    group(
        clap::ArgGroup::new("structured")
            .args(["schema", "key_schema", "input_format", "infer_types"])
            .multiple(true)
    )
)]
pub struct SchemaArguments {
    /// Encode the values by a schema: a file, which is registered under TOPIC-value, or the latest
    /// version of a subject. The input is JSON, or CSV with a header row.
    #[arg(long, value_name = "FILE|SUBJECT")]
    pub schema: Option<String>,
    /// Encode the keys by a schema. A file is registered under TOPIC-key.
    #[arg(long, value_name = "FILE|SUBJECT")]
    pub key_schema: Option<String>,
    /// The format of the input. With --schema, the first line decides between JSON and CSV.
    #[arg(long, value_enum, ignore_case = true, value_name = "FORMAT")]
    pub input_format: Option<InputFormat>,
    /// The CSV column or JSON member that is the key.
    #[arg(
        long,
        visible_alias = "key-field",
        requires = "structured",
        conflicts_with = "key_separator",
        value_name = "NAME"
    )]
    pub key_column: Option<String>,
    /// Read CSV, and write columns of numbers and booleans as such. Codes such as 007 stay text.
    #[arg(long, conflicts_with_all = ["schema", "key_separator"])]
    pub infer_types: bool,
    /// With --infer-types: keep this column as text. Can be repeated.
    #[arg(long, requires = "infer_types", value_name = "NAME")]
    pub text_column: Vec<String>,
    /// Leave a CSV column out of the value. Can be repeated.
    #[arg(long, requires = "structured", value_name = "NAME")]
    pub skip_column: Vec<String>,
    /// Skip this many lines at the start, such as a title above the header row.
    #[arg(long, requires = "structured", value_name = "COUNT")]
    pub skip_lines: Option<u64>,
    /// The decimal separator of the numbers in CSV. The other sign may then separate thousands.
    #[arg(long, value_enum, requires = "structured", value_name = "SIGN")]
    pub decimal_separator: Option<Sign>,
    /// The text of an unquoted cell that means null, such as NULL.
    #[arg(long, requires = "structured", value_name = "TEXT")]
    pub null_text: Option<String>,
    /// How a cell such as 0x41FF is read into a value's field of bytes. Default: bytes.
    #[arg(long, value_enum, requires = "schema", value_name = "READING")]
    pub hex_cells: Option<HexReading>,
    /// For an export: keep the schema ids, whatever they mean in this cluster's registry.
    #[arg(long, requires = "input_format")]
    pub keep_schema_ids: bool,
    /// For an export: choose partitions by the keys instead of keeping them.
    #[arg(long, requires = "input_format")]
    pub repartition: bool,
    /// For an export: use the current time instead of the records' timestamps.
    #[arg(long, requires = "input_format")]
    pub new_timestamps: bool,
    /// For an export: also import records that the topic's retention will delete at once.
    #[arg(long, requires = "input_format")]
    pub allow_expired: bool,
    /// The message of a Protobuf schema. Without it, the first.
    #[arg(long, requires = "schema", value_name = "NAME")]
    pub message: Option<String>,
    #[command(flatten)]
    pub file: SchemaFileOptions,
}

impl SchemaArguments {
    /// Whether the input has whole records, with their keys and partitions.
    pub fn restores_records(&self) -> bool {
        matches!(self.input_format, Some(InputFormat::Export | InputFormat::Kcat))
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum InputFormat {
    /// JSON Lines, or with --schema also an array.
    Json,
    /// A JSON array, each element of which is a record.
    JsonArray,
    /// Avro's JSON encoding, as kafka-avro-console-consumer prints it.
    AvroJson,
    /// With a header row.
    Csv,
    /// Tab-separated text with backslash escapes and a header row, from PostgreSQL's COPY or
    /// `mysql --batch`.
    DatabaseText,
    /// The output of `consume --export`, or a JSON Lines download of the console.
    Export,
    /// The output of `kcat -J`.
    Kcat,
}

#[derive(Clone, Copy, Debug, clap::ValueEnum)]
pub enum Sign {
    #[value(alias = ".")]
    Point,
    #[value(alias = ",")]
    Comma,
}

#[derive(Clone, Copy, Debug, clap::ValueEnum)]
pub enum HexReading {
    Bytes,
    Text,
}

/// How the input of `produce` is parsed and encoded. Returns `None` if no input format or schema is
/// given, in which case each line is sent unchanged.
pub async fn import_options(arguments: &ProduceArguments) -> Result<Option<Options>, Failure> {
    let given = &arguments.schema;
    let format = match given.input_format {
        Some(InputFormat::Json) => Some(Format::Json),
        Some(InputFormat::AvroJson) if given.schema.is_none() && given.key_schema.is_none() => {
            return Err(Failure("--input-format avro-json needs --schema.".to_owned()));
        }
        Some(InputFormat::AvroJson) => Some(Format::AvroJson),
        Some(InputFormat::DatabaseText) => Some(Format::Escaped),
        Some(InputFormat::Csv) => Some(Format::Csv),
        Some(InputFormat::Export) => Some(Format::Export),
        Some(InputFormat::JsonArray) => Some(Format::JsonArray),
        Some(InputFormat::Kcat) => Some(Format::Kcat),
        None if given.infer_types => Some(Format::Csv),
        None if given.schema.is_none() && given.key_schema.is_none() => return Ok(None),
        None if given.schema.is_none() && arguments.key.is_some() => Some(Format::Lines),
        None => None,
    };
    refuse_unused_flags(arguments, format)?;

    // The marker need not be JSON, so each line is one value.
    let has_marked_lines =
        arguments.null_marker.is_some() && matches!(format, None | Some(Format::Json));
    let format = if has_marked_lines { Some(Format::Lines) } else { format };

    let separator =
        arguments.key_separator.clone().filter(|it| !it.is_empty()).map(KeySource::Separator);
    if separator.is_some() && matches!(format, Some(Format::Csv | Format::Escaped | Format::Export))
    {
        eprintln!("Warning: --key-separator has no effect on this input format.");
    }
    let key = separator.or(given.key_column.clone().map(KeySource::Field));
    if given.key_schema.is_some()
        && key.is_none()
        && arguments.key.is_none()
        && format != Some(Format::Export)
    {
        return Err(Failure(
            "--key-schema needs keys: add --key, --key-separator or --key-column.".to_owned(),
        ));
    }

    Ok(Some(Options {
        format,
        charset: arguments.charset.unwrap_or_default(),
        skipped_lines: given.skip_lines.unwrap_or_default(),
        key,
        key_schema: match &given.key_schema {
            Some(name) => Some(open(arguments, Part::Key, name).await?),
            None => None,
        },
        value_schema: match &given.schema {
            Some(name) => Some(open(arguments, Part::Value, name).await?),
            None => None,
        },
        skipped_columns: given.skip_column.clone(),
        decimal_separator: given.decimal_separator.map(|sign| match sign {
            Sign::Point => DecimalSeparator::Point,
            Sign::Comma => DecimalSeparator::Comma,
        }),
        cell_types: match given.infer_types {
            true => CellTypes::Infer { text_columns: given.text_column.clone() },
            false => CellTypes::Strings,
        },
        null_marker: arguments.null_marker.clone(),
        null_text: given.null_text.clone(),
        hex_cells: match given.hex_cells {
            None => HexCells::AssumedBytes,
            Some(HexReading::Bytes) => HexCells::Bytes,
            Some(HexReading::Text) => HexCells::Text,
        },
    }))
}

fn refuse_unused_flags(
    arguments: &ProduceArguments,
    format: Option<Format>,
) -> Result<(), Failure> {
    let given = &arguments.schema;
    let is_table = matches!(format, Some(Format::Csv | Format::Escaped));
    let is_kcat = format == Some(Format::Kcat);

    let flags = [
        ("--infer-types", given.infer_types && !is_table),
        (
            "--null-marker",
            arguments.null_marker.is_some() && (is_table || given.restores_records()),
        ),
        ("--schema", given.schema.is_some() && is_kcat),
        ("--charset", arguments.charset.is_some() && is_kcat),
        (
            "--key-separator",
            arguments.key_separator.is_some() && (is_kcat || format == Some(Format::JsonArray)),
        ),
    ];
    match flags.into_iter().find(|(_, is_unused)| *is_unused) {
        Some((flag, _)) => Err(Failure(format!("{flag} does not apply to this input format."))),
        None => Ok(()),
    }
}

/// Resolves `name` to a registered schema: the latest version of that subject, or a schema file,
/// which is then registered. The options `--message`, `--schema-type` and `--reference` apply only
/// to the value's schema.
async fn open(
    arguments: &ProduceArguments,
    part: Part,
    name: &str,
) -> Result<RegisteredSchema, Failure> {
    let registry = arguments.registry.require(&arguments.server)?;
    let own_subject = topic_subject(arguments.topic.name(), part);
    let options = if part == Part::Value { &arguments.schema } else { &SchemaArguments::default() };
    let about = |error| Failure::about(name, error);
    let file = Path::new(name);

    let latest =
        if file.is_file() { None } else { Some(registry.version(name, Version::Latest).await) };
    let (subject, text, registration) = match latest {
        Some(Ok(latest)) => (latest.subject, latest.schema, Some(latest.registration)),
        Some(Err(error)) if !error.is_not_found() => return Err(error.into()),
        Some(Err(_)) if !file.exists() && !has_schema_extension(file) => {
            return Err(Failure(format!(
                "{name} is neither a file nor a subject. `headwater schemas` lists the subjects."
            )));
        }
        _ => (own_subject.clone(), options.file.read(file, &registry).await?, None),
    };
    let schema = registry.resolve_in(&subject, text).await.map_err(about)?;
    let mut codec = schema.codec().map_err(about)?.clone();
    if let Some(message) = &options.message {
        codec = codec.with_message(message).map_err(|error| Failure::about(name, error))?;
    }

    let id = SchemaId::Id(match registration {
        Some(registration) => registration.id,
        None => registry.register(&subject, schema.source(), false).await.map_err(about)?.id,
    });

    if subject != own_subject
        && registry
            .schema_in(&own_subject, id)
            .await
            .map_or_else(|error| error.is_not_found(), |found| !found.is_same(&schema))
    {
        eprintln!(
            "Warning: readers look up schema id {id} by the subject {own_subject}, and find it in \
             another context than that of {subject}, or not at all."
        );
    }
    Ok(RegisteredSchema::new(id, codec).with_avro_type(schema.parsed().avro_type()))
}
