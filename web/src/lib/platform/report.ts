// Look-ups in the services' report.
import type { Report, Subject } from '../api/platform'

export const subjectKey = ({ kind, name }: Subject) => `${kind}:${name}`

/** `query DELAYS`; only the name for a service. */
export const describeSubject = ({ kind, name }: Subject) => (kind === 'service' ? name : `${kind} ${name}`)

export function indexReport(report: Report | undefined) {
  const services = report?.services ?? []
  const jobs = services.flatMap(service => service.jobs)
  const problems = services.flatMap(service => service.problems)
  const longestFirst = (list: 'topics' | 'groups') =>
    services.flatMap(service => service[list]).sort((a, b) => b.name.length - a.name.length)
  const owned = { topic: longestFirst('topics'), group: longestFirst('groups') }
  return {
    jobs,
    problems,
    deadLetters: services.flatMap(service => service.dead_letters),
    job: (subject: Subject) => jobs.find(job => subjectKey(job.subject) === subjectKey(subject)),
    problemsOf: (subject: Subject) => problems.filter(problem => subjectKey(problem.subject) === subjectKey(subject)),
    /** The owner of an internal topic or group. */
    owner: (kind: 'topic' | 'group', name: string) =>
      owned[kind].find(entry => (entry.is_prefix ? name.startsWith(entry.name) : name === entry.name))?.owner,
  }
}

export type Platform = ReturnType<typeof indexReport>

/** The connector or query that a group belongs to, or else its id. */
export function groupLabel(platform: Platform, id: string): string {
  const owner = platform.owner('group', id)
  return owner && owner.kind !== 'service' ? describeSubject(owner) : id
}
