//! `headwater consume TOPIC`: shows the committed records that are there, or all that come.

use std::collections::BTreeMap;
use std::io::{self, Write as _};
use std::process::ExitCode;
use std::time::Duration;

use headwater_client::admin::{IsolationLevel, OffsetSpec};
use headwater_client::config::Properties;
use headwater_client::{Admin, Consumer, PartitionIndex, TopicPartition};

use crate::failure::Failure;
use crate::remote::admin::about_topic;
use crate::remote::servers::{ServerOption, ask};

/// Arguments of `consume`.
#[derive(Debug, clap::Args)]
pub struct ConsumeArguments {
    #[command(flatten)]
    pub server: ServerOption,
    /// The topic.
    pub topic: String,
    /// Go on with what comes, until Ctrl-C.
    #[arg(long, short)]
    pub follow: bool,
    /// Show keys too, with a tab behind them.
    #[arg(long)]
    pub keys: bool,
    /// Show the records of open and aborted transactions too.
    #[arg(long)]
    pub uncommitted: bool,
}

/// Behind the last record may be markers and aborted records, which are not shown: nothing for so long is the end, once the broker
/// has answered for each partition and the consumer gets no further.
const SILENCE: Duration = Duration::from_secs(1);
/// A broker that says nothing for so many times as long has failed.
const MAX_SILENCES: u32 = 60;
const ISOLATION_KEY: &str = "isolation.level";

pub fn run(arguments: &ConsumeArguments) -> Result<ExitCode, Failure> {
    ask(&arguments.server, async |runtime, mut given| {
        let admin = Admin::from_properties(&runtime, &given)?;
        let mut open = ends(&admin, &arguments.topic, isolation(arguments, &mut given)).await?;
        let consumer = Consumer::from_properties(&runtime, &given)?;
        let partitions: Vec<TopicPartition> = open.keys().cloned().collect();
        consumer.assign(partitions.clone());
        consumer.seek_to_beginning(&partitions)?;
        open.retain(|_, end| *end > 0);
        let (mut silences, mut earlier_lag) = (0, None);
        while arguments.follow || !open.is_empty() {
            let batch = consumer.poll(SILENCE).await?;
            if batch.is_empty() && !arguments.follow {
                let lag: Option<i64> = open.keys().map(|partition| consumer.lag(partition)).sum();
                if lag == Some(0) || (lag.is_some() && lag == earlier_lag) {
                    break;
                }
                earlier_lag = lag;
                silences += u32::from(lag.is_none());
                if silences == MAX_SILENCES {
                    return Err(Failure(format!("topic {}: the broker does not answer", arguments.topic)));
                }
                continue;
            }
            silences = 0;
            let mut text = Vec::new();
            for record in batch.records() {
                if arguments.keys {
                    text.extend_from_slice(record.key().unwrap_or_default());
                    text.push(b'\t');
                }
                text.extend_from_slice(record.value().unwrap_or_default());
                text.push(b'\n');
                let place = record.place();
                if open.get(&place).is_some_and(|end| record.offset() + 1 >= *end) {
                    open.remove(&place);
                }
            }
            match io::stdout().lock().write_all(&text) {
                // Whoever pipes into `head` has seen enough.
                Err(error) if error.kind() == io::ErrorKind::BrokenPipe => break,
                outcome => outcome.map_err(|error| Failure::about("standard output", error))?,
            }
        }
        consumer.close().await?;
        Ok(ExitCode::SUCCESS)
    })
}

/// Chooses what is read, and tells the consumer in `given`: the flag wins over the user's file, and that over the default.
fn isolation(arguments: &ConsumeArguments, given: &mut Properties) -> IsolationLevel {
    if arguments.uncommitted {
        given.insert(ISOLATION_KEY.to_owned(), "read_uncommitted".to_owned());
    }
    match given.entry(ISOLATION_KEY.to_owned()).or_insert_with(|| "read_committed".to_owned()).trim() {
        "read_committed" => IsolationLevel::ReadCommitted,
        _ => IsolationLevel::ReadUncommitted,
    }
}

/// Where each partition ends now.
async fn ends(
    admin: &Admin,
    topic: &str,
    isolation: IsolationLevel,
) -> Result<BTreeMap<TopicPartition, i64>, Failure> {
    let described = admin.describe_topics(&[topic.to_owned()]).await?.into_iter().next();
    let (_, described) = described.ok_or_else(|| Failure(format!("There is no topic {topic}.")))?;
    let described = described.map_err(|error| about_topic(topic, &error))?;
    let partition = |index| TopicPartition { topic: topic.to_owned(), partition: PartitionIndex(index) };
    let asked = described.partitions.iter().map(|it| (partition(it.index), OffsetSpec::Latest)).collect();
    let ends = admin.list_offsets(asked, isolation).await.into_iter();
    ends.map(|(partition, end)| Ok((partition, end?.offset))).collect()
}
