import { expect, test } from 'vitest'
import type { GroupSummary, PartialLag } from '../api/types'
import { describePace } from './pace'

const describe = (type: string, partial_lag: PartialLag) =>
  describePace({ pace: { type }, lag: null, partial_lag } as GroupSummary)

test('a lag that is partly unknown says why, with and without members', () => {
  expect(describe('unknown', { at_least: 0, unavailable: 1, uncommitted: 0 })).toEqual({
    text: 'lag unknown: 1 partition unavailable',
    tone: 'warn',
  })
  expect(describe('no_members', { at_least: 9, unavailable: 2, uncommitted: 1 }).text).toBe(
    'at least 9 records behind: 2 partitions unavailable',
  )
  expect(describe('unknown', { at_least: 0, unavailable: 0, uncommitted: 3 }).text).toBe(
    'lag unknown: no committed offset in 3 partitions',
  )
})
