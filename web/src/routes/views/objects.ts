// Sources, views and sinks in one form, from the results of SHOW.
import type { SqlKind } from '$lib/address'
import type { listings, ListingWarning, ManagedStatus, QueryDescription, TableSummary } from '$lib/api/listings'
import { describeFreshness } from '$lib/platform/freshness'
import { describeProgress } from '../connectors/status'

interface Common {
  name: string
  state: { text: string; tone: string; cause?: string | null }
  warnings: ListingWarning[]
  /** The names of the streams, tables and views that it reads. */
  reads: string[]
  /** The tables or the view that it writes. */
  writes: { name: string; topic: string }[]
  /** The fields that have no place of their own on the pages. */
  facts: [label: string, value: string][]
}

export type Managed = Common & { kind: 'source' | 'sink'; status: ManagedStatus; delayMs: number | null }
export type View = Common & { kind: 'view'; summary: TableSummary; query?: QueryDescription; replacement?: QueryDescription }
export type SqlObject = Managed | View

export interface Dependant {
  kind: SqlKind | 'query'
  name: string
}

type Listed<Name extends keyof typeof listings> = Awaited<ReturnType<(typeof listings)[Name]>>

const TONES: Record<string, string> = { RUNNING: 'ok', RETRYING: 'warn', INCOMPLETE: 'warn', FAILED: 'bad', MISSING: 'bad' }
const MANAGED_FIELDS = 'name connector database tables state snapshot delayMs retainedBytes lag gaps problems codes'.split(' ')
const VIEW_FIELDS = 'type name topic keyFormat valueFormat isWindowed freshness'.split(' ')
const WARNING_FIELD = /warning|damage|problem/i

function textOf(value: unknown): string {
  if (Array.isArray(value)) return value.map(textOf).join(', ')
  if (typeof value !== 'object' || value === null) return String(value ?? '')
  return 'message' in value ? String(value.message) : Object.values(value).map(textOf).filter(Boolean).join(' · ')
}

/** `createdBy` is `Created by`. */
const labelOf = (field: string) => field[0].toUpperCase() + field.slice(1).replace(/[A-Z]/g, letter => ` ${letter.toLowerCase()}`)

/** The fields of `listed` other than `known`, as warnings or facts. */
export function furtherFields(listed: object, known: string[]): Pick<Common, 'warnings' | 'facts'> {
  const fields = Object.entries(listed).filter(([field, value]) => !known.includes(field) && value !== false && textOf(value))
  const warningsOf = ([field, value]: [string, unknown]) =>
    [value]
      .flat()
      .map(item => ({ message: ['number', 'boolean'].includes(typeof item) ? `${labelOf(field)}: ${item}` : textOf(item) }))

  return {
    warnings: fields.filter(([field, value]) => WARNING_FIELD.test(field) && value).flatMap(warningsOf),
    facts: fields.filter(([field]) => !WARNING_FIELD.test(field)).map(([field, value]) => [labelOf(field), textOf(value)]),
  }
}

/** The server begins a warning about a query with its id. */
function warningsAbout(ids: string[], all: ListingWarning[]): ListingWarning[] {
  return ids.flatMap(id =>
    all.filter(({ queryId }) => queryId === id).map(warning => ({ ...warning, message: warning.message.replace(`${id}: `, '') })),
  )
}

const distinct = (warnings: ListingWarning[]) =>
  warnings.filter(({ message }, index) => warnings.findIndex(other => other.message === message) === index)

function managed(kind: Managed['kind'], status: ManagedStatus): Managed {
  const { name, state, snapshot, tables, problems } = status
  const further = furtherFields(status, MANAGED_FIELDS)
  return {
    kind,
    name,
    status,
    // The last delay of a source that does not run says nothing about its present one.
    delayMs: state === 'RUNNING' ? status.delayMs : null,
    state: { text: state.toLowerCase(), tone: TONES[state] ?? 'muted', cause: snapshot && describeProgress(snapshot) },
    warnings: distinct([...problems.map(message => ({ message })), ...further.warnings]),
    reads: kind === 'sink' ? tables.map(table => table.name) : [],
    writes: kind === 'source' ? tables : [],
    facts: further.facts,
  }
}

function view(summary: TableSummary, { queries, warnings }: Listed<'views'>): View {
  const { name, freshness } = summary
  const writers = queries.filter(query => query.sinks.includes(name))
  const query = writers.find(writer => writer.freshness)
  const ids = writers.map(writer => writer.id)
  const further = furtherFields(summary, VIEW_FIELDS)
  const errors = writers.flatMap(writer => writer.queryErrors).map(error => ({ message: error.errorMessage }))
  const facts = { Guarantee: query?.guarantee, 'Created by': query?.createdBy, ...Object.fromEntries(further.facts) }

  return {
    kind: 'view',
    name,
    summary,
    query,
    replacement: writers.find(writer => writer !== query),
    state: freshness
      ? describeFreshness(freshness)
      : { text: 'switching', tone: 'muted', cause: 'Its replacement is being published.' },
    warnings: distinct([...errors, ...warningsAbout(ids, warnings), ...further.warnings]),
    reads: [...new Set(writers.flatMap(writer => writer.sources))],
    writes: [summary],
    facts: Object.entries(facts).filter((fact): fact is [string, string] => !!fact[1]),
  }
}

export function indexObjects(connectors: Listed<'connectors'> | undefined, listed: Listed<'views'> | undefined) {
  const sources = connectors?.sources.map(status => managed('source', status)) ?? []
  const sinks = connectors?.sinks.map(status => managed('sink', status)) ?? []
  const views = listed?.views.map(summary => view(summary, listed)) ?? []
  const all: SqlObject[] = [...sources, ...views, ...sinks]
  const writers = new Map(all.flatMap(object => object.writes.map(({ name }) => [name, object])))

  const otherQueries = listed?.queries.filter(query => !query.sinks.some(name => writers.has(name))) ?? []
  const readers = [...all, ...otherQueries.map(query => ({ kind: 'query' as const, name: query.id, reads: query.sources }))]

  return {
    sources,
    views,
    sinks,
    all,
    /** The warnings that are about no single object. */
    warnings: distinct([...(connectors?.warnings ?? []), ...(listed?.warnings ?? [])].filter(warning => !warning.queryId)),
    find: (kind: string, name: string) => all.find(object => object.kind === kind && object.name === name),
    /** The source or view that writes a table. */
    writerOf: (table: string) => writers.get(table),
    /** What reads one of these tables or views, and so prevents their DROP. */
    dependantsOf: (tables: { name: string }[]): Dependant[] =>
      readers.filter(reader => tables.some(({ name }) => reader.reads.includes(name))),
  }
}

export type Objects = ReturnType<typeof indexObjects>

/** Whether a warning reports a fault, and no user has run ACKNOWLEDGE for it. */
export const isAlarm = ({ severity, acknowledged }: ListingWarning) => severity !== 'advice' && !acknowledged
