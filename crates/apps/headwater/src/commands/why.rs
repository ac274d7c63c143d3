//! `headwater why`: explains why requests were denied, using the recent denials that a node has
//! recorded.

use std::process::ExitCode;
use std::time::Duration;

use headwater_broker::authorizer::ADVICE_LABEL;
use serde_json::{Value, json};

use super::arguments::NodeArgument;
use crate::failure::Failure;
use crate::launch::banner;
use crate::nodes::{self, Running};
use crate::remote;
use crate::terminal::OutputFormat;

/// Arguments of `why`.
#[derive(Debug, clap::Args)]
pub struct WhyArguments {
    /// What did not work.
    #[command(subcommand)]
    pub command: WhyCommand,
}

/// What `why` explains.
#[derive(Debug, clap::Subcommand)]
pub enum WhyCommand {
    /// Show failed authentications and requests that ACLs denied, with the command that would allow
    /// them.
    ///
    /// All nodes of the cluster that run on this machine are asked.
    Denied {
        #[command(flatten)]
        node: NodeArgument,
        /// The address of a node's metrics endpoint, such as 127.0.0.1:9404, or
        /// https://localhost:9404 with TLS.
        #[arg(long, value_name = "HOST:PORT", conflicts_with = "local_node")]
        metrics: Option<String>,
        /// The output format.
        #[arg(long, value_enum, default_value_t = OutputFormat::Text)]
        format: OutputFormat,
    },
}

/// The timeout for the node's response.
const TIMEOUT: Duration = Duration::from_secs(5);

pub fn run(arguments: &WhyArguments) -> Result<ExitCode, Failure> {
    let WhyCommand::Denied { node, metrics, format } = &arguments.command;
    let reports = match metrics {
        Some(metrics) => {
            let report = remote::read(metrics, "/denied", TIMEOUT)?;
            vec![(None, with_whole_commands(&report, &banner::program(), None))]
        }
        None => of_cluster(&nodes::choose_in_cluster(node.name()?.as_deref(), "why denied")?)?,
    };
    let section = |(node_id, report): &(Option<i32>, String)| match node_id {
        Some(id) if reports.len() > 1 => format!("Node {id}:\n{report}"),
        _ => report.clone(),
    };
    let text = reports.iter().map(section).collect::<Vec<_>>().join("\n");
    format
        .print(&text, &reports.iter().map(|(node_id, report)| json(*node_id, report)).collect())?;
    Ok(ExitCode::SUCCESS)
}

/// The reports of all local nodes in the cluster of `chosen`, by node id, because any of them may
/// have denied the request.
fn of_cluster(chosen: &Running) -> Result<Vec<(Option<i32>, String)>, Failure> {
    let id = |node: &Running| node.node_id.parse::<i32>().ok();
    let mut members =
        nodes::all_running().map_err(|error| Failure::about("the list of nodes", error))?;
    members.retain(|it| {
        it.is_ready() && it.cluster_id == chosen.cluster_id && it.node_id != chosen.node_id
    });
    if members.is_empty() {
        return Ok(vec![(id(chosen), report(chosen)?)]);
    }
    members.push(chosen.clone());
    members.sort_by_key(id);
    Ok(members
        .iter()
        .map(|node| (id(node), report(node).unwrap_or_else(|failure| format!("{failure}\n"))))
        .collect())
}

/// Converts a node's text report of denied requests to JSON. In the text, each denial is one line,
/// followed by indented lines with its frequency and suggested commands. All other lines are notes.
fn json(node_id: Option<i32>, report: &str) -> Value {
    let (mut denials, mut notes) = (Vec::new(), Vec::new());
    let mut lines = report.lines().filter(|line| !line.is_empty()).peekable();
    while let Some(message) = lines.next() {
        let mut details = std::iter::from_fn(|| lines.next_if(|line| line.starts_with(' ')));
        match details.next() {
            Some(frequency) => {
                let commands: Vec<_> =
                    details.filter_map(|line| Some(line.split_once(": ")?.1)).collect();
                denials.push(json!({
                    "message": message,
                    "frequency": frequency.trim(),
                    "commands": commands
                }));
            }
            None => notes.push(message),
        }
    }
    json!({ "nodeId": node_id, "denials": denials, "notes": notes })
}

fn report(node: &Running) -> Result<String, Failure> {
    let missing = "This node serves no metrics, and with them it tells whom it refused what: set \
                   headwater.metrics.listener. Its log has the same.";
    let metrics = node.metrics.as_ref().ok_or_else(|| Failure(missing.to_owned()))?;
    let text = remote::read(metrics, "/denied", TIMEOUT)?;
    let address = node.kerberos_address.clone().or_else(|| node.address());
    Ok(with_whole_commands(&text, &banner::program(), address.as_deref()))
}

/// Expands the ACL suggestions in a report of denied requests into complete `kafka-acls` commands
/// that can be pasted. For a denied Describe on a topic, which is only the first permission that a
/// client needs, also adds commands that grant full consumer and producer access.
fn with_whole_commands(report: &str, program: &str, address: Option<&str>) -> String {
    let tool =
        format!("{program} kafka-acls --bootstrap-server {}", address.unwrap_or("HOST:PORT"));
    let complete = |line: &str| {
        let Some(options) =
            line.strip_prefix(ADVICE_LABEL).and_then(|command| command.strip_prefix("kafka-acls "))
        else {
            return format!("{line}\n");
        };

        // The broker refuses such a producer before it names its topic. IdempotentWrite would only
        // lead to the next denial, whereas WRITE on the topic allows both.
        if let Some(add) = options.strip_suffix(" --operation IdempotentWrite --cluster")
            && add.starts_with("--add ")
        {
            return format!("{ADVICE_LABEL}{tool} {add} --operation Write --topic TOPIC\n");
        }

        let mut text = format!("{ADVICE_LABEL}{tool} {options}\n");
        let describes = options.split_once(" --operation Describe --topic ");
        // Ignore `--operation Describe --topic` if it occurs inside a quoted name.
        if let Some((add, topic)) = describes.filter(|(add, _)| {
            add.starts_with("--add ") && add.matches('\'').count() % 2 == 0 && !add.contains('\\')
        }) {
            text += &format!(
                "  To let it consume: {tool} {add} --consumer --topic {topic} --group GROUP\n"
            );
            text += &format!("  To let it produce: {tool} {add} --producer --topic {topic}\n");
        }
        text
    };
    report.lines().map(complete).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn json_separates_denials_from_notes() {
        let report =
            "eve may not Read t\n  once\n  To allow it: kafka-acls --add\n\nNot recorded: lists.\n";
        let denial = json!({
            "message": "eve may not Read t",
            "frequency": "once",
            "commands": ["kafka-acls --add"]
        });
        assert_eq!(
            json(Some(1), report),
            json!({ "nodeId": 1, "denials": [denial], "notes": ["Not recorded: lists."] })
        );
    }

    #[test]
    fn an_idempotent_producer_is_advised_to_get_write() {
        let advice = |options: &str| {
            let report = format!("{ADVICE_LABEL}kafka-acls {options}");
            with_whole_commands(&report, "hw", Some("a:1"))
        };
        let right = "User:eve --operation IdempotentWrite --cluster";

        let added = advice(&format!("--add --allow-principal {right}"));
        assert!(added.ends_with("User:eve --operation Write --topic TOPIC\n"), "{added}");
        assert!(advice(&format!("--remove --deny-principal {right}")).contains(right));
    }

    #[test]
    fn the_advice_can_be_pasted() {
        let report = "x\n  To allow it: kafka-acls --add --allow-principal User:eve --operation \
                      Describe --topic t\n";
        let add = "hw kafka-acls --bootstrap-server a:1 --add --allow-principal User:eve";
        let expected = format!(
            "x\n  To allow it: {add} --operation Describe --topic t\n  To let it consume: {add} \
             --consumer --topic t --group GROUP\n  To let it produce: {add} --producer --topic t\n"
        );
        assert_eq!(with_whole_commands(report, "hw", Some("a:1")), expected);
        let quoted = "  To allow it: kafka-acls --add --allow-principal User:eve --operation Read \
                      --group 'a --operation Describe --topic b'";
        assert_eq!(with_whole_commands(quoted, "hw", None).lines().count(), 1);
    }
}
