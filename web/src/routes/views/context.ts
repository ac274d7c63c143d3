// What the layout loads for the list and for each object's page.
import { createContext } from 'svelte'
import type { Failure } from '$lib/api/client'
import type { Resource } from '$lib/api/resource.svelte'
import type { Objects } from './objects'

export interface ViewsContext {
  /** The sources and sinks. They load separately, so that a failure of Connect does not hide the views. */
  connectors: Resource<unknown>
  views: Resource<unknown>
  objects: Objects
  /** The warnings of the last statement, and its failure if its form was closed by then. */
  outcome: { warnings: string[]; failure?: Failure }
  refresh(): Promise<unknown>
}

export const [useViews, setViews] = createContext<ViewsContext>()
