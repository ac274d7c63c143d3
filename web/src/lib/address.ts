// Every state has an address. This module builds them and changes the current one.
import { goto } from '$app/navigation'
import { base } from '$app/paths'
import { page } from '$app/state'

export type Query = Record<string, string | number | boolean | null | undefined>

/** A name as a path segment. Browsers resolve `.` and `..` even if escaped, and drop an empty segment, so those get a prefix. */
const segment = (name: string) => encodeURIComponent(/^(\.{0,2}$|~)/.test(name) ? `~${name}` : name)

/** The name in a parameter of the current route. */
export const routeName = (parameter: keyof typeof page.params) => (page.params[parameter] ?? '').replace(/^~/, '')

export function withQuery(path: string, query: Query, initial?: URLSearchParams): string {
  const parameters = new URLSearchParams(initial)
  for (const [name, value] of Object.entries(query)) {
    if (value === undefined || value === null || value === false || value === '') parameters.delete(name)
    else parameters.set(name, String(value))
  }
  const text = parameters.toString().replaceAll('%3A', ':').replaceAll('%2C', ',')
  return text ? `${path}?${text}` : path
}

export const topicAddress = (name: string, tab = '') => `${base}/topics/${segment(name)}${tab && `/${tab}`}`
export const groupAddress = (id: string) => `${base}/groups/${segment(id)}`
export const subjectAddress = (name: string) => `${base}/schemas/${segment(name)}`
export const connectorAddress = (name: string) => `${base}/connectors/${segment(name)}`
export const queryAddress = (name: string) => withQuery(`${base}/queries/running`, { q: name })
export const editorAddress = (sql: string) => withQuery(`${base}/queries`, { sql })
export const brokerAddress = (id: number) => `${base}/brokers/${id}`

export type SqlKind = 'source' | 'view' | 'sink'

/** The page of a source, view or sink, optionally with the form of an action. */
export const objectAddress = (kind: SqlKind, name: string, action?: string) =>
  withQuery(`${base}/views/${kind}/${segment(name)}`, { action, on: action && `${kind}:${name}` })

/** A partition from one offset on, with the record there selected. */
export function recordAddress(topic: string, partition: number, offset: string): string {
  return withQuery(topicAddress(topic), { partitions: partition, start: `offset:${offset}`, record: `${partition}:${offset}` })
}

export const parameter = (name: string) => page.url.searchParams.get(name) ?? ''

/** The current address with other parameters. */
export const changed = (query: Query) => withQuery(page.url.pathname, query, page.url.searchParams)

let lastChange: Promise<void> = Promise.resolve()

/** Changes parameters of the current address; with `push`, Back undoes it. Changes apply in order, so none is lost. */
export function setParameters(query: Query, push = false): Promise<void> {
  const path = page.url.pathname
  const apply = async () => {
    if (page.url.pathname === path) await goto(changed(query), { replaceState: !push, keepFocus: true, noScroll: true })
  }
  return (lastChange = lastChange.then(apply, apply))
}
