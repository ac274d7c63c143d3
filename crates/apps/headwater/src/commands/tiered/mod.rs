//! `headwater tiered`: compares the object store of tiered storage with the cluster's metadata, and
//! repairs the metadata.

mod adopt;
mod cluster;
pub mod disable;
mod objects;
mod repair;
mod verify;

use std::process::ExitCode;

use headwater_client::{Admin, Runtime};

use crate::failure::Failure;
use crate::object_store;
use crate::remote::servers::{ServerOption, ask};
use crate::terminal::{OutputFormat, Reporter};
use cluster::Cluster;
use objects::Objects;

/// Arguments of `tiered`.
#[derive(Debug, clap::Args)]
pub struct TieredArguments {
    #[command(subcommand)]
    action: Action,
    /// Only this topic.
    #[arg(long, global = true, value_name = "NAME")]
    topic: Option<String>,
    #[command(flatten)]
    server: ServerOption,
    /// The output format.
    #[arg(long, global = true, value_enum, default_value_t = OutputFormat::Text)]
    format: OutputFormat,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    /// Compare the objects with the remote log metadata and the partitions' offsets. The exit code
    /// is 0 if they agree, otherwise 1.
    Verify {
        #[command(flatten)]
        store: StoreOption,
        /// Also download each segment, and verify its indexes and batches.
        #[arg(long)]
        deep: bool,
    },
    /// Show the remote segments of topics that no longer exist; --execute lets the brokers delete
    /// them.
    Sweep {
        /// Mark them for deletion. Without it nothing is changed.
        #[arg(long)]
        execute: bool,
    },
    /// Show the segments of existing topics that the remote log metadata lacks; --execute adds
    /// them.
    Rebuild {
        #[command(flatten)]
        store: StoreOption,
        /// Write the metadata. Without it nothing is changed.
        #[arg(long)]
        execute: bool,
    },
    /// Show which data directories last used the store; --execute gives it to this cluster, after a
    /// rollback, a move to a copied directory, or the loss of all objects.
    Adopt {
        #[command(flatten)]
        store: StoreOption,
        /// Release the store's markers. Without it nothing is changed.
        #[arg(long)]
        execute: bool,
    },
}

#[derive(Debug, clap::Args)]
struct StoreOption {
    /// The brokers' store: s3://BUCKET/PREFIX or a directory.
    location: String,
    /// A setting of the store, such as rsm.config.storage.s3.region=eu-west-1; can be repeated. The
    /// AWS_* variables also apply.
    #[arg(long = "override", value_name = "KEY=VALUE")]
    overrides: Vec<String>,
}

impl StoreOption {
    fn open(&self, runtime: &Runtime) -> Result<Objects, Failure> {
        let store = object_store::open_location(runtime, &self.location, &self.overrides)?;
        Ok(Objects { runtime: runtime.clone(), store })
    }
}

pub fn run(arguments: &TieredArguments) -> Result<ExitCode, Failure> {
    let mut reporter = Reporter::new(arguments.format);
    let report = ask(&arguments.server, async |runtime, given| {
        let admin = Admin::from_properties(&runtime, &given)?;
        let mut cluster = Cluster::new(&runtime, &admin, arguments.topic.as_deref());
        match &arguments.action {
            Action::Verify { store, deep } => {
                verify::run(&mut cluster, &store.open(&runtime)?, *deep, &mut reporter).await
            }
            Action::Sweep { execute } => repair::sweep(&mut cluster, *execute, &mut reporter).await,
            Action::Rebuild { store, execute } => {
                repair::rebuild(&mut cluster, &store.open(&runtime)?, *execute, &mut reporter).await
            }
            Action::Adopt { store, execute } => {
                let objects = store.open(&runtime)?;
                adopt::run(&admin, &mut cluster, &objects, *execute, &mut reporter).await
            }
        }
    })?;
    if arguments.format == OutputFormat::Json {
        reporter.json(&report);
    }
    Ok(if report["problems"].as_array().is_none_or(Vec::is_empty) {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    })
}
