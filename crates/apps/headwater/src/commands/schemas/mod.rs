//! `headwater schemas`: lists, shows, compares, checks, registers and deletes schemas, in any
//! Confluent-compatible registry.

mod text;

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;

use headwater_serdes::{
    Error, RegistryClient, ResolvedSchema, SchemaId, SchemaText, SubjectVersion, Version, block_on,
};
use headwater_tools::table::{Screen, Table};
use serde_json::{Value, json};

use super::arguments::refuse_name_before_verb;
use super::outcomes;
use crate::failure::Failure;
use crate::remote::ownership::{ForceOption, require_free_subjects};
use crate::remote::registry::RegistryOption;
use crate::remote::servers::ServerOption;
use crate::schema_file::SchemaFileOptions;
use crate::terminal::OutputFormat;

/// The exit code of a compatibility check whose result is unknown.
const NO_VERDICT: u8 = 2;

/// Arguments of `schemas`.
#[derive(Debug, clap::Args)]
#[command(mut_arg("registry", |registry| registry.alias("url")))]
pub struct SchemasArguments {
    #[command(flatten)]
    pub registry: RegistryOption,
    #[command(flatten)]
    pub server: ServerOption,
    /// The output format.
    #[arg(long, global = true, value_enum, default_value_t = OutputFormat::Text)]
    pub format: OutputFormat,
    /// Print the latest schema of this subject.
    pub subject: Option<String>,
    /// Without one, the subjects are listed.
    #[command(subcommand)]
    pub command: Option<SchemasCommand>,
}

#[derive(Debug, clap::Subcommand)]
pub enum SchemasCommand {
    /// List the subjects with their latest versions.
    List {
        /// Only the subjects that start with this.
        prefix: Option<String>,
    },
    /// Print a schema. Its version, id and references go to standard error.
    #[command(visible_alias = "describe")]
    Show {
        #[arg(required_unless_present = "id")]
        subject: Option<String>,
        /// Without it, the latest.
        #[arg(id = "number", value_name = "VERSION")]
        version: Option<i32>,
        /// The schema with this id.
        #[arg(long, conflicts_with = "subject")]
        id: Option<i32>,
    },
    /// Show what differs between two schemas, and which can read the records of the other.
    Diff {
        subject: String,
        /// Versions or files. Without any, the last two versions; one version is compared with the
        /// latest, and the latest with one file.
        #[arg(value_name = "VERSION|FILE", num_args = 0..=2)]
        sides: Vec<String>,
        #[command(flatten)]
        options: SchemaFileOptions,
    },
    /// Check whether a file could be registered. The exit code is 0 if so, 1 if not, and 2 if that
    /// is unknown.
    #[command(long_flag = "check")]
    Check(Registration),
    /// Register a file as the next version of a subject, unless the subject has it.
    #[command(visible_alias = "create")]
    Register {
        #[command(flatten)]
        registration: Registration,
        /// Register nothing: the same as `schemas check`.
        #[arg(long)]
        check: bool,
    },
    /// Delete subjects. Records that have their ids stay readable.
    Delete {
        #[arg(required = true)]
        subjects: Vec<String>,
        /// Remove subjects that were deleted before. Records that have their ids may become
        /// unreadable.
        #[arg(long)]
        permanent: bool,
        #[command(flatten)]
        force: ForceOption,
    },
}

#[derive(Debug, clap::Args)]
pub struct Registration {
    /// The subject; that of a topic's values is TOPIC-value.
    subject: String,
    /// An Avro, JSON Schema or Protobuf schema.
    file: PathBuf,
    /// Use the schema's normal form.
    #[arg(long)]
    normalize: bool,
    #[command(flatten)]
    options: SchemaFileOptions,
}

/// A result as text and as JSON.
type Report = (String, Value);

pub fn run(arguments: &SchemasArguments) -> Result<ExitCode, Failure> {
    refuse_name_before_verb(arguments.subject.as_ref(), arguments.command.is_some())?;

    let registry = arguments.registry.require(&arguments.server);
    let (text, json) = match &arguments.command {
        Some(SchemasCommand::Delete { subjects, permanent, force }) => {
            let registry = registry?;
            require_free_subjects(&arguments.registry, &arguments.server, subjects, force)?;

            let delete = |subject| {
                block_on(registry.delete_subject(subject, *permanent))
                    .map(drop)
                    .map_err(Failure::from)
            };
            return outcomes::report(
                "Deleted",
                "subject",
                arguments.format,
                subjects.iter().map(|it| (it.clone(), delete(it))),
            );
        }
        None if arguments.subject.is_some() => {
            show(&registry?, arguments.subject.as_deref(), None, None)?
        }
        None => list(&registry?, "")?,
        Some(SchemasCommand::List { prefix }) => {
            list(&registry?, prefix.as_deref().unwrap_or_default())?
        }
        Some(SchemasCommand::Show { subject, version, id }) => {
            show(&registry?, subject.as_deref(), *version, *id)?
        }
        Some(SchemasCommand::Diff { subject, sides, options }) => {
            diff(&registry?, subject, sides, options)?
        }
        Some(SchemasCommand::Register { registration, check: false }) => {
            registration.register(&registry?)?
        }
        Some(
            SchemasCommand::Register { registration, check: true }
            | SchemasCommand::Check(registration),
        ) => match registry.and_then(|registry| registration.check(&registry)) {
            Ok((exit_code, (text, json))) => {
                return arguments.format.print(&text, &json).map(|()| exit_code);
            }
            Err(failure) => {
                eprintln!("{failure}");
                return Ok(ExitCode::from(NO_VERDICT));
            }
        },
    };

    arguments.format.print(&text, &json)?;
    Ok(ExitCode::SUCCESS)
}

fn version_json(it: &SubjectVersion) -> Value {
    json!({
        "subject": it.subject,
        "version": it.version,
        "id": it.registration.id,
        "schemaType": it.schema.format.as_str()
    })
}

fn list(registry: &RegistryClient, prefix: &str) -> Result<Report, Failure> {
    let versions = block_on(registry.latest_versions(prefix))?;
    let json = versions.iter().map(version_json).collect();
    if versions.is_empty() {
        return Ok(("There are no subjects.\n".to_owned(), json));
    }
    let mut table = Table::new(&["SUBJECT", "VERSION", "ID", "TYPE"]);
    for it in versions {
        table.row([
            it.subject,
            it.version.to_string(),
            it.registration.id.to_string(),
            it.schema.format.as_str().to_owned(),
        ]);
    }
    Ok((table.render(Screen::of_process()), json))
}

fn show(
    registry: &RegistryClient,
    subject: Option<&str>,
    version: Option<i32>,
    id: Option<i32>,
) -> Result<Report, Failure> {
    let (mut json, schema) = if let Some(id) = id {
        (json!({ "id": id }), block_on(registry.schema(SchemaId::Id(id)))?.source().clone())
    } else {
        let subject = subject.unwrap_or_default();
        let found =
            block_on(registry.version(subject, version.map_or(Version::Latest, Version::Number)))?;
        let versions: Vec<_> =
            block_on(registry.versions(subject))?.iter().map(i32::to_string).collect();
        let level = block_on(registry.compatibility_level(subject)).ok().flatten();
        eprintln!(
            "Version {} of {subject}: id {}, {}. Versions: {}.{}",
            found.version,
            found.registration.id,
            found.schema.format.as_str(),
            versions.join(", "),
            level.map(|level| format!(" Compatibility: {level}.")).unwrap_or_default()
        );
        (version_json(&found), found.schema)
    };

    for reference in &schema.references {
        eprintln!("Reference: {}={}@{}", reference.name, reference.subject, reference.version);
    }

    json["schemaType"] = schema.format.as_str().into();
    json["references"] = json!(schema.references);
    json["schema"] = schema.text.as_str().into();
    Ok((text::pretty(schema.format, &schema.text), json))
}

fn diff(
    registry: &RegistryClient,
    subject: &str,
    sides: &[String],
    options: &SchemaFileOptions,
) -> Result<Report, Failure> {
    let is_version = |side: &str| side == "latest" || side.parse::<i32>().is_ok();
    let sides = match sides {
        [] => match block_on(registry.versions(subject))?[..] {
            [.., old, new] => [old.to_string(), new.to_string()],
            _ => {
                return Err(Failure(format!(
                    "{subject} has one version. Name a file to compare it with."
                )));
            }
        },
        [old] if is_version(old) => [old.clone(), "latest".to_owned()],
        [new] => ["latest".to_owned(), new.clone()],
        [old, new, ..] => [old.clone(), new.clone()],
    };

    let load = |side: &str| -> Result<(String, Arc<ResolvedSchema>), Failure> {
        let (name, owner, schema) = if is_version(side) {
            let found = block_on(
                registry.version(subject, side.parse().map_or(Version::Latest, Version::Number)),
            )?;
            (format!("{subject} version {}", found.version), found.subject, found.schema)
        } else {
            (
                side.to_owned(),
                subject.to_owned(),
                block_on(options.read(Path::new(side), registry))?,
            )
        };
        let schema = block_on(registry.resolve_in(&owner, schema))
            .map_err(|error| Failure::about(&name, error))?;
        Ok((name, schema))
    };
    let ((old_name, old), (new_name, new)) = (load(&sides[0])?, load(&sides[1])?);

    let lines = |schema: &ResolvedSchema| {
        let references = schema
            .source()
            .references
            .iter()
            .map(|it| format!("Reference: {}={}@{}\n", it.name, it.subject, it.version));
        text::pretty(schema.format(), schema.parsed().canonical()) + &references.collect::<String>()
    };
    let changes = text::diff(&lines(&old), &lines(&new));
    let mut json = json!({
        "old": old_name,
        "new": new_name,
        "diff": changes,
        "backwardProblems": [],
        "forwardProblems": []
    });
    if changes.is_empty() {
        return Ok((format!("{old_name} and {new_name} are the same.\n"), json));
    }

    let mut out = format!("--- {old_name}\n+++ {new_name}\n{changes}");
    for (direction, (reader, reader_role), (writer, writer_role)) in
        [("Backward", (&new, "new"), (&old, "old")), ("Forward", (&old, "old"), (&new, "new"))]
    {
        let reasons = reader.parsed().incompatibilities(writer.parsed());
        let verdict = if reasons.is_empty() { "can" } else { "cannot" };
        out += &format!(
            "{direction}: the {reader_role} schema {verdict} read records of the {writer_role} \
             one.\n"
        );
        let problems = text::reasons(
            &reasons.iter().map(|it| it.message(reader_role, writer_role)).collect::<Vec<_>>(),
        );
        json[format!("{}Problems", direction.to_lowercase())] = problem_list(&problems);
        out += &problems;
    }

    Ok((out, json))
}

/// Converts the bulleted list of incompatibilities from [`text::reasons`] to a JSON array.
fn problem_list(text: &str) -> Value {
    text.lines().filter_map(|line| line.strip_prefix("- ")).collect()
}

impl Registration {
    /// Reads the schema file. Warns about schema keywords that the registry accepts but that record
    /// validation cannot evaluate.
    fn read(&self, registry: &RegistryClient) -> Result<SchemaText, Failure> {
        let schema = block_on(self.options.read(&self.file, registry))?;
        // Ignore schema parse errors here, because the registry reports them.
        if let Ok(resolved) = block_on(registry.resolve_in(&self.subject, schema.clone()))
            && let Ok(codec) = resolved.codec()
        {
            for reason in codec.unusable_keywords() {
                eprintln!(
                    "Warning: {reason}. Validation refuses every record that reaches this keyword."
                );
            }
        }
        Ok(schema)
    }

    fn check(&self, registry: &RegistryClient) -> Result<(ExitCode, Report), Failure> {
        let refusal = self.refusal(registry, &self.read(registry)?)?;
        let problems = problem_list(refusal.as_deref().unwrap_or_default());
        let json =
            json!({ "subject": self.subject, "accepted": refusal.is_none(), "problems": problems });
        let exit_code = if refusal.is_none() { ExitCode::SUCCESS } else { ExitCode::FAILURE };
        let text = refusal.unwrap_or_else(|| {
            format!("{} can be registered under {}.\n", self.file.display(), self.subject)
        });
        Ok((exit_code, (text, json)))
    }

    fn refusal(
        &self,
        registry: &RegistryClient,
        schema: &SchemaText,
    ) -> Result<Option<String>, Failure> {
        // Skip the compatibility check for an already registered schema: the registry accepts it
        // again even if it is incompatible with later versions.
        if block_on(registry.lookup(&self.subject, schema, self.normalize)).is_ok() {
            return Ok(None);
        }
        let messages = match block_on(registry.check(&self.subject, schema, self.normalize)) {
            Err(Error::Refused { status: 422, message, .. }) => vec![message],
            outcome => outcome?,
        };
        let heading =
            format!("{} cannot be registered under {}:", self.file.display(), self.subject);
        Ok((!messages.is_empty()).then(|| format!("{heading}\n{}", text::reasons(&messages))))
    }

    fn register(&self, registry: &RegistryClient) -> Result<Report, Failure> {
        let schema = self.read(registry)?;
        match block_on(registry.register(&self.subject, &schema, self.normalize)) {
            Ok(registration) => {
                let version = block_on(registry.lookup(&self.subject, &schema, self.normalize))
                    .ok()
                    .map(|it| it.version);
                let json =
                    json!({ "subject": self.subject, "version": version, "id": registration.id });
                let version = version
                    .map_or_else(|| "a version".to_owned(), |number| format!("version {number}"));
                let text = format!(
                    "{} is {version} of {}, with id {}.\n",
                    self.file.display(),
                    self.subject,
                    registration.id
                );
                Ok((text, json))
            }
            Err(error) if error.is_incompatible() => Err(Failure(
                self.refusal(registry, &schema)?
                    .map_or_else(|| error.to_string(), |it| it.trim_end().to_owned()),
            )),
            Err(error) => Err(Failure::about(self.file.display(), error)),
        }
    }
}
