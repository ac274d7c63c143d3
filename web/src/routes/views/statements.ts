// The statements that the forms show and run.
import type { ManagedTable, QueryDescription } from '$lib/api/listings'
import { databaseIdentifier, escapeVariables, identifier, literal, tokens } from '$lib/text/sql'

export interface Database {
  address: string
  user: string
  password: string
}

export interface TableChoice {
  schema: string
  table: string
  /** The table's name in SQL, if that is not the default. */
  alias: string
  /** The only columns to capture; absent or empty for all. */
  columns?: string[]
}

export const MASK = '********'
/** A reference to a file or an environment variable, which Connect resolves. */
const VARIABLE = /^\$\{\w+:[^{}]+\}$/
const CREDENTIALS = /^([^/]*\/\/)([^:]*?)(?::([^]*))?@([^@]*)$/
/** The properties that the server stores for a view which was created without SET. */
const DEFAULT_PROPERTIES: Record<string, string> = {
  'ksql.errors.policy': 'fail',
  'ksql.streams.processing.guarantee': 'exactly_once_v2',
}

/** The name in the catalog of what a user has typed, as SQL reads it without quotes. */
export const catalogName = (typed: string) => typed.trim().toUpperCase().replaceAll(' ', '_')
const typedName = (typed: string) => (typed.trim() ? identifier(catalogName(typed)) : '…')

function decoded(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    return text
  }
}

/** Moves the user and the password of a pasted URL into their own fields. */
export function separateCredentials({ address, user, password }: Database): Database {
  const [url, ...query] = address.trim().split(/\?(?=\w+=)/)
  const [, scheme, urlUser, urlPassword, rest] = CREDENTIALS.exec(url) ?? []
  const parameters = query.join('?').split('&').filter(Boolean)
  const parameter = (name: string) => parameters.find(text => text.toLowerCase().startsWith(`${name}=`))?.slice(name.length + 1)
  const others = parameters.filter(text => !/^(user|password)=/i.test(text)).join('&')
  const [foundUser, foundPassword] = [urlUser || parameter('user'), urlPassword || parameter('password')]

  return {
    address: (scheme ? scheme + rest : url) + (others && `?${others}`),
    user: foundUser ? decoded(foundUser) : user,
    password: foundPassword ? decoded(foundPassword) : password,
  }
}

export const isFile = (address: string) => /^\s*(jdbc:)?sqlite:/i.test(address)

/** The database's URL as a literal. With `isMasked` it is for the screen, and has no password. */
export function urlLiteral(database: Database, isMasked: boolean): string {
  if (isFile(database.address)) return literal(database.address.trim())

  const { address, user, password } = separateCredentials(database)
  const secret = VARIABLE.test(password) ? password : isMasked ? MASK : encodeURIComponent(password)
  const credentials = user || password ? `${encodeURIComponent(user)}${password && `:${secret}`}@` : ''
  // A parameter for TLS can be the password of a key.
  const shown = isMasked ? address.replace(/(password=)[^&]*/gi, `$1${MASK}`) : address
  return literal(shown.replace('//', () => `//${credentials}`) || '…')
}

const qualified = ({ schema, table }: Omit<TableChoice, 'alias'>) =>
  [schema, table].filter(Boolean).map(databaseIdentifier).join('.')

/** A typed choice without spaces around its names. `public.orders` has a schema, unless one is given too. */
export function tidied(choice: TableChoice): TableChoice {
  const [schema, table] = [choice.schema.trim(), choice.table.trim()]
  const [, before, after] = /^([^.]+)\.([^]+)$/.exec(table) ?? []
  return { ...choice, ...(after && !schema ? { schema: before, table: after } : { schema, table }) }
}

function tableList(tables: TableChoice[]): string {
  const columnList = ({ columns = [] }: TableChoice) => (columns.length ? ` (${columns.map(databaseIdentifier).join(', ')})` : '')
  const entry = (choice: TableChoice) =>
    qualified(choice) + columnList(choice) + (choice.alias.trim() && ` AS ${typedName(choice.alias)}`)
  return `(${
    tables
      .filter(choice => choice.table)
      .map(entry)
      .join(', ') || '…'
  })`
}

/** The choice from which an existing table has come. */
export function choiceOf({ name, databaseTable, columns }: ManagedTable): TableChoice {
  const [, schema = '', table] = /^(?:([^.]+)\.)?([^]*)$/.exec(databaseTable)!
  return { schema, table, alias: [table, databaseTable].map(catalogName).includes(name) ? '' : name, columns }
}

export const createSource = (name: string, url: string, tables: TableChoice[]) =>
  `CREATE SOURCE ${typedName(name)}\n  FROM ${url}\n  FOR TABLES ${tableList(tables)};`

export const addTables = (source: string, tables: TableChoice[]) =>
  `ALTER SOURCE ${identifier(source)} ADD TABLES ${tableList(tables)};`

export function createSink(name: string, input: string, url: string, destination: Omit<TableChoice, 'alias'>): string {
  const table = destination.table && `\n  TABLE ${qualified(destination)}`
  return `CREATE SINK ${typedName(name)} FROM ${input ? identifier(input) : '…'}\n  INTO ${url}${table};`
}

/** A view's query without the semicolons and comments at its end, and why it cannot be one. */
export function parseQuery(text: string): { query: string; problem?: string } {
  const all = tokens(text)
  const kept = all.slice(0, all.findLastIndex(token => token.text !== ';') + 1)
  const query = text.slice(0, kept.at(-1)?.end ?? 0).trim()
  return kept.some(token => token.text === ';')
    ? { query, problem: 'A view has one query. Remove the semicolon inside it.' }
    : { query }
}

export function newViewHead(name: string): string {
  const parts = catalogName(name).toLowerCase().split('.')
  return `CREATE MATERIALIZED VIEW ${parts.length === 2 ? parts.map(databaseIdentifier).join('.') : typedName(name)}`
}

/** The key under which SHOW lists a new view. It has the schema, unless that is `public`. */
export const viewKey = (name: string) => catalogName(name).replace(/^PUBLIC\./, '')

export const defineView = (head: string, query: string) => `${head} AS\n${parseQuery(query).query || '…'};`

/** A message about a view's statement, with its lines counted as in the editor of the query. */
export function withLinesOfQuery(message: string, head: string, text: string): string {
  const inHead = head.split('\n').length
  const blank = /^\s*/.exec(text)![0].split('\n').length - 1
  return message.replace(/^line (\d+)/, (place, line) => (line > inHead ? `line ${line - inHead + blank}` : place))
}

/**
 * The stored statement of a view as a replacement, in two parts. The head keeps the view's schema, column names and properties,
 * and the settings with which it was created.
 */
export function splitDefinition({
  statementText,
  overriddenProperties,
}: Pick<QueryDescription, 'statementText' | 'overriddenProperties'>) {
  // The server has substituted the variables of the stored text already.
  const text = escapeVariables(statementText)
  const all = tokens(text)
  const words = all.map(token => token.text.toUpperCase())
  const afterView = words.indexOf('VIEW') + 1
  const name = afterView + (words.slice(afterView, afterView + 3).join(' ') === 'IF NOT EXISTS' ? 3 : 0)
  const as = words.indexOf('AS', name)

  const settings = Object.entries(overriddenProperties)
    .filter(([property, value]) => DEFAULT_PROPERTIES[property] !== value)
    .map(([property, value]) => `SET ${literal(property)} = ${literal(value)};\n`)
  return {
    head: `${settings.join('')}CREATE OR REPLACE MATERIALIZED VIEW ${text.slice(all[name].start, all[as - 1].end)}`,
    query: parseQuery(text.slice(all[as].end)).query,
  }
}
