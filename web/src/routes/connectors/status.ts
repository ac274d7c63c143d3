// A connector's state in words.
import type { Connector } from '$lib/api/connect'
import type { ConnectorGap, RunProgress, RunState, RunStatus } from '$lib/api/platform'
import { count } from '$lib/text/numbers'

export const REFRESH_MS = 2000

const STATES: Record<RunState, [text: string, tone: string]> = {
  FAILED: ['Failed', 'bad'],
  RESTARTING: ['Restarting', 'muted'],
  UNASSIGNED: ['Starting', 'muted'],
  STOPPED: ['Stopped', 'muted'],
  PAUSED: ['Paused', 'muted'],
  RUNNING: ['Running', 'ok'],
}

export function describeRun(run: RunStatus): { text: string; tone: string; cause?: string | null } {
  const [text, tone] = run.state === 'RUNNING' && run.retrying ? ['Retrying', 'warn'] : STATES[run.state]
  return { text, tone, cause: run.trace ?? run.retrying }
}

/** The state of the connector or task that needs attention most. */
export function describeConnector({ connector, tasks }: Connector) {
  const runs = [connector, ...tasks]
  const worst =
    runs.find(run => run.state === 'FAILED') ?? runs.find(run => run.retrying) ?? runs.find(run => run.state !== 'RUNNING')
  return describeRun(worst ?? connector)
}

export function describeProgress({ description, done, total }: RunProgress): string {
  return `${description}: ${count(done)}${total ? ` of about ${count(total)}` : ''}`
}

export function describeOccurrences({ occurrences, first_position, position }: ConnectorGap): string {
  return occurrences > 1 ? `${count(occurrences)} times, from ${first_position} to ${position}` : `At ${position}`
}

export const shortClass = (name: string) => name.slice(name.lastIndexOf('.') + 1)
