// Generated from crates/core/subjects. Do not edit.

/**
 * The body of a registration, a lookup or a compatibility check.
 */
export type SchemaRequest = {
/**
 * The schema text; empty in a registration that only changes the metadata or the rule set of
 * the latest version.
 */
schema: string, schemaType: 'AVRO' | 'PROTOBUF' | 'JSON', references: Array<Reference>, metadata?: Metadata, ruleSet?: RuleSet,
/**
 * The requested schema id, allowed only in IMPORT mode. A negative id counts as absent.
 */
id?: number,
/**
 * The subject version that a registration requests. 0 accepts any existing version that has
 * this schema, and -1 only the latest. A positive number is the exact version to match or
 * create.
 */
version: number, };

/**
 * One version of a subject in a REST response. Fields that the request itself specified, such as
 * the subject or the id, may be omitted.
 */
export type SchemaVersion = { subject?: string, version?: number, id?: number, guid: string, maxId?: number, ts?: number, deleted?: boolean,
/**
 * The schema type. A topic that another registry wrote may hold types of its plugins, which
 * are served but never parsed.
 */
schemaType: 'AVRO' | 'PROTOBUF' | 'JSON', references?: Array<Reference>, metadata?: Metadata, ruleSet?: RuleSet, schema: string, };

/**
 * A schema that another one uses under `name`: an Avro type, a `$ref` or a Protobuf import.
 */
export type Reference = { name: string, subject: string,
/**
 * The referenced version. In a request, -1 means the latest.
 */
version: number, };

export type Metadata = Record<string, unknown>;

export type RuleSet = { migrationRules?: unknown[], domainRules?: unknown[], encodingRules?: unknown[], enableAt?: string, };

/**
 * The response body of `POST /compatibility/subjects/SUBJECT/versions`.
 */
export type CompatibilityResult = { is_compatible: boolean,
/**
 * Present only with `verbose=true`.
 */
messages?: Array<string>, };

/**
 * The settings of a subject, a context or the whole registry. A member that is `None` is
 * not set at that scope.
 */
export type Config = {
/**
 * The name of another subject, to which requests for this subject are redirected.
 */
alias?: string, aliasForDeks?: string, normalize?: boolean,
/**
 * If true, the metadata property `confluent:reserved` lists field names that a schema must not
 * use.
 */
validateFields?: boolean,
/**
 * If false, a registration accepts every schema that parses.
 */
validateNewSchemas?: boolean, validateRules?: boolean, compatibilityLevel?: CompatibilityLevel, compatibilityPolicy?: string,
/**
 * The name of a schema metadata property. Compatibility is checked only between versions that
 * have the same value for that property.
 */
compatibilityGroup?: string, defaultMetadata?: Metadata, overrideMetadata?: Metadata, defaultRuleSet?: RuleSet, overrideRuleSet?: RuleSet, };

/**
 * Which earlier versions a new schema must be compatible with, and in which direction.
 */
export type CompatibilityLevel = "NONE" | "BACKWARD" | "BACKWARD_TRANSITIVE" | "FORWARD" | "FORWARD_TRANSITIVE" | "FULL" | "FULL_TRANSITIVE";
