// Look-ups in the services' report.
import { objectAddress, queryAddress } from '../address'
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
  const views = new Map(jobs.flatMap(({ subject, freshness }) => (freshness ? [[subject.name, freshness]] : [])))
  return {
    jobs,
    problems,
    deadLetters: services.flatMap(service => service.dead_letters),
    job: (subject: Subject) => jobs.find(job => subjectKey(job.subject) === subjectKey(subject)),
    /** The state of the materialized view with this name. */
    freshnessOf: (name: string) => views.get(name),
    /** The query of a view has the view's name, and its page. */
    addressOfQuery: (name: string) => (views.has(name) ? objectAddress('view', name) : queryAddress(name)),
    /** Like `describeSubject`, but the query of a view is `view REVENUE`. */
    describe: (subject: Subject) =>
      subject.kind === 'query' && views.has(subject.name) ? `view ${subject.name}` : describeSubject(subject),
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
  return owner && owner.kind !== 'service' ? platform.describe(owner) : id
}
