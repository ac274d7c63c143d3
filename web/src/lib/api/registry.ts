// The part of Confluent's Schema Registry API that the pages use. The console's server forwards it.
import { Failure, request } from './client'
import type { CompatibilityResult, Config, SchemaRequest, SchemaVersion } from './subjects'

export type SchemaType = SchemaVersion['schemaType']
export const SCHEMA_TYPES: Record<string, string> = { AVRO: 'Avro', PROTOBUF: 'Protobuf', JSON: 'JSON Schema' }

/** The type is Avro if it is absent. */
export type Schema = Pick<SchemaRequest, 'schema'> & Partial<Pick<SchemaRequest, 'schemaType' | 'references'>>

export type Version = Schema & Required<Pick<SchemaVersion, 'subject' | 'version' | 'id'>>

/** With `defaultToGlobal`, every subject has a level. */
type EffectiveConfig = Required<Pick<Config, 'compatibilityLevel'>>

function subject(name: string) {
  const encoded = encodeURIComponent(name)
  const path = `/registry/subjects/${encoded}`
  return {
    versions: (signal?: AbortSignal) => request<number[]>('GET', `${path}/versions`, { signal }),
    version: (version: number | 'latest', signal: AbortSignal) =>
      request<Version>('GET', `${path}/versions/${version}`, { signal }),
    register: (body: Schema) => request<Pick<Version, 'id'>>('POST', `${path}/versions`, { body }),
    /** The newest version that has this schema. */
    async versionOf(id: number): Promise<number> {
      const uses = await request<Pick<Version, 'subject' | 'version'>[]>('GET', `/registry/schemas/ids/${id}/versions`, {
        query: { subject: name },
      })
      return Math.max(...uses.filter(use => use.subject === name).map(use => use.version))
    },
    delete: () => request('DELETE', path),
    deleteVersion: (version: number) => request('DELETE', `${path}/versions/${version}`),
    check: (body: Schema, signal?: AbortSignal) =>
      request<CompatibilityResult>('POST', `/registry/compatibility/subjects/${encoded}/versions`, {
        query: { verbose: true },
        body,
        signal,
      }),
    compatibility: (signal: AbortSignal) =>
      request<EffectiveConfig>('GET', `/registry/config/${encoded}`, { query: { defaultToGlobal: true }, signal }),
    setCompatibility: (compatibility: string) => request('PUT', `/registry/config/${encoded}`, { body: { compatibility } }),
  }
}

export const registry = {
  subject,
  /** None if the cluster has no registry. */
  subjects: (signal: AbortSignal) =>
    request<string[]>('GET', '/registry/subjects', { signal }).catch(error => {
      if (error instanceof Failure && error.detail.kind === 'unsupported') return []
      throw error
    }),
}
