//! Detects the anomaly in which a transaction consumes its own records before it commits.

use super::Anomaly;
use crate::format::Step;
use crate::history::History;

pub(super) const ROW: Anomaly = Anomaly {
    name: "precommitted-read",
    says: "a transaction polled its own records before they were committed",
    is_bad: true,
    example: "
        0 1 begin transaction send t-0 1
        3 1 done transaction send t-0 1@0; poll t-0 1@0
    ",
    find,
};

fn find(history: &History) -> Vec<String> {
    let mut found = Vec::new();
    for (index, operation) in history.operations.iter().enumerate().filter(|(_, it)| it.transaction)
    {
        for step in &operation.steps {
            let Step::Poll { partition, records } = step else { continue };
            let Some(writes) = history.writes.get(partition) else { continue };
            let own = records
                .iter()
                .filter(|it| writes.get(&it.value).is_some_and(|it| it.operation == index));
            found.extend(
                own.map(|record| format!("client {}: {record:?} of {partition}", operation.client)),
            );
        }
    }
    found
}
