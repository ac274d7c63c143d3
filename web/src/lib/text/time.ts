// Times are absolute, on a 24-hour clock, in the one zone that the user has chosen.
import { preferences } from '../preferences.svelte'

const MONTHS = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec']
/** A record can carry any 64-bit timestamp, but `Date` cannot. */
const END_OF_YEAR_9999 = 253_402_200_000_000

export const isTime = (ms: number) => ms >= 0 && ms < END_OF_YEAR_9999

/** A date whose UTC fields are the wall clock in the chosen zone. */
function wallClock(ms: number): Date {
  return new Date(preferences.utc ? ms : ms - new Date(ms).getTimezoneOffset() * 60_000)
}

const iso = (ms: number, from: number, to: number) => (isTime(ms) ? wallClock(ms).toISOString().slice(from, to) : '')

export const clock = (ms: number) => iso(ms, 11, 19)
export const minute = (ms: number) => iso(ms, 11, 16)
export const millis = (ms: number) => iso(ms, 19, 23)

/** `26 Dec`, with the year if asked for or if it is not this one. */
export function day(ms: number, withYear = false): string {
  if (!isTime(ms)) return 'no date'
  const date = wallClock(ms)
  const year = withYear || date.getUTCFullYear() !== wallClock(Date.now()).getUTCFullYear()
  return `${date.getUTCDate()} ${MONTHS[date.getUTCMonth()]}${year ? ` ${date.getUTCFullYear()}` : ''}`
}

/** The time, after its day unless that is today. */
export const moment = (ms: number) => (day(ms) === day(Date.now()) ? clock(ms) : `${day(ms)} ${minute(ms)}`)

/** Two times, as exactly as it takes to tell them apart. */
export function period(from: number, to: number): string {
  const span = Math.abs(to - from)
  if (span >= 600_000) return `${moment(from)} to ${moment(to)}`
  const time = (ms: number) => clock(ms) + (span < 5000 ? millis(ms) : '')
  const dayUnless = (ms: number, known: number) => (day(ms) === day(known) ? '' : `${day(ms)} `)
  return `${dayUnless(from, Date.now())}${time(from)} to ${dayUnless(to, from)}${time(to)}`
}

export const fullTime = (ms: number) => (isTime(ms) ? `${day(ms, true)} ${clock(ms)}${millis(ms)}` : `${ms} (not a time)`)

/** To and from the value of an `<input type="datetime-local">`. */
export const toInput = (ms: number) => iso(ms, 0, 19)
export const fromInput = (text: string) => Date.parse(preferences.utc ? `${text}Z` : text)

export const localZone = () => Intl.DateTimeFormat().resolvedOptions().timeZone
export const zone = () => (preferences.utc ? 'UTC' : localZone())
