// Generated from crates/services/platform. Do not edit.

/**
 * The response to `GET /platform`.
 */
export type Report = {
/**
 * The advertised `HOST:PORT` of the process that responded.
 */
instance: string, services: Array<ServiceReport>,
/**
 * The caller lacks DESCRIBE on the cluster, so connectors and other users' objects are left out.
 */
is_partial: boolean, };

export type ServiceReport = { name: string,
/**
 * `HOST:PORT` of this instance, and of the others that share its work.
 */
instances: Array<string>,
/**
 * Why the service's state is unknown or incomplete.
 */
error: string | null, problems: Array<Problem>, topics: Array<Owned>, groups: Array<Owned>, jobs: Array<Job>, dead_letters: Array<DeadLetterTopic>, };

/**
 * An internal topic or group. It need not exist yet.
 */
export type Owned = { name: string,
/**
 * Whether all names that begin with `name` have this owner. The longest match applies.
 */
is_prefix: boolean, owner: Subject, };

/**
 * A connector or a persistent query.
 */
export type Job = { subject: Subject, state: JobState,
/**
 * The topics that it reads.
 */
inputs: Array<string>,
/**
 * The topics that it writes.
 */
outputs: Array<string>, dead_letter_topic: string | null,
/**
 * The group that has its offsets.
 */
group: string | null, };

export type JobState = "running" | "starting" | "paused" | "stopped" | "retrying" | "failed";

export type DeadLetterTopic = { topic: string,
/**
 * The letters that no redrive has sent back; null if they have not been counted.
 */
waiting: number | null,
/**
 * Whether the count ended at its time limit.
 */
is_lower_bound: boolean,
/**
 * The timestamp of the newest waiting letter.
 */
newest_ms: number | null,
/**
 * The topics from which the waiting letters came.
 */
sources: Array<string>,
/**
 * The connectors, queries and share groups that are configured to write it.
 */
writers: Array<Subject>, };

export type Problem = { kind: ProblemKind, severity: Severity, subject: Subject,
/**
 * Such as "Connector orders has failed".
 */
title: string, detail: string,
/**
 * The record that caused it.
 */
record: RecordLocation | null, };

/**
 * The most urgent first.
 */
export type ProblemKind = "service-failed" | "connector-failed" | "query-failed" | "connector-retrying" | "connector-unassigned" | "connector-skips-records" | "query-skips-records" | "group-stuck" | "group-behind" | "dead-letters" | "other";

export type Severity = "warning" | "critical";

/**
 * An object that has a problem, or that owns topics and groups.
 */
export type Subject = { kind: SubjectKind, name: string, };

export type SubjectKind = "service" | "connector" | "query" | "group" | "topic";

export type RecordLocation = { topic: string, partition: number,
/**
 * Decimal text, because a JavaScript number holds only 53 bits.
 */
offset: string, };

export type RunState = "UNASSIGNED" | "RUNNING" | "PAUSED" | "FAILED" | "RESTARTING" | "STOPPED";

/**
 * `GET /connectors/NAME/status`.
 */
export type ConnectorStatus = { connector: RunStatus, name: string, tasks: Array<RunStatus>,
/**
 * `source`, `sink` or `unknown`.
 */
type: string, };

/**
 * The status of a connector or of one task.
 */
export type RunStatus = {
/**
 * The task's number.
 */
id?: number | null, state: RunState, trace?: string | null, version: string | null, worker_id: string | null,
/**
 * The cause of the outage during which a running task retries.
 */
retrying?: string | null, progress?: RunProgress | null, gauges?: { [key in string]: number }, warnings?: Array<string>,
/**
 * The record at which a sink task has failed.
 */
failed_record?: RecordLocation | null,
/**
 * The last bad record that a sink task has tolerated.
 */
skipped_record?: RecordLocation | null, };

export type RunProgress = { description: string, done: number, total: number | null, };

/**
 * Has the parts that `expand` named.
 */
export type ExpandedConnector = { info?: ConnectorInfo | null,
/**
 * The offsets that a sink has not committed yet; null for a source, or if unknown.
 */
lag?: number | null | null, status?: ConnectorStatus | null, };

/**
 * `GET /connectors/NAME`.
 */
export type ConnectorInfo = {
/**
 * A Java worker can have null values.
 */
config: { [key in string]: string | null }, name: string, tasks: Array<TaskName>, type: string, };

export type TaskName = { connector: string, task: number, };

/**
 * `GET /connectors/NAME/topics` has one, under the connector's name.
 */
export type ActiveTopics = { topics: Array<string>, };

/**
 * An item of `GET /connector-plugins`.
 */
export type PluginInfo = { class: string, type: string, version: string | null, };

/**
 * `PUT /connector-plugins/CLASS/config/validate`.
 */
export type ValidationResult = { configs: Array<ValidatedSetting>, error_count: number, groups: Array<string>, name: string | null, };

export type ValidatedSetting = {
/**
 * Null for a setting that only has a problem.
 */
definition: SettingDefinition | null,
/**
 * A Java worker sends null for a setting that the connector did not validate.
 */
value: SettingValue | null, };

/**
 * An item of `GET /connector-plugins/CLASS/config`.
 */
export type SettingDefinition = { default_value: string | null, dependents: Array<string>, display_name: string | null, documentation: string | null, group: string | null,
/**
 * `HIGH`, `MEDIUM` or `LOW`.
 */
importance: string, name: string, order_in_group: number, required: boolean, type: string, width: string, };

export type SettingValue = { errors: Array<string>, name: string, recommended_values: Array<string>, value: string | null, visible: boolean, warnings?: Array<string>, };

/**
 * The request of `POST /connectors`. The worker checks the types of the values, so that its errors can name a setting.
 */
export type CreateConnector = { config: Record<string, string>, initial_state?: 'RUNNING' | 'PAUSED' | 'STOPPED', name: string | null, };

/**
 * A line of a script's response. A row is a JSON array instead, and an empty line keeps the connection open.
 */
export type ScriptEvent = { "message": string } | { "header": { columns: Array<ColumnInfo>, live: boolean, } } | { "tombstone": unknown[] } | { "progress": { read: number, total: number, } } | { "end": string } | { "session": SessionState } | { "error": { message: string, line: number | null, } } | { "done": boolean };

export type ColumnInfo = { name: string, type: string, };

/**
 * What an editor completes, quoted where a statement needs it.
 */
export type Names = { sources: Array<SourceNames>, topics: Array<string>, queries: Array<string>, functions: Array<string>, keywords: Array<string>, };

export type SourceNames = { name: string, columns: Array<string>,
/**
 * The type of each column.
 */
types: Array<string>,
/**
 * `STREAM` or `TABLE`.
 */
kind: string, };

/**
 * A persistent query.
 */
export type RunningQuery = { id: string, statement: string,
/**
 * On this server.
 */
state: 'RUNNING' | 'PAUSED' | 'ERROR', error: string | null, createdBy: string, group: string, sourceTopics: Array<string>, sinkTopic: string | null,
/**
 * Offsets of the source topics after the group's committed ones.
 */
lag: number | null,
/**
 * The records that it could not use, on all servers.
 */
skippedRecords: number | null, guarantee: string, };

/**
 * The request of `/ksql`, `/query`, `/query-stream` and `/script`. A `commandSequenceNumber` is ignored, because every statement
 * waits for all acknowledged commands.
 */
export type Statements = { sql: string, properties?: Record<string, unknown>, streamsProperties?: Record<string, unknown>, sessionVariables?: Record<string, unknown>, };

/**
 * The values that SET and DEFINE have changed.
 */
export type SessionState = { properties: { [key in string]: string }, sessionVariables: { [key in string]: string }, };
