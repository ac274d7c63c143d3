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
];

const OF_QUERIES: &[Change<Query>] = &[];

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
