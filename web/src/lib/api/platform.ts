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
 * The caller lacks DESCRIBE on the cluster, so connectors and other users' objects are left
 * out.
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
 * An internal topic or consumer group that a service uses, with its owner. It may not have been
 * created yet.
 */
export type Owned = { name: string,
/**
 * Whether `name` is a prefix, so that the owner applies to every name that starts with it. If
 * several entries match, the longest is used.
 */
is_prefix: boolean, owner: Subject, };

/**
 * A connector or a persistent query.
 */
export type Job = { subject: Subject, state: JobState,
/**
 * The topics that the connector or query reads.
 */
inputs: Array<string>,
/**
 * The topics to which the job (a connector or a SQL query) writes.
 */
outputs: Array<string>, dead_letter_topic: string | null,
/**
 * The consumer group that stores the job's committed offsets.
 */
group: string | null,
/**
 * Set for the query of a materialized view.
 */
freshness?: Freshness | null,
/**
 * The log that a source connector's database keeps for it.
 */
retained_bytes?: number | null, };

export type JobState = "running" | "starting" | "paused" | "stopped" | "retrying" | "failed";

export type DeadLetterTopic = { topic: string,
/**
 * The number of dead letters that have not been redriven (resent); null if they have not been
 * counted.
 */
waiting: number | null,
/**
 * Whether counting the dead letters timed out, so that the reported count is only a lower
 * bound.
 */
is_lower_bound: boolean,
/**
 * The timestamp of the newest pending record in the dead-letter topic.
 */
newest_ms: number | null,
/**
 * The source topics of the dead letters that have not been resent yet.
 */
sources: Array<string>,
/**
 * The connectors, queries and share groups that are configured to write it.
 */
writers: Array<Subject>, };

export type Problem = { kind: ProblemKind, severity: Severity, subject: Subject,
/**
 * A one-line summary of the problem, such as "Connector orders has failed".
 */
title: string, detail: string,
/**
 * The location of the Kafka record that caused the problem, if any.
 */
record: RecordLocation | null, };

/**
 * The kinds of problems in a platform status report, ordered from most to least urgent.
 */
export type ProblemKind = "service-failed" | "connector-failed" | "query-failed" | "query-denied" | "source-stopped" | "connector-gap" | "connector-retrying" | "connector-unassigned" | "connector-skips-records" | "query-skips-records" | "query-inexact" | "query-waiting" | "query-owner-removed" | "topic-damaged" | "connector-denied" | "connector-owner-removed" | "group-stuck" | "group-behind" | "dead-letters" | "other";

export type Severity = "warning" | "critical";

/**
 * An object that has a problem, or that owns topics and groups.
 */
export type Subject = { kind: SubjectKind, name: string, };

export type SubjectKind = "service" | "connector" | "query" | "group" | "topic";

export type RecordLocation = { topic: string, partition: number,
/**
 * The record's offset as a decimal string, because JavaScript numbers are exact only up to 53
 * bits.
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
type: string,
/**
 * The open gaps, oldest first.
 */
gaps?: Array<ConnectorGap>, };

/**
 * A report that a connector's topic or destination may differ from its source.
 */
export type ConnectorGap = { id: string, state: GapState,
/**
 * `table`, `topic`, `resource` or `connector`.
 */
subject_type: string,
/**
 * The name of the table, topic or resource.
 */
subject: string,
/**
 * A short code for the cause.
 */
kind: string, cause: string, remedy: string,
/**
 * Where the latest occurrence is in the source; empty for a lasting condition.
 */
position: string, first_position: string, occurrences: number, opened_ms: number,
/**
 * Identifies the latest occurrence.
 */
revision: number,
/**
 * Whether a repair can be requested.
 */
is_repairable: boolean,
/**
 * Why the last repair has failed.
 */
repair_error: string | null, };

export type GapState = "OPEN" | "REPAIRING" | "ACKNOWLEDGED" | "REPAIRED";

/**
 * The status of a connector or of one task.
 */
export type RunStatus = {
/**
 * The task's number.
 */
id?: number | null, state: RunState, trace?: string | null, version: string | null, worker_id: string | null,
/**
 * The error message of the temporary failure that a running task is currently retrying, if
 * any.
 */
retrying?: string | null, progress?: RunProgress | null, gauges?: { [key in string]: number }, warnings?: Array<string>,
/**
 * How many of the first warnings are the texts of open gaps.
 */
gap_warnings?: number | null,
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
 * One connector in the response to `GET /connectors?expand=…`. Only the fields requested with
 * `expand` are present.
 */
export type ExpandedConnector = { info?: ConnectorInfo | null,
/**
 * A sink connector's lag: the number of offsets that it has not committed yet. Null for a
 * source connector, or if unknown.
 */
lag?: number | null | null, status?: ConnectorStatus | null, };

/**
 * The response body of Kafka Connect's `GET /connectors/NAME`.
 */
export type ConnectorInfo = {
/**
 * The connector's configuration. Values are optional, because a Java Connect worker can return
 * nulls.
 */
config: { [key in string]: string | null }, name: string, tasks: Array<TaskName>, type: string, };

export type TaskName = { connector: string, task: number, };

/**
 * The topics that a connector has used. The response of `GET /connectors/NAME/topics` maps the
 * connector's name to this object.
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
 * The setting's definition; null if validation reported a problem for a setting that has no
 * definition.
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
 * The request of `POST /connectors`. The worker checks the types of the values, so that its errors
 * can name a setting.
 */
export type CreateConnector = { config: Record<string, string>, initial_state?: 'RUNNING' | 'PAUSED' | 'STOPPED', name: string | null, };

/**
 * An event in the line-delimited JSON response to a SQL script. The response's other lines are
 * result rows, which are JSON arrays, and empty keep-alive lines.
 */
export type ScriptEvent = { "message": string } | { "header": { columns: Array<ColumnInfo>, live: boolean, } } | { "tombstone": unknown[] } | { "progress": { read: number, total: number, } } | { "end": string } | { "session": SessionState } | { "error": { message: string, line: number | null, } } | { "done": boolean };

export type ColumnInfo = { name: string, type: string, };

/**
 * The names that a SQL editor offers for auto-completion, already quoted where SQL requires it.
 */
export type Names = { sources: Array<SourceNames>, topics: Array<string>, queries: Array<string>, functions: Array<string>, keywords: Array<string>, };

export type SourceNames = { name: string, columns: Array<string>,
/**
 * The type of each column.
 */
types: Array<string>,
/**
 * `STREAM`, `TABLE` or `VIEW`.
 */
kind: string, };

/**
 * A persistent query.
 */
export type RunningQuery = { id: string, statement: string,
/**
 * The query's state on this server.
 */
state: 'RUNNING' | 'PAUSED' | 'ERROR', error: string | null, createdBy: string, group: string, sourceTopics: Array<string>, sinkTopic: string | null,
/**
 * The materialized view that the query maintains, quoted where SQL requires it.
 */
view?: string,
/**
 * The lag of the query's consumer group on its source topics, in offsets.
 */
lag: number | null,
/**
 * The number of records that the query has skipped because it could not process them, summed
 * over all servers.
 */
skippedRecords: number | null, guarantee: string,
/**
 * Set for the query of a materialized view.
 */
freshness?: Freshness, };

/**
 * Whether a materialized view follows its inputs. It is derived from all the queries and sources
 * from which the view is computed.
 */
export type Freshness = { state: FreshnessState,
/**
 * Why the view is not current, or which of its sources is not checked.
 */
cause: string | null,
/**
 * The view has everything that its databases had committed this long ago. It is absent if that
 * is unknown.
 */
age_ms?: number | null, };

/**
 * The states are ordered from the best to the worst.
 */
export type FreshnessState = "CURRENT" | "BEHIND" | "BUILDING" | "STOPPED";

/**
 * The request body of `/ksql`, `/query`, `/query-stream` and `/script`. ksqlDB's
 * `commandSequenceNumber` field is ignored, because every statement already waits until all
 * acknowledged catalog changes are applied.
 */
export type Statements = { sql: string, properties?: Record<string, unknown>, streamsProperties?: Record<string, unknown>, sessionVariables?: Record<string, unknown>, };

/**
 * The properties and variables of a SQL session, as changed by SET and DEFINE statements.
 */
export type SessionState = { properties: { [key in string]: string }, sessionVariables: { [key in string]: string }, };
