import { execFileSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { parseJson, pretty, printJson, type Json } from './json'
import { bytes, count, duration, exact, rate } from './numbers'
import { shellWord, splitAtMatches, visible } from './safe'

const SEEDS = Array.from({ length: 300 }, (_, seed) => seed + 1)

function generator(seed: number) {
  const below = (limit: number) => (seed = (seed * 48271) % 2147483647) % limit
  const text = () => Array.from({ length: below(6) }, () => [...`a"'\\\n\x01é😀 $;\`*{,=~`][below(17)]).join('')
  const value = (depth: number): unknown => {
    const items = () => Array.from({ length: below(5) }, () => value(depth + 1))
    const object = () => Object.fromEntries(items().map(item => [text(), item]))
    return [text, () => (below(2e6) - 1e6) / 8, () => below(9) * 1e25, () => [null, true, false][below(3)], items, object][
      below(depth < 3 ? 6 : 4)
    ]()
  }
  return { below, text, document: () => [value(0), value(0), { last: value(0) }] }
}

test('JSON is printed as the platform prints it', () => {
  for (const seed of SEEDS) {
    const value = generator(seed).document()
    expect(pretty(JSON.stringify(value)), `seed ${seed}`).toBe(JSON.stringify(value, null, 2))
  }
})

test('damaged JSON is refused exactly if the platform refuses it', () => {
  for (const seed of SEEDS) {
    const { below, document } = generator(seed)
    const text = JSON.stringify(document())
    const at = below(text.length)
    const damaged = text.slice(0, at) + ['', ',', '"', '0', ']', '\\'][below(6)] + text.slice(at + below(2))
    const parsed = parseJson(damaged)
    if (parsed) expect(JSON.parse(printJson(parsed)), `seed ${seed}`).toEqual(JSON.parse(damaged))
    else expect(() => JSON.parse(damaged), `seed ${seed}`).toThrow()
  }
})

test('JSON keeps digits, order and repeated names', () => {
  const text = '{"2":9007199254740993,"1":1.10,"1":1e400,"__proto__":null}'
  expect(printJson(parseJson(text) as Json)).toBe(text)
  expect(parseJson('['.repeat(100_000))).toBeUndefined()
})

test('a shell reads a quoted word as the text itself', () => {
  const words = SEEDS.map(seed => generator(seed).text())
  const output = execFileSync('sh', ['-c', `printf '%s\\0' ${words.map(shellWord).join(' ')}`]).toString()
  expect(output.split('\0').slice(0, -1)).toEqual(words)
})

test('invisible characters are named, and scripts and emoji stay', () => {
  expect(visible('a\u202eb\n\0')).toBe('a\\u202eb\\n\\u0000')
  expect(visible('שלום 👩‍💻\n', true)).toBe('שלום 👩‍💻\n')
})

test('search words are not patterns', () => {
  expect(splitAtMatches('a.B(c axb', ['.b(', ''])).toEqual(['a', '.B(', 'c axb'])
})

test('quantities have three digits and a unit', () => {
  expect([count(99_999), count(1_010_328), bytes(1_048_500), bytes(0), rate(0.004), rate(12.34)]).toEqual([
    '99,999',
    '1.01 M',
    '1 MiB',
    '0 B',
    '<0.01/s',
    '12.3/s',
  ])
  expect([0.254, 41_000, 180_000, 3_600_000, 86_400_000, 604_800_000].map(duration)).toEqual([
    '0.25 ms',
    '41 s',
    '3 min',
    '1 h',
    '1 day',
    '7 days',
  ])
  expect(exact('9223372036854775807')).toBe('9,223,372,036,854,775,807')
})
