import type { TopicTiers } from '$lib/api/types'
import { bytes, sum } from '$lib/text/numbers'

/** The sum of a figure over all partitions, as text. It is unknown if any partition's is. */
export function tierTotal({ partitions }: TopicTiers, figure: 'remote_bytes' | 'copy_lag_bytes'): string {
  return partitions.some(it => it[figure] === null) ? 'unknown' : bytes(sum(partitions, it => it[figure]))
}
