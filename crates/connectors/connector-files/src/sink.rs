//! Kafka's `FileStreamSinkConnector`: each record's value is a line of a file.

use std::fmt::Write as _;
use std::fs::{File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::FileExt;
use std::path::Path;

use headwater_connect_data::{ConfigDef, settings};
use headwater_connector_api::{
    Connector, Context, Durable, FilePath, Flush, Problem, Properties, PutContext, Result,
    SinkConnector, SinkRecord, SinkTask, async_trait,
};

use crate::files::{self, BlockingState, io_error};

const STANDARD_OUTPUT: &str = "/dev/stdout";

settings! {
    struct Settings {
        /// The file to append to. Required, unless the worker runs from a worker file and offers
        /// its standard output.
        file: Option<FilePath> = string("file").high();
    }
}

pub struct FileStreamSink;

#[async_trait]
impl Connector for FileStreamSink {
    fn class(&self) -> &'static str {
        "org.apache.kafka.connect.file.FileStreamSinkConnector"
    }

    fn task_class(&self) -> &'static str {
        "org.apache.kafka.connect.file.FileStreamSinkTask"
    }

    fn config_def(&self) -> ConfigDef {
        Settings::declaration().config_def()
    }

    fn validate(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        match Settings::declaration().parse(properties) {
            Ok(settings) => files::problems(
                "file",
                files::check_file_setting(settings.file.as_ref(), context, STANDARD_OUTPUT),
            ),
            Err(problem) => vec![problem.into()],
        }
    }

    async fn check(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        let settings = Settings::declaration().parse(properties);
        let context = context.clone();
        let checked = files::blocking(move || {
            let Some(name) = settings?.file else { return Ok(()) };
            check_appendable(&name.resolve(&context)?).map_err(io_error("open", &name))
        });
        files::problems("file", checked.await)
    }

    async fn task_configs(
        &self,
        _: &Properties,
        max_tasks: usize,
        _: &Context,
    ) -> Result<Vec<Properties>> {
        Ok(vec![Properties::new(); max_tasks])
    }
}

#[async_trait]
impl SinkConnector for FileStreamSink {
    async fn start(&self, properties: &Properties, context: Context) -> Result<Box<dyn SinkTask>> {
        let Settings { file } = Settings::declaration().parse(properties)?;
        files::check_file_setting(file.as_ref(), &context, STANDARD_OUTPUT)?;
        let Some(name) = file else {
            return Ok(Box::new(BlockingState::new(Output::Standard)));
        };
        let open = move || {
            Ok(Output::File(
                append_to(&name.resolve(&context)?).map_err(io_error("open", &name))?,
                name,
            ))
        };
        Ok(Box::new(BlockingState::new(files::blocking(open).await?)))
    }
}

enum Output {
    Standard,
    File(File, FilePath),
}

/// Fails where [`append_to`] would, as far as that can be known without creating the file.
fn check_appendable(path: &Path) -> io::Result<()> {
    match path.metadata() {
        Ok(found) if found.is_file() || found.is_dir() => {
            OpenOptions::new().read(true).append(true).open(path).map(drop)
        }
        // The reader of a pipe would take its closing for the end of the input.
        Ok(_) => Ok(()),
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        Err(_) if std::path::absolute(path)?.parent().is_some_and(Path::is_dir) => Ok(()),
        Err(_) => Err(io::Error::other("its directory does not exist")),
    }
}

fn append_to(path: &Path) -> io::Result<File> {
    // Open with read access too, so that opening a named pipe does not block until it has a reader.
    let mut file = OpenOptions::new().read(true).append(true).create(true).open(path)?;
    // Terminate a partial last line, left by a crash or a full disk, so that it does not become the
    // start of the next record.
    let mut last = *b"\n";
    if let Some(position) = file.metadata()?.len().checked_sub(1) {
        file.read_exact_at(&mut last, position)?;
    }
    if last != *b"\n" {
        file.write_all(b"\n")?;
    }
    // Sync the parent directory, so that a new file's directory entry is durable.
    ignore_unsupported(
        File::open(std::path::absolute(path)?.parent().unwrap_or(path))?.sync_all(),
    )?;
    Ok(file)
}

/// Treats a sync as successful if the file does not support syncing, as is the case for devices and
/// pipes.
fn ignore_unsupported(synced: io::Result<()>) -> io::Result<()> {
    synced.or_else(
        |error| if error.kind() == io::ErrorKind::InvalidInput { Ok(()) } else { Err(error) },
    )
}

#[async_trait]
impl SinkTask for BlockingState<Output> {
    /// Appends all records to the file in a single write, so that lines from different tasks do not
    /// interleave.
    async fn put(&mut self, records: &[SinkRecord], _: &mut PutContext) -> Result<Durable> {
        let mut text = String::new();
        for SinkRecord { record, .. } in records {
            writeln!(text, "{}", record.value.value).expect("a string accepts all text");
        }
        self.run(move |output| match output {
            Output::Standard => io::stdout()
                .write_all(text.as_bytes())
                .map(|()| Durable::All)
                .map_err(io_error("write", "the standard output")),
            Output::File(file, name) => file
                .write_all(text.as_bytes())
                .map(|()| Durable::Unchanged)
                .map_err(io_error("write", name)),
        })
        .await
    }

    async fn flush(&mut self, _: Flush) -> Result<Durable> {
        self.run(|output| match output {
            Output::Standard => Ok(Durable::All),
            Output::File(file, name) => ignore_unsupported(file.sync_data())
                .map(|()| Durable::All)
                .map_err(io_error("sync", name)),
        })
        .await
    }
}
