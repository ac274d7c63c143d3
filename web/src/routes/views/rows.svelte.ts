// The number of rows of tables and views. A count scans the topic, so only small ones are counted unasked.
import { untrack } from 'svelte'
import { SvelteMap } from 'svelte/reactivity'
import { Failure } from '$lib/api/client'
import { Resource } from '$lib/api/resource.svelte'
import { api } from '$lib/api/routes'
import type { TopicStats } from '$lib/api/types'
import { printJson } from '$lib/text/json'
import { identifier } from '$lib/text/sql'
import { select } from '../queries/script.svelte'
import type { SqlObject } from './objects'

const RECOUNT_MS = 10_000
const MAX_TOPICS = 1000
const SMALL_BYTES = 8 << 20
/** Applies if the user may not see the topic's size. */
const SMALL_RECORDS = 50_000
/** A SELECT waits for a table that is being built, and must not hold up the other counts. */
const UNASKED_TIMEOUT_MS = 15_000

export interface RowCount {
  /** The offsets of the topic, which bound its rows. */
  records: number | null
  isSmall: boolean
  rows?: number
  /** The value of `records` before `rows` were counted. */
  countedAt?: number | null
  failure?: Failure
}

const isSmall = ({ size_bytes, records }: TopicStats) =>
  size_bytes === null ? records !== null && records <= SMALL_RECORDS : size_bytes <= SMALL_BYTES

export const isBuilding = (object: SqlObject) =>
  object.kind === 'view' ? object.summary.freshness?.state === 'BUILDING' : !!object.status.snapshot

export function useRowCounts(objects: () => SqlObject[]) {
  const known = new SvelteMap<string, RowCount>()

  async function count(table: string, signal: AbortSignal) {
    const countedAt = known.get(table)?.records
    const { rows } = await select(`SELECT COUNT(*) FROM ${identifier(table)};`, signal)
    const total = rows.length ? Number(printJson(rows[0].cells[0])) : 0
    known.set(table, { records: null, isSmall: false, ...known.get(table), rows: total, countedAt, failure: undefined })
  }

  async function update(tables: [name: string, topic: string, isBuilding: boolean][], signal: AbortSignal) {
    const stats = new Map(
      (await api.topicStats({ names: tables.map(([, topic]) => topic) }, signal)).map(topic => [topic.name, topic]),
    )
    for (const [name, topic, isUnfinished] of tables) {
      const figures = stats.get(topic)
      // The records so far say nothing about the rows of a table that is being built.
      if (!figures || isUnfinished) known.delete(name)
      else known.set(name, { ...known.get(name), records: figures.records, isSmall: isSmall(figures) })
    }

    for (const [name] of tables) {
      const before = known.get(name)
      // A refusal is not repeated, because each one is an event of the audit log.
      if (!before?.isSmall || before.failure || before.countedAt === before.records) continue
      try {
        await count(name, AbortSignal.any([signal, AbortSignal.timeout(UNASKED_TIMEOUT_MS)]))
      } catch (error) {
        signal.throwIfAborted()
        const failure = error instanceof Failure && error.detail.kind !== 'unavailable' ? error : undefined
        known.set(name, { ...before, rows: undefined, failure })
      }
    }
  }

  // Compared as text, so that a new listing of the same tables does not start the counts again.
  const wanted = $derived(
    JSON.stringify(
      objects()
        .flatMap(object => object.writes.map(({ name, topic }) => [name, topic, isBuilding(object)]))
        .slice(0, MAX_TOPICS),
    ),
  )
  new Resource(
    signal => {
      const tables = JSON.parse(wanted)
      return tables.length ? untrack(() => update(tables, signal)) : undefined
    },
    { everyMs: RECOUNT_MS },
  )

  return { of: (table: string) => known.get(table), count }
}

export type RowCounts = ReturnType<typeof useRowCounts>
