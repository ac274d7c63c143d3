// The part of the SQL service's API that the pages use. The console's server forwards it.
import { parseJson, type Json } from '../text/json'
import { lines, request } from './client'
import type { Names as SqlNames, RunningQuery, ScriptEvent as ServerEvent, SessionState, Statements } from './platform'

export type { RunningQuery, SqlNames }

/** What SET and DEFINE have changed. The next script gets it back. */
export type SqlSession = SessionState

/** Rows and tombstones are parsed without rounding their numbers. */
export type ScriptEvent = Exclude<ServerEvent, { tombstone: unknown }> | { row: Json[]; deleted: boolean }

const cells = (row: Json | undefined) => (row && 'entries' in row ? row.entries.map(([, cell]) => cell) : [])

function parseEvent(line: string): ScriptEvent {
  if (line.startsWith('[')) return { row: cells(parseJson(line)), deleted: false }
  if (line.startsWith('{"tombstone"')) return { row: cells(cells(parseJson(line))[0]), deleted: true }
  return JSON.parse(line)
}

export const sql = {
  names: (signal: AbortSignal) => request<SqlNames>('GET', '/sql/names', { signal }),
  queries: (signal: AbortSignal) => request<RunningQuery[]>('GET', '/sql/queries', { signal }),
  /** Runs statements. Aborting ends the one that is running, and those after it do not run. */
  async *script(text: string, session: SqlSession | undefined, signal: AbortSignal): AsyncGenerator<ScriptEvent[]> {
    for await (const group of lines('POST', '/sql/script', { body: { sql: text, ...session } satisfies Statements, signal }))
      yield group.map(parseEvent)
  },
}
