//! `describe`: prints the quorum's leader and the lag of the other replicas.

use headwater_base::Uuid;
use headwater_client::Admin;
use headwater_protocol::messages::describe_quorum_response::{
    DescribeQuorumResponse, PartitionData, ReplicaState,
};
use headwater_runtime::Runtime;

use super::failed;
use crate::console::{Console, Stop, Thrown};
use crate::format::Format;
use crate::json::{Json, Rules};
use crate::table::Table;

fn leader(quorum: &PartitionData) -> Result<&ReplicaState, Stop> {
    let leader = quorum.current_voters.iter().find(|voter| voter.replica_id == quorum.leader_id);
    leader.ok_or_else(|| Thrown::new("java.util.NoSuchElementException", "No value present").into())
}

/// Prints the quorum's status (`describe --status`).
pub async fn status(admin: &Admin, format: Format, console: &mut Console) -> Result<(), Stop> {
    let cluster = admin.describe_cluster(false).await.map_err(failed)?;
    let (quorum, response) = admin.describe_quorum().await.map_err(failed)?;

    let leader = leader(&quorum)?;
    let slowest =
        quorum.current_voters.iter().min_by_key(|voter| voter.log_end_offset).unwrap_or(leader);
    let lag_ms = if std::ptr::eq(leader, slowest) {
        0
    } else if leader.last_caught_up_timestamp >= 0 && slowest.last_caught_up_timestamp >= 0 {
        leader.last_caught_up_timestamp - slowest.last_caught_up_timestamp
    } else {
        -1
    };
    let lag = leader.log_end_offset - slowest.log_end_offset;

    if format == Format::Json {
        // Reuse Kafka's text format for the replica lists, because it is valid JSON.
        let parsed = |replicas: &[ReplicaState]| {
            Rules::DEFAULT.read(&nodes(replicas, &response)).unwrap_or(Json::Null)
        };
        let status = Json::object([
            ("clusterId", Json::text(cluster.cluster_id)),
            ("leaderId", Json::integer(i64::from(quorum.leader_id))),
            ("leaderEpoch", Json::integer(i64::from(quorum.leader_epoch))),
            ("highWatermark", Json::integer(quorum.high_watermark)),
            ("maxFollowerLag", Json::integer(lag)),
            ("maxFollowerLagTimeMs", Json::integer(lag_ms)),
            ("currentVoters", parsed(&quorum.current_voters)),
            ("currentObservers", parsed(&quorum.observers)),
        ]);
        console.line(status.to_string());
        return Ok(());
    }

    let lines = [
        ("ClusterId:", cluster.cluster_id),
        ("LeaderId:", quorum.leader_id.to_string()),
        ("LeaderEpoch:", quorum.leader_epoch.to_string()),
        ("HighWatermark:", quorum.high_watermark.to_string()),
        ("MaxFollowerLag:", lag.to_string()),
        ("MaxFollowerLagTimeMs:", lag_ms.to_string()),
        ("CurrentVoters:", nodes(&quorum.current_voters, &response)),
        ("CurrentObservers:", nodes(&quorum.observers, &response)),
    ];
    for (name, value) in lines {
        console.line(format!("{name:<24}{value}"));
    }
    Ok(())
}

fn nodes(replicas: &[ReplicaState], response: &DescribeQuorumResponse) -> String {
    let shown: Vec<String> = replicas.iter().map(|replica| node(replica, response)).collect();
    format!("[{}]", shown.join(", "))
}

fn node(replica: &ReplicaState, response: &DescribeQuorumResponse) -> String {
    let mut text = format!("{{\"id\": {}", replica.replica_id);
    if replica.replica_directory_id != Uuid(0) {
        text.push_str(&format!(", \"directoryId\": \"{}\"", replica.replica_directory_id));
    }
    let node = response.nodes.iter().find(|node| node.node_id == replica.replica_id);
    let listeners = node.map(|node| node.listeners.as_slice()).unwrap_or_default();
    let endpoints: Vec<String> = listeners
        .iter()
        .map(|it| format!("\"{}\"", super::controller::endpoint(&it.name, &it.host, it.port)))
        .collect();
    if !endpoints.is_empty() {
        text.push_str(&format!(", \"endpoints\": [{}]", endpoints.join(", ")));
    }
    text.push('}');
    text
}

const HEADER: [&str; 7] = [
    "NodeId",
    "DirectoryId",
    "LogEndOffset",
    "Lag",
    "LastFetchTimestamp",
    "LastCaughtUpTimestamp",
    "Status",
];

/// Prints the quorum's replication state (`describe --replication`).
pub async fn replication(
    admin: &Admin,
    format: Format,
    human_readable: bool,
    runtime: &Runtime,
    console: &mut Console,
) -> Result<(), Stop> {
    let (quorum, _) = admin.describe_quorum().await.map_err(failed)?;
    let now_ms = runtime.wall_clock_ms();
    let leader = leader(&quorum)?;
    let followers =
        quorum.current_voters.iter().filter(|voter| voter.replica_id != quorum.leader_id);
    let all = std::iter::once((leader, "Leader"))
        .chain(followers.map(|voter| (voter, "Follower")))
        .chain(quorum.observers.iter().map(|observer| (observer, "Observer")));

    if format == Format::Json {
        console.line(
            Json::Array(all.map(|(it, status)| replica_json(it, leader, status)).collect())
                .to_string(),
        );
        return Ok(());
    }

    let mut rows = vec![HEADER.map(str::to_owned)];
    for (replica, status) in all {
        let time = |timestamp: i64, what: &str| match timestamp {
            -1 => Ok("-1".to_owned()),
            timestamp if !human_readable => Ok(timestamp.to_string()),
            timestamp => ago(timestamp, now_ms, what),
        };
        rows.push([
            replica.replica_id.to_string(),
            replica.replica_directory_id.to_string(),
            replica.log_end_offset.to_string(),
            (leader.log_end_offset - replica.log_end_offset).to_string(),
            time(replica.last_fetch_timestamp, "last fetch")?,
            time(replica.last_caught_up_timestamp, "last caught up")?,
            status.to_owned(),
        ]);
    }

    if format == Format::Table {
        let mut table = Table::new(&HEADER);
        rows.into_iter().skip(1).for_each(|row| table.row(row));
        table.show(console);
        return Ok(());
    }

    let width = |column: usize| rows.iter().map(|row| row[column].len()).max().unwrap_or_default();
    for row in &rows {
        let cells =
            row.iter().enumerate().map(|(column, cell)| format!("{cell:<0$}\t", width(column)));
        console.line(cells.collect::<String>());
    }
    Ok(())
}

fn replica_json(replica: &ReplicaState, leader: &ReplicaState, status: &str) -> Json {
    Json::object([
        ("nodeId", Json::integer(i64::from(replica.replica_id))),
        ("directoryId", Json::text(replica.replica_directory_id.to_string())),
        ("logEndOffset", Json::integer(replica.log_end_offset)),
        ("lag", Json::integer(leader.log_end_offset - replica.log_end_offset)),
        ("lastFetchTimestamp", Json::integer(replica.last_fetch_timestamp)),
        ("lastCaughtUpTimestamp", Json::integer(replica.last_caught_up_timestamp)),
        ("status", Json::text(status)),
    ])
}

fn ago(timestamp: i64, now_ms: i64, what: &str) -> Result<String, Stop> {
    if timestamp <= 0 || timestamp > now_ms {
        let message = format!(
            "Error while computing relative time, possible drift in system clock.\nCurrent \
             timestamp is {now_ms}, {what} timestamp is {timestamp}"
        );
        return Err(Thrown::new("org.apache.kafka.common.KafkaException", message).into());
    }
    Ok(format!("{} ms ago", now_ms - timestamp))
}
