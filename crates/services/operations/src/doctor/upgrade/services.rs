//! The changes for the services, and for the queries of SQL.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;

use super::{Change, Written, connectors, iceberg, list};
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
    Change {
        affects: |services| services.contains("sql"),
        effect: "a SELECT fails at an unusable record or a failed expression, and while its input \
                 is still being built or has stopped",
        step: "To keep getting the other rows, set headwater.sql.errors.policy=skip.",
    },
    Change {
        affects: |services| services.contains("sql"),
        effect: "a string that is not UTF-8 makes its record unreadable for the queries and views \
                 that use it, also for running ones",
        step: "If a producer writes such strings, correct it or declare the column as BYTES.",
    },
    Change {
        affects: |services| services.contains("sql"),
        effect: "a SELECT reads a source's tables and views at one state, from copies on the \
                 server's disk, and spills to that disk unless it has only 1 GiB left",
        step: "To read each relation at a state of its own, set \
               headwater.sql.query.copies.max.bytes=0. To spill into the last GiB, set \
               headwater.sql.query.disk.reserve.bytes=0.",
    },
    Change {
        affects: |services| services.contains("sql"),
        effect: "a new statement has PostgreSQL's schemas, exact names, result columns and \
                 collations, and some statements that were ambiguous are refused",
        step: "Compare your scripts and the clients of the PostgreSQL port with the upgrade steps \
               in docs/reference/changes.md. Running queries and views do not change.",
    },
    Change {
        affects: |services| services.contains("sql"),
        effect: "a new view or persistent query needs all servers upgraded, and ends the way back",
        step: "Create or replace none until you are sure of the upgrade.",
    },
    Change {
        affects: |services| services.contains("rest"),
        effect: "a fast REST consumer gets up to 10,000 records in a response",
        step: "To keep the former limit, set headwater.rest.consumer.max.poll.records=500.",
    },
    Change {
        affects: |services| {
            services.len() == 1
                && ["registry", "rest", "sql"].iter().any(|it| services.contains(*it))
        },
        effect: "a server of Confluent's start scripts without listeners accepts only local \
                 clients",
        step: "If other machines connect, add listeners=http://0.0.0.0:PORT to its file.",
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
        effect: "a view with a row that it cannot compute fails its SELECTs, and can hold its \
                 results back from its sinks",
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
            list(iceberg::CHANGES, "connector", &self.connectors),
            list(OF_QUERIES, "query", &self.queries),
            list(OF_PROCESSES, "server", &self.processes),
        ]
        .concat()
    }
}
