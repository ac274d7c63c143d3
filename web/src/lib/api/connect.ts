// The part of Kafka Connect's REST API that the pages use. The console's server forwards it, and passwords come as `HIDDEN`.
import { request } from './client'

export const HIDDEN = '[hidden]'

export type Config = Record<string, string>

export interface Run {
  state: 'RUNNING' | 'PAUSED' | 'STOPPED' | 'FAILED' | 'RESTARTING' | 'UNASSIGNED'
  worker_id: string | null
  trace?: string
  /** The outage that a running task is waiting out. */
  retrying?: string
  warnings?: string[]
  progress?: { description: string; done: number; total: number | null }
  gauges?: Record<string, number>
}

export interface Connector {
  name: string
  type: string
  connector: Run
  tasks: (Run & { id: number })[]
  /** The records that a sink has yet to write. */
  lag: number | null
}

export interface Definition {
  name: string
  type: string
  required: boolean
  default_value: string | null
  importance: 'HIGH' | 'MEDIUM' | 'LOW'
  documentation: string
  group: string | null
}

export interface Validation {
  configs: {
    /** Null for a setting that only has a problem. */
    definition: Definition | null
    value: { name: string; recommended_values: string[]; errors: string[]; warnings?: string[] }
  }[]
}

function connector(name: string) {
  const path = `/connect/connectors/${encodeURIComponent(name)}`
  return {
    config: (signal: AbortSignal) => request<Config>('GET', `${path}/config`, { signal }),
    topics: async (signal: AbortSignal) =>
      (await request<Record<string, { topics: string[] }>>('GET', `${path}/topics`, { signal }))[name].topics,
    /** Null removes a setting. */
    change: (body: Record<string, string | null>) => request('PATCH', `${path}/config`, { body }),
    set: (target: 'pause' | 'resume' | 'stop') => request('PUT', `${path}/${target}`),
    restart: (onlyFailed: boolean) => request('POST', `${path}/restart`, { query: { includeTasks: true, onlyFailed } }),
    delete: () => request('DELETE', path),
  }
}

export const connect = {
  connector,
  names: (signal: AbortSignal) => request<string[]>('GET', '/connect/connectors', { signal }),
  async list(signal: AbortSignal): Promise<Connector[]> {
    type Expanded = Record<string, { status: Connector; lag: number | null }>
    const expanded = await request<Expanded>('GET', '/connect/connectors?expand=status&expand=lag', { signal })
    return Object.values(expanded).map(({ status, lag }) => ({ ...status, lag }))
  },
  classes: (signal: AbortSignal) => request<{ class: string; type: string }[]>('GET', '/connect/connector-plugins', { signal }),
  validate(body: Config, signal?: AbortSignal) {
    const path = `/connect/connector-plugins/${encodeURIComponent(body['connector.class'])}/config/validate`
    return request<Validation>('PUT', path, { body, signal })
  },
  create: (config: Config) => request('POST', '/connect/connectors', { body: { name: config.name, config } }),
}
