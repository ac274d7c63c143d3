// The request that the address describes, and the reading of its stream.
import { parameter } from '$lib/address'
import { Failure } from '$lib/api/client'
import type { DeadLetters, RedriveEvent, RedriveRequest } from '$lib/api/types'

export type Progress = Extract<RedriveEvent, { type: 'progress' }>

/** A person has chosen to send records that failed again, so their count does not matter. */
const ANY_REDRIVES = 1_000_000

const text = (name: string) => parameter(name) || undefined
const number = (name: string) => (/^\d+$/.test(parameter(name)) ? Number(parameter(name)) : undefined)

export function requestOfAddress(): RedriveRequest {
  return {
    cause: text('cause'),
    source: text('source'),
    filter: text('filter'),
    since: number('since'),
    until: number('until'),
    to: text('to'),
    ignore_source: !!text('ignore_source'),
    max_redrives: text('again') ? ANY_REDRIVES : undefined,
    trust_offsets: !!text('trust_offsets'),
    allow_duplicates: !!text('allow_duplicates'),
    replace: text('old') ? [parameter('old'), parameter('new')] : undefined,
    edits: parameter('edits')
      .split('\n')
      .filter(line => line.trim()),
    keep_timestamps: !!text('keep_timestamps'),
  }
}

export async function follow(
  stream: AsyncGenerator<RedriveEvent[]>,
  onprogress: (progress: Progress) => void,
): Promise<DeadLetters> {
  for await (const events of stream) {
    for (const event of events) {
      if (event.type === 'end') return event.report
      if (event.type === 'error') throw new Failure(event.error)
      onprogress(event)
    }
  }
  throw Failure.of('unavailable', 'The connection ended before the result arrived.')
}
