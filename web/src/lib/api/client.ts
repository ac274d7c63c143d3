// Requests to the console's server. `routes.ts` gives them their types.
import { base } from '$app/paths'
import { withQuery, type Query } from '../address'
import { connection } from './connection.svelte'
import type { ApiError } from './types'

/** A failed request. */
export class Failure extends Error {
  constructor(
    readonly detail: ApiError,
    /** Whether the console's server itself did not respond. */
    readonly unreachable = false,
  ) {
    super(detail.message)
  }

  static of(kind: ApiError['kind'], message: string, unreachable = false): Failure {
    return new Failure({ kind, message, kafka_code: null, missing_acl: null, span: null }, unreachable)
  }

  static from(error: unknown): Failure {
    return error instanceof Failure ? error : Failure.of('internal', error instanceof Error ? error.message : String(error))
  }
}

const KINDS: Record<number, ApiError['kind']> = {
  401: 'unauthenticated',
  403: 'forbidden',
  404: 'not_found',
  409: 'conflict',
  501: 'unsupported',
  503: 'unavailable',
}

/** The registry and the HTTP host have error bodies of their own, with only a message in common. */
async function failureOf(response: Response): Promise<Failure> {
  const body = await response.json().catch(() => undefined)
  if (body?.kind) return new Failure(body)
  return Failure.of(
    KINDS[response.status] ?? (response.status < 500 ? 'invalid' : 'internal'),
    body?.message ?? `HTTP status ${response.status}`,
  )
}

function connectionLost(error: unknown, signal?: AbortSignal): never {
  if (signal?.aborted) throw error
  connection.lost = true
  throw Failure.of('unavailable', "The console's server does not respond.", true)
}

export interface Options {
  query?: Query
  body?: unknown
  signal?: AbortSignal
}

async function respond(method: string, path: string, { query = {}, body, signal }: Options): Promise<Response> {
  const isFile = body instanceof Blob
  const response = await fetch(withQuery(`${base}/api${path}`, query), {
    method,
    signal,
    headers: method === 'GET' ? {} : { 'Content-Type': isFile ? 'application/octet-stream' : 'application/json' },
    body: isFile ? body : JSON.stringify(body),
  }).catch(error => connectionLost(error, signal))
  connection.lost = false
  connection.lastResponse = Date.now()
  if (response.status === 401) connection.signedOut = true
  if (!response.ok) throw await failureOf(response)
  return response
}

export async function request<T = void>(method: string, path: string, options: Options = {}): Promise<T> {
  const text = await (await respond(method, path, options)).text()
  return text ? JSON.parse(text) : (undefined as T)
}

/** The lines of a response, in the groups in which they arrive. Aborting ends the work on the server. */
export async function* lines(method: string, path: string, options: Options & { signal: AbortSignal }): AsyncGenerator<string[]> {
  const { signal } = options
  const reader = (await respond(method, path, options)).body!.pipeThrough(new TextDecoderStream()).getReader()
  let unfinished = ''
  for (;;) {
    const { done, value } = await reader.read().catch(error => connectionLost(error, signal))
    signal.throwIfAborted()
    if (done) return
    const complete = (unfinished + value).split('\n')
    unfinished = complete.pop()!
    yield complete.filter(Boolean)
  }
}

/** The events of a stream of JSON lines. */
export async function* stream<T>(path: string, query: Query, signal: AbortSignal, body?: object): AsyncGenerator<T[]> {
  const groups = lines(body ? 'POST' : 'GET', path, { query, body, signal })
  for await (const group of groups) yield group.map(line => JSON.parse(line))
}
