//! `kafka-streams-application-reset`: resets an application's input offsets and deletes its
//! internal topics (`org.apache.kafka.tools.StreamsResetter`).
//!
//! Kafka's tool does not detect the members of a streams group, and so deletes the internal topics
//! of a running application. This tool treats them like classic group members, also for `--force`;
//! and `--dry-run` removes no members.

mod options;
mod positions;

use headwater_base::ErrorCode;
use headwater_client::admin::{GroupDescription, MemberToRemove};
use headwater_client::{Admin, Error, ErrorKind};
use headwater_streams_formats::is_internal_topic;

use crate::cluster::{admin_config, client_properties, with_admin};
use crate::console::{Console, Stop, Thrown};
use crate::java::{hash_order, string_hash};
use crate::jopt::OptionSet;
use crate::streams_groups::describe_group;

struct Reset<'a> {
    admin: &'a Admin,
    options: &'a OptionSet<'a>,
    application: String,
    dry_run: bool,
    /// Whether `auto.offset.reset` is `earliest`. If so, `--shift-by` starts from the log start
    /// offset in a partition without a committed offset.
    starts_at_earliest: bool,
}

pub fn main(arguments: &[String], console: &mut Console) -> i32 {
    match run(arguments, console) {
        Ok(code) | Err(Stop::Exit(code)) => code,
        Err(Stop::Thrown(thrown)) => {
            console.error_line(format!("ERROR: {}", thrown.described()));
            thrown.tell_cause(console);
            1
        }
    }
}

fn run(arguments: &[String], console: &mut Console) -> Result<i32, Stop> {
    let options = options::read(arguments, console)?;
    let application = options.value("application-id")?.unwrap_or_default();

    if options.has("config-file") {
        console.line(
            "Option --config-file has been deprecated and will be removed in a future version. Use \
             --command-config instead.",
        );
    }
    let file = options.value("config-file")?.or(options.value("command-config")?);
    let bootstrap =
        options.value("bootstrap-server")?.unwrap_or_else(|| "localhost:9092".to_owned());
    let properties = client_properties(file.as_deref(), Some(&bootstrap))?;
    admin_config(&properties)?;
    let starts_at_earliest =
        properties.get("auto.offset.reset").is_some_and(|it| it.trim() == "earliest");

    with_admin(&properties, async |admin| {
        let reset = Reset {
            admin,
            options: &options,
            application,
            dry_run: options.has("dry-run"),
            starts_at_earliest,
        };
        reset.require_no_members(console).await?;

        let topics = admin
            .list_topics(false)
            .await
            .map_err(from_future)?
            .into_iter()
            .map(|topic| topic.name);
        let topics = hash_order(topics.collect(), |name: &String| string_hash(name));
        if reset.dry_run {
            console.line(
                "----Dry run displays the actions which will be performed when running Streams \
                 Reset Tool----",
            );
        }

        let found_all = reset.reset_offsets(&topics, console).await?;
        reset.delete_internal_topics(topics, console).await?;
        Ok(i32::from(!found_all))
    })
}

/// Wraps a client error in an `ExecutionException`, as Java's `Future.get` does.
fn from_future(error: Error) -> Thrown {
    Thrown::from(error).wrapped("java.util.concurrent.ExecutionException")
}

impl Reset<'_> {
    /// The ids of the group's members, and whether it is a streams group.
    async fn members(&self) -> Result<(Vec<String>, bool), Error> {
        let mut described =
            self.admin.describe_consumer_groups(std::slice::from_ref(&self.application)).await;
        let ids: Vec<String> = match described.pop().expect("a result for each group").1 {
            Ok(GroupDescription::Classic(group)) => {
                group.members.into_iter().map(|it| it.member_id).collect()
            }
            Ok(GroupDescription::Consumer(group)) => {
                group.members.into_iter().map(|it| it.member_id).collect()
            }
            Err(error) if error.is(ErrorCode::GroupIdNotFound) => Vec::new(),
            Err(error) => return Err(error),
        };
        if !ids.is_empty() {
            return Ok((ids, false));
        }
        let is_absent = |error: &Error| {
            error.is(ErrorCode::GroupIdNotFound)
                || error.is(ErrorCode::UnsupportedVersion)
                || error.kind() == ErrorKind::UnsupportedVersion
        };
        match describe_group(self.admin, &self.application).await {
            Ok(group) => Ok((group.members.into_iter().map(|it| it.member_id).collect(), true)),
            Err(error) if is_absent(&error) => Ok((ids, false)),
            Err(error) => Err(error),
        }
    }

    async fn require_no_members(&self, console: &mut Console) -> Result<(), Thrown> {
        let ((members, is_streams_group), group) =
            (self.members().await.map_err(from_future)?, &self.application);
        if members.is_empty() {
            return Ok(());
        }

        if !self.options.has("force") {
            let message = format!(
                "Consumer group '{group}' is still active and has following members: [{}]. Make \
                 sure to stop all running application instances before running the reset tool. You \
                 can use option '--force' to remove active members from the group.",
                members.join(", ")
            );
            return Err(Thrown::new("java.lang.IllegalStateException", message));
        }

        console.line(format!("Force deleting all active members in the group: {group}"));
        if self.dry_run {
            return Ok(());
        }

        let results: Vec<Result<(), Error>> = if is_streams_group {
            self.admin
                .remove_streams_group_members(group, &members)
                .await
                .into_iter()
                .map(|it| it.1)
                .collect()
        } else {
            let member =
                |member_id| MemberToRemove { member_id, group_instance_id: None, reason: None };
            let removed = self
                .admin
                .remove_group_members(group, members.into_iter().map(member).collect())
                .await;
            removed.map_err(from_future)?.into_iter().map(|it| it.1).collect()
        };

        // Ignore UNKNOWN_MEMBER_ID, which means that the member has already left the group.
        let mut errors = results.into_iter().filter_map(Result::err);
        errors
            .find(|error| !error.is(ErrorCode::UnknownMemberId))
            .map_or(Ok(()), |error| Err(from_future(error)))
    }

    async fn delete_internal_topics(
        &self,
        mut topics: Vec<String>,
        console: &mut Console,
    ) -> Result<(), Stop> {
        let users =
            [self.options.values("input-topics")?, self.options.values("intermediate-topics")?]
                .concat();
        topics
            .retain(|topic| !users.contains(topic) && is_internal_topic(topic, &self.application));

        let specified = self.options.values("internal-topics")?;
        if !specified.iter().all(|topic| topics.contains(topic)) {
            return Err(Thrown::illegal_argument(
                "Invalid topic specified in the --internal-topics option. Ensure that the topics \
                 specified are all internal topics. Do a dry run without the --internal-topics \
                 option to see the list of all internal topics that can be deleted.",
            )
            .into());
        }

        let (kind, topics) =
            if specified.is_empty() { ("inferred", topics) } else { ("specified", specified) };
        console.line(format!("Deleting {kind} internal topics [{}]", topics.join(", ")));

        if !self.dry_run && !topics.is_empty() {
            let mut failure = None;
            for (topic, result) in self.admin.delete_topics(&topics).await? {
                if let Err(error) = result {
                    console.error_line(format!("ERROR: deleting topic {topic}"));
                    failure = Some(Thrown::from(error));
                }
            }
            if let Some(cause) = failure {
                let message = "Encountered an error deleting one or more topics";
                return Err(Thrown::new("java.lang.RuntimeException", message)
                    .caused_by(&cause)
                    .into());
            }
        }

        console.line("Done.");
        Ok(())
    }
}
