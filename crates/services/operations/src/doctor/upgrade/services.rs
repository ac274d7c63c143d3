//! The changes for the services, and for the queries of SQL.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;

use super::{Change, Written, connectors, list};
use crate::doctor::Finding;

/// What the services processes of the previous release run.
#[derive(Debug, Default)]
pub struct EarlierServices {
    /// The names of each process's services, by its URL.
    pub processes: BTreeMap<String, BTreeSet<String>>,
    pub connectors: BTreeMap<String, Written>,
    pub queries: BTreeMap<String, Query>,
}

/// A persistent query, as `GET /sql/queries` describes it.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Query {
    pub id: String,
    pub statement: String,
    pub view: Option<String>,
    pub skipped_records: Option<u64>,
}

const OF_PROCESSES: &[Change<BTreeSet<String>>] = &[
    Change {
        affects: |services| services.contains("rest"),
        effect: "a REST consumer commits a response only with its next GET, and a new one begins \
                 at the earliest record",
        step: "To keep the former behaviour, set headwater.rest.consumer.enable.auto.commit=true \
               and headwater.rest.consumer.auto.offset.reset=latest.",
    },
    Change {
        affects: |services| services.contains("rest"),
        effect: "the REST Proxy refuses an Avro decimal that is a string of digits",
        step: "If producers send decimals as strings of bytes, set \
               headwater.rest.avro.refuse.quoted.decimals=false.",
    },
    Change {
        affects: |services| services.contains("sql"),
        effect: "a push query ends at a deletion that its client could take for a row",
        step: "To omit deletions, set headwater.sql.query.push.tombstones=skip.",
    },
    Change {
        affects: |services| services.contains("sql"),
        effect: "a new statement computes PostgreSQL's values, in the time zone of its client or \
                 its sources",
        step: "To keep ksqlDB's values and UTC, set headwater.sql.dialect=ksqldb and \
               headwater.sql.time.zone=UTC. Existing queries do not change.",
    },
    Change {
        affects: |services| services.contains("sql"),
        effect: "a new persistent query reads its streams from their beginning, and an INSERT INTO \
                 from a stream with records needs a named start",
        step: "To keep starting at the end, set headwater.sql.streams.auto.offset.reset=latest.",
    },
];

const OF_QUERIES: &[Change<Query>] = &[
    Change {
        affects: |it| it.view.is_none() && it.skipped_records.is_some_and(|count| count > 0),
        effect: "a query that has skipped records so far stops at the next one",
        step: "Correct their producer, or keep skipping them with headwater.sql.errors.policy=skip.",
    },
    Change {
        affects: |it| it.view.is_none() && it.skipped_records.is_none_or(|count| count == 0),
        effect: "an unusable record or a failed expression stops a query without a dead-letter topic",
        step: "To keep skipping them, set headwater.sql.errors.policy=skip.",
    },
    Change {
        affects: |it| it.has("WINDOW") && !it.has("GRACE") && !it.has("FINAL"),
        effect: "a window without GRACE PERIOD accepts records for a day after its end",
        step: "To keep a shorter time, create the query again with that GRACE PERIOD.",
    },
    Change {
        affects: |it| it.view.is_some(),
        effect: "a view with a row that it cannot compute fails its SELECTs",
        step: "Use NULLIF or CASE in the view, or keep leaving such rows out with ALTER QUERY id \
               SET 'ksql.errors.policy' = 'skip' once all servers are upgraded.",
    },
];

impl Query {
    /// Whether a query other than a view's has a keyword.
    fn has(&self, keyword: &str) -> bool {
        let mut words = self.statement.split(|it: char| !it.is_alphanumeric() && it != '_');
        self.view.is_none() && words.any(|word| word.eq_ignore_ascii_case(keyword))
    }
}

impl EarlierServices {
    pub fn changes(&self) -> Vec<Finding> {
        [
            list(connectors::CHANGES, "connector", &self.connectors),
            list(OF_QUERIES, "query", &self.queries),
            list(OF_PROCESSES, "server", &self.processes),
        ]
        .concat()
    }
}
