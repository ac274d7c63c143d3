//! Terminal output for groups: the group name is a title, and rows refer to members by numbers that
//! a second table explains.

use super::describe::{Group, OffsetRow};
use super::print::{lag, shown};
use crate::table::{Cell, Screen, Table};

/// The offsets and lag, one row per partition, with the total lag in the title.
pub(super) fn offsets(group: &Group, rows: &[OffsetRow], verbose: bool, screen: Screen) -> String {
    let mut rows: Vec<&OffsetRow> = rows.iter().collect();
    rows.sort_by_key(|row| &row.partition);

    let mut members: Vec<&(String, String, String)> = Vec::new();
    for member in rows.iter().filter_map(|row| row.member.as_ref()) {
        if !members.contains(&member) {
            members.push(member);
        }
    }

    let header =
        ["TOPIC", "PARTITION", "LEADER-EPOCH", "CURRENT-OFFSET", "LOG-END-OFFSET", "LAG", "MEMBER"];
    let table = |with_topics: bool| {
        let mut table = Table::new(&header);
        table.title(&headline(group, &rows));
        for (index, row) in rows.iter().enumerate() {
            let topic = &row.partition.topic;
            if !with_topics && (index == 0 || rows[index - 1].partition.topic != *topic) {
                table.title(topic);
            }

            let epoch =
                row.committed.as_ref().map(|it| it.leader_epoch).filter(|epoch| *epoch >= 0);
            let member =
                row.member.as_ref().and_then(|it| members.iter().position(|known| *known == it));
            table.row([
                Cell::from(topic),
                row.partition.partition.0.to_string().into(),
                shown(epoch).into(),
                shown(row.committed.as_ref().map(|it| it.offset)).into(),
                shown(row.end).into(),
                Cell::lag(shown(lag(row))),
                shown(member.map(|index| index + 1)).into(),
            ]);
        }

        if !verbose {
            table.leave_out("LEADER-EPOCH");
        }
        if !with_topics {
            table.leave_out("TOPIC");
        }
        table.leave_out_unused(&["MEMBER"]);
        table
    };

    let with_topics = table(true);
    let text = if with_topics.fits(screen) { with_topics } else { table(false) }.render(screen);
    if members.is_empty() { text } else { text + "\n" + &numbered(&members).render(screen) }
}

/// The title with the group's id, state and total lag.
fn headline(group: &Group, rows: &[&OffsetRow]) -> String {
    let lags: Vec<i64> = rows.iter().filter_map(|row| lag(row)).collect();
    let behind = match lags.is_empty() {
        true => "no offsets committed".to_owned(),
        false => format!("lag {}", lags.iter().sum::<i64>()),
    };
    format!("{}  {}  {behind}", group.id, group.state)
}

fn numbered(members: &[&(String, String, String)]) -> Table {
    let mut table = Table::new(&["MEMBER", "HOST", "CLIENT-ID", "CONSUMER-ID"]);
    for (index, (id, host, client)) in members.iter().enumerate() {
        table.row([(index + 1).to_string(), host.clone(), client.clone(), id.clone()]);
    }
    let ids = members.iter().map(|(id, _, client)| (id.as_str(), client.as_str()));
    leave_out_clients(&mut table, ids);
    table
}

/// Hides the client id column if every member id starts with its client id, as in classic groups.
fn leave_out_clients<'a>(table: &mut Table, mut ids: impl Iterator<Item = (&'a str, &'a str)>) {
    if ids.all(|(id, client)| id.starts_with(client)) {
        table.leave_out("CLIENT-ID");
    }
}

/// Formats a group's members as a table with the group id as its title. `header` and `cells` have
/// the columns of Kafka's tool.
pub(super) fn members(
    group: &Group,
    header: &[&str],
    cells: Vec<Vec<String>>,
    screen: Screen,
) -> String {
    let mut table = Table::new(header);
    table.title(&format!("{}  {}", group.id, group.state));
    cells.into_iter().for_each(|row| table.row(row));
    table.leave_out("GROUP");
    leave_out_clients(
        &mut table,
        group.members.iter().map(|it| (it.id.as_str(), it.client_id.as_str())),
    );
    table.leave_out_unused(&["CURRENT-EPOCH", "TARGET-EPOCH", "TARGET-ASSIGNMENT"]);
    table.render(screen)
}

#[cfg(test)]
mod tests {
    use headwater_base::{PartitionIndex, TopicPartition};
    use headwater_client::admin::CommittedOffset;

    use super::*;

    const ID: &str = "billing-7f9c4d5b8-x2x1j-66f43d22-414e-4386-943e-8ecea25c6606";

    fn group(id: &str, state: &str) -> Group {
        let assignor = String::new();
        let members = Vec::new();
        Group {
            id: id.to_owned(),
            state: state.to_owned(),
            assignor,
            epoch: None,
            assignment_epoch: None,
            members,
        }
    }

    fn row(topic: &str, partition: i32, committed: Option<i64>, member: Option<&str>) -> OffsetRow {
        let committed = committed.map(|offset| CommittedOffset {
            offset,
            leader_epoch: -1,
            metadata: String::new(),
        });
        let partition =
            TopicPartition { topic: topic.to_owned(), partition: PartitionIndex(partition) };
        let member = member.map(|id| {
            (id.to_owned(), "/10.0.0.7".to_owned(), "billing-7f9c4d5b8-x2x1j".to_owned())
        });
        OffsetRow { partition, committed, end: Some(1200), member }
    }

    fn at_80(group: &Group, rows: &[OffsetRow]) -> String {
        offsets(group, rows, false, Screen { columns: Some(80), colours: false })
    }

    #[test]
    fn a_group_is_named_once_and_a_partition_has_a_line() {
        let topic = "com.example.orders.created.v1";
        let rows = [
            row(topic, 1, Some(1000), Some(ID)),
            row(topic, 0, None, Some(ID)),
            row("z", 0, Some(1200), None),
        ];
        let expected = "\
com.example.orders.billing-service-production  Stable  lag 200
TOPIC                          PARTITION  CURRENT    LOG-END-OFFSET  LAG  MEMBER
                                           OFFSET
com.example.orders.created.v1          0        -              1200    -       1
com.example.orders.created.v1          1     1000              1200  200       1
z                                      0     1200              1200    0       -

MEMBER  HOST       CONSUMER-ID
     1  /10.0.0.7  billing-7f9c4d5b8-x2x1j-66f43d22-414e-4386-943e-8ecea25c6606
";
        assert_eq!(
            at_80(&group("com.example.orders.billing-service-production", "Stable"), &rows),
            expected
        );
    }

    #[test]
    fn a_long_topic_name_is_printed_above_its_partitions() {
        let topic = "com.example.payments.settlement.settlement-requested.v2";
        let rows = [
            row(topic, 0, Some(1000), None),
            row(topic, 1, Some(1100), None),
            row("z", 0, Some(1200), None),
        ];
        let expected = "\
settlement  Empty  lag 300
com.example.payments.settlement.settlement-requested.v2
PARTITION  CURRENT-OFFSET  LOG-END-OFFSET  LAG
        0            1000            1200  200
        1            1100            1200  100
z
PARTITION  CURRENT-OFFSET  LOG-END-OFFSET  LAG
        0            1200            1200    0
";
        assert_eq!(at_80(&group("settlement", "Empty"), &rows), expected);
        assert_eq!(at_80(&group("new", "Stable"), &[]), "new  Stable  no offsets committed\n");
    }
}
