// A script that runs, and its results as they arrive.
import { Failure } from '$lib/api/client'
import { sql, type ScriptEvent, type SqlSession } from '$lib/api/sql'
import type { Json } from '$lib/text/json'
import { tokens } from '$lib/text/sql'

/** A live result keeps its newest rows, any other its first. */
export const MAX_ROWS = 5000

export interface Row {
  number: number
  cells: Json[]
  deleted: boolean
}

export class Result {
  rows = $state.raw<Row[]>([])
  count = $state(0)

  constructor(
    readonly columns: { name: string; type: string }[],
    readonly live: boolean,
  ) {}

  add(arrived: Omit<Row, 'number'>[]) {
    const rows = arrived.map(row => ({ ...row, number: ++this.count }))
    if (this.live) this.rows = [...rows.reverse(), ...this.rows].slice(0, MAX_ROWS)
    else if (this.rows.length < MAX_ROWS) this.rows = [...this.rows, ...rows].slice(0, MAX_ROWS)
  }
}

/** Whether closing the connection ends every statement of a script. */
const onlyReads = (script: string) =>
  tokens(script).every(
    ({ text }, index, all) => (index && all[index - 1].text !== ';') || /^(SELECT|SUBSCRIBE|WITH|SET|SHOW|PRINT|\W)$/i.test(text),
  )

export class Script {
  /** A message or a table for each statement. */
  outputs = $state.raw<(string | Result)[]>([])
  running = $state(false)
  progress = $state.raw<{ read: number; total: number }>()
  error = $state.raw<Failure>()
  errorLine = $state<number>()
  /** How the last run ended. */
  outcome = $state<'Completed' | 'Stopped' | 'Stopped waiting' | 'Failed'>()
  /** The text of the last run. */
  text = ''
  #isReading = false
  #session?: SqlSession
  #controller?: AbortController

  get result(): Result | undefined {
    return this.outputs.findLast(output => output instanceof Result)
  }

  async run(text: string) {
    this.stop()
    const { signal } = (this.#controller = new AbortController())
    this.text = text
    this.#isReading = false
    this.outputs = []
    this.progress = this.error = this.errorLine = this.outcome = undefined
    this.running = true
    try {
      for await (const events of sql.script(text, this.#session, signal)) this.#apply(events)
      if (!this.outcome) throw Failure.of('unavailable', 'The connection ended before the script did.')
    } catch (error) {
      if (signal.aborted) return
      this.error = Failure.from(error)
      this.outcome = 'Failed'
    }
    this.running = false
  }

  stop() {
    this.#controller?.abort()
    if (this.running) this.outcome = this.#isReading || onlyReads(this.text) ? 'Stopped' : 'Stopped waiting'
    this.running = false
  }

  #apply(events: ScriptEvent[]) {
    let rows: Omit<Row, 'number'>[] = []
    for (const event of events) {
      if ('row' in event) {
        rows.push({ cells: event.row, deleted: event.deleted })
        continue
      }
      if (rows.length) this.result?.add(rows)
      rows = []
      if ('header' in event || 'end' in event) this.#isReading = 'header' in event
      if ('header' in event) this.outputs = [...this.outputs, new Result(event.header.columns, event.header.live)]
      else if ('message' in event) this.outputs = [...this.outputs, event.message]
      else if ('progress' in event) this.progress = event.progress
      else if ('session' in event) this.#session = event.session
      else if ('end' in event) this.progress = undefined
      else if ('error' in event) {
        this.error = Failure.of('invalid', event.error.message)
        this.errorLine = event.error.line ?? undefined
        this.outcome = 'Failed'
      } else this.outcome = 'Completed'
    }
    if (rows.length) this.result?.add(rows)
  }
}

/** Runs a statement that has no rows. Returns its messages. */
export async function execute(statement: string): Promise<string[]> {
  const script = new Script()
  await script.run(statement)
  if (script.error) {
    // The server puts a script's line before an error that has no position of its own.
    const { detail, unreachable } = script.error
    throw new Failure({ ...detail, message: detail.message.replace(/^line \d+: /, '') }, unreachable)
  }
  return script.outputs.filter(output => typeof output === 'string')
}

/** Runs a SELECT to its end. */
export async function select(statement: string, signal: AbortSignal): Promise<Result> {
  const script = new Script()
  const stop = () => script.stop()
  signal.throwIfAborted()
  signal.addEventListener('abort', stop)
  await script.run(statement)
  signal.removeEventListener('abort', stop)

  signal.throwIfAborted()
  if (script.error) throw script.error
  return script.result!
}
