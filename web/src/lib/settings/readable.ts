import { bytes, duration } from '../text/numbers'

export const DELETE_PROTECTION = 'headwater.delete.protection'

const INT64_MAX = '9223372036854775807'
const MS_PER_UNIT: Record<string, number> = { ms: 1, seconds: 1000, minutes: 60_000, hours: 3_600_000 }

/** `7 days` for `604800000`, if the setting's name ends in a unit. */
export function readable(name: string, value: string | null): string {
  if (!value || !/^-?\d+$/.test(value)) return ''
  if (value === INT64_MAX || (value === '-1' && name.includes('retention'))) return 'no limit'
  const [number, unit] = [Number(value), name.split('.').at(-1)!]
  if (number <= 0) return ''
  if (unit === 'bytes') return bytes(number)
  return Object.hasOwn(MS_PER_UNIT, unit) ? duration(number * MS_PER_UNIT[unit]) : ''
}

const MS_PER_SUFFIX: Record<string, number> = {
  ms: 1,
  s: 1000,
  m: 60_000,
  min: 60_000,
  h: 3_600_000,
  d: 86_400_000,
  w: 604_800_000,
  second: 1000,
  minute: 60_000,
  hour: 3_600_000,
  day: 86_400_000,
  week: 604_800_000,
  year: 365 * 86_400_000,
}
const BYTES_PER_SUFFIX: Record<string, number> = {
  b: 1,
  kb: 1e3,
  mb: 1e6,
  gb: 1e9,
  tb: 1e12,
  kib: 2 ** 10,
  mib: 2 ** 20,
  gib: 2 ** 30,
  tib: 2 ** 40,
}

/** `259200000` for `3d` or `3 days`, if the setting's name ends in a unit. Any other text stays as it is. */
export function inOwnUnit(name: string, text: string): string {
  if (text.trim() === 'no limit' && name.includes('retention')) return '-1'
  const [, amount, suffix] = /^(\d+(?:\.\d{1,2})?) ?([a-zA-Z]+)$/.exec(text.trim()) ?? []
  if (!suffix) return text
  const unit = name.split('.').at(-1)!
  const number =
    unit === 'bytes'
      ? Number(amount) * BYTES_PER_SUFFIX[suffix.toLowerCase()]
      : (Number(amount) * MS_PER_SUFFIX[suffix.replace(/(?<=[a-z]{3})s$/, '')]) / MS_PER_UNIT[unit]
  return Number.isSafeInteger(number) ? String(number) : text
}
