// The rows of the messages page: a window on the topic that grows at either edge, and by the live tail at the top.
import { Failure } from '$lib/api/client'
import { pause } from '$lib/api/resource.svelte'
import type { TopicApi } from '$lib/api/routes'
import type { ApiError, Direction, FilterInfo, Row, ScanEvent, ScanQuery } from '$lib/api/types'
import { retreat, type Item } from './items'
import { recordKey } from './records'

const MAX_ITEMS = 5000
export const MIN_SAMPLE = 50
const RECONNECT_MS = 2000

/** One end of the window, and the scan that extends it. */
export class Edge {
  /** `more` continues by scrolling; `paused` only on request, because a search was stopped or used up its budget. */
  state = $state<'more' | 'scanning' | 'paused' | 'exhausted'>('exhausted')
  direction: Direction = 'backward'
  cursor = ''
  controller?: AbortController
}

const rowItem = (row: Row): Item => ({ type: 'row', id: recordKey(row), row })

export class Feed {
  items = $state.raw<Item[]>([])
  readonly top = new Edge()
  readonly bottom = new Edge()
  /** From the first scan's start event. */
  start = $state.raw<{ direction: Direction; filter: FilterInfo; total: number; key_partitions: number[] | null }>()
  /** Sums over all scans. */
  progress = $state({ scanned: 0, undecodable: 0, elapsedMs: 0, matched: 0, warning: '', reached: null as number | null })
  /** The first rows, from which columns are chosen. */
  sample = $state.raw<Row[]>([])
  error = $state.raw<Failure>()
  partitionErrors = $state<Record<number, ApiError>>({})
  /** Live rows that wait, newest first, while the user reads. */
  waiting = $state.raw<Item[]>([])
  waitingCount = $state(0)
  /** Whether rows were dropped at the top, so that live rows would not join those that are left. */
  detached = $state(false)
  #tailCursor = ''

  constructor(
    private readonly api: Pick<TopicApi, 'scan' | 'tail'>,
    readonly query: ScanQuery,
    private readonly columns: () => string,
  ) {}

  /** Reads the next page at an edge; the first call is for the bottom. */
  async extend(edge: Edge) {
    if (edge.state === 'scanning') return
    const { signal } = (edge.controller = new AbortController())
    const position = edge.cursor ? { start: `cursor:${edge.cursor}`, direction: edge.direction } : {}
    const before = { ...this.progress }
    edge.state = 'scanning'
    this.error = undefined
    try {
      for await (const events of this.api.scan({ ...this.query, ...position, columns: this.columns() }, signal)) {
        const items = events.flatMap(event => this.#apply(event, edge, before) ?? [])
        this.#insert(edge, edge === this.top ? items.reverse() : items)
      }
    } catch (error) {
      if (signal.aborted) return
      this.error = Failure.from(error)
    }
    if (edge.state === 'scanning') edge.state = 'paused'
  }

  #apply(event: ScanEvent, edge: Edge, before: Feed['progress']): Item | undefined {
    switch (event.type) {
      case 'row':
        return rowItem(event)
      case 'gap':
        return { ...event, id: `gap ${event.partition}:${event.first_offset}` }
      case 'start':
        if (!this.start) this.#begin(event)
        return
      case 'partition_error':
        this.partitionErrors[event.partition] = event.error
        return
      case 'error':
        this.error = new Failure(event.error)
        return
    }
    const progress = event.type === 'end' ? event.progress : event
    edge.cursor = progress.cursor
    this.progress.scanned = before.scanned + progress.scanned
    this.progress.undecodable = before.undecodable + progress.undecodable
    this.progress.warning = progress.filter_warning ?? before.warning
    this.progress.elapsedMs = before.elapsedMs + progress.elapsed_ms
    if (edge === this.bottom) this.progress.reached = progress.reached ?? before.reached
    if (event.type === 'end') edge.state = ({ limit: 'more', budget: 'paused', exhausted: 'exhausted' } as const)[event.reason]
  }

  #begin(event: Extract<ScanEvent, { type: 'start' }>) {
    this.start = event
    this.#tailCursor = this.top.cursor = this.bottom.cursor = event.cursor
    this.bottom.direction = event.direction
    this.top.direction = event.direction === 'forward' ? 'backward' : 'forward'
    if (!['newest', 'oldest'].includes(this.query.start ?? 'newest')) this.top.state = 'more'
  }

  /** `items` are in the order of the page. After Stop a scan repeats the rows since its last cursor, so known ones are left out. */
  #insert(edge: Edge, items: Item[]) {
    const known = new Set(this.items.map(item => item.id))
    const added = items.filter(item => !known.has(item.id))
    if (!added.length) return
    const rows = added.flatMap(item => (item.type === 'row' ? [item.row] : []))
    this.progress.matched += rows.length
    if (rows.length && this.sample.length < MIN_SAMPLE) this.sample = [...this.sample, ...rows]
    const all = edge === this.top ? [...added, ...this.items] : [...this.items, ...added]
    const excess = all.length - MAX_ITEMS
    if (excess > 0) {
      const other = edge === this.top ? this.bottom : this.top
      other.controller?.abort()
      other.cursor = retreat(other.cursor, other.direction, all.splice(other === this.top ? 0 : MAX_ITEMS, excess))
      other.state = 'more'
      this.detached ||= other === this.top
    }
    this.items = all
  }

  stop() {
    for (const edge of [this.top, this.bottom]) {
      edge.controller?.abort()
      if (edge.state === 'scanning') edge.state = 'paused'
    }
  }

  /** Collects new records in `waiting` until it is aborted, and reconnects after a failure. */
  async follow(signal: AbortSignal) {
    while (!signal.aborted) {
      try {
        const query = { ...this.query, start: `cursor:${this.#tailCursor}`, columns: this.columns() }
        for await (const events of this.api.tail(query, signal)) {
          for (const event of events) {
            if (event.type === 'error') throw new Failure(event.error)
            if (event.type === 'partition_error') this.partitionErrors[event.partition] = event.error
            else this.#receive(event.rows, event.skipped, event.cursor)
          }
        }
      } catch (error) {
        if (signal.aborted) return
        this.error = Failure.from(error)
      }
      await pause(RECONNECT_MS, signal).catch(() => {})
    }
  }

  #receive(rows: Row[], skipped: number, cursor: string) {
    this.#tailCursor = cursor
    this.error = undefined
    if (!rows.length && !skipped) return
    const note: Item[] = skipped ? [{ type: 'skipped', id: `skipped ${cursor}`, count: skipped }] : []
    const waiting = [...rows.map(rowItem).reverse(), ...note, ...this.waiting]
    this.detached ||= waiting.length > MAX_ITEMS
    this.waiting = waiting.slice(0, MAX_ITEMS)
    this.waitingCount += rows.length + skipped
  }

  /** Moves the waiting rows to the top. */
  release() {
    this.#insert(this.top, this.waiting)
    this.waiting = []
    this.waitingCount = 0
  }
}
