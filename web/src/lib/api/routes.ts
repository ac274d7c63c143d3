// One function for each route of `crates/services/console/src/api`.
import { base } from '$app/paths'
import { withQuery, type Query } from '../address'
import { request, stream } from './client'
import type { Report } from './platform'
import type * as T from './types'

const get = <R>(path: string, signal?: AbortSignal, query?: Query) => request<R>('GET', path, { signal, query })
const post = <R = void>(path: string, body: unknown, signal?: AbortSignal) => request<R>('POST', path, { body, signal })
const put = (path: string, body: unknown) => request('PUT', path, { body })
const remove = (path: string, query?: Query) => request('DELETE', path, { query })

const settingsOf = (path: string) => ({
  settings: (signal: AbortSignal) => get<T.Setting[]>(`${path}/settings`, signal),
  changeSettings: (body: T.SettingChanges) => request('PATCH', `${path}/settings`, { body }),
})
export type SettingsApi = ReturnType<typeof settingsOf>

/** An address leaves out what is false, but `all_partitions` is true by default. */
const scanParameters = (query: T.ScanQuery) => ({ ...query, all_partitions: query.all_partitions?.toString() })

/** With `force`, the changes are allowed to damage the source or view that owns the topic. */
function topic(name: string, force = false) {
  const path = `/topics/${encodeURIComponent(name)}`
  const change = <R = void>(resource: string, body: unknown) =>
    request<R>('POST', `${path}/${resource}`, { body, query: { force } })
  const recordPath = (id: T.RecordId) => `${path}/records/${id.partition}/${id.offset}`
  return {
    ...settingsOf(path),
    describe: (signal?: AbortSignal) => get<T.Topic>(path, signal),
    delete: () => remove(path, { force }),
    addPartitions: (body: T.AddPartitions) => change('partitions', body),
    reassignments: (signal: AbortSignal) => get<T.ReplicaChange[]>(`${path}/reassignment`, signal),
    previewReassignment: (body: T.ReassignmentTarget, signal: AbortSignal) =>
      post<T.ReplicaChange[]>(`${path}/reassignment-preview`, body, signal),
    reassign: (body: T.ReplicaChange[]) => put(`${path}/reassignment`, body),
    cancelReassignments: () => remove(`${path}/reassignment`),
    empty: (body: T.EmptyTopic) => change('empty', body),
    previewErasure: (body: T.KeyToErase, signal: AbortSignal) => post<T.ErasurePreview>(`${path}/erasure-preview`, body, signal),
    erase: (body: T.EraseKey) => change<T.Erasure>('erasure', body),
    groups: (signal: AbortSignal) => get<T.TopicGroup[]>(`${path}/groups`, signal),
    producers: (signal: AbortSignal) => get<T.Producer[]>(`${path}/producers`, signal),
    schemas: (signal: AbortSignal) => get<T.TopicSchemas>(`${path}/schemas`, signal),
    history: (query: T.HistoryQuery, signal: AbortSignal) => get<T.Chart>(`${path}/history`, signal, query),
    scan: (query: T.ScanQuery, signal: AbortSignal) => stream<T.ScanEvent>(`${path}/records`, scanParameters(query), signal),
    tail: (query: T.ScanQuery, signal: AbortSignal) => stream<T.TailEvent>(`${path}/tail`, scanParameters(query), signal),
    timeline: (query: T.TimelineQuery, signal: AbortSignal) => get<T.Timeline>(`${path}/timeline`, signal, query),
    record: (id: T.RecordId, query: T.FormatQuery, signal: AbortSignal) => get<T.RecordDetail>(recordPath(id), signal, query),
    keyHistory: (id: T.RecordId, query: T.FormatQuery, signal: AbortSignal) =>
      get<T.KeyHistory>(`${recordPath(id)}/history`, signal, query),
    previewDownload: (query: T.ScanQuery, signal: AbortSignal) =>
      get<T.DownloadPreview>(`${path}/download-preview`, signal, scanParameters(query)),
    downloadAddress: (query: T.ScanQuery & T.DownloadQuery) => withQuery(`${base}/api${path}/download`, scanParameters(query)),
    produce: (body: T.NewRecord) => change<T.Produced>('records', body),
    check: (body: T.NewRecord, signal: AbortSignal) => post<T.RecordPreview>(`${path}/check`, body, signal),
    copy: (body: T.CopyRecords) => change<T.ProducedMany>('copy', body),
    deadLetters: (body: T.RedriveRequest, signal: AbortSignal) =>
      stream<T.RedriveEvent>(`${path}/dead-letters`, {}, signal, body),
    redrive: (body: T.RedriveRequest, signal: AbortSignal) => stream<T.RedriveEvent>(`${path}/redrive`, {}, signal, body),
    import: (body: Blob, query: T.ImportQuery, signal?: AbortSignal) =>
      request<T.ProducedMany>('POST', `${path}/import`, { body, query: { ...query, force }, signal }),
  }
}
export type TopicApi = ReturnType<typeof topic>

const group = (id: string) => ({
  describe: (signal: AbortSignal) => get<T.Group>('/group', signal, { id }),
  delete: () => remove('/group', { id }),
  history: (query: T.HistoryQuery, signal: AbortSignal) => get<T.Chart>('/group/history', signal, { id, ...query }),
  previewReset: (body: T.ResetRequest, signal: AbortSignal) =>
    request<T.ResetPlan>('POST', '/group/reset-preview', { query: { id }, body, signal }),
  setOffsets: (body: T.SetOffsets) => request<T.SetOffsets>('PUT', '/group/offsets', { query: { id }, body }),
})

export const api = {
  topic,
  group,
  broker: (id: number) => settingsOf(`/brokers/${id}`),
  session: (signal: AbortSignal) => get<T.SessionDetails>('/session', signal),
  signIn: (body: T.SignIn) => post<T.SessionDetails>('/session', body),
  signOut: () => remove('/session'),
  cluster: (signal: AbortSignal) => get<T.Cluster>('/cluster', signal),
  names: (signal: AbortSignal) => get<T.Names>('/names', signal),
  savedSearches: (signal: AbortSignal) => get<T.SavedSearch[]>('/saved', signal),
  saveSearch: (body: T.SavedSearch) => put('/saved', body),
  deleteSearch: (query: T.SavedSearchId) => remove('/saved', query),
  filter: (query: T.FilterQuery, signal: AbortSignal) => get<T.FilterInfo>('/filter', signal, query),
  findings: (query: T.FindingsQuery, signal: AbortSignal) => get<T.Finding[]>('/findings', signal, query),
  platform: (signal: AbortSignal) => get<Report>('/platform', signal),
  rates: (signal: AbortSignal) => get<T.Rates>('/rates', signal),
  overview: (signal: AbortSignal) => get<T.Overview>('/overview', signal),
  history: (query: T.HistoryQuery, signal: AbortSignal) => get<T.Chart>('/history', signal, query),
  topics: (signal: AbortSignal) => get<T.TopicName[]>('/topics', signal),
  topicStats: (body: T.TopicStatsRequest, signal: AbortSignal) => post<T.TopicStats[]>('/topic-stats', body, signal),
  createTopic: (body: T.CreateTopic, signal?: AbortSignal) => post('/topics', body, signal),
  groups: (signal: AbortSignal) => get<T.GroupSummary[]>('/groups', signal),
  brokers: (signal: AbortSignal) => get<T.Brokers>('/brokers', signal),
  clients: (query: T.ClientsQuery, signal: AbortSignal) => get<T.Clients>('/clients', signal, query),
  transactions: (signal: AbortSignal) => get<T.Transaction[]>('/transactions', signal),
  abortTransaction: (body: T.AbortTransaction) => post('/transactions/abort', body),
  outline: (subject: string, id: number, signal: AbortSignal) =>
    get<T.SchemaOutline>(withQuery(`/schemas/${id}`, { subject }), signal),
  access: (signal: AbortSignal) => get<T.Access>('/access', signal),
  setPassword: (body: T.SetPassword) => put('/access/users', body),
  deleteUser: (query: T.UserQuery) => remove('/access/users', query),
  createAcls: (body: T.Acl[]) => post('/access/acls', body),
  deleteAcl: (query: T.Acl) => remove('/access/acls', query),
  setQuota: (body: T.QuotaEdit) => put('/access/quotas', body),
  checkAccess: (query: T.AccessQuery, signal: AbortSignal) => get<T.AccessDecision>('/access/check', signal, query),
}
