// Users' text stays text in a SQL statement.

/** The words that have a meaning where a statement expects a name. Quoting another word does no harm. */
const RESERVED = new Set(
  `ALL AND ANY ARRAY AS ASC BETWEEN BY CASE CAST COLLATE CONCURRENTLY CONNECTOR CREATE CROSS DESC DISTINCT ELSE EMIT END EXCEPT
  EXTENDED FALSE FETCH FOR FROM FULL GROUP HAVING IF ILIKE IN INNER INTERSECT INTO IS ISNULL JOIN LATERAL LEFT LIKE LIMIT NATURAL
  NOT NOTNULL NULL OFFSET ON ONLY OR ORDER OUTER RIGHT SELECT SIMILAR SOME STREAM SYMMETRIC TABLE TABLESAMPLE THEN TRUE UNION
  USING WHEN WHERE WINDOW WITH WITHIN`.split(/\s+/),
)

/** The server substitutes `${name}` also inside quotes, and reads `$${name}` as that text. */
export const escapeVariables = (text: string) => text.replace(/\$\{[\p{Alphabetic}\p{N}_]*\}/gu, variable => `$${variable}`)

const quoted = (text: string, quote: string) => quote + escapeVariables(text).replaceAll(quote, quote + quote) + quote

export const literal = (text: string) => quoted(text, "'")

/** A name of the SQL catalog, in which names without quotes are in upper case. */
export const identifier = (name: string) => (/^[A-Z][A-Z0-9_]*$/.test(name) && !RESERVED.has(name) ? name : quoted(name, '`'))

/** The key of a relation. Without its backquotes, DROP would take it for the name, which can differ. */
export const relationKey = (key: string) => quoted(key, '`')

/** A name of a database's schema or table, in which names without quotes are in lower case. */
export const databaseIdentifier = (name: string) => (/^[a-z][a-z0-9_]*$/.test(name) ? name : quoted(name, '"'))

export interface Token {
  text: string
  start: number
  end: number
}

const TOKEN = /--[^\n\r]*|\/\*[^]*?\*\/|'[^']*'?|"[^"]*"?|`[^`]*`?|[\p{L}\p{N}_]+|\S/gu

/** The words, quoted texts and other characters of SQL, without its comments. Quotes and comments end as they do on the server. */
export function tokens(sql: string): Token[] {
  return [...sql.matchAll(TOKEN)]
    .filter(([text]) => !text.startsWith('--') && !text.startsWith('/*'))
    .map(({ 0: text, index }) => ({ text, start: index, end: index + text.length }))
}
