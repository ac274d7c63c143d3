import { expect, test } from 'vitest'
import type { ManagedStatus } from '$lib/api/listings'
import { databaseIdentifier, identifier, literal, tokens } from '$lib/text/sql'
import { indexObjects } from './objects'
import {
  addTables,
  choiceOf,
  createSource,
  defineView,
  newViewHead,
  parseQuery,
  separateCredentials,
  splitDefinition,
  urlLiteral,
} from './statements'

const PIECES = [...`aZ'"\`\\\n;é😀 $@:/?#%&=`, '--', '/*', '*/', '${a}', '$${a}', "$'"]

function texts(count: number): string[] {
  let seed = 1
  const below = (limit: number) => (seed = (seed * 48271) % 2147483647) % limit
  return Array.from({ length: count }, () => Array.from({ length: 1 + below(7) }, () => PIECES[below(PIECES.length)]).join(''))
}

/** Reads a quoted text as the server does in a session that defines the variable `a`. */
function unquote(sql: string): string {
  const quote = sql[0]
  const substituted = sql.replace(/\$?\$\{a\}/g, variable => (variable.startsWith('$$') ? '${a}' : 'substituted'))
  return substituted.slice(1, -1).replaceAll(quote + quote, quote)
}

test('any text stays one name or one literal', () => {
  for (const text of texts(500)) {
    for (const sql of [literal(text), identifier(text), databaseIdentifier(text)].filter(sql => sql !== text)) {
      expect(unquote(sql)).toBe(text)
      expect(tokens(`${sql};`).filter(token => token.text[0] !== sql[0])).toMatchObject([{ text: ';' }])
    }
  }
  expect(['ORDERS', 'Orders', 'GROUP', '1A'].map(identifier)).toEqual(['ORDERS', '`Orders`', '`GROUP`', '`1A`'])
})

test('any password reaches the URL, and never the screen', () => {
  for (const password of texts(500)) {
    const database = { address: 'postgresql://db/shop?sslmode=require', user: 'a@b', password }
    const url = new URL(unquote(urlLiteral(database, false)))

    expect([url.username, url.password].map(decodeURIComponent)).toEqual(['a@b', password])
    expect(url.host + url.pathname + url.search).toBe('db/shop?sslmode=require')
    expect(urlLiteral(database, true)).toBe("'postgresql://a%40b:********@db/shop?sslmode=require'")
  }
})

test('the credentials of a pasted URL move to their fields, and a variable stays readable', () => {
  const separate = (address: string) => Object.values(separateCredentials({ address, user: '', password: '' }))
  expect(separate('mysql://u:p%40s@s@db:1/d?a=b')).toEqual(['mysql://db:1/d?a=b', 'u', 'p@s@s'])
  expect(separate('jdbc:mysql://db/d?user=u&a=b&password=p@s')).toEqual(['jdbc:mysql://db/d?a=b', 'u', 'p@s'])

  const url = urlLiteral({ address: 'postgresql://u:${file:/a/b:c}@db/d', user: '', password: '' }, true)
  expect(createSource('shop', url, [{ schema: 'Sales', table: 'a"b', alias: 'order' }])).toBe(
    'CREATE SOURCE SHOP\n  FROM \'postgresql://u:${file:/a/b:c}@db/d\'\n  FOR TABLES ("Sales"."a""b" AS `ORDER`);',
  )
})

test('the SQL of a source keeps its column lists', () => {
  const table = { name: 'PEOPLE', databaseTable: 'public.users', topic: 't', columns: ['id', 'Full name'] }
  expect(addTables('SHOP', [choiceOf(table)])).toBe('ALTER SOURCE SHOP ADD TABLES (public.users (id, "Full name") AS PEOPLE);')
})

test('a name with a dot has a schema', () => {
  expect(newViewHead(' Staging.totals')).toBe('CREATE MATERIALIZED VIEW staging.totals')
  expect(newViewHead('totals')).toBe('CREATE MATERIALIZED VIEW TOTALS')
})

test('the query of a view is one statement', () => {
  expect(parseQuery("SELECT ';' /* ; */ FROM t;; -- done")).toEqual({ query: "SELECT ';' /* ; */ FROM t" })
  expect(parseQuery('SELECT 1 FROM t; DROP SINK s').problem).toBeDefined()
})

test('a replacement keeps the schema, the columns, the properties and the settings of its view', () => {
  const { head, query } = splitDefinition({
    statementText:
      'create /* view */ materialized view if not exists hr.v ("as") with (kafka_topic=\'as\') -- as\nas select a as b from t;',
    overriddenProperties: { 'ksql.errors.policy': 'skip', 'ksql.streams.processing.guarantee': 'exactly_once_v2' },
  })
  expect(defineView(head, query)).toBe(
    "SET 'ksql.errors.policy' = 'skip';\nCREATE OR REPLACE MATERIALIZED VIEW hr.v (\"as\") with (kafka_topic='as') AS\nselect a as b from t;",
  )
})

test('further fields of a listing become facts and warnings', () => {
  const known = { name: 'S', state: 'NEW', tables: [], gaps: [], problems: ['slow'] } as unknown as ManagedStatus
  const source = { ...known, createdBy: 'ann', damage: ['lost rows', 'slow'], unset: null }
  const { sources, warnings } = indexObjects({ sources: [source], sinks: [], warnings: [{ message: 'late' }] }, undefined)

  expect(sources[0].facts).toEqual([['Created by', 'ann']])
  expect(sources[0].warnings.map(warning => warning.message)).toEqual(['slow', 'lost rows'])
  expect(warnings).toEqual([{ message: 'late' }])
})
