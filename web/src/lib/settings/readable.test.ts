import { expect, test } from 'vitest'
import { inOwnUnit } from './readable'

test.each([
  ['retention.ms', '3d', '259200000'],
  ['retention.ms', '3 days', '259200000'],
  ['retention.ms', '5 ms', '5'],
  ['retention.ms', 'no limit', '-1'],
  ['log.retention.hours', '1.5 d', '36'],
  ['segment.bytes', '2 MiB', '2097152'],
  ['log.retention.hours', '90m', '90m'],
  ['retention.ms', '3M', '3M'],
  ['broker.rack', '1d', '1d'],
])('%s takes %s as %s', (name, typed, value) => expect(inOwnUnit(name, typed)).toBe(value))
