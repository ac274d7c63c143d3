// The nodes and edges of the pipeline, with their states and figures.
import { connectorAddress, groupAddress, topicAddress } from '../address'
import type { JobState, ProblemKind, Subject } from '../api/platform'
import type { GroupSummary, Rates } from '../api/types'
import { bytes, count, rate } from '../text/numbers'
import { describeFreshness } from './freshness'
import type { Edge } from './layout'
import { subjectKey, type Platform } from './report'

export interface PipelineNode {
  subject: Subject
  /** Such as `Sink`. */
  role: string
  address: string
  state?: string
  tone?: string
  figures: string
  problem?: string
}

export type PipelineEdge = Edge & { style: 'flowing' | 'idle' | 'failed' | 'letters' }

const TONES: Record<JobState, string> = {
  running: 'ok',
  starting: 'muted',
  paused: 'muted',
  stopped: 'muted',
  retrying: 'warn',
  failed: 'bad',
}
const STATES: Partial<Record<ProblemKind, string>> = {
  'connector-gap': 'gap',
  'connector-skips-records': 'skipping',
  'query-skips-records': 'skipping',
  'group-stuck': 'stuck',
  'group-behind': 'behind',
}

export function buildGraph(platform: Platform, groups: GroupSummary[], rates: Rates | undefined) {
  const nodes = new Map<string, PipelineNode>()
  const edges: PipelineEdge[] = []
  const topicRates = new Map(Object.entries(rates?.topics ?? {}))
  const groupRates = new Map<string | null, number>(Object.entries(rates?.groups ?? {}))
  const lags = new Map<string | null, number | null>(groups.map(group => [group.id, group.lag]))
  const figures = (perSecond?: number, lag?: number | null) =>
    [perSecond !== undefined && rate(perSecond), typeof lag === 'number' && `lag ${count(lag)}`].filter(Boolean).join(' · ')

  function add(node: PipelineNode): string {
    const problems = platform.problemsOf(node.subject)
    // A source's own state or its gap says why it has stopped.
    const [cause] = problems.filter(({ kind }) => kind !== 'source-stopped')
    // A view that is not current keeps that state, whatever else its problem is.
    const state = node.problem ? undefined : STATES[cause?.kind]
    const warning = problems.length && node.tone !== 'bad' ? { tone: 'warn', state: state ?? node.state } : {}
    nodes.set(subjectKey(node.subject), {
      ...node,
      ...warning,
      problem: [node.problem, ...problems.map(({ title, detail }) => `${title}. ${detail}`)].filter(Boolean).join(' '),
    })
    return subjectKey(node.subject)
  }
  function addTopic(name: string): string {
    const subject = { kind: 'topic', name } as const
    const letters = platform.deadLetters.find(({ topic }) => topic === name)
    if (!letters) return add({ subject, role: 'Topic', address: topicAddress(name), figures: figures(topicRates.get(name)) })
    return add({
      subject,
      role: 'Dead letters',
      address: topicAddress(name, 'dead-letters'),
      figures: letters.waiting === null ? '' : `${count(letters.waiting)} waiting`,
    })
  }

  for (const { subject, state, inputs, outputs, group, freshness, retained_bytes } of platform.jobs) {
    const isQuery = subject.kind === 'query'
    const queryRole = /-\d+-CMV_/.test(group ?? '') ? 'View' : 'Query'
    const view = freshness && describeFreshness(freshness)
    const id = add({
      subject,
      state: view?.text ?? state,
      tone: view?.tone ?? TONES[state],
      problem: view?.cause ?? undefined,
      role: isQuery ? queryRole : group === null ? 'Source' : 'Sink',
      address: (isQuery ? platform.addressOfQuery : connectorAddress)(subject.name),
      figures:
        typeof retained_bytes === 'number'
          ? `${bytes(retained_bytes)} of log retained`
          : figures(groupRates.get(group), lags.get(group)),
    })
    const style = (topic: string) =>
      state === 'failed' ? 'failed' : state === 'running' && topicRates.get(topic) ? 'flowing' : 'idle'
    for (const topic of inputs) edges.push({ from: addTopic(topic), to: id, style: style(topic) })
    for (const topic of outputs) edges.push({ from: id, to: addTopic(topic), style: style(topic) })
  }
  const jobGroups = new Set(platform.jobs.map(job => job.group))
  for (const { id, kind, topics, members, lag } of groups.filter(
    ({ id, topics }) => topics.length && !jobGroups.has(id) && !platform.owner('group', id),
  )) {
    const to = add({
      subject: { kind: 'group', name: id },
      role: kind === 'share' ? 'Queue' : 'Group',
      address: groupAddress(id),
      state: members ? 'active' : 'empty',
      tone: members ? 'ok' : 'muted',
      figures: figures(groupRates.get(id), lag),
    })
    for (const topic of topics) edges.push({ from: addTopic(topic), to, style: groupRates.get(id) ? 'flowing' : 'idle' })
  }
  for (const { topic, writers, sources } of platform.deadLetters) {
    const known = writers.map(subjectKey).filter(id => nodes.has(id))
    for (const from of known.length ? known : sources.map(addTopic)) edges.push({ from, to: addTopic(topic), style: 'letters' })
  }
  return { nodes, edges }
}
