// What the topic's layout loads for all its tabs.
import { createContext } from 'svelte'
import type { Resource } from '$lib/api/resource.svelte'
import type { TopicApi } from '$lib/api/routes'
import type { Producer, Topic, TopicGroup } from '$lib/api/types'
import type { TopicOwner } from './owner'

export interface TopicContext {
  name: string
  api: TopicApi
  details: Resource<Topic>
  groups: Resource<TopicGroup[]>
  producers: Resource<Producer[]>
  /** Set if the topic belongs to a source or a view. */
  owner: TopicOwner | undefined
  /** Why the user may not make a change to this topic, or undefined. */
  forbidden(operation: string): string | undefined
  /** Raised when this page has written or deleted records, so that the messages are read again. */
  revision: { value: number }
}

export const [useTopic, setTopic] = createContext<TopicContext>()
