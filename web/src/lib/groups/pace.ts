import type { GroupSummary, PartialLag } from '../api/types'
import { duration, plural } from '../text/numbers'
import { moment } from '../text/time'

/** Schema Registry's instances form a group with the protocol `sr`. */
export const describeKind = ({ kind }: GroupSummary) => (kind === 'sr' ? 'registry' : kind)

function describePartialLag({ at_least, unavailable, uncommitted }: PartialLag): string {
  const lag = at_least ? `at least ${plural(at_least, 'record')} behind` : 'lag unknown'
  return unavailable
    ? `${lag}: ${plural(unavailable, 'partition')} unavailable`
    : `${lag}: no committed offset in ${plural(uncommitted, 'partition')}`
}

/** How a group is doing, as a phrase: "41 s behind, caught up in 3 min". */
export function describePace(group: GroupSummary): { text: string; tone: '' | 'muted' | 'warn' | 'bad' } {
  const { pace, lag, lag_ms, partial_lag } = group
  if (group.error) return { text: group.error.message, tone: 'bad' }
  if (partial_lag && pace.type !== 'stuck')
    return { text: describePartialLag(partial_lag), tone: partial_lag.unavailable ? 'warn' : 'muted' }
  const behind = `${lag_ms ? duration(lag_ms) : plural(lag ?? 0, 'record')} behind`
  switch (pace.type) {
    case 'caught_up':
      return { text: 'caught up', tone: '' }
    case 'catching_up':
      return { text: `${behind}, caught up in ${duration(pace.eta_ms)}`, tone: '' }
    case 'steady':
      return { text: `${behind}, keeping pace`, tone: '' }
    case 'falling_behind':
      return { text: `${behind} and falling further`, tone: 'warn' }
    case 'stuck':
      return { text: `stuck since ${moment(pace.since)}`, tone: 'bad' }
    case 'no_members':
      return { text: lag ? `no members, ${behind}` : 'no members', tone: 'muted' }
    case 'unknown':
      return lag === null ? { text: 'no committed offsets', tone: 'muted' } : { text: lag ? behind : 'caught up', tone: '' }
  }
}
