// Quantities are shown with three digits and a unit. Offsets are never rounded.

type Quantity = number | string | bigint

/** The most that the API accepts as the number or count of partitions. */
export const MAX_INT32 = 2 ** 31 - 1

const grouped = new Intl.NumberFormat('en-US')

export function exact(value: Quantity): string {
  return grouped.format(typeof value === 'string' ? BigInt(value) : value)
}

function scaled(value: number, units: string[], step = 1000): string {
  let unit = 0
  for (; Math.abs(value) >= 999.5 && unit < units.length - 1; unit++) value /= step
  return `${Number(value.toPrecision(3))}${units[unit]}`
}

export function count(value: Quantity): string {
  const number = Number(value)
  return Math.abs(number) < 100_000 ? exact(Math.round(number)) : scaled(number, ['', ' k', ' M', ' G', ' T', ' P', ' E'])
}

export const bytes = (value: Quantity) => scaled(Number(value), [' B', ' KiB', ' MiB', ' GiB', ' TiB', ' PiB', ' EiB'], 1024)
export const byteRate = (value: number) => `${bytes(value < 10 ? Math.round(value) : value)}/s`

export function rate(value: number): string {
  if (value > 0 && value < 0.01) return '<0.01/s'
  return `${scaled(value < 1 ? Number(value.toFixed(2)) : value, ['', ' k', ' M', ' G'])}/s`
}

/** `3 topics`, `1 topic`. */
export function plural(value: Quantity, one: string, many = `${one}s`): string {
  return `${count(value)} ${Number(value) === 1 ? one : many}`
}

const DAY_MS = 86_400_000

export function duration(ms: number): string {
  if (ms < 999.5) return `${Number(ms.toPrecision(ms < 10 ? 2 : 3))} ms`
  if (ms < 90_000) return `${Math.round(ms / 1000)} s`
  if (ms < 90 * 60_000 && ms !== 3_600_000) return `${Math.round(ms / 60_000)} min`
  if (ms < 2 * DAY_MS && ms !== DAY_MS) return `${Number((ms / 3_600_000).toFixed(1))} h`
  return ms < 730 * DAY_MS ? plural(Math.round(ms / DAY_MS), 'day') : plural(Math.round(ms / (365 * DAY_MS)), 'year')
}

export function sum<T>(items: readonly T[], of: (item: T) => Quantity | null | undefined): number {
  return items.reduce((total, item) => total + Number(of(item) ?? 0), 0)
}

export function largest<T>(items: readonly T[], of: (item: T) => Quantity | null | undefined): number {
  return items.reduce((most, item) => Math.max(most, Number(of(item) ?? 0)), 0)
}
