// Generated from crates/services/console/src/api, whose headers list the routes. Do not edit.

/**
 * The cluster's users, ACLs and quotas. Each list has its own error field, because it can fail to
 * load independently of the others.
 */
export type Access = { users: Array<User>,
/**
 * The users whose passwords are in the configuration of the nodes, as far as that is known.
 */
node_users: Array<string>, users_error: ApiError | null, acls: Array<Acl>,
/**
 * Why the ACLs could not be listed. The error's kind is `unsupported` if the cluster has no
 * authorizer.
 */
acls_error: ApiError | null, quotas: Array<Quota>, quotas_error: ApiError | null, };

/**
 * A user with SCRAM credentials.
 */
export type User = {
/**
 * The user name, without the `User:` prefix.
 */
name: string, mechanisms: Array<string>, };

/**
 * Creates a user, or replaces all passwords of a user.
 */
export type SetPassword = { name: string, password: string,
/**
 * `SCRAM-SHA-256` or `SCRAM-SHA-512`; both if absent. The user loses any other.
 */
mechanism?: string, };

export type UserQuery = { name: string, };

export type Acl = {
/**
 * The principal that the ACL applies to, such as `User:alice` or `User:*`.
 */
principal: string,
/**
 * The client address to which the ACL applies, or `*` for all hosts.
 */
host: string,
/**
 * `ALLOW` or `DENY`.
 */
permission: string,
/**
 * `ALL`, `READ`, `WRITE`, `CREATE`, `DELETE`, `ALTER`, `DESCRIBE`, `CLUSTER_ACTION`,
 * `DESCRIBE_CONFIGS`, `ALTER_CONFIGS`, …
 */
operation: string,
/**
 * `TOPIC`, `GROUP`, `CLUSTER` (named `kafka-cluster`), `TRANSACTIONAL_ID`, `DELEGATION_TOKEN`
 * or `USER`.
 */
resource_type: string, resource_name: string,
/**
 * `LITERAL` or `PREFIXED`.
 */
pattern_type: string, };

export type Quota = {
/**
 * The quota's entity, as a map from entity type (`user`, `client-id` or `ip`) to name. A
 * `null` name means the default entity of that type.
 */
entity: { [key in string]: string | null },
/**
 * The quota values, keyed by quota name: `producer_byte_rate`, `consumer_byte_rate`,
 * `request_percentage`, `controller_mutation_rate` or `connection_creation_rate`.
 */
values: { [key in string]: number }, };

/**
 * Changes some limits of an entity, and keeps the others.
 */
export type QuotaEdit = { entity: { [key in string]: string | null },
/**
 * The new limits. `null` removes one.
 */
values: { [key in string]: number | null },
/**
 * The limits that the user has seen. The edit fails with HTTP 409 if one that it changes has
 * changed since.
 */
seen?: { [key in string]: number }, };

/**
 * A request to check whether the ACLs allow a principal to perform an operation on a resource.
 */
export type AccessQuery = {
/**
 * The principal whose access is checked. A name without a principal type gets the prefix
 * `User:`.
 */
principal: string, operation: string, resource_type: string, resource_name: string,
/**
 * The client address for which to check access. If absent, the answer holds for every
 * address, or says that it depends on it.
 */
host?: string, };

export type AccessDecision = { verdict: Verdict, reason: string,
/**
 * The ACL that allows or denies the access.
 */
acl: Acl | null,
/**
 * What the console could not take into account, such as super users that the broker does not
 * report.
 */
caveat: string | null, };

export type Verdict = "allowed" | "denied" | "not_by_acls" | "depends_on_host";

export type Brokers = { brokers: Array<Broker>, quorum: Quorum | null, quorum_error: ApiError | null,
/**
 * Partitions without a leader or with a replica outside the ISR; at most 1,000.
 */
out_of_sync: Array<OutOfSync>, };

export type Broker = { id: number,
/**
 * The broker's address; `null` if the broker appears only in partitions' replica lists.
 */
address: string | null, rack: string | null, up: boolean,
/**
 * Whether this broker is also a voter in the controller quorum.
 */
controller: boolean, leaders: number, replicas: number,
/**
 * The broker's incoming bytes per second; `null` if its metrics are unavailable.
 */
bytes_in: number | null, bytes_out: number | null, log_directories: Array<LogDirectory>,
/**
 * Why the log directories are not known.
 */
error: ApiError | null, };

export type LogDirectory = { path: string, replicas: number, size_bytes: number,
/**
 * The total size in bytes of the volume that contains the log directory.
 */
total_bytes: number | null, usable_bytes: number | null, offline: boolean, };

export type Quorum = { leader: number, epoch: number, high_watermark: Int64, replicas: Array<QuorumReplica>, };

export type QuorumReplica = { id: number, voter: boolean, end_offset: Int64, lag: number, last_fetch: number | null, };

export type OutOfSync = { topic: string, partition: number, leader: number | null, replicas: Array<number>, isr: Array<number>, };

export type Transaction = { transactional_id: string,
/**
 * Such as `Ongoing` or `CompleteCommit`.
 */
state: string, producer_id: Int64, producer_epoch: number, coordinator: number, timeout_ms: number,
/**
 * The start of the open transaction.
 */
started: number | null, partitions: Array<TransactionPartition>, };

export type TransactionPartition = { topic: string, partition: number, };

/**
 * A request to abort the open transaction that the user has seen, which the fields of its
 * [`Transaction`] identify. It fails with HTTP 409 if that transaction has ended.
 */
export type AbortTransaction = { transactional_id: string, producer_id: Int64, producer_epoch: number, started: number, };

export type ClientsQuery = {
/**
 * The client instance id for which all metrics are returned.
 */
instance: string | null, };

export type Clients = { clients: Array<ClientInstance>,
/**
 * The brokers that do not collect client metrics.
 */
disabled_brokers: Array<number>,
/**
 * The brokers that did not respond.
 */
unread_brokers: Array<number>,
/**
 * The data points that the brokers have dropped since they started.
 */
dropped: number, };

export type ClientInstance = { instance_id: string, client_id: string, user: string, software: string, address: string, group: string | null,
/**
 * The broker that received the last push.
 */
broker: number, push_age_ms: number,
/**
 * The mean request latency at the client's slowest broker.
 */
latency_ms: number | null, metrics: Array<ClientMetric>, };

export type ClientMetric = { name: string, labels: Array<[string, string]>, value: number | null, };

/**
 * A 64-bit integer as decimal text, because a JavaScript number holds only 53 bits.
 */
export type Int64 = string;

/**
 * The JSON body of an API error response. It also reports the failure of one item within an
 * otherwise successful response.
 */
export type ApiError = { kind: ErrorKind,
/**
 * What failed and why.
 */
message: string,
/**
 * The name of Kafka's error code, such as `TOPIC_AUTHORIZATION_FAILED`.
 */
kafka_code: string | null, missing_acl: MissingAcl | null,
/**
 * The location of the error in the user's filter expression, if that is what is invalid.
 */
span: Span | null, };

export type ErrorKind = "invalid" | "unauthenticated" | "forbidden" | "read_only" | "not_found" | "conflict" | "busy" | "unavailable" | "unsupported" | "internal";

/**
 * The permission that an action needs, in the words of `kafka-acls`.
 */
export type MissingAcl = {
/**
 * The principal that lacks the ACL, such as `User:alice`.
 */
principal: string,
/**
 * The ACL operation that the user is not allowed to perform, such as `READ`.
 */
operation: string,
/**
 * The type of the resource for which the user lacks an ACL, such as `TOPIC`.
 */
resource_type: string, resource_name: string, };

/**
 * A range of a text in UTF-16 code units, as JavaScript counts. `end` is exclusive.
 */
export type Span = { start: number, end: number, };

/**
 * The data for a chart: time series that share one list of timestamps, oldest first. A missing
 * sample is `null`.
 */
export type Chart = { times: Array<number>, series: Array<Series>, };

export type Series = { name: string, values: Array<number | null>, };

export type HistoryQuery = {
/**
 * How far back the chart goes; one hour by default.
 */
range_ms?: number, };

/**
 * A setting of a topic or a broker.
 */
export type Setting = { name: string,
/**
 * `null` if it is not set or is sensitive.
 */
value: string | null,
/**
 * The value that applies if this resource's own value is removed.
 */
default: string | null,
/**
 * Such as `DYNAMIC_TOPIC_CONFIG`, `STATIC_BROKER_CONFIG` or `DEFAULT_CONFIG`.
 */
source: string,
/**
 * Whether it is set on this very resource.
 */
overridden: boolean, read_only: boolean, sensitive: boolean,
/**
 * The type of the setting's value, such as `LONG`, `BOOLEAN` or `LIST`.
 */
value_type: string,
/**
 * The setting's documentation, as plain text.
 */
doc: string | null, };

export type SettingChanges = {
/**
 * The new values by setting name. A `null` value removes the setting.
 */
changes: { [key in string]: string | null }, validate_only: boolean, };

export type GroupQuery = { id: string, };

export type GroupSummary = { id: string,
/**
 * `classic`, `consumer`, `share` or `streams`; for a classic group of another protocol its
 * name, such as `connect`.
 */
kind: string,
/**
 * Such as `Stable` or `Empty`.
 */
state: string, members: number, topics: Array<string>,
/**
 * Offsets left to read; 0 where only transaction markers remain. `null` without committed
 * offsets, or if it is unknown.
 */
lag: number | null,
/**
 * What is known of the lag, if some partitions leave it unknown.
 */
partial_lag: PartialLag | null,
/**
 * The age of the oldest unread record.
 */
lag_ms: number | null, pace: Pace,
/**
 * The lag over the last hour.
 */
sparkline: Array<number | null>, error: ApiError | null, };

export type PartialLag = {
/**
 * The sum over the other partitions.
 */
at_least: number,
/**
 * The number of partitions whose offsets cannot be read, as during an outage.
 */
unavailable: number,
/**
 * The number of partitions with records, but without a committed offset.
 */
uncommitted: number, };

export type Pace = { "type": "caught_up" } | { "type": "catching_up", eta_ms: number, } | { "type": "steady" } | { "type": "falling_behind" } | { "type": "stuck", since: number, topic: string, partition: number, offset: Int64, } | { "type": "no_members" } | { "type": "unknown" };

export type Group = { summary: GroupSummary, coordinator: number | null, assignor: string, members: Array<Member>, partitions: Array<GroupPartition>,
/**
 * The group's rebalances, newest first. `null` if the cluster does not report them, which is
 * the case for Apache Kafka.
 */
rebalances: Array<Rebalance> | null,
/**
 * Which of the permissions `READ` and `DELETE` the caller lacks on the group.
 */
denied: Array<MissingAcl>,
/**
 * The last reset through this console, until the group's offsets change again.
 */
last_reset: LastReset | null, };

export type Member = { id: string, instance_id: string | null, client_id: string, host: string, };

export type GroupPartition = { topic: string, partition: number,
/**
 * The id of the group member to which the partition is assigned, if any.
 */
member: string | null,
/**
 * The next offset to read.
 */
committed: Int64 | null, end_offset: Int64 | null, lag: number | null, lag_ms: number | null, stuck_since: number | null, };

export type Rebalance = { time: number, reason: string, };

export type ResetRequest = { target: ResetTarget,
/**
 * The topic whose offsets are reset. By default, all topics for which the group has committed
 * offsets.
 */
topic?: string,
/**
 * The partitions of `topic` whose offsets are reset; all of them by default.
 */
partitions?: Array<number>, };

export type ResetTarget = { "type": "start" } | { "type": "end" } | { "type": "time", time: number, } | { "type": "shift", by: Int64, } | { "type": "offset", offset: Int64, };

export type ResetPlan = {
/**
 * The number of members in the group. Its offsets can be reset only while this is 0.
 */
members: number, changes: Array<OffsetChange>,
/**
 * The number of offsets that the group would consume again after the reset, summed over all
 * partitions.
 */
reads_again: number, skips: number, };

export type OffsetChange = { topic: string, partition: number,
/**
 * The committed offset before the change; `null` if there is none.
 */
old: Int64 | null, new: Int64 | null, };

/**
 * A request to apply the `changes` of an offset reset plan. It fails with HTTP 409 if the group
 * has members, or if a committed offset no longer equals the plan's `old` value.
 */
export type SetOffsets = { changes: Array<OffsetChange>, };

export type LastReset = { time: number, user: string | null, undo: SetOffsets, };

export type Health = "healthy" | "warning" | "critical";

export type Overview = { health: Health,
/**
 * The cluster's problems, the most severe first.
 */
problems: Array<Problem>, brokers: number, topics: number, partitions: number,
/**
 * The number of incoming records per second; `null` until two samples have been taken.
 */
records_in: number | null,
/**
 * The cluster's incoming bytes per second; `null` if metrics are unavailable.
 */
bytes_in: number | null, bytes_out: number | null, produce_p99_ms: number | null,
/**
 * The bytes of all replicas; `null` if the caller may not describe the cluster, or a broker
 * does not respond.
 */
disk_bytes: number | null,
/**
 * The usable bytes of the fullest log directory.
 */
disk_free_bytes: number | null,
/**
 * The estimated days until the disk is full, at the last day's growth rate; `null` if the logs
 * are not growing or there is too little history.
 */
disk_days_left: number | null, busiest_topics: Array<BusyTopic>,
/**
 * The groups with lag, after those whose lag a failure hides; `null` if the groups cannot be
 * listed.
 */
groups_behind: Array<GroupSummary> | null, };

export type Problem = { severity: Health,
/**
 * A short description of the problem, such as "3 partitions have no leader".
 */
title: string,
/**
 * A sentence that explains the problem's cause, such as "Broker 2 is down."
 */
cause: string, link: Link, record: import('./platform').RecordLocation | null, };

export type FindingsQuery = {
/**
 * Whether to observe the traffic for ten seconds first, which is needed to detect growing lag
 * and tiny batches.
 */
watch: boolean, };

/**
 * A finding of `headwater doctor`.
 */
export type Finding = { check: string, title: string, evidence: string, advice: string,
/**
 * A suggested command for this finding, quoted so that it can be pasted into a shell.
 */
command: string | null, };

/**
 * A link to the console page that has details on a problem.
 */
export type Link = { "type": "topic", name: string, } | { "type": "group", id: string, } | { "type": "broker", id: number, } | { "type": "brokers" } | { "type": "transactions" } | { "type": "pipeline" } | { "type": "connector", name: string, } | { "type": "query", name: string, } | { "type": "dead_letters", name: string, };

/**
 * Records per second at the last sample: written to each topic, and read by each group.
 */
export type Rates = { topics: { [key in string]: number }, groups: { [key in string]: number }, };

export type ReassignmentTarget = { brokers: Array<number>, replication_factor: number, };

/**
 * A partition's replica lists before and after a reassignment. The first replica of a list is the
 * preferred leader.
 */
export type ReplicaChange = { partition: number, old: Array<number>, new: Array<number>, };

export type BusyTopic = { name: string,
/**
 * Records per second.
 */
rate: number, sparkline: Array<number | null>, };

export type NewRecord = {
/**
 * The partition to produce to. If absent, the key chooses it as for the topic's producers, and
 * a tombstone goes to every partition that has its key.
 */
partition?: number, key: Input, value: Input, headers?: Array<NewHeader>, };

export type NewHeader = { name: string, value: Input, };

/**
 * The content of a key, value or header to produce. The UI should send content that the user did
 * not edit as `base64`, which preserves its bytes.
 */
export type Input = { "type": "null" } | { "type": "text", text: string, } | { "type": "json", text: string, } | { "type": "base64", text: string, } | { "type": "hex", text: string, } | { "type": "int32", text: string, } | { "type": "int64", text: string, } | { "type": "msgpack", text: string,
/**
 * When an existing record is edited: its original bytes, in Base64. They are used to
 * preserve data that the JSON does not show.
 */
original?: string, } | { "type": "schema", id: number, text: string,
/**
 * The subject in whose schema registry context the schema id is looked up. Defaults to the
 * topic's subject.
 */
subject?: string,
/**
 * When editing a record: its original bytes, in Base64. Any content that the JSON does not
 * show is preserved from them.
 */
original?: string, };

export type Produced = { partition: number, offset: Int64, warning?: string, };

/**
 * The check of a record, and the doubt about its partition.
 */
export type RecordPreview = {
/**
 * Why the key's other records may be in another partition.
 */
warning: string | null,
/**
 * The partition to which the record would be produced; `null` if it could be any partition.
 */
partition: number | null, key_error: string | null, value_error: string | null, headers_error: string | null, };

/**
 * A request to produce byte-for-byte copies of existing records, with a new timestamp.
 */
export type CopyRecords = { source_topic: string,
/**
 * The records to copy; at most 1,000.
 */
records: Array<RecordId>,
/**
 * Whether each copied record keeps its original partition number instead of being partitioned
 * by key. True by default when copying within one topic.
 */
keep_partition?: boolean, };

export type RecordId = { partition: number, offset: Int64, };

export type ImportQuery = {
/**
 * The format of the data to import. It is detected automatically if absent.
 */
format?: ImportFormat,
/**
 * The name of the file, whose extension helps to detect the format.
 */
file_name?: string,
/**
 * The text of an unquoted cell that means null.
 */
null_text?: string,
/**
 * For a table without a schema: whether numbers and booleans are written as such.
 */
infer_types?: boolean,
/**
 * When importing exported records: whether they keep their schema ids, whatever those mean in
 * this cluster's registry.
 */
keep_schema_ids?: boolean,
/**
 * The field or column that becomes the key.
 */
key_field?: string,
/**
 * The id of the registered schema with which each imported value is encoded.
 */
schema_id?: number,
/**
 * Encodes each key with this schema.
 */
key_schema_id?: number,
/**
 * CSV columns to leave out, separated by commas.
 */
skip_columns?: string,
/**
 * The decimal separator used by numbers in the imported CSV file.
 */
decimal_separator?: DecimalSign,
/**
 * When importing records that were downloaded from the console: whether they are partitioned
 * by key instead of keeping their original partitions.
 */
repartition?: boolean,
/**
 * When importing records that were downloaded from the console: whether they get the current
 * time instead of their original timestamps.
 */
new_timestamps?: boolean,
/**
 * Only reads the file, and reports the format and the count.
 */
validate_only?: boolean, };

export type DecimalSign = "point" | "comma";

export type ImportFormat = "download" | "json" | "avro_json" | "database_text" | "csv" | "lines";

/**
 * The result of producing several records in one console request. No record is written unless the
 * whole input is valid.
 */
export type ProducedMany = { format: ImportFormat | null, records: number,
/**
 * The records that the broker acknowledged.
 */
written: number, last: Produced | null,
/**
 * The first failure, if `written` is less than `records`.
 */
error: ApiError | null,
/**
 * Warnings about parts of the imported file that may be interpreted differently than the user
 * intended.
 */
warnings: Array<string>,
/**
 * The beginnings of the first values of an imported file, as they were read.
 */
preview: Array<string>, };

/**
 * A request to redrive dead letters. Its fields correspond to the `headwater redrive` options of
 * the same names.
 */
export type RedriveRequest = { cause?: string, source?: string, since?: number, until?: number, filter?: string, max_redrives?: number, trust_offsets?: boolean, allow_duplicates?: boolean, to?: string, ignore_source?: boolean,
/**
 * A search-and-replace edit to apply to each resent record: the text to find, and its
 * replacement.
 */
replace?: [string, string],
/**
 * The edits to apply to each record before it is resent: `PATH=TEXT` sets the field at that
 * path, and `PATH` alone removes it.
 */
edits?: Array<string>, keep_timestamps?: boolean, rate?: number,
/**
 * The end offsets, by partition, that an earlier preview returned. They keep the redrive from
 * resending dead-letter records that the preview did not count.
 */
end_offsets?: { [key in number]: Int64 }, };

/**
 * An event that is streamed to the browser while dead-letter records are resent. The last event is
 * `end` or `error`.
 */
export type RedriveEvent = { "type": "progress", read_offsets: number, total_offsets: number, sent: number, } | { "type": "end", report: DeadLetters, } | { "type": "error", error: ApiError, };

export type DeadLetters = { already_sent: number, filtered_out: number, selected: number, sent: number,
/**
 * The dead letters grouped by failure cause, including both those selected for resending and
 * those skipped.
 */
causes: Array<DeadLetterCause>, skipped: Array<SkippedLetters>, targets: Array<RedriveTarget>, warnings: Array<string>,
/**
 * An example of the requested edit: the first value that it changes, before and after the
 * change.
 */
edit_example: [string, string] | null,
/**
 * Whether all dead letters were examined. False if a preview reached the time limit
 * `scan.max.ms`, or if the services are shutting down.
 */
is_complete: boolean, end_offsets: { [key in number]: Int64 }, };

export type DeadLetterCause = { cause: string, source: string | null, message: string, letters: number, oldest: number, newest: number, };

/**
 * The letters that are skipped for one reason, and the first of them.
 */
export type SkippedLetters = {
/**
 * Why the dead letters were skipped, such as `failed_again`. The names are the same as in the
 * JSON output of the `redrive` command.
 */
reason: string, letters: number, partition: number, offset: Int64, message: string, };

export type RedriveTarget = { topic: string, records: number,
/**
 * Whether the target topic is compacted; null if the user may not read its settings.
 */
is_compacted: boolean | null, };

export type FilterQuery = { text: string, };

/**
 * How the console parsed a record filter: its kind, and the words to highlight.
 */
export type FilterInfo = { kind: FilterKind,
/**
 * The search terms to highlight in the result rows. Words match regardless of case.
 */
words: Array<string>, };

export type FilterKind = "empty" | "words" | "key" | "expression";

export type Direction = "backward" | "forward";

export type ScanQuery = {
/**
 * Where the scan starts: `newest` (default), `oldest`, `time:MS`, `offset:N` (in each selected
 * partition), `group:ID` or `cursor:CURSOR`.
 */
start?: string,
/**
 * The direction in which the topic is scanned. The default is backward if the scan starts at
 * `newest`, and forward otherwise.
 */
direction?: Direction,
/**
 * The partitions to scan, as a comma-separated list such as `0,3`. By default, all partitions.
 */
partitions?: string, filter?: string,
/**
 * The maximum number of records to return: 200 by default, at most 1,000. For a download, it
 * is 10,000 by default and at most 1,000,000.
 */
limit?: number,
/**
 * Limits the scan to records with a timestamp at or after this time.
 */
from?: number,
/**
 * Only records before this time.
 */
to?: number,
/**
 * Whether the scan also returns the records of aborted and open transactions.
 */
uncommitted?: boolean,
/**
 * Whether a search by `key:` reads all partitions. With `false`, it reads only those to which
 * the key's text hashes, and so can miss keys that were serialized with a schema.
 */
all_partitions?: boolean,
/**
 * Whether to return only the latest record of each key, omitting deleted keys. Requires a
 * backward scan.
 */
latest?: boolean,
/**
 * The fields to keep in preference to others when a record is shortened for display, as a
 * comma-separated list of dotted paths.
 */
columns?: string,
/**
 * The format in which to decode record keys. If absent, it is detected for each record.
 */
key_format?: Format, value_format?: Format, };

export type FormatQuery = { key_format?: Format, value_format?: Format, };

export type DownloadQuery = { format: DownloadFormat, };

export type DownloadFormat = "jsonl" | "csv";

export type DownloadPreview = {
/**
 * Whether the download would stop at its limit while records remain.
 */
truncated: boolean, };

/**
 * The format of a record's key or value. In a request, `avro`, `protobuf` and `json_schema` are
 * equivalent: each means that the Schema Registry is used.
 */
export type Format = "null" | "empty" | "json" | "avro" | "protobuf" | "json_schema" | "msgpack" | "text" | "integer" | "hex" | "group_record";

/**
 * An event in the streamed response of a topic scan. The first event is `start`, and the last is
 * `end` or `error`.
 */
export type ScanEvent = { "type": "start",
/**
 * The cursor for the position at which this scan starts. It can also be used to scan from
 * there in the opposite direction.
 */
cursor: string, direction: Direction, filter: FilterInfo,
/**
 * The number of offsets in the selected partitions and time range, which approximates the
 * number of records to scan.
 */
total: number,
/**
 * The partitions to which a `key:` filter narrowed the scan, if it did. The UI should then
 * offer to repeat the scan with `all_partitions`.
 */
key_partitions: Array<number> | null, } | { "type": "row" } & Row | { "type": "gap", partition: number, first_offset: Int64, count: number, } | { "type": "progress" } & Progress | { "type": "partition_error", partition: number, error: ApiError, } | { "type": "end", reason: EndReason, progress: Progress, } | { "type": "error", error: ApiError, };

export type Progress = {
/**
 * The cursor with which a new request can resume the scan after the rows sent so far.
 */
cursor: string, scanned: number, scanned_bytes: number, matched: number,
/**
 * The number of records that could not be decoded, or for which the filter expression exceeded
 * its evaluation cost limit.
 */
undecodable: number, filter_warning?: string,
/**
 * The timestamp of the last record that was scanned.
 */
reached: number | null, elapsed_ms: number, };

export type EndReason = "limit" | "exhausted" | "budget";

export type TailEvent = { "type": "rows",
/**
 * The new records, oldest first; at most 100.
 */
rows: Array<Row>,
/**
 * The number of records that the live tail has skipped since its previous event in order
 * to keep up with the topic.
 */
skipped: number, cursor: string, } | { "type": "partition_error", partition: number, error: ApiError, } | { "type": "error", error: ApiError, };

/**
 * One row of the console's record list: a preview of a record, truncated to about 2 KB.
 */
export type Row = { partition: number, offset: Int64, timestamp: number, key: Preview, value: Preview, headers: Array<HeaderPreview>, transaction: TransactionOutcome | null, };

export type TransactionOutcome = "committed" | "aborted" | "open";

export type Preview = { format: Format, size: number,
/**
 * The previewed content as text, JSON or hex digits. Empty if the content is listed field by
 * field in `fields`.
 */
text: string,
/**
 * If the value is an object, its fields with nested objects flattened, in their original
 * order. An array counts as a single field.
 */
fields: Array<Field>, truncated: boolean, schema: SchemaRef | null,
/**
 * Why the data cannot be decoded in the format that the user selected or the record indicates.
 * The bytes are then shown as text or hex.
 */
error: string | null, };

export type Field = { path: Array<string>, kind: FieldKind,
/**
 * The field's value as text: a string is unquoted, and any other value is JSON.
 */
text: string, };

export type FieldKind = "string" | "number" | "boolean" | "null" | "json";

export type HeaderPreview = { name: string,
/**
 * Text, or hex digits if it is not text.
 */
value: string | null, };

export type SchemaRef = {
/**
 * `null` if the record names its schema by GUID and the registry reports no id.
 */
id: number | null,
/**
 * The name of the schema's Avro record or Protobuf message.
 */
name: string | null, subject: string | null, version: number | null, };

/**
 * A whole key, value or header value.
 */
export type Content = { format: Format, size: number,
/**
 * The decoded content. For the formats `json`, `avro`, `protobuf`, `json_schema`, `msgpack`
 * and `integer` it is JSON, whose numbers the client must parse without losing precision. For
 * other formats it is plain text or hex.
 */
text: string,
/**
 * The exact bytes of the key, value or header value, in Base64; `null` if it is null.
 */
base64: string | null,
/**
 * The length of the registry's prefix: a magic byte, four bytes of id, then Protobuf's message
 * indexes.
 */
prefix_bytes: number, schema: SchemaRef | null, error: string | null, };

export type Header = { name: string, value: Content, };

export type RecordDetail = { partition: number, offset: Int64, timestamp: number,
/**
 * Whether the broker set the timestamp.
 */
log_append_time: boolean, key: Content, value: Content, headers: Array<Header>, transaction: TransactionOutcome | null, batch: Batch, };

export type Batch = { base_offset: Int64, records: number, size_bytes: number,
/**
 * `none`, `gzip`, `snappy`, `lz4` or `zstd`.
 */
compression: string, leader_epoch: number, producer_id: Int64 | null, producer_epoch: number | null, };

/**
 * The history of one key: the records in a partition that have the same key as the record that the
 * user selected.
 */
export type KeyHistory = {
/**
 * The records with this key, newest first. The list is limited to 100 records and about 4 MB.
 */
versions: Array<KeyVersion>,
/**
 * Whether the list has all of the key's records.
 */
complete: boolean,
/**
 * The number of records that were searched; `null` if the broker's index has found the key's.
 */
scanned: number | null, };

export type KeyVersion = {
/**
 * The record's version, in a topic with key versions.
 */
version: Int64 | null,
/**
 * Whether this is the mark of the key's erasure, which has no value.
 */
is_erasure: boolean, offset: Int64, timestamp: number, value: Content, };

export type TimelineQuery = { partitions?: string,
/**
 * The start of the timeline's time range. The default is the timestamp of the oldest record.
 */
from?: number,
/**
 * The end of the timeline's time range. The default is just after the newest record.
 */
to?: number,
/**
 * The number of time buckets in the timeline: 100 by default, at most 200.
 */
buckets?: number, };

/**
 * A histogram of a topic's record counts over time, estimated from offsets. Bucket `i` begins at
 * `from + i * bucket_ms`. For an empty topic, the list of counts is empty.
 */
export type Timeline = { from: number, bucket_ms: number, counts: Array<number>,
/**
 * True if older records are in remote storage, which the timeline does not cover.
 */
local_only?: boolean, };

export type SchemaQuery = {
/**
 * A subject that selects the schema context in which the schema id is looked up. Without it,
 * the default context is used.
 */
subject?: string, };

/**
 * A schema as a table of fields.
 */
export type SchemaOutline = { id: number,
/**
 * `AVRO`, `PROTOBUF` or `JSON`.
 */
schema_type: string, name: string | null,
/**
 * The schema's fields as a flat list, in which nested fields follow their parent.
 */
fields: Array<SchemaField>,
/**
 * An example value for the schema, as JSON, which prefills the console's form for producing a
 * record.
 */
example: string, };

export type SchemaField = { path: Array<string>,
/**
 * The field's type, such as `string`, `null | long` or `array<Leg>`.
 */
field_type: string,
/**
 * The field's logical type, such as `timestamp-millis` or `decimal(9,2)`.
 */
logical_type: string | null,
/**
 * The field's default value, as JSON.
 */
default: string | null, doc: string | null, };

/**
 * The latest versions of the subjects `TOPIC-key` and `TOPIC-value`.
 */
export type TopicSchemas = { key: SubjectVersion | null, value: SubjectVersion | null, };

export type SubjectVersion = { subject: string, version: number, outline: SchemaOutline, };

export type Session = {
/**
 * Whether the cluster is secured. If so and `user` is `null`, show the sign-in page.
 */
sign_in_required: boolean, user: string | null, read_only: boolean, version: string, };

export type SessionDetails = {
/**
 * The groups in the user's token.
 */
groups: Array<string>,
/**
 * Where single sign-on begins, if it is configured.
 */
sign_on_url: string | null,
/**
 * The reason why the last single sign-on attempt failed. It is returned only once.
 */
sign_on_failure: string | null,
/**
 * Whether the cluster is secured. If so and `user` is `null`, show the sign-in page.
 */
sign_in_required: boolean, user: string | null, read_only: boolean, version: string, };

/**
 * A user name with a password, or an OAuth token.
 */
export type SignIn = { user?: string, password?: string, token?: string, };

export type Cluster = { id: string,
/**
 * The setting `cluster.name`.
 */
name: string,
/**
 * The brokers' advertised addresses, separated by commas.
 */
bootstrap_servers: string, health: Health, topics: number,
/**
 * `null` if the groups cannot be listed.
 */
groups: number | null, brokers: number, has_registry: boolean,
/**
 * Whether the nodes have Headwater's metrics endpoint. Without it there are no byte rates,
 * latencies or rebalance causes.
 */
has_metrics: boolean,
/**
 * The cluster operations for which the caller is not authorized.
 */
denied: Array<MissingAcl>, };

/**
 * The topic names, group ids and broker ids that the console's command palette offers.
 */
export type Names = { topics: Array<string>, groups: Array<string>, brokers: Array<number>, };

/**
 * A search that all users of this console can open, if they may read its topic.
 */
export type SavedSearch = { name: string, topic: string,
/**
 * The query string of the search page's URL, without the leading `?`.
 */
query: string,
/**
 * The user who saved it; absent without a signed-in user. It is ignored in a request. Other
 * users need `ALTER` on the cluster to replace or delete the search.
 */
owner?: string, };

export type SavedSearchId = { name: string, topic: string, };

export type TopicName = { name: string,
/**
 * Whether the topic is one of Kafka's internal topics or has a name that begins with `_`.
 */
internal: boolean, partitions: number, replication_factor: number, offline_partitions: number, under_replicated_partitions: number, };

export type TopicStatsRequest = {
/**
 * The names of the topics for which statistics are requested; at most 1,000.
 */
names: Array<string>, };

/**
 * A topic's statistics. A value is `null` if it is unknown or the caller is not authorized to see
 * it.
 */
export type TopicStats = { name: string,
/**
 * The record count, estimated as end offsets minus start offsets. It therefore includes
 * transaction markers and records that compaction has removed.
 */
records: number | null,
/**
 * The topic's size in bytes, counting one replica of each partition.
 */
size_bytes: number | null,
/**
 * Records per second.
 */
rate: number | null,
/**
 * The topic's rate of produced records over the last hour, as points for a small chart.
 */
sparkline: Array<number | null>,
/**
 * The largest record timestamp.
 */
last_write: number | null,
/**
 * The topic's retention time in milliseconds; -1 means unlimited.
 */
retention_ms: number | null, compacted: boolean,
/**
 * Whether the topic's records can be deleted on request. False if `cleanup.policy` is only
 * `compact`.
 */
can_be_emptied: boolean,
/**
 * The topic's `headwater.delete.protection`; `null` also if the brokers have no such setting.
 */
is_protected: boolean | null,
/**
 * The topic's `headwater.key.versions`; `null` if its settings cannot be read.
 */
has_key_versions: boolean | null,
/**
 * The groups that have committed offsets for this topic, largest lag first.
 */
readers: Array<Reader>,
/**
 * False if some groups could not be listed or described, so that `readers` may lack some.
 */
has_all_readers: boolean, };

export type Reader = { group: string,
/**
 * `null` if it is unknown.
 */
lag: number | null, };

export type Topic = { name: string, id: string, internal: boolean, stats: TopicStats, partitions: Array<Partition>,
/**
 * The operations on the topic that the caller lacks, of `READ`, `WRITE`, `DELETE`, `ALTER`,
 * `DESCRIBE_CONFIGS` and `ALTER_CONFIGS`.
 */
denied: Array<MissingAcl>,
/**
 * Present if the topic is tiered and the caller may describe the cluster.
 */
tiers?: TopicTiers, };

export type TopicTiers = { partitions: Array<PartitionTiers>, problems: Array<string>, };

/**
 * A partition's tiered storage statistics, as reported by its leader. Unknown values are `null`.
 */
export type PartitionTiers = { partition: number, local_start_offset: Int64 | null, remote_bytes: number | null, copy_lag_bytes: number | null, };

export type Partition = { partition: number, leader: number | null, replicas: Array<number>, isr: Array<number>, start_offset: Int64 | null, end_offset: Int64 | null, size_bytes: number | null, error: ApiError | null, };

export type CreateTopic = { name: string,
/**
 * The partition count of the new topic. If absent, the broker's default is used.
 */
partitions?: number, replication_factor?: number, settings?: { [key in string]: string }, validate_only?: boolean, };

export type AddPartitions = {
/**
 * The number of partitions afterwards.
 */
total: number, };

/**
 * A request to delete all records of a topic, or of some of its partitions.
 */
export type EmptyTopic = {
/**
 * The partitions whose records are deleted; all of the topic's partitions if absent.
 */
partitions?: Array<number>, };

/**
 * A consumer group that reads the topic. The figures in its summary cover only this topic's
 * partitions.
 */
export type TopicGroup = { summary: GroupSummary, partitions: Array<GroupPartition>, };

/**
 * An idempotent or transactional producer that the partitions remember.
 */
export type Producer = { producer_id: Int64, epoch: number, transactional_id: string | null, last_write: number, partitions: Array<number>, open_transactions: Array<OpenTransaction>, };

export type OpenTransaction = { partition: number, start_offset: Int64, };

export type KeyToErase = {
/**
 * The key's bytes in Base64.
 */
key: string, };

export type ErasurePreview = { version: Int64,
/**
 * What would be erased, such as `3 records`; `null` if the key is erased already.
 */
amount: string | null,
/**
 * The copies that the erasure does not reach, each as a sentence.
 */
unreached: Array<string>, };

export type EraseKey = {
/**
 * The key's bytes in Base64.
 */
key: string,
/**
 * The version in the preview.
 */
version: Int64, };

/**
 * An erasure whose records are hidden. Repeating its request returns its present state.
 */
export type Erasure = {
/**
 * What this request has erased, such as `3 records`; `null` if the key was erased already.
 */
amount: string | null,
/**
 * Whether all replicas have removed the bytes.
 */
is_complete: boolean,
/**
 * Sentences that say so, or name the brokers that have not.
 */
progress: string, };
