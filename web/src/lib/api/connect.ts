// The part of Kafka Connect's REST API that the pages use. The console's server forwards it, and passwords come as `HIDDEN`.
import { request } from './client'
import type {
  ConnectorGap,
  ConnectorStatus,
  CreateConnector,
  ExpandedConnector,
  PluginInfo,
  SettingValue,
  ValidatedSetting,
  ValidationResult,
} from './platform'

export const HIDDEN = '[hidden]'

export type Config = CreateConnector['config']

export type Connector = ConnectorStatus & { lag: number | null }

export type Validation = { configs: (ValidatedSetting & { value: SettingValue })[] }

function connector(name: string) {
  const path = `/connect/connectors/${encodeURIComponent(name)}`
  return {
    config: (signal: AbortSignal) => request<Config>('GET', `${path}/config`, { signal }),
    /** Null removes a setting. */
    change: (body: Record<string, string | null>) => request('PATCH', `${path}/config`, { body }),
    set: (target: 'pause' | 'resume' | 'stop') => request('PUT', `${path}/${target}`),
    restart: (onlyFailed: boolean) => request('POST', `${path}/restart`, { query: { includeTasks: true, onlyFailed } }),
    repairGap: ({ id }: ConnectorGap) => request('POST', `${path}/gaps/${encodeURIComponent(id)}/repair`),
    acknowledgeGap: ({ id, revision }: ConnectorGap) =>
      request('POST', `${path}/gaps/${encodeURIComponent(id)}/acknowledge`, { query: { revision } }),
    /** Only `force` deletes the connector of a source or sink. */
    delete: (force: boolean) => request('DELETE', path, { query: { force } }),
  }
}

export const connect = {
  connector,
  names: (signal?: AbortSignal) => request<string[]>('GET', '/connect/connectors', { signal }),
  async list(signal: AbortSignal): Promise<Connector[]> {
    const expanded = await request<Record<string, ExpandedConnector>>('GET', '/connect/connectors?expand=status&expand=lag', {
      signal,
    })
    return Object.values(expanded).flatMap(({ status, lag = null }) => (status ? { ...status, lag } : []))
  },
  classes: (signal: AbortSignal) => request<PluginInfo[]>('GET', '/connect/connector-plugins', { signal }),
  async validate(body: Config, signal?: AbortSignal): Promise<Validation> {
    const path = `/connect/connector-plugins/${encodeURIComponent(body['connector.class'])}/config/validate`
    const { configs } = await request<ValidationResult>('PUT', path, { body, signal })
    return { configs: configs.flatMap(({ definition, value }) => (value ? { definition, value } : [])) }
  },
  create: (config: Config) =>
    request('POST', '/connect/connectors', { body: { name: config.name, config } satisfies CreateConnector }),
}
