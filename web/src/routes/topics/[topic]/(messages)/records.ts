// Names and addresses of records and their parts.
import type { Content, Format, RecordId, SchemaRef } from '$lib/api/types'
import { parseJson, pretty, printJson, type Json } from '$lib/text/json'

export const recordKey = (record: RecordId) => `${record.partition}:${record.offset}`

export function parseRecordKey(text: string): RecordId | undefined {
  const [, partition, offset] = /^(\d+):(\d+)$/.exec(text) ?? []
  return offset ? { partition: Number(partition), offset } : undefined
}

/** Before a record's place in the parameter `produce`, this opens the form with a tombstone for its key. */
export const DELETE_PREFIX = 'delete:'

export const FORMAT_NAMES: Record<Format, string> = {
  null: 'Null',
  empty: 'Empty',
  json: 'JSON',
  avro: 'Avro',
  protobuf: 'Protobuf',
  json_schema: 'JSON Schema',
  msgpack: 'MessagePack',
  text: 'Text',
  integer: 'Integer',
  hex: 'Hex',
  group_record: 'Group coordinator record',
}

export function describeSchema(schema: SchemaRef): string {
  const name = schema.name?.split('.').at(-1) ?? schema.subject ?? `schema ${schema.id ?? ''}`
  return schema.version ? `${name} v${schema.version}` : name
}

const isJson = (content: Content) => !['null', 'empty', 'text', 'hex'].includes(content.format)

export const treeOf = (content: Content): Json | undefined => (isJson(content) ? parseJson(content.text) : undefined)
export const textOf = (content: Content) => (isJson(content) ? pretty(content.text) : content.text)

/** For differences: one line for each field, so that a changed field is one changed line. */
export function linesOf(content: Content): string {
  const flatten = (value: Json, name: string): string[] =>
    'entries' in value && value.entries.length
      ? value.entries.flatMap(([field, item]) => flatten(item, name ? `${name}.${field}` : field))
      : [`${name} ${printJson(value)}`.trimStart()]
  const tree = treeOf(content)
  return tree ? flatten(tree, '').join('\n') : content.format === 'null' ? 'tombstone' : content.text
}

/** A record as JSON, with the digits of its numbers unchanged. Its headers are a list, because a name can repeat. */
export function recordAsJson(
  topic: string,
  record: RecordId & { timestamp: number; key: Content; value: Content; headers: { name: string; value: Content }[] },
): string {
  const json = (content: Content) =>
    content.format === 'null' ? 'null' : isJson(content) ? content.text : JSON.stringify(content.text)
  const headers = record.headers.map(header => `{"name":${JSON.stringify(header.name)},"value":${json(header.value)}}`)
  const position = `"topic":${JSON.stringify(topic)},"partition":${record.partition},"offset":${record.offset},"timestamp":${record.timestamp}`
  return pretty(`{${position},"key":${json(record.key)},"value":${json(record.value)},"headers":[${headers}]}`)
}
