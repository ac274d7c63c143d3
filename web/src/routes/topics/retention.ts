import type { TopicStats } from '$lib/api/types'
import { duration } from '$lib/text/numbers'

/** What removes a topic's records: compaction, their age, or both. */
export function retentionOf({ compacted, retention_ms }: TopicStats, prefix = ''): string {
  const limit = retention_ms !== null && retention_ms >= 0 && prefix + duration(retention_ms)
  if (compacted) return limit ? `${limit}, compacted` : 'compacted'
  return limit || (retention_ms === null ? '' : `${prefix}forever`)
}
