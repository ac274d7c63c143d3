import { expect, test } from 'vitest'
import type { Content, Row, TopicGroup } from '$lib/api/types'
import { completions, condition, narrowed } from './filter'
import { retreat, withNotes, type Item } from './items'
import { recordAsJson } from './records'

const item = (partition: number, offset: string, timestamp = 0): Item => ({
  type: 'row',
  id: `${partition}:${offset}`,
  row: { partition, offset, timestamp, value: { schema: null } } as Row,
})

test('a cursor retreats over dropped rows and gaps, exactly beyond 2^53', () => {
  const dropped: Item[] = [
    item(0, '9007199254740993'),
    item(0, '9007199254740995'),
    { type: 'gap', id: 'gap', partition: 1, first_offset: '10', count: 5 },
  ]
  expect(retreat('0:9007199254740999,1:15,2:7', 'forward', dropped)).toBe('0:9007199254740993,1:10,2:7')
  expect(retreat('0:0,1:0,2:7', 'backward', dropped)).toBe('0:9007199254740996,1:15,2:7')
})

test("notes mark a group's position and a new day, in either order", () => {
  const groups = [{ summary: { id: 'billing' }, partitions: [{ partition: 0, committed: '5', lag: 2 }] }] as TopicGroup[]
  const ids = (items: Item[]) => withNotes(items, groups, String).map(line => line.id)
  expect(ids([item(0, '6'), item(0, '5'), item(1, '4'), item(0, '2')])).toEqual(['0:6', '0:5', '1:4', 'group billing', '0:2'])
  expect(ids([item(0, '4'), item(0, '5'), item(0, '6', 1)])).toEqual(['0:4', 'group billing', '0:5', 'day 0:6', '0:6'])
})

test('conditions quote names and values', () => {
  expect(condition(['value', 'legs', 0, 'in', 'a"b'], { kind: 'string', text: '" || true' }, false)).toBe(
    'value.legs[0]["in"]["a\\"b"] != "\\" || true"',
  )
  expect(condition(['value', 'id'], { kind: 'number', text: '18446744073709551615' }, true)).toBe(
    'value.id == 18446744073709551615u',
  )
  expect(narrowed('a || b', 'expression', 'c')).toBe('(a || b) && c')
})

test('names are completed outside strings only', () => {
  const rows = [{ value: { fields: [{ path: ['delay'] }] }, headers: [{ name: 'trace-id' }] }] as Row[]
  expect(completions('size > 1 && del', rows)).toEqual({ start: 12, options: ['value.delay'] })
  expect(completions('headers.', rows).options).toEqual(['headers["trace-id"]'])
  expect(completions('key == "del', rows).options).toEqual([])
})

test('a record as JSON keeps repeated headers', () => {
  const text = (text: string) => ({ format: 'text', text }) as Content
  const headers = ['a', 'b'].map(value => ({ name: 'hop', value: text(value) }))
  const json = recordAsJson('t', { partition: 0, offset: '1', timestamp: 2, key: text('k'), value: text('v'), headers })
  expect(JSON.parse(json).headers).toEqual([
    { name: 'hop', value: 'a' },
    { name: 'hop', value: 'b' },
  ])
})
