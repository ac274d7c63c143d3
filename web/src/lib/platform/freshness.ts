// The state of a materialized view in words.
import type { Freshness, FreshnessState } from '../api/platform'

const TONES: Record<FreshnessState, string> = { CURRENT: 'ok', BUILDING: 'muted', BEHIND: 'warn', STOPPED: 'bad' }

export const describeFreshness = ({ state, cause }: Freshness) => ({
  text: state.toLowerCase(),
  tone: TONES[state] ?? 'muted',
  cause,
})
