// Generated from crates/core/subjects. Do not edit.

/**
 * The body of a registration, a lookup or a compatibility check.
 */
export type SchemaRequest = {
/**
 * The schema text; empty in a registration that only changes the metadata or the rule set of the latest version.
 */
schema: string, schemaType: 'AVRO' | 'PROTOBUF' | 'JSON', references: Array<Reference>, metadata?: Metadata, ruleSet?: RuleSet,
/**
 * The requested schema id, allowed only in IMPORT mode. A negative id counts as absent.
 */
id?: number,
/**
 * 0 accepts any version that has this schema, and -1 only the latest; a positive number asks for that version.
 */
version: number, };

/**
 * A version of a subject. A response omits the fields that its request has named.
 */
export type SchemaVersion = { subject?: string, version?: number, id?: number, guid: string, maxId?: number, ts?: number, deleted?: boolean,
/**
 * The schema type. A topic that another registry wrote may hold types of its plugins, which are served but never parsed.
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
 * `POST /compatibility/subjects/SUBJECT/versions`.
 */
export type CompatibilityResult = { is_compatible: boolean,
/**
 * Present only with `verbose=true`.
 */
messages?: Array<string>, };

/**
 * The settings of a subject, a context or the whole registry. A member that is `None` is not set at that scope.
 */
export type Config = {
/**
 * Requests for this subject go to the named one.
 */
alias?: string, aliasForDeks?: string, normalize?: boolean,
/**
 * If true, the metadata property `confluent:reserved` lists field names that a schema must not use.
 */
validateFields?: boolean,
/**
 * If false, a registration accepts every schema that parses.
 */
validateNewSchemas?: boolean, validateRules?: boolean, compatibilityLevel?: CompatibilityLevel, compatibilityPolicy?: string,
/**
 * A metadata property. Only versions with the same value of it are checked against each other.
 */
compatibilityGroup?: string, defaultMetadata?: Metadata, overrideMetadata?: Metadata, defaultRuleSet?: RuleSet, overrideRuleSet?: RuleSet, };

/**
 * Which earlier versions a new schema must be compatible with, and in which direction.
 */
export type CompatibilityLevel = "NONE" | "BACKWARD" | "BACKWARD_TRANSITIVE" | "FORWARD" | "FORWARD_TRANSITIVE" | "FULL" | "FULL_TRANSITIVE";
