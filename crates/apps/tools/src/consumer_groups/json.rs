//! The `--format json` output for groups, documented in `docs/operate/tools.md`.

use std::collections::BTreeMap;

use headwater_base::TopicPartition;

use super::describe::{Group, Member, OffsetRow};
use super::print::lag;
use crate::json::Json;

fn number(value: Option<impl Into<i64>>) -> Json {
    value.map_or(Json::Null, |value| Json::integer(value.into()))
}

/// The JSON fields that every group object starts with.
fn group(it: &Group) -> Vec<(String, Json)> {
    vec![("group".to_owned(), Json::text(&it.id)), ("state".to_owned(), Json::text(&it.state))]
}

fn with<const N: usize>(it: &Group, more: [(&str, Json); N]) -> Json {
    let more = more.into_iter().map(|(name, value)| (name.to_owned(), value));
    Json::Object(group(it).into_iter().chain(more).collect())
}

/// Builds the JSON output for a consumer group and its offsets.
pub(super) fn offsets(group: &Group, rows: &[OffsetRow]) -> Json {
    let text = |value: Option<&String>| value.map_or(Json::Null, Json::text);
    let row = |row: &OffsetRow| {
        let member = row.member.as_ref();
        let epoch = row.committed.as_ref().map(|it| it.leader_epoch).filter(|epoch| *epoch >= 0);
        Json::object([
            ("topic", Json::text(&row.partition.topic)),
            ("partition", Json::integer(i64::from(row.partition.partition.0))),
            ("leaderEpoch", number(epoch)),
            ("currentOffset", number(row.committed.as_ref().map(|it| it.offset))),
            ("logEndOffset", number(row.end)),
            ("lag", number(lag(row))),
            ("consumerId", text(member.map(|it| &it.0))),
            ("host", text(member.map(|it| &it.1))),
            ("clientId", text(member.map(|it| &it.2))),
        ])
    };
    with(group, [("partitions", Json::Array(rows.iter().map(row).collect()))])
}

/// Converts a member's assigned partitions to a JSON array of topics, each with its sorted
/// partition indexes.
fn assignment(partitions: &[TopicPartition]) -> Json {
    let mut topics: BTreeMap<&str, Vec<i32>> = BTreeMap::new();
    for it in partitions {
        topics.entry(&it.topic).or_default().push(it.partition.0);
    }
    let topic = |(topic, mut indexes): (&str, Vec<i32>)| {
        indexes.sort_unstable();
        let indexes = indexes.into_iter().map(|index| Json::integer(i64::from(index))).collect();
        Json::object([("topic", Json::text(topic)), ("partitions", Json::Array(indexes))])
    };
    Json::Array(topics.into_iter().map(topic).collect())
}

/// Builds the JSON description of a consumer group and its members.
pub(super) fn members(group: &Group) -> Json {
    let member = |it: &Member| {
        let instance =
            if it.instance_id.is_empty() { Json::Null } else { Json::text(&it.instance_id) };
        Json::object([
            ("consumerId", Json::text(&it.id)),
            ("groupInstanceId", instance),
            ("host", Json::text(&it.host)),
            ("clientId", Json::text(&it.client_id)),
            ("epoch", number(it.epoch)),
            ("assignment", assignment(&it.assignment)),
            ("targetAssignment", assignment(&it.target)),
            ("upgraded", it.upgraded.map_or(Json::Null, Json::Bool)),
        ])
    };
    let members = Json::Array(group.members.iter().map(member).collect());
    with(group, [("assignmentEpoch", number(group.assignment_epoch)), ("members", members)])
}

/// A group's summary for `--state`.
pub(super) fn state(group: &Group, (address, node): &(String, i32)) -> Json {
    with(
        group,
        [
            ("coordinator", Json::text(address)),
            ("coordinatorId", Json::integer(i64::from(*node))),
            ("assignmentStrategy", Json::text(&group.assignor)),
            ("groupEpoch", number(group.epoch)),
            ("assignmentEpoch", number(group.assignment_epoch)),
            ("members", Json::integer(group.members.len() as i64)),
        ],
    )
}
