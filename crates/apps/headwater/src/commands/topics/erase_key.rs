//! `topics erase-key`: removes all records of a key from a topic with key versions.

use std::process::ExitCode;
use std::time::Duration;

use futures_util::future::join_all;
use headwater_base::Offset;
use headwater_client::Admin;
use headwater_operations::Observer as _;
use headwater_operations::erasure::{Plan, Progress, Spelling};
use serde_json::json;

use super::context::Context;
use crate::commands::produce::KeyEncoding;
use crate::failure::Failure;
use crate::remote::ownership::ForceOption;
use crate::remote::platform::{self, ServicesOption};
use crate::remote::topic;
use crate::terminal::{OutputFormat, Reporter};

/// How long the command waits for a leader, or for the end of a transaction that has the key.
const LEADER_TIMEOUT: Duration = Duration::from_secs(70);

#[derive(Debug, clap::Args)]
pub struct EraseKeyArguments {
    name: String,
    /// The key. A text is also erased as a JSON string, which has quotes.
    #[arg(allow_negative_numbers = true)]
    key: String,
    /// How the key is encoded. A key with a schema needs its bytes, as `hex`.
    #[arg(long, value_enum, ignore_case = true, value_name = "FORMAT", default_value = "text")]
    key_format: KeyEncoding,
    /// Erase the key, which cannot be undone. Without it, only the preview is shown.
    #[arg(long)]
    execute: bool,
    /// How long to wait until the replicas have removed the bytes.
    #[arg(long, value_name = "SECONDS", default_value_t = 600)]
    timeout_s: u32,
    #[command(flatten)]
    services: ServicesOption,
    #[command(flatten)]
    force: ForceOption,
}

impl EraseKeyArguments {
    pub async fn run(&self, context: &Context<'_>) -> Result<ExitCode, Failure> {
        let (admin, name) = (&context.admin, &self.name);
        let key = self.key_format.encode(self.key.as_bytes())?;
        topic::describe(admin, name).await?;
        context.require_no_owner(name, &self.force).await?;

        let plans =
            async { Plan::of_spellings(admin, name, &key, LEADER_TIMEOUT).await.map_err(refusal) };
        let mut plans = context.watch(name)?.run(plans).await?;
        let is_text = self.key_format == KeyEncoding::Text;
        let other = plans.pop_if(|it| match it.spelling {
            Spelling::Given => false,
            Spelling::Quoted => !is_text,
            Spelling::Unquoted => true,
        });
        let remainder = other.and_then(|it| it.remainder());
        let Some(first) = plans.first() else {
            let refusal = format!("The topic {name} has no record with this key.");
            return Err(Failure(Vec::from_iter([refusal].into_iter().chain(remainder)).join(" ")));
        };

        let (mut reporter, mut marks) = (Reporter::new(context.format), Vec::new());
        for plan in &plans {
            marks.extend(self.erase(admin, plan, &mut reporter).await?);
        }

        let unreached = self.unreached(context, first).await;
        let unreached = Vec::from_iter(remainder.into_iter().chain(unreached));
        reporter.say("An erasure does not reach:");
        unreached.iter().for_each(|line| reporter.say(&format!("- {line}")));

        let timeout = Duration::from_secs(if self.execute { self.timeout_s.into() } else { 0 });
        let is_erased = marks.len() == plans.len();
        let waits = plans.iter().zip(marks).map(|(plan, mark)| plan.wait(admin, mark, timeout));
        let all = if is_erased { join_all(waits).await } else { Vec::new() };
        let progress = all.into_iter().min_by_key(Progress::is_complete);

        let is_complete = progress.as_ref().is_some_and(Progress::is_complete);
        if context.format == OutputFormat::Json {
            let Progress { done, working, down } = progress.clone().unwrap_or_default();
            reporter.json(&json!({
                "topic": name,
                "partition": first.partition,
                "records": plans.iter().map(|plan| plan.status.records).sum::<u64>(),
                "erased": is_erased,
                "complete": is_complete,
                "brokers": { "done": done, "working": working, "down": down },
                "unreached": unreached,
            }));
        }

        match progress {
            None => reporter.say("Nothing was changed. Add --execute to erase the key for good."),
            Some(progress) if is_complete => reporter.say(&progress.describe()),
            Some(progress) => {
                let state = progress.describe();
                return Err(Failure(format!(
                    "{state}\nWithout --execute, this command shows the progress."
                )));
            }
        }
        Ok(ExitCode::SUCCESS)
    }

    /// Erases one spelling of the key, or shows its preview. Returns the offset of its mark.
    async fn erase(
        &self,
        admin: &Admin,
        plan: &Plan,
        reporter: &mut Reporter,
    ) -> Result<Option<Offset>, Failure> {
        let (records, mut mark) = (plan.records(), plan.status.erased_at);
        if mark.is_some() {
            reporter.say(&format!("The records are erased already{}.", plan.spelling.clause()));
        } else if self.execute {
            mark = Some(plan.erase(admin, None, LEADER_TIMEOUT).await.map_err(refusal)?);
            reporter.say(&format!("Erased {records}. No reader gets them any more."));
        } else {
            reporter.say(&format!("This erases {records}, up to version {}.", plan.status.version));
        }
        Ok(mark)
    }

    async fn unreached(&self, context: &Context<'_>, plan: &Plan) -> Vec<String> {
        let file = context.server.command_config.as_deref();
        let services = self.services.of_servers(&context.given["bootstrap.servers"], file);
        let found = services.read(platform::TIMEOUT).await;
        let jobs = Vec::from_iter(found.report.jobs().cloned());
        plan.unreached(&context.admin, &jobs, !services.is_empty() && found.unknown.is_empty())
            .await
    }
}

/// The operation's messages are whole sentences, which need no error code.
fn refusal(error: headwater_client::Error) -> Failure {
    match error.code().is_some() && !error.message().is_empty() {
        true => Failure(error.message().to_owned()),
        false => error.into(),
    }
}
