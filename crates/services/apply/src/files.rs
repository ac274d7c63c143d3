//! Reads a definition from a directory and those below it.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::fs::{self, File};
use std::io::Read as _;
use std::os::unix::fs::FileTypeExt as _;
use std::path::{Path, PathBuf};

use headwater_definition::{
    Connector, ConnectorState, Definition, Place, Problem, SchemaSource, Script, Setting,
};
use serde::Deserialize;

use crate::{Conventions, Error, Result};

const MAX_FILE_BYTES: u64 = 32 << 20;
const MAX_FILES: usize = 100_000;
/// The directory whose `.json` and `.properties` files are connectors.
const CONNECTORS: &str = "connectors";

/// The body of `POST /connectors`.
#[derive(Deserialize)]
struct ConnectorFile {
    name: String,
    config: BTreeMap<String, String>,
    initial_state: Option<String>,
}

/// Reads all files below `root`, or that one file. The error has the problems of all of them.
pub fn load(root: &Path, conventions: &Conventions) -> Result<Definition> {
    let mut files = Vec::new();
    collect(root, None, &mut BTreeSet::new(), &mut files)?;

    let mut definition = Definition::default();
    let mut errors = Vec::new();
    let mut unread = Vec::new();
    for file in &files {
        // A root named `connectors` counts, and its parents do not.
        let below = file.strip_prefix(root.parent().unwrap_or(root)).unwrap_or(file);
        let is_connector =
            file == root || below.iter().any(|part| part.eq_ignore_ascii_case(CONNECTORS));

        match add_file(&mut definition, file, is_connector, conventions) {
            Ok(true) => {}
            Ok(false) => unread.push(file),
            Err(error) => errors.push(error),
        }
    }

    let schema_files = read_schemas(&mut definition, &mut errors);
    errors.extend(definition.subjects_in_order().err().map(Error::from));
    if !errors.is_empty() {
        return Err(Error::Refused(Vec::from_iter(errors.iter().map(Error::to_string)).join("\n")));
    }

    remove_files(&mut unread, schema_files);
    definition.notes.extend(unread.into_iter().filter_map(|file| note_unread(file)));
    if definition.is_empty() {
        let mut problems = definition.notes;
        problems.push(place_of(root).problem("Nothing is declared here."));
        return Err(Error::Problems(problems));
    }
    Ok(definition)
}

/// Removes the files to which `others` lead. Most have the same path there, which is not resolved.
fn remove_files(files: &mut Vec<&PathBuf>, mut others: BTreeSet<OsString>) {
    files.retain(|file| !others.remove(file.as_os_str()));
    let others = BTreeSet::from_iter(others.iter().filter_map(|it| fs::canonicalize(it).ok()));
    files.retain(|file| !file.canonicalize().is_ok_and(|it| others.contains(&it)));
}

fn place_of(file: &Path) -> Place {
    Place::of_file(&file.to_string_lossy())
}

fn extension(file: &Path) -> String {
    file.extension().unwrap_or_default().to_string_lossy().to_ascii_lowercase()
}

/// Lists the files in the order of their paths. Hidden entries are skipped, such as `.git` and the
/// copies in a mounted ConfigMap. Links are followed, and nothing is listed twice. `real` is the
/// resolved path, if it is known.
fn collect(
    path: &Path,
    real: Option<PathBuf>,
    seen: &mut BTreeSet<OsString>,
    files: &mut Vec<PathBuf>,
) -> Result<()> {
    let real = real.map_or_else(|| path.canonicalize(), Ok).map_err(Error::of_file(path))?;
    if !seen.insert(real.clone().into_os_string()) {
        return Ok(());
    }
    if seen.len() > MAX_FILES {
        return Err(place_of(path).problem(format!("There are over {MAX_FILES} files.")).into());
    }
    if !path.is_dir() {
        files.push(path.to_owned());
        return Ok(());
    }

    let entries = fs::read_dir(path).and_then(Iterator::collect::<std::io::Result<Vec<_>>>);
    let named =
        |it: &fs::DirEntry| (it.file_name(), it.file_type().is_ok_and(|it| !it.is_symlink()));
    let mut names = Vec::from_iter(entries.map_err(Error::of_file(path))?.iter().map(named));
    names.retain(|(name, _)| !name.as_encoded_bytes().starts_with(b"."));
    names.sort();
    names.iter().try_for_each(|(name, is_real)| {
        collect(&path.join(name), is_real.then(|| real.join(name)), seen, files)
    })
}

pub(crate) fn read_text(file: &Path) -> Result<String> {
    // Opening a pipe waits for a writer without end, and some files are read twice.
    if fs::metadata(file).is_ok_and(|it| it.file_type().is_fifo()) {
        return Err(place_of(file).problem("This is a pipe. Save its content as a file.").into());
    }

    let mut bytes = Vec::new();
    let read = File::open(file).and_then(|it| it.take(MAX_FILE_BYTES + 1).read_to_end(&mut bytes));
    if read.map_err(Error::of_file(file))? as u64 > MAX_FILE_BYTES {
        let message = format!("A file may have at most {} MiB.", MAX_FILE_BYTES >> 20);
        return Err(place_of(file).problem(message).into());
    }

    let text = headwater_text::decode(&bytes);
    text.map_err(|error| place_of(file).problem(format!("Cannot read the file: {error}.")).into())
}

/// Returns false for a file that declares nothing.
fn add_file(
    definition: &mut Definition,
    file: &Path,
    is_connector: bool,
    conventions: &Conventions,
) -> Result<bool> {
    let place = place_of(file);

    match &*extension(file) {
        kind @ ("yaml" | "yml" | "sql") => {
            let text = read_text(file)?;

            if text.trim().is_empty() {
                definition.notes.push(place.problem("The file is empty."));
            } else if kind == "sql" {
                // The service counts lines by their line feeds.
                let text = if text.contains('\n') { text } else { text.replace('\r', "\n") };
                definition.scripts.push(Script { place, text });
            } else {
                Error::if_any(definition.add_yaml(&place.file, &text))?;
            }
        }
        "json" if let Some(text) = read_manifest(file)? => {
            Error::if_any(definition.add_yaml(&place.file, &text))?;
        }
        "json" | "properties" if is_connector => {
            let (name, connector) = read_connector(file, conventions)?;
            definition.add_connector(name, connector)?;
        }
        _ => return Ok(false),
    }
    Ok(true)
}

/// The text of a JSON file, if it is a Kubernetes resource.
fn read_manifest(file: &Path) -> Result<Option<String>> {
    let text = read_text(file)?;
    let json: serde_json::Value = match serde_json::from_str(&text) {
        Err(error) if text.contains("\"apiVersion\"") => {
            let message = format!("The file is not valid JSON: {error}.");
            return Err(place_of(file).at(error.line()).problem(message).into());
        }
        outcome => outcome.unwrap_or_default(),
    };

    let first = json.get(0).unwrap_or(&json);
    Ok((first["apiVersion"].is_string() && first["kind"].is_string()).then_some(text))
}

fn read_connector(file: &Path, conventions: &Conventions) -> Result<(String, Connector)> {
    let place = place_of(file);
    let text = read_text(file)?;
    let ConnectorFile { name, config, initial_state } =
        serde_json::from_str(&(conventions.read_connector)(file)?)
            .map_err(|_| place.problem("The file is no connector."))?;
    if !config.contains_key("connector.class") {
        return Err(place.problem("connector.class is not set.").into());
    } else if name.is_empty() {
        return Err(place.problem("The connector's name is empty.").into());
    } else if let Some(field) = field_beside_config(&text) {
        let message = format!("The field {field} is unknown here. Settings belong into config.");
        return Err(place.at(line_of(&text, &field)).problem(message).into());
    }

    let settings = config.into_iter().map(|(name, value)| {
        let line = line_of(&text, &name);
        (name, Setting { value, line })
    });
    let is_initial =
        |name: &str| initial_state.as_ref().is_some_and(|it| it.eq_ignore_ascii_case(name));
    let state = ConnectorState::ALL.into_iter().find(|(name, _)| is_initial(name));
    let state = state.map_or(ConnectorState::Running, |(_, state)| state);
    Ok((name, Connector { place, settings: settings.collect(), state, keeps_state: false }))
}

/// A field of a connector's JSON that a worker would ignore. Its own responses have the last two.
fn field_beside_config(text: &str) -> Option<String> {
    const FIELDS: [&str; 5] = ["name", "config", "initial_state", "tasks", "type"];

    let json: serde_json::Value = serde_json::from_str(text).ok()?;
    let fields = json.as_object().filter(|_| json["config"].is_object())?;
    fields.keys().find(|name| !FIELDS.contains(&name.as_str())).cloned()
}

/// The line on which a connector's file has a setting, or 0 if it is spelled with escapes.
fn line_of(text: &str, setting: &str) -> usize {
    let quoted = format!("\"{setting}\"");
    let has_setting = |line: &str| {
        let rest = line.trim_start().strip_prefix(setting);
        line.contains(&quoted) || rest.is_some_and(|rest| rest.starts_with(['=', ':', ' ', '\t']))
    };
    text.lines().position(has_setting).map_or(0, |index| index + 1)
}

/// Replaces each subject's `schemaFile` with its text, and returns those files.
fn read_schemas(definition: &mut Definition, errors: &mut Vec<Error>) -> BTreeSet<OsString> {
    let mut files = BTreeSet::new();

    for subject in definition.subjects.values_mut() {
        let Some(SchemaSource::File(relative)) = &subject.schema else { continue };
        let file = Path::new(&*subject.place.file).with_file_name(relative);

        match read_text(&file) {
            Ok(text) => subject.schema = Some(SchemaSource::Text(text.replace("\r\n", "\n"))),
            Err(error) => errors.push(subject.place.problem(error.to_string()).into()),
        }
        files.insert(file.into_os_string());
    }
    files
}

/// A note for a file that its author may have expected to be applied.
fn note_unread(file: &Path) -> Option<Problem> {
    let name = file.file_name()?.to_string_lossy().to_ascii_lowercase();

    let reason = match &*extension(file) {
        "json" | "properties" => "it is neither in a directory connectors, nor a schemaFile",
        "avsc" | "proto" => "no Subject has it as its schemaFile",
        "ksql" => "its name does not end with .sql",
        _ if [".yaml.", ".yml.", ".sql."].iter().any(|it| name.contains(it)) => {
            "its name does not end with .yaml, .yml or .sql"
        }
        _ => return None,
    };
    Some(place_of(file).problem(format!("Skipped the file, because {reason}.")))
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;

    use super::*;

    #[test]
    fn a_file_is_the_same_under_each_of_its_paths() {
        let directory = headwater_testkit::TempDir::new("definition");
        let at = |name: &str| directory.join(name);
        fs::create_dir_all(at("real/sub")).unwrap();
        for name in ["real/b", "real/sub/c", "real/sub/d", "real/sub/e"] {
            fs::write(at(name), "").unwrap();
        }
        for (link, target) in [("root", "real"), ("real/a", "sub/c"), ("real/sub/up", "..")] {
            symlink(target, at(link)).unwrap();
        }

        let mut files = Vec::new();
        collect(&at("root"), None, &mut BTreeSet::new(), &mut files).unwrap();
        assert_eq!(files, ["root/a", "root/b", "root/sub/d", "root/sub/e"].map(at));

        let mut unread = Vec::from_iter(&files);
        let others = ["root/sub/c", "root/sub/../b", "root/sub/d", "root/missing"];
        remove_files(&mut unread, others.map(|it| at(it).into_os_string()).into());
        assert_eq!(unread, [&at("root/sub/e")]);
    }
}
