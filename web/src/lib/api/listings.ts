// The results of SHOW, as the SQL service's `/ksql` returns them. A newer server can add fields.
import { request } from './client'
import type { ConnectorGap, Freshness, RunProgress } from './platform'

export interface ListingWarning {
  message: string
  queryId?: string
  severity?: 'advice' | 'damage'
  acknowledged?: boolean
}

export interface ManagedTable {
  name: string
  /** With its schema, if that is known. */
  databaseTable: string
  topic: string
  /** The only columns that a source captures; absent for all. */
  columns?: string[]
}

/** A source or a sink. */
export interface ManagedStatus {
  name: string
  connector: string
  /** The database's URL, without credentials and parameters. */
  database: string
  tables: ManagedTable[]
  state: string
  snapshot: RunProgress | null
  delayMs: number | null
  retainedBytes: number | null
  lag: number | null
  gaps: ConnectorGap[]
  problems: string[]
  /** The codes of its own problems. */
  codes?: string[]
}

export interface TableSummary {
  name: string
  topic: string
  valueFormat: string
  /** Set for a view, except while it switches to its replacement. */
  freshness?: Freshness
}

export interface QueryDescription {
  id: string
  statementText: string
  state: 'RUNNING' | 'PAUSED' | 'ERROR'
  queryErrors: { errorMessage: string }[]
  /** The names of the streams, tables and views that the query reads. */
  sources: string[]
  sinks: string[]
  overriddenProperties: Record<string, string>
  createdBy: string
  guarantee: string
  lag: number | null
  /** Set for the query that keeps a view, and not for one that is going to replace it. */
  freshness?: Freshness
}

type Listing<T> = T & { warnings?: ListingWarning[] }

const show = <T>(ksql: string, signal: AbortSignal) => request<T>('POST', '/sql/ksql', { body: { ksql }, signal })

export const listings = {
  async connectors(signal: AbortSignal) {
    type Response = [Listing<{ sources: ManagedStatus[] }>, Listing<{ sinks: ManagedStatus[] }>]
    const results = await show<Response>('SHOW SOURCES; SHOW SINKS;', signal)
    return { sources: results[0].sources, sinks: results[1].sinks, warnings: results.flatMap(result => result.warnings ?? []) }
  },
  async views(signal: AbortSignal) {
    type Response = [Listing<{ tables: TableSummary[] }>, Listing<{ queryDescriptions: QueryDescription[] }>]
    const results = await show<Response>('SHOW VIEWS; SHOW QUERIES EXTENDED;', signal)
    const warnings = results.flatMap(result => result.warnings ?? [])
    return { views: results[0].tables, queries: results[1].queryDescriptions, warnings }
  },
  tables: async (signal: AbortSignal) => (await show<[{ tables: TableSummary[] }]>('SHOW TABLES;', signal))[0].tables,
  /** The topics of sources and views, each with sentences that name its owner and the statement that removes it. */
  ownedTopics: (signal: AbortSignal) => request<{ topic: string; explanation: string }[]>('GET', '/sql/owned-topics', { signal }),
}
