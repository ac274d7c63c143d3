//! `topics replicate`: changes the replication factor.

use std::io::IsTerminal as _;
use std::process::ExitCode;

use headwater_health::words::things;
use serde_json::json;

use super::context::Context;
use crate::cluster::{Session, Surplus, replicate};
use crate::failure::Failure;
use crate::remote::topic::TopicSettings;
use crate::terminal::{Confirmation, OutputFormat};

pub const MIN_ISR: &str = "min.insync.replicas";

#[derive(Debug, clap::Args)]
pub struct ReplicateArguments {
    /// The minimum number of replicas of each partition.
    #[arg(value_parser = clap::value_parser!(u16).range(1..))]
    replicas: u16,
    /// The topics; without names, all, including the internal ones.
    names: Vec<String>,
    /// Also delete the replicas above that number.
    #[arg(long, requires = "names")]
    lower: bool,
    #[command(flatten)]
    confirmation: Confirmation,
}

impl ReplicateArguments {
    pub async fn run(&self, context: &Context<'_>) -> Result<ExitCode, Failure> {
        let replicas = usize::from(self.replicas);
        let is_quiet = context.format == OutputFormat::Json;
        let session = Session::open(&context.runtime, context.given.clone(), is_quiet).await?;

        let lowered = if self.lower { self.remove_surplus(context, &session).await? } else { 0 };
        let changed = lowered + replicate(&session, replicas, &self.names).await?;

        let text = if self.lower {
            format!(
                "Changed {}; now each has {}.\n",
                things(changed as u64, "partition"),
                things(replicas as u64, "replica")
            )
        } else {
            format!(
                "{changed} partitions have got new replicas; now all have {replicas} or more.\n"
            )
        };
        context
            .format
            .print(&text, &json!({ "changedPartitions": changed, "replicas": replicas }))?;

        if !self.lower && std::io::stderr().is_terminal() {
            let mut partitions = session.view().await?.partitions.into_iter();
            if partitions
                .any(|it| it.replicas.len() > replicas && self.names.contains(&it.name.topic))
            {
                eprintln!("--lower deletes the further replicas.");
            }
        }
        Ok(ExitCode::SUCCESS)
    }

    async fn remove_surplus(
        &self,
        context: &Context<'_>,
        session: &Session,
    ) -> Result<usize, Failure> {
        let surplus = Surplus::find(session, self.replicas.into(), &self.names).await?;
        if surplus.replicas == 0 {
            return Ok(0);
        }

        for name in &self.names {
            let settings = TopicSettings::read(&context.admin, name).await.unwrap_or_default();
            warn_of_min_isr(name, self.replicas.into(), settings.get(MIN_ISR));
        }
        let count = things(surplus.replicas as u64, "replica");
        self.confirmation
            .require(&format!("This deletes {count} of {}.", self.names.join(", ")))?;

        // Replicas may have fallen out of sync while the user decided.
        Surplus::find(session, self.replicas.into(), &self.names).await?.remove(session).await
    }
}

/// Warns of a replicated topic that needs every one of its replicas for a write.
pub fn warn_of_min_isr(name: &str, replicas: i32, min_isr: Option<&str>) {
    if let Some(min_isr) = min_isr.and_then(|it| it.parse::<i32>().ok())
        && (2..=min_isr).contains(&replicas)
    {
        eprintln!(
            "Warning: with {replicas} replicas and {MIN_ISR}={min_isr}, {name} refuses writes \
             while one of them is down. Use more replicas, or set {MIN_ISR}={}.",
            replicas - 1
        );
    }
}
