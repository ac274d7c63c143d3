// The source or view that writes a topic.
import { objectAddress } from '$lib/address'
import type { Freshness } from '$lib/api/platform'
import type { Platform } from '$lib/platform/report'

export interface TopicOwner {
  /** Sentences that name the owner, and the statement that removes the topic. */
  explanation: string
  /** Missing until the services' report has it. */
  object?: { kind: 'source' | 'view'; name: string; address: string; freshness?: Freshness | null }
}

export function describeOwner(topic: string, explanation: string, platform: Platform): TopicOwner {
  const writers = platform.jobs.filter(job => job.outputs.includes(topic))
  const job = writers.find(writer => writer.freshness) ?? writers.find(writer => writer.subject.kind === 'connector')
  if (!job) return { explanation }

  // A source's connector has its name in lower case.
  const [kind, name] = job.freshness
    ? (['view', job.subject.name] as const)
    : (['source', job.subject.name.toUpperCase()] as const)
  return { explanation, object: { kind, name, address: objectAddress(kind, name), freshness: job.freshness } }
}
