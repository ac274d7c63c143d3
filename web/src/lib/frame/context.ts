// What the frame loads for every page.
import { createContext } from 'svelte'
import type { Report } from '../api/platform'
import type { Resource } from '../api/resource.svelte'
import type { Cluster, MissingAcl, SavedSearch, SessionDetails } from '../api/types'
import type { Platform } from '../platform/report'

export interface Frame {
  session: SessionDetails
  cluster: Resource<Cluster>
  report: Resource<Report>
  /** Empty until the report is loaded. */
  platform: Platform
  subjects: Resource<string[]>
  savedSearches: Resource<SavedSearch[]>
  /** Why the user may not make a change, or undefined. `denied` is that of the resource, by default of the cluster. */
  forbidden(operation?: string, denied?: MissingAcl[]): string | undefined
}

export const [useFrame, setFrame] = createContext<Frame>()

export function describeMissingAcl(acl: MissingAcl): string {
  const resource =
    acl.resource_type === 'CLUSTER' ? 'the cluster' : `${acl.resource_type.toLowerCase().replace('_', ' ')} ${acl.resource_name}`
  return `${acl.principal} needs ${acl.operation} on ${resource}.`
}
