// Reads the audit topic as any other, so the user needs READ on it. The events are defined in `crates/core/audit`.
import { Failure } from '$lib/api/client'
import { api } from '$lib/api/routes'
import type { Row, ScanQuery } from '$lib/api/types'

export const TOPIC = '__headwater_audit'

/** Each kind of event has its own partition. */
export const KINDS = [
  ['', 'All'],
  ['0', 'Changes'],
  ['1', 'Refused'],
  ['2', 'Sign-ins'],
  ['3', 'Failed sign-ins'],
] as const

type FieldName = 'outcome' | 'principal' | 'action' | 'resource' | 'detail' | 'error' | 'client' | 'source' | 'count'
export type AuditEvent = Row & Partial<Record<FieldName, string>>

export interface Events {
  events: AuditEvent[]
  /** The cursor of the next page. */
  older?: string
  /** Why events may be missing. */
  failures: string[]
}

/** Null if the cluster has no audit log. */
export async function readEvents(query: ScanQuery, signal: AbortSignal): Promise<Events | null> {
  const page: Events = { events: [], failures: [] }
  try {
    for await (const items of api.topic(TOPIC).scan({ ...query, direction: 'backward' }, signal)) {
      for (const item of items) {
        if (item.type === 'error') throw new Failure(item.error)
        if (item.type === 'partition_error') page.failures.push(`Partition ${item.partition} is missing: ${item.error.message}`)
        if (item.type === 'end' && item.reason !== 'exhausted') page.older = item.progress.cursor
        if (item.type === 'row')
          page.events.push({ ...Object.fromEntries(item.value.fields.map(({ path, text }) => [path[0], text])), ...item })
      }
    }
  } catch (error) {
    if (Failure.from(error).detail.kafka_code === 'UNKNOWN_TOPIC_OR_PARTITION') return null
    throw error
  }
  // Nodes and services append at different moments.
  page.events.sort((a, b) => b.timestamp - a.timestamp)
  return page
}
