// Generated from crates/services/console/src/api, whose headers list the routes. Do not edit.

/**
 * Each of the three lists can fail alone.
 */
export type Access = { users: Array<User>, users_error: ApiError | null, acls: Array<Acl>,
/**
 * Of the kind `unsupported` if the cluster has no authorizer.
 */
acls_error: ApiError | null, quotas: Array<Quota>, quotas_error: ApiError | null, };

/**
 * A user with SCRAM credentials.
 */
export type User = {
/**
 * Without `User:`.
 */
name: string, mechanisms: Array<string>, };

/**
 * Creates a user or changes the password.
 */
export type SetPassword = { name: string, password: string,
/**
 * `SCRAM-SHA-256` or `SCRAM-SHA-512`; both if absent.
 */
mechanism?: string, };

export type UserQuery = { name: string, };

export type Acl = {
/**
 * Such as `User:alice` or `User:*`.
 */
principal: string,
/**
 * An address, or `*`.
 */
host: string,
/**
 * `ALLOW` or `DENY`.
 */
permission: string,
/**
 * `ALL`, `READ`, `WRITE`, `CREATE`, `DELETE`, `ALTER`, `DESCRIBE`, `CLUSTER_ACTION`, `DESCRIBE_CONFIGS`, `ALTER_CONFIGS`, …
 */
operation: string,
/**
 * `TOPIC`, `GROUP`, `CLUSTER` (named `kafka-cluster`), `TRANSACTIONAL_ID`, `DELEGATION_TOKEN` or `USER`.
 */
resource_type: string, resource_name: string,
/**
 * `LITERAL` or `PREFIXED`.
 */
pattern_type: string, };

export type Quota = {
/**
 * By `user`, `client-id` or `ip`. `null` is the default entity of that type.
 */
entity: { [key in string]: string | null },
/**
 * By `producer_byte_rate`, `consumer_byte_rate`, `request_percentage`, `controller_mutation_rate` or `connection_creation_rate`.
 */
values: { [key in string]: number }, };

/**
 * "May X read Y?"
 */
export type AccessQuery = {
/**
 * `User:` is added to a name without a type.
 */
principal: string, operation: string, resource_type: string, resource_name: string,
/**
 * If absent, only ACLs for all hosts apply.
 */
host?: string, };

export type AccessDecision = { allowed: boolean, reason: string,
/**
 * The ACL that decides.
 */
acl: Acl | null,
/**
 * What the console could not take into account, such as super users that the broker does not report.
 */
caveat: string | null, };

export type Brokers = { brokers: Array<Broker>, quorum: Quorum | null, quorum_error: ApiError | null,
/**
 * Partitions without a leader or with a replica outside the ISR; at most 1,000.
 */
out_of_sync: Array<OutOfSync>, };

export type Broker = { id: number,
/**
 * `null` for a broker that is known only as a replica.
 */
address: string | null, rack: string | null, up: boolean,
/**
 * Whether it is also a voter of the quorum.
 */
controller: boolean, leaders: number, replicas: number,
/**
 * Per second; `null` without metrics.
 */
bytes_in: number | null, bytes_out: number | null, log_directories: Array<LogDirectory>,
/**
 * Why the log directories are not known.
 */
error: ApiError | null, };

export type LogDirectory = { path: string, replicas: number, size_bytes: number,
/**
 * Of the volume.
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
 * Fences the producer, which aborts its open transaction.
 */
export type AbortTransaction = { transactional_id: string, };

/**
 * A 64-bit integer as decimal text, because a JavaScript number holds only 53 bits.
 */
export type Int64 = string;

/**
 * The body of every failed response, and the failure of one part of a response.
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
 * The part of the filter that is wrong.
 */
span: Span | null, };

export type ErrorKind = "invalid" | "unauthenticated" | "forbidden" | "read_only" | "not_found" | "conflict" | "busy" | "unavailable" | "unsupported" | "internal";

/**
 * The permission that an action needs, in the words of `kafka-acls`.
 */
export type MissingAcl = {
/**
 * Such as `User:alice`.
 */
principal: string,
/**
 * Such as `READ`.
 */
operation: string,
/**
 * Such as `TOPIC`.
 */
resource_type: string, resource_name: string, };

/**
 * A range of a text in UTF-16 code units, as JavaScript counts. `end` is exclusive.
 */
export type Span = { start: number, end: number, };

/**
 * Series over the same times, oldest first. A missing sample is `null`.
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
 * Such as `LONG`, `BOOLEAN` or `LIST`.
 */
value_type: string,
/**
 * Plain text.
 */
doc: string | null, };

export type SettingChanges = {
/**
 * `null` removes a setting.
 */
changes: { [key in string]: string | null }, validate_only: boolean, };

export type GroupQuery = { id: string, };

export type GroupSummary = { id: string,
/**
 * `classic`, `consumer`, `share` or `streams`; for a classic group of another protocol its name, such as `connect`.
 */
kind: string,
/**
 * Such as `Stable` or `Empty`.
 */
state: string, members: number, topics: Array<string>,
/**
 * Offsets left to read; 0 where only transaction markers remain. `null` without committed offsets.
 */
lag: number | null,
/**
 * The age of the oldest unread record.
 */
lag_ms: number | null, pace: Pace,
/**
 * The lag over the last hour.
 */
sparkline: Array<number | null>, error: ApiError | null, };

export type Pace = { "type": "caught_up" } | { "type": "catching_up", eta_ms: number, } | { "type": "steady" } | { "type": "falling_behind" } | { "type": "stuck", since: number, topic: string, partition: number, offset: Int64, } | { "type": "no_members" } | { "type": "unknown" };

export type Group = { summary: GroupSummary, coordinator: number | null, assignor: string, members: Array<Member>, partitions: Array<GroupPartition>,
/**
 * Newest first. `null` if the cluster does not report them, as Apache Kafka does not.
 */
rebalances: Array<Rebalance> | null,
/**
 * The operations on the group that the caller lacks, of `READ` and `DELETE`.
 */
denied: Array<MissingAcl>, };

export type Member = { id: string, instance_id: string | null, client_id: string, host: string, };

export type GroupPartition = { topic: string, partition: number,
/**
 * The id of the member that it is assigned to.
 */
member: string | null,
/**
 * The next offset to read.
 */
committed: Int64 | null, end_offset: Int64 | null, lag: number | null, lag_ms: number | null, stuck_since: number | null, };

export type Rebalance = { time: number, reason: string, };

export type ResetRequest = { target: ResetTarget,
/**
 * By default all topics in which the group has offsets.
 */
topic?: string,
/**
 * With `topic`; all by default.
 */
partitions?: Array<number>, };

export type ResetTarget = { "type": "start" } | { "type": "end" } | { "type": "time", time: number, } | { "type": "shift", by: Int64, } | { "type": "offset", offset: Int64, };

export type ResetPlan = {
/**
 * The offsets can be changed only while this is 0.
 */
members: number, changes: Array<OffsetChange>,
/**
 * The sums over all partitions.
 */
reads_again: number, skips: number, };

export type OffsetChange = { topic: string, partition: number,
/**
 * `null` is no committed offset.
 */
old: Int64 | null, new: Int64 | null, };

/**
 * The `changes` of a plan. It is refused with 409 if the group has members or an offset is no longer `old`.
 */
export type SetOffsets = { changes: Array<OffsetChange>, };

export type Health = "healthy" | "warning" | "critical";

export type Overview = { health: Health,
/**
 * Worst first.
 */
problems: Array<Problem>, brokers: number, topics: number, partitions: number,
/**
 * Per second; `null` before the second sample.
 */
records_in: number | null,
/**
 * Per second; `null` without metrics.
 */
bytes_in: number | null, bytes_out: number | null, produce_p99_ms: number | null,
/**
 * The bytes of all replicas; `null` if the caller may not describe the cluster.
 */
disk_bytes: number | null,
/**
 * The usable bytes of the fullest log directory.
 */
disk_free_bytes: number | null,
/**
 * At the growth of the last day; `null` if the logs do not grow or there is too little history.
 */
disk_days_left: number | null, busiest_topics: Array<BusyTopic>, groups_behind: Array<GroupSummary>, };

export type Problem = { severity: Health,
/**
 * Such as "3 partitions have no leader".
 */
title: string,
/**
 * Such as "Broker 2 is down."
 */
cause: string, link: Link, record: import('./platform').RecordLocation | null, };

export type FindingsQuery = {
/**
 * Watches the traffic for ten seconds, which growing lag and tiny batches need.
 */
watch: boolean, };

/**
 * A finding of `headwater doctor`.
 */
export type Finding = { check: string, title: string, evidence: string, advice: string,
/**
 * A shell command whose words are quoted.
 */
command: string | null, };

/**
 * The page that shows more.
 */
export type Link = { "type": "topic", name: string, } | { "type": "group", id: string, } | { "type": "broker", id: number, } | { "type": "brokers" } | { "type": "transactions" } | { "type": "pipeline" } | { "type": "connector", name: string, } | { "type": "query", name: string, } | { "type": "dead_letters", name: string, };

/**
 * Records per second at the last sample: written to each topic, and read by each group.
 */
export type Rates = { topics: { [key in string]: number }, groups: { [key in string]: number }, };

export type ReassignmentTarget = { brokers: Array<number>, replication_factor: number, };

/**
 * The first replica is the preferred leader.
 */
export type ReplicaChange = { partition: number, old: Array<number>, new: Array<number>, };

export type BusyTopic = { name: string,
/**
 * Records per second.
 */
rate: number, sparkline: Array<number | null>, };

export type NewRecord = {
/**
 * By default the key's partition (murmur2), or any for a null key.
 */
partition?: number, key: Input, value: Input, headers?: Array<NewHeader>, };

export type NewHeader = { name: string, value: Input, };

/**
 * The bytes of a key, value or header. Send what the user did not edit as `base64`.
 */
export type Input = { "type": "null" } | { "type": "text", text: string, } | { "type": "json", text: string, } | { "type": "base64", text: string, } | { "type": "hex", text: string, } | { "type": "int32", text: string, } | { "type": "int64", text: string, } | { "type": "msgpack", text: string,
/**
 * As for `schema`.
 */
original?: string, } | { "type": "schema", id: number, text: string,
/**
 * Gives the context of the id. By default the topic's subject.
 */
subject?: string,
/**
 * For an edit: the bytes before it, in Base64. What the JSON does not show is kept.
 */
original?: string, };

export type Produced = { partition: number, offset: Int64, };

export type RecordCheck = {
/**
 * Where the record would go; `null` for any partition.
 */
partition: number | null, key_error: string | null, value_error: string | null, headers_error: string | null, };

/**
 * Produces records again, byte for byte, with a new timestamp.
 */
export type CopyRecords = { source_topic: string,
/**
 * At most 1,000.
 */
records: Array<RecordId>,
/**
 * Write each to the partition of its source, not to that of its key. This is the default within one topic.
 */
keep_partition?: boolean, };

export type RecordId = { partition: number, offset: Int64, };

export type ImportQuery = {
/**
 * Detected if absent.
 */
format?: ImportFormat,
/**
 * The field or column that becomes the key.
 */
key_field?: string,
/**
 * Encodes each value with this schema.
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
 * Of the numbers in CSV.
 */
decimal_separator?: DecimalSign,
/**
 * For a download: the keys choose the partitions.
 */
repartition?: boolean,
/**
 * For a download: the records get the current time.
 */
new_timestamps?: boolean,
/**
 * Only reads the file, and reports the format and the count.
 */
validate_only?: boolean, };

export type DecimalSign = "point" | "comma";

export type ImportFormat = "download" | "json" | "csv" | "lines";

/**
 * Nothing is written unless the whole input is valid.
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
 * About parts of a file that may not mean what was intended.
 */
warnings: Array<string>, };

/**
 * The options of the command with the same names.
 */
export type RedriveRequest = { cause?: string, source?: string, since?: number, until?: number, filter?: string, max_redrives?: number, trust_offsets?: boolean, allow_duplicates?: boolean, to?: string, ignore_source?: boolean,
/**
 * The old and the new text.
 */
replace?: [string, string],
/**
 * `PATH=TEXT` sets, and `PATH` removes.
 */
edits?: Array<string>, keep_timestamps?: boolean, rate?: number,
/**
 * Those of a preview, so that no letter is sent that it has not counted.
 */
end_offsets?: { [key in number]: Int64 }, };

/**
 * A stream ends with `end` or `error`.
 */
export type RedriveEvent = { "type": "progress", read_offsets: number, total_offsets: number, sent: number, } | { "type": "end", report: DeadLetters, } | { "type": "error", error: ApiError, };

export type DeadLetters = { already_sent: number, filtered_out: number, selected: number, sent: number,
/**
 * The selected and the skipped letters.
 */
causes: Array<DeadLetterCause>, skipped: Array<SkippedLetters>, targets: Array<RedriveTarget>, warnings: Array<string>,
/**
 * The first edited value, before and after.
 */
edit_example: [string, string] | null,
/**
 * False if a preview reached `scan.max.ms`, or if the services stop.
 */
is_complete: boolean, end_offsets: { [key in number]: Int64 }, };

export type DeadLetterCause = { cause: string, source: string | null, message: string, letters: number, oldest: number, newest: number, };

/**
 * The letters that are skipped for one reason, and the first of them.
 */
export type SkippedLetters = {
/**
 * As in the command's JSON, such as `failed_again`.
 */
reason: string, letters: number, partition: number, offset: Int64, message: string, };

export type RedriveTarget = { topic: string, records: number,
/**
 * Null if the topic's settings may not be read.
 */
is_compacted: boolean | null, };

export type FilterQuery = { text: string, };

/**
 * How a filter is understood.
 */
export type FilterInfo = { kind: FilterKind,
/**
 * The texts to mark in the rows. Words match regardless of case.
 */
words: Array<string>, };

export type FilterKind = "empty" | "words" | "key" | "expression";

export type Direction = "backward" | "forward";

export type ScanQuery = {
/**
 * `newest` (default), `oldest`, `time:MS`, `offset:N` (in each selected partition), `group:ID` or `cursor:CURSOR`.
 */
start?: string,
/**
 * By default backward from `newest`, else forward.
 */
direction?: Direction,
/**
 * Such as `0,3`; all by default.
 */
partitions?: string, filter?: string,
/**
 * The most rows: 200 by default, at most 1,000. For a download 10,000 by default, at most 1,000,000.
 */
limit?: number,
/**
 * Only records from this time on.
 */
from?: number,
/**
 * Only records before this time.
 */
to?: number,
/**
 * Also aborted records and those of open transactions.
 */
uncommitted?: boolean,
/**
 * With `key:`, `false` reads only the partitions to which the text of the key hashes. That misses keys with a schema.
 */
all_partitions?: boolean,
/**
 * Only the latest record of each key, without deleted keys. Backward only.
 */
latest?: boolean,
/**
 * Fields that a shortened row keeps first: paths joined by `.`, separated by commas.
 */
columns?: string,
/**
 * Detected for each record if absent.
 */
key_format?: Format, value_format?: Format, };

export type FormatQuery = { key_format?: Format, value_format?: Format, };

export type DownloadQuery = { format: DownloadFormat, };

export type DownloadFormat = "jsonl" | "csv";

/**
 * To choose a format, `avro`, `protobuf` and `json_schema` all mean "through the registry".
 */
export type Format = "null" | "empty" | "json" | "avro" | "protobuf" | "json_schema" | "msgpack" | "text" | "integer" | "hex" | "group_record";

/**
 * `start` comes first and `end` or `error` last.
 */
export type ScanEvent = { "type": "start",
/**
 * Where the scan begins. The scan in the other direction begins here too.
 */
cursor: string, direction: Direction, filter: FilterInfo,
/**
 * The offsets of the selected partitions and time range: about the number of records.
 */
total: number,
/**
 * Set if `key:` narrowed the scan to these partitions. Offer `all_partitions`.
 */
key_partitions: Array<number> | null, } | { "type": "row" } & Row | { "type": "gap", partition: number, first_offset: Int64, count: number, } | { "type": "progress" } & Progress | { "type": "partition_error", partition: number, error: ApiError, } | { "type": "end", reason: EndReason, progress: Progress, } | { "type": "error", error: ApiError, };

export type Progress = {
/**
 * Continues the scan after all rows sent so far.
 */
cursor: string, scanned: number, scanned_bytes: number, matched: number,
/**
 * Records that could not be decoded, or on which the expression exceeded its cost.
 */
undecodable: number,
/**
 * The timestamp of the last record that was scanned.
 */
reached: number | null, elapsed_ms: number, };

export type EndReason = "limit" | "exhausted" | "budget";

export type TailEvent = { "type": "rows",
/**
 * Oldest first, at most 100.
 */
rows: Array<Row>,
/**
 * The records that were passed over since the last event to keep up.
 */
skipped: number, cursor: string, } | { "type": "partition_error", partition: number, error: ApiError, } | { "type": "error", error: ApiError, };

/**
 * A record, shortened to about 2 KB.
 */
export type Row = { partition: number, offset: Int64, timestamp: number, key: Preview, value: Preview, headers: Array<HeaderPreview>, transaction: TransactionOutcome | null, };

export type TransactionOutcome = "committed" | "aborted" | "open";

export type Preview = { format: Format, size: number,
/**
 * Text, JSON or hex digits. Empty for a value that has `fields`.
 */
text: string,
/**
 * The leaves of a value that is an object, in its order. An array is one leaf.
 */
fields: Array<Field>, truncated: boolean, schema: SchemaRef | null,
/**
 * Why the chosen or announced format does not fit. The bytes are then shown as text or hex.
 */
error: string | null, };

export type Field = { path: Array<string>, kind: FieldKind,
/**
 * A string without its quotes; anything else as JSON.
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
 * The record's or message's name.
 */
name: string | null, subject: string | null, version: number | null, };

/**
 * A whole key, value or header value.
 */
export type Content = { format: Format, size: number,
/**
 * JSON for `json`, `avro`, `protobuf`, `json_schema`, `msgpack` and `integer`: parse it without losing digits. Else text or hex.
 */
text: string,
/**
 * The exact bytes; `null` for the format `null`.
 */
base64: string | null,
/**
 * The length of the registry's prefix: a magic byte, four bytes of id, then Protobuf's message indexes.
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
 * The records of one partition with exactly this record's key.
 */
export type KeyHistory = {
/**
 * Newest first; at most 100, and about 4 MB.
 */
versions: Array<KeyVersion>,
/**
 * Whether the whole partition was read.
 */
complete: boolean, scanned: number, };

export type KeyVersion = { offset: Int64, timestamp: number, value: Content, };

export type TimelineQuery = { partitions?: string,
/**
 * By default the time of the oldest record.
 */
from?: number,
/**
 * By default just after the newest record.
 */
to?: number,
/**
 * 100 by default, at most 200.
 */
buckets?: number, };

/**
 * Records over time, estimated from offsets. Bucket `i` begins at `from + i * bucket_ms`. An empty topic has no counts.
 */
export type Timeline = { from: number, bucket_ms: number, counts: Array<number>,
/**
 * True if older records are in remote storage, which the timeline does not cover.
 */
local_only?: boolean, };

export type SchemaQuery = {
/**
 * Gives the context of the id. Without it, the default context.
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
 * Nested fields follow their parent.
 */
fields: Array<SchemaField>,
/**
 * A value as JSON, to start the produce form with.
 */
example: string, };

export type SchemaField = { path: Array<string>,
/**
 * Such as `string`, `null | long` or `array<Leg>`.
 */
field_type: string,
/**
 * Such as `timestamp-millis` or `decimal(9,2)`.
 */
logical_type: string | null,
/**
 * As JSON.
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
 * Why it has just failed. It is reported once.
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
bootstrap_servers: string, health: Health, topics: number, groups: number, brokers: number, has_registry: boolean,
/**
 * Whether the nodes have Headwater's metrics endpoint. Without it there are no byte rates, latencies or rebalance causes.
 */
has_metrics: boolean,
/**
 * The operations on the cluster that the caller lacks.
 */
denied: Array<MissingAcl>, };

/**
 * For the command palette.
 */
export type Names = { topics: Array<string>, groups: Array<string>, brokers: Array<number>, };

/**
 * A search that all users of this console see, if they may read its topic.
 */
export type SavedSearch = { name: string, topic: string,
/**
 * The query of the page's address, without `?`.
 */
query: string, };

export type SavedSearchId = { name: string, topic: string, };

export type TopicName = { name: string,
/**
 * Kafka's internal topics, and names that begin with `_`.
 */
internal: boolean, partitions: number, replication_factor: number, offline_partitions: number, under_replicated_partitions: number, };

export type TopicStatsRequest = {
/**
 * At most 1,000.
 */
names: Array<string>, };

/**
 * A figure is `null` if it is not known, or the caller may not see it.
 */
export type TopicStats = { name: string,
/**
 * End offsets minus start offsets, so compacted records and transaction markers count.
 */
records: number | null,
/**
 * Of one replica of each partition.
 */
size_bytes: number | null,
/**
 * Records per second.
 */
rate: number | null,
/**
 * The rate over the last hour.
 */
sparkline: Array<number | null>,
/**
 * The largest record timestamp.
 */
last_write: number | null,
/**
 * -1 is forever.
 */
retention_ms: number | null, compacted: boolean,
/**
 * False if `cleanup.policy` has only `compact`.
 */
can_be_emptied: boolean,
/**
 * The groups with offsets in it, largest lag first.
 */
readers: Array<Reader>, };

export type Reader = { group: string, lag: number, };

export type Topic = { name: string, id: string, internal: boolean, stats: TopicStats, partitions: Array<Partition>,
/**
 * The operations on the topic that the caller lacks, of `READ`, `WRITE`, `DELETE`, `ALTER`, `DESCRIBE_CONFIGS` and `ALTER_CONFIGS`.
 */
denied: Array<MissingAcl>,
/**
 * Present if the topic is tiered and the caller may describe the cluster.
 */
tiers?: TopicTiers, };

export type TopicTiers = { partitions: Array<PartitionTiers>, problems: Array<string>, };

/**
 * The leader's figures, or `null` where they are not known.
 */
export type PartitionTiers = { partition: number, local_start_offset: Int64 | null, remote_bytes: number | null, copy_lag_bytes: number | null, };

export type Partition = { partition: number, leader: number | null, replicas: Array<number>, isr: Array<number>, start_offset: Int64 | null, end_offset: Int64 | null, size_bytes: number | null, error: ApiError | null, };

export type CreateTopic = { name: string,
/**
 * The broker's default if absent.
 */
partitions?: number, replication_factor?: number, settings?: { [key in string]: string }, validate_only?: boolean, };

export type AddPartitions = {
/**
 * The number of partitions afterwards.
 */
total: number, };

/**
 * Deletes all records.
 */
export type EmptyTopic = {
/**
 * All if absent.
 */
partitions?: Array<number>, };

/**
 * A group that reads the topic. The summary counts only this topic.
 */
export type TopicGroup = { summary: GroupSummary, partitions: Array<GroupPartition>, };

/**
 * An idempotent or transactional producer that the partitions remember.
 */
export type Producer = { producer_id: Int64, epoch: number, transactional_id: string | null, last_write: number, partitions: Array<number>, open_transactions: Array<OpenTransaction>, };

export type OpenTransaction = { partition: number, start_offset: Int64, };
