//! The Kafka server: client connections, API handlers, coordinators, the metadata quorum task, and
//! node startup and shutdown.
//!
//! ```text
//! produce  connection → api/produce → partition (check, log append) ─ack=1→ response
//!            └ acks=all: ticket → committer syncs → partition advances → response, in the order of the requests
//! fetch    connection → api/fetch → partition (log read) → enough? response : parked on its partitions
//! group    api/join_group … → coordinator's shard (machine decides, partition append, sync) → response
//! metadata api/* → quorum (controller decides, log, sync) → image → replicas follow → response
//! ```
//!
//! Invariants
//! - A connection sends its responses in request order.
//! - Handlers know no sockets, partitions know no requests; calls go down, values come up, and the
//!   only signal upward is that a partition made progress.
//! - Everything that waits has a bound: slots and output of a connection, request memory, queues of
//!   I/O threads.
//!
//! Outside this crate: the operating system and the executor (`runtime`), command lines, and record
//! storage (`storage`).
//!
//! # Components
//!
//! - **Connection** (`connection`): one task, on one core at a time (`core_balancer.rs`). It starts
//!   each request when its frame is complete and writes responses in request order; waiting for a
//!   sync does not stop the next frame. It allows 128 requests in flight and 4 MiB of unwritten
//!   responses. Authentication is in `authentication.rs`, authorization in `request/peer.rs`,
//!   encryption in `Transport` of `shell/link`, and throttling in `responses.rs` and `throttle.rs`.
//! - **API** (`api`): one file per API key. Dispatch and ApiVersions follow from the list `ROWS`.
//! - **Two halves**: what a controller listener needs exists from the start (`shared_server.rs`);
//!   partitions, groups and fetch sessions come with the broker (`broker.rs`). An API's row names
//!   its half, and its handler gets only that.
//! - **Partition** (`storage/src/partition`): the log under a short lock, with its role
//!   (`role.rs`), waiters and high watermark. In disk mode the high watermark does not pass the
//!   durable offset of any in-sync replica (`follower.rs`, `leader.rs`).
//! - **Replication** (`replication`): one fetcher task per leader (`replica_fetcher.rs`), and one
//!   task that sends ISR changes to the controller (`isr.rs`). `core/replica` decides. A replica
//!   counts as having the records only on evidence (`docs/operate/failover.md`). Neither a fetcher
//!   nor a session (`fetch_session`) visits idle partitions (decision 150).
//! - **Share partitions** (`share`): the leader holds a machine of `core/share` for each group and
//!   partition under a short lock, which requests step. A task for each loads it, writes its state
//!   and dead letters, and expires locks. The share coordinator is called without a socket if it is
//!   local.
//! - **Schema validation** (`schema_validation.rs`): a trait that the binary fills
//!   (`services/validator.rs`), run on threads of its own and fed by `schemas_follower`.
//!   `api/ordered_appends.rs` keeps a connection's batches in order while they wait for it or for a
//!   transaction coordinator.
//! - **Tiered storage** (the crate `remote`): Fetch, ListOffsets and share partitions read through
//!   it. `remote_metadata.rs` gives it its internal topic, and `replication/remote_restart.rs`
//!   starts followers after the remote log.
//! - **Other brokers** (`inter_broker`): verification and markers where a transaction's coordinator
//!   and partitions are on different brokers. `request/last_heard.rs` keeps a late request of
//!   transaction protocol v1 from ending the next transaction.
//! - **Dead brokers** (`dead_brokers.rs`): a controller detects a killed process
//!   (`docs/operate/failover.md`) before its session expires. `silent_brokers.rs` does the same for
//!   a frozen or unplugged one.
//! - **Committer** (`storage/src/committer.rs`): one per log directory. It syncs at once if a
//!   request waits, otherwise after 10 ms or 8 MiB.
//! - **Coordinators** (`coordinator`): one task per led partition of an internal topic owns a
//!   machine of `core/group`, `core/transaction` (`transactions.rs`) or `core/share` (`shares.rs`).
//!   Responses and effects wait only for their own group's uncommitted records (`pending.rs`). A
//!   new kind is a machine and a `CoordinatorService`; `tests.rs` has one.
//! - **Background work** (`storage/src`): checkpoints and retention (`housekeeping.rs`), compaction
//!   (`cleaner`), the scrub (`scrub.rs`) and moves between directories (`moves`) run on the
//!   directories' background threads, with short locks.
//! - **Configuration** (`live_config.rs`): the file, overlaid with the metadata's dynamic settings.
//!   Code reads a setting there at each use.
//! - **Audit log** (`audit.rs`): dispatch, the authorizer and authentication queue events, which
//!   one task appends (`audit_writer.rs`).
//! - **Metrics** (`metrics`): counters per core, served by `metrics_endpoint` under the names that
//!   Kafka dashboards use.
//! - **Quorum** (`quorum`): one task on the control core owns the replica of the metadata log
//!   (`replica.rs`), the committed images (`metadata_loader.rs`) and, while the node leads, the
//!   controller (`active.rs`). Voters and observers run the same task. A standby controller applies
//!   committed records and takes over from that state. The broker's requests go through
//!   `controller_channel.rs`, and clients' in envelopes (`api/forwarding.rs`). `recovery/` rebuilds
//!   a quorum from a stopped node's log (decision 37).
//!
//! # Threads
//!
//! Connections run on one current-thread executor per data core (`headwater.cores`, by default one
//! per CPU); the quorum, timers and the acceptor on one control executor. Tasks never move, but
//! connections do, between two requests: one core serves all of them until it is busy (decision
//! 17).
//!
//! Each log directory has sixteen IO threads for work that a request waits for (at most twelve
//! syncs at once; slow appends), and four for long work (recovery, deletions, compaction, moves,
//! checkpoints, reports). Four threads serve cold reads, lookups that meet a cold page and fetches
//! of very many partitions; sixteen close logs at the stop. IO threads have a lower priority than
//! those of connections (decision 15). An append runs on the connection's core, unless the
//! directory's recent appends took 1 ms more than their bytes explain, or it is one of many in its
//! request and has files to open first.
//!
//! # Acknowledgements, start and stop
//!
//! `docs/troubleshoot/recovery.md` describes the guarantee of each `acks` value. Consumers read up
//! to the high watermark, so with acknowledgements from disk they never see a record that a power
//! loss could erase. A failed sync is never retried: the log directory goes offline until a
//! restart, as it does if another program has removed the synced file (decision 2).
//!
//! Start: lock and read directories → bind listeners → controller listeners accept → load metadata,
//! until the node leads the quorum or has caught up → open logs → register and unfence the broker
//! (new leader epochs) → broker listeners accept.
//!
//! At shutdown, a node lets its followers catch up, stops accepting requests, runs the controlled
//! shutdown, closes its logs and writes checkpoints, and closes the quorum. It then writes
//! `.kafka_cleanshutdown` in each directory whose logs could all be opened. Without that file, the
//! next start checks each log from its recovery point on.

pub mod api;
mod audit;
mod audit_writer;
pub mod authorizer;
pub mod broker;
mod client_metrics;
pub mod client_quotas;
mod commit_pause;
mod concurrent;
pub mod connection;
mod controller_calls;
pub mod coordinator;
mod copies;
mod corrupt_batch;
mod dead_brokers;
pub mod faults;
mod fetch_extension;
pub mod fetch_session;
mod inter_broker;
mod lease;
pub mod live_config;
pub mod loggers;
mod logins;
pub mod machine;
pub mod metrics;
pub mod metrics_endpoint;
pub mod node;
mod producer_ids;
pub mod quorum;
mod remote_metadata;
mod replication;
pub mod request;
pub mod schema_validation;
mod schemas_follower;
mod share;
pub mod shared_server;
mod silent_brokers;
mod storage_follower;
mod tier_state;
mod tls;
mod transaction_end;
