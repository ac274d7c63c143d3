//! The node: connections, APIs, coordinators, quorum driver, start and stop.
//!
//! ```text
//! produce  connection → api/produce → partition (check, log append) ─ack=1→ answer
//!            └ acks=all: ticket → committer syncs → partition advances → answer, in the order of the requests
//! fetch    connection → api/fetch → partition (log read) → enough? answer : parked on its partitions
//! group    api/join_group … → coordinator's shard (machine decides, partition append, sync) → answer
//! metadata api/* → quorum (controller decides, log, sync) → image → replicas follow → answer
//! ```
//!
//! Invariants
//! - Answers leave a connection in the order of its requests.
//! - Handlers know no sockets, partitions know no requests; calls go down, values come up, and the only signal upward
//!   is that a partition made progress.
//! - Everything that waits has a bound: slots and output of a connection, request memory, queues of I/O threads.
//!
//! What it does not know: the operating system and the executor (`runtime`), command lines, how records are kept (`storage`).

pub mod api;
pub mod authorizer;
pub mod broker;
pub mod client_quotas;
mod concurrent;
pub mod connection;
mod controller_calls;
pub mod coordinator;
mod copies;
mod dead_brokers;
pub mod faults;
mod inter_broker;
pub mod live_config;
pub mod loggers;
mod logins;
pub mod machine;
pub mod metrics;
pub mod metrics_endpoint;
pub mod node;
mod producer_ids;
pub mod quorum;
mod replication;
pub mod request;
pub mod schema_validation;
mod schemas_follower;
mod share;
pub mod shared_server;
mod silent_brokers;
mod storage_follower;
mod tls;
mod transaction_end;
